/** Converts the numbers of Avro's dates and times to and from text. */

const MS_PER_DAY = 86_400_000n;
/** Where the time begins in `1970-01-01T12:00:00.000Z`. */
const TIME_FROM = 11;

interface Unit {
  /** The number of units per millisecond. */
  readonly perMs: bigint;
  /** The part of a complete date and time, such as `2026-01-31T12:00:00.000Z`, that the text contains. */
  readonly from: number;
  readonly to: number | undefined;
}

const UNITS_PER_MS = { millis: 1n, micros: 1000n, nanos: 1_000_000n };

const UNITS = new Map<string, Unit>(
  Object.entries(UNITS_PER_MS).flatMap(([name, perMs]) => [
    [`timestamp-${name}`, { perMs, from: 0, to: undefined }],
    [`local-timestamp-${name}`, { perMs, from: 0, to: -1 }],
    [`time-${name}`, { perMs, from: TIME_FROM, to: -1 }],
  ]),
);

/** Returns undefined for other logical types, for times outside the range of `Date`, and for times of day outside a day. */
export function timeText(value: bigint, logicalType: string): string | undefined {
  if (logicalType === 'date') return complete(value * MS_PER_DAY, 1n)?.replace(/T.*/, '');
  const unit = UNITS.get(logicalType);
  if (unit === undefined || (unit.from === TIME_FROM && !isWithinDay(value, unit))) return undefined;
  return complete(value, unit.perMs)?.slice(unit.from, unit.to);
}

/** The inverse function. Returns undefined for a time that is more precise than the type. */
export function timeOf(text: string, logicalType: string): bigint | undefined {
  if (logicalType === 'date') {
    return isDay(text) ? BigInt(Date.parse(text)) / MS_PER_DAY : undefined;
  }
  const unit = UNITS.get(logicalType);
  if (unit === undefined) return undefined;
  const whole = `${unit.from === 0 ? '' : '1970-01-01T'}${text}${unit.to === undefined ? '' : 'Z'}`;
  const [, day = '', time, fraction = '', zone] =
    /^(.*)(T\d\d:\d\d(?::\d\d)?)(?:(?<=:\d\d:\d\d)\.(\d{1,9}))?(Z|[+-]\d\d:\d\d)$/.exec(whole) ?? [];
  const ms = Date.parse(`${day}${time}${zone}`);
  if (Number.isNaN(ms) || !isDay(day)) return undefined;
  const millionths = BigInt(fraction.padEnd(9, '0')) * unit.perMs;
  if (millionths % 1_000_000n !== 0n) return undefined;
  const value = BigInt(ms) * unit.perMs + millionths / 1_000_000n;
  return unit.from === TIME_FROM && !isWithinDay(value, unit) ? undefined : value;
}

const isWithinDay = (value: bigint, { perMs }: Unit): boolean => value >= 0n && value < MS_PER_DAY * perMs;

/** JavaScript accepts February 30 as March 1. */
function isDay(text: string): boolean {
  const ms = /^(?:\d{4}|[+-]\d{6})-\d\d-\d\d$/.test(text) ? Date.parse(text) : Number.NaN;
  return !Number.isNaN(ms) && new Date(ms).toISOString().startsWith(text);
}

function complete(value: bigint, perMs: bigint): string | undefined {
  const rest = ((value % perMs) + perMs) % perMs;
  const time = new Date(Number((value - rest) / perMs));
  if (Number.isNaN(time.getTime())) return undefined;
  const digits = perMs === 1n ? '' : String(rest).padStart(String(perMs).length - 1, '0');
  return time.toISOString().replace('Z', `${digits}Z`);
}
