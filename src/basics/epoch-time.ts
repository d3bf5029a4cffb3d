/** Recognizes the unit of a time since 1970 by its number of digits. */

/** Seconds, milliseconds, microseconds or nanoseconds since 1970, for the years 2001 to 2096. */
const EPOCH_TIME_PATTERN = /^[1-3]\d{9}(?:\d{3}){0,3}$/;
const EPOCH_MS_DIGITS = 13;

/**
 * Converts a number that looks like an epoch time, in any unit from seconds to nanoseconds, to
 * milliseconds. Undefined for other numbers.
 */
export function guessTimestampMs(number: number): number | undefined {
  const digits = String(number);
  if (!EPOCH_TIME_PATTERN.test(digits)) return undefined;
  return Number(digits.padEnd(EPOCH_MS_DIGITS, '0').slice(0, EPOCH_MS_DIGITS));
}
