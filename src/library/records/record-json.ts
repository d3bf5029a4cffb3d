/**
 * Reads the lines of `produce --json` and of seeds, which give the same records as those that
 * `consume --json` has printed. Text becomes a string, and binary data `{"base64": ...}`. Headers are a list of
 * pairs, because a name can occur several times.
 *
 * Beside the bytes, `decoded` has the JSON of keys and values that have a schema or a chosen format
 * (`--key-format`, `--value-format`), and `errors` says why they do not fit that format. When
 * producing, `decoded` is encoded if the line has no bytes. A `key` or `value` that is other JSON
 * than a string or `{"base64": ...}` is encoded, too.
 */
import { isArray, isObject, type Json, parseJson, printJson } from '../../basics/json-text.ts';
import {
  findRecordSchemaId,
  getSchemaIdHeaderName,
  type RecordPart,
  type SchemaIdAndData,
} from '../../registry/records/schema-id.ts';
import type { RecordHeader } from '../../wire/record.ts';
import { tryDecodeBase64 } from '../../basics/base64.ts';
import { findClosestName } from '../../basics/nearest-name.ts';
import { truncateText } from '../../basics/shortened.ts';
import { NUL_BYTES_PROBLEM } from '../../basics/file-text.ts';
import { guessTimestampMs } from '../../basics/epoch-time.ts';

/**
 * A record to produce. Topic, partition and offset in the JSON are ignored, because they describe
 * where it was consumed.
 */
export interface InputRecord {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly (readonly [Buffer, Buffer | null])[];
  readonly timestamp: number | undefined;
  /** If undefined, the sender chooses the partition. */
  readonly partition?: number;
}

/**
 * The encoders for keys and values. Undefined for a part with neither a schema nor a chosen format.
 */
export interface KeyValueEncoders {
  readonly key?: RecordPartEncoder | undefined;
  readonly value?: RecordPartEncoder | undefined;
}

/**
 * Encodes keys or values. Its methods throw an Error whose message completes a sentence that begins
 * with `Line 7`.
 */
export interface RecordPartEncoder {
  /** `findFormerData` returns what follows the schema id in the bytes that the JSON replaces. */
  encodeJson(json: string, findFormerData?: () => Uint8Array | undefined): Buffer;
  /** Only for a chosen format: encodes what people type, such as text without quotation marks. */
  encodeText?(text: string): Buffer;
  /** Only for a chosen format: throws if bytes that are encoded already do not fit it. */
  validateBytes?(bytes: Buffer): void;
}

const RECORD_PARTS = ['key', 'value'] as const;

const KNOWN_MEMBER_NAMES = [
  ...RECORD_PARTS,
  'headers',
  'timestamp',
  'decoded',
  'formats',
  'errors',
  'readable',
  'topic',
  'partition',
  'offset',
];

const MAX_NAME_LENGTH = 40;

type JsonObject = Readonly<Record<string, unknown>>;
type JsonPath = readonly (string | number)[];

export interface JsonRecord extends InputRecord {
  /** The JSON text of each key or value that the line gave as JSON and not as bytes. */
  readonly sourceJsonByPart: Partial<Record<RecordPart, string>>;
  /**
   * The line's "decoded" JSON for each part whose bytes are sent unchanged. The schema whose id is
   * in those bytes should decode them to this JSON.
   */
  readonly expectedJsonByPart: Partial<Record<RecordPart, unknown>>;
}

interface ParsedJsonLine {
  readonly members: JsonObject;
  /** Returns the text of a part of the line, with all digits of its numbers. */
  extractJson(path: JsonPath): string;
  warn(warning: string): void;
}

interface JsonRecordOptions {
  /** Encodes `decoded` even if the line has the bytes. */
  readonly shouldEncodeDecodedField?: boolean;
  readonly ignoresTimestamp?: boolean;
  /** Says how the user names the schema of a part that has none. */
  readonly adviseSchema?: (part: RecordPart) => string;
}

const adviseSchemaFlags = (part: RecordPart): string =>
  `name one with --${part}-schema, or use --${part}-format`;

