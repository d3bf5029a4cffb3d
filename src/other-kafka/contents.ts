/**
 * Lists the topics and groups of an external Kafka, with fingerprints that change when a client
 * writes records or commits offsets.
 */
import { describeConfigs } from '../admin/configs.ts';
import { listGroups, fetchGroupOffsets } from '../admin/groups.ts';
import { formatCountWithNoun } from '../basics/plural.ts';
import type { Kafka } from '../client/kafka.ts';
import type { Topic } from '../client/metadata.ts';
import { listOffsetsFromLeaders, toPartitionKey } from '../client/partition-offsets.ts';
import { throwOnErrorCode } from '../client/protocol-errors.ts';
import { ConfigResourceType, ConfigSource } from '../wire/config-resource.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { LATEST_TIMESTAMP } from '../wire/list-offsets-timestamp.ts';
import { ZERO_UUID } from '../wire/uuid.ts';
import { listNonInternalTopics } from './emptying.ts';

export interface ClusterResource {
  /** Such as `topic orders`. */
  readonly name: string;
  readonly description: string;
  /**
   * Texts that identify the current state: one with a topic's id, end offsets and own configs, or
   * one for each committed offset of a group. Undefined for a topic without an id, which cannot be
   * told from a later one with its name.
   */
  readonly stateFingerprints: readonly string[] | undefined;
  /** Whether a client may have created this without writing or reading a record. */
  mayBeAutoCreated(): Promise<boolean>;
}

/**
 * Lists the non-internal topics and the groups. Throws a transient Refusal while a partition has no
 * leader.
 */
export async function listClusterResources(kafka: Kafka): Promise<readonly ClusterResource[]> {
  const topics = await listTopicResources(kafka);
  const groups = await listGroupResources(kafka);
  return [...topics, ...groups];
}

async function listTopicResources(kafka: Kafka): Promise<readonly ClusterResource[]> {
  const topics = await listNonInternalTopics(kafka);
  const listPartitionLeaders = ({ name, partitions }: Topic) =>
    partitions.map(({ partitionIndex, leaderId }) => ({
      topic: name,
      partition: partitionIndex,
      leaderId,
    }));

  const endOffsetByPartition = await listOffsetsFromLeaders(
    kafka,
    topics.flatMap(listPartitionLeaders),
    (partition) => partition.leaderId,
    LATEST_TIMESTAMP,
    'log_end',
  );
  const getTopicConfigs = await fetchConfigOverrideLookup(
    topics.map(({ name }) => name),
    kafka,
  );

  return topics.map((topic) => {
    const configs = Object.entries(getTopicConfigs(topic.name))
      .map((entry) => entry.join('='))
      .sort();

    const name = `topic ${topic.name}`;
    const endOffsets = listPartitionLeaders(topic).map(
      (partition) => endOffsetByPartition.get(toPartitionKey(partition)) ?? -1,
    );
    if (endOffsets.length === 0 || endOffsets.includes(-1)) {
      throwOnErrorCode(name, 'cannot be examined', ErrorCode.LEADER_NOT_AVAILABLE);
    }

    const recordCount = endOffsets.reduce((sum, endOffset) => sum + endOffset, 0);
    const sizeText = recordCount === 0 ? 'empty' : formatCountWithNoun(recordCount, 'record');
    return {
      name,
      description: `the ${name} (${sizeText})`,
      stateFingerprints:
        topic.topicId === ZERO_UUID
          ? undefined
          : [JSON.stringify([topic.topicId, endOffsets, ...configs])],
      mayBeAutoCreated: async () =>
        recordCount === 0 && configs.length === 0 && (await hasDefaultPartitions(topic, kafka)),
    };
  });
}

async function hasDefaultPartitions({ partitions }: Topic, kafka: Kafka): Promise<boolean> {
  const leader = { type: ConfigResourceType.BROKER, name: String(partitions[0]?.leaderId) };
  const { configs } = await describeConfigs(leader, kafka, ['num.partitions']);
  return configs[0]?.value === String(partitions.length);
}

/** The configs that were set for this topic. */
export async function fetchTopicConfigOverrides(
  name: string,
  kafka: Kafka,
): Promise<Readonly<Record<string, string>>> {
  const getTopicConfigs = await fetchConfigOverrideLookup([name], kafka);
  return getTopicConfigs(name);
}

async function fetchConfigOverrideLookup(names: readonly string[], kafka: Kafka) {
  const resources = names.map((resourceName) => ({
    resourceType: ConfigResourceType.TOPIC,
    resourceName,
    configurationKeys: null,
  }));
  const response =
    names.length === 0
      ? undefined
      : await kafka.sendToAnyBroker('describeConfigs', { resources, includeSynonyms: false });
  const results = response?.results ?? [];
  const resultsByTopic = new Map(results.map((result) => [result.resourceName, result]));

  return (name: string): Readonly<Record<string, string>> => {
    const { errorCode = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, configs = [] } =
      resultsByTopic.get(name) ?? {};
    throwOnErrorCode(`configs of topic ${name}`, 'cannot be read', errorCode);

    const overrides = configs.filter(
      ({ configSource }) => configSource === ConfigSource.DYNAMIC_TOPIC_CONFIG,
    );
    return Object.fromEntries(overrides.map((config) => [config.name, config.value ?? '']));
  };
}

async function listGroupResources(kafka: Kafka): Promise<readonly ClusterResource[]> {
  const groups = await listGroups(kafka);
  const resourcePromises = groups.map(async (group): Promise<ClusterResource> => {
    const name = `group ${group.groupId}`;
    const offsets = (await fetchGroupOffsets(group, kafka)).filter(
      ({ committedOffset }) => committedOffset >= 0,
    );

    return {
      name,
      description: offsets.length === 0 ? `the ${name} (no offsets)` : `the offsets of the ${name}`,
      stateFingerprints: offsets.map((partitionOffset) =>
        JSON.stringify([name, toPartitionKey(partitionOffset), partitionOffset.committedOffset]),
      ),
      mayBeAutoCreated: () =>
        Promise.resolve(offsets.every(({ committedOffset }) => committedOffset === 0)),
    };
  });
  return Promise.all(resourcePromises);
}
