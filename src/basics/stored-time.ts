/** The age of a stored time of the wall clock, which may have been set back behind it. */

/**
 * The age for work that is repeated at intervals. It is infinite if the time lies in the future. So
 * the work is due at once and stores a new time, instead of waiting until the clock has caught up.
 */
export function measureAgeMs(storedTimeMs: number, nowMs: number): number {
  return nowMs < storedTimeMs ? Number.POSITIVE_INFINITY : nowMs - storedTimeMs;
}

interface ClockReading {
  readonly timeMs: number;
  readonly monotonicMs: number;
}

/**
 * The ages of things that expire, and must not do so early. A time in the future counts from the
 * moment at which it was first measured. The stored time stays, since the clock may be the wrong one.
 */
export class ExpiryAges {
  readonly #futureTimeByOwner = new WeakMap<object, ClockReading>();

  /** `owner` is the object that expires. */
  measureMs(owner: object, storedTimeMs: number, now: ClockReading): number {
    const wallAgeMs = now.timeMs - storedTimeMs;
    const futureTime = this.#futureTimeByOwner.get(owner);
    if (futureTime?.timeMs === storedTimeMs) {
      return Math.max(wallAgeMs, now.monotonicMs - futureTime.monotonicMs);
    }
    if (wallAgeMs >= 0) return wallAgeMs;

    this.#futureTimeByOwner.set(owner, { timeMs: storedTimeMs, monotonicMs: now.monotonicMs });
    return 0;
  }
}
