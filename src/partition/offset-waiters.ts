/**
 * Callbacks that wait until an offset is reached. They run in the order of their offsets. Most of
 * them are also added in this order, because offsets grow with each append. But a duplicate batch
 * of an idempotent producer waits for an earlier offset, so its callback is inserted before others.
 *
 * Invariant: the offsets of waiting callbacks never decrease.
 */
import { ErrorCode } from '../wire/generated/errors.ts';

/** `failure` is NONE if the offset was reached; otherwise, it is the error that prevented this. */
export type OffsetReachedCallback = (failure: ErrorCode) => void;

interface Waiter {
  readonly offset: number;
  readonly callback: OffsetReachedCallback;
}

/**
 * The empty list that all instances share, to save memory with thousands of partitions. Nothing is
 * added to it.
 */
const NO_WAITERS: Waiter[] = [];

export class OffsetWaiters {
  #waiters = NO_WAITERS;

  get size(): number {
    return this.#waiters.length;
  }

  add(offset: number, callback: OffsetReachedCallback): void {
    const waiters = this.#waiters;
    const lastWaiter = waiters.at(-1);
    const waiter = { offset, callback };

    if (lastWaiter === undefined) {
      this.#waiters = [waiter];
    } else if (lastWaiter.offset <= offset) {
      waiters.push(waiter);
    } else {
      const index = waiters.findIndex((otherWaiter) => otherWaiter.offset > offset);
      waiters.splice(index, 0, waiter);
    }
  }

  /**
   * Runs the callbacks that wait for `offset` or a lower offset. Callbacks added in the meantime
   * wait for the next call.
   */
  notifyReached(offset: number): void {
    const waiters = this.#waiters;
    let dueCount = 0;
    for (const waiter of waiters) {
      if (waiter.offset > offset) break;
      dueCount++;
    }
    if (dueCount === 0) return;

    const dueWaiters = dueCount === waiters.length ? waiters : waiters.splice(0, dueCount);
    if (dueWaiters === waiters) this.#waiters = NO_WAITERS;
    for (const waiter of dueWaiters) waiter.callback(ErrorCode.NONE);
  }

  fail(failure: ErrorCode): void {
    const waiters = this.#waiters;
    this.#waiters = NO_WAITERS;
    for (const waiter of waiters) waiter.callback(failure);
  }
}
