/** Converts `--tls auto` and `--user` to Apache Kafka's own configs, for listeners without security. */
import { splitCommaList } from '../../config/list.ts';
import { parseSecurityProtocolMap } from '../../config/listener-protocols.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { IAM, jaasConfigOf, LOGIN_MODULES, userOptions } from '../login-modules.ts';
import type { StoredCertificates } from './stored-certificates.ts';

export interface OneFlag {
  readonly certificates: StoredCertificates | undefined;
  readonly users: ReadonlyMap<string, string>;
}

/** All users can authenticate with each of these mechanisms, because the broker knows their passwords. */
const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'] as const;

const ENABLED = 'sasl.enabled.mechanisms';
const MAP = 'listener.security.protocol.map';
const PROTOCOLS: ReadonlySet<string> = new Set(['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL']);

/** Returns the settings that override `given`. Throws SettingsError. */
export function securedSettings(given: ReadonlyMap<string, string>, { certificates, users }: OneFlag): Map<string, string> {
  const secured = new Map<string, string>();
  const protocols = parseSecurityProtocolMap(given);
  const controllers = new Set(
    splitCommaList(given.get('controller.listener.names') ?? 'CONTROLLER').map((name) => name.toUpperCase()),
  );
  const names = new Map<string, string>();
  for (const listener of splitCommaList(given.get('listeners') ?? '')) {
    const name = listener.slice(0, Math.max(0, listener.indexOf(':'))).toUpperCase();
    if (name === '' || controllers.has(name)) continue;
    const protocol = protocols.get(name) ?? name;
    // Unknown protocols are rejected later, together with other invalid settings.
    if (!PROTOCOLS.has(protocol)) continue;
    const next = protocolWith(name, protocol, certificates !== undefined, users.size > 0);
    // If the listener's name is its protocol, the name changes together with the protocol.
    const nextName = name === protocol ? next : name;
    names.set(name, nextName);
    protocols.set(nextName, next);
    const withIam = asksForIam(given, [name, nextName]);
    for (const [setting, value] of settingsOf(nextName, { certificates, users }, withIam)) secured.set(setting, value);
  }
  for (const [setting, value] of given) {
    const [, name = '', rest = ''] = /^listener\.name\.([^.]+)(\..+)$/.exec(setting) ?? [];
    const nextName = names.get(name.toUpperCase())?.toLowerCase();
    if (nextName !== undefined && nextName !== name) secured.set(`listener.name.${nextName}${rest}`, value);
  }
  for (const setting of ['listeners', 'advertised.listeners', 'inter.broker.listener.name', 'security.inter.broker.protocol'])
    if (given.has(setting)) secured.set(setting, renamed(given.get(setting) ?? '', names));
  if (given.has(MAP)) secured.set(MAP, [...protocols].map(([name, protocol]) => `${name}:${protocol}`).join(','));
  if (users.size > 0 && !given.has('authorizer.class.name')) {
    secured.set('authorizer.class.name', 'org.apache.kafka.metadata.authorizer.StandardAuthorizer');
    if (!given.has('allow.everyone.if.no.acl.found')) secured.set('allow.everyone.if.no.acl.found', 'true');
  }
  return secured;
}

function protocolWith(name: string, protocol: string, withTls: boolean, withUsers: boolean): string {
  const [hadTls, hadUsers] = [protocol.endsWith('SSL'), protocol.startsWith('SASL')];
  if (withTls && hadTls)
    throw new SettingsError(
      `--tls auto makes certificates, and listener ${name} (${protocol}) has its own; leave out --tls auto`,
    );
  if (withUsers && hadUsers)
    throw new SettingsError(
      `--user names users, and listener ${name} (${protocol}) has its own; leave out --user, or add them there`,
    );
  const transport = withTls || hadTls ? 'SSL' : 'PLAINTEXT';
  return withUsers || hadUsers ? `SASL_${transport}` : transport;
}

function asksForIam(given: ReadonlyMap<string, string>, listenerNames: readonly string[]): boolean {
  const own = listenerNames.map((name) => given.get(`listener.name.${name.toLowerCase()}.${ENABLED}`)).find(Boolean);
  return splitCommaList(own ?? given.get(ENABLED) ?? '').includes(IAM);
}

function* settingsOf(name: string, { certificates, users }: OneFlag, withIam: boolean): Iterable<readonly [string, string]> {
  const prefix = `listener.name.${name.toLowerCase()}`;
  if (certificates !== undefined) {
    yield [`${prefix}.ssl.keystore.type`, 'PEM'];
    yield [`${prefix}.ssl.keystore.certificate.chain`, certificates.server.certificate];
    yield [`${prefix}.ssl.keystore.key`, certificates.server.key];
    yield [`${prefix}.ssl.truststore.type`, 'PEM'];
    yield [`${prefix}.ssl.truststore.certificates`, certificates.ca];
  }
  if (users.size === 0) return;
  const mechanisms = withIam ? ([...MECHANISMS, IAM] as const) : MECHANISMS;
  yield [`${prefix}.${ENABLED}`, mechanisms.join(',')];
  for (const mechanism of mechanisms) {
    const text = jaasConfigOf(LOGIN_MODULES[mechanism], userOptions(users));
    yield [`${prefix}.${mechanism.toLowerCase()}.sasl.jaas.config`, text];
  }
}

/** Renames listeners in a config value: a name, `name://...`, or a list of these. */
const renamed = (text: string, names: ReadonlyMap<string, string>): string =>
  text.replaceAll(/(^|,)(\s*)([\w-]+)(?=\s*(?:$|,|:))/g, (_all, before: string, blanks: string, name: string) => {
    return `${before}${blanks}${names.get(name.toUpperCase()) ?? name}`;
  });
