/**
 * An internal topic whose partition leaders are coordinators. Maps keys to partitions and
 * coordinators, and holds the state machines of the partitions that this broker leads.
 *
 * A partition with records is loaded as soon as this broker leads it. An empty partition is loaded
 * on the first request for a key that maps to it.
 */
import type { MetadataImage } from '../machine/metadata/image.ts';
import type { LeadershipListener } from '../partition/partitions.ts';
import type { Partition } from '../partition/partition.ts';
import type { CompressionCodec } from '../wire/compression/codec.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import {
  computeCoordinatorPartition,
  sortLikeJavaHashMap,
  hashTopicPartition,
} from '../wire/java-hash.ts';

/** A topic that the broker itself creates and writes to. */
export interface InternalTopic {
  readonly name: string;
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly configs: Readonly<Record<string, string>>;
}

const MAX_CODEC_ID = 4;

/** The codec with this id. An unknown id stands for no compression. */
export const toCompressionCodec = (id: number): CompressionCodec =>
  id >= 0 && id <= MAX_CODEC_ID ? (id as CompressionCodec) : 0;

/** A host runs the coordinator's state machine for one partition. It is not a network host. */
export interface ClosableHost {
  readonly state: 'loading' | 'active' | 'closed';
  close(error: ErrorCode): void;
}

export interface CoordinatedTopicOptions<H extends ClosableHost> {
  readonly image: MetadataImage;
  readonly topic: InternalTopic;
  /**
   * Creates the topic if it does not exist. Resolves once the metadata image contains the topic or
   * the creation has failed.
   */
  createInternalTopic(topic: InternalTopic): Promise<unknown>;
  openHost(partition: Partition): H;
}

export class CoordinatedTopic<H extends ClosableHost> implements LeadershipListener {
  readonly #options: CoordinatedTopicOptions<H>;
  readonly #leaderPartitionByIndex = new Map<number, Partition>();
  readonly #hostByIndex = new Map<number, H>();
  #pendingCreation: Promise<unknown> | undefined;
  #isStopped = false;

  constructor(options: CoordinatedTopicOptions<H>) {
    this.#options = options;
  }

  get definition(): InternalTopic {
    return this.#options.topic;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  onLeader(partition: Partition): void {
    if (this.#isStopped) return;

    if (this.#leaderPartitionByIndex.get(partition.index) !== partition) {
      this.#closeHost(partition.index);
    }
    this.#leaderPartitionByIndex.set(partition.index, partition);

    if (partition.log.logEndOffset > partition.log.logStartOffset) {
      this.getOrOpenHost(partition.index);
    }
  }

  onResigned(partition: Partition): void {
    if (this.#leaderPartitionByIndex.get(partition.index) !== partition) return;
    this.#closeHost(partition.index);
    this.#leaderPartitionByIndex.delete(partition.index);
  }

  /**
   * Deletes the records of all partitions, except those for which `stays` returns true. Use it only
   * for partitions without followers.
   */
  async clear(stays?: (index: number) => Promise<boolean>): Promise<void> {
    for (const partition of [...this.#leaderPartitionByIndex.values()]) {
      if (partition.log.logEndOffset === 0 && !this.#hostByIndex.has(partition.index)) continue;
      if (stays !== undefined && (await stays(partition.index))) continue;

      // Close the host first, or its machine would keep the state of the deleted records.
      this.onResigned(partition);
      await partition.clear();
      this.onLeader(partition);
    }
  }

  /** Fails pending requests and cancels timers. */
  stop(): void {
    this.#isStopped = true;
    for (const index of this.#hostByIndex.keys()) this.#closeHost(index);
    this.#leaderPartitionByIndex.clear();
  }

  #closeHost(index: number): void {
    this.#hostByIndex.get(index)?.close(ErrorCode.NOT_COORDINATOR);
    this.#hostByIndex.delete(index);
  }

  listPartitionHosts(): Iterable<H> {
    return this.#hostByIndex.values();
  }

  /**
   * Indexes of the partitions that have a host, in the iteration order of Apache Kafka's hash map.
   */
  indexes(): readonly number[] {
    const { name } = this.#options.topic;
    // Kafka uses a ConcurrentHashMap, which grows as soon as it is three quarters full. A HashMap
    // grows one entry later.
    const capacity = Math.max(16, Math.floor((this.#leaderPartitionByIndex.size * 4) / 3) + 1);
    return sortLikeJavaHashMap(
      [...this.#hostByIndex.keys()],
      (index) => hashTopicPartition(name, index),
      capacity,
    );
  }

  /** Undefined if this broker does not lead the partition. */
  getOrOpenHost(index: number): H | undefined {
    const existingHost = this.#hostByIndex.get(index);
    if (existingHost !== undefined && existingHost.state !== 'closed') return existingHost;

    const partition = this.#leaderPartitionByIndex.get(index);
    // A closed host of a partition that this broker still leads has failed to load. It is returned
    // as it is, and the load is not repeated.
    if (partition === undefined || existingHost !== undefined) return existingHost;

    const host = this.#options.openHost(partition);
    this.#hostByIndex.set(index, host);
    return host;
  }

  partition(index: number): Partition | undefined {
    return this.#leaderPartitionByIndex.get(index);
  }

  get exists(): boolean {
    return this.#getPartitionCount() !== undefined;
  }

  #getPartitionCount(): number | undefined {
    return this.#options.image.topicsByName.get(this.#options.topic.name)?.partitions.size;
  }

  partitionOf(key: string): number {
    return computeCoordinatorPartition(
      key,
      this.#getPartitionCount() ?? this.#options.topic.partitions,
    );
  }

  /** Creates the topic if it does not exist, and waits for it, so that clients need not retry. */
  async coordinatorOf(
    key: string,
  ): Promise<{ readonly error: ErrorCode; readonly nodeId: number }> {
    const { image, topic } = this.#options;
    if (!this.exists && !this.#isStopped) {
      this.#pendingCreation ??= this.#options.createInternalTopic(topic).finally(() => {
        this.#pendingCreation = undefined;
      });
      await this.#pendingCreation;
    }

    const leader = image.partition(topic.name, this.partitionOf(key))?.leader ?? -1;
    return {
      error: leader < 0 ? ErrorCode.COORDINATOR_NOT_AVAILABLE : ErrorCode.NONE,
      nodeId: leader,
    };
  }
}
