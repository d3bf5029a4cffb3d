/**
 * Finds harm to clients, such as lost writes or skipped records, in the observations of one broker,
 * or of all brokers of one cluster. A harm that the observations do not prove is marked as not
 * certain.
 */
import type { DelayName } from '../worst-case/delays.ts';
import { formatDelayExclusion } from '../worst-case/selection.ts';
import { type Harm, type HarmFindings, mergeHarmFindings } from './harm.ts';
import { findSkippedRecords, findUnstartedConsumers } from './judge-consumers.ts';
import { findAbandonedRequests, findLostWrites } from './judge-failures.ts';
import { findReadsFromSeveralLeaders } from './judge-leaders.ts';
import { findFrequentRebalances, findLateStarts } from './judge-slow-members.ts';
import type { HarmObservations, ObservedPeriod } from './observations.ts';
import { applyReleaseObstacles } from './release-obstacles.ts';

const HARM_FINDERS = [
  findLostWrites,
  findSkippedRecords,
  findAbandonedRequests,
  findUnstartedConsumers,
  findFrequentRebalances,
  findLateStarts,
];

export function coversAllBrokers(observations: readonly HarmObservations[]): boolean {
  const nodeIds = new Set(observations.map(({ nodeId }) => nodeId));
  return observations.every(({ brokerIds }) => brokerIds.every((id) => nodeIds.has(id)));
}

/**
 * Returns the harms that `observations` show, the most important first. `isRelevant` filters them
 * before equal ones are counted together.
 */
export function judgeHarms(
  observations: readonly HarmObservations[],
  isRelevant: (harm: Harm) => boolean = () => true,
): HarmFindings {
  const allPeriods = observations.flatMap(({ periods }) => periods);
  const completeFromAtMs = Math.max(
    ...observations.map((observation) => observation.completeFromAtMs),
  );
  const observedFromAtMs = findCommonStartAtMs(observations);
  const isWorstCase = observations.some(({ worstCase }) => worstCase !== undefined);

  const judgePeriod = (period: ObservedPeriod): readonly Harm[] => {
    // Judges no period for which a broker has dropped its observations, because the clients may
    // have gone on at that broker. Only the harms that the period recorded itself remain.
    if (period.startAtMs < completeFromAtMs) return period.harms;

    const concurrentPeriods = allPeriods.filter(
      ({ startAtMs, endAtMs }) => startAtMs < period.endAtMs && endAtMs > period.startAtMs,
    );
    const findHarms = (isSelected: (monotonicMs: number) => boolean): readonly Harm[] =>
      HARM_FINDERS.flatMap((find) =>
        find(selectObservations(period, isSelected), concurrentPeriods),
      );

    const harms = removeRepetitions([
      ...findHarms((monotonicMs) => monotonicMs >= observedFromAtMs),
      ...findHarms((monotonicMs) => monotonicMs < observedFromAtMs).map(markUncertain),
      ...period.harms,
      ...(isWorstCase ? findReadsFromSeveralLeaders(period, concurrentPeriods) : []),
    ]);
    return applyReleaseObstacles(harms, period, concurrentPeriods).map(
      createHarmRater(period, concurrentPeriods),
    );
  };

  return mergeHarmFindings(
    observations.map(({ periods, earlierFindings, sinceMs, worstCase }) => ({
      gaps: [earlierFindings, ...periods].flatMap(({ gaps }) => gaps),
      harms: [...earlierFindings.harms, ...periods.flatMap(judgePeriod)]
        .filter((harm) => harm.lastTimeMs >= sinceMs && isRelevant(harm))
        .map((harm) => withExclusion(harm, worstCase)),
    })),
  );
}

/**
 * Returns a function that adds `hasOnlyEmptyTopics` and `isInFailedTest` to a harm. Both help to
 * tell the harms of failed tests from those of passing ones.
 */
