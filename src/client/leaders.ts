/**
 * Tells stale metadata from a topic that was created again, for readers and writers. Source: Java's Metadata.
 *
 * A broker that is cut off from the controller keeps telling former leaders and former topics. So a client believes in a new
 * topic only if all brokers contradict what it knows.
 *
 * An older leader epoch under the same topic id is stale. Another id can mean a new topic, and so can an older epoch without ids.
 * Each position therefore carries the id of its topic, in fetches and up to the commit. A client remembers the leaders that it
 * has read from, also after a seek and for its next reader.
 */
import { ZERO_UUID } from '../wire/uuid.ts';
import type { Answer, Ask, Kafka } from './kafka.ts';

/** Before Apache Kafka 2.4, the leader epochs in metadata may be stale during a reassignment. */
const RELIABLE_EPOCHS_VERSION = 9;
const CONSUMERS_EPOCH_VERSION = 3;

export interface Leader {
  /** -1 if the partition has no leader. */
  readonly nodeId: number;
  /** -1 if the cluster has no reliable epochs. */
  readonly epoch: number;
  /** ZERO_UUID in releases before 2.8. */
  readonly topicId: string;
}

export type KnownLeader = Omit<Leader, 'nodeId'>;

const seenByClient = new WeakMap<Kafka, Map<string, KnownLeader>>();

/**
 * The last leaders that this client has read from, by `placeOf`. They outlast a seek and a reader, because an offset from one
 * leader may be out of range at a former one. Source: `lastSeenLeaderEpochs` in Java's Metadata.
 */
export function seenLeaders(kafka: Kafka): Map<string, KnownLeader> {
  const seen = seenByClient.get(kafka) ?? new Map<string, KnownLeader>();
  seenByClient.set(kafka, seen);
  return seen;
}

/** Returns the leader of each partition, by its index. */
export async function leadersIn(kafka: Kafka, { topicId, partitions }: Answer<'metadata'>['topics'][number]): Promise<Leader[]> {
  const hasEpochs =
    (await kafka.takes('metadata', RELIABLE_EPOCHS_VERSION)) &&
    (await kafka.takes('offsetForLeaderEpoch', CONSUMERS_EPOCH_VERSION));
  const leaders: Leader[] = [];
  for (const { partitionIndex, leaderId: nodeId, leaderEpoch } of partitions)
    leaders[partitionIndex] = { nodeId, epoch: hasEpochs ? leaderEpoch : -1, topicId };
  return Array.from(leaders, (leader?: Leader) => leader ?? { nodeId: -1, epoch: -1, topicId });
}

/** A topic gets its first id in an upgrade, during which some brokers tell the id and others do not. */
export const mayBeSameTopic = (id: string, other: string): boolean => id === other || id === ZERO_UUID || other === ZERO_UUID;

export const isSameTopic = (id: string, other: string): boolean => id === other && id !== ZERO_UUID;

export const isBefore = ({ epoch }: Leader, laterEpoch: number): boolean => epoch >= 0 && epoch < laterEpoch;

/** Whether `told` cannot be a later state of the same partition. */
export const contradicts = (told: Leader, known: KnownLeader | undefined): boolean =>
  known !== undefined && (!mayBeSameTopic(told.topicId, known.topicId) || isBefore(told, known.epoch));

export const isStale = (told: Leader, known: KnownLeader | undefined): boolean =>
  known !== undefined && isSameTopic(told.topicId, known.topicId) && isBefore(told, known.epoch);

/** Asks the brokers that the last metadata names. False as soon as one of them disagrees, or cannot be reached. */
export async function allBrokersConfirm(kafka: Kafka, confirms: (ask: Ask) => Promise<boolean>): Promise<boolean> {
  const asking = (await kafka.brokerIds()).map(async (nodeId) => {
    if (!(await confirms((name, request) => kafka.broker(nodeId, name, request)))) throw new Error('the brokers disagree');
  });
  return Promise.all(asking).then(
    () => true,
    () => false,
  );
}
