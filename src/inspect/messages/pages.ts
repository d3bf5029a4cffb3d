/**
 * Reads messages page by page, from either end. Each page examines a limited number of records, so
 * that a search through a long topic shows its progress and can be stopped. Reading forward ends
 * where the partitions ended at the first page, because producers may write faster than pages are
 * read.
 */
import { Refusal } from '../../wire/refusal.ts';
import type { TimeSlicer } from '../../world/slices.ts';
import { measureContentBytes, MAX_PAGE_BYTES } from './response-memory.ts';
import {
  getReadableEndOffset,
  type RecordEntry,
  type Isolation,
  makeTimestampsMonotonic,
  readNewestRecords,
  type ReadablePartition,
  readRecords,
} from './records.ts';

export interface PageOptions {
  readonly partitions: readonly ReadablePartition[];
  /** True: reads backward from the newest message. False: reads forward from `getStartOffset`. */
  readonly isNewestFirst: boolean;
  /**
   * With `isNewestFirst`: orders the records of different partitions exactly opposite to a forward
   * read, also where timestamps are equal or out of order. For a caller that reverses the page to
   * put the newest message last.
   */
  readonly isReverseOfForwardOrder?: boolean;
  readonly getStartOffset?: ((partition: ReadablePartition) => Promise<number>) | undefined;
  /** The cursor that the previous page returned. */
  readonly cursor?: string | undefined;
  readonly limit: number;
  /**
   * Ends the page after this number of bytes in keys and values. In addition, a page ends at
   * MAX_PAGE_BYTES, which also counts headers.
   */
  readonly maxBytes?: number | undefined;
  readonly isolation: Isolation;
  /** The filter. Without it, all messages match. */
  readonly matches?: ((entry: RecordEntry) => boolean | Promise<boolean>) | undefined;
  readonly timeSlicer: TimeSlicer;
}

export interface RecordPage {
  readonly records: readonly RecordEntry[];
  /** The cursor for the next page; undefined if there are no more messages. */
  readonly next: string | undefined;
  /** The number of records that were examined, whether they matched or not. */
  readonly searched: number;
}

/**
 * The position and time of a record that was read. The record itself is kept only if it matches,
 * because it keeps its whole batch in memory.
 */
interface ScannedRecord {
  readonly offset: number;
  timeMs: number;
  readonly matchedEntry: RecordEntry | undefined;
}

/**
 * The state of reading one partition: the offset at which it continues, and the records that were
 * read ahead.
 */
interface PartitionReader {
  readonly partition: ReadablePartition;
  offset: number;
  /** The offset after the last record to read forward. */
  readonly endOffset: number;
  readAhead: readonly ScannedRecord[];
  /** The index in `readAhead` of the next record. */
  index: number;
  /** Number of records to read next. */
  batchSize: number;
  isExhausted: boolean;
}

const MAX_SEARCHED_RECORDS = 50_000;
/** Number of records that are read at once from a partition. It grows while few records match. */
const INITIAL_BATCH_SIZE = 500;
const MAX_BATCH_SIZE = 4000;

