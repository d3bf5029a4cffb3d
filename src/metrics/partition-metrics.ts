/** Metrics of each replica on this broker, and their totals. */
import type { BrokerServices } from '../api/context.ts';
import type { Log } from '../log/log.ts';
import type { Partition } from '../partition/partition.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { type MetricsExposition, formatLabels } from './exposition.ts';
import { LOG_METRICS, PARTITION_METRICS, REPLICA_METRICS } from './names.ts';
import { CLUSTER_METADATA_TOPIC } from '../wire/topic-name.ts';

/** Caches the labels of each partition, which every scrape writes ten times. */
const labelsByPartition = new WeakMap<Partition, string>();

function getPartitionLabels(partition: Partition): string {
  const cachedLabels = labelsByPartition.get(partition);
  if (cachedLabels !== undefined) return cachedLabels;

  const labels = formatLabels({ partition: partition.index, topic: partition.topic });
  labelsByPartition.set(partition, labels);
  return labels;
}

/**
 * Adds the metrics of each replica, and the totals. Yields before each partition, so that other
 * work can run: there may be tens of thousands.
 */
export function* writePartitionMetrics(
  { partitions, image, controller, fetchSessions }: BrokerServices,
  exposition: MetricsExposition,
): Generator<undefined> {
  const totals = {
    partitions: 0,
    leaders: 0,
    offline: 0,
    underReplicated: 0,
    underMinIsr: 0,
    atMinIsr: 0,
    reassigning: 0,
  };

  const metadataLogLabels = formatLabels({ partition: 0, topic: CLUSTER_METADATA_TOPIC });
  writeLogMetrics(controller.log, metadataLogLabels, exposition);

  for (const partition of partitions.listAll()) {
    yield;
    const { topic, index, unavailabilityError, isLeader } = partition;
    if (unavailabilityError === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) continue;

    totals.partitions++;
    if (unavailabilityError !== ErrorCode.NONE) {
      totals.offline++;
      continue;
    }

    const labels = getPartitionLabels(partition);
    writeLogMetrics(partition.log, labels, exposition);
    const isrFlags = writeReplicaMetrics(partition, labels, exposition);
    if (!isLeader) continue;

    totals.leaders++;
    totals.underReplicated += isrFlags.underReplicated;
    totals.underMinIsr += isrFlags.underMinIsr;
    totals.atMinIsr += isrFlags.atMinIsr;

    const { addingReplicas = [], removingReplicas = [] } = image.partition(topic, index) ?? {};
    if (addingReplicas.length + removingReplicas.length > 0) totals.reassigning++;
  }

  for (const [name, value] of Object.entries(totals)) {
    exposition.add(REPLICA_METRICS[name as keyof typeof totals], value);
  }
  exposition.add(REPLICA_METRICS.fetchSessions, fetchSessions.size);
}

function writeLogMetrics(log: Log, labels: string, exposition: MetricsExposition): void {
  exposition.add(LOG_METRICS.size, log.sizeInBytes, labels);
  exposition.add(LOG_METRICS.startOffset, log.logStartOffset, labels);
  exposition.add(LOG_METRICS.endOffset, log.logEndOffset, labels);
  exposition.add(LOG_METRICS.segments, log.segmentCount, labels);
}

/**
 * Adds the metrics about a partition's replicas and ISR, and returns its flags for the totals. Only
 * the leader has these values; other replicas report 0, as Apache Kafka's do.
 */
function writeReplicaMetrics(partition: Partition, labels: string, exposition: MetricsExposition) {
  const { isLeader, replicas, isr, effectiveMinIsr, log } = partition;
  const toLeaderFlag = (condition: boolean): number => (isLeader && condition ? 1 : 0);
  const underReplicated = toLeaderFlag(isr.length < replicas.length);
  const underMinIsr = toLeaderFlag(isr.length < effectiveMinIsr);
  const atMinIsr = toLeaderFlag(isr.length === effectiveMinIsr);

  exposition.add(PARTITION_METRICS.replicas, isLeader ? replicas.length : 0, labels);
  exposition.add(PARTITION_METRICS.inSync, isLeader ? isr.length : 0, labels);
  exposition.add(PARTITION_METRICS.underReplicated, underReplicated, labels);
  exposition.add(PARTITION_METRICS.underMinIsr, underMinIsr, labels);
  exposition.add(PARTITION_METRICS.atMinIsr, atMinIsr, labels);

  const lastStableOffsetLag = isLeader ? log.highWatermark - log.lastStableOffset : 0;
  exposition.add(PARTITION_METRICS.lastStableOffsetLag, lastStableOffsetLag, labels);

  return { underReplicated, underMinIsr, atMinIsr };
}
