/** Finds or creates the member that sent a request, and checks its member epoch. */
import { ErrorCode } from '../../../wire/generated/errors.ts';
import type { ClassicGroup } from '../classic-group.ts';
import { type EpochGroup, type EpochMember, staticMember } from '../epoch-group.ts';
import type { EpochType, GroupRecord } from '../record.ts';
import { type Refusal, isRefusal } from '../refusal.ts';
import type { Turn } from '../turn.ts';
import { memberTombstones } from './records.ts';
import { JOIN_GROUP_MEMBER_EPOCH, LEAVE_GROUP_STATIC_MEMBER_EPOCH } from '../../../wire/special-values.ts';

/** The group as stored in the log, if it has this type. */
export function groupOf<Group extends EpochGroup>({ durable }: Turn, type: Group['type'], groupId: string): Group | undefined {
  const group = durable.groups.get(groupId);
  return group?.type === type ? (group as Group) : undefined;
}

/** `noun`: what the error message calls a group that does not exist. */
export function existingGroup<Group extends EpochGroup>(
  turn: Turn,
  type: Group['type'],
  groupId: string,
  noun = 'Group',
): Group | Refusal {
  const group = groupOf<Group>(turn, type, groupId);
  if (group !== undefined) return group;
  const isFound = turn.find(groupId) !== undefined;
  const message = isFound ? `Group ${groupId} is not a ${type} group.` : `${noun} ${groupId} not found.`;
  return { error: ErrorCode.GROUP_ID_NOT_FOUND, message };
}

export function refusalWhenFull(
  { type, members, staticMembers }: EpochGroup,
  memberId: string,
  instanceId: string | null,
  maxSize: number,
): Refusal | undefined {
  if (instanceId !== null && staticMembers.has(instanceId)) return undefined;
  if (members.size < maxSize || members.has(memberId)) return undefined;
  const message = `The ${type} group has reached its maximum capacity of ${maxSize} members.`;
  return { error: ErrorCode.GROUP_MAX_SIZE_REACHED, message };
}

export function unknownMember(groupId: string, memberId: string): Refusal {
  return { error: ErrorCode.UNKNOWN_MEMBER_ID, message: `Member ${memberId} is not a member of group ${groupId}.` };
}

export function existingMember<Member extends EpochMember>(
  group: EpochGroup<Member>,
  memberId: string,
  instanceId: string | null,
): Member | Refusal {
  if (instanceId === null) return group.members.get(memberId) ?? unknownMember(group.groupId, memberId);
  const holder = staticMember(group, instanceId);
  if (holder === undefined) return { error: ErrorCode.UNKNOWN_MEMBER_ID, message: `Instance id ${instanceId} is unknown.` };
  if (holder.memberId === memberId) return holder;
  const message = `Static member ${memberId} with instance id ${instanceId} was fenced by member ${holder.memberId}.`;
  return { error: ErrorCode.FENCED_INSTANCE_ID, message };
}

interface Admission<Member, Target> {
  newMember(memberId: string): Member;
  subscriptionRecord(groupId: string, member: Member): GroupRecord;
  targetRecord(groupId: string, memberId: string, target: Target): GroupRecord;
  currentAssignmentRecord(groupId: string, member: Member): GroupRecord;
  readonly nothing: Target;
}

/**
 * The member with this id, which may be new. A static member takes over the subscription and the assignment of its instance id.
 */
export function admittedMember<Member extends EpochMember, Target>(
  turn: Turn,
  group: EpochGroup<Member, Target>,
  memberId: string,
  instanceId: string | null,
  by: Admission<Member, Target>,
  isClassic = false,
): Member | Refusal {
  const holder = staticMember(group, instanceId);
  if (holder === undefined) return group.members.get(memberId) ?? by.newMember(memberId);
  if (!isClassic && !holder.classic && holder.epoch !== LEAVE_GROUP_STATIC_MEMBER_EPOCH) {
    const message =
      `Static member ${memberId} with instance id ${instanceId} cannot join the group because the instance id is owned by ` +
      `${holder.memberId} member.`;
    return { error: ErrorCode.UNRELEASED_INSTANCE_ID, message };
  }
  const member = { ...holder, memberId, epoch: JOIN_GROUP_MEMBER_EPOCH, previousEpoch: JOIN_GROUP_MEMBER_EPOCH };
  const { groupId, type } = group;
  turn.records.push(
    ...memberTombstones(type, groupId, holder.memberId),
    by.subscriptionRecord(groupId, member),
    by.targetRecord(groupId, memberId, group.targets.get(holder.memberId) ?? by.nothing),
    by.currentAssignmentRecord(groupId, member),
  );
  return member;
}

