/**
 * Builds a message as a list of chunks. Small fields are written into growing blocks. Large byte
 * fields are passed on as views without a copy, and file ranges are passed on unread.
 *
 * Invariants: the chunks, in order, are the message. The data of a tagged field is never passed on
 * as a view, because the size is inserted before the data when the field ends.
 *
 * Source: protocol guide, "Protocol Primitive Types"; KIP-482 for compact types and tagged fields.
 */
import type { Chunk, FileRange } from '../world/files.ts';
import type { UnknownTag } from './reader.ts';
import { writeUuid } from './uuid.ts';

/**
 * Byte fields of at least this size are passed on as views. For smaller fields, a copy is cheaper
 * than another chunk.
 */
const MIN_ZERO_COPY_BYTES = 2048;
const FIRST_BLOCK_BYTES = 128;
/**
 * Compact strings up to this length are written character by character if they are ASCII, which is
 * faster than a call to Node.js.
 */
const MAX_SHORT_STRING_LENGTH = 32;

/** The value of a bytes field: one buffer, several, or a file range. */
export type Bytes = Buffer | readonly Buffer[] | FileRange;

/** The empty list that all writers without finished chunks share. Nothing is added to it. */
const NO_CHUNKS: Chunk[] = [];

export class Writer {
  #block: Buffer;
  #writePosition = 0;
  /** Start of the part of `block` that is not in `finishedChunks` yet. */
  #pendingStart = 0;
  #finishedChunks: Chunk[] = NO_CHUNKS;
  #finishedBytes = 0;
  /** Whether the message contains an error code other than NONE. */
  hasError = false;

  constructor(firstBlockBytes = FIRST_BLOCK_BYTES) {
    this.#block = Buffer.allocUnsafe(firstBlockBytes);
  }

  get size(): number {
    return this.#finishedBytes + this.#writePosition - this.#pendingStart;
  }

  /** The finished message. The writer cannot be used afterwards. */
  chunks(): Chunk[] {
    if (this.#finishedChunks.length === 0 && this.#writePosition > 0) {
      return [this.#block.subarray(0, this.#writePosition)];
    }

    this.#finishPendingChunk();
    return this.#finishedChunks;
  }

  /**
   * The finished message in one buffer; it must not contain file ranges. The writer cannot be used
   * afterwards.
   */
  concat(): Buffer {
    const chunks = this.chunks() as Buffer[];
    return chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks);
  }

