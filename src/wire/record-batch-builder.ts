/**
 * Writes record batches of magic 2: the broker's own records (metadata, group and transaction
 * state, markers), recompressed batches, and batches for tests.
 *
 * Invariants: offsets in a batch are contiguous from its base offset; timestamps are relative to
 * the timestamp of the first record; the checksum is valid. Uncompressed output is byte for byte
 * the same as the output of Kafka's producer.
 *
 * Source: protocol guide, "Record Batch".
 */
import { type CompressionCodec, compress } from './compression/codec.ts';
import { crc32c } from './crc32c.ts';
import { writeInt64 } from './int64.ts';
import * as layout from './record-batch.ts';
import type { RecordHeader } from './record.ts';
import { Writer } from './writer.ts';

export interface RecordDraft {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  /** Milliseconds since 1970; -1 for none. */
  readonly timestamp: number;
  readonly headers?: readonly RecordHeader[];
}

export interface BatchDraft {
  readonly baseOffset: number;
  readonly partitionLeaderEpoch: number;
  readonly records: readonly RecordDraft[];
  readonly codec?: CompressionCodec;
  /** Compression level; default: the codec's own default. */
  readonly level?: number;
  readonly producerId?: number;
  readonly producerEpoch?: number;
  readonly baseSequence?: number;
  readonly transactional?: boolean;
  readonly control?: boolean;
  readonly timestampType?: layout.TimestampType;
  /** With LogAppendTime: the timestamp of all records. */
  readonly maxTimestamp?: number;
}

type CallerHeaderFields = Omit<BatchDraft, 'records' | 'level' | 'maxTimestamp'>;

/** The fields of a header that follow from the records. */
interface DerivedHeaderFields {
  readonly lastOffsetDelta: number;
  readonly count: number;
  /** A bigint when a number would round it. */
  readonly baseTimestamp: number | bigint;
  readonly maxTimestamp: number | bigint;
  /**
   * Whether `baseTimestamp` is the delete horizon of the batch's tombstones and markers (KIP-534).
   */
  readonly hasDeleteHorizon?: boolean;
}

export interface BatchHeader extends CallerHeaderFields, DerivedHeaderFields {}

/**
 * Builds one batch. Throws an Error if there are no records, because only compaction leaves empty
 * batches.
 */
export function buildBatch(draft: BatchDraft): Buffer {
  const { records } = draft;
  const firstRecord = records[0];
  if (firstRecord === undefined) {
    throw new Error(`a batch at offset ${draft.baseOffset} needs at least one record`);
  }

  let maxTimestamp = firstRecord.timestamp;
  for (const record of records) {
    if (record.timestamp > maxTimestamp) maxTimestamp = record.timestamp;
  }

  const writer = new Writer();
  let offsetDelta = 0;
  for (const record of records) {
    encodeRecord(writer, record, offsetDelta, record.timestamp - firstRecord.timestamp);
    offsetDelta++;
  }

  const recordSection = compress(draft.codec ?? 0, writer.concat(), draft.level);
  return prependHeader(recordSection, draft, {
    lastOffsetDelta: records.length - 1,
    count: records.length,
    baseTimestamp: firstRecord.timestamp,
    maxTimestamp: draft.maxTimestamp ?? maxTimestamp,
  });
}

/** Adds a header to an encoded record section. */
export function assembleBatch(records: Buffer, header: BatchHeader): Buffer {
  return prependHeader(records, header, header);
}

/**
 * Builds a batch from a record section and its header fields. The fields come in two objects, since
 * merging them would cost more than writing a small batch.
 */
function prependHeader(
  records: Buffer,
  header: CallerHeaderFields,
  derivedFields: DerivedHeaderFields,
): Buffer {
  const batch = Buffer.allocUnsafe(layout.BATCH_HEADER_BYTES + records.length);
  writeInt64(batch, header.baseOffset, layout.BASE_OFFSET_POSITION);
  batch.writeInt32BE(batch.length - layout.LOG_OVERHEAD, layout.LENGTH_POSITION);
  batch.writeInt32BE(header.partitionLeaderEpoch, layout.PARTITION_LEADER_EPOCH_POSITION);
  batch.writeInt8(2, layout.MAGIC_POSITION);
  batch.writeUInt16BE(encodeAttributes(header, derivedFields), layout.ATTRIBUTES_POSITION);

  batch.writeInt32BE(derivedFields.lastOffsetDelta, layout.LAST_OFFSET_DELTA_POSITION);
  writeTimestamp(batch, derivedFields.baseTimestamp, layout.BASE_TIMESTAMP_POSITION);
  writeTimestamp(batch, derivedFields.maxTimestamp, layout.MAX_TIMESTAMP_POSITION);

  writeInt64(batch, header.producerId ?? layout.NO_PRODUCER_ID, layout.PRODUCER_ID_POSITION);
  batch.writeInt16BE(
    header.producerEpoch ?? layout.NO_PRODUCER_EPOCH,
    layout.PRODUCER_EPOCH_POSITION,
  );
  batch.writeInt32BE(header.baseSequence ?? layout.NO_SEQUENCE, layout.BASE_SEQUENCE_POSITION);

  batch.writeInt32BE(derivedFields.count, layout.RECORD_COUNT_POSITION);
  records.copy(batch, layout.BATCH_HEADER_BYTES);
  batch.writeUInt32BE(crc32c(batch, layout.ATTRIBUTES_POSITION), layout.CRC_POSITION);
  return batch;
}

