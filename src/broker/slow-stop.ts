/** Logs what a node does once its stop has taken a second: the running step, and each later one. */
import type { Clock, Timer } from '../world/clock.ts';

const SLOW_THRESHOLD_MS = 1000;

export class SlowStopReporter {
  readonly #log: (message: string) => void;
  readonly #timer: Timer;
  #step = '';
  #isSlow = false;

  constructor(clock: Clock, log: (message: string) => void) {
    this.#log = log;
    this.#timer = clock.after(SLOW_THRESHOLD_MS, () => {
      this.#isSlow = true;
      this.beginStep(this.#step);
    });
  }

  beginStep(step: string): void {
    this.#step = step;
    if (this.#isSlow) this.#log(`this node is still stopping: it ${step}`);
  }

  end(): void {
    this.#timer.cancel();
  }
}
