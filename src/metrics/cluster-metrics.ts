/** Metrics of the cluster's metadata: its current state, and counters of changes. */
import type { BrokerServices } from '../api/context.ts';
import type { MetadataChange } from '../machine/metadata/metadata-change.ts';
import type { PartitionImage } from '../machine/metadata/topic-image.ts';
import type { MetricsExposition } from './exposition.ts';
import { CONTROLLER_METRICS, REPLICA_METRICS } from './names.ts';
import { NO_LEADER } from '../wire/special-values.ts';

export class ClusterChangeCounters {
  #isrShrinks = 0;
  #isrExpands = 0;
  #uncleanElections = 0;

  recordChanges(changes: readonly MetadataChange[], nodeId: number): void {
    for (const change of changes) {
      if (change.kind !== 'partitionChanged') continue;
      const { partition, previousPartition } = change;
      if (isUncleanElection(partition, previousPartition)) this.#uncleanElections++;

      // Every node sees the change. Only the leader counts it, so that the cluster's sum is right.
      if (partition.leader !== nodeId) continue;
      if (partition.isr.length < previousPartition.isr.length) this.#isrShrinks++;
      if (partition.isr.length > previousPartition.isr.length) this.#isrExpands++;
    }
  }

  write(services: BrokerServices, exposition: MetricsExposition): void {
    exposition.add(REPLICA_METRICS.isrShrinks, this.#isrShrinks);
    exposition.add(REPLICA_METRICS.isrExpands, this.#isrExpands);
    if (isController(services)) {
      exposition.add(CONTROLLER_METRICS.uncleanElections, this.#uncleanElections);
    }
  }
}

/** Whether the new leader was neither in sync nor an eligible leader replica (ELR). */
function isUncleanElection({ leader }: PartitionImage, previous: PartitionImage): boolean {
  return (
    leader !== NO_LEADER &&
    leader !== previous.leader &&
    !previous.isr.includes(leader) &&
    !previous.elr.includes(leader)
  );
}

const isController = ({ settings }: BrokerServices): boolean =>
  settings.list('process.roles').includes('controller');

/**
 * Adds the metrics of the whole cluster, if this node is a controller. Yields before each topic, so
 * that other work can run.
 */
export function* writeClusterMetrics(
  services: BrokerServices,
  exposition: MetricsExposition,
): Generator<undefined> {
  if (!isController(services)) return;

  const { image, controller } = services;
  let offlineCount = 0;
  let imbalancedCount = 0;
  for (const { partitions } of image.topicsByName.values()) {
    yield;
    for (const { leader, replicas } of partitions.values()) {
      if (leader === NO_LEADER) offlineCount++;
      if (leader !== replicas[0]) imbalancedCount++;
    }
  }

  const fencedCount = [...image.brokers.values()].filter((broker) => broker.fenced).length;
  exposition.add(CONTROLLER_METRICS.activeControllers, controller.isActive ? 1 : 0);
  exposition.add(CONTROLLER_METRICS.topics, image.topicsByName.size);
  exposition.add(CONTROLLER_METRICS.partitions, image.partitionCount);
  exposition.add(CONTROLLER_METRICS.offlinePartitions, offlineCount);
  exposition.add(CONTROLLER_METRICS.preferredReplicaImbalance, imbalancedCount);
  exposition.add(CONTROLLER_METRICS.activeBrokers, image.brokers.size - fencedCount);
  exposition.add(CONTROLLER_METRICS.fencedBrokers, fencedCount);
}
