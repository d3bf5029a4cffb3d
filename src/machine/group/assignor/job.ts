/**
 * An assignment that another thread computes. The group is encoded as numbers and a few strings,
 * which are fast to copy to the other thread. The result contains only the members whose assignment
 * changes.
 */
import type { TopicLookup } from '../../topics.ts';
import type { Subscriber } from '../subscriptions.ts';
import { type AssignorMember, type Assignment, isSameAssignment } from './assignor.ts';
import { findAssignor } from './table.ts';

export interface AssignmentJob {
  readonly assignor: string;
  readonly isHomogeneous: boolean;
  readonly memberIds: readonly string[];
  readonly instanceIds: readonly (string | null)[];
  /** Topic ids, one per line: one long string is copied faster than many short strings. */
  readonly topicIds: string;
  /** Number of partitions of each topic. */
  readonly partitionCounts: Int32Array;
  /**
   * For each member: the number of topics, then the index of each topic. A homogeneous group has
   * one entry for all members.
   */
  readonly subscriptions: Int32Array;
  /**
   * For each member: the number of topics, then for each topic its index, the number of partitions
   * and the partitions.
   */
  readonly assignments: Int32Array;
}

/**
 * For each member whose assignment changes: the member's index, then the assignment, encoded as in
 * `AssignmentJob`.
 */
export type ChangedAssignments = Int32Array;

export interface AssignmentJobResult {
  readonly job: AssignmentJob;
  readonly changes: ChangedAssignments;
}

export interface ChangedAssignment {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly topicPartitions: { readonly topicId: string; readonly partitions: number[] }[];
}

/**
 * A group that needs an assignment. Its contents never change, so `encodeAssignmentJob` can pause
 * while it reads them.
 */
export interface GroupToAssign {
  readonly assignor: string;
  readonly isHomogeneous: boolean;
  readonly members: ReadonlyMap<string, MemberToAssign>;
  readonly targetAssignments: ReadonlyMap<string, Assignment>;
  /** Matching topics by regular expression. */
  readonly resolvedRegexes: ReadonlyMap<string, { readonly topics: ReadonlySet<string> }>;
}

export interface MemberToAssign extends Subscriber {
  readonly instanceId: string | null;
}

/** Encodes the group. Yields often, so that other work can run in between. */
export function* encodeAssignmentJob(
  { members, targetAssignments, resolvedRegexes, ...group }: GroupToAssign,
  topics: TopicLookup,
): Generator<undefined, AssignmentJob> {
  const topicIndexer = new TopicIndexer(topics);
  const subscriptions: number[] = [];
  const assignments: number[] = [];

  for (const [memberId, member] of members) {
    if (!group.isHomogeneous || subscriptions.length === 0) {
      const subscribedTopicIndexes = new Set<number>();
      const regexTopicNames = resolvedRegexes.get(member.topicRegex ?? '')?.topics ?? [];
      for (const names of [member.topicNames, regexTopicNames]) {
        for (const name of names) {
          const topicIndex = topicIndexer.getIndexByName(name);
          if (topicIndex !== undefined) subscribedTopicIndexes.add(topicIndex);
          if (subscribedTopicIndexes.size % TOPICS_PER_YIELD === 0) yield;
        }
      }

      subscriptions.push(subscribedTopicIndexes.size);
      for (const topicIndex of subscribedTopicIndexes) subscriptions.push(topicIndex);
    }

    const targetAssignment = targetAssignments.get(memberId) ?? EMPTY_ASSIGNMENT;
    encodeAssignment(assignments, targetAssignment, (topicId) =>
      topicIndexer.getIndexById(topicId),
    );
    yield;
  }

  return {
    ...group,
    memberIds: [...members.keys()],
    instanceIds: Array.from(members.values(), ({ instanceId }) => instanceId),
    topicIds: topicIndexer.topicIds.join('\n'),
    partitionCounts: Int32Array.from(topicIndexer.partitionCounts),
    subscriptions: Int32Array.from(subscriptions),
    assignments: Int32Array.from(assignments),
  };
}

const TOPICS_PER_YIELD = 100;

/** Gives each topic an index, in the order in which topics are first looked up. */
class TopicIndexer {
  readonly #topics: TopicLookup;
  readonly #indexByName = new Map<string, number | undefined>();
  readonly #indexById = new Map<string, number>();
  readonly topicIds: string[] = [];
  readonly partitionCounts: number[] = [];

  constructor(topics: TopicLookup) {
    this.#topics = topics;
  }

