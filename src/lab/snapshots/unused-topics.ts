/** Finds the topics that a reset need not create again. A profile may have thousands of partitions, and a test uses a few. */
import type { BrokerServices } from '../../api/context.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

/** The names of the partitions that this broker leads, and that have neither had a record nor have a waiting consumer. */
export function unusedPartitions({ partitions }: BrokerServices): readonly string[] {
  return Array.from(partitions.listAll())
    .filter((one) => one.failure === ErrorCode.NONE && one.isLeader && one.log.logEndOffset === 0 && !one.hasWaitingConsumer)
    .map(({ name }) => name);
}

/** `unused`: the unused partitions of all brokers. One with a later epoch may have lost records, or have other replicas. */
export function unusedTopics(names: readonly string[], unused: readonly string[], services: BrokerServices): readonly string[] {
  const { topicsByName } = services.image;
  // Only the deletion of a topic removes its share partitions.
  if (topicsByName.has(services.shareStateTopic().name)) return [];
  const all = new Set(unused);
  return names.filter((name) =>
    Array.from(topicsByName.get(name)?.partitions.values() ?? []).every(
      ({ index, partitionEpoch }) => partitionEpoch === 0 && all.has(formatPartitionName(name, index)),
    ),
  );
}
