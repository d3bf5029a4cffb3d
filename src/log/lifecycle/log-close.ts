/**
 * Closes a log, which then has no open files and does not access the disk. Source: Apache Kafka's
 * UnifiedLog.close.
 */
import { CLUSTER_METADATA_TOPIC } from '../../wire/topic-name.ts';
import { runDiskOperationAsync, type LogState } from '../log-state.ts';

export interface LogCloseOptions {
  readonly isClean: boolean;
  /**
   * Called instead of the usual syncs of a clean close if the log has not been used. Pass it only
   * if this process has created the log's folder.
   */
  readonly syncUnusedLog?: (() => Promise<void>) | undefined;
}

export async function closeLog(
  log: LogState,
  { isClean, syncUnusedLog }: LogCloseOptions,
): Promise<void> {
  const isUnused = syncUnusedLog !== undefined && log.writer.isUnused;
  if (isClean && log.failure === undefined) {
    await runDiskOperationAsync(log, () =>
      isUnused ? closeUnusedLog(log, syncUnusedLog) : flushAndClose(log),
    );
  }

  markLogClosed(log);
  for (const timer of log.removalTimers) timer.cancel();
  log.writer.abort();

  // The caller may rename or remove the directory next, so no background work may still use it.
  await log.pendingRemoval;
  await log.writer.waitForRunningSync();
  await log.leaderEpochs.waitUntilSaved();

  log.tailCache.clear();
  for (const segment of log.segments.values()) log.handles.closeFile(segment.path);
}

/**
 * Closes a log that was never used. Its segment and indexes are empty, so `sync` replaces their
 * syncs.
 */
function closeUnusedLog(log: LogState, sync: () => Promise<void>): Promise<void> {
  markLogClosed(log);
  log.segments.active.indexes.finalizeAndUnload();
  return sync();
}

async function flushAndClose(log: LogState): Promise<void> {
  const { writer, segments, producerState, leaderEpochs, handles } = log;
  await writer.flush();
  // The metadata log has just recorded the shutdown, and checked its file for that write.
  if (log.options.topic !== CLUSTER_METADATA_TOPIC) writer.checkActiveFile();
  markLogClosed(log);

  const { active: activeSegment } = segments;
  activeSegment.indexes.finalizeAndUnload();
  const snapshotPath = producerState.takeSnapshot();
  const hasRemovedSnapshots = producerState.snapshots.removeInvalidatedFiles();
  await leaderEpochs.waitUntilSaved();

  const needsSync =
    snapshotPath !== undefined || hasRemovedSnapshots || activeSegment.indexes.areUnsynced;
  if (!needsSync) return;

  // After a clean shutdown, the next startup trusts these files without a scan of the segment.
  await activeSegment.sync({ withIndexes: true });
  if (snapshotPath !== undefined) {
    await handles.withFile(snapshotPath, (file) => file.sync());
    handles.closeFile(snapshotPath);
  }
  await log.options.files.syncDirectory(log.directory);
}

export function markLogClosed(log: LogState): void {
  log.isClosed = true;
  log.reader.close();
}
