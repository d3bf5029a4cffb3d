/**
 * Converts records to and from JSON. `produce --json` creates the same records from the output of `consume --json`. Text becomes
 * a string, and binary data `{"base64": ...}`. Headers are a list of pairs, because a name can occur several times. `decoded`
 * contains the JSON of keys and values with a schema or a chosen format, beside their bytes, and `errors` says why they do not
 * fit that format. If a record to produce has no bytes, it is encoded. So is other JSON in place of the bytes.
 */
import { isArray, isObject, type Json, parseJson, printJson } from '../../registry/formats/json-text.ts';
import { type RecordPart, schemaHeaderName } from '../../registry/records/schema-id.ts';
import { tryDecodeBase64 } from '../../basics/base64.ts';
import { findClosestName } from '../../basics/nearest-name.ts';
import { truncateText } from '../../basics/shortened.ts';
import { textOf } from './output.ts';
import type { TopicRecord } from './record-format.ts';
import { WITH_NUL } from './record-lines.ts';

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

const PARTS = ['key', 'value'] as const;
const MEMBERS = [...PARTS, 'headers', 'timestamp', 'decoded', 'formats', 'errors', 'topic', 'partition', 'offset'];
const MOST_NAME_LENGTH = 40;
const MOST_WARNINGS = 10;

type Members = Readonly<Record<string, unknown>>;
type Path = readonly (string | number)[];

export interface JsonRecord extends ReadRecord {
  /** The parts that were encoded, with their JSON. */
  readonly encoded: Partial<Record<RecordPart, string>>;
  /** What `consume` has decoded by the schema that the bytes of a part name. */
  readonly expected: Partial<Record<RecordPart, unknown>>;
}

interface Line {
  readonly members: Members;
  /** Returns the text of a part of the line, with all digits of its numbers. */
  jsonAt(path: Path): string;
  warn(warning: string): void;
}

/**
 * The message of an Error, and each warning, completes a sentence that begins with `Line 7`. With `prefersDecoded`, `decoded`
 * is encoded even if the line has the bytes.
 */
export function recordOfJson(text: string, encoders: Encoders, warn: Line['warn'], prefersDecoded = false): JsonRecord {
  const members = membersOf(parsed(text));
  const line: Line = { members, warn, jsonAt: (path) => jsonAt(text, path) };
  const decoded = membersOf(members['decoded']);
  warnOfUnknown(members, MEMBERS, '', warn);
  warnOfUnknown(decoded, PARTS, ' in "decoded"', warn);
  if (members['value'] === undefined && decoded['value'] === undefined) throw new Error('has no value');
  const { timestamp } = members;
  if (timestamp !== undefined && !Number.isSafeInteger(timestamp)) throw new Error('has a timestamp that is not a number');
  const encoded: JsonRecord['encoded'] = {};
  const expected: JsonRecord['expected'] = {};
  let headers = headersOf(line);
  const [key = null, value = null] = PARTS.map((part) => {
    const encoder = encoders[part];
    const hasFormat = membersOf(members['formats'])[part] !== undefined;
    // The bytes of a format name no schema, so they are valid in any cluster.
    const isReplaced = members[part] === undefined || (prefersDecoded && (encoder !== undefined || !hasFormat));
    const isDecoded = isReplaced && decoded[part] !== undefined;
    const bytes = isDecoded ? undefined : bytesOf(part, members[part], warn);
    if (bytes !== undefined) {
      // Otherwise, the key "198" would be stored as text among Longs. A copy keeps the records that `consume` has marked.
      if (bytes !== null && membersOf(members['errors'])[part] === undefined) encoder?.check?.(bytes);
      if (!hasFormat) expected[part] = decoded[part];
      return bytes;
    }
    const json = line.jsonAt(isDecoded ? ['decoded', part] : [part]);
    encoded[part] = json;
    if (encoder === undefined && isDecoded)
      throw new Error(
        `has a decoded ${part}, for which there is no schema; name one with --${part}-schema, or use --${part}-format`,
      );
    if (encoder === undefined) return Buffer.from(json);
    if (encoder.ofText !== undefined) return isDecoded ? encoder.ofJson(json) : encoder.ofText(json);
    // Readers would take the former id from the header, and the new one for data.
    headers = headers.filter(([name]) => name.toString() !== schemaHeaderName(part));
    return encoder.ofJson(json);
  });
  return { key, value, headers, timestamp: timestamp as number | undefined, encoded, expected };
}

/** Returns the function for the warnings of a line, such as `Line 7`. Only the first line with a warning is reported. */
export function lineWarnings(report: (sentence: string) => void): (line: string) => Line['warn'] {
  const known = new Set<string>();
  return (line) => (warning) => {
    if (known.has(warning) || known.size === MOST_WARNINGS) return;
    known.add(warning);
    report(`${line} ${warning}`);
  };
}

