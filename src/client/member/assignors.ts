/**
 * The assignors of the classic protocol. The leader of a group runs the one that all members
 * support.
 */
import {
  compareTopicPartitions,
  toPartitionKey,
  type TopicPartition,
} from '../partition-offsets.ts';

export interface Subscriber {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly topics: ReadonlySet<string>;
  /** The partitions that the member had in the generation `generationId`. */
  readonly owned: readonly TopicPartition[];
  readonly generationId: number;
}

/** The number of partitions of each topic that exists. */
export type PartitionCounts = ReadonlyMap<string, number>;

type PartitionsByMember = Map<Subscriber, TopicPartition[]>;

const listTopicPartitions = (topic: string, count: number): TopicPartition[] =>
  Array.from({ length: count }, (_unused, partition) => ({ topic, partition }));

const listAllPartitions = (partitionCounts: PartitionCounts): TopicPartition[] =>
  [...partitionCounts]
    .flatMap(([topic, count]) => listTopicPartitions(topic, count))
    .toSorted(compareTopicPartitions);

const createEmptyAssignments = (members: readonly Subscriber[]): PartitionsByMember =>
  new Map(members.map((member) => [member, []]));

/**
 * Static members come first, by their instance ids, so that they keep their partitions when their
 * member ids change.
 */
function compareMembers(a: Subscriber, b: Subscriber): number {
  const isAStatic = a.instanceId !== null;
  const isBStatic = b.instanceId !== null;
  if (isAStatic !== isBStatic) return isAStatic ? -1 : 1;

  return (a.instanceId ?? a.memberId) < (b.instanceId ?? b.memberId) ? -1 : 1;
}

function assignRanges(
  members: readonly Subscriber[],
  partitionCounts: PartitionCounts,
): PartitionsByMember {
  const assignments = createEmptyAssignments(members);
  for (const [topic, count] of partitionCounts) {
    const unassignedPartitions = listTopicPartitions(topic, count);
    const subscribers = members.filter(({ topics }) => topics.has(topic));

    for (const [index, member] of subscribers.entries()) {
      const remainingMemberCount = subscribers.length - index;
      const rangeLength = Math.ceil(unassignedPartitions.length / remainingMemberCount);
      const range = unassignedPartitions.splice(0, rangeLength);
      assignments.get(member)?.push(...range);
    }
  }

  return assignments;
}

function assignRoundRobin(
  members: readonly Subscriber[],
  partitionCounts: PartitionCounts,
): PartitionsByMember {
  const assignments = createEmptyAssignments(members);
  let nextMemberIndex = 0;

  for (const topicPartition of listAllPartitions(partitionCounts)) {
    for (let attemptCount = 0; attemptCount < members.length; attemptCount++) {
      const member = members[nextMemberIndex % members.length] as Subscriber;
      nextMemberIndex++;
      if (!member.topics.has(topicPartition.topic)) continue;

      assignments.get(member)?.push(topicPartition);
      break;
    }
  }

  return assignments;
}

/**
 * Maps each partition key to its owner. Of several members that claim a partition, the one with the
 * latest generation owns it.
 */
function findOwnersByPartition(members: readonly Subscriber[]): Map<string, Subscriber> {
  const claimants = members.toSorted((a, b) => a.generationId - b.generationId);
  return new Map(
    claimants.flatMap((member) =>
      member.owned.map((topicPartition) => [toPartitionKey(topicPartition), member] as const),
    ),
  );
}

/**
 * Members keep their partitions, except for those that a member with at least two partitions fewer
 * can take.
 */
function assignSticky(
  members: readonly Subscriber[],
  partitionCounts: PartitionCounts,
): PartitionsByMember {
  const assignments = createEmptyAssignments(members);
  const getAssignment = (member: Subscriber): TopicPartition[] => assignments.get(member) ?? [];

  const findSmallestAssignment = (topic: string): TopicPartition[] | undefined => {
    let smallestAssignment: TopicPartition[] | undefined;
    for (const [{ topics }, assignment] of assignments) {
      if (topics.has(topic) && assignment.length < (smallestAssignment?.length ?? Infinity)) {
        smallestAssignment = assignment;
      }
    }
    return smallestAssignment;
  };

  const owners = findOwnersByPartition(members);
  const unassignedPartitions: TopicPartition[] = [];
  for (const topicPartition of listAllPartitions(partitionCounts)) {
    const owner = owners.get(toPartitionKey(topicPartition));
    if (owner?.topics.has(topicPartition.topic)) getAssignment(owner).push(topicPartition);
    else unassignedPartitions.push(topicPartition);
  }

  for (const topicPartition of unassignedPartitions) {
    findSmallestAssignment(topicPartition.topic)?.push(topicPartition);
  }

  // Moves partitions from the end of an assignment first, because the newly added ones are there,
  // and moving those takes nothing from their previous owner.
  const tryMoveOnePartition = (assignment: TopicPartition[]): boolean => {
    const index = assignment.findLastIndex(
      ({ topic }) => (findSmallestAssignment(topic)?.length ?? Infinity) < assignment.length - 1,
    );
    if (index < 0) return false;

    const [movedPartition] = assignment.splice(index, 1) as [TopicPartition];
    findSmallestAssignment(movedPartition.topic)?.push(movedPartition);
    return true;
  };

  let hasMoved = true;
  while (hasMoved) {
    const assignmentsLargestFirst = [...assignments.values()].toSorted(
      (a, b) => b.length - a.length,
    );
    hasMoved = assignmentsLargestFirst.some(tryMoveOnePartition);
  }
  return assignments;
}

/**
 * Like `assignSticky`, but leaves a partition that changes its owner unassigned in this generation.
 * The old owner revokes it and starts another rebalance, which assigns it.
 */
function assignCooperatively(
  members: readonly Subscriber[],
  partitionCounts: PartitionCounts,
): PartitionsByMember {
  const owners = findOwnersByPartition(members);

  const assignments: PartitionsByMember = new Map();
  for (const [member, targetAssignment] of assignSticky(members, partitionCounts)) {
    const availablePartitions = targetAssignment.filter((topicPartition) => {
      const owner = owners.get(toPartitionKey(topicPartition));
      return owner === undefined || owner === member;
    });
    assignments.set(member, availablePartitions);
  }
  return assignments;
}

/** In the order of preference. The first two are the default of Java's consumer. */
const ASSIGNORS = {
  range: assignRanges,
  'cooperative-sticky': assignCooperatively,
  roundrobin: assignRoundRobin,
  sticky: assignSticky,
} as const;

export type AssignorName = keyof typeof ASSIGNORS;

export const ASSIGNOR_NAMES = Object.keys(ASSIGNORS) as readonly AssignorName[];

/** Returns the partitions of every member. */
export const runAssignor = (
  name: AssignorName,
  members: readonly Subscriber[],
  partitionCounts: PartitionCounts,
): PartitionsByMember => ASSIGNORS[name](members.toSorted(compareMembers), partitionCounts);
