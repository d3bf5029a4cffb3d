/**
 * The uniform assignor for members that subscribe to different topics. Members keep their
 * partitions, and free partitions go to the subscribers with the fewest partitions. Then partitions
 * move from subscribers with many partitions to subscribers with few, topic by topic, until no move
 * makes the distribution more even, or for at most MAX_BALANCING_ROUNDS. This is Apache Kafka's
 * heuristic: topics with the most partitions per subscriber come first.
 */
import type { Assignment, AssignorGroup, AssignorMember } from './assignor.ts';
import { MemberLoadBalancer } from './member-load-balancer.ts';

const NO_INDEX = -1;
const MAX_BALANCING_ROUNDS = 16;

interface TopicAssignmentState {
  readonly topicId: string;
  /** Index of the member that owns each partition. */
  readonly ownerByPartition: Int32Array;
  /** Indexes of the subscribed members, ascending. */
  readonly subscribers: number[];
}

export function assignHeterogeneousGroup(group: AssignorGroup): ReadonlyMap<string, Assignment> {
  const members = [...group.members.values()];
  const topics = collectSubscribedTopics(group, members);

  /** Number of partitions of each member. */
  const partitionCounts = new Int32Array(members.length);
  retainCurrentAssignments(members, topics, partitionCounts);

  const balancer = new MemberLoadBalancer(partitionCounts);
  const incompleteTopics = [...topics.values()].filter(hasUnassignedPartitions);
  for (const topic of sortTopicsForAssignment(incompleteTopics)) {
    assignUnassignedPartitions(topic, partitionCounts, balancer);
  }

  const multiSubscriberTopics = [...topics.values()].filter(
    ({ subscribers }) => subscribers.length > 1,
  );
  if (!multiSubscriberTopics.every(({ subscribers }) => isBalanced(subscribers, partitionCounts))) {
    balanceTopics(sortTopicsForAssignment(multiSubscriberTopics), partitionCounts, balancer);
  }

  return buildAssignments(group, members, topics, partitionCounts);
}

function collectSubscribedTopics(
  group: AssignorGroup,
  members: readonly AssignorMember[],
): Map<string, TopicAssignmentState> {
  const topics = new Map<string, TopicAssignmentState>();
  for (const [memberIndex, { topicIds }] of members.entries()) {
    for (const topicId of topicIds) {
      const topic = topics.get(topicId);
      if (topic !== undefined) {
        topic.subscribers.push(memberIndex);
      } else {
        const ownerByPartition = new Int32Array(group.getPartitionCount(topicId)).fill(NO_INDEX);
        topics.set(topicId, { topicId, ownerByPartition, subscribers: [memberIndex] });
      }
    }
  }

  return topics;
}

function retainCurrentAssignments(
  members: readonly AssignorMember[],
  topics: ReadonlyMap<string, TopicAssignmentState>,
  partitionCounts: Int32Array,
): void {
  for (const [memberIndex, { topicIds, assignment }] of members.entries()) {
    let partitionCount = 0;
    for (const [topicId, partitions] of assignment) {
      if (!topicIds.has(topicId)) continue;
      const ownerByPartition = topics.get(topicId)?.ownerByPartition;
      if (ownerByPartition === undefined) continue;

      for (const partition of partitions) {
        if (ownerByPartition[partition] !== NO_INDEX) continue;
        ownerByPartition[partition] = memberIndex;
        partitionCount++;
      }
    }

    partitionCounts[memberIndex] = partitionCount;
  }
}

const hasUnassignedPartitions = ({ ownerByPartition }: TopicAssignmentState): boolean =>
  ownerByPartition.includes(NO_INDEX);

/**
 * Topics with the most partitions for each subscriber come first, then those with the fewest
 * subscribers.
 */
function sortTopicsForAssignment(
  topics: readonly TopicAssignmentState[],
): readonly TopicAssignmentState[] {
  const sortEntries = topics.map((topic) => ({
    topic,
    partitionsPerSubscriber: topic.ownerByPartition.length / topic.subscribers.length,
    sortableId: toSortableTopicId(topic.topicId),
  }));

  sortEntries.sort(
    (a, b) =>
      b.partitionsPerSubscriber - a.partitionsPerSubscriber ||
      a.topic.subscribers.length - b.topic.subscribers.length ||
      (a.sortableId < b.sortableId ? -1 : 1),
  );
  return sortEntries.map(({ topic }) => topic);
}

/** A string that sorts like Kafka's topic ids, which are compared as two signed numbers. */
function toSortableTopicId(topicId: string): string {
  const bytes = Buffer.from(topicId, 'base64url');
  for (const signBytePosition of [0, 8]) {
    bytes[signBytePosition] = (bytes[signBytePosition] ?? 0) ^ 0x80;
  }
  return bytes.toString('latin1');
}

function assignUnassignedPartitions(
  { ownerByPartition, subscribers }: TopicAssignmentState,
  partitionCounts: Int32Array,
  balancer: MemberLoadBalancer,
): void {
  balancer.initialize(subscribers);
  for (let partition = 0; partition < ownerByPartition.length; partition++) {
    if (ownerByPartition[partition] !== NO_INDEX) continue;

    const leastLoadedMember = balancer.nextLeastLoadedMember();
    ownerByPartition[partition] = leastLoadedMember;
    partitionCounts[leastLoadedMember] = (partitionCounts[leastLoadedMember] ?? 0) + 1;
  }
}

