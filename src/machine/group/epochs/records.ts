/**
 * The records of consumer, share and streams groups, as Apache Kafka 4.4 writes them. The three
 * types have the same five kinds of records, with different names and values. Each type's folder
 * contains the records that only this type has.
 */
import { type Assignment, NO_PARTITIONS } from '../assignor/assignor.ts';
import type { EpochGroup, EpochMember } from '../epoch-group.ts';
import type { EpochGroupType, GroupRecord } from '../record.ts';

/**
 * The kinds of the records for a group's epoch, a member's metadata, a member's current and target
 * assignments, and the epoch of the group's assignment.
 */
const buildRecordKinds = <Prefix extends string>(prefix: Prefix) =>
  ({
    group: `${prefix}Metadata`,
    member: `${prefix}MemberMetadata`,
    current: `${prefix}CurrentMemberAssignment`,
    target: `${prefix}TargetAssignmentMember`,
    assignment: `${prefix}TargetAssignmentMetadata`,
  }) as const;

const RECORD_KINDS_BY_GROUP_TYPE = {
  consumer: buildRecordKinds('ConsumerGroup'),
  share: buildRecordKinds('ShareGroup'),
  streams: buildRecordKinds('StreamsGroup'),
};

type RecordKinds<Type extends EpochGroupType> = (typeof RECORD_KINDS_BY_GROUP_TYPE)[Type];
type RecordValue<Kind> = Extract<GroupRecord, { readonly kind: Kind }>['value'] & {};

/** Converts between the records and the members of one type of group. */
export interface GroupRecordConverters<Type extends EpochGroupType, Group, Member, Target> {
  readonly type: Type;
  create(groupId: string): Group;
  /** The target assignment of a member without partitions or tasks. */
  readonly emptyTarget: Target;
  newMember(memberId: string): Member;
  withMetadata(member: Member, value: RecordValue<RecordKinds<Type>['member']>): Member;
  toMetadataValue(member: Member): RecordValue<RecordKinds<Type>['member']>;
  /**
   * The member with the current assignment of this record. The caller sets the epochs, which all
   * types store in the same way.
   */
  withCurrentAssignment(member: Member, value: RecordValue<RecordKinds<Type>['current']>): Member;
  withoutCurrentAssignment(member: Member): Member;
  toCurrentAssignmentValue(
    member: Member,
  ): Omit<RecordValue<RecordKinds<Type>['current']>, 'memberEpoch' | 'previousMemberEpoch'>;
  fromTargetValue(value: RecordValue<RecordKinds<Type>['target']>): Target;
  toTargetValue(target: Target): RecordValue<RecordKinds<Type>['target']>;
  onMemberChanged?(
    group: Group,
    oldMember: Member | undefined,
    updatedMember: Member | undefined,
  ): void;
  /**
   * Applies a record that only this type has, or the fields of the group record that only this type
   * has.
   */
  applyTypeSpecificRecord(group: Group, record: GroupRecord): void;
}

export function createGroupRecordCodec<
  Type extends EpochGroupType,
  Group extends EpochGroup<Member, Target>,
  Member extends EpochMember,
  Target,
