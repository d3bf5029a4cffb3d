/**
 * Compacts one log: maps the keys of the dirty part to their latest offsets, then compacts the
 * segments group by group. While the segments of one group are being replaced, the thread already
 * compacts the next group.
 *
 * Each group is compacted with the producer state, high watermark and config at that time. Source:
 * Apache Kafka's Cleaner.doClean and cleanSegments.
 */
import {
  type CleanableRange,
  groupSegmentsBySize,
  selectSegmentsInRange,
} from './cleanable-range.ts';
import type { CompactionJobResult, CompactionJob, OffsetMapJob } from './thread-messages.ts';
import { CompactionAborted, type CompactionThread } from './compaction-thread.ts';
import type { Log } from '../log.ts';
import type { Segment } from '../segments/segment.ts';
import { CLEANED_SUFFIX } from '../segments/segment-names.ts';

export type LogCompactionResult = Awaited<ReturnType<typeof compactLog>>;

export interface CompactLogOptions {
  readonly thread: CompactionThread;
  readonly maxKeys: number;
  readonly loadFactor: number;
  readonly readBufferBytes: number;
  readonly nowMs: number;
  isAborted(): boolean;
}

/**
 * Compacts `range` of the log together with the segments before it, and returns statistics and the
 * new cleaner offset. Rejects with CompactionAborted, StorageFailure, or an Error if the log is
 * corrupt. Segments that were replaced before the failure stay replaced.
 */
export async function compactLog(log: Log, range: CleanableRange, options: CompactLogOptions) {
  const { firstDirtyOffset, firstUncleanableOffset } = range;
  const lastCleanSegment = selectSegmentsInRange(log.segmentList(), 0, firstDirtyOffset).at(-1);
  const legacyDeleteHorizonMs =
    lastCleanSegment === undefined
      ? 0
      : lastCleanSegment.getLastModifiedMs() - log.config.deleteRetentionMs;

  const mappingResult = await options.thread.buildOffsetMap(buildMappingJob(log, range, options));
  /** The new cleaner offset. */
  const endOffset = mappingResult.latestOffset + 1;
  const totals = {
    bytesRead: mappingResult.bytesRead,
    bytesWritten: 0,
    recordsRead: 0,
    recordsKept: 0,
    keyless: 0,
  };

  const segmentsToClean = selectSegmentsInRange(log.segmentList(), 0, endOffset);
  const segmentGroups = groupSegmentsBySize(segmentsToClean, log.config, firstUncleanableOffset);
  let pendingReplacement: Promise<void> = Promise.resolve();
  for (const segmentGroup of segmentGroups) {
    const cleanedSegment = await waitForBoth(
      pendingReplacement,
      compactSegmentGroup(log, segmentGroup, legacyDeleteHorizonMs, options),
    );

    // The thread may finish its job without seeing the abort, so discard its result here. The abort
    // may come from a change of cleanup.policy, and the replacement would then remove records that
    // the new policy keeps.
    if (options.isAborted()) {
      removeCleanedFiles(segmentGroup[0] as Segment);
      throw new CompactionAborted('the compaction was aborted');
    }
    pendingReplacement = log.replaceSegments(cleanedSegment, segmentGroup);

    totals.bytesRead += cleanedSegment.bytesRead;
    totals.bytesWritten += cleanedSegment.size;
    totals.recordsRead += cleanedSegment.recordsRead;
    totals.recordsKept += cleanedSegment.recordsKept;
    totals.keyless += cleanedSegment.keyless;
  }

  await pendingReplacement;
  return { topic: log.topic, partition: log.partition, firstDirtyOffset, endOffset, ...totals };
}

async function compactSegmentGroup(
  log: Log,
  segmentGroup: readonly Segment[],
  legacyDeleteHorizonMs: number,
  options: CompactLogOptions,
): Promise<CompactionJobResult> {
  if (options.isAborted()) throw new CompactionAborted('the compaction was aborted');

  const job = buildCompactionJob(log, segmentGroup, legacyDeleteHorizonMs, options);
  return options.thread.clean(job);
}

function removeCleanedFiles(firstSegment: Segment): void {
  for (const path of firstSegment.listFilePaths()) firstSegment.files.remove(path + CLEANED_SUFFIX);
}

/** Waits for both, even if one fails, so that neither still changes files after a failure. */
async function waitForBoth<T>(first: Promise<void>, second: Promise<T>): Promise<T> {
  await Promise.allSettled([first, second]);
  await first;
  return second;
}

function buildMappingJob(
  log: Log,
  { firstDirtyOffset, firstUncleanableOffset }: CleanableRange,
  options: CompactLogOptions,
): OffsetMapJob {
  const dirtySegments = selectSegmentsInRange(
    log.segmentList(),
    firstDirtyOffset,
    firstUncleanableOffset,
  );

  return {
    directory: log.directory,
    segments: dirtySegments.map((segment, index) => ({
      baseOffset: segment.baseOffset,
      size: segment.size,
      position: segment.indexes.lookup(firstDirtyOffset).position,
      endOffset: dirtySegments[index + 1]?.baseOffset ?? firstUncleanableOffset,
    })),
    firstDirtyOffset,
    endOffset: firstUncleanableOffset,
    abortedTransactions: log.abortedTransactions(firstDirtyOffset, firstUncleanableOffset),
    maxKeys: options.maxKeys,
    loadFactor: options.loadFactor,
    readBufferBytes: options.readBufferBytes,
    maxRecordBytes: log.config.maxDecompressedMessageBytes,
  };
}

function buildCompactionJob(
  log: Log,
  segmentGroup: readonly Segment[],
  legacyDeleteHorizonMs: number,
  options: CompactLogOptions,
): CompactionJob {
  const { config } = log;
  const segments = log.segmentList();
  // This segment exists, because the active segment is in no group.
  const segmentAfterGroup = segments[
    segments.indexOf(segmentGroup.at(-1) as Segment) + 1
  ] as Segment;

  return {
    directory: log.directory,
    segments: segmentGroup.map((segment, index) => ({
      baseOffset: segment.baseOffset,
      size: segment.size,
      endOffset: (segmentGroup[index + 1] ?? segmentAfterGroup).baseOffset,
      abortedTransactions: log.abortedTransactions(
        segment.baseOffset,
        segmentGroup[index + 1]?.baseOffset ?? segment.readNextOffset(),
      ),
      retainsLegacyTombstones: segment.getLastModifiedMs() > legacyDeleteHorizonMs,
    })),
    modifiedMs: segmentGroup.at(-1)?.getLastModifiedMs() ?? options.nowMs,
    nowMs: options.nowMs,
    deleteRetentionMs: config.deleteRetentionMs,
    indexIntervalBytes: config.indexIntervalBytes,
    highWatermark: log.highWatermark,
    producers: [...log.producerState.entries()].map(
      (entry) =>
        [entry.producerId, entry.lastBatch?.lastOffset ?? -1, entry.producerEpoch] as const,
    ),
    readBufferBytes: options.readBufferBytes,
    maxRecordBytes: config.maxDecompressedMessageBytes,
  };
}
