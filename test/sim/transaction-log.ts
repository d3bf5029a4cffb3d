/**
 * Finds the transactions in the batches of a log. This code is independent of the broker's transaction state, so that it can
 * detect errors there.
 */
import { readRecord } from '../../src/host/transactions/transaction-records.ts';
import type { Log } from '../../src/log/log.ts';
import type { Transaction } from '../../src/machine/transaction/transaction.ts';
import { readControlRecordKind } from '../../src/wire/control-record.ts';
import { parseBatches, type RecordBatch } from '../../src/wire/record-batch.ts';
import { decodeBatchRecords } from '../../src/wire/record.ts';
import { demand } from './violation.ts';

export type Ending = 'Commit' | 'Abort';

/** The records of one transaction in a single partition. */
export interface Span {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly firstOffset: number;
  readonly records: { readonly offset: number; readonly value: string }[];
  /** The end of the transaction, or undefined while the transaction is open. */
  end?: { readonly ending: Ending; readonly offset: number; readonly producerEpoch: number };
}

/** Collects the transactions of a partition from its batches. */
export class Spans {
  /** All transactions, ordered by their first offset. */
  readonly all: Span[] = [];
  private readonly open = new Map<number, Span>();

  /** Adds a batch. If the batch is a marker that ends an open transaction, returns that transaction. */
  take(batch: RecordBatch, name: string, isCommitted = true): Span | undefined {
    if (!batch.isTransactional) return undefined;
    const { producerId, producerEpoch, baseOffset } = batch;
    const span = this.open.get(producerId);
    const where = `${name} at ${baseOffset}`;
    if (batch.isControl) {
      const ending = endingOf(batch);
      demand(producerEpoch >= (span?.producerEpoch ?? 0), () => `${where}: a marker of an older epoch than its transaction's`);
      if (span !== undefined) span.end = { ending, offset: baseOffset, producerEpoch };
      this.open.delete(producerId);
      return span;
    }
    // A former leader lacks the marker that its successor has got, and may still append.
    demand(
      !isCommitted || span === undefined || span.producerEpoch === producerEpoch,
      () => `${where}: epoch ${producerEpoch} writes into the transaction of epoch ${span?.producerEpoch}`,
    );
    const current = span ?? { producerId, producerEpoch, firstOffset: baseOffset, records: [] };
    if (span === undefined) this.all.push(current);
    this.open.set(producerId, current);
    for (const { offset, value } of decodeBatchRecords(batch))
      current.records.push({ offset, value: value?.toString('latin1') ?? '' });
    return undefined;
  }
}

/** Returns the values that `read_committed` consumers receive, in order. */
export function committedIn(spans: readonly Span[]): readonly string[] {
  const records = spans.filter(({ end }) => end?.ending === 'Commit').flatMap((span) => span.records);
  return records.toSorted((a, b) => a.offset - b.offset).map(({ value }) => value);
}

/** Reads the log files up to the offset `below` (exclusive), and returns the transactions in them. */
export function spansOf(log: Log, below: number): readonly Span[] {
  const spans = new Spans();
  for (const batch of batchesIn(log))
    if (batch.baseOffset < below) spans.take(batch, log.directory, batch.baseOffset < log.highWatermark);
  return spans.all;
}

/** Returns the transaction states in a batch of __transaction_state. */
export function statesOf(batch: RecordBatch): readonly { readonly id: string; readonly transaction: Transaction | null }[] {
  return decodeBatchRecords(batch).flatMap(({ key, value }) => {
    const record = readRecord(key ?? Buffer.alloc(0), value);
    return record === undefined ? [] : [{ id: record.transactionalId, transaction: record.transaction }];
  });
}

function* batchesIn(log: Log): Iterable<RecordBatch> {
  for (const segment of log.segmentList()) {
    if (log.writtenOffset <= segment.baseOffset) return;
    const file = segment.handles.getFile(segment.path);
    const bytes = Buffer.alloc(file.size());
    file.read(bytes, 0);
    yield* parseBatches(bytes);
  }
}

export function* batchesBetween(log: Log, from: number, upTo: number): Generator<RecordBatch> {
  for (const batch of batchesIn(log)) {
    if (batch.baseOffset >= upTo) return;
    if (batch.baseOffset >= from) yield batch;
  }
}

/** Returns whether a marker commits or aborts. The batch must contain a transaction marker. */
export function endingOf(batch: RecordBatch): Ending {
  const kind = readControlRecordKind(decodeBatchRecords(batch)[0]?.key ?? Buffer.alloc(0));
  if (kind !== 'Commit' && kind !== 'Abort') throw new Error(`not a transaction marker: ${kind}`);
  return kind;
}

/** Returns the first offset of the earliest open transaction. */
export function firstUnstable(spans: readonly Span[]): number {
  return Math.min(Infinity, ...spans.filter(({ end }) => end === undefined).map(({ firstOffset }) => firstOffset));
}

/** Returns the entries that the transaction index must contain, ordered by last offset. */
export function abortedIn(
  spans: readonly Span[],
): (readonly [producerId: number, first: number, last: number, lastStable: number])[] {
  const aborted: (readonly [number, number, number, number])[] = [];
  for (const { producerId, firstOffset, end } of spans) {
    if (end?.ending !== 'Abort') continue;
    const lastOffset = end.offset;
    const isOpenThen = (other: Span): boolean => other.firstOffset < lastOffset && (other.end?.offset ?? Infinity) > lastOffset;
    const lastStableOffset = Math.min(lastOffset + 1, ...spans.filter(isOpenThen).map((other) => other.firstOffset));
    aborted.push([producerId, firstOffset, lastOffset, lastStableOffset]);
  }
  return aborted.toSorted((a, b) => a[2] - b[2]);
}
