/**
 * Starts the nodes of a cluster in this process: first the controllers, then all brokers. Then
 * creates the topics.
 */
import { resolve } from 'node:path';
import type * as clusterAdmin from '../../admin/cluster.ts';
import { waitForMetadataCatchUp } from '../../api/shared/metadata-catch-up.ts';
import type { Coordinated } from '../../admin/cluster.ts';
import { sleep } from '../../basics/sleep.ts';
import type { Kafka } from '../../client/kafka.ts';
import { Refusal } from '../../wire/refusal.ts';
import { randomUuid } from '../../wire/uuid.ts';
import {
  waitForActiveController,
  type ControllerState,
  isMajorityRunning,
  toControllerStates,
} from '../../lab/controllers.ts';
import { Faults } from '../../lab/faults.ts';
import type { Forks } from '../../lab/snapshots/forks.ts';
import type {
  NodeRestartOptions,
  RestorableKafka,
  SnapshotStore,
} from '../../lab/snapshots/restorable.ts';
import type { Snapshots } from '../../lab/snapshots/snapshots.ts';
import type { StoredCertificates } from '../../security/auto/stored-certificates.ts';
import type { Clock } from '../../world/clock.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import { type CancellableDelay, startDelay } from '../../world/pause.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import type { Network } from '../../world/network.ts';
import { NodeNetwork } from '../../world/node/node-network.ts';
import { NodeRandom } from '../../world/node/node-random.ts';
import {
  isTemporaryPath,
  untrackTemporaryPath,
  removeTemporaryDirectory,
  reserveTemporaryPath,
} from '../../world/node/node-temporary.ts';
import { NodeUnsyncedFiles } from '../../world/node/node-unsynced-files.ts';
import { SharedVirtualClock } from '../../world/shared-time.ts';
import type { VirtualClock } from '../../world/virtual-clock.ts';
import { InterNodeTrafficTracker } from '../../world/inter-node-traffic.ts';
import { ClusterBroker } from './cluster-broker.ts';
import { inspectClusterDirectory } from './cluster-directory.ts';
import {
  type ClusterOptions,
  type ClusterSources,
  type NodePlace,
  parseClusterOptions,
} from './cluster-options.ts';
import { findFreePorts } from './cluster-ports.ts';
import {
  listBrokerIds,
  buildClusterDefaults,
  listControllerIds,
  getNodeFolderName,
  isController,
  hasTlsUsersOrAuthorizer,
  buildNodeSettings,
  describeNodeIds,
} from './cluster-settings.ts';
import { openClusterRegistry } from './cluster-registry.ts';
import type { ClusterSecurity } from './cluster-security.ts';
import type { EmbeddedRegistry } from '../registry/own-registry.ts';
import { createControlledBrokers, openControlServer } from '../laboratory/control.ts';
import type { ControlConfig, ControlServer } from '../laboratory/control-config.ts';
import type { ClusterForkOptions } from '../laboratory/fork.ts';
import { resolveClockOption } from '../laboratory/clock-option.ts';
import { SlowStopReporter } from '../../broker/slow-stop.ts';
import { createLoggers } from '../setup.ts';
import { buildContainerListenerSettings, resolveContainerAddress } from '../container-listener.ts';
import { createIpv6LoopbackOption } from '../default-host.ts';
import { createLogger, type Logger } from '../../server/logger.ts';
import type { BrokerSources } from '../options.ts';
import { createWorkerThreads } from '../../broker/storage/worker-threads.ts';
import type { SettingsSource } from '../../broker/settings/settings.ts';
import { createClusterTestClock } from '../laboratory/time.ts';
import { createTopics } from '../../broker/topics.ts';
import type { InspectionSource } from '../../lab/sources/source.ts';
import type { Seeds, SeedTarget } from '../seed/seeds.ts';
import type { TestTarget } from '../test-kafka.ts';
import { createClusterTestTarget } from './cluster-target.ts';
import { withLoadedClusterProfile } from '../like-option.ts';
import { createIgnoredDirectory } from '../../log/directories/ignored-directory.ts';

