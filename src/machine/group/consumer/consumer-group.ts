/**
 * State of a consumer group (KIP-848) in addition to its members and target assignments: resolved
 * regular expressions, and counts over its members. Only the group's records change this state.
 */
import type { Assignment } from '../assignor/assignor.ts';
import { NO_PARTITIONS } from '../assignor/assignor.ts';
import { type EpochGroup, newEpochGroup } from '../epoch-group.ts';
import type { OwnedPartitionEpochs } from '../epochs/owned.ts';
import type { ResolvedRegex } from '../input.ts';
import type { GroupRecord } from '../record.ts';
import {
  type Subscriptions,
  adjustCount,
  adjustRegexMatchCounts,
  adjustSubscriberCounts,
  createEmptySubscriptions,
} from '../subscriptions.ts';
import type { ConsumerMember } from './member.ts';

export interface ConsumerGroup extends EpochGroup<ConsumerMember, Assignment> {
  readonly type: 'consumer';
  readonly subscriptions: Subscriptions;
  readonly resolvedRegexes: Map<string, ResolvedRegex>;
  /**
   * By topic id and partition index, the epoch of the member that owns the partition or still has
   * to revoke it.
   */
  readonly partitionEpochsByTopicId: Map<string, Map<number, number>>;
  /** Number of members that prefer each assignor. */
  readonly memberCountByAssignor: Map<string, number>;
  /** Number of classic members that support each protocol. */
  readonly memberCountByClassicProtocol: Map<string, number>;
  classicMemberCount: number;
  /**
   * Whether the log contains a ConsumerGroupPartitionMetadata record for the group, as Kafka before
   * 4.1 wrote. Such a record has to be deleted with a tombstone.
   */
  hasLegacyPartitionMetadataRecord: boolean;
}

export function newConsumerGroup(groupId: string): ConsumerGroup {
  return {
    ...newEpochGroup('consumer', groupId),
    subscriptions: createEmptySubscriptions(),
    resolvedRegexes: new Map(),
    partitionEpochsByTopicId: new Map(),
    memberCountByAssignor: new Map(),
    memberCountByClassicProtocol: new Map(),
    classicMemberCount: 0,
    hasLegacyPartitionMetadataRecord: false,
  };
}

/**
 * The target assignment of a member. A static member takes over the target of the previous member
 * with its instance id.
 */
export function getTargetAssignment(
  group: ConsumerGroup,
  { memberId, instanceId }: ConsumerMember,
): Assignment {
  const targetMemberId = instanceId === null ? memberId : group.staticMembers.get(instanceId);
  if (targetMemberId === undefined) return NO_PARTITIONS;
  return group.targetAssignments.get(targetMemberId) ?? NO_PARTITIONS;
}

/** Applies a record that only consumer groups have. */
export function applyConsumerGroupRecord(
  group: ConsumerGroup,
  { kind, key, value }: GroupRecord,
): void {
  if (kind === 'ConsumerGroupPartitionMetadata') {
    group.hasLegacyPartitionMetadataRecord = value !== null;
  }
  if (kind !== 'ConsumerGroupRegularExpression') return;

  const { regularExpression } = key;
  const oldResolvedRegex = group.resolvedRegexes.get(regularExpression);
  if (oldResolvedRegex !== undefined) {
    adjustRegexMatchCounts(group.subscriptions, oldResolvedRegex.topics, -1);
  }
  group.resolvedRegexes.delete(regularExpression);
  if (value === null) return;

  const newResolvedRegex = {
    topics: new Set(value.topics),
    version: Number(value.version),
    timestampMs: Number(value.timestamp),
  };
  group.resolvedRegexes.set(regularExpression, newResolvedRegex);
  adjustRegexMatchCounts(group.subscriptions, newResolvedRegex.topics, 1);
}

export function updateConsumerMemberCounts(
  group: ConsumerGroup,
  oldMember: ConsumerMember | undefined,
  newMember: ConsumerMember | undefined,
): void {
  // An unchanged subscription is not counted again, since it may contain a hundred thousand names.
  const isSubscriptionUnchanged =
    oldMember?.topicNames === newMember?.topicNames &&
    oldMember?.topicRegex === newMember?.topicRegex;

  for (const [member, delta] of [[oldMember, -1] as const, [newMember, 1] as const]) {
    if (member === undefined) continue;

    if (!isSubscriptionUnchanged) adjustSubscriberCounts(group.subscriptions, member, delta);
    if (member.assignor !== null) adjustCount(group.memberCountByAssignor, member.assignor, delta);
    for (const { name } of member.classicProtocolMetadata?.supportedProtocols ?? []) {
      adjustCount(group.memberCountByClassicProtocol, name, delta);
    }
    if (member.classicProtocolMetadata !== null) group.classicMemberCount += delta;

    const updatePartitionEpochs = delta > 0 ? addPartitionEpochs : removePartitionEpochs;
    updatePartitionEpochs(group, member.assignedPartitions, member.epoch);
    updatePartitionEpochs(group, member.partitionsPendingRevocation, member.epoch);
  }
}

function addPartitionEpochs(
  group: ConsumerGroup,
  partitions: OwnedPartitionEpochs,
  epoch: number,
): void {
  for (const [topicId, topicPartitions] of partitions) {
    let epochByPartition = group.partitionEpochsByTopicId.get(topicId);
    if (epochByPartition === undefined) {
      epochByPartition = new Map<number, number>();
      group.partitionEpochsByTopicId.set(topicId, epochByPartition);
    }
    for (const partition of topicPartitions.keys()) epochByPartition.set(partition, epoch);
  }
}

/**
 * Removes the partitions whose owner has `epoch`. A partition with another epoch stays, because it
 * has a new owner: after compaction, the record with which a member gives up a partition may follow
 * the next owner's record.
 */
function removePartitionEpochs(
  group: ConsumerGroup,
  partitions: OwnedPartitionEpochs,
  epoch: number,
): void {
  for (const [topicId, topicPartitions] of partitions) {
    const epochByPartition = group.partitionEpochsByTopicId.get(topicId);
    if (epochByPartition === undefined) continue;

    for (const partition of topicPartitions.keys()) {
      if (epochByPartition.get(partition) === epoch) epochByPartition.delete(partition);
    }
    if (epochByPartition.size === 0) group.partitionEpochsByTopicId.delete(topicId);
  }
}
