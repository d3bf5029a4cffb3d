/**
 * The configs that a profile, the file that describes a cluster for `--like`, may contain. Such a
 * file may come from other people, so it can set no path, listener, URL or class.
 */
import { withLegacyMinSegmentBytes } from '../config/small-segments.ts';
import { parseConfigValue } from '../config/value.ts';
import {
  BROKER_CONFIGS,
  type ConfigFact,
  GROUP_CONFIGS,
  TOPIC_CONFIGS,
} from '../wire/generated/configs.ts';
import {
  OLDER_BROKER_CONFIGS,
  OLDER_TOPIC_CONFIGS,
  type OlderConfig,
} from '../wire/generated/older/behaviour.ts';

/**
 * Broker configs that clients notice. Files that earlier versions of Blumfeld have written contain
 * these names, so the list may only grow.
 */
const CLIENT_VISIBLE_SETTINGS = new Set([
  'auto.create.topics.enable',
  'compression.type',
  'connections.max.idle.ms',
  'connections.max.reauth.ms',
  'default.replication.factor',
  'delete.topic.enable',
  'errors.deadletterqueue.auto.create.topics.enable',
  'errors.deadletterqueue.topic.name.prefix',
  'fetch.max.bytes',
  'group.consumer.heartbeat.interval.ms',
  'group.consumer.max.heartbeat.interval.ms',
  'group.consumer.max.session.timeout.ms',
  'group.consumer.max.size',
  'group.consumer.migration.policy',
  'group.consumer.min.heartbeat.interval.ms',
  'group.consumer.min.session.timeout.ms',
  'group.consumer.session.timeout.ms',
  'group.coordinator.rebalance.protocols',
  'group.initial.rebalance.delay.ms',
  'group.max.session.timeout.ms',
  'group.max.size',
  'group.min.session.timeout.ms',
  'group.share.delivery.count.limit',
  'group.share.heartbeat.interval.ms',
  'group.share.max.delivery.count.limit',
  'group.share.max.heartbeat.interval.ms',
  'group.share.max.partition.max.record.locks',
  'group.share.max.record.lock.duration.ms',
  'group.share.max.session.timeout.ms',
  'group.share.max.size',
  'group.share.min.delivery.count.limit',
  'group.share.min.heartbeat.interval.ms',
  'group.share.min.partition.max.record.locks',
  'group.share.min.record.lock.duration.ms',
  'group.share.min.session.timeout.ms',
  'group.share.partition.max.record.locks',
  'group.share.record.lock.duration.ms',
  'group.share.session.timeout.ms',
  'group.streams.heartbeat.interval.ms',
  'group.streams.initial.rebalance.delay.ms',
  'group.streams.max.heartbeat.interval.ms',
  'group.streams.max.session.timeout.ms',
  'group.streams.max.size',
  'group.streams.max.standby.replicas',
  'group.streams.min.heartbeat.interval.ms',
  'group.streams.min.session.timeout.ms',
  'group.streams.num.standby.replicas',
  'group.streams.session.timeout.ms',
  'log.cleaner.delete.retention.ms',
  'log.cleaner.max.compaction.lag.ms',
  'log.cleaner.min.cleanable.ratio',
  'log.cleaner.min.compaction.lag.ms',
  'log.cleanup.policy',
  'log.message.timestamp.after.max.ms',
  'log.message.timestamp.before.max.ms',
  'log.message.timestamp.difference.max.ms',
  'log.message.timestamp.type',
  'log.retention.bytes',
  'log.retention.hours',
  'log.retention.minutes',
  'log.retention.ms',
  'log.roll.hours',
  'log.roll.ms',
  'log.segment.bytes',
  'max.decompressed.message.bytes',
  'max.request.partition.size.limit',
  'message.max.bytes',
  'min.insync.replicas',
  'num.partitions',
  'offset.metadata.max.bytes',
  'offsets.retention.minutes',
  'producer.id.expiration.ms',
  'quota.window.num',
  'quota.window.size.seconds',
  'socket.request.max.bytes',
  'transaction.max.timeout.ms',
  'transaction.partition.verification.enable',
  'transactional.id.expiration.ms',
  'unclean.leader.election.enable',
]);