interface ClusterComponents {
  readonly brokers: readonly ClusterBroker[];
  readonly controllers: readonly ClusterBroker[];
  readonly faults: Faults;
  /** The virtual clock of all nodes; undefined if the cluster uses the machine's clock. */
  readonly virtualClock: SharedVirtualClock | undefined;
  /** The cluster's `time`, with which tests advance the clock. */
  readonly time: VirtualClock;
  readonly certificates: StoredCertificates | undefined;
  readonly sources: ClusterSources;
  readonly dataDir: string;
  readonly files: NodeFiles;
  readonly clock: Clock;
  readonly log: Logger;
  /** Removes temporary data. */
  remove(): Promise<void>;
}

/**
 * The broker session timeout. It is short because tests wait for it after a kill. That is safe,
 * since all nodes share this process and stall together.
 */
const SESSION_TIMEOUT_MS = 1000;
const HOST = '127.0.0.1';
const POLL_INTERVAL_MS = 1;
const REPLICATION_TIMEOUT_MS = 5000;
const NOT_IN_SYNC_WARNING = `some replicas are not in sync after ${REPLICATION_TIMEOUT_MS} ms; until they are, reads may lack the newest records`;
/** Suffix of the snapshot folder, which is next to the cluster's directory. */
const SNAPSHOTS_SUFFIX = '.snapshots';

export async function startCluster(options: ClusterOptions): Promise<RunningCluster> {
  const sources = parseClusterOptions(options);
  const registry = options.schemaRegistry === false ? undefined : { port: 0 };
  const sharedSources = await withLoadedClusterProfile(sources.sharedSources, registry);
  const start = (): Promise<RunningCluster> =>
    startClusterFromSources({ ...sources, sharedSources });
  if (sharedSources.dataDir === undefined) return start();

  const { startGuarded } = await import('../description/last-start.ts');
  return startGuarded(resolve(sharedSources.dataDir), sharedSources, start);
}

