/**
 * Turns the options `tls` and `users` (`--tls auto`, `--user`) into settings. Loaded only if one of
 * them is set.
 */
import { splitCommaList } from '../config/list.ts';
import { buildSecurityOverrides } from '../security/auto/secured-settings.ts';
import {
  type StoredCertificates,
  loadOrCreateCertificates,
} from '../security/auto/stored-certificates.ts';
import type { Files } from '../world/files.ts';
import { NodeClock } from '../world/node/node-clock.ts';
import { listLocalHosts } from '../world/node/node-addresses.ts';
import { isWildcardHost } from '../server/listener-config.ts';
import type { BrokerSources } from './options.ts';
import { describeEmptiedValue, findEmptyVariable } from '../broker/settings/empty-variables.ts';
import type { SettingsSource } from '../broker/settings/settings.ts';
import { createIgnoredDirectory } from '../log/directories/ignored-directory.ts';
import { willBeRemoved } from '../world/node/node-temporary.ts';

export interface AutoSecurity {
  /** The settings for TLS and the users. They override all other sources. */
  readonly source: SettingsSource;
  readonly certificates: StoredCertificates | undefined;
}

const DEFAULT_LISTENERS = 'PLAINTEXT://:9092';
const LISTENER_HOST_PATTERN = /^[^:]*:\/\/(.*):-?\d+$/;

/** Returns the settings and certificates for the options. Throws SettingsError. */
export async function createAutoSecurity(
  {
    tls,
    users = {},
    published: publishedAddress,
  }: Pick<BrokerSources, 'tls' | 'users' | 'published'>,
  sources: readonly SettingsSource[],
  files: Files,
  checkDirectory: (path: string) => void,
): Promise<AutoSecurity> {
  const explicitSettings = new Map([
    ['listeners', DEFAULT_LISTENERS],
    ...sources.flatMap(({ values }) => [...values]),
  ]);

  const addresses = ['listeners', 'advertised.listeners'].flatMap((name) =>
    splitCommaList(explicitSettings.get(name) ?? ''),
  );
  const listenerHosts = addresses.map(
    (address) => LISTENER_HOST_PATTERN.exec(address)?.[1]?.replace(/^\[(.*)\]$/, '$1') ?? '',
  );

  const hosts = new Set([
    ...listLocalHosts(listenerHosts.some(isWildcardHost)),
    ...listenerHosts.filter((host) => !isWildcardHost(host)),
    ...(publishedAddress === undefined ? [] : [publishedAddress.host]),
  ]);

  // Clients check certificates by the machine's clock, even if the broker has a virtual one.
  const now = new NodeClock().now();
  const folder = getFirstDataDirectory(sources);
  if (tls !== undefined) {
    checkDirectory(folder);
    createIgnoredDirectory(files, folder, willBeRemoved(folder));
  }

  const certificates =
    tls === undefined ? undefined : await loadOrCreateCertificates(files, folder, [...hosts], now);

  const values = buildSecurityOverrides(explicitSettings, {
    certificates,
    users: new Map(Object.entries(users)),
    findWrittenName: (setting) =>
      sources.findLast((source) => source.values.has(setting))?.written?.get(setting),
  });

  const emptyVariable = findEmptyVariable(sources, 'allow.everyone.if.no.acl.found');
  const warnings =
    emptyVariable !== undefined && values.has('authorizer.class.name')
      ? [describeEmptiedValue(emptyVariable, '--user')]
      : [];

  const origin = tls === undefined ? '--user' : '--tls auto';
  return { source: { origin, values, warnings }, certificates };
}

/** Returns the first data directory, which stores the certificates. */
function getFirstDataDirectory(sources: readonly SettingsSource[]): string {
  const effectiveSource =
    sources.findLast(({ values }) => values.has('log.dirs')) ??
    sources.findLast(({ values }) => values.has('log.dir'));
  const text =
    effectiveSource?.values.get('log.dirs') ?? effectiveSource?.values.get('log.dir') ?? '';
  return effectiveSource?.isOnePath === true ? text : (splitCommaList(text)[0] ?? '');
}
