/**
 * One log directory: its identity, its checkpoints, the logs of its partitions, and their background jobs.
 *
 * Invariants: `.kafka_cleanshutdown` is removed before anything else is changed, and is the last file written by a clean
 * shutdown; a partition has one Log; checkpoint files are only replaced as a whole. The directory has no files that Apache Kafka
 * does not know. Source: Apache Kafka's LogManager; KIP-858 (directory ids), KIP-966 (broker epoch in the clean shutdown file).
 */
import { CLUSTER_METADATA_TOPIC } from '../wire/topic-name.ts';
import { StorageFailure } from '../world/files.ts';
import { removeFileUnlessInUse } from '../world/files-in-use.ts';
import { Checkpoints } from './checkpoints.ts';
import { takeCleanShutdown, writeCleanShutdown } from './clean-shutdown.ts';
import { REMOVAL_RETRY_MS, removeDeleted } from './deleted-files.ts';
import { DirectoryLogs } from './directory-logs.ts';
import { startUpkeep } from './directory-upkeep.ts';
import { FileHandles } from './file-handles.ts';
import { Jobs } from './jobs.ts';
import type { LogConfig } from './log-config.ts';
import { DEFAULT_LIVE_SETTINGS, type LiveSettings, type LogDirectoryOptions } from './log-directory-options.ts';
import { logOpener, type ReceivedLog } from './log-opener.ts';
import type { Log } from './log.ts';
import { type MetaProperties, settleIdentity } from './meta-properties.ts';
import { METADATA_DIRECTORY, METADATA_TOPIC_ID } from './metadata-topic.ts';
import { NewFolders } from './new-folders.ts';
import { directoryName, futureName, partitionFolders, retiredName } from './partition-directory-name.ts';
import { type ConfigOf, openPartitions, type WasDeleted } from './partition-loading.ts';
import { TailMemory } from './tail-memory.ts';

/** Locked while a broker uses the directory, as in Apache Kafka. */
export const LOCK_FILE = '.lock';
const CLOSED_AT_ONCE = 8;

export class LogDirectory {
  readonly path: string;
  readonly clusterId: string;
  readonly nodeId: number;
  readonly directoryId: string;
  readonly cleanShutdown: boolean;
  /** Broker epoch in .kafka_cleanshutdown; -1 if the file was missing or had none. */
  readonly previousBrokerEpoch: number;
  /** A cordoned directory keeps its partitions, but gets no new partitions (KIP-1066). */
  isCordoned = false;
  /** Only among other brokers does a missing log count as lost, so only there must the checkpoints never outlive a folder. */
  hasOtherBrokers = (): boolean => false;
  private readonly o: LogDirectoryOptions;
  private readonly folders: NewFolders;
  private readonly handles: FileHandles;
  private readonly unlock: () => void;
  private readonly all: DirectoryLogs;
  private readonly checkpoints: Checkpoints;
  private live: LiveSettings;
  private readonly jobs: Jobs;
  failure: StorageFailure | undefined;
  /** True when all existing logs have been opened. */
  private allOpened = false;
  private stopped = false;
  /** Resolves when the logs of deleted partitions are closed and their directories are renamed. */
  private givingUp: Promise<void> = Promise.resolve();
  /** Resolves when the renamed directories of deleted partitions are synced. */
  private syncing: Promise<void> = Promise.resolve();
  /** Resolves when the directories of deleted partitions are removed, if their delay has passed. */
  private removing: Promise<void> = Promise.resolve();

  private constructor(
    o: LogDirectoryOptions,
    meta: MetaProperties,
    unlock: () => void,
    shutdown: number | undefined,
    failure?: StorageFailure,
  ) {
    this.failure = failure;
    this.o = o;
    this.path = o.path;
    this.live = o.live ?? DEFAULT_LIVE_SETTINGS;
    this.clusterId = meta.clusterId;
    this.nodeId = meta.nodeId;
    this.directoryId = meta.directoryId;
    this.unlock = unlock;
    this.cleanShutdown = shutdown !== undefined;
    this.previousBrokerEpoch = shutdown ?? -1;
    this.folders = new NewFolders(o.files, o.path, o.clock, (run) => this.unlessStopped(run));
    this.handles = new FileHandles(this.folders);
    this.jobs = new Jobs({
      clock: o.clock,
      isStopped: () => this.failure !== undefined,
      onFailure: (error) => this.failWith(error),
    });
    this.checkpoints = new Checkpoints({
      readable: failure === undefined,
      files: o.files,
      clock: o.clock,
      path: o.path,
      logs: () => [...this.all.ofReplicas()].filter((log) => this.folders.isMade(log.directory)),
      guarded: (run) => this.guarded(run),
    });
    const openLog = logOpener({
      directory: o,
      folders: this.folders,
      handles: this.handles,
      checkpoints: this.checkpoints,
      onFailure: (broken) => this.fail(broken),
      onTruncated: (topic, partition, offset) => this.onLogTruncated(topic, partition, offset),
      live: () => this.live,
    });
    this.all = new DirectoryLogs(openLog, o.tailMemory ?? new TailMemory());
  }

