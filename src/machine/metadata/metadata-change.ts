/** Changes that a batch of records made to the image, for components that react to them. */
import type { TopicsChange } from '../machine.ts';
import type { PartitionImage, TopicImage } from './topic-image.ts';

/** A resource with configs. A broker with an empty name is the cluster-wide default. */
export interface ConfigResource {
  readonly type: number;
  readonly name: string;
}

export type MetadataChange =
  /**
   * `topic` already has its partitions. They and the topic's initial configs cause no further
   * changes.
   */
  | { readonly kind: 'topicCreated'; readonly topic: TopicImage }
  | { readonly kind: 'topicDeleted'; readonly topic: TopicImage }
  | {
      readonly kind: 'partitionsAdded';
      readonly topic: TopicImage;
      readonly partitions: readonly PartitionImage[];
    }
  | {
      readonly kind: 'partitionChanged';
      readonly topic: TopicImage;
      readonly partition: PartitionImage;
      readonly previousPartition: PartitionImage;
    }
  | {
      readonly kind: 'configsChanged';
      readonly resource: ConfigResource;
      readonly names: readonly string[];
    }
  | { readonly kind: 'brokerChanged'; readonly brokerId: number }
  | { readonly kind: 'controllerChanged'; readonly controllerId: number }
  | { readonly kind: 'featureChanged'; readonly name: string }
  /** The ACL was added or removed. */
  | { readonly kind: 'aclChanged'; readonly id: string }
  | { readonly kind: 'clientQuotasChanged' }
  | { readonly kind: 'scramCredentialsChanged'; readonly user: string }
  | { readonly kind: 'delegationTokensChanged' };

/**
 * Topics that were created, deleted, extended or moved, for the coordinators; undefined if there
 * are none.
 */
export function summarizeTopicChanges(
  changes: readonly MetadataChange[],
): TopicsChange | undefined {
  const deletedTopics: TopicImage[] = [];
  const createdOrExpandedTopics: TopicsChange['createdOrExpandedTopics'][number][] = [];
  const reassignedTopics = new Set<TopicImage>();

  for (const change of changes) {
    if (change.kind === 'topicDeleted') {
      deletedTopics.push(change.topic);
    } else if (change.kind === 'topicCreated' || change.kind === 'partitionsAdded') {
      const { name, id, partitions } = change.topic;
      createdOrExpandedTopics.push({ name, id, partitions: partitions.size });
    } else if (change.kind === 'partitionChanged') {
      const haveReplicasChanged =
        change.partition.replicas.join() !== change.previousPartition.replicas.join();
      if (haveReplicasChanged) reassignedTopics.add(change.topic);
    }
  }

  const changeCount = deletedTopics.length + createdOrExpandedTopics.length + reassignedTopics.size;
  if (changeCount === 0) return undefined;
  return { deletedTopics, createdOrExpandedTopics, reassignedTopics: [...reassignedTopics] };
}

/**
 * Collects the changes of one batch. If the batch creates a topic, its later changes to this topic
 * are part of the creation. Partitions added to one topic are one change, and so are configs of one
 * resource. A topic that the batch both creates and deletes causes no change.
 */
export class MetadataChanges {
  #changes: MetadataChange[] = [];
  readonly #createdTopics = new Set<TopicImage>();
  readonly #addedPartitionsByTopic = new Map<TopicImage, PartitionImage[]>();
  readonly #changedConfigNamesByResource = new Map<string, string[]>();
  /**
   * Deleted topics whose earlier changes are still in `#changes`. The getter `list` removes those
   * changes in one pass, since a batch may delete thousands of topics.
   */
  readonly #deletedTopics = new Set<TopicImage>();

  get list(): readonly MetadataChange[] {
    if (this.#deletedTopics.size > 0) {
      this.#changes = this.#changes.filter(
        (change) =>
          !('topic' in change) ||
          change.kind === 'topicDeleted' ||
          !this.#deletedTopics.has(change.topic),
      );
      this.#deletedTopics.clear();
    }

    return this.#changes;
  }

  add(change: MetadataChange): void {
    this.#changes.push(change);
  }

  onTopicCreated(topic: TopicImage): void {
    this.#createdTopics.add(topic);
    this.add({ kind: 'topicCreated', topic });
  }

  onTopicDeleted(topic: TopicImage): void {
    const wasCreatedInBatch = this.#createdTopics.delete(topic);
    this.#addedPartitionsByTopic.delete(topic);
    this.#deletedTopics.add(topic);
    if (!wasCreatedInBatch) this.add({ kind: 'topicDeleted', topic });
  }

  onPartitionAdded(topic: TopicImage, partition: PartitionImage): void {
    if (this.#createdTopics.has(topic)) return;

    const addedPartitions = this.#addedPartitionsByTopic.get(topic);
    if (addedPartitions !== undefined) {
      addedPartitions.push(partition);
      return;
    }

    const partitions = [partition];
    this.#addedPartitionsByTopic.set(topic, partitions);
    this.add({ kind: 'partitionsAdded', topic, partitions });
  }

  onPartitionChanged(
    topic: TopicImage,
    partition: PartitionImage,
    previousPartition: PartitionImage,
  ): void {
    if (this.#createdTopics.has(topic)) return;
    this.add({ kind: 'partitionChanged', topic, partition, previousPartition });
  }

  onConfigChanged(resource: ConfigResource, name: string, topic: TopicImage | undefined): void {
    if (topic !== undefined && this.#createdTopics.has(topic)) return;

    const key = `${resource.type}:${resource.name}`;
    const names = this.#changedConfigNamesByResource.get(key);
    if (names !== undefined) {
      names.push(name);
      return;
    }

    const initialNames = [name];
    this.#changedConfigNamesByResource.set(key, initialNames);
    this.add({ kind: 'configsChanged', resource, names: initialNames });
  }
}
