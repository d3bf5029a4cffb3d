/**
 * Reads a producer's recent batches from the log, since a producer snapshot has only the last one.
 *
 * The last batch is enough for Apache Kafka, which answers a Produce request before it reads the
 * next one. In this broker, Produce requests overlap, so up to five batches may be stored but
 * unanswered. The log is read only when a producer repeats such a batch, so startup reads nothing.
 *
 * The searches of a log run one at a time, and share what they have read, so no range is read
 * twice. Timestamps cannot shorten a search, since a client may set new ones when it repeats a
 * batch.
 */
import { isIdempotent } from '../../wire/produced-records.ts';
import { RecordBatch } from '../../wire/record-batch.ts';
import { StorageFailure } from '../../world/files.ts';
import { CorruptBatch } from '../segments/corrupt-batch.ts';
import type { LogState } from '../log-state.ts';
import {
  isFirstBatchOfSequence,
  firstOffsetOf,
  type ProducerBatch,
  ProducerEntry,
  toProducerBatch,
  type SearchedRange,
} from './producer-entry.ts';

/**
 * The number of offsets in the first range of a search. Batches can only be read forwards, so the
 * search goes back in ranges, each up to twice as long as the previous one.
 */
const INITIAL_RANGE_LENGTH = 256;
/**
 * A search gives up after this many bytes. Unanswered batches lie close together, so only the
 * search for a batch that was never stored can go this far.
 */
const MAX_SEARCHED_BYTES = 1024 * 1024 * 1024;

/**
 * Starts a search of the log if a client's `records` may repeat a batch that the producer state
 * lacks. Returns undefined if no search is needed; otherwise resolves when the search has ended.
 */
export function loadEarlierProducerBatches(
  log: LogState,
  records: Buffer,
): Promise<void> | undefined {
  if (!log.producerState.isFromSnapshot || !isReadable(log) || !isIdempotent(records)) {
    return undefined;
  }

  const retriedBatch = new RecordBatch(records);
  const entry = log.producerState.getDeduplicationEntry(retriedBatch.producerId);
  if (entry?.mayBeMissingBatch(retriedBatch) !== true) return undefined;

  log.producerState.earlierBatchSearches ??= { ranges: [], lastQueuedSearch: Promise.resolve() };
  const searches = log.producerState.earlierBatchSearches;
  const searchPromise = searches.lastQueuedSearch.then(() =>
    searchEarlierBatches(log, searches.ranges, entry, retriedBatch),
  );
  searches.lastQueuedSearch = searchPromise.catch(() => undefined);

  return searchPromise.catch((error: unknown) => {
    // Give up on this producer's earlier batches, or each of its retries would search up to the
    // same damaged batch again.
    if (error instanceof CorruptBatch) {
      entry.lacksEarlierBatches = false;
      return;
    }

    if (!(error instanceof StorageFailure)) throw error;
    if (isReadable(log)) log.writer.fail(error);
  });
}

const isReadable = (log: LogState): boolean => !log.isClosed && log.failure === undefined;

const oldestBatchOf = (entry: ProducerEntry): ProducerBatch => entry.batches[0] as ProducerBatch;

/**
 * Searches backwards until `entry` has the batches that `retriedBatch` could repeat. A truncation
 * during the search is harmless: it replaces the log's entries and ranges, so the search changes
 * only objects that are out of use.
 */
async function searchEarlierBatches(
  log: LogState,
  ranges: SearchedRange[],
  entry: ProducerEntry,
  retriedBatch: RecordBatch,
): Promise<void> {
  const isSearchNeeded = (): boolean =>
    isReadable(log) &&
    log.producerState.earlierBatchSearches?.ranges === ranges &&
    entry.mayBeMissingBatch(retriedBatch);
  if (!isSearchNeeded()) return;

  let endOffset = firstOffsetOf(oldestBatchOf(entry));
  let searchedBytes = 0;
  for (let rangeLength = INITIAL_RANGE_LENGTH; isSearchNeeded(); rangeLength *= 2) {
    endOffset = narrowEndOffsetUsingSnapshot(log, entry, endOffset);
    if (endOffset <= computeMinSearchOffset(log, entry) || searchedBytes >= MAX_SEARCHED_BYTES) {
      entry.lacksEarlierBatches = false;
      return;
    }

    let range = ranges.find(
      (searchedRange) =>
        searchedRange.startOffset < endOffset && endOffset <= searchedRange.endOffset,
    );
    if (range === undefined) {
      range = createNextSearchRange(log, ranges, endOffset, rangeLength);
      searchedBytes += await readRange(log, range);
      ranges.push(range);
    }
    if (!isSearchNeeded()) return;

    entry.addEarlierBatches(range.entriesByProducerId.get(entry.producerId)?.batches ?? []);
    if (range.producerIdsWithEarlierEpoch.has(entry.producerId)) entry.lacksEarlierBatches = false;
    endOffset = range.startOffset;
  }
}

