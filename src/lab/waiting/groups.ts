/** Waits for the state, the members, the readiness or the lag of a group. */
import type { GroupDescription } from '../../admin/group-kinds.ts';
import { findGroup, sumLag, type Progress, fetchGroupProgress } from '../../admin/groups.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { toPartitionKey } from '../../client/partition-offsets.ts';
import { excludeUndeliverableRecordsFromLag } from '../../inspect/messages/unread.ts';
import type { CheckResult, GroupCondition, GroupView, ConditionWatcher } from './condition.ts';
import type { InspectionSource } from '../sources/source.ts';
import { ReadinessCheck } from './readiness.ts';

/** Readiness is polled, because no event reports a fetch. */
const READINESS_POLL_INTERVAL_MS = 25;

export function createGroupWatcher(
  source: InspectionSource,
  condition: GroupCondition,
): ConditionWatcher {
  const { kafka } = source;
  const { group: groupId, members: memberCount, lag: maxLag } = condition;
  const state = condition.state ?? (maxLag === undefined ? 'Stable' : undefined);
  const readiness = condition.ready ? new ReadinessCheck(source) : undefined;
  let topics: readonly string[] = [];
  const expectations = [
    ...(state === undefined ? [] : [`to be ${state}`]),
    ...(memberCount === undefined ? [] : [`to have ${memberCount} members`]),
    ...(readiness === undefined ? [] : ['to be ready']),
    ...(maxLag === undefined ? [] : [`to have a lag of at most ${maxLag}`]),
  ];

  const check = async (): Promise<CheckResult> => {
    const group = await findGroup(groupId, kafka);
    if (group === undefined) return { actualState: 'there is no such group' };

    const progress = await fetchGroupProgress(group, kafka, 'read_committed');
    topics = progress.map(({ topic }) => topic);

    const readinessProblem = await readiness?.findProblem(group, progress);
    if (readinessProblem !== undefined) {
      const memberCountText = formatCountWithNoun(group.members.length, 'member');
      return {
        actualState: `it is ${group.state} with ${memberCountText}, and ${readinessProblem}`,
      };
    }

    const offsets = progress.filter(hasCommittedOffset);
    const relevantProgress = condition.autoOffsetReset === 'latest' ? offsets : progress;
    const adjustedProgress =
      maxLag === undefined
        ? relevantProgress
        : await excludeUndeliverableRecordsFromLag(group, relevantProgress, kafka);
    const totalLag = sumLag(adjustedProgress);

    const isMet =
      (state === undefined || group.state.toLowerCase() === state.toLowerCase()) &&
      (memberCount === undefined || group.members.length === memberCount) &&
      // A lag counts only after a commit, because a group without a committed offset may not have
      // started to read.
      (maxLag === undefined || (offsets.length > 0 && totalLag !== null && totalLag <= maxLag));
    return isMet
      ? { value: toGroupView(group, offsets) }
      : { actualState: `it is ${formatGroupState(group, adjustedProgress)}` };
  };

  return {
    description: `group ${groupId} ${expectations.join(' and ')}`,
    check,
    pollIntervalMs: readiness && READINESS_POLL_INTERVAL_MS,
    isBlockableByTransactionIn: (topic) => maxLag !== undefined && topics.includes(topic),
    watch: (changeSignal) => source.watch?.({ group: groupId }, changeSignal),
  };
}

const hasCommittedOffset = ({ committedOffset }: Progress): boolean => committedOffset >= 0;

function toGroupView(
  { groupId, type, state, members }: GroupDescription,
  offsets: readonly Progress[],
): GroupView {
  const memberViews = members.map(
    ({ memberId, groupInstanceId, clientId, clientHost, subscribed, assignment }) => {
      return { memberId, groupInstanceId, clientId, clientHost, subscribed, assigned: assignment };
    },
  );
  return { groupId, type, state, members: memberViews, offsets };
}

function formatGroupState(
  { state, members }: GroupDescription,
  progress: readonly Progress[],
): string {
  const memberCountText = formatCountWithNoun(members.length, 'member');
  if (!progress.some(hasCommittedOffset)) {
    return `${state} with ${memberCountText}, and has committed nothing`;
  }

  const lag = sumLag(progress);
  if (lag === null) {
    const unknownLagPartitions = progress
      .filter((partition) => partition.lag === null)
      .map(toPartitionKey);
    return `${state} with ${memberCountText}, and its lag is unknown, because the leader of ${unknownLagPartitions.join(', ')} does not respond`;
  }

  const summary = `${state} with ${memberCountText}, and its lag is ${lag}`;
  const uncommittedLag =
    sumLag(progress.filter((partition) => !hasCommittedOffset(partition))) ?? 0;
  if (uncommittedLag === 0) return summary;
  const portionText = uncommittedLag === lag ? 'of' : `including ${uncommittedLag} of`;
  return `${summary}, ${portionText} partitions without a committed offset (autoOffsetReset: 'latest' in the condition leaves them out)`;
}
