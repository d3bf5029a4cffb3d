/**
 * ListPartitionReassignments, version 0 (KIP-455): returns the partitions that are being moved to
 * other brokers, for all topics or for the requested topics.
 *
 * timeoutMs has no effect, except in the first releases with KRaft (`older/timeouts.ts`).
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { RequestContext, Handler, Response } from './context.ts';

type OngoingTopicReassignment = Response<'listPartitionReassignments'>['topics'][number];

export const listPartitionReassignments: Handler<'listPartitionReassignments'> = (
  { topics },
  { image },
) => {
  const requestedTopics =
    topics ??
    [...image.topicsByName.values()].map(({ name }) => ({ name, partitionIndexes: undefined }));
  const reassignments = requestedTopics.map(({ name, partitionIndexes }) =>
    describeTopicReassignment(image, name, partitionIndexes),
  );

  return {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    errorMessage: null,
    topics: reassignments.filter(({ partitions }) => partitions.length > 0),
  };
};

function describeTopicReassignment(
  image: RequestContext['image'],
  name: string,
  indexes: readonly number[] | undefined,
): OngoingTopicReassignment {
  const partitionsByIndex = image.topicsByName.get(name)?.partitions;
  const requestedIndexes = indexes ?? partitionsByIndex?.keys() ?? [];

  const partitions = [...requestedIndexes].flatMap((partitionIndex) => {
    const partition = partitionsByIndex?.get(partitionIndex);
    if (partition === undefined) return [];

    const { replicas, addingReplicas, removingReplicas } = partition;
    if (addingReplicas.length === 0 && removingReplicas.length === 0) return [];
    return [{ partitionIndex, replicas, addingReplicas, removingReplicas }];
  });
  return { name, partitions };
}
