/** Logs what a stop does once it has taken a second: the running step, and each later one. */
import type { Logger } from '../server/logger.ts';
import type { Clock, Timer } from '../world/clock.ts';

const SLOW_THRESHOLD_MS = 1000;
const STUCK_THRESHOLD_MS = 10_000;

type Level = 'info' | 'warn';

export interface SlowStopOptions {
  readonly subject: 'node' | 'cluster';
  readonly clock: Clock;
  readonly log: Pick<Logger, Level>;
  /**
   * If true, each line is a warning. Otherwise warnings begin after ten seconds, so that a busy
   * machine adds nothing to the output of a program's tests.
   */
  readonly ownsProcess?: boolean | undefined;
}

export class SlowStopReporter {
  readonly #options: SlowStopOptions;
  readonly #timers: readonly Timer[];
  #step = '';
  #level: Level | undefined;

  constructor(options: SlowStopOptions) {
    this.#options = options;
    this.#timers = [
      this.#reportAfter(SLOW_THRESHOLD_MS, options.ownsProcess === true ? 'warn' : 'info'),
      this.#reportAfter(STUCK_THRESHOLD_MS, 'warn'),
    ];
  }

  readonly beginStep = (step: string): void => {
    this.#step = step;
    if (this.#level === undefined) return;

    const { log, subject } = this.#options;
    log[this.#level](`this ${subject} is still stopping: it ${step}`);
  };

  end(): void {
    for (const timer of this.#timers) timer.cancel();
  }

  #reportAfter(delayMs: number, level: Level): Timer {
    return this.#options.clock.after(delayMs, () => {
      this.#level = level;
      this.beginStep(this.#step);
    });
  }
}
