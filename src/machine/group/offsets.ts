/** OffsetCommit, OffsetFetch and OffsetDelete (KIP-447 stable reads, KIP-496 deletion, KIP-848 errors). */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Request } from '../../wire/message-types.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import { OFFSET_COMMIT_NEW_ERRORS, checkCommitWithoutGroup } from './commit-errors.ts';
import type { Group } from './group.ts';
import type { GroupInput } from './input.ts';
import { checkedInstanceId, checkOlderCommit } from './older-rules.ts';
import { type StoredOffset, offsetRecord, offsetTombstone } from './record.ts';
import { type TopicOffsets, partitionsIn } from './stored-offsets.ts';
import { type Turn, refuse, reply } from './turn.ts';

const NO_RETENTION_TIME = -1n;
const NO_OFFSET = -1n;

type CommitInput = Extract<GroupInput, { kind: 'commit' }>;
type AdvanceInput = Extract<GroupInput, { kind: 'advanceOffsets' }>;

export function commit(turn: Turn, requestId: number, input: CommitInput): void {
  const { request, client } = input;
  const group = turn.find(request.groupId);
  const error =
    checkOlderCommit(turn, group, request) ??
    group?.checkCommit({ ...request, groupInstanceId: checkedInstanceId(turn, group.classic, request) }, client.apiVersion) ??
    checkCommitWithoutGroup(request.generationIdOrMemberEpoch, client.apiVersion >= OFFSET_COMMIT_NEW_ERRORS);
  if (error !== ErrorCode.NONE) return refuse(turn, requestId, error);
  const refused = group === undefined ? ErrorCode.NONE : checkPartitions(turn, group, request);
  if (refused !== ErrorCode.NONE) return refuse(turn, requestId, refused);
  group?.renewMemberSession?.(turn, request.memberId);
  const { retentionTimeMs } = request;
  const expireTimestampMs =
    retentionTimeMs === NO_RETENTION_TIME ? null : BigInt.asIntN(64, BigInt(turn.now.timeMs) + retentionTimeMs);
  reply(turn, requestId, { kind: 'commit', response: { topics: commitTopics(turn, request, expireTimestampMs) } });
}

/**
 * The first error of any partition. Partitions whose metadata is too long are skipped, since each of them gets its own error
 * later.
 */
export function checkPartitions(
  turn: Turn,
  group: Group,
  request: Request<'offsetCommit'> | Request<'txnOffsetCommit'>,
): ErrorCode {
  for (const { name, topicId, partitions } of request.topics) {
    for (const { partitionIndex, committedMetadata } of partitions) {
      if ((committedMetadata ?? '').length > turn.config.offsetMetadataMaxBytes) continue;
      const error = group.checkPartition?.(request, topicId, partitionIndex, name) ?? ErrorCode.NONE;
      if (error !== ErrorCode.NONE) return error;
    }
  }
  return ErrorCode.NONE;
}

/** Writes the records of a commit, and returns the topics of the response. */
export function commitTopics(
  turn: Turn,
  { groupId, topics }: Request<'offsetCommit'> | Request<'txnOffsetCommit'>,
  expireTimestampMs: bigint | null,
) {
  return topics.map(({ name, topicId, partitions }) => ({
    name,
    topicId,
    partitions: partitions.map(({ partitionIndex, committedOffset, committedLeaderEpoch: leaderEpoch, committedMetadata }) => {
      const metadata = committedMetadata ?? '';
      if (metadata.length > turn.config.offsetMetadataMaxBytes) {
        return { partitionIndex, errorCode: ErrorCode.OFFSET_METADATA_TOO_LARGE };
      }
      const commitTimestampMs = turn.now.timeMs;
      const offset = { committedOffset, leaderEpoch, metadata, commitTimestampMs, expireTimestampMs, topicId };
      turn.records.push(offsetRecord(groupId, name, partitionIndex, offset));
      return { partitionIndex, errorCode: ErrorCode.NONE };
    }),
  }));
}

