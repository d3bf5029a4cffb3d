/**
 * Divides work over many items into slices, between which the event loop serves other clients.
 *
 * Invariants:
 * - Work on a few items reads no clock and creates no promise.
 * - A slice ends after a few milliseconds or after a number of items, so work also gives way on a clock that stands still.
 * - Of all the work that rests on one clock, one continues in each turn, in the order of arrival.
 *
 * An asynchronous loop has `if (pace.isDue()) await pace.rest()`. Code without a clock, such as a state machine, is a generator
 * that yields after each item (`basics/stepwise.ts`). Any state may change at a pause, so work prepares in slices and publishes
 * in one step. A simulation has tiny slices, so that crashes also happen in the middle of work.
 */
import type { StepwiseTask } from '../basics/stepwise.ts';
import type { Clock } from './clock.ts';

export type SliceClock = Pick<Clock, 'monotonic' | 'endOfTurn' | 'sliceItems'>;

/** Use it as `if (pace.isDue()) await pace.rest()`. Any state may have changed after the `await`. */
export interface Pace {
  /** Counts finished items, one by default. Returns true if the slice is over. */
  isDue(items?: number): boolean;
  /** Lets other work run, and begins the next slice. */
  rest(): Promise<void>;
}

export interface SliceOptions {
  readonly sliceMs?: number;
  /** True if a single item may take milliseconds. The time then counts from the first item. */
  readonly areItemsLarge?: boolean;
}

const SLICE_MS = 3;
const SLICE_ITEMS = 2000;
/** The time of the first slice counts from this item. */
const FEW_ITEMS = 16;
const LANES = 8;

/** Whether one pass over this many items is a whole slice, however cheap each item is. */
export const fillsSlice = (clock: SliceClock, items: number): boolean => items >= (clock.sliceItems ?? SLICE_ITEMS);

/** The pace of one piece of work. */
export class Slices implements Pace {
  readonly #clock: SliceClock;
  readonly #sliceMs: number;
  #items = 0;
  #endMs: number | undefined;

  constructor(clock: SliceClock, options?: SliceOptions) {
    this.#clock = clock;
    this.#sliceMs = options?.sliceMs ?? SLICE_MS;
    if (options?.areItemsLarge === true) this.#begin();
  }

  isDue(items = 1): boolean {
    this.#items += items;
    if (fillsSlice(this.#clock, this.#items)) return true;
    if (this.#endMs !== undefined) return this.#clock.monotonic() >= this.#endMs;
    if (this.#items >= FEW_ITEMS) this.#begin();
    return false;
  }

  async rest(): Promise<void> {
    await giveWay(this.#clock);
    this.#items = 0;
    this.#begin();
  }

  #begin(): void {
    this.#endMs = this.#clock.monotonic() + this.#sliceMs;
  }
}

/** Runs the first slice synchronously. Returns a promise only if the work needs more. Other work may run at each `yield`. */
export function inSlices<T>(work: StepwiseTask<T>, pace: Pace): T | Promise<T> {
  const step = runSlice(work, pace);
  return step.done === true ? step.value : runRest(work, pace);
}

function runSlice<T>(work: StepwiseTask<T>, pace: Pace): IteratorResult<undefined, T> {
  for (;;) {
    const step = work.next();
    if (step.done === true || pace.isDue()) return step;
  }
}

async function runRest<T>(work: StepwiseTask<T>, pace: Pace): Promise<T> {
  for (;;) {
    await pace.rest();
    const step = runSlice(work, pace);
    if (step.done === true) return step.value;
  }
}

/**
 * Calls `run` for each item, for a few items at once, in slices. For work that may wait for the disk, but often does not. Rejects
 * only when all calls have ended.
 */
export async function inLanes<T>(items: readonly T[], clock: SliceClock, run: (item: T) => Promise<unknown>): Promise<void> {
  let next = 0;
  const lane = async (): Promise<void> => {
    const pace = new Slices(clock, { areItemsLarge: true });
    while (next < items.length) {
      await run(items[next++] as T);
      if (next < items.length && pace.isDue()) await pace.rest();
    }
  };
  const lanes = Array.from({ length: Math.min(LANES, items.length) }, lane);
  await Promise.allSettled(lanes);
  await Promise.all(lanes);
}

const resting = new WeakMap<object, (() => void)[]>();

/** Ends a slice unconditionally. Without the queue, fifty pieces of work would block the loop for fifty slices. */
export function giveWay(clock: Pick<Clock, 'endOfTurn'>): Promise<void> {
  return new Promise((resolve) => {
    const known = resting.get(clock);
    if (known !== undefined) return void known.push(resolve);
    const queue: (() => void)[] = [resolve];
    resting.set(clock, queue);
    const resumeOne = (): void => {
      queue.shift()?.();
      if (queue.length > 0) clock.endOfTurn(resumeOne);
      else resting.delete(clock);
    };
    clock.endOfTurn(resumeOne);
  });
}

/** Waits for work that others have scheduled for the end of this turn. Long work uses `Slices` or `giveWay` instead. */
export function endOfTurn(clock: Pick<Clock, 'endOfTurn'>): Promise<void> {
  return new Promise((resolve) => clock.endOfTurn(resolve));
}
