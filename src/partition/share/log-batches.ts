/** Finds the batches in the records read from a log, and selects the batches to deliver to a member. */
import type { LogRead } from '../../log/log-contract.ts';
import { lastOffsetAt } from '../../log/batch-header.ts';
import { controlRecordKind } from '../../wire/control-record.ts';
import { lend, release } from '../../wire/recycled-memory.ts';
import { RecordBatch } from '../../wire/record-batch.ts';
import { recordsOf } from '../../wire/record.ts';
import type { AcquiredRecords, LogBatch } from './acquire.ts';

/** A complete batch, and its position in a chunk of the read. */
interface ReadBatch extends LogBatch {
  readonly chunk: Buffer;
  readonly position: number;
  readonly sizeInBytes: number;
}

export function batchesIn({ records }: LogRead): readonly ReadBatch[] {
  const batches: ReadBatch[] = [];
  for (const chunk of Buffer.isBuffer(records) ? [records] : records) {
    for (let position = 0; position < chunk.length; ) {
      const { baseOffset, sizeInBytes } = new RecordBatch(chunk, position);
      batches.push({ baseOffset, lastOffset: lastOffsetAt(chunk, position), chunk, position, sizeInBytes });
      position += sizeInBytes;
    }
  }
  return batches;
}

/** Lends the caller the memory of the batches from the first to the last acquired record, and releases the rest. */
export function deliveredPart(batches: readonly ReadBatch[], acquired: readonly AcquiredRecords[]): readonly Buffer[] {
  const firstOffset = acquired[0]?.firstOffset ?? Number.POSITIVE_INFINITY;
  const lastOffset = acquired.at(-1)?.lastOffset ?? -1;
  const first = Math.max(
    0,
    batches.findLastIndex(({ baseOffset }) => baseOffset <= firstOffset),
  );
  const parts = new Map<Buffer, { from: number; to: number }>();
  for (const [index, { baseOffset, chunk, position, sizeInBytes }] of batches.entries()) {
    const part = parts.get(chunk) ?? { from: position, to: position };
    if (index < first) part.from = part.to = position + sizeInBytes;
    else if (baseOffset <= lastOffset) part.to = position + sizeInBytes;
    parts.set(chunk, part);
  }
  const delivered: Buffer[] = [];
  for (const [chunk, { from, to }] of parts) {
    if (from === 0 && to === chunk.length) delivered.push(chunk);
    else {
      if (to > from) delivered.push(lend(chunk.subarray(from, to)));
      release(chunk);
    }
  }
  return delivered;
}

/** Returns the batches of aborted transactions. Does not include their markers, which are delivered because members skip them. */
export function abortedIn(batches: readonly ReadBatch[], { abortedTransactions = [] }: LogRead): readonly LogBatch[] {
  if (abortedTransactions.length === 0) return [];
  const aborted = [...abortedTransactions].sort((a, b) => a.firstOffset - b.firstOffset);
  const producers = new Set<number>();
  return batches.filter(({ chunk, position, lastOffset }) => {
    const batch = new RecordBatch(chunk, position);
    const { producerId } = batch;
    if (producerId < 0) return false;
    while ((aborted[0]?.firstOffset ?? Number.POSITIVE_INFINITY) <= lastOffset) producers.add(aborted.shift()?.producerId ?? -1);
    if (!batch.isControl) return batch.isTransactional && producers.has(producerId);
    const [marker] = recordsOf(batch);
    const isAbort = marker !== undefined && marker.key !== null && controlRecordKind(marker.key) === 'Abort';
    if (isAbort) producers.delete(producerId);
    return producers.has(producerId);
  });
}
