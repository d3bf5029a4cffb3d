/**
 * Removes records from a batch.
 *
 * Invariants: a batch keeps its base offset, last offset, producer, sequences, leader epoch,
 * timestamp type and codec, and the remaining records keep their offsets and timestamps. A batch
 * that loses no record does not change at all, unless it gets a delete horizon. The delete horizon
 * replaces the base timestamp, so the timestamps of the records are encoded again, relative to it.
 * Message sets of magic 0 and 1 become batches of magic 2. Source: Apache Kafka's
 * MemoryRecords.filterTo; KIP-534.
 */
import { type CompressionCodec, compress } from '../../wire/compression/codec.ts';
import {
  readExactBaseTimestamp,
  computeExactTimestampDelta,
  readExactMaxTimestamp,
  readExactTimestamps,
  findMaxTimestamp,
} from '../../wire/exact-timestamps.ts';
import { readExactLegacyTimestamps } from '../../wire/legacy-message-set.ts';
import { NO_TIMESTAMP, type RecordBatch } from '../../wire/record-batch.ts';
import {
  assembleBatch,
  type BatchHeader,
  encodeRecord,
  copyRecordWithTimestampDelta,
} from '../../wire/record-batch-builder.ts';
import { decompressRecordSection, decodeBatchRecords } from '../../wire/record.ts';
import { RecordCursor } from '../../wire/record-cursor.ts';
import { Writer } from '../../wire/writer.ts';

export interface BatchFilter {
  /** What happens to a batch that loses all its records. */
  readonly emptyBatchRetention: 'dropped' | 'kept';
  /**
   * True for a transaction marker whose transaction has no batches left. It gets a delete horizon,
   * as tombstones do.
   */
  readonly needsDeleteHorizon: boolean;
  /**
   * The delete horizon for tombstones and markers that have none yet; undefined if they are kept
   * forever.
   */
  readonly deleteHorizonMs: number | undefined;
  /** Largest valid record, in bytes. */
  readonly maxRecordBytes: number;
  /**
   * Whether to keep the record. Its key is `bytes[keyStart, keyEnd)`, or null if `keyEnd` is less
   * than `keyStart`.
   */
  shouldRetainRecord(
    offset: number,
    bytes: Buffer,
    keyStart: number,
    keyEnd: number,
    hasValue: boolean,
  ): boolean;
}

/** Largest decompressed size of a batch, because a buffer cannot be larger. */
export const MAX_DECOMPRESSED_BATCH_BYTES = 0x7fff_ffff;

/**
 * Returns the batch with the retained records, or undefined if it is dropped. Throws DecodeError.
 */
export function filterBatch(batch: RecordBatch, filter: BatchFilter): Buffer | undefined {
  if (batch.magic < 2) return convertLegacyBatch(batch, filter);

  const recordBytes =
    batch.count === 0
      ? Buffer.alloc(0)
      : decompressRecordSection(batch, MAX_DECOMPRESSED_BATCH_BYTES);
  const { positionDeltaPairs, hasTombstone } = findRetainedRecords(batch, recordBytes, filter);
  const count = positionDeltaPairs.length / 2;
  if (count === 0) {
    return filter.emptyBatchRetention === 'kept' ? buildEmptyBatch(batch) : undefined;
  }

  // The horizon is set only once. If each compaction moved it, tombstones might never expire.
  const shouldSetDeleteHorizon =
    (hasTombstone || filter.needsDeleteHorizon) && batch.deleteHorizonMs === undefined;
  const deleteHorizonMs = shouldSetDeleteHorizon ? filter.deleteHorizonMs : batch.deleteHorizonMs;

  if (count === batch.count && deleteHorizonMs === batch.deleteHorizonMs) return batch.bytes;
  return rebuildBatch(batch, recordBytes, positionDeltaPairs, deleteHorizonMs);
}

