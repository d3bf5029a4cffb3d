/**
 * The segments of a log by base offset. An open log has at least one segment. The last segment is
 * active.
 */
import type { Segment } from './segment.ts';

export class LogSegments {
  #sortedSegments: Segment[] = [];

  get count(): number {
    return this.#sortedSegments.length;
  }

  values(): readonly Segment[] {
    return this.#sortedSegments;
  }

  get sizeInBytes(): number {
    let size = 0;
    for (const segment of this.#sortedSegments) size += segment.size;
    return size;
  }

  get first(): Segment {
    return this.#getByIndex(0);
  }

  get active(): Segment {
    return this.#getByIndex(this.#sortedSegments.length - 1);
  }

  #getByIndex(index: number): Segment {
    const segment = this.#sortedSegments[index];
    if (segment === undefined) throw new Error('a log without segments');
    return segment;
  }

  /** Adds the segment in order. It replaces an existing segment with the same base offset. */
  add(segment: Segment): void {
    const lastSegment = this.#sortedSegments[this.#sortedSegments.length - 1];
    if (lastSegment === undefined) {
      // Do not use `push`: it reserves memory for more segments, but most logs have only one.
      this.#sortedSegments = [segment];
      return;
    }

    if (lastSegment.baseOffset < segment.baseOffset) {
      this.#sortedSegments.push(segment);
      return;
    }

    const otherSegments = this.#sortedSegments.filter(
      (otherSegment) => otherSegment.baseOffset !== segment.baseOffset,
    );
    this.#sortedSegments = [...otherSegments, segment].toSorted(
      (a, b) => a.baseOffset - b.baseOffset,
    );
  }

  remove(segment: Segment): void {
    this.#sortedSegments = this.#sortedSegments.filter((otherSegment) => otherSegment !== segment);
  }

  /** Index of the last segment that begins at or below `offset`; -1 if there is none. */
  #findFloorIndex(offset: number): number {
    let low = 0;
    let high = this.#sortedSegments.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#getByIndex(middle).baseOffset <= offset) low = middle + 1;
      else high = middle;
    }

    return low - 1;
  }

  floorSegment(offset: number): Segment | undefined {
    return this.#sortedSegments[this.#findFloorIndex(offset)];
  }

  /** The first segment that begins above `offset`. */
  higherSegment(offset: number): Segment | undefined {
    return this.#sortedSegments[this.#findFloorIndex(offset) + 1];
  }

  /**
   * The segment that contains `offset` and all later segments. If `offset` is below the first
   * segment, all segments.
   */
  listFromOffset(offset: number): readonly Segment[] {
    return this.#sortedSegments.slice(Math.max(0, this.#findFloorIndex(offset)));
  }
}
