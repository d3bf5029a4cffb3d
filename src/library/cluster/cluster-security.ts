/**
 * `tls` and `users` of a cluster: every broker secures its client listener like a single broker,
 * with certificates of one CA. Nodes connect to each other through separate loopback listeners,
 * where they authenticate as a super user. Loaded only by secured clusters.
 */
import {
  INTER_NODE_LISTENER_NAME,
  parseSecurityProtocolMap,
} from '../../config/listener-protocols.ts';
import { SettingsError } from '../../config/settings-error.ts';
import {
  createNodePassword,
  generateLoginSettings,
  generateSuperUserSettings,
  NODE_USER,
} from '../../security/auto/node-login-settings.ts';
import { buildSecurityOverrides } from '../../security/auto/secured-settings.ts';
import {
  type StoredCertificates,
  loadOrCreateCertificates,
} from '../../security/auto/stored-certificates.ts';
import type { Files } from '../../world/files.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { listLocalHosts } from '../../world/node/node-addresses.ts';
import type { Random } from '../../world/random.ts';
import type { ClusterSecurityOptions } from './cluster-settings.ts';
import { CONTAINER_LISTENER_NAME, isWildcardHost } from '../../server/listener-config.ts';

export interface ClusterSecurity {
  readonly certificates: StoredCertificates | undefined;
  /** The password of the nodes' super user. */
  readonly nodePassword: string;
  /**
   * Returns the security settings for one node. They override its other settings, which are passed
   * as `nodeSettings`. Throws SettingsError.
   */
  buildSettings(nodeSettings: ReadonlyMap<string, string>): ReadonlyMap<string, string>;
}

export interface ClusterLocation {
  readonly files: Files;
  readonly random: Random;
  /** Folder of the whole cluster, where the certificates are stored. */
  readonly folder: string;
  readonly host: string;
  /** The host name by which containers reach the cluster. It is added to the certificate. */
  readonly containerHost?: string | undefined;
}

const INTER_NODE_LISTENER = `${INTER_NODE_LISTENER_NAME}://127.0.0.1:0`;
const PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'] as const;

/** Creates or reuses the certificates and credentials. Throws SettingsError. */
export async function createClusterSecurity(
  { tls, users = {} }: ClusterSecurityOptions,
  location: ClusterLocation,
): Promise<ClusterSecurity> {
  const { files, random, folder, host, containerHost } = location;
  if (Object.hasOwn(users, NODE_USER)) {
    throw new SettingsError(
      `${NODE_USER} is the super user that the nodes of a cluster log in as; choose another name`,
    );
  }

  const hosts = new Set([
    ...listLocalHosts(isWildcardHost(host)),
    ...(isWildcardHost(host) ? [] : [host]),
    ...(containerHost === undefined ? [] : [containerHost]),
  ]);
  // Clients check certificates by the machine's clock, even if the cluster has a virtual one.
  const now = new NodeClock().now();
  const certificates =
    tls === undefined ? undefined : await loadOrCreateCertificates(files, folder, [...hosts], now);

  const autoSecurity = { certificates, users: new Map(Object.entries(users)) };
  const password = createNodePassword(random);
  return {
    certificates,
    nodePassword: password,
    buildSettings: (nodeSettings) => {
      const clientSecuritySettings = buildSecurityOverrides(nodeSettings, autoSecurity);
      const securedSettings = new Map([...nodeSettings, ...clientSecuritySettings]);
      const interNodeSettings = generateInterNodeSettings(securedSettings, password);
      return new Map([...clientSecuritySettings, ...interNodeSettings]);
    },
  };
}

function* generateInterNodeSettings(
  nodeSettings: ReadonlyMap<string, string>,
  password: string,
): Iterable<readonly [string, string]> {
  const containerProtocol = parseSecurityProtocolMap(nodeSettings).get(CONTAINER_LISTENER_NAME);
  const protocolMappings = [
    ...PROTOCOLS.map((name) => `${name}:${name}`),
    `CONTROLLER:SASL_PLAINTEXT`,
    `${INTER_NODE_LISTENER_NAME}:SASL_PLAINTEXT`,
    ...(containerProtocol ? [`${CONTAINER_LISTENER_NAME}:${containerProtocol}`] : []),
  ];
  yield ['listener.security.protocol.map', protocolMappings.join(',')];
  yield ['sasl.mechanism.controller.protocol', 'PLAIN'];
  yield* generateLoginSettings('CONTROLLER', password);
  yield* generateSuperUserSettings(nodeSettings);

  if (nodeSettings.get('process.roles') !== 'broker') return;

  yield ['inter.broker.listener.name', INTER_NODE_LISTENER_NAME];
  yield ['sasl.mechanism.inter.broker.protocol', 'PLAIN'];
  for (const name of ['listeners', 'advertised.listeners']) {
    if (nodeSettings.has(name)) yield [name, `${nodeSettings.get(name)},${INTER_NODE_LISTENER}`];
  }
  yield* generateLoginSettings(INTER_NODE_LISTENER_NAME, password);
}
