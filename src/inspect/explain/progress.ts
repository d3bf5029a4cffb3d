/** Judges from its offsets and commits whether a group makes progress, and how fast. */
import type { GroupDescription } from '../../admin/group-kinds.ts';
import type { Progress } from '../../admin/groups.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import type { Kafka } from '../../client/kafka.ts';
import { toPartitionKey } from '../../client/partition-offsets.ts';
import type { ProgressWithDeliverableLag } from '../messages/unread.ts';
import { buildSummary, type Cause, type Summary, formatSeconds, formatNameList } from './cause.ts';
import { type GroupHistory, mapLatestMembershipsById } from './history.ts';
import { listOffsetsAtTimes, type PartitionAtTime } from './offsets-at-times.ts';
import type { MemberActivity } from './diagnosis-context.ts';
import { buildOffsetResetAction, buildOffsetResetCommand } from './offset-actions.ts';
import type { ShareProgress } from './share-deliveries.ts';
import type { ConnectionFlags } from './tool-command.ts';

/**
 * Longer than the default auto.commit.interval.ms of 5 s, so that most consumers commit in this
 * time.
 */
export const COMMIT_OBSERVATION_MS = 5500;

/** A partition of a group, at the end of an observation. */
export interface ObservedPartition extends ProgressWithDeliverableLag, ShareProgress {
  /** The state of the same partition at the start of the observation. */
  readonly initialProgress: Progress;
  /**
   * The number of records that the partition had before its consumer joined, if that consumer had
   * no committed offset and may have skipped them. Otherwise 0.
   */
  readonly preJoinRecordCount: number;
}

export interface GroupObservation {
  readonly group: GroupDescription;
  readonly progress: readonly ObservedPartition[];
  readonly observedMs: number;
  /** Whether the group had members at the start of the observation, or has lost some since. */
  readonly hadMembers: boolean;
  readonly nowMs: number;
  readonly history: GroupHistory;
  readonly memberActivity: MemberActivity;
  /**
   * The pace of each member's latest commit, by member id. Omits members without a lag, and those
   * that were idle or whose next commit is overdue.
   */
  readonly commitRateByMember: ReadonlyMap<string | null, CommitRate>;
  readonly connectionFlags: ConnectionFlags;
}

/**
 * The time between a member's last two commits, and the number of offsets by which the last one
 * advanced.
 */
interface CommitRate {
  readonly commitIntervalMs: number;
  readonly offsetCount: number;
  /**
   * Whether the last commit left out records from before the middle of the interval. False if no
   * record is newer than that, because a replay with old timestamps would always look behind.
   */
  readonly isBehind: boolean;
}

export const hasLag = ({ lag }: Progress): boolean => (lag ?? 0) > 0;

export const getNextUnreadOffset = ({
  firstUnreadOffset,
  committedOffset,
  startOffset,
}: ProgressWithDeliverableLag): number =>
  firstUnreadOffset ?? (committedOffset < 0 ? (startOffset ?? 0) : committedOffset);

export const formatPartitionList = (partitions: readonly Progress[]): string =>
  formatNameList(partitions.map(toPartitionKey));

const sumBy = <T>(items: readonly T[], getValue: (item: T) => number): number =>
  items.reduce((sum, item) => sum + getValue(item), 0);

const sumKnownLag = (partitions: readonly Progress[]): number =>
  sumBy(partitions, ({ lag }) => lag ?? 0);

/**
 * Whether a record was unread during the whole observation. A lag of records that were written
 * meanwhile is normal, and does not count.
 */
export const hasLagThroughoutObservation = (partition: ObservedPartition): boolean =>
  hasLag(partition) && getNextUnreadOffset(partition) < (partition.initialProgress.endOffset ?? 0);

export const isFetchRepeated = (partition: Progress, memberActivity: MemberActivity): boolean =>
  memberActivity.positions.get(toPartitionKey(partition))?.refetchesSameRecords === true;

export const measureCommittedOffsetIncrease = ({
  committedOffset,
  initialProgress,
}: ObservedPartition): number =>
  Math.max(
    0,
    committedOffset - Math.max(initialProgress.committedOffset, initialProgress.startOffset ?? 0),
  );

/**
 * Commits within this time count as one, because some clients commit each partition of a poll in a
 * request of its own.
 */
