/**
 * Converts `--tls auto` and `--user` to Apache Kafka's own configs, for listeners without security.
 */
import { splitCommaList } from '../../config/list.ts';
import { parseSecurityProtocolMap } from '../../config/listener-protocols.ts';
import { SettingsError } from '../../config/settings-error.ts';
import {
  IAM_MECHANISM,
  formatJaasConfig,
  LOGIN_MODULES,
  toJaasUserOptions,
} from '../login-modules.ts';
import type { StoredCertificates } from './stored-certificates.ts';

export interface AutoSecurityOptions {
  readonly certificates: StoredCertificates | undefined;
  readonly users: ReadonlyMap<string, string>;
  /**
   * Returns the name under which the user has written a setting, such as an environment variable,
   * for error messages.
   */
  readonly findWrittenName?: (setting: string) => string | undefined;
}

/**
 * The mechanisms that `--user` enables. All users can authenticate with each of them, because the
 * broker knows their passwords.
 */
const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] as const;

const ENABLED_MECHANISMS_CONFIG = 'sasl.enabled.mechanisms';
const CLIENT_AUTH_CONFIG = 'ssl.client.auth';
const PROTOCOL_MAP_CONFIG = 'listener.security.protocol.map';
const PROTOCOLS: ReadonlySet<string> = new Set(['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL']);

const CONFIGS_WITH_LISTENER_NAMES = [
  'listeners',
  'advertised.listeners',
  'inter.broker.listener.name',
  'security.inter.broker.protocol',
];

/**
 * Returns the settings that add TLS and SASL to the listeners in `settings`, except those of
 * controllers. Throws SettingsError, for example if a listener already has TLS or SASL.
 */
