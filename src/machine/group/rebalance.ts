/** The rebalance of a classic group: the join phase, its end, and its timeouts. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import {
  type ClassicGroup,
  type ClassicMember,
  EMPTY_ASSIGNMENT,
  allHaveJoined,
  computeSubscribedTopics,
  electJoinedLeader,
  hasSatisfiedHeartbeat,
  metadataOf,
  rebalanceTimeoutMs,
  removeMember,
  selectProtocol,
  setPhase,
  storedGroup,
} from './classic-group.ts';
import type { Evicted } from './input.ts';
import {
  type Turn,
  currentJoinResponse,
  endJoin,
  endDeadline,
  endSync,
  joinResponse,
  renewSession,
  startDeadline,
  syncResponse,
} from './turn.ts';

/** After a change in membership: starts a rebalance, or ends the current join phase if it is complete now. */
export function rebalanceOrCompleteJoin(turn: Turn, group: ClassicGroup): void {
  if (group.phase.state === 'PreparingRebalance') completeJoinWhenAllHaveJoined(turn, group);
  else prepareRebalance(turn, group);
}

export function prepareRebalance(turn: Turn, group: ClassicGroup): void {
  if (group.phase.state === 'CompletingRebalance') dropAssignments(turn, group, ErrorCode.REBALANCE_IN_PROGRESS);
  endDeadline(turn, 'sync', group.groupId);
  if (group.phase.state === 'Empty') {
    const delayMs = turn.config.groupInitialRebalanceDelayMs;
    const remainingMs = Math.max(rebalanceTimeoutMs(group) - delayMs, 0);
    setPhase(group, { state: 'PreparingRebalance', initial: { delayMs, remainingMs, memberAdded: false } }, turn.now.timeMs);
    setJoinAlarm(turn, group, delayMs);
    return;
  }
  setPhase(group, { state: 'PreparingRebalance', initial: null }, turn.now.timeMs);
  if (allHaveJoined(group)) completeJoin(turn, group);
  else setJoinAlarm(turn, group, rebalanceTimeoutMs(group));
}

/**
 * Ends the join phase if all members have joined. The initial join phase of an empty group always lasts until its delay has
 * passed.
 */
export function completeJoinWhenAllHaveJoined(turn: Turn, group: ClassicGroup): void {
  if (group.phase.state === 'PreparingRebalance' && group.phase.initial === null && allHaveJoined(group))
    completeJoin(turn, group);
}

/** Continues a rebalance whose requests have been answered and whose deadlines have been cancelled. */
export function resumeRebalance(turn: Turn, group: ClassicGroup): void {
  if (group.phase.state === 'CompletingRebalance') prepareRebalance(turn, group);
  else if (group.phase.state === 'PreparingRebalance') setJoinAlarm(turn, group, rebalanceTimeoutMs(group));
}

function setJoinAlarm(turn: Turn, group: ClassicGroup, delayMs: number): void {
  startDeadline(turn, delayMs, { kind: 'join', groupId: group.groupId });
}

export function onJoinAlarm(turn: Turn, groupId: string): void {
  const group = turn.volatile.groups.get(groupId);
  if (group?.phase.state !== 'PreparingRebalance') return;
  const initial = group.phase.initial;
  if (initial?.memberAdded && initial.remainingMs !== 0) {
    const delayMs = Math.min(turn.config.groupInitialRebalanceDelayMs, initial.remainingMs);
    const remainingMs = Math.max(initial.remainingMs - initial.delayMs, 0);
    group.phase = { state: 'PreparingRebalance', initial: { delayMs, remainingMs, memberAdded: false } };
    setJoinAlarm(turn, group, delayMs);
  } else completeJoin(turn, group);
}

/**
 * Ends the join phase with the members that have rejoined. Static members stay in the group even if they have not rejoined. If no
 * member has rejoined, the group waits for another rebalance timeout.
 */
function completeJoin(turn: Turn, group: ClassicGroup): void {
  endDeadline(turn, 'join', group.groupId);
  for (const member of group.members.values()) {
    if (member.awaitingJoin !== null || member.groupInstanceId !== null) continue;
    turn.effects.push(evicted(turn, group, member, 'rebalance'));
    removeMember(group, member.memberId);
    endDeadline(turn, 'session', group.groupId, member.memberId);
  }
  if (!electJoinedLeader(group) && group.members.size > 0) return setJoinAlarm(turn, group, rebalanceTimeoutMs(group));
  group.generation++;
  if (group.members.size === 0) becomeEmpty(turn, group);
  else beginSync(turn, group);
}

