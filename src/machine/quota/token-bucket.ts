/**
 * A token bucket that refills at a steady rate, up to the quota of all windows together. One
 * request may overdraw the bucket; the next request has to wait until the balance is positive again
 * (KIP-599).
 *
 * Source: TokenBucket in Apache Kafka.
 */
import type { QuotaWindows } from './windowed-rate.ts';

const MS_PER_SECOND = 1000;

export class TokenBucket {
  readonly #windows: QuotaWindows;
  /** The balance. It starts at Infinity, which the first refill lowers to a full bucket. */
  #tokens = Number.POSITIVE_INFINITY;
  #lastRefillAtMs = 0;

  constructor(windows: QuotaWindows) {
    this.#windows = windows;
  }

  take(tokens: number, tokensPerSecond: number, nowMs: number): void {
    this.#refill(tokensPerSecond, nowMs);
    this.#tokens -= tokens;
  }

  /** Time until the balance is no longer negative; 0 if it is not negative now. */
  computeThrottleTimeMs(tokensPerSecond: number, nowMs: number): number {
    this.#refill(tokensPerSecond, nowMs);
    return this.#tokens >= 0 ? 0 : Math.round((-this.#tokens / tokensPerSecond) * MS_PER_SECOND);
  }

  #refill(tokensPerSecond: number, nowMs: number): void {
    const maxTokens =
      (this.#windows.count * this.#windows.sizeMs * tokensPerSecond) / MS_PER_SECOND;
    const earnedTokens = (tokensPerSecond * (nowMs - this.#lastRefillAtMs)) / MS_PER_SECOND;

    this.#tokens = Math.min(maxTokens, this.#tokens + earnedTokens);
    this.#lastRefillAtMs = nowMs;
  }
}