  /** Opens no log yet. Rejects with an Error if the directory is in use or belongs to another node or cluster. */
  static async open(o: LogDirectoryOptions): Promise<LogDirectory> {
    const { files, path } = o;
    files.makeDirectory(path);
    const unlock = await files.lock(`${path}/${LOCK_FILE}`);
    if (unlock === undefined) {
      throw new Error(
        `the data directory ${path} is in use by another broker (${LOCK_FILE} is locked); stop it or name another directory`,
      );
    }
    try {
      const meta = await settleIdentity(files, path, o.identity, o.clock.now());
      const shutdown = await takeCleanShutdown(files, path);
      return new LogDirectory(o, meta, unlock, shutdown);
    } catch (error) {
      unlock();
      throw error;
    }
  }

  /** Represents a directory that cannot be opened because its disk has failed. It gets the `identity` of the options. */
  static offline(o: LogDirectoryOptions, failure: StorageFailure): LogDirectory {
    return new LogDirectory(o, o.identity, () => undefined, undefined, failure);
  }

  /** Call it before all other logs are opened. As in Apache Kafka, this log is always scanned. */
  async openMetadataLog(config: LogConfig): Promise<Log> {
    const metadata = { topic: CLUSTER_METADATA_TOPIC, partition: 0, topicId: METADATA_TOPIC_ID };
    const wasThere = this.o.files.stat(`${this.path}/${METADATA_DIRECTORY}`) !== undefined;
    const log = await this.all.open({ ...metadata, config, cleanShutdown: false });
    log.setHighWatermark(log.logStartOffset);
    // A killed process may have created the directory without syncing its name.
    if (wasThere) await this.o.files.syncDirectory(this.path);
    return log;
  }

  /**
   * Opens all current and future logs, and starts the background jobs. `configOf` returns the config of the topic with this id;
   * if there is none, the directory of the partition is deleted if `wasDeleted` says so, and otherwise renamed to `-stray`. A
   * power failure may leave a directory without a topic id; if its log is empty, it gets the id of the topic with the same
   * name. A disk failure takes the directory offline.
   */
  openLogs(
    configOf: ConfigOf,
    topicIdOf: (topic: string) => string | undefined = () => undefined,
    wasDeleted: WasDeleted = () => Promise.resolve(false),
  ): Promise<void> {
    const { o, jobs, folders, checkpoints, cleanShutdown, all } = this;
    return this.guarded(async () => {
      const retireLater = (path: string): void => this.removeLater(path, this.live.directoryDeleteDelayMs);
      const metadata = { configOf, topicIdOf, wasDeleted, hasOtherBrokers: this.hasOtherBrokers() };
      await openPartitions({ o, jobs, folders, checkpoints, logs: all, cleanShutdown, retireLater, ...metadata });
      this.allOpened = true;
      startUpkeep(o, jobs, all, checkpoints);
    });
  }

  /** Creates a log, either empty or from the `received` files. Returns the existing log if there is one. */
  create(topic: string, partition: number, topicId: string, config: LogConfig, received?: ReceivedLog): Promise<Log> {
    const { cleanShutdown } = this;
    return this.guarded(() => this.all.open({ topic, partition, topicId, config, cleanShutdown, received }));
  }

  /** Creates an empty future log, which will replace the partition's log in another directory. */
  createFuture(topic: string, partition: number, topicId: string, config: LogConfig): Promise<Log> {
    const name = futureName(topic, partition, this.o.random);
    return this.guarded(async () => {
      const copy = await this.all.openCopy({ topic, partition, topicId, config, cleanShutdown: true }, name);
      // The checkpoint files still list an earlier log of this partition.
      if (this.checkpoints.recoveryPoints.has(directoryName(topic, partition))) await this.checkpoint();
      return copy;
    });
  }

  /** Makes the future log the partition's current log immediately. The log keeps its directory name until `settle`. */
  adopt(copy: Log): void {
    this.all.adopt(copy);
  }

  /** Renames the directory of an adopted log to `<topic>-<n>`. Does nothing if the log was released meanwhile. */
  settle(log: Log): Promise<void> {
    return this.guarded(async () => {
      for (let busy = this.busy(log); busy !== undefined; busy = this.busy(log)) await busy;
      if (this.get(log.topic, log.partition) !== log) return;
      log.rename(`${this.path}/${directoryName(log.topic, log.partition)}`);
      await this.o.files.syncDirectory(this.path);
    });
  }

