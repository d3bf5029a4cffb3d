/**
 * Validation and effective values of group configs (KIP-848, KIP-932, KIP-1071). For some group
 * configs, broker configs set a minimum and a maximum that apply to all groups.
 */
import { ConfigSource } from '../wire/config-resource.ts';
import { type ConfigFact, GROUP_CONFIGS } from '../wire/generated/configs.ts';
import { findTopicNameError } from '../wire/topic-name.ts';
import {
  ORDERED_GROUP_CONFIGS,
  findUnknownConfigName,
  validateConfigValues,
} from './definition.ts';
import { toConfigDisplayValue } from './value.ts';
import { splitCommaList } from './list.ts';
import {
  BROKER_CONFIGS_BY_NAME,
  type ConfigLayers,
  type ConfigSynonym,
  type EffectiveConfig,
  listBrokerConfigSynonyms,
  getExplicitBrokerConfig,
} from './sources.ts';

/**
 * Each row contains a group config, and the broker configs that set its minimum and maximum. The
 * limits apply only to values that are set for the group itself.
 */
const BOUNDED_CONFIGS: readonly (readonly [string, string | null, string | null])[] = [
  [
    'consumer.heartbeat.interval.ms',
    'group.consumer.min.heartbeat.interval.ms',
    'group.consumer.max.heartbeat.interval.ms',
  ],
  [
    'consumer.session.timeout.ms',
    'group.consumer.min.session.timeout.ms',
    'group.consumer.max.session.timeout.ms',
  ],
  [
    'consumer.assignment.interval.ms',
    'group.consumer.min.assignment.interval.ms',
    'group.consumer.max.assignment.interval.ms',
  ],
  [
    'share.heartbeat.interval.ms',
    'group.share.min.heartbeat.interval.ms',
    'group.share.max.heartbeat.interval.ms',
  ],
  [
    'share.session.timeout.ms',
    'group.share.min.session.timeout.ms',
    'group.share.max.session.timeout.ms',
  ],
  [
    'share.record.lock.duration.ms',
    'group.share.min.record.lock.duration.ms',
    'group.share.max.record.lock.duration.ms',
  ],
  [
    'share.delivery.count.limit',
    'group.share.min.delivery.count.limit',
    'group.share.max.delivery.count.limit',
  ],
  [
    'share.partition.max.record.locks',
    'group.share.min.partition.max.record.locks',
    'group.share.max.partition.max.record.locks',
  ],
  [
    'share.assignment.interval.ms',
    'group.share.min.assignment.interval.ms',
    'group.share.max.assignment.interval.ms',
  ],
  [
    'streams.heartbeat.interval.ms',
    'group.streams.min.heartbeat.interval.ms',
    'group.streams.max.heartbeat.interval.ms',
  ],
  [
    'streams.session.timeout.ms',
    'group.streams.min.session.timeout.ms',
    'group.streams.max.session.timeout.ms',
  ],
  ['streams.num.standby.replicas', null, 'group.streams.max.standby.replicas'],
  [
    'streams.assignment.interval.ms',
    'group.streams.min.assignment.interval.ms',
    'group.streams.max.assignment.interval.ms',
  ],
  ['streams.task.offset.interval.ms', 'group.streams.min.task.offset.interval.ms', null],
  ['streams.num.warmup.replicas', null, 'group.streams.max.warmup.replicas'],
];

const ASSIGNMENT_TAGS_CONFIG = 'streams.rack.aware.assignment.tags';

const SESSION_AND_HEARTBEAT_CONFIGS: readonly (readonly [string, string])[] = [
  ['consumer.session.timeout.ms', 'consumer.heartbeat.interval.ms'],
  ['share.session.timeout.ms', 'share.heartbeat.interval.ms'],
  ['streams.session.timeout.ms', 'streams.heartbeat.interval.ms'],
];

const GROUP_CONFIGS_BY_NAME: ReadonlyMap<string, ConfigFact> = new Map(
  GROUP_CONFIGS.map((definition) => [definition.name, definition]),
);

function resolveGroupConfigValue(
  definition: ConfigFact,
  overrides: ReadonlyMap<string, string>,
  layers: ConfigLayers,
): string | null {
  const configuredValue =
    overrides.get(definition.name) ??
    (typeof definition.broker === 'string' ? getBrokerValue(definition.broker, layers) : undefined);
  return toConfigDisplayValue(definition, configuredValue);
}

export function validateGroupConfigs(
  configs: ReadonlyMap<string, string>,
  layers: ConfigLayers,
): string | null {
  const unknownName = findUnknownConfigName(configs, ORDERED_GROUP_CONFIGS);
  if (unknownName !== undefined) return `Unknown group config name: ${unknownName}`;

  return (
    validateTags(configs) ??
    validateConfigValues(configs, ORDERED_GROUP_CONFIGS) ??
    validateBounds(configs, layers) ??
    validateAssignor(configs, layers) ??
    validateTimeouts(configs, layers) ??
    validateDeadLetterTopic(configs)
  );
}

