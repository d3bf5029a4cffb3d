/**
 * JoinGroup: who may join, under which member id, and whether the group has to rebalance (KIP-62,
 * KIP-345, KIP-394).
 */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Request } from '../../wire/message-types.ts';
import {
  type ClassicGroup,
  type ClassicMember,
  EMPTY_ASSIGNMENT,
  type JoinProtocol,
  addMember,
  countMembersAwaitingJoin,
  checkMemberIdentity,
  newClassicGroup,
  removeMember,
  renameStaticMember,
  areProtocolsEqual,
  selectProtocol,
  buildClassicGroupRecord,
  supportsProtocols,
} from './classic-group.ts';
import {
  MEMBER_ID_REQUIRED_FROM_VERSION,
  handleClassicMemberJoin,
} from './consumer/classic-members.ts';
import { ConsumerGroupAdapter } from './consumer/consumer-group-adapter.ts';
import type { GroupFollowUp, GroupInput } from './input.ts';
import {
  completeJoinWhenAllHaveJoined,
  listJoinResponseMembers,
  prepareRebalance,
  rebalanceOrCompleteJoin,
} from './rebalance.ts';
import {
  type GroupStepContext,
  buildCurrentJoinResponse,
  completePendingJoin,
  cancelDeadline,
  completePendingSync,
  buildJoinResponse,
  replyWithError,
  renewSession,
  replyJoin,
  buildSyncResponse,
} from './step-context.ts';

const SKIP_ASSIGNMENT_FROM_VERSION = 9;

/**
 * A new member does not know its id and cannot send heartbeats. Its join expires after this time,
 * so that repeated joins do not pile up.
 */
const NEW_MEMBER_JOIN_TIMEOUT_MS = 5 * 60 * 1000;

type JoinInput = Extract<GroupInput, { kind: 'join' }>;

