/**
 * One segment: a `.log` file of batches and its indexes.
 *
 * Invariants: batches are adjacent in the file; their offsets rise and lie in [baseOffset, baseOffset + 2^31). Only the last
 * segment of a log changes, and only at its end. If a crash comes before the indexes are written, the segment is scanned again.
 * Source: Apache Kafka's LogSegment.
 */
import type { Clock } from '../world/clock.ts';
import { type FileRange, type Files, type HeldFile, StorageFailure } from '../world/files.ts';
import { BATCH_OVERHEAD, batchSizeAt, lastOffsetAt, maxTimestampAt, SHORTEST_BATCH } from './batch-header.ts';
import { endOfFile, endOfWhole, type FileEnd, findBatch, holdsOffset, isBatchFor, leadsToBatch } from './batch-search.ts';
import { CorruptBatch } from './corrupt-batch.ts';
import type { FileHandles } from './file-handles.ts';
import type { OffsetEntry } from './offset-index.ts';
import { copyPart } from './opened-file.ts';
import { INDEX_SUFFIXES, SegmentIndexes } from './segment-indexes.ts';
import {
  COPY_SUFFIX,
  DELETED_SUFFIX,
  LOG_SUFFIX,
  OFFSET_INDEX_SUFFIX,
  paddedOffset,
  TIME_INDEX_SUFFIX,
} from './segment-names.ts';

/** Number of index entries to try after a corrupt range, which is seldom longer. */
const ENTRIES_TRIED = 16;

export interface SegmentPlace {
  readonly files: Files;
  readonly handles: FileHandles;
  readonly clock: Pick<Clock, 'now'>;
  readonly directory: string;
}

export class Segment {
  readonly baseOffset: number;
  readonly indexes: SegmentIndexes;
  /** Path of the log file. Changes when the partition is moved to another directory, and when the segment is compacted. */
  path: string;
  readonly handles: FileHandles;
  readonly files: Files;
  readonly clock: Pick<Clock, 'now'>;
  /** Suffix of all file names while the segment is being compacted. */
  private suffix: string;
  /** Size in bytes, including queued batches. */
  size: number;
  /**
   * Earlier writes and reads have shown that the file has valid, adjacent batches up to this position. The rest may be corrupt.
   */
  private checkedBytes = 0;
  /** Number of truncations. A file range from before a truncation is invalid, since other bytes may have been appended. */
  private cuts = 0;
  /** Set when the segment is deleted or replaced. Its files can still be read until they are removed. */
  private discarded: { readonly inode: number | undefined; isRemoved: boolean } | undefined;
  rollJitterMs = 0;
  private createdMs: number;
  /** Greatest timestamp of the first batch; undefined if not read yet. */
  private firstTimestamp: number | undefined;

  constructor(place: SegmentPlace, baseOffset: number, size: number, suffix = '') {
    this.files = place.files;
    this.handles = place.handles;
    this.clock = place.clock;
    this.baseOffset = baseOffset;
    this.suffix = suffix;
    this.path = `${place.directory}/${paddedOffset(baseOffset)}${LOG_SUFFIX}${suffix}`;
    this.size = size;
    this.createdMs = place.clock.now();
    this.indexes = new SegmentIndexes(this);
  }

  pathOf(suffix: string): string {
    return this.path.slice(0, -LOG_SUFFIX.length - this.suffix.length) + suffix + this.suffix;
  }

  /** The directory was renamed: releases the handles of the old paths. */
  relocate(directory: string): void {
    for (const path of this.paths()) this.handles.release(path);
    this.path = `${directory}/${paddedOffset(this.baseOffset)}${LOG_SUFFIX}${this.suffix}`;
  }

  /** Paths of all files that the segment may have, the log file first. */
  paths(): string[] {
    return [LOG_SUFFIX, ...INDEX_SUFFIXES].map((suffix) => this.pathOf(suffix));
  }

