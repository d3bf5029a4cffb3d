/**
 * Larger powers of two would become infinite at some point, and then turn a first pause of 0 into
 * NaN.
 */
const MAX_DOUBLINGS = 64;

/**
 * The pause before the next attempt: `initialBackoffMs`, doubled for each of the `previousRetries`
 * pauses, and at most `maxBackoffMs`.
 */
export const computeBackoffMs = (
  initialBackoffMs: number,
  previousRetries: number,
  maxBackoffMs = Infinity,
): number =>
  Math.min(initialBackoffMs * 2 ** Math.min(previousRetries, MAX_DOUBLINGS), maxBackoffMs);
