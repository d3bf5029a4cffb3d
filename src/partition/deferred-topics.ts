/**
 * Holds new topics whose partitions and logs are created only when one of them is first looked up.
 * A topic is deferred in this way if this broker has its only replicas, in a temporary directory.
 * That saves time and memory, since a test may start with the thousands of topics of a production
 * cluster, and use only a few.
 *
 * Invariants: the partitions of a deferred topic are empty, online and led by this broker. Their
 * creation is synchronous, and gives the state that they would have had from the beginning. Every
 * change of the topic except its deletion creates them first.
 */
import type { LogConfig } from '../log/log-config.ts';
import type { PartitionImage, TopicImage } from '../machine/metadata/topic-image.ts';
import type { Partition } from './partition.ts';

export interface DeferredTopic {
  readonly topic: TopicImage;
  /**
   * The partitions as they were when the topic was created. `topic` may already show later metadata
   * changes.
   */
  readonly partitionImages: readonly PartitionImage[];
  readonly config: LogConfig;
  readonly createdMs: number;
}

export type PartitionVisitor = (partition: Partition) => void;

export class DeferredTopics {
  readonly #entriesById = new Map<
    string,
    { readonly deferredTopic: DeferredTopic; readonly sequence: number }
  >();
  readonly #idsByName = new Map<string, string>();
  readonly #visitorsByPurpose = new Map<
    string,
    { readonly visit: PartitionVisitor; readonly endSequence: number }
  >();
  #nextSequence = 0;

  add(deferredTopic: DeferredTopic): void {
    const { id, name } = deferredTopic.topic;
    this.#entriesById.set(id, { deferredTopic, sequence: this.#nextSequence++ });
    this.#idsByName.set(name, id);
  }

  idOf(name: string): string | undefined {
    return this.#idsByName.get(name);
  }

  has(id: string): boolean {
    return this.#entriesById.has(id);
  }

  list(): DeferredTopic[] {
    return Array.from(this.#entriesById.values(), ({ deferredTopic }) => deferredTopic);
  }

  listIds(): string[] {
    return [...this.#entriesById.keys()];
  }

  /**
   * Remembers `visit`, to be called for each partition of the currently deferred topics when it is
   * created. Replaces an earlier visitor with the same `purpose`.
   */
  setVisitor(purpose: string, visit: PartitionVisitor): void {
    this.#visitorsByPurpose.set(purpose, { visit, endSequence: this.#nextSequence });
  }

  /** Removes the topic, and returns it with the visitors that were set while it was deferred. */
  take(id: string): (DeferredTopic & { readonly visitors: PartitionVisitor[] }) | undefined {
    const entry = this.#entriesById.get(id);
    if (entry === undefined) return undefined;

    this.#entriesById.delete(id);
    this.#idsByName.delete(entry.deferredTopic.topic.name);

    const visitors = [...this.#visitorsByPurpose.values()]
      .filter(({ endSequence }) => entry.sequence < endSequence)
      .map(({ visit }) => visit);
    return { ...entry.deferredTopic, visitors };
  }
}
