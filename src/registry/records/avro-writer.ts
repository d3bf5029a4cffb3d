/**
 * Reads each form that `AvroReader` prints, and writes Avro's binary encoding. Also accepts records
 * without the fields that have defaults.
 */
import {
  type AvroType,
  getUnionBranchName,
  type AvroField,
  type FixedType,
  type PrimitiveType,
  type RecordType,
  type UnionType,
} from '../formats/avro/types.ts';
import { parseDecimal, toUnscaledInteger } from '../formats/json/decimal.ts';
import { isArray, isObject, type Json, JsonNumber } from '../../basics/json-text.ts';
import {
  type BytesType,
  getBytesMeaning,
  getLogicalType,
  NIL_UUID,
  parseUuidBytes,
  precisionOf,
  scaleOf,
  toTwosComplement,
  UUID_PATTERN,
} from './avro-logical-types.ts';
import {
  formatAvroDateOrTime,
  isAvroDateOrTime,
  isOutsideDay,
  parseAvroDateOrTime,
  parseAvroDuration,
} from './avro-times.ts';
import { ByteOutput, copyToPool } from './byte-output.ts';
import type { EncodeOptions } from './codec.ts';
import {
  formatAlternatives,
  appendToJsonPath,
  createMismatchError,
  requireString,
  createUnknownFieldError,
  createErrorAtJsonPath,
} from './mismatch.ts';
import { fitsInDouble, roundToFloat, NON_FINITE_NUMBER_NAMES, toShortInteger } from './numbers.ts';

/** A type of a union, and the value for it. */
interface Branch {
  readonly index: number;
  readonly json: Json;
  /** Whether the JSON names the type, as in `{"int": 1}`. */
  readonly isNamed?: boolean;
}

/**
 * Ranks how much is lost when a value is written as a type: nothing, digits that a double or a
 * float cannot hold, or non-ASCII text that is taken as bytes. In a union, the type with the lowest
 * rank is preferred.
 */
const LOSS_RANK = { none: 0, double: 1, float: 2, textAsBytes: 3 };

const NUMBER_PATTERN = /^-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?$/;
const MAX_ZERO_PADDED_BYTES = 1024;
const FLOAT_BYTES = new Uint8Array(8);
const FLOAT_VIEW = new DataView(FLOAT_BYTES.buffer);
const OUTPUT = new ByteOutput();

/** Writes one record. All writers share their output, so a new one ends the one before. */
export class AvroWriter {
  readonly #ignoresLogicalTypes: boolean;
  #lossRank = LOSS_RANK.none;
  /** Only while the types of a union are tried does anything read `#lossRank`. */
  #isTryingBranches = false;
  /** The fields whose defaults are being written. */
  readonly #defaultsInProgress: AvroField[] = [];
  /**
   * The branch that was chosen for each value and union. Without this cache, unions within unions
   * would be tried exponentially often.
   */
  #branchCache: Map<Json, Map<UnionType, Branch | Error>> | undefined;

  constructor({ ignoresLogicalTypes = false }: EncodeOptions = {}) {
    this.#ignoresLogicalTypes = ignoresLogicalTypes;
    OUTPUT.clear();
  }

  toBytes(): Uint8Array<ArrayBuffer> {
    return copyToPool(OUTPUT.content);
  }

