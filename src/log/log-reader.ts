/**
 * Reads batches that are no longer cached in memory: looks up their position in the index, then reads them. For a large response,
 * returns only the file range of the batches. Also searches by timestamp.
 *
 * Recently written batches are still in the page cache and are read synchronously, which is faster than using another thread. All
 * other reads are asynchronous. The end position of each read is remembered, so that a consumer that continues from there needs
 * no index lookup, and so that the disk can work ahead of it (read-ahead.ts).
 */
import type { RecordBatch } from '../wire/record-batch.ts';
import { eachRecordOf } from '../wire/record.ts';
import { batchRuns } from './batch-scanner.ts';
import { isBatchFor, mustBeCutOff } from './batch-search.ts';
import type { BatchThread } from './batch-thread.ts';
import { firstWanted, type WantedRecord } from './batch-work.ts';
import { cacheHeaders, cacheIndex } from './cached-lookup.ts';
import { CorruptBatch } from './corrupt-batch.ts';
import type { ReadOptions } from './log-contract.ts';
import type { LogWriter } from './log-writer.ts';
import { ReadAhead } from './read-ahead.ts';
import type { Segment } from './segment.ts';
import { LARGEST_READ_BYTES, type Place, readLater, readNow, sizeToRead, type Wanted } from './segment-read.ts';
import type { Segments } from './segments.ts';
import type { TailRead } from './tail-memory.ts';
import type { TimeEntry } from './time-index.ts';
import { type AbortedTransaction, collectAborted } from './transaction-index.ts';
import { scanRange } from './range-scan.ts';
import { type UnreadPart, unreadPart, warm, withNextHeader } from './unread-part.ts';

/** At most this many bytes at the end of a log are read synchronously. Older bytes may no longer be in the page cache. */
const RECENT_BYTES = 16 * 1024 * 1024;
/** Larger reads are not synchronous: the batches are sent from the file, or read in another thread. */
const AT_ONCE_BYTES = 1024 * 1024;
const PLACES_KEPT = 16;
const NONE_CORRECTED: ReadonlyMap<Segment, TimeEntry> = new Map();

export interface TimestampedOffset {
  readonly offset: number;
  readonly timestamp: number;
  /** -1 if unknown. */
  readonly leaderEpoch: number;
}

type Written = Pick<LogWriter, 'writtenSize' | 'fileOffset' | 'wroteRecently'>;
type Limits = Omit<ReadOptions, 'upTo'>;
type Found = TailRead | UnreadPart;

const nothingAt = (offset: number): TailRead => ({ chunks: [], sizeInBytes: 0, nextOffset: offset });

export class LogReader {
  private readonly segments: Segments;
  private readonly writer: Written;
  private readonly thread: BatchThread | undefined;
  /** Remembered positions of batches, by the offset at which an earlier read has ended. Most logs are never read. */
  private places: Map<number, Place> | undefined;
  /** This many bytes at the end of the active segment are read synchronously if the last write was recent. */
  private readonly recentBytes: number;
  private readonly underWay = new Set<Promise<unknown>>();
  private isClosed = false;
  /** Created by the first read of older batches. */
  private ahead: ReadAhead | undefined;

  /** `recentBytes` is limited to RECENT_BYTES; 0 makes all reads asynchronous. */
  constructor(segments: Segments, writer: Written, recentBytes: number, thread?: BatchThread) {
    this.thread = thread;
    this.segments = segments;
    this.writer = writer;
    this.recentBytes = Math.min(RECENT_BYTES, recentBytes);
  }

  /**
   * Incremented when written bytes are changed or removed. A read that was running at that moment may mix two states of the log.
   */
  generation = 0;

  /** Call it when written bytes are changed or removed. */
  forgetPlaces(): void {
    this.generation++;
    this.places = undefined;
    this.ahead?.forget();
  }

  /** Running reads and the read-ahead open no more files. */
  close(): void {
    this.isClosed = true;
    this.ahead?.forget();
  }

  private sizeOf(segment: Segment): number {
    return segment === this.segments.active ? this.writer.writtenSize : segment.size;
  }

  /** One past the last possible offset of the segment. */
  private endOf(segment: Segment): number {
    return this.segments.higher(segment.baseOffset)?.baseOffset ?? this.writer.fileOffset;
  }

  private placeOf(offset: number): Place | undefined {
    const known = this.places?.get(offset);
    if (known !== undefined) {
      this.places?.delete(offset);
      const { segment, position } = known;
      const file = segment.handles.file(segment.path);
      if (isBatchFor(file, position, this.sizeOf(segment), offset, this.endOf(segment))) return known;
    }
    let segment: Segment | undefined = this.segments.floor(offset) ?? this.segments.first;
    for (; segment !== undefined; segment = this.segments.higher(segment.baseOffset)) {
      const position = segment.positionOf(offset, this.sizeOf(segment), this.endOf(segment));
      if (position < this.sizeOf(segment)) return { segment, position };
    }
    return undefined;
  }

