/** Lets a loop sleep until its interval is over, or until it has new work. */
import { startDelay } from '../../world/pause.ts';
import type { Kafka } from '../kafka.ts';

export class WakeableSleeper {
  readonly #clock: Kafka['clock'];
  #isWakePending = false;
  #endSleep: (() => void) | undefined;

  constructor(clock: Kafka['clock']) {
    this.#clock = clock;
  }

  /** Ends the current sleep, or else the next one. */
  wake(): void {
    this.#isWakePending = true;
    this.#endSleep?.();
  }

  /** Resolves after `ms`, which can be Infinity, or earlier on `wake` or if `signal` aborts. */
  async sleep(ms: number, signal?: AbortSignal): Promise<void> {
    if (!this.#isWakePending && !signal?.aborted) {
      const { promise: sleepEnded, end: endSleep } = startDelay(this.#clock, ms, signal);
      this.#endSleep = endSleep;
      await sleepEnded;
    }
    this.#isWakePending = false;
  }
}
