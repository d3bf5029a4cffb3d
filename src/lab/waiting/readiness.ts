/**
 * Decides whether the members of a group have a position in each of their partitions, so that they
 * get every later record. A committed offset determines the position. Without one, only a fetch
 * shows it.
 */
import type { GroupDescription } from '../../admin/group-kinds.ts';
import type { Progress } from '../../admin/groups.ts';
import { formatTruncatedList } from '../../basics/shortened.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';
import {
  type ClientPartitions,
  type ConsumerActivity,
  listAssignedPartitionNames,
} from '../sources/consumer-activity.ts';
import type { InspectionSource } from '../sources/source.ts';

const MAX_LISTED_NAMES = 5;
/** The time that a member gets to look up its positions, if no broker shows its fetches. */
const ASSUMED_LOOKUP_MS = 2000;

export class ReadinessCheck {
  readonly #source: InspectionSource;
  #latestAssignment: { readonly fingerprint: string; readonly sinceMs: number } | undefined;

  constructor(source: InspectionSource) {
    this.#source = source;
  }

  /** Returns undefined if the group is ready, and otherwise a clause that says why it is not. */
  async findProblem(
    group: GroupDescription,
    progress: readonly Progress[],
  ): Promise<string | undefined> {
    const assignmentAgeMs = this.#measureAssignmentAgeMs(group);
    const assignedNames = new Set(group.members.flatMap(listAssignedPartitionNames));
    if (assignedNames.size === 0) return 'no member has a partition';
    if (group.state !== 'Stable') return 'its rebalance has not ended';

    const committedNames = new Set(
      progress
        .filter(isCommitInRange)
        .map(({ topic, partition }) => formatPartitionName(topic, partition)),
    );
    const uncommittedNames = [...assignedNames].filter((name) => !committedNames.has(name));
    if (uncommittedNames.length === 0) return undefined;

    const shareGroupId = group.type === 'share' ? group.groupId : undefined;
    const activities = await this.#source.readConsumerActivity?.(shareGroupId);
    if (activities !== undefined) {
      return findMissingFetches(group.groupId, uncommittedNames, activities);
    }

    const assumption = `This Kafka does not show fetches, so a group without committed offsets counts as ready once its assignment has lasted ${ASSUMED_LOOKUP_MS} ms`;
    if (assignmentAgeMs < ASSUMED_LOOKUP_MS) return `may have no positions yet. ${assumption}`;
    this.#source.warn?.(assumption);
    return undefined;
  }

  #measureAssignmentAgeMs({ state, members }: GroupDescription): number {
    const nowMs = this.#source.clock.monotonic();
    const fingerprint = JSON.stringify([state, members]);
    if (this.#latestAssignment?.fingerprint !== fingerprint) {
      this.#latestAssignment = { fingerprint, sinceMs: nowMs };
    }
    return nowMs - this.#latestAssignment.sinceMs;
  }
}

const isCommitInRange = ({ committedOffset, startOffset, endOffset }: Progress): boolean =>
  endOffset !== null && committedOffset >= (startOffset ?? 0) && committedOffset <= endOffset;

/**
 * Names the partitions in which no fetch shows a position. A Fetch request names its client id, but
 * no group. If members of several groups have the same client id and partition, one member's fetch
 * could pass for another's, so as many fetches as members are required.
 */
function findMissingFetches(
  groupId: string,
  partitionNames: readonly string[],
  activities: readonly ConsumerActivity[],
): string | undefined {
  const startedShareNames = new Set(
    activities.flatMap(({ sharePartitionNames }) => sharePartitionNames),
  );
  const assignmentsByName = indexByPartitionName(
    activities.flatMap(({ assignments }) => assignments),
  );
  const fetchesByName = indexByPartitionName(activities.flatMap(({ fetches }) => fetches));

  let sharedClientId: string | undefined;
  const hasPosition = (name: string): boolean => {
    const assignments = assignmentsByName.get(name) ?? [];
    const owner = assignments.find((assignment) => assignment.groupId === groupId);
    if (owner === undefined) return startedShareNames.has(name);

    const listTimesNewestFirst = (events: readonly ClientPartitions[] = []): number[] =>
      events
        .filter(({ clientId }) => clientId === owner.clientId)
        .map(({ timeMs }) => timeMs)
        .sort((a, b) => b - a);
    const assignmentTimes = listTimesNewestFirst(assignments);
    const fetchTimes = listTimesNewestFirst(fetchesByName.get(name));
    if (assignmentTimes.length > 1) sharedClientId = owner.clientId;

    // Only fetches after the assignment count, because the rebalance may have ended an earlier
    // position.
    return assignmentTimes.every((assignedMs, index) => (fetchTimes[index] ?? -1) >= assignedMs);
  };

  const missingNames = partitionNames.filter((name) => !hasPosition(name));
  if (missingNames.length === 0) return undefined;

  const problem = `no commit or fetch shows a position in ${formatTruncatedList(missingNames, MAX_LISTED_NAMES)}`;
  if (sharedClientId === undefined) return problem;
  return `${problem}. Another group also has the client id ${sharedClientId}, and has to fetch, too; give each consumer its own client id`;
}

function indexByPartitionName<T extends ClientPartitions>(
  events: readonly T[],
): ReadonlyMap<string, T[]> {
  const eventsByName = new Map<string, T[]>();
  for (const event of events) {
    for (const name of event.partitionNames) {
      eventsByName.getOrInsertComputed(name, () => []).push(event);
    }
  }
  return eventsByName;
}
