/**
 * Converts records to and from JSON. `produce --json` creates the same records from the output of `consume --json`. Text becomes
 * a string, and binary data `{"base64": ...}`. Headers are a list of pairs, because a name can occur several times. `decoded`
 * contains the JSON of keys and values with a schema or a chosen format, beside their bytes, and `errors` says why they do not
 * fit that format. If a record to produce has no bytes, it is encoded.
 */
import { type Json, parseJson, printJson } from '../../registry/formats/json-text.ts';
import { bytesOfBase64 } from '../../basics/base64.ts';
import { textOf } from './output.ts';
import type { TopicRecord } from './record-format.ts';

type JsonBytes = string | null | { readonly base64: string };

function jsonBytes(bytes: Buffer | null): JsonBytes {
  if (bytes === null) return null;
  return textOf(bytes) ?? { base64: bytes.toString('base64') };
}

/** Returns one line. */
export function jsonLine({ topic, partition, record, decoded, formats, errors }: TopicRecord): string {
  const { offset, timestamp, key, value, headers } = record;
  const pairs = headers.map((header) => [header.key, jsonBytes(header.value)] as const);
  const line = JSON.stringify({
    topic,
    partition,
    offset,
    timestamp,
    key: jsonBytes(key),
    value: jsonBytes(value),
    ...(pairs.length > 0 ? { headers: pairs } : {}),
    formats,
    errors,
  });
  // The JSON of a schema has integers with more digits than JavaScript's numbers.
  const parts = Object.entries(decoded ?? {}).flatMap(([part, json]) => (json === undefined ? [] : [`"${part}":${json}`]));
  return parts.length === 0 ? line : `${line.slice(0, -1)},"decoded":{${parts.join(',')}}}`;
}

/** A record to produce. Topic, partition and offset in the JSON are ignored, because they describe where it was consumed. */
export interface ReadRecord {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly (readonly [Buffer, Buffer | null])[];
  readonly timestamp: number | undefined;
  /** If undefined, the sender chooses the partition. */
  readonly partition?: number;
}

/** Undefined for keys or values that have neither a schema nor a chosen format. */
export interface Encoders {
  readonly key?: Encoder | undefined;
  readonly value?: Encoder | undefined;
}

/** Its functions throw an Error whose message completes a sentence that begins with `Line 7`. */
export interface Encoder {
  ofJson(json: string): Buffer;
  /** Only for a chosen format: encodes what people type, such as text without quotation marks. */
  ofText?(text: string): Buffer;
  /** Only for a chosen format: throws if bytes that are encoded already do not fit it. */
  check?(bytes: Buffer): void;
}

/** Throws an Error whose message completes a sentence that begins with `Line 7`. */
export function recordOfJson(line: string, encoders: Encoders = {}): ReadRecord {
  const found = parsed(line);
  const members = (typeof found === 'object' ? (found ?? {}) : {}) as Members;
  const value = partOf('value', members, line, encoders);
  if (value === undefined) throw new Error('has no value');
  const { headers, timestamp } = members;
  if (timestamp !== undefined && !Number.isSafeInteger(timestamp)) throw new Error('has a timestamp that is not a number');
  return {
    key: partOf('key', members, line, encoders) ?? null,
    value,
    headers: headersOf(headers),
    timestamp: timestamp as number | undefined,
  };
}

type Members = Readonly<Record<string, unknown>>;

function partOf(part: keyof Encoders, members: Members, line: string, encoders: Encoders): Buffer | null | undefined {
  const encoder = encoders[part];
  if (members[part] !== undefined) {
    const bytes = bytesOf(part, members[part]);
    // Otherwise, the key "198" would be stored as text among Longs. A copy keeps the records that `consume` has marked.
    if (bytes !== null && (members['errors'] as Members | undefined)?.[part] === undefined) encoder?.check?.(bytes);
    return bytes;
  }
  if ((members['decoded'] as Members | undefined)?.[part] === undefined) return undefined;
  if (encoder === undefined)
    throw new Error(
      `has a decoded ${part}, for which there is no schema; name one with --${part}-schema, or use --${part}-format`,
    );
  // This parser keeps all digits of integers.
  const exact = parseJson(line) as ReadonlyMap<string, ReadonlyMap<string, Json>>;
  return encoder.ofJson(printJson(exact.get('decoded')?.get(part) ?? null));
}

function parsed(line: string): unknown {
  try {
    return JSON.parse(line) as unknown;
  } catch {
    if (line.trimEnd().includes('\r')) throw new Error('is not valid JSON; save the file with LF or CRLF as line ends, not CR');
    if (line.trimStart().startsWith('[')) throw new Error('is not valid JSON; write one object in each line, without an array');
    throw new Error('is not valid JSON');
  }
}

function bytesOf(what: string, value: unknown): Buffer | null {
  if (value === null || value === undefined) return null;
  if (typeof value === 'string') return bytesOfText(what, value);
  if (typeof value === 'object' && 'base64' in value && typeof value.base64 === 'string') {
    const bytes = bytesOfBase64(value.base64);
    if (bytes === undefined) throw new Error(`has a ${what} that is not valid base64`);
    return bytes;
  }
  throw new Error(`has a ${what} that is neither text nor null nor {"base64": ...}`);
}

/** UTF-8 cannot store an escape such as `\ud83d` without its second half. */
function bytesOfText(what: string, text: string): Buffer {
  if (/\p{Surrogate}/u.test(text))
    throw new Error(`has a ${what} with half of a UTF-16 character; write such bytes as {"base64": ...}`);
  return Buffer.from(text);
}

function headersOf(headers: unknown): [Buffer, Buffer | null][] {
  if (headers === undefined || headers === null) return [];
  const pairs = Array.isArray(headers) ? (headers as unknown[]) : Object.entries(headers);
  return pairs.map((pair) => {
    if (!Array.isArray(pair) || typeof pair[0] !== 'string') throw new Error('has a header that is not [NAME, VALUE]');
    return [bytesOfText('header', pair[0]), bytesOf('header', pair[1])];
  });
}
