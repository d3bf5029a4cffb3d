/**
 * Creates the logs of new replicas before the metadata change is applied, so that a new leader
 * accepts writes as soon as clients know about it. If the disk fails, the change is applied all the
 * same, but the replica has no log.
 */
import type { LogConfig } from '../log/log-config.ts';
import type { LogDirectory } from '../log/directories/log-directory.ts';
import type { RestoredLogFolder } from '../log/directories/log-factory.ts';
import type { Log } from '../log/log.ts';
import type { PartitionImage, TopicImage } from '../machine/metadata/topic-image.ts';
import { DIRECTORY_LOST, DIRECTORY_MIGRATING, directoryOf } from '../wire/directory-id.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { StorageFailure } from '../world/files.ts';
import type { TimeSlicer } from '../world/slices.ts';
import { Partition, type ReplicaControl } from './partition.ts';
import type { WorstCaseDelays } from './worst-case-delays.ts';
import type { ReplicaDirectories } from './replica-directories.ts';
import type { TrafficMetricsHooks } from './traffic.ts';
import type { DeferredTopic } from './deferred-topics.ts';
import { INTERNAL_TOPICS } from '../wire/topic-name.ts';

export interface NewReplicasOptions {
  readonly nodeId: number;
  readonly replicaDirectories: ReplicaDirectories;
  /** Connects partitions to the replication between brokers. Undefined on a single node. */
  readonly replicaControl: ReplicaControl | undefined;
  readonly trafficHooks: TrafficMetricsHooks;
  /** Artificial delays that provoke race conditions in clients. Set only with `--worst-case`. */
  readonly worstCaseDelays: WorstCaseDelays | undefined;
  /**
   * Records in the metadata log which directory contains the partition, or that its directory is
   * lost.
   */
  assignDirectory(partition: Partition, directoryId: string): void;
}

/**
 * For a topic that is restored from a snapshot of the broker: the copied log with which each
 * partition begins, by partition index. A log leaves the map when it is used.
 */
export type RestoredLogsByPartition = Map<
  number,
  RestoredLogFolder & { readonly logDirectory: LogDirectory }
>;

export class NewReplicas {
  readonly #options: NewReplicasOptions;
  /**
   * The partitions that `preparePartitions` has created and `takeAll` has not taken yet, by topic
   * id and index.
   */
  readonly #preparedByTopicId = new Map<string, Map<number, Partition>>();

  constructor(options: NewReplicasOptions) {
    this.#options = options;
  }

