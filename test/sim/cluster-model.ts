/**
 * The expected topics, configs and committed offsets.
 *
 * Acknowledged metadata must survive every fault, and so must committed offsets, with one exception: a power failure can lose
 * offsets that the broker acknowledged before it synced them.
 */
import type { Settings } from './layouts.ts';
import { PartitionModel } from './partition-model.ts';
import { demand } from './violation.ts';

export interface TopicModel {
  readonly name: string;
  readonly id: string;
  /** Whether acknowledged records survive a power failure. */
  readonly isDurable: boolean;
  /** The acknowledged number of partitions. The topic must have at least this many. */
  partitionCount: number;
  /** The number of partitions if all requests without a response were successful. The topic must not have more. */
  partitionsAtMost: number;
  readonly configs: Map<string, string>;
  /** Values from requests that got no response. Each of them may apply instead of the value in `configs`. */
  readonly uncertain: Map<string, Set<string>>;
  /** The limits that were lowered for a while, and may have refused batches. */
  readonly lowered: Set<string>;
  readonly partitions: PartitionModel[];
}

export interface Target {
  readonly topic: TopicModel;
  readonly index: number;
}

export const targetsOf = (topics: readonly TopicModel[]): Target[] =>
  topics.flatMap((topic) => topic.partitions.map((_, index) => ({ topic, index })));

export const modelOf = ({ topic, index }: Target): PartitionModel => topic.partitions[index] as PartitionModel;

interface Committed {
  floor: number;
  /** Committed offsets whose request got no response. */
  readonly uncertain: Set<number>;
}

export class ClusterModel {
  readonly topics = new Map<string, TopicModel>();
  readonly deletedIds = new Set<string>();
  /** The producer ids that brokers have assigned. */
  readonly producerIds = new Set<number>();
  private readonly committed = new Map<string, Committed>();
  private nextCommit = 1;

  topicCreated(name: string, id: string, partitionCount: number, configs: Settings, isDurable: boolean): TopicModel {
    const topic: TopicModel = {
      isDurable,
      name,
      id,
      partitionCount,
      partitionsAtMost: partitionCount,
      configs: new Map(Object.entries(configs)),
      uncertain: new Map(),
      lowered: new Set(),
      partitions: [],
    };
    this.topics.set(name, topic);
    this.partitionsAdded(topic, partitionCount);
    return topic;
  }

  partitionsAdded(topic: TopicModel, partitionCount: number): void {
    topic.partitionCount = Math.max(topic.partitionCount, partitionCount);
    for (let index = topic.partitions.length; index < topic.partitionCount; index++) {
      topic.partitions.push(new PartitionModel(`${topic.name}-${index}`, topic.isDurable));
    }
  }

  private commitsOf(key: string): Committed {
    return this.committed.getOrInsertComputed(key, () => ({ floor: -1, uncertain: new Set<number>() }));
  }

  /** Returns the offset for the next commit. Each commit has a different offset. */
  willCommit(key: string): number {
    const offset = this.nextCommit++;
    this.commitsOf(key).uncertain.add(offset);
    return offset;
  }

  commitAcknowledged(key: string, offset: number): void {
    const commits = this.commitsOf(key);
    commits.uncertain.delete(offset);
    commits.floor = Math.max(commits.floor, offset);
  }

  commitRefused(key: string, offset: number): void {
    this.commitsOf(key).uncertain.delete(offset);
  }

  /** Returns the lowest committed offset that the response to a new request may contain. */
  committedFloor(key: string): number {
    return this.commitsOf(key).floor;
  }

  seeCommitted(key: string, offset: number, floorWhenAsked: number): void {
    const commits = this.commitsOf(key);
    const floor = Math.min(floorWhenAsked, commits.floor);
    demand(
      offset >= floor || commits.uncertain.has(offset),
      () => `${key}: committed offset ${floor} was acknowledged, and now it is ${offset}`,
    );
    demand(offset < this.nextCommit, () => `${key}: offset ${offset} was never committed`);
  }

  /** Called after a power failure. From now on, clients accept that records and offsets may be lost. */
  mayHaveLost(): void {
    for (const commits of this.committed.values()) commits.floor = -1;
    for (const { partitions } of this.topics.values())
      for (const partition of partitions) if (!partition.isDurable) partition.losses++;
  }
}
