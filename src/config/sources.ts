/**
 * The layers that a broker config's value can come from (KIP-226): dynamic for this broker, dynamic
 * cluster-wide default, static, or built-in default. Topic and group configs fall back to broker
 * configs.
 */
import { ConfigResourceType, ConfigSource } from '../wire/config-resource.ts';
import { BROKER_CONFIGS, type ConfigFact } from '../wire/generated/configs.ts';
import type { BrokerConfigs } from './reader.ts';

export interface ConfigSynonym {
  readonly name: string;
  /** Null when the config is sensitive. */
  readonly value: string | null;
  readonly source: number;
}

export interface EffectiveConfig {
  /** The config's definition: its type, default and valid values. */
  readonly definition: ConfigFact;
  /**
   * True if Apache Kafka does not define the config, but stores it because a plug-in may use it.
   * The type of such a config is UNKNOWN, and its value is never shown.
   */
  readonly isUnknown?: boolean;
  readonly name: string;
  /** Text as DescribeConfigs shows it; null when the config has no value or is sensitive. */
  readonly value: string | null;
  readonly source: number;
  /** Every layer that has a value, in order of precedence. */
  readonly synonyms: readonly ConfigSynonym[];
}

export interface ConfigLayers {
  readonly perBroker: ReadonlyMap<string, string>;
  readonly clusterDefault: ReadonlyMap<string, string>;
  /** The static configs, with which the broker was started. */
  readonly properties: ReadonlyMap<string, string>;
  readonly isBeforeKafka4?: boolean | undefined;
  readonly allowsSmallSegments?: boolean | undefined;
}

/** Dynamic configs by resource, as the metadata image holds them. */
export interface ConfigsByResource {
  /**
   * A counter that rises when a map of `configsOf` changes, so that results derived from the maps
   * can be cached. Undefined if the maps never change.
   */
  readonly configChangeCount?: number;
  configsOf(type: number, name: string): ReadonlyMap<string, string>;
}

/**
 * Synonyms of broker configs, finest unit first. The effective value is in the unit of the first
 * synonym.
 */
const SYNONYM_GROUPS: readonly (readonly string[])[] = [
  ['log.roll.ms', 'log.roll.hours'],
  ['log.roll.jitter.ms', 'log.roll.jitter.hours'],
  ['log.retention.ms', 'log.retention.minutes', 'log.retention.hours'],
];

const FLUSH_SYNONYMS = ['log.flush.interval.ms', 'log.flush.scheduler.interval.ms'];

export const BROKER_CONFIGS_BY_NAME: ReadonlyMap<string, ConfigFact> = new Map(
  BROKER_CONFIGS.map((definition) => [definition.name, definition]),
);

/**
 * Returns the layers as they are stored, which may include invalid values. For the configs that a
 * node applies, use `buildConfigLayers`.
 */
export function readStoredLayers(
  metadata: ConfigsByResource,
  nodeId: number,
  brokerConfigs: Pick<BrokerConfigs, 'explicit' | 'isBeforeKafka4' | 'allowsSmallSegments'>,
): ConfigLayers {
  return {
    perBroker: metadata.configsOf(ConfigResourceType.BROKER, String(nodeId)),
    clusterDefault: metadata.configsOf(ConfigResourceType.BROKER, ''),
    properties: brokerConfigs.explicit(),
    isBeforeKafka4: brokerConfigs.isBeforeKafka4,
    allowsSmallSegments: brokerConfigs.allowsSmallSegments,
  };
}

export const listLayersByPrecedence = ({ perBroker, clusterDefault, properties }: ConfigLayers) => [
  { values: perBroker, source: ConfigSource.DYNAMIC_BROKER_CONFIG },
  { values: clusterDefault, source: ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG },
  { values: properties, source: ConfigSource.STATIC_BROKER_CONFIG },
];

/**
 * The text set for a broker config, dynamic layers first; undefined when only the default applies.
 */
export function getExplicitBrokerConfig(layers: ConfigLayers, name: string): string | undefined {
  return (
    layers.perBroker.get(name) ?? layers.clusterDefault.get(name) ?? layers.properties.get(name)
  );
}

/**
 * All values of a broker config and its synonyms, in order of precedence. As in Kafka, the list
 * starts at the first value set under the config's own name: `log.retention.hours` alone is no
 * synonym of `log.retention.ms`.
 */
export function listBrokerConfigSynonyms(
  layers: ConfigLayers,
  name: string,
  { isSensitive }: { readonly isSensitive: boolean },
): readonly ConfigSynonym[] {
  const names = listSynonymNames(name);
  const layersWithDefaults = [
    ...listLayersByPrecedence(layers),
    { values: { get: getDefaultValue }, source: ConfigSource.DEFAULT_CONFIG },
  ];

  const synonyms: ConfigSynonym[] = [];
  for (const { values, source } of layersWithDefaults) {
    for (const synonym of names) {
      const value = values.get(synonym);
      if (value !== undefined && value !== null) {
        synonyms.push({ name: synonym, value: isSensitive ? null : value, source });
      }
    }
  }

  const firstExactMatchIndex = synonyms.findIndex((synonym) => synonym.name === name);
  return firstExactMatchIndex === -1 ? [] : synonyms.slice(firstExactMatchIndex);
}

/**
 * Returns the built-in default. Undefined for a dynamic-only config, because Kafka does not show
 * its default.
 */
function getDefaultValue(name: string): string | null | undefined {
  const definition = BROKER_CONFIGS_BY_NAME.get(name);
  return definition?.dynamicOnly === true ? undefined : definition?.default;
}

const LISTENER_PREFIXED_NAME_PATTERN = /^listener\.name\.[^.]*\.(.*)$/;

/**
 * The config that a listener-prefixed name such as `listener.name.internal.max.connections`
 * overrides; undefined for other names.
 */
export function getListenerConfigBaseName(name: string): string | undefined {
  return name.startsWith('listener.name.')
    ? LISTENER_PREFIXED_NAME_PATTERN.exec(name)?.[1]
    : undefined;
}

/** The configs that can be set per SASL mechanism, as `listener.name.LISTENER.MECHANISM.CONFIG`. */
const MECHANISM_CONFIGS = [
  'connections.max.reauth.ms',
  'sasl.jaas.config',
  'sasl.login.callback.handler.class',
  'sasl.login.class',
  'sasl.server.callback.handler.class',
];

export function listSynonymNames(name: string): readonly string[] {
  const baseName = getListenerConfigBaseName(name);
  if (baseName !== undefined) {
    return [name, MECHANISM_CONFIGS.find((config) => baseName.endsWith(config)) ?? baseName];
  }
  if (name === 'log.flush.interval.ms') return FLUSH_SYNONYMS;
  return SYNONYM_GROUPS.find((group) => group.includes(name)) ?? [name];
}
