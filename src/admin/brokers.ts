/** Lists the brokers of a cluster with the number and size of their replicas. */
import { CLUSTER_METADATA_TOPIC } from '../wire/topic-name.ts';
import type { Kafka } from '../client/kafka.ts';
import { fetchTopics } from '../client/metadata.ts';
import { fetchReplicaSizes } from './replica-sizes.ts';

/**
 * `leaders` is the number of partitions that a broker leads, and `bytes` is null if the broker does
 * not report the size. The controller is -1 if the cluster has none.
 */
export async function summarizeCluster(kafka: Kafka) {
  const { clusterId, controllerId, brokers } = await fetchClusterInfo(kafka);

  const leaderCounts = new Map<number, number>();
  const replicaCounts = new Map<number, number>();
  const increment = (counts: Map<number, number>, id: number): void =>
    void counts.set(id, (counts.get(id) ?? 0) + 1);
  for (const { partitions } of await fetchTopics(kafka)) {
    for (const { leaderId, replicaNodes } of partitions) {
      increment(leaderCounts, leaderId);
      for (const id of replicaNodes) increment(replicaCounts, id);
    }
  }

  const sizesByBroker = await fetchReplicaSizes(kafka);
  const sumReplicaBytes = (nodeId: number): number | null => {
    const sizeByPartition = sizesByBroker.get(nodeId);
    if (sizeByPartition === undefined) return null;
    return [...sizeByPartition.values()].reduce((sum, bytes) => sum + bytes, 0);
  };

  const summaries = brokers.map(({ nodeId, host, port, rack, isFenced }) => ({
    nodeId,
    host,
    port,
    rack,
    isController: nodeId === controllerId,
    isFenced,
    leaders: leaderCounts.get(nodeId) ?? 0,
    replicas: replicaCounts.get(nodeId) ?? 0,
    bytes: sumReplicaBytes(nodeId),
  }));
  return { clusterId, controllerId, brokers: summaries.sort((a, b) => a.nodeId - b.nodeId) };
}

/**
 * Supports older clusters, which have no fenced brokers and no quorum, and whose controller is a
 * broker.
 */
async function fetchClusterInfo(kafka: Kafka) {
  const metadataRequest = { topics: [], allowAutoTopicCreation: false };
  if (!(await kafka.supportsApi('describeCluster'))) {
    const { clusterId, controllerId, brokers } = await kafka.sendToAnyBroker(
      'metadata',
      metadataRequest,
    );
    return {
      clusterId: clusterId ?? '',
      controllerId,
      brokers: brokers.map((broker) => ({ ...broker, isFenced: false })),
    };
  }

  const request = { includeClusterAuthorizedOperations: false };
  const response = await kafka.sendToAnyBroker('describeCluster', request);
  const brokers = response.brokers.map(({ brokerId, ...broker }) => ({
    ...broker,
    nodeId: brokerId,
  }));

  return {
    clusterId: response.clusterId,
    controllerId: (await findQuorumLeader(kafka)) ?? response.controllerId,
    brokers,
  };
}

/**
 * In KRaft mode, any broker may be reported as the controller, because every broker forwards
 * requests to the real one. So this function asks the metadata quorum for its leader.
 */
async function findQuorumLeader(kafka: Kafka): Promise<number | undefined> {
  if (!(await kafka.supportsApi('describeQuorum'))) return undefined;

  const topics = [{ topicName: CLUSTER_METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }];
  const response = await kafka.sendToAnyBroker('describeQuorum', { topics });
  return response.topics[0]?.partitions[0]?.leaderId;
}
