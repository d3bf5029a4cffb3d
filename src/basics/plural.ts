/** Puts English words into the number that a count requires. */

/** Only the word: `plural(2, 'broker')` is `brokers`, and `plural(1, 'is', 'are')` is `is`. */
export const plural = (count: number, one: string, many = `${one}s`): string => (count === 1 ? one : many);

/** The count and the word: `1 record`, `2 records`. */
export const counted = (count: number, one: string, many?: string): string => `${count} ${plural(count, one, many)}`;
