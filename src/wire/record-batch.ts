/**
 * A record batch as a view over its bytes. Fields are read in place and nothing is copied. The few
 * fields that a broker may change are patched in place. Message sets of magic 0 and 1 have the same
 * outer layout and the same interface.
 *
 * Invariants: a view covers `sizeInBytes` bytes from `position`, and the caller guarantees that
 * they exist (`parseBatches` checks it). Offsets, timestamps and producer ids are numbers, exact
 * within 2^53 (see int64.ts). The checksum does not cover base offset, size and leader epoch, so
 * patching them keeps it valid.
 *
 * Source: protocol guide, "Record Batch"; KIP-98, KIP-534 (delete horizon).
 */
import { loadNodeZlib } from './compression/node-zlib.ts';
import { crc32c } from './crc32c.ts';
import { DecodeError } from './decode-error.ts';
import { readInt64, writeInt64 } from './int64.ts';
import { NO_EPOCH } from './special-values.ts';

export const BASE_OFFSET_POSITION = 0;
export const LENGTH_POSITION = 8;
export const PARTITION_LEADER_EPOCH_POSITION = 12;
export const MAGIC_POSITION = 16;
export const CRC_POSITION = 17;
export const ATTRIBUTES_POSITION = 21;
export const LAST_OFFSET_DELTA_POSITION = 23;
export const BASE_TIMESTAMP_POSITION = 27;
export const MAX_TIMESTAMP_POSITION = 35;
export const PRODUCER_ID_POSITION = 43;
export const PRODUCER_EPOCH_POSITION = 51;
export const BASE_SEQUENCE_POSITION = 53;
export const RECORD_COUNT_POSITION = 57;
/** Position of the first record in a batch of magic 2, which is the size of the header. */
export const BATCH_HEADER_BYTES = 61;

/** Size of base offset and length, which the length field does not count. */
export const LOG_OVERHEAD = 12;
/** The bytes needed to know a batch's size and magic. */
const HEADER_SIZE_UP_TO_MAGIC = 17;
/** The smallest valid length: an empty message of magic 0. */
export const MIN_BATCH_LENGTH = 14;

export const LEGACY_CRC_POSITION = 12;
export const LEGACY_ATTRIBUTES_POSITION = 17;
export const LEGACY_TIMESTAMP_POSITION = 18;

const CODEC_MASK = 0x07;
export const TIMESTAMP_TYPE_BIT = 0x08;
export const TRANSACTIONAL_BIT = 0x10;
export const CONTROL_BIT = 0x20;
export const DELETE_HORIZON_BIT = 0x40;

export const NO_TIMESTAMP = -1;
export const NO_PRODUCER_ID = -1;
export const NO_PRODUCER_EPOCH = -1;
export const NO_SEQUENCE = -1;

export type TimestampType = 'CreateTime' | 'LogAppendTime';

const MAX_INT32 = 0x7fff_ffff;

/**
 * The sequence number `increment` records after `baseSequence`. Sequence numbers wrap from 2^31-1
 * to 0.
 */
function incrementSequence(baseSequence: number, increment: number): number {
  return baseSequence > MAX_INT32 - increment
    ? increment - (MAX_INT32 - baseSequence) - 1
    : baseSequence + increment;
}

export class RecordBatch {
  readonly buffer: Buffer;
  readonly position: number;

  constructor(buffer: Buffer, position = 0) {
    this.buffer = buffer;
    this.position = position;
  }

  get bytes(): Buffer {
    return this.buffer.subarray(this.position, this.position + this.sizeInBytes);
  }

  /**
   * The format version. The usual value 2 is read without the argument checks of `readInt8`,
   * because most other getters call this one.
   */
  get magic(): number {
    const magicPosition = this.position + MAGIC_POSITION;
    return this.buffer[magicPosition] === 2 ? 2 : this.buffer.readInt8(magicPosition);
  }

  /**
   * For a compressed message set of magic 0 or 1 this is the last offset: the first offset is known
   * only after decompression.
   */
  get baseOffset(): number {
    return readInt64(this.buffer, this.position + BASE_OFFSET_POSITION);
  }

  get lastOffset(): number {
    return this.baseOffset + this.lastOffsetDelta;
  }

  get sizeInBytes(): number {
    return LOG_OVERHEAD + this.buffer.readInt32BE(this.position + LENGTH_POSITION);
  }

  get partitionLeaderEpoch(): number {
    return this.magic < 2
      ? NO_EPOCH
      : this.buffer.readInt32BE(this.position + PARTITION_LEADER_EPOCH_POSITION);
  }