  /** Returns a promise if the directory of the log cannot be renamed now. */
  private busy(log: Log): Promise<void> | undefined {
    return log.leaderEpochs.isSaving ? log.leaderEpochs.saved() : this.o.files.busy(log.directory);
  }

  /** The log is no longer the partition's current or future log. Its files stay: see `retire`. */
  release(log: Log): void {
    this.all.release(log);
    this.folders.forget(log.directory);
  }

  /** Releases the log and renames its directory to `-delete`, which is removed after log.segment.delete.delay.ms. */
  async retire(log: Log): Promise<void> {
    const path = await this.giveUp(log, 'delete');
    if (path !== undefined) await this.syncAndRemove(path);
  }

  private async syncAndRemove(path: string): Promise<void> {
    await this.guarded(() => this.o.files.syncDirectory(this.path));
    this.removeLater(path, this.live.directoryDeleteDelayMs);
  }

  /** Releases the log and renames its directory to `-stray`. The directory is not removed. */
  async setAside(log: Log): Promise<void> {
    this.o.onStray?.(log.directory);
    const path = await this.giveUp(log, 'stray');
    if (path !== undefined) await this.guarded(() => this.o.files.syncDirectory(this.path));
  }

  /** Renames the directory without a sync. Returns the new path, or undefined if the directory had not been created yet. */
  private async giveUp(log: Log, state: 'delete' | 'stray'): Promise<string | undefined> {
    const isMade = !this.folders.cancel(log.directory);
    this.release(log);
    this.checkpoints.noteGone(directoryName(log.topic, log.partition));
    const path = `${this.path}/${retiredName(log.topic, log.partition, state, this.o.random)}`;
    // Pending responses can be sent from the segments even while the log is being closed.
    try {
      for (const segment of log.segmentList()) segment.retire(log.directory);
    } catch (error) {
      this.failWith(error);
    }
    await log.close({ clean: false });
    await this.inTurn(async () => {
      await this.checkpoints.setCleanedOffset(log, undefined);
      if (!isMade) return;
      if (this.hasOtherBrokers()) await this.checkpoints.unlist([log]);
      for (let busy = this.busy(log); busy !== undefined; busy = this.busy(log)) await busy;
      await this.guarded(async () => {
        this.o.files.rename(log.directory, path);
        for (const segment of log.segmentList()) segment.retire(path);
      });
    });
    return isMade ? path : undefined;
  }

  /** Runs `remove` after all earlier removals. */
  private inTurn(remove: () => Promise<void>): Promise<void> {
    const removed = this.givingUp.then(remove);
    this.givingUp = removed.catch(() => undefined);
    return removed;
  }

  /** Lets the following calls of `delete` share one write of the checkpoints. */
  async prepareToDelete(partitions: readonly { readonly topic: string; readonly index: number }[]): Promise<void> {
    if (this.hasOtherBrokers())
      await this.checkpoints.unlist(partitions.flatMap(({ topic, index }) => this.get(topic, index) ?? []));
  }

  /** Resolves when the directories are renamed, which a killed process cannot undo. See `deletionsSynced`. */
  async delete(topic: string, partition: number): Promise<void> {
    const log = await this.all.opened(topic, partition);
    for (const one of [log, this.future(topic, partition)]) {
      const path = one === undefined ? undefined : await this.giveUp(one, 'delete');
      if (path === undefined) continue;
      const synced = this.syncAndRemove(path).catch((error: unknown) => this.failWith(error));
      this.syncing = this.syncing.then(() => synced);
    }
  }

  /** Resolves when a power failure can no longer undo the earlier calls of `delete`. */
  deletionsSynced(): Promise<void> {
    return this.syncing;
  }

  future(topic: string, partition: number): Log | undefined {
    return this.all.future(topic, partition);
  }

  futures(): Iterable<Log> {
    return this.all.futures();
  }

  /** Number of current and future logs of partitions, including logs that are being opened. */
  get partitionCount(): number {
    return this.all.replicaCount;
  }

  get(topic: string, partition: number): Log | undefined {
    return this.all.get(topic, partition);
  }

  logs(): Iterable<Log> {
    return this.all.values();
  }

  /**
   * All current logs except the metadata log. The metadata log is not in the checkpoint files, and is truncated at its snapshots.
   */
  partitionLogs(): Iterable<Log> {
    return this.all.ofPartitions();
  }

  space(): { readonly totalBytes: number; readonly usableBytes: number } {
    return this.o.files.space(this.path);
  }

