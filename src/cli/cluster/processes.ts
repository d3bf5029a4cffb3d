/**
 * The processes of a cluster: controllers and brokers. Each runs `blumfeld start` with a properties
 * file next to its data.
 */
import { dirname, resolve } from 'node:path';
import {
  inspectClusterDirectory,
  lockClusterDirectory,
} from '../../library/cluster/cluster-directory.ts';
import type { ClusterSecurity } from '../../library/cluster/cluster-security.ts';
import {
  listBrokerIds,
  buildClusterDefaults,
  listControllerIds,
  getNodeFolderName,
  isController,
  hasTlsUsersOrAuthorizer,
  buildNodeSettings,
  describeNodeIds,
} from '../../library/cluster/cluster-settings.ts';
import type { ChosenPorts } from '../../library/description/last-start.ts';
import type * as ContainerListener from '../../library/container-listener.ts';
import { isWildcardHost } from '../../server/listener-config.ts';
import type { ContainerAddresses } from '../start/container-recipe.ts';
import { isInsideContainer } from '../start/container.ts';
import { createLogger } from '../../server/logger.ts';
import { formatProperties } from '../../broker/settings/properties.ts';
import { formatLocalCommand } from '../background/local-command.ts';
import { findFirstOccupant } from '../background/occupant.ts';
import { sleep } from '../../basics/sleep.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { isMajorityRunning } from '../../lab/controllers.ts';
import type { Fork } from '../../lab/snapshots/forks.ts';
import type { NodeRestartOptions } from '../../lab/snapshots/restorable.ts';
import type { Snapshots } from '../../lab/snapshots/snapshots.ts';
import { Refusal } from '../../wire/refusal.ts';
import { randomUuid } from '../../wire/uuid.ts';
import { type ChildHandle, startChild } from '../../world/node/node-children.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { NodeRandom } from '../../world/node/node-random.ts';
import { startDelay } from '../../world/pause.ts';
import { removeUnlessInUse } from '../../world/files-in-use.ts';
import { findFreeAddresses, type NodeAddress } from './addresses.ts';
import { ClusterControl, getForksDirectory } from './control.ts';
import { BROKER_SESSION_TIMEOUT_MS, type ClusterCommandOptions } from './options.ts';
import { CLUSTER_NODE_COMMAND } from '../client-commands.ts';
import { isProfilePath } from '../../library/like-option.ts';
import { BROKER_COUNT_ENV_VARIABLE } from './node-control.ts';
import { isTemporaryPath, PARENT_TEMPORARY_DIR_VARIABLE } from '../../world/node/node-temporary.ts';
import { createIgnoredDirectory } from '../../log/directories/ignored-directory.ts';
import { describeRemovedDirectory } from '../../broker/storage/removed-directory.ts';
import {
  classifyDirectoryEntries,
  findNodeOfFile,
} from '../../broker/storage/directory-entries.ts';
import { markAsGenerated } from '../../broker/storage/generated-file.ts';
import { SettingsError } from '../../config/settings-error.ts';
import type { Seeds, SeedSources, SeedTarget } from '../../library/seed/seeds.ts';
import { warn as warnUser } from '../framework/warn.ts';
import { tryRead } from '../../broker/storage/known-directories.ts';

/**
 * This broker creates the topics of `--topic` before it is ready. The active controller creates
 * them again after a reset.
 */
const FIRST_BROKER_ID = 1;
const POLL_INTERVAL_MS = 50;
const LOCK_CHECK_INTERVAL_MS = 500;

/**
 * Matches the environment variables that nodes do not inherit: the settings of a single broker,
 * such as those of Apache Kafka's images, and variables for which the nodes get flags.
 */
const EXCLUDED_ENV_PATTERN = /^KAFKA_|^CLUSTER_ID$|^BLUMFELD_(?:SCHEMA_REGISTRY|WORST_CASE)/;

export interface NodeProcess {
  readonly id: number;
  readonly address: string;
  /** With `--for-containers`: the address at which containers reach this broker. */
  readonly containerAddress: string | undefined;
  /** The properties file. */
  readonly file: string;
  /** The flags that `blumfeld start` needs in addition to the file. */
  readonly flags: readonly string[];
  start(): ChildHandle;
  child: ChildHandle;
  /** Whether `child` has not ended yet. */
  isAlive: boolean;
  /** Resolves when the next process has started; undefined unless the node is restarting. */
  pendingRestart?: Promise<void> | undefined;
  /**
   * Set while the node is stopped or pauses in a restart. Calling it ends the pause, so that the
   * next process starts.
   */
  endPause?: () => void;
  /** Whether the last process ended without being replaced by a restart. */
  hasExitedUnexpectedly?: boolean;
}