  writeValue(type: AvroType, json: Json, path: string): void {
    switch (type.kind) {
      case 'null':
        if (json !== null) throw createMismatchError(path, 'null', json);
        return;
      case 'boolean':
        if (typeof json !== 'boolean') throw createMismatchError(path, 'true or false', json);
        return OUTPUT.writeByte(Number(json));
      case 'int':
      case 'long':
        return this.#writeInteger(type, json, path);
      case 'float':
      case 'double':
        return this.#writeFloatingPoint(type.kind, json, path);
      case 'string':
        return this.#writeString(type, json, path);
      case 'bytes': {
        const bytes = this.#toBytesTrackingLoss(type, json, path);
        writeVarint(bytes.length);
        return OUTPUT.writeBytes(bytes);
      }
      case 'fixed':
        return this.#writeFixed(type, json, path);
      case 'enum': {
        const index = typeof json === 'string' ? type.symbols.indexOf(json) : -1;
        if (index < 0) throw createMismatchError(path, formatAlternatives(type.symbols), json);
        return writeVarint(index);
      }
      case 'array':
        if (!isArray(json)) throw createMismatchError(path, 'an array', json);
        if (json.length > 0) writeVarint(json.length);
        json.forEach((item, index) => this.writeValue(type.items, item, `${path}[${index}]`));
        return writeVarint(0);
      case 'map':
        if (!isObject(json)) throw createMismatchError(path, 'an object', json);
        if (json.size > 0) writeVarint(json.size);
        for (const [name, item] of json) {
          const itemPath = appendToJsonPath(path, name);
          writeString(requireString(name, itemPath));
          this.writeValue(type.values, item, itemPath);
        }
        return writeVarint(0);
      case 'record':
        return this.#writeRecord(type, json, path);
      case 'union':
        return this.#writeUnion(type, json, path);
    }
  }

  /** Writes the bytes without a length prefix. */
  writeRawBytes(type: BytesType, json: Json, path: string): void {
    OUTPUT.writeBytes(this.#toBytesTrackingLoss(type, json, path));
  }

  #writeInteger(type: PrimitiveType, json: Json, path: string): void {
    const value = parseInteger(type, json, path);
    if (isOutsideDay(value, this.#getLogicalType(type))) {
      throw createMismatchError(path, 'a time within a day', json);
    }
    writeVarint(value);
  }

  #writeString(type: PrimitiveType, json: Json, path: string): void {
    const text = requireString(json, path);
    if (this.#getLogicalType(type) === 'uuid' && !UUID_PATTERN.test(text)) {
      throw createMismatchError(path, describeExpectedValue(type), json);
    }
    writeString(text);
  }