function writeTimestamp(batch: Buffer, timestamp: number | bigint, position: number): void {
  if (typeof timestamp === 'bigint') batch.writeBigInt64BE(timestamp, position);
  else writeInt64(batch, timestamp, position);
}

function encodeAttributes(header: CallerHeaderFields, derivedFields: DerivedHeaderFields): number {
  return (
    (header.codec ?? 0) |
    (header.timestampType === 'LogAppendTime' ? layout.TIMESTAMP_TYPE_BIT : 0) |
    (header.transactional ? layout.TRANSACTIONAL_BIT : 0) |
    (header.control ? layout.CONTROL_BIT : 0) |
    (derivedFields.hasDeleteHorizon ? layout.DELETE_HORIZON_BIT : 0)
  );
}

function sizeOfVarint(value: number): number {
  const zigzag = ((value << 1) ^ (value >> 31)) >>> 0;
  if (zigzag < 0x80) return 1;
  if (zigzag < 0x4000) return 2;
  if (zigzag < 0x20_0000) return 3;
  if (zigzag < 0x1000_0000) return 4;
  return 5;
}

function sizeOfVarlong(value: number | bigint): number {
  if (typeof value === 'bigint') {
    const zigzag = BigInt.asUintN(64, (value << 1n) ^ (value >> 63n));
    let bytes = 1;
    for (let remainingValue = zigzag >> 7n; remainingValue > 0n; remainingValue >>= 7n) bytes++;
    return bytes;
  }

  let remainingValue = value < 0 ? -value - 1 : value;
  let bytes = 1;
  while (remainingValue >= 64) {
    remainingValue = Math.floor(remainingValue / 128);
    bytes++;
  }
  return bytes;
}

function sizeOfBytesField(value: Buffer | null): number {
  return value === null ? 1 : sizeOfVarint(value.length) + value.length;
}

function sizeOfRecordBody(
  record: RecordDraft,
  offsetDelta: number,
  timestampDelta: number | bigint,
): number {
  const headers = record.headers ?? [];
  let size =
    1 +
    sizeOfVarlong(timestampDelta) +
    sizeOfVarint(offsetDelta) +
    sizeOfBytesField(record.key) +
    sizeOfBytesField(record.value);

  size += sizeOfVarint(headers.length);
  for (const { key, value } of headers) {
    const keyBytes = Buffer.byteLength(key);
    size += sizeOfVarint(keyBytes) + keyBytes + sizeOfBytesField(value);
  }

  return size;
}

/** The size of a record in a batch without compression. */
export function sizeOfRecord(
  record: RecordDraft,
  offsetDelta: number,
  timestampDelta: number,
): number {
  const size = sizeOfRecordBody(record, offsetDelta, timestampDelta);
  return sizeOfVarint(size) + size;
}

function writeField(writer: Writer, value: Buffer | null): void {
  if (value === null) {
    writer.varint(-1);
    return;
  }

  writer.varint(value.length);
  writer.raw(value);
}

function writeTimestampDelta(writer: Writer, timestampDelta: number | bigint): void {
  const fitsVarint =
    typeof timestampDelta === 'number' &&
    timestampDelta >= -0x4000_0000 &&
    timestampDelta < 0x4000_0000;
  if (fitsVarint) {
    writer.varint(timestampDelta);
  } else {
    writer.varlong(BigInt(timestampDelta));
  }
}

/**
 * Copies the record at `position` of a record section, but with another timestamp delta. The record
 * must be valid.
 */
export function copyRecordWithTimestampDelta(
  writer: Writer,
  recordSection: Buffer,
  position: number,
  timestampDelta: number | bigint,
): void {
  const attributesPosition = findVarintEnd(recordSection, position);
  const offsetDeltaPosition = findVarintEnd(recordSection, attributesPosition + 1);
  const end = attributesPosition + readRecordSize(recordSection, position);

  writer.varint(1 + sizeOfVarlong(timestampDelta) + end - offsetDeltaPosition);
  writer.int8(0);
  writeTimestampDelta(writer, timestampDelta);
  writer.raw(recordSection.subarray(offsetDeltaPosition, end));
}

function findVarintEnd(bytes: Buffer, position: number): number {
  let cursor = position;
  while ((bytes[cursor] as number) >= 0x80) cursor++;
  return cursor + 1;
}

function readRecordSize(bytes: Buffer, position: number): number {
  let zigzag = 0;
  for (let cursor = position, shift = 0; ; cursor++, shift += 7) {
    const byte = bytes[cursor] as number;
    zigzag |= (byte & 0x7f) << shift;
    if (byte < 0x80) return (zigzag >>> 1) ^ -(zigzag & 1);
  }
}

export function encodeRecord(
  writer: Writer,
  record: RecordDraft,
  offsetDelta: number,
  timestampDelta: number | bigint,
): void {
  writer.varint(sizeOfRecordBody(record, offsetDelta, timestampDelta));
  writer.int8(0);
  writeTimestampDelta(writer, timestampDelta);
  writer.varint(offsetDelta);

  writeField(writer, record.key);
  writeField(writer, record.value);

  const headers = record.headers ?? [];
  writer.varint(headers.length);
  for (const { key, value } of headers) {
    writeField(writer, Buffer.from(key));
    writeField(writer, value);
  }
}
