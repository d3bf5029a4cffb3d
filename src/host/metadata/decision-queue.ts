/** Runs the operations of a controller one after the other, in slices. If none is running, a small one runs synchronously. */
import type { Stepwise } from '../../basics/stepwise.ts';
import { inSlices, type SliceClock, Slices } from '../../world/slices.ts';

interface Waiting {
  readonly work: Stepwise;
  readonly onFailure: (error: unknown) => void;
}

export class DecisionQueue {
  readonly #clock: SliceClock;
  /** The first one is running. */
  readonly #waiting: Waiting[] = [];

  constructor(clock: SliceClock) {
    this.#clock = clock;
  }

  add(work: Stepwise, onFailure: (error: unknown) => void): void {
    if (this.#waiting.push({ work, onFailure }) === 1) void inSlices(this.#runAll(), new Slices(this.#clock));
  }

  *#runAll(): Stepwise {
    for (let first = this.#waiting[0]; first !== undefined; first = this.#waiting[0]) {
      try {
        yield* first.work;
      } catch (error) {
        first.onFailure(error);
      }
      this.#waiting.shift();
      if (this.#waiting.length > 0) yield;
    }
  }
}
