/**
 * Finds a partition on this broker by topic name and index, or returns the error code for the
 * response.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { RequestContext, Partition } from '../context.ts';

export function findHostedPartitionOrError(
  topic: string,
  index: number,
  context: RequestContext,
): Partition | ErrorCode {
  const partition = context.partitions.find(topic, index);
  if (partition !== undefined) {
    return partition.unavailabilityError === ErrorCode.NONE
      ? partition
      : partition.unavailabilityError;
  }

  return context.image.partition(topic, index) === undefined
    ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    : ErrorCode.NOT_LEADER_OR_FOLLOWER;
}
