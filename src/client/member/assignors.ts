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
  if ((a.instanceId === null) !== (b.instanceId === null)) return a.instanceId === null ? 1 : -1;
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
      assignments
        .get(member)
        ?.push(
          ...unassignedPartitions.splice(
            0,
            Math.ceil(unassignedPartitions.length / (subscribers.length - index)),
          ),
        );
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
      const member = members[nextMemberIndex++ % members.length] as Subscriber;
      if (!member.topics.has(topicPartition.topic)) continue;
      assignments.get(member)?.push(topicPartition);
      break;
    }
  }
  return assignments;
}

/**
 * Maps each place to its owner. Of several members that claim a partition, the one with the latest
 * generation owns it.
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
    (owner?.topics.has(topicPartition.topic) ? getAssignment(owner) : unassignedPartitions).push(
      topicPartition,
    );
  }
  for (const topicPartition of unassignedPartitions) {
    findSmallestAssignment(topicPartition.topic)?.push(topicPartition);
  }
  // The last partitions of a share move first, because the member does not own them yet.
  const tryMoveOnePartition = (assignment: TopicPartition[]): boolean => {
    const index = assignment.findLastIndex(
      ({ topic }) => (findSmallestAssignment(topic)?.length ?? Infinity) < assignment.length - 1,
    );
    if (index < 0) return false;
    const [movedPartition] = assignment.splice(index, 1) as [TopicPartition];
    findSmallestAssignment(movedPartition.topic)?.push(movedPartition);
    return true;
  };
  for (let hasMoved = true; hasMoved; ) {
    hasMoved = [...assignments.values()]
      .toSorted((a, b) => b.length - a.length)
      .some(tryMoveOnePartition);
  }
  return assignments;
}

/**
 * A partition that moves has no member in this generation. Its owner gives it up and starts the
 * next rebalance.
 */
function assignCooperatively(
  members: readonly Subscriber[],
  partitionCounts: PartitionCounts,
): PartitionsByMember {
  const owners = findOwnersByPartition(members);
  return new Map(
    [...assignSticky(members, partitionCounts)].map(([member, assignment]) => [
      member,
      assignment.filter(
        (topicPartition) => (owners.get(toPartitionKey(topicPartition)) ?? member) === member,
      ),
    ]),
  );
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