/** Balances the topics in turn, until all are balanced or MAX_BALANCING_ROUNDS have passed. */
function balanceTopics(
  topics: readonly TopicAssignmentState[],
  partitionCounts: Int32Array,
  balancer: MemberLoadBalancer,
): void {
  let consecutiveBalancedTopics = 0;
  for (let round = 0; round < MAX_BALANCING_ROUNDS; round++) {
    for (const topic of topics) {
      const hasMoved = balanceTopic(topic, partitionCounts, balancer);
      consecutiveBalancedTopics = hasMoved ? 1 : consecutiveBalancedTopics + 1;
      if (consecutiveBalancedTopics >= topics.length) return;
    }
  }
}

/** Moves partitions between the topic's subscribers. Returns whether any partition has moved. */
function balanceTopic(
  { ownerByPartition, subscribers }: TopicAssignmentState,
  partitionCounts: Int32Array,
  balancer: MemberLoadBalancer,
): boolean {
  if (isBalanced(subscribers, partitionCounts)) return false;

  // A linked list for each member, of the partitions that it can still give away: it begins at the
  // highest, and each partition points to the next lower one with the same owner.
  const highestPartitionByMember = new Int32Array(partitionCounts.length).fill(NO_INDEX);
  const nextLowerPartition = new Int32Array(ownerByPartition.length);
  for (let partition = 0; partition < ownerByPartition.length; partition++) {
    const owner = ownerByPartition[partition] ?? 0;
    nextLowerPartition[partition] = highestPartitionByMember[owner] ?? NO_INDEX;
    highestPartitionByMember[owner] = partition;
  }

  let hasMoved = false;
  balancer.initialize(subscribers);
  while (!balancer.isBalanced()) {
    const mostLoadedMember = balancer.nextMostLoadedMember();
    if (mostLoadedMember === undefined) break;

    const partition = highestPartitionByMember[mostLoadedMember] ?? NO_INDEX;
    if (partition === NO_INDEX) {
      balancer.excludeMostLoadedMember();
      continue;
    }

    highestPartitionByMember[mostLoadedMember] = nextLowerPartition[partition] ?? NO_INDEX;
    const leastLoadedMember = balancer.nextLeastLoadedMember();
    if (balancer.isBalanced()) break;

    ownerByPartition[partition] = leastLoadedMember;
    partitionCounts[mostLoadedMember] = (partitionCounts[mostLoadedMember] ?? 0) - 1;
    partitionCounts[leastLoadedMember] = (partitionCounts[leastLoadedMember] ?? 0) + 1;
    hasMoved = true;
  }

  return hasMoved;
}

function isBalanced(members: readonly number[], partitionCounts: Int32Array): boolean {
  let minCount = Number.POSITIVE_INFINITY;
  let maxCount = 0;
  for (const member of members) {
    const partitionCount = partitionCounts[member] ?? 0;
    if (partitionCount < minCount) minCount = partitionCount;
    if (partitionCount > maxCount) maxCount = partitionCount;
  }
  return maxCount - minCount <= 1;
}

function buildAssignments(
  group: AssignorGroup,
  members: readonly AssignorMember[],
  topics: ReadonlyMap<string, TopicAssignmentState>,
  partitionCounts: Int32Array,
): Map<string, Assignment> {
  const changedAssignments = members.map(({ assignment }, memberIndex) =>
    isAssignmentUnchanged(assignment, memberIndex, partitionCounts[memberIndex] ?? 0, topics)
      ? undefined
      : new Map<string, Set<number>>(),
  );

  if (changedAssignments.some((newAssignment) => newAssignment !== undefined)) {
    /** Sets with a single partition, by partition index. Assignments share these sets. */
    const singletonSets: Set<number>[] = [];
    for (const { topicId, ownerByPartition } of topics.values()) {
      for (let partition = 0; partition < ownerByPartition.length; partition++) {
        const newAssignment = changedAssignments[ownerByPartition[partition] ?? NO_INDEX];
        if (newAssignment === undefined) continue;

        const partitions = newAssignment.get(topicId);
        if (partitions === undefined) {
          const singletonSet = singletonSets[partition] ?? new Set([partition]);
          singletonSets[partition] = singletonSet;
          newAssignment.set(topicId, singletonSet);
        } else if (partitions.size === 1) {
          // A set with one partition is shared, so create a new set. Adding to it would change
          // other assignments.
          newAssignment.set(topicId, new Set([...partitions, partition]));
        } else {
          partitions.add(partition);
        }
      }
    }
  }

  const assignments = new Map<string, Assignment>();
  let memberIndex = 0;
  for (const [memberId, { assignment }] of group.members) {
    assignments.set(memberId, changedAssignments[memberIndex++] ?? assignment);
  }
  return assignments;
}

function isAssignmentUnchanged(
  assignment: Assignment,
  member: number,
  partitionCount: number,
  topics: ReadonlyMap<string, TopicAssignmentState>,
): boolean {
  let count = 0;
  for (const [topicId, partitions] of assignment) {
    const ownerByPartition = topics.get(topicId)?.ownerByPartition;
    for (const partition of partitions) {
      if (ownerByPartition?.[partition] !== member) return false;
    }
    count += partitions.size;
  }

  return count === partitionCount;
}
