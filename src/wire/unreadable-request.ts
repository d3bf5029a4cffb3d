/**
 * Finds the field at which a request cannot be read, in a second pass over the protocol's data. It
 * makes the same calls of `Reader` as the generated codecs, which do not know the names of fields.
 * The bundle loads this file at its first call (`packaging/deferred-apis.ts`).
 *
 * Invariants: no value of the request is kept or shown, except lengths and the client id.
 * `MAX_STEPS` bounds the work.
 */
import { DecodeError } from './decode-error.ts';
import { getRequestHeaderVersion } from './generated/header-versions.ts';
import {
  type FieldLayout,
  type MessageLayout,
  REQUEST_HEADER_LAYOUT,
  REQUEST_LAYOUT_BY_KEY,
  type VersionRange,
} from './generated/request-layouts.ts';
import { Reader } from './reader.ts';

export interface UnreadableRequest {
  /** The request, its version and the field. It has no indexes, so it is equal for equal mistakes. */
  readonly mistake: string;
  /** Like `mistake`, with the indexes, the field's position and what is wrong with it. */
  readonly message: string;
  /** Empty if the request has none, or fails before its end. */
  readonly clientId: string;
}

/** A pass ends after this many values, so that a huge request does not hold up other clients. */
const MAX_STEPS = 200_000;
const KEY_AND_VERSION_BYTES = 4;
const CLIENT_ID_POSITION = 8;
/** The name that Kafka's protocol guide gives to the end of each struct in a flexible version. */
const TAGGED_FIELDS = '_tagged_fields';

/** The methods of `Reader` for the types with a length: first the required form, then the nullable. */
const STRING_READS = {
  plain: ['string', 'nullableString'],
  compact: ['compactString', 'compactNullableString'],
} as const;
const BYTES_READS = {
  plain: ['bytes', 'nullableBytes'],
  compact: ['compactBytes', 'compactNullableBytes'],
} as const;
const LENGTH_READS = {
  plain: ['arrayLength', 'nullableArrayLength'],
  compact: ['compactArrayLength', 'compactNullableArrayLength'],
} as const;

interface Pass {
  readonly reader: Reader;
  /** The names and indexes that lead to the current field. */
  readonly path: (string | number)[];
  fieldPosition: number;
  stepCount: number;
  version: number;
  isFlexible: boolean;
}

/**
 * `frame` is a request without its size. Returns undefined if it can be read, has an unknown API
 * key, or has too many values before its mistake.
 */
export function findUnreadableField(frame: Buffer): UnreadableRequest | undefined {
  const { label, pass, error } = readRequest(frame) ?? {};
  if (pass === undefined || error === undefined || pass.stepCount > MAX_STEPS) return undefined;

  const prefix = `${label} cannot be read at`;
  return {
    mistake: `${prefix} ${formatPath(pass.path, () => '[]')}`,
    message: `${prefix} ${formatPath(pass.path, (index) => `[${index}]`)}, which begins at byte ${pass.fieldPosition} of ${frame.length}: ${error.reason}`,
    clientId: readClientId(frame),
  };
}

/**
 * `receivedPart` is the start of a frame that was never finished. If it is a whole request, the
 * size was wrong. A client that ends within a write leaves a part that lacks a field.
 */
export function findOverstatedSize(
  receivedPart: Buffer,
  statedBytes: number,
): UnreadableRequest | undefined {
  const result = readRequest(receivedPart);
  if (result === undefined || result.error !== undefined) return undefined;

  return {
    mistake: `${result.label} states too large a size`,
    message: `${result.label} states the size ${statedBytes}, but is complete after the ${receivedPart.length} bytes that arrived`,
    clientId: readClientId(receivedPart),
  };
}

/** Returns undefined if the frame has no known API key. */
function readRequest(
  frame: Buffer,
): { label: string; pass: Pass; error?: DecodeError } | undefined {
  if (frame.length < KEY_AND_VERSION_BYTES) return undefined;

  const key = frame.readInt16BE(0);
  const version = frame.readInt16BE(2);
  const layout = REQUEST_LAYOUT_BY_KEY[key];
  if (layout === undefined) return undefined;

  const label = `${layout.name} version ${version}`;
  const pass: Pass = {
    reader: new Reader(frame),
    path: ['header'],
    fieldPosition: 0,
    stepCount: 0,
    version: 0,
    isFlexible: false,
  };
  try {
    skipMessage(pass, REQUEST_HEADER_LAYOUT, getRequestHeaderVersion(key, version));
    pass.path.pop();
    skipMessage(pass, layout, version);
    return { label, pass };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return { label, pass, error };
  }
}

