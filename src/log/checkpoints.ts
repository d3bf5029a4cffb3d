/**
 * The checkpoint files of one log directory: recovery point, log start offset, high watermark and cleaner offset of each log.
 *
 * Invariants: files are replaced as a whole, one at a time, and only if their content has changed; none of them lists the
 * metadata log. They have no topic ids, so a name leaves them before its next use (`forget`), and in a cluster before its folder
 * goes (`unlist`). Source: Apache Kafka's LogManager and ReplicaManager.checkpointHighWatermarks.
 */
import type { Files } from '../world/files.ts';
import { inSlices, type SliceClock, Slices } from '../world/slices.ts';
import { forEach } from '../basics/stepwise.ts';
import { formatCheckpoint, offsetLine, readOffsetCheckpoint } from './checkpoint-file.ts';
import type { Log } from './log.ts';
import { directoryName } from './partition-directory-name.ts';

export const RECOVERY_POINT_FILE = 'recovery-point-offset-checkpoint';
export const LOG_START_FILE = 'log-start-offset-checkpoint';
export const HIGH_WATERMARK_FILE = 'replication-offset-checkpoint';
export const CLEANER_FILE = 'cleaner-offset-checkpoint';

export interface CheckpointsOptions {
  readonly files: Files;
  readonly clock: SliceClock;
  readonly path: string;
  /** False if the disk has failed, so that the files cannot be read. */
  readonly readable: boolean;
  /** The logs to list. Called each time a file is written. */
  logs(): Iterable<Log>;
  /** Runs disk operations: a StorageFailure takes the directory offline and is passed on to the caller. */
  guarded<T>(run: () => Promise<T>): Promise<T>;
}

export class Checkpoints {
  /** These four maps contain the offsets that were read on startup, by `topic-partition`. */
  readonly recoveryPoints: ReadonlyMap<string, number>;
  readonly logStarts: ReadonlyMap<string, number>;
  readonly highWatermarks: ReadonlyMap<string, number>;
  readonly cleanerOffsets: ReadonlyMap<string, number>;
  /** The current cleaner offset of each log. The key is not a name, since a new partition may get the name of a deleted one. */
  private readonly cleaned = new WeakMap<Log, number>();
  /** The logs that the recovery points or the high watermarks on disk may name. */
  private readonly listed = new WeakSet<Log>();
  private readonly leaving = new WeakSet<Log>();
  private readonly o: CheckpointsOptions;
  private readonly written = new Map<string, string>();
  private saving: Promise<void> = Promise.resolve();
  /** Deleted partitions that the files may still list, each with the value of `deletions` after its deletion. */
  private readonly gone = new Map<string, number>();
  private deletions = 0;
  /** The number of deletions that each file reflects. */
  private readonly savedDeletions = new Map([RECOVERY_POINT_FILE, LOG_START_FILE, HIGH_WATERMARK_FILE].map((name) => [name, 0]));
  /** True while the offsets that were read on startup may include deleted partitions. */
  private foundIsStale = true;

  constructor(o: CheckpointsOptions) {
    this.o = o;
    const read = (name: string): Map<string, number> =>
      o.readable ? readOffsetCheckpoint(o.files, `${o.path}/${name}`) : new Map<string, number>();
    this.recoveryPoints = read(RECOVERY_POINT_FILE);
    this.logStarts = read(LOG_START_FILE);
    this.highWatermarks = read(HIGH_WATERMARK_FILE);
    this.cleanerOffsets = read(CLEANER_FILE);
  }

  saveRecoveryPoints(): Promise<void> {
    return this.save(RECOVERY_POINT_FILE, (log) => log.recoveryPoint);
  }

  saveLogStarts(): Promise<void> {
    return this.save(LOG_START_FILE, (log) => {
      const first = log.segmentList()[0];
      return first !== undefined && log.logStartOffset > first.baseOffset ? log.logStartOffset : undefined;
    });
  }

  saveHighWatermarks(): Promise<void> {
    return this.save(HIGH_WATERMARK_FILE, (log) => log.highWatermark);
  }

  private saveCleanerOffsets(): Promise<void> {
    return this.save(CLEANER_FILE, (log) => this.cleanedOffset(log));
  }

  async saveAll(): Promise<void> {
    await this.saveRecoveryPoints();
    await this.saveLogStarts();
    await this.saveHighWatermarks();
    if (this.cleanerOffsets.size > 0 || this.written.has(CLEANER_FILE)) await this.saveCleanerOffsets();
    this.foundIsStale = false;
  }

