/** The rebalance of a classic group: the join phase, its end, and its timeouts. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import {
  type ClassicGroup,
  type ClassicMember,
  haveAllMembersJoined,
  updateSubscribedTopics,
  electLeaderAmongRejoinedMembers,
  isExemptFromSessionTimeout,
  getProtocolMetadata,
  getMaxRebalanceTimeoutMs,
  removeMember,
  selectProtocol,
  setPhase,
  buildClassicGroupRecord,
} from './classic-group.ts';
import type { MemberEvictedEffect } from './input.ts';
import {
  type GroupStepContext,
  buildCurrentJoinResponse,
  completePendingJoin,
  cancelDeadline,
  completePendingSync,
  buildJoinResponse,
  renewSession,
  scheduleDeadline,
  buildSyncResponse,
} from './step-context.ts';

/**
 * After a change in membership: starts a rebalance, or ends the current join phase if it is
 * complete now.
 */
export function rebalanceOrCompleteJoin(context: GroupStepContext, group: ClassicGroup): void {
  if (group.phase.state === 'PreparingRebalance') completeJoinWhenAllHaveJoined(context, group);
  else prepareRebalance(context, group);
}

export function prepareRebalance(context: GroupStepContext, group: ClassicGroup): void {
  if (group.phase.state === 'CompletingRebalance') {
    failPendingSyncs(context, group, ErrorCode.REBALANCE_IN_PROGRESS);
  }
  cancelDeadline(context, 'sync', group.groupId);

  if (group.phase.state === 'Empty') {
    // Members tend to start together. Without a delay, each of them would cause a rebalance.
    const delayMs = context.config.groupInitialRebalanceDelayMs;
    const remainingMs = Math.max(getMaxRebalanceTimeoutMs(group) - delayMs, 0);
    const initialDelay = { delayMs, remainingMs, wasMemberAdded: false };
    setPhase(group, { state: 'PreparingRebalance', initialDelay }, context.now.timeMs);
    setJoinAlarm(context, group, delayMs);
    return;
  }

  setPhase(group, { state: 'PreparingRebalance', initialDelay: null }, context.now.timeMs);
  if (haveAllMembersJoined(group)) completeJoin(context, group);
  else setJoinAlarm(context, group, getMaxRebalanceTimeoutMs(group));
}

/**
 * Ends the join phase if all members have joined. The initial join phase of an empty group always
 * lasts until its delay has passed.
 */
export function completeJoinWhenAllHaveJoined(
  context: GroupStepContext,
  group: ClassicGroup,
): void {
  if (group.phase.state !== 'PreparingRebalance' || group.phase.initialDelay !== null) return;
  if (haveAllMembersJoined(group)) completeJoin(context, group);
}

/**
 * Restarts an interrupted rebalance, after its pending requests were answered and its deadlines
 * cancelled. That happens when an upgrade to a consumer group is reverted.
 */
export function resumeRebalance(context: GroupStepContext, group: ClassicGroup): void {
  if (group.phase.state === 'CompletingRebalance') {
    prepareRebalance(context, group);
  } else if (group.phase.state === 'PreparingRebalance') {
    setJoinAlarm(context, group, getMaxRebalanceTimeoutMs(group));
  }
}

function setJoinAlarm(context: GroupStepContext, group: ClassicGroup, delayMs: number): void {
  scheduleDeadline(context, delayMs, { kind: 'join', groupId: group.groupId });
}

export function onJoinDeadline(context: GroupStepContext, groupId: string): void {
  const group = context.volatile.groups.get(groupId);
  if (group?.phase.state !== 'PreparingRebalance') return;

  const initialDelay = group.phase.initialDelay;
  if (initialDelay?.wasMemberAdded && initialDelay.remainingMs !== 0) {
    const delayMs = Math.min(context.config.groupInitialRebalanceDelayMs, initialDelay.remainingMs);
    const remainingMs = Math.max(initialDelay.remainingMs - initialDelay.delayMs, 0);
    group.phase = {
      state: 'PreparingRebalance',
      initialDelay: { delayMs, remainingMs, wasMemberAdded: false },
    };
    setJoinAlarm(context, group, delayMs);
  } else {
    completeJoin(context, group);
  }
}

/**
 * Ends the join phase with the members that have rejoined. Static members stay in the group even if
 * they have not rejoined. If no member has rejoined, the group waits for another rebalance timeout.
 */
function completeJoin(context: GroupStepContext, group: ClassicGroup): void {
  cancelDeadline(context, 'join', group.groupId);

  for (const member of group.members.values()) {
    if (member.pendingJoinRequestId !== null || member.groupInstanceId !== null) continue;
    context.effects.push(buildEvictionEffect(context, group, member, 'rebalance'));
    removeMember(group, member.memberId);
    cancelDeadline(context, 'session', group.groupId, member.memberId);
  }

  const hasLeader = electLeaderAmongRejoinedMembers(group);
  if (!hasLeader && group.members.size > 0) {
    return setJoinAlarm(context, group, getMaxRebalanceTimeoutMs(group));
  }

  group.generation++;
  if (group.members.size === 0) transitionToEmpty(context, group);
  else beginSync(context, group);
}

