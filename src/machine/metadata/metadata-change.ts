/** Changes that a batch of records made to the image, for components that react to them. */
import type { TopicsChange } from '../machine.ts';
import type { PartitionImage, TopicImage } from './topic-image.ts';

/** A resource with configs. A broker with an empty name is the cluster-wide default. */
export interface ConfigResource {
  readonly type: number;
  readonly name: string;
}

export type MetadataChange =
  /** Includes the partitions and configs with which the topic was created. */
  | { readonly kind: 'topicCreated'; readonly topic: TopicImage }
  | { readonly kind: 'topicDeleted'; readonly topic: TopicImage }
  | { readonly kind: 'partitionsAdded'; readonly topic: TopicImage; readonly partitions: readonly PartitionImage[] }
  | {
      readonly kind: 'partitionChanged';
      readonly topic: TopicImage;
      readonly partition: PartitionImage;
      readonly previous: PartitionImage;
    }
  | { readonly kind: 'configsChanged'; readonly resource: ConfigResource; readonly names: readonly string[] }
  | { readonly kind: 'brokerChanged'; readonly brokerId: number }
  | { readonly kind: 'controllerChanged'; readonly controllerId: number }
  | { readonly kind: 'featureChanged'; readonly name: string }
  /** The ACL was added or removed. */
  | { readonly kind: 'aclChanged'; readonly id: string }
  | { readonly kind: 'clientQuotasChanged' }
  | { readonly kind: 'scramCredentialsChanged'; readonly user: string }
  | { readonly kind: 'delegationTokensChanged' };

/** Topics that were created, deleted, extended or moved, for the coordinators; undefined if there are none. */
export function topicsChangeOf(changes: readonly MetadataChange[]): TopicsChange | undefined {
  const deleted: TopicImage[] = [];
  const grown: TopicsChange['grown'][number][] = [];
  const moved = new Set<TopicImage>();
  for (const change of changes) {
    if (change.kind === 'topicDeleted') deleted.push(change.topic);
    else if (change.kind === 'topicCreated' || change.kind === 'partitionsAdded') {
      const { name, id, partitions } = change.topic;
      grown.push({ name, id, partitions: partitions.size });
    } else if (change.kind === 'partitionChanged' && change.partition.replicas.join() !== change.previous.replicas.join()) {
      moved.add(change.topic);
    }
  }
  return deleted.length + grown.length + moved.size === 0 ? undefined : { deleted, grown, moved: [...moved] };
}

/**
 * Collects the changes of one batch. If the batch creates a topic, its later changes to this topic are part of the creation.
 * Partitions added to one topic are one change, and so are configs of one resource. A topic that the batch both creates and
 * deletes causes no change.
 */
export class MetadataChanges {
  #changes: MetadataChange[] = [];
  readonly #created = new Set<TopicImage>();
  readonly #added = new Map<TopicImage, PartitionImage[]>();
  readonly #configs = new Map<string, string[]>();
  /** Deleted topics whose earlier changes are still listed. One pass removes them all, since a batch may delete thousands. */
  readonly #deleted = new Set<TopicImage>();

  get list(): readonly MetadataChange[] {
    if (this.#deleted.size > 0) {
      this.#changes = this.#changes.filter((c) => !('topic' in c) || c.kind === 'topicDeleted' || !this.#deleted.has(c.topic));
      this.#deleted.clear();
    }
    return this.#changes;
  }

  add(change: MetadataChange): void {
    this.#changes.push(change);
  }

  topicCreated(topic: TopicImage): void {
    this.#created.add(topic);
    this.add({ kind: 'topicCreated', topic });
  }

  topicDeleted(topic: TopicImage): void {
    const createdHere = this.#created.delete(topic);
    this.#added.delete(topic);
    this.#deleted.add(topic);
    if (!createdHere) this.add({ kind: 'topicDeleted', topic });
  }

  partitionAdded(topic: TopicImage, partition: PartitionImage): void {
    if (this.#created.has(topic)) return;
    const added = this.#added.get(topic);
    if (added !== undefined) {
      added.push(partition);
      return;
    }
    const partitions = [partition];
    this.#added.set(topic, partitions);
    this.add({ kind: 'partitionsAdded', topic, partitions });
  }

  partitionChanged(topic: TopicImage, partition: PartitionImage, previous: PartitionImage): void {
    if (this.#created.has(topic)) return;
    this.add({ kind: 'partitionChanged', topic, partition, previous });
  }

  configChanged(resource: ConfigResource, name: string, topic: TopicImage | undefined): void {
    if (topic !== undefined && this.#created.has(topic)) return;
    const key = `${resource.type}:${resource.name}`;
    const names = this.#configs.get(key);
    if (names !== undefined) {
      names.push(name);
      return;
    }
    const first = [name];
    this.#configs.set(key, first);
    this.add({ kind: 'configsChanged', resource, names: first });
  }
}
