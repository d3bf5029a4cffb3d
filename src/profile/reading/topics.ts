/** Reads the topics of a cluster with their configs, and counts its brokers. */
import { describeConfigsOfResources } from '../../admin/configs.ts';
import { compareStrings } from '../../basics/compare-texts.ts';
import type { ApiResponse, Kafka } from '../../client/kafka.ts';
import { toConfigDisplayValue } from '../../config/value.ts';
import { ConfigResourceType, ConfigSource } from '../../wire/config-resource.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { SCHEMAS_TOPIC, findTopicNameError } from '../../wire/topic-name.ts';
import { collisions, isOwnedByBrokers } from '../format.ts';
import type { ProfileTopic } from '../profile.ts';
import { PROFILE_TOPIC_CONFIGS, settingsBehind, valueProblem } from '../settings.ts';
import { type Gaps, NOT_IMITATED, reasonOf, reasonOfCode } from './gaps.ts';
import type { Imitation } from './release.ts';

export interface TopicSelection {
  readonly matches: (topic: string) => boolean;
  /** Are asked for by name if the cluster does not list them, which tells a deleted topic from a hidden one. */
  readonly expected: ReadonlySet<string>;
}

/** Version 0 of DescribeConfigs has `isDefault` instead of the source. */
type Config = ApiResponse<'describeConfigs'>['results'][number]['configs'][number] & { readonly isDefault?: boolean };

const TOPICS_PER_REQUEST = 200;
const RIGHT = 'DESCRIBE_CONFIGS on the topic';
/** Reassignments set and remove these configs, which name brokers. */
const TRANSIENT = /\.replication\.throttled\.replicas$/;
/** Blumfeld has no tiered storage, and stores one format of records. */
const WITHOUT_IMITATION = /^(?:remote\..*=true|message\.format\.version=.*|message\.downconversion\.enable=false)$/;

export async function readTopics(kafka: Kafka, selection: TopicSelection, release: Imitation, gaps: Gaps) {
  const cluster = await kafka.sendToAnyBroker('metadata', { topics: null, allowAutoTopicCreation: false });
  const listed = new Set(cluster.topics.map(({ name }) => name));
  const missing = [...selection.expected].filter((name) => !listed.has(name)).map((name) => ({ name }));
  const others =
    missing.length === 0
      ? []
      : (await kafka.sendToAnyBroker('metadata', { topics: missing, allowAutoTopicCreation: false })).topics;
  // A broker that is down still has its replicas.
  const brokerIds = new Set(cluster.brokers.map(({ nodeId }) => nodeId));
  const topics = new Map<string, ProfileTopic>();
  for (const { name, errorCode, isInternal, partitions } of [...cluster.topics, ...others]) {
    for (const { replicaNodes } of partitions) for (const id of replicaNodes) brokerIds.add(id);
    if (name === null || isInternal || isOwnedByBrokers(name) || errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) continue;
    if (!selection.expected.has(name) && (name === SCHEMAS_TOPIC || !selection.matches(name))) continue;
    if (partitions.length === 0 || findTopicNameError(name) !== null) {
      gaps.set(`topics.${name}`, errorCode === ErrorCode.NONE ? NOT_IMITATED : reasonOfCode(errorCode, 'DESCRIBE on the topic'));
      continue;
    }
    // A partition has more replicas while it is reassigned.
    const counts = new Set(partitions.map(({ replicaNodes }) => Math.max(1, new Set(replicaNodes).size)));
    if (counts.size > 1) gaps.set(`topics.${name}.replicationFactor`, 'the partitions differ; the profile has the lowest number');
    topics.set(name, { partitions: partitions.length, replicationFactor: Math.min(...counts), configs: new Map() });
  }
  // One CreateTopics request can create both topics.
  for (const [name, reason] of collisions([...topics.keys()].sort(compareStrings))) {
    topics.delete(name);
    gaps.set(`topics.${name}`, reason);
  }
  const inherited = new Map<string, string | null>();
  for await (const [name, configs] of describedTopics([...topics.keys()].sort(compareStrings), kafka, gaps)) {
    topics.set(name, { ...topics.get(name), configs: ownConfigs(name, configs, release, gaps) });
    for (const config of configs) {
      const [setting] = settingsBehind(config.name);
      if (setting !== undefined && !isOwn(config) && !config.isSensitive) inherited.set(setting.name, config.value);
    }
  }
  return { topics, inherited, brokers: Math.max(1, brokerIds.size) };
}

async function* describedTopics(names: readonly string[], kafka: Kafka, gaps: Gaps): AsyncGenerator<[string, readonly Config[]]> {
  for (let index = 0; index < names.length; index += TOPICS_PER_REQUEST) {
    const some = names.slice(index, index + TOPICS_PER_REQUEST);
    const results = await describeConfigsOfResources(ConfigResourceType.TOPIC, some, kafka).catch((error: unknown) =>
      reasonOf(error, RIGHT),
    );
    if (typeof results === 'string') {
      // Each further request could take a whole timeout.
      for (const name of names.slice(index)) gaps.set(`topics.${name}.configs`, results);
      return;
    }
    const byName = new Map(results.map((result) => [result.resourceName, result]));
    for (const name of some) {
      const { errorCode = ErrorCode.NONE, configs = [] } = byName.get(name) ?? {};
      if (errorCode !== ErrorCode.NONE) gaps.set(`topics.${name}.configs`, reasonOfCode(errorCode, RIGHT));
      else if (configs.length === 0) gaps.set(`topics.${name}.configs`, 'the cluster does not show them');
      else yield [name, configs];
    }
  }
}

/** A value of an unknown source is kept with its topic, where it has the right effect in any case. */
const isOwn = ({ configSource, isDefault = false }: Config): boolean =>
  configSource === ConfigSource.DYNAMIC_TOPIC_CONFIG || (configSource <= ConfigSource.UNKNOWN && !isDefault);

function ownConfigs(topic: string, configs: readonly Config[], release: Imitation, gaps: Gaps): Map<string, string> {
  const own = new Map<string, string>();
  for (const { name, value, isSensitive } of configs.filter((config) => isOwn(config) && !TRANSIENT.test(config.name))) {
    const fact = release.topicConfigs.has(name) ? PROFILE_TOPIC_CONFIGS.get(name) : undefined;
    const gap = `topics.${topic}.configs.${name}`;
    if (value === null || isSensitive) gaps.set(gap, 'the cluster does not show the value');
    else if (fact === undefined || valueProblem(fact, value) !== undefined || WITHOUT_IMITATION.test(`${name}=${value}`))
      gaps.set(gap, NOT_IMITATED);
    else own.set(name, toConfigDisplayValue(fact, value) ?? value);
  }
  return own;
}