/**
 * Parses one line of `produce --json` into a record. The message of an Error, and each warning,
 * completes a sentence that begins with `Line 7`.
 */
export function parseJsonRecord(
  text: string,
  encoders: KeyValueEncoders,
  warn: ParsedJsonLine['warn'],
  {
    shouldEncodeDecodedField = false,
    ignoresTimestamp = false,
    adviseSchema = adviseSchemaFlags,
  }: JsonRecordOptions = {},
): JsonRecord {
  const members = toJsonObject(parseJsonLine(text));
  const line: ParsedJsonLine = { members, warn, extractJson: (path) => extractJson(text, path) };
  const decodedMembers = toJsonObject(members['decoded']);

  refuseUnknownMembers(members, KNOWN_MEMBER_NAMES, '');
  refuseUnknownMembers(decodedMembers, RECORD_PARTS, ' in "decoded"');
  if (members['value'] === undefined && decodedMembers['value'] === undefined) {
    throw new Error('has no value');
  }

  const timestamp = ignoresTimestamp ? undefined : members['timestamp'];
  if (timestamp !== undefined && !Number.isSafeInteger(timestamp)) {
    throw new Error('has a timestamp that is not a number');
  }
  if (typeof timestamp === 'number' && (guessTimestampMs(timestamp) ?? timestamp) !== timestamp) {
    warn(
      'has a timestamp that looks like seconds or microseconds; write milliseconds, with 13 digits',
    );
  }

  const sourceJsonByPart: JsonRecord['sourceJsonByPart'] = {};
  const expectedJsonByPart: JsonRecord['expectedJsonByPart'] = {};
  let headers = parseHeaders(line);
  const [key = null, value = null] = RECORD_PARTS.map((part) => {
    const encoder = encoders[part];
    const hasFormat = toJsonObject(members['formats'])[part] !== undefined;
    // Without an encoder, keep the bytes of a part that was decoded by a chosen format. They
    // contain no schema id, so they are valid in any cluster.
    const shouldReencode = shouldEncodeDecodedField && (encoder !== undefined || !hasFormat);
    const mayUseDecoded = members[part] === undefined || shouldReencode;
    const usesDecoded = mayUseDecoded && decodedMembers[part] !== undefined;
    const bytes = usesDecoded ? undefined : parseJsonBytes(part, members[part], warn);

    if (bytes !== undefined) {
      // Check that the bytes fit the chosen format, or the key "198" would be stored as text among
      // Longs. Skip the check if `consume` has listed the part in "errors", so that a copy keeps
      // such records.
      if (bytes !== null && toJsonObject(members['errors'])[part] === undefined) {
        encoder?.validateBytes?.(bytes);
      }

      const hasSchema = encoder !== undefined && encoder.encodeText === undefined;
      const namesSchema =
        bytes?.[0] === 0 ||
        headers.some(([name]) => name.toString() === getSchemaIdHeaderName(part));
      if (hasSchema && !namesSchema && typeof members[part] === 'string') {
        warn(
          `has a string as its ${part}, which is stored as plain text, although the ${part}s have a schema; to encode it, write "decoded":{"${part}":JSON} instead of "${part}"`,
        );
      }

      // Ids differ between clusters. A binary number can look like one, so this counts only where
      // the topic has a schema.
      const keptId =
        shouldEncodeDecodedField && hasSchema && !hasFormat
          ? findSchemaId(part, bytes, headers)?.id
          : undefined;
      if (keptId !== undefined) {
        throw new Error(
          `has a ${part} that keeps the id of schema ${keptId}, because the line has no "decoded"; let consume read the schemas of the source`,
        );
      }

      if (!hasFormat) expectedJsonByPart[part] = decodedMembers[part];
      return bytes;
    }

    // Refuse the output of `consume --readable`: it does not name the types of unions, so a value
    // could be stored as another one.
    if (usesDecoded && members['readable'] === true) {
      throw new Error(
        'has the readable form, which cannot be encoded exactly; run consume without --readable',
      );
    }

    const json = line.extractJson(usesDecoded ? ['decoded', part] : [part]);
    sourceJsonByPart[part] = json;
    if (encoder === undefined && usesDecoded) {
      throw new Error(`has a decoded ${part}, for which there is no schema; ${adviseSchema(part)}`);
    }
    if (encoder === undefined) return Buffer.from(json);

    if (encoder.encodeText !== undefined) {
      return usesDecoded ? encoder.encodeJson(json) : encoder.encodeText(json);
    }
    const encodedBytes = encoder.encodeJson(json, () => {
      const formerBytes = usesDecoded ? parseJsonBytes(part, members[part], warn) : undefined;
      return findSchemaId(part, formerBytes ?? null, headers)?.data;
    });
    // Remove the old schema id header. Readers would use its id, and take the new id before the
    // data for part of the data.
    headers = headers.filter(([name]) => name.toString() !== getSchemaIdHeaderName(part));
    return encodedBytes;
  });

  return {
    key,
    value,
    headers,
    timestamp: timestamp as number | undefined,
    sourceJsonByPart,
    expectedJsonByPart,
  };
}

