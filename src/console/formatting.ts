/** Formats numbers, sizes, durations and times for display. */
import { pluralize } from '../basics/plural.ts';

const WHOLE = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 });
const TENTHS = new Intl.NumberFormat('en-US', { minimumFractionDigits: 1, maximumFractionDigits: 1 });
const UNITS = ['B', 'KB', 'MB', 'GB', 'TB', 'PB'];
const SPANS: readonly (readonly [number, string])[] = [
  [86_400_000, 'd'],
  [3_600_000, 'h'],
  [60_000, 'min'],
  [1000, 's'],
];

export const count = (value: number): string => WHOLE.format(value);

/** Separates thousands, unlike the messages of the broker. */
export const counted = (value: number, one: string, many?: string): string => `${count(value)} ${pluralize(value, one, many)}`;

export function bytes(value: number): string {
  const step = value < 1000 ? 0 : Math.min(UNITS.length - 1, Math.floor(Math.log10(value) / 3));
  const scaled = value / 1000 ** step;
  return `${step === 0 || scaled >= 100 ? WHOLE.format(scaled) : TENTHS.format(scaled)} ${UNITS[step]}`;
}

export function rate(perSecond: number): string {
  return `${perSecond > 0 && perSecond < 10 ? TENTHS.format(perSecond) : WHOLE.format(perSecond)}/s`;
}

/** Formats a duration. Kafka uses -1 for an unlimited time. */
export function span(ms: number): string {
  if (ms < 0) return 'forever';
  const [size, unit] = SPANS.find(([least]) => ms >= least) ?? [1, 'ms'];
  const value = ms / size;
  return `${Number.isInteger(value) || value >= 100 ? WHOLE.format(value) : TENTHS.format(value)} ${unit}`;
}

const two = (value: number): string => String(value).padStart(2, '0');

/** The time zone of all times that the console shows and accepts. */
export const zone = (): string => Intl.DateTimeFormat().resolvedOptions().timeZone;

/** Formats the time of day in the browser's time zone. */
export function clockTime(ms: number): string {
  const time = new Date(ms);
  if (Number.isNaN(time.getTime())) return String(ms);
  return `${two(time.getHours())}:${two(time.getMinutes())}:${two(time.getSeconds())}.${String(time.getMilliseconds()).padStart(3, '0')}`;
}

export function day(ms: number): string {
  const time = new Date(ms);
  if (Number.isNaN(time.getTime())) return '';
  return `${time.getFullYear()}-${two(time.getMonth() + 1)}-${two(time.getDate())}`;
}

export const moment = (ms: number): string => `${day(ms)} ${clockTime(ms)}`.trim();

/** Converts a point in time to the value of an input field for times, which has no time zone. */
export const toField = (time: string): string => moment(new Date(time).getTime()).slice(0, 19).replace(' ', 'T');

/** Converts the value of such a field to a point in time that is the same for readers in all time zones. */
export function fromField(value: string): string | undefined {
  const time = new Date(value);
  return Number.isNaN(time.getTime()) ? undefined : time.toISOString();
}
