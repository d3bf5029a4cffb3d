/**
 * Parses dates and times. Without a time zone they are in UTC, as in Apache Kafka's tools, so that a command means the same time
 * on every machine.
 */

const DATE = /^(\d{4})-(\d\d)(?:-(\d\d)(?:[T ](\d\d):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?\s*(Z|[+-]\d\d(?::?\d\d)?)?)?)?$/i;
const ZONE = /^([+-])(\d\d):?(\d\d)?$/;

const MINUTE_MS = 60_000;

/**
 * `parts`: year, month from 1, day, hours, minutes, seconds, milliseconds. Undefined for a day or time that does not exist, such
 * as February 30 or 24:00.
 */
export function timestampOf(parts: readonly number[], zoneMinutes: number): number | undefined {
  const [year = 0, month = 1, day = 1, hours = 0, minutes = 0, seconds = 0, ms = 0] = parts;
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  date.setUTCHours(hours, minutes, seconds, ms);
  const [found = 0, ...others] = date.toISOString().match(/\d+/g)?.map(Number) ?? [];
  const isThere = found === year && others.every((part, i) => part === (parts[i + 1] ?? 0));
  return isThere ? date.getTime() - zoneMinutes * MINUTE_MS : undefined;
}

/** Parses `+02:00`, `+0200` or `+02`. Returns 0 for `Z`. */
export function zoneMinutesOf(zone: string): number {
  const [, sign, hours = 0, minutes = 0] = ZONE.exec(zone) ?? [];
  return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes));
}

/** Whether the text is a date without a time zone. */
export function lacksZone(text: string): boolean {
  const parts = DATE.exec(text.trim());
  return parts !== null && parts.at(-1) === undefined;
}

/** Parses ISO 8601 dates, from `2026-01` to `2026-01-31T12:00:00.000+02:00`. Returns undefined for other text. */
export function timestampOfDate(text: string): number | undefined {
  const [all, year, month, day = 1, hours = 0, minutes = 0, seconds = 0, fraction = '', zone = 'Z'] =
    DATE.exec(text.trim()) ?? [];
  if (all === undefined) return undefined;
  const ms = fraction.slice(0, 3).padEnd(3, '0');
  return timestampOf([year, month, day, hours, minutes, seconds, ms].map(Number), zoneMinutesOf(zone));
}