export const toRecordHeaders = (headers: InputRecord['headers']): RecordHeader[] =>
  headers.map(([name, value]) => ({ key: name.toString(), value }));

export const findSchemaId = (
  part: RecordPart,
  bytes: Buffer | null,
  headers: InputRecord['headers'],
): SchemaIdAndData | undefined =>
  findRecordSchemaId({ key: bytes, value: bytes, headers: toRecordHeaders(headers) }, part);

/**
 * Returns a factory of `warn` functions for lines such as `Line 7`. Each distinct warning is
 * reported only for the first line that has it.
 */
export function createLineWarningReporter(
  report: (message: string) => void,
): (lineLabel: string) => ParsedJsonLine['warn'] {
  const reportedWarnings = new Set<string>();
  return (lineLabel) => (warning) => {
    if (reportedWarnings.has(warning)) return;
    reportedWarnings.add(warning);
    report(`${lineLabel} ${warning}`);
  };
}

const toJsonObject = (json: unknown): JsonObject =>
  (typeof json === 'object' ? (json ?? {}) : {}) as JsonObject;

function refuseUnknownMembers(
  members: JsonObject,
  knownNames: readonly string[],
  locationSuffix: string,
): void {
  for (const name of Object.keys(members)) {
    if (knownNames.includes(name)) continue;

    const suggestion = findClosestName(name, knownNames);
    const advice =
      suggestion === undefined
        ? 'the data belongs in "key", "value" and "headers"'
        : `did you mean "${suggestion}"?`;
    const shownName = truncateText(name, MAX_NAME_LENGTH);
    throw new Error(`has the unknown member "${shownName}"${locationSuffix}; ${advice}`);
  }
}

function extractJson(text: string, path: JsonPath): string {
  const onDuplicate = (duplicatePath: JsonPath): void => {
    if (path[0] !== 'decoded' && path.every((name, i) => duplicatePath[i] === name)) {
      throw new Error(`has the member "${duplicatePath.at(-1)}" twice`);
    }
  };

  let json: Json | undefined = parseJson(text, { onDuplicate });
  for (const name of path) {
    if (isObject(json)) json = json.get(String(name));
    else if (isArray(json)) json = json[Number(name)];
  }
  return printJson(json ?? null);
}

const NO_ARRAY_ADVICE = "write one object in each line, without an array, as `jq -c '.[]'` does";
export const SPLIT_ARRAY_ADVICE =
  "for one record per item of the array, pass the input through `jq -c '.[]'`";
export const ONE_RECORD_PER_LINE_ADVICE = 'write each record in one line, as `jq -c .` does';

