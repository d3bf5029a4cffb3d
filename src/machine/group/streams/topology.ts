/**
 * The topology of a streams application, as its first member sends it: subtopologies with the topics that they read and write.
 * Repartition topics connect subtopologies, and changelog topics store their state. The group creates both kinds of topics.
 */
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
  /** Subtopologies by id, in the iteration order of Apache Kafka's hash table. The order may affect numbers of partitions. */
  readonly subtopologies: ReadonlyMap<string, Subtopology>;
}

export function topologyOf({ epoch, subtopologies }: StreamsGroupTopologyValue): Topology {
  const ordered = sortLikeJavaHashMap(subtopologies, ({ subtopologyId }) => subtopologyId);
  return { epoch, subtopologies: new Map(ordered.map((one) => [one.subtopologyId, one])) };
}

/** The topology as the log stores it, without unknown fields. */
export function recordedTopology({ epoch, subtopologies }: StreamsGroupTopologyValue): StreamsGroupTopologyValue {
  const plain = ({ name, partitions, replicationFactor, topicConfigs }: TopicInfo): TopicInfo => ({
    name,
    partitions,
    replicationFactor,
    topicConfigs: topicConfigs.map(({ key, value }) => ({ key, value })),
  });
  return {
    epoch,
    subtopologies: subtopologies.map((one) => ({
      subtopologyId: one.subtopologyId,
      sourceTopics: one.sourceTopics,
      sourceTopicRegex: one.sourceTopicRegex,
      stateChangelogTopics: one.stateChangelogTopics.map(plain),
      repartitionSinkTopics: one.repartitionSinkTopics,
      repartitionSourceTopics: one.repartitionSourceTopics.map(plain),
      copartitionGroups: one.copartitionGroups.map(({ sourceTopics, sourceTopicRegex, repartitionSourceTopics }) => ({
        sourceTopics,
        sourceTopicRegex,
        repartitionSourceTopics,
      })),
    })),
  };
}

const nameOf = ({ name }: TopicInfo): string => name;

/** Topics that the subtopology reads. */
export function sourcesOf({ sourceTopics, repartitionSourceTopics }: Subtopology): readonly string[] {
  return [...sourceTopics, ...repartitionSourceTopics.map(nameOf)];
}

/** Topics that have to exist before there are tasks. */
export function requiredTopics({ subtopologies }: Topology): ReadonlySet<string> {
  const required = new Set<string>();
  for (const one of subtopologies.values()) {
    for (const name of [...sourcesOf(one), ...one.stateChangelogTopics.map(nameOf)]) required.add(name);
  }
  return required;
}

export function readerOf({ subtopologies }: Topology, topic: string): Subtopology | undefined {
  let reader: Subtopology | undefined;
  for (const one of subtopologies.values()) if (sourcesOf(one).includes(topic)) reader = one;
  return reader;
}
