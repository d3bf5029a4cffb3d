/**
 * Checks stored batches before the broker itself uses their records. A Fetch needs no such check,
 * because the client verifies the checksums.
 */
import type { RecordBatch } from '../../wire/record-batch.ts';
import type { Log } from '../log.ts';
import { CHECKSUM_REASON, CorruptBatch, OUT_OF_ORDER_REASON } from '../segments/corrupt-batch.ts';

/**
 * Returns what is wrong with the batch, if anything. The checksum does not cover the magic and the
 * base offset, so the caller says that the offsets must be in [minOffset, endOffset).
 */
export function findBatchDamage(
  batch: RecordBatch,
  minOffset: number,
  endOffset: number,
): string | undefined {
  if (batch.magic > 2) return `its magic is ${batch.magic}`;
  if (!batch.isValid) return CHECKSUM_REASON;

  const isInOrder = batch.baseOffset >= minOffset && batch.lastOffset < endOffset;
  return isInOrder ? undefined : OUT_OF_ORDER_REASON;
}

/**
 * Reads the log from `fromOffset`, and yields each batch with a description of its damage, if any.
 * Damage is also passed to `log.reportDamage`.
 */
export async function* readCheckedBatches(
  log: Log,
  fromOffset: number,
): AsyncGenerator<{ readonly batch: RecordBatch; readonly damage: string | undefined }> {
  let nextOffset = fromOffset;
  let endOffset = log.logEndOffset;

  for await (const batch of log.readBatches(fromOffset)) {
    // The log may be truncated and appended to during this read, which must not count as damage. So
    // check against the highest log end offset seen, and accept a batch that begins before
    // `nextOffset` if it ends at or after it. The first batch may also begin before `fromOffset`.
    endOffset = Math.max(endOffset, log.logEndOffset);
    const damage = findBatchDamage(batch, nextOffset - batch.lastOffsetDelta, endOffset);
    if (damage === undefined) nextOffset = batch.lastOffset + 1;
    else log.reportDamage(nextOffset, damage);

    yield { batch, damage };
  }
}

/**
 * Yields the batches from `fromOffset`, and throws the result of `createError` at the first damaged
 * one. `createError` gets the first offset that was not read, because the batch's own offset may be
 * wrong.
 */
export async function* readIntactBatches(
  log: Log,
  fromOffset: number,
  createError: (offset: number, reason: string) => Error,
): AsyncGenerator<RecordBatch> {
  let nextOffset = fromOffset;
  try {
    for await (const { batch, damage } of readCheckedBatches(log, fromOffset)) {
      if (damage !== undefined) throw createError(nextOffset, damage);

      nextOffset = batch.lastOffset + 1;
      yield batch;
    }
  } catch (error) {
    throw error instanceof CorruptBatch ? createError(nextOffset, error.reason) : error;
  }
}
