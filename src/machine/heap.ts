/**
 * A binary heap. It returns items of equal rank in the order of java.util.PriorityQueue, so that
 * the tasks of streams groups go to the same members as in Apache Kafka.
 *
 * Invariant: no item ranks before its parent at `(index - 1) >> 1`. An item's rank changes only
 * while the item is not in the heap.
 */
export class Heap<T> {
  readonly #isBefore: (a: T, b: T) => boolean;
  readonly #items: T[] = [];

  constructor(isBefore: (a: T, b: T) => boolean, items: Iterable<T> = []) {
    this.#isBefore = isBefore;
    for (const item of items) this.add(item);
  }

  get first(): T | undefined {
    return this.#items[0];
  }

  add(item: T): void {
    let index = this.#items.length;
    while (index > 0) {
      const parentIndex = (index - 1) >> 1;
      const parent = this.#items[parentIndex] as T;
      if (!this.#isBefore(item, parent)) break;
      this.#items[index] = parent;
      index = parentIndex;
    }

    this.#items[index] = item;
  }

  pop(): T | undefined {
    const firstItem = this.#items[0];
    const lastItem = this.#items.pop();
    const { length } = this.#items;
    if (lastItem === undefined || length === 0) return firstItem;

    let index = 0;
    while (2 * index + 1 < length) {
      let childIndex = 2 * index + 1;
      const rightChildIndex = childIndex + 1;
      const isRightChildFirst =
        rightChildIndex < length &&
        this.#isBefore(this.#items[rightChildIndex] as T, this.#items[childIndex] as T);
      if (isRightChildFirst) childIndex = rightChildIndex;

      const child = this.#items[childIndex] as T;
      if (!this.#isBefore(child, lastItem)) break;
      this.#items[index] = child;
      index = childIndex;
    }

    this.#items[index] = lastItem;
    return firstItem;
  }
}
