/**
 * Divides work over many items into slices, between which the event loop serves other clients.
 *
 * Invariants:
 * - Work on a few items reads no clock and creates no promise.
 * - A slice ends after a few milliseconds or after a number of items, so work also gives way on a
 *   clock that stands still.
 * - Of all the work that has yielded on one clock, one continues in each turn, in order of arrival.
 *
 * An asynchronous loop uses a `TimeSlicer`. Code without a clock, such as a state machine, is a
 * generator that yields after each item (`basics/stepwise.ts`). Any state may change at a pause, so
 * work prepares in slices and publishes in one step. A simulation has tiny slices, so that crashes
 * also happen in the middle of work.
 */
import type { StepwiseTask } from '../basics/stepwise.ts';
import type { Clock } from './clock.ts';

export type TimeSlicerClock = Pick<Clock, 'monotonic' | 'endOfTurn' | 'maxItemsPerSlice'>;

/**
 * Use it as `if (timeSlicer.shouldYield()) await timeSlicer.yieldToEventLoop()`.
 * Any state may have changed after the `await`.
 */
export interface TimeSlicer {
  /** Counts finished items, one by default. Returns true if the slice is over. */
  shouldYield(itemCount?: number): boolean;
  /** Lets other work run, and begins the next slice. */
  yieldToEventLoop(): Promise<void>;
}

export interface TimeSliceOptions {
  readonly sliceMs?: number;
  /**
   * Set it if a single item may take milliseconds. The slice is then timed from its start, and not
   * only after ITEMS_BEFORE_TIMING items.
   */
  readonly mayItemsBeSlow?: boolean;
}

const DEFAULT_SLICE_MS = 3;
const MAX_ITEMS_PER_SLICE = 2000;
/** The first slice reads the clock only after this many items, so short work never reads it. */
const ITEMS_BEFORE_TIMING = 16;
const MAX_CONCURRENCY = 8;

/**
 * Whether this many items reach the limit of one slice, so that work on them has to yield even if
 * it takes no time.
 */
export const hasEnoughItemsToYield = (clock: TimeSlicerClock, itemCount: number): boolean =>
  itemCount >= (clock.maxItemsPerSlice ?? MAX_ITEMS_PER_SLICE);

/** Times the slices of one piece of work. */
export class ClockTimeSlicer implements TimeSlicer {
  readonly #clock: TimeSlicerClock;
  readonly #sliceMs: number;
  #itemCount = 0;
  #endMs: number | undefined;

  constructor(clock: TimeSlicerClock, options?: TimeSliceOptions) {
    this.#clock = clock;
    this.#sliceMs = options?.sliceMs ?? DEFAULT_SLICE_MS;
    if (options?.mayItemsBeSlow === true) this.#startSliceTimer();
  }

  shouldYield(itemCount = 1): boolean {
    this.#itemCount += itemCount;
    if (hasEnoughItemsToYield(this.#clock, this.#itemCount)) return true;
    if (this.#endMs !== undefined) return this.#clock.monotonic() >= this.#endMs;
    if (this.#itemCount >= ITEMS_BEFORE_TIMING) this.#startSliceTimer();
    return false;
  }

  async yieldToEventLoop(): Promise<void> {
    await yieldToEventLoopFairly(this.#clock);
    this.#itemCount = 0;
    this.#startSliceTimer();
  }

  #startSliceTimer(): void {
    this.#endMs = this.#clock.monotonic() + this.#sliceMs;
  }
}

/**
 * Runs the generator `work` to its end, and lets other work run between slices. The first slice
 * runs synchronously, so the result is a promise only if more are needed.
 */
export function runInTimeSlices<T>(work: StepwiseTask<T>, timeSlicer: TimeSlicer): T | Promise<T> {
  const step = runSlice(work, timeSlicer);
  return step.done === true ? step.value : runRemainingSlices(work, timeSlicer);
}

function runSlice<T>(work: StepwiseTask<T>, timeSlicer: TimeSlicer): IteratorResult<undefined, T> {
  for (;;) {
    const step = work.next();
    if (step.done === true || timeSlicer.shouldYield()) return step;
  }
}

async function runRemainingSlices<T>(work: StepwiseTask<T>, timeSlicer: TimeSlicer): Promise<T> {
  for (;;) {
    await timeSlicer.yieldToEventLoop();
    const step = runSlice(work, timeSlicer);
    if (step.done === true) return step.value;
  }
}

/**
 * Calls `run` for each item, for a few items at once, in slices. For work that may wait for the
 * disk, but often does not. Rejects only when all calls have ended.
 */
export async function forEachConcurrently<T>(
  items: readonly T[],
  clock: TimeSlicerClock,
  run: (item: T) => Promise<unknown>,
): Promise<void> {
  let nextIndex = 0;
  const runWorker = async (): Promise<void> => {
    const timeSlicer = new ClockTimeSlicer(clock, { mayItemsBeSlow: true });
    while (nextIndex < items.length) {
      await run(items[nextIndex++] as T);
      if (nextIndex < items.length && timeSlicer.shouldYield()) await timeSlicer.yieldToEventLoop();
    }
  };

  const workers = Array.from({ length: Math.min(MAX_CONCURRENCY, items.length) }, runWorker);
  // `Promise.all` alone would reject at the first failure, while other calls still run.
  await Promise.allSettled(workers);
  await Promise.all(workers);
}

const resumeQueueByClock = new WeakMap<object, (() => void)[]>();

/**
 * Yields to the event loop. Callers wait in a queue, and only one resumes in each turn. Without the
 * queue, fifty long tasks would block the event loop for fifty slices in one turn.
 */
export function yieldToEventLoopFairly(clock: Pick<Clock, 'endOfTurn'>): Promise<void> {
  return new Promise((resolve) => {
    const existingQueue = resumeQueueByClock.get(clock);
    if (existingQueue !== undefined) {
      existingQueue.push(resolve);
      return;
    }

    const queue: (() => void)[] = [resolve];
    resumeQueueByClock.set(clock, queue);

    const resumeNext = (): void => {
      queue.shift()?.();
      if (queue.length > 0) clock.endOfTurn(resumeNext);
      else resumeQueueByClock.delete(clock);
    };
    clock.endOfTurn(resumeNext);
  });
}

/**
 * Waits for work that others have scheduled for the end of this turn. Long work uses
 * `ClockTimeSlicer` or `yieldToEventLoopFairly` instead.
 */
export function waitForEndOfTurn(clock: Pick<Clock, 'endOfTurn'>): Promise<void> {
  return new Promise((resolve) => clock.endOfTurn(resolve));
}
