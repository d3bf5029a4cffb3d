/** SyncGroup, Heartbeat and LeaveGroup. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Request } from '../../wire/message-types.ts';
import { type ClassicGroup, EMPTY_ASSIGNMENT, checkMember, setPhase, storedGroup } from './classic-group.ts';
import { ConsumerKind } from './consumer/consumer-kind.ts';
import { heartbeatToConsumerGroup, leaveConsumerGroup, syncWithConsumerGroup } from './consumer/classic-members.ts';
import type { GroupAfter } from './input.ts';
import { checkedInstanceId } from './older-rules.ts';
import { dropAssignments, evicted, expel, prepareRebalance, rebalanceOrCompleteJoin } from './rebalance.ts';
import { type Turn, endDeadline, endSync, refuse, renewSession, reply, replySync, syncResponse } from './turn.ts';

export function sync(turn: Turn, requestId: number, request: Request<'syncGroup'>): void {
  const found = turn.find(request.groupId);
  if (found instanceof ConsumerKind) return syncWithConsumerGroup(turn, requestId, found.group, request);
  const group = found?.classic;
  const error = group === undefined ? ErrorCode.UNKNOWN_MEMBER_ID : checkSync(turn, group, request);
  const member = group?.members.get(request.memberId);
  if (group === undefined || member === undefined || error !== ErrorCode.NONE)
    return replySync(turn, requestId, syncResponse(error));
  const phase = group.phase;
  if (phase.state === 'CompletingRebalance') {
    endSync(turn, member, syncResponse(ErrorCode.REBALANCE_IN_PROGRESS));
    member.awaitingSync = requestId;
    synced(turn, group, member.memberId);
    if (group.leader !== member.memberId || phase.storing) return;
    group.phase = { ...phase, storing: true };
    const assignments = new Map(request.assignments.map((own) => [own.memberId, Buffer.from(own.assignment)]));
    turn.records.push(storedGroup(group, (own) => assignments.get(own.memberId) ?? EMPTY_ASSIGNMENT));
    turn.after.push({ kind: 'assignment', groupId: group.groupId, generation: group.generation, assignments });
  } else {
    synced(turn, group, member.memberId);
    const { protocolType, protocol: protocolName } = group;
    replySync(turn, requestId, syncResponse(ErrorCode.NONE, { protocolType, protocolName, assignment: member.assignment }));
  }
}

function checkSync(turn: Turn, group: ClassicGroup, request: Request<'syncGroup'>): ErrorCode {
  const error = checkMember(group, request.memberId, checkedInstanceId(turn, group, request));
  if (error !== ErrorCode.NONE) return error;
  if (request.generationId !== group.generation) return ErrorCode.ILLEGAL_GENERATION;
  if (differ(request.protocolType, group.protocolType) || differ(request.protocolName, group.protocol)) {
    return ErrorCode.INCONSISTENT_GROUP_PROTOCOL;
  }
  return group.phase.state === 'PreparingRebalance' ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE;
}

function differ(asked: string | null, own: string | null): boolean {
  return asked !== null && own !== null && asked !== own;
}

/** Records that a member has synced. Once all members have synced, the sync deadline is cancelled. */
function synced(turn: Turn, group: ClassicGroup, memberId: string): void {
  if (group.phase.state !== 'CompletingRebalance' && group.phase.state !== 'Stable') return;
  group.phase.pendingSync.delete(memberId);
  if (group.phase.pendingSync.size === 0) endDeadline(turn, 'sync', group.groupId);
}

type AssignmentAfter = Extract<GroupAfter, { kind: 'assignment' }>;

/** The group that waits for this assignment; undefined if the group has begun another rebalance meanwhile. */
function groupAwaiting(turn: Turn, after: AssignmentAfter): ClassicGroup | undefined {
  const group = turn.volatile.groups.get(after.groupId);
  return group?.phase.state === 'CompletingRebalance' && group.generation === after.generation ? group : undefined;
}

