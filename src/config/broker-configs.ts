/** Which broker configs can be updated dynamically, and their effective values (KIP-226). */
import { ConfigSource } from '../wire/config-resource.ts';
import { BROKER_CONFIGS, type ConfigFact } from '../wire/generated/configs.ts';
import { splitCommaList } from './list.ts';
import { withLegacyMinSegmentBytes } from './small-segments.ts';
import { parseConfigValue, toConfigDisplayValue } from './value.ts';
import {
  BROKER_CONFIGS_BY_NAME,
  type ConfigLayers,
  type EffectiveConfig,
  listBrokerConfigSynonyms,
  listSynonymNames,
  getListenerConfigBaseName,
  getExplicitBrokerConfig,
} from './sources.ts';

/**
 * Whether this is a config of a key store or trust store, whose dynamic update needs the listener
 * prefix.
 */
const isPerListenerConfig = (name: string): boolean =>
  BROKER_CONFIGS_BY_NAME.has(name) && /^ssl\.(?:key|keystore|truststore)\./.test(name);

/**
 * Kafka does not validate these configs in a dynamic update: it reads them before the validation.
 */
const UNVALIDATED_CONFIG_NAMES: ReadonlySet<string> = new Set(['config.providers']);

/**
 * Kafka's error message for a whole set of dynamic broker configs; null when the set is valid.
 * `isPerBroker` is false for the cluster-wide defaults. Unknown names pass, as in Kafka: they may
 * belong to a plug-in.
 */
export function validateDynamicBrokerConfigs(
  configs: ReadonlyMap<string, string>,
  isPerBroker: boolean,
  isBeforeKafka4 = false,
): string | null {
  const names = [...configs.keys()];
  const readOnlyNames = names.filter(
    (name) => BROKER_CONFIGS_BY_NAME.get(name)?.update === 'read-only',
  );
  if (readOnlyNames.length > 0) {
    return `Cannot update these configs dynamically: [${readOnlyNames.join(', ')}]`;
  }

  const perListenerNames = names.filter(isPerListenerConfig);
  if (perListenerNames.length > 0) {
    const rule =
      'These security configs can be dynamically updated only per-listener using the listener prefix';
    return `${rule}: [${perListenerNames.join(', ')}]`;
  }

  for (const [name, text] of configs) {
    const definition = BROKER_CONFIGS_BY_NAME.get(getListenerConfigBaseName(name) ?? name);
    if (definition === undefined || UNVALIDATED_CONFIG_NAMES.has(name)) continue;

    const parseResult = parseConfigValue(
      isBeforeKafka4 ? withLegacyMinSegmentBytes(definition) : definition,
      text,
      'rejectDuplicates',
    );
    if (!parseResult.ok) return parseResult.message;
  }

  const perBrokerOnlyNames = isPerBroker ? [] : names.filter(isPerBrokerConfig);
  if (perBrokerOnlyNames.length === 0) return null;
  return `Cannot update these configs at default cluster level, broker id must be specified: [${perBrokerOnlyNames.join(', ')}]`;
}

/**
 * Returns an error message if a dynamic value refers to a config provider. Apache Kafka resolves
 * such references, but Blumfeld does not, so the reference's text could become a password.
 */
export function findProviderReferenceProblem(
  layers: ConfigLayers,
  name: string,
  text: string,
): string | null {
  const providers = splitCommaList(getExplicitBrokerConfig(layers, 'config.providers') ?? '');
  const provider = providers.find((providerName) => text.includes(`\${${providerName}:`));
  return provider === undefined
    ? null
    : `${name} refers to the config provider ${provider}, but providers resolve only the settings of the start`;
}

function isPerBrokerConfig(name: string): boolean {
  return (
    BROKER_CONFIGS_BY_NAME.get(name)?.update === 'per-broker' ||
    getListenerConfigBaseName(name) !== undefined
  );
}

/**
 * The effective configs of one broker, including listener-prefixed configs, sorted by name. As in
 * Kafka, internal and dynamic-only configs appear only when they are set.
 */
export function resolveEffectiveBrokerConfigs(layers: ConfigLayers): readonly EffectiveConfig[] {
  const configs: EffectiveConfig[] = [];
  for (const definition of BROKER_CONFIGS) {
    const explicitValue = getExplicitBrokerConfig(layers, definition.name);
    const isHiddenUnlessSet = definition.internal === true || definition.dynamicOnly === true;
    if (explicitValue === undefined && isHiddenUnlessSet) continue;
    configs.push(resolveEffectiveConfig(definition, explicitValue, layers));
  }

  const explicitNames = new Set([
    ...layers.perBroker.keys(),
    ...layers.clusterDefault.keys(),
    ...layers.properties.keys(),
  ]);
  for (const name of explicitNames) {
    if (!BROKER_CONFIGS_BY_NAME.has(name)) configs.push(resolveUndefinedConfig(name, layers));
  }

  return configs.sort((a, b) => (a.name < b.name ? -1 : 1));
}

/**
 * The effective value of a config that Kafka does not define: either a listener-prefixed config,
 * which is shown as it was set and is always read-only, or an unknown config.
 */
function resolveUndefinedConfig(name: string, layers: ConfigLayers): EffectiveConfig {
  const [, baseName = ''] = listSynonymNames(name);
  const baseDefinition = BROKER_CONFIGS_BY_NAME.get(baseName);
  const isUnknown = baseDefinition === undefined;
  const definition: ConfigFact = {
    name,
    type: baseDefinition?.type ?? 'STRING',
    sensitive: isUnknown,
  };

  // An unknown config may hold a plug-in's password, so its value is hidden too.
  const isSensitive = isUnknown || baseDefinition.type === 'PASSWORD';
  const synonyms = listBrokerConfigSynonyms(layers, name, { isSensitive });
  const value = isSensitive ? null : (getExplicitBrokerConfig(layers, name) ?? null);

  return {
    definition,
    isUnknown,
    name,
    value,
    source: synonyms[0]?.source ?? ConfigSource.DEFAULT_CONFIG,
    synonyms,
  };
}

function resolveEffectiveConfig(
  definition: ConfigFact,
  explicitValue: string | undefined,
  layers: ConfigLayers,
): EffectiveConfig {
  const isSensitive = definition.type === 'PASSWORD';
  const synonyms = listBrokerConfigSynonyms(layers, definition.name, { isSensitive });
  const source = synonyms[0]?.source ?? ConfigSource.DEFAULT_CONFIG;

  return {
    definition,
    name: definition.name,
    value: isSensitive ? null : toConfigDisplayValue(definition, explicitValue),
    source,
    synonyms,
  };
}

/** The cluster-wide dynamic defaults, without static configs and built-in defaults. */
export function resolveClusterDefaultConfigs(layers: ConfigLayers): readonly EffectiveConfig[] {
  return [...layers.clusterDefault].map(([name, text]) => {
    const knownDefinition = BROKER_CONFIGS_BY_NAME.get(name);
    const resolvedConfig: Pick<EffectiveConfig, 'definition' | 'isUnknown'> =
      knownDefinition === undefined
        ? resolveUndefinedConfig(name, layers)
        : { definition: knownDefinition, isUnknown: false };
    const { definition, isUnknown } = resolvedConfig;

    const isSensitive = definition.type === 'PASSWORD' || definition.sensitive === true;
    const synonyms = listBrokerConfigSynonyms(layers, name, { isSensitive }).filter(
      (synonym) => synonym.source === ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG,
    );
    const source = ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG;

    return {
      definition,
      isUnknown: isUnknown === true,
      name,
      value: isSensitive ? null : text,
      source,
      synonyms,
    };
  });
}
