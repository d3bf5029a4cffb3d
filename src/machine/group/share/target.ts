/**
 * The target assignment of a share group. It contains only partitions whose state is initialized, and is computed at most once
 * per assignment interval.
 */
import { getOrAdd } from '../../../basics/map-entries.ts';
import { type Assignment, NO_PARTITIONS, sameAssignment } from '../assignor/assignor.ts';
import { type SharingMember, assignSimply } from '../assignor/simple.ts';
import { type EpochSettings, mayAssign } from '../epoch-group.ts';
import { assignmentEpochRecord } from '../epochs/records.ts';
import { type Subscriptions, areHomogeneous, isSubscribed } from '../subscriptions.ts';
import { topicIdsOf } from '../topic-names.ts';
import type { Turn } from '../turn.ts';
import { type ShareGroup, type ShareMember, SHARE_RECORDS } from './share-group.ts';

export const SHARE_ASSIGNOR = 'simple';

export interface Target {
  readonly epoch: number;
  readonly assignment: Assignment;
}

/** Whether partitions have been initialized, or removed, since the last assignment. */
export function isAssignmentPending({ subscriptions, targets, states }: ShareGroup): boolean {
  if (states === undefined || states.initialized.size === 0) return false;
  const assigned = new Map<string, Set<number>>();
  for (const target of targets.values()) {
    for (const [topicId, partitions] of target) {
      const all = getOrAdd(assigned, topicId, () => new Set());
      for (const index of partitions) all.add(index);
    }
  }
  for (const [topicId, { name, partitions }] of states.initialized) {
    if (!isSubscribed(subscriptions, name)) continue;
    const own = assigned.get(topicId);
    if (own === undefined || own.size !== partitions.size) return true;
    for (const index of partitions) if (!own.has(index)) return true;
  }
  return false;
}

/**
 * The target assignment of `member`. `epoch` and `subscriptions` are the group's values once the records of this step are
 * applied.
 */
export function currentTarget(
  turn: Turn,
  group: ShareGroup,
  member: ShareMember,
  epoch: number,
  subscriptions: Subscriptions,
  settings: EpochSettings,
): Target {
  const { groupId } = group;
  if (group.assignmentEpoch >= epoch || !mayAssign(group, turn.now, settings)) {
    return { epoch: group.assignmentEpoch, assignment: group.targets.get(member.memberId) ?? NO_PARTITIONS };
  }
  const members = new Map<string, SharingMember>();
  for (const { memberId, topicNames } of new Map(group.members).set(member.memberId, member).values()) {
    const assignment = group.targets.get(memberId) ?? NO_PARTITIONS;
    members.set(memberId, { topicIds: topicIdsOf(turn.topics, topicNames), assignment });
  }
  const assignments = assignSimply({
    members,
    isHomogeneous: areHomogeneous(subscriptions, members.size),
    partitionsOf: (topicId) => {
      const existing = turn.topics.identified(topicId)?.partitions ?? 0;
      return [...(group.states?.initialized.get(topicId)?.partitions ?? [])].filter((index) => index < existing);
    },
  });
  for (const memberId of members.keys()) {
    const before = group.targets.get(memberId);
    const after = assignments.get(memberId) ?? NO_PARTITIONS;
    if (before === undefined || !sameAssignment(before, after))
      turn.records.push(SHARE_RECORDS.targetRecord(groupId, memberId, after));
  }
  turn.records.push(assignmentEpochRecord('share', groupId, epoch, turn.now.timeMs));
  return { epoch, assignment: assignments.get(member.memberId) ?? NO_PARTITIONS };
}
