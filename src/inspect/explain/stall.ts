/**
 * Finds out where a group has stopped. A member that hangs at one record stands still in all of its
 * partitions, so only the order of events shows which record it is.
 */
import { toPartitionKey } from '../../client/partition-offsets.ts';
import { formatNameList, formatSeconds, type Cause } from './cause.ts';
import type { DiagnosisContext } from './diagnosis-context.ts';
import { MAX_COMMIT_WAIT_MS } from './healthy-lag.ts';
import { mapLatestMembershipsById } from './history.ts';
import { CONSUMER_START_AT_LOG_END_ADVICE, hasOnlyPreJoinRecords } from './lag.ts';
import { formatRecordReference } from './poison-record.ts';
import {
  COMMIT_OBSERVATION_MS,
  formatPartitionList,
  getNextUnreadOffset,
  type GroupObservation,
  hasLag,
  isFetchRepeated,
  measureCommittedOffsetIncrease,
  type ObservedPartition,
} from './progress.ts';
import { openReadablePartitions } from './samples.ts';

export interface Stall {
  /** The partitions in which the group may have stopped. */
  readonly partitions: readonly ObservedPartition[];
  /** The one of them that stopped first, if no commit timer can explain its lead. */
  readonly first?: ObservedPartition | undefined;
  /** The partition that stopped before all others. The lead may be too short to show anything. */
  readonly lead?: { readonly partition: ObservedPartition; readonly leadMs: number } | undefined;
  /**
   * The records that the member has committed last, unless they all precede the unread ones of the
   * partition that stopped first. A consumer that commits before it processes may hang at them.
   */
  readonly lastCommittedRecords: readonly string[];
}

const hasAdvanced = (partition: ObservedPartition): boolean =>
  measureCommittedOffsetIncrease(partition) > 0;

const formatPlace = (partition: ObservedPartition, offset = getNextUnreadOffset(partition)) =>
  `offset ${offset} of ${toPartitionKey(partition)}`;

/** Returns the partitions of the members that read `partitions`. In a share group, any member may. */
function listPartitionsOfMembers(
  partitions: readonly ObservedPartition[],
  { group, progress }: GroupObservation,
): readonly ObservedPartition[] {
  const memberIds = new Set(partitions.map(({ memberId }) => memberId));
  return progress.filter(({ memberId }) => group.type === 'share' || memberIds.has(memberId));
}

/**
 * `overduePartitions` have made no progress for too long. `isUnexplained` is false for a partition
 * whose lag has a known reason.
 */
export async function locateStall(
  overduePartitions: readonly ObservedPartition[],
  isUnexplained: (partition: ObservedPartition) => boolean,
  observation: GroupObservation,
  context: DiagnosisContext,
): Promise<Stall> {
  const memberPartitions = listPartitionsOfMembers(overduePartitions, observation);
  const workingMemberIds = new Set(
    memberPartitions.filter(hasAdvanced).map(({ memberId }) => memberId),
  );
  const overdueKeys = new Set(overduePartitions.map(toPartitionKey));

  // A partition whose commit is not overdue yet may still be the one at which its member hangs.
  const waitingPartitions = memberPartitions.filter(
    (partition) =>
      overdueKeys.has(toPartitionKey(partition)) ||
      ((hasLag(partition) || partition.isPositionUnknown === true) &&
        isUnexplained(partition) &&
        !workingMemberIds.has(partition.memberId)),
  );
  const refetchedPartitions = overduePartitions.filter((partition) =>
    isFetchRepeated(partition, observation.memberActivity),
  );
  const partitions = refetchedPartitions.length > 0 ? refetchedPartitions : waitingPartitions;

  const lead = partitions.length > 1 ? await findLead(partitions, observation, context) : undefined;
  const earliest = partitions.length > 1 ? lead?.partition : partitions[0];
  if (earliest === undefined) return { partitions, lastCommittedRecords: [] };

  // A share consumer has no timer: it acknowledges its records with its next fetch.
  const minLeadMs = observation.group.type === 'share' ? COMMIT_OBSERVATION_MS : MAX_COMMIT_WAIT_MS;
  const isStillPolling = refetchedPartitions.length > 0 || workingMemberIds.has(earliest.memberId);
  return {
    partitions,
    first: (lead?.leadMs ?? Infinity) > minLeadMs ? earliest : undefined,
    lead,
    lastCommittedRecords: isStillPolling ? [] : listLastCommittedRecords(earliest, observation),
  };
}

/**
 * Returns the partition that had stopped before the unread records of all others were written, if
 * the time between is longer than the usual commit interval.
 */
