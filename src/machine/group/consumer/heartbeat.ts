/**
 * ConsumerGroupHeartbeat: a member joins, reports its subscription and its partitions, receives its
 * assignment, and leaves.
 *
 * Source: KIP-848, KIP-1082 (since version 1, the client generates the member id), KIP-1263
 * (assignment interval).
 */
import { isDeepStrictEqual } from 'node:util';
import type { Request, Response } from '../../../wire/message-types.ts';
import { ErrorCode } from '../../../wire/generated/errors.ts';
import { withMemberChanges } from '../epoch-group.ts';
import {
  getOrCreateMember,
  getGroupOrError,
  getMemberOrError,
  getOrCreateGroup,
  validateMemberEpoch,
  checkGroupCapacity,
} from '../epochs/members.ts';
import { NO_OWNED_PARTITIONS, resetAssignmentEpochs } from '../epochs/owned.ts';
import type { GroupInput } from '../input.ts';
import { type GroupRequestError, isGroupRequestError } from '../refusal.ts';
import { internTopicNames } from '../subscriptions.ts';
import { toTopicNameSet } from '../topic-names.ts';
import { type GroupStepContext, renewSession, queueReply } from '../step-context.ts';
import { type ConsumerGroup, newConsumerGroup } from './consumer-group.ts';
import { fenceConsumerMembers } from './fence.ts';
import type { ConsumerMember } from './member.ts';
import { reconcileConsumerMember, ownsOnlyAssignedPartitions } from './reconcile.ts';
import { CONSUMER_RECORD_CODEC, buildCurrentAssignmentRecord } from './records.ts';
import {
  hasStaticMemberMoved,
  updateMemberSubscription,
  updateSubscriptionMetadata,
} from './subscribe.ts';
import {
  getOrComputeTargetAssignment,
  selectPreferredAssignor,
  checkAssignmentStorable,
} from './target.ts';
import { rollBackStep } from './undo.ts';
import { upgradeToConsumerGroup } from './upgrade.ts';
import {
  JOIN_GROUP_MEMBER_EPOCH,
  LEAVE_GROUP_MEMBER_EPOCH,
  LEAVE_GROUP_STATIC_MEMBER_EPOCH,
} from '../../../wire/special-values.ts';

type HeartbeatInput = Extract<GroupInput, { kind: 'consumerHeartbeat' }>;
type HeartbeatResponse = Response<'consumerGroupHeartbeat'>;

export function handleConsumerGroupHeartbeat(
  context: GroupStepContext,
  requestId: number,
  input: HeartbeatInput,
): void {
  const { request } = input;
  const isLeaving =
    request.memberEpoch === LEAVE_GROUP_MEMBER_EPOCH ||
    request.memberEpoch === LEAVE_GROUP_STATIC_MEMBER_EPOCH;
  const result = isLeaving ? processLeave(context, request) : processHeartbeat(context, input);

  const response = isGroupRequestError(result)
    ? rollBackAndBuildErrorResponse(context, result)
    : result;
  queueReply(context, requestId, { kind: 'consumerHeartbeat', response });
}

function rollBackAndBuildErrorResponse(
  context: GroupStepContext,
  { error, message }: GroupRequestError,
): HeartbeatResponse {
  rollBackStep(context);
  return {
    throttleTimeMs: 0,
    errorCode: error,
    errorMessage: message,
    memberEpoch: 0,
    heartbeatIntervalMs: 0,
  };
}

