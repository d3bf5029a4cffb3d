/**
 * Observes a group for a few seconds, says how it progresses, and looks for the reason if it does
 * not.
 */
import type { GroupDescription } from '../../admin/group-kinds.ts';
import { findGroup, fetchGroupProgress } from '../../admin/groups.ts';
import {
  type BlockedPartition,
  findPartitionsWithOpenTransaction,
  mapStableOffsets,
} from '../../admin/transactions.ts';
import { sleep } from '../../basics/sleep.ts';
import { toPartitionKey } from '../../client/partition-offsets.ts';
import { excludeMarkersAndAbortedFromLag } from '../messages/unread.ts';
import {
  describeCommitWithoutMember,
  isManuallyAssigned,
  explainNoMembers,
  explainUnknownGroup,
} from './absence.ts';
import { buildSummary, type Cause, formatSeconds, type Summary } from './cause.ts';
import { fetchCoordinatorStatus, guessQuotaCauses } from './cluster.ts';
import { explainDeliveryLimitDrops } from './delivery-limit.ts';
import {
  AWAITED_COMMIT_REMEDY,
  buildChangelogClause,
  describeAwaitedCommit,
  findChangelogTopics,
  findPartitionsAwaitingCommit,
  hasCommittedAndPurgedSince,
} from './healthy-lag.ts';
import {
  type GroupHistory,
  readGroupHistory,
  NO_HISTORY,
  getRecentWindowStartMs,
} from './history.ts';
import type { DiagnosisFindings, DiagnosisContext, MemberActivity } from './diagnosis-context.ts';
import {
  explainConsumerStartAtLogEnd,
  explainDeletedOffsets,
  explainOffsetRewinds,
  isOffsetOutOfRange,
  explainOutOfRangeOffsets,
  countRecordsWrittenBeforeJoin,
  guessOffByOneCommit,
  hasWaitedAtLogEndSinceJoin,
} from './lag.ts';
import {
  explainMemberChurn,
  listMembersDepartedSince,
  selectPartitionsWithoutConsumer,
  guessMemberTimeouts,
  explainRebalance,
  explainIdleMembers,
  explainUnconsumedPartitions,
} from './membership.ts';
import { guessPoisonRecord } from './poison-record.ts';
import {
  COMMIT_OBSERVATION_MS,
  measureCommittedOffsetIncrease,
  hasLagThroughoutObservation,
  buildLagClause,
  describeHealthyGroup,
  hasLag,
  isFetchRepeated,
  getNextUnreadOffset,
  type GroupObservation,
  measureCommitRates,
  describeProgress,
  findStalledPartitions,
  type ObservedPartition,
} from './progress.ts';
import { guessMissingReadAcls } from './rights.ts';
import { MAX_SAMPLED_PARTITIONS, readRecordsAroundOffset } from './samples.ts';
import { explainUndecodableRecords } from './schemas.ts';
import { type ShareProgress, skipFinishedRecords } from './share-deliveries.ts';
import { explainStall, getStallPlace, locateStall } from './stall.ts';
import { explainMissingTopics, findSubscribedTopics } from './subscriptions.ts';
import { diagnoseConsumedTopics } from './topic.ts';
import { explainOpenTransactions } from './transaction.ts';

const NO_MEMBER_ACTIVITY: MemberActivity = {
  causes: [],
  positions: new Map(),
  unfetchedPartitions: new Set(),
};

interface ObservationWithTransactions extends GroupObservation {
  /** The partitions that one transaction has held back during the whole observation. */
  readonly blockedPartitions: readonly BlockedPartition[];
  /** The changelog topics of Kafka Streams, which `progress` omits. */
  readonly changelogTopics: readonly string[];
}

const isStableOrEmpty = ({ state }: GroupDescription): boolean =>
  state === 'Stable' || state === 'Empty';

