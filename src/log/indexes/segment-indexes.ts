/**
 * The indexes of one segment: offset index, time index and transaction index.
 *
 * Invariants: the indexes of an active segment are in memory and are written when it is rolled,
 * synced or closed; the indexes of other segments are only in their files. The offset index gets an
 * entry for a batch if more than index.interval.bytes were appended since the last entry. At the
 * same time, the time index gets the greatest timestamp so far. It gets the greatest timestamp
 * again when the segment is rolled. Source: Apache Kafka's LogSegment.
 */
import type { Files } from '../../world/files.ts';
import type { FileHandleCache } from '../files/file-handles.ts';
import { readIndexEntriesAround, type IndexEntries, readIndexEntries } from './index-entries.ts';
import { syncFile, withFile } from '../files/opened-file.ts';
import { OFFSET_ENTRY_SIZE, type OffsetIndexEntry, OffsetIndex } from './offset-index.ts';
import {
  OFFSET_INDEX_SUFFIX,
  TIME_INDEX_SUFFIX,
  TRANSACTION_INDEX_SUFFIX,
} from '../segments/segment-names.ts';
import { readInt64 } from '../../wire/int64.ts';
import { TIME_ENTRY_SIZE, type TimeIndexEntry, TimeIndex } from './time-index.ts';
import {
  type AbortedTransaction,
  areMarkersAscending,
  formatTransactionIndex,
  iterateTransactionsFrom,
  parseTransactionIndex,
  readTransactionsFrom,
  TRANSACTION_ENTRY_SIZE,
  clampLastStableOffsets,
} from './transaction-index.ts';

export const INDEX_SUFFIXES = [
  OFFSET_INDEX_SUFFIX,
  TIME_INDEX_SUFFIX,
  TRANSACTION_INDEX_SUFFIX,
] as const;

export interface IndexedSegment {
  readonly files: Files;
  readonly baseOffset: number;
  /** The current path of the segment's file with this suffix. */
  pathOf(suffix: string): string;
}

interface LoadedIndexes {
  readonly offsets: OffsetIndex;
  readonly times: TimeIndex;
}

export class SegmentIndexes {
  readonly #segment: IndexedSegment;
  /**
   * The offset index and the time index, while they are in memory: for a segment that is being
   * appended to or recovered.
   */
  #loadedIndexes: LoadedIndexes | undefined;
  #areIndexesDirty = false;
  #areFilesSynced = true;
  #bytesSinceLastEntry = 0;
  #maxTimestampEntry: TimeIndexEntry | undefined;
  /** The greatest offset that `areFilesValid` has found in the index files. */
  #maxIndexedOffset = -1;
  #cachedAbortedTransactions: AbortedTransaction[] | undefined;
  #isTransactionIndexDirty = false;

  constructor(segment: IndexedSegment) {
    this.#segment = segment;
  }

