/** Proposes a format for binary keys or values, where a sample of them leaves little doubt. */
import { readProtobufFields, GROUP_START } from '../../../wire/protobuf-fields.ts';
import { tryDecodePrintableText } from '../utf8.ts';
import type { DataFormat, WrapperFormatName } from './data-format.ts';

type Samples = readonly Uint8Array[];

/** A number counts as a timestamp if it lies in the years 2001 to 2100. */
const EARLIEST_MS = 1e12;
const LATEST_MS = 4.1e12;
const MIN_PROTOBUF_FIELDS = 6;
const MAX_PROTOBUF_FIELD_NUMBER = 200;

/**
 * Guesses a binary format that fits all samples. Returns undefined if there is none, or if all are
 * text. Do not pass data that begins with the id of a registered schema: that prefix and three more
 * bytes look like a Long.
 */
export function guessDataFormat(
  allSamples: Samples,
  part: 'key' | 'value',
): DataFormat | undefined {
  const samples = allSamples.filter((sample) => sample.length > 0);
  if (samples.every(isText)) return undefined;
  if (samples.every(isGzip)) return { wrappers: ['gzip'], name: 'text' };

  const windowedFormat = part === 'key' ? guessWindowedFormat(samples) : undefined;
  if (windowedFormat !== undefined) return windowedFormat;

  const name = guessNumberFormat(samples) ?? guessStructuredFormat(samples);
  return name === undefined ? undefined : { wrappers: [], name };
}

const toDataView = (bytes: Uint8Array): DataView =>
  new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

const isText = (bytes: Uint8Array): boolean => tryDecodePrintableText(bytes) !== undefined;

const isGzip = (bytes: Uint8Array): boolean =>
  bytes[0] === 0x1f && bytes[1] === 0x8b && bytes[2] === 8;

/**
 * Guesses `integer`, `long` or `double`. Samples count as integers if their highest bytes are 0x00
 * or 0xff, since numbers in practice rarely need these bytes.
 */
function guessNumberFormat(samples: Samples): DataFormat['name'] | undefined {
  const views = samples.map(toDataView);
  if (views.every((view) => view.byteLength === 4 && [0, -1].includes(view.getInt8(0)))) {
    return 'integer';
  }

  if (views.some((view) => view.byteLength !== 8)) return undefined;
  if (views.every((view) => [0, -1].includes(view.getInt16(0)))) return 'long';

  // Requires a sample with few significant digits. Large generated ids also look like doubles, but
  // not like doubles with few digits.
  const doubles = views.map((view) => Math.abs(view.getFloat64(0)));
  const hasPlausibleMagnitude = doubles.every(
    (value) => value === 0 || (value > 1e-9 && value < 1e15),
  );
  if (!hasPlausibleMagnitude) return undefined;

  const hasFewDigits = doubles.some(
    (value) => value !== 0 && Number(value.toPrecision(9)) === value,
  );
  return hasFewDigits ? 'double' : undefined;
}

/**
 * Reads the eight bytes that begin `bytesFromEnd` bytes before the end as a timestamp. Returns NaN
 * unless it lies between EARLIEST_MS and LATEST_MS.
 */
function readPlausibleTime(bytes: Uint8Array, bytesFromEnd: number): number {
  if (bytes.length <= bytesFromEnd) return Number.NaN;

  const time = Number(toDataView(bytes).getBigInt64(bytes.length - bytesFromEnd));
  return time >= EARLIEST_MS && time <= LATEST_MS ? time : Number.NaN;
}

interface WindowDetector {
  readonly wrapper: WrapperFormatName;
  /** The size of what Kafka Streams appends to the key. */
  readonly suffixBytes: number;
  readonly matchesKey: (key: Uint8Array) => boolean;
}

const WINDOW_DETECTORS: readonly WindowDetector[] = [
  {
    wrapper: 'session-window',
    suffixBytes: 16,
    matchesKey: (key) => readPlausibleTime(key, 16) >= readPlausibleTime(key, 8),
  },
  { wrapper: 'time-window', suffixBytes: 8, matchesKey: (key) => readPlausibleTime(key, 8) > 0 },
  {
    wrapper: 'window-store',
    suffixBytes: 12,
    matchesKey: (key) => readPlausibleTime(key, 12) > 0 && key.at(-4) === 0,
  },
];

function guessWindowedFormat(samples: Samples): DataFormat | undefined {
  const detector = WINDOW_DETECTORS.find(({ matchesKey }) => samples.every(matchesKey));
  if (detector === undefined) return undefined;

  const { wrapper, suffixBytes } = detector;
  const keys = samples.map((sample) => sample.subarray(0, -suffixBytes));
  const name = keys.every(isText) ? 'text' : guessNumberFormat(keys);
  return name === undefined ? undefined : { wrappers: [wrapper], name };
}

function guessStructuredFormat(samples: Samples): DataFormat['name'] | undefined {
  if (samples.every(isMessagePackMap)) return 'msgpack';

  const fieldCounts = samples.map(countProtobufFields);
  const totalFields = fieldCounts.reduce((sum, count) => sum + count, 0);
  const isLikelyProtobuf =
    !fieldCounts.includes(0) &&
    totalFields >= MIN_PROTOBUF_FIELDS &&
    totalFields > fieldCounts.length;
  return isLikelyProtobuf ? 'raw-protobuf' : undefined;
}

/** Whether the bytes begin like a MessagePack map whose first key is a short name. */
function isMessagePackMap(bytes: Uint8Array): boolean {
  const [typeByte = 0] = bytes;
  if (typeByte !== 0xde && (typeByte <= 0x80 || typeByte > 0x8f)) return false;

  const keyStart = typeByte === 0xde ? 4 : 2;
  const keyLength = (bytes[keyStart - 1] ?? 0) - 0xa0;
  if (keyLength < 1 || keyLength > 31 || bytes.length <= keyStart + keyLength) return false;

  const firstKey = String.fromCharCode(...bytes.subarray(keyStart, keyStart + keyLength));
  return /^[\w$@.-]+$/.test(firstKey);
}

/**
 * Counts the top-level fields. Returns 0 unless the bytes parse as Protobuf, with small field
 * numbers in ascending order, as serializers write them.
 */
function countProtobufFields(bytes: Uint8Array): number {
  let count = 0;
  let previousNumber = 0;

  try {
    for (const { number, type } of readProtobufFields(bytes)) {
      if (number < previousNumber || number > MAX_PROTOBUF_FIELD_NUMBER || type === GROUP_START) {
        return 0;
      }
      previousNumber = number;
      count++;
    }
  } catch {
    return 0;
  }

  return count;
}
