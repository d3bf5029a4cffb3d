/** Reads and commits the offsets of a member's partitions. Each function makes one attempt, and throws a Refusal. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { mayBeSameTopic } from '../leaders.ts';
import { byTopic, placeOf, type TopicPartition } from '../partition-offsets.ts';
import type { OffsetAndEpoch } from '../reader/fetched-records.ts';
import { refuse } from '../refused.ts';
import type { Group, Membership } from './group.ts';

const REQUIRE_STABLE_VERSION = 7;
const TOPIC_ERRORS: ReadonlySet<number> = new Set([ErrorCode.TOPIC_AUTHORIZATION_FAILED, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]);

function refuseFor({ groupId }: Group, topic: string, undone: string, errorCode: number): void {
  refuse(TOPIC_ERRORS.has(errorCode) ? `topic ${topic}` : `group ${groupId}`, undone, errorCode);
}

/** The keys come from `placeOf`. Fails with a retriable error while an open transaction has offsets for the partitions. */
export async function committedOffsets(
  group: Group,
  partitions: readonly TopicPartition[],
): Promise<Map<string, OffsetAndEpoch>> {
  const { kafka, groupId, signal } = group;
  const topics = byTopic(partitions).map(([name, of]) => ({ name, partitionIndexes: of.map(({ partition }) => partition) }));
  const requireStable = await kafka.takes('offsetFetch', REQUIRE_STABLE_VERSION);
  const answer = await kafka.coordinator(groupId, 'offsetFetch', { groupId, topics, requireStable }, { signal });
  const undone = 'does not report the committed offsets';
  refuse(`group ${groupId}`, undone, answer.errorCode);
  const found = new Map<string, OffsetAndEpoch>();
  for (const { name: topic, partitions: told } of answer.topics) {
    for (const { partitionIndex: partition, committedOffset, committedLeaderEpoch: leaderEpoch, errorCode } of told) {
      refuseFor(group, topic, undone, errorCode);
      if (committedOffset >= 0) found.set(placeOf({ topic, partition }), { offset: Number(committedOffset), leaderEpoch });
    }
  }
  return found;
}

/** An offset, and the topic to which it belongs. */
export interface Position extends OffsetAndEpoch {
  readonly topicId: string;
}

/**
 * Coordinators take offsets by the name of their topic, so the offset of a deleted topic would skip records of its successor.
 * This function commits only the other offsets, and then throws as a coordinator does for a deleted topic.
 */
export async function commitOffsets(
  group: Group,
  { memberId, epoch }: Pick<Membership, 'memberId' | 'epoch'>,
  offsets: readonly (TopicPartition & Position)[],
): Promise<void> {
  const { kafka, groupId, instanceId, signal } = group;
  const wanted = { topics: byTopic(offsets).map(([name]) => ({ name })), allowAutoTopicCreation: false };
  const metadata = await kafka.coordinator(groupId, 'metadata', wanted, { signal });
  const known = new Map(metadata.topics.map((topic) => [topic.name, topic]));
  const isDeleted = ({ topic, topicId }: TopicPartition & Position): boolean => {
    const found = known.get(topic);
    return found?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION || !mayBeSameTopic(topicId, found?.topicId ?? topicId);
  };
  const topics = byTopic(offsets.filter((one) => !isDeleted(one))).map(([name, of]) => ({
    name,
    partitions: of.map(({ partition, offset, leaderEpoch }) => ({
      partitionIndex: partition,
      committedOffset: offset,
      committedLeaderEpoch: leaderEpoch,
      committedMetadata: '',
    })),
  }));
  const request = { groupId, generationIdOrMemberEpoch: epoch, memberId, groupInstanceId: instanceId, topics };
  const answer = topics.length === 0 ? undefined : await kafka.coordinator(groupId, 'offsetCommit', request, { signal });
  const undone = 'did not accept the offsets';
  for (const { name, partitions } of answer?.topics ?? [])
    for (const { errorCode } of partitions) refuseFor(group, name, undone, errorCode);
  for (const { topic } of offsets.filter(isDeleted))
    refuse(`topic ${topic}`, undone, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, 'it was deleted');
}
