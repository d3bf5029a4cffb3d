/**
 * Records as objects, for replaying logs, for tools and for tests. Produce and Fetch do not use them (see record-cursor.ts).
 *
 * Invariants: keys and values are views over the batch or its decompressed bytes. A list has all records of its batch, or
 * DecodeError is thrown.
 */
import { decompress } from './compression/codec.ts';
import { DecodeError } from './decode-error.ts';
import { legacyRecordsOf } from './legacy-message-set.ts';
import { RECORDS_AT, type RecordBatch } from './record-batch.ts';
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

export const DEFAULT_MAX_UNPACKED_BYTES = 256 * 1024 * 1024;

/** The record section of a batch of magic 2, decompressed if needed. Throws DecodeError when it is larger than `maxBytes`. */
export function recordBytesOf(batch: RecordBatch, maxBytes: number): Buffer {
  const bytes = batch.buffer.subarray(batch.position + RECORDS_AT, batch.position + batch.sizeInBytes);
  return batch.codec === 0 ? bytes : decompress(batch.codec, bytes, maxBytes);
}

const NO_HEADERS: readonly RecordHeader[] = [];

/** All records of a batch of any magic. `maxBytes` limits its decompressed size. */
export function recordsOf(batch: RecordBatch, maxBytes = DEFAULT_MAX_UNPACKED_BYTES): KafkaRecord[] {
  if (batch.magic < 2) return legacyRecordsOf(batch, maxBytes);
  return batch.count === 0 ? [] : recordsOfPlain(batch, recordBytesOf(batch, maxBytes));
}

/**
 * As `recordsOf`, but creates one record at a time: a small compressed batch may have more records than fit into the heap. Throws
 * DecodeError only when it reaches the damage. `section` is the result of `recordBytesOf`, if the caller has it.
 */
export function* eachRecordOf(batch: RecordBatch, section?: Buffer): Generator<KafkaRecord> {
  if (batch.magic < 2 || batch.count === 0) return yield* recordsOf(batch);
  const next = readerOf(batch, section ?? recordBytesOf(batch, DEFAULT_MAX_UNPACKED_BYTES));
  for (let record = next(); record !== undefined; record = next()) yield record;
}

/** The records of a batch of magic 2, from its decompressed record section. */
export function recordsOfPlain(batch: RecordBatch, section: Buffer): KafkaRecord[] {
  const next = readerOf(batch, section);
  const records: KafkaRecord[] = [];
  for (let record = next(); record !== undefined; record = next()) records.push(record);
  return records;
}

/** Returns a function that reads the next record, and returns undefined after the last. */
function readerOf(batch: RecordBatch, section: Buffer): () => KafkaRecord | undefined {
  const { count, baseOffset, baseTimestamp } = batch;
  if (count < 0) throw new DecodeError(`record count ${count}`, batch.position);
  const cursor = new RecordCursor();
  cursor.open(section);
  const appendTime = batch.timestampType === 'LogAppendTime' ? batch.maxTimestamp : undefined;
  let left = count;
  return () => {
    if (left === 0) {
      if (cursor.atEnd) return undefined;
      throw new DecodeError(`bytes left after the ${count} records that the batch declares`, batch.position);
    }
    left--;
    cursor.next();
    return {
      offset: baseOffset + cursor.offsetDelta,
      timestamp: appendTime ?? baseTimestamp + cursor.timestampDelta,
      key: cursor.key,
      value: cursor.value,
      headers: cursor.headerCount === 0 ? NO_HEADERS : cursor.headers(),
    };
  };
}
