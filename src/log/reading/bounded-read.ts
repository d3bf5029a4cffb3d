/**
 * Reads batches up to the reader's bound: recent batches from memory, others from the files.
 *
 * Invariants: a read returns only written batches below the bound. Batches and their aborted
 * transactions come from the same state of the log; a stale read starts again (stale-read.ts).
 * Source: Apache Kafka's UnifiedLog.read.
 */
import { readBaseOffset } from '../segments/batch-header.ts';
import type { LogReadResult, ReadBound, LogReadOptions } from '../log-contract.ts';
import { runDiskOperation, computeLastStableOffset, type LogState } from '../log-state.ts';
import { OffsetOutOfRange } from './offset-out-of-range.ts';
import { completeUnlessStale, requireOpen } from './stale-read.ts';
import type { BatchReadResult } from './tail-cache.ts';
import type { SegmentSlice } from './segment-slice.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

export function readLog(
  log: LogState,
  offset: number,
  options: LogReadOptions,
): LogReadResult | Promise<LogReadResult> {
  const endOffset = log.writer.queuedEndOffset;
  if (offset < log.startOffset || offset > endOffset) {
    const partitionName = formatPartitionName(log.options.topic, log.options.partition);
    throw new OffsetOutOfRange(
      `offset ${offset} of ${partitionName} is outside [${log.startOffset}, ${endOffset}]`,
    );
  }

  const { readBound } = options;
  const visibleEndOffset = resolveReadBound(log, readBound, endOffset);
  const upperBoundOffset = Math.min(visibleEndOffset, log.writer.writtenOffset);
  if (offset >= upperBoundOffset) {
    return toLogRead(log, offset, readBound, { chunks: [], sizeInBytes: 0, nextOffset: offset });
  }

  const tailRead = readTail(log, offset, options, upperBoundOffset);
  if (tailRead !== undefined) {
    return runDiskOperation(log, () => toLogRead(log, offset, readBound, tailRead));
  }

  requireOpen(log);
  return runDiskOperation(log, () => readFiles(log, offset, options, upperBoundOffset));
}

function resolveReadBound(log: LogState, readBound: ReadBound, logEndOffset: number): number {
  if (readBound === 'logEnd') return logEndOffset;
  if (readBound === 'highWatermark') return log.highWatermark;
  return computeLastStableOffset(log);
}

/**
 * Reads from the in-memory cache of the newest batches; undefined if the cache does not reach back
 * to `offset`. Returns batches of one segment only, as a read from the files does.
 */
function readTail(
  { tailCache, segments }: LogState,
  offset: number,
  options: LogReadOptions,
  upperBoundOffset: number,
): BatchReadResult | undefined {
  for (let segmentOffset = offset; ;) {
    const segmentEndOffset = segments.higherSegment(segmentOffset)?.baseOffset ?? upperBoundOffset;
    const tailRead = tailCache.read(
      offset,
      options.maxBytes,
      options.minOneBatch,
      Math.min(segmentEndOffset, upperBoundOffset),
      options.allowsPartialLastBatch,
    );

    if (tailRead === undefined) return undefined;
    if (tailRead.sizeInBytes > 0 || segmentEndOffset >= upperBoundOffset) return tailRead;
    segmentOffset = segmentEndOffset;
  }
}

function readFiles(
  log: LogState,
  offset: number,
  options: LogReadOptions,
  upperBoundOffset: number,
): LogReadResult | Promise<LogReadResult> {
  const fileRead = log.reader.read(offset, options, upperBoundOffset);
  if ('segment' in fileRead) return toFileRangeRead(log, offset, options.readBound, fileRead);
  if (!(fileRead instanceof Promise)) return toLogRead(log, offset, options.readBound, fileRead);

  return completeUnlessStale(
    log,
    fileRead,
    (completedRead) =>
      'segment' in completedRead
        ? toFileRangeRead(log, offset, options.readBound, completedRead)
        : toLogRead(log, offset, options.readBound, completedRead),
    () => readLog(log, offset, options),
  );
}

