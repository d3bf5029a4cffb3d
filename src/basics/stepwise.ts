/**
 * Long work as a generator that yields after each item. It uses no clock: its caller decides when
 * other work runs.
 */
export type StepwiseTask<T = void> = Generator<undefined, T, undefined>;

/** Does all the work without a pause. */
export function runToCompletion<T>(task: StepwiseTask<T>): T {
  for (;;) {
    const step = task.next();
    if (step.done === true) return step.value;
  }
}

export function* forEachStepwise<T>(items: Iterable<T>, callback: (item: T) => void): StepwiseTask {
  for (const item of items) {
    callback(item);
    yield;
  }
}

const SINGLE_ITEM_STEPS = 512;
const ITEMS_PER_LATER_STEP = 32;

/**
 * Whether to yield after the item at `index`, in loops whose items cost less than a `yield` through
 * several generators. Later items share a step. The first items are a step each, so that a short
 * loop can still be interrupted after any item.
 */
export const endsGrowingStep = (index: number): boolean =>
  index < SINGLE_ITEM_STEPS || index % ITEMS_PER_LATER_STEP === 0;

export function* forEachInGrowingSteps<T>(
  items: readonly T[],
  callback: (item: T, index: number) => void,
): StepwiseTask {
  for (let i = 0; i < items.length; i++) {
    callback(items[i] as T, i);
    if (endsGrowingStep(i)) yield;
  }
}

export function* mapStepwise<T, R>(items: Iterable<T>, mapItem: (item: T) => R): StepwiseTask<R[]> {
  const results: R[] = [];
  for (const item of items) {
    results.push(mapItem(item));
    yield;
  }
  return results;
}
