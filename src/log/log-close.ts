/** Closes a log, which then has no open files and does not access the disk. Source: Apache Kafka's UnifiedLog.close. */
import { guardedLater, type LogParts } from './log-parts.ts';

export async function close(log: LogParts, o: { readonly clean: boolean }): Promise<void> {
  if (o.clean && log.failure === undefined) await guardedLater(log, () => leaveCleanly(log));
  refuseUse(log);
  for (const timer of log.removals) timer.cancel();
  log.writer.abandon();
  await log.removing;
  await log.writer.settled();
  await log.leaderEpochs.saved();
  log.tail.clear();
  for (const segment of log.segments.values()) log.handles.release(segment.path);
}

async function leaveCleanly(log: LogParts): Promise<void> {
  const { writer, segments, producerState, leaderEpochs, handles, reader } = log;
  await writer.flush();
  refuseUse(log);
  const { active } = segments;
  active.indexes.deactivate();
  const snapshot = producerState.takeSnapshot();
  const isLeft = producerState.snapshots.removeDoubted();
  await leaderEpochs.saved();
  if (snapshot === undefined && !isLeft && !active.indexes.areUnsynced) return;
  await active.sync(true);
  if (snapshot !== undefined) await handles.borrow(snapshot, (file) => file.sync());
  if (snapshot !== undefined) handles.release(snapshot);
  await log.o.files.syncDirectory(log.directory);
  await reader.settled();
}

function refuseUse(log: LogParts): void {
  log.closed = true;
  log.reader.close();
}
