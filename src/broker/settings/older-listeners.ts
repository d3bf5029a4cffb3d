/**
 * Derives `listeners` when it is not set: container images use the ports of `advertised.listeners` from environment variables,
 * and releases before 3.0 had `host.name`, `port`, `advertised.host.name` and `advertised.port`.
 */
import { controllerAddresses, listedVoters, namesSeveralControllers } from '../roles.ts';
import { Settings, type SettingsSource } from './settings.ts';
import { isLoopback } from '../../server/listener-config.ts';

const DEFAULT_PORT = '9092';
const OLDER = ['host.name', 'port', 'advertised.host.name', 'advertised.port'] as const;
const ADVERTISED_HOST = /:\/\/(?:\[[^\]]*\]|[^:,[]*):(\d+)/g;

/** Puts a source with the derived listeners first. `port` is an explicit option and overrides any `port` setting. */
export function withListeners(sources: readonly SettingsSource[], port?: number): readonly SettingsSource[] {
  const isSet = (name: string): boolean => sources.some(({ values }) => values.has(name));
  if (isSet('listeners')) return sources;
  const variables = sources.find(({ written }) => written !== undefined);
  const advertised = variables?.values.get('advertised.listeners');
  if (advertised !== undefined) {
    const listeners = advertised.replaceAll(ADVERTISED_HOST, (_all, port: string) => `://:${port === '0' ? DEFAULT_PORT : port}`);
    return [{ origin: variables?.origin ?? '', values: new Map([['listeners', listeners]]) }, ...sources];
  }
  return isSet('advertised.listeners') || !OLDER.some(isSet) ? sources : withOlderAddresses(sources, port);
}

function withOlderAddresses(sources: readonly SettingsSource[], asked?: number): readonly SettingsSource[] {
  const given = (name: (typeof OLDER)[number]): string | undefined =>
    sources
      .findLast(({ values }) => values.has(name))
      ?.values.get(name)
      ?.trim();
  const host = given('host.name') ?? '';
  const port = asked ?? given('port') ?? DEFAULT_PORT;
  const values = new Map([['listeners', `PLAINTEXT://${host}:${port}`]]);
  const [advertisedHost, advertisedPort] = [given('advertised.host.name'), given('advertised.port')];
  if (advertisedHost !== undefined || advertisedPort !== undefined)
    values.set('advertised.listeners', `PLAINTEXT://${advertisedHost ?? host}:${advertisedPort ?? port}`);
  const old = OLDER.filter((name) => given(name) !== undefined).join(', ');
  const today = [...values].map(([name, value]) => `${name}=${value}`).join(' and ');
  const rest = sources.map((source) => ({
    ...source,
    values: new Map([...source.values].filter(([name]) => !(OLDER as readonly string[]).includes(name))),
  }));
  return [
    { origin: 'older settings', values, warnings: [`settings of older releases, ${old}: they are read as ${today}`] },
    ...rest,
  ];
}

const NAMED_HOST = /:\/\/([A-Za-z][\w.-]*):/g;

/** Whether the settings show that other nodes have to reach this one, whose listeners have these hosts. */
function isAmongOthers(settings: Settings, ownHosts: ReadonlySet<string>): boolean {
  if (settings.list('process.roles').length === 1 || namesSeveralControllers(settings)) return true;
  const isOther = ({ host }: { readonly host: string }): boolean => !ownHosts.has(host) && !isLoopback(host);
  return listedVoters(settings).length === 0 && controllerAddresses(settings).some(isOther);
}

/**
 * Compose files bind listeners to the container's host name. Outside the container, a single broker listens on loopback. A node
 * of a cluster keeps the name, and fails to start unless it resolves.
 */
export async function withKnownHosts(
  sources: readonly SettingsSource[],
  addressOf: (host: string) => Promise<string>,
  like?: string,
): Promise<readonly SettingsSource[]> {
  const last = sources.findLast(({ values }) => values.has('listeners'));
  const listeners = last?.values.get('listeners') ?? '';
  if (last?.written === undefined) return sources;
  const hosts = new Set([...listeners.matchAll(NAMED_HOST)].map(([, host = '']) => host));
  hosts.delete('localhost');
  const unknown = new Set<string>();
  for (const host of hosts) await addressOf(host).catch(() => unknown.add(host));
  if (unknown.size === 0 || isAmongOthers(new Settings(sources, { like }), hosts)) return sources;
  const values = new Map(last.values).set(
    'listeners',
    listeners.replaceAll(NAMED_HOST, (all, host: string) => (unknown.has(host) ? '://127.0.0.1:' : all)),
  );
  const warning = `listeners (${last.origin}) name ${[...unknown].join(', ')}, which cannot be resolved; 127.0.0.1 is used instead`;
  return sources.map((source) => (source === last ? { ...last, values, warnings: [...(last.warnings ?? []), warning] } : source));
}
