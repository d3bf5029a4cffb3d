/**
 * Measures a rate per second over the last few time windows, for quotas.
 *
 * Invariants: there is one more sample than windows, so that the oldest sample is complete while
 * the newest fills. By default, the rate is computed over at least all windows but one, so that a
 * short burst does not look like a high rate. With `allowsSingleWindowSpan`, which replication
 * uses, the minimum is one window.
 *
 * Source: SampledStat, Rate, SimpleRate and QuotaUtils in Apache Kafka.
 */

/** `quota.window.num` windows of `quota.window.size.seconds`. */
export interface QuotaWindows {
  readonly count: number;
  readonly sizeMs: number;
}

interface Sample {
  startMs: number;
  lastRecordedAtMs: number;
  sum: number;
}

const MS_PER_SECOND = 1000;

export class WindowedRate {
  readonly #windows: QuotaWindows;
  readonly #allowsSingleWindowSpan: boolean;
  readonly #samples: Sample[] = [];
  #currentSampleIndex = 0;

  /** If `allowsSingleWindowSpan` is true, the rate may be computed over as little as one window. */
  constructor(windows: QuotaWindows, options?: { readonly allowsSingleWindowSpan: boolean }) {
    this.#windows = windows;
    this.#allowsSingleWindowSpan = options?.allowsSingleWindowSpan ?? false;
  }

  record(value: number, nowMs: number): void {
    const sample = this.#getOrStartSample(nowMs);
    sample.sum += value;
    sample.lastRecordedAtMs = nowMs;
  }

  measureRatePerSecond(nowMs: number): number {
    const spanMs = this.#computeSpanMs(nowMs);
    let sum = 0;
    for (const sample of this.#samples) sum += sample.sum;
    return (sum * MS_PER_SECOND) / spanMs;
  }

  /**
   * How long the client must stay idle until the rate is back at `limit`; 0 if the rate is not
   * above `limit`.
   */
  computeThrottleTimeMs(limit: number, nowMs: number): number {
    const rate = this.measureRatePerSecond(nowMs);
    if (rate <= limit) return 0;

    const excessRatio = (rate - limit) / limit;
    return Math.round(excessRatio * this.#computeSpanMs(nowMs));
  }

  #getOrStartSample(nowMs: number): Sample {
    const sample = this.#samples[this.#currentSampleIndex];
    if (sample !== undefined && nowMs - sample.startMs < this.#windows.sizeMs) return sample;

    if (sample !== undefined) {
      this.#currentSampleIndex = (this.#currentSampleIndex + 1) % (this.#windows.count + 1);
    }
    const newSample = { startMs: nowMs, lastRecordedAtMs: nowMs, sum: 0 };
    this.#samples[this.#currentSampleIndex] = newSample;
    return newSample;
  }

  #computeSpanMs(nowMs: number): number {
    const { count, sizeMs } = this.#windows;
    let oldestStartMs = nowMs;
    for (const sample of this.#samples) {
      if (nowMs - sample.lastRecordedAtMs >= count * sizeMs) {
        Object.assign(sample, { startMs: nowMs, lastRecordedAtMs: nowMs, sum: 0 });
      }
      oldestStartMs = Math.min(oldestStartMs, sample.startMs);
    }

    const elapsedMs = nowMs - oldestStartMs;
    if (this.#allowsSingleWindowSpan) return Math.max(sizeMs, elapsedMs);

    const missingWindowCount = count - 1 - Math.trunc(elapsedMs / sizeMs);
    return Math.max(1, elapsedMs + Math.max(0, missingWindowCount) * sizeMs);
  }
}
