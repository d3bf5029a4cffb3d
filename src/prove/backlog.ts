/**
 * What the broker sees of the work that a service has left, also in topics that the service writes
 * and reads itself.
 */
import { describeGroups } from '../admin/group-kinds.ts';
import { listGroups } from '../admin/groups.ts';
import { findBlockedPartitions } from '../admin/transactions.ts';
import type { Broker } from '../library/broker.ts';
import type { Kafka } from '../client/kafka.ts';
import { fetchTopics } from '../client/metadata.ts';
import { toPartitionKey } from '../client/partition-offsets.ts';
import { fetchEndOffsets, type ConsumerLag, measureLag, type GroupSubscription } from './lag.ts';

export interface Backlog extends ConsumerLag {
  /** Whether a group has committed offsets of the input. */
  readonly hasCommittedInput: boolean;
  /** Whether records are left in topics other than the input, such as retry topics. */
  readonly hasRecordsInOtherTopics: boolean;
  /**
   * Groups whose members have a topic with records, for which they have not committed any offset.
   */
  readonly uncommittedSubscriptions: readonly GroupSubscription[];
  readonly memberCount: number;
  readonly hasOpenTransaction: boolean;
}

export async function measureBacklog(
  inputTopics: readonly string[],
  broker: Broker,
  kafka: Kafka,
): Promise<Backlog> {
  const topics = (await fetchTopics(kafka)).filter(({ isInternal }) => !isInternal);
  const names = topics.map(({ name }) => name);
  const lag = await measureLag(names, kafka);
  const { partitions, ends: endOffsets } = await fetchEndOffsets(topics, kafka);
  const getEndOffset = (partition: (typeof partitions)[number]): number =>
    endOffsets.get(toPartitionKey(partition)) ?? 0;
  const lagByPartition = new Map(lag.lagByPartition);
  const laggingOtherPartitions = partitions.filter(
    (partition) =>
      !inputTopics.includes(partition.topic) &&
      (lagByPartition.get(toPartitionKey(partition)) ?? 0) > 0,
  );
  for (const partition of laggingOtherPartitions) {
    // The markers of transactions have offsets, too, but many clients never commit past them.
    const startOffset = Math.max(
      0,
      getEndOffset(partition) - (lagByPartition.get(toPartitionKey(partition)) ?? 0),
    );
    lagByPartition.set(
      toPartitionKey(partition),
      (
        await broker.messages(partition.topic, {
          partition: partition.partition,
          from: startOffset,
        })
      ).length,
    );
  }
  const groups = await describeGroups(await listGroups(kafka), kafka, kafka.sendToAnyBroker);
  const assignedSubscriptions = groups
    .filter(({ type }) => type !== 'share')
    .flatMap(({ groupId, members }) =>
      members.flatMap(({ assignment }) => assignment.map(({ topic }) => ({ groupId, topic }))),
    );
  const hasRecords = ({ topic }: GroupSubscription): boolean =>
    partitions.some((partition) => partition.topic === topic && getEndOffset(partition) > 0);
  return {
    ...lag,
    lagByPartition,
    hasCommittedInput: partitions.some(
      (partition) =>
        inputTopics.includes(partition.topic) && lagByPartition.has(toPartitionKey(partition)),
    ),
    hasRecordsInOtherTopics: laggingOtherPartitions.some(
      (partition) => lagByPartition.get(toPartitionKey(partition)) !== 0,
    ),
    uncommittedSubscriptions: assignedSubscriptions.filter(
      (subscription) =>
        hasRecords(subscription) && !includesSubscription(lag.subscriptions, subscription),
    ),
    memberCount: groups.reduce((sum, { members }) => sum + members.length, 0),
    hasOpenTransaction: (await findBlockedPartitions(partitions, kafka)).length > 0,
  };
}

export const includesSubscription = (
  subscriptions: readonly GroupSubscription[],
  { groupId, topic }: GroupSubscription,
): boolean =>
  subscriptions.some(
    (subscription) => subscription.groupId === groupId && subscription.topic === topic,
  );