  /** Starts the indexes of a new segment, which has no files yet. */
  initializeEmpty(): void {
    const { baseOffset } = this.#segment;
    this.#loadedIndexes = {
      offsets: new OffsetIndex(baseOffset),
      times: new TimeIndex(baseOffset),
    };
    this.#areIndexesDirty = true;
  }

  /** Empties the indexes before the segment is scanned. The next write replaces their files. */
  reset(): void {
    this.initializeEmpty();
    this.#maxIndexedOffset = -1;
    this.#maxTimestampEntry = { timestamp: -1, offset: this.#segment.baseOffset };
    this.#bytesSinceLastEntry = 0;
    this.#cachedAbortedTransactions = [];
    this.#isTransactionIndexDirty = true;
  }

  #readIndexFile(suffix: string, entrySize: number): IndexEntries | undefined {
    return readIndexEntries(this.#segment.files, this.#segment.pathOf(suffix), entrySize);
  }

  #loadIndexes(): LoadedIndexes {
    const { baseOffset } = this.#segment;
    const offsetEntries = this.#readIndexFile(OFFSET_INDEX_SUFFIX, OFFSET_ENTRY_SIZE);
    const timeEntries = this.#readIndexFile(TIME_INDEX_SUFFIX, TIME_ENTRY_SIZE);
    this.#areIndexesDirty = offsetEntries === undefined || timeEntries === undefined;

    return {
      offsets: new OffsetIndex(baseOffset, offsetEntries),
      times: new TimeIndex(baseOffset, timeEntries),
    };
  }

  /** Whether the index files are consistent with a log file of `size` bytes. */
  areFilesValid(size: number): boolean {
    const { files, baseOffset } = this.#segment;
    const offsetEntries = this.#readIndexFile(OFFSET_INDEX_SUFFIX, OFFSET_ENTRY_SIZE);
    const timeEntries = this.#readIndexFile(TIME_INDEX_SUFFIX, TIME_ENTRY_SIZE);
    if (offsetEntries === undefined || timeEntries === undefined) return false;

    const path = this.#segment.pathOf(TRANSACTION_INDEX_SUFFIX);
    if (files.stat(path) !== undefined) {
      const transactions = parseTransactionIndex(files.readFile(path), baseOffset);
      if (transactions === undefined || !areMarkersAscending(transactions)) return false;
    }

    const offsetIndex = new OffsetIndex(baseOffset, offsetEntries);
    const timeIndex = new TimeIndex(baseOffset, timeEntries);
    if (offsetIndex.count + timeIndex.count > 0) {
      this.#maxIndexedOffset = Math.max(offsetIndex.lastOffset, timeIndex.lastEntry.offset);
    }
    return offsetIndex.isValid(size) && timeIndex.isValid();
  }

  /** Whether the index files, as read by `areFilesValid`, have offsets at or above `nextOffset`. */
  hasEntriesAtOrAbove(nextOffset: number): boolean {
    return this.#maxIndexedOffset >= nextOffset;
  }

  /**
   * The indexes in memory, which are read from their files if necessary. Only for the last segment
   * of a log.
   */
  get inMemoryIndexes(): LoadedIndexes {
    this.#loadedIndexes ??= this.#loadIndexes();
    return this.#loadedIndexes;
  }

  /** Notes a batch of `size` bytes at `position`. */
  indexBatch(
    lastOffset: number,
    maxTimestamp: number,
    position: number,
    size: number,
    indexIntervalBytes: number,
  ): void {
    const { offsets, times } = this.inMemoryIndexes;
    let maxTimestampEntry = this.#maxTimestampEntry ?? this.getMaxTimestampEntry();
    if (maxTimestamp > maxTimestampEntry.timestamp) {
      maxTimestampEntry = { timestamp: maxTimestamp, offset: lastOffset };
      this.#maxTimestampEntry = maxTimestampEntry;
    }

    if (this.#bytesSinceLastEntry > indexIntervalBytes) {
      offsets.append(lastOffset, position);
      times.maybeAppend(maxTimestampEntry.timestamp, maxTimestampEntry.offset);
      this.#bytesSinceLastEntry = 0;
      this.#areIndexesDirty = true;
    }
    this.#bytesSinceLastEntry += size;
  }

  addAbortedTransaction(transaction: AbortedTransaction): void {
    this.#cachedAbortedTransactions ??= [...this.getAbortedTransactions()];
    this.#cachedAbortedTransactions.push(transaction);
    this.#isTransactionIndexDirty = true;
  }

  getAbortedTransactions(): readonly AbortedTransaction[] {
    if (this.#cachedAbortedTransactions !== undefined) return this.#cachedAbortedTransactions;

    const { files, baseOffset } = this.#segment;
    const path = this.#segment.pathOf(TRANSACTION_INDEX_SUFFIX);
    const entries =
      files.stat(path) === undefined
        ? undefined
        : parseTransactionIndex(files.readFile(path), baseOffset);
    // Apache Kafka may have stored a last stable offset that is too high. It would end a reader's
    // search for aborted transactions too early, so it is lowered.
    const transactions = clampLastStableOffsets(entries ?? []);

    // The transactions of rolled segments are not cached, or memory would grow with the log.
    if (transactions.length === 0 || this.#loadedIndexes !== undefined) {
      this.#cachedAbortedTransactions = transactions;
    }
    return transactions;
  }

  /**
   * The aborted transactions whose markers are at or after `startOffset`. Iterate at once: the
   * result may keep a file open, and does not follow changes of the index.
   */
  iterateAbortedTransactions(startOffset: number): Iterable<AbortedTransaction> {
    if (this.#cachedAbortedTransactions === undefined && this.#loadedIndexes === undefined) {
      const { files, baseOffset } = this.#segment;
      const path = this.#segment.pathOf(TRANSACTION_INDEX_SUFFIX);
      const hasEntries = (files.stat(path)?.size ?? 0) >= TRANSACTION_ENTRY_SIZE;
      if (hasEntries) return readTransactionsFrom(files, path, baseOffset, startOffset);
    }

    const entries = this.getAbortedTransactions();
    return entries.length === 0 ? entries : iterateTransactionsFrom(entries, startOffset);
  }

  /**
   * The greatest timestamp and the last offset of its batch; (-1, base offset) if no batch has one.
   */
  getMaxTimestampEntry(): TimeIndexEntry {
    if (this.#maxTimestampEntry !== undefined) return this.#maxTimestampEntry;

    const timeIndex =
      this.#loadedIndexes?.times ??
      new TimeIndex(
        this.#segment.baseOffset,
        this.#readIndexFile(TIME_INDEX_SUFFIX, TIME_ENTRY_SIZE),
      );
    this.#maxTimestampEntry = timeIndex.lastEntry;
    return this.#maxTimestampEntry;
  }

  setMaxTimestampEntry(maxTimestampEntry: TimeIndexEntry): void {
    this.#maxTimestampEntry = maxTimestampEntry;
  }

  areFull(segmentIndexBytes: number): boolean {
    const { offsets, times } = this.inMemoryIndexes;
    // The time index keeps one slot for the entry that the roll adds.
    return (
      offsets.count >= Math.floor(segmentIndexBytes / OFFSET_ENTRY_SIZE) ||
      times.count >= Math.floor(segmentIndexBytes / TIME_ENTRY_SIZE) - 1
    );
  }

  /** The last entry at or below `offset`; the start of the segment if there is none. */
  lookup(offset: number): OffsetIndexEntry {
    const { baseOffset } = this.#segment;
    if (offset <= baseOffset) return { offset: baseOffset, position: 0 };
    return this.#loadOffsetIndexAround(0, offset - baseOffset).lookup(offset);
  }

  /** The last indexed position at or below `position`; 0 if there is none. */
  findFloorPosition(position: number): number {
    return this.#loadOffsetIndexAround(4, position).findFloorPosition(position);
  }

  /** The offset of the first entry at or after `position`; undefined if there is none. */
  findUpperBoundOffset(position: number): number | undefined {
    return this.#loadOffsetIndexAround(4, position - 1).findUpperBoundOffset(position);
  }

  /** The last entry at or below `timestamp`; (-1, base offset) if there is none. */
  lookupTimestamp(timestamp: number): TimeIndexEntry {
    if (this.#loadedIndexes !== undefined) return this.#loadedIndexes.times.lookup(timestamp);

    const entries = this.#searchIndexFile(TIME_INDEX_SUFFIX, TIME_ENTRY_SIZE, readInt64, timestamp);
    return new TimeIndex(this.#segment.baseOffset, entries).lookup(timestamp);
  }

  /**
   * The offset index, or the part of its file around `targetKey`. `keyPosition`: 0 for the relative
   * offset, 4 for the position.
   */
  #loadOffsetIndexAround(keyPosition: 0 | 4, targetKey: number): OffsetIndex {
    if (this.#loadedIndexes !== undefined) return this.#loadedIndexes.offsets;

    const readKey = (bytes: Buffer, position: number): number =>
      bytes.readInt32BE(position + keyPosition);
    const entries = this.#searchIndexFile(
      OFFSET_INDEX_SUFFIX,
      OFFSET_ENTRY_SIZE,
      readKey,
      targetKey,
    );
    return new OffsetIndex(this.#segment.baseOffset, entries);
  }

  #searchIndexFile(
    suffix: string,
    entrySize: number,
    readKey: (bytes: Buffer, position: number) => number,
    targetKey: number,
  ): IndexEntries | undefined {
    const path = this.#segment.pathOf(suffix);
    if (this.#segment.files.stat(path) === undefined) return undefined;

    return withFile(this.#segment.files, path, 'read', (file) =>
      readIndexEntriesAround(file, entrySize, readKey, targetKey),
    );
  }

  /** Removes all entries at or above `nextOffset`, and forgets the cached greatest timestamp. */
  truncateTo(nextOffset: number): void {
    const { offsets, times } = this.inMemoryIndexes;
    offsets.truncateTo(nextOffset);
    times.truncateTo(nextOffset);
    this.#cachedAbortedTransactions = this.getAbortedTransactions().filter(
      (transaction) => transaction.lastOffset < nextOffset,
    );

    this.#isTransactionIndexDirty = true;
    this.#areIndexesDirty = true;
    this.#bytesSinceLastEntry = 0;
    this.#maxTimestampEntry = undefined;
  }

  /**
   * The segment is rolled: adds the last time index entry, writes the indexes and drops them from
   * memory.
   */
  finalizeAndUnload(): void {
    this.appendFinalTimeEntry();
    this.#write();
    this.#loadedIndexes = undefined;

    const cachedTransactionCount = this.#cachedAbortedTransactions?.length ?? 0;
    if (cachedTransactionCount > 0) this.#cachedAbortedTransactions = undefined;
  }

  /**
   * Adds the greatest timestamp to the time index, as Apache Kafka does when a segment is rolled or
   * recovered.
   */
  appendFinalTimeEntry(): void {
    if (this.#loadedIndexes === undefined || this.#maxTimestampEntry === undefined) return;

    const { times } = this.#loadedIndexes;
    const previousCount = times.count;
    times.maybeAppend(this.#maxTimestampEntry.timestamp, this.#maxTimestampEntry.offset);
    if (times.count !== previousCount) this.#areIndexesDirty = true;
  }

  /** Writes the index files that have changed, without preallocated space and without a sync. */
  #write(): void {
    const { files } = this.#segment;
    if (this.#loadedIndexes !== undefined && this.#areIndexesDirty) {
      const { offsets, times } = this.#loadedIndexes;
      files.writeFile(this.#segment.pathOf(OFFSET_INDEX_SUFFIX), offsets.entries.toBuffer());
      files.writeFile(this.#segment.pathOf(TIME_INDEX_SUFFIX), times.entries.toBuffer());
      this.#areIndexesDirty = false;
      this.#areFilesSynced = false;
    }

    if (this.#isTransactionIndexDirty) this.#writeTransactionIndex();
  }

  /**
   * Brings the file of the transaction index up to date. Appends if possible, because a power
   * failure during a rewrite could lose entries that are already synced.
   */
  #writeTransactionIndex(): void {
    const { files } = this.#segment;
    const path = this.#segment.pathOf(TRANSACTION_INDEX_SUFFIX);
    const content = formatTransactionIndex(this.#cachedAbortedTransactions ?? []);
    const existingContent = files.stat(path) === undefined ? undefined : files.readFile(path);
    this.#isTransactionIndexDirty = false;

    const isFileUpToDate =
      existingContent === undefined ? content.length === 0 : existingContent.equals(content);
    if (isFileUpToDate) return;

    this.#areFilesSynced = false;
    const canAppend =
      existingContent !== undefined &&
      content.subarray(0, existingContent.length).equals(existingContent);
    if (content.length === 0) {
      files.remove(path);
    } else if (canAppend) {
      withFile(files, path, 'write', (file) =>
        file.write([content.subarray(existingContent.length)], existingContent.length),
      );
    } else {
      files.writeFile(path, content);
    }
  }

  /**
   * Writes and syncs the transaction index if it has changed. Recovery could not rebuild this
   * index, since it does not scan the synced part of the log.
   */
  async syncTransactionIndex(): Promise<void> {
    if (!this.#isTransactionIndexDirty) return;

    const { files } = this.#segment;
    const path = this.#segment.pathOf(TRANSACTION_INDEX_SUFFIX);
    this.#writeTransactionIndex();
    if (files.stat(path) === undefined) return;

    await syncFile(files, path);
    // The directory may have been renamed meanwhile.
    const currentPath = this.#segment.pathOf(TRANSACTION_INDEX_SUFFIX);
    await files.syncDirectory(currentPath.slice(0, currentPath.lastIndexOf('/')));
  }

  get areUnsynced(): boolean {
    return !this.#areFilesSynced;
  }

  async sync(handles: FileHandleCache): Promise<void> {
    this.#areFilesSynced = true;
    const paths = INDEX_SUFFIXES.map((suffix) => this.#segment.pathOf(suffix));
    const existingPaths = paths.filter((path) => this.#segment.files.stat(path) !== undefined);

    await Promise.all(existingPaths.map((path) => handles.withFile(path, (file) => file.sync())));
    for (const path of paths) handles.closeFile(path);
  }
}
