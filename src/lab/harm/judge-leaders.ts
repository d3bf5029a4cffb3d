/** In a cluster, partitions arrive separately without any delay, so no single broker sees it. */
import { groupBy } from '../../basics/grouped-by.ts';
import { SEPARATE_PARTITIONS_ADVICE } from '../worst-case/cluster-advice.ts';
import { createHarm, formatClient, type Harm } from './harm.ts';
import type { ObservedPeriod } from './observations.ts';

export function findReadsFromSeveralLeaders(
  period: ObservedPeriod,
  concurrentPeriods: readonly ObservedPeriod[],
): readonly Harm[] {
  const fetches = concurrentPeriods.flatMap((leaderPeriod) => {
    const writtenTopics = new Set(leaderPeriod.writtenTopics);
    return leaderPeriod.firstFetches
      .filter(({ topic }) => writtenTopics.has(topic))
      .map((fetch) => ({ ...fetch, leaderPeriod }));
  });
  const fetchesByReader = groupBy(fetches, ({ topic, clientId }) => `${topic} ${clientId}`);

  return [...fetchesByReader.values()].flatMap(([fetch, ...otherFetches]) => {
    // Only one of the leaders reports it.
    if (fetch?.leaderPeriod !== period) return [];

    const otherFetch = otherFetches.find(
      ({ leaderPeriod, partitionName }) =>
        leaderPeriod !== period && partitionName !== fetch.partitionName,
    );
    if (otherFetch === undefined) return [];

    return createHarm(fetch, {
      kind: 'delayed-response',
      isCertain: false,
      api: 'Fetch',
      cause: `${formatClient(fetch.clientId)} read ${fetch.partitionName} and ${otherFetch.partitionName} from different brokers`,
      evidence: 'The application may expect their records together, or in order',
      remedy: SEPARATE_PARTITIONS_ADVICE,
    });
  });
}
