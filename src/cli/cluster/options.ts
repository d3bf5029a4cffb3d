/** Derives a cluster from the description of a command, and validates it before any node starts. */
import { resolve } from 'node:path';
import type { OwnRegistryConfig } from '../../library/registry/own-registry-config.ts';
import type { ControlConfig } from '../../library/laboratory/control-config.ts';
import {
  rejectPerNodeSettings,
  type ClusterSecurityOptions,
  type NodeCounts,
  dropPerNodeSettings,
} from '../../library/cluster/cluster-settings.ts';
import { Settings } from '../../broker/settings/settings.ts';
import { findIneffectiveSecuritySettings } from '../../broker/settings/settings-warnings.ts';
import { createDataDirSource } from '../../broker/storage/data-dir-option.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { NodeRandom } from '../../world/node/node-random.ts';
import { reserveTemporaryPath } from '../../world/node/node-temporary.ts';
import { withLoadedClusterProfile } from '../../library/like-option.ts';
import { formatTopicSpec } from '../../library/description/values.ts';
import {
  toNodeOptions,
  toOwnRegistry,
  toSecurityOptions,
  toSettingsSources,
} from '../../library/description/broker-sources.ts';
import { type Description, findOrigin } from '../../library/description/description.ts';
import type { SeedSources } from '../../library/seed/seeds.ts';
import type { DescribedSources } from '../../library/options.ts';
import {
  getDefaultRegistryPort,
  listHostNames,
  toControlConfig,
} from '../start/control-options.ts';
import { shouldUseTemporaryDir } from '../start/options.ts';

const DEFAULT_DATA_DIR = './cluster';
/**
 * The controller fences a dead broker after this time. The time is longer than with `Cluster.start`,
 * because a busy machine delays heartbeats.
 */
export const BROKER_SESSION_TIMEOUT_MS = 2000;

export interface ClusterCommandOptions extends ClusterSecurityOptions, NodeCounts {
  /** The port of the first broker. 0: use free ports. */
  readonly port: number;
  /** An address or name of this machine. The controllers always listen on localhost. */
  readonly host: string;
  /** Gives each broker a listener for the containers of this machine, from `HOST:PORT` on if given. */
  readonly forContainers: true | string | undefined;
  readonly dataDir: string;
  /** The cluster id for a new data directory. Default: random. */
  readonly clusterId?: string | undefined;
  readonly stopAtEof: boolean;
  /** The topics to create, as the nodes get them in `--topic`. */
  readonly topics: readonly string[];
  /** Undefined unless a topic has a seed, which this process writes. */
  readonly seedSources?: SeedSources | undefined;
  readonly overrides: ReadonlyMap<string, string>;
  /** Warnings about the settings, to be logged at the start. */
  readonly warnings: readonly string[];
  readonly nodeOptions: ReturnType<typeof toNodeOptions>;
  readonly logLevel: string;
  /**
   * The settings of the HTTP control API, which tests and the console use. Undefined with
   * `--no-control`.
   */
  readonly control: ControlConfig | undefined;
  /** The settings of the built-in schema registry, which runs in the first broker. */
  readonly schemaRegistry?: OwnRegistryConfig;
}

export interface DescribedCluster extends ClusterCommandOptions {
  /** What the restart guard and `--detach` compare. */
  readonly compared: Pick<
    DescribedSources,
    'description' | 'sources' | 'imitation' | 'topics' | 'schemaRegistry'
  >;
}

/** Takes a description with the defaults of `cluster`. Rejects with an Error whose message is one sentence. */
export async function toClusterOptions(description: Description): Promise<DescribedCluster> {
  const { values, project } = description;
  const { topics, host = '', logLevel = '' } = values;
  const brokers = Number(values.brokers);
  const controllers = Number(values.controllers);
  const port = Number(values.port);
  const controllersText = controllers === 1 ? 'their controller' : `${controllers} controllers`;
  const lastPort = port + brokers + controllers - 1;
  if (port > 0 && lastPort > 65535) {
    throw new SettingsError(
      `--port ${port} leaves no ports for ${brokers} brokers and ${controllersText}; use a lower one`,
    );
  }

  const typedDir = findOrigin(description, 'dataDir')?.kind === 'flag' ? values.dataDir : undefined;
  const dataDir = shouldUseTemporaryDir(values)
    ? reserveTemporaryDirectory()
    : resolveSingleDirectory(
        typedDir ?? project?.resolveDataDir(DEFAULT_DATA_DIR) ?? DEFAULT_DATA_DIR,
      );

  const { ofProject, properties, overrides } = toSettingsSources(description);
  rejectPerNodeSettings(overrides.values.keys(), overrides.origin);
  const ownSources = [...ofProject, dropPerNodeSettings(properties), overrides];

  const nodeOptions = toNodeOptions(values);
  const ownRegistry = toOwnRegistry(values, getDefaultRegistryPort(values));
  const {
    like: imitatedSystem,
    imitation,
    schemaRegistry,
  }: Pick<
    DescribedSources,
    'like' | 'imitation' | 'schemaRegistry'
  > = await withLoadedClusterProfile(
    { ...nodeOptions, ...(ownRegistry && { schemaRegistry: ownRegistry }) },
    values.schemaRegistry === false ? undefined : { port: getDefaultRegistryPort(values) },
  );

  const sources = [imitation?.getSettingsNotOverridden(ownSources) ?? [], ownSources].flat();
  // Validates the settings here, so that an error is reported once and not by each process.
  const settings = new Settings(sources, { ...nodeOptions, like: imitatedSystem });
  // Leave out the warnings about ineffective security settings. They depend on the listeners and
  // the authorizer, which the cluster adds later.
  const prematureWarnings = findIneffectiveSecuritySettings(settings.explicit());

  return {
    brokers,
    controllers,
    port,
    host,
    forContainers: values.forContainers || undefined,
    dataDir,
    clusterId: values.clusterId,
    stopAtEof: values.stopAtEof === true,
    topics: topics.map(formatTopicSpec),
    seedSources: topics.some(({ seed }) => seed !== undefined)
      ? { topics, imitation, ...(schemaRegistry && { schemaRegistry }) }
      : undefined,
    overrides: new Map(sources.flatMap((source) => [...source.values])),
    warnings: settings.warnings.filter((warning) => !prematureWarnings.includes(warning)),
    // Make the path of the `--like` file absolute, because a node may be restarted from another
    // directory.
    nodeOptions:
      imitation === undefined ? nodeOptions : { ...nodeOptions, like: resolve(imitation.file) },
    logLevel,
    control: toControlConfig(values),
    ...(schemaRegistry && { schemaRegistry: { ...schemaRegistry, names: listHostNames(values) } }),
    ...toSecurityOptions(values),
    compared: {
      description,
      sources: ownSources,
      imitation,
      topics,
      ...(schemaRegistry && { schemaRegistry }),
    },
  };
}

function resolveSingleDirectory(text: string): string {
  if (createDataDirSource(text, '--data-dir', new NodeFiles()).isOnePath === true) {
    return resolve(text);
  }
  throw new SettingsError(
    `--data-dir ${text} is a list of directories, but a cluster has one; name only one`,
  );
}

/**
 * Returns the path for a temporary data directory. When this process exits, it removes that
 * directory and the folders of its snapshots and forks.
 */
export function reserveTemporaryDirectory(): string {
  const name = `blumfeld-${new NodeRandom().bytes(8).toString('hex')}`;
  for (const suffix of ['.snapshots', '.forks']) reserveTemporaryPath(`${name}${suffix}`);
  return reserveTemporaryPath(name);
}
