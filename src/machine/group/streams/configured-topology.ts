/**
 * A topology combined with the existing topics: the number of tasks of each subtopology, and the
 * internal topics that have to be created. There are no tasks until all topics exist with the right
 * numbers of partitions.
 */
import { formatTruncatedList } from '../../../basics/shortened.ts';
import { ErrorCode } from '../../../wire/generated/errors.ts';
import { sortLikeJavaHashMap } from '../../../wire/java-hash.ts';
import type { TopicLookup } from '../../topics.ts';
import { type GroupRequestError, isGroupRequestError } from '../refusal.ts';
import type { InternalTopic } from '../streams-input.ts';
import { computeInternalTopicPartitionCounts } from './partition-counts.ts';
import { type MemberStatus, StreamsStatusCode } from './status.ts';
import {
  type Subtopology,
  type Topology,
  collectRequiredTopics,
  listSourceTopics,
} from './topology.ts';

export interface ConfiguredSubtopology extends Subtopology {
  readonly taskCount: number;
}

export interface ConfiguredTopology {
  readonly epoch: number;
  /**
   * Subtopologies by id, sorted. Undefined while source topics are missing or numbers of partitions
   * do not match.
   */
  readonly subtopologies: ReadonlyMap<string, ConfiguredSubtopology> | undefined;
  readonly topicsToCreate: readonly InternalTopic[];
  /** Why there are no tasks yet; undefined if there are tasks. */
  readonly notReadyStatus: MemberStatus | undefined;
}

/**
 * The error for invalid topologies for which Apache Kafka has no specific error, but fails with an
 * exception.
 */
const UNHANDLED_TOPOLOGY_ERROR: GroupRequestError = {
  error: ErrorCode.UNKNOWN_SERVER_ERROR,
  message: null,
};

export function configureTopology(
  topology: Topology,
  topics: TopicLookup,
): ConfiguredTopology | GroupRequestError {
  const { epoch } = topology;
  const allSubtopologies = [...topology.subtopologies.values()];
  if (allSubtopologies.some(hasUnknownCopartitionTopic)) return UNHANDLED_TOPOLOGY_ERROR;

  const buildNotReadyTopology = (notReadyStatus: MemberStatus): ConfiguredTopology => ({
    epoch,
    subtopologies: undefined,
    topicsToCreate: [],
    notReadyStatus,
  });

  const missingTopics = new Set(
    allSubtopologies
      .flatMap(({ sourceTopics }) => sourceTopics)
      .filter((name) => topics.getByName(name) === undefined),
  );
  if (missingTopics.size > 0) {
    const missingNames = summarizeTopicNames([...missingTopics].sort());
    const statusDetail = `Source topics ${missingNames} are missing.`;
    return buildNotReadyTopology({
      statusCode: StreamsStatusCode.MISSING_SOURCE_TOPICS,
      statusDetail,
    });
  }

  const partitionCountByTopic = computeInternalTopicPartitionCounts(topology, topics);
  if ('statusCode' in partitionCountByTopic) return buildNotReadyTopology(partitionCountByTopic);
  if (isGroupRequestError(partitionCountByTopic)) return partitionCountByTopic;

  const subtopologies = configureSubtopologies(allSubtopologies, partitionCountByTopic, topics);

  const internalTopics = [...subtopologies.values()].flatMap((subtopology) => [
    ...subtopology.repartitionSourceTopics,
    ...subtopology.stateChangelogTopics,
  ]);
  const internalTopicsByName = new Map(internalTopics.map((topic) => [topic.name, topic]));
  for (const { partitions } of internalTopicsByName.values()) {
    if (partitions < 1) return UNHANDLED_TOPOLOGY_ERROR;
  }
  const mismatch = findPartitionCountMismatch(topology, internalTopicsByName, topics);
  if (mismatch !== undefined) return buildNotReadyTopology(mismatch);

  const orderedTopics = sortLikeJavaHashMap([...internalTopicsByName.values()], ({ name }) => name);
  const topicsToCreate = orderedTopics.filter(({ name }) => topics.getByName(name) === undefined);
  const notReadyStatus = buildMissingInternalTopicsStatus(topicsToCreate);
  return { epoch, subtopologies, topicsToCreate, notReadyStatus };
}

/** Fills in the numbers of tasks and partitions. Sorts `allSubtopologies` in place. */
function configureSubtopologies(
  allSubtopologies: Subtopology[],
  partitionCountByTopic: ReadonlyMap<string, number>,
  topics: TopicLookup,
): ReadonlyMap<string, ConfiguredSubtopology> {
  const withPartitionCount = (topic: InternalTopic): InternalTopic => ({
    ...topic,
    partitions:
      topic.partitions === 0 ? (partitionCountByTopic.get(topic.name) ?? 0) : topic.partitions,
  });

  const subtopologies = new Map<string, ConfiguredSubtopology>();
  allSubtopologies.sort((a, b) => (a.subtopologyId < b.subtopologyId ? -1 : 1));
  for (const subtopology of allSubtopologies) {
    const sourcePartitionCounts = listSourceTopics(subtopology).map(
      (name) => topics.getByName(name)?.partitions ?? partitionCountByTopic.get(name) ?? 0,
    );
    subtopologies.set(subtopology.subtopologyId, {
      ...subtopology,
      taskCount: Math.max(...sourcePartitionCounts),
      repartitionSourceTopics: subtopology.repartitionSourceTopics.map(withPartitionCount),
      stateChangelogTopics: subtopology.stateChangelogTopics.map(withPartitionCount),
    });
  }

  return subtopologies;
}

function buildMissingInternalTopicsStatus(
  missingTopics: readonly InternalTopic[],
): MemberStatus | undefined {
  if (missingTopics.length === 0) return undefined;

  const missingNames = summarizeTopicNames(missingTopics.map(({ name }) => name));
  return {
    statusCode: StreamsStatusCode.MISSING_INTERNAL_TOPICS,
    statusDetail: `Internal topics are missing: ${missingNames}`,
  };
}

function hasUnknownCopartitionTopic({
  copartitionGroups,
  sourceTopics,
  repartitionSourceTopics,
}: Subtopology): boolean {
  return copartitionGroups.some(
    (group) =>
      group.sourceTopics.some((topicIndex) => sourceTopics[topicIndex] === undefined) ||
      group.repartitionSourceTopics.some(
        (topicIndex) => repartitionSourceTopics[topicIndex] === undefined,
      ),
  );
}

function findPartitionCountMismatch(
  topology: Topology,
  internalTopicsByName: ReadonlyMap<string, InternalTopic>,
  topics: TopicLookup,
): MemberStatus | undefined {
  for (const name of sortLikeJavaHashMap([...collectRequiredTopics(topology)], (topic) => topic)) {
    const expectedCount = internalTopicsByName.get(name)?.partitions;
    const actualCount = topics.getByName(name)?.partitions;
    if (expectedCount === undefined || actualCount === undefined || expectedCount === actualCount) {
      continue;
    }

    const statusDetail = `Existing topic ${name} has different number of partitions: expected ${expectedCount}, found ${actualCount}`;
    return { statusCode: StreamsStatusCode.INCORRECTLY_PARTITIONED_TOPICS, statusDetail };
  }
  return undefined;
}

const MAX_LISTED_TOPICS = 3;

const summarizeTopicNames = (names: readonly string[]): string =>
  formatTruncatedList(names, MAX_LISTED_TOPICS, 'additional topics');
