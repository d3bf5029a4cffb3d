/**
 * OffsetCommit, OffsetFetch and OffsetDelete (KIP-447 stable reads, KIP-496 deletion, KIP-848
 * errors).
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Request } from '../../wire/message-types.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import { OFFSET_COMMIT_KIP_848_MIN_VERSION, checkCommitWithoutGroup } from './commit-errors.ts';
import type { Group } from './group.ts';
import type { GroupInput } from './input.ts';
import { getEffectiveInstanceId, checkCommitAsOlderRelease } from './older-rules.ts';
import { type StoredOffset, buildOffsetCommitRecord, buildOffsetTombstone } from './record.ts';
import { type TopicOffsets, collectPartitionsWithOffsets } from './stored-offsets.ts';
import { type GroupStepContext, replyWithError, queueReply } from './step-context.ts';

const NO_RETENTION_TIME = -1n;
const NO_OFFSET = -1n;

type CommitInput = Extract<GroupInput, { kind: 'commit' }>;

export function handleOffsetCommit(
  context: GroupStepContext,
  requestId: number,
  input: CommitInput,
): void {
  const { request } = input;
  const group = context.findGroup(request.groupId);
  const error = checkCommitter(context, group, input);
  if (error !== ErrorCode.NONE) return replyWithError(context, requestId, error);

  const partitionError =
    group === undefined ? ErrorCode.NONE : validateCommitPartitions(context, group, request);
  if (partitionError !== ErrorCode.NONE) return replyWithError(context, requestId, partitionError);

  group?.renewMemberSession?.(context, request.memberId);

  const { retentionTimeMs } = request;
  const expireTimestampMs =
    retentionTimeMs === NO_RETENTION_TIME
      ? null
      : BigInt.asIntN(64, BigInt(context.now.timeMs) + retentionTimeMs);

  const topics = commitTopicOffsets(context, request, expireTimestampMs);
  queueReply(context, requestId, { kind: 'commit', response: { topics } });
}

/** Checks that the sender may commit offsets for the group. */
function checkCommitter(
  context: GroupStepContext,
  group: Group | undefined,
  { request, client }: CommitInput,
): ErrorCode {
  const olderReleaseError = checkCommitAsOlderRelease(context, group, request);
  if (olderReleaseError !== undefined) return olderReleaseError;

  if (group === undefined) {
    const supportsKip848Errors = client.apiVersion >= OFFSET_COMMIT_KIP_848_MIN_VERSION;
    return checkCommitWithoutGroup(request.generationIdOrMemberEpoch, supportsKip848Errors);
  }

  const groupInstanceId = getEffectiveInstanceId(context, group.classicGroup, request);
  return group.checkCommit({ ...request, groupInstanceId }, client.apiVersion);
}

/**
 * Checks that the sender may commit each partition, and returns the first error. Partitions whose
 * metadata is too long are skipped, since each of them gets its own error later.
 */
export function validateCommitPartitions(
  context: GroupStepContext,
  group: Group,
  request: Request<'offsetCommit'> | Request<'txnOffsetCommit'>,
): ErrorCode {
  for (const { name, topicId, partitions } of request.topics) {
    for (const { partitionIndex, committedMetadata } of partitions) {
      if (isMetadataTooLarge(context, committedMetadata)) continue;

      const error =
        group.checkPartition?.(request, topicId, partitionIndex, name) ?? ErrorCode.NONE;
      if (error !== ErrorCode.NONE) return error;
    }
  }
  return ErrorCode.NONE;
}

/** Writes the records of a commit, and returns the topics of the response. */
export function commitTopicOffsets(
  context: GroupStepContext,
  { groupId, topics }: Request<'offsetCommit'> | Request<'txnOffsetCommit'>,
  expireTimestampMs: bigint | null,
) {
  return topics.map(({ name, topicId, partitions }) => ({
    name,
    topicId,
    partitions: partitions.map((partition) => {
      const { partitionIndex, committedOffset, committedLeaderEpoch: leaderEpoch } = partition;
      const metadata = partition.committedMetadata ?? '';
      if (isMetadataTooLarge(context, partition.committedMetadata)) {
        return { partitionIndex, errorCode: ErrorCode.OFFSET_METADATA_TOO_LARGE };
      }

      const commitTimestampMs = context.now.timeMs;
      const offset = {
        committedOffset,
        leaderEpoch,
        metadata,
        commitTimestampMs,
        expireTimestampMs,
        topicId,
      };
      context.records.push(buildOffsetCommitRecord(groupId, name, partitionIndex, offset));
      return { partitionIndex, errorCode: ErrorCode.NONE };
    }),
  }));
}

