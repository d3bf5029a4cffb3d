/**
 * OffsetForLeaderEpoch, versions 2 to 4 (KIP-101, KIP-320): returns the end offset of a leader
 * epoch. Consumers and followers use it to find where their log diverges.
 *
 * Only the leader serves this request. For an unknown epoch, the response contains epoch -1 and
 * offset -1 without an error.
 */
import { mapStepwise } from '../basics/stepwise.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { RequestContext, Request, Response } from './context.ts';
import { findHostedPartitionOrError } from './shared/hosted-partition.ts';
import { createTimeSlicedHandler } from './shared/time-sliced-handler.ts';

export const offsetForLeaderEpoch = createTimeSlicedHandler<'offsetForLeaderEpoch'>(
  function* (request, context) {
    const topics = [];
    for (const { partitions, topic } of request.topics) {
      const partitionResponses = yield* mapStepwise(partitions, (partitionRequest) =>
        findEpochEndOffset(topic, partitionRequest, context),
      );
      topics.push({ topic, partitions: partitionResponses });
    }

    return { topics };
  },
);

function findEpochEndOffset(
  topic: string,
  partitionRequest: Request<'offsetForLeaderEpoch'>['topics'][number]['partitions'][number],
  context: RequestContext,
): Response<'offsetForLeaderEpoch'>['topics'][number]['partitions'][number] {
  const { partition: index } = partitionRequest;
  const partition = findHostedPartitionOrError(topic, index, context);
  if (typeof partition === 'number') return { partition: index, errorCode: partition };

  // Only the current leader answers. Followers truncate their logs to the returned offset, and the
  // log of any other replica could make them drop committed records.
  const errorCode = partition.checkLeader(partitionRequest.currentLeaderEpoch);
  if (errorCode !== ErrorCode.NONE) return { partition: index, errorCode };

  return {
    partition: index,
    errorCode,
    ...partition.log.endOffsetForEpoch(partitionRequest.leaderEpoch),
  };
}
