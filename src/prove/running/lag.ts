/** How much of the input the application has not committed. */
import { listGroups, fetchGroupOffsets } from '../../admin/groups.ts';
import type { Kafka } from '../../client/kafka.ts';
import { fetchTopics } from '../../client/metadata.ts';
import { listOffsetsAtTimestamp, toPartitionKey } from '../../client/partition-offsets.ts';
import { LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';

export interface GroupSubscription {
  readonly groupId: string;
  readonly topic: string;
}

export interface ConsumerLag {
  /**
   * The records of the input topics after the committed offsets, by `topic-partition`. Empty if no
   * group has committed any.
   */
  readonly lagByPartition: ReadonlyMap<string, number>;
  /** Whether a group is between two generations, so that its members wait. */
  readonly isRebalancing: boolean;
  readonly groupIds: readonly string[];
  /** The groups that have committed offsets of an input topic. */
  readonly committedSubscriptions: readonly GroupSubscription[];
}

/** The partitions of these topics, and their end offsets by `topic-partition`. */
export async function fetchEndOffsets(
  topics: Awaited<ReturnType<typeof fetchTopics>>,
  kafka: Kafka,
) {
  const partitions = topics.flatMap(({ name, partitions: topicPartitions }) =>
    topicPartitions.map(({ partitionIndex }) => ({ topic: name, partition: partitionIndex })),
  );
  return {
    partitions,
    endOffsets: await listOffsetsAtTimestamp(kafka, partitions, LATEST_TIMESTAMP),
  };
}

/**
 * Measures the lag in `topics`. A partition without a committed offset counts with all its records
 * if the group has committed another partition of the topic.
 */
export async function measureLag(topics: readonly string[], kafka: Kafka): Promise<ConsumerLag> {
  const groups = await listGroups(kafka);
  const topicMetadata = topics.length === 0 ? [] : await fetchTopics(kafka, topics);
  const { partitions, endOffsets } = await fetchEndOffsets(topicMetadata, kafka);

  const lagByPartition = new Map<string, number>();
  const subscriptions: GroupSubscription[] = [];
  for (const group of groups) {
    const commits = await fetchGroupOffsets(group, kafka);
    const consumedTopics = new Set(commits.map(({ topic }) => topic));
    if (group.type !== 'share') {
      const committedTopics = topics.filter((topic) => consumedTopics.has(topic));
      subscriptions.push(...committedTopics.map((topic) => ({ groupId: group.groupId, topic })));
    }

    const commitByPartition = new Map(commits.map((commit) => [toPartitionKey(commit), commit]));
    for (const partition of partitions.filter(({ topic }) => consumedTopics.has(topic))) {
      const partitionName = toPartitionKey(partition);
      const { committedOffset = 0, lag: reportedLag } = commitByPartition.get(partitionName) ?? {};
      const endOffset = endOffsets.get(partitionName) ?? 0;

      // For a share group, takes the lag that it reports, because it may have processed records
      // beyond its start offset.
      const lag = reportedLag ?? Math.max(0, endOffset - committedOffset);
      lagByPartition.set(partitionName, Math.max(lag, lagByPartition.get(partitionName) ?? 0));
    }
  }

  const isRebalancing = groups.some(({ state }) => /rebalanc|assigning|reconciling/i.test(state));
  return {
    lagByPartition,
    isRebalancing,
    groupIds: groups.map(({ groupId }) => groupId),
    committedSubscriptions: subscriptions,
  };
}

export const sumLag = ({ lagByPartition }: Pick<ConsumerLag, 'lagByPartition'>): number =>
  [...lagByPartition.values()].reduce((sum, lag) => sum + lag, 0);

/** Names the partitions with a lag: `3 of orders-0, 1 of orders-2`. */
export const formatLaggingPartitions = (
  lagByPartition: ConsumerLag['lagByPartition'] | undefined,
): string =>
  [...(lagByPartition ?? [])]
    .filter(([, lag]) => lag > 0)
    .map(([partitionName, lag]) => `${lag} of ${partitionName}`)
    .join(', ');
