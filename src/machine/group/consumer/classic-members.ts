/**
 * Members of a consumer group that still use the classic protocol. The coordinator also computes
 * their assignment. Their generation is their member epoch, and REBALANCE_IN_PROGRESS makes them
 * rejoin for the next generation.
 */
import { ErrorCode } from '../../../wire/generated/errors.ts';
import type { Request } from '../../../wire/message-types.ts';
import {
  CONSUMER_PROTOCOL_TYPE,
  encodeAssignment,
  decodeSubscription,
} from '../../../wire/consumer-protocol.ts';
import { NO_PARTITIONS } from '../assignor/assignor.ts';
import { MemberState, findStaticMember, withMemberChanges } from '../epoch-group.ts';
import {
  getOrCreateMember,
  getMemberOrError,
  checkGroupCapacity,
  buildUnknownMemberError,
} from '../epochs/members.ts';
import type { GroupInput } from '../input.ts';
import {
  type GroupStepContext,
  cancelDeadline,
  hasDeadline,
  scheduleDeadline,
  buildJoinResponse,
  replyWithError,
  renewSession,
  queueReply,
  replyJoin,
  replySync,
  buildSyncResponse,
} from '../step-context.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import { shouldDowngradeAfterReplacement, downgradeToClassicGroup } from './downgrade.ts';
import { fenceConsumerMembers } from './fence.ts';
import type { ConsumerMember } from './member.ts';
import { type ReportedOwnedPartitions, reconcileConsumerMember } from './reconcile.ts';
import { CONSUMER_RECORD_CODEC } from './records.ts';
import { type GroupRequestError, isGroupRequestError } from '../refusal.ts';
import {
  hasStaticMemberMoved,
  updateMemberSubscription,
  updateSubscriptionMetadata,
} from './subscribe.ts';
import { checkAssignmentStorable, getOrComputeTargetAssignment } from './target.ts';
import { rollBackStep } from './undo.ts';

/**
 * From this version on, a client that joins without a member id first gets an id, and then has to
 * join again with this id.
 */
export const MEMBER_ID_REQUIRED_FROM_VERSION = 4;

type JoinInput = Extract<GroupInput, { kind: 'join' }>;

export function handleClassicMemberJoin(
  context: GroupStepContext,
  requestId: number,
  group: ConsumerGroup,
  input: JoinInput,
): void {
  const { request, client } = input;
  const { groupInstanceId: instanceId, protocols } = request;
  const memberId = request.memberId === '' ? input.newMemberUuid : request.memberId;

  const joinError = validateJoin(context, group, memberId, input);
  if (joinError !== undefined) return replyWithError(context, requestId, joinError.error);

  const isNewDynamicMember = request.memberId === '' && instanceId === null;
  if (isNewDynamicMember && client.apiVersion >= MEMBER_ID_REQUIRED_FROM_VERSION) {
    return replyJoin(context, requestId, buildJoinResponse(memberId, ErrorCode.MEMBER_ID_REQUIRED));
  }

  const joinedMember = joinClassicMember(context, group, memberId, input);
  if (isGroupRequestError(joinedMember)) {
    rollBackStep(context);
    return replyWithError(context, requestId, joinedMember.error);
  }

  const { epoch: generationId } = joinedMember;
  const protocolName = protocols[0]?.name ?? null;
  const response = { generationId, protocolType: CONSUMER_PROTOCOL_TYPE, protocolName };
  replyJoin(context, requestId, buildJoinResponse(memberId, ErrorCode.NONE, response));
}

function validateJoin(
  context: GroupStepContext,
  group: ConsumerGroup,
  memberId: string,
  { request }: JoinInput,
): GroupRequestError | undefined {
  const inconsistentProtocolError: GroupRequestError = {
    error: ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
    message: null,
  };
  if (!context.config.consumer.canUpgrade && !context.config.consumer.canDowngrade) {
    return inconsistentProtocolError;
  }

  const groupFullError = checkGroupCapacity(
    group,
    memberId,
    request.groupInstanceId,
    context.config.consumer.maxSize,
  );
  if (groupFullError !== undefined) return groupFullError;

  const hasCommonProtocol = request.protocols.some(
    ({ name }) => (group.memberCountByClassicProtocol.get(name) ?? 0) === group.classicMemberCount,
  );
  return request.protocolType === CONSUMER_PROTOCOL_TYPE && hasCommonProtocol
    ? undefined
    : inconsistentProtocolError;
}