/** Rejects duplicate tags. Kafka checks them before it parses any value. */
function validateTags(configs: ReadonlyMap<string, string>): string | null {
  const tags = splitCommaList(configs.get(ASSIGNMENT_TAGS_CONFIG) ?? '');
  return new Set(tags).size === tags.length
    ? null
    : `${ASSIGNMENT_TAGS_CONFIG} must not contain duplicate tag keys.`;
}

function validateBounds(configs: ReadonlyMap<string, string>, layers: ConfigLayers): string | null {
  for (const [name, minConfigName, maxConfigName] of BOUNDED_CONFIGS) {
    const text = configs.get(name);
    if (text === undefined) continue;

    const minValue = minConfigName === null ? null : Number(getBrokerValue(minConfigName, layers));
    const maxValue = maxConfigName === null ? null : Number(getBrokerValue(maxConfigName, layers));
    const value = Number(text);
    const isTooSmall = minValue !== null && value < minValue;
    const isTooLarge = maxValue !== null && value > maxValue;
    if (!isTooSmall && !isTooLarge) continue;

    if (minValue === null) return `${name} must be less than or equal to ${maxValue}`;
    return maxValue === null
      ? `${name} must be greater than or equal to ${minValue}`
      : `${name} must be in the range ${minValue} to ${maxValue} inclusive.`;
  }
  return null;
}

function validateAssignor(
  configs: ReadonlyMap<string, string>,
  layers: ConfigLayers,
): string | null {
  const assignor = configs.get('streams.assignor.name');
  if (assignor === undefined) return null;

  const registeredAssignors = (getBrokerValue('group.streams.assignors', layers) ?? '')
    .split(',')
    .map((name) => name.trim());
  if (registeredAssignors.includes(assignor.trim())) return null;
  return `streams.assignor.name '${assignor.trim()}' is not a registered task assignor. Registered assignors are: [${registeredAssignors.join(', ')}].`;
}

function validateTimeouts(
  configs: ReadonlyMap<string, string>,
  layers: ConfigLayers,
): string | null {
  const getNumericValue = (name: string): number => {
    const definition = GROUP_CONFIGS_BY_NAME.get(name);
    return Number(
      definition === undefined ? null : resolveGroupConfigValue(definition, configs, layers),
    );
  };

  for (const [sessionConfigName, heartbeatConfigName] of SESSION_AND_HEARTBEAT_CONFIGS) {
    if (!configs.has(sessionConfigName) && !configs.has(heartbeatConfigName)) continue;
    if (getNumericValue(sessionConfigName) <= getNumericValue(heartbeatConfigName)) {
      return `${sessionConfigName} must be greater than ${heartbeatConfigName}`;
    }
  }
  return null;
}

function validateDeadLetterTopic(configs: ReadonlyMap<string, string>): string | null {
  const configName = 'errors.deadletterqueue.topic.name';
  const topic = configs.get(configName)?.trim() ?? '';
  if (topic === '') return null;
  if (topic.startsWith('__')) return `${configName}: DLQ topic name must not start with '__'`;

  const nameError = findTopicNameError(topic);
  return nameError === null ? null : `${configName}: DLQ topic name is not valid - ${nameError}`;
}

function getBrokerValue(name: string, layers: ConfigLayers): string | null {
  return getExplicitBrokerConfig(layers, name) ?? BROKER_CONFIGS_BY_NAME.get(name)?.default ?? null;
}

/** All configs of a group, sorted by name. Internal configs appear only when they are set. */
export function resolveEffectiveGroupConfigs(
  overrides: ReadonlyMap<string, string>,
  layers: ConfigLayers,
): readonly EffectiveConfig[] {
  const visibleDefinitions = GROUP_CONFIGS.filter(
    (definition) => definition.internal !== true || overrides.has(definition.name),
  );

  return visibleDefinitions.map((definition) => {
    const { name } = definition;
    const value = resolveGroupConfigValue(definition, overrides, layers);

    const defaultSynonym: ConfigSynonym = {
      name,
      value: definition.default ?? null,
      source: ConfigSource.DEFAULT_CONFIG,
    };
    const builtInSynonyms =
      definition.default === undefined || definition.default === null ? [] : [defaultSynonym];

    const inheritedSynonyms =
      typeof definition.broker === 'string'
        ? listBrokerConfigSynonyms(layers, definition.broker, { isSensitive: false })
        : builtInSynonyms;
    const synonyms = overrides.has(name)
      ? [{ name, value, source: ConfigSource.GROUP_CONFIG }, ...inheritedSynonyms]
      : inheritedSynonyms;

    return {
      definition,
      name,
      value,
      source: synonyms[0]?.source ?? ConfigSource.DEFAULT_CONFIG,
      synonyms,
    };
  });
}
