/** Says what is known about a group without members. */
import { listGroups } from '../../admin/groups.ts';
import { findClosestName } from '../../basics/nearest-name.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { toPartitionKey } from '../../client/partition-offsets.ts';
import { type Cause, seconds, SYMPTOMS } from './cause.ts';
import { recentFromMs } from './history.ts';
import type { Inquiry } from './inquiry.ts';
import { departuresIn, leavingOf } from './membership.ts';
import { advanceOf, type Observation } from './progress.ts';

const ACTIVE_MS = 60_000;

/** Whether a consumer with assign() commits without being a member. A single commit may also be a reset of the offsets. */
export function isAssignedByHand({ group, progress, history, nowMs }: Observation, fromMs: number): boolean {
  if (group.type === 'share' || history.stays.some(({ endMs }) => endMs === undefined)) return false;
  const sinceMs = Math.max(fromMs, ...departuresIn(history, 0).map(({ endMs }) => endMs));
  return progress.some((one) => {
    const times = (history.commits.get(toPartitionKey(one)) ?? [])
      .map(({ timeMs }) => timeMs)
      .filter((timeMs) => timeMs > sinceMs);
    const [firstMs = 0, , lastMs = 0] = times.slice(-3);
    return advanceOf(one) > 0 || nowMs - lastMs <= Math.max(ACTIVE_MS, lastMs - firstMs);
  });
}

export async function unknownGroup(groupId: string, inquiry: Inquiry): Promise<Cause> {
  const listed = await inquiry.check('the other group ids', () => listGroups(inquiry.kafka));
  const similar = findClosestName(groupId, listed?.map((one) => one.groupId) ?? []);
  return {
    basis: 'seen',
    cause: SYMPTOMS.noMembers(groupId),
    evidence: 'Its coordinator does not know the group: no client has joined it, and it has no committed offsets',
    ...(similar !== undefined && { possibilities: [`The consumer has the group.id ${similar}`] }),
    remedy: "Find out from the consumer's log whether it runs, connects and polls, and with which group.id",
  };
}

export function noMembers({ group, progress, history, nowMs }: Observation, inquiry: Inquiry): Cause {
  const left = departuresIn(history, recentFromMs(inquiry));
  if (left.length > 0 && progress.length === 0 && group.protocolType === 'consumer')
    return {
      basis: 'seen',
      cause: `The consumers of ${group.groupId} have left without committing an offset, so each run starts where auto.offset.reset says`,
      evidence: leavingOf(left),
      remedy: 'Set auto.offset.reset=earliest if they got no records. Poll until records arrive, and commit them before the end',
    };
  const committed = formatCountWithNoun(progress.filter(({ committedOffset }) => committedOffset >= 0).length, 'partition');
  const last = left.slice(-1).map(({ endMs }) => `, and its last member left ${seconds(nowMs - endMs)} ago`);
  return {
    basis: 'seen',
    cause: SYMPTOMS.noMembers(group.groupId),
    evidence:
      group.type === 'share' ? 'It is a share group without members' : `It has committed offsets of ${committed}${last.join('')}`,
    remedy: "Find out from the end of the consumer's log why it has stopped, or does not join",
  };
}
