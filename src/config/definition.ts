/**
 * The configs of each resource type, in the order in which Apache Kafka defines them (LogConfig,
 * GroupConfig, ClientMetricsConfigs). ConfigDef.parse validates in this order, so the order decides
 * which of several invalid values the error message names.
 */
import {
  CLIENT_METRICS_CONFIGS,
  type ConfigFact,
  GROUP_CONFIGS,
  TOPIC_CONFIGS,
} from '../wire/generated/configs.ts';
import { sortLikeJavaHashMap } from '../wire/java-hash.ts';
import { parseConfigValue } from './value.ts';

export type ConfigDefinitionsByName = ReadonlyMap<string, ConfigFact>;

function orderDefinitions(
  definitions: readonly ConfigFact[],
  orderedNames: readonly string[],
): ConfigDefinitionsByName {
  const definitionsByName = new Map(
    definitions.map((configDefinition) => [configDefinition.name, configDefinition]),
  );

  return new Map(
    orderedNames.map((name) => {
      const configDefinition = definitionsByName.get(name);
      if (configDefinition === undefined) {
        throw new Error(`${name} is in the order of configs, but not in protocol/configs.json`);
      }
      return [name, configDefinition];
    }),
  );
}

export const ORDERED_TOPIC_CONFIGS = orderDefinitions(TOPIC_CONFIGS, [
  'segment.bytes',
  'segment.ms',
  'segment.jitter.ms',
  'segment.index.bytes',
  'flush.messages',
  'flush.ms',
  'retention.bytes',
  'retention.ms',
  'max.message.bytes',
  'max.decompressed.message.bytes',
  'index.interval.bytes',
  'delete.retention.ms',
  'min.compaction.lag.ms',
  'max.compaction.lag.ms',
  'file.delete.delay.ms',
  'min.cleanable.dirty.ratio',
  'cleanup.policy',
  'unclean.leader.election.enable',
  'min.insync.replicas',
  'compression.type',
  'compression.gzip.level',
  'compression.lz4.level',
  'compression.zstd.level',
  'preallocate',
  'message.timestamp.type',
  'message.timestamp.before.max.ms',
  'message.timestamp.after.max.ms',
  'leader.replication.throttled.replicas',
  'follower.replication.throttled.replicas',
  'remote.storage.enable',
  'local.retention.ms',
  'local.retention.bytes',
  'remote.log.copy.disable',
  'remote.copy.lag.ms',
  'remote.copy.lag.bytes',
  'remote.log.delete.on.disable',
  'errors.deadletterqueue.group.enable',
  'internal.segment.bytes',
  'confluent.key.schema.validation',
  'confluent.value.schema.validation',
  'confluent.key.subject.name.strategy',
  'confluent.value.subject.name.strategy',
]);

export const ORDERED_GROUP_CONFIGS = orderDefinitions(GROUP_CONFIGS, [
  'consumer.session.timeout.ms',
  'consumer.heartbeat.interval.ms',
  'consumer.assignment.interval.ms',
  'consumer.assignor.offload.enable',
  'share.session.timeout.ms',
  'share.heartbeat.interval.ms',
  'share.record.lock.duration.ms',
  'share.delivery.count.limit',
  'share.partition.max.record.locks',
  'share.auto.offset.reset',
  'share.isolation.level',
  'share.renew.acknowledge.enable',
  'share.assignment.interval.ms',
  'share.assignor.offload.enable',
  'streams.session.timeout.ms',
  'streams.heartbeat.interval.ms',
  'streams.num.standby.replicas',
  'streams.initial.rebalance.delay.ms',
  'streams.assignment.interval.ms',
  'streams.assignor.offload.enable',
  'streams.task.offset.interval.ms',
  'streams.num.warmup.replicas',
  'streams.rack.aware.assignment.tags',
  'streams.acceptable.recovery.lag',
  'streams.assignor.name',
  'errors.deadletterqueue.topic.name',
  'errors.deadletterqueue.copy.record.enable',
]);

export const ORDERED_CLIENT_METRICS_CONFIGS = orderDefinitions(CLIENT_METRICS_CONFIGS, [
  'metrics',
  'interval.ms',
  'match',
]);

/**
 * Returns the first config name that `definitions` lacks. The names are searched in the order of a
 * Java HashMap, so that the error names the same config as in Kafka.
 */
export function findUnknownConfigName(
  configs: ReadonlyMap<string, string>,
  definitions: ConfigDefinitionsByName,
): string | undefined {
  const names = sortLikeJavaHashMap([...configs.keys()], (name) => name);
  return names.find((name) => !definitions.has(name));
}

/** Kafka's error message for the first invalid value; null when all are valid. */
export function validateConfigValues(
  configs: ReadonlyMap<string, string>,
  definitions: ConfigDefinitionsByName,
): string | null {
  for (const [name, configDefinition] of definitions) {
    const text = configs.get(name);
    if (text === undefined) continue;

    const parseResult = parseConfigValue(configDefinition, text);
    if (!parseResult.ok) return parseResult.message;
  }
  return null;
}
