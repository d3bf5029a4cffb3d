/** Draws the ends of a partition's replicas as rows of boxes. The same box stands for the same offsets in each replica. */

export const BOXES = 24;

export interface Scale {
  /** The offset at which the first box begins. */
  readonly firstOffset: number;
  readonly offsetsPerBox: number;
}

/** Shows the newest offsets, and enough older ones to include the replica that is furthest behind. */
export function scaleOf(offsets: readonly number[]): Scale {
  const [least, most] = [Math.min(...offsets), Math.max(0, ...offsets)];
  let offsetsPerBox = 1;
  while (most - least > (offsetsPerBox * BOXES) / 2) offsetsPerBox *= 2;
  return { firstOffset: Math.max(0, most - BOXES * offsetsPerBox), offsetsPerBox };
}

/** Rounds down, so that a replica that lacks a single record never looks complete. */
export const boxesBefore = (offset: number, { firstOffset, offsetsPerBox }: Scale): number =>
  Math.max(0, Math.floor((offset - firstOffset) / offsetsPerBox));
