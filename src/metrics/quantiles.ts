/**
 * Quantiles of durations, from a histogram with exponential buckets and a relative error below 3 %.
 * There are two time windows; the older one is dropped regularly, so that old durations do not
 * count forever.
 */

/** Number of buckets for each doubling of the duration. */
const BUCKETS_PER_DOUBLING = 16;
/** One microsecond. Shorter durations count as one microsecond. */
const MIN_DURATION_MS = 0.001;
/** Enough buckets for durations of up to twelve days. */
const BUCKET_COUNT = 40 * BUCKETS_PER_DOUBLING;
const WINDOW_MS = 150_000;

function toBucketIndex(durationMs: number): number {
  if (durationMs <= MIN_DURATION_MS) return 0;

  const doublings = Math.log2(durationMs / MIN_DURATION_MS);
  return Math.min(BUCKET_COUNT - 1, Math.trunc(doublings * BUCKETS_PER_DOUBLING));
}

export class DurationHistogram {
  count = 0;
  #currentWindow = new Uint32Array(BUCKET_COUNT);
  #previousWindow = new Uint32Array(BUCKET_COUNT);
  #windowStartMs: number;

  constructor(nowMs: number) {
    this.#windowStartMs = nowMs;
  }

  add(durationMs: number): void {
    this.count++;
    const bucket = toBucketIndex(durationMs);
    this.#currentWindow[bucket] = (this.#currentWindow[bucket] ?? 0) + 1;
  }

  /**
   * Returns the durations at the quantiles `quantiles`, which are between 0 and 1, in ascending
   * order. Returns only zeros if there are no durations.
   */
  computeQuantiles(quantiles: readonly number[], nowMs: number): readonly number[] {
    const counts = this.#currentWindow.map((count, i) => count + (this.#previousWindow[i] ?? 0));
    if (nowMs - this.#windowStartMs >= WINDOW_MS) this.#rotateWindows(nowMs);

    const total = counts.reduce((sum, count) => sum + count, 0);
    let bucket = -1;
    let cumulativeCount = 0;
    return quantiles.map((quantile) => {
      const rank = Math.max(1, quantile * total);
      while (bucket < BUCKET_COUNT - 1 && cumulativeCount < rank) {
        bucket++;
        cumulativeCount += counts[bucket] ?? 0;
      }

      return total === 0 ? 0 : MIN_DURATION_MS * 2 ** ((bucket + 0.5) / BUCKETS_PER_DOUBLING);
    });
  }

  #rotateWindows(nowMs: number): void {
    const recycledWindow = this.#previousWindow.fill(0);
    this.#previousWindow = this.#currentWindow;
    this.#currentWindow = recycledWindow;
    this.#windowStartMs = nowMs;
  }
}
