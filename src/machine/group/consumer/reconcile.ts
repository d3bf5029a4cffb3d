/**
 * Moves a member from its current assignment towards its target assignment. The member first
 * revokes the partitions that it may not keep. It gets a new partition only when no other member
 * owns that partition, so no partition ever has two owners.
 */
import { ErrorCode } from '../../../wire/generated/errors.ts';
import type { Request } from '../../../wire/message-types.ts';
import { MemberState, isReconciled, withMemberChanges } from '../epoch-group.ts';
import { recordReconciledMember } from '../epochs/deadlines.ts';
import { NO_OWNED_PARTITIONS, type OwnedPartitionEpochs } from '../epochs/owned.ts';
import { type GroupRequestError, isGroupRequestError } from '../refusal.ts';
import type { GroupStepContext } from '../step-context.ts';
import type { ConsumerGroup } from './consumer-group.ts';
import type { ConsumerMember } from './member.ts';
import { buildCurrentAssignmentRecord } from './records.ts';
import { SubscribedTopicIds, type MemberTargetAssignment } from './target.ts';

/** The partitions that a member says it owns; null if the request does not list them. */
export type ReportedOwnedPartitions = Request<'consumerGroupHeartbeat'>['topicPartitions'];

interface ReconciliationInput {
  readonly group: ConsumerGroup;
  readonly target: MemberTargetAssignment;
  readonly topicIds: SubscribedTopicIds;
  readonly hasSubscriptionChanged: boolean;
  readonly ownedPartitions: ReportedOwnedPartitions;
}

export function reconcileConsumerMember(
  context: GroupStepContext,
  group: ConsumerGroup,
  member: ConsumerMember,
  target: MemberTargetAssignment,
  hasSubscriptionChanged: boolean,
  ownedPartitions: ReportedOwnedPartitions,
): ConsumerMember | GroupRequestError {
  if (!hasSubscriptionChanged && isReconciled(member, target.epoch)) return member;

  const topicIds = new SubscribedTopicIds(context.topics, member, group.resolvedRegexes);
  const reconciledMember = computeNextMemberState(member, {
    group,
    target,
    topicIds,
    hasSubscriptionChanged,
    ownedPartitions,
  });
  if (isGroupRequestError(reconciledMember) || reconciledMember === member) return reconciledMember;

  const record = buildCurrentAssignmentRecord(group.groupId, reconciledMember);
  return recordReconciledMember(context, group.groupId, member, reconciledMember, record);
}

function computeNextMemberState(
  member: ConsumerMember,
  input: ReconciliationInput,
): ConsumerMember | GroupRequestError {
  switch (member.state) {
    case MemberState.STABLE:
      if (member.epoch !== input.target.epoch) {
        return computeNextAssignment(member, member.epoch, input);
      }
      return input.hasSubscriptionChanged ? revokeUnsubscribedTopics(member, input) : member;

    case MemberState.UNREVOKED:
      if (!mayOwnAnyPartition(input.ownedPartitions, member.partitionsPendingRevocation)) {
        return computeNextAssignment(member, member.epoch, input);
      }
      return input.hasSubscriptionChanged ? revokeUnsubscribedTopics(member, input) : member;

    case MemberState.UNRELEASED:
      return computeNextAssignment(member, member.epoch, input);

    case MemberState.UNKNOWN:
      // A newer coordinator stored a state that this one does not know. It is only safe to go on
      // once the member owns nothing.
      if (input.ownedPartitions?.length === 0) {
        return computeNextAssignment(member, input.target.epoch, input);
      }
      return {
        error: ErrorCode.FENCED_MEMBER_EPOCH,
        message:
          'The consumer group member is in a unknown state. The member must abandon all its partitions and rejoin.',
      };
  }
}

/**
 * Whether the member may still own any of these partitions. True if the request does not report the
 * owned partitions at all.
 */
function mayOwnAnyPartition(
  ownedPartitions: ReportedOwnedPartitions,
  partitions: OwnedPartitionEpochs,
): boolean {
  if (ownedPartitions === null) return true;

  return ownedPartitions.some(({ topicId, partitions: partitionIndexes }) => {
    const epochByPartition = partitions.get(topicId);
    return (
      epochByPartition !== undefined &&
      partitionIndexes.some((partition) => epochByPartition.has(partition))
    );
  });
}

export function ownsOnlyAssignedPartitions(
  { assignedPartitions }: ConsumerMember,
  ownedPartitions: ReportedOwnedPartitions,
): boolean {
  if (ownedPartitions === null) return false;

  return ownedPartitions.every(({ topicId, partitions }) => {
    const epochByPartition = assignedPartitions.get(topicId);
    return (
      epochByPartition !== undefined &&
      partitions.every((partition) => epochByPartition.has(partition))
    );
  });
}

