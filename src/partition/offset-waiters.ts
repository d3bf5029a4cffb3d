/**
 * Callbacks that wait until an offset is reached. They run in the order of their offsets. Most of them are also added in this
 * order, because offsets grow with each append. But a duplicate batch of an idempotent producer waits for an earlier offset, so
 * its callback is inserted before others.
 *
 * Invariant: the offsets of waiting callbacks never decrease.
 */
import { ErrorCode } from '../wire/generated/errors.ts';

/** `failure` is NONE if the offset was reached; otherwise, it is the error that prevented this. */
export type WhenReached = (failure: ErrorCode) => void;

interface Waiter {
  readonly offset: number;
  readonly run: WhenReached;
}

export class OffsetWaiters {
  #waiting: Waiter[] = [];

  get size(): number {
    return this.#waiting.length;
  }

  add(offset: number, run: WhenReached): void {
    const waiting = this.#waiting;
    const last = waiting.at(-1);
    const waiter = { offset, run };
    if (last === undefined) this.#waiting = [waiter];
    else if (last.offset <= offset) waiting.push(waiter);
    else {
      const index = waiting.findIndex((other) => other.offset > offset);
      waiting.splice(index, 0, waiter);
    }
  }

  /** Runs the callbacks that wait for `offset` or a lower offset. Callbacks added in the meantime wait for the next call. */
  reached(offset: number): void {
    const waiting = this.#waiting;
    let count = 0;
    for (const waiter of waiting) {
      if (waiter.offset > offset) break;
      count++;
    }
    if (count === 0) return;
    const due = count === waiting.length ? waiting : waiting.splice(0, count);
    if (due === waiting) this.#waiting = [];
    for (const waiter of due) waiter.run(ErrorCode.NONE);
  }

  fail(failure: ErrorCode): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const waiter of waiting) waiter.run(failure);
  }
}
