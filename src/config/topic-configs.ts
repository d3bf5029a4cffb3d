/**
 * Validation and effective values of topic configs. A topic's own values take precedence over
 * broker configs, and broker configs over built-in defaults (KIP-226).
 */
import { ConfigSource } from '../wire/config-resource.ts';
import { type ConfigFact, TOPIC_CONFIGS } from '../wire/generated/configs.ts';
import {
  ORDERED_TOPIC_CONFIGS,
  findUnknownConfigName,
  validateConfigValues,
} from './definition.ts';
import { restoreLegacySegmentBytes, withLegacyMinSegmentBytes } from './small-segments.ts';
import { toConfigDisplayValue } from './value.ts';
import {
  BROKER_CONFIGS_BY_NAME,
  type ConfigLayers,
  type ConfigSynonym,
  type EffectiveConfig,
  listBrokerConfigSynonyms,
  listLayersByPrecedence,
  getExplicitBrokerConfig,
} from './sources.ts';

/** All topic configs by name, in alphabetical order. */
export const TOPIC_CONFIGS_BY_NAME: ReadonlyMap<string, ConfigFact> = new Map(
  TOPIC_CONFIGS.map((definition) => [definition.name, definition]),
);

/**
 * The broker configs from which a topic config takes its default. `factor` converts their unit to
 * the topic config's unit.
 */
const listBrokerFallbacks = ({ broker: brokerFallbacks = [] }: ConfigFact) =>
  typeof brokerFallbacks === 'string' ? [] : brokerFallbacks;

/**
 * Effective configs of a topic, sorted by name, as DescribeConfigs shows them. Internal configs
 * appear only when they are set. `storedConfigs` contains the configs that are set for the topic
 * itself.
 */
export function resolveEffectiveTopicConfigs(
  storedConfigs: ReadonlyMap<string, string>,
  layers: ConfigLayers,
  names?: ReadonlySet<string>,
): readonly EffectiveConfig[] {
  const overrides = layers.allowsSmallSegments
    ? restoreLegacySegmentBytes(storedConfigs)
    : storedConfigs;
  const definitions =
    names === undefined
      ? TOPIC_CONFIGS
      : [...names].sort().flatMap((name) => TOPIC_CONFIGS_BY_NAME.get(name) ?? []);

  return definitions
    .filter((definition) => definition.internal !== true || overrides.has(definition.name))
    .map((definition) => resolveEffectiveTopicConfig(definition, overrides, layers));
}

function resolveEffectiveTopicConfig(
  definition: ConfigFact,
  overrides: ReadonlyMap<string, string>,
  layers: ConfigLayers,
): EffectiveConfig {
  const name = definition.name;
  const value = resolveTopicConfigValue(name, overrides, layers);

  const primaryFallback = listBrokerFallbacks(definition)[0];
  const inheritedSynonyms: readonly ConfigSynonym[] =
    primaryFallback === undefined
      ? []
      : listBrokerConfigSynonyms(layers, primaryFallback.name, { isSensitive: false });
  const synonyms = overrides.has(name)
    ? [{ name, value, source: ConfigSource.DYNAMIC_TOPIC_CONFIG }, ...inheritedSynonyms]
    : inheritedSynonyms;

  return {
    definition,
    name,
    value,
    source: synonyms[0]?.source ?? ConfigSource.DEFAULT_CONFIG,
    synonyms,
  };
}

/** The effective value, as text in the form that DescribeConfigs shows. */
export function resolveTopicConfigValue(
  name: string,
  overrides: ReadonlyMap<string, string>,
  layers: ConfigLayers,
): string | null {
  const definition = TOPIC_CONFIGS_BY_NAME.get(name);
  if (definition === undefined) throw new Error(`${name} is not a topic config`);

  const overrideValue = overrides.get(name);
  if (overrideValue !== undefined) return formatValueCached(definition, overrideValue);

  for (const fallback of listBrokerFallbacks(definition)) {
    const value =
      getExplicitBrokerConfig(layers, fallback.name) ??
      BROKER_CONFIGS_BY_NAME.get(fallback.name)?.default;
    if (value !== undefined && value !== null) {
      return convertToTopicUnit(definition, value, fallback.factor);
    }
  }

  return definition.default ?? null;
}

