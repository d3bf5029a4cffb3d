/** Handles SyncGroup, Heartbeat and LeaveGroup of the classic protocol. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Request } from '../../wire/message-types.ts';
import {
  type ClassicGroup,
  EMPTY_ASSIGNMENT,
  checkMemberIdentity,
  setPhase,
  buildClassicGroupRecord,
} from './classic-group.ts';
import { ConsumerGroupAdapter } from './consumer/consumer-group-adapter.ts';
import {
  handleClassicMemberHeartbeat,
  handleClassicMemberLeave,
  handleClassicMemberSync,
} from './consumer/classic-members.ts';
import type { GroupFollowUp } from './input.ts';
import { getEffectiveInstanceId } from './older-rules.ts';
import {
  failPendingSyncs,
  buildEvictionEffect,
  removeMemberAndFailRequests,
  prepareRebalance,
  rebalanceOrCompleteJoin,
} from './rebalance.ts';
import {
  type GroupStepContext,
  cancelDeadline,
  completePendingSync,
  replyWithError,
  renewSession,
  queueReply,
  replySync,
  buildSyncResponse,
} from './step-context.ts';

export function handleSyncGroup(
  context: GroupStepContext,
  requestId: number,
  request: Request<'syncGroup'>,
): void {
  const existingGroup = context.findGroup(request.groupId);
  if (existingGroup instanceof ConsumerGroupAdapter) {
    return handleClassicMemberSync(context, requestId, existingGroup.group, request);
  }

  const group = existingGroup?.classicGroup;
  const error =
    group === undefined ? ErrorCode.UNKNOWN_MEMBER_ID : checkSync(context, group, request);
  const member = group?.members.get(request.memberId);
  if (group === undefined || member === undefined || error !== ErrorCode.NONE) {
    return replySync(context, requestId, buildSyncResponse(error));
  }

  const phase = group.phase;
  if (phase.state === 'CompletingRebalance') {
    completePendingSync(context, member, buildSyncResponse(ErrorCode.REBALANCE_IN_PROGRESS));
    member.pendingSyncRequestId = requestId;
    markMemberSynced(context, group, member.memberId);
    if (group.leader !== member.memberId || phase.isStoringAssignment) return;

    group.phase = { ...phase, isStoringAssignment: true };
    storeAssignment(context, group, request);
  } else {
    markMemberSynced(context, group, member.memberId);
    const { protocolType, protocol: protocolName } = group;
    const { assignment } = member;
    const response = buildSyncResponse(ErrorCode.NONE, { protocolType, protocolName, assignment });
    replySync(context, requestId, response);
  }
}

/**
 * Writes the leader's assignment. Members get it only once it is committed, or they could consume
 * partitions under a generation that the next coordinator does not know.
 */
function storeAssignment(
  context: GroupStepContext,
  group: ClassicGroup,
  request: Request<'syncGroup'>,
): void {
  const assignments = new Map(
    request.assignments.map(({ memberId, assignment }) => [memberId, Buffer.from(assignment)]),
  );
  const record = buildClassicGroupRecord(
    group,
    ({ memberId }) => assignments.get(memberId) ?? EMPTY_ASSIGNMENT,
  );

  context.records.push(record);
  // The follow-up leads to `onAssignmentStored` or `onAssignmentNotStored`.
  context.followUps.push({
    kind: 'assignment',
    groupId: group.groupId,
    generation: group.generation,
    assignments,
  });
}

function checkSync(
  context: GroupStepContext,
  group: ClassicGroup,
  request: Request<'syncGroup'>,
): ErrorCode {
  // `instanceId` is null if the broker imitates an older Kafka release that would ignore it.
  const instanceId = getEffectiveInstanceId(context, group, request);
  const error = checkMemberIdentity(group, request.memberId, instanceId);
  if (error !== ErrorCode.NONE) return error;
  if (request.generationId !== group.generation) return ErrorCode.ILLEGAL_GENERATION;

  const usesOtherProtocol =
    isMismatch(request.protocolType, group.protocolType) ||
    isMismatch(request.protocolName, group.protocol);
  if (usesOtherProtocol) return ErrorCode.INCONSISTENT_GROUP_PROTOCOL;

  return group.phase.state === 'PreparingRebalance'
    ? ErrorCode.REBALANCE_IN_PROGRESS
    : ErrorCode.NONE;
}

function isMismatch(requestedValue: string | null, groupValue: string | null): boolean {
  return requestedValue !== null && groupValue !== null && requestedValue !== groupValue;
}

/**
 * Records that a member has synced. Once all members have synced, the sync deadline is cancelled.
 */
function markMemberSynced(context: GroupStepContext, group: ClassicGroup, memberId: string): void {
  if (group.phase.state !== 'CompletingRebalance' && group.phase.state !== 'Stable') return;
  group.phase.pendingSyncMembers.delete(memberId);
  if (group.phase.pendingSyncMembers.size === 0) cancelDeadline(context, 'sync', group.groupId);
}

type AssignmentFollowUp = Extract<GroupFollowUp, { kind: 'assignment' }>;

/**
 * The group that waits for this assignment; undefined if the group has begun another rebalance
 * meanwhile.
 */