export function handleJoinGroup(
  context: GroupStepContext,
  requestId: number,
  input: JoinInput,
): void {
  const { groupId, memberId } = input.request;
  const existingGroup = context.findGroup(groupId);
  if (existingGroup?.admitsClassicMembers === false) {
    const response = buildJoinResponse('', ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    return replyJoin(context, requestId, response);
  }

  if (existingGroup instanceof ConsumerGroupAdapter && !existingGroup.isEmpty) {
    return handleClassicMemberJoin(context, requestId, existingGroup.group, input);
  }

  const classicGroup = existingGroup?.classicGroup;
  if (classicGroup !== undefined) {
    context.volatile.groups.set(groupId, classicGroup);
    joinClassicGroup(context, requestId, input, classicGroup);
    return;
  }

  if (memberId !== '') {
    return replyJoin(context, requestId, buildJoinResponse(memberId, ErrorCode.UNKNOWN_MEMBER_ID));
  }

  // Replace an empty group of another type with a classic group. Its offsets stay.
  if (existingGroup !== undefined) context.records.push(...existingGroup.buildTombstones());
  const group = newClassicGroup(groupId, context.now.timeMs);
  context.volatile.groups.set(groupId, group);
  context.records.push(buildClassicGroupRecord(group));
  context.followUps.push({ kind: 'newGroup', groupId });
  joinClassicGroup(context, requestId, input, group);
}

function joinClassicGroup(
  context: GroupStepContext,
  requestId: number,
  input: JoinInput,
  group: ClassicGroup,
): void {
  const { memberId } = input.request;
  if (!canAcceptMember(context, group, memberId)) {
    const member = group.members.get(memberId);
    if (member !== undefined) {
      completePendingSync(context, member, buildSyncResponse(ErrorCode.UNKNOWN_MEMBER_ID));
    }

    removeMember(group, memberId);
    cancelDeadline(context, 'session', group.groupId, memberId);
    replyJoin(context, requestId, buildJoinResponse('', ErrorCode.GROUP_MAX_SIZE_REACHED));
  } else if (!supportsProtocols(group, input.request.protocolType, input.request.protocols)) {
    const response = buildJoinResponse(memberId, ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    replyJoin(context, requestId, response);
  } else if (memberId === '') {
    joinAsNewMember(context, requestId, input, group);
  } else {
    joinAsKnownMember(context, requestId, input, group);
  }
}

/**
 * Whether `group.max.size` leaves room for this member. In PreparingRebalance only members that
 * have rejoined count, so that a group above the limit shrinks. In other states all members count.
 */
function canAcceptMember(
  context: GroupStepContext,
  group: ClassicGroup,
  memberId: string,
): boolean {
  const member = group.members.get(memberId);
  switch (group.phase.state) {
    case 'Empty':
      return true;
    case 'PreparingRebalance':
      return (
        (member !== undefined && member.pendingJoinRequestId !== null) ||
        countMembersAwaitingJoin(group) < context.config.groupMaxSize
      );
    case 'CompletingRebalance':
    case 'Stable':
      return member !== undefined || group.members.size < context.config.groupMaxSize;
  }
}

function joinAsNewMember(
  context: GroupStepContext,
  requestId: number,
  input: JoinInput,
  group: ClassicGroup,
): void {
  const { request, client } = input;
  const memberIdPrefix = request.groupInstanceId ?? client.clientId;
  const memberId = `${memberIdPrefix}-${input.newMemberIdSuffix}`;

  if (request.groupInstanceId !== null) {
    const oldMemberId = group.staticMembers.get(request.groupInstanceId);
    const existingStaticMember = group.members.get(oldMemberId ?? '');
    if (existingStaticMember === undefined) {
      addAndRebalance(context, requestId, input, group, memberId);
    } else {
      replaceStaticMember(context, requestId, input, group, existingStaticMember, memberId);
    }
  } else if (client.apiVersion >= MEMBER_ID_REQUIRED_FROM_VERSION) {
    // The client must join again with this id. Otherwise each retry of a join that timed out would
    // add another member.
    group.pendingMembers.add(memberId);
    renewSession(context, group.groupId, memberId, request.sessionTimeoutMs);
    replyJoin(context, requestId, buildJoinResponse(memberId, ErrorCode.MEMBER_ID_REQUIRED));
  } else {
    addAndRebalance(context, requestId, input, group, memberId);
  }
}

function joinAsKnownMember(
  context: GroupStepContext,
  requestId: number,
  input: JoinInput,
  group: ClassicGroup,
): void {
  const { request } = input;
  const { memberId } = request;

  if (group.pendingMembers.has(memberId)) {
    // Only a dynamic member gets an id before it joins, so a join with both such an id and an
    // instance id is a client error.
    if (request.groupInstanceId !== null) {
      replyWithError(context, requestId, ErrorCode.UNKNOWN_SERVER_ERROR);
    } else {
      addAndRebalance(context, requestId, input, group, memberId);
    }
    return;
  }

  const error = checkMemberIdentity(group, memberId, request.groupInstanceId);
  const member = group.members.get(memberId);
  if (error !== ErrorCode.NONE || member === undefined) {
    return replyJoin(context, requestId, buildJoinResponse(memberId, error));
  }

  if (needsNewGeneration(group, member, request)) {
    updateMember(context, member, request, requestId);
    rebalanceOrCompleteJoin(context, group);
    return;
  }

  const mustComputeAssignment =
    group.phase.state === 'CompletingRebalance' && group.leader === memberId;
  const members = mustComputeAssignment ? listJoinResponseMembers(group) : [];
  replyJoin(context, requestId, { ...buildCurrentJoinResponse(group, memberId), members });
}

/**
 * Whether a member's JoinGroup requires a new generation. This is the case during the join phase,
 * if the protocols have changed, or if the request comes from the leader of a Stable group.
 * Otherwise the member has only missed the last response.
 */
function needsNewGeneration(
  group: ClassicGroup,
  member: ClassicMember,
  request: Request<'joinGroup'>,
): boolean {
  switch (group.phase.state) {
    case 'PreparingRebalance':
      return true;
    case 'CompletingRebalance':
      return !areProtocolsEqual(member.protocols, request.protocols);
    case 'Stable':
      return (
        group.leader === member.memberId || !areProtocolsEqual(member.protocols, request.protocols)
      );
    case 'Empty':
      throw new Error(`group ${group.groupId} is Empty and has member ${member.memberId}`);
  }
}

/**
 * Takes over the protocols and timeouts of a JoinGroup request, and makes it the member's pending
 * join. An earlier pending join, whose connection is most likely gone, gets REBALANCE_IN_PROGRESS.
 */
function updateMember(
  context: GroupStepContext,
  member: ClassicMember,
  request: Request<'joinGroup'>,
  requestId: number,
): void {
  const replacedResponse = buildJoinResponse(member.memberId, ErrorCode.REBALANCE_IN_PROGRESS);
  completePendingJoin(context, member, replacedResponse);

  member.protocols = copyProtocols(request);
  member.rebalanceTimeoutMs = request.rebalanceTimeoutMs;
  member.sessionTimeoutMs = request.sessionTimeoutMs;
  member.pendingJoinRequestId = requestId;
}

/** Copies the protocols, so that a member does not keep the buffer of its request in memory. */
function copyProtocols(request: Request<'joinGroup'>): readonly JoinProtocol[] {
  return request.protocols.map(({ name, metadata }) => ({ name, metadata: Buffer.from(metadata) }));
}

function addAndRebalance(
  context: GroupStepContext,
  requestId: number,
  input: JoinInput,
  group: ClassicGroup,
  memberId: string,
): void {
  const { request, client } = input;
  const phase = group.phase;
  if (phase.state === 'PreparingRebalance' && phase.initialDelay !== null) {
    group.phase = {
      state: 'PreparingRebalance',
      initialDelay: { ...phase.initialDelay, wasMemberAdded: true },
    };
  }

  addMember(group, {
    memberId,
    groupInstanceId: request.groupInstanceId,
    clientId: client.clientId,
    clientHost: `/${client.host}`,
    protocolType: request.protocolType,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs,
    sessionTimeoutMs: request.sessionTimeoutMs,
    protocols: copyProtocols(request),
    assignment: EMPTY_ASSIGNMENT,
    pendingJoinRequestId: requestId,
    pendingSyncRequestId: null,
    isAwaitingFirstRebalance: true,
  });

  renewSession(context, group.groupId, memberId, NEW_MEMBER_JOIN_TIMEOUT_MS);
  rebalanceOrCompleteJoin(context, group);
}

/**
 * Gives a static member that has restarted a new member id, and fences the old one. Such a member
 * joins with its instance id and without a member id.
 */
function replaceStaticMember(
  context: GroupStepContext,
  requestId: number,
  input: JoinInput,
  group: ClassicGroup,
  existingStaticMember: ClassicMember,
  memberId: string,
): void {
  const { request } = input;
  const previousLeader = group.leader;

  completePendingJoin(
    context,
    existingStaticMember,
    buildJoinResponse(existingStaticMember.memberId, ErrorCode.FENCED_INSTANCE_ID),
  );
  completePendingSync(
    context,
    existingStaticMember,
    buildSyncResponse(ErrorCode.FENCED_INSTANCE_ID),
  );

  const member = renameStaticMember(group, existingStaticMember, memberId);
  cancelDeadline(context, 'session', group.groupId, existingStaticMember.memberId);
  replacePendingSync(group, existingStaticMember.memberId, memberId);
  renewSession(context, group.groupId, memberId, member.sessionTimeoutMs);

  const { protocols, rebalanceTimeoutMs, sessionTimeoutMs } = member;
  updateMember(context, member, request, requestId);

  switch (group.phase.state) {
    case 'Stable':
      break;
    case 'CompletingRebalance':
      // Rebalance, because the leader may already have received the old member id, and would assign
      // nothing to the new one.
      return prepareRebalance(context, group);
    case 'PreparingRebalance':
      return completeJoinWhenAllHaveJoined(context, group);
    case 'Empty':
      throw new Error(`group ${group.groupId} is Empty and has static member ${memberId}`);
  }

  if (selectProtocol(group) !== group.protocol) return prepareRebalance(context, group);

  // The response waits for this record. Without it, the next coordinator would load the old member
  // id and fence the new one.
  context.records.push(buildClassicGroupRecord(group, (groupMember) => groupMember.assignment));
  context.followUps.push({
    kind: 'staticMember',
    groupId: group.groupId,
    requestId,
    groupInstanceId: request.groupInstanceId ?? '',
    oldMemberId: existingStaticMember.memberId,
    memberId,
    previousSettings: { protocols, rebalanceTimeoutMs, sessionTimeoutMs },
    previousLeader,
    supportsSkipAssignment: input.client.apiVersion >= SKIP_ASSIGNMENT_FROM_VERSION,
  });
}

function replacePendingSync(group: ClassicGroup, oldMemberId: string, memberId: string): void {
  const phase = group.phase;
  if (phase.state !== 'Stable' && phase.state !== 'CompletingRebalance') return;
  if (phase.pendingSyncMembers.delete(oldMemberId)) phase.pendingSyncMembers.add(memberId);
}

type StaticMemberFollowUp = Extract<GroupFollowUp, { kind: 'staticMember' }>;

/**
 * Answers the JoinGroup of a static member once its new member id is committed. The member keeps
 * its assignment. If it is the leader and supports KIP-814, the response tells it not to compute a
 * new one.
 */
export function onStaticMemberStored(
  context: GroupStepContext,
  followUp: StaticMemberFollowUp,
): void {
  const group = context.volatile.groups.get(followUp.groupId);
  const member = group?.members.get(followUp.memberId);
  // If a rebalance has begun meanwhile, the JoinGroup is answered at the end of its join phase
  // instead.
  if (group?.phase.state !== 'Stable' || member?.pendingJoinRequestId !== followUp.requestId) {
    return;
  }

  renewSession(context, group.groupId, followUp.memberId, member.sessionTimeoutMs);
  const baseResponse = buildCurrentJoinResponse(group, followUp.memberId);
  if (!followUp.supportsSkipAssignment) {
    // Name the leader from before the change of id, so that a client without KIP-814 does not see
    // itself as the leader. It would compute an assignment, which a Stable group never passes on.
    return completePendingJoin(context, member, {
      ...baseResponse,
      leader: followUp.previousLeader ?? '',
    });
  }

  const isLeader = group.leader === followUp.memberId;
  completePendingJoin(context, member, {
    ...baseResponse,
    members: isLeader ? listJoinResponseMembers(group) : [],
    skipAssignment: isLeader,
  });
}

/** The new member id could not be stored, so the member gets its old id back. */
export function onStaticMemberNotStored(
  context: GroupStepContext,
  followUp: StaticMemberFollowUp,
  error: ErrorCode,
): void {
  const group = context.volatile.groups.get(followUp.groupId);
  const member = group?.members.get(followUp.memberId);
  if (group === undefined || member === undefined) return;

  const response = {
    ...buildCurrentJoinResponse(group, ''),
    errorCode: error,
    leader: followUp.previousLeader ?? '',
  };
  completePendingJoin(context, member, response);

  Object.assign(member, followUp.previousSettings);
  renameStaticMember(group, member, followUp.oldMemberId);
  replacePendingSync(group, followUp.memberId, followUp.oldMemberId);
  cancelDeadline(context, 'session', followUp.groupId, followUp.memberId);
  renewSession(
    context,
    followUp.groupId,
    followUp.oldMemberId,
    followUp.previousSettings.sessionTimeoutMs,
  );
}

/** The first record of a new group could not be stored: the group is dropped. */
export function onNewGroupNotStored(
  context: GroupStepContext,
  groupId: string,
  error: ErrorCode,
): void {
  const group = context.volatile.groups.get(groupId);
  if (group === undefined) return;

  for (const member of group.members.values()) {
    completePendingJoin(context, member, buildJoinResponse(member.memberId, error));
    cancelDeadline(context, 'session', groupId, member.memberId);
  }
  for (const memberId of group.pendingMembers) {
    cancelDeadline(context, 'session', groupId, memberId);
  }

  cancelDeadline(context, 'join', groupId);
  context.volatile.groups.delete(groupId);
}
