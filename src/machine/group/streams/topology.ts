/**
 * The topology of a streams application, as its first member sends it: subtopologies with the
 * topics that they read and write. Repartition topics connect subtopologies, and changelog topics
 * store their state. The group creates both kinds of topics.
 */
import { isDeepStrictEqual } from 'node:util';
import type {
  StreamsGroupTopologyValue,
  StreamsGroupTopologyValueSubtopology,
  StreamsGroupTopologyValueTopicInfo,
} from '../../../wire/generated/records/streams-group-topology.ts';
import { sortLikeJavaHashMap } from '../../../wire/java-hash.ts';

export type Subtopology = StreamsGroupTopologyValueSubtopology;
export type TopicInfo = StreamsGroupTopologyValueTopicInfo;

export interface Topology {
  readonly epoch: number;
  /**
   * Subtopologies by id, in the iteration order of Apache Kafka's hash table. The numbers of
   * partitions of internal topics are computed in this order, and the result can depend on it.
   */
  readonly subtopologies: ReadonlyMap<string, Subtopology>;
}

export function fromTopologyValue({ epoch, subtopologies }: StreamsGroupTopologyValue): Topology {
  const orderedSubtopologies = sortLikeJavaHashMap(
    subtopologies,
    ({ subtopologyId }) => subtopologyId,
  );

  return {
    epoch,
    subtopologies: new Map(
      orderedSubtopologies.map((subtopology) => [subtopology.subtopologyId, subtopology]),
    ),
  };
}

/**
 * Copies the topology with only the fields that this code knows, so that one from a request can be
 * compared with one from the log.
 */
export function normalizeTopologyValue({
  epoch,
  subtopologies,
}: StreamsGroupTopologyValue): StreamsGroupTopologyValue {
  const copyKnownFields = ({
    name,
    partitions,
    replicationFactor,
    topicConfigs,
  }: TopicInfo): TopicInfo => ({
    name,
    partitions,
    replicationFactor,
    topicConfigs: topicConfigs.map(({ key, value }) => ({ key, value })),
  });

  return {
    epoch,
    subtopologies: subtopologies.map((subtopology) => ({
      subtopologyId: subtopology.subtopologyId,
      sourceTopics: subtopology.sourceTopics,
      sourceTopicRegex: subtopology.sourceTopicRegex,
      stateChangelogTopics: subtopology.stateChangelogTopics.map(copyKnownFields),
      repartitionSinkTopics: subtopology.repartitionSinkTopics,
      repartitionSourceTopics: subtopology.repartitionSourceTopics.map(copyKnownFields),
      copartitionGroups: subtopology.copartitionGroups.map(
        ({ sourceTopics, sourceTopicRegex, repartitionSourceTopics }) => ({
          sourceTopics,
          sourceTopicRegex,
          repartitionSourceTopics,
        }),
      ),
    })),
  };
}

/**
 * The order of subtopologies, of copartition groups and of the indexes within these groups does not
 * matter. That of a subtopology's topics does, because the indexes refer to it.
 */
export function isSameTopology(a: Topology, b: Topology): boolean {
  return a.epoch === b.epoch && isDeepStrictEqual(toComparable(a), toComparable(b));
}

function toComparable({ subtopologies }: Topology): ReadonlyMap<string, object> {
  const comparableSubtopologies = [...subtopologies.values()].map((subtopology) => ({
    ...subtopology,
    copartitionGroups: subtopology.copartitionGroups
      .map(({ sourceTopics, sourceTopicRegex, repartitionSourceTopics }) =>
        [sourceTopics, sourceTopicRegex, repartitionSourceTopics]
          .map((indexes) => indexes.toSorted((a, b) => a - b).join())
          .join('/'),
      )
      .sort(),
  }));
  return new Map(
    comparableSubtopologies.map((subtopology) => [subtopology.subtopologyId, subtopology]),
  );
}

const getTopicName = ({ name }: TopicInfo): string => name;

/** Topics that the subtopology reads. */
export function listSourceTopics({
  sourceTopics,
  repartitionSourceTopics,
}: Subtopology): readonly string[] {
  return [...sourceTopics, ...repartitionSourceTopics.map(getTopicName)];
}

/** Topics that have to exist before there are tasks. */
export function collectRequiredTopics({ subtopologies }: Topology): ReadonlySet<string> {
  const topicNames = new Set<string>();
  for (const subtopology of subtopologies.values()) {
    const subtopologyTopics = [
      ...listSourceTopics(subtopology),
      ...subtopology.stateChangelogTopics.map(getTopicName),
    ];
    for (const name of subtopologyTopics) topicNames.add(name);
  }

  return topicNames;
}

export function findSubtopologyBySourceTopic(
  { subtopologies }: Topology,
  topic: string,
): Subtopology | undefined {
  let matchingSubtopology: Subtopology | undefined;
  for (const subtopology of subtopologies.values()) {
    if (listSourceTopics(subtopology).includes(topic)) matchingSubtopology = subtopology;
  }
  return matchingSubtopology;
}