  getIndexByName(name: string): number | undefined {
    if (this.#indexByName.has(name)) return this.#indexByName.get(name);

    const id = this.#topics.getByName(name)?.id;
    const topicIndex = id === undefined ? undefined : this.getIndexById(id);
    this.#indexByName.set(name, topicIndex);
    return topicIndex;
  }

  /** A deleted topic gets an index too, with a partition count of 0. */
  getIndexById(topicId: string): number {
    let topicIndex = this.#indexById.get(topicId);
    if (topicIndex !== undefined) return topicIndex;

    topicIndex = this.topicIds.length;
    this.topicIds.push(topicId);
    this.#indexById.set(topicId, topicIndex);
    this.partitionCounts.push(this.#topics.getById(topicId)?.partitions ?? 0);
    return topicIndex;
  }
}

function encodeAssignment(
  output: number[],
  assignment: Assignment,
  getTopicIndex: (topicId: string) => number,
): void {
  output.push(assignment.size);
  for (const [topicId, partitions] of assignment) {
    output.push(getTopicIndex(topicId), partitions.size);
    for (const partition of partitions) output.push(partition);
  }
}

export function runAssignmentJob(job: AssignmentJob): ChangedAssignments {
  const assign = findAssignor(job.assignor);
  if (assign === undefined) throw new Error(`there is no assignor '${job.assignor}'`);

  const topicIds = job.topicIds.split('\n');
  const topicIndexById = new Map(topicIds.map((topicId, topicIndex) => [topicId, topicIndex]));
  const members = decodeMembers(job, topicIds);
  const assignments = assign({
    members,
    isHomogeneous: job.isHomogeneous,
    getPartitionCount: (topicId) => job.partitionCounts[topicIndexById.get(topicId) ?? -1] ?? 0,
  });

  const changes: number[] = [];
  let memberIndex = 0;
  for (const [memberId, { assignment }] of members) {
    const newAssignment = assignments.get(memberId) ?? EMPTY_ASSIGNMENT;
    if (!isSameAssignment(assignment, newAssignment)) {
      changes.push(memberIndex);
      encodeAssignment(changes, newAssignment, (topicId) => topicIndexById.get(topicId) ?? 0);
    }
    memberIndex++;
  }

  return Int32Array.from(changes);
}

const EMPTY_ASSIGNMENT: Assignment = new Map();

function decodeMembers(
  job: AssignmentJob,
  topicIds: readonly string[],
): ReadonlyMap<string, AssignorMember> {
  const { memberIds, instanceIds, subscriptions, assignments, isHomogeneous } = job;
  const subscriptionReader = new Int32Reader(subscriptions);
  const assignmentReader = new Int32Reader(assignments);

  const readTopicIds = (): ReadonlySet<string> =>
    new Set(subscriptionReader.readList().map((topicIndex) => topicIds[topicIndex] ?? ''));
  const sharedTopicIds = isHomogeneous ? readTopicIds() : undefined;

  const members = new Map<string, AssignorMember>();
  for (const [memberIndex, memberId] of memberIds.entries()) {
    const assignment = new Map<string, ReadonlySet<number>>();
    for (let remainingTopics = assignmentReader.readInt(); remainingTopics > 0; remainingTopics--) {
      const topicId = topicIds[assignmentReader.readInt()] ?? '';
      assignment.set(topicId, new Set(assignmentReader.readList()));
    }

    const instanceId = instanceIds[memberIndex] ?? null;
    members.set(memberId, {
      instanceId,
      rackId: null,
      topicIds: sharedTopicIds ?? readTopicIds(),
      assignment,
    });
  }

  return members;
}

export function* decodeChangedAssignments(
  job: AssignmentJob,
  changes: ChangedAssignments,
): Iterable<ChangedAssignment> {
  const reader = new Int32Reader(changes);
  const topicIds = job.topicIds.split('\n');

  while (!reader.isAtEnd) {
    const memberIndex = reader.readInt();
    const topicPartitions: ChangedAssignment['topicPartitions'] = [];
    for (let remainingTopics = reader.readInt(); remainingTopics > 0; remainingTopics--) {
      const topicId = topicIds[reader.readInt()] ?? '';
      topicPartitions.push({ topicId, partitions: reader.readList() });
    }

    yield {
      memberId: job.memberIds[memberIndex] ?? '',
      instanceId: job.instanceIds[memberIndex] ?? null,
      topicPartitions,
    };
  }
}

class Int32Reader {
  readonly #values: Int32Array;
  #index = 0;

  constructor(values: Int32Array) {
    this.#values = values;
  }

  get isAtEnd(): boolean {
    return this.#index >= this.#values.length;
  }

  readInt(): number {
    return this.#values[this.#index++] ?? 0;
  }

  /** Reads a count, then as many numbers. */
  readList(): number[] {
    const count = this.readInt();
    const numbers = Array.from(this.#values.subarray(this.#index, this.#index + count));
    this.#index += count;
    return numbers;
  }
}