export async function diagnoseGroup(
  groupId: string,
  context: DiagnosisContext,
): Promise<DiagnosisFindings> {
  const { exists, partition, causes } = await fetchCoordinatorStatus('group', groupId, context);
  if (causes.length > 0) return { causes };

  const group = exists ? await findGroup(groupId, context.kafka) : undefined;
  context.completedChecks.add('the state, members and offsets of the group');
  if (group === undefined) {
    const history = await readGroupHistory(groupId, partition, context);
    return diagnoseMissingGroup(groupId, history ?? NO_HISTORY, context);
  }

  const minDurationMs = context.brokerDiagnostics === undefined ? COMMIT_OBSERVATION_MS : 0;
  let observation = await observeGroup(group, partition, minDurationMs, context);
  if (isInconclusive(observation)) {
    observation = await observeGroup(observation.group, partition, COMMIT_OBSERVATION_MS, context);
  }

  let findings = await diagnoseObservedGroup(observation, context);
  if (await hasCommittedAndPurgedSince(observation, context.kafka)) {
    observation = await observeGroup(observation.group, partition, COMMIT_OBSERVATION_MS, context);
    findings = await diagnoseObservedGroup(observation, context);
  }
  return findings;
}

async function diagnoseObservedGroup(
  observation: ObservationWithTransactions,
  context: DiagnosisContext,
): Promise<DiagnosisFindings> {
  if (observation.observedMs >= COMMIT_OBSERVATION_MS) {
    context.completedChecks.add(`how they changed in ${formatSeconds(observation.observedMs)}`);
  }

  const diagnose = observation.group.members.length > 0 ? diagnoseActiveGroup : diagnoseEmptyGroup;
  const findings = await diagnose(observation, context);
  const droppedRecordCauses = await explainDeliveryLimitDrops(
    observation.group,
    observation.progress,
    context,
  );
  return addDroppedRecordCauses(findings, droppedRecordCauses);
}

/**
 * Adds the records that a share group has dropped to the findings, or says that they cannot be
 * seen. The group's offsets also advance past dropped records, so progress alone does not show that
 * it is healthy.
 */
function addDroppedRecordCauses(
  findings: DiagnosisFindings,
  droppedRecordCauses: readonly Cause[] | undefined,
): DiagnosisFindings {
  const { causes, findingIfHealthy } = findings;
  if (droppedRecordCauses === undefined && findingIfHealthy !== undefined) {
    const summary = buildSummary(
      findings.summary ?? findingIfHealthy.cause,
      '; I cannot see whether records are dropped at the delivery limit',
    );
    return { ...findings, summary, findingIfHealthy: { ...findingIfHealthy, cause: summary.text } };
  }

  if (droppedRecordCauses === undefined || droppedRecordCauses.length === 0) return findings;
  return {
    ...findings,
    ...(findingIfHealthy && {
      summary: buildSummary('The group does not process all of its records'),
    }),
    causes: [...droppedRecordCauses, ...causes],
  };
}

async function fetchPositions(
  group: GroupDescription,
  context: DiagnosisContext,
): Promise<readonly ShareProgress[]> {
  const progress = await fetchGroupProgress(group, context.kafka);
  return group.type === 'share' ? skipFinishedRecords(group.groupId, progress, context) : progress;
}