  /** The stored checksum. */
  get crc(): number {
    const fieldPosition = this.magic < 2 ? LEGACY_CRC_POSITION : CRC_POSITION;
    return this.buffer.readUInt32BE(this.position + fieldPosition);
  }

  get attributes(): number {
    return this.magic < 2
      ? this.buffer.readUInt8(this.position + LEGACY_ATTRIBUTES_POSITION)
      : this.buffer.readUInt16BE(this.position + ATTRIBUTES_POSITION);
  }

  /** Id of the compression codec, 0 to 7. Ids 5 to 7 are not assigned. */
  get codec(): number {
    return this.attributes & CODEC_MASK;
  }

  get timestampType(): TimestampType {
    return (this.attributes & TIMESTAMP_TYPE_BIT) === 0 ? 'CreateTime' : 'LogAppendTime';
  }

  get isTransactional(): boolean {
    return this.magic >= 2 && (this.attributes & TRANSACTIONAL_BIT) !== 0;
  }

  get isControl(): boolean {
    return this.magic >= 2 && (this.attributes & CONTROL_BIT) !== 0;
  }

  /**
   * When compaction may remove the batch's tombstones and markers; undefined before compaction has
   * set it.
   */
  get deleteHorizonMs(): number | undefined {
    const hasDeleteHorizon = this.magic >= 2 && (this.attributes & DELETE_HORIZON_BIT) !== 0;
    return hasDeleteHorizon
      ? readInt64(this.buffer, this.position + BASE_TIMESTAMP_POSITION)
      : undefined;
  }

  get lastOffsetDelta(): number {
    return this.magic < 2 ? 0 : this.buffer.readInt32BE(this.position + LAST_OFFSET_DELTA_POSITION);
  }

  /** The timestamps of the records are relative to this timestamp. */
  get baseTimestamp(): number {
    return this.magic < 2
      ? this.maxTimestamp
      : readInt64(this.buffer, this.position + BASE_TIMESTAMP_POSITION);
  }

  get maxTimestamp(): number {
    if (this.magic === 0) return NO_TIMESTAMP;
    const fieldPosition = this.magic === 1 ? LEGACY_TIMESTAMP_POSITION : MAX_TIMESTAMP_POSITION;
    return readInt64(this.buffer, this.position + fieldPosition);
  }

  get producerId(): number {
    return this.magic < 2
      ? NO_PRODUCER_ID
      : readInt64(this.buffer, this.position + PRODUCER_ID_POSITION);
  }

  get producerEpoch(): number {
    return this.magic < 2
      ? NO_PRODUCER_EPOCH
      : this.buffer.readInt16BE(this.position + PRODUCER_EPOCH_POSITION);
  }

  get baseSequence(): number {
    return this.magic < 2
      ? NO_SEQUENCE
      : this.buffer.readInt32BE(this.position + BASE_SEQUENCE_POSITION);
  }

  get lastSequence(): number {
    const baseSequence = this.baseSequence;
    return baseSequence === NO_SEQUENCE
      ? NO_SEQUENCE
      : incrementSequence(baseSequence, this.lastOffsetDelta);
  }

  /** Number of records. Always 1 for magic 0 and 1, even for a compressed message set. */
  get count(): number {
    return this.magic < 2 ? 1 : this.buffer.readInt32BE(this.position + RECORD_COUNT_POSITION);
  }

  computeCrc(): number {
    const end = this.position + this.sizeInBytes;
    if (this.magic >= 2) return crc32c(this.buffer, this.position + ATTRIBUTES_POSITION, end);
    return loadNodeZlib().crc32(this.buffer.subarray(this.position + MAGIC_POSITION, end)) >>> 0;
  }

  /** Whether the size covers the header and the checksum is right. */
  get isValid(): boolean {
    const hasCompleteHeader = this.magic < 2 || this.sizeInBytes >= BATCH_HEADER_BYTES;
    return hasCompleteHeader && this.crc === this.computeCrc();
  }

  setBaseOffset(offset: number): void {
    writeInt64(this.buffer, offset, this.position + BASE_OFFSET_POSITION);
  }

  /** Only for magic 2. */
  setPartitionLeaderEpoch(epoch: number): void {
    this.buffer.writeInt32BE(epoch, this.position + PARTITION_LEADER_EPOCH_POSITION);
  }

