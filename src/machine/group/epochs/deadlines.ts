/**
 * Deadlines of members: for the next heartbeat, and for revoking partitions or tasks. A member that
 * misses a deadline is removed from the group.
 */
import { type EpochGroup, type EpochMember, MemberState } from '../epoch-group.ts';
import type { MemberAlarm } from '../input.ts';
import type { GroupRecord } from '../record.ts';
import {
  type GroupStepContext,
  cancelDeadline,
  cancelMemberDeadlines,
  hasDeadline,
  renewSession,
  scheduleDeadline,
} from '../step-context.ts';
import { buildAssignmentEpochRecord, buildMemberTombstones } from './records.ts';

/** Gives a member its rebalance timeout to revoke partitions or tasks. */
function scheduleRevocationTimeout(
  context: GroupStepContext,
  groupId: string,
  { memberId, epoch, rebalanceTimeoutMs }: EpochMember,
): void {
  scheduleDeadline(context, rebalanceTimeoutMs, { kind: 'revocation', groupId, memberId, epoch });
}

/**
 * Starts the session and revocation deadlines of the members that lack them. That applies to all
 * members after the group is loaded, and otherwise to those whose deadlines were cancelled by a
 * step whose records could not be stored.
 */
export function setMissingMemberDeadlines(
  context: GroupStepContext,
  { groupId, members }: EpochGroup,
  sessionTimeoutMs: number,
): void {
  for (const member of members.values()) {
    const { memberId, state, classicProtocolMetadata: classicMetadata } = member;
    if (!hasDeadline(context, 'session', groupId, memberId)) {
      renewSession(context, groupId, memberId, sessionTimeoutMs);
    }

    const isRevoking = state === MemberState.UNREVOKED && !classicMetadata;
    if (isRevoking && !hasDeadline(context, 'revocation', groupId, memberId)) {
      scheduleRevocationTimeout(context, groupId, member);
    }
  }
}

/**
 * Queues `record`, which stores the member's new current assignment. Starts the revocation deadline
 * if the member has to revoke something, and cancels it once the member has done so.
 */
export function recordReconciledMember<Member extends EpochMember>(
  context: GroupStepContext,
  groupId: string,
  oldMember: Member,
  reconciledMember: Member,
  record: GroupRecord,
) {
  context.records.push(record);
  if (reconciledMember.classicProtocolMetadata) return reconciledMember;

  if (reconciledMember.state === MemberState.UNREVOKED) {
    scheduleRevocationTimeout(context, groupId, reconciledMember);
  } else if (oldMember.state === MemberState.UNREVOKED) {
    cancelDeadline(context, 'revocation', groupId, reconciledMember.memberId);
    // The follow-up restores the cancelled deadline if the record cannot be stored.
    context.followUps.push({ kind: 'deadlines', groupId });
  }
  return reconciledMember;
}

/**
 * Removes members. `writeGroupEpoch` writes the next group epoch, whose assignment gives the
 * members' partitions to others.
 */
export function removeMembers<Member extends EpochMember>(
  context: GroupStepContext,
  group: EpochGroup<Member>,
  members: ReadonlySet<Member>,
  writeGroupEpoch: (epoch: number) => void,
): void {
  const { type, groupId } = group;
  for (const { memberId } of members) {
    cancelMemberDeadlines(context, groupId, memberId);
    context.records.push(...buildMemberTombstones(type, groupId, memberId));
  }
  context.followUps.push({ kind: 'deadlines', groupId });

  const epoch = group.epoch + 1;
  writeGroupEpoch(epoch);

  // If the group becomes empty, write the assignment epoch here, because no member is left whose
  // heartbeat would compute the assignment.
  if (members.size === group.members.size) {
    context.records.push(buildAssignmentEpochRecord(type, groupId, epoch, 0));
  }
}

/**
 * Returns the members that have missed a deadline, by group, so that the members of one group are
 * removed together. Also queues an `evicted` effect for each missed deadline.
 */
export function collectTimedOutMembers<
  Group extends EpochGroup<Member>,
  Member extends EpochMember,
>(
  context: GroupStepContext,
  alarms: readonly MemberAlarm[],
): ReadonlyMap<Group, ReadonlySet<Member>> {
  const timedOutMembersByGroup = new Map<Group, Set<Member>>();
  for (const alarm of alarms) {
    const group = context.durable.groups.get(alarm.groupId) as Group | undefined;
    const member = group?.members.get(alarm.memberId);
    if (group === undefined || member === undefined) continue;
    // Ignore the revocation deadline of an earlier member epoch: the member has revoked its
    // partitions in time.
    if (alarm.kind === 'revocation' && member.epoch !== alarm.epoch) continue;

    const timedOutMembers = timedOutMembersByGroup.get(group) ?? new Set<Member>();
    timedOutMembers.add(member);
    timedOutMembersByGroup.set(group, timedOutMembers);

    const missedDeadline = alarm.kind === 'session' ? 'session' : 'rebalance';
    const timeoutMs = missedDeadline === 'session' ? undefined : member.rebalanceTimeoutMs;
    const { clientId } = member;
    context.effects.push({
      kind: 'evicted',
      groupId: alarm.groupId,
      clientId,
      timeMs: context.now.timeMs,
      missedDeadline,
      timeoutMs,
    });
  }

  return timedOutMembersByGroup;
}