export async function startClusterFromSources(sources: ClusterSources): Promise<RunningCluster> {
  const {
    brokers: brokerCount,
    sharedSources: { tls, users, forContainers, ...sharedSources },
  } = sources;
  const { control, schemaRegistry: _registry, ...nodeSources } = sharedSources;

  const nodes: ClusterBroker[] = [];
  const connectionTracker = new InterNodeTrafficTracker();
  const faults = new Faults();

  const isBusy = (): boolean => !connectionTracker.isIdle || nodes.some((node) => node.isBusy);
  const virtualClock =
    sharedSources.clock === undefined
      ? undefined
      : new SharedVirtualClock(resolveClockOption(sharedSources.clock).now(), isBusy);
  const clock = virtualClock ?? new NodeClock();
  const time = createClusterTestClock(clock, () =>
    nodes.flatMap(({ timed: runningBroker }) => runningBroker ?? []),
  );

  const random = new NodeRandom();
  const files = sharedSources.dataDir === undefined ? new NodeUnsyncedFiles() : new NodeFiles();
  const directory = resolveClusterDirectory(
    sharedSources.dataDir,
    random.bytes(8).toString('hex'),
    files,
  );

  const log = createLoggers(sharedSources, clock).getLogger('kafka.server.BrokerServer');
  const warn = (message: string): void => log.warn(message);
  const clusterId =
    (await inspectClusterDirectory(
      { files, optionName: 'dataDir', warn },
      directory.path,
      sources,
    )) ??
    sharedSources.clusterId ??
    randomUuid(random);

  const seeds = sharedSources.topics.some(({ seed }) => seed !== undefined)
    ? await (await import('../seed/seeds.ts')).Seeds.read(
        sharedSources,
        sharedSources.dataDir === undefined ? undefined : { files, dataDir: directory.path },
        warn,
      )
    : undefined;

  // The cluster's directory needs its own .gitignore, because the TLS keys are stored there,
  // outside the nodes' ignored folders.
  if (tls !== undefined) {
    createIgnoredDirectory(files, directory.path, isTemporaryPath(directory.path));
  }

  const world = {
    clock,
    files,
    network: new NodeNetwork({
      warn,
      ipv6Loopback: sharedSources.hasDefaultHost
        ? createIpv6LoopbackOption(sharedSources, log)
        : undefined,
    }),
    random,
    threads: createWorkerThreads(),
  };

  const sessionTimeoutMs = sharedSources.kafkaDefaults
    ? undefined
    : (sources.sessionTimeoutMs ?? SESSION_TIMEOUT_MS);
  const defaults = {
    origin: 'default',
    values: buildClusterDefaults({ brokers: brokerCount, sessionTimeoutMs }),
  };
  const commonSources = [
    defaults,
    sharedSources.imitation?.getSettingsNotOverridden(sharedSources.sources) ?? [],
    sharedSources.sources,
  ].flat();
  const commonSettings = new Map(commonSources.flatMap(({ values }) => [...values]));

  const containerHost = forContainers && resolveContainerAddress(forContainers).host;
  let security: ClusterSecurity | undefined;
  if (hasTlsUsersOrAuthorizer({ tls, users }, commonSettings)) {
    const { createClusterSecurity } = await import('./cluster-security.ts');
    const location = { files, random, folder: directory.path, host: HOST, containerHost };
    security = await createClusterSecurity({ tls, users }, location);
  }

  const places = sources.places ?? (await choosePlaces(sources, world.network));
  const nodeIds = [...listBrokerIds(sources), ...listControllerIds(sources)];
  let hasStarted = false;

  const createNode = (id: number): ClusterBroker => {
    const dataDir = directory.reserveFolder(getNodeFolderName(id));
    const { address: firstAddress, containerPort } = places[nodeIds.indexOf(id)] as NodePlace;

    const buildNodeSource = (address: string): SettingsSource => {
      const addresses = controllers.map(({ bootstrapServers }) => bootstrapServers);
      const ownValues = buildNodeSettings(id, address, addresses);
      const containerValues =
        containerHost === undefined || containerPort === undefined
          ? []
          : buildContainerListenerSettings(ownValues, containerHost, containerPort);
      const values = new Map([...ownValues, ...containerValues]);
      const securitySettings =
        security?.buildSettings(new Map([...commonSettings, ...values])) ?? [];
      return { origin: 'cluster', values: new Map([...values, ...securitySettings]) };
    };

    const buildSources = (address: string): BrokerSources => ({
      ...nodeSources,
      clusterId,
      dataDir,
      topics: [],
      topicsOfCluster: sharedSources.topics,
      filesOfCluster: files,
      brokersOfCluster: hasStarted ? 0 : brokerCount,
      repeatsSettings: hasStarted || id !== nodeIds[0],
      sources: [...commonSources, buildNodeSource(address)],
    });

    const advanceClockDuring = <T>(work: Promise<T>): Promise<T> =>
      virtualClock?.advanceUntilSettled(work) ?? work;
    const isVoter = sources.controllers > 1 && isController(id);
    const newNode = new ClusterBroker({
      id,
      world,
      connectionTracker,
      address: firstAddress,
      isMajorityRunning: isVoter ? () => isMajorityRunning(controllers) : undefined,
      faults,
      time,
      buildSources,
      advanceClockDuring,
    });
    nodes.push(newNode);
    return newNode;
  };

  const controllers: readonly ClusterBroker[] = listControllerIds(sources).map(createNode);
  const brokers = listBrokerIds(sources).map(createNode);

  const { path: dataDir, remove } = directory;
  const { certificates } = security ?? {};
  const components = {
    controllers,
    brokers,
    faults,
    virtualClock,
    time,
    certificates,
    sources,
    dataDir,
    files,
    clock,
    log,
    remove,
  };
  const cluster = new RunningCluster(components);

  try {
    if (control !== undefined) {
      cluster.control = await openControlServer(control, {
        log:
          sharedSources.log ??
          createLogger(new NodeClock(), (line) => void process.stderr.write(line)),
        random,
        isCluster: true,
        cluster,
        getEmbeddedRegistryClient: async () => cluster.registry?.createClient(),
        getControlledBrokers: () =>
          createControlledBrokers(
            new Map(brokers.map((broker) => [broker.id, () => broker.useLaboratory()])),
          ),
        getAccessSettings: () => ({ isSecured: security !== undefined, names: [] }),
      });
    }

    await seeds?.noteNewTopics(brokers.map(({ id }) => `${dataDir}/${getNodeFolderName(id)}`));
    for (const nodeGroup of [controllers, brokers]) {
      await Promise.all(nodeGroup.map((node) => node.start()));
    }
    hasStarted = true;
    await cluster.waitForBrokerLists();

    const topics =
      sharedSources.imitation?.mergeTopics(sharedSources.topics) ?? sharedSources.topics;
    // The artificial delays of `--worst-case` are off while topics and schemas are created.
    const resumeCallbacks = brokers.map(({ timed: runningBroker }) =>
      runningBroker?.worstCase?.suspend(),
    );
    await cluster.advanceClockDuring(createTopics(cluster.services.controller, topics));
    for (const { name } of topics) await cluster.waitForTopicLeaders(name);
    await cluster.waitForReplication();

    cluster.registry = await openClusterRegistry(sharedSources, brokers);
    await cluster.registerSchemas();
    if (seeds !== undefined) {
      cluster.seeds = seeds;
      await cluster.advanceClockDuring(seeds.completeNewTopics(await cluster.getSeedTarget()));
      await seeds.warnOfChanges();
    }
    for (const resume of resumeCallbacks) resume?.();
    return cluster;
  } catch (error) {
    await cluster.stop().catch(() => undefined);
    throw error;
  }
}

