/**
 * Reads Avro's binary encoding, and writes its JSON encoding, but with decimals as numbers and
 * durations as text. The form of a field depends only on its type and on the options.
 */
import { getErrorMessage } from '../../basics/thrown.ts';
import {
  type ArrayType,
  type AvroField,
  type AvroType,
  type EnumType,
  type MapType,
  getUnionBranchName,
  type FixedType,
  type PrimitiveType,
  type RecordType,
  type UnionType,
} from '../formats/avro/types.ts';
import {
  type BytesType,
  formatDecimal,
  formatUuidBytes,
  getBytesMeaning,
  getLogicalType,
  scaleOf,
  toHexPairs,
} from './avro-logical-types.ts';
import { formatAvroDateOrTime, formatAvroDuration, isAvroDateOrTime } from './avro-times.ts';
import { ByteOutput } from './byte-output.ts';
import type { DecodeOptions } from './codec.ts';
import { formatJsonPath, createErrorAtJsonPath } from './mismatch.ts';
import { formatDouble, formatFloat } from './numbers.ts';
import { decodeUtf8Strictly } from './utf8.ts';

/**
 * Limits the items that take no bytes, such as null. Otherwise a few bytes could describe an
 * endless array.
 */
const MAX_EMPTY_ITEMS = 10_000;

const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const BACKSLASH = 0x5c;
const OPENING_BRACE = 0x7b;
const CLOSING_BRACE = 0x7d;
/** How JSON writes each ASCII character in a string. */
const ESCAPES = Array.from({ length: 0x80 }, (_unused, code) =>
  JSON.stringify(String.fromCharCode(code)).slice(1, -1),
);

const FLOAT_BYTES = new Uint8Array(8);
const FLOAT_VIEW = new DataView(FLOAT_BYTES.buffer);

/** The JSON is collected as UTF-8, which is also how Avro stores its strings. */
const OUTPUT = new ByteOutput();
/** The text before the value of each field, such as `,"total":`. */
const fieldPrefixesByType = new WeakMap<RecordType, readonly Uint8Array[]>();
/** The text before a value of a union, such as `{"int":`. */
const branchPrefixByType = new WeakMap<AvroType, Uint8Array>();

export class AvroReader {
  readonly #bytes: Uint8Array;
  readonly #options: DecodeOptions;
  /**
   * The field names and indexes that lead to the value that is being read. Only the second reading
   * of data that has failed needs them.
   */
  #path: (string | number)[] | undefined;
  #position = 0;
  #emptyItemCount = 0;

  constructor(bytes: Uint8Array, options: DecodeOptions = {}) {
    this.#bytes = bytes;
    this.#options = options;
  }

  /** Reads the top-level value. An error names the path of the field that could not be read. */
  readRoot(type: AvroType): string {
    try {
      OUTPUT.clear();
      this.#printValue(type);
      return decodeUtf8Strictly(OUTPUT.content);
    } catch (error) {
      if (this.#path !== undefined) {
        throw createErrorAtJsonPath(formatJsonPath(this.#path), getErrorMessage(error));
      }

      this.#path = [];
      this.#position = 0;
      this.#emptyItemCount = 0;
      return this.readRoot(type);
    }
  }

  #printValue(type: AvroType): void {
    switch (type.kind) {
      case 'string':
        this.#printString();
        return;
      case 'array':
      case 'map':
        return this.#printBlocks(type);
      case 'record':
        return this.#printRecord(type);
      case 'union':
        return this.#printUnion(type);
      default:
        OUTPUT.writeText(this.#readScalar(type));
    }
  }

  #printMember(name: string | number, type: AvroType): void {
    this.#path?.push(name);
    this.#printValue(type);
    this.#path?.pop();
  }

  #printRecord(type: RecordType): void {
    const { fields } = type;
    const prefixes = fieldPrefixesByType.getOrInsertComputed(type, () =>
      fields.map(({ name }, index) => encodePrefix(index === 0 ? '' : ',', name)),
    );

    OUTPUT.writeByte(OPENING_BRACE);
    for (let index = 0; index < fields.length; index++) {
      const field = fields[index] as AvroField;
      OUTPUT.writeBytes(prefixes[index] as Uint8Array);
      this.#printMember(field.name, field.type);
    }
    OUTPUT.writeByte(CLOSING_BRACE);
  }

