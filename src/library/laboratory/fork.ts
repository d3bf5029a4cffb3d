/** Options of a forked broker or cluster, which starts with a copy of the original's data. */
import { rejectUnknownOptions } from '../../basics/unknown-option.ts';
import { DIRECTORY_SETTINGS } from '../../config/directory-settings.ts';
import { SettingsError } from '../../config/settings-error.ts';
import type { Clock } from '../../world/clock.ts';
import { VirtualClock } from '../../world/virtual-clock.ts';
import type { ClusterSources } from '../cluster/cluster-options.ts';
import { rejectPerNodeSettings } from '../cluster/cluster-settings.ts';
import type { BrokerOptions, BrokerSources } from '../options.ts';
import type { SettingsSource } from '../../broker/settings/settings.ts';

/** These options work as in `Broker.start`. The fork inherits all other options. */
export type ForkOptions = Pick<
  BrokerOptions,
  'port' | 'dataDir' | 'settings' | 'log' | 'logLevel' | 'onFatal'
>;

/** These options work as in `Cluster.start`. */
export type ClusterForkOptions = Pick<BrokerOptions, 'dataDir' | 'settings' | 'log' | 'logLevel'>;

const CLUSTER_FORK_OPTIONS: readonly string[] = [
  'dataDir',
  'settings',
  'log',
  'logLevel',
] satisfies (keyof ClusterForkOptions)[];

const BROKER_FORK_OPTIONS: readonly string[] = ['port', ...CLUSTER_FORK_OPTIONS, 'onFatal'];
/** Settings that a fork does not inherit: directories and advertised addresses. */
const UNINHERITED_SETTINGS = [...DIRECTORY_SETTINGS, 'advertised.listeners'];

export function buildForkStartOptions(
  parentSources: BrokerSources,
  clock: Clock,
  { port = 0, ...options }: ForkOptions,
): BrokerSources {
  rejectUnknownOptions('fork', options, BROKER_FORK_OPTIONS, createSettingsError);
  return { ...inheritSources(parentSources, clock, options), port: Number(port) };
}

export function buildClusterForkStartOptions(
  parentSources: ClusterSources,
  clock: Clock,
  options: ClusterForkOptions,
): ClusterSources {
  rejectUnknownOptions('fork', options, CLUSTER_FORK_OPTIONS, createSettingsError);
  rejectPerNodeSettings(Object.keys(options.settings ?? {}), 'settings');
  return {
    ...parentSources,
    places: undefined,
    sharedSources: inheritSources(parentSources.sharedSources, clock, options),
  };
}

const createSettingsError = (message: string): Error => new SettingsError(message);

function inheritSources(
  parentSources: BrokerSources,
  clock: Clock,
  { settings = {}, ...overrides }: Omit<ForkOptions, 'port'>,
): BrokerSources {
  // A fork inherits neither the callbacks nor `ownsProcess`, which apply only to the original
  // broker.
  const {
    onFatal: _fatal,
    onTransactionStep: _step,
    ownsProcess: _ownsProcess,
    ...optionsWithoutCallbacks
  } = parentSources;
  const {
    port: _port,
    dataDir: _dataDir,
    published: _published,
    forContainers: _forContainers,
    control: _control,
    faults: _faults,
    ...sharedOptions
  } = optionsWithoutCallbacks;
  const { schemaRegistry, ...inheritedOptions } = sharedOptions;

  const forkSettings = new Map<string, string>();
  for (const [name, value] of Object.entries(settings)) {
    if (value !== undefined) forkSettings.set(name, String(value));
  }

  return {
    ...inheritedOptions,
    ...overrides,
    ...(schemaRegistry === undefined
      ? {}
      : { schemaRegistry: { schemas: schemaRegistry.schemas, port: 0 } }),
    ...(clock instanceof VirtualClock ? { clock: new VirtualClock(clock.now()) } : {}),
    sources: [
      ...parentSources.sources.map(withFreePorts),
      { origin: 'settings', values: forkSettings },
    ],
  };
}

/** Returns the source with its listeners on free ports, and without `UNINHERITED_SETTINGS`. */
function withFreePorts(source: SettingsSource): SettingsSource {
  const values = new Map(
    [...source.values].filter(([name]) => !UNINHERITED_SETTINGS.includes(name)),
  );

  const listeners = values.get('listeners');
  if (listeners !== undefined) {
    values.set('listeners', listeners.replaceAll(/:\d+(?=\s*(?:,|$))/g, ':0'));
  }
  return { ...source, values };
}
