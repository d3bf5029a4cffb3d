/** Metrics of each replica on this broker, and their totals. */
import type { BrokerServices } from '../api/context.ts';
import type { Log } from '../log/log.ts';
import type { Partition } from '../partition/partition.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { type Exposition, labelsOf } from './exposition.ts';
import { LOG_METRICS, PARTITION_METRICS, REPLICA_METRICS } from './names.ts';
import { CLUSTER_METADATA_TOPIC } from '../wire/topic-name.ts';

/** Caches the labels of each partition, which every scrape writes ten times. */
const labelsByPartition = new WeakMap<Partition, string>();

function labelsFor(partition: Partition): string {
  const known = labelsByPartition.get(partition);
  if (known !== undefined) return known;
  const labels = labelsOf({ partition: partition.index, topic: partition.topic });
  labelsByPartition.set(partition, labels);
  return labels;
}

/** Yields after each partition, so that other work can run: there may be tens of thousands. */
export function* writePartitions(
  { partitions, image, controller, fetchSessions }: BrokerServices,
  to: Exposition,
): Generator<undefined> {
  const all = { partitions: 0, leaders: 0, offline: 0, underReplicated: 0, underMinIsr: 0, atMinIsr: 0, reassigning: 0 };
  writeLog(controller.log, labelsOf({ partition: 0, topic: CLUSTER_METADATA_TOPIC }), to);
  for (const partition of partitions.listAll()) {
    yield;
    const { topic, index, failure, isLeader } = partition;
    if (failure === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) continue;
    all.partitions++;
    if (failure !== ErrorCode.NONE) {
      all.offline++;
      continue;
    }
    const labels = labelsFor(partition);
    writeLog(partition.log, labels, to);
    const isr = writeReplicas(partition, labels, to);
    if (!isLeader) continue;
    all.leaders++;
    all.underReplicated += isr.underReplicated;
    all.underMinIsr += isr.underMinIsr;
    all.atMinIsr += isr.atMinIsr;
    const { addingReplicas = [], removingReplicas = [] } = image.partition(topic, index) ?? {};
    if (addingReplicas.length + removingReplicas.length > 0) all.reassigning++;
  }
  for (const [name, value] of Object.entries(all)) to.add(REPLICA_METRICS[name as keyof typeof all], value);
  to.add(REPLICA_METRICS.fetchSessions, fetchSessions.size);
}

function writeLog(log: Log, labels: string, to: Exposition): void {
  to.add(LOG_METRICS.size, log.sizeInBytes, labels);
  to.add(LOG_METRICS.startOffset, log.logStartOffset, labels);
  to.add(LOG_METRICS.endOffset, log.logEndOffset, labels);
  to.add(LOG_METRICS.segments, log.segmentCount, labels);
}

/** Only leaders have these values. Other replicas report 0, as in Apache Kafka. */
function writeReplicas(partition: Partition, labels: string, to: Exposition) {
  const { isLeader, replicas, isr, effectiveMinIsr, log } = partition;
  const count = (is: boolean): number => (isLeader && is ? 1 : 0);
  const underReplicated = count(isr.length < replicas.length);
  const underMinIsr = count(isr.length < effectiveMinIsr);
  const atMinIsr = count(isr.length === effectiveMinIsr);
  to.add(PARTITION_METRICS.replicas, isLeader ? replicas.length : 0, labels);
  to.add(PARTITION_METRICS.inSync, isLeader ? isr.length : 0, labels);
  to.add(PARTITION_METRICS.underReplicated, underReplicated, labels);
  to.add(PARTITION_METRICS.underMinIsr, underMinIsr, labels);
  to.add(PARTITION_METRICS.atMinIsr, atMinIsr, labels);
  to.add(PARTITION_METRICS.unstable, isLeader ? log.highWatermark - log.lastStableOffset : 0, labels);
  return { underReplicated, underMinIsr, atMinIsr };
}
