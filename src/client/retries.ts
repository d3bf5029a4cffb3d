/**
 * Decides which failures are worth another attempt, how long to pause before it, and when to give
 * up.
 */
import { computeBackoffMs } from '../basics/backoff.ts';
import { RETRIABLE_ERRORS } from '../wire/generated/retriable-errors.ts';
import { Refusal } from '../wire/refusal.ts';
import { startDelay } from '../world/pause.ts';
import type { Kafka } from './kafka.ts';

/** The defaults of `retry.backoff.ms` and `retry.backoff.max.ms`. */
const BACKOFF_MS = 100;
const MAX_BACKOFF_MS = 1000;
const JITTER_PERCENT = 20;

export const isRetriable = (errorCode: number): boolean => RETRIABLE_ERRORS.has(errorCode);

/**
 * True for a Refusal with a retriable error code. That includes a lost connection, which has the
 * code NETWORK_EXCEPTION, and a missing response, which has REQUEST_TIMED_OUT.
 */
export const isRetriableRequestError = (caughtError: unknown): caughtError is Refusal =>
  caughtError instanceof Refusal &&
  caughtError.error !== undefined &&
  isRetriable(caughtError.error.errorCode);

export type RetryTiming = Pick<Kafka, 'clock' | 'random' | 'backoff'>;

/**
 * Times the retries of one operation. The pauses double up to a maximum, with jitter, and none
 * lasts beyond the deadline.
 */
export class RetryBackoff {
  readonly #timing: RetryTiming;
  readonly #deadlineMs: number;
  readonly #initialBackoffMs: number;
  #pauseCount = 0;

  /** `timeoutMs` is the time from now until the deadline, and can be Infinity. */
  constructor(
    timing: RetryTiming,
    timeoutMs: number,
    initialBackoffMs = timing.backoff?.initialMs ?? BACKOFF_MS,
  ) {
    this.#timing = timing;
    this.#deadlineMs = timing.clock.monotonic() + timeoutMs;
    this.#initialBackoffMs = Math.max(
      1,
      Math.min(initialBackoffMs, timing.backoff?.maxMs ?? Infinity),
    );
  }

  get remainingMs(): number {
    return Math.max(0, this.#deadlineMs - this.#timing.clock.monotonic());
  }

  get isExpired(): boolean {
    return this.remainingMs === 0;
  }

  /**
   * Returns the length of the next pause, and counts that pause as taken. For callers that wait
   * without `pause`.
   */
  nextPauseMs(): number {
    const jitterFactorPercent =
      100 - JITTER_PERCENT + this.#timing.random.below(2 * JITTER_PERCENT + 1);
    const maxBackoffMs = Math.max(
      this.#initialBackoffMs,
      this.#timing.backoff?.maxMs ?? MAX_BACKOFF_MS,
    );
    const backoffMs = computeBackoffMs(this.#initialBackoffMs, this.#pauseCount, maxBackoffMs);
    this.#pauseCount++;

    const pauseMs = (backoffMs * jitterFactorPercent) / 100;
    return Math.min(Math.ceil(pauseMs), this.remainingMs);
  }

  /** Waits before the next attempt. The signal ends the pause early. */
  async pause(signal?: AbortSignal): Promise<void> {
    if (!signal?.aborted) await startDelay(this.#timing.clock, this.nextPauseMs(), signal).promise;
  }

  /**
   * Repeats `attempt` while it throws a retriable Refusal. Throws the last Refusal at the deadline,
   * or when `signal` aborts.
   */
  async run<T>(attempt: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    for (;;) {
      try {
        return await attempt();
      } catch (caughtError) {
        if (!isRetriableRequestError(caughtError) || this.isExpired) throw caughtError;
        await this.pause(signal);
        if (signal?.aborted) throw caughtError;
      }
    }
  }
}
