/**
 * Reads times in ISO 8601. Their texts do not sort like the times: formats leave out fractions that
 * are zero, and offsets differ. Temporal is missing in some builds of Node.js 26, and in some of the
 * console's browsers.
 */

const TIME_PATTERN =
  /^(?<date>\d{4}-\d\d-\d\d)(?:[T ](?<minute>\d\d:\d\d)(?::(?<second>\d\d)(?:\.(?<fraction>\d{1,9}))?)?(?:Z|(?<offsetHours>[+-]\d\d)(?::?(?<offsetMinutes>\d\d))?)?)?$/;

const NANOSECONDS_PER_MS = 1_000_000n;

/**
 * Returns nanoseconds since the Unix epoch, or undefined if the value is no time. A time without an
 * offset is in UTC, so that the broker and every browser agree.
 */
export function parseTimeNs(value: unknown): bigint | undefined {
  const parts = typeof value === 'string' ? TIME_PATTERN.exec(value)?.groups : undefined;
  if (parts === undefined) return undefined;

  const { date, minute = '00:00', second = '00', fraction = '' } = parts;
  const { offsetHours = '+00', offsetMinutes = '00' } = parts;
  const wholeSecondMs = Date.parse(`${date}T${minute}:${second}${offsetHours}:${offsetMinutes}`);
  if (Number.isNaN(wholeSecondMs)) return undefined;

  return BigInt(wholeSecondMs) * NANOSECONDS_PER_MS + BigInt(fraction.padEnd(9, '0'));
}

export function parseUnixMs(value: unknown): number | undefined {
  const timeNs = parseTimeNs(value);
  return timeNs === undefined ? undefined : Number(timeNs / NANOSECONDS_PER_MS);
}
