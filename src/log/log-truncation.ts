/**
 * Truncates a log, or restarts it at another offset. Afterwards all its state is as if nothing had been appended at or after the
 * offset. Source: Apache Kafka's UnifiedLog.truncateTo and truncateFullyAndStartAt.
 */
import { type LogParts, setHighWatermark } from './log-parts.ts';
import { rebuildProducerState } from './recovery.ts';
import { discard, restart } from './segment-keeper.ts';

export async function truncateTo(log: LogParts, offset: number): Promise<void> {
  const { writer, segments, leaderEpochs } = log;
  const last = offset < writer.queuedOffset ? segments.floor(offset) : undefined;
  if (last?.isShared === true) await last.unshare();
  if (offset >= writer.queuedOffset) {
    leaderEpochs.truncateFromEnd(writer.queuedOffset);
    leaderEpochs.save();
    return;
  }
  if (offset < segments.first.baseOffset) {
    restartAt(log, offset);
    return;
  }
  writer.write();
  discard(
    log,
    segments.values().filter((segment) => segment.baseOffset > offset),
  );
  segments.active.truncateTo(offset);
  leaderEpochs.truncateFromEnd(offset);
  leaderEpochs.save();
  log.startOffset = Math.min(log.startOffset, offset);
  settleEnd(log, offset);
  await rebuildProducerState(log.producerState, segments, {
    logStartOffset: log.startOffset,
    logEndOffset: offset,
    nowMs: log.o.clock.now(),
  });
  log.producerState.takeSnapshot();
  setHighWatermark(log, log.highWatermark);
}

export function restartAt(log: LogParts, offset: number): void {
  log.writer.write();
  restart(log, offset);
  log.leaderEpochs.clear();
  log.leaderEpochs.save();
  log.producerState.restartAt(offset);
  log.startOffset = offset;
  settleEnd(log, offset);
  log.highWatermark = offset;
}

function settleEnd({ tail, reader, writer }: LogParts, offset: number): void {
  tail.clear();
  reader.forgetPlaces();
  writer.reset(offset, writer.recoveryPoint);
}
