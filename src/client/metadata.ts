/** Reads topics and partitions from the cluster's metadata. */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { MetadataResponseMetadataResponseTopic } from '../wire/generated/metadata.ts';
import { Refusal } from '../wire/refusal.ts';
import type { Kafka } from './kafka.ts';
import { createNotFoundError, throwOnErrorCode } from './protocol-errors.ts';

/** The default of `metadata.max.age.ms`. */
export const METADATA_MAX_AGE_MS = 300_000;
/**
 * The minimum for `metadata.max.age.ms`. A lower value would keep a consumer busy with Metadata
 * requests.
 */
export const MIN_METADATA_AGE_MS = 100;
/**
 * How often a consumer looks for new partitions, unless `metadata.max.age.ms` is set. It is much
 * shorter than Java's default, because a user is waiting to see the records.
 */
export const PARTITION_DISCOVERY_INTERVAL_MS = 5000;

export type Topic = MetadataResponseMetadataResponseTopic & { readonly name: string };

const createMissingTopicError = (name: string) =>
  createNotFoundError(`topic ${name}`, 'topics', ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);

export const createMissingPartitionError = (
  topic: string,
  partition: number,
  partitionCount: number,
): Refusal =>
  new Refusal(
    'missing',
    `topic ${topic} has no partition ${partition}; it has ${partitionCount}, from 0 on`,
    {
      subject: `partition ${partition} of topic ${topic}`,
      errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    },
  );

/**
 * Returns topics sorted by name, with their partitions in order. If `names` is undefined, returns
 * all topics. Throws a Refusal if a topic does not exist.
 */
export async function fetchTopics(kafka: Kafka, names?: readonly string[]): Promise<Topic[]> {
  const requestedTopics = names?.map((name) => ({ name })) ?? null;
  const { topics } = await kafka.sendToAnyBroker('metadata', {
    topics: requestedTopics,
    allowAutoTopicCreation: false,
  });

  return topics
    .map((topic) => {
      const name = topic.name ?? '';
      if (topic.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
        throw createMissingTopicError(name);
      }
      if (topic.errorCode !== ErrorCode.LEADER_NOT_AVAILABLE) {
        throwOnErrorCode(`topic ${name}`, 'cannot be described', topic.errorCode);
      }

      return {
        ...topic,
        name,
        partitions: topic.partitions.toSorted((a, b) => a.partitionIndex - b.partitionIndex),
      };
    })
    .toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

export async function fetchTopic(kafka: Kafka, name: string): Promise<Topic> {
  const [topic] = await fetchTopics(kafka, [name]);
  if (topic === undefined) throw createMissingTopicError(name);
  return topic;
}
