/** Reads the batches of a fetch response. The last batch may be truncated. */
import { parseBatches, type RecordBatch, readCompleteBatchSize } from '../../src/wire/record-batch.ts';

/**
 * Returns the total size of the complete batches at the start of `bytes`. Throws DecodeError in the same cases as
 * `readCompleteBatchSize`.
 */
export function completeBytes(bytes: Buffer): number {
  let position = 0;
  for (;;) {
    const size = readCompleteBatchSize(bytes, position);
    if (size === undefined) return position;
    position += size;
  }
}

export const fetchedBatches = (bytes: Buffer): RecordBatch[] => parseBatches(bytes.subarray(0, completeBytes(bytes)));
