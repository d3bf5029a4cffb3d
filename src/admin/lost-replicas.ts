/**
 * Finds partitions that have lost their leader with a log directory, and stay without one until an
 * unclean election. Works with any Kafka cluster.
 */
import { formatTruncatedList } from '../basics/shortened.ts';
import type { Kafka } from '../client/kafka.ts';
import type { Topic } from '../client/metadata.ts';
import { toPartitionKey } from '../client/partition-offsets.ts';
import {
  formatBrokerList,
  type LostReplicasDiagnosis,
  diagnoseLostReplicas,
  MAX_LISTED_PARTITIONS,
} from '../wire/lost-replicas.ts';
import { fetchReplicaSizes } from './replica-sizes.ts';
import { formatPartitionName } from '../wire/topic-name.ts';

/**
 * Returns a diagnosis if partitions of the topic wait for such an election. Ignores partitions with
 * a single replica, because no election can replace that replica.
 */
export async function findLostReplicas(
  { name, partitions }: Pick<Topic, 'name' | 'partitions'>,
  kafka: Kafka,
): Promise<LostReplicasDiagnosis | undefined> {
  const leaderlessPartitions = partitions.filter(
    ({ leaderId, replicaNodes }) => leaderId < 0 && replicaNodes.length > 1,
  );
  if (leaderlessPartitions.length === 0) return undefined;

  const { brokers } = await kafka.sendToAnyBroker('metadata', {
    topics: [],
    allowAutoTopicCreation: false,
  });
  // The first call only finds the affected partitions, so its last argument, the warning about data
  // loss, is empty. The second call includes the warning.
  const lostReplicas = diagnoseLostReplicas(name, leaderlessPartitions, brokers, '');
  if (lostReplicas === undefined) return undefined;

  const partitionsAwaitingElection = leaderlessPartitions.filter(({ partitionIndex }) =>
    lostReplicas.partitionIndexes.includes(partitionIndex),
  );
  const warning = await buildDataLossWarning(name, partitionsAwaitingElection, kafka);
  return diagnoseLostReplicas(name, partitionsAwaitingElection, brokers, warning);
}

/**
 * Returns a warning if an unclean election would lose records, or else an empty string. Such an
 * election takes the first intact replica, even if another one has more records.
 */
export async function buildDataLossWarning(
  topic: string,
  partitionsAwaitingElection: Topic['partitions'],
  kafka: Kafka,
): Promise<string> {
  const sizesByBroker = await fetchReplicaSizes(kafka, [
    { name: topic, partitions: partitionsAwaitingElection },
  ]);

  const laggingCandidateByPartition = new Map<string, number>();
  for (const partitionMetadata of partitionsAwaitingElection) {
    const { partitionIndex: partition, replicaNodes, offlineReplicas } = partitionMetadata;
    const intactReplicas = replicaNodes.filter((id) => !offlineReplicas.includes(id));
    const replicaSizesBytes = intactReplicas.map(
      (id) => sizesByBroker.get(id)?.get(toPartitionKey({ topic, partition })) ?? Number.NaN,
    );
    if (replicaSizesBytes.some(Number.isNaN)) {
      return 'The sizes of the replicas cannot be read: stop the brokers that were out of sync first';
    }

    const candidateSizeBytes = replicaSizesBytes[0] ?? 0;
    if (Math.max(...replicaSizesBytes) > candidateSizeBytes) {
      laggingCandidateByPartition.set(
        formatPartitionName(topic, partition),
        intactReplicas[0] ?? -1,
      );
    }
  }
  if (laggingCandidateByPartition.size === 0) return '';

  const brokerIds = [...new Set(laggingCandidateByPartition.values())].sort((a, b) => a - b);
  const brokerList = formatBrokerList('broker', brokerIds);
  const partitionList = formatTruncatedList(
    [...laggingCandidateByPartition.keys()],
    MAX_LISTED_PARTITIONS,
  );
  return (
    `First stop ${brokerList} until the election is over, or records are lost: it would lead ` +
    `${partitionList} with a shorter log than another replica has`
  );
}