function becomeEmpty(turn: Turn, group: ClassicGroup): void {
  group.protocol = null;
  computeSubscribedTopics(group);
  setPhase(group, { state: 'Empty' }, turn.now.timeMs);
  turn.records.push(storedGroup(group));
}

function beginSync(turn: Turn, group: ClassicGroup): void {
  group.protocol = selectProtocol(group);
  computeSubscribedTopics(group);
  setPhase(group, { state: 'CompletingRebalance', pendingSync: new Set(group.members.keys()), storing: false }, turn.now.timeMs);
  for (const member of group.members.values()) {
    const members = group.leader === member.memberId ? membersForLeader(group) : [];
    endJoin(turn, member, { ...currentJoinResponse(group, member.memberId), members });
    renewSession(turn, group.groupId, member.memberId, member.sessionTimeoutMs);
    member.isNew = false;
  }
  const { groupId, generation } = group;
  if (turn.config.older?.hasSyncDeadline !== false)
    startDeadline(turn, rebalanceTimeoutMs(group), { kind: 'sync', groupId, generation });
}

export function membersForLeader(group: ClassicGroup): { memberId: string; groupInstanceId: string | null; metadata: Buffer }[] {
  return [...group.members.values()].map((member) => ({
    memberId: member.memberId,
    groupInstanceId: member.groupInstanceId,
    metadata: metadataOf(member, group.protocol),
  }));
}

/** Clears all assignments, and answers pending syncs with `error`. */
export function dropAssignments(turn: Turn, group: ClassicGroup, error: ErrorCode): void {
  for (const member of group.members.values()) {
    member.assignment = EMPTY_ASSIGNMENT;
    if (endSync(turn, member, syncResponse(error))) renewSession(turn, group.groupId, member.memberId, member.sessionTimeoutMs);
  }
}

/** Removes a member and answers its pending requests. The caller decides whether the group rebalances. */
export function expel(turn: Turn, group: ClassicGroup, member: ClassicMember): void {
  endJoin(turn, member, joinResponse('', ErrorCode.UNKNOWN_MEMBER_ID));
  endSync(turn, member, syncResponse(ErrorCode.UNKNOWN_MEMBER_ID));
  removeMember(group, member.memberId);
  endDeadline(turn, 'session', group.groupId, member.memberId);
}

export function onSessionAlarm(turn: Turn, groupId: string, memberId: string): void {
  const group = turn.volatile.groups.get(groupId);
  if (group === undefined) return;
  if (group.pendingMembers.delete(memberId)) return completePreparedJoin(turn, group);
  const member = group.members.get(memberId);
  if (member === undefined || hasSatisfiedHeartbeat(member)) return;
  turn.effects.push(evicted(turn, group, member, 'session'));
  expel(turn, group, member);
  if (group.phase.state === 'PreparingRebalance') completePreparedJoin(turn, group);
  else if (group.phase.state !== 'Empty') prepareRebalance(turn, group);
}

/** As in Kafka, the initial join phase can end early when a member's session expires, but not when a member leaves. */
function completePreparedJoin(turn: Turn, group: ClassicGroup): void {
  if (group.phase.state === 'PreparingRebalance' && allHaveJoined(group)) completeJoin(turn, group);
}

/** Removes members that have not sent SyncGroup in time. */
export function onSyncAlarm(turn: Turn, groupId: string, generation: number): void {
  const group = turn.volatile.groups.get(groupId);
  if (group === undefined || group.generation !== generation) return;
  if (group.phase.state !== 'CompletingRebalance' && group.phase.state !== 'Stable') return;
  const missing = [...group.phase.pendingSync];
  if (missing.length === 0) return;
  for (const memberId of missing) {
    const member = group.members.get(memberId);
    if (member === undefined) continue;
    turn.effects.push(evicted(turn, group, member, 'rebalance'));
    expel(turn, group, member);
  }
  prepareRebalance(turn, group);
}

export function evicted(turn: Turn, { groupId }: ClassicGroup, member: ClassicMember, missed: Evicted['missed']): Evicted {
  const timeoutMs = missed === 'session' ? member.sessionTimeoutMs : member.rebalanceTimeoutMs;
  return { kind: 'evicted', groupId, clientId: member.clientId, timeMs: turn.now.timeMs, missed, timeoutMs };
}
