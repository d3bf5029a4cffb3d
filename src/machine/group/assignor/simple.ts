/**
 * The simple assignor of share groups. The members assigned to a partition share its records. Every
 * partition gets at least one member, and several members if there are more members than
 * partitions. Members keep their previous partitions, up to their quota of an even distribution.
 */
import { appendToMultiMap } from '../../../basics/map-entries.ts';
import type { Assignment, AssignorGroup, AssignorMember } from './assignor.ts';

export type ShareAssignorMember = Pick<AssignorMember, 'topicIds' | 'assignment'>;

export interface ShareAssignorGroup extends Pick<AssignorGroup, 'isHomogeneous'> {
  readonly members: ReadonlyMap<string, ShareAssignorMember>;
  /**
   * The partitions of a topic that may be assigned: those whose state the share coordinator has
   * initialized.
   */
  listAssignablePartitions(topicId: string): readonly number[];
}

interface TopicIdPartition {
  readonly topicId: string;
  readonly partition: number;
}

export function assignShareGroupPartitions({
  members,
  isHomogeneous,
  listAssignablePartitions,
}: ShareAssignorGroup): ReadonlyMap<string, Assignment> {
  const assignments = new Map(
    [...members.keys()].map((memberId) => [memberId, new Map<string, Set<number>>()]),
  );

  const assignTopics = (topicIds: Iterable<string>, memberIds: readonly string[]): void => {
    const topicPartitions = [...topicIds].flatMap((topicId) =>
      listAssignablePartitions(topicId).map(
        (partition): TopicIdPartition => ({ topicId, partition }),
      ),
    );
    const wasAssignedByMember = memberIds.map((memberId) => {
      const previousAssignment = members.get(memberId)?.assignment;
      return (partitionIndex: number) =>
        isAssigned(previousAssignment, topicPartitions[partitionIndex]);
    });

    const partitionsByMember = distributePartitions(topicPartitions.length, wasAssignedByMember);
    for (const [memberIndex, partitionIndexes] of partitionsByMember.entries()) {
      const assignment = assignments.get(memberIds[memberIndex] ?? '');
      for (const partitionIndex of partitionIndexes) {
        addToAssignment(assignment, topicPartitions[partitionIndex]);
      }
    }
  };

  if (isHomogeneous) {
    const [firstMember] = members.values();
    assignTopics(firstMember?.topicIds ?? [], [...members.keys()]);
    return assignments;
  }

  const subscribersByTopicId = new Map<string, string[]>();
  for (const [memberId, { topicIds }] of members) {
    for (const topicId of topicIds) appendToMultiMap(subscribersByTopicId, topicId, memberId);
  }

  for (const [topicId, memberIds] of subscribersByTopicId) assignTopics([topicId], memberIds);
  return assignments;
}

function isAssigned(
  assignment: Assignment | undefined,
  topicPartition: TopicIdPartition | undefined,
): boolean {
  return (
    topicPartition !== undefined &&
    assignment?.get(topicPartition.topicId)?.has(topicPartition.partition) === true
  );
}

function addToAssignment(
  assignment: Map<string, Set<number>> | undefined,
  topicPartition: TopicIdPartition | undefined,
): void {
  if (assignment === undefined || topicPartition === undefined) return;
  assignment
    .getOrInsertComputed(topicPartition.topicId, () => new Set())
    .add(topicPartition.partition);
}

/**
 * The partitions that each member gets out of `partitionCount` partitions. `wasAssignedByMember`
 * tells whether a member had a partition before.
 */
function distributePartitions(
  partitionCount: number,
  wasAssignedByMember: readonly ((partitionIndex: number) => boolean)[],
): readonly ReadonlySet<number>[] {
  const partitionsByMember = wasAssignedByMember.map(() => new Set<number>());
  if (partitionCount === 0) return partitionsByMember;

  const membersPerPartition = Math.ceil(wasAssignedByMember.length / partitionCount);
  const totalAssignmentCount = membersPerPartition * partitionCount;
  const computeQuota = (memberIndex: number): number =>
    Math.ceil((totalAssignmentCount * (memberIndex + 1)) / wasAssignedByMember.length) -
    Math.ceil((totalAssignmentCount * memberIndex) / wasAssignedByMember.length);

  // First, members keep their previous partitions, up to their quota.
  const memberCountByPartition = new Int32Array(partitionCount);
  const unfilledMembers: { readonly assignedPartitions: Set<number>; readonly quota: number }[] =
    [];
  for (const [memberIndex, assignedPartitions] of partitionsByMember.entries()) {
    const quota = computeQuota(memberIndex);
    for (
      let partitionIndex = 0;
      partitionIndex < partitionCount && assignedPartitions.size < quota;
      partitionIndex++
    ) {
      const memberCount = memberCountByPartition[partitionIndex] ?? 0;
      if (memberCount >= membersPerPartition) continue;
      if (wasAssignedByMember[memberIndex]?.(partitionIndex) !== true) continue;

      assignedPartitions.add(partitionIndex);
      memberCountByPartition[partitionIndex] = memberCount + 1;
    }
    if (assignedPartitions.size < quota) unfilledMembers.push({ assignedPartitions, quota });
  }

  // Then the members below their quota take the remaining partitions in turn.
  let nextUnfilledIndex = 0;
  for (let partitionIndex = 0; partitionIndex < partitionCount; partitionIndex++) {
    let missingMemberCount = membersPerPartition - (memberCountByPartition[partitionIndex] ?? 0);
    for (
      let untriedMemberCount = unfilledMembers.length;
      untriedMemberCount > 0 && missingMemberCount > 0;
      untriedMemberCount--
    ) {
      if (nextUnfilledIndex >= unfilledMembers.length) nextUnfilledIndex = 0;
      const member = unfilledMembers[nextUnfilledIndex];
      if (member === undefined || member.assignedPartitions.has(partitionIndex)) {
        nextUnfilledIndex++;
        continue;
      }

      member.assignedPartitions.add(partitionIndex);
      missingMemberCount--;
      if (member.assignedPartitions.size < member.quota) nextUnfilledIndex++;
      else unfilledMembers.splice(nextUnfilledIndex, 1);
    }
  }

  return partitionsByMember;
}
