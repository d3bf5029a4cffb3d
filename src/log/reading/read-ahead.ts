/**
 * Keeps the disk ahead of the sequential readers of one log, by loading the next bytes into the
 * page cache in another thread. A reader is sequential if its read begins where an earlier read has
 * ended. Consumers and followers are not told apart.
 *
 * Invariants: a single read causes no read-ahead. A reader's window grows with the bytes that it
 * has read, up to a limit for each reader and a limit for each log directory. A failure only ends
 * the read-ahead: the reader reports it when it arrives there.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import { internalSizes } from '../../config/internal-sizes.ts';
import { type OpenFile, StorageFailure } from '../../world/files.ts';
import type { FileHandleCache } from '../files/file-handles.ts';
import type { Segment } from '../segments/segment.ts';
import type { SegmentPosition } from './segment-read.ts';

const MIB = 1024 * 1024;
const MIN_WINDOW_BYTES = MIB / 4;
/** The most bytes that are loaded ahead of one reader: twice the size of the largest read. */
export const MAX_READ_AHEAD_BYTES = 16 * MIB;
/**
 * The most bytes that are loaded ahead of all readers of a log directory together, so that they do
 * not push each other's bytes out of the page cache.
 */
export const MAX_TOTAL_READ_AHEAD_BYTES = 256 * MIB;
/**
 * The most loads that run at once for a log directory: half of the disk threads of Node.js. The
 * others remain for syncs, and for reads that a client waits for.
 */
export const MAX_CONCURRENT_READ_AHEADS = 2;
const MAX_TRACKED_READERS = 32;
/**
 * Readers that have needed the disk in this period or the previous one share
 * MAX_TOTAL_READ_AHEAD_BYTES.
 */
const READER_COUNT_PERIOD_MS = 10_000;

export interface ReadAheadSource {
  /** The written bytes of the segment. */
  getWrittenSize(segment: Segment): number;
  getNextSegment(segment: Segment): Segment | undefined;
}

interface PrefetchChunk extends SegmentPosition {
  readonly size: number;
}

interface SequentialReader {
  /** The latest read is [startPosition, endPosition) of this segment. */
  segment: Segment;
  startPosition: number;
  endPosition: number;
  totalBytesRead: number;
  /** Where the next chunk begins: `prefetchedBytes` after the latest read. */
  nextChunkStart: SegmentPosition;
  prefetchedBytes: number;
  /**
   * Whether a chunk is being loaded or is queued for loading. No second one is started meanwhile.
   */
  isBusy: boolean;
  lastCountedPeriod: number;
}

/** The read-ahead of all logs of a directory. */
class PrefetchScheduler {
  #runningLoadCount = 0;
  readonly #waitingLoads: (() => void)[] = [];
  #period = 0;
  #readerCount = 0;
  #previousPeriodReaderCount = 0;

