/**
 * Reports a slow shutdown. Once it has taken a second, logs the step that is running, and then each
 * later step.
 */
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
   * Whether the node or cluster has the process to itself. If so, each line is a warning. Otherwise
   * lines are logged as info for the first ten seconds, so that a busy machine adds no warnings to
   * the output of a program's tests.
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
