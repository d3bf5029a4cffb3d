/** Proposes a format for binary keys or values, where a sample of them leaves little doubt. */
import { readProtobufFields, GROUP_START } from '../../../wire/protobuf-fields.ts';
import { printableOf } from '../utf8.ts';
import type { DataFormat, WrapperName } from './data-format.ts';

type Samples = readonly Uint8Array[];

/** The years 2001 to 2100. */
const EARLIEST_MS = 1e12;
const LATEST_MS = 4.1e12;
const LEAST_PROTOBUF_FIELDS = 6;
const MOST_PROTOBUF_NUMBER = 200;

/**
 * Returns undefined for text, and unless all samples agree. The caller leaves out data whose schema the registry has, because a
 * schema's id and three bytes also look like a Long.
 */
export function proposedFormat(all: Samples, part: 'key' | 'value'): DataFormat | undefined {
  const samples = all.filter((one) => one.length > 0);
  if (samples.every(isText)) return undefined;
  if (samples.every(isGzip)) return { wrappers: ['gzip'], name: 'text' };
  const windowed = part === 'key' ? windowedFormat(samples) : undefined;
  if (windowed !== undefined) return windowed;
  const name = numberName(samples) ?? structureName(samples);
  return name === undefined ? undefined : { wrappers: [], name };
}

const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
const isText = (bytes: Uint8Array): boolean => printableOf(bytes) !== undefined;
const isGzip = (bytes: Uint8Array): boolean => bytes[0] === 0x1f && bytes[1] === 0x8b && bytes[2] === 8;

/** Real numbers rarely need the highest bytes of their type. */
function numberName(samples: Samples): DataFormat['name'] | undefined {
  const views = samples.map(viewOf);
  if (views.every((view) => view.byteLength === 4 && [0, -1].includes(view.getInt8(0)))) return 'integer';
  if (views.some((view) => view.byteLength !== 8)) return undefined;
  if (views.every((view) => [0, -1].includes(view.getInt16(0)))) return 'long';
  // The large ids of a generator look like doubles, too, but not like doubles with few digits.
  const doubles = views.map((view) => Math.abs(view.getFloat64(0)));
  const isModerate = doubles.every((value) => value === 0 || (value > 1e-9 && value < 1e15));
  return isModerate && doubles.some((value) => value !== 0 && Number(value.toPrecision(9)) === value) ? 'double' : undefined;
}

/** Returns NaN unless the eight bytes that begin `fromEnd` bytes before the end are a likely time. */
function timeAt(bytes: Uint8Array, fromEnd: number): number {
  const time = bytes.length > fromEnd ? Number(viewOf(bytes).getBigInt64(bytes.length - fromEnd)) : 0;
  return time >= EARLIEST_MS && time <= LATEST_MS ? time : Number.NaN;
}

const WINDOWS: readonly (readonly [WrapperName, number, (key: Uint8Array) => boolean])[] = [
  ['session-window', 16, (key) => timeAt(key, 16) >= timeAt(key, 8)],
  ['time-window', 8, (key) => timeAt(key, 8) > 0],
  ['window-store', 12, (key) => timeAt(key, 12) > 0 && key.at(-4) === 0],
];

function windowedFormat(samples: Samples): DataFormat | undefined {
  const found = WINDOWS.find(([, , fits]) => samples.every(fits));
  if (found === undefined) return undefined;
  const [wrapper, size] = found;
  const keys = samples.map((one) => one.subarray(0, -size));
  const name = keys.every(isText) ? 'text' : numberName(keys);
  return name === undefined ? undefined : { wrappers: [wrapper], name };
}

function structureName(samples: Samples): DataFormat['name'] | undefined {
  if (samples.every(isMessagePackMap)) return 'msgpack';
  const counts = samples.map(protobufFieldCount);
  const total = counts.reduce((sum, count) => sum + count, 0);
  return !counts.includes(0) && total >= LEAST_PROTOBUF_FIELDS && total > counts.length ? 'raw-protobuf' : undefined;
}

/** A map whose first key is a short name. */
function isMessagePackMap(bytes: Uint8Array): boolean {
  const [head = 0] = bytes;
  if (head !== 0xde && (head <= 0x80 || head > 0x8f)) return false;
  const start = head === 0xde ? 4 : 2;
  const length = (bytes[start - 1] ?? 0) - 0xa0;
  if (length < 1 || length > 31 || bytes.length <= start + length) return false;
  return /^[\w$@.-]+$/.test(String.fromCharCode(...bytes.subarray(start, start + length)));
}

/** Returns 0 unless the fields have small numbers in ascending order, as serializers write them. */
function protobufFieldCount(bytes: Uint8Array): number {
  let count = 0;
  let previous = 0;
  try {
    for (const { number, type } of readProtobufFields(bytes)) {
      if (number < previous || number > MOST_PROTOBUF_NUMBER || type === GROUP_START) return 0;
      previous = number;
      count++;
    }
  } catch {
    return 0;
  }
  return count;
}
