/**
 * Truncates a log, or restarts it at another offset. Afterwards all its state is as if nothing had
 * been appended at or after the offset. Source: Apache Kafka's UnifiedLog.truncateTo and
 * truncateFullyAndStartAt.
 */
import { computeLastStableOffset, type LogState, setHighWatermark } from '../log-state.ts';
import { rebuildProducerState } from './recovery.ts';
import { discardSegments, resetSegments } from '../segments/segment-lifecycle.ts';

export async function truncateLogTo(log: LogState, offset: number): Promise<void> {
  const { writer, segments, leaderEpochs } = log;
  const segmentToTruncate =
    offset < writer.queuedEndOffset ? segments.floorSegment(offset) : undefined;
  // Give a hard-linked segment its own file first, or a copy of the log that shares the file would
  // lose its records, too. This is a loop because another copy may be made during the wait.
  while (segmentToTruncate?.isHardLinked === true) await segmentToTruncate.breakHardLink();

  if (offset >= writer.queuedEndOffset) {
    // No record is removed, but an epoch without records may start at the log end. It would
    // conflict with the epoch of the records that are fetched next.
    leaderEpochs.truncateFromEnd(writer.queuedEndOffset);
    leaderEpochs.save();
    return;
  }

  if (offset < segments.first.baseOffset) {
    truncateFullyAndStartAt(log, offset);
    return;
  }

  // Write the queued batches first: the segment's size includes them, and the search for the
  // truncation position reads the file.
  writer.writeQueuedBatches();
  // Search the position before changing anything, because the search throws at a damaged batch.
  const lastSegment = segments.floorSegment(offset) ?? segments.first;
  const position = lastSegment.findPositionOfOffset(offset, lastSegment.size);

  const laterSegments = segments.values().filter((segment) => segment.baseOffset > offset);
  discardSegments(log, laterSegments);
  if (laterSegments.length > 0) writer.markDirectoryDirty();
  lastSegment.truncateAtPosition({ position, nextOffset: offset });

  leaderEpochs.truncateFromEnd(offset);
  leaderEpochs.save();

  log.startOffset = Math.min(log.startOffset, offset);
  resetLogEnd(log, offset);
  writer.onSegmentTruncated(lastSegment);

  // Hold the last stable offset until the producer state is rebuilt, because consumers may read
  // from a follower while that state lacks the open transactions. A truncation below the high
  // watermark may remove the marker of any earlier transaction, so then the log start offset is
  // used.
  log.heldLastStableOffset =
    offset < log.highWatermark ? log.startOffset : computeLastStableOffset(log);
  log.highWatermark = Math.min(log.highWatermark, offset);

  // Rebuild the producer state, or the retry of a removed batch would be acknowledged as a
  // duplicate.
  await rebuildProducerState(log.producerState, segments, {
    logStartOffset: log.startOffset,
    logEndOffset: offset,
    nowMs: log.options.clock.now(),
    onDamage: log.options.onDamage,
  });

  log.producerState.takeSnapshot();
  // The rebuilt producer state counts every transaction marker as unreplicated, so tell it the high
  // watermark again.
  setHighWatermark(log, log.highWatermark);
  log.heldLastStableOffset = undefined;
}

export function truncateFullyAndStartAt(log: LogState, offset: number): void {
  log.writer.writeQueuedBatches();
  resetSegments(log, offset);

  log.leaderEpochs.clear();
  log.leaderEpochs.save();
  log.producerState.restartAt(offset);

  log.startOffset = offset;
  resetLogEnd(log, offset);
  log.highWatermark = offset;
}

function resetLogEnd({ tailCache, reader, writer }: LogState, offset: number): void {
  tailCache.clear();
  reader.invalidateCachedPositions();
  writer.reset(offset, writer.recoveryPoint);
}