export function advanceOffsets(turn: Turn, requestId: number, { groupId, offsets }: AdvanceInput): void {
  for (const { topic, topicId, partition, offset } of turn.find(groupId) === undefined ? [] : offsets) {
    if ((turn.durable.offsets.get(groupId, topic, partition)?.committedOffset ?? NO_OFFSET) >= offset) continue;
    const committed = { committedOffset: BigInt(offset), leaderEpoch: -1, metadata: '', topicId };
    const times = { commitTimestampMs: turn.now.timeMs, expireTimestampMs: null };
    turn.records.push(offsetRecord(groupId, topic, partition, { ...committed, ...times }));
  }
  reply(turn, requestId, { kind: 'advanceOffsets' });
}

export function fetch(
  turn: Turn,
  requestId: number,
  asked: Request<'offsetFetch'>['groups'][number],
  requireStable: boolean,
): void {
  const { groupId } = asked;
  const error = turn.find(groupId)?.checkFetch?.(asked) ?? ErrorCode.NONE;
  if (error !== ErrorCode.NONE) return refuse(turn, requestId, error);
  const offsets = turn.durable.offsets.ofGroup(groupId);
  const unstable = requireStable ? partitionsIn(turn.durable.openTransactions.values(), groupId) : undefined;
  const topics = asked.topics ?? allTopics(offsets);
  const response = topics.map(({ name, topicId, partitionIndexes }) => {
    // The offsets of a deleted topic remain if their tombstones were refused.
    const id = topicId === ZERO_UUID ? (turn.topics.named(name)?.id ?? ZERO_UUID) : topicId;
    const partitions = partitionIndexes.map((partitionIndex) => {
      if (unstable?.get(name)?.has(partitionIndex)) return noOffset(partitionIndex, ErrorCode.UNSTABLE_OFFSET_COMMIT);
      const offset = offsets?.get(name)?.get(partitionIndex);
      if (offset === undefined || isOfOtherTopic(offset, id)) return noOffset(partitionIndex, ErrorCode.NONE);
      const { committedOffset, leaderEpoch: committedLeaderEpoch, metadata } = offset;
      return { partitionIndex, committedOffset, committedLeaderEpoch, metadata, errorCode: ErrorCode.NONE };
    });
    return { name, topicId, partitions };
  });
  reply(turn, requestId, { kind: 'fetch', response: { groupId, topics: response, errorCode: ErrorCode.NONE } });
}

function allTopics(offsets: TopicOffsets = new Map()) {
  return [...offsets].map(([name, partitions]) => ({ name, topicId: ZERO_UUID, partitionIndexes: [...partitions.keys()] }));
}

function noOffset(partitionIndex: number, errorCode: ErrorCode) {
  return { partitionIndex, committedOffset: NO_OFFSET, committedLeaderEpoch: -1, metadata: '', errorCode };
}

/** Whether the topic was deleted and recreated after the commit. */
export function isOfOtherTopic(offset: StoredOffset, topicId: string): boolean {
  return offset.topicId !== ZERO_UUID && topicId !== ZERO_UUID && offset.topicId !== topicId;
}

export function deleteOffsets(turn: Turn, requestId: number, request: Request<'offsetDelete'>): void {
  const { groupId } = request;
  const group = turn.find(groupId);
  const error = group?.checkDeleteOffsets() ?? ErrorCode.GROUP_ID_NOT_FOUND;
  if (group === undefined || error !== ErrorCode.NONE) return refuse(turn, requestId, error);
  const topics = request.topics.map((topic) => {
    const errorCode = group.isSubscribedTo(topic.name) ? ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC : ErrorCode.NONE;
    const partitions = topic.partitions.map(({ partitionIndex }) => {
      if (errorCode === ErrorCode.NONE && hasOffset(turn, groupId, topic.name, partitionIndex)) {
        turn.records.push(offsetTombstone(groupId, topic.name, partitionIndex));
      }
      return { partitionIndex, errorCode };
    });
    return { name: topic.name, partitions };
  });
  reply(turn, requestId, { kind: 'deleteOffsets', response: { errorCode: ErrorCode.NONE, topics } });
}

function hasOffset({ durable }: Turn, groupId: string, topic: string, partition: number): boolean {
  const all = [durable.offsets, ...durable.openTransactions.values()];
  return all.some((offsets) => offsets.get(groupId, topic, partition) !== undefined);
}