const SAME_COMMIT_WINDOW_MS = 1000;
/**
 * A member's next commit is overdue after this multiple of the interval between its last two
 * commits.
 */
const OVERDUE_FACTOR = 2;

/** The time between the last two commits of a member. */
interface CommitInterval {
  readonly memberId: string | null;
  readonly rate: Omit<CommitRate, 'isBehind'>;
  /**
   * The partitions that the last commit has advanced. Their `timeMs` is the middle of the interval.
   */
  readonly midpoints: readonly (PartitionAtTime & {
    readonly previousOffset: number;
    readonly latestOffset: number;
  })[];
}

export async function measureCommitRates(
  progress: readonly Progress[],
  history: GroupHistory,
  kafka: Kafka,
): Promise<GroupObservation['commitRateByMember']> {
  const intervals = listCommitIntervals(progress, history, kafka.clock.now());
  const offsetsAtMidpoint = await listOffsetsAtTimes(
    intervals.flatMap(({ midpoints }) => midpoints),
    kafka,
  );

  // Keep only intervals in whose first half the member already had records to read. Otherwise it
  // was idle for most of the interval, and its rate would wrongly look slow.
  const busyIntervals = intervals.filter(({ midpoints }) =>
    midpoints.some(
      (midpoint) => offsetsAtMidpoint.get(toPartitionKey(midpoint)) !== midpoint.previousOffset,
    ),
  );
  return new Map(
    busyIntervals.map(({ memberId, rate, midpoints }) => {
      const isBehind = midpoints.some(
        (midpoint) =>
          (offsetsAtMidpoint.get(toPartitionKey(midpoint)) ?? -1) > midpoint.latestOffset,
      );
      return [memberId, { ...rate, isBehind }];
    }),
  );
}

/**
 * Returns the interval between the last two commits of each member; its join stands in for a
 * missing earlier commit. Omits members without a lag, and those whose next commit is overdue.
 */
function listCommitIntervals(
  progress: readonly Progress[],
  history: GroupHistory,
  nowMs: number,
): readonly CommitInterval[] {
  const intervals: CommitInterval[] = [];
  const membershipById = mapLatestMembershipsById(history);
  const getCommits = (partition: Progress) => history.commits.get(toPartitionKey(partition)) ?? [];

  for (const [memberId, memberPartitions] of Map.groupBy(
    progress,
    (partition) => partition.memberId,
  )) {
    const joinedMs = membershipById.get(memberId)?.startMs;
    if (joinedMs === undefined || !memberPartitions.some(hasLag)) continue;

    const commitTimesMs = memberPartitions.flatMap(getCommits).map(({ timeMs }) => timeMs);
    const lastMs = Math.max(joinedMs, ...commitTimesMs);
    const previousMs = Math.max(
      joinedMs,
      ...commitTimesMs.filter((timeMs) => timeMs < lastMs - SAME_COMMIT_WINDOW_MS),
    );
    const commitIntervalMs = lastMs - previousMs;
    if (
      commitIntervalMs < SAME_COMMIT_WINDOW_MS ||
      nowMs - lastMs > OVERDUE_FACTOR * commitIntervalMs
    ) {
      continue;
    }

    const getPreviousOffset = (partition: Progress): number => {
      const previousCommit = getCommits(partition).findLast(({ timeMs }) => timeMs <= previousMs);
      if (previousCommit !== undefined) return previousCommit.offset;
      if (history.startsAtGroupCreation) return partition.startOffset ?? 0;
      return getCommits(partition)[0]?.offset ?? 0;
    };

    // Use the history's last commit instead of `committedOffset`. The history is read after the
    // offsets, so it may have a later commit.
    const getLatestAdvance = (partition: Progress): number =>
      (getCommits(partition).at(-1)?.offset ?? 0) - getPreviousOffset(partition);
    const advancedPartitions = memberPartitions.filter(
      (partition) => getLatestAdvance(partition) > 0,
    );

    const midpoints = advancedPartitions.map((partition) => ({
      ...partition,
      timeMs: Math.round(previousMs + commitIntervalMs / 2),
      previousOffset: getPreviousOffset(partition),
      latestOffset: getPreviousOffset(partition) + getLatestAdvance(partition),
    }));
    const offsetCount = sumBy(advancedPartitions, getLatestAdvance);
    intervals.push({ memberId, rate: { commitIntervalMs, offsetCount }, midpoints });
  }

  return intervals;
}

