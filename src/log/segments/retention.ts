/**
 * Advances the log start offset, and deletes the oldest segments. Source: Apache Kafka's
 * UnifiedLog.
 */
import type { LogConfig } from '../log-config.ts';
import type { LogState } from '../log-state.ts';
import { OffsetOutOfRange } from '../reading/offset-out-of-range.ts';
import type { Segment } from './segment.ts';
import { discardSegments, rollSegment } from './segment-lifecycle.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

export function advanceLogStartOffset(log: LogState, offset: number): void {
  // Records above the high watermark may still be truncated, which would leave the log end below
  // the log start.
  if (offset > log.highWatermark) {
    const partitionName = formatPartitionName(log.options.topic, log.options.partition);
    throw new OffsetOutOfRange(
      `Cannot increment the log start offset to ${offset} of partition ${partitionName} ` +
        `since it is larger than the high watermark ${log.highWatermark}`,
    );
  }
  if (offset <= log.startOffset) return;

  log.startOffset = offset;
  log.leaderEpochs.truncateFromStart(offset);
  log.leaderEpochs.save();
  log.producerState.onLogStartOffset(offset);
}

export function deleteOldSegments(log: LogState): number {
  let deletedCount = deleteSegments(log, findSegmentsBeforeLogStart(buildRetentionView(log)));
  if (!log.config.cleanupPolicy.includes('delete')) return deletedCount;

  deletedCount += deleteSegments(log, findSegmentsOverRetentionSize(buildRetentionView(log)));
  deletedCount += deleteSegments(log, findSegmentsOverRetentionTime(buildRetentionView(log)));
  return deletedCount;
}

function buildRetentionView({
  segments,
  config,
  startOffset,
  highWatermark,
  writer,
  options,
}: LogState): RetentionView {
  return {
    segments: segments.values(),
    config,
    logStartOffset: startOffset,
    logEndOffset: writer.queuedEndOffset,
    highWatermark,
    nowMs: options.clock.now(),
  };
}

function deleteSegments(log: LogState, segmentsToDelete: readonly Segment[]): number {
  const { segments, reader, writer } = log;
  const lastSegment = segmentsToDelete[segmentsToDelete.length - 1];
  if (lastSegment === undefined) return 0;

  // Roll before deleting the active segment. A log always needs a segment, whose name preserves the
  // log end offset across a restart.
  if (lastSegment === segments.active) rollSegment(log, writer.queuedEndOffset);

  const firstRetainedSegment = segments.higherSegment(lastSegment.baseOffset);
  advanceLogStartOffset(log, firstRetainedSegment?.baseOffset ?? log.startOffset);
  discardSegments(log, segmentsToDelete);
  reader.invalidateCachedPositions();
  return segmentsToDelete.length;
}

export interface RetentionView {
  readonly segments: readonly Segment[];
  readonly config: LogConfig;
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly highWatermark: number;
  readonly nowMs: number;
}

type SegmentPredicate = (segment: Segment, nextSegment: Segment | undefined) => boolean;

/**
 * Returns the oldest segments for which `shouldDelete` holds, up to the first for which it does
 * not. Never includes a segment with records above the high watermark, or an empty active segment.
 */
function takeOldestSegmentsWhile(view: RetentionView, shouldDelete: SegmentPredicate): Segment[] {
  const deletableSegments: Segment[] = [];
  for (const [index, segment] of view.segments.entries()) {
    const nextSegment = view.segments[index + 1];
    const endOffset = nextSegment?.baseOffset ?? view.logEndOffset;
    // Followers may still need these records, and no consumer could read them yet.
    if (view.highWatermark < endOffset) break;

    // A roll would not replace an empty active segment, and the log would be left without one.
    const isEmptyActiveSegment = nextSegment === undefined && segment.size === 0;
    if (isEmptyActiveSegment || !shouldDelete(segment, nextSegment)) break;

    deletableSegments.push(segment);
  }

  return deletableSegments;
}

export const findSegmentsBeforeLogStart = (view: RetentionView): Segment[] =>
  takeOldestSegmentsWhile(
    view,
    (_, nextSegment) => nextSegment !== undefined && nextSegment.baseOffset <= view.logStartOffset,
  );

/** The oldest segments that can be deleted while the log keeps at least retention.bytes. */
export function findSegmentsOverRetentionSize(view: RetentionView): Segment[] {
  const { retentionBytes } = view.config;
  let excessBytes = -retentionBytes;
  for (const segment of view.segments) excessBytes += segment.size;
  if (retentionBytes < 0 || excessBytes < 0) return [];

  return takeOldestSegmentsWhile(view, (segment) => {
    if (excessBytes < segment.size) return false;
    excessBytes -= segment.size;
    return true;
  });
}

export function findSegmentsOverRetentionTime(view: RetentionView): Segment[] {
  const { retentionMs } = view.config;
  if (retentionMs < 0) return [];

  return takeOldestSegmentsWhile(
    view,
    (segment) => view.nowMs - segment.getLargestTimestamp() > retentionMs,
  );
}
