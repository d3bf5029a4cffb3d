/**
 * Deadlines, at most one per key. Postponing a deadline, as every heartbeat does, only changes a
 * number; the heap entry moves when it reaches the top.
 *
 * Invariant: every key has a heap entry at or before its deadline.
 */
import { Heap } from './heap.ts';

interface AlarmHeapEntry {
  readonly deadlineMs: number;
  readonly insertionOrder: number;
  readonly key: string;
}

interface Alarm<T> {
  deadlineMs: number;
  /** Time of the alarm's earliest heap entry. */
  heapDeadlineMs: number;
  payload: T;
}

export class Alarms<T> {
  readonly #alarmsByKey = new Map<string, Alarm<T>>();
  readonly #heap = new Heap<AlarmHeapEntry>(
    (a, b) =>
      a.deadlineMs < b.deadlineMs ||
      (a.deadlineMs === b.deadlineMs && a.insertionOrder < b.insertionOrder),
  );
  #nextInsertionOrder = 0;

  get size(): number {
    return this.#alarmsByKey.size;
  }

  getDeadlineMs(key: string): number | undefined {
    return this.#alarmsByKey.get(key)?.deadlineMs;
  }

  set(key: string, deadlineMs: number, payload: T): void {
    const alarm = this.#alarmsByKey.get(key);
    if (alarm !== undefined) {
      alarm.deadlineMs = deadlineMs;
      alarm.payload = payload;
      if (alarm.heapDeadlineMs <= deadlineMs) return;
      alarm.heapDeadlineMs = deadlineMs;
    } else {
      this.#alarmsByKey.set(key, { deadlineMs, heapDeadlineMs: deadlineMs, payload });
    }

    this.#heap.add({ deadlineMs, insertionOrder: this.#nextInsertionOrder++, key });
  }

  cancel(key: string): void {
    this.#alarmsByKey.delete(key);
  }

  /** Postpones all deadlines that `shouldPostpone` selects. */
  postpone(delayMs: number, shouldPostpone: (payload: T) => boolean): void {
    for (const alarm of this.#alarmsByKey.values()) {
      if (shouldPostpone(alarm.payload)) alarm.deadlineMs += delayMs;
    }
  }

  /** The earliest deadline; Infinity when there is none. */
  get nextDeadlineMs(): number {
    this.#discardStaleHeapEntries();
    return this.#heap.first?.deadlineMs ?? Number.POSITIVE_INFINITY;
  }

  takeDue(nowMs: number): T | undefined {
    this.#discardStaleHeapEntries();
    const earliestEntry = this.#heap.first;
    if (earliestEntry === undefined || earliestEntry.deadlineMs > nowMs) return undefined;

    this.#heap.pop();
    const alarm = this.#alarmsByKey.get(earliestEntry.key);
    this.#alarmsByKey.delete(earliestEntry.key);
    return alarm?.payload;
  }

  /**
   * Drops cancelled entries from the top of the heap, and moves postponed entries to their new
   * position.
   */
  #discardStaleHeapEntries(): void {
    for (
      let earliestEntry = this.#heap.first;
      earliestEntry !== undefined;
      earliestEntry = this.#heap.first
    ) {
      const alarm = this.#alarmsByKey.get(earliestEntry.key);
      const isUpToDate =
        alarm !== undefined &&
        alarm.heapDeadlineMs === earliestEntry.deadlineMs &&
        alarm.deadlineMs === earliestEntry.deadlineMs;
      if (isUpToDate) return;

      this.#heap.pop();
      if (alarm === undefined || alarm.heapDeadlineMs !== earliestEntry.deadlineMs) continue;

      alarm.heapDeadlineMs = alarm.deadlineMs;
      this.#heap.add({
        deadlineMs: alarm.deadlineMs,
        insertionOrder: this.#nextInsertionOrder++,
        key: earliestEntry.key,
      });
    }
  }
}
