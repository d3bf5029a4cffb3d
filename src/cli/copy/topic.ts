/** Checks the target and its topics, before anything is written. */
import { formatCountWithNoun } from '../../basics/plural.ts';
import type { Kafka } from '../../client/kafka.ts';
import { listOffsetsAtTimestamp, toPartitionKey } from '../../client/partition-offsets.ts';
import { formatHostAndPort } from '../../basics/host-and-port.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import { Failure } from '../client/failure.ts';
import type { CopyRange } from './ranges.ts';

export interface SourceAndTargetClusters {
  readonly source: Kafka;
  readonly target: Kafka;
}

/** Throws a Failure if both are the same cluster. */
export async function requireDistinctClusters({
  source,
  target,
}: SourceAndTargetClusters): Promise<void> {
  const [sourceIdentity, targetIdentity] = await Promise.all([
    fetchClusterIdentity(source),
    fetchClusterIdentity(target),
  ]);

  const isSameCluster =
    sourceIdentity.clusterId !== null &&
    sourceIdentity.clusterId === targetIdentity.clusterId &&
    sourceIdentity.brokers === targetIdentity.brokers;
  if (isSameCluster) {
    throw new Failure(
      `The source and the target are the same cluster, ${targetIdentity.brokers}; name the target with --bootstrap-server HOST:PORT`,
    );
  }
}

/**
 * Returns the brokers' addresses as well as the id, because different clusters that were started
 * from the same snapshot have the same id.
 */
async function fetchClusterIdentity(kafka: Kafka) {
  const { clusterId, brokers } = await kafka.sendToAnyBroker('metadata', {
    topics: [],
    allowAutoTopicCreation: false,
  });
  const addresses = brokers.map(formatHostAndPort).sort();
  return { clusterId, brokers: addresses.join(',') };
}

/** Records to copy, and the state of their topic in the target. */
export interface TopicCopyPlan extends CopyRange {
  /** The number of partitions in the target; 0 if it lacks the topic. */
  readonly partitionCount: number;
  /** Whether the target has the topic, with records. */
  readonly hasRecords: boolean;
}

/**
 * Returns how many partitions the target topic will have. It is grown to the source's count only if
 * it has no records.
 */
export const countPartitionsAfterCopy = ({
  topic,
  partitionCount,
  hasRecords,
}: TopicCopyPlan): number =>
  hasRecords ? partitionCount : Math.max(partitionCount, topic.partitions.length);

/**
 * Inspects the topics in the target, without changing them. Throws a Failure if the records cannot
 * be copied to one.
 */
export async function planTopicCopies(
  ranges: readonly CopyRange[],
  target: Kafka,
  isAppending: boolean,
): Promise<readonly TopicCopyPlan[]> {
  const { topics } = await target.sendToAnyBroker('metadata', {
    topics: ranges.map(({ topic: { name } }) => ({ name })),
    allowAutoTopicCreation: false,
  });
  const partitionCountByTopic = new Map(
    topics.map(({ name, partitions }) => [name, partitions.length]),
  );
  const topicsWithRecords = await listTopicsWithRecords(
    topics.flatMap(({ name, partitions }) =>
      partitions.map(({ partitionIndex }) => ({ topic: name ?? '', partition: partitionIndex })),
    ),
    target,
  );

  const plans = ranges.map((range) => ({
    ...range,
    partitionCount: partitionCountByTopic.get(range.topic.name) ?? 0,
    hasRecords: topicsWithRecords.has(range.topic.name),
  }));
  for (const plan of plans) requireUsableTopic(plan, isAppending);
  return plans;
}

function requireUsableTopic(plan: TopicCopyPlan, isAppending: boolean): void {
  const { topic, startOffsets, partitionCount, hasRecords } = plan;
  const { name } = topic;
  if (hasRecords && !isAppending) {
    throw new Failure(
      `Topic ${name} has records in the target already; delete the topic in the target, or add --append to write the copies after them`,
    );
  }

  // Do not add partitions to a topic with records, because its existing keys would then hash to
  // other partitions.
  if (hasRecords && Math.max(...startOffsets.keys()) >= partitionCount) {
    const targetPartitionsText = formatCountWithNoun(partitionCount, 'partition');
    const sourcePartitionsText = formatCountWithNoun(topic.partitions.length, 'partition');
    throw new Failure(
      `Topic ${name} has records and ${targetPartitionsText} in the target, but ${sourcePartitionsText} in the source; add partitions, or delete the topic in the target`,
    );
  }
}

async function listTopicsWithRecords(
  partitions: readonly { readonly topic: string; readonly partition: number }[],
  target: Kafka,
): Promise<ReadonlySet<string>> {
  const [startOffsets, endOffsets] = await Promise.all([
    listOffsetsAtTimestamp(target, partitions, EARLIEST_TIMESTAMP),
    listOffsetsAtTimestamp(target, partitions, LATEST_TIMESTAMP),
  ]);

  const hasRecords = (key: string): boolean => startOffsets.get(key) !== endOffsets.get(key);
  return new Set(
    partitions
      .filter((partition) => hasRecords(toPartitionKey(partition)))
      .map(({ topic }) => topic),
  );
}
