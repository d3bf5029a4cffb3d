/**
 * Finds the topics that a reset or a restore can keep because no client has used them. That saves
 * time: a profile (`--like FILE`) may have thousands of partitions, and a test uses a few.
 */
import type { BrokerServices } from '../../api/context.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

/**
 * The names of the partitions that this broker leads, and that have neither had a record nor have a
 * waiting consumer. `TOPIC_ID/*` stands for all partitions of a topic.
 */
export function findUnusedPartitions({ partitions }: BrokerServices): readonly string[] {
  const partitionNames = Array.from(partitions.listCreated())
    .filter(
      (partition) =>
        partition.unavailabilityError === ErrorCode.NONE &&
        partition.isLeader &&
        partition.log.logEndOffset === 0 &&
        !partition.hasWaitingConsumer,
    )
    .map(({ name }) => name);
  return partitionNames.concat(
    partitions.listDeferredTopics().map(({ topic }) => formatWholeTopic(topic.id)),
  );
}

const formatWholeTopic = (topicId: string): string => `${topicId}/*`;

/**
 * Returns those of `topicNames` whose partitions are all in `unusedPartitionNames`, which come from
 * all brokers. A partition with a partition epoch above 0 counts as used, because it may have lost
 * records, or have other replicas.
 */
export function findUnusedTopics(
  topicNames: readonly string[],
  unusedPartitionNames: readonly string[],
  services: BrokerServices,
): readonly string[] {
  const { topicsByName } = services.image;
  // Keeps no topic once share groups were used, because only the deletion of a topic removes its
  // share partitions.
  if (topicsByName.has(services.getShareStateTopic().name)) return [];

  const unusedPartitionSet = new Set(unusedPartitionNames);
  return topicNames.filter((name) => {
    const topic = topicsByName.get(name);
    if (topic === undefined || unusedPartitionSet.has(formatWholeTopic(topic.id))) return true;

    return [...topic.partitions.values()].every(
      ({ index, partitionEpoch }) =>
        partitionEpoch === 0 && unusedPartitionSet.has(formatPartitionName(name, index)),
    );
  });
}

/** Whether the topic has the same id, configs and replicas in both images. */
export function isSameTopic(
  name: string,
  image: MetadataImage,
  otherImage: MetadataImage,
): boolean {
  const topic = image.topicsByName.get(name);
  const otherTopic = otherImage.topicsByName.get(name);
  if (topic === undefined || topic.id !== otherTopic?.id) return false;
  if (topic.partitions.size !== otherTopic.partitions.size) return false;

  for (const { index, replicas } of topic.partitions.values()) {
    const otherReplicas = otherTopic.partitions.get(index)?.replicas;
    if (replicas !== otherReplicas && replicas.join() !== otherReplicas?.join()) return false;
  }

  const configs = image.configsOf(ConfigResourceType.TOPIC, name);
  const otherConfigs = otherImage.configsOf(ConfigResourceType.TOPIC, name);
  return (
    configs.size === otherConfigs.size &&
    [...configs].every(([config, value]) => otherConfigs.get(config) === value)
  );
}
