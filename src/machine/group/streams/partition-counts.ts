/**
 * Numbers of partitions of a topology's internal topics. If the application does not set the number
 * for a repartition topic, the topic has as many partitions as the largest topic that its writers
 * read. Topics that are joined need the same number. A changelog has one partition per task.
 */
import { ErrorCode } from '../../../wire/generated/errors.ts';
import { sortLikeJavaHashMap } from '../../../wire/java-hash.ts';
import type { TopicLookup } from '../../topics.ts';
import type { GroupRequestError } from '../refusal.ts';
import { type MemberStatus, StreamsStatusCode } from './status.ts';
import { type Subtopology, type Topology, listSourceTopics } from './topology.ts';

/**
 * Why the numbers cannot be computed. A `MemberStatus` means that the group has no tasks until its
 * topics change. A `GroupRequestError` means that this topology can never have tasks.
 */
export type TopologyProblem = MemberStatus | GroupRequestError;

type PartitionCountByTopic = Map<string, number>;
type PartitionCountLookup = (topic: string) => number;

export function computeInternalTopicPartitionCounts(
  { subtopologies }: Topology,
  topics: TopicLookup,
): ReadonlyMap<string, number> | TopologyProblem {
  const allSubtopologies = [...subtopologies.values()];
  const counts = computeRepartitionTopicCounts(allSubtopologies, topics);
  if (!(counts instanceof Map)) return counts;

  const getPartitionCount: PartitionCountLookup = (topic) =>
    topics.getByName(topic)?.partitions ?? counts.get(topic) ?? 0;
  const problem = enforceCopartitioning(allSubtopologies, counts, getPartitionCount);
  if (problem !== undefined) return problem;

  const changelogs: [string, number][] = [];
  for (const subtopology of allSubtopologies) {
    const sources = listSourceTopics(subtopology);
    if (sources.length === 0) {
      return buildInvalidTopologyError(
        `No source topics found for subtopology ${subtopology.subtopologyId}`,
      );
    }

    const maxPartitionCount = Math.max(...sources.map(getPartitionCount));
    for (const { name } of subtopology.stateChangelogTopics) {
      changelogs.push([name, maxPartitionCount]);
    }
  }

  for (const [name, count] of changelogs) counts.set(name, count);
  return counts;
}

const buildInvalidTopologyError = (message: string): GroupRequestError => ({
  error: ErrorCode.STREAMS_INVALID_TOPOLOGY,
  message,
});

const buildIncorrectPartitioningStatus = (statusDetail: string): MemberStatus => ({
  statusCode: StreamsStatusCode.INCORRECTLY_PARTITIONED_TOPICS,
  statusDetail,
});

const COMPUTATION_FAILED_MESSAGE =
  'Failed to compute number of partitions for all repartition topics';

function computeRepartitionTopicCounts(
  allSubtopologies: readonly Subtopology[],
  topics: TopicLookup,
): PartitionCountByTopic | GroupRequestError {
  const counts: PartitionCountByTopic = new Map();
  for (const { repartitionSourceTopics } of allSubtopologies) {
    for (const { name, partitions } of repartitionSourceTopics) {
      if (partitions !== 0) counts.set(name, partitions);
    }
  }

  // The partition count of one topic may depend on that of another topic, which is not known yet.
  // So the loop repeats until all counts are known.
  let isDone = false;
  while (!isDone) {
    isDone = true;
    let hasProgressed = false;
    for (const subtopology of allSubtopologies) {
      for (const sink of subtopology.repartitionSinkTopics) {
        if (counts.has(sink)) continue;

        const knownCounts = [
          ...subtopology.repartitionSourceTopics.map(({ name }) => counts.get(name)),
          ...subtopology.sourceTopics.map((name) => topics.getByName(name)?.partitions),
        ].filter((count) => count !== undefined);
        if (knownCounts.length === 0) {
          isDone = false;
        } else {
          counts.set(sink, Math.max(...knownCounts));
          hasProgressed = true;
        }
      }
    }

    if (!isDone && !hasProgressed) {
      return buildInvalidTopologyError(
        `${COMPUTATION_FAILED_MESSAGE}. There may be loops in the topology that cannot be resolved.`,
      );
    }
  }

  const hasTopicWithoutCount = allSubtopologies.some(({ repartitionSourceTopics }) =>
    repartitionSourceTopics.some(({ name }) => !counts.has(name)),
  );
  if (hasTopicWithoutCount) {
    return buildInvalidTopologyError(
      `${COMPUTATION_FAILED_MESSAGE}, because a repartition source topic is never used as a sink topic.`,
    );
  }
  return counts;
}

