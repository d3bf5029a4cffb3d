/**
 * The uniform assignor. If all members subscribe to the same topics, their numbers of partitions
 * differ by at most one. Each member keeps its previous partitions up to that quota, so that as few
 * partitions as possible move.
 */
import type { Assignment, AssignorGroup, AssignorMember } from './assignor.ts';
import { assignAllToSingleMember, PartitionRangeCache } from './ranges.ts';
import { assignHeterogeneousGroup } from './uniform-mixed.ts';

interface NumberedTopic {
  readonly topicId: string;
  readonly partitionCount: number;
  /**
   * The partitions of all topics are numbered consecutively. `firstGlobalIndex` is the number of
   * this topic's first partition.
   */
  readonly firstGlobalIndex: number;
}

interface MemberQuota {
  /** Number of partitions that the member still has to get. */
  readonly missingPartitionCount: number;
  readonly keepsAllPartitions: boolean;
}

export function assignUniformly(group: AssignorGroup): ReadonlyMap<string, Assignment> {
  if (group.members.size === 1) return assignAllToSingleMember(group);
  if (!group.isHomogeneous) return assignHeterogeneousGroup(group);

  const topics = new Map<string, NumberedTopic>();
  let totalPartitionCount = 0;
  const [topicIds = []] = [...group.members.values()].map((member) => member.topicIds);
  for (const topicId of topicIds) {
    const partitionCount = group.getPartitionCount(topicId);
    topics.set(topicId, { topicId, partitionCount, firstGlobalIndex: totalPartitionCount });
    totalPartitionCount += partitionCount;
  }

  const members = [...group.members];
  /**
   * For each partition, by its global index: the position of its owner in `members`, counted from
   * 1. 0 for a free partition.
   */
  const ownerByPartition = new Int32Array(totalPartitionCount);
  const quotas = retainPartitionsUpToQuota(members, topics, ownerByPartition);
  const unassignedPartitions = new UnassignedPartitions(topics, ownerByPartition);

  return new Map(
    members.map(([memberId, { assignment }], index) => {
      const { missingPartitionCount, keepsAllPartitions } = quotas[index] ?? {
        missingPartitionCount: 0,
        keepsAllPartitions: true,
      };
      if (keepsAllPartitions && missingPartitionCount === 0) return [memberId, assignment];

      const newAssignment = keepsAllPartitions
        ? new Map(assignment)
        : buildRetainedAssignment(assignment, topics, ownerByPartition, index + 1);
      unassignedPartitions.moveTo(newAssignment, missingPartitionCount);
      return [memberId, newAssignment];
    }),
  );
}

/**
 * Lets each member keep its previous partitions up to its quota, and notes them in
 * `ownerByPartition`. Returns what each member still needs.
 */
function retainPartitionsUpToQuota(
  members: readonly [string, AssignorMember][],
  topics: ReadonlyMap<string, NumberedTopic>,
  ownerByPartition: Int32Array,
): readonly MemberQuota[] {
  const minQuota = Math.floor(ownerByPartition.length / members.length);
  let remainingExtraPartitions = ownerByPartition.length % members.length;

  return members.map(([, { assignment }], index) => {
    const maxCount = minQuota + (remainingExtraPartitions > 0 ? 1 : 0);
    let retainedCount = 0;
    let keepsAllPartitions = true;

    for (const [topicId, partitions] of assignment) {
      const topic = topics.get(topicId);
      for (const partition of partitions) {
        const canRetain =
          topic !== undefined &&
          retainedCount < maxCount &&
          partition < topic.partitionCount &&
          ownerByPartition[topic.firstGlobalIndex + partition] === 0;
        if (canRetain) {
          ownerByPartition[topic.firstGlobalIndex + partition] = index + 1;
          retainedCount++;
        } else {
          keepsAllPartitions = false;
        }
      }
    }

    // If the partitions do not divide evenly, some members get one more. This member is one of them
    // if it has retained that many already, or if all remaining members have to be.
    const getsExtraPartition =
      remainingExtraPartitions > 0 &&
      (retainedCount === maxCount || members.length - index <= remainingExtraPartitions);
    if (getsExtraPartition) remainingExtraPartitions--;

    return {
      missingPartitionCount: minQuota + (getsExtraPartition ? 1 : 0) - retainedCount,
      keepsAllPartitions,
    };
  });
}

/** The part of an assignment that `owner` keeps. */
function buildRetainedAssignment(
  assignment: Assignment,
  topics: ReadonlyMap<string, NumberedTopic>,
  ownerByPartition: Int32Array,
  owner: number,
): Map<string, ReadonlySet<number>> {
  const retainedAssignment = new Map<string, ReadonlySet<number>>();
  for (const [topicId, partitions] of assignment) {
    const firstGlobalIndex = topics.get(topicId)?.firstGlobalIndex;
    if (firstGlobalIndex === undefined) continue;

    const retainedPartitions = [...partitions].filter(
      (partition) => ownerByPartition[firstGlobalIndex + partition] === owner,
    );
    if (retainedPartitions.length === partitions.size) {
      retainedAssignment.set(topicId, partitions);
    } else if (retainedPartitions.length > 0) {
      retainedAssignment.set(topicId, new Set(retainedPartitions));
    }
  }

  return retainedAssignment;
}

/** The partitions without an owner, in order. */
class UnassignedPartitions {
  readonly #ownerByPartition: Int32Array;
  readonly #topics: Iterator<NumberedTopic, undefined>;
  readonly #rangeCache = new PartitionRangeCache();
  #currentTopic: NumberedTopic | undefined;
  #nextPartition = 0;

  constructor(topics: ReadonlyMap<string, NumberedTopic>, ownerByPartition: Int32Array) {
    this.#ownerByPartition = ownerByPartition;
    this.#topics = topics.values();
    this.#currentTopic = this.#topics.next().value;
  }

  moveTo(assignment: Map<string, ReadonlySet<number>>, count: number): void {
    while (count > 0 && this.#currentTopic !== undefined) {
      const { topicId, partitionCount } = this.#currentTopic;
      const newPartitions = this.#takePartitions(this.#currentTopic, count);
      count -= newPartitions.length;
      if (newPartitions.length > 0) {
        assignment.set(topicId, this.#mergePartitions(assignment.get(topicId), newPartitions));
      }

      if (this.#nextPartition < partitionCount) continue;
      this.#currentTopic = this.#topics.next().value;
      this.#nextPartition = 0;
    }
  }

  #takePartitions(
    { firstGlobalIndex, partitionCount }: NumberedTopic,
    maxCount: number,
  ): readonly number[] {
    const newPartitions: number[] = [];
    while (newPartitions.length < maxCount && this.#nextPartition < partitionCount) {
      if (this.#ownerByPartition[firstGlobalIndex + this.#nextPartition] === 0) {
        newPartitions.push(this.#nextPartition);
      }
      this.#nextPartition++;
    }
    return newPartitions;
  }

  #mergePartitions(
    retainedPartitions: ReadonlySet<number> | undefined,
    newPartitions: readonly number[],
  ): ReadonlySet<number> {
    if (retainedPartitions !== undefined) return new Set([...retainedPartitions, ...newPartitions]);

    const firstPartition = newPartitions[0] ?? 0;
    const lastPartition = newPartitions.at(-1) ?? 0;
    const isContiguous = lastPartition - firstPartition === newPartitions.length - 1;
    return isContiguous
      ? this.#rangeCache.getRange(firstPartition, lastPartition + 1)
      : new Set(newPartitions);
  }
}
