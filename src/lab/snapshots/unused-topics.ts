/**
 * Finds the topics that a reset or a restore need not create again. A profile may have thousands of
 * partitions, and a test uses a few.
 */
import type { BrokerServices } from '../../api/context.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

/**
 * The names of the partitions that this broker leads, and that have neither had a record nor have a
 * waiting consumer.
 */
export function findUnusedPartitions({ partitions }: BrokerServices): readonly string[] {
  return Array.from(partitions.listAll())
    .filter(
      (partition) =>
        partition.unavailabilityError === ErrorCode.NONE &&
        partition.isLeader &&
        partition.log.logEndOffset === 0 &&
        !partition.hasWaitingConsumer,
    )
    .map(({ name }) => name);
}

/**
 * `unusedPartitionNames`: the unused partitions of all brokers. One with a later epoch may have
 * lost records, or have other replicas.
 */
export function findUnusedTopics(
  topicNames: readonly string[],
  unusedPartitionNames: readonly string[],
  services: BrokerServices,
): readonly string[] {
  const { topicsByName } = services.image;
  // Only the deletion of a topic removes its share partitions.
  if (topicsByName.has(services.getShareStateTopic().name)) return [];

  const unusedPartitionSet = new Set(unusedPartitionNames);
  return topicNames.filter((name) =>
    Array.from(topicsByName.get(name)?.partitions.values() ?? []).every(
      ({ index, partitionEpoch }) =>
        partitionEpoch === 0 && unusedPartitionSet.has(formatPartitionName(name, index)),
    ),
  );
}

/** Whether the topic has the same id, configs and replicas in both images. */
export function isSameTopic(
  name: string,
  image: MetadataImage,
  otherImage: MetadataImage,
): boolean {
  return computeTopicFingerprint(name, image) === computeTopicFingerprint(name, otherImage);
}

function computeTopicFingerprint(name: string, image: MetadataImage): string {
  const topic = image.topicsByName.get(name);
  const assignments = Array.from(topic?.partitions.values() ?? [], ({ replicas }) => replicas);
  return JSON.stringify([
    topic?.id,
    assignments,
    ...image.configsOf(ConfigResourceType.TOPIC, name),
  ]);
}
