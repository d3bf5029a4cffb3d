/**
 * Records as objects, for replaying logs, for tools and for tests. Produce and Fetch do not use
 * them (see record-cursor.ts).
 *
 * Invariants: keys and values are views over the batch or its decompressed bytes. A list has all
 * records of its batch, or DecodeError is thrown.
 */
import { decompress } from './compression/codec.ts';
import { DecodeError } from './decode-error.ts';
import { decodeLegacyRecords } from './legacy-message-set.ts';
import { BATCH_HEADER_BYTES, type RecordBatch } from './record-batch.ts';
import { RecordCursor } from './record-cursor.ts';

export interface RecordHeader {
  readonly key: string;
  readonly value: Buffer | null;
}

export interface KafkaRecord {
  readonly offset: number;
  /** Milliseconds since 1970; -1 for none. */
  readonly timestamp: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly RecordHeader[];
}

export const DEFAULT_MAX_DECOMPRESSED_BYTES = 256 * 1024 * 1024;

/**
 * The record section of a batch of magic 2, decompressed if needed. Throws DecodeError when it is
 * larger than `maxBytes`.
 */
export function decompressRecordSection(batch: RecordBatch, maxBytes: number): Buffer {
  const bytes = batch.buffer.subarray(
    batch.position + BATCH_HEADER_BYTES,
    batch.position + batch.sizeInBytes,
  );
  return batch.codec === 0 ? bytes : decompress(batch.codec, bytes, maxBytes);
}

const NO_HEADERS: readonly RecordHeader[] = [];

/** All records of a batch of any magic. `maxBytes` limits its decompressed size. */
export function decodeBatchRecords(
  batch: RecordBatch,
  maxBytes = DEFAULT_MAX_DECOMPRESSED_BYTES,
): KafkaRecord[] {
  if (batch.magic < 2) return decodeLegacyRecords(batch, maxBytes);
  if (batch.count === 0) return [];
  return decodeRecordSection(batch, decompressRecordSection(batch, maxBytes));
}

/**
 * Yields the records of a batch of any magic, one at a time, because a small compressed batch may
 * have more records than fit into the heap. For magic 2, throws DecodeError only when it reaches a
 * damaged record. `recordSection` is the result of `decompressRecordSection`, if the caller has it.
 */
export function* iterateBatchRecords(
  batch: RecordBatch,
  recordSection?: Buffer,
): Generator<KafkaRecord> {
  if (batch.magic < 2 || batch.count === 0) return yield* decodeBatchRecords(batch);

  const recordBytes =
    recordSection ?? decompressRecordSection(batch, DEFAULT_MAX_DECOMPRESSED_BYTES);
  const readNextRecord = createRecordReader(batch, recordBytes);
  for (let record = readNextRecord(); record !== undefined; record = readNextRecord()) yield record;
}

/** The records of a batch of magic 2, from its decompressed record section. */
export function decodeRecordSection(batch: RecordBatch, recordSection: Buffer): KafkaRecord[] {
  const readNextRecord = createRecordReader(batch, recordSection);
  const records: KafkaRecord[] = [];
  for (let record = readNextRecord(); record !== undefined; record = readNextRecord()) {
    records.push(record);
  }
  return records;
}

/** Returns a function that reads the next record, and returns undefined after the last. */
function createRecordReader(
  batch: RecordBatch,
  recordSection: Buffer,
): () => KafkaRecord | undefined {
  const { count, baseOffset, baseTimestamp } = batch;
  if (count < 0) throw new DecodeError(`record count ${count}`, batch.position);

  const cursor = new RecordCursor();
  cursor.open(recordSection);
  const appendTime = batch.timestampType === 'LogAppendTime' ? batch.maxTimestamp : undefined;
  let remainingCount = count;

  return () => {
    if (remainingCount === 0) {
      if (cursor.isAtEnd) return undefined;
      throw new DecodeError(
        `bytes left after the ${count} records that the batch declares`,
        batch.position,
      );
    }

    remainingCount--;
    cursor.next();
    return {
      offset: baseOffset + cursor.offsetDelta,
      timestamp: appendTime ?? baseTimestamp + cursor.timestampDelta,
      key: cursor.key,
      value: cursor.value,
      headers: cursor.headerCount === 0 ? NO_HEADERS : cursor.readHeaders(),
    };
  };
}
