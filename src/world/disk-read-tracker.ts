/**
 * Tells which bytes of a file the disk may still be reading into the page cache. The quick check of
 * whether bytes are in the page cache counts such pages as present, although a read would wait for
 * them. So only these bytes need the slower, exact check.
 */

/**
 * After a read, the system reads ahead by itself. Even a busy disk has delivered those bytes after
 * this time.
 */
const OS_READ_AHEAD_GRACE_MS = 2000;

export class DiskReadTracker {
  #activeReadCount = 0;
  #lastReadMs = 0;
  /** The system reads only forwards, so the bytes before every read are not being loaded. */
  #lowestReadPosition = Number.POSITIVE_INFINITY;
  /** The bytes in [loadedStart, loadedEnd) have arrived, and no read of them has begun since. */
  #loadedStart = 0;
  #loadedEnd = 0;

  onReadStarted(position: number): void {
    this.#activeReadCount++;
    this.#lowestReadPosition = Math.min(this.#lowestReadPosition, position);
    if (position === this.#loadedEnd) return;
    this.#loadedStart = position;
    this.#loadedEnd = position;
  }

  /** `size` is the number of bytes that were read. */
  onReadFinished(position: number, size: number, nowMs: number): void {
    this.#activeReadCount--;
    this.#lastReadMs = nowMs;
    this.markLoaded(position, size);
  }

  markLoaded(position: number, size: number): void {
    if (position <= this.#loadedEnd) this.#loadedEnd = Math.max(this.#loadedEnd, position + size);
  }

  mayStillBeLoading(position: number, size: number): boolean {
    if (position + size <= this.#lowestReadPosition) return false;
    return position < this.#loadedStart || position + size > this.#loadedEnd;
  }

  /**
   * Whether no read is running, and the system's read-ahead after the last one has had time to
   * finish.
   */
  isIdle(nowMs: number): boolean {
    return this.#activeReadCount === 0 && nowMs > this.#lastReadMs + OS_READ_AHEAD_GRACE_MS;
  }
}
