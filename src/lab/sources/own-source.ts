/**
 * An `InspectionSource` for the brokers of this process. It reads their logs directly, so its reads
 * are neither hit by faults nor recorded.
 */
import type { BrokerServices } from '../../api/context.ts';
import type { Kafka } from '../../client/kafka.ts';
import type { ChangeSignal } from '../../inspect/change-signal.ts';
import type { Partition } from '../../partition/partition.ts';
import { Refusal } from '../../wire/refusal.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import type { Clock } from '../../world/clock.ts';
import type { RunningBroker } from '../broker-access.ts';
import { createInProcessClient } from '../own-broker.ts';
import {
  getReplicaStateAtReset,
  getPendingTopicReplacement,
  getResetNumber,
} from '../snapshots/replacing.ts';
import { createMultiBrokerClient } from './brokers-kafka.ts';
import { toReadablePartition } from './own-partition.ts';
import type { ReadableTopic, InspectionSource } from './source.ts';

/**
 * The pause between two reads without a reported change. Polling is needed because no event reports
 * that a broker has started again.
 */
const POLL_INTERVAL_MS = 250;

/**
 * Creates a source that reads from the brokers that `getBrokers` returns. The first of them
 * provides the metadata.
 */
export const createLocalBrokersInspectionSource = (
  getBrokers: InspectionSource['getBrokers'],
  kafka: Kafka,
  clock: Clock,
): InspectionSource => ({
  kafka,
  clock,
  getBrokers,
  pollIntervalMs: POLL_INTERVAL_MS,
  shouldRetryDuringOutage: false,
  listTopicNames: async () => [...(getBrokers()[0]?.services.image.topicsByName.keys() ?? [])],
  getTopic: async (name, indexes) => findReadableTopic(getBrokers(), name, indexes),
  readConsumerActivity: async (shareGroupId) => {
    const { readConsumerActivity } = await import('./consumer-activity.ts');
    return Promise.all(getBrokers().map((broker) => readConsumerActivity(broker, shareGroupId)));
  },
  watch: (subject, changeSignal) => {
    const signalSets = getBrokers().map(({ services }) =>
      getMetadataSignals(services).add(changeSignal),
    );

    const partitions = getBrokers().flatMap(({ services }) => {
      if ('topic' in subject) return listLeaderPartitions(services, subject.topic);
      // Watches the group's partition of __consumer_offsets, to which each change of the group or
      // its offsets appends a record.
      const { topic } = services.groups;
      if (!topic.exists) return [];
      return topic.partition(topic.partitionOf(subject.group)) ?? [];
    });
    for (const partition of partitions) partition.addWaitingFetch(changeSignal);

    return () => {
      for (const signalSet of signalSets) signalSet.delete(changeSignal);
      for (const partition of partitions) partition.removeWaitingFetch(changeSignal);
    };
  },
});

/**
 * Creates a source for a cluster whose brokers run in this process. `world` has the brokers' clock
 * and randomness. `clock` is the machine's real time.
 */
export function createLocalClusterInspectionSource(
  getRunningBrokers: InspectionSource['getBrokers'],
  world: Pick<Kafka, 'clock' | 'random'>,
  clock: Clock,
): InspectionSource {
  // Puts the broker with the newest metadata first. A broker that is cut off has old metadata, and
  // may still take itself for a leader.
  const getBrokers = () =>
    getRunningBrokers().toSorted(
      (a, b) => b.services.controller.appliedOffset - a.services.controller.appliedOffset,
    );

  const clientsByBroker = new WeakMap<RunningBroker, Kafka>();
  const getClientsByNodeId = () =>
    new Map(
      getBrokers().map((broker) => [
        broker.services.nodeId,
        clientsByBroker.getOrInsertComputed(broker, () => createInProcessClient(broker)),
      ]),
    );

  const kafka = createMultiBrokerClient(getClientsByNodeId, world);
  return {
    ...createLocalBrokersInspectionSource(getBrokers, kafka, clock),
    shouldRetryDuringOutage: true,
  };
}

export const listLeaderPartitions = (
  { image, partitions }: BrokerServices,
  topic: string,
): readonly Partition[] =>
  [...(image.topicsByName.get(topic)?.partitions.keys() ?? [])]
    .flatMap((index) => partitions.find(topic, index) ?? [])
    .filter(({ isLeader }) => isLeader);

function findReadableTopic(
  brokers: readonly RunningBroker[],
  name: string,
  indexes?: readonly number[],
): ReadableTopic | undefined {
  const brokerServices = brokers.map(({ services }) => services);
  if (brokerServices[0] === undefined) {
    throw new Refusal('unavailable', 'no broker of the cluster runs');
  }

  const { image, nodeId } = brokerServices[0];
  const topic = image.topicsByName.get(name);
  if (topic === undefined) return undefined;

  const requestedIndexes = [...new Set(indexes ?? topic.partitions.keys())].sort((a, b) => a - b);
  const partitions = requestedIndexes.flatMap((index) => {
    for (const services of brokerServices) {
      const partition = services.partitions.findById(topic.id, index);
      if (partition?.isLeader === true) return [toReadablePartition(partition)];
    }
    return [];
  });

  const partitionWithoutLocalLeader =
    indexes?.length === 1 && partitions.length === 0
      ? topic.partitions.get(indexes[0] ?? 0)
      : undefined;
  const refusal =
    partitionWithoutLocalLeader &&
    createNotLeaderError(
      formatPartitionName(name, partitionWithoutLocalLeader.index),
      partitionWithoutLocalLeader.leader,
      nodeId,
    );

  return {
    id: topic.id,
    partitionCount: topic.partitions.size,
    partitions,
    refusal,
    resetNumber: Math.max(...brokerServices.map(getResetNumber)),
    getEndOffsetAtReset: (index) => {
      const replicaStates = brokerServices.map((services) =>
        getReplicaStateAtReset(services, name, index),
      );
      return replicaStates.find(Boolean)?.endOffset;
    },
    isBeingReplaced: brokerServices.some(
      (services) => getPendingTopicReplacement(services) !== undefined,
    ),
  };
}

function createNotLeaderError(partitionName: string, leaderId: number, nodeId: number): Refusal {
  if (leaderId < 0 || leaderId === nodeId) {
    return new Refusal('conflict', `${partitionName} has no leader; check that all brokers run`);
  }

  const reason = `broker ${nodeId} does not lead ${partitionName}`;
  return new Refusal('conflict', `${reason}; send the request to broker ${leaderId}`, undefined, {
    referral: { brokerId: leaderId, reason },
  });
}

/**
 * The signals to wake at each metadata change of a controller. They share one listener, because a
 * controller's listeners cannot be removed.
 */
const metadataSignals = new WeakMap<BrokerServices['controller'], Set<ChangeSignal>>();

const getMetadataSignals = ({ controller }: BrokerServices): Set<ChangeSignal> =>
  metadataSignals.getOrInsertComputed(controller, () => {
    const signalSet = new Set<ChangeSignal>();
    controller.onChange(() => signalSet.forEach((changeSignal) => changeSignal.wake()));
    return signalSet;
  });
