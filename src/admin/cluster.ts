/** Describes the cluster and its metadata quorum, and runs leader elections. */
import { ErrorCode } from '../wire/generated/errors.ts';
import { Refusal } from '../wire/refusal.ts';
import { computeCoordinatorPartition } from '../wire/java-hash.ts';
import { CLUSTER_METADATA_TOPIC, OFFSETS_TOPIC, formatPartitionName, TRANSACTION_TOPIC } from '../wire/topic-name.ts';
import type { Kafka } from '../client/kafka.ts';
import { topicOf } from '../client/metadata.ts';
import { byTopic, type TopicPartition } from '../client/partition-offsets.ts';
import { refuse } from '../client/refused.ts';

const TIMEOUT_MS = 30_000;
export const ELECTIONS = { PREFERRED: 0, UNCLEAN: 1 } as const;

export async function describedCluster(kafka: Kafka, includeFencedBrokers = false) {
  const answer = await kafka.any('describeCluster', { includeClusterAuthorizedOperations: false, includeFencedBrokers });
  refuse('the cluster', 'cannot be described', answer.errorCode, answer.errorMessage);
  return answer;
}

export async function unregisterBroker(brokerId: number, kafka: Kafka): Promise<void> {
  const { errorCode, errorMessage } = await kafka.controller('unregisterBroker', { brokerId });
  refuse(`broker ${brokerId}`, 'is still registered', errorCode, errorMessage);
}

export async function removeVoter(voterId: number, voterDirectoryId: string, kafka: Kafka): Promise<void> {
  const { errorCode, errorMessage } = await kafka.any('removeRaftVoter', { clusterId: null, voterId, voterDirectoryId });
  refuse(`controller ${voterId}`, 'cannot be removed from the voters', errorCode, errorMessage);
}

export async function unregisterController(controllerId: number, kafka: Kafka): Promise<void> {
  const { errorCode, errorMessage } = await kafka.controller('unregisterController', { controllerId });
  refuse(`controller ${controllerId}`, 'is still registered', errorCode, errorMessage);
}

/** Returns the leader, the voters and the observers of the metadata quorum. */
export async function describedQuorum(kafka: Kafka) {
  const topics = [{ topicName: CLUSTER_METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }];
  const { errorCode, errorMessage, topics: found, nodes } = await kafka.any('describeQuorum', { topics });
  refuse('the quorum', 'cannot be described', errorCode, errorMessage);
  const [quorum] = found[0]?.partitions ?? [];
  if (quorum === undefined) throw new Refusal('unavailable', 'the broker did not describe the quorum');
  refuse('the quorum', 'cannot be described', quorum.errorCode, quorum.errorMessage);
  return { ...quorum, nodes };
}

export interface Elected extends TopicPartition {
  /** ELECTION_NOT_NEEDED if the partition already has the right leader. */
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

/** Elects leaders for the given partitions. If `partitions` is undefined, elects leaders for all partitions that need it. */
export async function electLeaders(
  electionType: number,
  partitions: readonly TopicPartition[] | undefined,
  kafka: Kafka,
): Promise<readonly Elected[]> {
  const wanted = partitions === undefined ? undefined : byTopic(partitions);
  const topicPartitions = wanted?.map(([topic, of]) => ({ topic, partitions: of.map(({ partition }) => partition) })) ?? null;
  const answer = await kafka.controller('electLeaders', { electionType, topicPartitions, timeoutMs: TIMEOUT_MS });
  if (answer.errorCode !== ErrorCode.NONE) refuse('leaders', 'were not elected', answer.errorCode);
  return answer.replicaElectionResults.flatMap(({ topic, partitionResult }) =>
    partitionResult.map(({ partitionId, errorCode, errorMessage }) => ({
      topic,
      partition: partitionId,
      errorCode,
      errorMessage,
    })),
  );
}

/** A group or a transactional id, each of which has a coordinator. */
export interface Coordinated {
  readonly group?: string | undefined;
  readonly transactionalId?: string | undefined;
}

/** Moves the leader of the partition that stores the group or transactional id. Returns the topic. */
export async function moveCoordinator({ group, transactionalId }: Coordinated, brokerId: number, kafka: Kafka): Promise<string> {
  const key = group ?? transactionalId;
  if (key === undefined || (group !== undefined && transactionalId !== undefined))
    throw new Refusal('invalid', 'a coordinator belongs to either a group or a transactionalId; give one of them');
  // Creates the topic if this is its first use.
  await kafka.any('findCoordinator', { key, keyType: group === undefined ? 1 : 0 });
  const topic = group === undefined ? TRANSACTION_TOPIC : OFFSETS_TOPIC;
  const { partitions } = await topicOf(kafka, topic);
  await moveLeader({ topic, partition: computeCoordinatorPartition(key, partitions.length) }, brokerId, kafka);
  return topic;
}

/** Makes the broker the preferred leader of the partition, and elects it. */
export async function moveLeader({ topic, partition }: TopicPartition, brokerId: number, kafka: Kafka): Promise<void> {
  const place = formatPartitionName(topic, partition);
  const { topics } = await kafka.any('metadata', { topics: [{ name: topic }], allowAutoTopicCreation: false });
  const found = topics[0]?.partitions.find(({ partitionIndex }) => partitionIndex === partition);
  if (found === undefined) throw new Refusal('missing', `there is no partition ${place}`);
  const { replicaNodes, isrNodes } = found;
  if (!replicaNodes.includes(brokerId))
    throw new Refusal('invalid', `broker ${brokerId} has no replica of ${place}; brokers ${replicaNodes.join(', ')} have one`);
  const assign = (replicas: readonly number[]) =>
    kafka.controller('alterPartitionReassignments', {
      timeoutMs: TIMEOUT_MS,
      allowReplicationFactorChange: false,
      topics: [{ name: topic, partitions: [{ partitionIndex: partition, replicas }] }],
    });
  const { responses } = await assign([brokerId, ...replicaNodes.filter((id) => id !== brokerId)]);
  const elected = await electLeaders(ELECTIONS.PREFERRED, [{ topic, partition }], kafka);
  const refused = [...(responses[0]?.partitions ?? []), ...elected].find(
    ({ errorCode }) => errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.ELECTION_NOT_NEEDED,
  );
  if (refused === undefined) return;
  // Otherwise, the broker would become the leader at some later time.
  await assign(replicaNodes);
  const why = `broker ${brokerId} cannot lead ${place}: ${refused.errorMessage} In sync: ${isrNodes.join(', ')}`;
  throw new Refusal('conflict', why, { what: place, ...refused });
}