function transitionToEmpty(context: GroupStepContext, group: ClassicGroup): void {
  group.protocol = null;
  updateSubscribedTopics(group);
  setPhase(group, { state: 'Empty' }, context.now.timeMs);
  // Without this record, the next coordinator would load the members of the last generation.
  context.records.push(buildClassicGroupRecord(group));
}

function beginSync(context: GroupStepContext, group: ClassicGroup): void {
  group.protocol = selectProtocol(group);
  updateSubscribedTopics(group);
  setPhase(
    group,
    {
      state: 'CompletingRebalance',
      pendingSyncMembers: new Set(group.members.keys()),
      isStoringAssignment: false,
    },
    context.now.timeMs,
  );

  for (const member of group.members.values()) {
    const members = group.leader === member.memberId ? listJoinResponseMembers(group) : [];
    completePendingJoin(context, member, {
      ...buildCurrentJoinResponse(group, member.memberId),
      members,
    });
    renewSession(context, group.groupId, member.memberId, member.sessionTimeoutMs);
    member.isAwaitingFirstRebalance = false;
  }

  const { groupId, generation } = group;
  if (context.config.olderReleaseBehaviour?.hasSyncDeadline !== false) {
    scheduleDeadline(context, getMaxRebalanceTimeoutMs(group), {
      kind: 'sync',
      groupId,
      generation,
    });
  }
}

export function listJoinResponseMembers(
  group: ClassicGroup,
): { memberId: string; groupInstanceId: string | null; metadata: Buffer }[] {
  return [...group.members.values()].map((member) => ({
    memberId: member.memberId,
    groupInstanceId: member.groupInstanceId,
    metadata: getProtocolMetadata(member, group.protocol),
  }));
}

/**
 * Answers pending syncs with `error`. The members keep their last assignments, because cooperative
 * members still consume those partitions, which an upgrade has to know.
 */
export function failPendingSyncs(
  context: GroupStepContext,
  group: ClassicGroup,
  error: ErrorCode,
): void {
  for (const member of group.members.values()) {
    if (completePendingSync(context, member, buildSyncResponse(error))) {
      renewSession(context, group.groupId, member.memberId, member.sessionTimeoutMs);
    }
  }
}

/**
 * Removes a member and answers its pending requests. The caller decides whether the group
 * rebalances.
 */
export function removeMemberAndFailRequests(
  context: GroupStepContext,
  group: ClassicGroup,
  member: ClassicMember,
): void {
  completePendingJoin(context, member, buildJoinResponse('', ErrorCode.UNKNOWN_MEMBER_ID));
  completePendingSync(context, member, buildSyncResponse(ErrorCode.UNKNOWN_MEMBER_ID));
  removeMember(group, member.memberId);
  cancelDeadline(context, 'session', group.groupId, member.memberId);
}

export function onSessionDeadline(
  context: GroupStepContext,
  groupId: string,
  memberId: string,
): void {
  const group = context.volatile.groups.get(groupId);
  if (group === undefined) return;

  const wasPending = group.pendingMembers.delete(memberId);
  if (wasPending) {
    return completeJoinIgnoringInitialDelay(context, group);
  }

  const member = group.members.get(memberId);
  if (member === undefined || isExemptFromSessionTimeout(member)) return;

  context.effects.push(buildEvictionEffect(context, group, member, 'session'));
  removeMemberAndFailRequests(context, group, member);

  if (group.phase.state === 'PreparingRebalance') completeJoinIgnoringInitialDelay(context, group);
  else if (group.phase.state !== 'Empty') prepareRebalance(context, group);
}

/**
 * Ends the join phase if all members have joined, even during the initial rebalance delay. As in
 * Kafka, this is done when a member's session expires, but not when a member leaves.
 */
function completeJoinIgnoringInitialDelay(context: GroupStepContext, group: ClassicGroup): void {
  if (group.phase.state === 'PreparingRebalance' && haveAllMembersJoined(group)) {
    completeJoin(context, group);
  }
}

/**
 * Removes members that have not sent SyncGroup in time. With heartbeats alone they could otherwise
 * block the group, or hold partitions that they never consume.
 */
export function onSyncDeadline(
  context: GroupStepContext,
  groupId: string,
  generation: number,
): void {
  const group = context.volatile.groups.get(groupId);
  if (group === undefined || group.generation !== generation) return;
  if (group.phase.state !== 'CompletingRebalance' && group.phase.state !== 'Stable') return;

  const unsyncedMemberIds = [...group.phase.pendingSyncMembers];
  if (unsyncedMemberIds.length === 0) return;

  for (const memberId of unsyncedMemberIds) {
    const member = group.members.get(memberId);
    if (member === undefined) continue;
    context.effects.push(buildEvictionEffect(context, group, member, 'rebalance'));
    removeMemberAndFailRequests(context, group, member);
  }

  prepareRebalance(context, group);
}

export function buildEvictionEffect(
  context: GroupStepContext,
  { groupId }: ClassicGroup,
  member: ClassicMember,
  missedDeadline: MemberEvictedEffect['missedDeadline'],
): MemberEvictedEffect {
  const timeoutMs =
    missedDeadline === 'session' ? member.sessionTimeoutMs : member.rebalanceTimeoutMs;
  return {
    kind: 'evicted',
    groupId,
    clientId: member.clientId,
    timeMs: context.now.timeMs,
    missedDeadline,
    timeoutMs,
  };
}
