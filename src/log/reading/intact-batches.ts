/**
 * Checks stored batches before the broker itself uses their records. A Fetch needs no such check,
 * because the client verifies the checksums.
 */
import type { RecordBatch } from '../../wire/record-batch.ts';
import type { Log } from '../log.ts';
import { CorruptBatch } from '../segments/corrupt-batch.ts';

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
  if (!batch.isValid) return 'the checksum does not match';

  const isInOrder = batch.baseOffset >= minOffset && batch.lastOffset < endOffset;
  return isInOrder ? undefined : 'its offsets are out of order with the batches around it';
}

/**
 * Like `log.readBatches`, but throws the result of `createError` at the first damaged batch.
 * `offset` is the first offset that was not read, since the batch's own may be wrong.
 */
export async function* readIntactBatches(
  log: Log,
  fromOffset: number,
  createError: (offset: number, reason: string) => Error,
): AsyncGenerator<RecordBatch> {
  // The first batch may begin before `fromOffset`.
  let minOffset = 0;
  let damage: string | undefined;

  try {
    for await (const batch of log.readBatches(fromOffset)) {
      damage = findBatchDamage(batch, minOffset, log.logEndOffset);
      if (damage !== undefined) break;

      minOffset = batch.lastOffset + 1;
      yield batch;
    }
  } catch (error) {
    if (!(error instanceof CorruptBatch)) throw error;
    damage = error.message;
  }

  if (damage !== undefined) throw createError(Math.max(fromOffset, minOffset), damage);
}
