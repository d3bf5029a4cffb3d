/**
 * Reads batches that are no longer cached in memory: looks up their position in the index, then
 * reads them. For a large response, returns only the file range of the batches. Also searches by
 * timestamp.
 *
 * Recently written batches are still in the page cache and are read synchronously, which is faster
 * than using another thread. So are small reads whose bytes the system reports there. All other
 * reads are asynchronous. The end position of each read is remembered, so that a consumer that
 * continues from there needs no index lookup, and so that the disk can work ahead of it
 * (read-ahead.ts).
 */
import { internalSizes } from '../../config/internal-sizes.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import { iterateBatchRecords } from '../../wire/record.ts';
import { scanBatchChunks } from '../segments/batch-scanner.ts';
import { verifyBatchOrder } from '../segments/batch-order.ts';
import { reportDamageAtPosition } from '../damage-report.ts';
import {
  findEndOfCompleteBatchesInFile,
  isBatchInOffsetRange,
  assertEndOfFileOrTornBatch,
} from '../segments/batch-search.ts';
import type { RecordBatchWorkerThread } from '../appending/batch-thread.ts';
import {
  findFirstMatchingRecord,
  type RecordSearchCriteria,
  type RecordSearchResult,
} from '../appending/batch-work.ts';
import { prefetchBatchHeaders, prefetchOffsetIndex } from './cached-lookup.ts';
import {
  CHECKSUM_REASON,
  CorruptBatch,
  OUT_OF_ORDER_REASON,
  TORN_REASON,
} from '../segments/corrupt-batch.ts';
import type { LogOptions, LogReadOptions } from '../log-contract.ts';
import type { LogWriter } from '../appending/log-writer.ts';
import { ReadAhead } from './read-ahead.ts';
import type { Segment } from '../segments/segment.ts';
import {
  type SegmentPosition,
  readSegmentAsync,
  readSegmentSync,
  computeReadSize,
  isSmallCachedRead,
  type SegmentReadRequest,
} from './segment-read.ts';
import type { LogSegments } from '../segments/segments.ts';
import type { BatchReadResult } from './tail-cache.ts';
import type { TimeIndexEntry } from '../indexes/time-index.ts';
import {
  type AbortedTransaction,
  collectOverlappingAbortedTransactions,
} from '../indexes/transaction-index.ts';
import { scanBatchRange } from './range-scan.ts';
import {
  type SegmentSlice,
  findSegmentSlice,
  prefetchSliceHeaders,
  addBatchHeaderSize,
} from './segment-slice.ts';

const MAX_CACHED_POSITIONS = 16;
const NO_TIMESTAMP_CORRECTIONS: ReadonlyMap<Segment, TimeIndexEntry> = new Map();

export interface TimestampedOffset {
  readonly offset: number;
  readonly timestamp: number;
  /** -1 if unknown. */
  readonly leaderEpoch: number;
}

type WriterProgress = Pick<LogWriter, 'writtenSize' | 'fileEndOffset' | 'wroteRecently'>;
type ReaderOptions = Pick<LogOptions, 'batchThread' | 'onDamage'>;
type ReadLimits = Omit<LogReadOptions, 'readBound'>;
type SegmentReadResult = BatchReadResult | SegmentSlice;

const createEmptyRead = (offset: number): BatchReadResult => ({
  chunks: [],
  sizeInBytes: 0,
  nextOffset: offset,
});

export class LogReader {
  readonly #segments: LogSegments;
  readonly #writer: WriterProgress;
  readonly #options: ReaderOptions;
  /**
   * Remembered positions of batches, by the offset at which an earlier read has ended. Created on
   * first use, since most logs are never read.
   */
  #cachedPositionByOffset: Map<number, SegmentPosition> | undefined;
  /**
   * This many bytes at the end of the active segment are read synchronously if the last write was
   * recent.
   */
  readonly #recentBytes: number;
  #isClosed = false;
  /**
   * Loads the next bytes of sequential readers into the page cache. Created by the first read of
   * batches that are not recent.
   */
  #readAhead: ReadAhead | undefined;

