/**
 * One segment: a `.log` file of batches and its indexes.
 *
 * Invariants: batches are adjacent in the file; their offsets rise and lie in [baseOffset,
 * baseOffset + 2^31). Only the last segment of a log changes, and only at its end. If a crash comes
 * before the indexes are written, the segment is scanned again. Source: Apache Kafka's LogSegment.
 */
import type { Clock } from '../../world/clock.ts';
import { type FileRange, type Files, type HeldFile, StorageFailure } from '../../world/files.ts';
import {
  BATCH_OVERHEAD,
  readBatchSize,
  readLastOffset,
  readMaxTimestamp,
  MIN_BATCH_BYTES,
} from './batch-header.ts';
import {
  findSegmentFileEnd,
  findEndOfCompleteBatchesInFile,
  type SegmentFileEnd,
  findBatchPosition,
  canSegmentHoldOffset,
  isBatchInOffsetRange,
  isValidIndexEntry,
} from './batch-search.ts';
import { CorruptBatch } from './corrupt-batch.ts';
import type { FileHandleCache } from '../files/file-handles.ts';
import type { OffsetIndexEntry } from '../indexes/offset-index.ts';
import type { TimeIndexEntry } from '../indexes/time-index.ts';
import { copyFileRange } from '../files/opened-file.ts';
import { INDEX_SUFFIXES, SegmentIndexes } from '../indexes/segment-indexes.ts';
import {
  COPY_SUFFIX,
  formatDeletedSuffix,
  LOG_SUFFIX,
  OFFSET_INDEX_SUFFIX,
  formatOffsetAsFileNamePrefix,
  TIME_INDEX_SUFFIX,
} from './segment-names.ts';

/**
 * How many later index entries a search tries in order to get past corrupt bytes. A corrupt range
 * seldom spans more.
 */
const MAX_INDEX_PROBES = 16;

export interface SegmentContext {
  readonly files: Files;
  readonly handles: FileHandleCache;
  readonly clock: Pick<Clock, 'now'>;
  readonly directory: string;
}

interface DeletionState {
  readonly inode: number | undefined;
  isRemoved: boolean;
}

export class Segment {
  readonly baseOffset: number;
  readonly indexes: SegmentIndexes;
  /**
   * Path of the log file. Changes when the partition is moved to another directory, and when the
   * segment is compacted.
   */
  path: string;
  readonly handles: FileHandleCache;
  readonly files: Files;
  readonly clock: Pick<Clock, 'now'>;
  /**
   * What follows the usual extension of all file names: `.cleaned`, `.swap` or `.deleted`. Empty
   * for a normal segment.
   */
  #suffix: string;
  /** Size in bytes, including queued batches. */
  size: number;
  /**
   * Earlier writes and reads have shown that the file has valid, adjacent batches up to this
   * position. The rest may be corrupt.
   */
  #verifiedBytes = 0;
  /**
   * Number of truncations. A file range from before a truncation is invalid, since other bytes may
   * have been appended.
   */
  #truncationCount = 0;
  /**
   * Set when the segment is deleted or replaced. Its files can still be read until they are
   * removed.
   */
  #deletionState: DeletionState | undefined;
  rollJitterMs = 0;
  createdMs: number;
  /** Greatest timestamp of the first batch; undefined if not read yet. */
  #firstTimestamp: number | undefined;

  constructor(context: SegmentContext, baseOffset: number, size: number, suffix = '') {
    this.files = context.files;
    this.handles = context.handles;
    this.clock = context.clock;
    this.baseOffset = baseOffset;
    this.#suffix = suffix;
    this.path = `${context.directory}/${formatOffsetAsFileNamePrefix(baseOffset)}${LOG_SUFFIX}${suffix}`;
    this.size = size;
    this.createdMs = context.clock.now();
    this.indexes = new SegmentIndexes(this);
  }

