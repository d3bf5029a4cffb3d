/**
 * Schedules background jobs. None starts after `stop` or while `isStopped` is true, and none
 * overlaps with itself.
 */
import type { Clock, Timer } from '../../world/clock.ts';
import { ClockTimeSlicer } from '../../world/slices.ts';

export interface JobSchedulerOptions {
  readonly clock: Clock;
  /** True if the disk has failed: no job may start. */
  isStopped(): boolean;
  onFailure(error: unknown): void;
}

export class JobScheduler {
  readonly #options: JobSchedulerOptions;
  readonly #timers = new Set<Timer>();
  #isStopRequested = false;

  constructor(options: JobSchedulerOptions) {
    this.#options = options;
  }

  get #isStopped(): boolean {
    return this.#isStopRequested || this.#options.isStopped();
  }

  scheduleOnce(delayMs: number, run: () => void | Promise<void>): void {
    // A job that is still running when `stop` is called must not schedule its next run.
    if (this.#isStopRequested) return;

    const timer = this.#options.clock.after(delayMs, () => {
      this.#timers.delete(timer);
      return this.#isStopped ? undefined : run();
    });
    this.#timers.add(timer);
  }

  /**
   * Runs the job `intervalMs` after the previous run has ended; never if the interval is
   * Number.MAX_SAFE_INTEGER.
   */
  schedulePeriodic(
    intervalMs: number,
    run: () => Promise<void>,
    initialDelayMs: number = intervalMs,
  ): void {
    if (intervalMs >= Number.MAX_SAFE_INTEGER) return;

    const runAndReschedule = (): Promise<void> =>
      run().then(
        () => this.scheduleOnce(intervalMs, runAndReschedule),
        (error: unknown) => this.#options.onFailure(error),
      );
    this.scheduleOnce(initialDelayMs, runAndReschedule);
  }

  /**
   * Calls `run` for each item, and yields to the event loop from time to time. After `stop`, the
   * remaining items are skipped.
   */
  async forEach<T>(items: Iterable<T>, run: (item: T) => void): Promise<void> {
    const timeSlicer = new ClockTimeSlicer(this.#options.clock, { mayItemsBeSlow: true });
    for (const item of [...items]) {
      if (this.#isStopped) return;
      run(item);
      if (timeSlicer.shouldYield()) await timeSlicer.yieldToEventLoop();
    }
  }

  stop(): void {
    this.#isStopRequested = true;
    for (const timer of this.#timers) timer.cancel();
    this.#timers.clear();
  }
}
