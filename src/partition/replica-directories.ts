/**
 * The log directory of each partition on this broker. A new partition is created in its assigned
 * directory. If it has none, the directory that AlterReplicaLogDirs has requested is used;
 * otherwise, the uncordoned directory with the fewest partitions. Source: Apache Kafka's
 * LogManager.getOrCreateLog and nextLogDirs.
 */
import type { LogDirectory } from '../log/directories/log-directory.ts';
import { isRealDirectoryId } from '../wire/directory-id.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Partition } from './partition.ts';
import { formatPartitionName } from '../wire/topic-name.ts';

export class ReplicaDirectories {
  readonly directories: readonly LogDirectory[];
  readonly #directoryByPartition = new Map<Partition, LogDirectory>();
  /**
   * The directories requested by AlterReplicaLogDirs, by `topic-partition`, until they contain the
   * log or a future log.
   */
  readonly #preferredDirectories = new Map<string, LogDirectory>();

  constructor(directories: readonly LogDirectory[]) {
    this.directories = directories;
  }

  get hasOfflineDirectory(): boolean {
    return this.directories.some(({ failure }) => failure !== undefined);
  }

  async waitForDeletionsSynced(): Promise<void> {
    await Promise.all(this.directories.map((directory) => directory.deletionsSynced()));
  }

  get(partition: Partition): LogDirectory | undefined {
    return this.#directoryByPartition.get(partition);
  }

  set(partition: Partition, directory: LogDirectory | undefined): void {
    if (directory === undefined) this.#directoryByPartition.delete(partition);
    else this.#directoryByPartition.set(partition, directory);
  }

  *listPartitions(directory: LogDirectory): Iterable<Partition> {
    for (const [partition, partitionDirectory] of this.#directoryByPartition) {
      if (partitionDirectory === directory) yield partition;
    }
  }

  setPreferredDirectory(topic: string, index: number, directory: LogDirectory): void {
    this.#preferredDirectories.set(formatPartitionName(topic, index), directory);
  }

  /** Must be called when the requested directory contains the log or a future log. */
  clearPreferredDirectory(topic: string, index: number): void {
    this.#preferredDirectories.delete(formatPartitionName(topic, index));
  }

  /**
   * Returns the directory of the existing log, or the directory for a new log, or the error to
   * return for the partition. `directoryId` is the directory that the metadata log assigns. If that
   * directory is not online and any directory is offline, the log may be in the offline directory,
   * so it is not created again.
   */
  chooseDirectory(topic: string, index: number, directoryId: string): LogDirectory | ErrorCode {
    for (const directory of this.directories) {
      if (directory.failure === undefined && directory.get(topic, index) !== undefined) {
        return directory;
      }
    }

    const assignedDirectory = this.directories.find(
      (directory) => directory.directoryId === directoryId && directory.failure === undefined,
    );
    const isAssignedDirectoryMissing =
      isRealDirectoryId(directoryId) && assignedDirectory === undefined;
    if (isAssignedDirectoryMissing && this.hasOfflineDirectory) {
      return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    }

    const preferredDirectory = this.#preferredDirectories.get(formatPartitionName(topic, index));
    if (preferredDirectory !== undefined) {
      return preferredDirectory.failure === undefined
        ? preferredDirectory
        : ErrorCode.KAFKA_STORAGE_ERROR;
    }

    return assignedDirectory ?? this.#findLeastLoadedDirectory() ?? ErrorCode.KAFKA_STORAGE_ERROR;
  }

  /**
   * Returns the online directory with the fewest partitions. A cordoned one is chosen only if all
   * are cordoned: the partition is already assigned to this broker, and has to go somewhere.
   */
  #findLeastLoadedDirectory(): LogDirectory | undefined {
    const onlineDirectories = this.directories.filter(({ failure }) => failure === undefined);
    const uncordonedDirectories = onlineDirectories.filter(({ isCordoned }) => !isCordoned);
    const candidates = uncordonedDirectories.length > 0 ? uncordonedDirectories : onlineDirectories;

    let leastLoadedDirectory: LogDirectory | undefined;
    for (const directory of candidates) {
      const minPartitionCount = leastLoadedDirectory?.partitionCount ?? Number.POSITIVE_INFINITY;
      if (directory.partitionCount < minPartitionCount) leastLoadedDirectory = directory;
    }
    return leastLoadedDirectory;
  }
}