function findGroupAwaitingAssignment(
  context: GroupStepContext,
  followUp: AssignmentFollowUp,
): ClassicGroup | undefined {
  const group = context.volatile.groups.get(followUp.groupId);
  return group?.phase.state === 'CompletingRebalance' && group.generation === followUp.generation
    ? group
    : undefined;
}

export function onAssignmentStored(context: GroupStepContext, followUp: AssignmentFollowUp): void {
  const group = findGroupAwaitingAssignment(context, followUp);
  if (group?.phase.state !== 'CompletingRebalance') return;

  const { protocolType, protocol: protocolName } = group;
  for (const member of group.members.values()) {
    member.assignment = followUp.assignments.get(member.memberId) ?? EMPTY_ASSIGNMENT;
    const response = buildSyncResponse(ErrorCode.NONE, {
      protocolType,
      protocolName,
      assignment: member.assignment,
    });
    // Renew the session, whose deadline may have passed while the SyncGroup was pending.
    if (completePendingSync(context, member, response)) {
      renewSession(context, group.groupId, member.memberId, member.sessionTimeoutMs);
    }
  }

  const { pendingSyncMembers } = group.phase;
  setPhase(group, { state: 'Stable', pendingSyncMembers }, context.now.timeMs);
}

export function onAssignmentNotStored(
  context: GroupStepContext,
  followUp: AssignmentFollowUp,
  error: ErrorCode,
): void {
  const group = findGroupAwaitingAssignment(context, followUp);
  if (group === undefined) return;
  failPendingSyncs(context, group, error);
  prepareRebalance(context, group);
}

export function handleClassicHeartbeat(
  context: GroupStepContext,
  requestId: number,
  request: Request<'heartbeat'>,
): void {
  const existingGroup = context.findGroup(request.groupId);
  if (existingGroup instanceof ConsumerGroupAdapter) {
    return handleClassicMemberHeartbeat(context, requestId, existingGroup.group, request);
  }

  const group = existingGroup?.classicGroup;
  if (group === undefined) return replyWithError(context, requestId, ErrorCode.UNKNOWN_MEMBER_ID);

  const instanceId = getEffectiveInstanceId(context, group, request);
  const error = checkMemberIdentity(group, request.memberId, instanceId);
  if (error !== ErrorCode.NONE) return replyWithError(context, requestId, error);
  if (request.generationId !== group.generation) {
    return replyWithError(context, requestId, ErrorCode.ILLEGAL_GENERATION);
  }

  const member = group.members.get(request.memberId);
  if (member !== undefined) {
    renewSession(context, group.groupId, member.memberId, member.sessionTimeoutMs);
  }

  const errorCode =
    group.phase.state === 'PreparingRebalance' ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE;
  queueReply(context, requestId, { kind: 'heartbeat', response: { errorCode } });
}

export function handleLeaveGroup(
  context: GroupStepContext,
  requestId: number,
  request: Request<'leaveGroup'>,
): void {
  const existingGroup = context.findGroup(request.groupId);
  if (existingGroup instanceof ConsumerGroupAdapter) {
    return handleClassicMemberLeave(context, requestId, existingGroup.group, request);
  }

  const group = existingGroup?.classicGroup;
  if (group === undefined) return replyWithError(context, requestId, ErrorCode.UNKNOWN_MEMBER_ID);

  const members = request.members.map((identity) => ({
    memberId: identity.memberId,
    groupInstanceId: identity.groupInstanceId,
    errorCode: removeLeavingMember(context, group, identity),
  }));
  const hasAnyMemberLeft = members.some((member) => member.errorCode === ErrorCode.NONE);
  if (hasAnyMemberLeft && group.phase.state !== 'Empty') rebalanceOrCompleteJoin(context, group);

  queueReply(context, requestId, {
    kind: 'leave',
    response: { errorCode: ErrorCode.NONE, members },
  });
}

/** Part of the reason that Apache Kafka's consumers send when they exceed max.poll.interval.ms. */
const POLL_TIMEOUT_REASON = 'poll timeout';

/**
 * Removes one member that a LeaveGroup request names. A request from an admin client has no member
 * id, but only the instance id of a static member.
 */
function removeLeavingMember(
  context: GroupStepContext,
  group: ClassicGroup,
  identity: Request<'leaveGroup'>['members'][number],
): ErrorCode {
  const { groupInstanceId } = identity;
  let { memberId } = identity;
  if (memberId === '') {
    const staticMemberId =
      groupInstanceId === null ? undefined : group.staticMembers.get(groupInstanceId);
    if (staticMemberId === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    memberId = staticMemberId;
  } else if (group.pendingMembers.delete(memberId)) {
    cancelDeadline(context, 'session', group.groupId, memberId);
    return ErrorCode.NONE;
  }

  const error = checkMemberIdentity(
    group,
    memberId,
    getEffectiveInstanceId(context, group, identity),
  );
  const member = group.members.get(memberId);
  if (error !== ErrorCode.NONE || member === undefined) return error;

  if (identity.reason?.includes(POLL_TIMEOUT_REASON) === true) {
    context.effects.push(buildEvictionEffect(context, group, member, 'poll'));
  }
  removeMemberAndFailRequests(context, group, member);
  return error;
}
