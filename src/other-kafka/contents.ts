/** Lists the topics and groups of another Kafka, with facts that change whenever a client writes to them. */
import { describeConfigs } from '../admin/configs.ts';
import { listGroups, fetchGroupOffsets } from '../admin/groups.ts';
import { formatCountWithNoun } from '../basics/plural.ts';
import type { Kafka } from '../client/kafka.ts';
import type { Topic } from '../client/metadata.ts';
import { listOffsetsFromLeaders, toPartitionKey } from '../client/partition-offsets.ts';
import { throwOnErrorCode } from '../client/refused.ts';
import { ConfigResourceType, ConfigSource } from '../wire/config-resource.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { LATEST_TIMESTAMP } from '../wire/list-offsets-timestamp.ts';
import { ZERO_UUID } from '../wire/uuid.ts';
import { topicsOfTests } from './emptying.ts';

export interface Content {
  /** Such as `topic orders`. */
  readonly name: string;
  readonly inWords: string;
  /**
   * A topic's id with its end offsets and own configs, or each committed offset of a group. Missing for a topic without an id,
   * which cannot be told from a later one with its name.
   */
  readonly states: readonly string[] | undefined;
  /** Whether a client may have created this without writing or reading a record. */
  isAutomatic(): Promise<boolean>;
}

/** Throws a transient Refusal while a partition has no leader. */
export async function contentsOf(kafka: Kafka): Promise<readonly Content[]> {
  return [...(await topicsIn(kafka)), ...(await groupsIn(kafka))];
}

async function topicsIn(kafka: Kafka): Promise<readonly Content[]> {
  const topics = await topicsOfTests(kafka);
  const partitionsOf = ({ name, partitions }: Topic) =>
    partitions.map(({ partitionIndex, leaderId }) => ({ topic: name, partition: partitionIndex, leaderId }));
  const all = await listOffsetsFromLeaders(
    kafka,
    topics.flatMap(partitionsOf),
    (one) => one.leaderId,
    LATEST_TIMESTAMP,
    'log_end',
  );
  const configsOf = await ownConfigsOfAll(
    topics.map(({ name }) => name),
    kafka,
  );
  return topics.map((topic) => {
    const configs = Object.entries(configsOf(topic.name))
      .map((entry) => entry.join('='))
      .sort();
    const name = `topic ${topic.name}`;
    const ends = partitionsOf(topic).map((one) => all.get(toPartitionKey(one)) ?? -1);
    if (ends.length === 0 || ends.includes(-1)) throwOnErrorCode(name, 'cannot be examined', ErrorCode.LEADER_NOT_AVAILABLE);
    const written = ends.reduce((sum, end) => sum + end, 0);
    return {
      name,
      inWords: `the ${name} (${written === 0 ? 'empty' : formatCountWithNoun(written, 'record')})`,
      states: topic.topicId === ZERO_UUID ? undefined : [JSON.stringify([topic.topicId, ends, ...configs])],
      isAutomatic: async () => written === 0 && configs.length === 0 && (await hasDefaultPartitions(topic, kafka)),
    };
  });
}

async function hasDefaultPartitions({ partitions }: Topic, kafka: Kafka): Promise<boolean> {
  const leader = { type: ConfigResourceType.BROKER, name: String(partitions[0]?.leaderId) };
  const { configs } = await describeConfigs(leader, kafka, ['num.partitions']);
  return configs[0]?.value === String(partitions.length);
}

/** The configs that were set for this topic. */
export async function ownConfigsOf(name: string, kafka: Kafka): Promise<Readonly<Record<string, string>>> {
  return (await ownConfigsOfAll([name], kafka))(name);
}

async function ownConfigsOfAll(names: readonly string[], kafka: Kafka) {
  const resources = names.map((resourceName) => ({
    resourceType: ConfigResourceType.TOPIC,
    resourceName,
    configurationKeys: null,
  }));
  const results =
    names.length === 0 ? [] : (await kafka.sendToAnyBroker('describeConfigs', { resources, includeSynonyms: false })).results;
  const byName = new Map(results.map((one) => [one.resourceName, one]));
  return (name: string): Readonly<Record<string, string>> => {
    const { errorCode = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, configs = [] } = byName.get(name) ?? {};
    throwOnErrorCode(`configs of topic ${name}`, 'cannot be read', errorCode);
    const own = configs.filter(({ configSource }) => configSource === ConfigSource.DYNAMIC_TOPIC_CONFIG);
    return Object.fromEntries(own.map((one) => [one.name, one.value ?? '']));
  };
}

async function groupsIn(kafka: Kafka): Promise<readonly Content[]> {
  const groups = (await listGroups(kafka)).map(async (group): Promise<Content> => {
    const name = `group ${group.groupId}`;
    const offsets = (await fetchGroupOffsets(group, kafka)).filter(({ committedOffset }) => committedOffset >= 0);
    return {
      name,
      inWords: offsets.length === 0 ? `the ${name} (no offsets)` : `the offsets of the ${name}`,
      states: offsets.map((one) => JSON.stringify([name, toPartitionKey(one), one.committedOffset])),
      isAutomatic: () => Promise.resolve(offsets.every(({ committedOffset }) => committedOffset === 0)),
    };
  });
  return Promise.all(groups);
}
