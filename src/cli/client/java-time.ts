/**
 * Parses dates like Apache Kafka's tools (Utils.getDateTime). Also accepts dates without
 * milliseconds, which they reject.
 */
import { datePartsToTimestamp, parseIsoDate, parseZoneOffsetMinutes } from './date-time.ts';

const JAVA_DATE_PATTERN =
  /^\s*(\d+)-\s*(\d+)-\s*(\d+)T\s*(\d+):\s*(\d+):\s*(\d+)\.\s*(\d{1,3})\s*(Z|[+-]\d\d(?::[0-5]\d)?)/;

/** The range of time zones in Java's calendar. */
const ZONE_OFFSET_RANGE = { fromMinutes: -13 * 60, toMinutes: 14 * 60 };

/** The time zone at the end of a date. */
const TRAILING_ZONE_PATTERN =
  /(?:\bUT|GMT|UTC|[ECMP][SD]T|Z|\d{1,2}:\d\d[^-+]*[-+]\d\d:?\d\d)\s*(?:\(.*\))?$/i;

/**
 * Accepts the date formats of Java and JavaScript, in UTC unless they have a time zone. Throws an
 * Error with Java's message.
 */
export function parseDateTimeMs(text: string): number {
  try {
    return parseJavaDateMs(text);
  } catch (error) {
    if (Number.isNaN(Date.parse(text))) throw error;

    // `Date.parse` would take a day that does not exist, such as February 30, for a later one.
    const [, ...dateParts] = /^\s*(\d{4})-(\d\d)-(\d\d)/.exec(text) ?? [];
    if (dateParts.length > 0 && datePartsToTimestamp(dateParts.map(Number), 0) === undefined) {
      throw error;
    }

    const timestamp =
      parseIsoDate(text) ??
      (TRAILING_ZONE_PATTERN.test(text) ? Date.parse(text) : parseAsUtc(text));
    if (Number.isNaN(timestamp)) throw error;
    return timestamp;
  }
}

/**
 * Parses a date without a time zone as UTC. Tries two suffixes, because the zone directly follows
 * the time in ISO 8601, and follows a blank in other formats.
 */
function parseAsUtc(text: string): number {
  const timestamp = Date.parse(`${text}Z`);
  return Number.isNaN(timestamp) ? Date.parse(`${text} UTC`) : timestamp;
}

function parseJavaDateMs(text: string): number {
  const [, time] = text.split('T');
  if (time === undefined || time === '') {
    throw new Error(
      "java.text.ParseException: Error parsing timestamp. It does not contain a 'T' according to ISO8601 format",
    );
  }

  const textWithZone = /[-+Z]/.test(time) ? text : `${text}Z`;
  const [, ...dateParts] = JAVA_DATE_PATTERN.exec(textWithZone) ?? [];
  const zoneMinutes = parseZoneOffsetMinutes(dateParts.at(-1) ?? '');
  const isInRange =
    Number(dateParts[0]) > 0 &&
    zoneMinutes >= ZONE_OFFSET_RANGE.fromMinutes &&
    zoneMinutes <= ZONE_OFFSET_RANGE.toMinutes;

  const timestamp = isInRange
    ? datePartsToTimestamp(dateParts.slice(0, -1).map(Number), zoneMinutes)
    : undefined;
  if (timestamp === undefined) {
    throw new Error(`java.text.ParseException: Unparseable date: "${textWithZone}"`);
  }
  return timestamp;
}
