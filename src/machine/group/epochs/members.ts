/** Finds or creates the member that sent a request, and checks its member epoch. */
import { ErrorCode } from '../../../wire/generated/errors.ts';
import type { ClassicGroup } from '../classic-group.ts';
import { type EpochGroup, type EpochMember, findStaticMember } from '../epoch-group.ts';
import type { EpochGroupType, GroupRecord } from '../record.ts';
import { type GroupRequestError, isGroupRequestError } from '../refusal.ts';
import type { GroupStepContext } from '../step-context.ts';
import { buildMemberTombstones } from './records.ts';
import {
  JOIN_GROUP_MEMBER_EPOCH,
  LEAVE_GROUP_STATIC_MEMBER_EPOCH,
} from '../../../wire/special-values.ts';

/** The group as stored in the log, if it has this type. */
export function findGroupOfType<Group extends EpochGroup>(
  { durable }: GroupStepContext,
  type: Group['type'],
  groupId: string,
): Group | undefined {
  const group = durable.groups.get(groupId);
  return group?.type === type ? (group as Group) : undefined;
}

/** `groupLabel`: what the error message calls a group that does not exist. */
export function getGroupOrError<Group extends EpochGroup>(
  context: GroupStepContext,
  type: Group['type'],
  groupId: string,
  groupLabel = 'Group',
): Group | GroupRequestError {
  const group = findGroupOfType<Group>(context, type, groupId);
  if (group !== undefined) return group;

  const existsWithOtherType = context.findGroup(groupId) !== undefined;
  const message = existsWithOtherType
    ? `Group ${groupId} is not a ${type} group.`
    : `${groupLabel} ${groupId} not found.`;
  return { error: ErrorCode.GROUP_ID_NOT_FOUND, message };
}

export function checkGroupCapacity(
  { type, members, staticMembers }: EpochGroup,
  memberId: string,
  instanceId: string | null,
  maxSize: number,
): GroupRequestError | undefined {
  if (instanceId !== null && staticMembers.has(instanceId)) return undefined;
  if (members.size < maxSize || members.has(memberId)) return undefined;

  const message = `The ${type} group has reached its maximum capacity of ${maxSize} members.`;
  return { error: ErrorCode.GROUP_MAX_SIZE_REACHED, message };
}

export function buildUnknownMemberError(groupId: string, memberId: string): GroupRequestError {
  return {
    error: ErrorCode.UNKNOWN_MEMBER_ID,
    message: `Member ${memberId} is not a member of group ${groupId}.`,
  };
}

export function getMemberOrError<Member extends EpochMember>(
  group: EpochGroup<Member>,
  memberId: string,
  instanceId: string | null,
): Member | GroupRequestError {
  if (instanceId === null) {
    return group.members.get(memberId) ?? buildUnknownMemberError(group.groupId, memberId);
  }

  const instanceOwner = findStaticMember(group, instanceId);
  if (instanceOwner === undefined) {
    return { error: ErrorCode.UNKNOWN_MEMBER_ID, message: `Instance id ${instanceId} is unknown.` };
  }
  if (instanceOwner.memberId === memberId) return instanceOwner;

  // A newer member has taken over the instance id and its partitions, so this one must stop.
  const message = `Static member ${memberId} with instance id ${instanceId} was fenced by member ${instanceOwner.memberId}.`;
  return { error: ErrorCode.FENCED_INSTANCE_ID, message };
}

interface MemberRecordCodec<Member, Target> {
  newMember(memberId: string): Member;
  buildSubscriptionRecord(groupId: string, member: Member): GroupRecord;
  buildTargetAssignmentRecord(groupId: string, memberId: string, target: Target): GroupRecord;
  buildCurrentAssignmentRecord(groupId: string, member: Member): GroupRecord;
  readonly emptyTarget: Target;
}

/**
 * The member with this id, which may be new. A static member takes over the subscription and the
 * assignment of its instance id.
 */
export function getOrCreateMember<Member extends EpochMember, Target>(
  context: GroupStepContext,
  group: EpochGroup<Member, Target>,
  memberId: string,
  instanceId: string | null,
  codec: MemberRecordCodec<Member, Target>,
  { isClassic = false } = {},
): Member | GroupRequestError {
  const knownMember = group.members.get(memberId);
  if (knownMember !== undefined) return getRejoiningMember(knownMember, instanceId);

  const instanceOwner = findStaticMember(group, instanceId);
  if (instanceOwner === undefined) return codec.newMember(memberId);

  // The owner of the instance id must have left first, or two processes would consume the same
  // partitions. A static member of the classic protocol does not announce that it leaves, so with
  // that protocol the new member fences the owner.
  const canReplaceOwner =
    isClassic ||
    instanceOwner.classicProtocolMetadata ||
    instanceOwner.epoch === LEAVE_GROUP_STATIC_MEMBER_EPOCH;
  if (!canReplaceOwner) {
    const message =
      `Static member ${memberId} with instance id ${instanceId} cannot join the group because the instance id is owned by ` +
      `${instanceOwner.memberId} member.`;
    return { error: ErrorCode.UNRELEASED_INSTANCE_ID, message };
  }

  const member = { ...instanceOwner, memberId, ...JOINING_EPOCHS };

  const { groupId, type } = group;
  const target = group.targetAssignments.get(instanceOwner.memberId) ?? codec.emptyTarget;
  context.records.push(
    ...buildMemberTombstones(type, groupId, instanceOwner.memberId),
    codec.buildSubscriptionRecord(groupId, member),
    codec.buildTargetAssignmentRecord(groupId, memberId, target),
    codec.buildCurrentAssignmentRecord(groupId, member),
  );
  return member;
}