async function observeGroup(
  initialGroup: GroupDescription,
  coordinatorPartition: number | undefined,
  minDurationMs: number,
  context: DiagnosisContext,
): Promise<ObservationWithTransactions> {
  const { kafka, brokerDiagnostics } = context;
  const startTimeMs = kafka.clock.now();
  const initialProgress = await fetchPositions(initialGroup, context);
  const initialProgressByPartition = new Map(
    initialProgress.map((entry) => [toPartitionKey(entry), entry]),
  );
  const initiallyBlockedPartitions = await findPartitionsWithOpenTransaction(
    [...initialProgressByPartition.values()],
    kafka,
  );

  const startMs = kafka.clock.monotonic();
  if (brokerDiagnostics === undefined) await sleep(kafka.clock, minDurationMs);
  const observedActivity =
    initialGroup.members.length > 0
      ? await brokerDiagnostics?.observeMembers(initialGroup, minDurationMs)
      : undefined;
  const memberActivity = observedActivity ?? NO_MEMBER_ACTIVITY;
  const observedMs = Math.max(minDurationMs, kafka.clock.monotonic() - startMs);

  const group = (await findGroup(initialGroup.groupId, kafka)) ?? initialGroup;
  const currentProgress = await excludeMarkersAndAbortedFromLag(
    group,
    await fetchPositions(group, context),
    kafka,
  );

  // Count a partition as blocked only if its last stable offset has not moved. If it has, a later
  // transaction is open, which is ordinary traffic.
  const stillBlockedPartitions = await findPartitionsWithOpenTransaction(
    initiallyBlockedPartitions,
    kafka,
  );
  const initialStableOffsets = mapStableOffsets(initiallyBlockedPartitions);
  const blockedPartitions = stillBlockedPartitions.filter(
    (entry) => initialStableOffsets.get(toPartitionKey(entry)) === entry.stableOffset,
  );

  const history =
    (await readGroupHistory(group.groupId, coordinatorPartition, context)) ?? NO_HISTORY;
  const preJoinRecordsByPartition = await countRecordsWrittenBeforeJoin(
    memberActivity.lastOffsetLookup === 'earliest' ? [] : currentProgress,
    history,
    kafka,
  );

  const progress = currentProgress
    .map((entry) => ({
      ...entry,
      initialProgress: initialProgressByPartition.get(toPartitionKey(entry)) ?? entry,
      preJoinRecordCount: preJoinRecordsByPartition.get(toPartitionKey(entry)) ?? 0,
    }))
    .map((entry) =>
      hasWaitedAtLogEndSinceJoin(entry, { memberActivity }) ? { ...entry, lag: 0 } : entry,
    );
  const changelogTopics = await findChangelogTopics({ progress, memberActivity }, context);
  const inputProgress = progress.filter(({ topic }) => !changelogTopics.includes(topic));
  const commitRateByMember = await measureCommitRates(inputProgress, history, kafka);

  return {
    group,
    progress: inputProgress,
    changelogTopics,
    observedMs,
    hadMembers:
      initialGroup.members.length > 0 || listMembersDepartedSince(history, startTimeMs).length > 0,
    history,
    commitRateByMember,
    connectionFlags: context.connectionFlags,
    nowMs: kafka.clock.now(),
    memberActivity,
    blockedPartitions,
  };
}

/**
 * Whether the group needs a second observation, because it rebalances or has a lag that nothing
 * explains yet. Even a commit in the first one does not prove progress: it may be the last commit
 * before a record at which the consumer fails.
 */
function isInconclusive({ group, memberActivity, progress }: ObservationWithTransactions): boolean {
  if (group.members.length === 0 || memberActivity.causes.length > 0) return false;
  if (!isStableOrEmpty(group)) return true;

  return progress.some((entry) => {
    if (!hasLagThroughoutObservation(entry)) return false;
    return measureCommittedOffsetIncrease(entry) > 0 || !isFetchRepeated(entry, memberActivity);
  });
}

/**
 * Finds the problems that a group can have whether or not it makes progress: members that time out
 * or keep rejoining, and offsets that are out of range, move back or were deleted.
 */
function findGeneralProblems(
  observation: ObservationWithTransactions,
  isStalled: boolean,
  context: DiagnosisContext,
) {
  const { group, progress, history } = observation;
  const fromMs = getRecentWindowStartMs(context);
  const departures = listMembersDepartedSince(history, fromMs);

  const evictions = context.brokerDiagnostics?.explainEvictions(group.groupId) ?? [];
  const minOccurrences = isStalled ? 1 : 2;
  const timeoutGuesses =
    evictions.length > 0 ? [] : guessMemberTimeouts(departures, history, minOccurrences);
  const [churnCause] =
    evictions.length > 0
      ? []
      : explainMemberChurn(departures, observation, isStalled || timeoutGuesses.length > 0);

  const offsetCauses = [
    ...explainOutOfRangeOffsets(observation),
    ...explainOffsetRewinds(observation, fromMs),
    ...explainDeletedOffsets(history, fromMs, progress),
  ];
  return { causes: [...evictions, ...offsetCauses], timeoutGuesses, churnCause };
}