  /**
   * Returns the most bytes that may be loaded ahead of one reader: its share of
   * MAX_TOTAL_READ_AHEAD_BYTES.
   */
  computeWindowLimitBytes(nowMs: number): number {
    const period = Math.floor(nowMs / READER_COUNT_PERIOD_MS);
    if (period !== this.#period) {
      this.#previousPeriodReaderCount = period === this.#period + 1 ? this.#readerCount : 0;
      this.#readerCount = 0;
      this.#period = period;
    }

    const readerCount = Math.max(1, this.#readerCount, this.#previousPeriodReaderCount);
    return Math.floor(MAX_TOTAL_READ_AHEAD_BYTES / readerCount);
  }

  /**
   * Runs `load` as soon as fewer than MAX_CONCURRENT_READ_AHEADS loads are running, and counts
   * `reader` for the current period.
   */
  async enqueueLoad(reader: SequentialReader, load: () => Promise<void>): Promise<void> {
    if (reader.lastCountedPeriod !== this.#period) this.#readerCount++;
    reader.lastCountedPeriod = this.#period;

    if (this.#runningLoadCount < MAX_CONCURRENT_READ_AHEADS) this.#runningLoadCount++;
    else await new Promise<void>((resolve) => this.#waitingLoads.push(resolve));

    try {
      await load();
    } finally {
      // A waiting load takes over the slot, so that no new load overtakes it.
      const resumeNextLoad = this.#waitingLoads.shift();
      if (resumeNextLoad === undefined) this.#runningLoadCount--;
      else resumeNextLoad();
    }
  }
}

/**
 * One scheduler for each log directory. The key is the file handle cache, since each directory has
 * its own.
 */
const schedulerByHandles = new WeakMap<FileHandleCache, PrefetchScheduler>();

function getOrCreateScheduler({ handles }: Segment): PrefetchScheduler {
  const scheduler = schedulerByHandles.get(handles) ?? new PrefetchScheduler();
  schedulerByHandles.set(handles, scheduler);
  return scheduler;
}

export class ReadAhead {
  readonly #log: ReadAheadSource;
  /** The reader with the oldest read comes first. */
  readonly #readers = new Set<SequentialReader>();
  readonly #loadByChunk = new Map<PrefetchChunk, Promise<unknown>>();

  constructor(log: ReadAheadSource) {
    this.#log = log;
  }

  /** Notes that the complete batches in [startPosition, endPosition) were read. */
  recordRead(segment: Segment, startPosition: number, endPosition: number): void {
    const reader = this.#findReader(segment, startPosition);
    if (reader === undefined) return this.#addReader(segment, startPosition, endPosition);

    const newBytes = segment === reader.segment ? endPosition - reader.endPosition : endPosition;
    // A read without new bytes changes nothing. It comes from a fetch that reads again after
    // waiting, or from a second reader at the same offset.
    if (newBytes <= 0) return;

    // Moves the reader to the end of the set, where it is evicted last.
    this.#readers.delete(reader);
    this.#readers.add(reader);

    reader.segment = segment;
    reader.startPosition = startPosition;
    reader.endPosition = endPosition;
    reader.totalBytesRead += newBytes;

    reader.prefetchedBytes = Math.max(0, reader.prefetchedBytes - newBytes);
    if (reader.prefetchedBytes === 0) reader.nextChunkStart = { segment, position: endPosition };
    if (!reader.isBusy) assertNeverRejects(this.#fillWindow(reader));
  }

  /** Call it when written bytes are changed or removed, and when the log is closed. */
  clearReaders(): void {
    this.#readers.clear();
  }

  /**
   * Resolves when none of these bytes is being loaded. Two threads that load the same bytes disturb
   * the system's read-ahead.
   */
  async waitForOverlappingLoads(
    { segment, position }: SegmentPosition,
    size: number,
  ): Promise<void> {
    // The iteration includes chunks that are added meanwhile.
    for (const [chunk, pendingLoad] of this.#loadByChunk) {
      const isOverlapping =
        chunk.segment === segment &&
        chunk.position < position + size &&
        position < chunk.position + chunk.size;
      if (isOverlapping) await pendingLoad;
    }
  }

  #findReader(segment: Segment, position: number): SequentialReader | undefined {
    for (const reader of this.#readers) {
      if (this.#isContinuation(reader, segment, position)) return reader;
    }
    return undefined;
  }

  #isContinuation(reader: SequentialReader, segment: Segment, position: number): boolean {
    if (reader.segment === segment) {
      return reader.startPosition <= position && position <= reader.endPosition;
    }
    if (position !== 0) return false;

    const latestReadEnd = { segment: reader.segment, position: reader.endPosition };
    return this.#advancePastSegmentEnd(latestReadEnd).segment === segment;
  }

  #addReader(segment: Segment, startPosition: number, endPosition: number): void {
    const nextChunkStart = { segment, position: endPosition };
    this.#readers.add({
      segment,
      startPosition,
      endPosition,
      totalBytesRead: endPosition - startPosition,
      nextChunkStart,
      prefetchedBytes: 0,
      isBusy: false,
      lastCountedPeriod: -1,
    });

    const [oldestReader] = this.#readers;
    if (oldestReader !== undefined && this.#readers.size > MAX_TRACKED_READERS) {
      this.#readers.delete(oldestReader);
    }
  }

  /** The start of the next segment, if `location` is the end of its segment. */
  #advancePastSegmentEnd(location: SegmentPosition): SegmentPosition {
    if (location.position < this.#log.getWrittenSize(location.segment)) return location;
    const segment = this.#log.getNextSegment(location.segment);
    return segment === undefined ? location : this.#advancePastSegmentEnd({ segment, position: 0 });
  }

  async #fillWindow(reader: SequentialReader): Promise<void> {
    const scheduler = getOrCreateScheduler(reader.segment);
    reader.isBusy = true;

    try {
      let chunk = this.#selectNextChunk(reader, scheduler);
      while (chunk !== undefined) {
        if (isCached(chunk)) markPrefetched(reader, chunk);
        else await scheduler.enqueueLoad(reader, () => this.#loadNextChunk(reader, scheduler));
        chunk = this.#selectNextChunk(reader, scheduler);
      }
      reader.isBusy = false;
    } catch (error) {
      // After a disk failure, `isBusy` stays set, so this reader starts no further read-ahead.
      if (!(error instanceof StorageFailure)) throw error;
    }
  }

  /**
   * Returns the next range to load for `reader`. Undefined if enough is loaded ahead of it, if it
   * is at the end of the log, or if it is no longer tracked.
   */
  #selectNextChunk(
    reader: SequentialReader,
    scheduler: PrefetchScheduler,
  ): PrefetchChunk | undefined {
    if (!this.#readers.has(reader)) return undefined;

    const desiredWindowBytes = Math.max(MIN_WINDOW_BYTES, 2 * reader.totalBytesRead);
    const windowBytes = Math.min(
      desiredWindowBytes,
      MAX_READ_AHEAD_BYTES,
      scheduler.computeWindowLimitBytes(reader.segment.clock.now()),
    );
    const chunkBytes = Math.min(internalSizes.readAheadChunkBytes, Math.floor(windowBytes / 2));
    if (reader.prefetchedBytes + chunkBytes > windowBytes) return undefined;

    const { segment, position } = this.#advancePastSegmentEnd(reader.nextChunkStart);
    const size = Math.min(chunkBytes, this.#log.getWrittenSize(segment) - position);
    return size > 0 ? { segment, position, size } : undefined;
  }

  /**
   * Loads the reader's next chunk into the page cache. The chunk is chosen only now, since the
   * reader may have moved on while this load was queued.
   */
  async #loadNextChunk(reader: SequentialReader, scheduler: PrefetchScheduler): Promise<void> {
    const chunk = this.#selectNextChunk(reader, scheduler);
    if (chunk === undefined) return;
    markPrefetched(reader, chunk);

    const { segment, position, size } = chunk;
    const pendingLoad = segment.handles.withFile(segment.path, (file) =>
      loadIntoPageCache(file, position, size),
    );
    this.#loadByChunk.set(chunk, Promise.allSettled([pendingLoad]));

    try {
      await pendingLoad;
    } finally {
      this.#loadByChunk.delete(chunk);
    }
  }
}

function markPrefetched(
  reader: SequentialReader,
  { segment, position, size }: PrefetchChunk,
): void {
  reader.nextChunkStart = { segment, position: position + size };
  reader.prefetchedBytes += size;
}

const isCached = ({ segment, position, size }: PrefetchChunk): boolean =>
  segment.handles.getFile(segment.path).isInMemory(position, size);

/**
 * All reads that only fill the page cache write to this memory, at the same time. Nothing reads it.
 */
let discardBuffer: Buffer | undefined;

async function loadIntoPageCache(file: OpenFile, position: number, size: number): Promise<void> {
  if (await file.cacheLater(position, size)) return;
  if (discardBuffer?.length !== internalSizes.readAheadChunkBytes) {
    discardBuffer = Buffer.allocUnsafeSlow(internalSizes.readAheadChunkBytes);
  }
  await file.readLater(discardBuffer.subarray(0, size), position);
}
