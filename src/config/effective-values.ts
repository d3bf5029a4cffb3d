/** Effective values of broker configs, including values that are set through synonyms. */
import { BROKER_CONFIGS_BY_NAME, type ConfigLayers, getExplicitBrokerConfig } from './sources.ts';
import { type BrokerConfigs, ConfigValues } from './reader.ts';
import { type ConfigValue, parseConfigValue, toConfigDisplayValue } from './value.ts';
import { resolveTopicConfigValue } from './topic-configs.ts';

/**
 * The effective value of a broker config, as DescribeConfigs shows it; an empty string if the
 * config has no value.
 */
export function getEffectiveBrokerConfigValue(layers: ConfigLayers, name: string): string {
  const definition = BROKER_CONFIGS_BY_NAME.get(name);
  const explicitValue = getExplicitBrokerConfig(layers, name);
  if (definition === undefined) return explicitValue ?? '';
  return toConfigDisplayValue(definition, explicitValue) ?? '';
}

/**
 * The effective default of a topic config. Times are in milliseconds, whatever unit the broker
 * config has.
 */
export function getEffectiveTopicDefault(layers: ConfigLayers, name: string): bigint {
  return BigInt(resolveTopicConfigValue(name, new Map(), layers) ?? '0');
}

/**
 * Reads the effective configs at the time of each call. Dynamic configs take precedence over static
 * ones.
 */
export class EffectiveBrokerConfigs extends ConfigValues implements BrokerConfigs {
  readonly #getLayers: () => ConfigLayers;
  /** Parsed values by config name, cached because handlers read some configs on every request. */
  readonly #parsedValuesByName = new Map<
    string,
    { readonly text: string; readonly value: ConfigValue }
  >();

  constructor(getLayers: () => ConfigLayers) {
    super();
    this.#getLayers = getLayers;
  }

  /** All explicitly set configs of all layers, at the time of the call. */
  explicit(): ReadonlyMap<string, string> {
    const { properties, clusterDefault, perBroker } = this.#getLayers();
    return new Map([...properties, ...clusterDefault, ...perBroker]);
  }

  protected override valueOf(name: string): ConfigValue {
    const definition = BROKER_CONFIGS_BY_NAME.get(name);
    if (definition === undefined) throw new Error(`${name} is not a broker config`);

    const text = getExplicitBrokerConfig(this.#getLayers(), name) ?? definition.default;
    if (text === undefined || text === null) return null;

    const cachedEntry = this.#parsedValuesByName.get(name);
    if (cachedEntry?.text === text) return cachedEntry.value;

    const parseResult = parseConfigValue(definition, text);
    const value = parseResult.ok ? parseResult.value : text;
    this.#parsedValuesByName.set(name, { text, value });
    return value;
  }
}