/** Only several controllers have to know their ports before they start. */
async function choosePlaces(
  { brokers, controllers }: ClusterSources,
  network: Network,
): Promise<NodePlace[]> {
  const controllerPorts = controllers > 1 ? await findFreePorts(network, HOST, controllers) : [0];
  const ports = [...Array.from({ length: brokers }, () => 0), ...controllerPorts];
  return ports.map((port) => ({ address: `${HOST}:${port}` }));
}

/**
 * Returns the cluster's directory, with functions for the path of a node's folder and for the
 * removal. Without `dataDir`, the directory is temporary; otherwise `remove` does nothing.
 */
function resolveClusterDirectory(dataDir: string | undefined, name: string, files: NodeFiles) {
  if (dataDir !== undefined) {
    return {
      path: dataDir,
      reserveFolder: (folder: string) => `${dataDir}/${folder}`,
      remove: () => Promise.resolve(),
    };
  }

  const root = `blumfeld-${name}`;
  const path = reserveTemporaryPath(root);
  const snapshotsPath = reserveTemporaryPath(`${root}${SNAPSHOTS_SUFFIX}`);
  const nodePaths: string[] = [];

  return {
    path,
    reserveFolder: (folder: string) => {
      const fullPath = reserveTemporaryPath(`${root}/${folder}`);
      nodePaths.push(fullPath);
      return fullPath;
    },
    remove: async () => {
      await removeTemporaryDirectory(files, path);
      await removeTemporaryDirectory(files, snapshotsPath);
      for (const nodePath of nodePaths) untrackTemporaryPath(nodePath);
    },
  };
}

/**
 * Whether the broker leads a partition that lacks a running follower in its ISR, or has uncommitted
 * records.
 */
function isReplicating(
  { services: { image, partitions } }: ClusterBroker,
  runningIds: readonly number[],
): boolean {
  return [...image.topicsByName.values()].some((topic) =>
    [...topic.partitions.values()].some(({ index, replicas, isr }) => {
      const partition = partitions.find(topic.name, index);
      if (partition?.isLeader !== true) return false;

      const lacksFollower = replicas.some((id) => runningIds.includes(id) && !isr.includes(id));
      return lacksFollower || partition.highWatermark < partition.log.logEndOffset;
    }),
  );
}

export class RunningCluster implements RestorableKafka {
  readonly components: ClusterComponents;
  readonly target: TestTarget;
  control: ControlServer | undefined;
  registry: EmbeddedRegistry | undefined;
  seeds: Seeds | undefined;
  readonly #realClock: Clock = new NodeClock();
  /** The pauses of the restarts in progress, which `stop` ends early. */
  readonly #restartPauses = new Set<CancellableDelay>();
  readonly #stopController = new AbortController();
  #inspectionSource: InspectionSource | undefined;
  #snapshotStore: Promise<Snapshots> | undefined;
  #forks: Promise<Forks> | undefined;

  constructor(components: ClusterComponents) {
    this.components = components;
    this.target = createClusterTestTarget(this);
  }

