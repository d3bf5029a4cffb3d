/**
 * Limits how many bytes a second are read from a cluster, so that a search through a topic's
 * records does not use up the cluster's network and disks.
 */
import type { ReadRateLimiter } from '../kafka.ts';
import type { Clock } from '../../world/clock.ts';

/**
 * After a pause, the bytes for this much time may be read at once, so that the first page of
 * records from a topic with many partitions is not delayed.
 */
const BURST_MS = 2000;

export class ByteRateLimiter implements ReadRateLimiter {
  readonly #bytesPerMs: number;
  readonly #clock: Pick<Clock, 'monotonic' | 'after'>;
  /** The time at which everything that was read so far would have been read at the limit. */
  #nextAllowedAtMs = 0;

  constructor(bytesPerSecond: number, clock: Pick<Clock, 'monotonic' | 'after'>) {
    this.#bytesPerMs = bytesPerSecond / 1000;
    this.#clock = clock;
  }

  /** Waits until the limit allows another request. */
  async turn(): Promise<void> {
    for (let waitMs = this.#computeWaitMs(); waitMs > 0; waitMs = this.#computeWaitMs()) {
      await new Promise<void>((resolve) => void this.#clock.after(waitMs, resolve));
    }
  }

  #computeWaitMs(): number {
    return this.#nextAllowedAtMs - this.#clock.monotonic();
  }

  add(bytes: number): void {
    const startMs = Math.max(this.#nextAllowedAtMs, this.#clock.monotonic() - BURST_MS);
    this.#nextAllowedAtMs = startMs + bytes / this.#bytesPerMs;
  }
}