  /** Renames the files, from which pending responses are still sent, and returns their names. Keeps earlier deleted files. */
  discard(): string[] {
    let mark = DELETED_SUFFIX;
    const isTaken = (path: string): boolean => this.files.stat(path + mark) !== undefined;
    for (let n = 1; this.paths().some(isTaken); n++) mark = `.${n}${DELETED_SUFFIX}`;
    const there = this.paths().filter((path) => this.files.stat(path) !== undefined);
    this.rename(this.suffix + mark);
    this.discarded = { inode: this.files.stat(this.path)?.inode, isRemoved: false };
    return there.map((path) => path.slice(path.lastIndexOf('/') + 1) + mark);
  }

  /** Like `discard`, but for a whole partition: the files keep their names, and are in `directory` from now on. */
  retire(directory: string): void {
    this.relocate(directory);
    this.discarded ??= { inode: this.files.stat(this.path)?.inode, isRemoved: false };
  }

  /** The files are being removed and cannot be opened any more. */
  noteRemoved(): void {
    if (this.discarded !== undefined) this.discarded.isRemoved = true;
  }

  /** A written range of the file, for a response. The file is opened only when the response is sent. */
  range(position: number, length: number, isClosed: () => boolean): FileRange {
    const { cuts } = this;
    return {
      position,
      length,
      hold: () => {
        if (this.cuts !== cuts) throw new StorageFailure('read', this.path, 'truncated since the read began');
        if (this.discarded !== undefined) return this.holdDiscarded(this.discarded);
        if (isClosed()) throw new StorageFailure('read', this.path, 'closed');
        return this.handles.hold(this.path);
      },
    };
  }

  /** Opens the file for this reader only: a shared handle would outlive the file. */
  private holdDiscarded({ inode, isRemoved }: { readonly inode: number | undefined; readonly isRemoved: boolean }): HeldFile {
    // By now, another file may have the same name.
    if (isRemoved || inode === undefined || this.files.stat(this.path)?.inode !== inode)
      throw new StorageFailure('read', this.path, 'deleted, and file.delete.delay.ms has passed');
    const file = this.files.open(this.path, 'read');
    return { file, giveBack: () => file.close() };
  }

  /** Renames all files to end with `suffix`, the log file first, unless the segment is deleted. */
  rename(suffix: string): void {
    if (this.discarded !== undefined) return;
    for (const from of this.paths()) {
      const to = from.slice(0, from.length - this.suffix.length) + suffix;
      this.handles.release(from);
      this.handles.release(to);
      if (this.files.stat(from) !== undefined) this.files.rename(from, to);
    }
    this.path = this.path.slice(0, this.path.length - this.suffix.length) + suffix;
    this.suffix = suffix;
  }

  /** Sizes of the two index files, by which segments are grouped for compaction. */
  indexSizes(): { readonly offsets: number; readonly times: number } {
    const sizeOf = (suffix: string): number => this.files.stat(this.pathOf(suffix))?.size ?? 0;
    return { offsets: sizeOf(OFFSET_INDEX_SUFFIX), times: sizeOf(TIME_INDEX_SUFFIX) };
  }

  /** Greatest timestamp of the first batch; -1 if it has none. */
  firstBatchTimestamp(): number {
    if (this.firstTimestamp === undefined && this.size >= SHORTEST_BATCH) {
      const header = Buffer.alloc(BATCH_OVERHEAD);
      const readBytes = this.handles.file(this.path).read(header, 0);
      const hasHeader = readBytes >= Math.min(BATCH_OVERHEAD, batchSizeAt(header, 0));
      this.firstTimestamp = hasHeader ? maxTimestampAt(header, 0) : -1;
    }
    return this.firstTimestamp ?? -1;
  }

  isEmptyThroughout(): boolean {
    const [, offsets, times, aborted] = this.paths().map((path) => this.files.stat(path)?.size);
    return this.size === 0 && offsets === 0 && times === 0 && aborted === undefined;
  }

  holdsOffset(offset: number): boolean {
    return holdsOffset(this.baseOffset, offset);
  }

