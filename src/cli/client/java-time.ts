/** Parses dates like Apache Kafka's tools (Utils.getDateTime). Also accepts dates without milliseconds, which they reject. */
import { timestampOf, timestampOfDate, zoneMinutesOf } from './date-time.ts';

const DATE = /^\s*(\d+)-\s*(\d+)-\s*(\d+)T\s*(\d+):\s*(\d+):\s*(\d+)\.\s*(\d{1,3})\s*(Z|[+-]\d\d(?::[0-5]\d)?)/;

/** The range of time zones in Java's calendar. */
const ZONES = { fromMinutes: -13 * 60, toMinutes: 14 * 60 };

/** The time zone at the end of a date. */
const ZONE = /(?:\bUT|GMT|UTC|[ECMP][SD]T|Z|\d{1,2}:\d\d[^-+]*[-+]\d\d:?\d\d)\s*(?:\(.*\))?$/i;

/** Accepts the date formats of Java and JavaScript, in UTC unless they have a time zone. Throws an Error with Java's message. */
export function dateTimeMs(text: string): number {
  try {
    return javaDateMs(text);
  } catch (error) {
    if (Number.isNaN(Date.parse(text))) throw error;
    const [, ...day] = /^\s*(\d{4})-(\d\d)-(\d\d)/.exec(text) ?? [];
    if (day.length > 0 && timestampOf(day.map(Number), 0) === undefined) throw error;
    const known = timestampOfDate(text) ?? (ZONE.test(text) ? Date.parse(text) : inUtc(text));
    if (Number.isNaN(known)) throw error;
    return known;
  }
}

/** In ISO 8601, the time zone directly follows the time. In other dates, it follows a blank. */
function inUtc(text: string): number {
  const timestamp = Date.parse(`${text}Z`);
  return Number.isNaN(timestamp) ? Date.parse(`${text} UTC`) : timestamp;
}

function javaDateMs(text: string): number {
  const [, time] = text.split('T');
  if (time === undefined || time === '')
    throw new Error("java.text.ParseException: Error parsing timestamp. It does not contain a 'T' according to ISO8601 format");
  const whole = /[-+Z]/.test(time) ? text : `${text}Z`;
  const [, ...found] = DATE.exec(whole) ?? [];
  const zoneMinutes = zoneMinutesOf(found.at(-1) ?? '');
  const isKnown = Number(found[0]) > 0 && zoneMinutes >= ZONES.fromMinutes && zoneMinutes <= ZONES.toMinutes;
  const timestamp = isKnown ? timestampOf(found.slice(0, -1).map(Number), zoneMinutes) : undefined;
  if (timestamp === undefined) throw new Error(`java.text.ParseException: Unparseable date: "${whole}"`);
  return timestamp;
}
