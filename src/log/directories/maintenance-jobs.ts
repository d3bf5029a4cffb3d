/**
 * The periodic jobs of one log directory. Source: Apache Kafka's LogManager.startup and
 * ReplicaManager.
 */
import { measureAgeMs } from '../../basics/stored-time.ts';
import type { Checkpoints } from './checkpoints.ts';
import type { DirectoryLogs } from './directory-logs.ts';
import type { JobScheduler } from './jobs.ts';
import type { LogDirectoryOptions } from './log-directory-options.ts';

const DISABLED_INTERVAL_MS = Number.MAX_SAFE_INTEGER;

export function startLogMaintenanceJobs(
  options: LogDirectoryOptions,
  scheduler: JobScheduler,
  logs: DirectoryLogs,
  checkpoints: Checkpoints,
): void {
  const initialDelayMs = options.initialTaskDelayMs ?? 30_000;
  // The first save comes after log.initial.task.delay.ms or after one interval, whichever is
  // shorter. Apache Kafka always waits for the whole initial delay.
  const schedulePeriodicSave = (intervalMs: number, save: () => Promise<void>): void =>
    scheduler.schedulePeriodic(intervalMs, save, Math.min(initialDelayMs, intervalMs));

  schedulePeriodicSave(options.flushOffsetCheckpointIntervalMs ?? 60_000, () =>
    checkpoints.saveRecoveryPoints(),
  );
  schedulePeriodicSave(options.flushStartOffsetCheckpointIntervalMs ?? 60_000, () =>
    checkpoints.saveLogStartOffsets(),
  );
  scheduler.schedulePeriodic(options.highWatermarkCheckpointIntervalMs ?? 5_000, () =>
    checkpoints.saveHighWatermarks(),
  );

  schedulePeriodicSave(options.flushSchedulerIntervalMs ?? DISABLED_INTERVAL_MS, () =>
    flushDueLogs(logs, options.clock.now()),
  );

  scheduler.schedulePeriodic(options.producerIdExpirationCheckIntervalMs ?? 600_000, () =>
    scheduler.forEach(logs.listActiveLogs(), (log) => log.removeExpiredProducers()),
  );
  scheduler.schedulePeriodic(
    options.retentionCheckIntervalMs ?? 300_000,
    () => deleteOldSegments(scheduler, logs),
    initialDelayMs,
  );
}

/**
 * Syncs the logs whose flush.ms has passed. Ignores the error if a log is closed during its sync.
 */
async function flushDueLogs(logs: DirectoryLogs, nowMs: number): Promise<void> {
  const dueLogs = [...logs.listActiveLogs()].filter(
    (log) =>
      log.recoveryPoint < log.logEndOffset &&
      measureAgeMs(log.lastFlushMs, nowMs) >= log.config.flushMs,
  );

  for (const log of dueLogs) {
    await log.flush().catch((error: unknown) => {
      if (!log.isClosed) throw error;
    });
  }
}

/**
 * Applies retention, except to compacted logs, for which the cleaner does it, and to the metadata
 * log, which is truncated at its snapshots.
 */
function deleteOldSegments(scheduler: JobScheduler, logs: DirectoryLogs): Promise<void> {
  return scheduler.forEach(logs.listActivePartitionLogs(), (log) => {
    // The job yields between logs, so this one may have been deleted or replaced meanwhile.
    const isCurrentLog = logs.get(log.topic, log.partition) === log;
    if (isCurrentLog && !log.config.cleanupPolicy.includes('compact')) log.deleteOldSegments();
  });
}
