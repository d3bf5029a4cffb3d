/** What a broker starts from, and how the options of the library become that. */
import type { BrokerOptions } from './broker-options.ts';
import type { Faults } from '../lab/faults.ts';
import type { PublishedAddress } from '../world/node/node-addresses.ts';
import type { VirtualClock } from '../world/virtual-clock.ts';
import type { World } from '../world/world.ts';
import type { ControlConfig } from './laboratory/control-config.ts';
import type { TopicToCreate } from '../broker/settings/environment.ts';
import type { OwnRegistryConfig } from './registry/own-registry-config.ts';
import { NodeFiles } from '../world/node/node-files.ts';
import { toBrokerOptions, toOwnRegistry, withoutUndefined } from './description/broker-sources.ts';
import {
  type Description,
  mergeSources,
  readOptions,
  readVariables,
} from './description/description.ts';
import { describeOptionValue, isPlainObject } from './description/validators.ts';
import type { Settings, SettingsSource } from '../broker/settings/settings.ts';
import type { StorageFormatOptions } from '../broker/storage/formatting.ts';
import { SettingsError } from '../config/settings-error.ts';
import type { LoadedProfile } from '../broker/like/imitation.ts';

export type { BrokerOptions, ControlOptions, TopicOptions } from './broker-options.ts';

/** The parsed options of a broker, with the sources of its settings. */
export interface BrokerSources
  extends Omit<
    BrokerOptions,
    'port' | 'settings' | 'topics' | 'control' | 'schemaRegistry' | 'schemas'
  > {
  readonly port?: number;
  /** @internal What the user has said, from which the other members follow. */
  readonly description?: Description;
  /** The sources of the settings. Later ones override earlier ones. */
  readonly sources: readonly SettingsSource[];
  /**
   * @internal Settings with a lower precedence than `sources`. Unlike those, they are overridden by
   * a profile and by `worstCase`.
   */
  readonly baseSources?: readonly SettingsSource[];
  /** @internal The file system with the files that settings name, if it is not this machine's. */
  readonly configuredFiles?: World['files'];
  /** @internal True if a fixture or `blumfeld run` has set the listeners' host, and not the user. */
  readonly hasDefaultHost?: boolean;
  /** @internal Adds a listener for the containers of this machine, at `HOST:PORT` if given. */
  readonly forContainers?: true | string;
  /** The HTTP control interface to open; undefined for none. */
  readonly control?: ControlConfig;
  /** The broker's own schema registry; undefined for none. */
  readonly schemaRegistry?: OwnRegistryConfig;
  /** In a container: the address for clients that connect through a published port. */
  readonly published?: PublishedAddress;
  /** @internal Returns what a new metadata log starts with. Rejects with SettingsError. */
  readonly formatting?:
    | ((
        settings: Settings,
        warn: (message: string) => void,
        imitatedFeatures?: ReadonlyMap<string, number>,
      ) => Promise<StorageFormatOptions>)
    | undefined;
  readonly topics: readonly TopicToCreate[];
  /** For the controller of a cluster in this process: the topics that it creates after a reset. */
  readonly topicsOfCluster?: readonly TopicToCreate[];
  /** @internal The loaded profile of the cluster to imitate, if `like` was the path of one. */
  readonly imitation?: LoadedProfile | undefined;
  /**
   * @internal For a node of a cluster that one program starts: the number of brokers that start
   * together, or 0 if this node restarts.
   */
  readonly brokersOfCluster?: number | undefined;
  /** @internal True if another start of a node in this process has warned of the same settings. */
  readonly repeatsSettings?: boolean;
  /** @internal For a node of a cluster in this process: files that outlive a kill, as `faults` do. */
  readonly filesOfCluster?: World['files'];
  /** For a node of a cluster: the faults injected in this node, which survive a restart. */
  readonly faults?: Faults;
  /** For a node of a cluster in this process: the clock of all nodes. */
  readonly time?: VirtualClock;
  /**
   * True if no other program shares the event loop. Only then does the broker warn of long turns of
   * the event loop, and of a stop that takes more than one second instead of ten.
   */
  readonly ownsProcess?: boolean;
  /** @internal Lets the simulation and containers treat their data directories as temporary. */
  readonly isTemporaryPath?: (path: string) => boolean;
}

/** @internal */
export type DescribedSources = BrokerSources & { readonly description: Description };

/** @internal Converts the options of `Broker.start` or `Cluster.start`. Throws SettingsError. */
export function parseBrokerOptions(
  rawOptions: BrokerOptions,
  taker: 'Broker.start' | 'Cluster.start' = 'Broker.start',
): DescribedSources {
  if (!isPlainObject(rawOptions)) {
    const example = taker === 'Broker.start' ? '{ port: 0 }' : '{ brokers: 3 }';
    throw new SettingsError(
      `${taker} takes an object such as ${example}, not ${describeOptionValue(rawOptions)}`,
    );
  }

  const machine = { environment: process.env, files: new NodeFiles(), warn: () => undefined };
  const description = mergeSources(taker, [
    readVariables(taker, machine),
    readOptions(taker, rawOptions),
  ]);
  const { values } = description;
  const { dataDir, clock, control } = values;
  // Even an empty `schemas` asks for the registry.
  const schemaRegistry = values.schemaRegistry ?? (rawOptions.schemas ? 0 : undefined);
  if (rawOptions.schemas && schemaRegistry === false) {
    throw new SettingsError(
      `schemas of ${taker} need the broker’s schema registry; leave out schemaRegistry: false`,
    );
  }

  const settings = new Map(values.settings);
  const defaults = new Map(
    settings.has('listeners') ? [] : [['listeners', 'PLAINTEXT://127.0.0.1:9092']],
  );
  return {
    ...toBrokerOptions(description),
    ...withoutUndefined({
      dataDir,
      clock,
      control: control ? { port: 0, ...control } : undefined,
      schemaRegistry: toOwnRegistry({ ...values, schemaRegistry }, 0),
    }),
    sources: [
      { origin: 'default', values: defaults },
      { origin: 'settings', values: settings },
    ],
  };
}
