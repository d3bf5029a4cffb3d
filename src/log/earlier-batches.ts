/**
 * Reads a producer's recent batches from the log, since a producer snapshot has only the last one.
 *
 * That is enough for Apache Kafka, which answers a Produce request before it reads the next one. Here they overlap, so up to five
 * batches may be stored but unanswered. The log is read only when a producer repeats such a batch, so a start reads nothing.
 *
 * The searches of a log run one at a time, and share what they have read, so no range is read twice. Timestamps cannot shorten a
 * search, since a client may set new ones when it repeats a batch.
 */
import { getOrAdd } from '../basics/map-entries.ts';
import { isIdempotent } from '../wire/produced-records.ts';
import { RecordBatch } from '../wire/record-batch.ts';
import { StorageFailure } from '../world/files.ts';
import { CorruptBatch } from './corrupt-batch.ts';
import type { LogParts } from './log-parts.ts';
import {
  beginsSequence,
  firstOffsetOf,
  type ProducerBatch,
  ProducerEntry,
  producerBatchOf,
  type SearchedRange,
} from './producer-entry.ts';

/** Batches can only be read forwards, so the search goes back in ranges of offsets, each twice as long as the previous one. */
const FIRST_RANGE = 256;
/** Unanswered batches lie close together. Only the search for a batch that was never stored can go this far. */
const MAX_SEARCHED_BYTES = 1024 * 1024 * 1024;

/** Returns undefined if the producer state can already tell whether a client's records are a duplicate. */
export function readEarlierBatches(log: LogParts, records: Buffer): Promise<void> | undefined {
  if (!log.producerState.isFromSnapshot || !isReadable(log) || !isIdempotent(records)) return undefined;
  const repeated = new RecordBatch(records);
  const entry = log.producerState.historyOf(repeated.producerId);
  if (entry?.mayLack(repeated) !== true) return undefined;

  const searches = (log.producerState.searches ??= { ranges: [], queue: Promise.resolve() });
  const searching = searches.queue.then(() => search(log, searches.ranges, entry, repeated));
  searches.queue = searching.catch(() => undefined);
  return searching.catch((error: unknown) => {
    if (error instanceof CorruptBatch) entry.lacksEarlierBatches = false;
    else if (!(error instanceof StorageFailure)) throw error;
    else if (isReadable(log)) log.writer.fail(error);
  });
}

const isReadable = (log: LogParts): boolean => !log.closed && log.failure === undefined;

const oldestBatchOf = (entry: ProducerEntry): ProducerBatch => entry.batches[0] as ProducerBatch;

/** A truncation replaces the entries and the ranges, so a search that it interrupts changes only unused ones. */
async function search(log: LogParts, ranges: SearchedRange[], entry: ProducerEntry, repeated: RecordBatch): Promise<void> {
  const isNeeded = (): boolean => isReadable(log) && log.producerState.searches?.ranges === ranges && entry.mayLack(repeated);
  if (!isNeeded()) return;

  let endOffset = firstOffsetOf(oldestBatchOf(entry));
  let searchedBytes = 0;
  for (let length = FIRST_RANGE; isNeeded(); length *= 2) {
    endOffset = skipBySnapshot(log, entry, endOffset);
    if (endOffset <= lowestOffset(log, entry) || searchedBytes >= MAX_SEARCHED_BYTES) {
      entry.lacksEarlierBatches = false;
      return;
    }

    let range = ranges.find((known) => known.startOffset < endOffset && endOffset <= known.endOffset);
    if (range === undefined) {
      range = unreadRange(log, ranges, endOffset, length);
      searchedBytes += await readRange(log, range);
      ranges.push(range);
    }
    if (!isNeeded()) return;

    entry.addEarlierBatches(range.producers.get(entry.producerId)?.batches ?? []);
    if (range.withEarlierEpoch.has(entry.producerId)) entry.lacksEarlierBatches = false;
    endOffset = range.startOffset;
  }
}

/** The snapshot at the start of a segment tells where the producer's previous batch ends. Returns 0 if it has none. */
function skipBySnapshot(log: LogParts, { producerId, producerEpoch }: ProducerEntry, offset: number): number {
  const entries = log.producerState.snapshots.read(offset);
  if (entries === undefined) return offset;
  const previous = entries.find((entry) => entry.producerId === producerId && entry.producerEpoch === producerEpoch)?.lastBatch;
  return previous === undefined ? 0 : Math.min(offset, previous.lastOffset + 1);
}

/** One range is read below sequence number 0, for a producer that has used its other numbers in a deleted topic. */
function lowestOffset(log: LogParts, entry: ProducerEntry): number {
  const oldest = oldestBatchOf(entry);
  return Math.max(log.segments.first.baseOffset, beginsSequence(oldest) ? firstOffsetOf(oldest) - FIRST_RANGE : 0);
}

/** The range stays within its segment, whose snapshot may end the search. */
function unreadRange(log: LogParts, ranges: readonly SearchedRange[], endOffset: number, maxLength: number): SearchedRange {
  let startOffset = Math.max(endOffset - maxLength, log.segments.floor(endOffset - 1)?.baseOffset ?? 0);
  for (const known of ranges) if (known.endOffset < endOffset) startOffset = Math.max(startOffset, known.endOffset);
  return { startOffset, endOffset, producers: new Map(), withEarlierEpoch: new Set() };
}

/** Returns the size of the range in bytes. */
async function readRange(log: LogParts, range: SearchedRange): Promise<number> {
  let sizeBytes = 0;
  for await (const run of log.reader.runs(range.startOffset)) {
    if (!isReadable(log)) break;
    for (const batch of run) {
      if (batch.lastOffset >= range.endOffset) return sizeBytes;
      sizeBytes += batch.sizeInBytes;
      if (batch.magic >= 2) noteBatch(log, range, batch);
    }
    if (run.at(-1)?.lastOffset === range.endOffset - 1) break;
  }
  return sizeBytes;
}

function noteBatch(log: LogParts, range: SearchedRange, batch: RecordBatch): void {
  const entry = log.producerState.historyOf(batch.producerId);
  if (entry?.lacksEarlierBatches !== true || batch.lastOffset >= oldestBatchOf(entry).lastOffset) return;

  const { producerId, producerEpoch } = entry;
  if (batch.producerEpoch < producerEpoch) range.withEarlierEpoch.add(producerId);
  if (batch.producerEpoch !== producerEpoch || batch.isControl) return;
  getOrAdd(range.producers, producerId, () => new ProducerEntry(producerId)).addBatch(producerEpoch, producerBatchOf(batch));
}
