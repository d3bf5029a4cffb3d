/**
 * Reads the primitive types of the Kafka protocol from a buffer.
 *
 * Invariants: `0 <= position <= end <= buffer.length`. Every read first checks the remaining bytes,
 * and throws nothing but DecodeError. An array's length is checked against the remaining bytes
 * before any allocation for it. Byte fields are views, not copies.
 *
 * Source: protocol guide, "Protocol Primitive Types"; KIP-482 for compact types and tagged fields.
 */
import { DecodeError } from './decode-error.ts';
import { decodeUuid } from './uuid.ts';

/**
 * A tagged field that is not in the schema, kept so that the message can be written back unchanged.
 */
export interface UnknownTag {
  readonly tag: number;
  readonly data: Buffer;
}

/**
 * Longest string in bytes, compact or not (protocol guide: the length of the plain type is an
 * int16).
 */
const MAX_STRING_BYTES = 0x7fff;

export class Reader {
  readonly buffer: Buffer;
  position: number;
  readonly end: number;

  constructor(buffer: Buffer, position = 0, end = buffer.length) {
    this.buffer = buffer;
    this.position = position;
    this.end = end;
  }

  get remaining(): number {
    return this.end - this.position;
  }

  #advance(size: number): number {
    const start = this.position;
    if (size > this.end - start) {
      throw new DecodeError(`${size} bytes wanted, ${this.end - start} left`, start);
    }

    this.position = start + size;
    return start;
  }

  bool(): boolean {
    return this.buffer[this.#advance(1)] !== 0;
  }

  int8(): number {
    return this.buffer.readInt8(this.#advance(1));
  }

  int16(): number {
    return this.buffer.readInt16BE(this.#advance(2));
  }

  uint16(): number {
    return this.buffer.readUInt16BE(this.#advance(2));
  }

  int32(): number {
    return this.buffer.readInt32BE(this.#advance(4));
  }

  uint32(): number {
    return this.buffer.readUInt32BE(this.#advance(4));
  }

  int64(): bigint {
    return this.buffer.readBigInt64BE(this.#advance(8));
  }

  float64(): number {
    return this.buffer.readDoubleBE(this.#advance(8));
  }

  /** A UUID as 22 characters of unpadded base64url. */
  uuid(): string {
    return decodeUuid(this.buffer, this.#advance(16));
  }

  /** Unsigned varint of at most five bytes. */
  uvarint(): number {
    let value = 0;
    for (let shift = 0; shift < 35; shift += 7) {
      const byte = this.buffer[this.#advance(1)] as number;
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return value >>> 0;
    }

    throw new DecodeError('varint longer than 5 bytes', this.position);
  }

  /** Zigzag varint of at most five bytes, as in record batches. */
  varint(): number {
    const value = this.uvarint();
    return (value >>> 1) ^ -(value & 1);
  }

  /** Zigzag varint of at most ten bytes, as in record batches. */
  varlong(): bigint {
    let value = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = this.buffer[this.#advance(1)] as number;
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) {
        const unsignedValue = BigInt.asUintN(64, value);
        return BigInt.asIntN(64, (unsignedValue >> 1n) ^ -(unsignedValue & 1n));
      }
    }

    throw new DecodeError('varlong longer than 10 bytes', this.position);
  }

  string(): string {
    return this.#requireNonNull(this.nullableString());
  }

  nullableString(): string | null {
    return this.#readStringOfLength(this.int16());
  }

  compactString(): string {
    return this.#requireNonNull(this.compactNullableString());
  }

  compactNullableString(): string | null {
    return this.#readStringOfLength(this.#readCompactLength());
  }

  #readStringOfLength(length: number): string | null {
    if (length < 0) return null;
    if (length > MAX_STRING_BYTES) {
      throw new DecodeError(
        `string of ${length} bytes, more than ${MAX_STRING_BYTES}`,
        this.position,
      );
    }

    const start = this.#advance(length);
    return this.buffer.toString('utf8', start, start + length);
  }

  bytes(): Buffer {
    return this.#requireNonNull(this.nullableBytes());
  }

  nullableBytes(): Buffer | null {
    return this.#readBytesOfLength(this.int32());
  }

  compactBytes(): Buffer {
    return this.#requireNonNull(this.compactNullableBytes());
  }

  compactNullableBytes(): Buffer | null {
    return this.#readBytesOfLength(this.#readCompactLength());
  }

  #readBytesOfLength(length: number): Buffer | null {
    if (length < 0) return null;
    const start = this.#advance(length);
    return this.buffer.subarray(start, start + length);
  }

  arrayLength(): number {
    return this.#requireNonNull(this.nullableArrayLength());
  }

  nullableArrayLength(): number | null {
    return this.#checkArrayLength(this.int32());
  }

  compactArrayLength(): number {
    return this.#requireNonNull(this.compactNullableArrayLength());
  }

  compactNullableArrayLength(): number | null {
    return this.#checkArrayLength(this.#readCompactLength());
  }

  #checkArrayLength(length: number): number | null {
    if (length < 0) return null;
    if (length > this.remaining) {
      throw new DecodeError(
        `array of ${length} elements with ${this.remaining} bytes left`,
        this.position,
      );
    }
    return length;
  }

  #readCompactLength(): number {
    return (this.uvarint() | 0) - 1;
  }

  #requireNonNull<T>(value: T | null): T {
    if (value === null) throw new DecodeError('null where the schema allows none', this.position);
    return value;
  }

  /** Keeps a tagged field that is not in the schema. `size` is the size of its data. */
  unknownTag(tag: number, size: number, collectedTags: UnknownTag[] | undefined): UnknownTag[] {
    const start = this.#advance(size);
    const taggedField = { tag, data: this.buffer.subarray(start, start + size) };
    if (collectedTags === undefined) return [taggedField];

    collectedTags.push(taggedField);
    return collectedTags;
  }
}
