/**
 * Runs the operations of a controller one after the other, and yields to the event loop during long
 * ones. If the queue is empty, a short operation is finished before `add` returns.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import type { StepwiseTask } from '../../basics/stepwise.ts';
import { runInTimeSlices, type TimeSlicerClock, ClockTimeSlicer } from '../../world/slices.ts';

interface QueuedOperation {
  readonly work: StepwiseTask;
  readonly onFailure: (error: unknown) => void;
}

export class DecisionQueue {
  readonly #clock: TimeSlicerClock;
  /** The first operation in the list is the one that is running. */
  readonly #operations: QueuedOperation[] = [];

  constructor(clock: TimeSlicerClock) {
    this.#clock = clock;
  }

  add(work: StepwiseTask, onFailure: (error: unknown) => void): void {
    this.#operations.push({ work, onFailure });
    if (this.#operations.length === 1) {
      assertNeverRejects(runInTimeSlices(this.#runAll(), new ClockTimeSlicer(this.#clock)));
    }
  }

  *#runAll(): StepwiseTask {
    let operation = this.#operations[0];
    while (operation !== undefined) {
      try {
        yield* operation.work;
      } catch (error) {
        operation.onFailure(error);
      }

      this.#operations.shift();
      if (this.#operations.length > 0) yield;
      operation = this.#operations[0];
    }
  }
}
