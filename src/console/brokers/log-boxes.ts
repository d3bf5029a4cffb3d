/**
 * Draws the ends of a partition's replicas as rows of boxes. The same box stands for the same
 * offsets in each replica.
 */

export const BOXES_PER_REPLICA = 24;

export interface OffsetScale {
  /** The offset at which the first box begins. */
  readonly firstOffset: number;
  readonly offsetsPerBox: number;
}

/**
 * Shows the newest offsets, and enough older ones to include the replica that is furthest behind.
 */
export function computeOffsetScale(offsets: readonly number[]): OffsetScale {
  const minOffset = Math.min(...offsets);
  const maxOffset = Math.max(0, ...offsets);

  let offsetsPerBox = 1;
  while (maxOffset - minOffset > (offsetsPerBox * BOXES_PER_REPLICA) / 2) offsetsPerBox *= 2;

  return { firstOffset: Math.max(0, maxOffset - BOXES_PER_REPLICA * offsetsPerBox), offsetsPerBox };
}

/** Rounds down, so that a replica that lacks a single record never looks complete. */
export const countBoxesBefore = (
  offset: number,
  { firstOffset, offsetsPerBox }: OffsetScale,
): number => Math.max(0, Math.floor((offset - firstOffset) / offsetsPerBox));