  /**
   * Creates the logs that do not exist yet. One at a time is enough, because creating a log does
   * not wait for the disk.
   */
  async preparePartitions(
    topic: TopicImage,
    partitionImages: Iterable<PartitionImage>,
    config: LogConfig,
    timeSlicer: TimeSlicer,
    restoredLogs?: RestoredLogsByPartition,
  ): Promise<void> {
    for (const partitionImage of partitionImages) {
      if (this.#preparedByTopicId.get(topic.id)?.has(partitionImage.index) === true) continue;

      const partition = await this.#createPartition(topic, partitionImage, config, restoredLogs);
      // Apply the initial leader and ISR now, to shorten the synchronous step in which all new
      // partitions become visible. A later partition epoch waits for `takeAll`, since it may not be
      // committed yet.
      if (partitionImage.partitionEpoch === 0) partition.applyLeaderAndIsr(partitionImage);

      const preparedPartitions =
        this.#preparedByTopicId.get(topic.id) ?? new Map<number, Partition>();
      preparedPartitions.set(partitionImage.index, partition);
      this.#preparedByTopicId.set(topic.id, preparedPartitions);

      if (timeSlicer.shouldYield()) await timeSlicer.yieldToEventLoop();
    }
  }

  /**
   * Returns the prepared partitions, each with the leader and ISR of its image applied, and forgets
   * them. If any of them is not prepared yet, takes none and returns undefined.
   */
  takeAll(
    topicId: string,
    partitionImages: readonly PartitionImage[],
  ): readonly Partition[] | undefined {
    const preparedPartitions = this.#preparedByTopicId.get(topicId);
    const partitions: Partition[] = [];
    for (const { index } of partitionImages) {
      const partition = preparedPartitions?.get(index);
      if (partition === undefined) return undefined;
      partitions.push(partition);
    }

    for (const partitionImage of partitionImages) {
      if (partitionImage.partitionEpoch > 0) {
        preparedPartitions?.get(partitionImage.index)?.applyLeaderAndIsr(partitionImage);
      }
    }

    if (preparedPartitions?.size === partitionImages.length) {
      this.#preparedByTopicId.delete(topicId);
    } else {
      for (const { index } of partitionImages) preparedPartitions?.delete(index);
    }
    return partitions;
  }

  /** Whether these partitions of a new topic can be created at their first use instead of now. */
  canDefer(topicName: string, partitionImages: readonly PartitionImage[]): boolean {
    const { nodeId, replicaDirectories } = this.#options;
    const directory = replicaDirectories.directories[0];
    if (replicaDirectories.directories.length > 1 || INTERNAL_TOPICS.has(topicName)) return false;
    if (directory?.canDeferLogs(topicName, partitionImages.length) !== true) return false;

    return partitionImages.every(
      ({ replicas, leader, partitionEpoch, directories }) =>
        replicas.length === 1 &&
        leader === nodeId &&
        partitionEpoch === 0 &&
        // Older metadata versions record no directories.
        (directories[0] === directory.directoryId || directories[0] === DIRECTORY_MIGRATING),
    );
  }

  createDeferredPartitions({
    topic,
    partitionImages,
    config,
    createdMs,
  }: DeferredTopic): Partition[] {
    const directory = this.#options.replicaDirectories.directories[0] as LogDirectory;
    return partitionImages.map(({ index }) => {
      const request = { topic: topic.name, partition: index, topicId: topic.id, config };
      const logOrError =
        directory.failure === undefined
          ? directory.createDeferred(request, createdMs)
          : ErrorCode.KAFKA_STORAGE_ERROR;
      return this.#buildPartition(
        topic,
        index,
        typeof logOrError === 'number' ? logOrError : directory,
        logOrError,
      );
    });
  }

  async #createPartition(
    topic: TopicImage,
    partitionImage: PartitionImage,
    config: LogConfig,
    restoredLogs: RestoredLogsByPartition | undefined,
  ): Promise<Partition> {
    const { nodeId, replicaDirectories } = this.#options;

    const { index } = partitionImage;
    const restoredLog = restoredLogs?.get(index);
    restoredLogs?.delete(index);

    const directoryOrError =
      restoredLog?.logDirectory ??
      replicaDirectories.chooseDirectory(topic.name, index, directoryOf(partitionImage, nodeId));
    const log =
      typeof directoryOrError === 'number'
        ? directoryOrError
        : await openLog(directoryOrError, topic, index, config, restoredLog);

    return this.#buildPartition(topic, index, directoryOrError, log);
  }

  #buildPartition(
    topic: TopicImage,
    index: number,
    directoryOrError: LogDirectory | ErrorCode,
    log: Log | ErrorCode,
  ): Partition {
    const {
      nodeId,
      replicaDirectories,
      replicaControl,
      trafficHooks,
      worstCaseDelays,
      assignDirectory,
    } = this.#options;
    const partition = new Partition({
      nodeId,
      topic: topic.name,
      topicId: topic.id,
      index,
      log,
      replicaControl,
      trafficHooks,
      worstCaseDelays,
    });

    if (typeof directoryOrError !== 'number') {
      replicaDirectories.set(partition, directoryOrError);
      // The disk failed while the log was being created.
      if (typeof log === 'number') assignDirectory(partition, DIRECTORY_LOST);
    }
    if (typeof log !== 'number') replicaDirectories.clearPreferredDirectory(topic.name, index);
    return partition;
  }
}

async function openLog(
  directory: LogDirectory,
  topic: TopicImage,
  index: number,
  config: LogConfig,
  restoredLog?: RestoredLogFolder,
): Promise<Log | ErrorCode> {
  const log = directory.get(topic.name, index);
  if (log !== undefined) return log;

  try {
    return await directory.create(topic.name, index, topic.id, config, restoredLog);
  } catch (failure) {
    if (!(failure instanceof StorageFailure)) throw failure;
    return ErrorCode.KAFKA_STORAGE_ERROR;
  }
}
