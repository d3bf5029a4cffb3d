/**
 * Builds a message as a list of chunks. Small fields are written into growing blocks. Large byte fields are passed on as views
 * without a copy, and file ranges are passed on unread.
 *
 * Invariants: the chunks, in order, are the message. The data of a tagged field is never passed on as a view, because the size is
 * inserted before the data when the field ends.
 *
 * Source: protocol guide, "Protocol Primitive Types"; KIP-482 for compact types and tagged fields.
 */
import type { Chunk, FileRange } from '../world/files.ts';
import type { UnknownTag } from './reader.ts';
import { putUuid } from './uuid.ts';

/** Byte fields of at least this size are passed on as views. For smaller fields, a copy is cheaper than another chunk. */
const PASS_ON_BYTES = 2048;
const FIRST_BLOCK_BYTES = 128;
/** Strings up to this length are written character by character, which is faster than a call to Node.js. */
const SHORT_TEXT = 32;

/** The value of a bytes field: one buffer, several, or a file range. */
export type Bytes = Buffer | readonly Buffer[] | FileRange;

/** Shared by all writers without finished chunks; stays empty. */
const NONE_DONE: Chunk[] = [];

export class Writer {
  private block: Buffer;
  private used = 0;
  /** Start of the part of `block` that is not in `done` yet. */
  private start = 0;
  private done: Chunk[] = NONE_DONE;
  private doneBytes = 0;
  /** Whether the message contains an error code other than NONE. */
  hasError = false;

  constructor(firstBlockBytes = FIRST_BLOCK_BYTES) {
    this.block = Buffer.allocUnsafe(firstBlockBytes);
  }

  get size(): number {
    return this.doneBytes + this.used - this.start;
  }

  /** The finished message. The writer cannot be used afterwards. */
  chunks(): Chunk[] {
    if (this.done.length === 0 && this.used > 0) return [this.block.subarray(0, this.used)];
    this.closePart();
    return this.done;
  }