/**
 * The configs that CreateTopics v5 and later returns (KIP-525). Value and source come from the
 * first layer that has a value.
 */
export function describeCreatedTopicConfigs(
  storedConfigs: ReadonlyMap<string, string>,
  layers: ConfigLayers,
): readonly EffectiveConfig[] {
  const overrides = layers.allowsSmallSegments
    ? restoreLegacySegmentBytes(storedConfigs)
    : storedConfigs;

  const configs: EffectiveConfig[] = [];
  for (const definition of TOPIC_CONFIGS) {
    if (definition.internal === true && !overrides.has(definition.name)) continue;
    const { value, source } = resolveValueAndSource(definition, overrides, layers);
    configs.push({ definition, name: definition.name, value, source, synonyms: [] });
  }
  return configs;
}

function resolveValueAndSource(
  definition: ConfigFact,
  overrides: ReadonlyMap<string, string>,
  layers: ConfigLayers,
): { readonly value: string | null; readonly source: number } {
  const overrideValue = overrides.get(definition.name);
  if (overrideValue !== undefined) {
    return { value: overrideValue, source: ConfigSource.DYNAMIC_TOPIC_CONFIG };
  }

  for (const { values, source } of listLayersByPrecedence(layers)) {
    for (const { name, factor: unitFactor } of listBrokerFallbacks(definition)) {
      const value = values.get(name);
      if (value === undefined) continue;
      if (unitFactor === undefined) return { value, source };
      return { value: convertToTopicUnit(definition, value, unitFactor), source };
    }
  }

  return { value: definition.default ?? null, source: ConfigSource.DEFAULT_CONFIG };
}

/**
 * Kafka's error message for a topic's whole set of configs; null when the set is valid. Checks the
 * names, then each value, then the topic's values combined with the broker's (LogConfig.validate in
 * Kafka). Blumfeld has no tiered storage, so no topic can enable it.
 */
export function validateTopicConfigs(
  configs: ReadonlyMap<string, string>,
  layers: ConfigLayers,
): string | null {
  const unknownName = findUnknownConfigName(configs, ORDERED_TOPIC_CONFIGS);
  if (unknownName !== undefined) return `Unknown topic config name: ${unknownName}`;

  const invalidValueMessage = validateConfigValues(
    configs,
    layers.allowsSmallSegments ? buildLegacyDefinitions() : ORDERED_TOPIC_CONFIGS,
  );
  if (invalidValueMessage !== null) return invalidValueMessage;

  const getValue = (name: string): string => resolveTopicConfigValue(name, configs, layers) ?? '';
  const minLag = getValue('min.compaction.lag.ms');
  const maxLag = getValue('max.compaction.lag.ms');
  if (BigInt(minLag) > BigInt(maxLag)) {
    return `conflict topic config setting min.compaction.lag.ms (${minLag}) > max.compaction.lag.ms (${maxLag})`;
  }

  if (getValue('remote.storage.enable') === 'true') {
    return 'Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage.';
  }
  return null;
}

const buildLegacyDefinitions = () =>
  new Map(
    [...ORDERED_TOPIC_CONFIGS].map(([name, definition]) => [
      name,
      withLegacyMinSegmentBytes(definition),
    ]),
  );

/**
 * The last value shown for each config. Most topics have the same values, so most values need no
 * parsing.
 */
const lastFormattedByDefinition = new WeakMap<
  ConfigFact,
  { readonly text: string; readonly value: string | null }
>();

function formatValueCached(definition: ConfigFact, text: string): string | null {
  const cachedEntry = lastFormattedByDefinition.get(definition);
  if (cachedEntry?.text === text) return cachedEntry.value;

  const value = toConfigDisplayValue(definition, text);
  lastFormattedByDefinition.set(definition, { text, value });
  return value;
}

/** Converts a time to milliseconds. A negative time means no limit and becomes -1. */
function convertToTopicUnit(
  definition: ConfigFact,
  text: string,
  unitFactor: number | undefined,
): string | null {
  const value = formatValueCached(definition, text);
  if (value === null) return null;

  if (unitFactor !== undefined) {
    return value.startsWith('-') ? '-1' : String(BigInt(value) * BigInt(unitFactor));
  }
  return definition.name === 'retention.ms' && value.startsWith('-') ? '-1' : value;
}
