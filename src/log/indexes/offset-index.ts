/**
 * The offset index, a sparse map from offsets to positions: an entry has the position and the last
 * offset of a batch.
 *
 * Entries have 8 bytes: int32 offset relative to the base offset, int32 position. Both columns rise
 * strictly. Source: Apache Kafka's OffsetIndex.
 */
import { findFloorIndex } from '../../basics/binary-search.ts';
import { IndexEntries } from './index-entries.ts';

export const OFFSET_ENTRY_SIZE = 8;

export interface OffsetIndexEntry {
  readonly offset: number;
  readonly position: number;
}

export class OffsetIndex {
  readonly baseOffset: number;
  readonly entries: IndexEntries;

  constructor(baseOffset: number, entries: IndexEntries = new IndexEntries(OFFSET_ENTRY_SIZE)) {
    this.baseOffset = baseOffset;
    this.entries = entries;
  }

  get count(): number {
    return this.entries.count;
  }

  getEntry(index: number): OffsetIndexEntry {
    const entryPosition = index * OFFSET_ENTRY_SIZE;
    const { buffer } = this.entries;
    return {
      offset: this.baseOffset + buffer.readInt32BE(entryPosition),
      position: buffer.readInt32BE(entryPosition + 4),
    };
  }

  /** The offset of the last entry; the segment's base offset if there is none. */
  get lastOffset(): number {
    return this.count === 0 ? this.baseOffset : this.getEntry(this.count - 1).offset;
  }

  append(offset: number, position: number): void {
    if (this.count > 0 && offset <= this.lastOffset) {
      throw new Error(
        `offset index at ${this.baseOffset}: offset ${offset} after ${this.lastOffset}`,
      );
    }

    const entryPosition = this.entries.allocateEntry();
    this.entries.buffer.writeInt32BE(offset - this.baseOffset, entryPosition);
    this.entries.buffer.writeInt32BE(position, entryPosition + 4);
  }

  #findSlotByOffset(offset: number): number {
    const { buffer } = this.entries;
    return findFloorIndex(
      this.count,
      (index) => buffer.readInt32BE(index * OFFSET_ENTRY_SIZE),
      offset - this.baseOffset,
    );
  }

  #findSlotByPosition(position: number): number {
    const { buffer } = this.entries;
    return findFloorIndex(
      this.count,
      (index) => buffer.readInt32BE(index * OFFSET_ENTRY_SIZE + 4),
      position,
    );
  }

  /** The last entry at or below `offset`; the start of the segment if there is none. */
  lookup(offset: number): OffsetIndexEntry {
    const slot = this.#findSlotByOffset(offset);
    return slot < 0 ? { offset: this.baseOffset, position: 0 } : this.getEntry(slot);
  }

  /** The last indexed position at or below `position`; 0 if there is none. */
  findFloorPosition(position: number): number {
    const slot = this.#findSlotByPosition(position);
    return slot < 0 ? 0 : this.getEntry(slot).position;
  }

  /**
   * The offset of the first entry at or after `position`, as in OffsetIndex.fetchUpperBoundOffset
   * of Apache Kafka.
   */
  findUpperBoundOffset(position: number): number | undefined {
    const slot = this.#findSlotByPosition(position - 1) + 1;
    return slot === this.count ? undefined : this.getEntry(slot).offset;
  }

  truncateTo(offset: number): void {
    this.entries.truncate(this.#findSlotByOffset(offset - 1) + 1);
  }

  /** Whether offsets and positions rise and lie within the segment of `segmentSize` bytes. */
  isValid(segmentSize: number): boolean {
    let previousRelativeOffset = -1;
    let previousPosition = 0;

    for (let i = 0; i < this.count; i++) {
      const { offset, position } = this.getEntry(i);
      const relativeOffset = offset - this.baseOffset;
      if (relativeOffset <= previousRelativeOffset) return false;
      if (position <= previousPosition || position >= segmentSize) return false;

      previousRelativeOffset = relativeOffset;
      previousPosition = position;
    }

    return true;
  }
}
