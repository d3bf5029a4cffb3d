/** Says what is known about a group without members. */
import { listGroups } from '../../admin/groups.ts';
import { findClosestName } from '../../basics/nearest-name.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { toPartitionKey } from '../../client/partition-offsets.ts';
import { type Cause, formatSeconds, SYMPTOM_MESSAGES } from './cause.ts';
import { getRecentWindowStartMs } from './history.ts';
import type { DiagnosisContext } from './diagnosis-context.ts';
import { listMembersDepartedSince, formatMemberDepartures } from './membership.ts';
import { measureCommittedOffsetIncrease, type GroupObservation } from './progress.ts';

const RECENT_COMMIT_WINDOW_MS = 60_000;

/**
 * Whether a consumer with assign() commits without being a member. A single commit may also be a
 * reset of the offsets.
 */
export function isManuallyAssigned(
  { group, progress, history, nowMs, hadMembers }: GroupObservation,
  fromMs: number,
): boolean {
  if (group.type === 'share' || history.memberships.some(({ endMs }) => endMs === undefined)) {
    return false;
  }

  // From time 0 on, so all departures count.
  const sinceMs = Math.max(
    fromMs,
    ...listMembersDepartedSince(history, 0).map(({ endMs }) => endMs),
  );
  return progress.some((partitionProgress) => {
    const commitTimesMs = (history.commits.get(toPartitionKey(partitionProgress)) ?? [])
      .map(({ timeMs }) => timeMs)
      .filter((timeMs) => timeMs > sinceMs);
    // With fewer than three commits, `lastMs` is 0, which is never recent.
    const [firstMs = 0, , lastMs = 0] = commitTimesMs.slice(-3);

    // A member may have committed and left during the observation.
    const hasAdvanced = measureCommittedOffsetIncrease(partitionProgress) > 0;
    if (hasAdvanced && !hadMembers) return true;
    return nowMs - lastMs <= Math.max(RECENT_COMMIT_WINDOW_MS, lastMs - firstMs);
  });
}

export async function explainUnknownGroup(
  groupId: string,
  context: DiagnosisContext,
): Promise<Cause> {
  const existingGroups = await context.readIfAvailable('the other group ids', () =>
    listGroups(context.kafka),
  );
  const similarGroupId = findClosestName(
    groupId,
    existingGroups?.map((listedGroup) => listedGroup.groupId) ?? [],
  );

  return {
    // The cluster's state shows this cause: it is neither a guess nor taken from a client's error.
    basis: 'seen',
    cause: SYMPTOM_MESSAGES.noMembers(groupId),
    evidence:
      'Its coordinator does not know the group: no client has joined it, and it has no committed offsets',
    ...(similarGroupId !== undefined && {
      possibilities: [`The consumer has the group.id ${similarGroupId}`],
    }),
    remedy:
      "Find out from the consumer's log whether it runs, connects and polls, and with which group.id",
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