export class ClusterProcesses {
  readonly nodes: readonly NodeProcess[];
  readonly control: ClusterControl;
  readonly security: ClusterSecurity | undefined;
  readonly chosenPorts: ChosenPorts;
  /** Resolves when the cluster is ready for clients. Rejects if a process ends before that. */
  readonly ready: Promise<void>;
  readonly #options: ClusterCommandOptions;
  readonly #unlock: () => void;
  #seeds: Seeds | undefined;
  #isStopping = false;
  /** Ends the pause of `waitUntilAllNodesEnd`. */
  #recheckNodes = (): void => undefined;

  private constructor(
    options: ClusterCommandOptions,
    nodes: readonly NodeProcess[],
    {
      control,
      security,
      chosenPorts,
    }: Pick<ClusterProcesses, 'control' | 'security' | 'chosenPorts'>,
    unlock: () => void,
    seeds: Seeds | undefined,
  ) {
    this.#seeds = seeds;
    this.#options = options;
    this.#unlock = unlock;
    this.nodes = nodes;
    this.control = control;
    this.security = security;
    this.chosenPorts = chosenPorts;

    for (const node of nodes) void this.#watchNodeExit(node);
    this.ready = Promise.all(nodes.map(waitUntilReady)).then(async () => {
      await control.registerSchemas();
      if (seeds !== undefined) {
        await this.#withSeedTarget((target) => seeds.completeNewTopics(target));
      }
    });
    // Avoids an unhandled rejection if a signal ends the process during startup.
    this.ready.catch(() => undefined);
  }

