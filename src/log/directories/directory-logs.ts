/**
 * The logs of one log directory: the current logs of its partitions, and future logs that will
 * replace logs in other directories.
 *
 * Invariants: a partition has one Log, which is opened only once, even if several callers open it
 * at the same time. The newest batches of current logs are cached in memory; batches of future logs
 * are not, since no client fetches from them. Source: KIP-113.
 */
import { CLUSTER_METADATA_TOPIC } from '../../wire/topic-name.ts';
import type { LogIdentity } from '../lifecycle/dormant-log.ts';
import type { Log } from '../log.ts';
import type { OpenLogRequest, LogOpener } from './log-factory.ts';
import { METADATA_DIRECTORY } from './metadata-topic.ts';
import { formatPartitionDirectoryName } from './partition-directory-name.ts';
import { TailCacheMemory } from '../reading/tail-cache.ts';

export class DirectoryLogs {
  /**
   * Incremented by `register`, `markActive` and `unregister`. The checkpoints use it to notice that
   * their list of dormant logs may have changed.
   */
  changeCount = 0;
  /** Future logs, at most one for each partition. */
  readonly #futureLogsByPartition = new Map<string, Log>();
  readonly #disabledTailMemory = new TailCacheMemory(0);
  readonly #currentLogsByPartition = new Map<string, Log>();
  /** The current logs, except dormant ones (empty and unused). */
  readonly #activeLogs = new Set<Log>();
  readonly #pendingOpensByPartition = new Map<string, Promise<Log>>();
  readonly #openLog: LogOpener;
  readonly #tailMemory: TailCacheMemory;

  constructor(openLog: LogOpener, tailMemory: TailCacheMemory) {
    this.#openLog = openLog;
    this.#tailMemory = tailMemory;
  }

  /**
   * Opens the current log of a partition, or returns it if it is open already. Rejects with
   * StorageFailure.
   */
  open(request: OpenLogRequest): Promise<Log> {
    const key = formatPartitionDirectoryName(request.topic, request.partition);
    const existingLog = this.#currentLogsByPartition.get(key);
    if (existingLog !== undefined) return Promise.resolve(existingLog);

    let pendingOpen = this.#pendingOpensByPartition.get(key);
    if (pendingOpen === undefined) {
      pendingOpen = this.#openLog(key, request, this.#tailMemory)
        .then((log) => {
          this.register(key, log);
          return log;
        })
        .finally(() => this.#pendingOpensByPartition.delete(key));
      this.#pendingOpensByPartition.set(key, pendingOpen);
    }
    return pendingOpen;
  }

  /** Whether the partition has a current log that is open or being opened. */
  has(partitionName: string): boolean {
    return (
      this.#currentLogsByPartition.has(partitionName) ||
      this.#pendingOpensByPartition.has(partitionName)
    );
  }

  register(partitionName: string, log: Log): void {
    this.changeCount++;
    this.#currentLogsByPartition.set(partitionName, log);
    if (!log.isDormant) this.#activeLogs.add(log);
  }

  /**
   * Opens a future log in the directory `folderName`. Rejects with an Error if the partition
   * already has another future log.
   */
  async openFutureLog(request: OpenLogRequest, folderName: string): Promise<Log> {
    const log = await this.#openLog(folderName, request, this.#disabledTailMemory);

    const key = formatPartitionDirectoryName(log.topic, log.partition);
    const existingFutureLog = this.#futureLogsByPartition.get(key);
    if (existingFutureLog !== undefined) {
      throw new Error(
        `Duplicate log directories found: ${log.directory}, ${existingFutureLog.directory}; remove one`,
      );
    }

    this.#futureLogsByPartition.set(key, log);
    return log;
  }

  promoteFutureLog(futureLog: Log): void {
    this.unregister(futureLog);
    futureLog.setTailCacheMemory(this.#tailMemory);

    const key = formatPartitionDirectoryName(futureLog.topic, futureLog.partition);
    this.#currentLogsByPartition.set(key, futureLog);
    this.#activeLogs.add(futureLog);
  }

  /**
   * Adds a log that has stopped being dormant to the active logs, unless it has been unregistered.
   */
  markActive({ topic, partition }: LogIdentity): void {
    this.changeCount++;
    const log = this.get(topic, partition);
    if (log?.isDormant === false) this.#activeLogs.add(log);
  }

  unregister(log: Log): void {
    this.changeCount++;
    this.#activeLogs.delete(log);
    const key = formatPartitionDirectoryName(log.topic, log.partition);
    if (this.#currentLogsByPartition.get(key) === log) this.#currentLogsByPartition.delete(key);
    if (this.#futureLogsByPartition.get(key) === log) this.#futureLogsByPartition.delete(key);
  }

  get(topic: string, partition: number): Log | undefined {
    return this.#currentLogsByPartition.get(formatPartitionDirectoryName(topic, partition));
  }

  getFutureLog(topic: string, partition: number): Log | undefined {
    return this.#futureLogsByPartition.get(formatPartitionDirectoryName(topic, partition));
  }

  listFutureLogs(): Iterable<Log> {
    return this.#futureLogsByPartition.values();
  }

  /** Like `get`, but waits for a log that is being opened. Rejects if it cannot be opened. */
  async getWhenOpen(topic: string, partition: number): Promise<Log | undefined> {
    await this.#pendingOpensByPartition.get(formatPartitionDirectoryName(topic, partition));
    return this.get(topic, partition);
  }

  async waitForPendingOpens(): Promise<void> {
    await Promise.allSettled(this.#pendingOpensByPartition.values());
  }

  /** The current logs, including the metadata log. */
  values(): Iterable<Log> {
    return this.#currentLogsByPartition.values();
  }

  /** The current logs that are not dormant, including the metadata log. */
  listActiveLogs(): Iterable<Log> {
    return this.#activeLogs;
  }

  *listActivePartitionLogs(): Iterable<Log> {
    for (const log of this.#activeLogs) {
      if (log.topic !== CLUSTER_METADATA_TOPIC) yield log;
    }
  }

  /** The current logs of partitions, without the metadata log. */
  *listPartitionLogs(): Iterable<Log> {
    for (const log of this.#currentLogsByPartition.values()) {
      if (log.topic !== CLUSTER_METADATA_TOPIC) yield log;
    }
  }

  /** Current and future logs of partitions. The checkpoint files list no others. */
  *listCurrentAndFuturePartitionLogs(): Iterable<Log> {
    yield* this.listPartitionLogs();
    yield* this.#futureLogsByPartition.values();
  }

  list(): Log[] {
    return [...this.#currentLogsByPartition.values(), ...this.#futureLogsByPartition.values()];
  }

  get replicaCount(): number {
    const metadataLogCount = this.#currentLogsByPartition.has(METADATA_DIRECTORY) ? 1 : 0;
    return (
      this.#currentLogsByPartition.size +
      this.#pendingOpensByPartition.size +
      this.#futureLogsByPartition.size -
      metadataLogCount
    );
  }
}
