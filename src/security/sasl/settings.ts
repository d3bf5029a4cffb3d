/**
 * Reads the SASL settings. `listener.name.<listener>.<mechanism>.<config>` takes precedence over
 * `listener.name.<listener>.<config>`, which takes precedence over the broker-wide config.
 */
import type { BrokerConfigs } from '../../config/reader.ts';
import { BROKER_CONFIGS_BY_NAME } from '../../config/sources.ts';
import { type JaasModule, parseJaasModule } from '../jaas.ts';
import { selectLoginModule } from '../login-modules.ts';
import type { MechanismSettings, SaslResources } from './mechanism.ts';

const toListenerPrefix = (listenerName: string): string =>
  `listener.name.${listenerName.toLowerCase()}.`;

/** Returns the value of a config for a listener, or undefined if it has none. */
export function getListenerConfig(
  settings: BrokerConfigs,
  listenerName: string,
  name: string,
): string | undefined {
  const explicitConfigs = settings.explicit();
  return (
    explicitConfigs.get(toListenerPrefix(listenerName) + name) ??
    explicitConfigs.get(name) ??
    BROKER_CONFIGS_BY_NAME.get(name)?.default ??
    undefined
  );
}

/**
 * Collects the login module and the configs of one mechanism on one listener. Throws SettingsError
 * if the JAAS text is invalid or the login module is unknown.
 */
export function readMechanismSettings(
  settings: BrokerConfigs,
  listenerName: string,
  mechanism: string,
  resources: SaslResources,
): MechanismSettings {
  const mechanismPrefix = `${toListenerPrefix(listenerName)}${mechanism.toLowerCase()}.`;
  return {
    listenerName,
    mechanism,
    loginModule: readLoginModule(settings, listenerName, mechanism),
    getConfig: (name) =>
      settings.explicit().get(mechanismPrefix + name) ??
      getListenerConfig(settings, listenerName, name),
    getSystemProperty: (name) =>
      settings.systemProperties?.get(name) ?? settings.explicit().get(name),
    imitatesReleaseBefore: (major, minor) =>
      settings.imitatesReleaseBefore?.(major, minor) ?? false,
    ...resources,
  };
}

/**
 * Parses `listener.name.<listener>.<mechanism>.sasl.jaas.config`; undefined if it is not set.
 * Throws SettingsError if the JAAS text is invalid or the login module is unknown.
 */
export function readLoginModule(
  settings: BrokerConfigs,
  listenerName: string,
  mechanism: string,
): JaasModule | undefined {
  const name = `${toListenerPrefix(listenerName)}${mechanism.toLowerCase()}.sasl.jaas.config`;
  const text = settings.explicit().get(name);
  if (text === undefined) return undefined;

  const module = parseJaasModule(text, name);
  // Called only because it throws for an unknown class.
  selectLoginModule(mechanism, [module], name);
  return module;
}