  private rememberEnd(segment: Segment, nextOffset: number, position: number): void {
    // The batch after the last one of a segment is in the next segment.
    if (this.segments.floor(nextOffset) !== segment) return;
    this.places ??= new Map();
    this.places.set(nextOffset, { segment, position });
    if (this.places.size <= PLACES_KEPT) return;
    for (const oldest of this.places.keys()) {
      this.places.delete(oldest);
      return;
    }
  }

  /** Notes that the batches in [from, to) are valid, and that the batch with `nextOffset` begins at position `to`. */
  private readonly seen = (segment: Segment, from: number, to: number, nextOffset: number): void => {
    segment.noteChecked(from, to);
    this.noteRead(segment, from, to, nextOffset);
  };

  private noteRead(segment: Segment, from: number, to: number, nextOffset: number): void {
    this.rememberEnd(segment, nextOffset, to);
    if (this.isClosed || this.isRecent({ segment, position: to })) return;
    // The segment may have been deleted or replaced during the read.
    if (this.segments.floor(segment.baseOffset) !== segment) return;
    this.ahead ??= new ReadAhead({
      sizeOf: (of) => this.sizeOf(of),
      after: ({ baseOffset }) => this.segments.higher(baseOffset),
    });
    this.ahead.note(segment, from, to);
  }

  /** Reads batches of one segment, with the limits of `LogTail.read`. The returned memory is lent. Throws CorruptBatch. */
  read(offset: number, o: Limits, bound: number): Found | Promise<Found> {
    const { generation } = this;
    const lookup = this.cacheLookup(offset);
    const found =
      lookup === undefined
        ? this.readCached(offset, o, bound)
        : lookup.then(() => (this.isAsOf(generation) ? this.readCached(offset, o, bound) : nothingAt(offset)));
    if (!(found instanceof Promise)) return found;
    const read = found.finally(() => this.underWay.delete(read));
    this.underWay.add(read);
    return read;
  }

  /** Whether a read that has waited for the disk may continue. If the log has changed meanwhile, the caller starts again. */
  private isAsOf(generation: number): boolean {
    return generation === this.generation && !this.isClosed;
  }

  /** Loads what `placeOf` reads into the page cache. Returns a promise only if something is missing there. */
  private cacheLookup(offset: number): Promise<unknown> | undefined {
    const { generation } = this;
    const known = this.places?.get(offset);
    const segment = known?.segment ?? this.segments.floor(offset) ?? this.segments.first;
    const headers = (): Promise<unknown> | undefined => {
      const place = known ?? { segment, position: segment.indexes.lookup(offset).position };
      return place.position < 0 || this.isRecent(place) ? undefined : cacheHeaders(place, this.sizeOf(segment));
    };
    const index = known === undefined && segment !== this.segments.active ? cacheIndex(segment) : undefined;
    return index === undefined ? headers() : index.then(() => (this.isAsOf(generation) ? headers() : undefined));
  }

  private readCached(offset: number, o: Limits, bound: number): Found | Promise<Found> {
    const { maxBytes, minOneBatch, unreadFromBytes = Number.POSITIVE_INFINITY } = o;
    // A read that returns less than the requested size ends with a complete batch.
    const cutsLast = o.cutsLast === true && maxBytes <= LARGEST_READ_BYTES;
    const place = this.placeOf(offset);
    if (place === undefined) return nothingAt(offset);
    const { segment, position } = place;
    const available = this.sizeOf(segment) - position;
    const wanted: Wanted = { segment, position, offset, maxBytes, minOneBatch, cutsLast, unreadFromBytes, bound, available };
    const part = this.unreadPartAt(wanted, false);
    if (part !== undefined) return part;
    const size = sizeToRead(wanted);
    if (this.isRecent(place) && size <= Math.max(AT_ONCE_BYTES, unreadFromBytes)) return readNow(wanted, this.seen);
    return size < unreadFromBytes ? this.readLater(wanted) : this.findLater(wanted);
  }

  private async readLater(wanted: Wanted): Promise<Found> {
    return (await readLater(wanted, this.seen)) ?? this.findLater(wanted);
  }

