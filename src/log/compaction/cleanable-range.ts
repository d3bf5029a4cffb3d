/**
 * Finds the cleanable part of a log, which begins at the cleaner offset and ends at the first of
 * these: the last stable offset, the active segment, a segment with a record younger than
 * min.compaction.lag.ms. Source: Apache Kafka's LogCleanerManager.
 */
import type { Log } from '../log.ts';
import type { Segment } from '../segments/segment.ts';

export type CleanableRange = ReturnType<typeof computeCleanableRange>;

/**
 * Returns the segments from the one that contains `startOffset`, or else the first one, to the last
 * one that begins below `endOffset`. An empty range has no segments, as in Apache Kafka.
 */
export function selectSegmentsInRange(
  segments: readonly Segment[],
  startOffset: number,
  endOffset: number,
): readonly Segment[] {
  if (startOffset === endOffset) return [];

  let firstIndex = 0;
  for (let i = 0; i < segments.length && (segments[i] as Segment).baseOffset <= startOffset; i++) {
    firstIndex = i;
  }
  return segments.slice(firstIndex).filter((segment) => segment.baseOffset < endOffset);
}

/**
 * Returns the offsets between which the log can be compacted, and how urgent that is.
 * `cleanerOffset` is where the last compaction ended; undefined if there was none.
 */
export function computeCleanableRange(log: Log, cleanerOffset: number | undefined, nowMs: number) {
  const segments = log.segmentList();
  const activeSegment = segments.at(-1) as Segment;
  const needsOffsetReset =
    cleanerOffset !== undefined &&
    (cleanerOffset < log.logStartOffset || cleanerOffset > log.logEndOffset);
  const firstDirtyOffset =
    cleanerOffset === undefined || needsOffsetReset ? log.logStartOffset : cleanerOffset;

  const listInactiveSegments = (startOffset: number): readonly Segment[] =>
    startOffset > activeSegment.baseOffset
      ? []
      : selectSegmentsInRange(segments, startOffset, activeSegment.baseOffset);

  const dirtySegments = listInactiveSegments(firstDirtyOffset);
  const uncleanableOffset = Math.max(
    firstDirtyOffset,
    findFirstUncleanableOffset(log, activeSegment, dirtySegments, nowMs),
  );
  const firstUncleanableSegment = listInactiveSegments(uncleanableOffset)[0] ?? activeSegment;
  const firstUncleanableOffset = firstUncleanableSegment.baseOffset;

  const sumSegmentBytes = (startOffset: number, endOffset: number): number =>
    selectSegmentsInRange(segments, startOffset, endOffset).reduce(
      (sum, segment) => sum + segment.size,
      0,
    );

  const cleanBytes = sumSegmentBytes(-1, firstDirtyOffset);
  const cleanableBytes = sumSegmentBytes(
    Math.min(firstDirtyOffset, firstUncleanableOffset),
    firstUncleanableOffset,
  );
  const totalBytes = cleanBytes + cleanableBytes;

  return {
    firstDirtyOffset,
    firstUncleanableOffset,
    /** The cleaner offset is outside the log and has to be reset. */
    needsOffsetReset,
    cleanableBytes,
    dirtyRatio: totalBytes === 0 ? 0 : cleanableBytes / totalBytes,
    /** A record has not been compacted for longer than max.compaction.lag.ms. */
    isOverdue: isOverdue(log, dirtySegments, nowMs),
  };
}

function findFirstUncleanableOffset(
  log: Log,
  activeSegment: Segment,
  dirtySegments: readonly Segment[],
  nowMs: number,
): number {
  const { minCompactionLagMs } = log.config;
  // A record of an open transaction may still be aborted, so it must not replace an older value.
  const upperBoundOffset = Math.min(log.lastStableOffset, activeSegment.baseOffset);
  if (minCompactionLagMs <= 0) return upperBoundOffset;

  const segmentWithinMinLag = dirtySegments.find(
    (segment) => segment.getLargestTimestamp() > nowMs - minCompactionLagMs,
  );
  return segmentWithinMinLag === undefined
    ? upperBoundOffset
    : Math.min(upperBoundOffset, segmentWithinMinLag.baseOffset);
}

function isOverdue(log: Log, dirtySegments: readonly Segment[], nowMs: number): boolean {
  const cutoffMs = nowMs - Math.max(0, log.config.maxCompactionLagMs);
  if (cutoffMs <= 0) return false;

  return dirtySegments.some((segment) => {
    const timestamp = segment.getFirstBatchTimestamp();
    return timestamp > 0 && timestamp < cutoffMs;
  });
}

/**
 * Groups the segments that compaction merges into one. A group gets as many segments as possible
 * without exceeding segment.bytes, segment.index.bytes for each index, or an offset range of 2^31.
 * Source: Apache Kafka's Cleaner.groupSegmentsBySize.
 */
export function groupSegmentsBySize(
  segments: readonly Segment[],
  {
    segmentBytes,
    segmentIndexBytes,
  }: { readonly segmentBytes: number; readonly segmentIndexBytes: number },
  firstUncleanableOffset: number,
): Segment[][] {
  const groups: Segment[][] = [];
  let groupBytes = 0;
  let offsetIndexBytes = 0;
  let timeIndexBytes = 0;

  for (const [index, segment] of segments.entries()) {
    const indexSizes = segment.getIndexSizes();
    const group = groups.at(-1);
    const lastOffset = (segments[index + 1]?.baseOffset ?? firstUncleanableOffset) - 1;
    const fitsInGroup =
      group !== undefined &&
      groupBytes + segment.size <= segmentBytes &&
      offsetIndexBytes + indexSizes.offsetIndexBytes <= segmentIndexBytes &&
      timeIndexBytes + indexSizes.timeIndexBytes <= segmentIndexBytes &&
      (segment.size === 0 || lastOffset - (group[0] as Segment).baseOffset <= 0x7fff_ffff);

    if (fitsInGroup) {
      group.push(segment);
      groupBytes += segment.size;
      offsetIndexBytes += indexSizes.offsetIndexBytes;
      timeIndexBytes += indexSizes.timeIndexBytes;
    } else {
      groups.push([segment]);
      groupBytes = segment.size;
      offsetIndexBytes = indexSizes.offsetIndexBytes;
      timeIndexBytes = indexSizes.timeIndexBytes;
    }
  }

  return groups;
}
