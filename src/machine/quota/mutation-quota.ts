/**
 * The controller mutation quota: limits the partitions created and deleted per second (KIP-599).
 *
 * While the quota is exceeded, a request is refused if it is strict, which means that its client
 * understands the error. An older client's request succeeds, and the client is throttled
 * afterwards.
 */
import { QuotaMeterRegistry } from './meters.ts';
import type { QuotaClient, QuotaLimits } from './quota-limits.ts';
import { TokenBucket } from './token-bucket.ts';
import type { QuotaWindows } from './windowed-rate.ts';

export class MutationQuota {
  limits: QuotaLimits;
  readonly #meters: QuotaMeterRegistry<TokenBucket>;

  constructor(limits: QuotaLimits, windows: QuotaWindows) {
    this.limits = limits;
    this.#meters = new QuotaMeterRegistry(() => new TokenBucket(windows));
  }

  clearUsage(): void {
    this.#meters.clear();
  }

  /**
   * The quota for one request. A strict quota refuses changes once it is exhausted. `now` returns
   * the current time.
   */
  createRequestQuota(
    client: QuotaClient,
    { isStrict, now }: { readonly isStrict: boolean; readonly now: () => number },
  ): RequestMutationQuota {
    if (this.limits.isEmpty) return UNLIMITED;

    const quotaEntity = this.limits.resolveQuotaEntity(client);
    const bucket = this.#meters.getOrCreate(quotaEntity, now());
    const limitPerSecond = this.limits.getLimit(quotaEntity);

    let throttle = { durationMs: 0, startedAtMs: 0 };
    /** Starts `throttle` if the quota is exceeded, and returns whether it is. */
    const updateThrottle = (nowMs: number): boolean => {
      const throttleTimeMs = bucket.computeThrottleTimeMs(limitPerSecond, nowMs);
      if (throttleTimeMs > 0) throttle = { durationMs: throttleTimeMs, startedAtMs: nowMs };
      return throttleTimeMs > 0;
    };

    return {
      tryConsume: (partitionCount) => {
        const nowMs = now();
        if (isStrict && updateThrottle(nowMs)) return false;

        bucket.take(partitionCount, limitPerSecond, nowMs);
        if (!isStrict) updateThrottle(nowMs);
        return true;
      },
      getThrottleTimeMs: () =>
        Math.max(0, Math.trunc(throttle.durationMs - (now() - throttle.startedAtMs))),
    };
  }
}

export interface RequestMutationQuota {
  /**
   * Charges the creation or deletion of this many partitions. Returns false, and charges nothing,
   * if a strict quota is already exceeded.
   */
  readonly tryConsume: (partitionCount: number) => boolean;
  getThrottleTimeMs(): number;
}

const UNLIMITED: RequestMutationQuota = { tryConsume: () => true, getThrottleTimeMs: () => 0 };