  /** Saves the two files from which a startup concludes that a partition without a folder has lost its log. */
  private async savePartitionNames(): Promise<void> {
    await this.saveRecoveryPoints();
    await this.saveHighWatermarks();
  }

  /** Call it before the folders of these logs go. A broker that dies then may come back to new partitions with these names. */
  async unlist(logs: readonly Log[]): Promise<void> {
    for (const log of logs) this.leaving.add(log);
    if (logs.some((log) => this.listed.has(log))) await this.savePartitionNames();
    for (const log of logs) this.listed.delete(log);
  }

  /** Call it when all logs are open, before other folders go. Without recovery points, the disk may count as replaced. */
  async unlistUnopened(): Promise<void> {
    const logs = [...this.o.logs()];
    const opened = new Set(logs.map(({ topic, partition }) => directoryName(topic, partition)));
    const hasOthers = [...this.recoveryPoints.keys(), ...this.highWatermarks.keys()].some((key) => !opened.has(key));
    if (hasOthers) await this.savePartitionNames();
    else if (this.o.files.stat(`${this.o.path}/${RECOVERY_POINT_FILE}`) === undefined) await this.saveRecoveryPoints();
  }

  noteGone(key: string): void {
    this.gone.set(key, ++this.deletions);
  }

  /**
   * Called before the first append to a new partition. Removes the entries of a deleted partition with the same name. Otherwise
   * the next startup would apply them to the new partition, and treat its records as deleted or as compacted.
   */
  async forget(key: string): Promise<void> {
    const isFound = [this.recoveryPoints, this.logStarts, this.highWatermarks, this.cleanerOffsets].some((found) =>
      found.has(key),
    );
    if (this.gone.has(key) || (this.foundIsStale && isFound)) await this.saveAll();
  }

  cleanedOffset(log: Log): number | undefined {
    return this.cleaned.get(log);
  }

  /** Gives a log that was found on startup the cleaner offset of the file, unless it is a future log. */
  noteFound(log: Log, key: string, isFuture: boolean): void {
    this.listed.add(log);
    const offset = this.cleanerOffsets.get(key);
    if (offset !== undefined && !isFuture) this.cleaned.set(log, offset);
  }

  async setCleanedOffset(log: Log, offset: number | undefined): Promise<void> {
    if (this.cleaned.get(log) === offset) return;
    if (offset === undefined) this.cleaned.delete(log);
    else this.cleaned.set(log, offset);
    await this.saveCleanerOffsets();
  }

  /** Writes an empty file if there is none. Apache Kafka's cleaner writes its file even if it has cleaned nothing. */
  async saveCleanerFile(): Promise<void> {
    if (this.o.files.stat(`${this.o.path}/${CLEANER_FILE}`) === undefined) await this.saveCleanerOffsets();
  }

  settled(): Promise<void> {
    return this.saving;
  }

  /** Forgets the deleted partitions that no file lists any more. */
  private noteSaved(name: string, deletions: number): void {
    if (!this.savedDeletions.has(name)) return;
    this.savedDeletions.set(name, deletions);
    const inAllFiles = Math.min(...this.savedDeletions.values());
    for (const [key, deletion] of this.gone) if (deletion <= inAllFiles) this.gone.delete(key);
  }

  /** Lists the logs that have an offset. Saves one file at a time, since the temporary files have fixed names. */
  private save(name: string, offsetOf: (log: Log) => number | undefined): Promise<void> {
    const next = this.saving.then(() =>
      this.o.guarded(async () => {
        const { deletions } = this;
        const lines: string[] = [];
        const listing = forEach([...this.o.logs()], (log) => {
          if (this.leaving.has(log)) return;
          this.listed.add(log);
          const offset = offsetOf(log);
          if (offset !== undefined) lines.push(offsetLine({ topic: log.topic, partition: log.partition, offset }));
        });
        await inSlices(listing, new Slices(this.o.clock));
        const text = formatCheckpoint(lines);
        const path = `${this.o.path}/${name}`;
        // The `stat` detects a failed disk even if nothing else is written.
        if (this.written.get(name) !== text || this.o.files.stat(path) === undefined) await this.o.files.replaceFile(path, text);
        this.written.set(name, text);
        this.noteSaved(name, deletions);
      }),
    );
    this.saving = next.catch(() => undefined);
    return next;
  }
}