function joinClassicMember(
  context: GroupStepContext,
  group: ConsumerGroup,
  memberId: string,
  { request, client }: JoinInput,
): ConsumerMember | GroupRequestError {
  const { groupId } = group;
  const { groupInstanceId: instanceId, sessionTimeoutMs, rebalanceTimeoutMs } = request;
  const canCreateMember = instanceId === null || request.memberId === '';
  const oldMember = canCreateMember
    ? getOrCreateMember(context, group, memberId, instanceId, CONSUMER_RECORD_CODEC, {
        isClassic: true,
      })
    : getMemberOrError(group, memberId, instanceId);
  if (isGroupRequestError(oldMember)) return oldMember;

  const existingStaticMember = findStaticMember(group, instanceId);
  const shouldDowngrade =
    existingStaticMember !== undefined &&
    shouldDowngradeAfterReplacement(context, group, existingStaticMember);

  // Copy the metadata, so that the member does not keep the buffer of its request in memory.
  const supportedProtocols = request.protocols.map(({ name, metadata }) => ({
    name,
    metadata: Buffer.from(metadata),
  }));
  const subscription = decodeSubscription(supportedProtocols[0]?.metadata ?? Buffer.alloc(0));
  if (subscription === null) return { error: ErrorCode.INCONSISTENT_GROUP_PROTOCOL, message: null };

  const updatedMember = withMemberChanges(oldMember, {
    instanceId: instanceId ?? oldMember.instanceId,
    rackId: subscription.rackId || oldMember.rackId,
    rebalanceTimeoutMs:
      rebalanceTimeoutMs === -1 ? oldMember.rebalanceTimeoutMs : rebalanceTimeoutMs,
    topicNames: new Set(subscription.topics),
    topicRegex: '',
    clientId: client.clientId,
    clientHost: `/${client.host}`,
    classicProtocolMetadata: { sessionTimeoutMs, supportedProtocols },
  });
  const subscriptionChange = updateMemberSubscription(
    context,
    group,
    oldMember,
    updatedMember,
    client,
  );
  if (isGroupRequestError(subscriptionChange)) return subscriptionChange;

  const hasSubscriptionChanged =
    subscriptionChange.haveTopicNamesChanged || subscriptionChange.regexChange !== 'none';
  const bumpsEpoch =
    hasSubscriptionChanged || hasStaticMemberMoved(group, oldMember, updatedMember);
  const pendingGroupState = updateSubscriptionMetadata(
    context,
    group,
    bumpsEpoch,
    oldMember,
    updatedMember,
  );
  const ownedPartitions = toOwnedTopicPartitions(context, subscription.ownedPartitions);

  if (existingStaticMember !== undefined && shouldDowngrade) {
    const shouldRebalance = group.assignmentEpoch < pendingGroupState.epoch;
    const inheritedTarget = {
      epoch: group.assignmentEpoch,
      assignment: group.targetAssignments.get(existingStaticMember.memberId) ?? NO_PARTITIONS,
    };

    const member = shouldRebalance
      ? updatedMember
      : reconcileConsumerMember(
          context,
          group,
          updatedMember,
          inheritedTarget,
          hasSubscriptionChanged,
          ownedPartitions,
        );
    if (isGroupRequestError(member)) return member;

    downgradeToClassicGroup(context, group, {
      staticReplacement: { member, replacedMember: existingStaticMember },
      shouldRebalance,
    });
    return member;
  }

  const target = getOrComputeTargetAssignment(
    context,
    group,
    pendingGroupState,
    oldMember,
    updatedMember,
  );
  const member = reconcileConsumerMember(
    context,
    group,
    updatedMember,
    target,
    hasSubscriptionChanged,
    ownedPartitions,
  );
  if (isGroupRequestError(member)) return member;

  cancelDeadline(context, 'rejoin', groupId, memberId);
  renewSession(context, groupId, memberId, sessionTimeoutMs);
  scheduleDeadline(context, rebalanceTimeoutMs, { kind: 'resync', groupId, memberId });
  return member;
}

/**
 * Starts the deadline for a classic member to rejoin, unless it is already running. So a repeated
 * REBALANCE_IN_PROGRESS does not extend it.
 */
function scheduleRejoinTimeout(
  context: GroupStepContext,
  groupId: string,
  { memberId, rebalanceTimeoutMs }: ConsumerMember,
): void {
  if (hasDeadline(context, 'rejoin', groupId, memberId)) return;
  scheduleDeadline(context, rebalanceTimeoutMs, { kind: 'rejoin', groupId, memberId });
}

function toOwnedTopicPartitions(
  { topics }: GroupStepContext,
  ownedPartitions: readonly { readonly topic: string; readonly partitions: number[] }[],
): ReportedOwnedPartitions {
  return ownedPartitions.flatMap(({ topic, partitions }) => {
    const topicId = topics.getByName(topic)?.id;
    return topicId === undefined ? [] : [{ topicId, partitions }];
  });
}

/** The member that sent the request, if it uses the classic protocol and has this generation. */
function validateClassicMember(
  group: ConsumerGroup,
  request: Omit<Request<'heartbeat'>, 'groupId'>,
): ConsumerMember | GroupRequestError {
  const member = getMemberOrError(group, request.memberId, request.groupInstanceId);
  if (isGroupRequestError(member)) return member;
  if (member.classicProtocolMetadata === null) {
    return buildUnknownMemberError(group.groupId, request.memberId);
  }

  return member.epoch === request.generationId
    ? member
    : { error: ErrorCode.ILLEGAL_GENERATION, message: null };
}

