/**
 * ShareGroupHeartbeat: a member joins, reports its subscription, receives its assignment, and
 * leaves.
 */
import { ErrorCode } from '../../../wire/generated/errors.ts';
import type { Request, Response } from '../../../wire/message-types.ts';
import { isSameAssignment } from '../assignor/assignor.ts';
import { MemberState, isReconciled, withMemberChanges } from '../epoch-group.ts';
import { removeMembers } from '../epochs/deadlines.ts';
import {
  getGroupOrError,
  getMemberOrError,
  validateMemberEpoch,
  checkGroupCapacity,
} from '../epochs/members.ts';
import { buildGroupEpochRecord, toTopicPartitionList } from '../epochs/records.ts';
import type { GroupClient } from '../group-client.ts';
import { type GroupRequestError, isGroupRequestError } from '../refusal.ts';
import { isTopicMetadataFresh, computeMetadataHash } from '../seen-topics.ts';
import type { ShareGroupConfig, ShareInput } from '../share-input.ts';
import { cloneSubscriptions, adjustSubscriberCounts } from '../subscriptions.ts';
import { resolveTopicIds } from '../topic-names.ts';
import { type GroupStepContext, renewSession, queueReply } from '../step-context.ts';
import { initializeMissingShareState } from './initialization.ts';
import { type ShareGroup, type ShareMember, SHARE_RECORD_CODEC } from './share-group.ts';
import {
  type ShareTargetAssignment,
  getOrComputeShareTargetAssignment,
  haveInitializedPartitionsChanged,
} from './target.ts';
import { JOIN_GROUP_MEMBER_EPOCH, LEAVE_GROUP_MEMBER_EPOCH } from '../../../wire/special-values.ts';

type HeartbeatInput = Extract<ShareInput, { kind: 'heartbeat' }>;
type HeartbeatResponse = Response<'shareGroupHeartbeat'>;

export function handleShareGroupHeartbeat(
  context: GroupStepContext,
  requestId: number,
  { request, client }: HeartbeatInput,
  config: ShareGroupConfig,
): void {
  const result =
    request.memberEpoch === LEAVE_GROUP_MEMBER_EPOCH
      ? processLeave(context, request)
      : processHeartbeat(context, request, client, config);

  queueReply(context, requestId, {
    kind: 'shareHeartbeat',
    response: isGroupRequestError(result) ? buildErrorResponse(result) : result,
  });
}

function buildErrorResponse({ error, message }: GroupRequestError): HeartbeatResponse {
  return {
    throttleTimeMs: 0,
    errorCode: error,
    errorMessage: message,
    memberEpoch: 0,
    heartbeatIntervalMs: 0,
  };
}

function processLeave(
  context: GroupStepContext,
  { groupId, memberId, memberEpoch }: Request<'shareGroupHeartbeat'>,
): HeartbeatResponse | GroupRequestError {
  const group = getGroupOrError<ShareGroup>(context, 'share', groupId);
  if (isGroupRequestError(group)) return group;
  // Members of share groups have no instance id.
  const member = getMemberOrError(group, memberId, null);
  if (isGroupRequestError(member)) return member;

  fenceShareMembers(context, group, new Set([member]));
  return {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    memberId,
    memberEpoch,
    heartbeatIntervalMs: 0,
  };
}

function processHeartbeat(
  context: GroupStepContext,
  request: Request<'shareGroupHeartbeat'>,
  client: GroupClient,
  config: ShareGroupConfig,
): HeartbeatResponse | GroupRequestError {
  const { groupId, memberId, memberEpoch } = request;
  const isJoining = memberEpoch === JOIN_GROUP_MEMBER_EPOCH;
  const group = isJoining
    ? getOrCreateShareGroup(context, groupId)
    : getGroupOrError<ShareGroup>(context, 'share', groupId, 'Share group');
  if (isGroupRequestError(group)) return group;
  const groupFullError = checkGroupCapacity(group, memberId, null, config.maxSize);
  if (groupFullError !== undefined) return groupFullError;

  const joiningMember = isJoining
    ? (group.members.get(memberId) ?? SHARE_RECORD_CODEC.newMember(memberId))
    : undefined;
  const oldMember = joiningMember ?? getMemberOrError(group, memberId, null);
  if (isGroupRequestError(oldMember)) return oldMember;
  // Members of share groups report no owned partitions, so the callback always returns true: their
  // previous epoch is accepted, too.
  const epochError = validateMemberEpoch('share', oldMember, memberEpoch, () => true);
  if (epochError !== undefined) return epochError;

  const topicNames = request.subscribedTopicNames;
  const updatedMember = withMemberChanges(oldMember, {
    rackId: request.rackId ?? oldMember.rackId,
    topicNames: topicNames === null ? oldMember.topicNames : new Set(topicNames),
    clientId: client.clientId,
    clientHost: `/${client.host}`,
  });
  if (updatedMember !== oldMember) {
    context.records.push(SHARE_RECORD_CODEC.buildSubscriptionRecord(groupId, updatedMember));
  }

  const settings = config.getGroupSettings(groupId);
  const { epoch, subscriptions, bumpsEpoch } = updateSubscriptionMetadata(
    context,
    group,
    oldMember,
    updatedMember,
  );
  const target = getOrComputeShareTargetAssignment(
    context,
    group,
    updatedMember,
    epoch,
    subscriptions,
    settings,
  );

  const reconciledMember = reconcileMember(context, updatedMember, target, bumpsEpoch);
  if (reconciledMember !== updatedMember) {
    context.records.push(
      SHARE_RECORD_CODEC.buildCurrentAssignmentRecord(groupId, reconciledMember),
    );
  }

  renewSession(context, groupId, memberId, settings.sessionTimeoutMs);
  initializeMissingShareState(context, group, epoch, subscriptions, config);

  const { heartbeatIntervalMs } = settings;
  const response = {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    memberId,
    memberEpoch: reconciledMember.epoch,
    heartbeatIntervalMs,
  };

  const shouldSendAssignment =
    isJoining ||
    topicNames !== null ||
    !isSameAssignment(oldMember.assignedPartitions, reconciledMember.assignedPartitions);
  if (!shouldSendAssignment) return response;

  const topicPartitions = toTopicPartitionList(reconciledMember.assignedPartitions);
  return { ...response, assignment: { topicPartitions } };
}

