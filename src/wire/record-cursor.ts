/**
 * Iterates over the records of a batch of magic 2 without creating an object for each record: the
 * cursor has the fields of the current record as numbers. This is the hot path of validation, and
 * the base of all other code that reads records.
 *
 * Invariants: a read never goes beyond the end of the record, and a record never goes beyond the
 * end of the data. Iterating allocates nothing. Timestamp deltas beyond 2^53 are rounded but stay
 * unsafe integers (see int64.ts).
 *
 * Source: protocol guide, "Record"; KIP-82 for headers.
 */
import { DecodeError } from './decode-error.ts';
import { Reader } from './reader.ts';

const MAX_INT32 = 0x7fff_ffff;
const EMPTY_BUFFER = Buffer.alloc(0);

/**
 * Whether a record must be as long as its size field says. Apache Kafka ignores that field when it
 * validates a compressed batch that it stores unchanged.
 */
export type RecordReadMode = 'enforceDeclaredSize' | 'ignoreDeclaredSize';

export class RecordCursor {
  /** Start of the record, at its size field. */
  position = 0;
  sizeInBytes = 0;
  timestampDelta = 0;
  offsetDelta = 0;
  keyPosition = 0;
  /** -1 for null. */
  keyLength = -1;
  valuePosition = 0;
  /** -1 for null. */
  valueLength = -1;
  headerCount = 0;
  headersPosition = 0;

  #bytes: Buffer = EMPTY_BUFFER;
  #readMode: RecordReadMode = 'enforceDeclaredSize';
  #readPosition = 0;
  #end = 0;
  #readLimit = 0;
  #maxBodyBytes = MAX_INT32;

  /**
   * Starts before the first record of `bytes[position, end)`. `maxBodyBytes` is the largest size
   * that a record may declare.
   */
  open(
    bytes: Buffer,
    position = 0,
    end = bytes.length,
    readMode: RecordReadMode = 'enforceDeclaredSize',
    maxBodyBytes = MAX_INT32,
  ): void {
    this.#bytes = bytes;
    this.#readPosition = position;
    this.#end = end;
    this.#readLimit = end;
    this.#readMode = readMode;
    this.#maxBodyBytes = maxBodyBytes;
  }

  /** Whether the current record is the last. */
  get isAtEnd(): boolean {
    return this.#readPosition === this.#end;
  }

  get key(): Buffer | null {
    return this.keyLength < 0
      ? null
      : this.#bytes.subarray(this.keyPosition, this.keyPosition + this.keyLength);
  }

  get value(): Buffer | null {
    return this.valueLength < 0
      ? null
      : this.#bytes.subarray(this.valuePosition, this.valuePosition + this.valueLength);
  }

  /** Moves to the next record. Throws DecodeError when there is none or it is malformed. */
  next(): void {
    this.#readLimit = this.#end;
    this.position = this.#readPosition;

    const size = this.#readVarint();
    const start = this.#readPosition;
    if (size < 0 || size > this.#maxBodyBytes) {
      throw new DecodeError(
        `record of ${size} bytes, at most ${this.#maxBodyBytes} allowed`,
        start,
      );
    }

    if (this.#readMode === 'enforceDeclaredSize') {
      if (size > this.#end - start) {
        throw new DecodeError(`record of ${size} bytes, ${this.#end - start} left`, start);
      }
      this.#readLimit = start + size;
    }

    // The attributes of a record are unused.
    this.#skip(1);
    this.timestampDelta = this.#readVarlong();
    this.offsetDelta = this.#readVarint();

    this.keyLength = this.#readVarint();
    this.keyPosition = this.#readPosition;
    this.#skip(this.keyLength);

    this.valueLength = this.#readVarint();
    this.valuePosition = this.#readPosition;
    this.#skip(this.valueLength);

    this.#skipHeaders();
    if (this.#readMode === 'enforceDeclaredSize' && this.#readPosition !== this.#readLimit) {
      throw new DecodeError(
        `record of ${size} bytes ends after ${this.#readPosition - start}`,
        this.#readPosition,
      );
    }
    this.sizeInBytes = this.#readPosition - this.position;
  }

  #skipHeaders(): void {
    const count = this.#readVarint();
    if (count < 0 || count > this.#readLimit - this.#readPosition) {
      throw new DecodeError(
        `${count} record headers, ${this.#readLimit - this.#readPosition} bytes left`,
        this.#readPosition,
      );
    }

    this.headerCount = count;
    this.headersPosition = this.#readPosition;
    for (let i = 0; i < count; i++) {
      const keyLength = this.#readVarint();
      if (keyLength < 0) {
        throw new DecodeError(`record header key of ${keyLength} bytes`, this.#readPosition);
      }
      this.#skip(keyLength);
      this.#skip(this.#readVarint());
    }
  }

