/**
 * DescribeGroups, ListGroups and DeleteGroups; expiry of offsets and groups; offsets of deleted
 * topics.
 */
import type { Request, Response } from '../../wire/message-types.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { sortLikeTimelineHashMap } from '../../wire/java-hash.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import type { TopicsChange } from '../machine.ts';
import { getChangedTopicNames, selectDeletedTopics } from './changed-topics.ts';
import type { ConsumerGroup } from './consumer/consumer-group.ts';
import { describeConsumerGroup } from './consumer/consumer-group-adapter.ts';
import {
  EMPTY_GROUP_DESCRIPTION,
  describeGroupsOfType,
  findGroupOfType,
} from './epochs/members.ts';
import type { Group } from './group.ts';
import { isTopicIdMismatch } from './offsets.ts';
import { type StoredOffset, buildOffsetTombstone } from './record.ts';
import type { ShareGroup } from './share/share-group.ts';
import { collectPartitionsWithOffsets } from './stored-offsets.ts';
import { isSubscribedToAny } from './subscriptions.ts';
import type { GroupState } from './transitions.ts';
import { type GroupStepContext, queueReply } from './step-context.ts';

/**
 * First version that reports a missing group as an error (KIP-1043). Earlier versions describe it
 * as Dead.
 */
const NOT_FOUND_FROM_VERSION = 6;

export function handleDescribeGroups(
  context: GroupStepContext,
  requestId: number,
  groupIds: readonly string[],
  apiVersion: number,
): void {
  queueReply(context, requestId, {
    kind: 'describe',
    groups: groupIds.map((groupId) => describeClassicGroup(context, groupId, apiVersion)),
  });
}

function describeClassicGroup(
  context: GroupStepContext,
  groupId: string,
  apiVersion: number,
): Response<'describeGroups'>['groups'][number] {
  const group = context.findGroup(groupId);
  const description = group?.describe?.();
  if (description !== undefined) return description;

  const deadGroupDescription: Response<'describeGroups'>['groups'][number] = {
    errorCode: ErrorCode.NONE,
    groupId,
    groupState: 'Dead' satisfies GroupState,
    protocolType: '',
    protocolData: '',
    members: [],
  };
  if (apiVersion < NOT_FOUND_FROM_VERSION) return deadGroupDescription;

  const errorMessage =
    group === undefined
      ? `Group ${groupId} not found.`
      : `Group ${groupId} is not a classic group.`;
  return { ...deadGroupDescription, errorCode: ErrorCode.GROUP_ID_NOT_FOUND, errorMessage };
}

export function handleConsumerGroupDescribe(
  context: GroupStepContext,
  requestId: number,
  groupIds: readonly string[],
): void {
  const describeGroup = (group: ConsumerGroup) => describeConsumerGroup(context, group);
  const groups = describeGroupsOfType(
    context,
    'consumer',
    groupIds,
    EMPTY_GROUP_DESCRIPTION,
    describeGroup,
  );
  queueReply(context, requestId, { kind: 'describeConsumers', groups });
}

export function handleListGroups(
  context: GroupStepContext,
  requestId: number,
  request: Request<'listGroups'>,
): void {
  const { durable } = context;
  const states = new Set(request.statesFilter.map((state) => state.toLowerCase().trim()));
  const types = new Set(request.typesFilter.map((type) => type.toLowerCase()));

  const groups: Response<'listGroups'>['groups'][number][] = [];
  const sortedGroupIds = sortLikeTimelineHashMap(
    [...durable.groups.keys()],
    (id) => id,
    durable.peakGroupCount,
  );
  for (const groupId of sortedGroupIds) {
    const group = context.findGroup(groupId);
    if (group === undefined) continue;

    const listedGroup = {
      groupId,
      protocolType: group.protocolType,
      groupState: group.state,
      groupType: group.type,
    };
    if (states.size > 0 && !states.has(listedGroup.groupState.toLowerCase())) continue;
    if (types.size > 0 && !types.has(listedGroup.groupType.toLowerCase())) continue;
    groups.push(listedGroup);
  }

  queueReply(context, requestId, { kind: 'list', groups });
}

export function handleDeleteGroups(
  context: GroupStepContext,
  requestId: number,
  groupIds: readonly string[],
): void {
  const { durable } = context;
  const results = groupIds.map((groupId): Response<'deleteGroups'>['results'][number] => {
    const group = context.findGroup(groupId);
    if (group === undefined) return { groupId, errorCode: ErrorCode.GROUP_ID_NOT_FOUND };
    if (!group.isEmpty) return { groupId, errorCode: ErrorCode.NON_EMPTY_GROUP };

    // Delete the group's committed offsets, and also those in open transactions, which would
    // otherwise reappear when the transaction commits.
    const offsetStores = [durable.offsets, ...durable.openTransactions.values()];
    for (const [topic, partitions] of collectPartitionsWithOffsets(offsetStores, groupId)) {
      for (const partition of partitions) {
        context.records.push(buildOffsetTombstone(groupId, topic, partition));
      }
    }

    context.records.push(...group.buildTombstones());
    return { groupId, errorCode: ErrorCode.NONE };
  });

  queueReply(context, requestId, { kind: 'deleteGroups', results });
}

/**
 * Makes groups refresh their metadata of the changed topics, and deletes the offsets of deleted
 * topics. An offset committed with a topic id belongs to that topic only. An offset committed
 * without a topic id belongs to any topic with that name.
 */
