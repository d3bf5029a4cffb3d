/**
 * The checkpoint files of one log directory: recovery point, log start offset, high watermark and
 * cleaner offset of each log.
 *
 * Invariants: files are replaced as a whole, one at a time, and only if their content has changed;
 * none of them lists the metadata log. The files have no topic ids, so a deleted partition's
 * entries are removed before its name is used again (`removeStaleEntries`), before its `-delete`
 * folder is removed, and in a cluster before its folder is renamed (`removeLogs`). Source: Apache
 * Kafka's LogManager and ReplicaManager.checkpointHighWatermarks.
 */
import type { Files } from '../../world/files.ts';
import { runInTimeSlices, type TimeSlicerClock, ClockTimeSlicer } from '../../world/slices.ts';
import type { StepwiseTask } from '../../basics/stepwise.ts';
import {
  formatCheckpoint,
  formatOffsetCheckpointLine,
  readOffsetCheckpoint,
} from '../files/checkpoint-file.ts';
import type { Log } from '../log.ts';
import { formatPartitionDirectoryName } from './partition-directory-name.ts';

export const RECOVERY_POINT_FILE = 'recovery-point-offset-checkpoint';
export const LOG_START_FILE = 'log-start-offset-checkpoint';
export const HIGH_WATERMARK_FILE = 'replication-offset-checkpoint';
export const CLEANER_CHECKPOINT_FILE = 'cleaner-offset-checkpoint';

export interface CheckpointsOptions {
  readonly files: Files;
  readonly clock: TimeSlicerClock;
  readonly path: string;
  /** False if the disk has failed, so that the files cannot be read. */
  readonly isReadable: boolean;
  /**
   * Returns the logs to write into the files, except dormant (empty and unused) ones. Called for
   * each save.
   */
  listActiveLogs(): readonly Log[];
  /**
   * Returns the dormant logs to write into the files. The result is cached until
   * `countDormantLogChanges` rises or `removeLogs` is called.
   */
  listDormantLogs(): readonly Log[];
  countDormantLogChanges(): number;
  /**
   * Runs disk operations: a StorageFailure takes the directory offline and is passed on to the
   * caller.
   */
  guardStorage<T>(run: () => Promise<T>): Promise<T>;
}

/** The lines of the dormant logs, whose offsets are all 0. */
interface DormantEntries {
  readonly changeCount: number;
  readonly lines: readonly string[];
}

interface WrittenEntries {
  readonly activeText: string;
  readonly dormantLines: readonly string[];
}

const NO_LINES: readonly string[] = [];

