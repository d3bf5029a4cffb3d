/** Lets tests write groups, and compare assignments, as plain objects. */
import type { Assignment, AssignorGroup } from '../../../../src/machine/group/assignor/assignor.ts';

type Plain = Record<string, readonly number[]>;

const assignmentFrom = (plain: Plain): Assignment =>
  new Map(Object.entries(plain).map(([topicId, partitions]) => [topicId, new Set(partitions)]));

export function groupOf(
  partitions: Record<string, number>,
  subscriptions: Record<string, readonly string[]>,
  assignments: Record<string, Plain> = {},
): AssignorGroup {
  const members = Object.entries(subscriptions).map(([memberId, topicIds]) => {
    const assignment = assignmentFrom(assignments[memberId] ?? {});
    return [memberId, { instanceId: null, rackId: null, topicIds: new Set(topicIds), assignment }] as const;
  });
  return {
    members: new Map(members),
    isHomogeneous: new Set(Object.values(subscriptions).map((topicIds) => topicIds.join())).size < 2,
    getPartitionCount: (topicId) => partitions[topicId] ?? 0,
  };
}

export function plain(assignments: ReadonlyMap<string, Assignment>): Record<string, Plain> {
  const all = [...assignments].map(([memberId, assignment]) => {
    const topics = [...assignment].map(([topicId, partitions]) => [topicId, [...partitions].sort((a, b) => a - b)] as const);
    return [memberId, Object.fromEntries(topics)] as const;
  });
  return Object.fromEntries(all);
}