/**
 * Rejects a wrong member epoch. The previous epoch is accepted if `hasOnlyAssigned` returns true: the member has missed the last
 * response.
 */
export function refusalOfEpoch(
  type: EpochType,
  { epoch: current, previousEpoch }: EpochMember,
  epoch: number,
  hasOnlyAssigned: () => boolean,
): Refusal | undefined {
  if (epoch === JOIN_GROUP_MEMBER_EPOCH || epoch === current) return undefined;
  const isAhead = epoch > current;
  if (!isAhead && epoch === previousEpoch && hasOnlyAssigned()) return undefined;
  const more = type === 'share' && !isAhead ? `, and it does not match the previous member epoch (${previousEpoch})` : '';
  const message =
    `The ${type} group member has a ${isAhead ? 'greater' : 'smaller'} member epoch (${epoch}) than the one known by the group ` +
    `coordinator (${current})${more}. The member must abandon all its partitions and rejoin.`;
  return { error: ErrorCode.FENCED_MEMBER_EPOCH, message };
}

/** The group that a new member joins. If an empty classic group has this id, the new group replaces it. */
export function groupToJoin<Group extends EpochGroup>(
  turn: Turn,
  type: Group['type'],
  groupId: string,
  create: (groupId: string) => Group,
  upgrade?: (classic: ClassicGroup) => Group | Refusal,
): Group | Refusal {
  const own = groupOf<Group>(turn, type, groupId);
  const found = own === undefined ? turn.find(groupId) : undefined;
  if (found === undefined) return own ?? create(groupId);
  const { classic, isEmpty } = found;
  if (classic !== undefined && !isEmpty && upgrade !== undefined) return upgrade(classic);
  if (classic === undefined || !isEmpty) return existingGroup(turn, type, groupId);
  turn.records.push(...found.tombstones());
  return create(groupId);
}

/** The fields that the descriptions of all types of groups have. */
export function describedGroup({ groupId, epoch: groupEpoch, assignmentEpoch }: EpochGroup) {
  return { errorCode: ErrorCode.NONE, groupId, groupEpoch, assignmentEpoch };
}

export function describedMember({ memberId, rackId, epoch: memberEpoch, clientId, clientHost }: EpochMember) {
  return { memberId, rackId, memberEpoch, clientId, clientHost };
}

/** Partitions with the names of their topics. Topics that no longer exist are left out. */
export function named({ topics }: Turn, ...assignments: readonly ReadonlyMap<string, { keys(): Iterable<number> }>[]) {
  const partitions = new Map<string, number[]>();
  for (const assignment of assignments) {
    for (const [topicId, indexes] of assignment) partitions.set(topicId, [...(partitions.get(topicId) ?? []), ...indexes.keys()]);
  }
  return [...partitions].flatMap(([topicId, indexes]) => {
    const topicName = topics.identified(topicId)?.name;
    return topicName === undefined ? [] : [{ topicId, topicName, partitions: indexes }];
  });
}

/** Response fields for a group that does not exist. */
export const NOT_DESCRIBED = { groupState: '', groupEpoch: 0, assignmentEpoch: 0, assignorName: '', members: [] };

export function describedGroups<Group extends EpochGroup, Described, None extends object>(
  turn: Turn,
  type: Group['type'],
  groupIds: readonly string[],
  none: None,
  describe: (group: Group) => Described,
) {
  return groupIds.map((groupId) => {
    const group = existingGroup<Group>(turn, type, groupId);
    if (!isRefusal(group)) return describe(group);
    return { ...none, groupId, errorCode: group.error, errorMessage: group.message };
  });
}