  async getInspectionSource(): Promise<InspectionSource> {
    const { createLocalClusterInspectionSource } = await import('../../lab/sources/own-source.ts');
    this.#inspectionSource ??= createLocalClusterInspectionSource(
      () => this.target.listRunningBrokers(),
      { clock: this.components.clock, random: new NodeRandom() },
      this.#realClock,
    );
    return { ...this.#inspectionSource, shutdownSignal: this.#stopController.signal };
  }

  advanceClockDuring<T>(work: Promise<T>): Promise<T> {
    return this.components.virtualClock?.advanceUntilSettled(work) ?? work;
  }

  async registerSchemas(): Promise<void> {
    await this.advanceClockDuring(this.registry?.registerSchemas() ?? Promise.resolve());
  }

  async getSeedTarget(): Promise<SeedTarget> {
    const { kafka } = await this.getInspectionSource();
    return { kafka, registry: await this.registry?.createClient() };
  }

  async reset(): Promise<void> {
    const snapshotStore = await this.#openSnapshotStore();
    await this.advanceClockDuring(
      snapshotStore.reset(async () => {
        await this.registry?.registerSchemas();
        await this.seeds?.rewrite(await this.getSeedTarget());
      }),
    );

    this.components.faults.clear();
    this.components.time.reset();
    const forks = await this.#forks;
    await forks?.stopAll();
  }

  async clear(): Promise<void> {
    // Clear the faults first, because they could keep the followers from replicating the deletion.
    this.components.faults.clear();
    const snapshotStore = await this.#openSnapshotStore();
    await this.advanceClockDuring(snapshotStore.clear());

    this.components.time.reset();
    const forks = await this.#forks;
    await forks?.stopAll();
  }

  async stopNode(
    nodeId: number,
    { kill = false }: Pick<NodeRestartOptions, 'kill'>,
  ): Promise<void> {
    const node = this.getNode(nodeId);
    await (kill ? node.kill() : node.stop());
    if (this.components.sources.dropsFaultsOfStoppedNodes) node.faults.clear();
  }

  async restart(nodeId: number, { pauseMs = 0, kill = false }: NodeRestartOptions): Promise<void> {
    const node = this.getNode(nodeId);
    if (node.isRunning) {
      await this.stopNode(nodeId, { kill });

      const restartPause = startDelay(
        this.#realClock,
        this.#stopController.signal.aborted ? 0 : pauseMs,
      );
      this.#restartPauses.add(restartPause);
      await restartPause.promise;
      this.#restartPauses.delete(restartPause);
    }

    if (this.#stopController.signal.aborted) {
      throw new Refusal('unavailable', 'the cluster is stopping');
    }
    await node.restart();
  }

  getNode(nodeId: number): ClusterBroker {
    const { brokers, controllers, sources } = this.components;
    const node = [...brokers, ...controllers].find(({ id }) => id === nodeId);
    if (node === undefined) {
      throw new Refusal('missing', `there is no node ${nodeId}; ${describeNodeIds(sources)}`);
    }
    return node;
  }

  /** The services of the node with the most recent metadata. */
  get services(): ClusterBroker['services'] {
    const { brokers, controllers } = this.components;
    const readyServices = [...controllers, ...brokers].flatMap((node) =>
      node.isReady ? [node.services] : [],
    );

    const [newestServices] = readyServices.sort(
      (a, b) => b.controller.appliedOffset - a.controller.appliedOffset,
    );
    if (newestServices === undefined) {
      throw new Error('no node of the cluster runs; call restart() of one');
    }
    return newestServices;
  }

  controllers(): Promise<readonly ControllerState[]> {
    const reports = this.components.controllers.map((node) => {
      const metadata = node.isReady ? node.services.controller : undefined;
      const activeEpoch = metadata?.isActive === true ? metadata.leaderEpoch : -1;
      return {
        nodeId: node.id,
        address: node.bootstrapServers,
        isRunning: node.isRunning,
        activeEpoch,
      };
    });

    return Promise.resolve(toControllerStates(reports));
  }

