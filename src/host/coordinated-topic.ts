/**
 * An internal topic whose partition leaders are coordinators. Maps keys to partitions and coordinators, and holds the state
 * machines of the partitions that this broker leads.
 *
 * A partition with records is loaded as soon as this broker leads it. An empty partition is loaded on the first request for a key
 * that maps to it.
 */
import type { MetadataImage } from '../machine/metadata/image.ts';
import type { LeadershipListener } from '../partition/partitions.ts';
import type { Partition } from '../partition/partition.ts';
import type { CompressionCodec } from '../wire/compression/codec.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { computeCoordinatorPartition, sortLikeJavaHashMap, hashTopicPartition } from '../wire/java-hash.ts';

/** A topic that the broker itself creates and writes to. */
export interface InternalTopic {
  readonly name: string;
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly configs: Readonly<Record<string, string>>;
}

const LAST_CODEC = 4;

/** The codec with this id. An unknown id stands for no compression. */
export const codecOf = (id: number): CompressionCodec => (id >= 0 && id <= LAST_CODEC ? (id as CompressionCodec) : 0);

export interface Hosting {
  readonly state: 'loading' | 'active' | 'closed';
  close(error: ErrorCode): void;
}

export interface CoordinatedTopicOptions<H extends Hosting> {
  readonly image: MetadataImage;
  readonly topic: InternalTopic;
  /** Creates the topic if it does not exist. Resolves once the metadata image contains the topic or the creation has failed. */
  createInternalTopic(topic: InternalTopic): Promise<unknown>;
  open(partition: Partition): H;
}

export class CoordinatedTopic<H extends Hosting> implements LeadershipListener {
  readonly #options: CoordinatedTopicOptions<H>;
  readonly #led = new Map<number, Partition>();
  readonly #hosts = new Map<number, H>();
  #creating: Promise<unknown> | undefined;
  #isStopped = false;

  constructor(options: CoordinatedTopicOptions<H>) {
    this.#options = options;
  }

  get asCreated(): InternalTopic {
    return this.#options.topic;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  onLeader(partition: Partition): void {
    if (this.#isStopped) return;
    if (this.#led.get(partition.index) !== partition) this.#drop(partition.index);
    this.#led.set(partition.index, partition);
    if (partition.log.logEndOffset > partition.log.logStartOffset) this.hostOf(partition.index);
  }

  onResigned(partition: Partition): void {
    if (this.#led.get(partition.index) !== partition) return;
    this.#drop(partition.index);
    this.#led.delete(partition.index);
  }

  /** Deletes all records. Only for partitions without followers. */
  async clear(): Promise<void> {
    for (const partition of [...this.#led.values()]) {
      if (partition.log.logEndOffset === 0 && !this.#hosts.has(partition.index)) continue;
      this.onResigned(partition);
      await partition.clear();
      this.onLeader(partition);
    }
  }

  /** Fails pending requests and cancels timers. */
  stop(): void {
    this.#isStopped = true;
    for (const index of this.#hosts.keys()) this.#drop(index);
    this.#led.clear();
  }

  #drop(index: number): void {
    this.#hosts.get(index)?.close(ErrorCode.NOT_COORDINATOR);
    this.#hosts.delete(index);
  }

  hosts(): Iterable<H> {
    return this.#hosts.values();
  }

  /** Indexes of the partitions that have a host, in the iteration order of Apache Kafka's hash map. */
  indexes(): readonly number[] {
    const { name } = this.#options.topic;
    // Kafka uses a ConcurrentHashMap, which grows as soon as it is three quarters full. A HashMap grows one entry later.
    const capacity = Math.max(16, Math.floor((this.#led.size * 4) / 3) + 1);
    return sortLikeJavaHashMap([...this.#hosts.keys()], (index) => hashTopicPartition(name, index), capacity);
  }

  /** Undefined if this broker does not lead the partition. */
  hostOf(index: number): H | undefined {
    const existing = this.#hosts.get(index);
    if (existing !== undefined && existing.state !== 'closed') return existing;
    const partition = this.#led.get(index);
    // The host of a partition that this broker still leads is closed only if it failed to load.
    if (partition === undefined || existing !== undefined) return existing;
    const host = this.#options.open(partition);
    this.#hosts.set(index, host);
    return host;
  }

  partition(index: number): Partition | undefined {
    return this.#led.get(index);
  }

  get exists(): boolean {
    return this.#partitionCount() !== undefined;
  }

  #partitionCount(): number | undefined {
    return this.#options.image.topicsByName.get(this.#options.topic.name)?.partitions.size;
  }

  partitionOf(key: string): number {
    return computeCoordinatorPartition(key, this.#partitionCount() ?? this.#options.topic.partitions);
  }

  /** Creates the topic if it does not exist, and waits for it, so that clients need not retry. */
  async coordinatorOf(key: string): Promise<{ readonly error: ErrorCode; readonly nodeId: number }> {
    const { image, topic } = this.#options;
    if (!this.exists && !this.#isStopped) {
      this.#creating ??= this.#options.createInternalTopic(topic).finally(() => {
        this.#creating = undefined;
      });
      await this.#creating;
    }
    const leader = image.partition(topic.name, this.partitionOf(key))?.leader ?? -1;
    return { error: leader < 0 ? ErrorCode.COORDINATOR_NOT_AVAILABLE : ErrorCode.NONE, nodeId: leader };
  }
}