  /** Headers of the current record. Keys are decoded, values are views. */
  readHeaders(): { key: string; value: Buffer | null }[] {
    const headers: { key: string; value: Buffer | null }[] = [];
    const savedPosition = this.#readPosition;
    this.#readPosition = this.headersPosition;

    for (let i = 0; i < this.headerCount; i++) {
      const keyLength = this.#readVarint();
      const key = this.#bytes.toString('utf8', this.#readPosition, this.#readPosition + keyLength);
      this.#readPosition += keyLength;

      const valueLength = this.#readVarint();
      headers.push({ key, value: this.#peekNullableBytes(valueLength) });
      if (valueLength > 0) this.#readPosition += valueLength;
    }

    this.#readPosition = savedPosition;
    return headers;
  }

  /** The value of the last header with this key; undefined if there is none. Decodes no headers. */
  findHeaderValue(key: Buffer): Buffer | null | undefined {
    let headerValue: Buffer | null | undefined;
    const savedPosition = this.#readPosition;
    this.#readPosition = this.headersPosition;

    for (let i = 0; i < this.headerCount; i++) {
      const keyLength = this.#readVarint();
      const isMatch =
        keyLength === key.length &&
        key.compare(this.#bytes, this.#readPosition, this.#readPosition + keyLength) === 0;
      this.#readPosition += keyLength;

      const valueLength = this.#readVarint();
      if (isMatch) headerValue = this.#peekNullableBytes(valueLength);
      if (valueLength > 0) this.#readPosition += valueLength;
    }

    this.#readPosition = savedPosition;
    return headerValue;
  }

  /** Exact timestamp delta of the current record. Needed only if `timestampDelta` is rounded. */
  readExactTimestampDelta(): bigint {
    const reader = new Reader(this.#bytes, this.position, this.#end);
    // Skip the size and the attributes.
    reader.varint();
    reader.int8();
    return reader.varlong();
  }

  #peekNullableBytes(length: number): Buffer | null {
    if (length < 0) return null;
    return this.#bytes.subarray(this.#readPosition, this.#readPosition + length);
  }

  #skip(length: number): void {
    if (length <= 0) return;
    if (length > this.#readLimit - this.#readPosition) {
      throw new DecodeError(
        `${length} bytes wanted, ${this.#readLimit - this.#readPosition} left in the record`,
        this.#readPosition,
      );
    }

    this.#readPosition += length;
  }

  #readByte(): number {
    if (this.#readPosition >= this.#readLimit) {
      throw new DecodeError('record ends within a number', this.#readPosition);
    }
    return this.#bytes[this.#readPosition++] as number;
  }

  /** Fast path: nearly all varints have one or two bytes. */
  #readVarint(): number {
    const readPosition = this.#readPosition;
    const bytes = this.#bytes;
    if (this.#readLimit - readPosition < 2) return this.#readVarintSlow();

    const firstByte = bytes[readPosition] as number;
    if (firstByte < 0x80) {
      this.#readPosition = readPosition + 1;
      return (firstByte >>> 1) ^ -(firstByte & 1);
    }

    const secondByte = bytes[readPosition + 1] as number;
    if (secondByte >= 0x80) return this.#readVarintSlow();
    this.#readPosition = readPosition + 2;
    const zigzag = (firstByte & 0x7f) | (secondByte << 7);
    return (zigzag >>> 1) ^ -(firstByte & 1);
  }

  #readVarintSlow(): number {
    let byte = this.#readByte();
    if (byte < 0x80) return (byte >>> 1) ^ -(byte & 1);

    let value = byte & 0x7f;
    for (let shift = 7; shift < 35; shift += 7) {
      byte = this.#readByte();
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return (value >>> 1) ^ -(value & 1);
    }

    throw new DecodeError('varint longer than 5 bytes', this.#readPosition);
  }

  #readVarlong(): number {
    let lowBits = 0;
    let byte = 0x80;
    let shift = 0;
    for (; shift < 28; shift += 7) {
      byte = this.#readByte();
      lowBits |= (byte & 0x7f) << shift;
      if (byte < 0x80) return (lowBits >>> 1) ^ -(lowBits & 1);
    }

    // Bitwise operators have only 32 bits, so the higher bits are added up separately.
    let highBits = 0;
    for (; shift < 63; shift += 7) {
      byte = this.#readByte();
      highBits += (byte & 0x7f) * 2 ** (shift - 28);
      if (byte < 0x80) return decodeZigzag(lowBits, highBits);
    }

    byte = this.#readByte();
    if (byte >= 0x80) throw new DecodeError('varlong longer than 10 bytes', this.#readPosition);
    return decodeZigzag(lowBits, highBits + (byte & 1) * 2 ** 35);
  }
}

/**
 * Decodes the zigzag value `lowBits + highBits * 2^28`. The result is a number, so only 53 bits are
 * exact.
 */
function decodeZigzag(lowBits: number, highBits: number): number {
  const magnitude = highBits * 2 ** 27 + (lowBits >>> 1);
  return (lowBits & 1) === 0 ? magnitude : -magnitude - 1;
}

/**
 * Checks records beyond the rules of the protocol, like the record interceptors of Confluent
 * Server.
 */
export interface RecordCheck {
  /**
   * Schema ids that are known to be valid for keys. A key that begins with one of them needs no
   * call of `findRejectionReason`, if its record has no headers. Undefined if keys are not checked.
   */
  readonly allowedKeySchemaIds: ReadonlySet<number> | undefined;
  /** Schema ids that are known to be valid for values. Undefined if values are not checked. */
  readonly allowedValueSchemaIds: ReadonlySet<number> | undefined;
  /**
   * Returns the name of the interceptor and the reason if the record is refused. `bytes` contains
   * the record at the positions of the cursor.
   */
  findRejectionReason(record: RecordCursor, bytes: Buffer): string | undefined;
}