  #getLogicalType({ props }: PrimitiveType): string {
    return this.#ignoresLogicalTypes ? '' : getLogicalType(props);
  }

  #writeFixed(type: FixedType, json: Json, path: string): void {
    const bytes = this.#toBytesTrackingLoss(type, json, path);

    // Pads a default that is shorter than the fixed size with zeros, as Avro for Java does.
    const isShortDefault = this.#isWritingDefault && bytes.length < type.size;
    if (isShortDefault && type.size <= MAX_ZERO_PADDED_BYTES) {
      OUTPUT.writeBytes(
        Uint8Array.from({ length: type.size }, (_unused, index) => bytes[index] ?? 0),
      );
      return;
    }

    if (bytes.length !== type.size) {
      throw createErrorAtJsonPath(path, `expected ${type.size} bytes, not ${bytes.length}`);
    }
    OUTPUT.writeBytes(bytes);
  }

  #writeRecord(type: RecordType, json: Json, path: string): void {
    if (!isObject(json)) {
      throw createMismatchError(path, `an object for ${getUnionBranchName(type)}`, json);
    }

    let knownCount = 0;
    for (const { name } of type.fields) if (json.has(name)) knownCount++;
    if (knownCount < json.size && !this.#isWritingDefault) {
      const names = type.fields.map(({ name }) => name);
      const unknownName = json.keys().find((name) => !names.includes(name)) ?? '';
      throw createUnknownFieldError(path, unknownName, getUnionBranchName(type), names);
    }

    for (const field of type.fields) {
      const fieldPath = appendToJsonPath(path, field.name);
      const value = json.get(field.name);
      if (value !== undefined) {
        this.writeValue(field.type, value, fieldPath);
      } else if (field.default === undefined) {
        throw createErrorAtJsonPath(
          fieldPath,
          `the field is missing, and has no default; expected ${describeExpectedValue(field.type)}`,
        );
      } else {
        this.writeDefault(field, field.default, fieldPath);
      }
    }
  }

  /**
   * Whether a field's default is being written. Defaults follow Avro's own rules: a string for
   * bytes is always taken as bytes, and the value of a union does not name its type.
   */
  get #isWritingDefault(): boolean {
    return this.#defaultsInProgress.length > 0;
  }

  /**
   * Writes the default of a field that the JSON omits. Throws if the default contains itself, which
   * is possible because registered schemas are not validated here.
   */
  writeDefault(field: AvroField, json: Json, path: string): void {
    if (this.#defaultsInProgress.includes(field)) {
      throw createErrorAtJsonPath(
        path,
        `the schema is invalid: the default of ${field.name} contains itself`,
      );
    }

    this.#defaultsInProgress.push(field);
    try {
      this.writeValue(field.type, json, path);
    } finally {
      this.#defaultsInProgress.pop();
    }
  }

  #writeUnion(type: UnionType, json: Json, path: string): void {
    const candidates = findCandidateBranches(type, json, this.#isWritingDefault);
    const branch =
      candidates.length > 1 && !this.#isWritingDefault
        ? this.#chooseBranch(type, json, candidates, path)
        : candidates[0];
    if (branch === undefined) throw createMismatchError(path, describeExpectedValue(type), json);

    this.#writeBranch(type, branch, path);
  }

  #writeBranch({ branches }: UnionType, { index, json }: Branch, path: string): void {
    writeVarint(index);
    this.writeValue(branches[index] as AvroType, json, path);
  }

  #chooseBranch(type: UnionType, json: Json, candidates: readonly Branch[], path: string): Branch {
    this.#branchCache ??= new Map();
    const cachedBranches = isObject(json) ? this.#branchCache.get(json) : undefined;
    const branchByUnion = cachedBranches ?? new Map<UnionType, Branch | Error>();
    if (isObject(json)) this.#branchCache.set(json, branchByUnion);

    const branch = branchByUnion.getOrInsertComputed(type, () =>
      this.#findBestBranch(type, candidates, path),
    );
    if (branch instanceof Error) throw branch;
    return branch;
  }

  /**
   * Writes each candidate tentatively, and returns the one that loses least. Returns the error of
   * the first one if none can be written.
   */
  #findBestBranch(type: UnionType, candidates: readonly Branch[], path: string): Branch | Error {
    const savedLength = OUTPUT.length;
    const savedLossRank = this.#lossRank;
    const wasTryingBranches = this.#isTryingBranches;
    this.#isTryingBranches = true;

    let bestBranch: Branch | Error | undefined;
    let minLossRank = Number.POSITIVE_INFINITY;
    for (const candidate of candidates) {
      this.#lossRank = LOSS_RANK.none;
      try {
        this.#writeBranch(type, candidate, path);
        if (this.#lossRank < minLossRank) {
          bestBranch = candidate;
          minLossRank = this.#lossRank;
        }
      } catch (error) {
        bestBranch ??= error as Error;
      }
      OUTPUT.length = savedLength;

      if (minLossRank === LOSS_RANK.none) break;
      // The type that the JSON names is used even if another one would lose less.
      if (candidate.isNamed && minLossRank < Number.POSITIVE_INFINITY) break;
    }

    this.#lossRank = savedLossRank;
    this.#isTryingBranches = wasTryingBranches;
    return bestBranch as Branch | Error;
  }

  #toBytesTrackingLoss(type: BytesType, json: Json, path: string): Uint8Array {
    const isPlainBytes =
      typeof json === 'string' && (this.#isWritingDefault || this.#ignoresLogicalTypes);
    const bytes = isPlainBytes ? parseLatin1(json, path) : parseBytes(type, json, path);
    if (typeof json === 'string' && /[^\0-\x7f]/.test(json)) this.#lossRank = LOSS_RANK.textAsBytes;
    return bytes;
  }

  #writeFloatingPoint(kind: 'float' | 'double', json: Json, path: string): void {
    const value = parseFloatingPoint(kind, json, path);
    if (this.#isTryingBranches && json instanceof JsonNumber && Number.isFinite(value)) {
      if (value !== Number(json.text)) this.#lossRank = Math.max(this.#lossRank, LOSS_RANK.float);
      else if (!fitsInDouble(json)) this.#lossRank = Math.max(this.#lossRank, LOSS_RANK.double);
    }

    if (kind === 'float') FLOAT_VIEW.setFloat32(0, value, true);
    else FLOAT_VIEW.setFloat64(0, value, true);
    for (let i = 0; i < (kind === 'float' ? 4 : 8); i++) OUTPUT.writeByte(FLOAT_BYTES[i] as number);
  }
}

