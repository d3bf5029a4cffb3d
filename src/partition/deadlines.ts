/**
 * The deadlines of all waiting requests, in one binary heap with one timer. Cancelling an entry
 * only sets a flag. Cancelled entries leave the heap when they become due, or as soon as they make
 * up more than half of the heap.
 *
 * Most requests end long before their deadlines. The timer stays set when no entry is left, so that
 * the next requests need no new one. `stop` removes it.
 *
 * Invariants: a parent is never due later than its children; the timer, if set, fires no later than
 * the earliest deadline.
 */
import type { Clock, Timer } from '../world/clock.ts';

export interface Deadline {
  /** Does nothing if the entry has already run or was cancelled. */
  cancel(): void;
}

interface DeadlineEntry extends Deadline {
  readonly dueAtMs: number;
  callback: (() => void) | undefined;
}

const MIN_HEAP_SIZE_TO_COMPACT = 64;

export class DeadlineQueue {
  readonly #clock: Clock;
  #heap: DeadlineEntry[] = [];
  #cancelledCount = 0;
  #timer: Timer | undefined;
  #timerDueAtMs = Number.POSITIVE_INFINITY;
  #isStopped = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get size(): number {
    return this.#heap.length - this.#cancelledCount;
  }

  /**
   * Calls `callback` once after at least `delayMs`, unless it is cancelled. Entries run in the
   * order of their deadlines.
   */
  after(delayMs: number, callback: () => void): Deadline {
    const entry: DeadlineEntry = {
      dueAtMs: this.#clock.monotonic() + Math.max(0, delayMs),
      callback,
      cancel: () => {
        if (entry.callback === undefined) return;
        entry.callback = undefined;
        this.#cancelledCount++;
        this.#compact();
      },
    };

    this.#heap.push(entry);
    siftUp(this.#heap, this.#heap.length - 1);
    this.#armTimer();
    return entry;
  }

  /** Cancels all entries, and leaves no timer behind. Later entries never run. */
  stop(): void {
    this.#isStopped = true;
    for (const entry of this.#heap) entry.callback = undefined;
    this.#heap = [];
    this.#cancelledCount = 0;

    this.#timer?.cancel();
    this.#timer = undefined;
    this.#timerDueAtMs = Number.POSITIVE_INFINITY;
  }

  #armTimer(): void {
    if (this.#isStopped) return;

    const earliestEntry = this.#heap[0];
    if (earliestEntry === undefined || earliestEntry.dueAtMs >= this.#timerDueAtMs) return;

    this.#timer?.cancel();
    this.#timerDueAtMs = earliestEntry.dueAtMs;

    const delayMs = Math.max(0, Math.ceil(earliestEntry.dueAtMs - this.#clock.monotonic()));
    this.#timer = this.#clock.after(delayMs, () => {
      this.#timer = undefined;
      this.#timerDueAtMs = Number.POSITIVE_INFINITY;
      this.#runDueEntries();
    });
  }

  #runDueEntries(): void {
    const now = this.#clock.monotonic();
    for (;;) {
      const earliestEntry = this.#heap[0];
      if (earliestEntry === undefined) break;
      if (earliestEntry.callback !== undefined && earliestEntry.dueAtMs > now) break;

      removeFirst(this.#heap);
      const callback = earliestEntry.callback;
      if (callback === undefined) {
        this.#cancelledCount--;
        continue;
      }

      earliestEntry.callback = undefined;
      callback();
    }

    this.#armTimer();
  }

  #compact(): void {
    if (this.size === 0) {
      this.#heap = [];
      this.#cancelledCount = 0;
      return;
    }

    if (this.#heap.length < MIN_HEAP_SIZE_TO_COMPACT) return;
    if (this.#cancelledCount * 2 <= this.#heap.length) return;

    this.#heap = this.#heap.filter((entry) => entry.callback !== undefined);
    this.#cancelledCount = 0;
    // A sorted array is a heap.
    this.#heap.sort((a, b) => a.dueAtMs - b.dueAtMs);
  }
}

function siftUp(heap: DeadlineEntry[], startIndex: number): void {
  const entry = heap[startIndex];
  if (entry === undefined) return;

  let index = startIndex;
  while (index > 0) {
    const parentIndex = (index - 1) >> 1;
    const parent = heap[parentIndex];
    if (parent === undefined || parent.dueAtMs <= entry.dueAtMs) break;
    heap[index] = parent;
    index = parentIndex;
  }
  heap[index] = entry;
}

function removeFirst(heap: DeadlineEntry[]): void {
  const lastEntry = heap.pop();
  if (lastEntry === undefined || heap.length === 0) return;

  let index = 0;
  for (;;) {
    let childIndex = 2 * index + 1;
    let child = heap[childIndex];
    if (child === undefined) break;

    const rightChild = heap[childIndex + 1];
    if (rightChild !== undefined && rightChild.dueAtMs < child.dueAtMs) {
      child = rightChild;
      childIndex++;
    }

    if (child.dueAtMs >= lastEntry.dueAtMs) break;
    heap[index] = child;
    index = childIndex;
  }

  heap[index] = lastEntry;
}
