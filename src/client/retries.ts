/** Decides which failures are worth another attempt, how long to pause before it, and when to give up. */
import { computeBackoffMs } from '../basics/backoff.ts';
import { RETRIABLE_ERRORS } from '../wire/generated/retriable-errors.ts';
import { Refusal } from '../wire/refusal.ts';
import { pause } from '../world/pause.ts';
import type { Kafka } from './kafka.ts';

/** The defaults of `retry.backoff.ms` and `retry.backoff.max.ms`. */
const BACKOFF_MS = 100;
const MAX_BACKOFF_MS = 1000;
const JITTER_PERCENT = 20;

export const isRetriable = (errorCode: number): boolean => RETRIABLE_ERRORS.has(errorCode);

/**
 * True for a Refusal with a retriable error code. As in Java's client, a lost connection has the code NETWORK_EXCEPTION, and a
 * missing response has REQUEST_TIMED_OUT.
 */
export const isTransient = (thrown: unknown): thrown is Refusal =>
  thrown instanceof Refusal && thrown.error !== undefined && isRetriable(thrown.error.errorCode);

export type Timing = Pick<Kafka, 'clock' | 'random' | 'backoff'>;

/** The attempts of one operation. The pauses between them double, and none lasts beyond the deadline. */
export class Retries {
  readonly #timing: Timing;
  readonly #endMs: number;
  readonly #firstMs: number;
  #pauses = 0;

  /** `timeoutMs` can be infinite. */
  constructor(timing: Timing, timeoutMs: number, firstMs = timing.backoff?.firstMs ?? BACKOFF_MS) {
    this.#timing = timing;
    this.#endMs = timing.clock.monotonic() + timeoutMs;
    this.#firstMs = Math.max(1, Math.min(firstMs, timing.backoff?.mostMs ?? Infinity));
  }

  get leftMs(): number {
    return Math.max(0, this.#endMs - this.#timing.clock.monotonic());
  }

  get isOver(): boolean {
    return this.leftMs === 0;
  }

  /** The length of the next pause, for callers that wait in another way. */
  nextPauseMs(): number {
    const percent = 100 - JITTER_PERCENT + this.#timing.random.below(2 * JITTER_PERCENT + 1);
    const longestMs = Math.max(this.#firstMs, this.#timing.backoff?.mostMs ?? MAX_BACKOFF_MS);
    const pauseMs = (computeBackoffMs(this.#firstMs, this.#pauses++, longestMs) * percent) / 100;
    return Math.min(Math.ceil(pauseMs), this.leftMs);
  }

  /** Waits before the next attempt. The signal ends the pause early. */
  async pause(signal?: AbortSignal): Promise<void> {
    if (!signal?.aborted) await pause(this.#timing.clock, this.nextPauseMs(), signal).over;
  }

  /** Repeats `attempt` while it throws a transient Refusal. Throws the last Refusal at the deadline, or after the signal. */
  async run<T>(attempt: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    for (;;) {
      try {
        return await attempt();
      } catch (thrown) {
        if (!isTransient(thrown) || this.isOver) throw thrown;
        await this.pause(signal);
        if (signal?.aborted) throw thrown;
      }
    }
  }
}
