/**
 * A long list that grows at both ends without copying. Above its maximum length, it drops rows at
 * the lower end. While it is paused, new rows wait instead of moving the others.
 */

/**
 * `prepend` sorts a row by its time only if it is at most this much older than the top row. An
 * older one goes to the top, where the user sees it arrive.
 */
const MAX_REORDER_WINDOW_MS = 10_000;

export class RowBuffer<T> {
  /** Number of rows ever added at the top. */
  prependedCount = 0;
  /**
   * The rows that `prepend` has added, in reverse order, because arrays grow quickly only at their
   * end.
   */
  readonly #upperRows: T[] = [];
  readonly #lowerRows: T[] = [];
  readonly #maxRows: number;
  readonly #timeOf: ((row: T) => number) | undefined;
  /** The rows that have arrived during the pause, in order of arrival. */
  #pendingRows: T[] = [];
  #isPaused = false;

  /** With `timeOf`, rows that arrive late are sorted among the newest rows. */
  constructor(maxRows: number, timeOf?: (row: T) => number) {
    this.#maxRows = maxRows;
    this.#timeOf = timeOf;
  }

  /** Number of new rows that wait until the pause ends. */
  get pendingCount(): number {
    return this.#pendingRows.length;
  }

  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused;
    if (isPaused || this.#pendingRows.length === 0) return;

    const rows = this.#pendingRows;
    this.#pendingRows = [];
    this.prepend(rows);
  }

  /** Returns the newest rows, including those that wait. */
  getNewest(maxRows: number): T[] {
    const pendingRows = this.#pendingRows.slice(-maxRows).reverse();
    if (maxRows <= pendingRows.length) return pendingRows;
    return pendingRows.concat(this.slice(0, maxRows - pendingRows.length));
  }

  get length(): number {
    return this.#upperRows.length + this.#lowerRows.length;
  }

  get isFull(): boolean {
    return this.length >= this.#maxRows;
  }

  get first(): T | undefined {
    return this.#upperRows.at(-1) ?? this.#lowerRows[0];
  }

  /** Indexes count from the top. */
  slice(startIndex: number, endIndex: number): T[] {
    const upperRowCount = this.#upperRows.length;
    const upperStart = Math.max(0, upperRowCount - endIndex);
    const upperEnd = upperRowCount - startIndex;
    const upperSlice = upperEnd <= 0 ? [] : this.#upperRows.slice(upperStart, upperEnd).reverse();
    if (endIndex <= upperRowCount) return upperSlice;

    const lowerStart = Math.max(0, startIndex - upperRowCount);
    const lowerEnd = endIndex - upperRowCount;
    return upperSlice.concat(this.#lowerRows.slice(lowerStart, lowerEnd));
  }

  /** Adds `rows` in order of arrival: the last one becomes the top row. */
  prepend(rows: readonly T[]): void {
    if (this.#isPaused) {
      this.#pendingRows = this.#pendingRows.concat(rows).slice(-this.#maxRows);
      return;
    }

    const orderedRows =
      this.#timeOf === undefined ? rows : this.#mergeInTimeOrder(rows, this.#timeOf);
    for (const row of orderedRows) this.#upperRows.push(row);
    this.prependedCount += rows.length;

    const excessRowCount = this.length - this.#maxRows;
    if (excessRowCount <= 0) return;

    const droppedLowerRows = Math.min(excessRowCount, this.#lowerRows.length);
    this.#lowerRows.length -= droppedLowerRows;
    // Drop a tenth of the maximum length more than necessary, so that this splice, which moves all
    // remaining rows, is rare.
    if (excessRowCount > droppedLowerRows) {
      this.#upperRows.splice(0, excessRowCount - droppedLowerRows + Math.floor(this.#maxRows / 10));
    }
  }

  /**
   * Removes the upper rows that are newer than the oldest of `rows`. Returns the removed rows
   * together with `rows`, oldest first.
   */
  #mergeInTimeOrder(rows: readonly T[], timeOf: (row: T) => number): readonly T[] {
    const { first } = this;
    const latestMs = first === undefined ? Number.NEGATIVE_INFINITY : timeOf(first);
    const getSortTimeMs = (row: T): number =>
      timeOf(row) < latestMs - MAX_REORDER_WINDOW_MS ? latestMs : timeOf(row);

    const earliestMs = rows.reduce(
      (minMs, row) => Math.min(minMs, getSortTimeMs(row)),
      Number.POSITIVE_INFINITY,
    );

    const firstNewerIndex = this.#upperRows.findLastIndex((row) => timeOf(row) <= earliestMs) + 1;
    const newerRows = this.#upperRows.splice(firstNewerIndex);
    return [...newerRows, ...rows].sort((a, b) => getSortTimeMs(a) - getSortTimeMs(b));
  }

  append(rows: readonly T[]): void {
    const freeRowCount = Math.max(0, this.#maxRows - this.length);
    for (const row of rows.slice(0, freeRowCount)) this.#lowerRows.push(row);
  }
}
