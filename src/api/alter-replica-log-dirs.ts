/**
 * AlterReplicaLogDirs, versions 1 and 2 (KIP-113): moves replicas of this broker to other log
 * directories while they are in use.
 *
 * - The response is sent when the moves have started. DescribeLogDirs shows their progress. A
 *   request for the current directory cancels a move.
 * - If this broker does not host the partition, it remembers the directory and later creates the
 *   replica there. The response is REPLICA_NOT_AVAILABLE if another broker hosts the partition, and
 *   UNKNOWN_TOPIC_OR_PARTITION otherwise.
 * - A cordoned directory is refused with INVALID_REPLICA_ASSIGNMENT (KIP-1066).
 * - Paths must be equal to those in DescribeLogDirs. Other paths get LOG_DIR_NOT_FOUND. If a
 *   partition is repeated, its last directory applies.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { RequestContext, Handler, Request, Response } from './context.ts';

type TopicResult = Response<'alterReplicaLogDirs'>['results'][number];

export const alterReplicaLogDirs: Handler<'alterReplicaLogDirs'> = async (request, context) => {
  const results: TopicResult[] = [];
  for (const [name, pathsByPartition] of groupPathsByTopic(request)) {
    const partitions = [...pathsByPartition].map(async ([partitionIndex, path]) => ({
      partitionIndex,
      errorCode: await alterPartitionLogDir(name, partitionIndex, path, context),
    }));
    results.push({ topicName: name, partitions: await Promise.all(partitions) });
  }

  return { throttleTimeMs: 0, results };
};

function groupPathsByTopic({
  dirs,
}: Request<'alterReplicaLogDirs'>): Map<string, Map<number, string>> {
  const pathsByTopic = new Map<string, Map<number, string>>();
  for (const { path, topics: directoryTopics } of dirs) {
    for (const { name, partitions } of directoryTopics) {
      for (const index of partitions) {
        pathsByTopic.getOrInsertComputed(name, () => new Map()).set(index, path);
      }
    }
  }
  return pathsByTopic;
}

async function alterPartitionLogDir(
  topic: string,
  index: number,
  path: string,
  { partitions, image }: RequestContext,
): Promise<ErrorCode> {
  const error = await partitions.alterLogDir(topic, index, path);
  if (error !== ErrorCode.NOT_LEADER_OR_FOLLOWER) return error;

  const isKnownPartition = image.topicsByName.get(topic)?.partitions.has(index) === true;
  return isKnownPartition ? ErrorCode.REPLICA_NOT_AVAILABLE : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
}
