/** Limits how many bytes a second are read from a cluster, so that searches leave its network and disks to others. */
import type { ReadRate } from '../kafka.ts';
import type { Clock } from '../../world/clock.ts';

/** The first page of a topic with many partitions is not delayed: after a pause, this many seconds' worth is read at once. */
const BURST_MS = 2000;

export class BoundedRate implements ReadRate {
  readonly #bytesPerMs: number;
  readonly #clock: Pick<Clock, 'monotonic' | 'after'>;
  /** The time at which everything that was read so far would have been read at the limit. */
  #paidMs = 0;

  constructor(bytesPerSecond: number, clock: Pick<Clock, 'monotonic' | 'after'>) {
    this.#bytesPerMs = bytesPerSecond / 1000;
    this.#clock = clock;
  }

  /** Waits until the limit allows another request. */
  async turn(): Promise<void> {
    for (let waitMs = this.#waitMs(); waitMs > 0; waitMs = this.#waitMs())
      await new Promise<void>((resolve) => void this.#clock.after(waitMs, resolve));
  }

  #waitMs(): number {
    return this.#paidMs - this.#clock.monotonic();
  }

  add(bytes: number): void {
    this.#paidMs = Math.max(this.#paidMs, this.#clock.monotonic() - BURST_MS) + bytes / this.#bytesPerMs;
  }
}
