/** Describes the cluster and its metadata quorum, and runs leader elections. */
import { ErrorCode } from '../wire/generated/errors.ts';
import { Refusal } from '../wire/refusal.ts';
import { computeCoordinatorPartition } from '../wire/java-hash.ts';
import {
  CLUSTER_METADATA_TOPIC,
  OFFSETS_TOPIC,
  formatPartitionName,
  TRANSACTION_TOPIC,
} from '../wire/topic-name.ts';
import type { Kafka } from '../client/kafka.ts';
import { fetchTopic } from '../client/metadata.ts';
import { groupByTopic, type TopicPartition } from '../client/partition-offsets.ts';
import { throwOnErrorCode } from '../client/protocol-errors.ts';

const TIMEOUT_MS = 30_000;
export const ELECTION_TYPES = { PREFERRED: 0, UNCLEAN: 1 } as const;

export async function describeCluster(kafka: Kafka, { includeFencedBrokers = false } = {}) {
  const response = await kafka.sendToAnyBroker('describeCluster', {
    includeClusterAuthorizedOperations: false,
    includeFencedBrokers,
  });
  throwOnErrorCode('the cluster', 'cannot be described', response.errorCode, response.errorMessage);
  return response;
}

export async function unregisterBroker(brokerId: number, kafka: Kafka): Promise<void> {
  const { errorCode, errorMessage } = await kafka.sendToController('unregisterBroker', {
    brokerId,
  });
  throwOnErrorCode(`broker ${brokerId}`, 'is still registered', errorCode, errorMessage);
}

export async function removeVoter(
  voterId: number,
  voterDirectoryId: string,
  kafka: Kafka,
): Promise<void> {
  const { errorCode, errorMessage } = await kafka.sendToAnyBroker('removeRaftVoter', {
    clusterId: null,
    voterId,
    voterDirectoryId,
  });
  throwOnErrorCode(
    `controller ${voterId}`,
    'cannot be removed from the voters',
    errorCode,
    errorMessage,
  );
}

export async function unregisterController(controllerId: number, kafka: Kafka): Promise<void> {
  const { errorCode, errorMessage } = await kafka.sendToController('unregisterController', {
    controllerId,
  });
  throwOnErrorCode(`controller ${controllerId}`, 'is still registered', errorCode, errorMessage);
}

/** Returns the leader, the voters and the observers of the metadata quorum. */
export async function describeQuorum(kafka: Kafka) {
  const topics = [{ topicName: CLUSTER_METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }];
  const {
    errorCode,
    errorMessage,
    topics: topicResponses,
    nodes,
  } = await kafka.sendToAnyBroker('describeQuorum', { topics });
  throwOnErrorCode('the quorum', 'cannot be described', errorCode, errorMessage);

  const [quorum] = topicResponses[0]?.partitions ?? [];
  if (quorum === undefined) {
    throw new Refusal('unavailable', 'the broker did not describe the quorum');
  }
  throwOnErrorCode('the quorum', 'cannot be described', quorum.errorCode, quorum.errorMessage);

  return { ...quorum, nodes };
}

export interface LeaderElectionResult extends TopicPartition {
  /** ELECTION_NOT_NEEDED if the partition already has the right leader. */
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

/**
 * Elects leaders for the given partitions. If `partitions` is undefined, elects leaders for all
 * partitions that need it.
 */
export async function electLeaders(
  electionType: number,
  partitions: readonly TopicPartition[] | undefined,
  kafka: Kafka,
): Promise<readonly LeaderElectionResult[]> {
  const partitionsByTopic = partitions === undefined ? undefined : groupByTopic(partitions);
  const topicPartitions =
    partitionsByTopic?.map(([topic, requestedPartitions]) => ({
      topic,
      partitions: requestedPartitions.map(({ partition }) => partition),
    })) ?? null;

  const response = await kafka.sendToController('electLeaders', {
    electionType,
    topicPartitions,
    timeoutMs: TIMEOUT_MS,
  });
  if (response.errorCode !== ErrorCode.NONE) {
    throwOnErrorCode('leaders', 'were not elected', response.errorCode);
  }

  return response.replicaElectionResults.flatMap(({ topic, partitionResult }) =>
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

/**
 * Makes `brokerId` the coordinator of the group or transactional id, by making it the leader of the
 * partition that stores their state. Returns the name of that partition's internal topic.
 */
export async function moveCoordinator(
  { group, transactionalId }: Coordinated,
  brokerId: number,
  kafka: Kafka,
): Promise<string> {
  const key = group ?? transactionalId;
  if (key === undefined || (group !== undefined && transactionalId !== undefined)) {
    throw new Refusal(
      'invalid',
      'a coordinator belongs to either a group or a transactionalId; give one of them',
    );
  }

  // FindCoordinator creates the coordinator's internal topic if that does not exist yet.
  const keyType = group === undefined ? 1 : 0;
  await kafka.sendToAnyBroker('findCoordinator', { key, keyType });

  const topic = group === undefined ? TRANSACTION_TOPIC : OFFSETS_TOPIC;
  const { partitions } = await fetchTopic(kafka, topic);
  const partition = computeCoordinatorPartition(key, partitions.length);
  await moveLeader({ topic, partition }, brokerId, kafka);
  return topic;
}

/** Makes the broker the preferred leader of the partition, and elects it. */
export async function moveLeader(
  { topic, partition }: TopicPartition,
  brokerId: number,
  kafka: Kafka,
): Promise<void> {
  const partitionLabel = formatPartitionName(topic, partition);
  const { topics } = await kafka.sendToAnyBroker('metadata', {
    topics: [{ name: topic }],
    allowAutoTopicCreation: false,
  });
  const partitionMetadata = topics[0]?.partitions.find(
    ({ partitionIndex }) => partitionIndex === partition,
  );
  if (partitionMetadata === undefined) {
    throw new Refusal('missing', `there is no partition ${partitionLabel}`);
  }

  const { replicaNodes, isrNodes } = partitionMetadata;
  if (!replicaNodes.includes(brokerId)) {
    throw new Refusal(
      'invalid',
      `broker ${brokerId} has no replica of ${partitionLabel}; brokers ${replicaNodes.join(', ')} have one`,
    );
  }

  const reassignReplicas = (replicas: readonly number[]) =>
    kafka.sendToController('alterPartitionReassignments', {
      timeoutMs: TIMEOUT_MS,
      allowReplicationFactorChange: false,
      topics: [{ name: topic, partitions: [{ partitionIndex: partition, replicas }] }],
    });

  // The protocol cannot elect a chosen broker. It can elect the preferred leader, which is the
  // first replica.
  const otherReplicas = replicaNodes.filter((id) => id !== brokerId);
  const { responses } = await reassignReplicas([brokerId, ...otherReplicas]);
  const electionResults = await electLeaders(
    ELECTION_TYPES.PREFERRED,
    [{ topic, partition }],
    kafka,
  );

  const reassignmentResults = responses[0]?.partitions ?? [];
  const failedResult = [...reassignmentResults, ...electionResults].find(
    ({ errorCode }) => errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.ELECTION_NOT_NEEDED,
  );
  if (failedResult === undefined) return;

  // Restores the previous order of the replicas. Otherwise, a later preferred election would make
  // the broker the leader after all.
  await reassignReplicas(replicaNodes);
  const message = `broker ${brokerId} cannot lead ${partitionLabel}: ${failedResult.errorMessage} In sync: ${isrNodes.join(', ')}`;
  throw new Refusal('conflict', message, { subject: partitionLabel, ...failedResult });
}