/** `positionDeltaPairs`: position and timestamp delta of each retained record, alternating. */
function findRetainedRecords(
  batch: RecordBatch,
  recordBytes: Buffer,
  filter: BatchFilter,
): { positionDeltaPairs: number[]; hasTombstone: boolean } {
  const { count, baseOffset } = batch;
  const cursor = new RecordCursor();
  cursor.open(recordBytes, 0, recordBytes.length, 'enforceDeclaredSize', filter.maxRecordBytes);

  const positionDeltaPairs: number[] = [];
  let hasTombstone = false;
  for (let i = 0; i < count; i++) {
    cursor.next();
    const hasValue = cursor.valueLength >= 0;
    const { keyPosition } = cursor;
    const offset = baseOffset + cursor.offsetDelta;
    const keyEnd = keyPosition + cursor.keyLength;
    if (!filter.shouldRetainRecord(offset, recordBytes, keyPosition, keyEnd, hasValue)) continue;

    positionDeltaPairs.push(cursor.position, cursor.timestampDelta);
    if (!hasValue) hasTombstone = true;
  }

  return { positionDeltaPairs, hasTombstone };
}

/** Returns the header fields that compaction does not change. */
const copyUnchangedHeaderFields = (
  batch: RecordBatch,
): Omit<BatchHeader, 'count' | 'baseTimestamp' | 'maxTimestamp'> => ({
  baseOffset: batch.baseOffset,
  lastOffsetDelta: batch.lastOffsetDelta,
  partitionLeaderEpoch: batch.partitionLeaderEpoch,
  producerId: batch.producerId,
  producerEpoch: batch.producerEpoch,
  baseSequence: batch.baseSequence,
  transactional: batch.isTransactional,
  control: batch.isControl,
  timestampType: batch.timestampType,
});

const buildEmptyBatch = (batch: RecordBatch): Buffer =>
  assembleBatch(Buffer.alloc(0), {
    ...copyUnchangedHeaderFields(batch),
    count: 0,
    baseTimestamp: NO_TIMESTAMP,
    maxTimestamp: isSafeTimestamp(batch.maxTimestamp)
      ? batch.maxTimestamp
      : readExactMaxTimestamp(batch),
  });

const isSafeTimestamp = (timestamp: number): boolean => Number.isSafeInteger(timestamp);

const assembleFilteredBatch = (
  batch: RecordBatch,
  records: Writer,
  deleteHorizonMs: number | undefined,
  header: Pick<BatchHeader, 'count' | 'baseTimestamp' | 'maxTimestamp'>,
): Buffer => {
  const codec = batch.codec as CompressionCodec;
  const compressedRecords = compress(codec, records.concat());
  return assembleBatch(compressedRecords, {
    ...copyUnchangedHeaderFields(batch),
    ...header,
    codec,
    hasDeleteHorizon: deleteHorizonMs !== undefined,
  });
};

function rebuildBatch(
  batch: RecordBatch,
  recordBytes: Buffer,
  positionDeltaPairs: readonly number[],
  deleteHorizonMs: number | undefined,
): Buffer {
  const appendTime = batch.timestampType === 'LogAppendTime' ? batch.maxTimestamp : undefined;
  const oldBaseTimestamp = batch.baseTimestamp;
  const baseTimestamp =
    deleteHorizonMs ?? appendTime ?? oldBaseTimestamp + (positionDeltaPairs[1] ?? 0);

  let maxTimestamp = NO_TIMESTAMP;
  const writer = new Writer(recordBytes.length + 64);
  for (let i = 0; i < positionDeltaPairs.length; i += 2) {
    const timestampDelta = positionDeltaPairs[i + 1] as number;
    const timestamp = appendTime ?? oldBaseTimestamp + timestampDelta;
    const areTimestampsSafe =
      isSafeTimestamp(timestampDelta) &&
      isSafeTimestamp(timestamp) &&
      isSafeTimestamp(oldBaseTimestamp);
    if (!areTimestampsSafe) {
      return rebuildBatchWithBigIntTimestamps(
        batch,
        recordBytes,
        positionDeltaPairs,
        deleteHorizonMs,
      );
    }

    checkTimestamp(batch, timestamp);
    if (timestamp > maxTimestamp) maxTimestamp = timestamp;
    const position = positionDeltaPairs[i] as number;
    copyRecordWithTimestampDelta(writer, recordBytes, position, timestamp - baseTimestamp);
  }

  return assembleFilteredBatch(batch, writer, deleteHorizonMs, {
    count: positionDeltaPairs.length / 2,
    baseTimestamp,
    maxTimestamp: appendTime ?? maxTimestamp,
  });
}