export function handleTopicsChanged(
  context: GroupStepContext,
  requestId: number,
  change: TopicsChange,
): void {
  invalidateTopicMetadata(context, change);
  if (change.deletedTopics.length > 0) removeOffsetsOfChangedTopics(context, change);

  queueReply(context, requestId, { kind: 'topicsChanged' });
}

function removeOffsetsOfChangedTopics(context: GroupStepContext, change: TopicsChange): void {
  for (const offsets of [context.durable.offsets, ...context.durable.openTransactions.values()]) {
    for (const groupId of offsets.groupIds()) {
      const groupOffsets = offsets.getGroupOffsets(groupId);
      if (groupOffsets === undefined) continue;

      for (const { name, id } of selectDeletedTopics(change, groupOffsets)) {
        for (const [partition, offset] of groupOffsets.get(name) ?? []) {
          if (offset.topicId === ZERO_UUID || offset.topicId === id) {
            context.records.push(buildOffsetTombstone(groupId, name, partition));
          }
        }
      }
    }
  }
}

/**
 * Deletes the offsets of topics that do not exist, or that now have another id. Such offsets remain
 * if a topic is deleted while no coordinator has loaded the group, or just before a crash.
 */
export function removeOffsetsOfDeletedTopics({ durable, topics, records }: GroupStepContext): void {
  for (const offsets of [durable.offsets, ...durable.openTransactions.values()]) {
    for (const groupId of offsets.groupIds()) {
      for (const [name, partitions] of offsets.getGroupOffsets(groupId) ?? []) {
        const id = topics.getByName(name)?.id;
        for (const [partition, offset] of partitions) {
          if (id === undefined || isTopicIdMismatch(offset, id)) {
            records.push(buildOffsetTombstone(groupId, name, partition));
          }
        }
      }
    }
  }
}

/**
 * Makes each group that subscribes to one of these topics check its topics again at the next
 * heartbeat.
 */
function invalidateTopicMetadata(context: GroupStepContext, change: TopicsChange): void {
  const { volatile, topics } = context;
  const { metadataRefreshEpochByGroupId, hashByTopicName } = volatile.topics;
  if (change.createdOrExpandedTopics.length > 0) {
    volatile.topics.lastTopicCreationVersion = topics.metadataRevision;
  }

  const changedTopicNames = getChangedTopicNames(change);
  if (hashByTopicName.size > 0) {
    for (const name of changedTopicNames) hashByTopicName.delete(name);
  }

  for (const groupId of metadataRefreshEpochByGroupId.keys()) {
    const group =
      findGroupOfType<ConsumerGroup>(context, 'consumer', groupId) ??
      findGroupOfType<ShareGroup>(context, 'share', groupId);
    // Drop the entry of an empty group, too. It matches no topic, so it would otherwise stay in the
    // map, and each later change would visit it again.
    const isStillFresh =
      group !== undefined &&
      group.members.size > 0 &&
      !isSubscribedToAny(group.subscriptions, changedTopicNames);
    if (!isStillFresh) metadataRefreshEpochByGroupId.delete(groupId);
  }
}

/**
 * Expires offsets past their retention, and an empty group together with its last offset (KIP-211).
 */
export function expireGroupsAndOffsets(
  context: GroupStepContext,
  groupIds: Iterable<string> = context.durable.groups.keys(),
): void {
  for (const groupId of groupIds) {
    const group = context.findGroup(groupId);
    if (group?.canExpire !== true) continue;

    const hasNoOffsetsLeft = expireOffsets(context, groupId, group);
    if (hasNoOffsetsLeft && group.isEmpty) {
      context.records.push(...group.buildTombstones());
    }
  }
}

/**
 * Queues tombstones for the group's expired offsets. Returns true if the group then has no offsets
 * left.
 */
function expireOffsets(context: GroupStepContext, groupId: string, group: Group): boolean {
  const pendingTransactionalPartitions = collectPartitionsWithOffsets(
    context.durable.openTransactions.values(),
    groupId,
  );
  const offsets = context.durable.offsets.getGroupOffsets(groupId);
  if (offsets === undefined) return pendingTransactionalPartitions.size === 0;

  const getRetentionStartMs = group.getOffsetRetentionStartResolver();
  if (getRetentionStartMs === null) return false;

  let areAllExpired = true;
  for (const [topic, partitions] of offsets) {
    const isSubscribed = group.isSubscribedTo(topic);
    for (const [partition, offset] of partitions) {
      // A subscriber needs its offset however old it is, to resume after a rebalance. A tombstone
      // would also delete the offset that an open transaction is about to commit.
      const isInUse = isSubscribed || pendingTransactionalPartitions.get(topic)?.has(partition);
      if (isInUse || !isExpired(context, offset, getRetentionStartMs(offset))) {
        areAllExpired = false;
      } else {
        context.records.push(buildOffsetTombstone(groupId, topic, partition));
      }
    }
  }

  return areAllExpired && pendingTransactionalPartitions.size === 0;
}

function isExpired(
  context: GroupStepContext,
  offset: StoredOffset,
  retentionStartMs: number,
): boolean {
  const { volatile, config, now } = context;
  const { expireTimestampMs, commitTimestampMs } = offset;
  if (expireTimestampMs === null) {
    return (
      volatile.offsetAges.measureMs(offset, retentionStartMs, now) >= config.offsetsRetentionMs
    );
  }

  const ageMs = volatile.offsetAges.measureMs(offset, commitTimestampMs, now);
  return ageMs >= expireTimestampMs - BigInt(commitTimestampMs);
}
