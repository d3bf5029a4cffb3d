/**
 * Reads the records that consumers can read in a partition: decompressed, and without control
 * records.
 */
import type { RecordBatch } from '../../wire/record-batch.ts';
import { iterateBatchRecords, type KafkaRecord } from '../../wire/record.ts';
import type { TimeSlicer } from '../../world/slices.ts';
import { measureContentBytes } from './response-memory.ts';

export type Isolation = 'read_committed' | 'read_uncommitted';

export interface RecordEntry {
  readonly partition: number;
  readonly record: KafkaRecord;
  readonly batch: RecordBatch;
  /**
   * Set if consumers with read_committed do not get the record, because its transaction is not
   * committed.
   */
  readonly transaction?: 'open' | 'aborted' | undefined;
}

/** A partition of the broker in this process, or of any cluster. */
export interface ReadablePartition {
  readonly index: number;
  readonly isLeader: boolean;
  readonly leaderId: number;
  /** -1 if the cluster does not tell it. */
  readonly leaderEpoch: number;
  /** The end of the log when the current leader was elected, if it is known. */
  readonly epochStartOffset?: number;
  readonly log: {
    readonly logStartOffset: number;
    readonly logEndOffset: number;
    readonly highWatermark: number;
    readonly lastStableOffset: number;
    /**
     * If present, used instead of `iterateBatchRecords`. It decodes a large batch without blocking
     * the event loop.
     */
    decodeRecords?(batch: RecordBatch): Iterable<KafkaRecord> | Promise<Iterable<KafkaRecord>>;
    offsetForTimestamp(timestamp: number): Promise<{ readonly offset: number } | undefined>;
  };
  /**
   * Yields the batches from the one that contains `fromOffset`. Throws a Refusal at a damaged
   * batch.
   */
  readBatches(fromOffset: number): AsyncIterable<RecordBatch>;
  /** The offset at which this leader epoch ends in the leader's log; -1 if it is unknown. */
  fetchEpochEndOffset(leaderEpoch: number): Promise<number>;
  /**
   * Returns a function that tells whether a batch belongs to an open or aborted transaction. That
   * function takes the batches that `readBatches` returns for these offsets.
   */
  createTransactionLookup(
    fromOffset: number,
    toOffset: number,
  ): (batch: RecordBatch) => RecordEntry['transaction'];
}

/** Returns the offset after the last record that consumers can read. */
export const getReadableEndOffset = ({ log }: ReadablePartition, isolation: Isolation): number =>
  isolation === 'read_committed' ? log.lastStableOffset : log.highWatermark;

/** Yields the records from `from` up to but not including `to`. Lets other work run in between. */
export async function* readRecords(
  partition: ReadablePartition,
  range: { readonly from: number; readonly to: number },
  isolation: Isolation,
  timeSlicer: TimeSlicer,
): AsyncGenerator<RecordEntry> {
  const { log, index } = partition;
  const fromOffset = Math.max(range.from, log.logStartOffset);
  const toOffset = Math.min(range.to, getReadableEndOffset(partition, isolation));
  if (fromOffset >= toOffset) return;

  const getTransactionState = partition.createTransactionLookup(fromOffset, toOffset);
  for await (const batch of partition.readBatches(fromOffset)) {
    if (batch.baseOffset >= toOffset) return;
    const transaction = getTransactionState(batch);
    if (batch.isControl || (transaction !== undefined && isolation === 'read_committed')) continue;

    const records = log.decodeRecords?.(batch) ?? iterateBatchRecords(batch);
    for (const record of records instanceof Promise ? await records : records) {
      if (record.offset >= fromOffset && record.offset < toOffset) {
        yield { partition: index, record, batch, transaction };
      }
      if (timeSlicer.shouldYield()) await timeSlicer.yieldToEventLoop();
    }

    // Stop before reading the next batch, which is not needed and may be damaged.
    if (batch.lastOffset + 1 >= toOffset) return;
  }
}

interface NewestRecordsOptions {
  readonly to: number;
  readonly limit: number;
  /** Leaves out older records once the newer ones have this number of bytes. Default: no limit. */
  readonly maxBytes?: number;
}

/**
 * Returns the last `limit` records before `to`, in order, as `mapRecord` returns them. Reads only
 * the end of the log.
 */
export async function readNewestRecords<T>(
  partition: ReadablePartition,
  { to: toOffset, limit, maxBytes = Number.POSITIVE_INFINITY }: NewestRecordsOptions,
  isolation: Isolation,
  timeSlicer: TimeSlicer,
  mapRecord: (entry: RecordEntry) => T | Promise<T>,
): Promise<readonly T[]> {
  const logStartOffset = partition.log.logStartOffset;
  let windowEndOffset = Math.min(toOffset, getReadableEndOffset(partition, isolation));
  let results: T[] = [];
  let retainedBytes = 0;

  // Read growing windows backward until there are enough records. One window may have too few,
  // because control records, aborted records and compaction leave gaps.
  let windowSize = limit;
  while (results.length < limit && retainedBytes < maxBytes && windowEndOffset > logStartOffset) {
    const windowStartOffset = Math.max(logStartOffset, windowEndOffset - windowSize);
    const windowEntries: ({ readonly mappedRecord: T; readonly bytes: number } | undefined)[] = [];
    let oldestIndex = 0;

    const range = { from: windowStartOffset, to: windowEndOffset };
    for await (const recordEntry of readRecords(partition, range, isolation, timeSlicer)) {
      const mappedRecord = mapRecord(recordEntry);
      const entry = {
        mappedRecord: mappedRecord instanceof Promise ? await mappedRecord : mappedRecord,
        bytes: measureContentBytes(recordEntry.record),
      };
      windowEntries.push(entry);
      retainedBytes += entry.bytes;

      // Old entries are dropped during the read, or a window of large records would fill the
      // memory.
      let oldestEntry = windowEntries[oldestIndex];
      while (oldestEntry !== undefined && retainedBytes - oldestEntry.bytes >= maxBytes) {
        retainedBytes -= oldestEntry.bytes;
        windowEntries[oldestIndex] = undefined;
        oldestIndex++;
        oldestEntry = windowEntries[oldestIndex];
      }
    }

    const windowResults = windowEntries.flatMap((entry) =>
      entry === undefined ? [] : [entry.mappedRecord],
    );
    results = [...windowResults, ...results];
    windowEndOffset = windowStartOffset;
    windowSize *= 4;
  }

  return results.slice(-limit);
}

/**
 * Raises each record's `timeMs` to at least that of its predecessor, so that sorting by time keeps
 * the order of the partition.
 */
export function makeTimestampsMonotonic(records: readonly { timeMs: number }[]): void {
  let latestMs = Number.NEGATIVE_INFINITY;
  for (const record of records) {
    latestMs = Math.max(latestMs, record.timeMs);
    record.timeMs = latestMs;
  }
}
