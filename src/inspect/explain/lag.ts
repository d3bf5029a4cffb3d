/** Uses the offsets and fetches of a group to find out why it does not read some records. */
import { formatCountWithNoun } from '../../basics/plural.ts';
import type { Kafka } from '../../client/kafka.ts';
import type { Progress } from '../../admin/groups.ts';
import { toPartitionKey } from '../../client/partition-offsets.ts';
import { type CandidateCause, type Cause, formatNameList, formatOccurrenceCount } from './cause.ts';
import { type GroupHistory, mapLatestMembershipsById, type OffsetCommitEvent } from './history.ts';
import { listOffsetsAtTimes } from './offsets-at-times.ts';
import { formatRecordReference } from './poison-record.ts';
import { buildOffsetResetAction, buildOffsetResetCommand } from './offset-actions.ts';
import {
  getNextUnreadOffset,
  type GroupObservation,
  formatPartitionList,
  type ObservedPartition,
} from './progress.ts';

/** Whether the group's committed offset lies outside the partition's log. */
export const isOffsetOutOfRange = ({
  committedOffset,
  startOffset,
  endOffset,
}: Progress): boolean =>
  committedOffset >= 0 &&
  (committedOffset < (startOffset ?? 0) || committedOffset > (endOffset ?? Infinity));

/** Finds committed offsets outside the logs of their partitions. */
export function explainOutOfRangeOffsets({
  group,
  progress,
  connectionFlags,
}: GroupObservation): readonly CandidateCause[] {
  const outOfRangePartitions = progress.filter(isOffsetOutOfRange);
  const [firstPartition] = outOfRangePartitions;
  if (firstPartition === undefined) return [];

  const { committedOffset, startOffset, endOffset, topic } = firstPartition;
  const reason =
    committedOffset < (startOffset ?? 0)
      ? 'Retention or DeleteRecords deleted records before the group read them'
      : 'The topic was created again or truncated, or a client committed a wrong offset';

  return [
    {
      basis: 'seen',
      error: 'OFFSET_OUT_OF_RANGE',
      isConsumerPositionLost: true,
      cause: `The group has committed an offset of ${formatPartitionList(outOfRangePartitions)} that does not exist`,
      evidence: `It committed ${committedOffset}, and the partition has offsets ${startOffset} to ${endOffset}, so it is out of range. ${reason}`,
      remedy: `auto.offset.reset decides where the group continues: latest skips all remaining records, and none fails. To start at the beginning: ${buildOffsetResetCommand(group, topic, connectionFlags)}`,
      action: buildOffsetResetAction(group, topic, progress),
    },
  ];
}

/**
 * Reports committed offsets that expired or were deleted after `fromMs`. If `consumedPartitions` is
 * given, only those partitions count.
 */
export function explainDeletedOffsets(
  { offsetDeletionMsByPartition }: GroupHistory,
  fromMs: number,
  consumedPartitions?: readonly Progress[],
): readonly Cause[] {
  const isConsumed = (partitionLabel: string): boolean =>
    consumedPartitions === undefined ||
    consumedPartitions.map(toPartitionKey).includes(partitionLabel);
  const recentDeletions = [...offsetDeletionMsByPartition].filter(
    ([partitionLabel, timeMs]) => timeMs > fromMs && isConsumed(partitionLabel),
  );
  const lastDeletion = recentDeletions.at(-1);
  if (lastDeletion === undefined) return [];

  const [, timeMs] = lastDeletion;
  const partitionList = formatNameList(recentDeletions.map(([partitionLabel]) => partitionLabel));
  return [
    {
      basis: 'seen',
      cause: `The committed offsets of ${partitionList} expired or were deleted, so auto.offset.reset decides where the group continues`,
      evidence: `The coordinator removed them at ${new Date(timeMs).toISOString()}`,
      remedy:
        'If nobody deleted the group or its topic, raise offsets.retention.minutes of the broker, or keep a consumer running',
    },
  ];
}

/** Reports only commits of members, because those of a consumer with assign() look like resets. */
export function explainOffsetRewinds(
  { group, history: { commits, lastRebalanceMs } }: GroupObservation,
  fromMs: number,
): readonly Cause[] {
  // The history lacks the present members if they joined long ago.
  const isFromMember = ({ hadMember, timeMs }: OffsetCommitEvent): boolean =>
    hadMember || (group.members.length > 0 && timeMs > lastRebalanceMs);

  for (const [partitionLabel, partitionCommits] of commits) {
    const rewinds = partitionCommits.flatMap((commit, index) => {
      const previousOffset = partitionCommits[index - 1]?.offset ?? -1;
      return commit.timeMs > fromMs && commit.offset < previousOffset && isFromMember(commit)
        ? [`from ${previousOffset} to ${commit.offset}`]
        : [];
    });
    // Report only repeated rewinds, because a single one may be a deliberate seek.
    if (rewinds.length < 2) continue;

    return [
      {
        basis: 'seen',
        cause: `The committed offset of ${partitionLabel} moves backwards, so records are read again`,
        evidence: `It went back ${formatOccurrenceCount(rewinds.length)}, last ${rewinds.at(-1)}`,
        remedy:
          'Let only one consumer commit the offsets of a partition, in ascending order. Look for assign(), seek() and threads',
      },
    ];
  }
  return [];
}

