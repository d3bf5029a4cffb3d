/**
 * Warns of unclean elections, and of partitions that wait for one. The active controller logs both, and so does the broker that
 * is concerned, because the controller may be Apache Kafka's.
 */
import { groupBy } from '../../basics/grouped-by.ts';
import { formatTruncatedList } from '../../basics/shortened.ts';
import type { Metadata } from '../../host/metadata/controller.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import {
  hasOnlineDirectory,
  hasLostAllDirectories,
  isLostReplica,
  isReportedLost,
} from '../../machine/metadata/lost-replicas.ts';
import type { MetadataChange } from '../../machine/metadata/metadata-change.ts';
import type { PartitionImage } from '../../machine/metadata/topic-image.ts';
import { diagnoseLostReplicas, MAX_LISTED_PARTITIONS } from '../../wire/lost-replicas.ts';
import type { Logger } from '../../server/logger.ts';
import { NO_LEADER } from '../../wire/special-values.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

/** Whether this node logs what concerns the broker. */
type IsReported = (brokerId: number) => boolean;

export function logElections(metadata: Pick<Metadata, 'image' | 'onChange'>, log: Logger, isReported: IsReported): void {
  let said: readonly string[] = [];
  metadata.onChange((changes) => {
    for (const line of emptyStarts(metadata.image, changes, isReported)) log.warn(line);
    for (const line of uncleanElections(changes, isReported)) log.warn(line);
    if (!changes.some(mayBeginWait)) return;
    const lines = waitingPartitions(metadata.image, isReported);
    const before = new Set(said);
    for (const line of lines) if (!before.has(line)) log.warn(line);
    said = lines;
  });
}

const mayBeginWait = (change: MetadataChange): boolean =>
  change.kind === 'brokerChanged' || (change.kind === 'partitionChanged' && change.partition.leader === NO_LEADER);

function emptyStarts(image: MetadataImage, changes: readonly MetadataChange[], isReported: IsReported): readonly string[] {
  const started = changes.flatMap((change) => {
    if (change.kind !== 'partitionChanged' || !hasLostAllDirectories(image, change.previous)) return [];
    const { topic, partition } = change;
    const [brokerId, ...others] = partition.replicas.filter((id) => !isReportedLost(partition, id));
    if (brokerId === undefined || others.length > 0 || !isReported(brokerId)) return [];
    return hasOnlineDirectory(image, partition, brokerId) ? [{ topic: topic.name, index: partition.index }] : [];
  });
  return [...groupBy(started, ({ topic }) => topic).values()].map((some) => {
    const names = some.map(({ topic, index }) => formatPartitionName(topic, index));
    return `no replica has kept the log directory of ${formatTruncatedList(names, MAX_LISTED_PARTITIONS)}: each starts empty, unless its leader has a copy of the log`;
  });
}

/** The only replica of a partition is left out: it is elected in this way after each crash, and replaces no other. */
function uncleanElections(changes: readonly MetadataChange[], isReported: IsReported): readonly string[] {
  const elected = changes.flatMap((change) => {
    if (change.kind !== 'partitionChanged') return [];
    const { topic, partition, previous } = change;
    const { leader, replicas, recovering, index } = partition;
    const wasEligible = leader === NO_LEADER || previous.isr.includes(leader) || previous.elr.includes(leader);
    if (!recovering || wasEligible || replicas.length < 2 || !isReported(leader)) return [];
    return [
      {
        leader,
        topic: topic.name,
        name: formatPartitionName(topic.name, index),
        wasLast: previous.lastKnownElr.includes(leader),
      },
    ];
  });
  return [...groupBy(elected, ({ leader, topic, wasLast }) => `${leader} ${topic} ${wasLast}`).values()].map((some) => {
    const effect = some[0]?.wasLast
      ? 'it was the last leader, so records are lost only if its own disk has lost them'
      : 'it was not in sync, and the other replicas drop the records that it lacks';
    return `broker ${some[0]?.leader} leads ${some.map(({ name }) => name).join(', ')} after an unclean election: ${effect}`;
  });
}

function waitingPartitions(image: MetadataImage, isReported: IsReported): readonly string[] {
  const running = [...image.brokers.values()].filter(({ fenced }) => !fenced);
  const runs = (brokerId: number): boolean => running.some(({ id }) => id === brokerId);
  const brokers = running.flatMap(({ id, endpoints: [first] }) => (first === undefined ? [] : [{ ...first, nodeId: id }]));
  const waits = (partition: PartitionImage): boolean => {
    const { leader, replicas, isr, elr, lastKnownElr } = partition;
    if (leader !== NO_LEADER || !replicas.some((id) => isReported(id) && isLostReplica(image, partition, id))) return false;
    if (hasLostAllDirectories(image, partition)) return false;
    const candidates = isr.length > 0 ? isr : [...elr, ...lastKnownElr];
    return !candidates.some((id) => hasOnlineDirectory(image, partition, id));
  };
  return [...image.topicsByName.values()].flatMap(({ name, partitions }) => {
    const waiting = [...partitions.values()].filter(waits).map((partition) => ({
      partitionIndex: partition.index,
      leaderId: NO_LEADER,
      offlineReplicas: partition.replicas.filter((id) => !runs(id) || !hasOnlineDirectory(image, partition, id)),
    }));
    const lost = diagnoseLostReplicas(
      name,
      waiting,
      brokers,
      `First run \`blumfeld topic describe ${name}\`, which compares the replicas`,
    );
    return lost === undefined ? [] : [`no leader can be elected. ${lost.reason}. ${lost.remedy}`];
  });
}
