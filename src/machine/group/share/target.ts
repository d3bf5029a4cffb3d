/**
 * The target assignment of a share group. It contains only partitions whose state is initialized,
 * and is computed at most once per assignment interval.
 */
import { type Assignment, NO_PARTITIONS, isSameAssignment } from '../assignor/assignor.ts';
import { type ShareAssignorMember, assignShareGroupPartitions } from '../assignor/simple.ts';
import { type EpochGroupSettings, hasAssignmentIntervalElapsed } from '../epoch-group.ts';
import { buildAssignmentEpochRecord } from '../epochs/records.ts';
import { type Subscriptions, areSubscriptionsHomogeneous, isSubscribed } from '../subscriptions.ts';
import { resolveTopicIds } from '../topic-names.ts';
import type { GroupStepContext } from '../step-context.ts';
import { type ShareGroup, type ShareMember, SHARE_RECORD_CODEC } from './share-group.ts';

export const SHARE_ASSIGNOR_NAME = 'simple';

export interface ShareTargetAssignment {
  readonly epoch: number;
  readonly assignment: Assignment;
}

/**
 * Whether the initialized partitions of any subscribed topic differ from those in the target
 * assignment.
 */
export function haveInitializedPartitionsChanged({
  subscriptions,
  targetAssignments,
  partitionStates,
}: ShareGroup): boolean {
  if (partitionStates === undefined || partitionStates.initializedTopics.size === 0) return false;

  const assignedPartitionsByTopicId = new Map<string, Set<number>>();
  for (const target of targetAssignments.values()) {
    for (const [topicId, partitions] of target) {
      const assignedPartitions = assignedPartitionsByTopicId.getOrInsertComputed(
        topicId,
        () => new Set(),
      );
      for (const index of partitions) assignedPartitions.add(index);
    }
  }

  for (const [topicId, { name, partitions }] of partitionStates.initializedTopics) {
    if (!isSubscribed(subscriptions, name)) continue;

    const assignedPartitions = assignedPartitionsByTopicId.get(topicId);
    if (assignedPartitions === undefined || assignedPartitions.size !== partitions.size) {
      return true;
    }
    for (const index of partitions) {
      if (!assignedPartitions.has(index)) return true;
    }
  }

  return false;
}

/**
 * The target assignment of `member`. `epoch` and `subscriptions` are the group's values once the
 * records of this step are applied.
 */
export function getOrComputeShareTargetAssignment(
  context: GroupStepContext,
  group: ShareGroup,
  member: ShareMember,
  epoch: number,
  subscriptions: Subscriptions,
  settings: EpochGroupSettings,
): ShareTargetAssignment {
  const { groupId } = group;
  const keepsCurrentTarget =
    group.assignmentEpoch >= epoch || !hasAssignmentIntervalElapsed(group, context.now, settings);
  if (keepsCurrentTarget) {
    return {
      epoch: group.assignmentEpoch,
      assignment: group.targetAssignments.get(member.memberId) ?? NO_PARTITIONS,
    };
  }

  const updatedMembers = new Map(group.members).set(member.memberId, member);
  const members = new Map<string, ShareAssignorMember>();
  for (const { memberId, topicNames } of updatedMembers.values()) {
    const assignment = group.targetAssignments.get(memberId) ?? NO_PARTITIONS;
    members.set(memberId, { topicIds: resolveTopicIds(context.topics, topicNames), assignment });
  }

  const assignments = assignShareGroupPartitions({
    members,
    isHomogeneous: areSubscriptionsHomogeneous(subscriptions, members.size),
    listAssignablePartitions: (topicId) => {
      const partitionCount = context.topics.getById(topicId)?.partitions ?? 0;
      const initializedPartitions =
        group.partitionStates?.initializedTopics.get(topicId)?.partitions ?? [];
      return [...initializedPartitions].filter((index) => index < partitionCount);
    },
  });

  for (const memberId of members.keys()) {
    const oldAssignment = group.targetAssignments.get(memberId);
    const newAssignment = assignments.get(memberId) ?? NO_PARTITIONS;
    if (oldAssignment === undefined || !isSameAssignment(oldAssignment, newAssignment)) {
      context.records.push(
        SHARE_RECORD_CODEC.buildTargetAssignmentRecord(groupId, memberId, newAssignment),
      );
    }
  }

  context.records.push(buildAssignmentEpochRecord('share', groupId, epoch, context.now.timeMs));
  return { epoch, assignment: assignments.get(member.memberId) ?? NO_PARTITIONS };
}
