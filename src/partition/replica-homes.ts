/**
 * The log directory of each partition on this broker. A new partition is created in its assigned directory. If it has none, the
 * directory that AlterReplicaLogDirs has requested is used; otherwise, the uncordoned directory with the fewest partitions.
 * Source: Apache Kafka's LogManager.getOrCreateLog and nextLogDirs.
 */
import type { LogDirectory } from '../log/log-directory.ts';
import { isAssigned } from '../wire/directory-id.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Partition } from './partition.ts';
import { partitionName } from '../wire/topic-name.ts';

export class ReplicaHomes {
  readonly directories: readonly LogDirectory[];
  readonly #homes = new Map<Partition, LogDirectory>();
  /** The directories requested by AlterReplicaLogDirs, by `topic-partition`, until they contain the log or a future log. */
  readonly #preferred = new Map<string, LogDirectory>();

  constructor(directories: readonly LogDirectory[]) {
    this.directories = directories;
  }

  get hasOffline(): boolean {
    return this.directories.some(({ failure }) => failure !== undefined);
  }

  async deletionsSynced(): Promise<void> {
    await Promise.all(this.directories.map((directory) => directory.deletionsSynced()));
  }

  of(partition: Partition): LogDirectory | undefined {
    return this.#homes.get(partition);
  }

  set(partition: Partition, directory: LogDirectory | undefined): void {
    if (directory === undefined) this.#homes.delete(partition);
    else this.#homes.set(partition, directory);
  }

  *in(directory: LogDirectory): Iterable<Partition> {
    for (const [partition, home] of this.#homes) if (home === directory) yield partition;
  }

  prefer(topic: string, index: number, directory: LogDirectory): void {
    this.#preferred.set(partitionName(topic, index), directory);
  }

  /** Must be called when the requested directory contains the log or a future log. */
  forget(topic: string, index: number): void {
    this.#preferred.delete(partitionName(topic, index));
  }

  /**
   * Returns the directory of the existing log, or the directory for a new log, or the error to return for the partition.
   * `directoryId` is the directory that the metadata log assigns. If that directory is not online and any directory is offline,
   * the log may be in the offline directory, so it is not created again.
   */
  choose(topic: string, index: number, directoryId: string): LogDirectory | ErrorCode {
    for (const directory of this.directories) {
      if (directory.failure === undefined && directory.get(topic, index) !== undefined) return directory;
    }
    const assigned = this.directories.find((one) => one.directoryId === directoryId && one.failure === undefined);
    if (isAssigned(directoryId) && assigned === undefined && this.hasOffline) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    const preferred = this.#preferred.get(partitionName(topic, index));
    if (preferred !== undefined) return preferred.failure === undefined ? preferred : ErrorCode.KAFKA_STORAGE_ERROR;
    return assigned ?? this.#emptiest() ?? ErrorCode.KAFKA_STORAGE_ERROR;
  }

  /** Uses cordoned directories only if all are cordoned, because the partition is already assigned to this broker. */
  #emptiest(): LogDirectory | undefined {
    const online = this.directories.filter(({ failure }) => failure === undefined);
    const open = online.filter(({ isCordoned }) => !isCordoned);
    let emptiest: LogDirectory | undefined;
    for (const directory of open.length > 0 ? open : online) {
      if (emptiest === undefined || directory.partitionCount < emptiest.partitionCount) emptiest = directory;
    }
    return emptiest;
  }
}
