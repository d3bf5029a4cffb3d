/**
 * Runs the operations of a controller one after the other, in slices. If none is running, a small
 * one runs synchronously.
 */
import type { StepwiseTask } from '../../basics/stepwise.ts';
import { runInSlices, type SliceClock, ClockTimeSlicer } from '../../world/slices.ts';

interface QueuedOperation {
  readonly work: StepwiseTask;
  readonly onFailure: (error: unknown) => void;
}

export class DecisionQueue {
  readonly #clock: SliceClock;
  /** The first one is running. */
  readonly #operations: QueuedOperation[] = [];

  constructor(clock: SliceClock) {
    this.#clock = clock;
  }

  add(work: StepwiseTask, onFailure: (error: unknown) => void): void {
    if (this.#operations.push({ work, onFailure }) === 1) {
      void runInSlices(this.#runAll(), new ClockTimeSlicer(this.#clock));
    }
  }

  *#runAll(): StepwiseTask {
    for (
      let operation = this.#operations[0];
      operation !== undefined;
      operation = this.#operations[0]
    ) {
      try {
        yield* operation.work;
      } catch (error) {
        operation.onFailure(error);
      }
      this.#operations.shift();
      if (this.#operations.length > 0) yield;
    }
  }
}