  /** `recentBytes` is limited to `maxRecentBytes`; with 0, no batch counts as recent. */
  constructor(
    segments: LogSegments,
    writer: WriterProgress,
    recentBytes: number,
    options: ReaderOptions,
  ) {
    this.#options = options;
    this.#segments = segments;
    this.#writer = writer;
    this.#recentBytes = Math.min(internalSizes.maxRecentBytes, recentBytes);
  }

  /**
   * Incremented when written bytes are changed or removed. A read that was running at that moment
   * may mix two states of the log.
   */
  generation = 0;

  /** Call it when written bytes are changed or removed. */
  invalidateCachedPositions(): void {
    this.generation++;
    this.#cachedPositionByOffset = undefined;
    this.#readAhead?.clearReaders();
  }

  /** After this call, running reads and the read-ahead open no more files. */
  close(): void {
    this.#isClosed = true;
    this.#readAhead?.clearReaders();
  }

  #getWrittenSize(segment: Segment): number {
    return segment === this.#segments.active ? this.#writer.writtenSize : segment.size;
  }

  /** One past the last possible offset of the segment. */
  #getSegmentEndOffset(segment: Segment): number {
    return (
      this.#segments.higherSegment(segment.baseOffset)?.baseOffset ?? this.#writer.fileEndOffset
    );
  }

  #locateOffset(offset: number): SegmentPosition | undefined {
    const cachedPosition = this.#cachedPositionByOffset?.get(offset);
    if (cachedPosition !== undefined) {
      this.#cachedPositionByOffset?.delete(offset);
      const { segment, position } = cachedPosition;
      const file = segment.handles.getFile(segment.path);
      const size = this.#getWrittenSize(segment);
      const endOffset = this.#getSegmentEndOffset(segment);
      if (isBatchInOffsetRange(file, position, size, offset, endOffset)) return cachedPosition;
    }

    let segment: Segment | undefined = this.#segments.floorSegment(offset) ?? this.#segments.first;
    for (; segment !== undefined; segment = this.#segments.higherSegment(segment.baseOffset)) {
      const position = segment.findPositionOfOffset(
        offset,
        this.#getWrittenSize(segment),
        this.#getSegmentEndOffset(segment),
      );
      if (position < this.#getWrittenSize(segment)) return { segment, position };
      this.#reportIfTorn(segment, offset);
    }

    return undefined;
  }

  /**
   * The end position of the complete batches from `offset` on. It is less than the written size if
   * a damaged length field points beyond the file, which hides the later batches.
   */
  #findEndOfReachableBatches(segment: Segment, offset: number): number {
    const size = this.#getWrittenSize(segment);
    const startPosition = segment.findScanStartPosition(offset, size);
    const file = segment.handles.getFile(segment.path);
    return findEndOfCompleteBatchesInFile(file, startPosition, size);
  }

  /**
   * Where a scan from `offset` starts. The search by offset skips damaged batches, so if it finds
   * nothing, the scan starts at the damage, in order to report it.
   */
  #findScanPosition(segment: Segment, offset: number): number {
    if (offset === segment.baseOffset) return 0;

    const size = this.#getWrittenSize(segment);
    const position = segment.findPositionOfOffset(offset, size, this.#getSegmentEndOffset(segment));
    return position < size ? position : this.#findEndOfReachableBatches(segment, offset);
  }

  /**
   * Reports a batch whose length points beyond the file. As in Apache Kafka, readers treat it as
   * the end of the segment.
   */
  #reportIfTorn(segment: Segment, offset: number): void {
    const position = this.#findEndOfReachableBatches(segment, offset);
    if (position === this.#getWrittenSize(segment)) return;

    reportDamageAtPosition(this.#options.onDamage, segment, { position, reason: TORN_REASON });
  }

  reportIfCorrupt(error: unknown): void {
    if (!(error instanceof CorruptBatch) || this.#isClosed) return;

    const segment = this.#segments.values().find(({ path }) => path === error.path);
    if (segment !== undefined) reportDamageAtPosition(this.#options.onDamage, segment, error);
  }

  /**
   * Throws CorruptBatch if damage hides batches between `offset` and the end of its segment.
   * Resolves with the offset of that end.
   */
  async verifySegmentAt(offset: number): Promise<number> {
    const segment = this.#segments.floorSegment(offset) ?? this.#segments.first;
    const size = this.#getWrittenSize(segment);
    const endOffset = this.#getSegmentEndOffset(segment);

    // Start one offset earlier, because the batch before `offset` may be the one with wrong
    // offsets.
    const startPosition = segment.findScanStartPosition(offset - 1, size);
    await verifyBatchOrder(segment, startPosition, size, endOffset);
    return endOffset;
  }

  #cacheEndPosition(segment: Segment, nextOffset: number, position: number): void {
    // Remember no position if `nextOffset` belongs to the next segment.
    if (this.#segments.floorSegment(nextOffset) !== segment) return;

    this.#cachedPositionByOffset ??= new Map();
    this.#cachedPositionByOffset.set(nextOffset, { segment, position });

    if (this.#cachedPositionByOffset.size <= MAX_CACHED_POSITIONS) return;
    for (const oldestOffset of this.#cachedPositionByOffset.keys()) {
      this.#cachedPositionByOffset.delete(oldestOffset);
      return;
    }
  }

  /**
   * Notes that the batches in [startPosition, endPosition) are valid, and that the batch with
   * `nextOffset` begins at `endPosition`.
   */
  readonly #onRangeVerified = (
    segment: Segment,
    startPosition: number,
    endPosition: number,
    nextOffset: number,
  ): void => {
    segment.markRangeVerified(startPosition, endPosition);
    this.#onRangeRead(segment, startPosition, endPosition, nextOffset);
  };

  #onRangeRead(
    segment: Segment,
    startPosition: number,
    endPosition: number,
    nextOffset: number,
  ): void {
    this.#cacheEndPosition(segment, nextOffset, endPosition);
    if (this.#isRecent({ segment, position: endPosition })) return;

    this.#readAhead ??= new ReadAhead({
      getWrittenSize: (targetSegment) => this.#getWrittenSize(targetSegment),
      getNextSegment: ({ baseOffset }) => this.#segments.higherSegment(baseOffset),
    });
    this.#readAhead.recordRead(segment, startPosition, endPosition);
  }

  /**
   * Reads batches of one segment, from the one that contains `offset` up to `upperBoundOffset`,
   * within `limits`. A large read may return a file range instead. Returned buffers are reused
   * after the caller releases them. Throws CorruptBatch.
   */
  read(
    offset: number,
    limits: ReadLimits,
    upperBoundOffset: number,
  ): SegmentReadResult | Promise<SegmentReadResult> {
    const { generation } = this;
    const pendingPrefetch = this.#prefetchLookupData(offset);
    return pendingPrefetch === undefined
      ? this.#readAfterPrefetch(offset, limits, upperBoundOffset)
      : pendingPrefetch.then(() => {
          if (!this.isCurrentGeneration(generation)) return createEmptyRead(offset);
          return this.#readAfterPrefetch(offset, limits, upperBoundOffset);
        });
  }

  /**
   * Whether the log is still open and unchanged since `generation` was read. If not, a read that
   * has waited for the disk may return anything, because its caller discards the result and reads
   * again.
   */
  isCurrentGeneration(generation: number): boolean {
    return generation === this.generation && !this.#isClosed;
  }

  /**
   * Loads what `locateOffset` reads into the page cache. Returns a promise only if something is
   * missing there.
   */
  #prefetchLookupData(offset: number): Promise<unknown> | undefined {
    const { generation } = this;
    const cachedPosition = this.#cachedPositionByOffset?.get(offset);
    const segment =
      cachedPosition?.segment ?? this.#segments.floorSegment(offset) ?? this.#segments.first;

    const prefetchHeaders = (): Promise<unknown> | undefined => {
      const location = cachedPosition ?? {
        segment,
        position: segment.indexes.lookup(offset).position,
      };
      if (location.position < 0 || this.#isRecent(location)) return undefined;
      return prefetchBatchHeaders(location, this.#getWrittenSize(segment));
    };

    const needsIndexFile = cachedPosition === undefined && segment !== this.#segments.active;
    const indexPrefetch = needsIndexFile ? prefetchOffsetIndex(segment) : undefined;
    if (indexPrefetch === undefined) return prefetchHeaders();

    return indexPrefetch.then(() =>
      this.isCurrentGeneration(generation) ? prefetchHeaders() : undefined,
    );
  }

  #readAfterPrefetch(
    offset: number,
    limits: ReadLimits,
    upperBoundOffset: number,
  ): SegmentReadResult | Promise<SegmentReadResult> {
    const { maxBytes, minOneBatch, minFileRangeBytes = Number.POSITIVE_INFINITY } = limits;
    // Do not cut the last batch if `maxReadBytes` makes the read shorter than the caller has asked
    // for.
    const allowsPartialLastBatch =
      limits.allowsPartialLastBatch === true && maxBytes <= internalSizes.maxReadBytes;

    const location = this.#locateOffset(offset);
    if (location === undefined) return createEmptyRead(offset);

    const { segment, position } = location;
    const availableBytes = this.#getWrittenSize(segment) - position;
    const request: SegmentReadRequest = {
      segment,
      position,
      offset,
      maxBytes,
      minOneBatch,
      allowsPartialLastBatch,
      minFileRangeBytes,
      upperBoundOffset,
      availableBytes,
    };

    const segmentSlice = this.#tryFindSlice(request, false);
    if (segmentSlice !== undefined) return segmentSlice;

    const size = computeReadSize(request);
    if (
      this.#isRecent(location) &&
      size <= Math.max(internalSizes.maxSyncReadBytes, minFileRangeBytes)
    ) {
      return readSegmentSync(request, this.#onRangeVerified);
    }
    if (size >= minFileRangeBytes) return this.#findSliceAsync(request);

    return isSmallCachedRead(request)
      ? readSegmentSync(request, this.#onRangeVerified)
      : this.#readAsync(request);
  }

  async #readAsync(request: SegmentReadRequest): Promise<SegmentReadResult> {
    const { generation } = this;
    const result = await readSegmentAsync(request, (...range) => {
      // Do not remember the range if the log was truncated during the read: another batch may be at
      // this position by now.
      if (this.isCurrentGeneration(generation)) this.#onRangeVerified(...range);
    });

    if (!this.isCurrentGeneration(generation)) return createEmptyRead(request.offset);
    return result ?? this.#findSliceAsync(request);
  }

  /**
   * Returns the batches as a file range, without reading them. Undefined if the read is too small
   * for that or its bound lies within the segment, or if the batches are not verified or not in the
   * page cache.
   */
  #tryFindSlice(request: SegmentReadRequest, isInPageCache: boolean): SegmentSlice | undefined {
    const { segment, upperBoundOffset, minFileRangeBytes } = request;
    const maxBytes = Math.min(request.maxBytes, internalSizes.maxReadBytes, request.availableBytes);
    const endOffset = this.#getSegmentEndOffset(segment);
    if (maxBytes < minFileRangeBytes || upperBoundOffset < endOffset) return undefined;

    const segmentSlice = findSegmentSlice(request, maxBytes, endOffset, isInPageCache);
    if (segmentSlice === undefined) return undefined;

    const { position, endPosition, nextOffset } = segmentSlice;
    this.#onRangeRead(segment, position, endPosition, nextOffset);
    return segmentSlice;
  }

  /**
   * Like `tryFindSlice`, but asynchronous: waits for the disk, and scans the batches if they were
   * not checked before.
   */
  async #findSliceAsync(request: SegmentReadRequest): Promise<SegmentReadResult> {
    const { segment, position, offset, availableBytes, upperBoundOffset } = request;
    const { generation } = this;
    const emptyRead = createEmptyRead(offset);
    const size = computeReadSize(request);

    const bytesToLoad = addBatchHeaderSize(size, availableBytes);
    const isCached = await this.#loadRangeIntoPageCache(request, bytesToLoad);
    if (!this.isCurrentGeneration(generation)) return emptyRead;

    if (segment.isVerifiedUpTo(position + size)) {
      if (!isCached) await prefetchSliceHeaders(request, size);
      if (!this.isCurrentGeneration(generation)) return emptyRead;

      const updatedRequest = {
        ...request,
        availableBytes: this.#getWrittenSize(segment) - position,
      };
      const segmentSlice = this.#tryFindSlice(updatedRequest, true);
      if (segmentSlice !== undefined) return segmentSlice;
    }

    return segment.handles.withFile(segment.path, async (file) => {
      const scannedRange = await scanBatchRange(file, request, size, isCached);
      if (scannedRange === undefined || !this.isCurrentGeneration(generation)) return emptyRead;

      const { sizeInBytes, limitBytes, baseOffset, nextOffset } = scannedRange;
      const endPosition = position + sizeInBytes;
      this.#onRangeVerified(segment, position, endPosition, nextOffset);

      const endsWithPartialBatch =
        request.allowsPartialLastBatch &&
        sizeInBytes < limitBytes &&
        isBatchInOffsetRange(
          file,
          endPosition,
          position + availableBytes,
          nextOffset,
          upperBoundOffset,
        );
      return {
        segment,
        position,
        sizeInBytes: endsWithPartialBatch ? limitBytes : sizeInBytes,
        endPosition,
        baseOffset,
        nextOffset,
      };
    });
  }

  /**
   * Loads `size` bytes at `location` into the page cache, if the system can. Resolves to whether
   * they are there now.
   */
  #loadRangeIntoPageCache(location: SegmentPosition, size: number): Promise<boolean> {
    const { segment, position } = location;
    return segment.handles.withFile(segment.path, async (file) => {
      await this.#readAhead?.waitForOverlappingLoads(location, size);
      return file.isInMemory(position, size) || file.cacheLater(position, size);
    });
  }

  /** Like `read`, but synchronous. Undefined if the batches need an asynchronous read. */
  tryReadSync(
    offset: number,
    maxBytes: number,
    upperBoundOffset: number,
  ): BatchReadResult | undefined {
    const location = this.#locateOffset(offset);
    if (location === undefined || !this.#isRecent(location)) return undefined;

    const { segment, position } = location;
    const availableBytes = this.#getWrittenSize(segment) - position;
    const defaultLimits = {
      minOneBatch: true,
      allowsPartialLastBatch: false,
      minFileRangeBytes: Number.POSITIVE_INFINITY,
    };

    return readSegmentSync(
      { segment, position, offset, maxBytes, upperBoundOffset, availableBytes, ...defaultLimits },
      this.#onRangeVerified,
    );
  }

  #isRecent({ segment, position }: SegmentPosition): boolean {
    const { writtenSize, wroteRecently } = this.#writer;
    return (
      segment === this.#segments.active &&
      position >= writtenSize - this.#recentBytes &&
      wroteRecently
    );
  }

  /**
   * The aborted transactions that ended at or after `startOffset` and began before `toOffset`.
   * Searches from the segment that contains `fromOffset`, and stops after `maxCount` of them.
   */
  findAbortedTransactions(
    fromOffset: number,
    toOffset: number,
    startOffset: number,
    maxCount?: number,
  ): AbortedTransaction[] {
    const transactions: AbortedTransaction[] = [];
    for (const segment of this.#segments.listFromOffset(fromOffset)) {
      const isComplete = collectOverlappingAbortedTransactions(
        segment.indexes.iterateAbortedTransactions(startOffset),
        startOffset,
        toOffset,
        transactions,
        maxCount,
      );
      if (isComplete) break;
    }
    return transactions;
  }

  /**
   * The first record at or after `startOffset` whose timestamp is at least `timestamp`. Throws
   * CorruptBatch if a corrupt batch comes before it.
   */
  async findOffsetForTimestamp(
    timestamp: number,
    startOffset: number,
  ): Promise<TimestampedOffset | undefined> {
    const { generation } = this;
    // A segment's greatest timestamp may belong to a deleted record, so several segments may have
    // to be searched.
    for (const segment of this.#segments.values()) {
      if (segment.getLargestTimestamp() < timestamp) continue;

      const fromOffset = Math.max(segment.indexes.lookupTimestamp(timestamp).offset, startOffset);
      const size = this.#getWrittenSize(segment);
      const segmentEndOffset = this.#getSegmentEndOffset(segment);
      let endPosition = segment.findScanStartPosition(fromOffset);
      let previousLastOffset = segment.baseOffset;

      for await (const { position, batches } of scanBatchChunks(segment, endPosition, size)) {
        for (const batch of batches) {
          endPosition = position + batch.position + batch.sizeInBytes;
          const { lastOffset } = batch;

          // Skip a batch with impossible offsets: its base offset is damaged, which the checksum
          // does not reveal.
          if (lastOffset < previousLastOffset || lastOffset >= segmentEndOffset) continue;
          previousLastOffset = lastOffset;

          if (batch.maxTimestamp < timestamp || lastOffset < startOffset) continue;
          const criteria = {
            minTimestamp: timestamp,
            maxTimestamp: Number.POSITIVE_INFINITY,
            minOffset: startOffset,
          };
          const record = await findRecordInBatch(
            segment,
            endPosition,
            batch,
            criteria,
            this.#options.batchThread,
          );
          if (record !== undefined) return record;
        }
      }

      if (!this.isCurrentGeneration(generation)) return undefined;
      assertEndOfFileOrTornBatch(segment.handles.getFile(segment.path), endPosition, size);
    }

    return undefined;
  }

  /**
   * Returns the first record with the greatest timestamp. Only the recursive call passes
   * `correctedMaxBySegment`: the real greatest timestamps of segments whose time index is wrong.
   */
  async findOffsetOfMaxTimestamp(
    correctedMaxBySegment: ReadonlyMap<Segment, TimeIndexEntry> = NO_TIMESTAMP_CORRECTIONS,
  ): Promise<TimestampedOffset | undefined> {
    const getMaxTimestampEntry = (targetSegment: Segment): TimeIndexEntry =>
      correctedMaxBySegment.get(targetSegment) ?? targetSegment.indexes.getMaxTimestampEntry();

    let segment = this.#segments.first;
    for (const candidate of this.#segments.values()) {
      if (getMaxTimestampEntry(candidate).timestamp > getMaxTimestampEntry(segment).timestamp) {
        segment = candidate;
      }
    }

    const { generation } = this;
    const { timestamp, offset } = getMaxTimestampEntry(segment);
    if (timestamp < 0) return undefined;

    const size = this.#getWrittenSize(segment);
    let endPosition = segment.findScanStartPosition(offset);
    for await (const { position, batches } of scanBatchChunks(segment, endPosition, size)) {
      for (const batch of batches) {
        endPosition = position + batch.position + batch.sizeInBytes;
        if (batch.maxTimestamp !== timestamp) continue;
        if (batch.lastOffset < segment.baseOffset) {
          throw new CorruptBatch(segment.path, position + batch.position, OUT_OF_ORDER_REASON);
        }

        const criteria = {
          minTimestamp: timestamp,
          maxTimestamp: timestamp,
          minOffset: Number.NEGATIVE_INFINITY,
        };
        const record = await findRecordInBatch(
          segment,
          endPosition,
          batch,
          criteria,
          this.#options.batchThread,
        );
        if (record !== undefined) return record;
      }
    }

    if (!this.isCurrentGeneration(generation)) return undefined;
    assertEndOfFileOrTornBatch(segment.handles.getFile(segment.path), endPosition, size);

    // No record has the timestamp from the time index, so the index or the batch is wrong. Search
    // again with this segment's next greatest timestamp. (Apache Kafka finds nothing.)
    const maxEntry = await findMaxTimestampBelow(timestamp, segment, size);
    if (!this.isCurrentGeneration(generation)) return undefined;
    return this.findOffsetOfMaxTimestamp(new Map([...correctedMaxBySegment, [segment, maxEntry]]));
  }

  async *readBatches(fromOffset: number): AsyncGenerator<RecordBatch> {
    for await (const chunk of this.readBatchChunks(fromOffset)) {
      for (const batch of chunk) yield batch;
    }
  }

  /**
   * Yields the written batches from `fromOffset` on, in chunks. Skips batches that are deleted or
   * truncated during the scan. Throws CorruptBatch.
   */
  async *readBatchChunks(fromOffset: number): AsyncGenerator<readonly RecordBatch[]> {
    for (let nextOffset: number | undefined = fromOffset; nextOffset !== undefined;) {
      const segment: Segment = this.#segments.floorSegment(nextOffset) ?? this.#segments.first;
      try {
        nextOffset = yield* this.#readSegmentChunks(segment, nextOffset);
      } catch (error) {
        this.reportIfCorrupt(error);
        throw error;
      } finally {
        // If the log was closed during the scan, nothing else would close the file that the scan
        // opened.
        if (this.#isClosed) segment.handles.closeFile(segment.path);
      }
    }
  }

  /**
   * Yields the batches of one segment in chunks. Returns the offset at which the scan continues;
   * undefined at the end of the log.
   */
  async *#readSegmentChunks(
    segment: Segment,
    fromOffset: number,
  ): AsyncGenerator<readonly RecordBatch[], number | undefined> {
    const { generation } = this;
    const size = this.#getWrittenSize(segment);
    const endOffset = this.#getSegmentEndOffset(segment);
    let nextOffset = Math.max(fromOffset, segment.baseOffset);
    let endPosition = this.#findScanPosition(segment, nextOffset);

    for await (const { position, batches } of scanBatchChunks(segment, endPosition, size)) {
      if (generation !== this.generation) break;

      const lastBatch = batches.at(-1) as RecordBatch;
      nextOffset = lastBatch.lastOffset + 1;
      endPosition = position + lastBatch.position + lastBatch.sizeInBytes;
      yield batches;
    }

    if (generation !== this.generation) return nextOffset;
    if (endPosition < size) throw new CorruptBatch(segment.path, endPosition, TORN_REASON);

    // A segment that was rolled meanwhile may have more batches, which begin at `endOffset`.
    return segment === this.#segments.active ? undefined : Math.max(fromOffset, endOffset);
  }
}

