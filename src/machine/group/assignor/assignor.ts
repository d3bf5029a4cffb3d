/**
 * Input and output of the server-side assignors of consumer groups. An assignor is a pure function.
 */

/** Partition indexes by topic id. */
export type Assignment = ReadonlyMap<string, ReadonlySet<number>>;

export const NO_PARTITIONS: Assignment = new Map();

export function isSameAssignment(a: Assignment, b: Assignment): boolean {
  if (a === b) return true;
  if (a.size !== b.size) return false;

  for (const [topicId, partitions] of a) {
    const otherPartitions = b.get(topicId);
    if (otherPartitions === partitions) continue;
    if (otherPartitions?.size !== partitions.size) return false;
    for (const partition of partitions) {
      if (!otherPartitions.has(partition)) return false;
    }
  }

  return true;
}

export interface AssignorMember {
  readonly instanceId: string | null;
  readonly rackId: string | null;
  /** Ids of the topics that exist and that the member subscribes to. */
  readonly topicIds: ReadonlySet<string>;
  /** The member's previous assignment. */
  readonly assignment: Assignment;
}

export interface AssignorGroup {
  readonly members: ReadonlyMap<string, AssignorMember>;
  /** All members subscribe to the same topics. */
  readonly isHomogeneous: boolean;
  getPartitionCount(topicId: string): number;
}

/**
 * Returns the new assignment of each member; members without partitions may be missing. If a
 * member's assignment does not change, the same object is returned. Several topics and members may
 * share one set of partitions.
 */
export type Assignor = (group: AssignorGroup) => ReadonlyMap<string, Assignment>;
