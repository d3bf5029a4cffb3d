/** The topics that a member subscribes to. Watches the metadata for new topics and partitions. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import {
  MIN_METADATA_AGE_MS,
  METADATA_MAX_AGE_MS,
  PARTITION_DISCOVERY_INTERVAL_MS,
} from '../metadata.ts';
import { throwOnErrorCode } from '../protocol-errors.ts';
import { isRetriable, RetryBackoff } from '../retries.ts';
import { WakeableSleeper } from './wakeable-sleeper.ts';
import type { PartitionCounts } from './assignors.ts';
import type { GroupContext } from './group.ts';

type TopicPredicate = (topic: { readonly name: string; readonly isInternal: boolean }) => boolean;

export interface SubscriptionOptions {
  /** Names, a pattern for the names, or a function that selects among all topics. */
  readonly topics: readonly string[] | RegExp | TopicPredicate;
  /** Whether a pattern also matches internal topics. */
  readonly includesInternalTopics?: boolean | undefined;
  readonly metadataMaxAgeMs?: number | undefined;
}

/**
 * The interval between metadata refreshes while a subscribed topic is missing. It equals the
 * default `retry.backoff.max.ms`, to which Java's consumer backs off in this case.
 */
const MISSING_TOPIC_REFRESH_MS = 1000;

const isNameList = (topics: SubscriptionOptions['topics']): topics is readonly string[] =>
  Array.isArray(topics);

export class Subscription {
  readonly #group: GroupContext;
  readonly #options: SubscriptionOptions;
  readonly #refreshSleeper: WakeableSleeper;
  #knownTopics: readonly {
    name: string;
    topicId: string;
    isInternal: boolean;
    partitionCount: number;
  }[] = [];
  /** The topics of all members, while this member is their leader. */
  #groupTopics: readonly string[] = [];
  #refreshQueue: Promise<void> = Promise.resolve();

  constructor(group: GroupContext, options: SubscriptionOptions) {
    this.#group = group;
    this.#options = options;
    this.#refreshSleeper = new WakeableSleeper(group.kafka.clock);
  }

  get topics(): readonly string[] {
    const { topics, includesInternalTopics } = this.#options;
    if (isNameList(topics)) return topics;

    const matchingTopics = this.#knownTopics.filter((topic) =>
      topics instanceof RegExp
        ? topics.test(topic.name) && (includesInternalTopics || !topic.isInternal)
        : topics(topic),
    );
    return matchingTopics.map(({ name }) => name).toSorted();
  }

  /**
   * The partition counts of the topics that were passed to `watchGroupTopics`, sorted by topic
   * name.
   */
  get groupPartitionCounts(): PartitionCounts {
    const topics = new Set(this.#groupTopics);
    const knownGroupTopics = this.#knownTopics
      .filter(({ name }) => topics.has(name))
      .toSorted((a, b) => (a.name < b.name ? -1 : 1));
    return new Map(knownGroupTopics.map(({ name, partitionCount }) => [name, partitionCount]));
  }

  getTopicName(topicId: string): string | undefined {
    return this.#knownTopics.find((topic) => topic.topicId === topicId)?.name;
  }

  /**
   * Includes the topics of the group's other members in the metadata refreshes, and refreshes now.
   * Replaces the topics of the previous call.
   */
  async watchGroupTopics(topics: readonly string[]): Promise<void> {
    this.#groupTopics = topics;
    if (topics.length === 0) return;
    await this.refresh();
    if (this.#lacksTopic) this.#refreshSleeper.wake();
  }

  /**
   * Fetches the metadata of the watched topics. One refresh runs at a time, so that an older
   * response cannot replace a newer one.
   */
  refresh(): Promise<void> {
    const { kafka, signal } = this.#group;
    this.#refreshQueue = this.#refreshQueue.then(() =>
      new RetryBackoff(kafka, Infinity).run(() => this.#fetchMetadata(), signal),
    );
    return this.#refreshQueue;
  }

  /** Calls `onMetadata` after each periodic refresh, until the group's signal aborts. */
  async watch(onMetadata: () => void): Promise<void> {
    const { signal } = this.#group;
    // With a regular expression, refreshes only as often as Java's consumer does by default,
    // because each refresh fetches the metadata of all topics, which can be large.
    const defaultMaxAgeMs =
      this.#options.topics instanceof RegExp
        ? METADATA_MAX_AGE_MS
        : PARTITION_DISCOVERY_INTERVAL_MS;
    const maxAgeMs = Math.max(
      this.#options.metadataMaxAgeMs ?? defaultMaxAgeMs,
      MIN_METADATA_AGE_MS,
    );

    for (;;) {
      const intervalMs = this.#lacksTopic ? Math.min(MISSING_TOPIC_REFRESH_MS, maxAgeMs) : maxAgeMs;
      await this.#refreshSleeper.sleep(intervalMs, signal);
      if (signal.aborted) return;

      await this.refresh();
      onMetadata();
    }
  }

  get #watchedTopics(): string[] {
    return [...new Set([...this.topics, ...this.#groupTopics])];
  }

  get #lacksTopic(): boolean {
    const knownNames = new Set(this.#knownTopics.map(({ name }) => name));
    return this.#watchedTopics.some((name) => !knownNames.has(name));
  }

  async #fetchMetadata(): Promise<void> {
    const requestedTopics = isNameList(this.#options.topics)
      ? this.#watchedTopics.map((name) => ({ name }))
      : null;
    const { topics } = await this.#group.kafka.sendToAnyBroker('metadata', {
      topics: requestedTopics,
      allowAutoTopicCreation: false,
    });

    for (const { name, errorCode } of topics) {
      if (!isRetriable(errorCode)) throwOnErrorCode(`topic ${name}`, 'cannot be read', errorCode);
    }

    this.#knownTopics = topics
      .filter(({ errorCode }) => errorCode === ErrorCode.NONE)
      .map(({ name, topicId, isInternal, partitions }) => ({
        name: name ?? '',
        topicId,
        isInternal,
        partitionCount: partitions.length,
      }));
  }
}
