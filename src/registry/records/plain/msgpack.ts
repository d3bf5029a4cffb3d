/**
 * Converts MessagePack. A value that JSON cannot express becomes an object with one member:
 * `$binary`, `$timestamp`, `$extension`, `$float` or `$map`. The library converts single values.
 * Arrays and maps are converted here, because the library's objects lose the order and the types of
 * keys and the difference between 1 and 1.0, and because it allocates any length that an array
 * claims.
 */
import {
  decodeTimestampToTimeSpec,
  Decoder,
  Encoder,
  encodeTimeSpecToTimestamp,
  EXT_TIMESTAMP,
  ExtData,
} from '@msgpack/msgpack';
import { bytesToBase64, base64ToBytes } from '../../../basics/browser-base64.ts';
import { concatBytes } from '../../../basics/joined-bytes.ts';
import { formatCountWithNoun } from '../../../basics/plural.ts';
import {
  isArray,
  isObject,
  type Json,
  JsonNumber,
  type JsonObject,
} from '../../../basics/json-text.ts';
import { parseAvroDateOrTime, formatAvroDateOrTime } from '../avro-times.ts';
import type { RecordCodec } from '../codec.ts';
import {
  appendToJsonPath,
  createMismatchError,
  parseRecordJson,
  requireString,
  createErrorAtJsonPath,
} from '../mismatch.ts';
import { formatDouble, NON_FINITE_NUMBER_NAMES } from '../numbers.ts';
import { decodeUtf8Strictly } from '../utf8.ts';

const MAX_DEPTH = 256;
const TYPE_TAGS = ['$binary', '$timestamp', '$extension', '$float', '$map'];
const NANOS_LOGICAL_TYPE = 'timestamp-nanos';
const NANOS_PER_SECOND = 1_000_000_000n;

const DECODER = new Decoder({ useBigInt64: true });
const ENCODER = new Encoder({ useBigInt64: true });
const FLOAT_ENCODER = new Encoder({ forceIntegerToFloat: true });

export const MSGPACK_CODEC: RecordCodec = {
  decode: (data) => new Unpacker(data).readRoot(),
  encode: (json) => concatBytes([...encodeValue(parseRecordJson(json), '')]),
  buildExample: () => '{}',
};

class Unpacker {
  readonly #data: Uint8Array;
  #position = 0;

  constructor(data: Uint8Array) {
    this.#data = data;
  }

  readRoot(): string {
    const text = this.#readValue(0);

    const remainingBytes = this.#data.length - this.#position;
    if (remainingBytes > 0) {
      throw new Error(
        `the data has ${formatCountWithNoun(remainingBytes, 'byte')} after its MessagePack value`,
      );
    }
    return text;
  }

  /**
   * Reads one value, and returns it as JSON. Its first byte tells the type, and the size of the
   * value or of its length.
   */
  #readValue(depth: number): string {
    if (depth > MAX_DEPTH) throw new Error(`more than ${MAX_DEPTH} arrays and maps are nested`);
    const typeByte = this.#readUnsigned(1);

    // In these ranges, the type byte contains the value itself, or its length.
    if (typeByte < 0x80 || typeByte >= 0xe0) return this.#readScalar(0);
    if (typeByte < 0x90) return this.#readMap(typeByte - 0x80, depth);
    if (typeByte < 0xa0) return this.#readArray(typeByte - 0x90, depth);
    if (typeByte < 0xc0) return this.#readString(typeByte - 0xa0);
    if (typeByte < 0xc4) return this.#readScalar(0);

