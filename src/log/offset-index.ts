/**
 * The offset index, a sparse map from offsets to positions: an entry has the position and the last offset of a batch.
 *
 * Entries have 8 bytes: int32 offset relative to the base offset, int32 position. Both columns rise strictly. Source: Apache
 * Kafka's OffsetIndex.
 */
import { lastAtMost } from '../basics/binary-search.ts';
import { IndexEntries } from './index-entries.ts';

export const OFFSET_ENTRY_SIZE = 8;

export interface OffsetEntry {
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

  entry(index: number): OffsetEntry {
    const at = index * OFFSET_ENTRY_SIZE;
    const { buffer } = this.entries;
    return { offset: this.baseOffset + buffer.readInt32BE(at), position: buffer.readInt32BE(at + 4) };
  }

  /** The base offset if there is no entry. */
  get lastOffset(): number {
    return this.count === 0 ? this.baseOffset : this.entry(this.count - 1).offset;
  }

  append(offset: number, position: number): void {
    if (this.count > 0 && offset <= this.lastOffset) {
      throw new Error(`offset index at ${this.baseOffset}: offset ${offset} after ${this.lastOffset}`);
    }
    const at = this.entries.add();
    this.entries.buffer.writeInt32BE(offset - this.baseOffset, at);
    this.entries.buffer.writeInt32BE(position, at + 4);
  }

  private slot(offset: number): number {
    const { buffer } = this.entries;
    return lastAtMost(this.count, (index) => buffer.readInt32BE(index * OFFSET_ENTRY_SIZE), offset - this.baseOffset);
  }

  private slotOfPosition(position: number): number {
    const { buffer } = this.entries;
    return lastAtMost(this.count, (index) => buffer.readInt32BE(index * OFFSET_ENTRY_SIZE + 4), position);
  }

  /** The last entry at or below `offset`; the start of the segment if there is none. */
  lookup(offset: number): OffsetEntry {
    const slot = this.slot(offset);
    return slot < 0 ? { offset: this.baseOffset, position: 0 } : this.entry(slot);
  }

  /** The last indexed position at or below `position`; 0 if there is none. */
  positionBefore(position: number): number {
    const slot = this.slotOfPosition(position);
    return slot < 0 ? 0 : this.entry(slot).position;
  }

  /** The offset of the first entry at or after `position`, as in OffsetIndex.fetchUpperBoundOffset of Apache Kafka. */
  offsetFrom(position: number): number | undefined {
    const slot = this.slotOfPosition(position - 1) + 1;
    return slot === this.count ? undefined : this.entry(slot).offset;
  }

  truncateTo(offset: number): void {
    this.entries.truncate(this.slot(offset - 1) + 1);
  }

  /** Whether offsets and positions rise and lie within the segment of `size` bytes. */
  isSane(size: number): boolean {
    let offset = -1;
    let position = 0;
    for (let i = 0; i < this.count; i++) {
      const entry = this.entry(i);
      if (entry.offset - this.baseOffset <= offset || entry.position <= position || entry.position >= size) return false;
      offset = entry.offset - this.baseOffset;
      position = entry.position;
    }
    return true;
  }
}
