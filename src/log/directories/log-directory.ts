/**
 * One log directory: its identity, its checkpoints, the logs of its partitions, and their
 * background jobs.
 *
 * Invariants: `.kafka_cleanshutdown` is removed before anything else is changed, and is the last
 * file written by a clean shutdown; a partition has one Log; checkpoint files are only replaced as
 * a whole. The directory has no folders that Apache Kafka does not know. Source: Apache Kafka's
 * LogManager; KIP-858 (directory ids), KIP-966 (broker epoch in the clean shutdown file).
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import { CLUSTER_METADATA_TOPIC } from '../../wire/topic-name.ts';
import { StorageFailure } from '../../world/files.ts';
import { removeFileUnlessInUse } from '../../world/files-in-use.ts';
import type { DirectoryFileChecks } from '../appending/file-check.ts';
import { Checkpoints } from './checkpoints.ts';
import { consumeCleanShutdownFile, writeCleanShutdownFile } from './clean-shutdown.ts';
import { REMOVAL_RETRY_MS, tryRemoveDeletedPath } from '../files/deleted-files.ts';
import { DirectoryLogs } from './directory-logs.ts';
import { startLogMaintenanceJobs } from './maintenance-jobs.ts';
import { FileHandleCache } from '../files/file-handles.ts';
import { JobScheduler } from './jobs.ts';
import type { LogConfig } from '../log-config.ts';
import {
  DEFAULT_DYNAMIC_LOG_SETTINGS,
  type DynamicLogSettings,
  type LogDirectoryOptions,
} from './log-directory-options.ts';
import {
  createLogFactory,
  type LogFactory,
  type NewLogRequest,
  type RestoredLogFolder,
} from './log-factory.ts';
import type { LogTruncation } from '../log-contract.ts';
import type { Log } from '../log.ts';
import { type MetaProperties, ensureMetaProperties } from './meta-properties.ts';
import { LOCK_FILE } from './directory-lock.ts';
import { METADATA_DIRECTORY, METADATA_TOPIC_ID } from './metadata-topic.ts';
import { LazyPartitionFolders } from './lazy-partition-folders.ts';
import {
  formatPartitionDirectoryName,
  generateFutureDirectoryName,
  listPartitionFolders,
  generateDeletedOrStrayDirName,
} from './partition-directory-name.ts';
import {
  type LogConfigLookup,
  openPartitions,
  type TopicDeletionCheck,
} from './partition-loading.ts';
import { TailCacheMemory } from '../reading/tail-cache.ts';

const MAX_CONCURRENT_CLOSES = 8;

export class LogDirectory {
  readonly path: string;
  readonly clusterId: string;
  readonly nodeId: number;
  readonly directoryId: string;
  readonly cleanShutdown: boolean;
  /** True if the directory is deleted when the broker ends, and no other program uses it. */
  readonly isTemporary: boolean;
  /** Broker epoch in .kafka_cleanshutdown; -1 if the file was missing or had none. */
  readonly previousBrokerEpoch: number;
  /** A cordoned directory keeps its partitions, but gets no new partitions (KIP-1066). */
  isCordoned = false;
  /**
   * Whether the cluster has several brokers. Only then does a missing log count as lost, so only
   * then must a partition be removed from the checkpoints before its folder is renamed to
   * `-delete`.
   */
  hasOtherBrokers = (): boolean => false;
  /** Whether other brokers may have replicas of the partition. */
  isReplicated = (_topic: string, _partition: number): boolean => true;
  readonly #options: LogDirectoryOptions;
  readonly #folders: LazyPartitionFolders;
  readonly #handles: FileHandleCache;
  readonly #unlock: () => void;
  readonly #logFactory: LogFactory;
  readonly #logRegistry: DirectoryLogs;
  readonly #checkpoints: Checkpoints;
  #dynamicSettings: DynamicLogSettings;
  readonly #jobs: JobScheduler;
  failure: StorageFailure | undefined;
  /** True when all existing logs have been opened. */
  #areAllLogsOpened = false;
  #isStopped = false;
  /** Resolves when all queued renames of folders to `-delete` or `-stray` are done. */
  #renameQueue: Promise<void> = Promise.resolve();
  /** Resolves when the renames of deleted partitions' folders are synced to disk. */
  #pendingDeletionSyncs: Promise<void> = Promise.resolve();
  /**
   * Resolves when the queued removals of `-delete` folders are done. A removal is queued when its
   * delay has passed.
   */
  #removalQueue: Promise<void> = Promise.resolve();

  private constructor(
    options: LogDirectoryOptions,
    metaProperties: MetaProperties,
    unlock: () => void,
    cleanShutdownEpoch: number | undefined,
    failure?: StorageFailure,
  ) {
    this.failure = failure;
    this.#options = options;
    this.path = options.path;
    this.isTemporary = options.isTemporary === true;
    this.#dynamicSettings = options.dynamicSettings ?? DEFAULT_DYNAMIC_LOG_SETTINGS;
    this.clusterId = metaProperties.clusterId;
    this.nodeId = metaProperties.nodeId;
    this.directoryId = metaProperties.directoryId;
    this.#unlock = unlock;
    this.cleanShutdown = cleanShutdownEpoch !== undefined;
    this.previousBrokerEpoch = cleanShutdownEpoch ?? -1;

    this.#folders = new LazyPartitionFolders(options.files, options.path, options.clock, (run) =>
      this.#runUnlessStopped(run),
    );
    this.#handles = new FileHandleCache(this.#folders);

    this.#jobs = new JobScheduler({
      clock: options.clock,
      isStopped: () => this.failure !== undefined,
      onFailure: (error) => this.#failOrRethrow(error),
    });

    this.#checkpoints = new Checkpoints({
      isReadable: failure === undefined,
      files: options.files,
      clock: options.clock,
      path: options.path,
      listActiveLogs: () =>
        [...this.listActivePartitionLogs(), ...this.listFutureLogs()].filter((log) =>
          this.#hasFolder(log),
        ),
      listDormantLogs: () => this.#listDormantLogsWithFolders(),
      countDormantLogChanges: () =>
        this.#logRegistry.changeCount + this.#folders.createdFolderCount,
      guardStorage: (run) => this.#guardStorage(run),
    });

    const { tailCacheMemory = new TailCacheMemory() } = options;
    this.#logFactory = createLogFactory({
      directoryOptions: options,
      folders: this.#folders,
      handles: this.#handles,
      checkpoints: this.#checkpoints,
      tailCacheMemory,
      // No operator restores a backup into a temporary directory.
      fileChecks: this.isTemporary ? undefined : this.#createFileChecks(),
      isReplicated: (topic, partition) => this.isReplicated(topic, partition),
      onActivated: (identity) => this.#logRegistry.markActive(identity),
      onFailure: (storageFailure) => this.#fail(storageFailure),
      onTruncated: (truncation) => this.#lowerCheckpoints(truncation),
      getDynamicSettings: () => this.#dynamicSettings,
    });
    this.#logRegistry = new DirectoryLogs(this.#logFactory.openLog, tailCacheMemory);
  }

  #createFileChecks(): DirectoryFileChecks {
    return {
      lastCheckMs: Number.NEGATIVE_INFINITY,
      checkMetadataLog: (writtenSegment) => {
        const log = this.get(CLUSTER_METADATA_TOPIC, 0);
        if (log?.segmentList().at(-1) !== writtenSegment) log?.checkActiveFile();
      },
    };
  }

  #listDormantLogsWithFolders(): Log[] {
    if (this.isTemporary) return [];
    return [...this.listPartitionLogs()].filter((log) => log.isDormant && this.#hasFolder(log));
  }

  #hasFolder(log: Log): boolean {
    return !(this.isTemporary && log.isDormant) && this.#folders.isCreated(log.directory);
  }

  /**
   * Locks the directory, creating it if necessary, and checks its meta.properties. Opens no log
   * yet. Rejects with an Error if the directory is in use or belongs to another node or cluster.
   */
  static async open(options: LogDirectoryOptions): Promise<LogDirectory> {
    const { files, path } = options;
    files.makeDirectory(path);

    const unlock = await files.lock(`${path}/${LOCK_FILE}`);
    if (unlock === undefined) {
      throw new Error(
        `the data directory ${path} is in use by another broker (${LOCK_FILE} is locked); stop it or name another directory`,
      );
    }

    try {
      const metaProperties = await ensureMetaProperties(
        files,
        path,
        options.identity,
        options.clock.now(),
      );
      const cleanShutdownEpoch = await consumeCleanShutdownFile(files, path);
      return new LogDirectory(options, metaProperties, unlock, cleanShutdownEpoch);
    } catch (error) {
      unlock();
      throw error;
    }
  }

  /**
   * Represents a directory that cannot be opened because its disk has failed. It gets the
   * `identity` of the options.
   */
  static createOffline(options: LogDirectoryOptions, failure: StorageFailure): LogDirectory {
    return new LogDirectory(options, options.identity, () => undefined, undefined, failure);
  }

  /**
   * Opens the cluster metadata log. Call it before all other logs are opened. As in Apache Kafka,
   * this log is recovered as after a crash, even after a clean shutdown.
   */
  async openMetadataLog(config: LogConfig, findSnapshotEndOffset?: () => number): Promise<Log> {
    const metadataPartition = {
      topic: CLUSTER_METADATA_TOPIC,
      partition: 0,
      topicId: METADATA_TOPIC_ID,
    };
    const directoryExisted =
      this.#options.files.stat(`${this.path}/${METADATA_DIRECTORY}`) !== undefined;

    const log = await this.#logRegistry.open({
      ...metadataPartition,
      config,
      cleanShutdown: false,
      findSnapshotEndOffset,
    });
    log.setHighWatermark(log.logStartOffset);

    // A killed process may have created the directory without syncing its name.
    if (directoryExisted) await this.#options.files.syncDirectory(this.path);
    return log;
  }

  /**
   * Opens all current and future logs, and starts the background jobs. `getConfig` returns the
   * config of the topic with this id; if there is none, the directory of the partition is deleted
   * if `wasDeleted` says so, and otherwise renamed to `-stray`. A power failure may leave a
   * directory without a topic id; if its log is empty, it gets the id of the topic with the same
   * name. A disk failure takes the directory offline.
   */
  openLogs(
    getConfig: LogConfigLookup,
    getTopicId: (topic: string) => string | undefined = () => undefined,
    wasDeleted: TopicDeletionCheck = () => Promise.resolve(false),
  ): Promise<void> {
    const { cleanShutdown } = this;
    const options = this.#options;
    const jobs = this.#jobs;
    const folders = this.#folders;
    const checkpoints = this.#checkpoints;
    const logRegistry = this.#logRegistry;

    return this.#guardStorage(async () => {
      const metadataLookups = {
        getConfig,
        getTopicId,
        wasDeleted,
        hasOtherBrokers: this.hasOtherBrokers(),
      };

      const deletedFolders = await openPartitions({
        options,
        jobs,
        folders,
        checkpoints,
        logs: logRegistry,
        cleanShutdown,
        ...metadataLookups,
      });

      this.#areAllLogsOpened = true;

      // Removals start only after all logs are open, because a removal may save the checkpoints,
      // which would omit the logs that are not open yet.
      for (const path of deletedFolders) {
        this.#scheduleRemoval(path, this.#dynamicSettings.directoryDeleteDelayMs);
      }
      startLogMaintenanceJobs(options, jobs, logRegistry, checkpoints);
    });
  }

  /**
   * Creates a log, either empty or from `receivedLog`, a folder with a log's files. Returns the
   * existing log if there is one.
   */
  create(
    topic: string,
    partition: number,
    topicId: string,
    config: LogConfig,
    receivedLog?: RestoredLogFolder,
  ): Promise<Log> {
    const { cleanShutdown } = this;
    // Only a temporary directory can skip the search for an existing folder. In any other, an
    // operator may add a partition's folder at any time.
    const isKnownToBeNew = this.isTemporary && this.#areAllLogsOpened && receivedLog === undefined;
    return this.#guardStorage(() =>
      this.#logRegistry.open({
        topic,
        partition,
        topicId,
        config,
        cleanShutdown,
        receivedLog,
        isKnownToBeNew,
      }),
    );
  }

  /**
   * Announces how many logs one metadata change is about to create, so that the folders of a large
   * number are created in the background. 0 ends the announcement.
   */
  expectNewLogs(count: number): void {
    this.#folders.expectRequests(count);
  }

  /** Whether `createDeferred` may create the logs of this new topic at any later time. */
  canDeferLogs(topic: string, partitionCount: number): boolean {
    if (!this.isTemporary || !this.#areAllLogsOpened || this.failure !== undefined) return false;
    if (!this.#checkpoints.mayHaveStaleEntries) return true;

    for (let i = 0; i < partitionCount; i++) {
      if (this.#checkpoints.hasStaleEntries(formatPartitionDirectoryName(topic, i))) return false;
    }
    return true;
  }

  /**
   * Creates the empty log of a topic that `canDeferLogs` has accepted, without disk access. The
   * caller must have loaded the codec for the config's compression.type.
   */
  createDeferred(request: NewLogRequest, createdMs: number): Log {
    const name = formatPartitionDirectoryName(request.topic, request.partition);
    if (this.#logRegistry.has(name)) throw new Error(`${name} already has a log in ${this.path}`);

    const log = this.#logFactory.createDormantLog(request, `${this.path}/${name}`, createdMs);
    this.#logRegistry.register(name, log);

    // After `stop`, close the new log at once. An open log could create its folder after the log
    // directory has been removed.
    if (this.#isStopped) assertNeverRejects(log.close({ isClean: false }));
    return log;
  }

  /** Creates an empty future log, which will replace the partition's log in another directory. */
  createFuture(topic: string, partition: number, topicId: string, config: LogConfig): Promise<Log> {
    const name = generateFutureDirectoryName(topic, partition, this.#options.random);
    return this.#guardStorage(async () => {
      const futureLog = await this.#logRegistry.openFutureLog(
        { topic, partition, topicId, config, cleanShutdown: true },
        name,
      );

      // If the checkpoint files list an earlier log of this partition, rewrite them, so that its
      // offsets are not applied to the future log.
      if (this.#checkpoints.recoveryPoints.has(formatPartitionDirectoryName(topic, partition))) {
        await this.checkpoint();
      }
      return futureLog;
    });
  }

  /**
   * Makes the future log the partition's current log immediately. The log keeps its directory name
   * until `settle`.
   */
  promoteFutureLog(futureLog: Log): void {
    this.#logRegistry.promoteFutureLog(futureLog);
  }

  /**
   * Renames the directory of a promoted future log to `<topic>-<n>`. Does nothing if the log was
   * unregistered meanwhile.
   */
  settle(log: Log): Promise<void> {
    return this.#guardStorage(async () => {
      let pendingIo = this.#waitIfBusy(log);
      while (pendingIo !== undefined) {
        await pendingIo;
        pendingIo = this.#waitIfBusy(log);
      }

      if (this.get(log.topic, log.partition) !== log) return;
      log.rename(`${this.path}/${formatPartitionDirectoryName(log.topic, log.partition)}`);
      await this.#options.files.syncDirectory(this.path);
    });
  }

  /** Returns a promise if the directory of the log cannot be renamed now. */
  #waitIfBusy(log: Log): Promise<void> | undefined {
    // `files.busy` returns a promise while reads or syncs in the directory are running.
    return log.leaderEpochs.isSaving
      ? log.leaderEpochs.waitUntilSaved()
      : this.#options.files.busy(log.directory);
  }

  /**
   * Stops treating the log as the partition's current or future log. Its files stay until `retire`.
   */
  unregister(log: Log): void {
    this.#logRegistry.unregister(log);
    this.#folders.stopTracking(log.directory);
  }

  /**
   * Closes the log and renames its directory to `-delete`, which is removed after
   * log.segment.delete.delay.ms.
   */
  async retire(log: Log): Promise<void> {
    const path = await this.#closeAndRename(log, 'delete');
    if (path !== undefined) await this.#syncAndRemove(path);
  }

  async #syncAndRemove(path: string): Promise<void> {
    // Without this sync, a power failure could give a half-removed directory its old name back.
    await this.#guardStorage(() => this.#options.files.syncDirectory(this.path));
    this.#scheduleRemoval(path, this.#dynamicSettings.directoryDeleteDelayMs);
  }

  /** Closes the log and renames its directory to `-stray`. The directory is not removed. */
  async setAside(log: Log): Promise<void> {
    this.#options.onStrayPartition?.(log.directory);
    const path = await this.#closeAndRename(log, 'stray');
    if (path !== undefined) {
      await this.#guardStorage(() => this.#options.files.syncDirectory(this.path));
    }
  }

  /**
   * Renames the directory without a sync. Returns the new path, or undefined if the directory had
   * not been created yet.
   */
  async #closeAndRename(log: Log, state: 'delete' | 'stray'): Promise<string | undefined> {
    const existsOnDisk = this.#hasFolder(log);
    this.#folders.cancelCreation(log.directory);
    this.unregister(log);
    this.#checkpoints.markPartitionDeleted(formatPartitionDirectoryName(log.topic, log.partition));

    const newName = generateDeletedOrStrayDirName(
      log.topic,
      log.partition,
      state,
      this.#options.random,
    );
    const path = `${this.path}/${newName}`;

    // Tell the segments that their partition is deleted, and where their files are, because pending
    // responses may still be sent from them while the log is being closed.
    const markSegmentsDeleted = (folder: string): void => {
      if (log.isDormant) return;
      for (const segment of log.segmentList()) segment.markPartitionDeleted(folder);
    };
    try {
      markSegmentsDeleted(log.directory);
    } catch (error) {
      this.#failOrRethrow(error);
    }
    await log.close({ isClean: false });

    await this.#enqueueRename(async () => {
      await this.#checkpoints.setCleanedOffset(log, undefined);
      if (!existsOnDisk) return;

      // After a crash, a partition with a checkpoint but no folder would count as a lost log.
      if (this.hasOtherBrokers()) await this.#checkpoints.removeLogs([log]);

      let pendingIo = this.#waitIfBusy(log);
      while (pendingIo !== undefined) {
        await pendingIo;
        pendingIo = this.#waitIfBusy(log);
      }

      await this.#guardStorage(async () => {
        this.#options.files.rename(log.directory, path);
        markSegmentsDeleted(path);
      });
    });

    return existsOnDisk ? path : undefined;
  }

  /** Runs `rename` after all earlier renames. */
  #enqueueRename(rename: () => Promise<void>): Promise<void> {
    const renamePromise = this.#renameQueue.then(rename);
    this.#renameQueue = renamePromise.catch(() => undefined);
    return renamePromise;
  }

  /**
   * In a cluster, removes these partitions from the checkpoint files with one write. Otherwise each
   * of the following calls of `delete` would write the files.
   */
  async prepareToDelete(
    partitions: readonly { readonly topic: string; readonly index: number }[],
  ): Promise<void> {
    if (!this.hasOtherBrokers()) return;

    const logs = partitions.flatMap(({ topic, index }) => this.get(topic, index) ?? []);
    await this.#checkpoints.removeLogs(logs);
  }

  /**
   * Deletes the partition's current and future log. Resolves when their folders are renamed to
   * `-delete`, which a killed process cannot undo. A power failure can undo it until
   * `deletionsSynced` resolves.
   */
  async delete(topic: string, partition: number): Promise<void> {
    const log = await this.#logRegistry.getWhenOpen(topic, partition);
    for (const logToDelete of [log, this.future(topic, partition)]) {
      if (logToDelete === undefined) continue;

      const path = await this.#closeAndRename(logToDelete, 'delete');
      if (path === undefined) continue;

      const syncPromise = this.#syncAndRemove(path).catch((error: unknown) =>
        this.#failOrRethrow(error),
      );
      this.#pendingDeletionSyncs = this.#pendingDeletionSyncs.then(() => syncPromise);
    }
  }

  /** Resolves when a power failure can no longer undo the earlier calls of `delete`. */
  deletionsSynced(): Promise<void> {
    return this.#pendingDeletionSyncs;
  }

  future(topic: string, partition: number): Log | undefined {
    return this.#logRegistry.getFutureLog(topic, partition);
  }

  listFutureLogs(): Iterable<Log> {
    return this.#logRegistry.listFutureLogs();
  }

  /** Number of current and future logs of partitions, including logs that are being opened. */
  get partitionCount(): number {
    return this.#logRegistry.replicaCount;
  }

  get(topic: string, partition: number): Log | undefined {
    return this.#logRegistry.get(topic, partition);
  }

  listLogs(): Iterable<Log> {
    return this.#logRegistry.values();
  }

  /**
   * All current logs except the metadata log. The metadata log is not in the checkpoint files, and
   * is truncated at its snapshots.
   */
  listPartitionLogs(): Iterable<Log> {
    return this.#logRegistry.listPartitionLogs();
  }

  /**
   * The partition logs that are not dormant. A dormant log is empty and unused, so periodic jobs
   * can skip it.
   */
  listActivePartitionLogs(): Iterable<Log> {
    return this.#logRegistry.listActivePartitionLogs();
  }

  getDiskSpace(): { readonly totalBytes: number; readonly usableBytes: number } {
    return this.#options.files.space(this.path);
  }

  /**
   * Removes the directory after the delay. Removes one directory at a time, since thousands may be
   * due at the same moment.
   */
  #scheduleRemoval(path: string, delayMs: number, isRetry = false): void {
    const remove = async (): Promise<void> => {
      if (this.#isStopped || this.failure !== undefined) return;

      // Save the checkpoints before the `-delete` folder is removed. After a crash of a single
      // broker, only this folder shows that a checkpoint entry belongs to a deleted log, and not to
      // a lost one.
      const mayBeInCheckpoints = !this.hasOtherBrokers() && this.#checkpoints.mayHaveStaleEntries;
      if (mayBeInCheckpoints && !this.isTemporary) await this.checkpoint();

      const isRemoved = await tryRemoveDeletedPath(this.#options, path, isRetry);
      if (!isRemoved) this.#scheduleRemoval(path, REMOVAL_RETRY_MS, true);
    };

    this.#jobs.scheduleOnce(delayMs, () => {
      this.#removalQueue = this.#removalQueue
        .then(remove)
        .catch((error: unknown) => this.#failOrRethrow(error));
    });
  }

  configure(dynamicSettings: DynamicLogSettings): void {
    this.#dynamicSettings = dynamicSettings;
    const logs = [...this.#logRegistry.listActiveLogs(), ...this.listFutureLogs()];
    for (const { producerState } of logs) {
      producerState.expirationMs = dynamicSettings.producerIdExpirationMs;
      producerState.verifiesTransactions = dynamicSettings.verifiesTransactions;
    }
  }

  *listCompactedLogs(): Iterable<Log> {
    for (const log of this.listActivePartitionLogs()) {
      if (!log.config.cleanupPolicy.includes('compact')) continue;

      // A promoted future log is compacted only after its directory is renamed.
      const hasFinalName =
        log.directory === `${this.path}/${formatPartitionDirectoryName(log.topic, log.partition)}`;
      if (hasFinalName) yield log;
    }
  }

  /**
   * Lowers the checkpoints after a truncation, because new records will get the removed offsets.
   * After a crash, the old checkpoints would say that these offsets are synced and compacted, so
   * neither the recovery nor the cleaner would look at them.
   */
  async #lowerCheckpoints(truncation: LogTruncation): Promise<void> {
    const { topic, partition, offset, hasLoweredRecoveryPoint } = truncation;
    const log = this.get(topic, partition);
    if (log !== undefined && (this.getCleanedOffset(log) ?? 0) > offset) {
      await this.setCleanedOffset(log, offset);
    }

    const isListed = topic !== CLUSTER_METADATA_TOPIC;
    if (hasLoweredRecoveryPoint && isListed) await this.#checkpoints.saveRecoveryPoints();
  }

  /** The cleaner offset of the log; undefined if it was never compacted. */
  getCleanedOffset(log: Log): number | undefined {
    return this.#checkpoints.getCleanedOffset(log);
  }

  setCleanedOffset(log: Log, offset: number): Promise<void> {
    return this.#checkpoints.setCleanedOffset(log, offset);
  }

  /**
   * Whether the checkpoints read at startup say that the partition had records here. After a crash,
   * their offsets may be too low, so even an entry with offset 0 counts.
   */
  checkpointsSuggestRecords(name: string): boolean {
    const offsets = [
      this.#checkpoints.recoveryPoints.get(name),
      this.#checkpoints.highWatermarks.get(name),
    ];
    return offsets.some((offset) => offset !== undefined && (offset > 0 || !this.cleanShutdown));
  }

  checkpoint(): Promise<void> {
    return this.#checkpoints.saveAll();
  }

  checkpointLogStartOffsets(): Promise<void> {
    return this.#checkpoints.saveLogStartOffsets();
  }

  async #guardStorage<T>(run: () => Promise<T>): Promise<T> {
    if (this.failure !== undefined) throw this.failure;

    try {
      return await run();
    } catch (error) {
      if (error instanceof StorageFailure) this.#fail(error);
      throw error;
    }
  }

  /**
   * Calls `run` and returns true, unless the directory is stopped or has failed. A StorageFailure
   * in `run` takes the directory offline.
   */
  #runUnlessStopped(run: () => void): boolean {
    if (this.#isStopped || this.failure !== undefined) return false;

    try {
      run();
    } catch (error) {
      this.#failOrRethrow(error);
    }
    return true;
  }

  #failOrRethrow(error: unknown): void {
    if (!(error instanceof StorageFailure)) throw error;
    this.#fail(error);
  }

  #fail(failure: StorageFailure): void {
    if (this.failure !== undefined) return;

    this.failure = failure;
    for (const log of this.#logRegistry.list()) {
      if (log.failure === undefined) log.fail(failure);
    }

    this.#options.onFailure?.(failure);
  }

  /**
   * Closes all logs and unlocks the directory. Without `clean`, nothing is flushed and no clean
   * shutdown is recorded, as if the process had crashed.
   */
  async stop(options: {
    readonly clean: boolean;
    readonly brokerEpoch: number;
    readonly isOnlyBroker?: boolean;
  }): Promise<void> {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#jobs.stop();

    await this.#logRegistry.waitForPendingOpens();
    await this.#renameQueue;
    await this.#pendingDeletionSyncs;
    await this.#removalQueue;

    const isClean = options.clean && this.failure === undefined;
    try {
      if (isClean && !this.isTemporary) this.#folders.createAllPending();
      const logs = this.#logRegistry.list();

      const close = (log: Log): Promise<void> => {
        // A log without a folder needs no clean close: it is empty, and a restart creates it again.
        if (!this.#hasFolder(log)) return log.close({ isClean: false });

        const sync = (): Promise<void> =>
          this.#folders.syncUnusedFolder(log.directory, options.isOnlyBroker === true);
        return log.close({
          isClean,
          syncUnusedLog: this.#folders.isNewAndUnsynced(log.directory) ? sync : undefined,
        });
      };

      for (let i = 0; i < logs.length; i += MAX_CONCURRENT_CLOSES) {
        const nextLogs = logs.slice(i, i + MAX_CONCURRENT_CLOSES);
        await Promise.all(nextLogs.map(close));
      }

      // The caller may remove the directory next, which Windows refuses while a file is open.
      if (isClean) await this.#handles.waitForPendingIo();

      // The next startup skips recovery if it finds the clean shutdown file, so that file comes
      // last.
      await this.#checkpoints.waitForPendingSaves();
      if (isClean) await this.#recordCleanShutdown(options.brokerEpoch);
    } finally {
      this.#handles.close();
      this.#unlock();
    }
  }

  /**
   * Writes the checkpoints and the clean shutdown file. If the logs were never opened, the old
   * checkpoints stay, and the shutdown counts as clean only if the previous one was clean.
   */
  async #recordCleanShutdown(brokerEpoch: number): Promise<void> {
    const { files } = this.#options;
    if (this.#areAllLogsOpened || listPartitionFolders(files, this.path).length === 0) {
      await this.checkpoint();
    } else if (!this.cleanShutdown) {
      return;
    }

    await this.#checkpoints.ensureCleanerFileExists();
    await writeCleanShutdownFile(files, this.path, brokerEpoch);
    removeFileUnlessInUse(files, `${this.path}/${LOCK_FILE}`);
  }
}
