/**
 * A quota on a rate per second: produced bytes, fetched bytes or request time. Usage is recorded
 * first and throttles the client afterwards.
 */
import { QuotaMeterRegistry } from './meters.ts';
import type { QuotaClient, QuotaLimits } from './quota-limits.ts';
import { type QuotaWindows, WindowedRate } from './windowed-rate.ts';

/** `throttleTimeMs` is an int32 in responses. */
const MAX_THROTTLE_TIME_MS = 0x7fff_ffff;

export class RateQuota {
  limits: QuotaLimits;
  readonly #windows: QuotaWindows;
  readonly #meters: QuotaMeterRegistry<WindowedRate>;
  readonly #maxThrottleTimeMs: number;

  constructor(
    limits: QuotaLimits,
    windows: QuotaWindows,
    maxThrottleTimeMs = MAX_THROTTLE_TIME_MS,
  ) {
    this.limits = limits;
    this.#windows = windows;
    this.#meters = new QuotaMeterRegistry(() => new WindowedRate(windows));
    this.#maxThrottleTimeMs = maxThrottleTimeMs;
  }

  /** Records usage and returns the throttle time. */
  record(client: QuotaClient, value: number, nowMs: number): number {
    if (this.limits.isEmpty) return 0;

    const quotaEntity = this.limits.resolveQuotaEntity(client);
    const rate = this.#meters.getOrCreate(quotaEntity, nowMs);
    rate.record(value, nowMs);

    const throttleTimeMs = rate.computeThrottleTimeMs(this.limits.getLimit(quotaEntity), nowMs);
    return Math.min(throttleTimeMs, this.#maxThrottleTimeMs);
  }

  /** Records usage without throttling. A negative value takes back earlier usage. */
  adjust(client: QuotaClient, value: number, nowMs: number): void {
    if (this.limits.isEmpty) return;

    const quotaEntity = this.limits.resolveQuotaEntity(client);
    this.#meters.getOrCreate(quotaEntity, nowMs).record(value, nowMs);
  }

  clearUsage(): void {
    this.#meters.clear();
  }

  /** The largest burst after a long idle time that does not throttle the client. */
  getMaxBurst(client: QuotaClient): number {
    if (this.limits.isEmpty) return Number.POSITIVE_INFINITY;

    const { count, sizeMs } = this.#windows;
    const limitPerSecond = this.limits.getLimit(this.limits.resolveQuotaEntity(client));
    return (limitPerSecond * (count - 1) * sizeMs) / 1000;
  }
}