async function findLead(
  partitions: readonly ObservedPartition[],
  observation: GroupObservation,
  context: DiagnosisContext,
): Promise<Stall['lead']> {
  const writeTimes = await context.readIfAvailable('the times of the first unread records', () =>
    readFirstUnreadTimes(partitions, context),
  );
  const isPlausible = ({ timeMs }: { timeMs: number }): boolean =>
    timeMs >= 0 && timeMs <= observation.nowMs;
  if (writeTimes?.length !== partitions.length || !writeTimes.every(isPlausible)) return undefined;

  const [earliest, second] = writeTimes.sort((a, b) => a.timeMs - b.timeMs);
  if (earliest === undefined || second === undefined) return undefined;

  // The consumer may have begun after the first records of this partition, and not wait for them.
  const { partition } = earliest;
  if (partition.committedOffset < 0 && partition.preJoinRecordCount > 0) return undefined;

  const lastActiveMs = findLastActiveMs(partition, observation);
  const leadMs = second.timeMs - Math.max(earliest.timeMs, lastActiveMs ?? Infinity);
  return leadMs > COMMIT_OBSERVATION_MS ? { partition, leadMs } : undefined;
}

/** Omits partitions whose first unread record is unknown or cannot be read. */
async function readFirstUnreadTimes(
  partitions: readonly ObservedPartition[],
  { kafka }: DiagnosisContext,
) {
  const writeTimes: { readonly partition: ObservedPartition; readonly timeMs: number }[] = [];
  const knownPartitions = partitions.filter(({ isPositionUnknown }) => isPositionUnknown !== true);

  for (const [topic, topicPartitions] of Map.groupBy(knownPartitions, ({ topic }) => topic)) {
    const partitionByIndex = new Map(topicPartitions.map((entry) => [entry.partition, entry]));
    for (const readable of await openReadablePartitions(
      topic,
      [...partitionByIndex.keys()],
      kafka,
    )) {
      const partition = partitionByIndex.get(readable.index);
      if (partition === undefined) continue;

      for await (const { maxTimestamp } of readable.readBatches(getNextUnreadOffset(partition))) {
        writeTimes.push({ partition, timeMs: maxTimestamp });
        break;
      }
    }
  }
  return writeTimes;
}

/**
 * Returns when the partition's member last made progress or got partitions. Until then, an unread
 * record may only have waited for its turn. Undefined if the coordinator's log does not show it.
 */
function findLastActiveMs(
  partition: ObservedPartition,
  observation: GroupObservation,
): number | undefined {
  const { commits, lastRebalanceMs } = observation.history;
  const lastActiveMs = listPartitionsOfMembers([partition], observation)
    .flatMap<{ readonly timeMs: number }>(
      (entry) => entry.finishedRanges ?? commits.get(toPartitionKey(entry)) ?? [],
    )
    .reduce((latestMs, { timeMs }) => Math.max(latestMs, timeMs), lastRebalanceMs);
  return lastActiveMs === 0 ? undefined : lastActiveMs;
}

function listLastCommittedRecords(
  earliest: ObservedPartition,
  observation: GroupObservation,
): readonly string[] {
  const { history } = observation;
  const lastCommits = listPartitionsOfMembers([earliest], observation).flatMap((partition) => {
    const commit = history.commits.get(toPartitionKey(partition))?.at(-1);
    const hasRecordBefore = commit !== undefined && commit.offset > (partition.startOffset ?? 0);
    return hasRecordBefore ? { partition, ...commit } : [];
  });

  const joinedMs = mapLatestMembershipsById(history).get(earliest.memberId)?.startMs ?? 0;
  const lastMs = lastCommits.reduce((latestMs, { timeMs }) => Math.max(latestMs, timeMs), joinedMs);
  return lastCommits
    .filter(({ partition, timeMs }) => timeMs === lastMs && partition !== earliest)
    .map(({ partition, offset }) => formatPlace(partition, offset - 1));
}

/** Returns the partition at whose first unread record the group has stopped, if that is known. */
export const getStallPlace = ({ first, lastCommittedRecords }: Stall) =>
  lastCommittedRecords.length === 0 && first?.isPositionUnknown !== true ? first : undefined;

/**
 * Describes a stall. If the fetches are known, says whether the consumer fetches the same records
 * again, waits for more bytes, or does not fetch.
 */