const JOINING_EPOCHS = { epoch: JOIN_GROUP_MEMBER_EPOCH, previousEpoch: JOIN_GROUP_MEMBER_EPOCH };

/** A member joins with its own id again if it has missed a response, was fenced, or has left. */
function getRejoiningMember<Member extends EpochMember>(
  member: Member,
  instanceId: string | null,
): Member | GroupRequestError {
  if (instanceId === null) return member;

  if (instanceId !== member.instanceId) {
    const user =
      member.instanceId === null
        ? 'a dynamic member'
        : `a static member with instance id ${member.instanceId}`;
    const message = `Member ${member.memberId} with instance id ${instanceId} cannot join the group because the member id is already used by ${user}.`;
    return { error: ErrorCode.INVALID_REQUEST, message };
  }

  return member.epoch === LEAVE_GROUP_STATIC_MEMBER_EPOCH
    ? { ...member, ...JOINING_EPOCHS }
    : member;
}

/**
 * Rejects a wrong member epoch. The previous epoch is accepted if `ownsOnlyAssignedPartitions`
 * returns true: the member has missed the last response.
 */
export function validateMemberEpoch(
  type: EpochGroupType,
  { epoch: currentEpoch, previousEpoch }: EpochMember,
  epoch: number,
  ownsOnlyAssignedPartitions: () => boolean,
): GroupRequestError | undefined {
  if (epoch === JOIN_GROUP_MEMBER_EPOCH || epoch === currentEpoch) return undefined;

  const isAhead = epoch > currentEpoch;
  if (!isAhead && epoch === previousEpoch && ownsOnlyAssignedPartitions()) return undefined;

  const comparison = isAhead ? 'greater' : 'smaller';
  const messageSuffix =
    type === 'share' && !isAhead
      ? `, and it does not match the previous member epoch (${previousEpoch})`
      : '';
  const message =
    `The ${type} group member has a ${comparison} member epoch (${epoch}) than the one known by the group ` +
    `coordinator (${currentEpoch})${messageSuffix}. The member must abandon all its partitions and rejoin.`;
  return { error: ErrorCode.FENCED_MEMBER_EPOCH, message };
}

/**
 * Finds or creates the group that a new member joins. If an empty classic group has this id, the
 * new group replaces it. A classic group with members is converted by `upgrade`, if that is given.
 * Any other group with this id is an error.
 */
export function getOrCreateGroup<Group extends EpochGroup>(
  context: GroupStepContext,
  type: Group['type'],
  groupId: string,
  create: (groupId: string) => Group,
  upgrade?: (classicGroup: ClassicGroup) => Group | GroupRequestError,
): Group | GroupRequestError {
  const sameTypeGroup = findGroupOfType<Group>(context, type, groupId);
  if (sameTypeGroup !== undefined) return sameTypeGroup;

  const otherTypeGroup = context.findGroup(groupId);
  if (otherTypeGroup === undefined) return create(groupId);

  const { classicGroup, isEmpty } = otherTypeGroup;
  if (classicGroup !== undefined && !isEmpty && upgrade !== undefined) return upgrade(classicGroup);
  if (classicGroup === undefined || !isEmpty) return getGroupOrError(context, type, groupId);

  context.records.push(...otherTypeGroup.buildTombstones());
  return create(groupId);
}

/** The fields that the descriptions of all types of groups have. */
export function describeCommonGroupFields({
  groupId,
  epoch: groupEpoch,
  assignmentEpoch,
}: EpochGroup) {
  return { errorCode: ErrorCode.NONE, groupId, groupEpoch, assignmentEpoch };
}

export function describeCommonMemberFields({
  memberId,
  rackId,
  epoch: memberEpoch,
  clientId,
  clientHost,
}: EpochMember) {
  return { memberId, rackId, memberEpoch, clientId, clientHost };
}

/** Partitions with the names of their topics. Topics that no longer exist are left out. */
export function toNamedTopicPartitions(
  { topics }: GroupStepContext,
  ...assignments: readonly ReadonlyMap<string, { keys(): Iterable<number> }>[]
) {
  const partitionsByTopicId = new Map<string, number[]>();
  for (const assignment of assignments) {
    for (const [topicId, partitionIndexes] of assignment) {
      const earlierPartitions = partitionsByTopicId.get(topicId) ?? [];
      partitionsByTopicId.set(topicId, [...earlierPartitions, ...partitionIndexes.keys()]);
    }
  }

  return [...partitionsByTopicId].flatMap(([topicId, partitionIndexes]) => {
    const topicName = topics.getById(topicId)?.name;
    return topicName === undefined ? [] : [{ topicId, topicName, partitions: partitionIndexes }];
  });
}

/** The remaining response fields for a group that does not exist or has another type. */
export const EMPTY_GROUP_DESCRIPTION = {
  groupState: '',
  groupEpoch: 0,
  assignmentEpoch: 0,
  assignorName: '',
  members: [],
};

export function describeGroupsOfType<
  Group extends EpochGroup,
  Description,
  EmptyDescription extends object,
>(
  context: GroupStepContext,
  type: Group['type'],
  groupIds: readonly string[],
  emptyDescription: EmptyDescription,
  describe: (group: Group) => Description,
) {
  return groupIds.map((groupId) => {
    const group = getGroupOrError<Group>(context, type, groupId);
    if (!isGroupRequestError(group)) return describe(group);
    return { ...emptyDescription, groupId, errorCode: group.error, errorMessage: group.message };
  });
}