/**
 * Raises the group epoch if the group's subscriptions, topics or initialized partitions have
 * changed. Returns the epoch and the subscriptions that the group has after this heartbeat.
 */
function updateSubscriptionMetadata(
  context: GroupStepContext,
  group: ShareGroup,
  oldMember: ShareMember,
  updatedMember: ShareMember,
) {
  const { groupId, epoch } = group;
  const hasSubscriptionChanged = oldMember.topicNames !== updatedMember.topicNames;
  const needsNewAssignment =
    hasSubscriptionChanged ||
    (group.assignmentEpoch >= epoch &&
      group.members.size > 0 &&
      haveInitializedPartitionsChanged(group));
  if (!needsNewAssignment && isTopicMetadataFresh(context, group)) {
    return { epoch, subscriptions: group.subscriptions, bumpsEpoch: false };
  }

  // The group itself changes only when the records are applied, so count in a copy.
  const subscriptions = hasSubscriptionChanged
    ? cloneSubscriptions(group.subscriptions)
    : group.subscriptions;
  if (hasSubscriptionChanged) {
    adjustSubscriberCounts(subscriptions, oldMember, -1);
    adjustSubscriberCounts(subscriptions, updatedMember, 1);
  }

  const metadataHash = computeMetadataHash(context, subscriptions);
  const bumpsEpoch = needsNewAssignment || metadataHash !== group.metadataHash;
  const nextEpoch = bumpsEpoch ? epoch + 1 : epoch;
  if (bumpsEpoch) {
    context.records.push(buildGroupEpochRecord('share', groupId, nextEpoch, { metadataHash }));
  }

  context.volatile.topics.metadataRefreshEpochByGroupId.set(groupId, nextEpoch);
  return { epoch: nextEpoch, subscriptions, bumpsEpoch };
}

/** The member's new assignment. Members share partitions, so no member waits for another. */
function reconcileMember(
  context: GroupStepContext,
  member: ShareMember,
  target: ShareTargetAssignment,
  hasGroupChanged: boolean,
): ShareMember {
  if (!hasGroupChanged && isReconciled(member, target.epoch)) return member;

  const topicIds = resolveTopicIds(context.topics, member.topicNames);
  const assignedPartitions = new Map(
    [...target.assignment].filter(([topicId]) => topicIds.has(topicId)),
  );

  if (target.epoch === member.epoch) return withMemberChanges(member, { assignedPartitions });
  return {
    ...member,
    state: MemberState.STABLE,
    epoch: target.epoch,
    previousEpoch: member.epoch,
    assignedPartitions,
  };
}

export function getOrCreateShareGroup(
  context: GroupStepContext,
  groupId: string,
): ShareGroup | GroupRequestError {
  return context.findGroup(groupId) === undefined
    ? SHARE_RECORD_CODEC.create(groupId)
    : getGroupOrError<ShareGroup>(context, 'share', groupId);
}

/** Removes the members and bumps the group epoch, so that the others get their partitions. */
export function fenceShareMembers(
  context: GroupStepContext,
  group: ShareGroup,
  members: ReadonlySet<ShareMember>,
): void {
  removeMembers(context, group, members, (epoch) => {
    const subscriptions = cloneSubscriptions(group.subscriptions);
    for (const member of members) adjustSubscriberCounts(subscriptions, member, -1);

    const metadataHash = computeMetadataHash(context, subscriptions);
    context.records.push(buildGroupEpochRecord('share', group.groupId, epoch, { metadataHash }));
  });
}
