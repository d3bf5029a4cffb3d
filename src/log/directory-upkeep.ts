/** The periodic jobs of one log directory. Source: Apache Kafka's LogManager.startup and ReplicaManager. */
import type { Checkpoints } from './checkpoints.ts';
import type { DirectoryLogs } from './directory-logs.ts';
import type { Jobs } from './jobs.ts';
import type { LogDirectoryOptions } from './log-directory-options.ts';

const NEVER_MS = Number.MAX_SAFE_INTEGER;

export function startUpkeep(o: LogDirectoryOptions, jobs: Jobs, logs: DirectoryLogs, checkpoints: Checkpoints): void {
  const firstMs = o.initialTaskDelayMs ?? 30_000;
  // Unlike in Apache Kafka, the delay never leaves data unsaved for longer than its interval.
  const repeatSave = (intervalMs: number, save: () => Promise<void>): void =>
    jobs.repeat(intervalMs, save, Math.min(firstMs, intervalMs));

  repeatSave(o.flushOffsetCheckpointIntervalMs ?? 60_000, () => checkpoints.saveRecoveryPoints());
  repeatSave(o.flushStartOffsetCheckpointIntervalMs ?? 60_000, () => checkpoints.saveLogStarts());
  jobs.repeat(o.highWatermarkCheckpointIntervalMs ?? 5_000, () => checkpoints.saveHighWatermarks());
  repeatSave(o.flushSchedulerIntervalMs ?? NEVER_MS, () => flushDue(logs, o.clock.now()));
  jobs.repeat(o.producerIdExpirationCheckIntervalMs ?? 600_000, () =>
    jobs.forEach(logs.values(), (log) => log.removeExpiredProducers()),
  );
  jobs.repeat(o.retentionCheckIntervalMs ?? 300_000, () => deleteOldSegments(jobs, logs), firstMs);
}

/** Syncs the logs whose flush.ms has passed. Ignores the error if a log is closed during its sync. */
async function flushDue(logs: DirectoryLogs, nowMs: number): Promise<void> {
  const due = [...logs.values()].filter(
    (log) => log.recoveryPoint < log.logEndOffset && nowMs - log.lastFlushMs >= log.config.flushMs,
  );
  for (const log of due) {
    await log.flush().catch((error: unknown) => {
      if (!log.isClosed) throw error;
    });
  }
}

/** The cleaner deletes the old segments of compacted logs, and the metadata log is truncated at its snapshots. */
function deleteOldSegments(jobs: Jobs, logs: DirectoryLogs): Promise<void> {
  return jobs.forEach(logs.ofPartitions(), (log) => {
    const isOurs = logs.get(log.topic, log.partition) === log && !log.config.cleanupPolicy.includes('compact');
    if (isOurs) log.deleteOldSegments();
  });
}
