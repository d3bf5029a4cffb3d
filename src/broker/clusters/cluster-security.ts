/**
 * `tls` and `users` of a cluster: every broker secures its client listener like a single broker, with certificates of one CA.
 * Nodes connect to each other through separate loopback listeners, where they authenticate as a super user. Loaded only by
 * secured clusters.
 */
import { SettingsError } from '../../config/settings-error.ts';
import { jaasConfigOf, LOGIN_MODULES, userOptions } from '../../security/login-modules.ts';
import { securedSettings } from '../../security/auto/secured-settings.ts';
import { type StoredCertificates, storedCertificates } from '../../security/auto/stored-certificates.ts';
import type { Files } from '../../world/files.ts';
import { NodeClock } from '../../world/node-clock.ts';
import { ownHosts } from '../../world/node-addresses.ts';
import type { Random } from '../../world/random.ts';
import type { ClusterSecurityOptions } from './cluster-settings.ts';
import { isWildcard } from '../../server/listener-config.ts';

export interface ClusterSecurity {
  readonly certificates: StoredCertificates | undefined;
  /** `given`: the node's other settings, which the returned settings override. Throws SettingsError. */
  settingsOf(given: ReadonlyMap<string, string>): ReadonlyMap<string, string>;
}

export interface ClusterLocation {
  readonly files: Files;
  readonly random: Random;
  /** Folder of the whole cluster, where the certificates are stored. */
  readonly folder: string;
  readonly host: string;
}

const NODES = 'NODES';
const NODE_USER = 'blumfeld-node';
const PASSWORD_BYTES = 24;
const NODE_ADDRESS = `${NODES}://127.0.0.1:0`;
const PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'] as const;

/** Creates or reuses the certificates and credentials. Throws SettingsError. */
export async function clusterSecurity(
  { tls, users = {} }: ClusterSecurityOptions,
  location: ClusterLocation,
): Promise<ClusterSecurity> {
  const { files, random, folder, host } = location;
  if (Object.hasOwn(users, NODE_USER))
    throw new SettingsError(`${NODE_USER} is the super user that the nodes of a cluster log in as; choose another name`);
  const hosts = new Set([...ownHosts(isWildcard(host)), ...(isWildcard(host) ? [] : [host])]);
  // Clients check certificates by the machine's clock, even if the cluster has a virtual one.
  const now = new NodeClock().now();
  const certificates = tls === undefined ? undefined : await storedCertificates(files, folder, [...hosts], now);
  const oneFlag = { certificates, users: new Map(Object.entries(users)) };
  const password = random.bytes(PASSWORD_BYTES).toString('base64url');
  return {
    certificates,
    settingsOf: (given) => {
      const secured = securedSettings(given, oneFlag);
      return new Map([...secured, ...betweenNodes(new Map([...given, ...secured]), password)]);
    },
  };
}

function* betweenNodes(given: ReadonlyMap<string, string>, password: string): Iterable<readonly [string, string]> {
  const all = [...PROTOCOLS.map((name) => `${name}:${name}`), `CONTROLLER:SASL_PLAINTEXT`, `${NODES}:SASL_PLAINTEXT`];
  yield ['listener.security.protocol.map', all.join(',')];
  yield ['sasl.mechanism.controller.protocol', 'PLAIN'];
  yield* loginAt('CONTROLLER', password);
  if (given.get('authorizer.class.name')) {
    const others = given.get('super.users') ?? '';
    yield ['super.users', `${others}${others === '' ? '' : ';'}User:${NODE_USER}`];
  }
  if (given.get('process.roles') !== 'broker') return;
  yield ['inter.broker.listener.name', NODES];
  yield ['sasl.mechanism.inter.broker.protocol', 'PLAIN'];
  for (const name of ['listeners', 'advertised.listeners'])
    if (given.has(name)) yield [name, `${given.get(name)},${NODE_ADDRESS}`];
  yield* loginAt(NODES, password);
}

function* loginAt(listener: string, password: string): Iterable<readonly [string, string]> {
  const prefix = `listener.name.${listener.toLowerCase()}`;
  const options = [['username', NODE_USER] as const, ['password', password] as const, ...userOptions([[NODE_USER, password]])];
  yield [`${prefix}.sasl.enabled.mechanisms`, 'PLAIN'];
  yield [`${prefix}.plain.sasl.jaas.config`, jaasConfigOf(LOGIN_MODULES.PLAIN, options)];
}
