/**
 * The range assignor. It divides the partitions of each topic into one range per subscriber, in the
 * order of instance ids and member ids. If the partitions do not divide evenly, the first ranges
 * are longer by one. Topics with the same number of partitions are assigned in the same way, as
 * joins of co-partitioned topics require.
 */
import { compareStrings } from '../../../basics/compare-texts.ts';
import type { Assignment, AssignorGroup, AssignorMember } from './assignor.ts';
import { assignAllToSingleMember, isPartitionRange, PartitionRangeCache } from './ranges.ts';

interface TopicRangeState {
  readonly topicId: string;
  readonly partitionCount: number;
  subscriberCount: number;
  /** First partition of the next subscriber's range. */
  nextRangeStart: number;
  /** Number of subscribers that already have a range. */
  assignedSubscriberCount: number;
}

export function assignRanges(group: AssignorGroup): ReadonlyMap<string, Assignment> {
  if (group.members.size === 1) return assignAllToSingleMember(group);

  const members = [...group.members].sort(compareByInstanceIdThenMemberId);
  const topics = collectSubscribedTopics(group, members);
  const rangeCache = new PartitionRangeCache();
  const assignments = new Map<string, Assignment>();

  let topicsToAssign = [...topics.values()];
  for (const [memberId, { topicIds, assignment }] of members) {
    if (!group.isHomogeneous) {
      topicsToAssign = [...topicIds].flatMap((topicId) => topics.get(topicId) ?? []);
    } else if (topicsToAssign.some(isFullyAssigned)) {
      topicsToAssign = topicsToAssign.filter((topic) => !isFullyAssigned(topic));
    }

    const newAssignment = isAssignmentUnchanged(assignment, topicsToAssign)
      ? assignment
      : buildNextRangeAssignment(topicsToAssign, rangeCache);
    assignments.set(memberId, newAssignment);

    for (const topic of topicsToAssign) {
      topic.nextRangeStart = computeNextRangeEnd(topic);
      topic.assignedSubscriberCount++;
    }
  }

  return assignments;
}

/** Static members come first. */
function compareByInstanceIdThenMemberId(
  [id, member]: [string, AssignorMember],
  [otherId, otherMember]: [string, AssignorMember],
): number {
  if (member.instanceId !== null && otherMember.instanceId !== null) {
    return compareStrings(member.instanceId, otherMember.instanceId);
  }
  if (member.instanceId !== null) return -1;
  return otherMember.instanceId === null ? compareStrings(id, otherId) : 1;
}

function collectSubscribedTopics(
  group: AssignorGroup,
  members: readonly [string, AssignorMember][],
): ReadonlyMap<string, TopicRangeState> {
  const topics = new Map<string, TopicRangeState>();
  for (const [, { topicIds }] of members) {
    for (const topicId of topicIds) {
      const topic = topics.get(topicId);
      if (topic !== undefined) {
        topic.subscriberCount++;
      } else {
        topics.set(topicId, {
          topicId,
          partitionCount: group.getPartitionCount(topicId),
          subscriberCount: 1,
          nextRangeStart: 0,
          assignedSubscriberCount: 0,
        });
      }
    }
    if (group.isHomogeneous) break;
  }

  if (group.isHomogeneous) {
    for (const topic of topics.values()) topic.subscriberCount = members.length;
  }
  return topics;
}

const isFullyAssigned = (topic: TopicRangeState): boolean =>
  topic.nextRangeStart === topic.partitionCount;

function computeNextRangeEnd({
  partitionCount,
  subscriberCount,
  nextRangeStart,
  assignedSubscriberCount,
}: TopicRangeState): number {
  const minRangeLength = Math.floor(partitionCount / subscriberCount);
  const getsExtraPartition = assignedSubscriberCount < partitionCount % subscriberCount;
  return nextRangeStart + minRangeLength + (getsExtraPartition ? 1 : 0);
}

function isAssignmentUnchanged(
  assignment: Assignment,
  topics: readonly TopicRangeState[],
): boolean {
  let unchangedTopicCount = 0;
  for (const topic of topics) {
    const rangeEnd = computeNextRangeEnd(topic);
    if (rangeEnd === topic.nextRangeStart) continue;
    if (!isPartitionRange(assignment.get(topic.topicId), topic.nextRangeStart, rangeEnd)) {
      return false;
    }
    unchangedTopicCount++;
  }

  return unchangedTopicCount === assignment.size;
}

function buildNextRangeAssignment(
  topics: readonly TopicRangeState[],
  rangeCache: PartitionRangeCache,
): Assignment {
  const assignment = new Map<string, ReadonlySet<number>>();
  for (const topic of topics) {
    const rangeEnd = computeNextRangeEnd(topic);
    if (rangeEnd > topic.nextRangeStart) {
      assignment.set(topic.topicId, rangeCache.getRange(topic.nextRangeStart, rangeEnd));
    }
  }
  return assignment;
}
