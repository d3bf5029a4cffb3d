/** The brokers of this process as a source. Their logs are read directly, so faults and recordings do not see it. */
import type { BrokerServices } from '../../api/context.ts';
import { getOrAdd } from '../../basics/map-entries.ts';
import type { Kafka } from '../../client/kafka.ts';
import type { ChangeSignal } from '../../inspect/change-signal.ts';
import type { Partition } from '../../partition/partition.ts';
import { Refusal } from '../../wire/refusal.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import type { Clock } from '../../world/clock.ts';
import type { RunningBroker } from '../broker-access.ts';
import { kafkaOf } from '../own-broker.ts';
import { replicaAtReset, replacementIn, resetNumberOf } from '../snapshots/replacing.ts';
import { kafkaOfBrokers } from './brokers-kafka.ts';
import { readable } from './own-partition.ts';
import type { ReadableTopic, Source } from './source.ts';

/** No event reports that a broker has started again. */
const POLL_MS = 250;

/** The first of `brokers` provides the metadata. */
export const sourceOfBrokers = (brokers: Source['brokers'], kafka: Kafka, clock: Clock): Source => ({
  kafka,
  clock,
  brokers,
  pollMs: POLL_MS,
  outlastsOutage: false,
  topicNames: async () => [...(brokers()[0]?.services.image.topicsByName.keys() ?? [])],
  topic: async (name, indexes) => topicIn(brokers(), name, indexes),
  watch: (subject, changes) => {
    const signals = brokers().map(({ services }) => signalsOf(services).add(changes));
    const partitions = brokers().flatMap(({ services }) => {
      if ('topic' in subject) return ledPartitions(services, subject.topic);
      // Each change of a group or its offsets appends a record to __consumer_offsets.
      const { topic } = services.groups;
      return topic.exists ? (topic.partition(topic.partitionOf(subject.group)) ?? []) : [];
    });
    for (const partition of partitions) partition.addWaitingFetch(changes);
    return () => {
      for (const all of signals) all.delete(changes);
      for (const partition of partitions) partition.removeWaitingFetch(changes);
    };
  },
});

/** `world` is that of the brokers, and `clock` is the machine's. */
export function sourceOfCluster(running: Source['brokers'], world: Pick<Kafka, 'clock' | 'random'>, clock: Clock): Source {
  // A broker that is cut off has old metadata, and may still take itself for a leader.
  const brokers = () => running().toSorted((a, b) => b.services.controller.appliedOffset - a.services.controller.appliedOffset);
  const known = new WeakMap<RunningBroker, Kafka>();
  const each = () => new Map(brokers().map((one) => [one.services.nodeId, getOrAdd(known, one, () => kafkaOf(one))]));
  return { ...sourceOfBrokers(brokers, kafkaOfBrokers(each, world), clock), outlastsOutage: true };
}

export const ledPartitions = ({ image, partitions }: BrokerServices, topic: string): readonly Partition[] =>
  [...(image.topicsByName.get(topic)?.partitions.keys() ?? [])]
    .flatMap((index) => partitions.find(topic, index) ?? [])
    .filter(({ isLeader }) => isLeader);

function topicIn(brokers: readonly RunningBroker[], name: string, indexes?: readonly number[]): ReadableTopic | undefined {
  const all = brokers.map(({ services }) => services);
  if (all[0] === undefined) throw new Refusal('unavailable', 'no broker of the cluster runs');
  const { image, nodeId } = all[0];
  const topic = image.topicsByName.get(name);
  if (topic === undefined) return undefined;
  const wanted = [...new Set(indexes ?? topic.partitions.keys())].sort((a, b) => a - b);
  const partitions = wanted.flatMap((index) => {
    for (const services of all) {
      const partition = services.partitions.findById(topic.id, index);
      if (partition?.isLeader === true) return [readable(partition)];
    }
    return [];
  });
  const unled = indexes?.length === 1 && partitions.length === 0 ? topic.partitions.get(indexes[0] ?? 0) : undefined;
  return {
    id: topic.id,
    partitionCount: topic.partitions.size,
    partitions,
    refusal: unled && notLed(formatPartitionName(name, unled.index), unled.leader, nodeId),
    resetNumber: Math.max(...all.map(resetNumberOf)),
    resetOffsetOf: (index) => all.map((services) => replicaAtReset(services, name, index)).find(Boolean)?.endOffset,
    isBeingReplaced: all.some((services) => replacementIn(services) !== undefined),
  };
}

function notLed(name: string, brokerId: number, nodeId: number): Refusal {
  if (brokerId < 0 || brokerId === nodeId) return new Refusal('conflict', `${name} has no leader; check that all brokers run`);
  const reason = `broker ${nodeId} does not lead ${name}`;
  return new Refusal('conflict', `${reason}; send the request to broker ${brokerId}`, undefined, {
    referral: { brokerId, reason },
  });
}

/** Listeners of a controller cannot be removed, so one listener serves all signals. */
const metadataSignals = new WeakMap<BrokerServices['controller'], Set<ChangeSignal>>();

const signalsOf = ({ controller }: BrokerServices): Set<ChangeSignal> =>
  getOrAdd(metadataSignals, controller, () => {
    const all = new Set<ChangeSignal>();
    controller.onChange(() => all.forEach((changes) => changes.wake()));
    return all;
  });
