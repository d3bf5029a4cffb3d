/** Metrics of the cluster's metadata: its current state, and counters of changes. */
import type { BrokerServices } from '../api/context.ts';
import type { MetadataChange } from '../machine/metadata/metadata-change.ts';
import type { PartitionImage } from '../machine/metadata/topic-image.ts';
import type { Exposition } from './exposition.ts';
import { CONTROLLER_METRICS, REPLICA_METRICS } from './names.ts';
import { NO_LEADER } from '../wire/special-values.ts';

export class ClusterChanges {
  #isrShrinks = 0;
  #isrExpands = 0;
  #uncleanElections = 0;

  note(changes: readonly MetadataChange[], nodeId: number): void {
    for (const change of changes) {
      if (change.kind !== 'partitionChanged') continue;
      const { partition, previous } = change;
      if (isUnclean(partition, previous)) this.#uncleanElections++;
      if (partition.leader !== nodeId) continue;
      if (partition.isr.length < previous.isr.length) this.#isrShrinks++;
      if (partition.isr.length > previous.isr.length) this.#isrExpands++;
    }
  }

  write(services: BrokerServices, to: Exposition): void {
    to.add(REPLICA_METRICS.isrShrinks, this.#isrShrinks);
    to.add(REPLICA_METRICS.isrExpands, this.#isrExpands);
    if (isController(services)) to.add(CONTROLLER_METRICS.uncleanElections, this.#uncleanElections);
  }
}

function isUnclean({ leader }: PartitionImage, previous: PartitionImage): boolean {
  return leader !== NO_LEADER && leader !== previous.leader && !previous.isr.includes(leader) && !previous.elr.includes(leader);
}

const isController = ({ settings }: BrokerServices): boolean => settings.list('process.roles').includes('controller');

/** Yields after each topic, so that other work can run. */
export function* writeCluster(services: BrokerServices, to: Exposition): Generator<undefined> {
  if (!isController(services)) return;
  const { image, controller } = services;
  let offline = 0;
  let imbalanced = 0;
  for (const { partitions } of image.topicsByName.values()) {
    yield;
    for (const { leader, replicas } of partitions.values()) {
      if (leader === NO_LEADER) offline++;
      if (leader !== replicas[0]) imbalanced++;
    }
  }
  const fenced = [...image.brokers.values()].filter((broker) => broker.fenced).length;
  to.add(CONTROLLER_METRICS.active, controller.isActive ? 1 : 0);
  to.add(CONTROLLER_METRICS.topics, image.topicsByName.size);
  to.add(CONTROLLER_METRICS.partitions, image.partitionCount);
  to.add(CONTROLLER_METRICS.offline, offline);
  to.add(CONTROLLER_METRICS.imbalanced, imbalanced);
  to.add(CONTROLLER_METRICS.activeBrokers, image.brokers.size - fenced);
  to.add(CONTROLLER_METRICS.fencedBrokers, fenced);
}