export function handleOffsetFetch(
  context: GroupStepContext,
  requestId: number,
  groupRequest: Request<'offsetFetch'>['groups'][number],
  requireStable: boolean,
): void {
  const { groupId } = groupRequest;
  const error = context.findGroup(groupId)?.checkFetch?.(groupRequest) ?? ErrorCode.NONE;
  if (error !== ErrorCode.NONE) return replyWithError(context, requestId, error);

  const offsets = context.durable.offsets.getGroupOffsets(groupId);
  const unstablePartitions = requireStable
    ? collectPartitionsWithOffsets(context.durable.openTransactions.values(), groupId)
    : undefined;
  const topics = groupRequest.topics ?? listCommittedTopics(offsets);

  const response = topics.map(({ name, topicId, partitionIndexes }) => {
    // Look up the topic's current id, to hide the offsets of a deleted topic of the same name.
    // Those remain if the write of their tombstones has failed.
    const id = topicId === ZERO_UUID ? (context.topics.getByName(name)?.id ?? ZERO_UUID) : topicId;
    const partitions = partitionIndexes.map((partitionIndex) => {
      // An open transaction may still move this offset. A consumer that began at the old one would
      // process that transaction's input again.
      if (unstablePartitions?.get(name)?.has(partitionIndex)) {
        return buildNoOffsetResponse(partitionIndex, ErrorCode.UNSTABLE_OFFSET_COMMIT);
      }

      const offset = offsets?.get(name)?.get(partitionIndex);
      if (offset === undefined || isTopicIdMismatch(offset, id)) {
        return buildNoOffsetResponse(partitionIndex, ErrorCode.NONE);
      }

      const { committedOffset, leaderEpoch: committedLeaderEpoch, metadata } = offset;
      return {
        partitionIndex,
        committedOffset,
        committedLeaderEpoch,
        metadata,
        errorCode: ErrorCode.NONE,
      };
    });
    return { name, topicId, partitions };
  });

  queueReply(context, requestId, {
    kind: 'fetch',
    response: { groupId, topics: response, errorCode: ErrorCode.NONE },
  });
}

function listCommittedTopics(offsets: TopicOffsets = new Map()) {
  return [...offsets].map(([name, partitions]) => ({
    name,
    topicId: ZERO_UUID,
    partitionIndexes: [...partitions.keys()],
  }));
}

function buildNoOffsetResponse(partitionIndex: number, errorCode: ErrorCode) {
  return {
    partitionIndex,
    committedOffset: NO_OFFSET,
    committedLeaderEpoch: -1,
    metadata: '',
    errorCode,
  };
}

/** Whether the topic was deleted and recreated after the commit. */
export function isTopicIdMismatch(offset: StoredOffset, topicId: string): boolean {
  return offset.topicId !== ZERO_UUID && topicId !== ZERO_UUID && offset.topicId !== topicId;
}

export function handleOffsetDelete(
  context: GroupStepContext,
  requestId: number,
  request: Request<'offsetDelete'>,
): void {
  const { groupId } = request;
  const group = context.findGroup(groupId);
  const error = group?.checkDeleteOffsets() ?? ErrorCode.GROUP_ID_NOT_FOUND;
  if (group === undefined || error !== ErrorCode.NONE) {
    return replyWithError(context, requestId, error);
  }

  const topics = request.topics.map((topic) => {
    // Keep the offsets of a subscribed topic. Without them, a running consumer would skip or repeat
    // records after the next rebalance.
    const errorCode = group.isSubscribedTo(topic.name)
      ? ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC
      : ErrorCode.NONE;
    const partitions = topic.partitions.map(({ partitionIndex }) => {
      if (errorCode === ErrorCode.NONE && hasOffset(context, groupId, topic.name, partitionIndex)) {
        context.records.push(buildOffsetTombstone(groupId, topic.name, partitionIndex));
      }
      return { partitionIndex, errorCode };
    });
    return { name: topic.name, partitions };
  });

  queueReply(context, requestId, {
    kind: 'deleteOffsets',
    response: { errorCode: ErrorCode.NONE, topics },
  });
}

function hasOffset(
  { durable }: GroupStepContext,
  groupId: string,
  topic: string,
  partition: number,
): boolean {
  const offsetStores = [durable.offsets, ...durable.openTransactions.values()];
  return offsetStores.some((offsets) => offsets.get(groupId, topic, partition) !== undefined);
}

function isMetadataTooLarge({ config }: GroupStepContext, metadata: string | null): boolean {
  return metadata !== null && metadata.length > config.offsetMetadataMaxBytes;
}