  /** Adds complete batches at the end of the segment to its size and indexes. The caller writes them to the file. */
  noteAppended(records: Buffer, indexIntervalBytes: number): void {
    let at = 0;
    const start = this.size;
    while (at < records.length) {
      const size = batchSizeAt(records, at);
      this.noteBatch(lastOffsetAt(records, at), maxTimestampAt(records, at), start + at, size, indexIntervalBytes);
      at += size;
    }
    this.size = start + records.length;
    this.noteChecked(start, this.size);
  }

  /** Notes that [from, to) has valid, adjacent batches. */
  noteChecked(from: number, to: number): void {
    if (from <= this.checkedBytes && to > this.checkedBytes) this.checkedBytes = to;
  }

  isChecked(to: number): boolean {
    return to <= this.checkedBytes;
  }

  noteBatch(lastOffset: number, maxTimestamp: number, position: number, size: number, indexIntervalBytes: number): void {
    if (position === 0) this.firstTimestamp = maxTimestamp;
    this.indexes.noteBatch(lastOffset, maxTimestamp, position, size, indexIntervalBytes);
  }

  /** The time that retention uses: the greatest timestamp, or the modification time if no batch has one. */
  largestTimestamp(): number {
    const { timestamp } = this.indexes.greatestTimestamp();
    return timestamp >= 0 ? timestamp : this.modifiedMs();
  }

  /** What segment.ms limits: the time since the first timestamp, or if there is none, the age of the segment. */
  timeWaitedForRoll(timestamp: number): number {
    const first = this.firstBatchTimestamp();
    return first >= 0 ? timestamp - first : this.clock.now() - this.createdMs;
  }

  modifiedMs(): number {
    return this.files.stat(this.path)?.modifiedMs ?? this.createdMs;
  }

  /** End position of the last complete batch at or before `position`. `position` may be inside a batch. */
  endOfWholeBefore(position: number, from: number): number {
    return endOfWhole(this.handles.file(this.path), Math.max(from, this.indexes.positionBefore(position)), position);
  }

  /** Position of a batch that begins at or before `offset`, as near as the index allows; 0 if the index entry is wrong. */
  startBefore(offset: number, size: number = this.size): number {
    const entry = this.indexes.lookup(offset);
    return leadsToBatch(this.handles.file(this.path), entry, this.baseOffset, size) ? entry.position : 0;
  }

  /**
   * Position of the first written batch whose last offset is in [offset, below); the size if there is none. Throws CorruptBatch.
   */
  positionOf(offset: number, writtenSize: number, below: number = Number.POSITIVE_INFINITY): number {
    const file = this.handles.file(this.path);
    const start = this.startBefore(offset, writtenSize);
    const position = findBatch(file, start, writtenSize, offset, below);
    if (position < writtenSize) return position;
    // Either there is no such batch, or it comes after a batch with an invalid length. In the second case, the index may lead to
    // it. (Apache Kafka continues in the next segment.)
    const behind = this.batchFrom(offset, writtenSize, below);
    if (behind !== undefined && leadsToBatch(file, { offset, position: behind }, this.baseOffset, writtenSize)) return behind;
    const known = behind ?? this.indexes.lookup(Number.MAX_SAFE_INTEGER).position;
    if (known <= start || known >= writtenSize) return position;
    const end = endOfWhole(file, start, writtenSize);
    if (end >= known) return position;
    throw new CorruptBatch(this.path, end, 'the index points to later batches, but no valid batch leads to them');
  }

  /** Position of a batch whose last offset is in [offset, below), if one of the next index entries points to such a batch. */
  private batchFrom(offset: number, writtenSize: number, below: number): number | undefined {
    const file = this.handles.file(this.path);
    let entry = this.entryFrom(offset);
    for (let tries = 0; entry !== undefined && tries < ENTRIES_TRIED; tries++) {
      if (isBatchFor(file, entry.position, writtenSize, offset, below)) return entry.position;
      entry = this.entryFrom(entry.offset + 1);
    }
    return undefined;
  }

