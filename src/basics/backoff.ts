/** Larger powers of two would become infinite at some point, and then turn a first pause of 0 into NaN. */
const MOST_DOUBLINGS = 64;

/** The pause before the next attempt: `firstMs`, doubled for each of the `earlier` pauses, and at most `longestMs`. */
export const backoffMs = (firstMs: number, earlier: number, longestMs = Infinity): number =>
  Math.min(firstMs * 2 ** Math.min(earlier, MOST_DOUBLINGS), longestMs);