/**
 * The greatest timestamp below `timestamp` and the last offset of its batch, found without the
 * index.
 */
async function findMaxTimestampBelow(
  timestamp: number,
  segment: Segment,
  size: number,
): Promise<TimeIndexEntry> {
  let maxEntry: TimeIndexEntry = { timestamp: -1, offset: segment.baseOffset };
  for await (const { batches } of scanBatchChunks(segment, 0, size)) {
    for (const { maxTimestamp, lastOffset } of batches) {
      const isCandidate = maxTimestamp < timestamp && segment.canHoldOffset(lastOffset);
      if (isCandidate && maxTimestamp > maxEntry.timestamp) {
        maxEntry = { timestamp: maxTimestamp, offset: lastOffset };
      }
    }
  }
  return maxEntry;
}

/**
 * Returns the first record of the batch that matches `criteria`, if any. `endPosition` is where the
 * batch ends in the file. Throws CorruptBatch if the records cannot be decoded, or if the batch has
 * none and a wrong checksum.
 */
async function findRecordInBatch(
  { path }: Segment,
  endPosition: number,
  batch: RecordBatch,
  criteria: RecordSearchCriteria,
  batchThread: RecordBatchWorkerThread | undefined,
): Promise<TimestampedOffset | undefined> {
  const position = endPosition - batch.sizeInBytes;

  let searchResult: RecordSearchResult;
  try {
    searchResult =
      batchThread === undefined
        ? findFirstMatchingRecord(iterateBatchRecords(batch), criteria)
        : await batchThread.findRecord(batch, criteria);
  } catch (error) {
    // Turn a DecodeError into a CorruptBatch, because the damage report needs the file and
    // position.
    throw error instanceof DecodeError ? new CorruptBatch(path, position, error.reason) : error;
  }

  if (typeof searchResult === 'object') {
    return { ...searchResult, leaderEpoch: batch.partitionLeaderEpoch };
  }
  if (searchResult === 'none' || batch.isValid) return undefined;
  throw new CorruptBatch(path, position, CHECKSUM_REASON);
}