  /** Removes the directory after the delay. Removes one directory at a time, since thousands may be due at the same moment. */
  private removeLater(path: string, delayMs: number, isRetry = false): void {
    const remove = async (): Promise<void> => {
      if (this.stopped || this.failure !== undefined) return;
      if (!(await removeDeleted(this.o, path, isRetry))) this.removeLater(path, REMOVAL_RETRY_MS, true);
    };
    this.jobs.later(delayMs, () => {
      this.removing = this.removing.then(remove).catch((error: unknown) => this.failWith(error));
    });
  }

  configure(live: LiveSettings): void {
    this.live = live;
    for (const { producerState } of this.all.list()) {
      producerState.expirationMs = live.producerIdExpirationMs;
      producerState.verifiesTransactions = live.verifiesTransactions;
    }
  }

  *compactedLogs(): Iterable<Log> {
    for (const log of this.partitionLogs()) {
      // An adopted log is compacted only after its directory is renamed.
      const isSettled = log.directory === `${this.path}/${directoryName(log.topic, log.partition)}`;
      if (isSettled && log.config.cleanupPolicy.includes('compact')) yield log;
    }
  }

  /** Lowers the cleaner offset to the offset of the truncation, since new records may be appended there. */
  private onLogTruncated(topic: string, partition: number, offset: number): void {
    const log = this.get(topic, partition);
    if (log === undefined || (this.cleanedOffset(log) ?? 0) <= offset) return;
    this.setCleanedOffset(log, offset).catch((error: unknown) => this.failWith(error));
  }

  /** The cleaner offset of the log; undefined if it was never compacted. */
  cleanedOffset(log: Log): number | undefined {
    return this.checkpoints.cleanedOffset(log);
  }

  setCleanedOffset(log: Log, offset: number): Promise<void> {
    return this.checkpoints.setCleanedOffset(log, offset);
  }

  /** Whether the checkpoints at startup say that the partition had records here. After a crash, their offsets may be too low. */
  mayHaveHadRecords(name: string): boolean {
    const offsets = [this.checkpoints.recoveryPoints.get(name), this.checkpoints.highWatermarks.get(name)];
    return offsets.some((offset) => offset !== undefined && (offset > 0 || !this.cleanShutdown));
  }

  checkpoint(): Promise<void> {
    return this.checkpoints.saveAll();
  }

  private async guarded<T>(run: () => Promise<T>): Promise<T> {
    if (this.failure !== undefined) throw this.failure;
    try {
      return await run();
    } catch (error) {
      if (error instanceof StorageFailure) this.fail(error);
      throw error;
    }
  }

  /** Returns false if the directory is stopped or has failed. */
  private unlessStopped(run: () => void): boolean {
    if (this.stopped || this.failure !== undefined) return false;
    try {
      run();
    } catch (error) {
      this.failWith(error);
    }
    return true;
  }

  private failWith(error: unknown): void {
    if (!(error instanceof StorageFailure)) throw error;
    this.fail(error);
  }

  private fail(failure: StorageFailure): void {
    if (this.failure !== undefined) return;
    this.failure = failure;
    for (const log of this.all.list()) if (log.failure === undefined) log.fail(failure);
    this.o.onFailure?.(failure);
  }

  /** An unclean shutdown writes nothing, as if the process had crashed. */
  async stop(o: { readonly clean: boolean; readonly brokerEpoch: number; readonly isOnlyBroker?: boolean }): Promise<void> {
    if (this.stopped) return;
    this.stopped = true;
    this.jobs.stop();
    await this.all.settled();
    await this.givingUp;
    await this.syncing;
    await this.removing;
    const clean = o.clean && this.failure === undefined;
    try {
      if (clean) this.folders.makeAll();
      const logs = this.all.list();
      const close = (log: Log): Promise<void> => {
        const sync = (): Promise<void> => this.folders.syncUnused(log.directory, o.isOnlyBroker === true);
        return log.close({ clean, syncUnused: this.folders.isUntouched(log.directory) ? sync : undefined });
      };
      while (logs.length > 0) await Promise.all(logs.splice(0, CLOSED_AT_ONCE).map(close));
      await this.checkpoints.settled();
      if (clean) await this.leaveCleanly(o.brokerEpoch);
    } finally {
      this.handles.close();
      this.unlock();
    }
  }

  /** If logs were not opened, their checkpoints stay, and they are known to be valid only after an earlier clean shutdown. */
  private async leaveCleanly(brokerEpoch: number): Promise<void> {
    const { files } = this.o;
    if (this.allOpened || partitionFolders(files, this.path).length === 0) await this.checkpoint();
    else if (!this.cleanShutdown) return;
    await this.checkpoints.saveCleanerFile();
    await writeCleanShutdown(files, this.path, brokerEpoch);
    removeFileUnlessInUse(files, `${this.path}/${LOCK_FILE}`);
  }
}