export function explainStall(stall: Stall, observation: GroupObservation): Cause {
  const { partitions } = stall;
  const { memberActivity, progress } = observation;
  const place = getStallPlace(stall);

  const checkLogRemedy = buildCheckLogRemedy(stall, observation);
  const baseCause = {
    basis: 'seen',
    evidence: describeStallEvidence(stall, observation),
    remedy: `${checkLogRemedy}. If there is none, check that the consumer polls and commits. If it is only slow, explain the group again later`,
  } as const;

  if (partitions.every((partition) => isFetchRepeated(partition, memberActivity))) {
    return {
      ...baseCause,
      cause: `A consumer reads the same records of ${formatPartitionList(partitions)} again and again`,
      remedy: checkLogRemedy,
    };
  }

  const unfetchedPartitions = partitions.filter((partition) =>
    memberActivity.unfetchedPartitions.has(toPartitionKey(partition)),
  );
  const starvedPartitions = unfetchedPartitions.filter((partition) =>
    memberActivity.partitionsAwaitingMoreBytes?.has(toPartitionKey(partition)),
  );
  if (starvedPartitions.length > 0) {
    return {
      basis: 'seen',
      cause: `The consumer waits for more bytes of ${formatPartitionList(starvedPartitions)} than have arrived`,
      evidence: baseCause.evidence,
      remedy: 'Lower fetch.min.bytes or fetch.max.wait.ms of the consumer',
    };
  }
  if (unfetchedPartitions.length > 0) {
    const hangText =
      place === undefined ? 'hangs at a record' : `does not get past ${formatPlace(place)}`;
    return {
      ...baseCause,
      cause: `The consumer does not fetch ${formatPartitionList(unfetchedPartitions)}: it has paused, is busy with one poll, or ${hangText}`,
    };
  }

  if (progress.every(({ committedOffset }) => committedOffset < 0)) {
    const startedAtEndGuess = `The consumer is still busy with its first poll, or began at the end, after these records. In that case: ${CONSUMER_START_AT_LOG_END_ADVICE.remedy}`;
    return {
      ...baseCause,
      cause: `The group has a member for ${formatPartitionList(partitions)}, but has committed no offset`,
      ...(partitions.every(hasOnlyPreJoinRecords) && { possibilities: [startedAtEndGuess] }),
    };
  }

  return {
    ...baseCause,
    cause:
      place === undefined
        ? `The group stands still in ${formatPartitionList(partitions)}`
        : `The group does not get past ${formatPlace(place)}`,
  };
}

function buildCheckLogRemedy(
  { first, lastCommittedRecords }: Stall,
  { connectionFlags }: GroupObservation,
): string {
  const opening = "Look in the consumer's log for an error";
  if (first === undefined || first.isPositionUnknown === true) return opening;

  const reference = formatRecordReference(first, getNextUnreadOffset(first), connectionFlags);
  const commitFirstText =
    lastCommittedRecords.length === 0
      ? ''
      : `, or with ${formatNameList(lastCommittedRecords)} if it commits before it processes, as librdkafka's auto commit does`;
  return `${opening} with ${reference} or one near it${commitFirstText}`;
}

function describeStallEvidence(
  { partitions, first, lead }: Stall,
  observation: GroupObservation,
): string {
  const formatPlaces = (stalledPartitions: readonly ObservedPartition[]): string =>
    formatNameList(
      stalledPartitions.map((partition) =>
        partition.isPositionUnknown === true
          ? `an unknown offset of ${toPartitionKey(partition)}`
          : formatPlace(partition),
      ),
    );

  if (first === undefined) {
    const leadText =
      lead === undefined
        ? ''
        : `: the records of ${toPartitionKey(lead.partition)} have waited only ${formatSeconds(lead.leadMs)} longer`;
    return `It stands still at ${formatPlaces(partitions)}. I cannot tell which of them stopped first${leadText}`;
  }

  const position = observation.memberActivity.positions.get(toPartitionKey(first));
  const fetchText =
    position === undefined
      ? ''
      : `; ${position.clientId} has fetched up to offset ${position.fetchOffset}`;
  const othersText =
    lead === undefined
      ? ''
      : `. The group also stands still at ${formatPlaces(partitions.filter((other) => other !== first))}, which got their records at least ${formatSeconds(lead.leadMs)} later`;
  return `${describePosition(first, observation)}, and ${toPartitionKey(first)} ends at ${first.endOffset}${fetchText}${othersText}`;
}

function describePosition(partition: ObservedPartition, { group }: GroupObservation): string {
  const { committedOffset, isPositionUnknown, lag } = partition;
  if (isPositionUnknown === true) return `Its lag remained ${lag}`;
  if (group.type === 'share') return `Its first unfinished record remained ${committedOffset}`;

  return committedOffset < 0
    ? 'It has no committed offset in this partition'
    : `Its committed offset remained ${committedOffset}`;
}
