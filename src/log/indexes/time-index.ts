/**
 * The time index, a sparse map from timestamps to offsets: an entry has the greatest timestamp so
 * far and the last offset of its batch.
 *
 * Entries have 12 bytes: int64 timestamp, int32 offset relative to the base offset. Timestamps rise
 * strictly. Source: Apache Kafka's TimeIndex.
 */
import { findFloorIndex } from '../../basics/binary-search.ts';
import { readInt64, toWritableInt64, writeInt64 } from '../../wire/int64.ts';
import { IndexEntries } from './index-entries.ts';

export const TIME_ENTRY_SIZE = 12;

export interface TimeIndexEntry {
  readonly timestamp: number;
  readonly offset: number;
}

export class TimeIndex {
  readonly baseOffset: number;
  readonly entries: IndexEntries;

  constructor(baseOffset: number, entries: IndexEntries = new IndexEntries(TIME_ENTRY_SIZE)) {
    this.baseOffset = baseOffset;
    this.entries = entries;
  }

  get count(): number {
    return this.entries.count;
  }

  getEntry(index: number): TimeIndexEntry {
    const entryPosition = index * TIME_ENTRY_SIZE;
    const { buffer } = this.entries;
    return {
      timestamp: readInt64(buffer, entryPosition),
      offset: this.baseOffset + buffer.readInt32BE(entryPosition + 8),
    };
  }

  /** (-1, base offset) if there is no entry. */
  get lastEntry(): TimeIndexEntry {
    return this.count === 0
      ? { timestamp: -1, offset: this.baseOffset }
      : this.getEntry(this.count - 1);
  }

  /** Adds an entry if its timestamp is greater than that of the last entry. */
  maybeAppend(timestamp: number, offset: number): void {
    const { lastEntry } = this;
    if (timestamp <= lastEntry.timestamp) return;
    if (this.count > 0 && offset < lastEntry.offset) {
      throw new Error(
        `time index at ${this.baseOffset}: offset ${offset} after ${lastEntry.offset}`,
      );
    }

    const entryPosition = this.entries.allocateEntry();
    if (Number.isSafeInteger(timestamp)) writeInt64(this.entries.buffer, timestamp, entryPosition);
    else this.entries.buffer.writeBigInt64BE(BigInt(toWritableInt64(timestamp)), entryPosition);
    this.entries.buffer.writeInt32BE(offset - this.baseOffset, entryPosition + 8);
  }

  /** The last entry at or below `timestamp`; (-1, base offset) if there is none. */
  lookup(timestamp: number): TimeIndexEntry {
    const { buffer } = this.entries;
    const slot = findFloorIndex(
      this.count,
      (index) => readInt64(buffer, index * TIME_ENTRY_SIZE),
      timestamp,
    );
    return slot < 0 ? { timestamp: -1, offset: this.baseOffset } : this.getEntry(slot);
  }

  truncateTo(offset: number): void {
    const { buffer } = this.entries;
    const lastRetainedSlot = findFloorIndex(
      this.count,
      (index) => buffer.readInt32BE(index * TIME_ENTRY_SIZE + 8),
      offset - this.baseOffset - 1,
    );
    this.entries.truncate(lastRetainedSlot + 1);
  }

  isValid(): boolean {
    let previousEntry: TimeIndexEntry | undefined;
    for (let i = 0; i < this.count; i++) {
      const entry = this.getEntry(i);
      if (entry.offset < this.baseOffset) return false;

      const isOutOfOrder =
        previousEntry !== undefined &&
        (entry.timestamp <= previousEntry.timestamp || entry.offset <= previousEntry.offset);
      if (isOutOfOrder) return false;
      previousEntry = entry;
    }

    return true;
  }
}
