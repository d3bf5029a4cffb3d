/** The topics that a member subscribes to. Watches the metadata for new topics and partitions. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { LEAST_METADATA_AGE_MS, METADATA_MAX_AGE_MS, NEW_PARTITIONS_MS } from '../metadata.ts';
import { refuse } from '../refused.ts';
import { isRetriable, Retries } from '../retries.ts';
import { Alarm } from './alarm.ts';
import type { PartitionCounts } from './assignors.ts';
import type { Group } from './group.ts';

export interface SubscriptionOptions {
  /** Names, or a pattern for the names. */
  readonly topics: readonly string[] | RegExp;
  /** Whether a pattern also matches internal topics. */
  readonly includesInternalTopics?: boolean | undefined;
  readonly metadataMaxAgeMs?: number | undefined;
}

/** The interval while a topic is missing. Java's consumer reaches it with `retry.backoff.max.ms`. */
const MISSING_TOPIC_MS = 1000;

export class Subscription {
  readonly #group: Group;
  readonly #o: SubscriptionOptions;
  readonly #alarm: Alarm;
  #known: readonly { name: string; topicId: string; isInternal: boolean; count: number }[] = [];
  /** The topics of all members, while this member is their leader. */
  #groupTopics: readonly string[] = [];
  #refreshes: Promise<void> = Promise.resolve();

  constructor(group: Group, o: SubscriptionOptions) {
    this.#group = group;
    this.#o = o;
    this.#alarm = new Alarm(group.kafka.clock);
  }

  get topics(): readonly string[] {
    const { topics, includesInternalTopics } = this.#o;
    if (!(topics instanceof RegExp)) return topics;
    const matching = this.#known.filter(({ name, isInternal }) => topics.test(name) && (includesInternalTopics || !isInternal));
    return matching.map(({ name }) => name).toSorted();
  }

  /** The counts for the topics of `watchGroup`, in the order of their names. */
  get groupCounts(): PartitionCounts {
    const topics = new Set(this.#groupTopics);
    const known = this.#known.filter(({ name }) => topics.has(name)).toSorted((a, b) => (a.name < b.name ? -1 : 1));
    return new Map(known.map(({ name, count }) => [name, count]));
  }

  nameOf(topicId: string): string | undefined {
    return this.#known.find((topic) => topic.topicId === topicId)?.name;
  }

  /** Also watches these topics of the group's members, instead of earlier ones. */
  async watchGroup(topics: readonly string[]): Promise<void> {
    this.#groupTopics = topics;
    if (topics.length === 0) return;
    await this.refresh();
    if (this.#lacksTopic) this.#alarm.ring();
  }

  /** One refresh runs at a time, so that an older response cannot replace a newer one. */
  refresh(): Promise<void> {
    const { kafka, signal } = this.#group;
    this.#refreshes = this.#refreshes.then(() => new Retries(kafka, Infinity).run(() => this.#request(), signal));
    return this.#refreshes;
  }

  /** Calls `onMetadata` after each periodic refresh, until the group's signal aborts. */
  async watch(onMetadata: () => void): Promise<void> {
    const { signal } = this.#group;
    // A pattern needs the metadata of all topics, which can be large.
    const usualMs = this.#o.topics instanceof RegExp ? METADATA_MAX_AGE_MS : NEW_PARTITIONS_MS;
    const maxAgeMs = Math.max(this.#o.metadataMaxAgeMs ?? usualMs, LEAST_METADATA_AGE_MS);
    for (;;) {
      await this.#alarm.sleep(this.#lacksTopic ? Math.min(MISSING_TOPIC_MS, maxAgeMs) : maxAgeMs, signal);
      if (signal.aborted) return;
      await this.refresh();
      onMetadata();
    }
  }

  get #watched(): string[] {
    return [...new Set([...this.topics, ...this.#groupTopics])];
  }

  get #lacksTopic(): boolean {
    const known = new Set(this.#known.map(({ name }) => name));
    return this.#watched.some((name) => !known.has(name));
  }

  async #request(): Promise<void> {
    const wanted = this.#o.topics instanceof RegExp ? null : this.#watched.map((name) => ({ name }));
    const { topics } = await this.#group.kafka.any('metadata', { topics: wanted, allowAutoTopicCreation: false });
    for (const { name, errorCode } of topics) if (!isRetriable(errorCode)) refuse(`topic ${name}`, 'cannot be read', errorCode);
    this.#known = topics
      .filter(({ errorCode }) => errorCode === ErrorCode.NONE)
      .map(({ name, topicId, isInternal, partitions }) => ({ name: name ?? '', topicId, isInternal, count: partitions.length }));
  }
}