/**
 * Reads the records at which the group stands still. Reports undecodable ones as certain causes,
 * and unusual ones as guesses.
 */
async function explainStalledRecords(
  { groupId }: GroupDescription,
  stalledPartitions: readonly ObservedPartition[],
  context: DiagnosisContext,
): Promise<readonly Cause[]> {
  const sampledPartitions = stalledPartitions
    .filter(({ isPositionUnknown }) => isPositionUnknown !== true)
    .slice(0, MAX_SAMPLED_PARTITIONS);
  if (sampledPartitions.length === 0) return [];

  const causes = await context.readIfAvailable('the records at the committed offsets', async () => {
    const recordWindows = [];
    for (const entry of sampledPartitions) {
      const nextOffset = getNextUnreadOffset(entry);
      const window = await readRecordsAroundOffset(entry, nextOffset, context.kafka);

      // A share group may have finished records after its first unfinished one.
      const laterRanges =
        entry.finishedRanges?.filter(({ firstOffset }) => firstOffset > nextOffset) ?? [];
      const isFinished = (offset: number): boolean =>
        laterRanges.some(
          ({ firstOffset, lastOffset }) => firstOffset <= offset && offset <= lastOffset,
        );
      const entries = window.entries.filter(({ record }) => !isFinished(record.offset));
      recordWindows.push({ ...window, entries });
    }
    return [
      ...(await explainUndecodableRecords(groupId, recordWindows, context.kafka)),
      ...recordWindows.flatMap((window) => guessPoisonRecord(window, context.connectionFlags)),
    ];
  });
  return causes ?? [];
}