function readClientId(frame: Buffer): string {
  if (frame.length < CLIENT_ID_POSITION) return '';

  try {
    return new Reader(frame, CLIENT_ID_POSITION).nullableString() ?? '';
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return '';
  }
}

const formatPath = (path: Pass['path'], formatIndex: (index: number) => string): string =>
  path
    .map((part) => (typeof part === 'number' ? formatIndex(part) : `.${part}`))
    .join('')
    .slice(1);

const hasVersion = (range: VersionRange | undefined, { version }: Pass): boolean =>
  range !== undefined && range[0] <= version && version <= range[1];

function enter(pass: Pass, part: string | number): void {
  pass.path.push(part);
  pass.fieldPosition = pass.reader.position;
  if (++pass.stepCount > MAX_STEPS) throw new DecodeError('too many values', pass.fieldPosition);
}

function skipMessage(pass: Pass, { flexible, fields }: MessageLayout, version: number): void {
  pass.version = version;
  pass.isFlexible = hasVersion(flexible, pass);
  skipStruct(pass, fields);
}

function skipStruct(pass: Pass, fields: readonly FieldLayout[]): void {
  for (const field of fields) {
    if (hasVersion(field.versions, pass) && !hasVersion(field.tagged, pass)) skipField(pass, field);
  }
  if (pass.isFlexible) skipTaggedFields(pass, fields);
}

function skipTaggedFields(pass: Pass, fields: readonly FieldLayout[]): void {
  const { reader, path } = pass;
  enter(pass, TAGGED_FIELDS);
  const count = reader.uvarint();
  path.pop();

  for (let index = 0; index < count; index++) {
    enter(pass, TAGGED_FIELDS);
    const tag = reader.uvarint();
    const size = reader.uvarint();
    const knownField = fields.find(
      (field) =>
        field.tag === tag && hasVersion(field.tagged, pass) && hasVersion(field.versions, pass),
    );
    if (knownField === undefined) reader.unknownTag(tag, size, undefined);
    path.pop();

    if (knownField !== undefined) skipField(pass, knownField);
  }
}

function skipField(pass: Pass, field: FieldLayout): void {
  const { reader, path } = pass;
  const isNullable = hasVersion(field.nullable, pass);
  const isCompact =
    pass.isFlexible && (field.flexible === undefined || hasVersion(field.flexible, pass));

  enter(pass, field.name);
  if (field.isArray === true) {
    const length = reader[chooseRead(LENGTH_READS, isCompact, isNullable)]() ?? 0;
    for (let index = 0; index < length; index++) {
      enter(pass, index);
      skipValue(pass, field, isCompact, false);
      path.pop();
    }
  } else {
    skipValue(pass, field, isCompact, isNullable);
  }
  path.pop();
}

function skipValue(
  pass: Pass,
  { type, tagged }: FieldLayout,
  isCompact: boolean,
  isNullable: boolean,
): void {
  const { reader } = pass;
  if (type === 'string') {
    reader[chooseRead(STRING_READS, isCompact, isNullable)]();
  } else if (type === 'bytes' || type === 'records') {
    reader[chooseRead(BYTES_READS, isCompact, isNullable)]();
  } else if (typeof type === 'string') {
    reader[type]();
  } else if (!isNullable || readIsPresent(reader, hasVersion(tagged, pass))) {
    skipStruct(pass, type);
  }
}

/** Reads the marker before a nullable struct. */
const readIsPresent = (reader: Reader, isTagged: boolean): boolean =>
  isTagged ? reader.uvarint() > 0 : reader.int8() >= 0;

function chooseRead<Reads extends Record<'plain' | 'compact', readonly [string, string]>>(
  { plain, compact }: Reads,
  isCompact: boolean,
  isNullable: boolean,
): Reads['plain' | 'compact'][number] {
  const [requiredRead, nullableRead] = isCompact ? compact : plain;
  return isNullable ? nullableRead : requiredRead;
}