  async #withSeedTarget<T>(write: (target: SeedTarget) => Promise<T>): Promise<T> {
    const kafka = (await import('./admin-client.ts')).openAdminClient(this);
    try {
      return await write({ kafka, registry: await this.control.createRegistryClient() });
    } finally {
      kafka.close();
    }
  }

  /**
   * Creates the topics that are missing, with their seeds, and returns their names. A reset then
   * returns to these seeds.
   */
  async seedTopics(sources: SeedSources): Promise<string[]> {
    const seeds = await readSeeds(sources, this.#options.dataDir);
    const names = await this.#withSeedTarget((target) => seeds.createTopics(target));
    this.#seeds = seeds;
    return names;
  }

  async #rewriteSeeds(): Promise<void> {
    const seeds = this.#seeds;
    if (seeds !== undefined) await this.#withSeedTarget((target) => seeds.rewrite(target));
  }

  async #watchNodeExit(node: NodeProcess): Promise<void> {
    const { child } = node;
    void child.readyLine.then((line) => this.control.setReadyLine(node.id, line));

    const exitStatus = await child.exitStatus;
    if (node.child === child) node.isAlive = false;
    this.control.setReadyLine(node.id, undefined);

    // An exit that is part of a restart is expected, and must not count as the end of the node.
    await node.pendingRestart;
    if (node.child !== child) return this.#watchNodeExit(node);

    node.hasExitedUnexpectedly = true;
    this.#recheckNodes();
    if (!this.#isStopping && (await child.readyLine) !== undefined && !this.#isDirectoryGone()) {
      process.stderr.write(formatNodeExitMessage(node, exitStatus, this.#options));
    }
  }

  /**
   * Resolves once no node runs at the same moment, or the cluster stops. A node that was restarted
   * manually is no child of this process, so only the lock of its directory shows that it runs.
   */
  async waitUntilAllNodesEnd(): Promise<void> {
    const hasChildren = (): boolean =>
      this.nodes.some((node) => !node.hasExitedUnexpectedly || node.pendingRestart !== undefined);
    const isAnyFolderInUse = async (): Promise<boolean> => {
      const folders = this.nodes.map(
        ({ id }) => `${this.#options.dataDir}/${getNodeFolderName(id)}`,
      );
      return (await findFirstOccupant(folders)) !== undefined;
    };

    while (hasChildren() || (await isAnyFolderInUse()) || hasChildren()) {
      if (this.#isStopping) return;

      const delayMs = hasChildren() ? Number.POSITIVE_INFINITY : LOCK_CHECK_INTERVAL_MS;
      const pause = startDelay(new NodeClock(), delayMs);
      this.#recheckNodes = pause.end;
      await pause.promise;
    }
  }

  /**
   * Ends the process of a node, and starts another one with the same data. Resolves when the node
   * is ready.
   */
  async restart(nodeId: number, restartOptions: NodeRestartOptions): Promise<void> {
    const node = this.#getNode(nodeId);
    node.endPause?.();
    await this.#replaceProcess(node, restartOptions);

    if (this.#isOneOfSeveralControllers(node)) await this.#waitForReadyWhileQuorumRuns(node);
    else await waitUntilReady(node);
  }

  #isOneOfSeveralControllers({ id }: NodeProcess): boolean {
    return isController(id) && this.#options.controllers > 1;
  }

  /**
   * Waits until a controller is ready, but only while a majority of the controllers runs. Without a
   * majority it cannot become ready, and the caller has to restart others first.
   */
  async #waitForReadyWhileQuorumRuns(node: NodeProcess): Promise<void> {
    const ready = waitUntilReady(node);
    const readySettled = ready.then(
      () => true,
      () => true,
    );

    const clock = new NodeClock();
    do {
      const pollTimeout = sleep(clock, POLL_INTERVAL_MS).then(() => false);
      const hasSettled = await Promise.race([readySettled, pollTimeout]);
      if (hasSettled) return ready;
    } while (isMajorityRunning(await this.control.controllers()));

    // Nobody awaits the start any more, so a failure has to be reported here.
    ready.catch((error: unknown) => {
      if (!this.#isStopping && node.pendingRestart === undefined) {
        process.stderr.write(`${getErrorMessage(error)}\n`);
      }
    });
  }

  async stopNode(nodeId: number, { kill }: Pick<NodeRestartOptions, 'kill'>): Promise<void> {
    const node = this.#getNode(nodeId);
    const { exitStatus } = node.child;
    // A stop is a restart whose pause lasts until `restart` ends it.
    void this.#replaceProcess(node, { kill, pauseMs: Number.POSITIVE_INFINITY });
    await exitStatus;
  }

  #getNode(nodeId: number): NodeProcess {
    const node = this.nodes.find(({ id }) => id === nodeId);
    if (node === undefined) {
      throw new Refusal('missing', `there is no node ${nodeId}; ${describeNodeIds(this.#options)}`);
    }
    return node;
  }

  #replaceProcess(
    node: NodeProcess,
    { pauseMs = 0, kill = false }: NodeRestartOptions,
  ): Promise<void> {
    const stopAndRespawn = async (): Promise<void> => {
      if (kill) node.child.kill();
      else node.child.stop();
      await node.child.exitStatus;

      const restartPause = startDelay(new NodeClock(), this.#isStopping ? 0 : pauseMs);
      node.endPause = restartPause.end;
      await restartPause.promise;
      delete node.endPause;
      if (this.#isStopping) return;

      node.child = node.start();
      node.isAlive = true;
      // After an unexpected exit, `#watchNodeExit` has returned, so watch the new process.
      if (node.hasExitedUnexpectedly === true) void this.#watchNodeExit(node);
      node.hasExitedUnexpectedly = false;
    };

    node.pendingRestart ??= stopAndRespawn().finally(() => {
      node.pendingRestart = undefined;
    });
    return node.pendingRestart;
  }

  static async start(
    options: ClusterCommandOptions,
    lastPorts: ChosenPorts = {},
  ): Promise<ClusterProcesses> {
    const { dataDir } = options;
    const files = new NodeFiles();
    const log = createLogger(new NodeClock(), (line) => void process.stderr.write(line));
    const warn = (message: string): void => log.warn(message);
    for (const warning of options.warnings) warn(warning);

    const seeds = options.seedSources && (await readSeeds(options.seedSources, dataDir));
    refuseToOverwriteNodeFiles(files, options);
    const clusterId =
      (await inspectClusterDirectory(
        { files, optionName: '--data-dir', warn },
        dataDir,
        options,
      )) ??
      options.clusterId ??
      randomUuid(new NodeRandom());
    const { addresses, registryPort, controlPort, chosenPorts } = await findFreeAddresses(
      options,
      lastPorts,
    );
    const unlock = await lockClusterDirectory(files, dataDir);

    let processes: ClusterProcesses | undefined;
    const requireStarted = (): ClusterProcesses => {
      if (processes === undefined) {
        throw new Refusal('unavailable', 'the cluster is still starting');
      }
      return processes;
    };

    // The HTTP control API, through which tests restart and stop nodes, and copy (fork) the
    // cluster.
    const control = new ClusterControl(
      { ...options, control: options.control && { ...options.control, port: controlPort } },
      {
        fork: (store, token) => forkCluster(options, store, token),
        restart: async (nodeId, restartOptions) => requireStarted().restart(nodeId, restartOptions),
        getNode: (nodeId) => requireStarted().#getNode(nodeId),
        rewriteSeeds: () => requireStarted().#rewriteSeeds(),
        stopNode: async (nodeId, restartOptions) => processes?.stopNode(nodeId, restartOptions),
      },
    );

    // Also check the parent directory, because a fork of a temporary cluster lies inside a
    // temporary `.forks` folder.
    const isTemporary = isTemporaryPath(dataDir) || isTemporaryPath(dirname(dataDir));
    const inheritedVariables = Object.entries(process.env).filter(
      ([name]) => !EXCLUDED_ENV_PATTERN.test(name),
    );
    const environment = {
      ...Object.fromEntries(inheritedVariables),
      ...control.environment,
      CLUSTER_ID: clusterId,
      [PARENT_TEMPORARY_DIR_VARIABLE]: isTemporary ? resolve(dataDir) : '',
    };

    const nodes: NodeProcess[] = [];
    try {
      await seeds?.noteNewTopics(
        listBrokerIds(options).map((id) => `${dataDir}/${getNodeFolderName(id)}`),
      );
      const containerListener = options.forContainers
        ? await import('../../library/container-listener.ts')
        : undefined;
      const containerHost = containerListener?.resolveContainerAddress(
        options.forContainers ?? true,
      ).host;
      const security = await setUpSecurity(options, files, containerHost);
      await control.open(security !== undefined, security?.certificates?.ca);

      // In a container, brokers get `--published`: a client that connects through a published port
      // cannot reach the container's own address, at which its connection arrives.
      const isPublished = isWildcardHost(options.host) && isInsideContainer(files, process.env);

      const settingsByNodeId = buildSettingsByNodeId(
        options,
        addresses,
        security,
        containerListener,
        containerHost,
      );
      for (const [id, { address, containerAddress, values }] of settingsByNodeId) {
        // Create the folder first. In `log.dirs`, a path with a comma counts as one directory only
        // if it exists.
        createIgnoredDirectory(files, `${dataDir}/${getNodeFolderName(id)}`, isTemporary);
        const file = await control.writeNodeFiles(id, markAsGenerated(formatProperties(values)));

        const flags = Object.entries(options.nodeOptions).flatMap(optionToFlagArgs);
        if (isPublished && !isController(id)) flags.push('--published', 'localhost');
        if (id === FIRST_BROKER_ID && registryPort !== undefined) {
          flags.push('--schema-registry', `${registryPort}`);
          for (const name of options.schemaRegistry?.names ?? []) {
            flags.push('--control-host', name);
          }
        }
        const args = [
          CLUSTER_NODE_COMMAND,
          file,
          '--log-level',
          options.logLevel,
          ...control.flags,
          ...flags,
          ...buildTopicArgs(id, options),
        ];

        const printNodeLine = (line: string): void =>
          void process.stderr.write(`${getNodeFolderName(id)}: ${line}\n`);
        // Of a node's startup log, forward only the lines about its data and the profile file of
        // `--like`. This command reports the settings and the progress itself.
        const shouldForwardLine = (line: string): boolean =>
          line.includes(`${dataDir}/${getNodeFolderName(id)}`) ||
          line.includes(` profile ${options.nodeOptions.like}: `);
        const start = (brokerCount = 0): ChildHandle =>
          startChild(
            args,
            { ...environment, [BROKER_COUNT_ENV_VARIABLE]: String(brokerCount) },
            printNodeLine,
            shouldForwardLine,
          );

        nodes.push({
          id,
          address,
          containerAddress,
          file,
          flags,
          start,
          child: start(options.brokers),
          isAlive: true,
        });
      }

      processes = new ClusterProcesses(
        options,
        nodes,
        { control, security, chosenPorts },
        unlock,
        seeds,
      );
      return processes;
    } catch (error) {
      await control.close();
      await stopAll(nodes);
      unlock();
      throw error;
    }
  }

  /** `host:port` of each broker, separated by commas. */
  get bootstrapServers(): string {
    return this.nodes
      .filter(({ id }) => !isController(id))
      .map(({ address }) => address)
      .join(',');
  }

  get containerAddresses(): ContainerAddresses {
    return {
      containerBootstrapServers: this.nodes.flatMap((node) => node.containerAddress ?? []).join(),
      schemaRegistryUrl: this.control.registryUrl,
      caFile: this.security?.certificates?.caFile,
    };
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#recheckNodes();
    for (const { endPause } of this.nodes) endPause?.();
    await this.control.close();
    await stopAll(this.nodes);
    this.#unlock();
  }

  #isDirectoryGone(): boolean {
    const files = new NodeFiles();
    return this.nodes.every(({ file }) => tryRead(() => files.stat(file)) === undefined);
  }

  throwIfDirectoryGone(): void {
    if (this.#isDirectoryGone()) throw new Error(describeRemovedDirectory(this.#options.dataDir));
  }

  kill(): void {
    for (const { child } of this.nodes) child.kill();
  }
}

async function readSeeds(sources: SeedSources, dataDir: string): Promise<Seeds> {
  const { Seeds: SeedsClass } = await import('../../library/seed/seeds.ts');
  const directory = isTemporaryPath(dataDir) ? undefined : { files: new NodeFiles(), dataDir };
  return SeedsClass.read(sources, directory, warnUser);
}

/** Throws SettingsError if the user has written or edited a file that the cluster would replace. */
function refuseToOverwriteNodeFiles(files: NodeFiles, options: ClusterCommandOptions): void {
  const { dataDir } = options;
  if (files.stat(dataDir)?.directory !== true) return;

  const nodes = [...listBrokerIds(options), ...listControllerIds(options)].map(getNodeFolderName);
  const name = classifyDirectoryEntries(files, dataDir).foreign.find((entry) =>
    nodes.includes(findNodeOfFile(entry) ?? ''),
  );
  if (name === undefined) return;

  throw new SettingsError(
    `the cluster would overwrite ${dataDir}/${name}, which is not as Blumfeld has written it; move it away and give its settings with --override, or name another --data-dir`,
  );
}

/** Returns the `--topic` flags for a node, if it needs them. */
function buildTopicArgs(nodeId: number, { nodeOptions, topics }: ClusterCommandOptions): string[] {
  // With --worst-case, every broker needs the flags, because it delays the topics of which it
  // learns only after its start. The same holds if `--like` names a profile file, because any
  // broker may then be the first to create the topics.
  const needsTopics =
    nodeId === FIRST_BROKER_ID ||
    isController(nodeId) ||
    nodeOptions.worstCase !== undefined ||
    isProfilePath(nodeOptions.like);
  return needsTopics ? topics.flatMap((topic) => ['--topic', topic]) : [];
}

/**
 * Starts a copy of the cluster. The copy's data is on the same file system as the original, so that
 * both can share files.
 */
async function forkCluster(
  options: ClusterCommandOptions,
  store: Snapshots,
  token: string | undefined,
): Promise<Fork> {
  const files = new NodeFiles();
  const dataDir = `${getForksDirectory(options)}/fork-${new NodeRandom().bytes(4).toString('hex')}`;
  let processes: ClusterProcesses | undefined;

  const stop = async (): Promise<void> => {
    await processes?.stop();
    for (const path of [dataDir, `${dataDir}.snapshots`]) await removeUnlessInUse(files, path);
  };

  try {
    const { schemaRegistry } = options;
    processes = await ClusterProcesses.start({
      ...options,
      port: 0,
      dataDir,
      forContainers: undefined,
      topics: [],
      seedSources: undefined,
      warnings: [],
      control: { port: 0, token },
      ...(schemaRegistry && { schemaRegistry: { ...schemaRegistry, port: 0 } }),
    });

    await processes.ready;
    // Copies the data of the original into the new cluster.
    await store.fork(await processes.control.snapshotStore);

    const { bootstrapServers, control, security } = processes;
    return {
      bootstrapServers,
      controlUrl: control.url,
      schemaRegistryUrl: control.registryUrl,
      caFile: security?.certificates?.caFile,
      stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** Stops the controllers last, because brokers need them for controlled shutdown. */
async function stopAll(nodes: readonly NodeProcess[]): Promise<void> {
  const stopNodes = async (nodesToStop: readonly NodeProcess[]): Promise<void> => {
    for (const { child } of nodesToStop) child.stop();
    await Promise.all(nodesToStop.map(({ child }) => child.exitStatus));
  };

  await stopNodes(nodes.filter(({ id }) => !isController(id)));
  await stopNodes(nodes.filter(({ id }) => isController(id)));
}

async function waitUntilReady({ id, child }: NodeProcess): Promise<void> {
  if ((await child.readyLine) !== undefined) return;

  const lastErrorLine = child.startupStderr.trimEnd().split('\n').at(-1) ?? '';
  const reason =
    lastErrorLine.replace(/^blumfeld: /, '') || `it ended with ${await child.exitStatus}`;
  throw new Error(`${getNodeFolderName(id)} did not start: ${reason}`);
}

/**
 * Prepares the certificates and security settings of the nodes. Returns undefined for a cluster
 * without TLS, users or an authorizer.
 */
async function setUpSecurity(
  options: ClusterCommandOptions,
  files: NodeFiles,
  containerHost: string | undefined,
): Promise<ClusterSecurity | undefined> {
  const { dataDir: folder, host, overrides } = options;
  if (!hasTlsUsersOrAuthorizer(options, overrides)) return undefined;
  const { createClusterSecurity } = await import('../../library/cluster/cluster-security.ts');
  return createClusterSecurity(options, {
    files,
    random: new NodeRandom(),
    folder,
    host,
    containerHost,
  });
}

function formatNodeExitMessage(
  { id, address, file, flags }: NodeProcess,
  exitStatus: number | string,
  { controllers }: ClusterCommandOptions,
): string {
  const restartCommand = formatLocalCommand(['blumfeld', 'start', file, ...flags]);
  const controllerExitEffect =
    controllers === 1
      ? 'there are no leader elections until it restarts'
      : `the other controllers continue if a majority of the ${controllers} runs`;
  const effect = isController(id) ? controllerExitEffect : 'other brokers take over its partitions';
  return `${getNodeFolderName(id)} (${address}) ended with ${exitStatus}; ${effect}; to restart it: ${restartCommand}\n`;
}

interface NodeSettings {
  readonly address: string;
  readonly containerAddress: string | undefined;
  readonly values: ReadonlyMap<string, string>;
}

/** Returns the settings of each node, by its id. */
function buildSettingsByNodeId(
  options: ClusterCommandOptions,
  addresses: readonly NodeAddress[],
  security: ClusterSecurity | undefined,
  containerListener: typeof ContainerListener | undefined,
  containerHost = '',
): ReadonlyMap<number, NodeSettings> {
  const { brokers, dataDir, overrides, nodeOptions } = options;
  const defaults = buildClusterDefaults({
    brokers,
    sessionTimeoutMs: nodeOptions.kafkaDefaults ? undefined : BROKER_SESSION_TIMEOUT_MS,
  });

  const controllers = addresses.slice(brokers).map(({ address }) => address);
  const ids = [...listBrokerIds(options), ...listControllerIds(options)];
  const nodes = ids.map((id, i) => ({ id, ...(addresses[i] ?? { listener: '', address: '' }) }));

  return new Map(
    nodes.map(({ id, listener, address, containerPort }) => {
      const nodeSpecificSettings = buildNodeSettings(id, listener, controllers);
      // For a wildcard host, advertise an empty host name. Apache Kafka may get this file in a
      // migration, and refuses to advertise 0.0.0.0.
      const advertisedListenerEntries =
        listener === address
          ? []
          : [['advertised.listeners', `PLAINTEXT://${address.replace(/.*:/, ':')}`] as const];
      const containerAccess =
        containerListener === undefined || containerPort === undefined
          ? undefined
          : {
              address: `${containerHost}:${containerPort}`,
              settings: containerListener.buildContainerListenerSettings(
                nodeSpecificSettings,
                containerHost,
                containerPort,
              ),
            };
      const settingsWithoutSecurity = new Map([
        ...defaults,
        ...overrides,
        ...nodeSpecificSettings,
        ...advertisedListenerEntries,
        ...(containerAccess?.settings ?? []),
        ['log.dirs', `${dataDir}/${getNodeFolderName(id)}`],
      ]);

      const securitySettings = security?.buildSettings(settingsWithoutSecurity) ?? [];
      const values = new Map([...settingsWithoutSecurity, ...securitySettings]);
      return [id, { address, containerAddress: containerAccess?.address, values }];
    }),
  );
}

function optionToFlagArgs([option, value]: readonly [string, string | number | boolean]): string[] {
  if (option === 'worstCase') return [`--worst-case=${value}`];
  const flag = `--${option.replaceAll(/[A-Z]/g, '-$&').toLowerCase()}`;
  if (value === false) return [];
  return value === true ? [flag] : [flag, String(value)];
}
