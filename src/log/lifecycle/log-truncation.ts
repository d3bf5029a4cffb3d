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
  // A copy of the log may share the file, and would lose its records, too. Another copy may be
  // made during the wait.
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

  // The segment already counts the queued batches, and looks for the cut in its file.
  writer.writeQueuedBatches();
  // A damaged batch fails this search, which therefore comes before the first change.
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

  // Consumers may read from a follower while its producer state lacks the open transactions. A cut
  // below the high watermark may also remove the marker of any earlier transaction.
  log.heldLastStableOffset =
    offset < log.highWatermark ? log.startOffset : computeLastStableOffset(log);
  log.highWatermark = Math.min(log.highWatermark, offset);

  // Otherwise the retry of a removed batch would be acknowledged as a duplicate.
  await rebuildProducerState(log.producerState, segments, {
    logStartOffset: log.startOffset,
    logEndOffset: offset,
    nowMs: log.options.clock.now(),
    onDamage: log.options.onDamage,
  });

  log.producerState.takeSnapshot();
  // The replay counts every marker as unreplicated.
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