  /** The finished message in one buffer; it must not contain file ranges. The writer cannot be used afterwards. */
  concat(): Buffer {
    const chunks = this.chunks() as Buffer[];
    return chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks);
  }

  private closePart(): void {
    if (this.used > this.start) {
      this.add(this.block.subarray(this.start, this.used));
      this.doneBytes += this.used - this.start;
      this.start = this.used;
    }
  }

  private room(size: number): number {
    const at = this.used;
    if (at + size > this.block.length) return this.grow(size);
    this.used = at + size;
    return at;
  }

  private grow(size: number): number {
    const open = this.used - this.start;
    const block = Buffer.allocUnsafe(Math.max(this.block.length * 2, open + size));
    this.block.copy(block, 0, this.start, this.used);
    this.block = block;
    this.start = 0;
    this.used = open + size;
    return open;
  }

  bool(value: boolean): void {
    const at = this.room(1);
    this.block[at] = value ? 1 : 0;
  }

  int8(value: number): void {
    const at = this.room(1);
    this.block.writeInt8(value, at);
  }

  int16(value: number): void {
    const at = this.room(2);
    this.block.writeInt16BE(value, at);
  }

  errorCode(value: number): void {
    if (value !== 0) this.hasError = true;
    this.int16(value);
  }

  uint16(value: number): void {
    const at = this.room(2);
    this.block.writeUInt16BE(value, at);
  }

  int32(value: number): void {
    const at = this.room(4);
    this.block.writeInt32BE(value, at);
  }

  uint32(value: number): void {
    const at = this.room(4);
    this.block.writeUInt32BE(value, at);
  }

  /** A number must be a safe integer, so that no value is rounded. */
  int64(value: bigint | number): void {
    const at = this.room(8);
    if (typeof value === 'bigint') {
      this.block.writeBigInt64BE(value, at);
      return;
    }
    if (!Number.isSafeInteger(value)) throw new RangeError(`${value} is not a safe integer`);
    this.block.writeInt32BE(Math.floor(value / 0x1_0000_0000), at);
    this.block.writeUInt32BE(value >>> 0, at + 4);
  }

  float64(value: number): void {
    const at = this.room(8);
    this.block.writeDoubleBE(value, at);
  }

  uuid(value: string): void {
    const at = this.room(16);
    putUuid(this.block, value, at);
  }

  uvarint(value: number): void {
    let rest = value >>> 0;
    while (rest > 0x7f) {
      const at = this.room(1);
      this.block[at] = (rest & 0x7f) | 0x80;
      rest >>>= 7;
    }
    const at = this.room(1);
    this.block[at] = rest;
  }

  varint(value: number): void {
    this.uvarint((value << 1) ^ (value >> 31));
  }

  varlong(value: bigint): void {
    let rest = BigInt.asUintN(64, (value << 1n) ^ (value >> 63n));
    while (rest > 0x7fn) {
      this.bool(false);
      this.block[this.used - 1] = Number(rest & 0x7fn) | 0x80;
      rest >>= 7n;
    }
    const at = this.room(1);
    this.block[at] = Number(rest);
  }

  string(value: string): void {
    const size = stringBytes(value);
    this.int16(size);
    this.text(value, size);
  }

  nullableString(value: string | null): void {
    if (value === null) this.int16(-1);
    else this.string(value);
  }

  compactString(value: string): void {
    if (value.length <= SHORT_TEXT && this.shortCompactString(value)) return;
    const size = stringBytes(value);
    this.uvarint(size + 1);
    this.text(value, size);
  }

  /** Writes the string if it is ASCII. Otherwise writes nothing and returns false. */
  private shortCompactString(value: string): boolean {
    const { length } = value;
    const at = this.room(1 + length);
    this.block[at] = length + 1;
    for (let index = 0; index < length; index++) {
      const code = value.charCodeAt(index);
      if (code > 0x7f) {
        this.used = at;
        return false;
      }
      this.block[at + 1 + index] = code;
    }
    return true;
  }

  compactNullableString(value: string | null): void {
    if (value === null) this.uvarint(0);
    else this.compactString(value);
  }

  private text(value: string, size: number): void {
    const at = this.room(size);
    this.block.write(value, at, size, 'utf8');
  }

  bytes(value: Bytes): void {
    this.int32(byteLength(value));
    this.raw(value);
  }

  nullableBytes(value: Bytes | null): void {
    if (value === null) this.int32(-1);
    else this.bytes(value);
  }

  compactBytes(value: Bytes): void {
    this.uvarint(byteLength(value) + 1);
    this.raw(value);
  }

  compactNullableBytes(value: Bytes | null): void {
    if (value === null) this.uvarint(0);
    else this.compactBytes(value);
  }

  /** Bytes without a length. */
  raw(value: Bytes): void {
    if (!Buffer.isBuffer(value)) {
      if ('hold' in value) this.passOn(value);
      else for (const part of value) this.raw(part);
    } else if (value.length >= PASS_ON_BYTES) {
      this.passOn(value);
    } else {
      const at = this.room(value.length);
      value.copy(this.block, at);
    }
  }

  private passOn(chunk: Chunk): void {
    this.closePart();
    this.add(chunk);
    this.doneBytes += chunk.length;
  }

  private add(chunk: Chunk): void {
    if (this.done.length === 0) this.done = [chunk];
    else this.done.push(chunk);
  }

  arrayLength(value: number): void {
    this.int32(value);
  }

  nullableArrayLength(value: number | null): void {
    this.int32(value ?? -1);
  }

  compactArrayLength(value: number): void {
    this.uvarint(value + 1);
  }

  compactNullableArrayLength(value: number | null): void {
    this.uvarint(value === null ? 0 : value + 1);
  }

  /** Begins a tagged field. Everything written until `endTag` is its data. */
  beginTag(tag: number): number {
    this.uvarint(tag);
    return this.size;
  }

  /** Inserts the size of the field's data before that data. `begin` is the result of `beginTag`. */
  endTag(begin: number): void {
    const size = this.size - begin;
    if (this.used - this.start < size) throw new Error(`a tagged field of ${size} bytes holds a passed-on view`);
    const prefix = size < 0x80 ? 1 : size < 0x4000 ? 2 : size < 0x20_0000 ? 3 : size < 0x1000_0000 ? 4 : 5;
    this.room(prefix);
    const data = this.used - prefix - size;
    this.block.copyWithin(data + prefix, data, data + size);
    const end = this.used;
    this.used = data;
    this.uvarint(size);
    this.used = end;
  }

  /** Writes the unknown tagged fields with tags between `after` and `before`, to keep tags in ascending order. */
  unknownTags(tags: readonly UnknownTag[] | undefined, after: number, before: number): void {
    if (tags === undefined) return;
    for (const { tag, data } of tags) {
      if (tag <= after || tag >= before) continue;
      this.uvarint(tag);
      this.uvarint(data.length);
      this.raw(data);
    }
  }
}

function byteLength(value: Bytes): number {
  if (Buffer.isBuffer(value) || 'hold' in value) return value.length;
  let size = 0;
  for (const part of value) size += part.length;
  return size;
}

function stringBytes(value: string): number {
  const size = Buffer.byteLength(value);
  if (size > 0x7fff) throw new RangeError(`string of ${size} bytes, more than 32767, cannot be written`);
  return size;
}
