/** Converts the numbers of Avro's dates and times to and from text. */

const MS_PER_DAY = 86_400_000n;
/** Where the time begins in `1970-01-01T12:00:00.000Z`. */
const TIME_START_INDEX = 11;

/** Captures the day, the time, the fraction of a second and the zone. */
const ISO_TIMESTAMP_PATTERN =
  /^(.*)(T\d\d:\d\d(?::\d\d)?)(?:(?<=:\d\d:\d\d)\.(\d{1,9}))?(Z|[+-]\d\d:\d\d)$/;

interface TimeFormat {
  /** The number of units per millisecond. */
  readonly unitsPerMs: bigint;
  /**
   * With `sliceEnd`, selects the part of an ISO timestamp, such as `2026-01-31T12:00:00.000Z`, that
   * this type prints.
   */
  readonly sliceStart: number;
  readonly sliceEnd: number | undefined;
}

const UNITS_PER_MS = { millis: 1n, micros: 1000n, nanos: 1_000_000n };

const FORMAT_BY_LOGICAL_TYPE = new Map<string, TimeFormat>(
  Object.entries(UNITS_PER_MS).flatMap(([name, unitsPerMs]) => [
    [`timestamp-${name}`, { unitsPerMs, sliceStart: 0, sliceEnd: undefined }],
    [`local-timestamp-${name}`, { unitsPerMs, sliceStart: 0, sliceEnd: -1 }],
    [`time-${name}`, { unitsPerMs, sliceStart: TIME_START_INDEX, sliceEnd: -1 }],
  ]),
);

export const isAvroDateOrTime = (logicalType: string): boolean =>
  logicalType === 'date' || FORMAT_BY_LOGICAL_TYPE.has(logicalType);

/** Whether the number is no time of day, although its logical type needs one. */
export function isOutsideDay(value: number | bigint, logicalType: string): boolean {
  const format = FORMAT_BY_LOGICAL_TYPE.get(logicalType);
  return format !== undefined && isTimeOfDay(format) && !isWithinDay(BigInt(value), format);
}

/**
 * Formats the number of a date, time or timestamp in ISO 8601. Returns undefined for other logical
 * types, for times outside the range of `Date`, and for times of day outside a day.
 */
export function formatAvroDateOrTime(value: bigint, logicalType: string): string | undefined {
  if (logicalType === 'date') return toIsoTimestamp(value * MS_PER_DAY, 1n)?.replace(/T.*/, '');

  const format = FORMAT_BY_LOGICAL_TYPE.get(logicalType);
  if (format === undefined) return undefined;
  if (isTimeOfDay(format) && !isWithinDay(value, format)) return undefined;

  return toIsoTimestamp(value, format.unitsPerMs)?.slice(format.sliceStart, format.sliceEnd);
}

/**
 * The inverse of `formatAvroDateOrTime`. Returns undefined for a time that is more precise than the
 * type.
 */
export function parseAvroDateOrTime(text: string, logicalType: string): bigint | undefined {
  if (logicalType === 'date') {
    return isValidDate(text) ? BigInt(Date.parse(text)) / MS_PER_DAY : undefined;
  }

  const format = FORMAT_BY_LOGICAL_TYPE.get(logicalType);
  if (format === undefined) return undefined;

  const datePrefix = isTimeOfDay(format) ? '1970-01-01T' : '';
  const zoneSuffix = format.sliceEnd === undefined ? '' : 'Z';
  const isoTimestamp = `${datePrefix}${text}${zoneSuffix}`;
  const [, day = '', time, fraction = '', zone] = ISO_TIMESTAMP_PATTERN.exec(isoTimestamp) ?? [];

  const epochMs = Date.parse(`${day}${time}${zone}`);
  if (Number.isNaN(epochMs) || !isValidDate(day)) return undefined;

  const fractionInMillionthsOfUnit = BigInt(fraction.padEnd(9, '0')) * format.unitsPerMs;
  if (fractionInMillionthsOfUnit % 1_000_000n !== 0n) return undefined;

  const value = BigInt(epochMs) * format.unitsPerMs + fractionInMillionthsOfUnit / 1_000_000n;
  return isTimeOfDay(format) && !isWithinDay(value, format) ? undefined : value;
}

/** Writes the months, days and milliseconds of a duration in ISO 8601, as in `P1M2DT3.5S`. */
export function formatAvroDuration(bytes: Uint8Array): string {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const months = view.getUint32(0, true);
  const days = view.getUint32(4, true);
  const seconds = view.getUint32(8, true) / 1000;
  return `P${months}M${days}DT${seconds}S`;
}

/** The inverse of `formatAvroDuration`. Parts that are zero may be left out. */
export function parseAvroDuration(text: string): Uint8Array | undefined {
  const match = /^P(?=.)(?:(\d+)M)?(?:(\d+)D)?(?:T(\d+)(?:\.(\d{1,3}))?S)?$/.exec(text);
  if (match === null) return undefined;

  const [, months = '0', days = '0', seconds = '0', fraction = ''] = match;
  const numbers = [months, days, seconds + fraction.padEnd(3, '0')].map(Number);
  if (numbers.some((number) => number >= 2 ** 32)) return undefined;

  const view = new DataView(new ArrayBuffer(12));
  numbers.forEach((number, index) => view.setUint32(4 * index, number, true));
  return new Uint8Array(view.buffer);
}

const isTimeOfDay = ({ sliceStart }: TimeFormat): boolean => sliceStart === TIME_START_INDEX;

const isWithinDay = (value: bigint, { unitsPerMs }: TimeFormat): boolean =>
  value >= 0n && value < MS_PER_DAY * unitsPerMs;

/**
 * Prints the parsed date and compares it with the text, because `Date.parse` rolls a day such as
 * February 30 over into March.
 */
function isValidDate(text: string): boolean {
  const epochMs = /^(?:\d{4}|[+-]\d{6})-\d\d-\d\d$/.test(text) ? Date.parse(text) : Number.NaN;
  return !Number.isNaN(epochMs) && new Date(epochMs).toISOString().startsWith(text);
}

function toIsoTimestamp(value: bigint, unitsPerMs: bigint): string | undefined {
  const subMsUnits = ((value % unitsPerMs) + unitsPerMs) % unitsPerMs;
  const time = new Date(Number((value - subMsUnits) / unitsPerMs));
  if (Number.isNaN(time.getTime())) return undefined;

  const subMsDigits =
    unitsPerMs === 1n ? '' : String(subMsUnits).padStart(String(unitsPerMs).length - 1, '0');
  return time.toISOString().replace('Z', `${subMsDigits}Z`);
}
