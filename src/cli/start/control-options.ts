/** Configures the broker's HTTP control interface and its schema registry, for several commands. */
import type { Environment } from '../../basics/environment.ts';
import type { OptionValues } from '../../library/description/description.ts';
import type { ControlConfig } from '../../library/laboratory/control-config.ts';
import type { BrokerSources } from '../../library/options.ts';
import type { OwnRegistryConfig } from '../../library/registry/own-registry-config.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { valueFlag } from '../framework/flags.ts';

export const REGISTRY_CA_FLAG = valueFlag(
  'FILE',
  'PEM file with the CA of a registry that uses https',
  {
    defaultDescription: '`BLUMFELD_SCHEMA_REGISTRY_CA`, else the CAs that Node.js trusts',
  },
);

/** The port that clients of Confluent's registry expect. */
export const DEFAULT_REGISTRY_PORT = 8081;

/** Port 0 moves every port, so that several checkouts of a project can run at once. */
export const getDefaultRegistryPort = ({ port }: OptionValues): number =>
  port === 0 ? 0 : DEFAULT_REGISTRY_PORT;

/** Further host names that requests may have in their Host header. */
export const listHostNames = ({ controlHosts }: OptionValues): string[] =>
  controlHosts.flatMap((names) => names.split(','));

export function requireValidToken(token: string | undefined): string | undefined {
  if (token !== undefined && !/^[\w.~+/=-]{16,}$/.test(token)) {
    throw new SettingsError(
      'BLUMFELD_CONTROL_TOKEN takes at least 16 letters, digits and -._~+/=; leave it out for a new one with each start',
    );
  }
  return token;
}

/** Returns undefined if the control interface is disabled. */
export function toControlConfig(values: OptionValues): ControlConfig | undefined {
  const { control, controlToken, schemaRegistry, schemaRegistryCa } = values;
  if (values.noControl || control === false) return undefined;

  return {
    port: control?.port ?? (values.port === 0 ? 0 : undefined),
    names: listHostNames(values),
    token: requireValidToken(controlToken),
    schemaRegistry: typeof schemaRegistry === 'string' ? schemaRegistry : undefined,
    schemaRegistryCa,
  };
}

/**
 * Finds the variables with which Confluent's registry would ask for a login or a client
 * certificate. The broker's own registry does not apply them.
 */
export function readRegistryLogin(
  environment: Environment,
): Pick<OwnRegistryConfig, 'ignoredVariables' | 'demandsLogin'> {
  const ignoredVariables = Object.keys(environment)
    .filter((name) => /^SCHEMA_REGISTRY_(?:AUTHENTICATION_|SSL_CLIENT_AUTH)/.test(name))
    .filter((name) => !/^(?:none|false)?$/i.test(environment[name]?.trim() ?? ''))
    .sort();
  if (ignoredVariables.length === 0) return {};

  const demandsLogin = ignoredVariables.some((name) =>
    name.includes('_SSL_')
      ? environment[name]?.trim().toLowerCase() !== 'requested'
      : name.endsWith('_METHOD'),
  );
  return { ignoredVariables, demandsLogin };
}

/** Returns the port of `HOST:PORT`, or of a URL without a path. */
export const readPort = (address: string): number =>
  Number(address.slice(address.lastIndexOf(':') + 1));

/** Returns the ports of the HTTP servers whose options have 0. */
export function listChosenHttpPorts(
  options: Pick<BrokerSources, 'schemaRegistry'> & { readonly control?: ControlConfig | undefined },
  registryUrl: string | undefined,
  controlUrl: string | undefined,
): Record<string, number> {
  const ports: Record<string, number> = {};
  if (options.schemaRegistry?.port === 0 && registryUrl) {
    ports['schema registry'] = readPort(registryUrl);
  }
  if (options.control?.port === 0 && controlUrl) ports['control interface'] = readPort(controlUrl);
  return ports;
}

/**
 * Returns the URL for the ready line. It contains the token, unless the user has set one and thus
 * knows it.
 */
export function formatControlUrl(
  {
    controlUrl,
    controlToken,
  }: { readonly controlUrl: string | undefined; readonly controlToken: string | undefined },
  controlConfig: ControlConfig | undefined,
): string | undefined {
  if (controlUrl === undefined) return undefined;
  const query = controlConfig?.token === undefined ? `?token=${controlToken}` : '';
  return `${controlUrl}/${query}`;
}
