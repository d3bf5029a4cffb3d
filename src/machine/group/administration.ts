/** DescribeGroups, ListGroups and DeleteGroups; expiry of offsets and groups; offsets of deleted topics. */
import type { Request, Response } from '../../wire/message-types.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { sortLikeTimelineHashMap } from '../../wire/java-hash.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import type { TopicsChange } from '../machine.ts';
import type { ConsumerGroup } from './consumer/consumer-group.ts';
import { describeConsumerGroup } from './consumer/consumer-kind.ts';
import { NOT_DESCRIBED, describedGroups } from './epochs/members.ts';
import type { Group } from './group.ts';
import { isOfOtherTopic } from './offsets.ts';
import { type StoredOffset, offsetTombstone } from './record.ts';
import { partitionsIn } from './stored-offsets.ts';
import type { GroupState } from './transitions.ts';
import { type Turn, reply } from './turn.ts';

/** First version that reports a missing group as an error (KIP-1043). Earlier versions describe it as Dead. */
const NOT_FOUND_FROM_VERSION = 6;

export function describe(turn: Turn, requestId: number, groupIds: readonly string[], apiVersion: number): void {
  reply(turn, requestId, { kind: 'describe', groups: groupIds.map((groupId) => describeOne(turn, groupId, apiVersion)) });
}

function describeOne(turn: Turn, groupId: string, apiVersion: number): Response<'describeGroups'>['groups'][number] {
  const group = turn.find(groupId);
  const described = group?.describe?.();
  if (described !== undefined) return described;
  const dead: Response<'describeGroups'>['groups'][number] = {
    errorCode: ErrorCode.NONE,
    groupId,
    groupState: 'Dead' satisfies GroupState,
    protocolType: '',
    protocolData: '',
    members: [],
  };
  if (apiVersion < NOT_FOUND_FROM_VERSION) return dead;
  const errorMessage = group === undefined ? `Group ${groupId} not found.` : `Group ${groupId} is not a classic group.`;
  return { ...dead, errorCode: ErrorCode.GROUP_ID_NOT_FOUND, errorMessage };
}

export function describeConsumers(turn: Turn, requestId: number, groupIds: readonly string[]): void {
  const describeOwn = (group: ConsumerGroup) => describeConsumerGroup(turn, group);
  const groups = describedGroups(turn, 'consumer', groupIds, NOT_DESCRIBED, describeOwn);
  reply(turn, requestId, { kind: 'describeConsumers', groups });
}

export function list(turn: Turn, requestId: number, request: Request<'listGroups'>): void {
  const { durable } = turn;
  const states = new Set(request.statesFilter.map((state) => state.toLowerCase().trim()));
  const types = new Set(request.typesFilter.map((type) => type.toLowerCase()));
  const groups: Response<'listGroups'>['groups'][number][] = [];
  for (const groupId of sortLikeTimelineHashMap([...durable.groups.keys()], (id) => id, durable.mostGroups)) {
    const group = turn.find(groupId);
    if (group === undefined) continue;
    const listed = { groupId, protocolType: group.protocolType, groupState: group.state, groupType: group.type };
    if (states.size > 0 && !states.has(listed.groupState.toLowerCase())) continue;
    if (types.size > 0 && !types.has(listed.groupType.toLowerCase())) continue;
    groups.push(listed);
  }
  reply(turn, requestId, { kind: 'list', groups });
}

export function deleteGroups(turn: Turn, requestId: number, groupIds: readonly string[]): void {
  const { durable } = turn;
  const results = groupIds.map((groupId): Response<'deleteGroups'>['results'][number] => {
    const group = turn.find(groupId);
    if (group === undefined) return { groupId, errorCode: ErrorCode.GROUP_ID_NOT_FOUND };
    if (!group.isEmpty) return { groupId, errorCode: ErrorCode.NON_EMPTY_GROUP };
    for (const [topic, partitions] of partitionsIn([durable.offsets, ...durable.openTransactions.values()], groupId)) {
      for (const partition of partitions) turn.records.push(offsetTombstone(groupId, topic, partition));
    }
    turn.records.push(...group.tombstones());
    return { groupId, errorCode: ErrorCode.NONE };
  });
  reply(turn, requestId, { kind: 'deleteGroups', results });
}

