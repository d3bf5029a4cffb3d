/** Lists the brokers of a cluster with the number and size of their replicas. */
import { CLUSTER_METADATA_TOPIC } from '../wire/topic-name.ts';
import type { Kafka } from '../client/kafka.ts';
import { topicsOf } from '../client/metadata.ts';
import { replicaSizes } from './replica-sizes.ts';

/**
 * `leaders` is the number of partitions that a broker leads, and `bytes` is null if the broker does not report the size. The
 * controller is -1 if the cluster has none.
 */
export async function clusterSummary(kafka: Kafka) {
  const { clusterId, controllerId, brokers } = await clusterOf(kafka);
  const leaders = new Map<number, number>();
  const replicas = new Map<number, number>();
  const count = (counts: Map<number, number>, id: number): void => void counts.set(id, (counts.get(id) ?? 0) + 1);
  for (const { partitions } of await topicsOf(kafka)) {
    for (const { leaderId, replicaNodes } of partitions) {
      count(leaders, leaderId);
      for (const id of replicaNodes) count(replicas, id);
    }
  }
  const sizes = await replicaSizes(kafka);
  const bytesOf = (nodeId: number): number | null => {
    const own = sizes.get(nodeId);
    return own === undefined ? null : [...own.values()].reduce((sum, bytes) => sum + bytes, 0);
  };
  const summaries = brokers.map(({ nodeId, host, port, rack, isFenced }) => ({
    nodeId,
    host,
    port,
    rack,
    isController: nodeId === controllerId,
    isFenced,
    leaders: leaders.get(nodeId) ?? 0,
    replicas: replicas.get(nodeId) ?? 0,
    bytes: bytesOf(nodeId),
  }));
  return { clusterId, controllerId, brokers: summaries.sort((a, b) => a.nodeId - b.nodeId) };
}

/** Supports older clusters, which have no fenced brokers and no quorum, and whose controller is a broker. */
async function clusterOf(kafka: Kafka) {
  const metadata = { topics: [], allowAutoTopicCreation: false };
  if (!(await kafka.takes('describeCluster'))) {
    const { clusterId, controllerId, brokers } = await kafka.any('metadata', metadata);
    return { clusterId: clusterId ?? '', controllerId, brokers: brokers.map((one) => ({ ...one, isFenced: false })) };
  }
  const request = { includeClusterAuthorizedOperations: false };
  const found = await kafka.any('describeCluster', request);
  const brokers = found.brokers.map(({ brokerId, ...one }) => ({ ...one, nodeId: brokerId }));
  return { clusterId: found.clusterId, controllerId: (await quorumLeader(kafka)) ?? found.controllerId, brokers };
}

/**
 * In KRaft mode, any broker may be reported as the controller, because every broker forwards requests to the real one. So this
 * function asks the metadata quorum for its leader.
 */
async function quorumLeader(kafka: Kafka): Promise<number | undefined> {
  if (!(await kafka.takes('describeQuorum'))) return undefined;
  const topics = [{ topicName: CLUSTER_METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }];
  return (await kafka.any('describeQuorum', { topics })).topics[0]?.partitions[0]?.leaderId;
}