/**
 * Counts the records that each partition had before its first consumer joined, and that this
 * consumer may have skipped. The keys come from `toPartitionKey`. A first commit beyond these
 * records does not show that they were read, because some clients commit the end of a partition
 * without reading.
 */
export async function countRecordsWrittenBeforeJoin(
  progress: readonly Progress[],
  history: GroupHistory,
  kafka: Kafka,
) {
  const { memberships, commits, startsAtGroupCreation } = history;
  const membershipById = mapLatestMembershipsById(history);
  const firstCommitOf = (partition: Progress) => commits.get(toPartitionKey(partition))?.[0];

  const newlyConsumedPartitions = (startsAtGroupCreation ? progress : []).flatMap((partition) => {
    const { memberId, committedOffset } = partition;
    const membership = memberId === null ? memberships.at(-1) : membershipById.get(memberId);
    if (membership === undefined) return [];

    const isNewlyConsumed =
      committedOffset < 0 || (firstCommitOf(partition)?.timeMs ?? 0) >= membership.startMs;
    return isNewlyConsumed ? { ...partition, timeMs: membership.startMs } : [];
  });
  const offsetsAtJoin = await listOffsetsAtTimes(newlyConsumedPartitions, kafka);

  const recordCountByPartition = new Map<string, number>();
  for (const partition of newlyConsumedPartitions) {
    const offsetAtJoin = offsetsAtJoin.get(toPartitionKey(partition)) ?? -1;
    const preJoinEndOffset = offsetAtJoin < 0 ? (partition.endOffset ?? 0) : offsetAtJoin;
    const firstCommit = firstCommitOf(partition);
    if (firstCommit === undefined || firstCommit.offset >= preJoinEndOffset) {
      const recordCount = preJoinEndOffset - (partition.startOffset ?? 0);
      recordCountByPartition.set(toPartitionKey(partition), recordCount);
    }
  }

  return recordCountByPartition;
}

export const hasOnlyPreJoinRecords = ({
  preJoinRecordCount,
  startOffset,
  endOffset,
}: ObservedPartition): boolean =>
  preJoinRecordCount > 0 && preJoinRecordCount === (endOffset ?? 0) - (startOffset ?? 0);

/**
 * Whether the member asked for the latest offset and still waits at the end of the partition, whose
 * records are all older than its membership.
 */
export const hasWaitedAtLogEndSinceJoin = (
  partition: ObservedPartition,
  { memberActivity }: Pick<GroupObservation, 'memberActivity'>,
): boolean =>
  memberActivity.lastOffsetLookup === 'latest' &&
  hasOnlyPreJoinRecords(partition) &&
  memberActivity.positions.get(toPartitionKey(partition))?.fetchOffset === partition.endOffset;

export const CONSUMER_START_AT_LOG_END_ADVICE = {
  formatCause: (partitionList: string): string =>
    `The consumer began at the end of ${partitionList}, and no records have arrived since`,
  remedy:
    'Set auto.offset.reset=earliest, which applies only while the group has no committed offset',
};

/**
 * Reports a consumer that began at the end of its partitions, but only if it has got no record
 * since. One that has got newer records works, and may begin at the end on purpose.
 */
export function explainConsumerStartAtLogEnd(
  observation: GroupObservation,
): readonly CandidateCause[] {
  const { group, progress, memberActivity } = observation;
  const nonEmptyPartitions = progress.filter(
    ({ startOffset, endOffset }) => startOffset !== endOffset,
  );
  if (
    !nonEmptyPartitions.every((partition) => hasWaitedAtLogEndSinceJoin(partition, observation))
  ) {
    return [];
  }

  const [partition] = nonEmptyPartitions;
  if (partition === undefined) return [];

  const clientId = memberActivity.positions.get(toPartitionKey(partition))?.clientId;
  const recordsText = formatCountWithNoun(partition.preJoinRecordCount, 'record');
  return [
    {
      basis: 'seen',
      isConsumerPositionLost: true,
      cause: CONSUMER_START_AT_LOG_END_ADVICE.formatCause(formatPartitionList(nonEmptyPartitions)),
      evidence: `${clientId} asked for the latest offset, and waits at offset ${partition.endOffset}, although the partition already had ${recordsText}`,
      remedy: CONSUMER_START_AT_LOG_END_ADVICE.remedy,
      action: buildOffsetResetAction(group, partition.topic, progress),
    },
  ];
}

/** `place` is the partition in which the group has stopped, if that is known. */
export function guessOffByOneCommit(
  { group, progress, connectionFlags }: GroupObservation,
  place: ObservedPartition | undefined,
): readonly Cause[] {
  const committedPartitions = progress.filter(
    ({ committedOffset, memberId }) => committedOffset >= 0 && memberId !== null,
  );
  if (group.type === 'share' || committedPartitions.some(({ lag }) => lag !== 1)) return [];

  if (committedPartitions.length === 0) return [];

  const recordText =
    place === undefined
      ? ''
      : ` with ${formatRecordReference(place, getNextUnreadOffset(place), connectionFlags)}`;
  return [
    {
      basis: 'guess',
      cause:
        'The consumer probably commits the offset of its last record, instead of that offset + 1',
      evidence: `The lag is exactly 1 in ${formatPartitionList(committedPartitions)}, and the last offset is a record, not a transaction marker`,
      remedy: `Commit the offset of the next record: offset + 1. If the consumer does that, check its log for an error${recordText}`,
    },
  ];
}
