/** Options of a forked broker or cluster, which starts with a copy of the original's data. */
import { SettingsError } from '../../config/settings-error.ts';
import type { Clock } from '../../world/clock.ts';
import { VirtualClock } from '../../world/virtual-clock.ts';
import type { ClusterSources } from '../clusters/cluster-options.ts';
import { checkShared } from '../clusters/cluster-settings.ts';
import type { BrokerOptions, BrokerSources } from '../options.ts';
import type { SettingsSource } from '../settings/settings.ts';

/** These options work as in `Broker.start`. The fork inherits all other options. */
export type ForkOptions = Pick<BrokerOptions, 'port' | 'dataDir' | 'settings' | 'log' | 'logLevel' | 'onFatal'>;
/** These options work as in `Cluster.start`. */
export type ClusterForkOptions = Pick<BrokerOptions, 'dataDir' | 'settings' | 'log' | 'logLevel'>;

const OF_CLUSTER: readonly string[] = ['dataDir', 'settings', 'log', 'logLevel'] satisfies (keyof ClusterForkOptions)[];
const OF_BROKER: readonly string[] = ['port', ...OF_CLUSTER, 'onFatal'];
/** Settings that a fork does not inherit: directories and advertised addresses. */
const NOT_INHERITED = ['log.dirs', 'log.dir', 'metadata.log.dir', 'advertised.listeners'];

export function forkedSources(first: BrokerSources, clock: Clock, { port = 0, ...options }: ForkOptions): BrokerSources {
  check({ port, ...options }, OF_BROKER);
  return { ...inherited(first, clock, options), port: Number(port) };
}

export function forkedClusterSources(first: ClusterSources, clock: Clock, options: ClusterForkOptions): ClusterSources {
  check(options, OF_CLUSTER);
  checkShared(Object.keys(options.settings ?? {}), 'settings');
  return { ...first, shared: inherited(first.shared, clock, options) };
}

function check(options: object, allowed: readonly string[]): void {
  const unknown = Object.keys(options).find((name) => !allowed.includes(name));
  if (unknown !== undefined) throw new SettingsError(`fork has no option ${unknown}; there are ${allowed.join(', ')}`);
}

function inherited(first: BrokerSources, clock: Clock, { settings = {}, ...given }: Omit<ForkOptions, 'port'>): BrokerSources {
  // Callbacks and the process belong to the original broker alone.
  const { onFatal: _fatal, onTransactionStep: _step, ownsProcess: _owns, ...heard } = first;
  const { port: _port, dataDir: _dataDir, published: _published, control: _control, faults: _faults, ...shared } = heard;
  const { schemaRegistry, ...others } = shared;
  const own = new Map<string, string>();
  for (const [name, value] of Object.entries(settings)) if (value !== undefined) own.set(name, String(value));
  return {
    ...others,
    ...given,
    ...(schemaRegistry === undefined ? {} : { schemaRegistry: { schemas: schemaRegistry.schemas, port: 0 } }),
    ...(clock instanceof VirtualClock ? { clock: new VirtualClock(clock.now()) } : {}),
    sources: [...first.sources.map(elsewhere), { origin: 'settings', values: own }],
  };
}

/** Returns the source with the same listeners on free ports. */
function elsewhere(source: SettingsSource): SettingsSource {
  const values = new Map([...source.values].filter(([name]) => !NOT_INHERITED.includes(name)));
  const listeners = values.get('listeners');
  if (listeners !== undefined) values.set('listeners', listeners.replaceAll(/:\d+(?=\s*(?:,|$))/g, ':0'));
  return { ...source, values };
}
