/** Shortens texts and lists for a message. */

export const truncateText = (text: string, maxLength: number, ellipsis = '…'): string =>
  text.length > maxLength ? `${text.slice(0, maxLength)}${ellipsis}` : text;

export const appendOmittedCount = (text: string, omittedCount: number, label = 'more'): string =>
  omittedCount > 0 ? `${text} and ${omittedCount} ${label}` : text;

/** Lists the first names, and the number of others: `a, b and 3 more`. */
export function formatTruncatedList(
  names: readonly string[],
  maxNames: number,
  remainderLabel = 'more',
): string {
  const listedNames = names.slice(0, maxNames).join(', ');
  return appendOmittedCount(listedNames, names.length - maxNames, remainderLabel);
}

/** As part of a sentence: `a, b or c`, or `a, b or 3 others`. */
export function formatListWithConjunction(
  names: readonly string[],
  maxNames: number,
  conjunction: string,
  remainderLabel = 'others',
): string {
  const listedNames =
    names.length > maxNames
      ? [...names.slice(0, maxNames), `${names.length - maxNames} ${remainderLabel}`]
      : names;

  const leadingNames = listedNames.slice(0, -1).join(', ');
  return [leadingNames, ...listedNames.slice(-1)].filter((part) => part !== '').join(conjunction);
}