function createHarmRater(
  { emptyTopics, failedTests = [] }: ObservedPeriod,
  concurrentPeriods: readonly ObservedPeriod[],
): (harm: Harm) => Harm {
  const writtenTopics = new Set(concurrentPeriods.flatMap((period) => period.writtenTopics));
  const unusedTopics = new Set(emptyTopics.filter((topic) => !writtenTopics.has(topic)));

  return (harm) => {
    const { kind, api, topics, timeMs } = harm;
    const isConsumerHarm =
      kind === 'never-started' || (kind === 'gave-up' && api === 'ListOffsets');
    const hasOnlyEmptyTopics =
      isConsumerHarm && topics.length > 0 && topics.every((topic) => unusedTopics.has(topic));
    const isInFailedTest = failedTests.some(
      ({ startTimeMs, endTimeMs }) => startTimeMs <= timeMs && timeMs <= endTimeMs,
    );
    return {
      ...harm,
      ...(hasOnlyEmptyTopics && { hasOnlyEmptyTopics }),
      ...(isInFailedTest && { isInFailedTest }),
    };
  };
}

/**
 * Returns the time from which all brokers were observed. Before it, a client may have gone on at a
 * broker that has no record of that.
 */
function findCommonStartAtMs(observations: readonly HarmObservations[]): number {
  if (!coversAllBrokers(observations)) return Infinity;

  const startsAtMs = Array.from(
    Map.groupBy(observations, ({ nodeId }) => nodeId).values(),
    (nodeObservations) => Math.min(...nodeObservations.map(({ startedAtMs }) => startedAtMs)),
  );
  return Math.max(...startsAtMs);
}

const selectObservations = (
  period: ObservedPeriod,
  isSelected: (monotonicMs: number) => boolean,
): ObservedPeriod => ({
  ...period,
  members: period.members.filter(({ beganAtMs }) => isSelected(beganAtMs)),
  firstFetches: period.firstFetches.filter(({ monotonicMs }) => isSelected(monotonicMs)),
  repeatedFetches: period.repeatedFetches.filter(({ monotonicMs }) => isSelected(monotonicMs)),
  unstoredWrites: period.unstoredWrites.filter(({ monotonicMs }) => isSelected(monotonicMs)),
  lastErrors: period.lastErrors.filter(({ monotonicMs }) => isSelected(monotonicMs)),
});

const markUncertain = (harm: Harm): Harm => ({
  ...harm,
  isCertain: false,
  evidence: `${harm.evidence}. Another broker may have seen more`,
});

/**
 * Removes harms that repeat a more specific one. For example, a refusal, or a consumer that never
 * started, says more than that the same client gave up.
 */
function removeRepetitions(harms: readonly Harm[]): readonly Harm[] {
  const refusalErrors = new Set(
    harms.flatMap(({ kind, error }) => (kind === 'refusal' ? error : [])),
  );
  const unstartedGroups = new Set(
    harms.flatMap(({ kind, groups }) => (kind === 'never-started' ? groups : [])),
  );
  const isRepetition = ({ error, delays, groups, isCertain }: Harm): boolean =>
    (delays.length === 0 && refusalErrors.has(error)) ||
    (!isCertain && groups.some((group) => unstartedGroups.has(group)));

  // A delayed response is dropped if it led to a certain harm, which says more.
  const listDelayKeys = ({ clientIds, topics, delays }: Harm): readonly string[] =>
    topics.flatMap((topic) => delays.map((delay) => `${delay} ${topic} ${clientIds.join()}`));
  const harmfulDelayKeys = new Set(
    harms.filter(({ isCertain }) => isCertain).flatMap(listDelayKeys),
  );

  // A refusal by a limit is dropped if a lost write already quotes it. A refusal by an ACL stays,
  // since it has its own remedy.
  const getRefusalKey = ({ clientIds, topics, error, remedy }: Harm): string =>
    JSON.stringify([clientIds, topics, error, remedy]);
  const quotedRefusalKeys = new Set(
    harms.filter(({ kind, isCertain }) => kind === 'lost-write' && isCertain).map(getRefusalKey),
  );

  return harms
    .filter((harm) => harm.kind !== 'refusal' || !quotedRefusalKeys.has(getRefusalKey(harm)))
    .filter((harm) => harm.kind !== 'gave-up' || !isRepetition(harm))
    .filter(
      (harm) =>
        harm.kind !== 'delayed-response' ||
        !listDelayKeys(harm).some((key) => harmfulDelayKeys.has(key)),
    );
}

function withExclusion(harm: Harm, worstCase: string | undefined): Harm {
  if (worstCase === undefined || harm.delays.length === 0) return harm;
  return {
    ...harm,
    exclusion: `--worst-case=${formatDelayExclusion(worstCase, ...(harm.delays as DelayName[]))}`,
  };
}