/**
 * Returns the partitions with a backlog that their member should have read by now. A member may
 * work through its partitions one after the other. So a partition counts as stalled only if its
 * member advances in no partition, or reads newly written records of another one.
 */
export function findStalledPartitions({
  progress,
  commitRateByMember,
  memberActivity,
}: GroupObservation): readonly ObservedPartition[] {
  const hasAdvanced = (partition: ObservedPartition): boolean =>
    measureCommittedOffsetIncrease(partition) > 0;
  const hasReadNewRecords = (partition: ObservedPartition): boolean =>
    partition.committedOffset > (partition.initialProgress.endOffset ?? Infinity) &&
    hasAdvanced(partition);

  const partitionsByMember = Map.groupBy(progress, ({ memberId }) => memberId);
  return [...partitionsByMember].flatMap(([memberId, memberPartitions]) => {
    const idlePartitionsWithBacklog = memberPartitions.filter(
      (partition) => hasLagThroughoutObservation(partition) && !hasAdvanced(partition),
    );
    if (memberPartitions.some(hasReadNewRecords)) return idlePartitionsWithBacklog;
    if (memberId !== null && memberPartitions.some(hasAdvanced)) return [];

    // A member whose next commit is not overdue is only slow, unless it fetches the same records
    // again.
    return idlePartitionsWithBacklog.filter(
      (partition) =>
        !commitRateByMember.has(memberId) || isFetchRepeated(partition, memberActivity),
    );
  });
}

const MIN_OBSERVATION_MS = 500;
/** The rates are measured over different times, so a small difference between them shows nothing. */
const MIN_RATE_RATIO_OF_SLOW_GROUP = 1.2;

/**
 * Whether a member was behind even when it committed. Between two commits, the lag of every consumer
 * grows.
 */
const hasBacklogAfterCommit = ({ progress, commitRateByMember }: GroupObservation): boolean =>
  progress.some(
    (partition) =>
      hasLagThroughoutObservation(partition) &&
      (commitRateByMember.get(partition.memberId)?.isBehind ??
        measureCommittedOffsetIncrease(partition) > 0),
  );

function formatRecordRate(perSecond: number): string {
  if (perSecond < 1) return `${formatCountWithNoun(Math.round(perSecond * 60), 'record')} a minute`;
  return `${formatCountWithNoun(Math.round(perSecond), 'record')} a second`;
}

const describeLag = (progress: readonly Progress[]): Summary => ({
  text: formatCountWithNoun(sumKnownLag(progress), 'unread record'),
  withoutFigures: 'a lag',
});

export function buildLagClause(progress: readonly Progress[]): Summary {
  const clause = buildSummary(', and has ', describeLag(progress));
  return sumKnownLag(progress) === 0 ? { ...clause, withoutFigures: '' } : clause;
}

const buildRateClause = (opening: string, perSecond: number): Summary => ({
  text: `${opening} about ${formatRecordRate(perSecond)}`,
  withoutFigures: '',
});