  async activeController(): Promise<ControllerState> {
    // Look for an active controller first, so that a virtual clock is advanced only if there is an
    // election to wait for.
    const states = await this.controllers();
    const activeState = states.find(({ isActive }) => isActive);
    if (activeState !== undefined) return activeState;

    return this.advanceClockDuring(
      waitForActiveController(() => this.controllers(), this.#realClock),
    );
  }

  get snapshotStore(): Promise<SnapshotStore> {
    return this.#openSnapshotStore().then((snapshotStore) => ({
      snapshot: (name) => this.advanceClockDuring(snapshotStore.snapshot(name)),
      restore: (name) => this.advanceClockDuring(snapshotStore.restore(name)),
      snapshots: () => snapshotStore.snapshots(),
      truncate: (truncationPoint) =>
        this.advanceClockDuring(snapshotStore.truncate(truncationPoint)),
    }));
  }

  get forks(): Promise<Forks> {
    this.#forks ??= import('../../lab/snapshots/forks.ts').then(({ Forks: ForksClass }) => {
      const control = {
        ...this.components.sources.sharedSources.control,
        port: 0,
        token: this.control?.token,
      };

      return new ForksClass(async () => {
        const fork = await this.fork({}, control);
        const bootstrapServers = fork.components.brokers
          .map((broker) => broker.bootstrapServers)
          .join(',');
        const { control: controlServer, registry, components } = fork;
        return {
          bootstrapServers,
          controlUrl: controlServer?.url,
          schemaRegistryUrl: registry?.url,
          caFile: components.certificates?.caFile,
          stop: () => fork.stop(),
        };
      });
    });
    return this.#forks;
  }

  /** Starts another cluster with a copy of this cluster's data. */
  async fork(options: ClusterForkOptions, control?: ControlConfig): Promise<RunningCluster> {
    const { buildClusterForkStartOptions } = await import('../laboratory/fork.ts');
    const { sources, clock } = this.components;
    const forkSources = buildClusterForkStartOptions(sources, clock, options);

    const forkedCluster = await startClusterFromSources(
      control === undefined
        ? forkSources
        : { ...forkSources, sharedSources: { ...forkSources.sharedSources, control } },
    );

    try {
      const sourceStore = await this.#openSnapshotStore();
      const targetStore = await forkedCluster.#openSnapshotStore();
      const copyPromise = sourceStore.fork(targetStore);
      await this.advanceClockDuring(forkedCluster.advanceClockDuring(copyPromise));
      return forkedCluster;
    } catch (error) {
      await forkedCluster.stop();
      throw error;
    }
  }

  #openSnapshotStore(): Promise<Snapshots> {
    this.#snapshotStore ??= import('../../lab/snapshots/snapshots.ts').then(
      ({ Snapshots: SnapshotsClass }) => {
        const { dataDir, files, controllers, brokers } = this.components;

        const getNodeSnapshots = async (nodes: readonly ClusterBroker[]) =>
          Promise.all(
            nodes.flatMap(
              ({ laboratory }) => laboratory?.then(({ nodeSnapshots }) => nodeSnapshots) ?? [],
            ),
          );

        return new SnapshotsClass(files, [dataDir], async () => {
          const { nodeId } = await this.activeController();
          const runningControllers = await getNodeSnapshots(controllers);
          const controller = runningControllers.find(({ id }) => id === nodeId);
          if (controller === undefined) {
            throw new Refusal('conflict', `controller ${nodeId} has just stopped; try again`);
          }

          return {
            controller,
            standbys: runningControllers.filter((node) => node !== controller),
            brokers: await getNodeSnapshots(brokers),
          };
        });
      },
    );
    return this.#snapshotStore;
  }

  async moveLeader(topic: string, partition: number, brokerId: number): Promise<void> {
    await this.#moveAndWait(async ({ moveLeader }, kafka) => {
      await moveLeader({ topic, partition }, brokerId, kafka);
      return topic;
    });
  }

  moveCoordinator(coordinatorKey: Coordinated, brokerId: number): Promise<void> {
    return this.#moveAndWait(({ moveCoordinator }, kafka) =>
      moveCoordinator(coordinatorKey, brokerId, kafka),
    );
  }

  /**
   * Runs `move`, which changes partition leaders and returns their topic. Then waits until the
   * running brokers know the new leaders.
   */
  async #moveAndWait(
    move: (admin: typeof clusterAdmin, kafka: Kafka) => Promise<string>,
  ): Promise<void> {
    const [admin, { getRunningLaboratories }] = await Promise.all([
      import('../../admin/cluster.ts'),
      import('./cluster-queries.ts'),
    ]);
    const [{ kafka, services }] = await getRunningLaboratories(this.components.brokers);
    if (this.components.controllers.length > 1) await this.activeController();

    // Wait for this broker's metadata, because a client may just have created the topic through
    // another broker.
    await this.advanceClockDuring(Promise.resolve(waitForMetadataCatchUp(services)));
    const topic = await this.advanceClockDuring(move(admin, kafka));
    await this.waitForTopicLeaders(topic);
  }

  /**
   * Resolves when all running brokers know the topic's leaders, and each leader has taken over its
   * partitions.
   */
  async waitForTopicLeaders(topic: string): Promise<void> {
    while (!this.#areLeadersPropagated(topic)) await this.#sleepPollInterval();
  }

  /**
   * Waits until every broker's metadata lists all brokers as unfenced. A broker that is ready lists
   * itself, but may not have read yet that the others are ready.
   */
  async waitForBrokerLists(): Promise<void> {
    const { brokers } = this.components;
    const catchUpPromises = brokers.flatMap(({ services }) => {
      const listsAll = brokers.every(({ id }) => services.image.brokers.get(id)?.fenced === false);
      return listsAll ? [] : (waitForMetadataCatchUp(services) ?? []);
    });
    if (catchUpPromises.length > 0) await this.advanceClockDuring(Promise.all(catchUpPromises));
  }

  /**
   * Waits until all followers are in sync, or warns after a timeout. After a restart, a leader
   * shows its newest records and accepts new ones only when its followers are in sync again.
   */
  async waitForReplication(): Promise<void> {
    const { clock, brokers } = this.components;
    const deadline = clock.monotonic() + REPLICATION_TIMEOUT_MS;
    const ids = brokers.map(({ id }) => id);

    while (brokers.some((broker) => isReplicating(broker, ids))) {
      if (clock.monotonic() >= deadline) {
        return this.services.loggers
          .getLogger('kafka.server.BrokerServer')
          .warn(NOT_IN_SYNC_WARNING);
      }
      await this.#sleepPollInterval();
    }
  }

  #sleepPollInterval(): Promise<unknown> {
    return (
      this.components.virtualClock?.advance(POLL_INTERVAL_MS) ??
      sleep(this.#realClock, POLL_INTERVAL_MS)
    );
  }

  #areLeadersPropagated(name: string): boolean {
    const { controllers, brokers } = this.components;
    if (!isMajorityRunning(controllers)) return true;

    const latestTopic = this.services.image.topicsByName.get(name);
    if (latestTopic === undefined) return true;

    return brokers.every((broker) => {
      if (!broker.isRunning) return true;

      const { image, partitions } = broker.services;
      return [...latestTopic.partitions.values()].every(
        ({ index, leader, replicas, partitionEpoch }) => {
          const brokerPartition = image.topicsByName.get(name)?.partitions.get(index);
          if (brokerPartition === undefined || brokerPartition.partitionEpoch < partitionEpoch) {
            return false;
          }
          return !replicas.includes(broker.id) || partitions.find(name, index)?.leaderId === leader;
        },
      );
    });
  }

  async stop(): Promise<void> {
    this.#stopController.abort();
    for (const { end } of this.#restartPauses) end();

    const { log } = this.components;
    const reporter = new SlowStopReporter({ subject: 'cluster', clock: this.#realClock, log });

    try {
      reporter.beginStep('closes its HTTP servers');
      await this.control?.close();
      await this.registry?.close();

      reporter.beginStep('waits for its forks');
      const forks = await this.#forks;
      await forks?.close();

      // The brokers stop first, because their controlled shutdown needs an active controller.
      const failures: unknown[] = [];
      for (const role of ['brokers', 'controllers'] as const) {
        reporter.beginStep(`waits for its ${role}`);
        const stops = this.components[role].map((node) => node.stop());
        await Promise.all(stops.map((stop) => stop.catch((error) => failures.push(error))));
      }
      if (failures.length > 0) throw failures[0];
    } finally {
      reporter.beginStep('removes any temporary data');
      await this.components.remove().finally(() => reporter.end());
    }
  }
}