  /** Undefined if the records have to be read, or if the headers are not in the page cache. */
  private unreadPartAt(wanted: Wanted, isWarm: boolean): UnreadPart | undefined {
    const { segment, bound, unreadFromBytes } = wanted;
    const maxBytes = Math.min(wanted.maxBytes, LARGEST_READ_BYTES, wanted.available);
    const endOffset = this.endOf(segment);
    if (maxBytes < unreadFromBytes || bound < endOffset) return undefined;
    const part = unreadPart(wanted, maxBytes, endOffset, isWarm);
    if (part !== undefined) this.noteRead(segment, part.position, part.endPosition, part.nextOffset);
    return part;
  }

  /** Like `unreadPartAt`, but asynchronous: waits for the disk, and scans the batches if they were not checked before. */
  private async findLater(wanted: Wanted): Promise<Found> {
    const { segment, position, offset, available, bound } = wanted;
    const { generation } = this;
    const nothing = nothingAt(offset);
    const size = sizeToRead(wanted);
    const isCached = await this.cacheRange(wanted, withNextHeader(size, available));
    if (!this.isAsOf(generation)) return nothing;
    if (segment.isChecked(position + size)) {
      if (!isCached) await warm(wanted, size);
      if (!this.isAsOf(generation)) return nothing;
      const part = this.unreadPartAt({ ...wanted, available: this.sizeOf(segment) - position }, true);
      if (part !== undefined) return part;
    }
    return segment.handles.borrow(segment.path, async (file) => {
      const found = await scanRange(file, wanted, size, isCached);
      if (found === undefined || generation !== this.generation) return nothing;
      const { sizeInBytes, limit, baseOffset, nextOffset } = found;
      const endPosition = position + sizeInBytes;
      this.seen(segment, position, endPosition, nextOffset);
      const isCut =
        wanted.cutsLast && sizeInBytes < limit && isBatchFor(file, endPosition, position + available, nextOffset, bound);
      return { segment, position, sizeInBytes: isCut ? limit : sizeInBytes, endPosition, baseOffset, nextOffset };
    });
  }

  /** Resolves to whether the bytes are in the page cache now. */
  private cacheRange(place: Place, size: number): Promise<boolean> {
    const { segment, position } = place;
    return segment.handles.borrow(segment.path, async (file) => {
      await this.ahead?.passed(place, size);
      return file.isInMemory(position, size) || file.cacheLater(position, size);
    });
  }

  /** Like `read`, but synchronous. Undefined if the batches need an asynchronous read. */
  readRecent(offset: number, maxBytes: number, bound: number): TailRead | undefined {
    const place = this.placeOf(offset);
    if (place === undefined || !this.isRecent(place)) return undefined;
    const { segment, position } = place;
    const available = this.sizeOf(segment) - position;
    const rest = { minOneBatch: true, cutsLast: false, unreadFromBytes: Number.POSITIVE_INFINITY };
    return readNow({ segment, position, offset, maxBytes, bound, available, ...rest }, this.seen);
  }

  /** Resolves when no read is running. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.underWay);
    await this.ahead?.settled();
  }

  private isRecent({ segment, position }: Place): boolean {
    const { writtenSize, wroteRecently } = this.writer;
    return segment === this.segments.active && position >= writtenSize - this.recentBytes && wroteRecently;
  }

  /** Those that ended at or after `startOffset` and began before `to`. Searches from the segment that contains `from`. */
  abortedTransactions(from: number, to: number, startOffset: number): AbortedTransaction[] {
    const found: AbortedTransaction[] = [];
    for (const segment of this.segments.from(from)) {
      if (collectAborted(segment.indexes.abortedTransactions(), startOffset, to, found)) break;
    }
    return found;
  }

  /** The first such record at or after `startOffset`. Throws CorruptBatch if a corrupt batch comes before it. */
  async offsetForTimestamp(timestamp: number, startOffset: number): Promise<TimestampedOffset | undefined> {
    const { generation } = this;
    // If the record of an index entry has been removed, the search continues in the next segment.
    for (const segment of this.segments.values()) {
      if (segment.largestTimestamp() < timestamp) continue;
      const from = Math.max(segment.indexes.lookupTimestamp(timestamp).offset, startOffset);
      const size = this.sizeOf(segment);
      const below = this.endOf(segment);
      let end = segment.startBefore(from);
      let previous = segment.baseOffset;
      for await (const { position, batches } of batchRuns(segment, end, size)) {
        for (const batch of batches) {
          end = position + batch.position + batch.sizeInBytes;
          const { lastOffset } = batch;
          // The batch has a wrong base offset. It is skipped, as in `findBatch`.
          if (lastOffset < previous || lastOffset >= below) continue;
          previous = lastOffset;
          if (batch.maxTimestamp < timestamp || lastOffset < startOffset) continue;
          const wanted = { minTimestamp: timestamp, maxTimestamp: Number.POSITIVE_INFINITY, minOffset: startOffset };
          const record = await recordIn(segment, end, batch, wanted, this.thread);
          if (record !== undefined) return record;
        }
      }
      // Start again if segments were removed meanwhile, since their files can no longer be opened.
      if (generation !== this.generation) return this.offsetForTimestamp(timestamp, startOffset);
      mustBeCutOff(segment.handles.file(segment.path), end, size);
    }
    return undefined;
  }

