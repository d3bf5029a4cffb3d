/** Reads the records that consumers can read in a partition: decompressed, and without control records. */
import type { RecordBatch } from '../../wire/record-batch.ts';
import { iterateBatchRecords, type KafkaRecord } from '../../wire/record.ts';
import type { Pace } from '../../world/slices.ts';
import { contentBytesOf } from './answer-memory.ts';

export type Isolation = 'read_committed' | 'read_uncommitted';

export interface Found {
  readonly partition: number;
  readonly record: KafkaRecord;
  readonly batch: RecordBatch;
  /** Set if consumers with read_committed do not get the record, because its transaction is not committed. */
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
    readBatches(from: number): AsyncIterable<RecordBatch>;
    /** As `iterateBatchRecords`, without blocking the event loop for a large batch. */
    recordsOf?(batch: RecordBatch): Iterable<KafkaRecord> | Promise<Iterable<KafkaRecord>>;
    offsetForTimestamp(timestamp: number): Promise<{ readonly offset: number } | undefined>;
  };
  /** The offset at which this leader epoch ends in the leader's log; -1 if it is unknown. */
  endOfEpoch(leaderEpoch: number): Promise<number>;
  /** The returned function takes the batches that `log.batches` returns for these offsets. */
  transactionsIn(from: number, to: number): (batch: RecordBatch) => Found['transaction'];
}

/** Returns the offset after the last record that consumers can read. */
export const endOf = ({ log }: ReadablePartition, isolation: Isolation): number =>
  isolation === 'read_committed' ? log.lastStableOffset : log.highWatermark;

/** Yields the records from `from` up to but not including `to`. Lets other work run in between. */
export async function* recordsIn(
  partition: ReadablePartition,
  range: { readonly from: number; readonly to: number },
  isolation: Isolation,
  pace: Pace,
): AsyncGenerator<Found> {
  const { log, index } = partition;
  const from = Math.max(range.from, log.logStartOffset);
  const to = Math.min(range.to, endOf(partition, isolation));
  if (from >= to) return;
  const transactionOf = partition.transactionsIn(from, to);
  for await (const batch of log.readBatches(from)) {
    if (batch.baseOffset >= to) return;
    const transaction = transactionOf(batch);
    if (batch.isControl || (transaction !== undefined && isolation === 'read_committed')) continue;
    const records = log.recordsOf?.(batch) ?? iterateBatchRecords(batch);
    for (const record of records instanceof Promise ? await records : records) {
      if (record.offset >= from && record.offset < to) yield { partition: index, record, batch, transaction };
      if (pace.isDue()) await pace.rest();
    }
  }
}

interface Newest {
  readonly to: number;
  readonly limit: number;
  /** Leaves out older records once the newer ones have this number of bytes. Default: no limit. */
  readonly maxBytes?: number;
}

/** Returns the last `limit` records before `to`, in order, as `take` returns them. Reads only the end of the log. */
export async function newestIn<T>(
  partition: ReadablePartition,
  { to, limit, maxBytes = Number.POSITIVE_INFINITY }: Newest,
  isolation: Isolation,
  pace: Pace,
  take: (found: Found) => T | Promise<T>,
): Promise<readonly T[]> {
  const first = partition.log.logStartOffset;
  let end = Math.min(to, endOf(partition, isolation));
  let found: T[] = [];
  let bytes = 0;
  // Control records, aborted records and compaction leave gaps, so a range may have too few records.
  for (let span = limit; found.length < limit && bytes < maxBytes && end > first; span *= 4) {
    const start = Math.max(first, end - span);
    const earlier: ({ readonly taken: T; readonly bytes: number } | undefined)[] = [];
    let oldest = 0;
    for await (const one of recordsIn(partition, { from: start, to: end }, isolation, pace)) {
      const taken = take(one);
      const entry = { taken: taken instanceof Promise ? await taken : taken, bytes: contentBytesOf(one.record) };
      earlier.push(entry);
      bytes += entry.bytes;
      for (let dropped = earlier[oldest]; dropped !== undefined && bytes - dropped.bytes >= maxBytes; dropped = earlier[oldest]) {
        bytes -= dropped.bytes;
        earlier[oldest++] = undefined;
      }
    }
    found = [...earlier.flatMap((entry) => (entry === undefined ? [] : [entry.taken])), ...found];
    end = start;
  }
  return found.slice(-limit);
}

/** Prepares the records of one partition for sorting by time: none gets an earlier time than its predecessor. */
export function keepOffsetOrder(records: readonly { timeMs: number }[]): void {
  let latestMs = Number.NEGATIVE_INFINITY;
  for (const one of records) one.timeMs = latestMs = Math.max(latestMs, one.timeMs);
}