/** Summarizes in one sentence whether the group stalls, lags or keeps up, and at which rates. */
export function describeProgress(
  observation: GroupObservation,
  stalledPartitions: readonly ObservedPartition[],
): Summary {
  const { progress, observedMs, commitRateByMember } = observation;
  const toPerSecond = (offsets: number, ms = observedMs): number =>
    (offsets * 1000) / Math.max(ms, 1);

  const partitionsByMember = Map.groupBy(progress, ({ memberId }) => memberId);
  const readRate = sumBy([...partitionsByMember], ([memberId, memberPartitions]) => {
    const commitRate = commitRateByMember.get(memberId);
    return commitRate === undefined
      ? toPerSecond(sumBy(memberPartitions, measureCommittedOffsetIncrease))
      : toPerSecond(commitRate.offsetCount, commitRate.commitIntervalMs);
  });

  const countWrittenOffsets = ({ endOffset, initialProgress }: ObservedPartition): number =>
    (endOffset ?? 0) - (initialProgress.endOffset ?? endOffset ?? 0);
  const writeRate = toPerSecond(sumBy(progress, countWrittenOffsets));

  const readingClause: Summary = {
    text: `The group reads about ${formatRecordRate(readRate)}`,
    withoutFigures: 'The group reads records',
  };

  // Report only the lag, because the observation was too short for rates. It ends early if the
  // broker already knows that it throttles a member.
  if (observedMs < MIN_OBSERVATION_MS && progress.some(hasLag)) {
    return buildSummary('The group has ', describeLag(progress));
  }
  if (stalledPartitions.length > 0 && readRate === 0) {
    return buildSummary(
      `The group made no progress in ${formatSeconds(observedMs)}`,
      buildLagClause(progress),
    );
  }
  if (stalledPartitions.length > 0) {
    return buildSummary(
      readingClause,
      `, but made no progress in ${formatPartitionList(stalledPartitions)}`,
    );
  }

  if (writeRate > readRate * MIN_RATE_RATIO_OF_SLOW_GROUP && hasBacklogAfterCommit(observation)) {
    return buildSummary(
      readingClause,
      buildLagClause(progress),
      buildRateClause('; producers add', writeRate),
      '. It is slower than its producers, so the lag grows',
    );
  }
  if (progress.some(hasLagThroughoutObservation)) {
    const producersClause = writeRate > 0 ? buildRateClause('; producers add', writeRate) : '';
    return buildSummary(readingClause, buildLagClause(progress), producersClause);
  }
  if (writeRate > 0) {
    return buildSummary(
      'The group keeps up with its producers',
      buildRateClause(', at', writeRate),
    );
  }

  return buildSummary(describeCaughtUpGroup(observation));
}

function describeCaughtUpGroup({ group, progress }: GroupObservation): string {
  const nonEmptyPartitions = progress.filter(
    ({ startOffset, endOffset }) => startOffset !== endOffset,
  );
  if (nonEmptyPartitions.length === 0) return 'The group has nothing to read';

  const overrunPartitions = nonEmptyPartitions.filter(
    ({ committedOffset, endOffset }) => committedOffset > (endOffset ?? Infinity),
  );
  if (overrunPartitions.length > 0) {
    return `The group's offset is beyond the end of ${formatPartitionList(overrunPartitions)}`;
  }

  const readAllText = `The group has read all of ${formatPartitionList(nonEmptyPartitions)}`;
  if (group.type === 'share') return `${readAllText}, or began at the end`;
  const preJoinRecordCount = sumBy(nonEmptyPartitions, (partition) => partition.preJoinRecordCount);
  if (preJoinRecordCount > 0) {
    return `${readAllText}, or began at the end and skipped ${formatCountWithNoun(preJoinRecordCount, 'earlier record')}`;
  }

  const hasMarkers = nonEmptyPartitions.some(
    ({ committedOffset, endOffset }) => committedOffset < (endOffset ?? 0),
  );
  return hasMarkers
    ? `${readAllText}: its lag consists only of transaction markers or aborted records`
    : readAllText;
}

/**
 * Returns the single entry in `causes` for a healthy group: its progress, and what a user who
 * expects something else can do.
 */
export function describeHealthyGroup(
  { text: cause }: Summary,
  { group, progress, connectionFlags }: GroupObservation,
): Cause {
  const examplePartition =
    progress.find(hasLagThroughoutObservation) ??
    progress.find(({ startOffset, endOffset }) => startOffset !== endOffset);
  if (examplePartition === undefined) {
    const evidence = `There are no records in ${formatPartitionList(progress) || 'its partitions'}`;
    return { basis: 'seen', cause, evidence, remedy: 'If you expect records, explain the topic' };
  }

  const evidence = `It is at offset ${getNextUnreadOffset(examplePartition)} of ${toPartitionKey(examplePartition)}, which ends at ${examplePartition.endOffset}`;
  if (progress.some(hasLag)) {
    const remedy =
      'If that is too slow, process records faster, or run more consumers, up to one for each partition';
    return { basis: 'seen', cause, evidence, remedy };
  }

  const setting = group.type === 'share' ? 'share.auto.offset.reset' : 'auto.offset.reset';
  const resetCommand = buildOffsetResetCommand(group, examplePartition.topic, connectionFlags);
  return {
    basis: 'seen',
    cause,
    evidence,
    remedy: `${setting}=earliest applies only while the group has no offset. To read the records again, stop the consumers and reset the offsets: ${resetCommand}`,
    action: buildOffsetResetAction(group, examplePartition.topic, progress),
  };
}
