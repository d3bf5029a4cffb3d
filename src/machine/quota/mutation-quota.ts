/**
 * The controller mutation quota: limits the partitions created and deleted per second (KIP-599).
 *
 * While the quota is exceeded, a strict request is refused. An older client would not understand
 * the error, so its request succeeds and the client is throttled afterwards.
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
   * The quota for one request. A strict quota refuses changes once it is exhausted.
   * `now` is called on every change.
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
    /** Returns whether the quota is exceeded. */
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
  /** Whether this many partitions may be created or deleted now. */
  readonly tryConsume: (partitionCount: number) => boolean;
  getThrottleTimeMs(): number;
}

const UNLIMITED: RequestMutationQuota = { tryConsume: () => true, getThrottleTimeMs: () => 0 };