function writeString(text: string): void {
  // The length comes first. For ASCII, it is that of the text.
  const start = OUTPUT.length;
  writeVarint(text.length);
  const byteCount = OUTPUT.writeText(text);
  if (byteCount === text.length) return;

  OUTPUT.length = start;
  writeVarint(byteCount);
  OUTPUT.writeText(text);
}

/** A zigzag varint. A number must be below 2^52, so that its double is exact. */
function writeVarint(value: number | bigint): void {
  let remainingBits: number;
  if (typeof value === 'number') {
    remainingBits = value < 0 ? -2 * value - 1 : 2 * value;
  } else {
    let bigBits = value < 0n ? -2n * value - 1n : 2n * value;
    for (; bigBits > Number.MAX_SAFE_INTEGER; bigBits >>= 7n) {
      OUTPUT.writeByte(Number(bigBits & 0x7fn) | 0x80);
    }
    remainingBits = Number(bigBits);
  }

  for (; remainingBits > 0x7f; remainingBits = Math.floor(remainingBits / 0x80)) {
    OUTPUT.writeByte((remainingBits & 0x7f) | 0x80);
  }
  OUTPUT.writeByte(remainingBits);
}

/**
 * The types of a union that may hold the value, in the order in which to try them. A type that the
 * JSON names comes first, but last within a default.
 */
function findCandidateBranches(
  { branches }: UnionType,
  json: Json,
  isDefault: boolean,
): readonly Branch[] {
  // Avro's JSON wraps the value of a union in an object with one member, as in `{"int": 1}`.
  const wrapper = isObject(json) && json.size === 1 ? json : undefined;

  const namedBranches: Branch[] = [];
  const matchingBranches: Branch[] = [];
  branches.forEach((type, index) => {
    const wrappedValue = type.kind === 'null' ? undefined : wrapper?.get(getUnionBranchName(type));
    if (wrappedValue !== undefined) {
      namedBranches.push({ index, json: wrappedValue, isNamed: true });
    }
    if (canHoldValue(type, json)) matchingBranches.push({ index, json });
  });

  const candidates = isDefault
    ? [...matchingBranches, ...namedBranches]
    : [...namedBranches, ...matchingBranches];
  if (candidates.length > 0 || json === null) return candidates;

  // No type matches. If the union has only one type besides null, that type is tried anyway,
  // because its own error is more precise.
  const nonNullBranches = branches.flatMap(({ kind }, index) =>
    kind === 'null' ? [] : { index, json },
  );
  return nonNullBranches.length === 1 ? nonNullBranches : [];
}

/**
 * Whether a type of a union may fit a value that is not wrapped as in `{"int": 1}`. The check is
 * shallow: it ignores the items of arrays and the values of members.
 */
function canHoldValue(type: AvroType, json: Json): boolean {
  switch (type.kind) {
    case 'null':
      return json === null;
    case 'boolean':
      return typeof json === 'boolean';
    case 'int':
    case 'long':
      return isInRange(
        type.kind,
        typeof json === 'string' ? parseTime(type, json) : toInteger(json),
      );
    case 'float':
    case 'double':
      return json instanceof JsonNumber || NON_FINITE_NUMBER_NAMES.includes(json);
    case 'string':
      return typeof json === 'string';
    case 'bytes':
    case 'fixed':
      return (
        typeof json === 'string' ||
        (json instanceof JsonNumber && getBytesMeaning(type).endsWith('decimal'))
      );
    case 'enum':
      return type.symbols.includes(json as string);
    case 'array':
      return isArray(json);
    case 'map':
      return isObject(json);
    case 'record':
      return (
        isObject(json) &&
        type.fields.every((field) => json.has(field.name) || field.default !== undefined) &&
        [...json.keys()].every((name) => type.fields.some((field) => field.name === name))
      );
    case 'union':
      return false;
  }
}

