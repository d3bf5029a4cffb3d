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
    const bucket =
      durationMs <= MIN_DURATION_MS
        ? 0
        : Math.min(
            BUCKET_COUNT - 1,
            Math.trunc(Math.log2(durationMs / MIN_DURATION_MS) * BUCKETS_PER_DOUBLING),
          );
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
      while (
        bucket < BUCKET_COUNT - 1 &&
        (cumulativeCount === 0 || cumulativeCount < quantile * total)
      ) {
        cumulativeCount += counts[++bucket] ?? 0;
      }
      return total === 0 ? 0 : MIN_DURATION_MS * 2 ** ((bucket + 0.5) / BUCKETS_PER_DOUBLING);
    });
  }

  #rotateWindows(nowMs: number): void {
    [this.#currentWindow, this.#previousWindow] = [
      this.#previousWindow.fill(0),
      this.#currentWindow,
    ];
    this.#windowStartMs = nowMs;
  }
}