/**
 * Revokes topics that the member no longer subscribes to, without waiting for the next assignment.
 */
function revokeUnsubscribedTopics(
  member: ConsumerMember,
  input: ReconciliationInput,
): ConsumerMember {
  const { topicIds } = input;
  const unsubscribedTopics = [...member.assignedPartitions].filter(
    ([topicId]) => !topicIds.has(topicId),
  );
  const subscribesToNothing =
    topicIds.sizeCappedAtOne === 0 && member.partitionsPendingRevocation.size === 0;
  if (unsubscribedTopics.length === 0 && !subscribesToNothing) return member;

  const assignedPartitions = new Map(
    [...member.assignedPartitions].filter(([topicId]) => topicIds.has(topicId)),
  );
  const partitionsPendingRevocation = new Map(member.partitionsPendingRevocation);
  for (const [topicId, partitions] of unsubscribedTopics) {
    const alreadyRevoking = partitionsPendingRevocation.get(topicId) ?? [];
    partitionsPendingRevocation.set(topicId, new Map([...alreadyRevoking, ...partitions]));
  }

  const changes = {
    epoch: member.epoch,
    previousEpoch: member.epoch,
    assignedPartitions,
  };
  const mustRevoke =
    partitionsPendingRevocation.size > 0 &&
    mayOwnAnyPartition(input.ownedPartitions, partitionsPendingRevocation);
  if (!mustRevoke) return withMemberChanges(member, changes);

  return withMemberChanges(member, {
    ...changes,
    state: MemberState.UNREVOKED,
    partitionsPendingRevocation,
  });
}

function computeNextAssignment(
  member: ConsumerMember,
  epoch: number,
  input: ReconciliationInput,
): ConsumerMember {
  const { topicIds } = input;
  const assignedPartitions = new Map<string, Map<number, number>>();
  const partitionsPendingRevocation = new Map<string, Map<number, number>>();
  for (const [topicId, partitions] of member.assignedPartitions) {
    const targetPartitions = topicIds.has(topicId)
      ? input.target.assignment.get(topicId)
      : undefined;
    for (const [partition, assignmentEpoch] of partitions) {
      const isInTarget = targetPartitions?.has(partition) === true;
      const destination = isInTarget ? assignedPartitions : partitionsPendingRevocation;
      setPartitionEpoch(destination, topicId, partition, assignmentEpoch);
    }
  }

  // The partitions stay reserved until the member reports that it has revoked them. If they were
  // released now, two members could consume them at once.
  const mustRevoke =
    mayOwnAnyPartition(input.ownedPartitions, partitionsPendingRevocation) &&
    partitionsPendingRevocation.size > 0;
  if (mustRevoke) {
    return withMemberChanges(member, {
      state: MemberState.UNREVOKED,
      epoch,
      previousEpoch: member.epoch,
      assignedPartitions,
      partitionsPendingRevocation,
    });
  }

  let hasUnreleasedPartitions = false;
  for (const [topicId, targetPartitions] of input.target.assignment) {
    if (!topicIds.has(topicId)) continue;

    const epochByPartition = member.assignedPartitions.get(topicId);
    for (const partition of targetPartitions) {
      if (epochByPartition?.has(partition) === true) continue;

      // A partition that this member has just revoked counts as free. `partitionEpochsByTopicId`
      // still lists it, but the owner is this member itself.
      const isFree =
        input.group.partitionEpochsByTopicId.get(topicId)?.has(partition) !== true ||
        member.partitionsPendingRevocation.get(topicId)?.has(partition) === true;
      if (isFree) setPartitionEpoch(assignedPartitions, topicId, partition, input.target.epoch);
      else hasUnreleasedPartitions = true;
    }
  }

  return withMemberChanges(member, {
    state: hasUnreleasedPartitions ? MemberState.UNRELEASED : MemberState.STABLE,
    epoch: input.target.epoch,
    previousEpoch: member.epoch,
    assignedPartitions,
    partitionsPendingRevocation: NO_OWNED_PARTITIONS,
  });
}

function setPartitionEpoch(
  partitions: Map<string, Map<number, number>>,
  topicId: string,
  partition: number,
  epoch: number,
): void {
  const epochByPartition = partitions.get(topicId) ?? new Map<number, number>();
  epochByPartition.set(partition, epoch);
  partitions.set(topicId, epochByPartition);
}