const toInteger = (json: Json): number | bigint | undefined =>
  toShortInteger(json) ??
  (json instanceof JsonNumber && json.isInteger ? BigInt(json.text) : undefined);

function isInRange(kind: AvroType['kind'], value: number | bigint | undefined): boolean {
  const limit = kind === 'int' ? 2 ** 31 : 2 ** 63;
  return value !== undefined && value >= -limit && value < limit;
}

/** A time that has no text in ISO 8601 is printed as its number in quotes. */
function parseTime({ props }: PrimitiveType, text: string): bigint | undefined {
  const logicalType = getLogicalType(props);
  if (!isAvroDateOrTime(logicalType)) return undefined;
  if (!/^-?\d{1,19}$/.test(text)) return parseAvroDateOrTime(text, logicalType);

  return formatAvroDateOrTime(BigInt(text), logicalType) === undefined ? BigInt(text) : undefined;
}

function parseInteger(type: PrimitiveType, json: Json, path: string): number | bigint {
  const value = typeof json === 'string' ? parseTime(type, json) : toInteger(json);

  const isTooPreciseTime =
    value === undefined &&
    typeof json === 'string' &&
    parseAvroDateOrTime(json.replace(/\.\d+/, ''), getLogicalType(type.props)) !== undefined;
  if (isTooPreciseTime) {
    throw createMismatchError(
      path,
      `a time that ${getLogicalType(type.props)} holds with all decimal places`,
      json,
    );
  }

  if (value === undefined) throw createMismatchError(path, describeExpectedValue(type), json);
  if (!isInRange(type.kind, value)) {
    const bits = type.kind === 'int' ? 32 : 64;
    const expected = `a whole number that fits into ${bits} bits (${type.kind})`;
    throw createMismatchError(path, expected, json);
  }
  return value;
}

function parseFloatingPoint(kind: 'float' | 'double', json: Json, path: string): number {
  if (json instanceof JsonNumber) {
    // The schema parser stores a default of NaN or Infinity as a `JsonNumber` whose text is in
    // quotes.
    if (json.text.startsWith('"')) return Number(json.text.replaceAll('"', ''));
    const value = kind === 'float' ? roundToFloat(json) : Number(json.text);
    if (Number.isFinite(value)) return value;
    throw createMismatchError(path, `a number that fits into a ${kind}`, json);
  }

  if (typeof json === 'string' && NON_FINITE_NUMBER_NAMES.includes(json)) return Number(json);
  throw createMismatchError(path, 'a number', json);
}

function parseBytes(type: BytesType, json: Json, path: string): Uint8Array {
  const bytes = tryParseBytes(type, json, path);
  if (bytes === undefined) throw createMismatchError(path, describeExpectedValue(type), json);
  return bytes;
}

function tryParseBytes(type: BytesType, json: Json, path: string): Uint8Array | undefined {
  const meaning = getBytesMeaning(type);
  if (meaning === 'decimal' || meaning === 'big-decimal') {
    const number = toDecimalNumber(type, json);
    return (
      number &&
      (meaning === 'decimal' ? encodeDecimal(type, number, path) : encodeBigDecimal(number, path))
    );
  }

  if (typeof json !== 'string') return undefined;
  if (meaning === 'duration') return parseAvroDuration(json);
  // The 16 bytes of Avro's JSON encoding cannot be mistaken for the 36 characters of the text.
  if (meaning === 'uuid' && json.length !== 16) {
    return UUID_PATTERN.test(json) ? parseUuidBytes(json) : undefined;
  }
  return parseLatin1(json, path);
}

