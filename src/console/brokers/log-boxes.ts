/**
 * Computes the rows of boxes that show the newest offsets of a partition's replicas. A box at the
 * same position stands for the same offsets in each replica.
 */

export const BOXES_PER_REPLICA = 24;

export interface OffsetScale {
  /** The offset at which the first box begins. */
  readonly firstOffset: number;
  readonly offsetsPerBox: number;
}

/**
 * Chooses the range of offsets that the boxes cover. It reaches up to the highest of `offsets`, and
 * back far enough to include the lowest.
 */
export function computeOffsetScale(offsets: readonly number[]): OffsetScale {
  const minOffset = Math.min(...offsets);
  const maxOffset = Math.max(0, ...offsets);

  let offsetsPerBox = 1;
  while (maxOffset - minOffset > (offsetsPerBox * BOXES_PER_REPLICA) / 2) offsetsPerBox *= 2;

  return { firstOffset: Math.max(0, maxOffset - BOXES_PER_REPLICA * offsetsPerBox), offsetsPerBox };
}

/**
 * Returns the number of boxes that lie entirely before `offset`. Rounds down, so that a replica
 * that lacks a single record does not look complete.
 */
export const countBoxesBefore = (
  offset: number,
  { firstOffset, offsetsPerBox }: OffsetScale,
): number => Math.max(0, Math.floor((offset - firstOffset) / offsetsPerBox));