function toLogRead(
  log: LogState,
  offset: number,
  readBound: ReadBound,
  { chunks, sizeInBytes, nextOffset }: BatchReadResult,
): LogReadResult {
  const records = chunks.length === 1 && chunks[0] !== undefined ? chunks[0] : chunks;
  if (readBound !== 'lastStable') return { records, sizeInBytes, nextOffset };

  const [firstChunk] = chunks;
  if (firstChunk === undefined) {
    return { records, sizeInBytes, nextOffset, abortedTransactions: [] };
  }

  const abortedTransactions = collectAbortedTransactions(log, offset, {
    baseOffset: readBaseOffset(firstChunk, 0),
    sizeInBytes,
    nextOffset,
  });
  return { records, sizeInBytes, nextOffset, abortedTransactions };
}

function toFileRangeRead(
  log: LogState,
  offset: number,
  readBound: ReadBound,
  segmentSlice: SegmentSlice,
): LogReadResult {
  const { segment, position, sizeInBytes, nextOffset } = segmentSlice;
  const fileRange = segment.createFileRange(position, sizeInBytes, () => log.isClosed);
  if (readBound !== 'lastStable') return { records: [], fileRange, sizeInBytes, nextOffset };

  return {
    records: [],
    fileRange,
    sizeInBytes,
    nextOffset,
    abortedTransactions: collectAbortedTransactions(log, offset, segmentSlice),
  };
}

/**
 * Returns the aborted transactions to send with these batches, which are all in one segment. Like
 * Apache Kafka, it includes those up to the next offset index entry after the batches, or up to the
 * end of the segment if there is no such entry. Source: Apache Kafka's
 * LocalLog.addAbortedTransactions.
 */
function collectAbortedTransactions(
  { segments, reader, writer }: LogState,
  offset: number,
  {
    baseOffset,
    sizeInBytes,
    nextOffset,
  }: Pick<SegmentSlice, 'baseOffset' | 'sizeInBytes' | 'nextOffset'>,
): NonNullable<LogReadResult['abortedTransactions']> {
  const startOffset = Math.max(offset, baseOffset);
  const endOffset = segments.higherSegment(startOffset)?.baseOffset ?? writer.fileEndOffset;
  let abortedTransactions = reader.findAbortedTransactions(startOffset, nextOffset, offset);

  // The offset index gives a bound between `nextOffset` and `endOffset`. If these two give the same
  // transactions, the lookup can be skipped. One more transaction shows that they do not.
  const { length } = abortedTransactions;
  const needsOffsetIndex =
    nextOffset < endOffset &&
    reader.findAbortedTransactions(startOffset, endOffset, offset, length + 1).length > length;
  if (needsOffsetIndex) {
    const segment = segments.floorSegment(startOffset) ?? segments.first;
    const { indexes } = segment;
    const startPosition = segment.findPositionOfOffset(startOffset, segment.size);
    const upperBound = indexes.findUpperBoundOffset(startPosition + sizeInBytes) ?? endOffset;
    abortedTransactions = reader.findAbortedTransactions(startOffset, upperBound, offset);
  }

  return abortedTransactions.map(({ producerId, firstOffset }) => ({ producerId, firstOffset }));
}

export function readQueuedBatches(
  log: LogState,
  offset: number,
  maxBytes: number,
): BatchReadResult | undefined {
  if (offset < log.startOffset) return undefined;

  const { tailCache, writer, reader } = log;
  const minOneBatch = true;
  const tailRead = tailCache.read(offset, maxBytes, minOneBatch, writer.queuedEndOffset);
  if (tailRead !== undefined) return tailRead;

  return runDiskOperation(log, () => {
    writer.writeQueuedBatches();
    return reader.tryReadSync(offset, maxBytes, writer.queuedEndOffset);
  });
}
