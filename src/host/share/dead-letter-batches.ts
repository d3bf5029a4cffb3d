/** Builds the batches for a dead-letter queue, and yields to other requests at intervals. */
import type { RecordStateChange } from '../../partition/share/record-state.ts';
import type { DeadLetterSource } from '../../partition/share/share-partition.ts';
import { buildBatch, encodeRecord, type RecordDraft } from '../../wire/record-batch-builder.ts';
import { BATCH_HEADER_BYTES } from '../../wire/record-batch.ts';
import { Writer } from '../../wire/writer.ts';
import type { Clock } from '../../world/clock.ts';
import { ClockTimeSlicer } from '../../world/slices.ts';
import { OriginalRecordReader } from './original-records.ts';

interface DeadLetterBatchOptions {
  readonly clock: Clock;
  /** max.message.bytes of the queue. A larger dead letter gets nothing of the original record. */
  readonly maxBytes: number;
  readonly shouldCopyRecords: boolean;
  /** Called if an original record cannot be read. It may throw to end the work. */
  onMissingOriginal(): void;
}

interface DeadLetterBatch {
  readonly bytes: Buffer;
  /** How many entries of `changes` have all their dead letters in this batch or in earlier ones. */
  readonly completedChangeCount: number;
}

/**
 * Batches are kept small, because encoding one, and compressing it in the log, blocks the event
 * loop.
 */
const TARGET_BATCH_BYTES = 32 * 1024;

export async function* buildDeadLetterBatches(
  source: DeadLetterSource,
  changes: readonly RecordStateChange[],
  options: DeadLetterBatchOptions,
): AsyncGenerator<DeadLetterBatch> {
  const { clock, maxBytes, shouldCopyRecords } = options;
  const timeSlicer = new ClockTimeSlicer(clock);
  const originals = new OriginalRecordReader(source.partition, timeSlicer);
  // Yield before any work. One request may reject records of many partitions, and their first time
  // slices would add up to one long block of the event loop.
  await timeSlicer.yieldToEventLoop();

  const timestamp = clock.now();
  const records: RecordDraft[] = [];
  let batchBytes = BATCH_HEADER_BYTES;

  const takeBatch = (completedChangeCount: number): DeadLetterBatch => {
    batchBytes = BATCH_HEADER_BYTES;
    const draft = { baseOffset: 0, partitionLeaderEpoch: -1, records: records.splice(0) };
    return { bytes: buildBatch(draft), completedChangeCount };
  };

  const buildRecord = async (change: RecordStateChange, offset: number): Promise<RecordDraft> => {
    const headers = buildHeaders(source, change, offset);
    const headersOnlyRecord = { key: null, value: null, timestamp, headers };
    if (!shouldCopyRecords) return headersOnlyRecord;

    const original = await originals.find(offset);
    if (original === undefined) options.onMissingOriginal();

    const { key = null, value = null, headers: originalHeaders = [] } = original ?? {};
    // A record that was sent back from a queue may still have the headers of its last dead letter.
    const copiedHeaders = originalHeaders.filter(
      (header) => !headers.some((ownHeader) => ownHeader.key === header.key),
    );
    const copy = { key, value, timestamp, headers: [...copiedHeaders, ...headers] };
    if (BATCH_HEADER_BYTES + measureRecordBytes(copy, 0) > maxBytes) return headersOnlyRecord;

    // Copy the bytes, because a view would keep its whole decompressed batch in memory.
    const copyBytes = (bytes: Buffer | null): Buffer | null => bytes && Buffer.from(bytes);
    return {
      key: copyBytes(key),
      value: copyBytes(value),
      timestamp,
      headers: copy.headers.map((header) => ({ key: header.key, value: copyBytes(header.value) })),
    };
  };

  for (const [changeIndex, change] of changes.entries()) {
    for (let offset = change.firstOffset; offset <= change.lastOffset; offset++) {
      if (timeSlicer.shouldYield()) await timeSlicer.yieldToEventLoop();

      const record = await buildRecord(change, offset);
      const recordBytes = measureRecordBytes(record, records.length);
      const isFull = batchBytes + recordBytes > Math.min(maxBytes, TARGET_BATCH_BYTES);
      if (isFull && records.length > 0) yield takeBatch(changeIndex);

      records.push(record);
      batchBytes += recordBytes;
    }
  }
  yield takeBatch(changes.length);
}

function measureRecordBytes(record: RecordDraft, offsetDelta: number): number {
  const writer = new Writer();
  encodeRecord(writer, record, offsetDelta, 0);
  return writer.size;
}

function buildHeaders(
  { groupId, partition }: DeadLetterSource,
  change: RecordStateChange,
  offset: number,
): readonly { key: string; value: Buffer }[] {
  const headerValues: readonly (readonly [string, string | number])[] = [
    ['topic', partition.topic],
    ['partition', partition.index],
    ['offset', offset],
    ['group', groupId],
    ['delivery.count', change.deliveryCount],
    ['message', change.cause ?? ''],
  ];
  return headerValues.map(([name, text]) => ({
    key: `__dlq.errors.${name}`,
    value: Buffer.from(String(text)),
  }));
}