  /** The first index entry at or above `offset`. */
  private entryFrom(offset: number): OffsetEntry | undefined {
    let found = this.indexes.lookup(Number.MAX_SAFE_INTEGER);
    if (found.position === 0 || found.offset < offset) return undefined;
    for (let low = offset; low < found.offset; ) {
      const middle = Math.floor((low + found.offset) / 2);
      const entry = this.indexes.lookup(middle);
      if (entry.position > 0 && entry.offset >= offset) found = entry;
      else low = middle + 1;
    }
    return found;
  }

  /** Always syncs the transaction index, too, which cannot be rebuilt without scanning the log. */
  async sync(withIndexes: boolean): Promise<void> {
    const records = this.handles.borrow(this.path, (file) => file.sync());
    // Concurrent syncs share the file system's journal writes.
    await Promise.all([records, withIndexes ? this.indexes.sync(this.handles) : undefined]);
    if (!withIndexes) await this.indexes.syncAborted();
  }

  /** Whether a snapshot or a fork has a hard link to the log file. Such a file must not change. */
  get isShared(): boolean {
    return (this.files.stat(this.path)?.links ?? 1) > 1;
  }

  /** Replaces a shared log file with a copy. The copy has a name that is deleted after a crash. */
  async unshare(): Promise<void> {
    const { files, handles, path } = this;
    const copy = path + COPY_SUFFIX;
    files.remove(copy);
    await handles.borrow(path, (file) => copyPart(files, file, 0, file.size(), copy, true));
    // Retention may have deleted the segment meanwhile.
    if (this.path !== path) return files.remove(copy);
    handles.release(path);
    files.rename(copy, path);
    await files.syncDirectory(path.slice(0, path.lastIndexOf('/')));
  }

  /** Removes the batch that contains `offset`, and all later batches. */
  truncateTo(offset: number): void {
    this.cutAt({ position: this.positionOf(offset, this.size), nextOffset: offset });
  }

  cutAt({ position, nextOffset }: FileEnd): void {
    this.cuts++;
    this.handles.file(this.path).truncate(position);
    this.size = position;
    this.indexes.truncateTo(nextOffset);
    this.firstTimestamp = undefined;
    if (position === 0) this.createdMs = this.clock.now();
    this.rescanTail();
  }

  /** Finds the greatest timestamp after the last time index entry. Ignores batches with impossible offsets. */
  private rescanTail(): void {
    const { last } = this.indexes.active.times;
    let greatest = last;
    let position = this.startBefore(greatest.offset);
    const file = this.handles.file(this.path);
    const header = Buffer.alloc(BATCH_OVERHEAD);
    while (this.size - position >= SHORTEST_BATCH) {
      const read = file.read(header, position);
      const size = read < SHORTEST_BATCH ? -1 : batchSizeAt(header, 0);
      if (size < 0) break;
      const timestamp = maxTimestampAt(header, 0);
      const offset = lastOffsetAt(header, 0);
      if (timestamp > greatest.timestamp && offset >= last.offset && this.holdsOffset(offset)) greatest = { timestamp, offset };
      position += size;
    }
    this.indexes.setGreatestTimestamp(greatest);
  }

  /** The end of the last batch: its position, and the next offset. */
  end(): FileEnd {
    if (this.size === 0) return { nextOffset: this.baseOffset, position: 0 };
    const file = this.handles.file(this.path);
    const end = endOfFile(file, this.startBefore(Number.MAX_SAFE_INTEGER), this.size, this.baseOffset);
    return end.position > 0 ? end : endOfFile(file, 0, this.size, this.baseOffset);
  }

  /** Whether the file or an index continues after the end of the last batch. */
  passes({ position, nextOffset }: FileEnd): boolean {
    return position < this.size || this.indexes.pass(nextOffset);
  }

  /** One past the last offset; the base offset if the segment is empty. */
  nextOffset(): number {
    return this.end().nextOffset;
  }
}