/** Like `rebuildBatch`, but for timestamps that a number cannot represent exactly. */
function rebuildBatchWithBigIntTimestamps(
  batch: RecordBatch,
  recordBytes: Buffer,
  positionDeltaPairs: readonly number[],
  deleteHorizonMs: number | undefined,
): Buffer {
  const positions = positionDeltaPairs.filter((_value, index) => index % 2 === 0);
  const timestamps = readExactTimestamps(batch, recordBytes, positions);
  for (const timestamp of timestamps) checkTimestamp(batch, timestamp);

  const exactDeleteHorizon =
    batch.deleteHorizonMs === undefined ? deleteHorizonMs : readExactBaseTimestamp(batch);
  const baseTimestamp = BigInt(exactDeleteHorizon ?? timestamps[0] ?? -1n);

  const writer = new Writer(recordBytes.length + 64);
  for (const [index, position] of positions.entries()) {
    const timestampDelta = computeExactTimestampDelta(timestamps[index] ?? -1n, baseTimestamp);
    copyRecordWithTimestampDelta(writer, recordBytes, position, timestampDelta);
  }

  const maxTimestamp =
    batch.timestampType === 'LogAppendTime'
      ? readExactMaxTimestamp(batch)
      : findMaxTimestamp(timestamps);
  return assembleFilteredBatch(batch, writer, deleteHorizonMs, {
    count: positions.length,
    baseTimestamp,
    maxTimestamp,
  });
}

/**
 * Throws an Error for a negative timestamp other than -1 (none). Apache Kafka refuses to rewrite
 * such records, too.
 */
function checkTimestamp(batch: RecordBatch, timestamp: number | bigint): void {
  if (timestamp >= NO_TIMESTAMP) return;
  throw new Error(
    `the batch at offset ${batch.baseOffset} has a record with timestamp ${timestamp}, which cannot be rewritten`,
  );
}

/**
 * Converts a message set of magic 0 or 1 to a batch of magic 2; records keep their offsets and
 * timestamps.
 */
function convertLegacyBatch(batch: RecordBatch, filter: BatchFilter): Buffer | undefined {
  const allRecords = decodeBatchRecords(batch, MAX_DECOMPRESSED_BATCH_BYTES);
  const hasSafeTimestamps = allRecords.every(({ timestamp }) => isSafeTimestamp(timestamp));
  const timestamps = hasSafeTimestamps
    ? allRecords.map(({ timestamp }) => BigInt(timestamp))
    : readExactLegacyTimestamps(batch, MAX_DECOMPRESSED_BATCH_BYTES);

  const records = allRecords.flatMap((record, index) => {
    const { offset, key, value } = record;
    const isRetained = filter.shouldRetainRecord(
      offset,
      key ?? batch.buffer,
      0,
      key?.length ?? -1,
      value !== null,
    );
    return isRetained ? [{ ...record, exactTimestamp: timestamps[index] ?? -1n }] : [];
  });

  const firstRecord = records[0];
  const lastRecord = records.at(-1);
  if (firstRecord === undefined || lastRecord === undefined) return undefined;
  for (const { exactTimestamp } of records) checkTimestamp(batch, exactTimestamp);

  const codec = batch.codec as CompressionCodec;
  const isAppendTime = batch.magic === 1 && batch.timestampType === 'LogAppendTime';
  const hasTombstone = records.some(({ value }) => value === null);
  const deleteHorizonMs = hasTombstone ? filter.deleteHorizonMs : undefined;
  const baseTimestamp =
    deleteHorizonMs === undefined ? firstRecord.exactTimestamp : BigInt(deleteHorizonMs);

  const writer = new Writer();
  for (const record of records) {
    const offsetDelta = record.offset - firstRecord.offset;
    const timestampDelta = computeExactTimestampDelta(record.exactTimestamp, baseTimestamp);
    encodeRecord(writer, record, offsetDelta, timestampDelta);
  }

  return assembleBatch(compress(codec, writer.concat()), {
    baseOffset: firstRecord.offset,
    lastOffsetDelta: lastRecord.offset - firstRecord.offset,
    partitionLeaderEpoch: batch.partitionLeaderEpoch,
    timestampType: isAppendTime ? 'LogAppendTime' : 'CreateTime',
    codec,
    count: records.length,
    baseTimestamp,
    // With LogAppendTime, all records have the timestamp of the message set, so their maximum is
    // right for both timestamp types.
    maxTimestamp: findMaxTimestamp(records.map(({ exactTimestamp }) => exactTimestamp)),
    hasDeleteHorizon: deleteHorizonMs !== undefined,
  });
}
