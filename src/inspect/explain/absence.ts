/** Says what is known about a group without members. */
import { listGroups } from '../../admin/groups.ts';
import { findClosestName } from '../../basics/nearest-name.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { toPartitionKey } from '../../client/partition-offsets.ts';
import { type Cause, formatSeconds, SYMPTOM_MESSAGES } from './cause.ts';
import { MAX_COMMIT_WAIT_MS } from './healthy-lag.ts';
import { getRecentWindowStartMs } from './history.ts';
import type { DiagnosisContext } from './diagnosis-context.ts';
import { listMembersDepartedSince, formatMemberDepartures } from './membership.ts';
import { measureCommittedOffsetIncrease, type GroupObservation } from './progress.ts';

/**
 * Returns since when the group has had no members, but not before `fromMs`. Infinite if it still
 * has one. A commit after this time did not come from a member.
 */
function findMemberlessSinceMs({ history }: GroupObservation, fromMs: number): number {
  return history.memberships.reduce(
    (latestMs, { endMs = Infinity }) => Math.max(latestMs, endMs),
    fromMs,
  );
}

/**
 * Whether a consumer with assign() commits without being a member: an offset has advanced during
 * the observation, or there are three ascending commits that go on until now. Other commits do not
 * count, because they may be resets of the offsets.
 */
export function isManuallyAssigned(observation: GroupObservation, fromMs: number): boolean {
  const { group, progress, history, nowMs, hadMembers } = observation;
  const sinceMs = findMemberlessSinceMs(observation, fromMs);
  if (group.type === 'share' || sinceMs === Infinity) return false;

  return progress.some((partitionProgress) => {
    const [first, middle, last] = (history.commits.get(toPartitionKey(partitionProgress)) ?? [])
      .filter(({ timeMs }) => timeMs > sinceMs)
      .slice(-3);

    // An offset that has advanced proves assign() only if the group had no member during the
    // observation, because a member may have committed and then left.
    const hasAdvanced = measureCommittedOffsetIncrease(partitionProgress) > 0;
    if (hasAdvanced && !hadMembers) return true;
    if (first === undefined || middle === undefined || last === undefined) return false;

    const isAscending = first.offset < middle.offset && middle.offset < last.offset;
    return (
      isAscending && nowMs - last.timeMs <= Math.max(MAX_COMMIT_WAIT_MS, last.timeMs - first.timeMs)
    );
  });
}

/**
 * Describes a recent commit that came from no member. It names both a consumer with assign() and an
 * offset reset, because only a further commit, or its absence, would tell them apart.
 */
export function describeCommitWithoutMember(
  observation: GroupObservation,
  fromMs: number,
): Cause | undefined {
  const { group, history, nowMs } = observation;
  const earliestMs = Math.max(
    findMemberlessSinceMs(observation, fromMs),
    nowMs - MAX_COMMIT_WAIT_MS,
  );
  if (history.lastCommitMs <= earliestMs) return undefined;

  return {
    basis: 'seen',
    cause: `${SYMPTOM_MESSAGES.noMembers(group.groupId)} as a member, but a consumer with assign() or a reset has just committed its offsets`,
    evidence: `The latest commit was ${formatSeconds(nowMs - history.lastCommitMs)} ago`,
    remedy: 'If you have reset the offsets, start the consumers',
  };
}

export async function explainUnknownGroup(
  groupId: string,
  context: DiagnosisContext,
): Promise<Cause> {
  const existingGroups = await context.readIfAvailable('the other group ids', () =>
    listGroups(context.kafka),
  );
  // The list may have this group, because a client can create it at any moment.
  const otherGroupIds = (existingGroups ?? [])
    .map((listedGroup) => listedGroup.groupId)
    .filter((listedGroupId) => listedGroupId !== groupId);
  const similarGroupId = findClosestName(groupId, otherGroupIds);

  return {
    basis: 'seen',
    cause: SYMPTOM_MESSAGES.noMembers(groupId),
    evidence:
      'Its coordinator does not know the group: no client has joined it, and it has no committed offsets',
    ...(similarGroupId !== undefined && {
      possibilities: [`The consumer has the group.id ${similarGroupId}`],
    }),
    remedy:
      "This is normal for a consumer with assign() until its first commit, and for Flink without checkpoints. Otherwise, find out from the consumer's log whether it runs, connects and polls, and with which group.id",
  };
}

export function explainNoMembers(
  { group, progress, history, nowMs }: GroupObservation,
  context: DiagnosisContext,
): Cause {
  const departures = listMembersDepartedSince(history, getRecentWindowStartMs(context));
  if (departures.length > 0 && progress.length === 0 && group.protocolType === 'consumer') {
    return {
      basis: 'seen',
      cause: `The consumers of ${group.groupId} have left without committing an offset, so each run starts where auto.offset.reset says`,
      evidence: formatMemberDepartures(departures),
      remedy:
        'Set auto.offset.reset=earliest if they got no records. Poll until records arrive, and commit them before the end',
    };
  }

  const committedPartitions = progress.filter(({ committedOffset }) => committedOffset >= 0);
  const committedPartitionsText = formatCountWithNoun(committedPartitions.length, 'partition');
  const lastDeparture = departures.at(-1);
  const lastDepartureText =
    lastDeparture === undefined
      ? ''
      : `, and its last member left ${formatSeconds(nowMs - lastDeparture.endMs)} ago`;

  return {
    basis: 'seen',
    cause: SYMPTOM_MESSAGES.noMembers(group.groupId),
    evidence:
      group.type === 'share'
        ? 'It is a share group without members'
        : `It has committed offsets of ${committedPartitionsText}${lastDepartureText}`,
    remedy: "Find out from the end of the consumer's log why it has stopped, or does not join",
  };
}
