/**
 * Finds the end offset of the registry's topic in the local log. A reader of the topic can thus
 * tell without a request that it has read everything.
 */
import type { Partition } from '../../partition/partition.ts';
import type { TopicEnd } from '../../registry/topic/schemas-topic.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';

/**
 * Returns the readable range of the partition, up to its high watermark. Returns undefined if this
 * broker does not lead it, since a follower may lag behind.
 */
export function getLeaderTopicEnd(partition: Partition | undefined): TopicEnd | undefined {
  return partition?.isLeader === true ? toTopicEnd(partition, partition.highWatermark) : undefined;
}

/**
 * Like `getLeaderTopicEnd`, but an in-sync follower returns the end of its log. That log has all
 * committed records, and may have uncommitted ones after them.
 */
export function getInSyncTopicEnd(
  partition: Partition | undefined,
  nodeId: number,
): TopicEnd | undefined {
  if (partition === undefined || partition.unavailabilityError !== ErrorCode.NONE) return undefined;

  const leaderEnd = getLeaderTopicEnd(partition);
  if (leaderEnd !== undefined) return leaderEnd;

  if (!partition.isr.includes(nodeId)) return undefined;
  return toTopicEnd(partition, partition.log.logEndOffset);
}

const toTopicEnd = ({ log }: Partition, endOffset: number): TopicEnd => ({
  log,
  startOffset: log.logStartOffset,
  endOffset,
});
