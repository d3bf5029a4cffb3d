/**
 * Helps readers and writers to distinguish stale metadata from a topic that was deleted and created
 * again. Source: Java's Metadata.
 *
 * A broker that is cut off from the controller keeps reporting former leaders and former topics. So
 * a client accepts that a topic is new only if all brokers report that.
 *
 * An older leader epoch under the same topic id is stale. Another topic id can mean a new topic,
 * and so can an older epoch in a cluster without topic ids. Each read position therefore carries
 * the id of its topic, from the fetch to the commit. A client remembers the leaders that it has
 * read from, also after a seek and for its next reader.
 */
import { ZERO_UUID } from '../wire/uuid.ts';
import type { ApiResponse, SendRequest, Kafka } from './kafka.ts';

/**
 * The first version of Metadata (Kafka 2.4) whose leader epochs are reliable. In earlier releases,
 * they may be stale during a reassignment.
 */
const RELIABLE_EPOCHS_VERSION = 9;
const MIN_OFFSET_FOR_LEADER_EPOCH_VERSION = 3;

export interface PartitionLeader {
  /** The leader's node id; -1 if the partition has no leader. */
  readonly nodeId: number;
  /** The leader epoch; -1 if the cluster has no reliable epochs. */
  readonly epoch: number;
  /** ZERO_UUID in releases before 2.8. */
  readonly topicId: string;
}

export type KnownLeader = Omit<PartitionLeader, 'nodeId'>;

const seenLeadersByClient = new WeakMap<Kafka, Map<string, KnownLeader>>();

/**
 * The last leaders that this client has read from, by `toPartitionKey`. They outlast a seek and a
 * reader, because an offset from one leader may be out of range at a former one. Source:
 * `lastSeenLeaderEpochs` in Java's Metadata.
 */
export function getLastSeenLeaders(kafka: Kafka): Map<string, KnownLeader> {
  const leaderByPartition = seenLeadersByClient.get(kafka) ?? new Map<string, KnownLeader>();
  seenLeadersByClient.set(kafka, leaderByPartition);
  return leaderByPartition;
}

/** Returns the leader of each partition, by its index. */
export async function extractPartitionLeaders(
  kafka: Kafka,
  { topicId, partitions }: ApiResponse<'metadata'>['topics'][number],
): Promise<PartitionLeader[]> {
  const hasEpochs =
    (await kafka.supportsApi('metadata', RELIABLE_EPOCHS_VERSION)) &&
    (await kafka.supportsApi('offsetForLeaderEpoch', MIN_OFFSET_FOR_LEADER_EPOCH_VERSION));

  const leaders: PartitionLeader[] = [];
  for (const { partitionIndex, leaderId: nodeId, leaderEpoch } of partitions) {
    leaders[partitionIndex] = { nodeId, epoch: hasEpochs ? leaderEpoch : -1, topicId };
  }

  // Fills the gaps of partitions that the metadata omits.
  return Array.from(
    leaders,
    (leader?: PartitionLeader) => leader ?? { nodeId: -1, epoch: -1, topicId },
  );
}

/**
 * A missing id (ZERO_UUID) matches any id. A topic gets its first id in an upgrade of the cluster,
 * during which only some brokers report it.
 */
export const mayBeSameTopic = (id: string, otherId: string): boolean =>
  id === otherId || id === ZERO_UUID || otherId === ZERO_UUID;

export const isSameTopic = (id: string, otherId: string): boolean =>
  id === otherId && id !== ZERO_UUID;

export const hasOlderEpoch = ({ epoch }: PartitionLeader, laterEpoch: number): boolean =>
  epoch >= 0 && epoch < laterEpoch;

/** Whether `reportedLeader` cannot be a later state of the same partition. */
export const hasOtherTopicIdOrOlderEpoch = (
  reportedLeader: PartitionLeader,
  knownLeader: KnownLeader | undefined,
): boolean =>
  knownLeader !== undefined &&
  (!mayBeSameTopic(reportedLeader.topicId, knownLeader.topicId) ||
    hasOlderEpoch(reportedLeader, knownLeader.epoch));

export const isStaleLeader = (
  reportedLeader: PartitionLeader,
  knownLeader: KnownLeader | undefined,
): boolean =>
  knownLeader !== undefined &&
  isSameTopic(reportedLeader.topicId, knownLeader.topicId) &&
  hasOlderEpoch(reportedLeader, knownLeader.epoch);

/**
 * Runs `checkBroker` for each broker of the cluster, and returns true if all confirm. Returns false
 * as soon as one of them does not, or cannot be reached.
 */
export async function confirmWithAllBrokers(
  kafka: Kafka,
  checkBroker: (sendRequest: SendRequest) => Promise<boolean>,
): Promise<boolean> {
  const brokerIds = await kafka.listBrokerIds();
  const confirmations = brokerIds.map(async (nodeId) => {
    const isConfirmed = await checkBroker((name, request) =>
      kafka.sendToBroker(nodeId, name, request),
    );
    // Throws, so that `Promise.all` does not wait for the other brokers.
    if (!isConfirmed) throw new Error('the brokers disagree');
  });

  return Promise.all(confirmations).then(
    () => true,
    () => false,
  );
}