function enforceCopartitioning(
  allSubtopologies: readonly Subtopology[],
  counts: PartitionCountByTopic,
  getPartitionCount: PartitionCountLookup,
): TopologyProblem | undefined {
  const repartitionTopics = allSubtopologies.flatMap(
    ({ repartitionSourceTopics }) => repartitionSourceTopics,
  );
  const internalTopicNames = new Set(repartitionTopics.map(({ name }) => name));
  const fixedCountTopics = new Set(
    repartitionTopics.filter(({ partitions }) => partitions !== 0).map(({ name }) => name),
  );

  for (const subtopology of allSubtopologies) {
    for (const names of resolveCopartitionGroups(subtopology)) {
      if (names.size === 0) continue;

      const adjustableTopics = sortLikeJavaHashMap(
        [...names].filter((name) => internalTopicNames.has(name)),
        (name) => name,
      );
      const externalTopics = [...names].filter((name) => !internalTopicNames.has(name));
      const count = computeCommonPartitionCount(
        externalTopics,
        adjustableTopics,
        fixedCountTopics,
        getPartitionCount,
      );
      if (typeof count !== 'number') return count;

      const previousCounts = new Map(
        adjustableTopics.map((name) => [name, getPartitionCount(name)]),
      );
      for (const [name, previousCount] of previousCounts) {
        counts.set(name, count);
        if (fixedCountTopics.has(name) && previousCount !== count) {
          const text = `Number of partitions [${previousCount}] of repartition topic [${name}] doesn't match number of partitions`;
          return buildIncorrectPartitioningStatus(`${text} [${count}] of the source topic.`);
        }
      }
    }
  }

  return undefined;
}

/** Names of topics that are joined partition by partition. */
function resolveCopartitionGroups(subtopology: Subtopology): ReadonlySet<string>[] {
  return subtopology.copartitionGroups.map((group) => {
    const names = [
      ...group.sourceTopics.map((topicIndex) => subtopology.sourceTopics[topicIndex]),
      ...group.repartitionSourceTopics.map(
        (topicIndex) => subtopology.repartitionSourceTopics[topicIndex]?.name,
      ),
    ];
    return new Set(names.filter((name) => name !== undefined));
  });
}

/**
 * The number of partitions that joined topics must have. It is that of `externalTopics`, the source
 * topics that the group does not create. Without those, it is that of the `adjustableTopics`
 * whose number the application sets. Without those either, it is the largest number among
 * `adjustableTopics`.
 */
function computeCommonPartitionCount(
  externalTopics: readonly string[],
  adjustableTopics: readonly string[],
  fixedCountTopics: ReadonlySet<string>,
  getPartitionCount: PartitionCountLookup,
): number | TopologyProblem {
  const referenceTopics =
    externalTopics.length > 0
      ? externalTopics
      : adjustableTopics.filter((name) => fixedCountTopics.has(name));
  const [firstTopic] = referenceTopics;
  if (firstTopic !== undefined) {
    const count = getPartitionCount(firstTopic);
    if (referenceTopics.every((name) => getPartitionCount(name) === count)) return count;

    const formattedCounts = referenceTopics
      .toSorted()
      .map((name) => `${name}=${getPartitionCount(name)}`);
    return buildIncorrectPartitioningStatus(
      `Following topics do not have the same number of partitions: [{${formattedCounts.join(', ')}}]`,
    );
  }

  const maxPartitionCount = Math.max(...adjustableTopics.map(getPartitionCount));
  if (maxPartitionCount > 0) return maxPartitionCount;
  return buildInvalidTopologyError(
    `All topics in the copartition group had undefined partition number: [${adjustableTopics.join(', ')}]`,
  );
}