/**
 * Deletes the committed offsets of deleted topics. An offset committed with a topic id belongs to that topic only. An offset
 * committed without a topic id belongs to any topic with that name.
 */
export function topicsChanged(turn: Turn, requestId: number, change: TopicsChange): void {
  const { deleted } = change;
  topicsSeenBefore(turn, change);
  for (const offsets of [turn.durable.offsets, ...turn.durable.openTransactions.values()]) {
    for (const groupId of offsets.groupIds()) {
      for (const { name, id } of deleted) {
        for (const [partition, offset] of offsets.ofGroup(groupId)?.get(name) ?? []) {
          if (offset.topicId === ZERO_UUID || offset.topicId === id) turn.records.push(offsetTombstone(groupId, name, partition));
        }
      }
    }
  }
  reply(turn, requestId, { kind: 'topicsChanged' });
}

/** Deletes the offsets of topics that were deleted while no coordinator had loaded them, or just before a crash. */
export function removeOffsetsOfDeleted({ durable, topics, records }: Turn): void {
  for (const offsets of [durable.offsets, ...durable.openTransactions.values()]) {
    for (const groupId of offsets.groupIds()) {
      for (const [name, partitions] of offsets.ofGroup(groupId) ?? []) {
        const id = topics.named(name)?.id;
        for (const [partition, offset] of partitions)
          if (id === undefined || isOfOtherTopic(offset, id)) records.push(offsetTombstone(groupId, name, partition));
      }
    }
  }
}

/** Makes each group that subscribes to one of these topics check its topics again at the next heartbeat. */
function topicsSeenBefore(turn: Turn, { deleted, grown, moved = [] }: TopicsChange): void {
  const { volatile, topics } = turn;
  const { seenAt, hashes } = volatile.topics;
  if (grown.length > 0) volatile.topics.lastCreated = topics.version;
  const names = [...deleted, ...grown, ...moved].map(({ name }) => name);
  for (const name of names) hashes.delete(name);
  for (const groupId of seenAt.keys()) {
    const group = turn.find(groupId);
    if (group === undefined || names.some((name) => group.isSubscribedTo(name))) seenAt.delete(groupId);
  }
}

/** Expires offsets past their retention, and an empty group together with its last offset (KIP-211). */
export function expire(turn: Turn, groupIds: Iterable<string> = turn.durable.groups.keys()): void {
  for (const groupId of groupIds) {
    const group = turn.find(groupId);
    if (group?.expires !== true) continue;
    if (expireOffsets(turn, groupId, group) && group.isEmpty) turn.records.push(...group.tombstones());
  }
}

/** True when the group has no offsets left. */
function expireOffsets(turn: Turn, groupId: string, group: Group): boolean {
  const open = partitionsIn(turn.durable.openTransactions.values(), groupId);
  const offsets = turn.durable.offsets.ofGroup(groupId);
  if (offsets === undefined) return open.size === 0;
  const retainedSince = group.retainedSince();
  if (retainedSince === null) return false;
  let all = true;
  for (const [topic, partitions] of offsets) {
    const isKept = group.isSubscribedTo(topic);
    for (const [partition, offset] of partitions) {
      if (isKept || open.get(topic)?.has(partition) || !isExpired(turn, offset, retainedSince(offset))) all = false;
      else turn.records.push(offsetTombstone(groupId, topic, partition));
    }
  }
  return all && open.size === 0;
}

function isExpired(turn: Turn, offset: StoredOffset, sinceMs: number): boolean {
  const { timeMs } = turn.now;
  return offset.expireTimestampMs === null
    ? timeMs - sinceMs >= turn.config.offsetsRetentionMs
    : BigInt(timeMs) >= offset.expireTimestampMs;
}