export function assignmentStored(turn: Turn, after: AssignmentAfter): void {
  const group = groupAwaiting(turn, after);
  if (group?.phase.state !== 'CompletingRebalance') return;
  const { protocolType, protocol: protocolName } = group;
  for (const member of group.members.values()) {
    member.assignment = after.assignments.get(member.memberId) ?? EMPTY_ASSIGNMENT;
    const response = syncResponse(ErrorCode.NONE, { protocolType, protocolName, assignment: member.assignment });
    // The session may have expired during the pending sync.
    if (endSync(turn, member, response)) renewSession(turn, group.groupId, member.memberId, member.sessionTimeoutMs);
  }
  setPhase(group, { state: 'Stable', pendingSync: group.phase.pendingSync }, turn.now.timeMs);
}

export function assignmentNotStored(turn: Turn, after: AssignmentAfter, error: ErrorCode): void {
  const group = groupAwaiting(turn, after);
  if (group === undefined) return;
  dropAssignments(turn, group, error);
  prepareRebalance(turn, group);
}

export function heartbeat(turn: Turn, requestId: number, request: Request<'heartbeat'>): void {
  const found = turn.find(request.groupId);
  if (found instanceof ConsumerKind) return heartbeatToConsumerGroup(turn, requestId, found.group, request);
  const group = found?.classic;
  if (group === undefined) return refuse(turn, requestId, ErrorCode.UNKNOWN_MEMBER_ID);
  const error = checkMember(group, request.memberId, checkedInstanceId(turn, group, request));
  if (error !== ErrorCode.NONE) return refuse(turn, requestId, error);
  if (request.generationId !== group.generation) return refuse(turn, requestId, ErrorCode.ILLEGAL_GENERATION);
  const member = group.members.get(request.memberId);
  if (member !== undefined) renewSession(turn, group.groupId, member.memberId, member.sessionTimeoutMs);
  const errorCode = group.phase.state === 'PreparingRebalance' ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE;
  reply(turn, requestId, { kind: 'heartbeat', response: { errorCode } });
}

export function leave(turn: Turn, requestId: number, request: Request<'leaveGroup'>): void {
  const found = turn.find(request.groupId);
  if (found instanceof ConsumerKind) return leaveConsumerGroup(turn, requestId, found.group, request);
  const group = found?.classic;
  if (group === undefined) return refuse(turn, requestId, ErrorCode.UNKNOWN_MEMBER_ID);
  const members = request.members.map((identity) => ({
    memberId: identity.memberId,
    groupInstanceId: identity.groupInstanceId,
    errorCode: leaveOne(turn, group, identity),
  }));
  const anyLeft = members.some((member) => member.errorCode === ErrorCode.NONE);
  if (anyLeft && group.phase.state !== 'Empty') rebalanceOrCompleteJoin(turn, group);
  reply(turn, requestId, { kind: 'leave', response: { errorCode: ErrorCode.NONE, members } });
}

/** Part of the reason that Apache Kafka's consumers send when they exceed max.poll.interval.ms. */
const POLL_TIMEOUT = 'poll timeout';

/** Removes one member. An administrator sends no member id, but only the instance id of a static member. */
function leaveOne(turn: Turn, group: ClassicGroup, identity: Request<'leaveGroup'>['members'][number]): ErrorCode {
  const { groupInstanceId } = identity;
  let { memberId } = identity;
  if (memberId === '') {
    const holder = groupInstanceId === null ? undefined : group.staticMembers.get(groupInstanceId);
    if (holder === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    memberId = holder;
  } else if (group.pendingMembers.delete(memberId)) {
    endDeadline(turn, 'session', group.groupId, memberId);
    return ErrorCode.NONE;
  }
  const error = checkMember(group, memberId, checkedInstanceId(turn, group, identity));
  const member = group.members.get(memberId);
  if (error !== ErrorCode.NONE || member === undefined) return error;
  if (identity.reason?.includes(POLL_TIMEOUT) === true) turn.effects.push(evicted(turn, group, member, 'poll'));
  expel(turn, group, member);
  return error;
}