async function diagnoseActiveGroup(
  observation: ObservationWithTransactions,
  context: DiagnosisContext,
): Promise<DiagnosisFindings> {
  const { group, progress, memberActivity } = observation;
  const isProgressing = progress.some((entry) => measureCommittedOffsetIncrease(entry) > 0);

  const subscribedTopics = await findSubscribedTopics(group, [], context.kafka);
  const assignedTopics = progress.flatMap((entry) => (entry.memberId === null ? [] : entry.topic));
  const topics = [...new Set([...subscribedTopics, ...assignedTopics])];
  const missingTopicCauses = await explainMissingTopics(group.groupId, topics, context);
  const isIdle = !isProgressing && !progress.some(hasLag);
  const topicCauses = [
    ...missingTopicCauses,
    ...(await diagnoseConsumedTopics(topics, isIdle, context)),
  ];

  if (!isStableOrEmpty(group) && !isProgressing) {
    const { causes, timeoutGuesses, churnCause } = findGeneralProblems(
      observation,
      progress.some(hasLagThroughoutObservation),
      context,
    );
    const summary = buildSummary('The group makes no progress');
    if (group.state === 'NotReady' && missingTopicCauses.length > 0) {
      return { summary, causes: topicCauses };
    }

    const symptom = churnCause ?? explainRebalance(observation);
    const partitionsToSample =
      churnCause === undefined ? [] : progress.filter(hasLagThroughoutObservation);
    const recordGuesses = await explainStalledRecords(group, partitionsToSample, context);
    const guesses = [...timeoutGuesses, ...recordGuesses];
    return {
      summary,
      causes: [...memberActivity.causes, ...topicCauses, ...causes],
      symptom,
      guesses,
    };
  }

  // Look for stalled partitions only outside a rebalance, during which partitions have no member
  // for a moment.
  const stalledPartitions = isStableOrEmpty(group) ? findStalledPartitions(observation) : [];
  const stalledKeys = new Set(stalledPartitions.map(toPartitionKey));
  const blockedPartitions = observation.blockedPartitions.filter((entry) =>
    stalledKeys.has(toPartitionKey(entry)),
  );
  const stableOffsets = mapStableOffsets(blockedPartitions);
  const isBlockedByTransaction = (entry: ObservedPartition): boolean =>
    getNextUnreadOffset(entry) >= (stableOffsets.get(toPartitionKey(entry)) ?? Infinity);

  const partitionsWithoutConsumer = selectPartitionsWithoutConsumer(stalledPartitions, group);
  const keysWithoutConsumer = new Set(partitionsWithoutConsumer.map(toPartitionKey));
  const isUnexplained = (entry: ObservedPartition): boolean =>
    !isOffsetOutOfRange(entry) &&
    !isBlockedByTransaction(entry) &&
    !keysWithoutConsumer.has(toPartitionKey(entry));
  const suspectPartitions =
    memberActivity.causes.length > 0 ? [] : stalledPartitions.filter(isUnexplained);
  const partitionsAwaitingCommit = await findPartitionsAwaitingCommit(
    suspectPartitions,
    observation,
    context,
  );
  const unexplainedPartitions = suspectPartitions.filter(
    (entry) => !partitionsAwaitingCommit.has(entry),
  );

  const {
    causes: generalCauses,
    timeoutGuesses,
    churnCause,
  } = findGeneralProblems(observation, unexplainedPartitions.length > 0, context);
  const isFullyAssigned = partitionsWithoutConsumer.length === 0 && isStableOrEmpty(group);
  const causes = [
    ...memberActivity.causes,
    ...topicCauses,
    ...generalCauses,
    ...(await explainOpenTransactions(blockedPartitions, context.kafka)),
    ...explainUnconsumedPartitions(partitionsWithoutConsumer, group),
    ...(isFullyAssigned ? explainIdleMembers(observation) : []),
    ...explainConsumerStartAtLogEnd(observation),
  ];

  const summary = buildSummary(
    summarizeActiveGroup(observation, stalledPartitions, partitionsAwaitingCommit),
    buildChangelogClause(observation.changelogTopics),
  );
  if (unexplainedPartitions.length === 0) {
    return {
      summary,
      causes,
      symptom: churnCause,
      guesses: timeoutGuesses,
      findingIfHealthy: {
        ...describeHealthyGroup(summary, observation),
        ...(partitionsAwaitingCommit.size > 0 && { remedy: AWAITED_COMMIT_REMEDY }),
      },
    };
  }

  const stall = await locateStall(unexplainedPartitions, isUnexplained, observation, context);
  const suspectedPartitions = stall.first === undefined ? stall.partitions : [stall.first];
  const isRefetching = stall.partitions.some((entry) => isFetchRepeated(entry, memberActivity));
  const hasFetchProblem = memberActivity.unfetchedPartitions.size > 0 || isRefetching;
  const guesses = [
    ...timeoutGuesses,
    ...(await explainStalledRecords(group, suspectedPartitions, context)),
    ...(await guessMissingReadAcls(group.groupId, topics, { hasNoMembers: false }, context)),
    ...(hasFetchProblem ? [] : guessOffByOneCommit(observation, getStallPlace(stall))),
    ...(await guessQuotaCauses(group, context)),
  ];

  const symptom =
    isRefetching || churnCause === undefined ? explainStall(stall, observation) : churnCause;
  return { summary, causes, symptom, guesses };
}

function summarizeActiveGroup(
  observation: GroupObservation,
  stalledPartitions: readonly ObservedPartition[],
  partitionsAwaitingCommit: ReadonlySet<ObservedPartition>,
): Summary {
  if (explainConsumerStartAtLogEnd(observation).length > 0) {
    return buildSummary('The group has read nothing');
  }

  const overduePartitions = stalledPartitions.filter(
    (entry) => !partitionsAwaitingCommit.has(entry),
  );
  return overduePartitions.length === 0 && stalledPartitions.length > 0
    ? describeAwaitedCommit(stalledPartitions, observation)
    : describeProgress(observation, overduePartitions);
}

