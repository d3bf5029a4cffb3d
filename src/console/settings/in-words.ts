/** Spells out the durations and sizes of settings, such as `1 day` for `retention.ms=86400000`. */
import { formatCountWithNoun } from '../formatting.ts';

const MS_BY_UNIT: Readonly<Record<string, number>> = {
  ms: 1,
  seconds: 1000,
  minutes: 60_000,
  hours: 3_600_000,
};

const DURATION_UNITS: readonly (readonly [string, number])[] = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
  ['second', 1000],
];

const BINARY_SIZE_UNITS = { units: ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'], step: 1024 };
const DECIMAL_SIZE_UNITS = { units: ['bytes', 'KB', 'MB', 'GB', 'TB'], step: 1000 };

/**
 * Settings in which -1 means that there is no limit. In other settings, a negative value has
 * another meaning.
 */
const UNLIMITED_SETTING_PATTERN = /^(log\.)?retention\.(ms|minutes|hours|bytes)$/;

/**
 * Returns a duration or size in words. Returns undefined for other values, and if the words would
 * only repeat the value.
 */
export function humanizeSettingValue(name: string, value: string): string | undefined {
  if (!/^-?\d+$/.test(value)) return undefined;
  const numericValue = Number(value);
  if (numericValue === -1 && UNLIMITED_SETTING_PATTERN.test(name)) return 'unlimited';

  const unit = name.slice(name.lastIndexOf('.') + 1);
  const msPerUnit = MS_BY_UNIT[unit];
  const isSize = unit === 'bytes' || name.endsWith('buffer.size');
  if ((msPerUnit === undefined && !isSize) || numericValue <= 0) return undefined;
  if (numericValue >= Number.MAX_SAFE_INTEGER) return 'unlimited';

  const humanizedText =
    msPerUnit === undefined
      ? humanizeSize(numericValue)
      : humanizeDuration(numericValue * msPerUnit);
  const literalText = formatCountWithNoun(numericValue, unit.replace(/s$/, ''));
  return humanizedText === literalText ? undefined : humanizedText;
}

const DESCRIPTION_BY_TYPE: Readonly<Record<string, string>> = {
  BOOLEAN: 'true or false',
  SHORT: 'a whole number',
  INT: 'a whole number',
  LONG: 'a whole number',
  DOUBLE: 'a number',
  LIST: 'a list with commas',
  STRING: 'text',
  CLASS: 'a class name',
};

/**
 * Describes the type and range of a setting in words. `validValues` is in Kafka's notation, such as
 * `[-1,...]`.
 */
export function describeAllowedValues(type: string, validValues = ''): string {
  const values = validValues
    .replace(/^\[([^,]+),\.\.\.\]$/, 'at least $1')
    .replace(/^\[([^,]+),\.\.\.,([^,]+)\]$/, 'from $1 to $2')
    .replace(/^\[([^[\]]*)\]$/, '$1');
  return [DESCRIPTION_BY_TYPE[type], values].filter(Boolean).join(': ');
}

function humanizeDuration(ms: number): string | undefined {
  const unitIndex = DURATION_UNITS.findIndex(([, unitMs]) => ms >= unitMs);
  const [name, unitMs] = DURATION_UNITS[unitIndex] ?? ['', 0];
  if (unitMs === 0) return undefined;

  if (name === 'second') {
    return Number.isInteger(ms / unitMs)
      ? formatCountWithNoun(ms / unitMs, name)
      : `${ms / unitMs} seconds`;
  }

  const [smallerUnit, smallerUnitMs] = DURATION_UNITS[unitIndex + 1] ?? ['', 1];
  const smallerUnitCount = Math.floor((ms % unitMs) / smallerUnitMs);
  let text = formatCountWithNoun(Math.floor(ms / unitMs), name);
  if (smallerUnitCount !== 0) text += ` ${formatCountWithNoun(smallerUnitCount, smallerUnit)}`;

  return ms % smallerUnitMs === 0 ? text : `about ${text}`;
}

/** Uses binary units, except for round decimal sizes such as 1000000. */
function humanizeSize(bytes: number): string | undefined {
  const isRoundDecimal =
    bytes % BINARY_SIZE_UNITS.step !== 0 && bytes % DECIMAL_SIZE_UNITS.step === 0;
  const { units, step } = isRoundDecimal ? DECIMAL_SIZE_UNITS : BINARY_SIZE_UNITS;
  const power = Math.min(units.length - 1, Math.floor(Math.log(bytes) / Math.log(step)));
  if (power < 1) return undefined;

  const scaledSize = bytes / step ** power;
  const roundedSize = Math.round(scaledSize * 10) / 10;
  const text = `${roundedSize} ${units[power]}`;
  return roundedSize === scaledSize ? text : `about ${text}`;
}
