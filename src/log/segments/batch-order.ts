/**
 * Checks the order of a segment's batches. The checksum covers neither the base offset nor the
 * length of a batch, so to a reader, damage in these fields may look like a gap that compaction has
 * left.
 */
import { scanBatchChunks } from './batch-scanner.ts';
import { CorruptBatch, OUT_OF_ORDER_REASON, TORN_REASON } from './corrupt-batch.ts';
import type { Segment } from './segment.ts';

/**
 * Throws CorruptBatch unless batches fill [startPosition, endPosition), with offsets that rise and
 * stay below `endOffset`.
 */
export async function verifyBatchOrder(
  segment: Segment,
  startPosition: number,
  endPosition: number,
  endOffset: number,
): Promise<void> {
  let position = startPosition;
  let nextOffset = segment.baseOffset;
  // The position of the previous batch, if it follows a gap. If the next batch overlaps it, the
  // previous batch is reported, since its offsets are probably the wrong ones.
  let suspectPosition: number | undefined;

  for await (const { batches } of scanBatchChunks(segment, startPosition, endPosition)) {
    for (const batch of batches) {
      const { lastOffset } = batch;
      const firstOffset = batch.magic >= 2 ? batch.baseOffset : lastOffset;
      if (lastOffset >= endOffset) {
        throw new CorruptBatch(segment.path, position, OUT_OF_ORDER_REASON);
      }
      if (firstOffset < nextOffset) {
        throw new CorruptBatch(segment.path, suspectPosition ?? position, OUT_OF_ORDER_REASON);
      }

      suspectPosition = firstOffset > nextOffset ? position : undefined;
      nextOffset = lastOffset + 1;
      position += batch.sizeInBytes;
    }
  }

  if (position < endPosition) throw new CorruptBatch(segment.path, position, TORN_REASON);
}
