/**
 * Caps the exponent, because a power of two becomes Infinity at some point, and an initial backoff
 * of 0 times Infinity is NaN.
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