  /** Returns the position at which the bytes of the string begin. */
  #printString(): number {
    const bytes = this.#bytes;
    const start = this.#advance(this.#readSize());
    const end = this.#position;

    let position = start;
    OUTPUT.writeByte(QUOTE);
    while (position < end) {
      const output = OUTPUT.reserve(end - position);
      let { length } = OUTPUT;
      for (; position < end; position++) {
        const byte = bytes[position] as number;
        if (byte < 0x20 || byte === QUOTE || byte === BACKSLASH) break;
        output[length++] = byte;
      }
      OUTPUT.length = length;
      if (position < end) OUTPUT.writeText(ESCAPES[bytes[position++] as number] as string);
    }
    OUTPUT.writeByte(QUOTE);

    // The first reading checks the text of the whole record at once, which cannot name the field.
    if (this.#path !== undefined) decodeUtf8Strictly(bytes.subarray(start, end));
    return start;
  }

  #readScalar(type: PrimitiveType | FixedType | EnumType): string {
    switch (type.kind) {
      case 'null':
        return 'null';
      case 'boolean': {
        const byte = this.#readByte();
        if (byte > 1) throw new Error('the data contains a boolean that is neither 0 nor 1');
        return String(byte === 1);
      }
      case 'int':
      case 'long': {
        const value = this.#readVarint();
        if (type.kind === 'int' && value !== (Number(value) | 0)) {
          throw new Error('the data contains an int of more than 32 bits');
        }

        const { isReadable, hasNumericTimes } = this.#options;
        const logicalType = isReadable && !hasNumericTimes ? getLogicalType(type.props) : '';
        return isAvroDateOrTime(logicalType)
          ? `"${formatAvroDateOrTime(BigInt(value), logicalType) ?? value}"`
          : String(value);
      }
      case 'float':
        return formatFloat(this.#viewNextBytes(4).getFloat32(0, true));
      case 'double':
        return formatDouble(this.#viewNextBytes(8).getFloat64(0, true));
      case 'fixed':
        return this.readBytesValue(type, type.size);
      case 'enum': {
        const symbol = type.symbols[this.#readSize()];
        if (symbol === undefined) {
          throw new Error(`the data contains an unknown symbol of ${getUnionBranchName(type)}`);
        }
        return JSON.stringify(symbol);
      }
      default:
        return this.readBytesValue(type, this.#readSize());
    }
  }

  readBytesValue(type: BytesType, length: number): string {
    const bytes = this.#readBytes(length);
    const { isReadable, keepsLogicalBytes, ignoresLogicalTypes } = this.#options;
    const meaning = ignoresLogicalTypes ? 'bytes' : getBytesMeaning(type);
    if (meaning === 'bytes' || (meaning === 'uuid' && !isReadable)) {
      return JSON.stringify(decodeLatin1(bytes));
    }
    if (keepsLogicalBytes && meaning !== 'decimal') return `"${toHexPairs(bytes).join(' ')}"`;
    if (meaning === 'uuid') return `"${formatUuidBytes(bytes)}"`;
    if (meaning === 'duration') return `"${formatAvroDuration(bytes)}"`;

    const number =
      meaning === 'decimal'
        ? formatDecimal(bytes, scaleOf(type.props))
        : new AvroReader(bytes).#readBigDecimal();
    return isReadable ? `"${number}"` : number;
  }

  /** Reads Avro's `big-decimal`: the unscaled value as bytes, followed by the scale. */
  #readBigDecimal(): string {
    const unscaledBytes = this.#readBytes(this.#readSize());
    const scale = Number(this.#readVarint());
    this.expectEnd();
    return formatDecimal(unscaledBytes, scale);
  }

  expectEnd(): void {
    const remainingBytes = this.#bytes.length - this.#position;
    if (remainingBytes > 0) {
      throw new Error(`the data is ${remainingBytes} bytes longer than the schema describes`);
    }
  }

  #printUnion({ branches }: UnionType): void {
    const branch = branches[this.#readSize()];
    if (branch === undefined) throw new Error('the data contains an unknown type of a union');

    const { isReadable = false, hasUnionNames = !isReadable } = this.#options;
    if (!hasUnionNames || branch.kind === 'null') return this.#printValue(branch);

    OUTPUT.writeBytes(
      branchPrefixByType.getOrInsertComputed(branch, () =>
        encodePrefix('{', getUnionBranchName(branch)),
      ),
    );
    this.#printValue(branch);
    OUTPUT.writeByte(CLOSING_BRACE);
  }

  /** Arrays and maps consist of blocks. A negative count is followed by the size of the block. */
  #printBlocks(type: ArrayType | MapType): void {
    OUTPUT.writeText(type.kind === 'array' ? '[' : '{');

    let index = 0;
    for (let count = Number(this.#readVarint()); count !== 0; count = Number(this.#readVarint())) {
      if (count < 0) this.#readVarint();

      for (let remainingItems = Math.abs(count); remainingItems > 0; remainingItems--) {
        const startPosition = this.#position;
        if (index > 0) OUTPUT.writeByte(COMMA);
        if (type.kind === 'array') this.#printMember(index, type.items);
        else this.#printEntry(type);
        index++;
        if (this.#position !== startPosition) continue;

        this.#emptyItemCount++;
        if (this.#emptyItemCount > MAX_EMPTY_ITEMS) {
          throw new Error(`the data contains more than ${MAX_EMPTY_ITEMS} empty items`);
        }
      }
    }

    OUTPUT.writeText(type.kind === 'array' ? ']' : '}');
  }

  #printEntry({ values }: MapType): void {
    const start = this.#printString();
    const name = this.#path && decodeUtf8Strictly(this.#bytes.subarray(start, this.#position));
    OUTPUT.writeByte(COLON);
    this.#printMember(name ?? '', values);
  }

  /**
   * Reads a non-negative varint: a length in bytes, or the index of an enum symbol or a union
   * branch.
   */
  #readSize(): number {
    const size = Number(this.#readVarint());
    if (size < 0) throw new Error('the data contains a negative length');
    return size;
  }

  /** Reads a zigzag varint. Returns a bigint only for a large value, because numbers are faster. */
  #readVarint(): number | bigint {
    const firstByte = this.#readByte();
    if (firstByte < 0x80) return (firstByte >> 1) ^ -(firstByte & 1);

    let value = firstByte & 0x7f;
    for (let factor = 128; factor < 2 ** 49; factor *= 128) {
      const byte = this.#readByte();
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return (firstByte & 1) === 0 ? value / 2 : -(value + 1) / 2;
    }

    let bigValue = BigInt(value);
    for (let shift = 49n; shift < 70n; shift += 7n) {
      const byte = this.#readByte();
      bigValue |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80 && bigValue >> 64n === 0n) {
        return BigInt.asIntN(64, (bigValue >> 1n) ^ -(bigValue & 1n));
      }
    }

    throw new Error('the data contains an integer of more than 64 bits');
  }

  #readByte(): number {
    return this.#bytes[this.#advance(1)] as number;
  }

  /** Copies the bytes, because a new view for each record would cost more. */
  #viewNextBytes(length: 4 | 8): DataView {
    const start = this.#advance(length);
    for (let i = 0; i < length; i++) FLOAT_BYTES[i] = this.#bytes[start + i] as number;
    return FLOAT_VIEW;
  }

  #readBytes(length: number): Uint8Array {
    const startPosition = this.#advance(length);
    return this.#bytes.subarray(startPosition, startPosition + length);
  }

  /** Skips `length` bytes, and returns the position at which they begin. */
  #advance(length: number): number {
    const startPosition = this.#position;
    if (startPosition + length > this.#bytes.length) {
      throw new Error('the data is truncated, or has another schema');
    }

    this.#position += length;
    return startPosition;
  }
}

const encodePrefix = (punctuation: string, name: string): Uint8Array =>
  new TextEncoder().encode(`${punctuation}${JSON.stringify(name)}:`);

function decodeLatin1(bytes: Uint8Array): string {
  let text = '';
  for (const byte of bytes) text += String.fromCharCode(byte);
  return text;
}