/**
 * The authorizer reads these configs itself. Apache Kafka does not define them, and so treats their
 * values as secrets.
 */
export const AUTHORIZER_SETTINGS: readonly ConfigFact[] = [
  { name: 'allow.everyone.if.no.acl.found', type: 'BOOLEAN' },
  { name: 'super.users', type: 'STRING' },
];

/**
 * Merges the config definitions of all Kafka versions, so that a profile accepts what any version
 * accepts. A broker checks the values against the version that the profile names when it starts.
 */
function mergeReleaseDefinitions(
  currentDefinitions: readonly ConfigFact[],
  olderConfigs: readonly OlderConfig[],
): ConfigFact[] {
  const removedDefinitions = olderConfigs.flatMap(({ name, type }): ConfigFact[] =>
    type === undefined ? [] : [{ name, type }],
  );

  const widenedDefinitions = currentDefinitions.map((definition) => {
    const minValue = olderConfigs.find(
      (olderConfig) => olderConfig.name === definition.name && olderConfig.least !== undefined,
    )?.least;
    return minValue === undefined
      ? withLegacyMinSegmentBytes(definition)
      : { ...definition, valid: `[${minValue},...]` };
  });

  return [...removedDefinitions, ...widenedDefinitions];
}

export type ConfigDefinitionsByName = ReadonlyMap<string, ConfigFact>;

const indexByName = (definitions: readonly ConfigFact[]): ConfigDefinitionsByName =>
  new Map(definitions.map((definition) => [definition.name, definition]));

export const PROFILE_SETTINGS = indexByName([
  ...mergeReleaseDefinitions(BROKER_CONFIGS, OLDER_BROKER_CONFIGS).filter(({ name }) =>
    CLIENT_VISIBLE_SETTINGS.has(name),
  ),
  ...AUTHORIZER_SETTINGS,
]);

export const PROFILE_TOPIC_CONFIGS = indexByName(
  mergeReleaseDefinitions(TOPIC_CONFIGS, OLDER_TOPIC_CONFIGS),
);

export const PROFILE_GROUP_CONFIGS = indexByName(GROUP_CONFIGS);

/**
 * Matches `name=value` of the topic configs that Blumfeld cannot imitate. It has no tiered storage,
 * and stores only one format of records.
 */
const UNSUPPORTED_CONFIG_PATTERN =
  /^(?:remote\..*=true|message\.format\.version=.*|message\.downconversion\.enable=false)$/;

export const canImitateTopicConfig = (name: string, value: string): boolean =>
  !UNSUPPORTED_CONFIG_PATTERN.test(`${name}=${value}`);

/** Returns why a profile cannot have this value, or undefined if it can. */
export function findProfileValueProblem(definition: ConfigFact, text: string): string | undefined {
  if (text.includes('${')) return 'a profile cannot use a config provider; write the value itself';
  if (/\p{Cc}/u.test(text)) {
    return 'the value contains a line break or another control character; remove it';
  }

  const users = definition.name === 'super.users' ? text.split(';').map((user) => user.trim()) : [];
  const userWithoutType = users.find((user) => user !== '' && !user.includes(':'));
  if (userWithoutType !== undefined) {
    return `write User:${userWithoutType}, and a semicolon between several users`;
  }

  const parseResult = parseConfigValue(definition, text);
  return parseResult.ok ? undefined : parseResult.message;
}

/**
 * The broker configs that give a topic config its default. The first one has the topic config's
 * unit.
 */
export function getBrokerSynonyms(topicConfig: string) {
  const definition = PROFILE_TOPIC_CONFIGS.get(topicConfig);
  const synonyms: ConfigFact['broker'] = definition?.broker ?? [{ name: `log.${topicConfig}` }];
  return typeof synonyms === 'string' ? [] : synonyms;
}
