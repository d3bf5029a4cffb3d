/** Reads Avro's binary encoding, and writes its JSON encoding. */
import { getErrorMessage } from '../../basics/thrown.ts';
import { type AvroType, branchKey, type FixedType, type PrimitiveType, type UnionType } from '../formats/avro/types.ts';
import { type Json, JsonNumber, type JsonObject } from '../formats/json-text.ts';
import { timeText } from './avro-times.ts';
import { pathOf, wrongAt } from './mismatch.ts';
import { doubleText, floatText } from './numbers.ts';
import { exactText, printableOf } from './utf8.ts';

/** Items such as null take no bytes, so that a few bytes could describe an endless array. */
const MOST_EMPTY_ITEMS = 10_000;
/** Decimals with more digits are treated as bytes. */
const MOST_DIGITS = 1000;

export class AvroReader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #isReadable: boolean;
  /** The place of the value that is being read. */
  readonly #path: (string | number)[] = [];
  #position = 0;
  #emptyItems = 0;

  constructor(bytes: Uint8Array, isReadable: boolean) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#isReadable = isReadable;
  }

  /** Its errors name the field. */
  whole(type: AvroType): string {
    try {
      return this.#value(type);
    } catch (error) {
      throw wrongAt(pathOf(this.#path), getErrorMessage(error));
    }
  }

  #member(name: string | number, type: AvroType): string {
    this.#path.push(name);
    const text = this.#value(type);
    this.#path.pop();
    return typeof name === 'number' ? text : `${JSON.stringify(name)}:${text}`;
  }

  #text(): string {
    return exactText(this.#next(this.#size()));
  }

  #value(type: AvroType): string {
    switch (type.kind) {
      case 'null':
        return 'null';
      case 'boolean': {
        const byte = this.#byte();
        if (byte > 1) throw new Error('the data contains a boolean that is neither 0 nor 1');
        return String(byte === 1);
      }
      case 'int':
      case 'long': {
        const value = this.#integer();
        if (type.kind === 'int' && value !== (Number(value) | 0))
          throw new Error('the data contains an int of more than 32 bits');
        const text = this.#isReadable ? timeText(BigInt(value), logicalTypeOf(type.props)) : undefined;
        return text === undefined ? String(value) : JSON.stringify(text);
      }
      case 'float':
        return floatText(this.#view.getFloat32(this.#skip(4), true));
      case 'double':
        return doubleText(this.#view.getFloat64(this.#skip(8), true));
      case 'string':
        return JSON.stringify(this.#text());
      case 'bytes':
        return this.bytes(type, this.#size());
      case 'fixed':
        return this.bytes(type, type.size);
      case 'enum': {
        const symbol = type.symbols[this.#size()];
        if (symbol === undefined) throw new Error(`the data contains an unknown symbol of ${branchKey(type)}`);
        return JSON.stringify(symbol);
      }
      case 'array':
        return `[${this.#items((index) => this.#member(index, type.items)).join(',')}]`;
      case 'map':
        return `{${this.#items(() => this.#member(this.#text(), type.values)).join(',')}}`;
      case 'record':
        return `{${type.fields.map((field) => this.#member(field.name, field.type)).join(',')}}`;
      case 'union':
        return this.#union(type);
    }
  }

  bytes({ props }: PrimitiveType | FixedType, length: number): string {
    const bytes = this.#next(length);
    const isDecimal = logicalTypeOf(props) === 'decimal';
    if (this.#isReadable) return JSON.stringify(isDecimal ? decimalText(bytes, scaleOf(props)) : readableText(bytes));
    const text = latin1(bytes);
    // The writer refuses such bytes, or takes them for the number that they look like.
    return isDecimal && isLikeText(text) ? decimalText(bytes, scaleOf(props)) : JSON.stringify(text);
  }

  end(): void {
    const rest = this.#bytes.length - this.#position;
    if (rest > 0) throw new Error(`the data is ${rest} bytes longer than the schema describes`);
  }

  #union({ branches }: UnionType): string {
    const branch = branches[this.#size()];
    if (branch === undefined) throw new Error('the data contains an unknown type of a union');
    const text = this.#value(branch);
    return this.#isReadable || branch.kind === 'null' ? text : `{${JSON.stringify(branchKey(branch))}:${text}}`;
  }

  /** Arrays and maps consist of blocks. A negative count is followed by the size of the block. */
  #items(read: (index: number) => string): string[] {
    const items: string[] = [];
    for (let count = Number(this.#integer()); count !== 0; count = Number(this.#integer())) {
      if (count < 0) this.#integer();
      for (let left = Math.abs(count); left > 0; left--) {
        const before = this.#position;
        items.push(read(items.length));
        if (this.#position === before && ++this.#emptyItems > MOST_EMPTY_ITEMS)
          throw new Error(`the data contains more than ${MOST_EMPTY_ITEMS} empty items`);
      }
    }
    return items;
  }

  /** A number of bytes, or an index. */
  #size(): number {
    const size = Number(this.#integer());
    if (size < 0) throw new Error('the data contains a negative length');
    return size;
  }

  /** A zigzag varint. A bigint only if it is large, because numbers are faster. */
  #integer(): number | bigint {
    let value = 0;
    for (let factor = 1; factor < 2 ** 49; factor *= 128) {
      const byte = this.#byte();
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
    }
    let large = BigInt(value);
    for (let shift = 49n; shift < 70n; shift += 7n) {
      const byte = this.#byte();
      large |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80 && large >> 64n === 0n) return BigInt.asIntN(64, (large >> 1n) ^ -(large & 1n));
    }
    throw new Error('the data contains an integer of more than 64 bits');
  }

  #byte(): number {
    return this.#bytes[this.#skip(1)] as number;
  }

  #next(length: number): Uint8Array {
    const from = this.#skip(length);
    return this.#bytes.subarray(from, from + length);
  }

  /** Returns the position before the skipped bytes. */
  #skip(length: number): number {
    const from = this.#position;
    if (from + length > this.#bytes.length) throw new Error('the data is truncated, or has another schema');
    this.#position += length;
    return from;
  }
}

/**
 * Whether people could have written this for a decimal, such as `1,50`, `£5` or `n/a`. In Avro's JSON, it would be the bytes of
 * quite another number.
 */
export const isLikeText = (text: string): boolean =>
  /^[\t\n\r -~]*$/.test(text) || (/^[\t\n\r -~\xa0-\xff]*$/.test(text) && /[\d¼½¾]|[a-z]{2}/i.test(text));

/** Like Avro, ignores decimals with an invalid precision or scale. */
export const logicalTypeOf = (props: JsonObject): string => {
  const name = props.get('logicalType');
  if (typeof name !== 'string') return '';
  const [precision, scale] = [precisionOf(props), scaleOf(props)];
  const isValid = precision > 0 && precision <= MOST_DIGITS && scale >= 0 && scale <= precision;
  return name === 'decimal' && !isValid ? '' : name;
};

export const precisionOf = (props: JsonObject): number => integerOf(props.get('precision'));
export const scaleOf = (props: JsonObject): number => integerOf(props.get('scale') ?? new JsonNumber('0'));

const integerOf = (json: Json | undefined): number => (json instanceof JsonNumber && json.isInteger ? Number(json.text) : -1);

function latin1(bytes: Uint8Array): string {
  let text = '';
  for (const byte of bytes) text += String.fromCharCode(byte);
  return text;
}

function decimalText(bytes: Uint8Array, scale: number): string {
  const value = BigInt.asIntN(bytes.length * 8, BigInt(`0x0${hexOf(bytes).join('')}`));
  const digits = String(value < 0n ? -value : value).padStart(scale + 1, '0');
  const point = digits.length - scale;
  return `${value < 0n ? '-' : ''}${digits.slice(0, point)}${scale === 0 ? '' : `.${digits.slice(point)}`}`;
}

/** Text as text, and other bytes in hex. */
const readableText = (bytes: Uint8Array): string => printableOf(bytes) ?? hexOf(bytes).join(' ');

const hexOf = (bytes: Uint8Array): string[] => Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0'));
