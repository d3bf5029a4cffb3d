/**
 * Options of `Cluster.start`. They are validated in the same way as the options of `Broker.start`.
 */
import { describeOptionValue, isPlainObject } from '../description/validators.ts';
import { isVirtualClockOption } from '../laboratory/clock-option.ts';
import {
  type BrokerOptions,
  type BrokerSources,
  type DescribedSources,
  parseBrokerOptions,
} from '../options.ts';
import { rejectPerNodeSettings, type NodeCounts } from './cluster-settings.ts';
import { SettingsError } from '../../config/settings-error.ts';

export interface ClusterOptions
  extends Omit<BrokerOptions, 'port' | 'clock' | 'world' | 'onFatal' | 'onTransactionStep'> {
  /** Number of brokers, 3 by default. The controllers are additional nodes. */
  readonly brokers?: number;
  /** Number of controllers, 1 by default. With 3, the cluster survives the loss of any one node. */
  readonly controllers?: number;
  /**
   * `virtual`: time advances only by `cluster.time.advance`, from the current time or from the
   * given time.
   */
  readonly clock?: 'virtual' | { readonly virtual: Date | number };
}

export interface NodePlace {
  /** `host:port` at which clients on this machine reach the node. */
  readonly address: string;
  /** With `--for-containers`: the broker's port for containers. */
  readonly containerPort?: number | undefined;
}

export interface ClusterSources extends NodeCounts {
  readonly sharedSources: BrokerSources;
  /** Where the brokers listen, followed by the controllers. Default: on free ports. */
  readonly places?: readonly NodePlace[] | undefined;
  /** Replaces the default of `broker.session.timeout.ms`, unless `kafkaDefaults` is set. */
  readonly sessionTimeoutMs?: number;
  /**
   * For tests that have only the control interface, which cannot remove a fault from a node that
   * is down.
   */
  readonly dropsFaultsOfStoppedNodes?: boolean;
}

export function parseClusterOptions(
  options: ClusterOptions,
): ClusterSources & { readonly sharedSources: DescribedSources } {
  // The nodes share one clock, so the cluster takes fewer kinds than a broker.
  const clock: unknown = isPlainObject(options) ? options['clock'] : undefined;
  if (clock !== undefined && !isVirtualClockOption(clock)) {
    throw new SettingsError(
      `clock of Cluster.start takes 'virtual' or { virtual: new Date('2030-01-01') }, not ${describeOptionValue(clock)}`,
    );
  }

  const sharedSources = parseBrokerOptions(options, 'Cluster.start');
  const { brokers, controllers, settings } = sharedSources.description.values;
  rejectPerNodeSettings(new Map(settings).keys(), 'settings');

  return { brokers: Number(brokers), controllers: Number(controllers), sharedSources };
}
