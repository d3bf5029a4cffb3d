/**
 * The configs of one listener (KIP-103): `listener.name.<listener>.<config>` takes precedence over
 * `<config>`. The name of a SASL config may also contain the mechanism, between the listener and
 * the config.
 */
import { type BrokerConfigs, type ConfigReader, ConfigValues } from './reader.ts';
import { SettingsError } from './settings-error.ts';
import { BROKER_CONFIGS_BY_NAME } from './sources.ts';
import { type ConfigValue, parseConfigValue } from './value.ts';

/** Reads the configs of one listener. Reading an invalid value throws SettingsError. */
export interface ListenerConfigReader extends ConfigReader {
  /**
   * The name under which the config is set, with or without the listener prefix. Used in error
   * messages.
   */
  resolveName(name: string): string;
  isSet(name: string): boolean;
}

export function createListenerConfigReader(
  brokerConfigs: Pick<BrokerConfigs, 'explicit'>,
  listenerName: string,
  mechanism?: string,
): ListenerConfigReader {
  const mechanismPrefix = mechanism === undefined ? '' : `${mechanism.toLowerCase()}.`;
  return new PrefixedListenerConfigs(
    brokerConfigs.explicit(),
    `listener.name.${listenerName.toLowerCase()}.${mechanismPrefix}`,
  );
}

class PrefixedListenerConfigs extends ConfigValues implements ListenerConfigReader {
  readonly #explicitConfigs: ReadonlyMap<string, string>;
  readonly #prefix: string;

  constructor(explicitConfigs: ReadonlyMap<string, string>, prefix: string) {
    super();
    this.#explicitConfigs = explicitConfigs;
    this.#prefix = prefix;
  }

  resolveName(name: string): string {
    const prefixedName = this.#prefix + name;
    return this.#explicitConfigs.has(prefixedName) ? prefixedName : name;
  }

  isSet(name: string): boolean {
    return this.#explicitConfigs.has(this.resolveName(name));
  }

  protected override valueOf(name: string): ConfigValue {
    const definition = BROKER_CONFIGS_BY_NAME.get(name);
    if (definition === undefined) throw new Error(`${name} is not a broker config`);

    const text = this.#explicitConfigs.get(this.resolveName(name)) ?? definition.default;
    if (text === undefined || text === null) return null;

    const parseResult = parseConfigValue(definition, text);
    if (parseResult.ok) return parseResult.value;
    throw new SettingsError(
      definition.type === 'PASSWORD'
        ? `Invalid value [hidden] for configuration ${this.resolveName(name)}`
        : parseResult.message,
    );
  }
}