  #finishPendingChunk(): void {
    if (this.#writePosition > this.#pendingStart) {
      this.#pushChunk(this.#block.subarray(this.#pendingStart, this.#writePosition));
      this.#finishedBytes += this.#writePosition - this.#pendingStart;
      this.#pendingStart = this.#writePosition;
    }
  }

  #reserve(size: number): number {
    const position = this.#writePosition;
    if (position + size > this.#block.length) return this.#grow(size);
    this.#writePosition = position + size;
    return position;
  }

  #grow(size: number): number {
    const pendingBytes = this.#writePosition - this.#pendingStart;
    const block = Buffer.allocUnsafe(Math.max(this.#block.length * 2, pendingBytes + size));
    this.#block.copy(block, 0, this.#pendingStart, this.#writePosition);

    this.#block = block;
    this.#pendingStart = 0;
    this.#writePosition = pendingBytes + size;
    return pendingBytes;
  }

  bool(value: boolean): void {
    const position = this.#reserve(1);
    this.#block[position] = value ? 1 : 0;
  }

  int8(value: number): void {
    const position = this.#reserve(1);
    this.#block.writeInt8(value, position);
  }

  int16(value: number): void {
    const position = this.#reserve(2);
    this.#block.writeInt16BE(value, position);
  }

  errorCode(value: number): void {
    if (value !== 0) this.hasError = true;
    this.int16(value);
  }

  uint16(value: number): void {
    const position = this.#reserve(2);
    this.#block.writeUInt16BE(value, position);
  }

  int32(value: number): void {
    const position = this.#reserve(4);
    this.#block.writeInt32BE(value, position);
  }

  uint32(value: number): void {
    const position = this.#reserve(4);
    this.#block.writeUInt32BE(value, position);
  }

  /** A number must be a safe integer, so that no value is rounded. */
  int64(value: bigint | number): void {
    const position = this.#reserve(8);
    if (typeof value === 'bigint') {
      this.#block.writeBigInt64BE(value, position);
      return;
    }

    if (!Number.isSafeInteger(value)) throw new RangeError(`${value} is not a safe integer`);
    this.#block.writeInt32BE(Math.floor(value / 0x1_0000_0000), position);
    this.#block.writeUInt32BE(value >>> 0, position + 4);
  }

  float64(value: number): void {
    const position = this.#reserve(8);
    this.#block.writeDoubleBE(value, position);
  }

  uuid(value: string): void {
    const position = this.#reserve(16);
    writeUuid(this.#block, value, position);
  }

  uvarint(value: number): void {
    let remainingBits = value >>> 0;
    while (remainingBits > 0x7f) {
      const position = this.#reserve(1);
      this.#block[position] = (remainingBits & 0x7f) | 0x80;
      remainingBits >>>= 7;
    }

    const position = this.#reserve(1);
    this.#block[position] = remainingBits;
  }

  varint(value: number): void {
    this.uvarint((value << 1) ^ (value >> 31));
  }

  varlong(value: bigint): void {
    let remainingBits = BigInt.asUintN(64, (value << 1n) ^ (value >> 63n));
    while (remainingBits > 0x7fn) {
      const position = this.#reserve(1);
      this.#block[position] = Number(remainingBits & 0x7fn) | 0x80;
      remainingBits >>= 7n;
    }

    const position = this.#reserve(1);
    this.#block[position] = Number(remainingBits);
  }

  string(value: string): void {
    const size = measureStringBytes(value);
    this.int16(size);
    this.#writeUtf8(value, size);
  }

  nullableString(value: string | null): void {
    if (value === null) this.int16(-1);
    else this.string(value);
  }

  compactString(value: string): void {
    if (value.length <= MAX_SHORT_STRING_LENGTH && this.#tryWriteShortAsciiString(value)) return;

    const size = measureStringBytes(value);
    this.uvarint(size + 1);
    this.#writeUtf8(value, size);
  }

  /** Writes the string if it is ASCII. Otherwise writes nothing and returns false. */
  #tryWriteShortAsciiString(value: string): boolean {
    const { length } = value;
    const position = this.#reserve(1 + length);
    this.#block[position] = length + 1;

    for (let index = 0; index < length; index++) {
      const code = value.charCodeAt(index);
      if (code > 0x7f) {
        this.#writePosition = position;
        return false;
      }
      this.#block[position + 1 + index] = code;
    }

    return true;
  }

  compactNullableString(value: string | null): void {
    if (value === null) this.uvarint(0);
    else this.compactString(value);
  }

  #writeUtf8(value: string, size: number): void {
    const position = this.#reserve(size);
    this.#block.write(value, position, size, 'utf8');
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
      // Of these types, only FileRange has a member named `hold`.
      const isFileRange = 'hold' in value;
      if (isFileRange) {
        this.#appendWithoutCopy(value);
      } else {
        for (const part of value) this.raw(part);
      }
      return;
    }

    if (value.length >= MIN_ZERO_COPY_BYTES) {
      this.#appendWithoutCopy(value);
    } else {
      const position = this.#reserve(value.length);
      this.#block.set(value, position);
    }
  }

  #appendWithoutCopy(chunk: Chunk): void {
    this.#finishPendingChunk();
    this.#pushChunk(chunk);
    this.#finishedBytes += chunk.length;
  }

  #pushChunk(chunk: Chunk): void {
    if (this.#finishedChunks.length === 0) this.#finishedChunks = [chunk];
    else this.#finishedChunks.push(chunk);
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

  /**
   * Inserts the size of the field's data before that data. `tagStart` is the result of `beginTag`.
   */
  endTag(tagStart: number): void {
    const size = this.size - tagStart;
    if (this.#writePosition - this.#pendingStart < size) {
      throw new Error(`a tagged field of ${size} bytes holds a passed-on view`);
    }

    const sizePrefixBytes = sizeOfUnsignedVarint(size);
    this.#reserve(sizePrefixBytes);
    const dataStart = this.#writePosition - sizePrefixBytes - size;
    this.#block.copyWithin(dataStart + sizePrefixBytes, dataStart, dataStart + size);

    const end = this.#writePosition;
    this.#writePosition = dataStart;
    this.uvarint(size);
    this.#writePosition = end;
  }

  /**
   * Writes the unknown tagged fields with tags between `previousTag` and `nextTag`, to keep tags in
   * ascending order.
   */
  unknownTags(tags: readonly UnknownTag[] | undefined, previousTag: number, nextTag: number): void {
    if (tags === undefined) return;

    for (const { tag, data } of tags) {
      if (tag <= previousTag || tag >= nextTag) continue;
      this.uvarint(tag);
      this.uvarint(data.length);
      this.raw(data);
    }
  }
}

function sizeOfUnsignedVarint(value: number): number {
  if (value < 0x80) return 1;
  if (value < 0x4000) return 2;
  if (value < 0x20_0000) return 3;
  if (value < 0x1000_0000) return 4;
  return 5;
}

function byteLength(value: Bytes): number {
  if (Buffer.isBuffer(value) || 'hold' in value) return value.length;
  let size = 0;
  for (const part of value) size += part.length;
  return size;
}

/**
 * Thrown for a string of more than 32767 bytes. A client's input can cause it: each byte of invalid
 * UTF-8 is read as a character that takes three bytes when it is written again.
 */
export class StringTooLong extends RangeError {}

function measureStringBytes(value: string): number {
  const size = Buffer.byteLength(value);
  if (size > 0x7fff) {
    throw new StringTooLong(`string of ${size} bytes, more than 32767, cannot be written`);
  }
  return size;
}
