/**
 * Converts MessagePack. What JSON does not have is an object with one member: `$binary`, `$timestamp`, `$extension`, `$float` or
 * `$map`. The library converts single values. Arrays and maps are converted here, because the library's objects lose the order
 * and the types of keys and the difference between 1 and 1.0, and because it allocates any length that an array claims.
 */
import { decodeTimestampToTimeSpec, Decoder, Encoder, encodeTimeSpecToTimestamp, EXT_TIMESTAMP, ExtData } from '@msgpack/msgpack';
import { bytesToBase64, base64ToBytes } from '../../../basics/browser-base64.ts';
import { concatBytes } from '../../../basics/joined-bytes.ts';
import { formatCountWithNoun } from '../../../basics/plural.ts';
import { isArray, isObject, type Json, JsonNumber, type JsonObject } from '../../formats/json-text.ts';
import { timeOf, timeText } from '../avro-times.ts';
import type { RecordCodec } from '../codec.ts';
import { memberPath, mismatch, parseRecord, textOf, wrongAt } from '../mismatch.ts';
import { doubleText, NOT_NUMBERS } from '../numbers.ts';
import { exactText } from '../utf8.ts';

const MOST_DEPTH = 256;
const TAGS = ['$binary', '$timestamp', '$extension', '$float', '$map'];
const NANOSECONDS = 'timestamp-nanos';
const NANOS_PER_SECOND = 1_000_000_000n;

const DECODER = new Decoder({ useBigInt64: true });
const ENCODER = new Encoder({ useBigInt64: true });
const FLOAT_ENCODER = new Encoder({ forceIntegerToFloat: true });

export const MSGPACK_CODEC: RecordCodec = {
  decode: (data) => new Unpacker(data).whole(),
  encode: (json) => concatBytes([...piecesOf(parseRecord(json), '')]),
  example: () => '{}',
};

class Unpacker {
  readonly #data: Uint8Array;
  #position = 0;

  constructor(data: Uint8Array) {
    this.#data = data;
  }

  whole(): string {
    const text = this.#value(0);
    const rest = this.#data.length - this.#position;
    if (rest > 0) throw new Error(`the data has ${formatCountWithNoun(rest, 'byte')} after its MessagePack value`);
    return text;
  }

