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

export function* mapStepwise<T, R>(items: Iterable<T>, mapItem: (item: T) => R): StepwiseTask<R[]> {
  const results: R[] = [];
  for (const item of items) {
    results.push(mapItem(item));
    yield;
  }
  return results;
}