function toDecimalNumber({ props }: BytesType, json: Json): JsonNumber | undefined {
  if (json instanceof JsonNumber) return json;
  if (typeof json !== 'string' || !NUMBER_PATTERN.test(json)) return undefined;

  // Other tools print a decimal as its bytes, and their "5" is 0.53.
  return json.includes('.') || scaleOf(props) === 0 ? new JsonNumber(json) : undefined;
}

/** Converts a string to bytes, one for each character. */
function parseLatin1(text: string, path: string): Uint8Array {
  const nonLatin1Character = /[^\0-\xff]/u.exec(text)?.[0];
  if (nonLatin1Character !== undefined) {
    throw createErrorAtJsonPath(
      path,
      `expected bytes, written as characters from \\u0000 to \\u00ff, not ${nonLatin1Character}`,
    );
  }

  return Uint8Array.from(text, (character) => character.charCodeAt(0));
}

/**
 * The shortest two's complement of the number without its decimal point. For `fixed`, it has the
 * size of the type.
 */
function encodeDecimal(type: BytesType, number: JsonNumber, path: string): Uint8Array {
  const scale = scaleOf(type.props);
  const precision = precisionOf(type.props);
  const fixedSize = 'size' in type ? type.size : undefined;

  const value = toUnscaledInteger(number, scale);
  if (value === undefined) {
    throw createMismatchError(path, `a number with at most ${scale} decimal places`, number);
  }
  if (String(value).replace('-', '').length > precision) {
    throw createMismatchError(path, `a number with at most ${precision} digits`, number);
  }

  const bytes = toTwosComplement(value, fixedSize);
  if (bytes.length !== (fixedSize ?? bytes.length)) {
    throw createMismatchError(path, `a number that fits into ${fixedSize} bytes`, number);
  }
  return bytes;
}

/** The unscaled value as bytes, followed by the scale, which is that of the text. */
function encodeBigDecimal(number: JsonNumber, path: string): Uint8Array {
  const { digits, exponent } = parseDecimal(number);
  if (!isInRange('int', -exponent)) {
    throw createMismatchError(path, 'a number whose exponent fits into 32 bits', number);
  }

  const start = OUTPUT.length;
  const unscaledBytes = toTwosComplement(digits);
  writeVarint(unscaledBytes.length);
  OUTPUT.writeBytes(unscaledBytes);
  writeVarint(-exponent);

  const bytes = Uint8Array.from(OUTPUT.content.subarray(start));
  OUTPUT.length = start;
  return bytes;
}

const EXPECTED_BYTES_BY_MEANING = {
  bytes: 'text with one character for each byte',
  decimal: 'a number (decimal)',
  'big-decimal': 'a number (big-decimal)',
  uuid: `a UUID such as "${NIL_UUID}"`,
  duration: 'months, days and seconds, as in "P1M2DT3.5S"',
};

/** What a value of this type looks like, for error messages. */
function describeExpectedValue(type: AvroType): string {
  const logicalType = 'props' in type ? getLogicalType(type.props) : '';
  switch (type.kind) {
    case 'int':
    case 'long': {
      const example = formatAvroDateOrTime(0n, logicalType);
      const typeName = logicalType === '' ? type.kind : logicalType;
      const textHint = example === undefined ? '' : `, or text such as "${example}"`;
      return `a whole number (${typeName})${textHint}`;
    }
    case 'float':
    case 'double':
      return 'a number';
    case 'string':
      return logicalType === 'uuid' ? EXPECTED_BYTES_BY_MEANING.uuid : 'text';
    case 'boolean':
      return 'true or false';
    case 'bytes':
    case 'fixed':
      return EXPECTED_BYTES_BY_MEANING[getBytesMeaning(type)];
    case 'array':
      return 'an array';
    case 'map':
      return 'an object';
    case 'enum':
      return formatAlternatives(type.symbols);
    case 'record':
      return `an object for ${getUnionBranchName(type)}`;
    case 'union':
      return formatAlternatives(type.branches.map(describeExpectedValue));
    case 'null':
      return 'null';
  }
}