>(converters: GroupRecordConverters<Type, Group, Member, Target>) {
  const kinds = RECORD_KINDS_BY_GROUP_TYPE[converters.type];
  const buildRecord = (kind: string, key: object, value: object | null) =>
    ({ kind, key, value }) as GroupRecord;

  function putMember(group: Group, updatedMember: Member): void {
    const { memberId, instanceId } = updatedMember;
    const oldMember = group.members.get(memberId);
    group.peakMemberCount = Math.max(group.peakMemberCount, group.members.size + 1);

    removeStaticMember(group, oldMember);
    group.members.set(memberId, updatedMember);
    if (instanceId !== null) group.staticMembers.set(instanceId, memberId);
    converters.onMemberChanged?.(group, oldMember, updatedMember);
  }

  return {
    ...converters,
    buildSubscriptionRecord: (groupId: string, member: Member) =>
      buildRecord(
        kinds.member,
        { groupId, memberId: member.memberId },
        converters.toMetadataValue(member),
      ),

    buildTargetAssignmentRecord: (groupId: string, memberId: string, target: Target) =>
      buildRecord(kinds.target, { groupId, memberId }, converters.toTargetValue(target)),

    buildCurrentAssignmentRecord: (groupId: string, member: Member) =>
      buildRecord(
        kinds.current,
        { groupId, memberId: member.memberId },
        {
          memberEpoch: member.epoch,
          previousMemberEpoch: member.previousEpoch,
          ...converters.toCurrentAssignmentValue(member),
        },
      ),

    /** Applies a record to its group. The caller handles the tombstone that removes the group. */
    apply(group: Group, groupRecord: GroupRecord): void {
      const { kind, key, value } = groupRecord;
      const memberId = 'memberId' in key ? key.memberId : '';
      const member = group.members.get(memberId);

      switch (kind) {
        case kinds.group: {
          if (value === null) return;
          const { epoch, metadataHash } = value;
          group.epoch = epoch;
          group.metadataHash = metadataHash;
          return converters.applyTypeSpecificRecord(group, groupRecord);
        }

        case kinds.member:
          if (value !== null) {
            const oldMember = member ?? converters.newMember(memberId);
            return putMember(group, converters.withMetadata(oldMember, value as never));
          }

          // Compaction may have removed the tombstones of the member's assignments.
          group.targetAssignments.delete(memberId);
          if (member === undefined) return;
          removeStaticMember(group, member);
          group.members.delete(memberId);
          return converters.onMemberChanged?.(group, member, undefined);

        case kinds.current:
          if (value !== null) {
            const { memberEpoch: epoch, previousMemberEpoch: previousEpoch } = value;
            const oldMember = member ?? converters.newMember(memberId);
            const assignedMember = converters.withCurrentAssignment(oldMember, value as never);
            return putMember(group, { ...assignedMember, epoch, previousEpoch });
          }

          if (member !== undefined) {
            putMember(group, {
              ...converters.withoutCurrentAssignment(member),
              epoch: -1,
              previousEpoch: -1,
            });
          }
          return;

        case kinds.target:
          if (value === null) group.targetAssignments.delete(memberId);
          else group.targetAssignments.set(memberId, converters.fromTargetValue(value as never));
          return;

        case kinds.assignment:
          if (value === null) group.targetAssignments.clear();
          group.assignmentEpoch = value?.assignmentEpoch ?? -1;
          group.assignmentTimestampMs = Number(value?.assignmentTimestamp ?? 0);
          return;

        default:
          return converters.applyTypeSpecificRecord(group, groupRecord);
      }
    },
  };
}

function removeStaticMember({ staticMembers }: EpochGroup, member: EpochMember | undefined): void {
  const instanceId = member?.instanceId ?? null;
  // The instance id may already belong to the member that has replaced this one.
  if (instanceId !== null && staticMembers.get(instanceId) === member?.memberId) {
    staticMembers.delete(instanceId);
  }
}

type CommonMemberMetadata = Pick<
  EpochMember,
  'instanceId' | 'rackId' | 'clientId' | 'clientHost' | 'rebalanceTimeoutMs'
>;

/** Picks the member fields that the records of consumer and streams groups have in common. */
export function pickCommonMemberMetadata({
  instanceId,
  rackId,
  clientId,
  clientHost,
  rebalanceTimeoutMs,
}: CommonMemberMetadata): CommonMemberMetadata {
  return { instanceId, rackId, clientId, clientHost, rebalanceTimeoutMs };
}

/** The assignment in the form that records and responses use. */
export function toTopicPartitionList(
  assignment: Assignment,
): { topicId: string; partitions: number[] }[] {
  return [...assignment].map(([topicId, partitions]) => ({ topicId, partitions: [...partitions] }));
}

export function fromTopicPartitionList(
  topics: readonly { readonly topicId: string; readonly partitions: readonly number[] }[],
): Assignment {
  return topics.length === 0
    ? NO_PARTITIONS
    : new Map(topics.map(({ topicId, partitions }) => [topicId, new Set(partitions)]));
}

/**
 * Builds the record that stores the group epoch. `extraFields` are the record's other fields, which
 * depend on the group's type.
 */
export function buildGroupEpochRecord<ExtraFields extends { readonly metadataHash: bigint }>(
  type: EpochGroupType,
  groupId: string,
  epoch: number,
  extraFields: ExtraFields,
) {
  return {
    kind: RECORD_KINDS_BY_GROUP_TYPE[type].group,
    key: { groupId },
    value: { epoch, ...extraFields },
  } as GroupRecord;
}

export function buildAssignmentEpochRecord(
  type: EpochGroupType,
  groupId: string,
  assignmentEpoch: number,
  timestampMs: number,
): GroupRecord {
  const value = { assignmentEpoch, assignmentTimestamp: BigInt(timestampMs) };
  return { kind: RECORD_KINDS_BY_GROUP_TYPE[type].assignment, key: { groupId }, value };
}

export function buildMemberTombstones(
  type: EpochGroupType,
  groupId: string,
  memberId: string,
): GroupRecord[] {
  const { current, target, member } = RECORD_KINDS_BY_GROUP_TYPE[type];
  return [current, target, member].map(
    (kind): GroupRecord => ({ kind, key: { groupId, memberId }, value: null }),
  );
}
