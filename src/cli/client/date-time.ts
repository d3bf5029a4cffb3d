/**
 * Parses dates and times. Without a time zone they are in UTC, as in Apache Kafka's tools, so that
 * a command means the same time on every machine. Temporal would do this, but builds of Node.js 26
 * with the system's ICU lack it, such as that of conda-forge.
 */

const ISO_DATE_PATTERN =
  /^(\d{4})-(\d\d)(?:-(\d\d)(?:[T ](\d\d):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?\s*(Z|[+-]\d\d(?::?\d\d)?)?)?)?$/i;

const ZONE_OFFSET_PATTERN = /^([+-])(\d\d):?(\d\d)?$/;

const MINUTE_MS = 60_000;

/**
 * Converts a date to epoch milliseconds. `parts`: year, month from 1, day, hours, minutes, seconds,
 * milliseconds. Undefined for a day or time that does not exist, such as February 30 or 24:00.
 */
export function datePartsToTimestamp(
  parts: readonly number[],
  zoneOffsetMinutes: number,
): number | undefined {
  const [year = 0, month = 1, day = 1, hours = 0, minutes = 0, seconds = 0, ms = 0] = parts;
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  date.setUTCHours(hours, minutes, seconds, ms);

  // `Date` turns February 30 into a day in March, so only reading it back shows the mistake.
  const [actualYear = 0, ...actualPartsAfterYear] =
    date.toISOString().match(/\d+/g)?.map(Number) ?? [];
  const isValidDate =
    actualYear === year && actualPartsAfterYear.every((part, i) => part === (parts[i + 1] ?? 0));
  return isValidDate ? date.getTime() - zoneOffsetMinutes * MINUTE_MS : undefined;
}

/** Parses `+02:00`, `+0200` or `+02`. Returns 0 for `Z`. */
export function parseZoneOffsetMinutes(zone: string): number {
  const [, sign, hours = 0, minutes = 0] = ZONE_OFFSET_PATTERN.exec(zone) ?? [];
  return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes));
}

/** Whether the text is a date without a time zone. */
export function lacksTimeZone(text: string): boolean {
  const parts = ISO_DATE_PATTERN.exec(text.trim());
  return parts !== null && parts.at(-1) === undefined;
}

/**
 * Parses ISO 8601 dates, from `2026-01` to `2026-01-31T12:00:00.000+02:00`. Returns undefined for
 * other text.
 */
export function parseIsoDate(text: string): number | undefined {
  const [
    fullMatch,
    year,
    month,
    day = 1,
    hours = 0,
    minutes = 0,
    seconds = 0,
    fraction = '',
    zone = 'Z',
  ] = ISO_DATE_PATTERN.exec(text.trim()) ?? [];
  if (fullMatch === undefined) return undefined;

  const ms = fraction.slice(0, 3).padEnd(3, '0');
  return datePartsToTimestamp(
    [year, month, day, hours, minutes, seconds, ms].map(Number),
    parseZoneOffsetMinutes(zone),
  );
}
