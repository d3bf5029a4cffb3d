/**
 * Ranges of records that have the same delivery state, and how later ranges are combined with
 * earlier ones.
 */
import { NO_START_OFFSET } from '../../wire/special-values.ts';

export interface StateBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** 0 available, 2 acknowledged, 4 archived. */
  readonly deliveryState: number;
  readonly deliveryCount: number;
}

/**
 * Merges the ranges into sorted ones that do not overlap, and drops the records before
 * `startOffset`. If several ranges contain a record, the range with the highest delivery count
 * applies or, if the counts are equal, the range with the highest state. So the order in which the
 * ranges were written does not matter.
 */
export function combineStateBatches(
  existingBatches: readonly StateBatch[],
  newBatches: readonly StateBatch[],
  startOffset: number,
): readonly StateBatch[] {
  const batches = [
    ...trimToStartOffset(startOffset, existingBatches),
    ...trimToStartOffset(startOffset, newBatches),
  ];
  if (batches.length <= 1) return batches;

  const combinedBatches: StateBatch[] = [];
  // Skip the sorting if the ranges are already in order, as they usually are. One acknowledgement
  // can have thousands of them.
  if (areAscendingAndDisjoint(batches)) {
    for (const batch of batches) {
      appendOrMergeRange(combinedBatches, batch.firstOffset, batch.lastOffset, batch);
    }
    return combinedBatches;
  }

  batches.sort((a, b) => a.firstOffset - b.firstOffset);
  const boundaryOffsets = batches
    .flatMap(({ firstOffset, lastOffset }) => [firstOffset, lastOffset + 1])
    .sort((a, b) => a - b);

  let activeBatches: StateBatch[] = [];
  let nextBatchIndex = 0;
  let rangeStartOffset = Number.NEGATIVE_INFINITY;
  for (const boundaryOffset of boundaryOffsets) {
    if (boundaryOffset === rangeStartOffset) continue;

    const dominantBatch = findHighestPriorityBatch(activeBatches);
    if (dominantBatch !== undefined) {
      appendOrMergeRange(combinedBatches, rangeStartOffset, boundaryOffset - 1, dominantBatch);
    }

    activeBatches = activeBatches.filter(({ lastOffset }) => lastOffset >= boundaryOffset);
    let nextBatch = batches[nextBatchIndex];
    while (nextBatch?.firstOffset === boundaryOffset) {
      activeBatches.push(nextBatch);
      nextBatchIndex++;
      nextBatch = batches[nextBatchIndex];
    }

    rangeStartOffset = boundaryOffset;
  }

  return combinedBatches;
}

const areAscendingAndDisjoint = (batches: readonly StateBatch[]): boolean =>
  batches.every(
    ({ lastOffset }, index) => lastOffset < (batches[index + 1]?.firstOffset ?? Infinity),
  );

function trimToStartOffset(
  startOffset: number,
  batches: readonly StateBatch[],
): readonly StateBatch[] {
  const remainingBatches = batches.filter(
    ({ firstOffset, lastOffset }) => lastOffset >= Math.max(firstOffset, startOffset),
  );
  if (startOffset === NO_START_OFFSET) return remainingBatches;

  return remainingBatches.map((batch) =>
    batch.firstOffset < startOffset ? { ...batch, firstOffset: startOffset } : batch,
  );
}

function findHighestPriorityBatch(batches: readonly StateBatch[]): StateBatch | undefined {
  let bestBatch = batches[0];
  for (const batch of batches) {
    if (bestBatch !== undefined && hasHigherPriority(batch, bestBatch)) bestBatch = batch;
  }
  return bestBatch;
}

const hasHigherPriority = (a: StateBatch, b: StateBatch): boolean =>
  a.deliveryCount > b.deliveryCount ||
  (a.deliveryCount === b.deliveryCount && a.deliveryState > b.deliveryState);

function appendOrMergeRange(
  batches: StateBatch[],
  firstOffset: number,
  lastOffset: number,
  { deliveryState, deliveryCount }: StateBatch,
): void {
  const lastBatch = batches.at(-1);
  const canMerge =
    lastBatch?.lastOffset === firstOffset - 1 &&
    lastBatch.deliveryState === deliveryState &&
    lastBatch.deliveryCount === deliveryCount;

  if (canMerge) batches[batches.length - 1] = { ...lastBatch, lastOffset };
  else batches.push({ firstOffset, lastOffset, deliveryState, deliveryCount });
}
