/** Shortens texts and lists for a message. */

export const shortened = (text: string, most: number, mark = '…'): string =>
  text.length > most ? `${text.slice(0, most)}${mark}` : text;

/** Lists the first names, and the number of others: `a, b and 3 more`. */
export function firstNames(names: readonly string[], most: number, more = 'more'): string {
  const shown = names.slice(0, most).join(', ');
  return names.length > most ? `${shown} and ${names.length - most} ${more}` : shown;
}

/** As part of a sentence: `a, b or c`, or `a, b or 3 others`. */
export function namesInWords(names: readonly string[], most: number, conjunction: string): string {
  const shown = names.length > most ? [...names.slice(0, most), `${names.length - most} others`] : names;
  return [shown.slice(0, -1).join(', '), ...shown.slice(-1)].filter((part) => part !== '').join(conjunction);
}