  pathOf(suffix: string): string {
    const basePath = this.path.slice(0, -LOG_SUFFIX.length - this.#suffix.length);
    return basePath + suffix + this.#suffix;
  }

  /**
   * Call it after the partition's folder was renamed to `directory`. Closes the files of the old
   * paths.
   */
  relocate(directory: string): void {
    for (const path of this.listFilePaths()) this.handles.closeFile(path);
    this.path = `${directory}/${formatOffsetAsFileNamePrefix(this.baseOffset)}${LOG_SUFFIX}${this.#suffix}`;
  }

  /** Paths of all files that the segment may have, the log file first. */
  listFilePaths(): string[] {
    return [LOG_SUFFIX, ...INDEX_SUFFIXES].map((suffix) => this.pathOf(suffix));
  }

  /**
   * Adds `.deleted` to the file names, and returns the new names. Pending responses can still be
   * sent from these files. If an earlier deleted file has the name, a number is added, so that it
   * is not overwritten.
   */
  renameToDeleted(): string[] {
    let deletedSuffix = formatDeletedSuffix(0);
    const isTaken = (path: string): boolean => this.files.stat(path + deletedSuffix) !== undefined;
    for (let attempt = 1; this.listFilePaths().some(isTaken); attempt++) {
      deletedSuffix = formatDeletedSuffix(attempt);
    }

    const existingPaths = this.listFilePaths().filter(
      (path) => this.files.stat(path) !== undefined,
    );
    this.rename(this.#suffix + deletedSuffix);
    this.#deletionState = { inode: this.files.stat(this.path)?.inode, isRemoved: false };
    return existingPaths.map((path) => path.slice(path.lastIndexOf('/') + 1) + deletedSuffix);
  }

  /**
   * Marks the segment as deleted together with its partition. Its files keep their names, and are
   * in `directory` from now on. Pending responses can still be sent from them.
   */
  markPartitionDeleted(directory: string): void {
    this.relocate(directory);
    this.#deletionState ??= { inode: this.files.stat(this.path)?.inode, isRemoved: false };
  }

  /**
   * Notes that the files of this deleted segment are being removed, so that responses no longer
   * open them.
   */
  markFilesRemoved(): void {
    if (this.#deletionState !== undefined) this.#deletionState.isRemoved = true;
  }

  /**
   * A written range of the file, for a response. The file is opened only when the response is sent.
   */
  createFileRange(position: number, length: number, isClosed: () => boolean): FileRange {
    const truncationCount = this.#truncationCount;
    return {
      position,
      length,
      // Opens the file, and keeps it open until the reader calls `giveBack`.
      hold: () => {
        if (this.#truncationCount !== truncationCount) {
          throw new StorageFailure('read', this.path, 'truncated since the read began');
        }
        if (this.#deletionState !== undefined) return this.#openDeletedFile(this.#deletionState);
        if (isClosed()) throw new StorageFailure('read', this.path, 'closed');
        return this.handles.acquire(this.path);
      },
    };
  }

  /**
   * Opens the file of a deleted segment for one reader. It bypasses the cache of open files, where
   * the handle would stay open after the file is removed.
   */
  #openDeletedFile({ inode, isRemoved }: DeletionState): HeldFile {
    // Compare the inode, because another file may have got the same name by now.
    if (isRemoved || inode === undefined || this.files.stat(this.path)?.inode !== inode) {
      throw new StorageFailure('read', this.path, 'deleted, and file.delete.delay.ms has passed');
    }

    const file = this.files.open(this.path, 'read');
    return { file, giveBack: () => file.close() };
  }

  /** Renames all files to end with `suffix`, the log file first, unless the segment is deleted. */
  rename(suffix: string): void {
    if (this.#deletionState !== undefined) return;

    for (const oldPath of this.listFilePaths()) {
      const newPath = oldPath.slice(0, oldPath.length - this.#suffix.length) + suffix;
      this.handles.closeFile(oldPath);
      this.handles.closeFile(newPath);
      if (this.files.stat(oldPath) !== undefined) this.files.rename(oldPath, newPath);
    }

    this.path = this.path.slice(0, this.path.length - this.#suffix.length) + suffix;
    this.#suffix = suffix;
  }

  /** Sizes of the two index files, by which segments are grouped for compaction. */
  getIndexSizes(): { readonly offsetIndexBytes: number; readonly timeIndexBytes: number } {
    const getFileSize = (suffix: string): number => this.files.stat(this.pathOf(suffix))?.size ?? 0;
    return {
      offsetIndexBytes: getFileSize(OFFSET_INDEX_SUFFIX),
      timeIndexBytes: getFileSize(TIME_INDEX_SUFFIX),
    };
  }

  /** Greatest timestamp of the first batch; -1 if it has none. */
  getFirstBatchTimestamp(): number {
    if (this.#firstTimestamp === undefined && this.size >= MIN_BATCH_BYTES) {
      const header = Buffer.alloc(BATCH_OVERHEAD);
      const bytesRead = this.handles.getFile(this.path).read(header, 0);
      const hasHeader = bytesRead >= Math.min(BATCH_OVERHEAD, readBatchSize(header, 0));
      this.#firstTimestamp = hasHeader ? readMaxTimestamp(header, 0) : -1;
    }

    return this.#firstTimestamp ?? -1;
  }

  areAllFilesEmpty(): boolean {
    const [, offsetIndexBytes, timeIndexBytes, transactionIndexBytes] = this.listFilePaths().map(
      (path) => this.files.stat(path)?.size,
    );
    return (
      this.size === 0 &&
      offsetIndexBytes === 0 &&
      timeIndexBytes === 0 &&
      transactionIndexBytes === undefined
    );
  }

  canHoldOffset(offset: number): boolean {
    return canSegmentHoldOffset(this.baseOffset, offset);
  }

  /**
   * Adds complete batches at the end of the segment to its size and indexes. The caller writes them
   * to the file.
   */
  indexAppendedBatches(records: Buffer, indexIntervalBytes: number): void {
    let bufferPosition = 0;
    const startPosition = this.size;

    while (bufferPosition < records.length) {
      const size = readBatchSize(records, bufferPosition);
      this.indexBatch(
        readLastOffset(records, bufferPosition),
        readMaxTimestamp(records, bufferPosition),
        startPosition + bufferPosition,
        size,
        indexIntervalBytes,
      );
      bufferPosition += size;
    }

    this.size = startPosition + records.length;
    this.markRangeVerified(startPosition, this.size);
  }

  /** Notes that [startPosition, endPosition) has valid, adjacent batches. */
  markRangeVerified(startPosition: number, endPosition: number): void {
    if (startPosition <= this.#verifiedBytes && endPosition > this.#verifiedBytes) {
      this.#verifiedBytes = endPosition;
    }
  }

  isVerifiedUpTo(endPosition: number): boolean {
    return endPosition <= this.#verifiedBytes;
  }

  indexBatch(
    lastOffset: number,
    maxTimestamp: number,
    position: number,
    size: number,
    indexIntervalBytes: number,
  ): void {
    if (position === 0) this.#firstTimestamp = maxTimestamp;
    this.indexes.indexBatch(lastOffset, maxTimestamp, position, size, indexIntervalBytes);
  }

  /**
   * The time that retention uses: the greatest timestamp, or the modification time if no batch has
   * one.
   */
  getLargestTimestamp(): number {
    const { timestamp } = this.indexes.getMaxTimestampEntry();
    return timestamp >= 0 ? timestamp : this.getLastModifiedMs();
  }

  /**
   * Returns the age that is compared with segment.ms: the time from the first batch's timestamp to
   * `timestamp`, or the time since the segment's creation if that batch has none.
   */
  computeAgeForRollMs(timestamp: number): number {
    const firstTimestamp = this.getFirstBatchTimestamp();
    return firstTimestamp >= 0 ? timestamp - firstTimestamp : this.clock.now() - this.createdMs;
  }

  getLastModifiedMs(): number {
    return this.files.stat(this.path)?.modifiedMs ?? this.createdMs;
  }

  /**
   * End position of the last complete batch at or before `position`. `position` may be inside a
   * batch.
   */
  findBatchBoundaryBefore(position: number, startPosition: number): number {
    const file = this.handles.getFile(this.path);
    const scanStartPosition = Math.max(startPosition, this.indexes.findFloorPosition(position));
    return findEndOfCompleteBatchesInFile(file, scanStartPosition, position);
  }

  /**
   * Position of a batch that begins at or before `offset`, as near as the index allows; 0 if the
   * index entry is wrong.
   */
  findScanStartPosition(offset: number, size: number = this.size): number {
    const entry = this.indexes.lookup(offset);
    const file = this.handles.getFile(this.path);
    return isValidIndexEntry(file, entry, this.baseOffset, size) ? entry.position : 0;
  }

  /**
   * Position of the first written batch whose last offset is in [offset, upperBoundOffset); the
   * size if there is none. Throws CorruptBatch.
   */
  findPositionOfOffset(
    offset: number,
    writtenSize: number,
    upperBoundOffset: number = Number.POSITIVE_INFINITY,
  ): number {
    const file = this.handles.getFile(this.path);
    const startPosition = this.findScanStartPosition(offset, writtenSize);
    const position = findBatchPosition(file, startPosition, writtenSize, offset, upperBoundOffset);
    if (position < writtenSize) return position;

    // Either there is no such batch, or it comes after a batch with an invalid length. In the
    // second case, the index may lead to it. (Apache Kafka continues in the next segment.)
    const laterBatchPosition = this.#findBatchViaLaterIndexEntries(
      offset,
      writtenSize,
      upperBoundOffset,
    );
    if (laterBatchPosition !== undefined) {
      const entry = { offset, position: laterBatchPosition };
      if (isValidIndexEntry(file, entry, this.baseOffset, writtenSize)) return laterBatchPosition;
    }

    // If the index knows batches that the scan cannot reach, reporting the end of the segment would
    // make the reader skip records without noticing.
    const indexedPosition =
      laterBatchPosition ?? this.indexes.lookup(Number.MAX_SAFE_INTEGER).position;
    if (indexedPosition <= startPosition || indexedPosition >= writtenSize) return position;

    const validEndPosition = findEndOfCompleteBatchesInFile(file, startPosition, writtenSize);
    if (validEndPosition >= indexedPosition) return position;
    throw new CorruptBatch(
      this.path,
      validEndPosition,
      'the index points to later batches, but no valid batch leads to them',
    );
  }

  /**
   * Position of a batch whose last offset is in [offset, upperBoundOffset), if one of the next
   * index entries points to such a batch.
   */
  #findBatchViaLaterIndexEntries(
    offset: number,
    writtenSize: number,
    upperBoundOffset: number,
  ): number | undefined {
    const file = this.handles.getFile(this.path);
    let entry = this.#findCeilingIndexEntry(offset);
    for (let tries = 0; entry !== undefined && tries < MAX_INDEX_PROBES; tries++) {
      if (isBatchInOffsetRange(file, entry.position, writtenSize, offset, upperBoundOffset)) {
        return entry.position;
      }
      entry = this.#findCeilingIndexEntry(entry.offset + 1);
    }

    return undefined;
  }

  /** The first index entry at or above `offset`. */
  #findCeilingIndexEntry(offset: number): OffsetIndexEntry | undefined {
    let ceilingEntry = this.indexes.lookup(Number.MAX_SAFE_INTEGER);
    if (ceilingEntry.position === 0 || ceilingEntry.offset < offset) return undefined;

    let low = offset;
    while (low < ceilingEntry.offset) {
      const middle = Math.floor((low + ceilingEntry.offset) / 2);
      const entry = this.indexes.lookup(middle);
      if (entry.position > 0 && entry.offset >= offset) ceilingEntry = entry;
      else low = middle + 1;
    }

    return ceilingEntry;
  }

  /**
   * Syncs the log file and the transaction index, which could not be rebuilt without scanning the
   * log. With `withIndexes`, also syncs the offset and time indexes.
   */
  async sync({ withIndexes }: { readonly withIndexes: boolean }): Promise<void> {
    const logFileSync = this.handles.withFile(this.path, (file) => file.sync());
    // Sync the indexes at the same time as the log file, so that they share the file system's
    // journal writes.
    const indexSync = withIndexes ? this.indexes.sync(this.handles) : undefined;
    await Promise.all([logFileSync, indexSync]);

    if (!withIndexes) await this.indexes.syncTransactionIndex();
  }

  /**
   * Whether a copy of the log (for a snapshot or fork of the broker) has a hard link to the log
   * file. Such a file must not change.
   */
  get isHardLinked(): boolean {
    return (this.files.stat(this.path)?.links ?? 1) > 1;
  }

  /**
   * Replaces a hard-linked log file with a private copy. The copy's temporary name ends in
   * `.deleted`, so that the next startup removes it after a crash.
   */
  async breakHardLink(): Promise<void> {
    const { files, handles, path } = this;
    const copyPath = path + COPY_SUFFIX;
    files.remove(copyPath);
    await handles.withFile(path, (file) =>
      copyFileRange(files, file, 0, file.size(), copyPath, { shouldSync: true }),
    );

    // Give up if the partition's folder was renamed meanwhile, as at the end of a move between log
    // directories.
    if (this.path !== path) return files.remove(copyPath);

    handles.closeFile(path);
    files.rename(copyPath, path);
    await files.syncDirectory(path.slice(0, path.lastIndexOf('/')));
  }

  truncateAtPosition({ position, nextOffset }: SegmentFileEnd): void {
    this.#truncationCount++;
    this.handles.getFile(this.path).truncate(position);
    this.size = position;

    this.indexes.truncateTo(nextOffset);
    this.#firstTimestamp = undefined;
    if (position === 0) this.createdMs = this.clock.now();
    // The batch with the greatest timestamp may have been removed. With that timestamp, retention
    // would keep the segment too long.
    this.indexes.setMaxTimestampEntry(
      this.#findMaxTimestamp(this.indexes.inMemoryIndexes.times.lastEntry),
    );
  }

  /** Whether a batch after the last offset index entry is newer than the time index says. */
  isTimeIndexBehind(): boolean {
    const lastEntry = this.indexes.getMaxTimestampEntry();
    return this.#findMaxTimestamp(lastEntry, Number.MAX_SAFE_INTEGER) !== lastEntry;
  }

  /**
   * Finds the greatest timestamp among `lastEntry` of the time index and the batches from about
   * `fromOffset` on. Ignores batches with impossible offsets.
   */
  #findMaxTimestamp(lastEntry: TimeIndexEntry, fromOffset = lastEntry.offset): TimeIndexEntry {
    let maxTimestampEntry = lastEntry;
    let position = this.findScanStartPosition(fromOffset);
    const file = this.handles.getFile(this.path);
    const header = Buffer.alloc(BATCH_OVERHEAD);

    while (this.size - position >= MIN_BATCH_BYTES) {
      const bytesRead = file.read(header, position);
      const size = bytesRead < MIN_BATCH_BYTES ? -1 : readBatchSize(header, 0);
      if (size < 0) break;

      const timestamp = readMaxTimestamp(header, 0);
      const offset = readLastOffset(header, 0);
      const isNewMaximum =
        timestamp > maxTimestampEntry.timestamp &&
        offset >= lastEntry.offset &&
        this.canHoldOffset(offset);
      if (isNewMaximum) maxTimestampEntry = { timestamp, offset };
      position += size;
    }

    return maxTimestampEntry;
  }

  /** The end of the last batch: its position, and the next offset. */
  findLastBatchEnd(): SegmentFileEnd {
    if (this.size === 0) return { nextOffset: this.baseOffset, position: 0 };

    const file = this.handles.getFile(this.path);
    const lastIndexedPosition = this.findScanStartPosition(Number.MAX_SAFE_INTEGER);
    const fileEnd = findSegmentFileEnd(file, lastIndexedPosition, this.size, this.baseOffset);
    return fileEnd.position > 0 ? fileEnd : findSegmentFileEnd(file, 0, this.size, this.baseOffset);
  }

  /** Whether the file or an index continues after the end of the last batch. */
  extendsBeyond({ position, nextOffset }: SegmentFileEnd): boolean {
    return position < this.size || this.indexes.hasEntriesAtOrAbove(nextOffset);
  }

  /** One past the last offset; the base offset if the segment is empty. */
  readNextOffset(): number {
    return this.findLastBatchEnd().nextOffset;
  }
}
