/**
 * Reads the SASL settings. `listener.name.<listener>.<mechanism>.<config>` takes precedence over
 * `listener.name.<listener>.<config>`, which takes precedence over the broker-wide config.
 */
import type { BrokerConfigs } from '../../config/reader.ts';
import { BROKER_CONFIGS_BY_NAME } from '../../config/sources.ts';
import { type JaasModule, jaasModuleOf } from '../jaas.ts';
import { loginModuleFor } from '../login-modules.ts';
import type { MechanismSettings, Sources } from './mechanism.ts';

const prefixOf = (listenerName: string): string => `listener.name.${listenerName.toLowerCase()}.`;

/** Returns the value of a config for a listener, or undefined if it has none. */
export function listenerConfig(settings: BrokerConfigs, listenerName: string, name: string): string | undefined {
  const explicit = settings.explicit();
  return (
    explicit.get(prefixOf(listenerName) + name) ?? explicit.get(name) ?? BROKER_CONFIGS_BY_NAME.get(name)?.default ?? undefined
  );
}

/** Throws SettingsError if the JAAS text is invalid. */
export function mechanismSettings(
  settings: BrokerConfigs,
  listenerName: string,
  mechanism: string,
  sources: Sources,
): MechanismSettings {
  const ownPrefix = `${prefixOf(listenerName)}${mechanism.toLowerCase()}.`;
  return {
    listenerName,
    mechanism,
    module: loginModule(settings, listenerName, mechanism),
    config: (name) => settings.explicit().get(ownPrefix + name) ?? listenerConfig(settings, listenerName, name),
    systemProperty: (name) => settings.systemProperties?.get(name) ?? settings.explicit().get(name),
    ...sources,
  };
}

/** Throws SettingsError if the JAAS text is invalid or the login module is unknown. */
export function loginModule(settings: BrokerConfigs, listenerName: string, mechanism: string): JaasModule | undefined {
  const name = `${prefixOf(listenerName)}${mechanism.toLowerCase()}.sasl.jaas.config`;
  const text = settings.explicit().get(name);
  if (text === undefined) return undefined;
  const module = jaasModuleOf(text, name);
  loginModuleFor(mechanism, [module], name);
  return module;
}