  /**
   * Sets the timestamp type and the greatest timestamp, and recomputes the checksum if either
   * changes. Only for magic 2.
   */
  setMaxTimestamp(type: TimestampType, timestamp: number): void {
    if (this.timestampType === type && this.maxTimestamp === timestamp) return;

    const attributes =
      type === 'LogAppendTime'
        ? this.attributes | TIMESTAMP_TYPE_BIT
        : this.attributes & ~TIMESTAMP_TYPE_BIT;

    this.buffer.writeUInt16BE(attributes & 0x7f, this.position + ATTRIBUTES_POSITION);
    writeInt64(this.buffer, timestamp, this.position + MAX_TIMESTAMP_POSITION);
    this.buffer.writeUInt32BE(this.computeCrc(), this.position + CRC_POSITION);
  }
}

/**
 * The size of the batch at `position`; undefined if the bytes end before the batch does. Throws
 * DecodeError for an invalid length or magic.
 */
export function readCompleteBatchSize(
  bytes: Buffer,
  position: number,
  end = bytes.length,
): number | undefined {
  if (end - position < LOG_OVERHEAD) return undefined;
  const length = bytes.readInt32BE(position + LENGTH_POSITION);
  if (length < MIN_BATCH_LENGTH) {
    throw new DecodeError(
      `Record size ${length} is less than the minimum record overhead (${MIN_BATCH_LENGTH})`,
      position,
    );
  }

  if (end - position < HEADER_SIZE_UP_TO_MAGIC) return undefined;
  const magic = bytes.readInt8(position + MAGIC_POSITION);
  if (magic < 0 || magic > 2) {
    throw new DecodeError(`Invalid magic found in record: ${magic}`, position);
  }

  const size = LOG_OVERHEAD + length;
  return size <= end - position ? size : undefined;
}

/** Compares the length field of the batch at `position` with the bytes that follow that field. */
export const describeBatchLength = (bytes: Buffer, position = 0): string =>
  `The batch states the length ${bytes.readInt32BE(position + LENGTH_POSITION)}, but ${bytes.length - position - LOG_OVERHEAD} bytes follow that field`;

/** Says what is wrong with a batch for which `isValid` is false. */
export function describeWrongChecksum(batch: RecordBatch): string {
  const { buffer, position, sizeInBytes, crc, magic } = batch;
  if (magic >= 2 && sizeInBytes < BATCH_HEADER_BYTES) return describeBatchLength(buffer, position);

  const comparison = `states the checksum ${crc}, but its ${magic < 2 ? 'CRC-32' : 'CRC-32C'} is ${batch.computeCrc()}`;
  if (magic < 2) return `The message ${comparison}`;

  const end = position + sizeInBytes;
  if (crc === loadNodeZlib().crc32(buffer.subarray(position + ATTRIBUTES_POSITION, end))) {
    return `The batch ${comparison}. It states its CRC-32, which has another polynomial`;
  }
  if (crc === crc32c(buffer, position + ATTRIBUTES_POSITION, buffer.length)) {
    return describeBatchLength(buffer, position);
  }
  return `The batch ${comparison}, from the attributes to the end`;
}

/** For magic 0 and 1, the header includes the lengths of the key and the value. */
function getHeaderBytes(magic: number): number {
  if (magic === 2) return BATCH_HEADER_BYTES;
  return magic === 1 ? 34 : 26;
}

/** Throws DecodeError if a batch is truncated, invalid or smaller than its header. */
export function parseBatches(bytes: Buffer): RecordBatch[] {
  const batches: RecordBatch[] = [];
  let position = 0;

  while (position < bytes.length) {
    const size = readCompleteBatchSize(bytes, position);
    if (size === undefined) {
      throw new DecodeError(`torn record batch, ${bytes.length - position} bytes left`, position);
    }

    const batch = new RecordBatch(bytes, position);
    const headerBytes = getHeaderBytes(batch.magic);
    if (size < headerBytes) {
      throw new DecodeError(
        `record batch of ${size} bytes, less than its header of ${headerBytes}`,
        position,
      );
    }

    // Usually there is one batch, and a literal takes less memory than an array that `push` grows.
    if (size === bytes.length) return [batch];
    batches.push(batch);
    position += size;
  }

  return batches;
}

/**
 * Drops an incomplete last batch, which a Fetch response has if the broker cut it at a size limit.
 * Throws DecodeError for an invalid length or magic.
 */
export function trimIncompleteBatch(bytes: Buffer): Buffer {
  let end = 0;
  let size = readCompleteBatchSize(bytes, end);
  while (size !== undefined) {
    end += size;
    size = readCompleteBatchSize(bytes, end);
  }

  return bytes.subarray(0, end);
}
