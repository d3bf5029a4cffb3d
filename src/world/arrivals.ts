/**
 * Tells which bytes of a file the disk may still be delivering. The quick check of the page cache counts their pages as present,
 * although a read would wait for them. Only these bytes need the slow check.
 */

/** After a read, the system reads ahead by itself. Even a busy disk has delivered those bytes after this time. */
const ARRIVAL_MS = 2000;

export class Arrivals {
  #reads = 0;
  #lastReadMs = 0;
  /** The bytes in [from, to) have arrived, and no read of them has begun since. */
  #from = 0;
  #to = 0;

  readBegins(position: number): void {
    this.#reads++;
    if (position === this.#to) return;
    this.#from = position;
    this.#to = position;
  }

  /** `size` is the number of bytes that were read. */
  readEnds(position: number, size: number, nowMs: number): void {
    this.#reads--;
    this.#lastReadMs = nowMs;
    this.noteArrived(position, size);
  }

  noteArrived(position: number, size: number): void {
    if (position <= this.#to) this.#to = Math.max(this.#to, position + size);
  }

  mayBePending(position: number, size: number): boolean {
    return position < this.#from || position + size > this.#to;
  }

  /** Whether the disk has ended all its work on the file. */
  areOver(nowMs: number): boolean {
    return this.#reads === 0 && nowMs > this.#lastReadMs + ARRIVAL_MS;
  }
}
