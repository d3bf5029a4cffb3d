/**
 * Reads and commits the offsets of a member's partitions. The functions throw a Refusal if the
 * coordinator reports an error, and leave retries to their callers.
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { mayBeSameTopic } from '../leaders.ts';
import { groupByTopic, toPartitionKey, type TopicPartition } from '../partition-offsets.ts';
import type { OffsetAndEpoch } from '../reader/fetched-records.ts';
import { throwOnErrorCode } from '../protocol-errors.ts';
import type { GroupContext, Membership } from './group.ts';

const REQUIRE_STABLE_VERSION = 7;

const TOPIC_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
]);

function throwOnPartitionError(
  { groupId }: GroupContext,
  topic: string,
  failureText: string,
  errorCode: number,
): void {
  throwOnErrorCode(
    TOPIC_ERRORS.has(errorCode) ? `topic ${topic}` : `group ${groupId}`,
    failureText,
    errorCode,
  );
}

/**
 * Returns the committed offsets by `toPartitionKey`, and omits partitions without one. Fails with a
 * retriable error while an open transaction has offsets for the partitions.
 */
export async function fetchStableCommittedOffsets(
  group: GroupContext,
  partitions: readonly TopicPartition[],
): Promise<Map<string, OffsetAndEpoch>> {
  const { kafka, groupId, signal } = group;
  const topics = groupByTopic(partitions).map(([name, topicPartitions]) => ({
    name,
    partitionIndexes: topicPartitions.map(({ partition }) => partition),
  }));
  const requireStable = await kafka.supportsApi('offsetFetch', REQUIRE_STABLE_VERSION);
  const response = await kafka.sendToCoordinator(
    groupId,
    'offsetFetch',
    { groupId, topics, requireStable },
    { signal },
  );

  const failureText = 'does not report the committed offsets';
  throwOnErrorCode(`group ${groupId}`, failureText, response.errorCode);

  const offsetsByPartition = new Map<string, OffsetAndEpoch>();
  for (const { name: topic, partitions: partitionResponses } of response.topics) {
    for (const partitionResponse of partitionResponses) {
      const { partitionIndex: partition, committedOffset, errorCode } = partitionResponse;
      throwOnPartitionError(group, topic, failureText, errorCode);
      if (committedOffset >= 0) {
        offsetsByPartition.set(toPartitionKey({ topic, partition }), {
          offset: Number(committedOffset),
          leaderEpoch: partitionResponse.committedLeaderEpoch,
        });
      }
    }
  }

  return offsetsByPartition;
}

/** An offset, and the topic to which it belongs. */
export interface CommitPosition extends OffsetAndEpoch {
  readonly topicId: string;
}

/**
 * Commits the offsets, except those of deleted topics. Coordinators store offsets by topic name, so
 * such an offset would skip records of a new topic with the same name. If a topic was deleted,
 * throws UNKNOWN_TOPIC_OR_PARTITION after the commit, as a coordinator does.
 */
export async function commitOffsets(
  group: GroupContext,
  { memberId, epoch }: Pick<Membership, 'memberId' | 'epoch'>,
  offsets: readonly (TopicPartition & CommitPosition)[],
): Promise<void> {
  const { kafka, groupId, instanceId, signal } = group;
  const metadataRequest = {
    topics: groupByTopic(offsets).map(([name]) => ({ name })),
    allowAutoTopicCreation: false,
  };
  const metadata = await kafka.sendToCoordinator(groupId, 'metadata', metadataRequest, { signal });
  const metadataByTopic = new Map(metadata.topics.map((topic) => [topic.name, topic]));

  const isDeleted = ({ topic, topicId }: TopicPartition & CommitPosition): boolean => {
    const topicMetadata = metadataByTopic.get(topic);
    if (topicMetadata?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return true;
    return !mayBeSameTopic(topicId, topicMetadata?.topicId ?? topicId);
  };

  const committableOffsets = offsets.filter((partitionOffset) => !isDeleted(partitionOffset));
  const topics = groupByTopic(committableOffsets).map(([name, topicPartitions]) => ({
    name,
    partitions: topicPartitions.map(({ partition, offset, leaderEpoch }) => ({
      partitionIndex: partition,
      committedOffset: offset,
      committedLeaderEpoch: leaderEpoch,
      committedMetadata: '',
    })),
  }));
  const request = {
    groupId,
    generationIdOrMemberEpoch: epoch,
    memberId,
    groupInstanceId: instanceId,
    topics,
  };
  const response =
    topics.length === 0
      ? undefined
      : await kafka.sendToCoordinator(groupId, 'offsetCommit', request, { signal });

  const failureText = 'did not accept the offsets';
  for (const { name, partitions } of response?.topics ?? []) {
    for (const { errorCode } of partitions) {
      throwOnPartitionError(group, name, failureText, errorCode);
    }
  }
  for (const { topic } of offsets.filter(isDeleted)) {
    throwOnErrorCode(
      `topic ${topic}`,
      failureText,
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      'it was deleted',
    );
  }
}