export const beginsArrayOfRecords = (line: string): boolean =>
  /^\s*\[\s*(?:$|\{\s*(?:"|$))/.test(line);

function parseJsonLine(line: string): unknown {
  let json: unknown;
  try {
    json = JSON.parse(line);
  } catch {
    if (line.includes('\0')) throw new Error(NUL_BYTES_PROBLEM);

    const advice = line.trimStart().startsWith('[') ? NO_ARRAY_ADVICE : suggestJsonFix(line);
    throw new Error(advice === undefined ? 'is not valid JSON' : `is not valid JSON; ${advice}`);
  }

  if (Array.isArray(json)) throw new Error(`is not a record; ${NO_ARRAY_ADVICE}`);
  return json;
}

/** What to do about a line that is not valid JSON, if the form of its file is the cause. */
export function suggestJsonFix(line: string): string | undefined {
  if (line.trimEnd().includes('\r')) return 'save the file with LF or CRLF as line ends, not CR';
  if (/^\s*(?:#|\/\/|```)/.test(line)) return 'remove comments and Markdown from the file';
  if (beginsArrayOfRecords(line)) return SPLIT_ARRAY_ADVICE;
  if (/(?:,\s*[\]}]|[\]}]\s*,)$/.test(line.trimEnd())) return 'remove the last comma';
  if (!/^\s*[[{]/.test(line)) return undefined;

  // Brackets that stay open, outside of strings, show that the JSON continues in the next line.
  const brackets = line.replaceAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[^[\]{}"]+/g, '');
  const openingCount = brackets.replaceAll(/[^[{]/g, '').length;
  const closingCount = brackets.length - openingCount;
  return openingCount > closingCount ? ONE_RECORD_PER_LINE_ADVICE : undefined;
}

/**
 * Returns the bytes of a string or of `{"base64": ...}`, and null for a null or missing value.
 * Returns undefined for other JSON.
 */
function parseJsonBytes(
  fieldName: string,
  value: unknown,
  warn: ParsedJsonLine['warn'],
): Buffer | null | undefined {
  if (value === null || value === undefined) return null;
  if (typeof value === 'string') return encodeUtf8(fieldName, value);
  if (Array.isArray(value)) return undefined;

  const { base64, ...otherMembers } = toJsonObject(value);
  const [firstOtherName, secondOtherName] = Object.keys(otherMembers);
  const hasWrongCase =
    base64 === undefined &&
    secondOtherName === undefined &&
    firstOtherName?.toLowerCase() === 'base64';
  if (hasWrongCase) {
    warn(
      `has a ${fieldName} with the member "${firstOtherName}", so it is taken as JSON; did you mean "base64"?`,
    );
  }

  if (base64 === undefined) return undefined;
  if (typeof base64 !== 'string' && firstOtherName !== undefined) return undefined;
  if (firstOtherName !== undefined) {
    throw new Error(
      `has a ${fieldName} with other members beside "base64"; write JSON as a string`,
    );
  }

  const bytes = typeof base64 === 'string' ? tryDecodeBase64(base64) : undefined;
  if (bytes === undefined) throw new Error(`has a ${fieldName} that is not valid base64`);
  return bytes;
}

/** Refuses an escape such as `\ud83d` without its second half, because UTF-8 cannot store it. */
function encodeUtf8(fieldName: string, text: string): Buffer {
  if (/\p{Surrogate}/u.test(text)) {
    throw new Error(
      `has a ${fieldName} with half of a UTF-16 character; write such bytes as {"base64": ...}`,
    );
  }
  return Buffer.from(text);
}

function parseHeaders({
  members: { headers },
  extractJson,
  warn,
}: ParsedJsonLine): [Buffer, Buffer | null][] {
  if (headers === undefined || headers === null) return [];
  if (typeof headers !== 'object') {
    throw new Error('has headers that are neither {NAME: VALUE} nor [[NAME, VALUE]]');
  }

  const isList = Array.isArray(headers);
  const headerPairs = isList ? (headers as unknown[]) : Object.entries(headers);
  return headerPairs.map((pair, index) => {
    if (!Array.isArray(pair) || typeof pair[0] !== 'string') {
      throw new Error('has a header that is not [NAME, VALUE]');
    }

    const bytes = parseJsonBytes('header', pair[1], warn);
    const path = isList ? ['headers', index, 1] : ['headers', pair[0]];
    return [
      encodeUtf8('header', pair[0]),
      bytes === undefined ? Buffer.from(extractJson(path)) : bytes,
    ];
  });
}
