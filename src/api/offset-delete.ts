/**
 * OffsetDelete, version 0 (KIP-496): deletes committed offsets of a group. Partitions must exist,
 * and the group must not subscribe to the topic.
 *
 * The response lists an unknown topic even if the request contains none of its partitions.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Handler, Request, Response } from './context.ts';

type OffsetDeletePartitionResult = Response<'offsetDelete'>['topics'][number]['partitions'][number];

export const offsetDelete: Handler<'offsetDelete'> = async (request, context) => {
  const resultsByTopic = new Map<string, OffsetDeletePartitionResult[]>();
  const getOrAddResults = (topic: string): OffsetDeletePartitionResult[] => {
    return resultsByTopic.getOrInsertComputed(topic, () => []);
  };

  const topics: Request<'offsetDelete'>['topics'][number][] = [];
  for (const { name, partitions } of request.topics) {
    const partitionsInMetadata = context.image.topicsByName.get(name)?.partitions;
    const existingPartitions = partitions.filter(({ partitionIndex }) =>
      partitionsInMetadata?.has(partitionIndex),
    );
    if (existingPartitions.length > 0) topics.push({ name, partitions: existingPartitions });

    const unknownPartitions = partitions.filter(
      ({ partitionIndex }) => !partitionsInMetadata?.has(partitionIndex),
    );
    if (partitionsInMetadata !== undefined && unknownPartitions.length === 0) continue;

    const errorCode = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    getOrAddResults(name).push(
      ...unknownPartitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
    );
  }

  const response = await context.groups.deleteOffsets({ ...request, topics });
  if (response.errorCode !== ErrorCode.NONE) return response;

  // If no topic or partition was refused here, the coordinator's response is already complete.
  if (resultsByTopic.size === 0) return response;
  for (const { name, partitions } of response.topics) getOrAddResults(name).push(...partitions);
  return {
    errorCode: ErrorCode.NONE,
    topics: [...resultsByTopic].map(([name, partitions]) => ({ name, partitions })),
  };
};
