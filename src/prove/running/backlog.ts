/**
 * What the broker sees of the work that a service has left, also in topics that the service writes
 * and reads itself.
 */
import { describeGroups, type GroupDescription } from '../../admin/group-kinds.ts';
import { listGroups } from '../../admin/groups.ts';
import { findPartitionsWithOpenTransaction } from '../../admin/transactions.ts';
import type { Broker } from '../../library/broker.ts';
import type { Kafka } from '../../client/kafka.ts';
import { fetchTopics } from '../../client/metadata.ts';
import { toPartitionKey, type TopicPartition } from '../../client/partition-offsets.ts';
import { fetchEndOffsets, type ConsumerLag, measureLag, type GroupSubscription } from './lag.ts';

export interface Backlog extends ConsumerLag {
  /** Whether a group has committed offsets of the input. */
  readonly hasCommittedInput: boolean;
  /** Whether records are left in topics other than the input, such as retry topics. */
  readonly hasLagInNonInputTopics: boolean;
  /**
   * The pairs of a group and an assigned topic that has records, but for which the group has not
   * committed any offset.
   */
  readonly uncommittedSubscriptions: readonly GroupSubscription[];
  readonly memberCount: number;
  readonly hasOpenTransaction: boolean;
}

export async function measureBacklog(
  inputTopics: readonly string[],
  broker: Broker,
  kafka: Kafka,
  hasAbortedInput: boolean,
): Promise<Backlog> {
  const topics = (await fetchTopics(kafka)).filter(({ isInternal }) => !isInternal);
  const topicNames = topics.map(({ name }) => name);
  const lag = await measureLag(topicNames, kafka);
  const { partitions, endOffsets } = await fetchEndOffsets(topics, kafka);

  const lagByPartition = new Map(lag.lagByPartition);
  const getLag = (partition: TopicPartition): number =>
    lagByPartition.get(toPartitionKey(partition)) ?? 0;
  const getEndOffset = (partition: TopicPartition): number =>
    endOffsets.get(toPartitionKey(partition)) ?? 0;
  const isInput = ({ topic }: TopicPartition): boolean => inputTopics.includes(topic);

  // The markers of transactions have offsets, too, but many clients never commit past them. A lag
  // in offsets would never reach 0, so the records are counted instead.
  const countedPartitions = partitions.filter(
    (partition) => (hasAbortedInput || !isInput(partition)) && getLag(partition) > 0,
  );
  for (const topicPartition of countedPartitions) {
    const { topic, partition } = topicPartition;
    const startOffset = Math.max(0, getEndOffset(topicPartition) - getLag(topicPartition));
    const remainingRecords = await broker.messages(topic, { partition, from: startOffset });
    lagByPartition.set(toPartitionKey(topicPartition), remainingRecords.length);
  }

  const groups = await describeGroups(await listGroups(kafka), kafka, kafka.sendToAnyBroker);
  const hasRecords = ({ topic }: GroupSubscription): boolean =>
    partitions.some((partition) => partition.topic === topic && getEndOffset(partition) > 0);
  const uncommittedSubscriptions = listAssignedSubscriptions(groups).filter(
    (subscription) =>
      hasRecords(subscription) && !includesSubscription(lag.committedSubscriptions, subscription),
  );

  const hasCommittedInput = partitions.some(
    (partition) => isInput(partition) && lagByPartition.has(toPartitionKey(partition)),
  );
  const blockedPartitions = await findPartitionsWithOpenTransaction(partitions, kafka);

  return {
    ...lag,
    lagByPartition,
    hasCommittedInput,
    hasLagInNonInputTopics: countedPartitions.some(
      (partition) => !isInput(partition) && getLag(partition) > 0,
    ),
    uncommittedSubscriptions,
    memberCount: groups.reduce((sum, { members }) => sum + members.length, 0),
    hasOpenTransaction: blockedPartitions.length > 0,
  };
}

/**
 * Lists each pair of a group and a topic that is assigned to its members. Leaves out share groups,
 * which commit no offsets.
 */
function listAssignedSubscriptions(groups: readonly GroupDescription[]): GroupSubscription[] {
  return groups
    .filter(({ type }) => type !== 'share')
    .flatMap(({ groupId, members }) =>
      members.flatMap(({ assignment }) => assignment.map(({ topic }) => ({ groupId, topic }))),
    );
}

export const includesSubscription = (
  subscriptions: readonly GroupSubscription[],
  { groupId, topic }: GroupSubscription,
): boolean =>
  subscriptions.some(
    (subscription) => subscription.groupId === groupId && subscription.topic === topic,
  );
