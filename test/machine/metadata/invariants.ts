/** Checks M1 to M5 of SPEC.md between two operations. */
import type { MetadataImage } from '../../../src/machine/metadata/image.ts';
import type { MetadataChange } from '../../../src/machine/metadata/metadata-change.ts';
import type { PartitionImage } from '../../../src/machine/metadata/topic-image.ts';
import { ConfigResourceType } from '../../../src/wire/config-resource.ts';
import { NO_LEADER } from '../../../src/wire/special-values.ts';

/** One sentence per violated invariant. `changes` are those of the last operation. */
export function violations(image: MetadataImage, changes: readonly MetadataChange[]): string[] {
  const broken: string[] = [];
  if (image.topicsById.size !== image.topicsByName.size) broken.push('M1 the numbers of topic names and ids differ');
  for (const topic of image.topicsByName.values()) {
    if (image.topicsById.get(topic.id) !== topic) broken.push(`M1 ${topic.name} is not found by its id`);
    for (let index = 0; index < topic.partitions.size; index++) {
      const partition = topic.partitions.get(index);
      const found = partition === undefined ? ['M1 a gap'] : violationsOf(partition, image);
      broken.push(...found.map((what) => `${what} in ${topic.name}-${index}`));
    }
  }
  for (const { resource, configs } of image.listConfiguredResources()) {
    const isMissing = resource.type === ConfigResourceType.TOPIC && !image.topicsByName.has(resource.name);
    if (isMissing || configs.size === 0) broken.push(`M2 ${resource.name} has an entry with ${configs.size} configs`);
  }
  for (const change of changes) {
    if (change.kind !== 'partitionChanged') continue;
    const { topic, partition, previousPartition } = change;
    const name = `${topic.name}-${partition.index}`;
    const lowestLeaderEpoch = previousPartition.leaderEpoch + (partition.leader === previousPartition.leader ? 0 : 1);
    if (partition.leaderEpoch < lowestLeaderEpoch) broken.push(`M5 ${name} has leader epoch ${partition.leaderEpoch}`);
    if (partition.partitionEpoch <= previousPartition.partitionEpoch)
      broken.push(`M5 ${name} has changed within a partition epoch`);
  }
  return broken;
}

function violationsOf(partition: PartitionImage, image: MetadataImage): string[] {
  const { replicas, directories, isr, elr, leader } = partition;
  const broken: string[] = [];
  if (new Set(replicas).size !== replicas.length) broken.push(`M3 replicas ${replicas.join()}`);
  if (directories.length !== replicas.length) broken.push(`M3 ${directories.length} directories`);
  if (isr.some((id) => !replicas.includes(id) || elr.includes(id))) broken.push(`M3 ISR ${isr.join()} and ELR ${elr.join()}`);
  if (leader === NO_LEADER) return broken;
  if (!isr.includes(leader)) broken.push(`M4 leader ${leader} outside of the ISR`);
  if (image.brokers.get(leader)?.fenced !== false) broken.push(`M4 fenced or unregistered leader ${leader}`);
  return broken;
}