  /** `corrected`: greatest timestamps of segments whose time index is wrong. */
  async offsetOfMaxTimestamp(
    corrected: ReadonlyMap<Segment, TimeEntry> = NONE_CORRECTED,
  ): Promise<TimestampedOffset | undefined> {
    const greatestOf = (of: Segment): TimeEntry => corrected.get(of) ?? of.indexes.greatestTimestamp();
    let segment = this.segments.first;
    for (const candidate of this.segments.values()) {
      if (greatestOf(candidate).timestamp > greatestOf(segment).timestamp) segment = candidate;
    }
    const { generation } = this;
    const { timestamp, offset } = greatestOf(segment);
    if (timestamp < 0) return undefined;
    const size = this.sizeOf(segment);
    let end = segment.startBefore(offset);
    for await (const { position, batches } of batchRuns(segment, end, size)) {
      for (const batch of batches) {
        end = position + batch.position + batch.sizeInBytes;
        if (batch.maxTimestamp !== timestamp) continue;
        const wanted = { minTimestamp: timestamp, maxTimestamp: timestamp, minOffset: Number.NEGATIVE_INFINITY };
        const record = await recordIn(segment, end, batch, wanted, this.thread);
        if (record !== undefined) return record;
      }
    }
    if (generation !== this.generation) return this.offsetOfMaxTimestamp();
    mustBeCutOff(segment.handles.file(segment.path), end, size);
    // The index or the batch is wrong: use the next greatest timestamp. (Apache Kafka finds nothing.)
    const greatest = await greatestBelow(timestamp, segment, size);
    return this.offsetOfMaxTimestamp(new Map([...corrected, [segment, greatest]]));
  }

  async *batches(from: number): AsyncGenerator<RecordBatch> {
    for await (const run of this.runs(from)) for (const batch of run) yield batch;
  }

  /** Segments may be compacted or deleted meanwhile, so each is looked up by the next offset. Throws CorruptBatch. */
  async *runs(from: number): AsyncGenerator<readonly RecordBatch[]> {
    let next = from;
    let segment: Segment | undefined = this.segments.floor(from) ?? this.segments.first;
    while (segment !== undefined) {
      next = Math.max(next, segment.baseOffset);
      const size = this.sizeOf(segment);
      let end = segment.positionOf(next, size);
      for await (const { position, batches } of batchRuns(segment, end, size)) {
        const last = batches.at(-1) as RecordBatch;
        next = last.lastOffset + 1;
        end = position + last.position + last.sizeInBytes;
        yield batches;
      }
      const isCurrent = this.segments.floor(segment.baseOffset) === segment;
      if (end < size && isCurrent) throw new CorruptBatch(segment.path, end, 'the batch is truncated or missing');
      const current = this.segments.floor(next);
      segment = current === undefined || current === segment ? this.segments.higher(segment.baseOffset) : current;
    }
  }
}

/** The greatest timestamp below `timestamp` and the last offset of its batch, found without the index. */
async function greatestBelow(timestamp: number, segment: Segment, size: number): Promise<TimeEntry> {
  let greatest: TimeEntry = { timestamp: -1, offset: segment.baseOffset };
  for await (const { batches } of batchRuns(segment, 0, size)) {
    for (const { maxTimestamp, lastOffset } of batches) {
      const isSought = maxTimestamp < timestamp && segment.holdsOffset(lastOffset);
      if (isSought && maxTimestamp > greatest.timestamp) greatest = { timestamp: maxTimestamp, offset: lastOffset };
    }
  }
  return greatest;
}

/** Throws CorruptBatch if the batch, which ends at position `end`, is corrupt and no record can be read. */
async function recordIn(
  { path }: Segment,
  end: number,
  batch: RecordBatch,
  wanted: WantedRecord,
  thread: BatchThread | undefined,
): Promise<TimestampedOffset | undefined> {
  const found = thread === undefined ? firstWanted(eachRecordOf(batch), wanted) : await thread.find(batch, wanted);
  if (typeof found === 'object') return { ...found, leaderEpoch: batch.partitionLeaderEpoch };
  if (found === 'none' || batch.isValid) return undefined;
  throw new CorruptBatch(path, end - batch.sizeInBytes, 'the checksum does not match');
}