  /** The first byte tells the type, and the size of the value or of its length. */
  #value(depth: number): string {
    if (depth > MOST_DEPTH) throw new Error(`more than ${MOST_DEPTH} arrays and maps are nested`);
    const head = this.#unsigned(1);
    if (head < 0x80 || head >= 0xe0) return this.#scalar(0);
    if (head < 0x90) return this.#map(head - 0x80, depth);
    if (head < 0xa0) return this.#array(head - 0x90, depth);
    if (head < 0xc0) return this.#text(head - 0xa0);
    if (head < 0xc4) return this.#scalar(0);
    if (head < 0xc7) return `{"$binary":"${bytesToBase64(this.#next(this.#unsigned(2 ** (head - 0xc4))))}"}`;
    if (head < 0xca) return this.#extension(this.#unsigned(2 ** (head - 0xc7)));
    if (head < 0xcc) return floatJson(Number(this.#decoded(2 ** (head % 4))));
    if (head < 0xd4) return this.#scalar(2 ** (head % 4));
    if (head < 0xd9) return this.#extension(2 ** (head - 0xd4));
    if (head < 0xdc) return this.#text(this.#unsigned(2 ** (head - 0xd9)));
    if (head < 0xde) return this.#array(this.#unsigned(2 ** (head - 0xdb)), depth);
    return this.#map(this.#unsigned(2 ** (head - 0xdd)), depth);
  }

  #scalar(size: number): string {
    return String(this.#decoded(size));
  }

  /** `size`: the bytes after the first one, which has been read. */
  #decoded(size: number): unknown {
    this.#position--;
    return DECODER.decode(this.#next(1 + size));
  }

  /** The library would turn invalid UTF-8 into other letters. */
  #text(length: number): string {
    return JSON.stringify(exactText(this.#next(length)));
  }

  #extension(length: number): string {
    const type = (this.#unsigned(1) << 24) >> 24;
    const data = this.#next(length);
    if (type === EXT_TIMESTAMP) {
      const { sec, nsec } = decodeTimestampToTimeSpec(data);
      if (nsec >= NANOS_PER_SECOND) throw new Error(`a timestamp has ${nsec} nanoseconds`);
      const time = timeText(BigInt(sec) * NANOS_PER_SECOND + BigInt(nsec), NANOSECONDS);
      if (time !== undefined) return `{"$timestamp":"${time.replace(/\.?(?:000)+Z$/, 'Z')}"}`;
    }
    return `{"$extension":[${type},"${bytesToBase64(data)}"]}`;
  }

  #array(count: number, depth: number): string {
    const items: string[] = [];
    while (items.length < count) items.push(this.#value(depth + 1));
    return `[${items.join(',')}]`;
  }

  #map(count: number, depth: number): string {
    const entries: (readonly [string, string])[] = [];
    while (entries.length < count) entries.push([this.#value(depth + 1), this.#value(depth + 1)]);
    const keys = entries.map(([key]) => key);
    const isLikeTag = count === 1 && TAGS.some((tag) => keys[0] === `"${tag}"`);
    if (!isLikeTag && keys.every((key) => key.startsWith('"')) && new Set(keys).size === count)
      return `{${entries.map(([key, value]) => `${key}:${value}`).join(',')}}`;
    return `{"$map":[${entries.map(([key, value]) => `[${key},${value}]`).join(',')}]}`;
  }

  #unsigned(size: number): number {
    return this.#next(size).reduce((value, byte) => value * 256 + byte, 0);
  }

  #next(length: number): Uint8Array {
    if (length > this.#data.length - this.#position) throw new Error('the data ends within its MessagePack value');
    this.#position += length;
    return this.#data.subarray(this.#position - length, this.#position);
  }
}

function floatJson(value: number): string {
  const text = doubleText(value);
  if (!Number.isFinite(value)) return `{"$float":${text}}`;
  return /^-?\d+$/.test(text) ? `${text}.0` : text;
}

function* piecesOf(json: Json, path: string): Generator<Uint8Array> {
  if (json instanceof JsonNumber) yield numberBytes(json, path);
  else if (isObject(json)) yield* objectPieces(json, path);
  else if (isArray(json)) {
    yield headOf(0x90, 0xdc, json.length);
    for (const [index, item] of json.entries()) yield* piecesOf(item, `${path}[${index}]`);
  } else yield ENCODER.encode(typeof json === 'string' ? textOf(json, path) : json);
}

/** `small` and `large` are the first bytes for up to 15 and up to 65,535 items. */
function headOf(small: number, large: number, count: number): Uint8Array {
  if (count < 16) return Uint8Array.of(small + count);
  if (count < 0x1_0000) return Uint8Array.of(large, count >> 8, count);
  return Uint8Array.of(large + 1, count >> 24, count >> 16, count >> 8, count);
}

function numberBytes(number: JsonNumber, path: string): Uint8Array {
  if (!number.isInteger) {
    if (!Number.isFinite(Number(number.text))) throw mismatch(path, 'a number within the range of a double', number);
    return FLOAT_ENCODER.encode(Number(number.text));
  }
  const value = BigInt(number.text);
  if (value < -(2n ** 63n) || value >= 2n ** 64n) throw mismatch(path, 'an integer of at most 64 bits', number);
  // The library gives 64 bits to every bigint.
  return ENCODER.encode(value >= -(2n ** 31n) && value < 2n ** 32n ? Number(value) : value);
}

function* objectPieces(json: JsonObject, path: string): Generator<Uint8Array> {
  const tag = json.size === 1 ? TAGS.find((one) => json.has(one)) : undefined;
  if (tag === undefined) {
    yield headOf(0x80, 0xde, json.size);
    for (const [name, value] of json) {
      yield* piecesOf(name, path);
      yield* piecesOf(value, memberPath(path, name));
    }
    return;
  }
  const content = json.get(tag) ?? null;
  const within = memberPath(path, tag);
  if (tag !== '$map') {
    yield ENCODER.encode(taggedValue(tag, content, within));
    return;
  }
  if (!isArray(content)) throw mismatch(within, 'an array of [KEY, VALUE]', content);
  yield headOf(0x80, 0xde, content.length);
  for (const [index, entry] of content.entries())
    for (const part of pairOf(entry, '[KEY, VALUE]', `${within}[${index}]`)) yield* piecesOf(part, `${within}[${index}]`);
}

function taggedValue(tag: string, content: Json, path: string): Uint8Array | ExtData | number {
  if (tag === '$binary') return binaryOf(content, path);
  if (tag === '$timestamp') return timestampOf(content, path);
  if (tag === '$float') {
    if (!NOT_NUMBERS.includes(content)) throw mismatch(path, '"NaN", "Infinity" or "-Infinity"', content);
    return Number(content);
  }
  const [type, data] = pairOf(content, '[TYPE, BASE64]', path);
  const number = type instanceof JsonNumber && type.isInteger ? Number(type.text) : Number.NaN;
  if (!(number >= -128 && number <= 127)) throw mismatch(path, 'a type from -128 to 127', type);
  return new ExtData(number, binaryOf(data, path));
}

function pairOf(json: Json, expected: string, path: string): readonly [Json, Json] {
  if (!isArray(json) || json.length !== 2) throw wrongAt(path, `expected ${expected}`);
  return json as readonly [Json, Json];
}

function binaryOf(json: Json, path: string): Uint8Array {
  try {
    return base64ToBytes(textOf(json, path));
  } catch {
    throw mismatch(path, 'base64', json);
  }
}

/** A time without a zone is UTC. */
function timestampOf(json: Json, path: string): ExtData {
  const text = textOf(json, path);
  const nanos = timeOf(text, NANOSECONDS) ?? timeOf(`${text}Z`, NANOSECONDS);
  if (nanos === undefined) throw mismatch(path, 'a time such as "2026-01-31T12:00:00Z"', json);
  const nsec = ((nanos % NANOS_PER_SECOND) + NANOS_PER_SECOND) % NANOS_PER_SECOND;
  const sec = (nanos - nsec) / NANOS_PER_SECOND;
  return new ExtData(EXT_TIMESTAMP, encodeTimeSpecToTimestamp({ sec: Number(sec), nsec: Number(nsec) }));
}
