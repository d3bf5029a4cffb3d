/** The records of a consumer group, as Apache Kafka 4.4 writes them. */
import { NO_PARTITIONS } from '../assignor/assignor.ts';
import { MEMBER_STATES, MemberState } from '../epoch-group.ts';
import {
  NO_OWNED_PARTITIONS,
  type OwnedPartitionEpochs,
  toOwnedPartitionEpochs,
} from '../epochs/owned.ts';
import {
  fromTopicPartitionList,
  buildAssignmentEpochRecord,
  buildGroupEpochRecord,
  toTopicPartitionList,
  buildMemberTombstones,
  createGroupRecordCodec,
  pickCommonMemberMetadata,
} from '../epochs/records.ts';
import type { ResolvedRegex } from '../input.ts';
import type { GroupRecord } from '../record.ts';
import { toTopicNameSet, toSortedTopicNames } from '../topic-names.ts';
import {
  type ConsumerGroup,
  applyConsumerGroupRecord,
  updateConsumerMemberCounts,
  newConsumerGroup,
} from './consumer-group.ts';
import { newConsumerMember } from './member.ts';

export const CONSUMER_RECORD_CODEC = createGroupRecordCodec({
  type: 'consumer',
  create: newConsumerGroup,
  newMember: newConsumerMember,
  emptyTarget: NO_PARTITIONS,
  withMetadata: (member, value) => ({
    ...member,
    ...pickCommonMemberMetadata(value),
    topicNames: toTopicNameSet(value.subscribedTopicNames),
    topicRegex: value.subscribedTopicRegex,
    assignor: value.serverAssignor,
    classicProtocolMetadata: value.classicMemberMetadata,
  }),
  toMetadataValue: (member) => ({
    ...pickCommonMemberMetadata(member),
    subscribedTopicNames: toSortedTopicNames(member.topicNames),
    subscribedTopicRegex: member.topicRegex,
    serverAssignor: member.assignor,
    classicMemberMetadata: member.classicProtocolMetadata,
  }),
  withCurrentAssignment: (member, value) => ({
    ...member,
    state: MEMBER_STATES.find((state) => state === value.state) ?? MemberState.UNKNOWN,
    assignedPartitions: toOwnedPartitionEpochs(
      value.assignedPartitions,
      ({ topicId }) => topicId,
      Math.max(value.memberEpoch, 0),
    ),
    partitionsPendingRevocation: toOwnedPartitionEpochs(
      value.partitionsPendingRevocation,
      ({ topicId }) => topicId,
      Math.max(value.memberEpoch, 0),
    ),
  }),
  withoutCurrentAssignment: (member) => ({
    ...member,
    assignedPartitions: NO_OWNED_PARTITIONS,
    partitionsPendingRevocation: NO_OWNED_PARTITIONS,
  }),
  toCurrentAssignmentValue: ({ state, assignedPartitions, partitionsPendingRevocation }) => ({
    state,
    assignedPartitions: toTopicPartitionsWithEpochs(assignedPartitions),
    partitionsPendingRevocation: toTopicPartitionsWithEpochs(partitionsPendingRevocation),
  }),
  fromTargetValue: ({ topicPartitions }) => fromTopicPartitionList(topicPartitions),
  toTargetValue: (target) => ({ topicPartitions: toTopicPartitionList(target) }),
  onMemberChanged: updateConsumerMemberCounts,
  applyTypeSpecificRecord: applyConsumerGroupRecord,
});

export const {
  buildSubscriptionRecord,
  buildTargetAssignmentRecord,
  buildCurrentAssignmentRecord,
} = CONSUMER_RECORD_CODEC;

function toTopicPartitionsWithEpochs(ownedPartitions: OwnedPartitionEpochs) {
  return [...ownedPartitions].map(([topicId, partitions]) => ({
    topicId,
    partitions: [...partitions.keys()],
    assignmentEpochs: [...partitions.values()],
  }));
}

export function buildRegexRecord(
  groupId: string,
  regularExpression: string,
  resolvedRegex: ResolvedRegex,
): GroupRecord {
  return {
    kind: 'ConsumerGroupRegularExpression',
    key: { groupId, regularExpression },
    value: {
      topics: [...resolvedRegex.topics].sort(),
      version: BigInt(resolvedRegex.version),
      timestamp: BigInt(resolvedRegex.timestampMs),
    },
  };
}

export function buildRegexTombstone(groupId: string, regularExpression: string): GroupRecord {
  return {
    kind: 'ConsumerGroupRegularExpression',
    key: { groupId, regularExpression },
    value: null,
  };
}

export function buildPartitionMetadataTombstone(groupId: string): GroupRecord {
  return { kind: 'ConsumerGroupPartitionMetadata', key: { groupId }, value: null };
}

/**
 * Tombstones for all records of the group. `memberIds` are the members whose records are deleted.
 */
export function buildConsumerGroupTombstones(
  group: ConsumerGroup,
  memberIds: Iterable<string> = group.members.keys(),
): GroupRecord[] {
  const { groupId } = group;
  const tombstonesPerMember = [...memberIds].map((memberId) =>
    buildMemberTombstones('consumer', groupId, memberId),
  );
  const selectTombstonesOfKind = (kindIndex: number): GroupRecord[] =>
    tombstonesPerMember.flatMap((tombstones) => tombstones[kindIndex] ?? []);

  // Apache Kafka can replay the tombstones only in this order: a member's assignments before the
  // member, and all members before the group.
  return [
    ...selectTombstonesOfKind(0), // current assignments
    ...selectTombstonesOfKind(1), // target assignments
    { kind: 'ConsumerGroupTargetAssignmentMetadata', key: { groupId }, value: null },
    ...selectTombstonesOfKind(2), // member metadata
    ...[...group.resolvedRegexes.keys()].map((regex) => buildRegexTombstone(groupId, regex)),
    buildPartitionMetadataTombstone(groupId),
    { kind: 'ConsumerGroupMetadata', key: { groupId }, value: null },
  ];
}

/** All records of a group that is not in the log yet. */
export function buildConsumerGroupRecords(group: ConsumerGroup): GroupRecord[] {
  const { groupId } = group;
  const members = [...group.members.values()];

  return [
    ...members.map((member) => buildSubscriptionRecord(groupId, member)),
    buildGroupEpochRecord('consumer', groupId, group.epoch, { metadataHash: group.metadataHash }),
    ...[...group.targetAssignments].map(([memberId, target]) =>
      buildTargetAssignmentRecord(groupId, memberId, target),
    ),
    buildAssignmentEpochRecord(
      'consumer',
      groupId,
      group.assignmentEpoch,
      group.assignmentTimestampMs,
    ),
    ...members.map((member) => buildCurrentAssignmentRecord(groupId, member)),
  ];
}
