/** The remedy for an unavailable partition, which depends on the brokers that run now. */
import { buildDataLossWarning } from '../../admin/lost-replicas.ts';
import type { Kafka } from '../../client/kafka.ts';
import type { Topic } from '../../client/metadata.ts';
import { formatBrokerList, formatUncleanElection } from '../../wire/lost-replicas.ts';
import { formatNameList } from './cause.ts';

async function findStoppedBrokers(brokerIds: readonly number[], kafka: Kafka) {
  const { brokers } = await kafka.sendToAnyBroker('metadata', {
    topics: [],
    allowAutoTopicCreation: false,
  });
  const stoppedIds = [...new Set(brokerIds)].filter(
    (id) => !brokers.some(({ nodeId }) => nodeId === id),
  );
  return { stoppedIds, runningBroker: brokers[0] };
}

function adviseOnOfflineDirectories(partitions: Topic['partitions']): string | undefined {
  const brokerIds = [...new Set(partitions.flatMap(({ offlineReplicas }) => offlineReplicas))];
  if (brokerIds.length === 0) return undefined;

  const brokerList = formatBrokerList('broker', brokerIds);
  return `A log directory of ${brokerList} is offline. Repair it, and restart ${brokerList}`;
}

export async function adviseOnMissingLeaders(
  topic: string,
  partitions: Topic['partitions'],
  kafka: Kafka,
): Promise<string> {
  const candidateIds = partitions.flatMap(({ isrNodes, replicaNodes }) =>
    isrNodes.length > 0 ? isrNodes : replicaNodes,
  );
  const { stoppedIds, runningBroker } = await findStoppedBrokers(candidateIds, kafka);
  if (stoppedIds.length > 0 || runningBroker === undefined) {
    return `Start broker ${formatNameList(stoppedIds.map(String))}, which has the records`;
  }

  const directoryAdvice = adviseOnOfflineDirectories(partitions);
  if (directoryAdvice !== undefined) return directoryAdvice;

  const replicatedPartitions = partitions.filter(({ replicaNodes }) => replicaNodes.length > 1);
  const partitionIndexes = partitions.map(({ partitionIndex }) => partitionIndex);
  const steps = [
    'The brokers of all replicas run, but no replica is known to have all records. Elect one, which may lack the newest records',
    await buildDataLossWarning(topic, replicatedPartitions, kafka),
    formatUncleanElection(topic, partitionIndexes, runningBroker),
  ];
  return steps.filter((step) => step !== '').join('. ');
}

export async function adviseOnMissingReplicas(
  partitions: Topic['partitions'],
  kafka: Kafka,
): Promise<string> {
  const replicaIds = partitions.flatMap(({ replicaNodes }) => replicaNodes);
  const { stoppedIds } = await findStoppedBrokers(replicaIds, kafka);
  if (stoppedIds.length > 0) return 'Start the other brokers, or lower min.insync.replicas';

  return (
    adviseOnOfflineDirectories(partitions) ??
    'The brokers of all replicas run. Wait until the followers have caught up, or look in their logs why they do not'
  );
}
