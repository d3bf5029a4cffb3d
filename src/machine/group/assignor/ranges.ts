/** Ranges of partitions. Most assignments consist of such ranges. */
import type { Assignment, AssignorGroup } from './assignor.ts';

/** Larger than the number of partitions of any topic. */
const PARTITION_COUNT_UPPER_BOUND = 2 ** 26;

export function isPartitionRange(
  partitions: ReadonlySet<number> | undefined,
  start: number,
  end: number,
): boolean {
  if (partitions === undefined || partitions.size !== end - start) return false;
  for (let partition = start; partition < end; partition++) {
    if (!partitions.has(partition)) return false;
  }
  return true;
}

/** Creates each set of partitions once, since most topics are divided in the same way. */
export class PartitionRangeCache {
  readonly #rangesByKey = new Map<number, ReadonlySet<number>>();

  /** The partitions from `start` to `end`, exclusive. */
  getRange(start: number, end: number): ReadonlySet<number> {
    const key = start * PARTITION_COUNT_UPPER_BOUND + end;
    const cachedRange = this.#rangesByKey.get(key);
    if (cachedRange !== undefined) return cachedRange;

    const partitions = new Set<number>();
    for (let partition = start; partition < end; partition++) partitions.add(partition);
    this.#rangesByKey.set(key, partitions);
    return partitions;
  }
}

/** The only member of a group gets all partitions. */
export function assignAllToSingleMember(group: AssignorGroup): ReadonlyMap<string, Assignment> {
  const assignments = new Map<string, Assignment>();
  for (const [memberId, { topicIds, assignment }] of group.members) {
    const hasAllPartitions = (topicId: string): boolean =>
      isPartitionRange(assignment.get(topicId), 0, group.getPartitionCount(topicId));

    if (assignment.size === topicIds.size && [...topicIds].every(hasAllPartitions)) {
      assignments.set(memberId, assignment);
    } else {
      const rangeCache = new PartitionRangeCache();
      const newAssignment = new Map<string, ReadonlySet<number>>();
      for (const topicId of topicIds) {
        newAssignment.set(topicId, rangeCache.getRange(0, group.getPartitionCount(topicId)));
      }
      assignments.set(memberId, newAssignment);
    }
  }

  return assignments;
}
