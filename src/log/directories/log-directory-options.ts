/** Options of a log directory. */
import type { Clock } from '../../world/clock.ts';
import type { StorageFailure } from '../../world/files.ts';
import type { Random } from '../../world/random.ts';
import type { FileRemovalOptions } from '../files/deleted-files.ts';
import type { RecordBatchWorkerThread } from '../appending/batch-thread.ts';
import type { DamageListener, LogCutListener, MissingRecords } from '../log-contract.ts';
import type { MetaProperties } from './meta-properties.ts';
import type { TailCacheMemory } from '../reading/tail-cache.ts';

/** Settings that may change while the directory is open. */
export const DEFAULT_DYNAMIC_LOG_SETTINGS = {
  /** producer.id.expiration.ms */
  producerIdExpirationMs: 86_400_000,
  /** log.segment.delete.delay.ms: how long the directory of a deleted partition stays. */
  directoryDeleteDelayMs: 60_000,
  /** transaction.partition.verification.enable */
  verifiesTransactions: true,
};

export type DynamicLogSettings = Readonly<typeof DEFAULT_DYNAMIC_LOG_SETTINGS>;

export interface LogDirectoryOptions extends FileRemovalOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly path: string;
  /**
   * Written to meta.properties if that file does not exist. Otherwise the cluster id and node id in
   * the file have to match.
   */
  readonly identity: MetaProperties;
  /**
   * True if the directory is deleted when the broker ends, and no other program uses it. A new
   * partition's folder is then created only when its log is first used, for example by a write.
   */
  readonly isTemporary?: boolean;
  /** log.initial.task.delay.ms */
  readonly initialTaskDelayMs?: number;
  /** log.flush.scheduler.interval.ms: how often flush.ms is checked; default never. */
  readonly flushSchedulerIntervalMs?: number;
  /** log.flush.offset.checkpoint.interval.ms */
  readonly flushOffsetCheckpointIntervalMs?: number;
  /** log.flush.start.offset.checkpoint.interval.ms */
  readonly flushStartOffsetCheckpointIntervalMs?: number;
  /** replica.high.watermark.checkpoint.interval.ms */
  readonly highWatermarkCheckpointIntervalMs?: number;
  /** log.retention.check.interval.ms */
  readonly retentionCheckIntervalMs?: number;
  /** The initial values; `LogDirectory.configure` changes them. */
  readonly dynamicSettings?: DynamicLogSettings;
  /** producer.id.expiration.check.interval.ms */
  readonly producerIdExpirationCheckIntervalMs?: number;
  /** The memory budget for caching the newest batches. Shared by all directories of a broker. */
  readonly tailCacheMemory?: TailCacheMemory;
  /** The worker thread for large batches. Shared by all directories of a broker. */
  readonly batchThread?: RecordBatchWorkerThread;
  /**
   * Called for a folder that is named like a partition but belongs to the user. The broker leaves
   * it untouched.
   */
  readonly onForeignFolder?: (folder: string) => void;
  /** Called before the folder of a partition is renamed to `-stray`. */
  readonly onStrayPartition?: (folder: string, reason?: string) => void;
  readonly onDamage?: DamageListener;
  readonly onCut?: LogCutListener;
  readonly onMissingRecords?: (missingRecords: MissingRecords) => void;
  /** Called once if the disk fails; all logs of the directory then refuse all operations. */
  readonly onFailure?: (failure: StorageFailure) => void;
}