async function explainMissingTopicsOfFormerMembers(
  groupId: string,
  history: GroupHistory,
  context: DiagnosisContext,
): Promise<readonly Cause[]> {
  const formerMembers = listMembersDepartedSince(history, getRecentWindowStartMs(context));
  const topics = await findSubscribedTopics(undefined, formerMembers, context.kafka);
  return explainMissingTopics(groupId, topics, context);
}

/**
 * Also looks at the history of a group that does not exist, because the coordinator deletes a group
 * without members and offsets within minutes.
 */
async function diagnoseMissingGroup(
  groupId: string,
  history: GroupHistory,
  context: DiagnosisContext,
): Promise<DiagnosisFindings> {
  return {
    causes: explainDeletedOffsets(history, getRecentWindowStartMs(context)),
    symptom: await explainUnknownGroup(groupId, context),
    guesses: [
      ...(await explainMissingTopicsOfFormerMembers(groupId, history, context)),
      ...(await guessMissingReadAcls(groupId, [], { hasNoMembers: true }, context)),
    ],
    // No consumer is present, so the failure of an unidentified client may be the reason.
    isClientMissing: true,
  };
}

async function diagnoseEmptyGroup(
  observation: ObservationWithTransactions,
  context: DiagnosisContext,
): Promise<DiagnosisFindings> {
  const { group, progress } = observation;
  const usesManualAssignment = isManuallyAssigned(observation, getRecentWindowStartMs(context));
  const stalledPartitions = usesManualAssignment
    ? []
    : progress.filter((entry) => hasLag(entry) && !isOffsetOutOfRange(entry));

  const isStalled = stalledPartitions.length > 0 || progress.length === 0;
  const { causes, timeoutGuesses, churnCause } = findGeneralProblems(
    observation,
    isStalled,
    context,
  );
  if (usesManualAssignment) {
    const summary = buildSummary(
      'The group commits offsets without members, as a consumer with assign() does',
      buildLagClause(progress),
    );
    return { summary, causes, findingIfHealthy: describeHealthyGroup(summary, observation) };
  }

  const hasConsumed = progress.some((entry) => entry.committedOffset > (entry.startOffset ?? 0));
  if (hasConsumed && !progress.some(hasLag) && group.type !== 'share') {
    const summary = buildSummary(describeProgress(observation, []), ', and has no members');
    return {
      summary,
      causes,
      symptom: churnCause,
      guesses: timeoutGuesses,
      findingIfHealthy: describeHealthyGroup(summary, observation),
    };
  }

  const committedPartitions = stalledPartitions.filter(
    ({ committedOffset }) => committedOffset >= 0,
  );
  const recordCauses = await explainStalledRecords(group, committedPartitions, context);
  const recentCommit = describeCommitWithoutMember(observation, getRecentWindowStartMs(context));
  if (hasConsumed && recentCommit !== undefined) {
    const certainRecordCauses = recordCauses.filter(({ basis }) => basis !== 'guess');
    return { causes: [...causes, ...certainRecordCauses], findingIfHealthy: recentCommit };
  }

  const topics = [...new Set(progress.map(({ topic }) => topic))];
  const lagClause = stalledPartitions.length > 0 ? buildLagClause(progress) : '';
  const summary = buildSummary('The group makes no progress', lagClause);

  const missingTopicCauses = await explainMissingTopicsOfFormerMembers(
    group.groupId,
    observation.history,
    context,
  );
  // If the former members' topics are missing, they could never read, so omit how they left.
  if (missingTopicCauses.length > 0 && progress.length === 0) {
    return { summary, causes: missingTopicCauses };
  }

  return {
    summary,
    causes: [...missingTopicCauses, ...causes],
    symptom: churnCause ?? explainNoMembers(observation, context),
    guesses: [
      ...timeoutGuesses,
      ...recordCauses,
      ...(await guessMissingReadAcls(group.groupId, topics, { hasNoMembers: true }, context)),
    ],
    isClientMissing: true,
  };
}