export function buildSecurityOverrides(
  settings: ReadonlyMap<string, string>,
  { certificates, users, findWrittenName }: AutoSecurityOptions,
): Map<string, string> {
  const overrides = new Map<string, string>();
  const protocolByListener = parseSecurityProtocolMap(settings);
  const controllerListenerNames = settings.get('controller.listener.names') ?? 'CONTROLLER';
  const controllerListeners = new Set(
    splitCommaList(controllerListenerNames).map((name) => name.toUpperCase()),
  );

  const newNameByOldName = new Map<string, string>();
  for (const listener of splitCommaList(settings.get('listeners') ?? '')) {
    const name = listener.slice(0, Math.max(0, listener.indexOf(':'))).toUpperCase();
    if (name === '' || controllerListeners.has(name)) continue;
    const protocol = protocolByListener.get(name) ?? name;
    // Leaves a listener with an unknown protocol unchanged. The later validation of the settings
    // rejects it.
    if (!PROTOCOLS.has(protocol)) continue;

    const addsTls = certificates !== undefined;
    const addsUsers = users.size > 0;
    if (addsTls) requireListenerWithoutTls(settings, name, protocol);
    if (addsUsers) requireListenerWithoutSasl(name, protocol);

    const securedProtocol = upgradeProtocol(protocol, addsTls, addsUsers);
    // If the listener's name is its protocol, the name changes together with the protocol.
    const newName = name === protocol ? securedProtocol : name;
    if (addsTls) requireNoStoreFiles(settings, name, newName, findWrittenName);
    newNameByOldName.set(name, newName);
    protocolByListener.set(newName, securedProtocol);

    const usesIam = isIamEnabled(settings, [name, newName]);
    const listenerSettings = buildListenerSettings(newName, { certificates, users }, usesIam);
    for (const [setting, value] of listenerSettings) overrides.set(setting, value);

    // Copies `ssl.client.auth` to the listener's prefix, because a SASL_SSL listener ignores the
    // broker-wide setting (KIP-684).
    if (securedProtocol === 'SASL_SSL') {
      const clientAuth = findClientAuth(settings, name, protocol);
      if (clientAuth?.trim().toLowerCase().startsWith('requ') === true) {
        overrides.set(toClientAuthConfig(newName), clientAuth);
      }
    }
  }

  // Copies `listener.name.OLD.*` to the new name of a renamed listener, which would otherwise lose
  // these settings.
  for (const [setting, value] of settings) {
    const [, name = '', suffix = ''] = /^listener\.name\.([^.]+)(\..+)$/.exec(setting) ?? [];
    const newName = newNameByOldName.get(name.toUpperCase())?.toLowerCase();
    if (newName !== undefined && newName !== name) {
      overrides.set(`listener.name.${newName}${suffix}`, value);
    }
  }

  for (const setting of CONFIGS_WITH_LISTENER_NAMES) {
    if (settings.has(setting)) {
      overrides.set(setting, renameListeners(settings.get(setting) ?? '', newNameByOldName));
    }
  }

  if (settings.has(PROTOCOL_MAP_CONFIG)) {
    const entries = [...protocolByListener].map(([name, protocol]) => `${name}:${protocol}`);
    overrides.set(PROTOCOL_MAP_CONFIG, entries.join(','));
  }

  if (users.size > 0 && !settings.has('authorizer.class.name')) {
    overrides.set(
      'authorizer.class.name',
      'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    );
    // Without this, the added authorizer would lock out the users until someone creates ACLs.
    if (!settings.has('allow.everyone.if.no.acl.found')) {
      overrides.set('allow.everyone.if.no.acl.found', 'true');
    }
  }

  return overrides;
}

/** Returns the name under which a config is set for a listener with one of these names. */
function findListenerSetting(
  settings: ReadonlyMap<string, string>,
  listenerNames: readonly string[],
  config: string,
): string | undefined {
  const prefixedNames = listenerNames.map(
    (name) => `listener.name.${name.toLowerCase()}.${config}`,
  );
  return [...prefixedNames, config].find((setting) => settings.has(setting));
}

function requireListenerWithoutTls(
  settings: ReadonlyMap<string, string>,
  name: string,
  protocol: string,
): void {
  if (!protocol.endsWith('SSL')) return;

  const hasCertificate = ['ssl.keystore.location', 'ssl.keystore.key'].some(
    (config) => findListenerSetting(settings, [name], config) !== undefined,
  );
  throw new SettingsError(
    hasCertificate
      ? `--tls auto makes certificates, and listener ${name} (${protocol}) has its own; leave out --tls auto`
      : `--tls auto adds TLS to listeners, and listener ${name} (${protocol}) already uses it, but has no certificate; declare it as ${protocol.replace(/SSL$/, 'PLAINTEXT')}, or leave out --tls auto and set ssl.keystore.location`,
  );
}

function requireListenerWithoutSasl(name: string, protocol: string): void {
  if (!protocol.startsWith('SASL_')) return;

  throw new SettingsError(
    `--user adds SASL to listeners, and listener ${name} (${protocol}) already uses it; leave out --user and add the users to the listener's own settings, or declare it as ${protocol.replace('SASL_', '')}`,
  );
}

const STORE_BY_LOCATION_CONFIG = {
  'ssl.keystore.location': 'a key store with a certificate of its CA',
  'ssl.truststore.location': 'a trust store with only its CA',
};

/**
 * Refuses `--tls auto` for a listener that has a key store or trust store file. The listener would
 * fail later anyway, but its error would name a generated setting that the user has not written.
 */
function requireNoStoreFiles(
  settings: ReadonlyMap<string, string>,
  name: string,
  newName: string,
  findWrittenName: AutoSecurityOptions['findWrittenName'],
): void {
  for (const [config, store] of Object.entries(STORE_BY_LOCATION_CONFIG)) {
    const setting = findListenerSetting(settings, [name, newName], config);
    if (setting === undefined) continue;

    throw new SettingsError(
      `--tls auto gives listener ${name} ${store}, and ${findWrittenName?.(setting) ?? setting} is set, too; remove that setting, or leave out --tls auto and declare the listener with TLS and your own stores`,
    );
  }
}

function upgradeProtocol(protocol: string, addsTls: boolean, addsUsers: boolean): string {
  const transport = addsTls || protocol.endsWith('SSL') ? 'SSL' : 'PLAINTEXT';
  return addsUsers || protocol.startsWith('SASL') ? `SASL_${transport}` : transport;
}

const toClientAuthConfig = (listenerName: string): string =>
  `listener.name.${listenerName.toLowerCase()}.${CLIENT_AUTH_CONFIG}`;

/**
 * Finds `ssl.client.auth` for a listener. If the flags rename the listener, as from PLAINTEXT to
 * SSL or SASL_SSL, the user may have set it under the new name.
 */
function findClientAuth(
  settings: ReadonlyMap<string, string>,
  name: string,
  protocol: string,
): string | undefined {
  const laterNames = name === protocol && protocol !== 'SSL' ? ['SASL_SSL'] : [];
  if (name === 'PLAINTEXT' && protocol === name) laterNames.push('SSL');

  return [...[name, ...laterNames].map(toClientAuthConfig), CLIENT_AUTH_CONFIG]
    .map((config) => settings.get(config))
    .find((value) => value !== undefined);
}

function isIamEnabled(
  settings: ReadonlyMap<string, string>,
  listenerNames: readonly string[],
): boolean {
  const listenerMechanisms = listenerNames
    .map((name) => settings.get(`listener.name.${name.toLowerCase()}.${ENABLED_MECHANISMS_CONFIG}`))
    .find(Boolean);
  const mechanisms = listenerMechanisms ?? settings.get(ENABLED_MECHANISMS_CONFIG) ?? '';
  return splitCommaList(mechanisms).includes(IAM_MECHANISM);
}

function* buildListenerSettings(
  name: string,
  { certificates, users }: AutoSecurityOptions,
  usesIam: boolean,
): Iterable<readonly [string, string]> {
  const prefix = `listener.name.${name.toLowerCase()}`;
  if (certificates !== undefined) {
    yield [`${prefix}.ssl.keystore.type`, 'PEM'];
    yield [`${prefix}.ssl.keystore.certificate.chain`, certificates.server.certificate];
    yield [`${prefix}.ssl.keystore.key`, certificates.server.key];
    yield [`${prefix}.ssl.truststore.type`, 'PEM'];
    yield [`${prefix}.ssl.truststore.certificates`, certificates.ca];
  }

  if (users.size === 0) return;
  const mechanisms = usesIam ? ([...MECHANISMS, IAM_MECHANISM] as const) : MECHANISMS;
  yield [`${prefix}.${ENABLED_MECHANISMS_CONFIG}`, mechanisms.join(',')];
  for (const mechanism of mechanisms) {
    const text = formatJaasConfig(LOGIN_MODULES[mechanism], toJaasUserOptions(users));
    yield [`${prefix}.${mechanism.toLowerCase()}.sasl.jaas.config`, text];
  }
}

/** Renames listeners in a config value: a name, `name://...`, or a list of these. */
const renameListeners = (text: string, newNameByOldName: ReadonlyMap<string, string>): string =>
  text.replaceAll(
    /(^|,)(\s*)([\w-]+)(?=\s*(?:$|,|:))/g,
    (_match, separator: string, whitespace: string, name: string) => {
      const newName = newNameByOldName.get(name.toUpperCase()) ?? name;
      return `${separator}${whitespace}${newName}`;
    },
  );