const membersOf = (json: unknown): Members => (typeof json === 'object' ? (json ?? {}) : {}) as Members;

function warnOfUnknown(members: Members, known: readonly string[], place: string, warn: Line['warn']): void {
  for (const name of Object.keys(members)) {
    if (known.includes(name)) continue;
    const nearest = findClosestName(name, known);
    const advice = nearest === undefined ? 'the data belongs in "key", "value" and "headers"' : `did you mean "${nearest}"?`;
    warn(`has the unknown member "${truncateText(name, MOST_NAME_LENGTH)}"${place}, which is ignored; ${advice}`);
  }
}

function jsonAt(text: string, path: Path): string {
  const onDuplicate = (twice: Path): void => {
    if (path[0] !== 'decoded' && path.every((name, i) => twice[i] === name))
      throw new Error(`has the member "${twice.at(-1)}" twice`);
  };
  let json: Json | undefined = parseJson(text, { onDuplicate });
  for (const name of path) {
    if (isObject(json)) json = json.get(String(name));
    else if (isArray(json)) json = json[Number(name)];
  }
  return printJson(json ?? null);
}

const WITHOUT_ARRAY = 'write one object in each line, without an array';
export const IN_ONE_LINE = 'write each record in one line, as `jq -c .` does';

function parsed(line: string): unknown {
  let json: unknown;
  try {
    json = JSON.parse(line);
  } catch {
    const advice = line.trimStart().startsWith('[') ? WITHOUT_ARRAY : adviceOnJson(line);
    throw new Error(line.includes('\0') ? WITH_NUL : `is not valid JSON${advice === undefined ? '' : `; ${advice}`}`);
  }
  if (Array.isArray(json)) throw new Error(`is not a record; ${WITHOUT_ARRAY}`);
  return json;
}

/** What to do about a line that is not valid JSON, if the form of its file is the cause. */
export function adviceOnJson(line: string): string | undefined {
  if (line.trimEnd().includes('\r')) return 'save the file with LF or CRLF as line ends, not CR';
  if (/^\s*(?:#|\/\/|```)/.test(line)) return 'remove comments and Markdown from the file';
  if (/(?:,\s*[\]}]|[\]}]\s*,)$/.test(line.trimEnd())) return 'remove the last comma';
  const brackets = /^\s*[[{]/.test(line) ? line.replaceAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[^[\]{}"]+/g, '') : '';
  return 2 * brackets.replaceAll(/[^[{]/g, '').length > brackets.length ? IN_ONE_LINE : undefined;
}

/** Returns undefined for JSON that does not describe bytes. */
function bytesOf(what: string, value: unknown, warn: Line['warn']): Buffer | null | undefined {
  if (value === null || value === undefined) return null;
  if (typeof value === 'string') return bytesOfText(what, value);
  const { base64, ...others } = Array.isArray(value) ? membersOf(null) : membersOf(value);
  const [other, second] = Object.keys(others);
  if (base64 === undefined && second === undefined && other?.toLowerCase() === 'base64')
    warn(`has a ${what} with the member "${other}", so it is taken as JSON; did you mean "base64"?`);
  if (base64 === undefined || (typeof base64 !== 'string' && other !== undefined)) return undefined;
  if (other !== undefined) warn(`has a ${what} with other members beside "base64", which are ignored; write JSON as a string`);
  const bytes = typeof base64 === 'string' ? tryDecodeBase64(base64) : undefined;
  if (bytes === undefined) throw new Error(`has a ${what} that is not valid base64`);
  return bytes;
}

/** UTF-8 cannot store an escape such as `\ud83d` without its second half. */
function bytesOfText(what: string, text: string): Buffer {
  if (/\p{Surrogate}/u.test(text))
    throw new Error(`has a ${what} with half of a UTF-16 character; write such bytes as {"base64": ...}`);
  return Buffer.from(text);
}

function headersOf({ members: { headers }, jsonAt, warn }: Line): [Buffer, Buffer | null][] {
  if (headers === undefined || headers === null) return [];
  if (typeof headers !== 'object')
    warn('has headers that are neither {NAME: VALUE} nor [[NAME, VALUE]], so their names are wrong');
  const isList = Array.isArray(headers);
  const pairs = isList ? (headers as unknown[]) : Object.entries(headers);
  return pairs.map((pair, index) => {
    if (!Array.isArray(pair) || typeof pair[0] !== 'string') throw new Error('has a header that is not [NAME, VALUE]');
    const bytes = bytesOf('header', pair[1], warn);
    const path = isList ? ['headers', index, 1] : ['headers', pair[0]];
    return [bytesOfText('header', pair[0]), bytes === undefined ? Buffer.from(jsonAt(path)) : bytes];
  });
}
