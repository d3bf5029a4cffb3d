/** Formats numbers, sizes, durations and times for display. */
import { pluralize } from '../basics/plural.ts';

const INTEGER_FORMAT = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 });

const ONE_DECIMAL_FORMAT = new Intl.NumberFormat('en-US', {
  minimumFractionDigits: 1,
  maximumFractionDigits: 1,
});

const BYTE_UNITS = ['B', 'KB', 'MB', 'GB', 'TB', 'PB'];

const DURATION_UNITS: readonly (readonly [number, string])[] = [
  [86_400_000, 'd'],
  [3_600_000, 'h'],
  [60_000, 'min'],
  [1000, 's'],
];

export const formatNumber = (value: number): string => INTEGER_FORMAT.format(value);

/** Returns a text such as `1,200 records`. */
export const formatCountWithNoun = (
  value: number,
  singularNoun: string,
  pluralNoun?: string,
): string => `${formatNumber(value)} ${pluralize(value, singularNoun, pluralNoun)}`;

export function formatBytes(value: number): string {
  const unitIndex =
    value < 1000 ? 0 : Math.min(BYTE_UNITS.length - 1, Math.floor(Math.log10(value) / 3));
  const scaledValue = value / 1000 ** unitIndex;

  const numberFormat = unitIndex === 0 || scaledValue >= 100 ? INTEGER_FORMAT : ONE_DECIMAL_FORMAT;
  return `${numberFormat.format(scaledValue)} ${BYTE_UNITS[unitIndex]}`;
}

export function formatRate(perSecond: number): string {
  const numberFormat = perSecond > 0 && perSecond < 10 ? ONE_DECIMAL_FORMAT : INTEGER_FORMAT;
  return `${numberFormat.format(perSecond)}/s`;
}

/** Formats a duration. Kafka uses -1 for an unlimited time. */
export function formatDuration(ms: number): string {
  if (ms < 0) return 'forever';

  const [unitMs, unit] = DURATION_UNITS.find(([thresholdMs]) => ms >= thresholdMs) ?? [1, 'ms'];
  const value = ms / unitMs;
  const numberFormat =
    Number.isInteger(value) || value >= 100 ? INTEGER_FORMAT : ONE_DECIMAL_FORMAT;
  return `${numberFormat.format(value)} ${unit}`;
}

const padTwoDigits = (value: number): string => String(value).padStart(2, '0');

/** The time zone of all times that the console shows and accepts. */
export const getTimeZone = (): string => Intl.DateTimeFormat().resolvedOptions().timeZone;

/** Formats the time of day in the browser's time zone. */
export function formatTimeOfDay(ms: number): string {
  const time = new Date(ms);
  if (Number.isNaN(time.getTime())) return String(ms);

  const hours = padTwoDigits(time.getHours());
  const minutes = padTwoDigits(time.getMinutes());
  const seconds = padTwoDigits(time.getSeconds());
  const milliseconds = String(time.getMilliseconds()).padStart(3, '0');
  return `${hours}:${minutes}:${seconds}.${milliseconds}`;
}

export function formatDate(ms: number): string {
  const time = new Date(ms);
  if (Number.isNaN(time.getTime())) return '';

  const month = padTwoDigits(time.getMonth() + 1);
  const day = padTwoDigits(time.getDate());
  return `${time.getFullYear()}-${month}-${day}`;
}

export const formatDateTime = (ms: number): string =>
  `${formatDate(ms)} ${formatTimeOfDay(ms)}`.trim();

/**
 * Converts a point in time to the value of a `datetime-local` input field, in the browser's time
 * zone.
 */
export const toDateTimeInput = (time: string): string =>
  formatDateTime(new Date(time).getTime()).slice(0, 19).replace(' ', 'T');

/**
 * Converts the value of a `datetime-local` input field, which has no time zone, to a point in time
 * that is the same for readers in all time zones.
 */
export function fromDateTimeInput(value: string): string | undefined {
  const time = new Date(value);
  return Number.isNaN(time.getTime()) ? undefined : time.toISOString();
}
