/** Long work as a generator that yields after each item. It uses no clock: its caller decides when other work runs. */
export type Stepwise<T = void> = Generator<undefined, T, undefined>;

/** Does all the work without a pause. */
export function atOnce<T>(work: Stepwise<T>): T {
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
  }
}

export function* forEach<T>(items: Iterable<T>, run: (item: T) => void): Stepwise {
  for (const item of items) {
    run(item);
    yield;
  }
}

export function* mapped<T, R>(items: Iterable<T>, resultOf: (item: T) => R): Stepwise<R[]> {
  const results: R[] = [];
  for (const item of items) {
    results.push(resultOf(item));
    yield;
  }
  return results;
}