export function handleClassicMemberSync(
  context: GroupStepContext,
  requestId: number,
  group: ConsumerGroup,
  request: Request<'syncGroup'>,
): void {
  const { groupId } = group;
  const member = validateClassicMember(group, request);
  if (isGroupRequestError(member)) return replyWithError(context, requestId, member.error);

  const { memberId, classicProtocolMetadata } = member;
  const [protocol] = classicProtocolMetadata?.supportedProtocols ?? [];
  const { protocolType, protocolName } = request;
  const isSameProtocolType = (protocolType ?? CONSUMER_PROTOCOL_TYPE) === CONSUMER_PROTOCOL_TYPE;
  const isSameProtocolName = (protocolName ?? protocol?.name) === protocol?.name;
  if (!isSameProtocolType || !isSameProtocolName) {
    return replyWithError(context, requestId, ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
  }

  // Make a member with an outdated epoch rejoin, unless it has partitions to revoke. Such a member
  // keeps its old epoch, and needs this response to learn which partitions they are.
  if (group.assignmentEpoch > member.epoch && member.state !== MemberState.UNREVOKED) {
    scheduleRejoinTimeout(context, groupId, member);
    return replyWithError(context, requestId, ErrorCode.REBALANCE_IN_PROGRESS);
  }

  cancelDeadline(context, 'resync', groupId, memberId);
  renewSession(context, groupId, memberId, classicProtocolMetadata?.sessionTimeoutMs ?? 0);

  const topics = [...member.assignedPartitions].flatMap(([topicId, partitions]) => {
    const topic = context.topics.getById(topicId)?.name;
    return topic === undefined ? [] : [{ topic, partitions: [...partitions.keys()] }];
  });
  const version = decodeSubscription(protocol?.metadata ?? Buffer.alloc(0))?.version ?? 0;
  const assignment = encodeAssignment(topics, version);
  replySync(
    context,
    requestId,
    buildSyncResponse(ErrorCode.NONE, { protocolType, protocolName, assignment }),
  );
}

export function handleClassicMemberHeartbeat(
  context: GroupStepContext,
  requestId: number,
  group: ConsumerGroup,
  request: Request<'heartbeat'>,
): void {
  const { groupId } = group;
  const member = validateClassicMember(group, request);
  if (isGroupRequestError(member)) return replyWithError(context, requestId, member.error);

  renewSession(
    context,
    groupId,
    member.memberId,
    member.classicProtocolMetadata?.sessionTimeoutMs ?? 0,
  );

  // If all members use the classic protocol, no other request notices new partitions or computes
  // the assignment of a new group epoch.
  const pendingGroupState = updateSubscriptionMetadata(context, group, false, member, member);
  const assignmentStorageError = checkAssignmentStorable(context, groupId, pendingGroupState);
  if (assignmentStorageError !== undefined) {
    rollBackStep(context);
    return replyWithError(context, requestId, assignmentStorageError.error);
  }
  const target = getOrComputeTargetAssignment(context, group, pendingGroupState, member, member);

  const mustRejoin = member.epoch < target.epoch || canAdvanceReconciliation(group, member);
  if (mustRejoin) scheduleRejoinTimeout(context, groupId, member);

  const errorCode = mustRejoin ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE;
  queueReply(context, requestId, { kind: 'heartbeat', response: { errorCode } });
}

/**
 * Whether the member has partitions to revoke, or all partitions that it has been waiting for are
 * free now.
 */
function canAdvanceReconciliation(group: ConsumerGroup, member: ConsumerMember): boolean {
  if (member.state === MemberState.UNREVOKED) return true;
  if (member.state !== MemberState.UNRELEASED) return false;

  for (const [topicId, partitions] of group.targetAssignments.get(member.memberId) ?? []) {
    for (const partition of partitions) {
      if (member.assignedPartitions.get(topicId)?.has(partition)) continue;

      const isStillOwned = group.partitionEpochsByTopicId.get(topicId)?.has(partition);
      if (isStillOwned) return false;
    }
  }

  return true;
}

export function handleClassicMemberLeave(
  context: GroupStepContext,
  requestId: number,
  group: ConsumerGroup,
  request: Request<'leaveGroup'>,
): void {
  const leavingMembers = new Set<ConsumerMember>();
  const members = request.members.map(({ memberId, groupInstanceId }) => {
    const existingStaticMember =
      memberId === '' ? findStaticMember(group, groupInstanceId) : undefined;
    const member = existingStaticMember ?? getMemberOrError(group, memberId, groupInstanceId);
    if (isGroupRequestError(member)) return { memberId, groupInstanceId, errorCode: member.error };

    leavingMembers.add(member);
    return { memberId, groupInstanceId, errorCode: ErrorCode.NONE };
  });

  fenceConsumerMembers(context, group, leavingMembers);
  queueReply(context, requestId, {
    kind: 'leave',
    response: { errorCode: ErrorCode.NONE, members },
  });
}