function processHeartbeat(
  context: GroupStepContext,
  { request, client, newMemberUuid }: HeartbeatInput,
): HeartbeatResponse | GroupRequestError {
  const { groupId, instanceId, memberEpoch, topicPartitions } = request;
  const isJoining = memberEpoch === JOIN_GROUP_MEMBER_EPOCH;
  const group = isJoining
    ? getOrCreateGroup(context, 'consumer', groupId, newConsumerGroup, (classicGroup) =>
        upgradeToConsumerGroup(context, classicGroup),
      )
    : getGroupOrError<ConsumerGroup>(context, 'consumer', groupId, 'Consumer group');
  if (isGroupRequestError(group)) return group;

  const groupFullError = checkGroupCapacity(
    group,
    request.memberId,
    instanceId,
    context.config.consumer.maxSize,
  );
  if (groupFullError !== undefined) return groupFullError;

  const memberId = request.memberId === '' ? newMemberUuid : request.memberId;
  const oldMember = isJoining
    ? getOrCreateMember(context, group, memberId, instanceId, CONSUMER_RECORD_CODEC)
    : getMemberOrError(group, memberId, instanceId);
  if (isGroupRequestError(oldMember)) return oldMember;

  const epochError = validateMemberEpoch('consumer', oldMember, memberEpoch, () =>
    ownsOnlyAssignedPartitions(oldMember, topicPartitions),
  );
  if (epochError !== undefined) return epochError;

  const { subscribedTopicNames, rebalanceTimeoutMs } = request;
  const updatedMember = withMemberChanges(oldMember, {
    instanceId: instanceId ?? oldMember.instanceId,
    rackId: request.rackId ?? oldMember.rackId,
    rebalanceTimeoutMs:
      rebalanceTimeoutMs === -1 ? oldMember.rebalanceTimeoutMs : rebalanceTimeoutMs,
    assignor: request.serverAssignor ?? oldMember.assignor,
    topicNames:
      subscribedTopicNames === null
        ? oldMember.topicNames
        : internTopicNames(group.subscriptions, toTopicNameSet(subscribedTopicNames)),
    topicRegex: request.subscribedTopicRegex ?? oldMember.topicRegex,
    clientId: client.clientId,
    clientHost: `/${client.host}`,
    classicProtocolMetadata: null,
  });
  const subscriptionChange = updateMemberSubscription(
    context,
    group,
    oldMember,
    updatedMember,
    client,
  );
  if (isGroupRequestError(subscriptionChange)) return subscriptionChange;

  const bumpsEpoch =
    subscriptionChange.haveTopicNamesChanged ||
    subscriptionChange.regexChange === 'resolved' ||
    hasStaticMemberMoved(group, oldMember, updatedMember) ||
    changesPreferredAssignor(context, group, oldMember, updatedMember);
  const pendingGroupState = updateSubscriptionMetadata(
    context,
    group,
    bumpsEpoch,
    oldMember,
    updatedMember,
  );
  const assignmentStorageError = checkAssignmentStorable(context, groupId, pendingGroupState);
  if (assignmentStorageError !== undefined) return assignmentStorageError;

  const target = getOrComputeTargetAssignment(
    context,
    group,
    pendingGroupState,
    oldMember,
    updatedMember,
  );
  const hasSubscriptionChanged =
    subscriptionChange.haveTopicNamesChanged || subscriptionChange.regexChange !== 'none';
  const reconciledMember = reconcileConsumerMember(
    context,
    group,
    updatedMember,
    target,
    hasSubscriptionChanged,
    topicPartitions,
  );
  if (isGroupRequestError(reconciledMember)) return reconciledMember;

  const { sessionTimeoutMs, heartbeatIntervalMs } =
    context.config.consumer.getGroupSettings(groupId);
  renewSession(context, groupId, memberId, sessionTimeoutMs);

  const response = {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    memberId,
    memberEpoch: reconciledMember.epoch,
    heartbeatIntervalMs,
  };
  const shouldSendAssignment =
    isJoining ||
    isFullRequest(request) ||
    !isDeepStrictEqual(oldMember.assignedPartitions, reconciledMember.assignedPartitions);
  return shouldSendAssignment
    ? { ...response, assignment: buildResponseAssignment(reconciledMember) }
    : response;
}

function changesPreferredAssignor(
  context: GroupStepContext,
  group: ConsumerGroup,
  oldMember: ConsumerMember,
  updatedMember: ConsumerMember,
): boolean {
  if (oldMember.assignor === updatedMember.assignor) return false;

  const oldAssignor = selectPreferredAssignor(context, group);
  const newAssignor = selectPreferredAssignor(context, group, oldMember, updatedMember);
  return oldAssignor !== newAssignor;
}

/**
 * Whether the request contains all fields. Then the response contains the assignment even if it has
 * not changed.
 */
function isFullRequest(request: Request<'consumerGroupHeartbeat'>): boolean {
  const hasSubscription =
    request.subscribedTopicNames !== null || request.subscribedTopicRegex !== null;
  return request.rebalanceTimeoutMs !== -1 && hasSubscription && request.topicPartitions !== null;
}

function buildResponseAssignment({ assignedPartitions }: ConsumerMember) {
  return {
    topicPartitions: [...assignedPartitions].map(([topicId, partitions]) => ({
      topicId,
      partitions: [...partitions.keys()],
    })),
  };
}

function processLeave(
  context: GroupStepContext,
  { groupId, memberId, memberEpoch, instanceId }: Request<'consumerGroupHeartbeat'>,
): HeartbeatResponse | GroupRequestError {
  const group = getGroupOrError<ConsumerGroup>(context, 'consumer', groupId);
  if (isGroupRequestError(group)) return group;
  const member = getMemberOrError(group, memberId, instanceId);
  if (isGroupRequestError(member)) return member;

  if (instanceId !== null && memberEpoch === LEAVE_GROUP_STATIC_MEMBER_EPOCH) {
    // The member keeps its partitions until its session expires, so that a restart of its process
    // causes no rebalance.
    const staticLeaveFields = {
      epoch: LEAVE_GROUP_STATIC_MEMBER_EPOCH,
      partitionsPendingRevocation: NO_OWNED_PARTITIONS,
      assignedPartitions: resetAssignmentEpochs(member.assignedPartitions),
    };
    context.records.push(
      buildCurrentAssignmentRecord(groupId, { ...member, ...staticLeaveFields }),
    );
  } else {
    fenceConsumerMembers(context, group, new Set([member]));
  }

  return {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    memberId,
    memberEpoch,
    heartbeatIntervalMs: 0,
  };
}
