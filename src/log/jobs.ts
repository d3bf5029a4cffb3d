/** Schedules background jobs. None starts after `stop` or while `isStopped` is true, and none overlaps with itself. */
import type { Clock, Timer } from '../world/clock.ts';
import { Slices } from '../world/slices.ts';

export interface JobsOptions {
  readonly clock: Clock;
  /** True if the disk has failed: no job may start. */
  isStopped(): boolean;
  onFailure(error: unknown): void;
}

export class Jobs {
  private readonly o: JobsOptions;
  private readonly timers = new Set<Timer>();
  private stopped = false;

  constructor(o: JobsOptions) {
    this.o = o;
  }

  private get isStopped(): boolean {
    return this.stopped || this.o.isStopped();
  }

  later(delayMs: number, run: () => void | Promise<void>): void {
    // A job that is still running when `stop` is called must not schedule its next run.
    if (this.stopped) return;
    const timer = this.o.clock.after(delayMs, () => {
      this.timers.delete(timer);
      return this.isStopped ? undefined : run();
    });
    this.timers.add(timer);
  }

  /** Runs the job `intervalMs` after the previous run has ended; never if the interval is Number.MAX_SAFE_INTEGER. */
  repeat(intervalMs: number, run: () => Promise<void>, firstMs: number = intervalMs): void {
    if (intervalMs >= Number.MAX_SAFE_INTEGER) return;
    const again = (): Promise<void> =>
      run().then(
        () => this.later(intervalMs, again),
        (error: unknown) => this.o.onFailure(error),
      );
    this.later(firstMs, again);
  }

  /** Calls `run` for each element, in slices. After `stop`, the remaining elements are skipped. */
  async forEach<T>(all: Iterable<T>, run: (one: T) => void): Promise<void> {
    const pace = new Slices(this.o.clock, { areItemsLarge: true });
    for (const one of [...all]) {
      if (this.isStopped) return;
      run(one);
      if (pace.isDue()) await pace.rest();
    }
  }

  stop(): void {
    this.stopped = true;
    for (const timer of this.timers) timer.cancel();
    this.timers.clear();
  }
}
