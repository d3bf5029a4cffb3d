/**
 * The range assignor. It divides the partitions of each topic into one range per subscriber, in the order of instance ids and
 * member ids. If the partitions do not divide evenly, the first ranges are longer by one. Topics with the same number of
 * partitions are assigned in the same way, as joins of co-partitioned topics require.
 */
import { compareTexts } from '../../../basics/compare-texts.ts';
import type { Assignment, AssignorGroup, AssignorMember } from './assignor.ts';
import { assignAll, isRange, Ranges } from './ranges.ts';

interface Topic {
  readonly topicId: string;
  readonly partitions: number;
  subscribers: number;
  /** First partition of the next subscriber's range. */
  start: number;
  /** Number of subscribers that already have a range. */
  served: number;
}

export function assignRanges(group: AssignorGroup): ReadonlyMap<string, Assignment> {
  if (group.members.size === 1) return assignAll(group);
  const members = [...group.members].sort(byInstanceThenMember);
  const topics = topicsOf(group, members);
  const ranges = new Ranges();
  const assignments = new Map<string, Assignment>();
  let unfinished = [...topics.values()];
  for (const [memberId, { topicIds, assignment }] of members) {
    if (!group.isHomogeneous) unfinished = [...topicIds].flatMap((topicId) => topics.get(topicId) ?? []);
    else if (unfinished.some(isFinished)) unfinished = unfinished.filter((topic) => !isFinished(topic));
    assignments.set(memberId, keepsAll(assignment, unfinished) ? assignment : nextRanges(unfinished, ranges));
    for (const topic of unfinished) {
      topic.start = endOf(topic);
      topic.served++;
    }
  }
  return assignments;
}

/** Static members come first. */
function byInstanceThenMember([id, member]: [string, AssignorMember], [otherId, other]: [string, AssignorMember]): number {
  if (member.instanceId !== null && other.instanceId !== null) return compareTexts(member.instanceId, other.instanceId);
  if (member.instanceId !== null) return -1;
  return other.instanceId === null ? compareTexts(id, otherId) : 1;
}

function topicsOf(group: AssignorGroup, members: readonly [string, AssignorMember][]): ReadonlyMap<string, Topic> {
  const topics = new Map<string, Topic>();
  for (const [, { topicIds }] of members) {
    for (const topicId of topicIds) {
      const topic = topics.get(topicId);
      if (topic !== undefined) topic.subscribers++;
      else topics.set(topicId, { topicId, partitions: group.partitionsOf(topicId), subscribers: 1, start: 0, served: 0 });
    }
    if (group.isHomogeneous) break;
  }
  if (group.isHomogeneous) for (const topic of topics.values()) topic.subscribers = members.length;
  return topics;
}

const isFinished = (topic: Topic): boolean => topic.start === topic.partitions;

function endOf({ partitions, subscribers, start, served }: Topic): number {
  return start + Math.floor(partitions / subscribers) + (served < partitions % subscribers ? 1 : 0);
}

function keepsAll(assignment: Assignment, topics: readonly Topic[]): boolean {
  let kept = 0;
  for (const topic of topics) {
    const end = endOf(topic);
    if (end === topic.start) continue;
    if (!isRange(assignment.get(topic.topicId), topic.start, end)) return false;
    kept++;
  }
  return kept === assignment.size;
}

function nextRanges(topics: readonly Topic[], ranges: Ranges): Assignment {
  const assignment = new Map<string, ReadonlySet<number>>();
  for (const topic of topics) {
    const end = endOf(topic);
    if (end > topic.start) assignment.set(topic.topicId, ranges.of(topic.start, end));
  }
  return assignment;
}
