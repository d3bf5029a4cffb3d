/**
 * Concludes harm from the observations of one broker, or of all brokers of one cluster. What the
 * facts do not prove is at most possible.
 */
import type { DelayName } from '../worst-case/delays.ts';
import { formatDelayExclusion } from '../worst-case/selection.ts';
import { type Harm, type HarmFindings, mergeHarmFindings } from './harm.ts';
import { findSkippedRecords, findUnstartedConsumers } from './judge-consumers.ts';
import { findAbandonedRequests, findLostWrites } from './judge-failures.ts';
import type { HarmObservations, ObservedPeriod } from './observations.ts';

export function coversAllBrokers(observations: readonly HarmObservations[]): boolean {
  const nodeIds = new Set(observations.map(({ nodeId }) => nodeId));
  return observations.every(({ brokerIds }) => brokerIds.every((id) => nodeIds.has(id)));
}

/** `isRelevant` selects harms before equal ones are counted together. */
export function judgeHarms(
  observations: readonly HarmObservations[],
  isRelevant: (harm: Harm) => boolean = () => true,
): HarmFindings {
  const allPeriods = observations.flatMap(({ periods }) => periods);
  const completeFromAtMs = Math.max(
    ...observations.map((observation) => observation.completeFromAtMs),
  );
  const isComplete = coversAllBrokers(observations);

  const judgePeriod = (period: ObservedPeriod): readonly Harm[] => {
    // Another broker no longer knows whether the clients went on.
    if (period.startAtMs < completeFromAtMs) return period.harms;

    const concurrentPeriods = allPeriods.filter(
      ({ startAtMs, endAtMs }) => startAtMs < period.endAtMs && endAtMs > period.startAtMs,
    );
    const harms = [
      findLostWrites,
      findSkippedRecords,
      findAbandonedRequests,
      findUnstartedConsumers,
    ].flatMap((findHarms) => findHarms(period, concurrentPeriods));
    return removeRepetitions([...(isComplete ? harms : harms.map(markUncertain)), ...period.harms]);
  };

  return mergeHarmFindings(
    observations.map(({ periods, earlierFindings, sinceMs, worstCase }) => ({
      gaps: earlierFindings.gaps,
      harms: [...earlierFindings.harms, ...periods.flatMap(judgePeriod)]
        .filter((harm) => harm.lastTimeMs >= sinceMs && isRelevant(harm))
        .map((harm) => withExclusion(harm, worstCase)),
    })),
  );
}

const markUncertain = (harm: Harm): Harm => ({
  ...harm,
  isCertain: false,
  evidence: `${harm.evidence}. Not all brokers could be asked`,
});

/** A refusal, or a consumer that never started, says more than that its client gave up. */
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
  return harms.filter((harm) => harm.kind !== 'gave-up' || !isRepetition(harm));
}

function withExclusion(harm: Harm, worstCase: string | undefined): Harm {
  if (worstCase === undefined || harm.delays.length === 0) return harm;
  return {
    ...harm,
    exclusion: `--worst-case=${formatDelayExclusion(worstCase, ...(harm.delays as DelayName[]))}`,
  };
}