export class Checkpoints {
  /** These four maps contain the offsets that were read on startup, by `topic-partition`. */
  readonly recoveryPoints: ReadonlyMap<string, number>;
  readonly logStartOffsets: ReadonlyMap<string, number>;
  readonly highWatermarks: ReadonlyMap<string, number>;
  readonly cleanerOffsets: ReadonlyMap<string, number>;
  /**
   * The current cleaner offset of each log. The key is not a name, since a new partition may get
   * the name of a deleted one.
   */
  readonly #cleanerOffsetByLog = new WeakMap<Log, number>();
  /**
   * The logs that may have an entry in the recovery point file or the high watermark file on disk.
   */
  readonly #checkpointedLogs = new WeakSet<Log>();
  readonly #logsBeingRemoved = new WeakSet<Log>();
  readonly #options: CheckpointsOptions;
  readonly #writtenEntriesByFile = new Map<string, WrittenEntries>();
  #saveQueue: Promise<void> = Promise.resolve();
  /**
   * Deleted partitions that the files may still list, each with the value of `deletionCount` after
   * its deletion.
   */
  readonly #deletionNumberByPartition = new Map<string, number>();
  #deletionCount = 0;
  /** For each file, the value of `#deletionCount` at the start of its last successful save. */
  readonly #savedDeletionCountByFile = new Map(
    [RECOVERY_POINT_FILE, LOG_START_FILE, HIGH_WATERMARK_FILE].map((fileName) => [fileName, 0]),
  );
  /**
   * The offsets that were read on startup, which may include deleted partitions. Emptied when
   * `saveAll` has rewritten the files.
   */
  #staleStartupOffsets: readonly ReadonlyMap<string, number>[];
  #dormantEntries: DormantEntries | undefined;
  #removalCount = 0;

  constructor(options: CheckpointsOptions) {
    this.#options = options;

    const readOffsets = (fileName: string): Map<string, number> =>
      options.isReadable
        ? readOffsetCheckpoint(options.files, `${options.path}/${fileName}`)
        : new Map<string, number>();

    this.recoveryPoints = readOffsets(RECOVERY_POINT_FILE);
    this.logStartOffsets = readOffsets(LOG_START_FILE);
    this.highWatermarks = readOffsets(HIGH_WATERMARK_FILE);
    this.cleanerOffsets = readOffsets(CLEANER_CHECKPOINT_FILE);
    this.#staleStartupOffsets = [
      this.recoveryPoints,
      this.logStartOffsets,
      this.highWatermarks,
      this.cleanerOffsets,
    ].filter(({ size }) => size > 0);
  }

  saveRecoveryPoints(): Promise<void> {
    return this.#save(RECOVERY_POINT_FILE, (log) => log.recoveryPoint);
  }

  saveLogStartOffsets(): Promise<void> {
    return this.#save(LOG_START_FILE, (log) => {
      const firstSegment = log.segmentList()[0];
      // An entry is needed only if the log starts inside its first segment. Without an entry, the
      // next startup takes the start offset from that segment's file name.
      const needsEntry = firstSegment !== undefined && log.logStartOffset > firstSegment.baseOffset;
      return needsEntry ? log.logStartOffset : undefined;
    });
  }

  saveHighWatermarks(): Promise<void> {
    return this.#save(HIGH_WATERMARK_FILE, (log) => log.highWatermark);
  }

  #saveCleanerOffsets(): Promise<void> {
    return this.#save(CLEANER_CHECKPOINT_FILE, (log) => this.getCleanedOffset(log));
  }

  async saveAll(): Promise<void> {
    await this.saveRecoveryPoints();
    await this.saveLogStartOffsets();
    await this.saveHighWatermarks();
    if (this.cleanerOffsets.size > 0 || this.#writtenEntriesByFile.has(CLEANER_CHECKPOINT_FILE)) {
      await this.#saveCleanerOffsets();
    }

    this.#staleStartupOffsets = [];
  }

  /**
   * Saves the recovery point file and the high watermark file. If these list a partition that has
   * no folder, a startup concludes that the partition has lost its log.
   */
  async #savePartitionNames(): Promise<void> {
    await this.saveRecoveryPoints();
    await this.saveHighWatermarks();
  }

  /**
   * Removes these logs from the recovery point file and the high watermark file. Call it before
   * their folders are deleted. Otherwise a broker that crashes then could restart with new
   * partitions of the same names, and conclude that it has lost their logs.
   */
  async removeLogs(logs: readonly Log[]): Promise<void> {
    for (const log of logs) this.#logsBeingRemoved.add(log);
    this.#removalCount++;
    if (logs.some((log) => this.#checkpointedLogs.has(log))) await this.#savePartitionNames();
    for (const log of logs) this.#checkpointedLogs.delete(log);
  }

  /**
   * Removes the partitions without an open log from the recovery point file and the high watermark
   * file. Call it when all logs are open, before the folders of the other partitions are renamed or
   * removed. Also writes a missing recovery point file, because without that file a later startup
   * may conclude that the disk was replaced.
   */
  async dropEntriesOfUnopenedLogs(): Promise<void> {
    const logs = [...this.#options.listActiveLogs(), ...this.#options.listDormantLogs()];
    const openPartitionNames = new Set(
      logs.map(({ topic, partition }) => formatPartitionDirectoryName(topic, partition)),
    );
    const checkpointedNames = [...this.recoveryPoints.keys(), ...this.highWatermarks.keys()];
    const hasUnopenedPartitions = checkpointedNames.some((name) => !openPartitionNames.has(name));

    // The file's recovery point is too high if a crash came between a truncation and its
    // checkpoint.
    const hasLoweredRecoveryPoint = logs.some(({ topic, partition, recoveryPoint }) => {
      const name = formatPartitionDirectoryName(topic, partition);
      return recoveryPoint < (this.recoveryPoints.get(name) ?? 0);
    });

    if (hasUnopenedPartitions) {
      await this.#savePartitionNames();
    } else if (hasLoweredRecoveryPoint || this.#isFileMissing(RECOVERY_POINT_FILE)) {
      await this.saveRecoveryPoints();
    }
  }

  markPartitionDeleted(partitionName: string): void {
    this.#deletionCount++;
    this.#deletionNumberByPartition.set(partitionName, this.#deletionCount);
  }

  /**
   * Called before the first append to a new partition. Removes the entries of a deleted partition
   * with the same name. Otherwise the next startup would apply them to the new partition, and treat
   * its records as deleted or as compacted.
   */
  async removeStaleEntries(partitionName: string): Promise<void> {
    if (this.hasStaleEntries(partitionName)) await this.saveAll();
  }

  /** A quick test: if it is false, `hasStaleEntries` is false for all names. */
  get mayHaveStaleEntries(): boolean {
    return this.#deletionNumberByPartition.size > 0 || this.#staleStartupOffsets.length > 0;
  }

  hasStaleEntries(partitionName: string): boolean {
    return (
      this.#deletionNumberByPartition.has(partitionName) ||
      this.#staleStartupOffsets.some((offsets) => offsets.has(partitionName))
    );
  }

  getCleanedOffset(log: Log): number | undefined {
    return this.#cleanerOffsetByLog.get(log);
  }

  /**
   * Registers a log that was found on startup, and gives it its offset from the cleaner's
   * checkpoint file. A future log (the copy for a move between log directories) gets no cleaner
   * offset.
   */
  registerLoadedLog(log: Log, partitionName: string, isFuture: boolean): void {
    this.#checkpointedLogs.add(log);
    const offset = this.cleanerOffsets.get(partitionName);
    if (offset !== undefined && !isFuture) this.#cleanerOffsetByLog.set(log, offset);
  }

  async setCleanedOffset(log: Log, offset: number | undefined): Promise<void> {
    if (this.#cleanerOffsetByLog.get(log) === offset) return;
    if (offset === undefined) this.#cleanerOffsetByLog.delete(log);
    else this.#cleanerOffsetByLog.set(log, offset);
    await this.#saveCleanerOffsets();
  }

  /**
   * Writes an empty file if there is none. Apache Kafka's cleaner writes its file even if it has
   * cleaned nothing.
   */
  async ensureCleanerFileExists(): Promise<void> {
    if (this.#isFileMissing(CLEANER_CHECKPOINT_FILE)) await this.#saveCleanerOffsets();
  }

  #isFileMissing(fileName: string): boolean {
    return this.#options.files.stat(`${this.#options.path}/${fileName}`) === undefined;
  }

  waitForPendingSaves(): Promise<void> {
    return this.#saveQueue;
  }

  /** Forgets the deleted partitions that no file lists any more. */
  #onFileSaved(fileName: string, deletionCount: number): void {
    if (!this.#savedDeletionCountByFile.has(fileName)) return;
    this.#savedDeletionCountByFile.set(fileName, deletionCount);

    const minSavedDeletionCount = Math.min(...this.#savedDeletionCountByFile.values());
    for (const [partitionName, deletionNumber] of this.#deletionNumberByPartition) {
      if (deletionNumber <= minSavedDeletionCount) {
        this.#deletionNumberByPartition.delete(partitionName);
      }
    }
  }

  /**
   * Writes a checkpoint file with a line for each log for which `getOffset` returns an offset.
   * Saves run one at a time, since the temporary files have fixed names.
   */
  #save(fileName: string, getOffset: (log: Log) => number | undefined): Promise<void> {
    const savePromise = this.#saveQueue.then(() =>
      this.#options.guardStorage(async () => {
        const deletionCount = this.#deletionCount;
        const { activeLines, dormantLines } = await runInTimeSlices(
          this.#formatFile(fileName, getOffset),
          new ClockTimeSlicer(this.#options.clock),
        );

        const path = `${this.#options.path}/${fileName}`;
        const activeText = activeLines.join();
        const writtenEntries = this.#writtenEntriesByFile.get(fileName);
        const hasChanged =
          writtenEntries?.activeText !== activeText || writtenEntries.dormantLines !== dormantLines;
        // The `stat` detects a failed disk even if nothing else is written.
        if (hasChanged || this.#options.files.stat(path) === undefined) {
          await this.#options.files.replaceFile(
            path,
            formatCheckpoint(activeLines.concat(dormantLines)),
          );
        }

        this.#writtenEntriesByFile.set(fileName, { activeText, dormantLines });
        this.#onFileSaved(fileName, deletionCount);
      }),
    );

    this.#saveQueue = savePromise.catch(() => undefined);
    return savePromise;
  }

  *#formatFile(fileName: string, getOffset: (log: Log) => number | undefined) {
    // Take the active and the dormant logs before the first `yield`. A dormant log that becomes
    // active in between would otherwise be in neither list.
    const activeLogs = this.#options.listActiveLogs();
    const listsEmptyLogs = fileName === RECOVERY_POINT_FILE || fileName === HIGH_WATERMARK_FILE;
    const dormantLines = listsEmptyLogs ? yield* this.#formatDormantLogs() : NO_LINES;
    return { dormantLines, activeLines: yield* this.#formatLogs(activeLogs, getOffset) };
  }

  /**
   * Formats the lines of the dormant logs. Returns the same array as long as the lines are the
   * same, so that `#save` can compare by identity.
   */
  *#formatDormantLogs(): StepwiseTask<readonly string[]> {
    const changeCount = this.#options.countDormantLogChanges() + this.#removalCount;
    if (this.#dormantEntries?.changeCount === changeCount) return this.#dormantEntries.lines;

    const formerLines = this.#dormantEntries?.lines ?? NO_LINES;
    const lines = yield* this.#formatLogs(this.#options.listDormantLogs(), () => 0);
    this.#dormantEntries = {
      changeCount,
      lines: lines.join() === formerLines.join() ? formerLines : lines,
    };
    return this.#dormantEntries.lines;
  }

  *#formatLogs(
    logs: readonly Log[],
    getOffset: (log: Log) => number | undefined,
  ): StepwiseTask<string[]> {
    const lines: string[] = [];
    for (const log of logs) {
      if (this.#logsBeingRemoved.has(log)) continue;

      this.#checkpointedLogs.add(log);
      const offset = getOffset(log);
      if (offset !== undefined) {
        lines.push(
          formatOffsetCheckpointLine({ topic: log.topic, partition: log.partition, offset }),
        );
      }
      yield;
    }
    return lines;
  }
}
