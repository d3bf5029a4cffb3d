/** Options of `Cluster.start`. They are validated in the same way as the options of `Broker.start`. */
import {
  type BrokerOptions,
  type BrokerSources,
  checked,
  counted,
  isNamed,
  type Kind,
  OPTIONS,
  shown,
  sourcesOf,
} from '../options.ts';
import { checkShared, MOST_BROKERS, MOST_CONTROLLERS, type NodeCounts } from './cluster-settings.ts';
import { SettingsError } from '../../config/settings-error.ts';

export interface ClusterOptions extends Omit<BrokerOptions, 'port' | 'clock' | 'world' | 'onFatal' | 'onTransactionStep'> {
  /** Number of brokers, 3 by default. The controllers are additional nodes. */
  readonly brokers?: number;
  /** Number of controllers, 1 by default. With 3, the cluster survives the loss of any one node. */
  readonly controllers?: number;
  /** `virtual`: time advances only by `cluster.time.advance`, from the current time or from the given time. */
  readonly clock?: 'virtual' | { readonly virtual: Date | number };
}

export interface ClusterSources extends NodeCounts {
  readonly shared: BrokerSources;
}

const upTo = (most: number): Kind => ({
  described: `a whole number from 1 to ${most}`,
  has: (value) => counted.has(value) && Number(value) <= most,
});

const { port: _port, world: _world, onFatal: _fatal, onTransactionStep: _step, ...OF_ALL_NODES } = OPTIONS;
const CLUSTER_OPTIONS: Readonly<Record<keyof ClusterOptions, Kind>> = {
  brokers: upTo(MOST_BROKERS),
  controllers: upTo(MOST_CONTROLLERS),
  ...OF_ALL_NODES,
  clock: {
    described: "'virtual' or { virtual: new Date('2030-01-01') }",
    has: (value) => value === 'virtual' || (isNamed(value) && 'virtual' in value && OPTIONS.clock.has(value)),
  },
};

export function clusterSourcesOf(given: ClusterOptions): ClusterSources {
  if (!isNamed(given)) throw new SettingsError(`Cluster.start takes an object such as { brokers: 3 }, not ${shown(given)}`);
  const warnings: string[] = [];
  const {
    brokers = 3,
    controllers = 1,
    ...others
  } = checked('Cluster.start', given, CLUSTER_OPTIONS, warnings) as ClusterOptions;
  checkShared(Object.keys(others.settings ?? {}), 'settings');
  return { brokers, controllers, shared: sourcesOf(others, warnings) };
}