    // Within each of the following ranges, the size of the value or of its length doubles from one
    // type byte to the next.
    if (typeByte < 0xc7) {
      const length = this.#readUnsigned(2 ** (typeByte - 0xc4));
      const base64 = bytesToBase64(this.#readBytes(length));
      return `{"$binary":"${base64}"}`;
    }
    if (typeByte < 0xca) return this.#readExtension(this.#readUnsigned(2 ** (typeByte - 0xc7)));
    if (typeByte < 0xcc) {
      return formatFloatJson(Number(this.#decodeWithLibrary(2 ** (typeByte % 4))));
    }
    if (typeByte < 0xd4) return this.#readScalar(2 ** (typeByte % 4));
    if (typeByte < 0xd9) return this.#readExtension(2 ** (typeByte - 0xd4));
    if (typeByte < 0xdc) return this.#readString(this.#readUnsigned(2 ** (typeByte - 0xd9)));
    if (typeByte < 0xde) return this.#readArray(this.#readUnsigned(2 ** (typeByte - 0xdb)), depth);
    return this.#readMap(this.#readUnsigned(2 ** (typeByte - 0xdd)), depth);
  }

  #readScalar(size: number): string {
    return String(this.#decodeWithLibrary(size));
  }

  /**
   * Steps back to the type byte, which has already been read, and decodes it with the `size` bytes
   * that follow.
   */
  #decodeWithLibrary(size: number): unknown {
    this.#position--;
    return DECODER.decode(this.#readBytes(1 + size));
  }

  /**
   * Decodes strictly here, because the library would silently turn invalid UTF-8 into other
   * letters.
   */
  #readString(length: number): string {
    return JSON.stringify(decodeUtf8Strictly(this.#readBytes(length)));
  }

  #readExtension(length: number): string {
    // The type is a signed byte.
    const type = (this.#readUnsigned(1) << 24) >> 24;
    const data = this.#readBytes(length);

    if (type === EXT_TIMESTAMP) {
      const { sec, nsec } = decodeTimestampToTimeSpec(data);
      if (nsec >= NANOS_PER_SECOND) throw new Error(`a timestamp has ${nsec} nanoseconds`);

      const epochNanos = BigInt(sec) * NANOS_PER_SECOND + BigInt(nsec);
      const time = formatAvroDateOrTime(epochNanos, NANOS_LOGICAL_TYPE);
      const trimmedTime = time?.replace(/\.?(?:000)+Z$/, 'Z');
      if (trimmedTime !== undefined) return `{"$timestamp":"${trimmedTime}"}`;
    }

    return `{"$extension":[${type},"${bytesToBase64(data)}"]}`;
  }

  #readArray(count: number, depth: number): string {
    const items: string[] = [];
    while (items.length < count) items.push(this.#readValue(depth + 1));
    return `[${items.join(',')}]`;
  }

  #readMap(count: number, depth: number): string {
    const entries: (readonly [string, string])[] = [];
    while (entries.length < count) {
      entries.push([this.#readValue(depth + 1), this.#readValue(depth + 1)]);
    }

    const keys = entries.map(([key]) => key);
    const looksLikeTag = count === 1 && TYPE_TAGS.some((tag) => keys[0] === `"${tag}"`);
    const fitsJsonObject =
      !looksLikeTag && keys.every((key) => key.startsWith('"')) && new Set(keys).size === count;
    if (fitsJsonObject) {
      const members = entries.map(([key, value]) => `${key}:${value}`);
      return `{${members.join(',')}}`;
    }

    const pairs = entries.map(([key, value]) => `[${key},${value}]`);
    return `{"$map":[${pairs.join(',')}]}`;
  }

  #readUnsigned(size: number): number {
    return this.#readBytes(size).reduce((value, byte) => value * 256 + byte, 0);
  }

  #readBytes(length: number): Uint8Array {
    if (length > this.#data.length - this.#position) {
      throw new Error('the data ends within its MessagePack value');
    }
    this.#position += length;
    return this.#data.subarray(this.#position - length, this.#position);
  }
}

function formatFloatJson(value: number): string {
  const text = formatDouble(value);
  if (!Number.isFinite(value)) return `{"$float":${text}}`;
  return /^-?\d+$/.test(text) ? `${text}.0` : text;
}

function* encodeValue(json: Json, path: string): Generator<Uint8Array> {
  if (json instanceof JsonNumber) {
    yield encodeNumber(json, path);
  } else if (isObject(json)) {
    yield* encodeObject(json, path);
  } else if (isArray(json)) {
    yield encodeCollectionHeader(0x90, 0xdc, json.length);
    for (const [index, item] of json.entries()) yield* encodeValue(item, `${path}[${index}]`);
  } else {
    yield ENCODER.encode(typeof json === 'string' ? requireString(json, path) : json);
  }
}

/**
 * Encodes the header of an array or map. `fixTypeByte` and `sizedTypeByte` are the type bytes for
 * up to 15 and up to 65,535 items.
 */
function encodeCollectionHeader(
  fixTypeByte: number,
  sizedTypeByte: number,
  count: number,
): Uint8Array {
  if (count < 16) return Uint8Array.of(fixTypeByte + count);
  if (count < 0x1_0000) return Uint8Array.of(sizedTypeByte, count >> 8, count);
  return Uint8Array.of(sizedTypeByte + 1, count >> 24, count >> 16, count >> 8, count);
}

function encodeNumber(number: JsonNumber, path: string): Uint8Array {
  if (!number.isInteger) {
    if (!Number.isFinite(Number(number.text))) {
      throw createMismatchError(path, 'a number within the range of a double', number);
    }
    return FLOAT_ENCODER.encode(Number(number.text));
  }

  const value = BigInt(number.text);
  if (value < -(2n ** 63n) || value >= 2n ** 64n) {
    throw createMismatchError(path, 'an integer of at most 64 bits', number);
  }

  // Passes small values as numbers, because the library encodes every bigint with 64 bits.
  const fitsIn32Bits = value >= -(2n ** 31n) && value < 2n ** 32n;
  return ENCODER.encode(fitsIn32Bits ? Number(value) : value);
}

function* encodeObject(json: JsonObject, path: string): Generator<Uint8Array> {
  const tag = json.size === 1 ? TYPE_TAGS.find((candidate) => json.has(candidate)) : undefined;
  if (tag === undefined) {
    yield encodeCollectionHeader(0x80, 0xde, json.size);
    for (const [name, value] of json) {
      yield* encodeValue(name, path);
      yield* encodeValue(value, appendToJsonPath(path, name));
    }
    return;
  }

  const content = json.get(tag) ?? null;
  const tagPath = appendToJsonPath(path, tag);
  if (tag !== '$map') {
    yield ENCODER.encode(parseTaggedValue(tag, content, tagPath));
    return;
  }

  if (!isArray(content)) throw createMismatchError(tagPath, 'an array of [KEY, VALUE]', content);
  yield encodeCollectionHeader(0x80, 0xde, content.length);
  for (const [index, entry] of content.entries()) {
    for (const part of requirePair(entry, '[KEY, VALUE]', `${tagPath}[${index}]`)) {
      yield* encodeValue(part, `${tagPath}[${index}]`);
    }
  }
}

function parseTaggedValue(tag: string, content: Json, path: string): Uint8Array | ExtData | number {
  if (tag === '$binary') return parseBinary(content, path);
  if (tag === '$timestamp') return parseTimestamp(content, path);
  if (tag === '$float') {
    if (!NON_FINITE_NUMBER_NAMES.includes(content)) {
      throw createMismatchError(path, '"NaN", "Infinity" or "-Infinity"', content);
    }
    return Number(content);
  }

  const [type, data] = requirePair(content, '[TYPE, BASE64]', path);
  const extensionType =
    type instanceof JsonNumber && type.isInteger ? Number(type.text) : Number.NaN;
  if (!(extensionType >= -128 && extensionType <= 127)) {
    throw createMismatchError(path, 'a type from -128 to 127', type);
  }
  return new ExtData(extensionType, parseBinary(data, path));
}

function requirePair(json: Json, expected: string, path: string): readonly [Json, Json] {
  if (!isArray(json) || json.length !== 2) {
    throw createErrorAtJsonPath(path, `expected ${expected}`);
  }
  return json as readonly [Json, Json];
}

function parseBinary(json: Json, path: string): Uint8Array {
  try {
    return base64ToBytes(requireString(json, path));
  } catch {
    throw createMismatchError(path, 'base64', json);
  }
}

/** Converts an ISO 8601 time to MessagePack's timestamp extension. A time without a zone is UTC. */
function parseTimestamp(json: Json, path: string): ExtData {
  const text = requireString(json, path);
  const nanos =
    parseAvroDateOrTime(text, NANOS_LOGICAL_TYPE) ??
    parseAvroDateOrTime(`${text}Z`, NANOS_LOGICAL_TYPE);
  if (nanos === undefined) {
    throw createMismatchError(path, 'a time such as "2026-01-31T12:00:00Z"', json);
  }

  const nsec = ((nanos % NANOS_PER_SECOND) + NANOS_PER_SECOND) % NANOS_PER_SECOND;
  const sec = (nanos - nsec) / NANOS_PER_SECOND;
  return new ExtData(
    EXT_TIMESTAMP,
    encodeTimeSpecToTimestamp({ sec: Number(sec), nsec: Number(nsec) }),
  );
}
