/**
 * The end of the registry's topic, by which readers of the topic notice without a request that they
 * have read all of it.
 */
import type { Partition } from '../../partition/partition.ts';
import type { TopicEnd } from '../../registry/topic/schemas-topic.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';

/** Returns undefined if another broker leads the partition, since a follower may lag behind. */
export function getLeaderTopicEnd(partition: Partition | undefined): TopicEnd | undefined {
  return partition?.isLeader === true ? toTopicEnd(partition, partition.highWatermark) : undefined;
}

/** In-sync followers have all committed records, too, but may have others after them. */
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