export async function readRecordPage(options: PageOptions): Promise<RecordPage> {
  const {
    isNewestFirst,
    isReverseOfForwardOrder = false,
    limit,
    isolation,
    matches,
    maxBytes = Number.POSITIVE_INFINITY,
    timeSlicer,
  } = options;
  const cursorByPartition = options.cursor === undefined ? undefined : parseCursor(options.cursor);

  const maxBatchSizePerPartition = Math.max(
    1,
    Math.ceil(MAX_SEARCHED_RECORDS / Math.max(1, options.partitions.length)),
  );
  const unfilteredBatchSize = isReverseOfForwardOrder ? limit : Math.min(limit, INITIAL_BATCH_SIZE);
  const firstBatchSize = Math.min(
    matches === undefined ? unfilteredBatchSize : INITIAL_BATCH_SIZE,
    maxBatchSizePerPartition,
  );

  const openReader = async (partition: ReadablePartition): Promise<PartitionReader> => {
    const cursor = cursorByPartition?.get(partition.index);
    const endOffset = cursor?.endOffset ?? getReadableEndOffset(partition, isolation);
    const offset =
      cursor?.offset ??
      (isNewestFirst ? endOffset : ((await options.getStartOffset?.(partition)) ?? 0));

    return {
      partition,
      offset,
      endOffset,
      readAhead: [],
      index: 0,
      batchSize: firstBatchSize,
      isExhausted: false,
    };
  };

  // A cursor lists only the partitions that have more messages, so skip the others.
  const remainingPartitions = options.partitions.filter(
    ({ index }) => cursorByPartition?.has(index) ?? true,
  );
  const readers = await Promise.all(remainingPartitions.map(openReader));
  const maxReadAheadBytes = Math.ceil(MAX_PAGE_BYTES / Math.max(1, readers.length));

  const scanRecord = (entry: RecordEntry): ScannedRecord | Promise<ScannedRecord> => {
    const isMatch = matches?.(entry) ?? true;
    return isMatch instanceof Promise
      ? isMatch.then((isResolvedMatch) => toScannedRecord(entry, isResolvedMatch))
      : toScannedRecord(entry, isMatch);
  };

  const readNextBatch = async ({
    partition,
    offset,
    endOffset,
    batchSize,
  }: PartitionReader): Promise<readonly ScannedRecord[]> => {
    if (isNewestFirst) {
      const newestRecords = await readNewestRecords(
        partition,
        { to: offset, limit: batchSize, maxBytes: maxReadAheadBytes },
        isolation,
        timeSlicer,
        scanRecord,
      );
      if (isReverseOfForwardOrder) makeTimestampsMonotonic(newestRecords);
      return newestRecords.toReversed();
    }

    const records: ScannedRecord[] = [];
    const range = { from: offset, to: endOffset };
    let readBytes = 0;
    for await (const entry of readRecords(partition, range, isolation, timeSlicer)) {
      readBytes += measureContentBytes(entry.record);
      const scanResult = scanRecord(entry);
      records.push(scanResult instanceof Promise ? await scanResult : scanResult);
      if (records.length >= batchSize || readBytes >= maxReadAheadBytes) break;
    }
    return records;
  };

  const refillReader = async (reader: PartitionReader): Promise<void> => {
    reader.readAhead = await readNextBatch(reader);
    reader.index = 0;
    reader.isExhausted = reader.readAhead.length === 0;

    const matchCount = reader.readAhead.reduce(
      (sum, scannedRecord) => sum + (scannedRecord.matchedEntry === undefined ? 0 : 1),
      0,
    );
    const hasFewMatches = matchCount * 8 < reader.batchSize;
    const nextBatchSize = hasFewMatches
      ? Math.min(reader.batchSize * 2, MAX_BATCH_SIZE, maxBatchSizePerPartition)
      : firstBatchSize;
    // Request at most twice as many records as were kept. If the byte limit has dropped most of
    // them, a larger backward read would only read and drop them again.
    reader.batchSize = Math.min(nextBatchSize, 2 * reader.readAhead.length);
  };

  const matchedRecords: RecordEntry[] = [];
  let searchedCount = 0;
  let keyValueBytes = 0;
  let contentBytes = 0;

  await Promise.all(readers.map(refillReader));
  const readersInTieBreakOrder = isReverseOfForwardOrder ? readers.toReversed() : readers;
  while (
    matchedRecords.length < limit &&
    searchedCount < MAX_SEARCHED_RECORDS &&
    keyValueBytes < maxBytes &&
    contentBytes < MAX_PAGE_BYTES
  ) {
    const reader = selectNextReader(readersInTieBreakOrder, isNewestFirst);
    const scannedRecord = reader?.readAhead[reader.index];
    if (reader === undefined || scannedRecord === undefined) break;

    reader.index++;
    reader.offset = isNewestFirst ? scannedRecord.offset : scannedRecord.offset + 1;
    searchedCount++;

    if (scannedRecord.matchedEntry !== undefined) {
      matchedRecords.push(scannedRecord.matchedEntry);
      const { record } = scannedRecord.matchedEntry;
      contentBytes += measureContentBytes(record);
      keyValueBytes += (record.key?.length ?? 0) + (record.value?.length ?? 0);
    }

    if (reader.index === reader.readAhead.length && matchedRecords.length < limit) {
      await refillReader(reader);
    }
  }

  const unfinishedReaders = readers.filter(
    ({ isExhausted, offset, endOffset, partition }) =>
      !isExhausted && (isNewestFirst ? offset > partition.log.logStartOffset : offset < endOffset),
  );
  const nextCursor = formatCursor(unfinishedReaders, isNewestFirst);
  return {
    records: matchedRecords,
    next: unfinishedReaders.length === 0 ? undefined : nextCursor,
    searched: searchedCount,
  };
}

function toScannedRecord(entry: RecordEntry, isMatch: boolean): ScannedRecord {
  const { offset, timestamp } = entry.record;
  return { offset, timeMs: timestamp, matchedEntry: isMatch ? entry : undefined };
}

/** The reader whose next record comes first by timestamp. */
function selectNextReader(
  readers: readonly PartitionReader[],
  isNewestFirst: boolean,
): PartitionReader | undefined {
  let bestReader: PartitionReader | undefined;
  let bestTimeMs = 0;

  for (const reader of readers) {
    const timeMs = reader.readAhead[reader.index]?.timeMs;
    if (timeMs === undefined) continue;
    if (bestReader !== undefined) {
      // Among equal timestamps, the earlier reader wins.
      const comesLater = isNewestFirst ? timeMs <= bestTimeMs : timeMs >= bestTimeMs;
      if (comesLater) continue;
    }

    bestReader = reader;
    bestTimeMs = timeMs;
  }
  return bestReader;
}

interface PartitionCursor {
  readonly offset: number;
  readonly endOffset: number | undefined;
}

function formatCursor(readers: readonly PartitionReader[], isNewestFirst: boolean): string {
  const entries = readers.map(({ partition, offset, endOffset }) =>
    isNewestFirst ? `${partition.index}.${offset}` : `${partition.index}.${offset}.${endOffset}`,
  );
  return entries.join('_');
}

/** Parses a cursor: the partition, the next offset and, when reading forward, the end offset. */
function parseCursor(cursor: string): ReadonlyMap<number, PartitionCursor> {
  if (!/^\d+(\.\d+){1,2}(_\d+(\.\d+){1,2})*$/.test(cursor)) {
    throw new Refusal(
      'invalid',
      `next takes the value of "next" in the previous page, not ${JSON.stringify(cursor)}`,
    );
  }

  return new Map(
    cursor.split('_').map((entry) => {
      const [partition = 0, offset = 0, endOffset] = entry.split('.').map(Number);
      return [partition, { offset, endOffset }];
    }),
  );
}