/**
 * If there is a producer snapshot at `offset` (the start of a segment), returns where the
 * producer's previous batch ends, or 0 if the snapshot has no batch of it. Otherwise returns
 * `offset`.
 */
function narrowEndOffsetUsingSnapshot(
  log: LogState,
  { producerId, producerEpoch }: ProducerEntry,
  offset: number,
): number {
  const entries = log.producerState.snapshots.read(offset);
  if (entries === undefined) return offset;

  const snapshotEntry = entries.find(
    (entry) => entry.producerId === producerId && entry.producerEpoch === producerEpoch,
  );
  const previousBatch = snapshotEntry?.lastBatch;
  return previousBatch === undefined ? 0 : Math.min(offset, previousBatch.lastOffset + 1);
}

/**
 * Returns the offset at which the backward search stops. If the oldest known batch has sequence 0,
 * it is usually the producer's first. One more range is read anyway, because the sequence may have
 * wrapped to 0 after the producer used the other numbers in a deleted topic.
 */
function computeMinSearchOffset(log: LogState, entry: ProducerEntry): number {
  const oldestBatch = oldestBatchOf(entry);
  return Math.max(
    log.segments.first.baseOffset,
    isFirstBatchOfSequence(oldestBatch) ? firstOffsetOf(oldestBatch) - INITIAL_RANGE_LENGTH : 0,
  );
}

/**
 * Returns the next range to read, which ends at `endOffset` and overlaps no earlier range. It stays
 * within one segment, because the producer snapshot at the segment's start may end the search.
 */
function createNextSearchRange(
  log: LogState,
  ranges: readonly SearchedRange[],
  endOffset: number,
  maxLength: number,
): SearchedRange {
  const segmentBaseOffset = log.segments.floorSegment(endOffset - 1)?.baseOffset ?? 0;
  let startOffset = Math.max(endOffset - maxLength, segmentBaseOffset);
  for (const searchedRange of ranges) {
    if (searchedRange.endOffset < endOffset) {
      startOffset = Math.max(startOffset, searchedRange.endOffset);
    }
  }

  return {
    startOffset,
    endOffset,
    entriesByProducerId: new Map(),
    producerIdsWithEarlierEpoch: new Set(),
  };
}

/**
 * Reads the range and stores the batches of the searched producers in it. Returns the number of
 * bytes read.
 */
async function readRange(log: LogState, range: SearchedRange): Promise<number> {
  let sizeBytes = 0;
  for await (const batches of log.reader.readBatchChunks(range.startOffset)) {
    if (!isReadable(log)) break;
    for (const batch of batches) {
      if (batch.lastOffset >= range.endOffset) return sizeBytes;
      sizeBytes += batch.sizeInBytes;
      if (batch.magic >= 2) addBatchToRange(log, range, batch);
    }
    if (batches.at(-1)?.lastOffset === range.endOffset - 1) break;
  }

  return sizeBytes;
}

function addBatchToRange(log: LogState, range: SearchedRange, batch: RecordBatch): void {
  const entry = log.producerState.getDeduplicationEntry(batch.producerId);
  if (entry?.lacksEarlierBatches !== true || batch.lastOffset >= oldestBatchOf(entry).lastOffset) {
    return;
  }

  const { producerId, producerEpoch } = entry;
  if (batch.producerEpoch < producerEpoch) range.producerIdsWithEarlierEpoch.add(producerId);
  if (batch.producerEpoch !== producerEpoch || batch.isControl) return;

  const rangeEntry = range.entriesByProducerId.getOrInsertComputed(
    producerId,
    () => new ProducerEntry(producerId),
  );
  rangeEntry.addBatch(producerEpoch, toProducerBatch(batch));
}
