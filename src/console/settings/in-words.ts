/** Spells out the durations and sizes of settings, such as `1 day` for `retention.ms=86400000`. */
import { counted } from '../formatting.ts';

const MS: Readonly<Record<string, number>> = { ms: 1, seconds: 1000, minutes: 60_000, hours: 3_600_000 };
const SPANS: readonly (readonly [string, number])[] = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
  ['second', 1000],
];
const SIZES = [
  { units: ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'], step: 1024 },
  { units: ['bytes', 'KB', 'MB', 'GB', 'TB'], step: 1000 },
];
/** Settings in which -1 means that there is no limit. In other settings, a negative value has another meaning. */
const UNLIMITED = /^(log\.)?retention\.(ms|minutes|hours|bytes)$/;

/** Returns undefined if the value is not a duration or size, or if the words would only repeat it. */
export function inWords(name: string, value: string): string | undefined {
  if (!/^-?\d+$/.test(value)) return undefined;
  const number = Number(value);
  if (number === -1 && UNLIMITED.test(name)) return 'unlimited';
  const unit = name.slice(name.lastIndexOf('.') + 1);
  const ms = MS[unit];
  const isSize = unit === 'bytes' || name.endsWith('buffer.size');
  if ((ms === undefined && !isSize) || number <= 0) return undefined;
  if (number >= Number.MAX_SAFE_INTEGER) return 'unlimited';
  const words = ms === undefined ? sizeOf(number) : durationOf(number * ms);
  return words === counted(number, unit.replace(/s$/, '')) ? undefined : words;
}

const TYPES: Readonly<Record<string, string>> = {
  BOOLEAN: 'true or false',
  SHORT: 'a whole number',
  INT: 'a whole number',
  LONG: 'a whole number',
  DOUBLE: 'a number',
  LIST: 'a list with commas',
  STRING: 'text',
  CLASS: 'a class name',
};

/** `valid` is in Kafka's notation, such as `[-1,...]`. */
export function allowedInWords(type: string, valid = ''): string {
  const values = valid
    .replace(/^\[([^,]+),\.\.\.\]$/, 'at least $1')
    .replace(/^\[([^,]+),\.\.\.,([^,]+)\]$/, 'from $1 to $2')
    .replace(/^\[([^[\]]*)\]$/, '$1');
  return [TYPES[type], values].filter(Boolean).join(': ');
}

function durationOf(ms: number): string | undefined {
  const at = SPANS.findIndex(([, size]) => ms >= size);
  const [name, size] = SPANS[at] ?? ['', 0];
  if (size === 0) return undefined;
  if (name === 'second') return Number.isInteger(ms / size) ? counted(ms / size, name) : `${ms / size} seconds`;
  const [smaller, smallerSize] = SPANS[at + 1] ?? ['', 1];
  const rest = Math.floor((ms % size) / smallerSize);
  const text = [counted(Math.floor(ms / size), name), ...(rest === 0 ? [] : [counted(rest, smaller)])].join(' ');
  return ms % smallerSize === 0 ? text : `about ${text}`;
}

/** Uses binary units, except for round decimal sizes such as 1000000. */
function sizeOf(bytes: number): string | undefined {
  const { units, step } = SIZES.find((one) => bytes % one.step === 0) ?? { units: SIZES[0]?.units ?? [], step: 1024 };
  const power = Math.min(units.length - 1, Math.floor(Math.log(bytes) / Math.log(step)));
  if (power < 1) return undefined;
  const scaled = bytes / step ** power;
  const rounded = Math.round(scaled * 10) / 10;
  return `${rounded === scaled ? '' : 'about '}${rounded} ${units[power]}`;
}
