/** Starts the nodes of a cluster in this process: first the controllers, then all brokers. Then creates the topics. */
import type * as clusterAdmin from '../../admin/cluster.ts';
import { waitForMetadataCatchUp } from '../../api/shared/caught-up.ts';
import type { Coordinated } from '../../admin/cluster.ts';
import { sleep } from '../../basics/sleep.ts';
import type { Kafka } from '../../client/kafka.ts';
import { Refusal } from '../../wire/refusal.ts';
import { randomUuid } from '../../wire/uuid.ts';
import { waitForActiveController, type ControllerState, isMajorityRunning, toControllerStates } from '../../lab/controllers.ts';
import { Faults } from '../../lab/faults.ts';
import type { Forks } from '../../lab/snapshots/forks.ts';
import type { NodeRestartOptions, Restorable, SnapshotStore } from '../../lab/snapshots/restorable.ts';
import type { Snapshots } from '../../lab/snapshots/snapshots.ts';
import type { StoredCertificates } from '../../security/auto/stored-certificates.ts';
import type { Clock } from '../../world/clock.ts';
import { NodeClock } from '../../world/node-clock.ts';
import { type Pause, pause } from '../../world/pause.ts';
import { NodeFiles } from '../../world/node-files.ts';
import { NodeNetwork } from '../../world/node-network.ts';
import { NodeRandom } from '../../world/node-random.ts';
import { forgetTemporary, removeTemporary, temporaryPath } from '../../world/node-temporary.ts';
import { NodeUnsyncedFiles } from '../../world/node-unsynced-files.ts';
import { SharedTime } from '../../world/shared-time.ts';
import type { VirtualClock } from '../../world/virtual-clock.ts';
import { Wires } from '../../world/wires.ts';
import { ClusterBroker } from './cluster-broker.ts';
import { clusterIn } from './cluster-directory.ts';
import { type ClusterOptions, type ClusterSources, clusterSourcesOf } from './cluster-options.ts';
import { freePorts } from './cluster-ports.ts';
import {
  brokerIdsOf,
  clusterDefaults,
  CONTROLLER_ID,
  controllerIdsOf,
  folderOf,
  isController,
  isSecured,
  nodeSettings,
  nodesOf,
} from './cluster-settings.ts';
import { openClusterRegistry } from './cluster-registry.ts';
import type { OwnRegistry } from '../registry/own-registry.ts';
import { actorsHere, openControl } from '../laboratory/control.ts';
import type { ControlConfig, OpenControl } from '../laboratory/control-config.ts';
import type { ClusterForkOptions } from '../laboratory/fork.ts';
import { clockOf } from '../laboratory/clock-option.ts';
import { createLogger } from '../../server/logger.ts';
import type { BrokerSources } from '../options.ts';
import { workerThreads } from '../storage/worker-threads.ts';
import type { SettingsSource } from '../settings/settings.ts';
import { timeOfCluster } from '../laboratory/time.ts';
import { createTopics } from '../topics.ts';
import type { InspectionSource } from '../../lab/sources/source.ts';
import type { Target } from '../test-kafka.ts';
import { targetOf } from './cluster-target.ts';
import { withProfile } from '../like/like-option.ts';

interface ClusterParts {
  readonly brokers: readonly ClusterBroker[];
  readonly controllers: readonly ClusterBroker[];
  readonly faults: Faults;
  /** The virtual clock of all nodes; undefined if the cluster uses the machine's clock. */
  readonly virtual: SharedTime | undefined;
  readonly time: VirtualClock;
  readonly certificates: StoredCertificates | undefined;
  readonly sources: ClusterSources;
  readonly dataDir: string;
  readonly files: NodeFiles;
  readonly clock: Clock;
  /** Removes temporary data. */
  remove(): Promise<void>;
}

/** The session timeout is short because tests wait for it. A process that stalls for longer stalls all nodes alike. */
const SESSION_MS = 1000;
const HOST = '127.0.0.1';
const LOOKS_AGAIN_MS = 1;
const REPLICATION_MS = 5000;
const NOT_IN_SYNC = `some replicas are not in sync after ${REPLICATION_MS} ms; until they are, reads may lack the newest records`;
/** Suffix of the snapshot folder, which is next to the cluster's directory. */
const SNAPSHOTS = '.snapshots';

export async function startCluster(options: ClusterOptions): Promise<RunningCluster> {
  const sources = clusterSourcesOf(options);
  const registry = options.schemaRegistry === false ? undefined : { port: 0 };
  return startFrom({ ...sources, shared: await withProfile(sources.shared, registry) });
}

async function startFrom(sources: ClusterSources): Promise<RunningCluster> {
  const {
    brokers: count,
    shared: { tls, users, ...shared },
  } = sources;
  const { control, schemaRegistry: _registry, ...ofEach } = shared;
  const nodes: ClusterBroker[] = [];
  const wires = new Wires();
  const faults = new Faults();
  const isBusy = (): boolean => !wires.isQuiet || nodes.some((node) => node.isBusy);
  const virtual = shared.clock === undefined ? undefined : new SharedTime(clockOf(shared.clock).now(), isBusy);
  const clock = virtual ?? new NodeClock();
  const time = timeOfCluster(clock, () => nodes.flatMap(({ timed }) => timed ?? []));
  const random = new NodeRandom();
  const files = shared.dataDir === undefined ? new NodeUnsyncedFiles() : new NodeFiles();
  const place = placeOf(shared.dataDir, random.bytes(8).toString('hex'), files);
  const clusterId = (await clusterIn(files, place.path, sources)) ?? shared.clusterId ?? randomUuid(random);
  const world = {
    clock,
    files,
    network: new NodeNetwork(),
    random,
    threads: workerThreads(),
  };
  const sessionMs = shared.likeProduction === true ? undefined : SESSION_MS;
  const defaults = { origin: 'default', values: clusterDefaults({ brokers: count, sessionMs }) };
  const common = [defaults, shared.imitation?.settingsBeside(shared.sources) ?? [], shared.sources].flat();
  const given = new Map(common.flatMap(({ values }) => [...values]));
  const security = isSecured({ tls, users }, given)
    ? await (await import('./cluster-security.ts')).clusterSecurity(
        { tls, users },
        { files, random, folder: place.path, host: HOST },
      )
    : undefined;
  const hasVoters = sources.controllers > 1;
  const voterPorts = hasVoters ? await freePorts(world.network, HOST, sources.controllers) : [];
  let hasStarted = false;
  const node = (id: number): ClusterBroker => {
    const dataDir = place.folder(folderOf(id));
    const own = (address: string): SettingsSource => {
      const addresses = controllers.map(({ bootstrapServers }) => bootstrapServers);
      const values = nodeSettings(id, address, addresses);
      const secured = security?.settingsOf(new Map([...given, ...values])) ?? [];
      return { origin: 'cluster', values: new Map([...values, ...secured]) };
    };
    const sourcesAt = (address: string): BrokerSources => ({
      ...ofEach,
      clusterId,
      dataDir,
      topics: [],
      topicsOfCluster: shared.topics,
      brokersOfCluster: hasStarted ? 0 : count,
      sources: [...common, own(address)],
    });
    const during = <T>(work: Promise<T>): Promise<T> => virtual?.during(work) ?? work;
    const isVoter = hasVoters && isController(id);
    const made = new ClusterBroker({
      id,
      world,
      wires,
      address: `${HOST}:${isVoter ? voterPorts[id - CONTROLLER_ID] : 0}`,
      majorityRuns: isVoter ? () => isMajorityRunning(controllers) : undefined,
      faults,
      time,
      sourcesAt,
      during,
    });
    nodes.push(made);
    return made;
  };
  const controllers: readonly ClusterBroker[] = controllerIdsOf(sources).map(node);
  const brokers = brokerIdsOf(sources).map(node);
  const { path: dataDir, remove } = place;
  const { certificates } = security ?? {};
  const parts = { controllers, brokers, faults, virtual, time, certificates, sources, dataDir, files, clock, remove };
  const cluster = new RunningCluster(parts);
  try {
    if (control !== undefined)
      cluster.control = await openControl(control, {
        log: shared.log ?? createLogger(new NodeClock(), (line) => void process.stderr.write(line)),
        random,
        isCluster: true,
        cluster,
        ownRegistry: async () => cluster.registry?.client(),
        actors: () => actorsHere(new Map(brokers.map((broker) => [broker.id, () => broker.laboratory]))),
        circumstances: () => ({ isSecured: security !== undefined, names: [] }),
      });
    for (const some of [controllers, brokers]) await Promise.all(some.map((one) => one.start()));
    hasStarted = true;
    const topics = shared.imitation?.topicsWith(shared.topics) ?? shared.topics;
    const resumptions = brokers.map(({ timed }) => timed?.worstCase?.suspend());
    await cluster.within(createTopics(cluster.services.controller, topics));
    for (const { name } of topics) await cluster.known(name);
    await cluster.replicated();
    cluster.registry = await openClusterRegistry(shared, brokers);
    await cluster.registerSchemas();
    for (const resume of resumptions) resume?.();
    return cluster;
  } catch (error) {
    await cluster.stop().catch(() => undefined);
    throw error;
  }
}

/** If there is no `dataDir`, the data is temporary and is deleted when the cluster stops. */
function placeOf(dataDir: string | undefined, name: string, files: NodeFiles) {
  if (dataDir !== undefined)
    return { path: dataDir, folder: (folder: string) => `${dataDir}/${folder}`, remove: () => Promise.resolve() };
  const root = `blumfeld-${name}`;
  const paths = [temporaryPath(root), temporaryPath(`${root}${SNAPSHOTS}`)];
  const path = paths[0] as string;
  return {
    path,
    folder: (folder: string) => {
      const whole = temporaryPath(`${root}/${folder}`);
      paths.push(whole);
      return whole;
    },
    remove: async () => {
      for (const one of paths.slice(0, 2)) await removeTemporary(files, one);
      for (const one of paths.slice(2)) forgetTemporary(one);
    },
  };
}

/** Whether the broker leads a partition that lacks a running follower in its ISR, or has uncommitted records. */
function isReplicating({ services: { image, partitions } }: ClusterBroker, runningIds: readonly number[]): boolean {
  return [...image.topicsByName.values()].some((topic) =>
    [...topic.partitions.values()].some(({ index, replicas, isr }) => {
      const partition = partitions.find(topic.name, index);
      if (partition?.isLeader !== true) return false;
      const lacksFollower = replicas.some((id) => runningIds.includes(id) && !isr.includes(id));
      return lacksFollower || partition.highWatermark < partition.log.logEndOffset;
    }),
  );
}

export class RunningCluster implements Restorable {
  readonly parts: ClusterParts;
  readonly target: Target;
  control: OpenControl | undefined;
  registry: OwnRegistry | undefined;
  readonly #machine: Clock = new NodeClock();
  /** Nodes that are restarted wait for these. */
  readonly #pauses = new Set<Pause>();
  readonly #ending = new AbortController();
  #source: InspectionSource | undefined;
  #snapshotStore: Promise<Snapshots> | undefined;
  #forks: Promise<Forks> | undefined;

  constructor(parts: ClusterParts) {
    this.parts = parts;
    this.target = targetOf(this);
  }

  async source(): Promise<InspectionSource> {
    const { createLocalClusterSource } = await import('../../lab/sources/own-source.ts');
    this.#source ??= createLocalClusterSource(
      () => this.target.brokers(),
      { clock: this.parts.clock, random: new NodeRandom() },
      this.#machine,
    );
    return { ...this.#source, shutdownSignal: this.#ending.signal };
  }

  within<T>(work: Promise<T>): Promise<T> {
    return this.parts.virtual?.during(work) ?? work;
  }

  async registerSchemas(): Promise<void> {
    await this.within(this.registry?.registerSchemas() ?? Promise.resolve());
  }

  async reset(): Promise<void> {
    const snapshotStore = await this.#open();
    await this.within(snapshotStore.reset());
    await this.registerSchemas();
    this.parts.faults.clear();
    this.parts.time.reset();
    await (await this.#forks)?.stopAll();
  }

  async clear(): Promise<void> {
    // Faults could keep the followers from replicating the deletion.
    this.parts.faults.clear();
    await this.within((await this.#open()).clear());
    this.parts.time.reset();
    await (await this.#forks)?.stopAll();
  }

  async stopNode(nodeId: number, { kill = false }: Pick<NodeRestartOptions, 'kill'>): Promise<void> {
    const node = this.nodeWith(nodeId);
    await (kill ? node.kill() : node.stop());
  }

  async restart(nodeId: number, { pauseMs = 0, kill = false }: NodeRestartOptions): Promise<void> {
    const node = this.nodeWith(nodeId);
    if (node.isRunning) {
      await this.stopNode(nodeId, { kill });
      const pausing = pause(this.#machine, this.#ending.signal.aborted ? 0 : pauseMs);
      this.#pauses.add(pausing);
      await pausing.over;
      this.#pauses.delete(pausing);
    }
    if (this.#ending.signal.aborted) throw new Refusal('unavailable', 'the cluster is stopping');
    await node.restart();
  }

  nodeWith(nodeId: number): ClusterBroker {
    const { brokers, controllers, sources } = this.parts;
    const node = [...brokers, ...controllers].find(({ id }) => id === nodeId);
    if (node === undefined) throw new Refusal('missing', `there is no node ${nodeId}; ${nodesOf(sources)}`);
    return node;
  }

  /** The services of the node with the most recent metadata. */
  get services(): ClusterBroker['services'] {
    const { brokers, controllers } = this.parts;
    const all = [...controllers, ...brokers].flatMap((node) => (node.isReady ? [node.services] : []));
    const [newest] = all.sort((a, b) => b.controller.appliedOffset - a.controller.appliedOffset);
    if (newest === undefined) throw new Error('no node of the cluster runs; call restart() of one');
    return newest;
  }

  controllers(): Promise<readonly ControllerState[]> {
    const reports = this.parts.controllers.map((node) => {
      const metadata = node.isReady ? node.services.controller : undefined;
      const activeEpoch = metadata?.isActive === true ? metadata.leaderEpoch : -1;
      return { nodeId: node.id, address: node.bootstrapServers, isRunning: node.isRunning, activeEpoch };
    });
    return Promise.resolve(toControllerStates(reports));
  }

  async activeController(): Promise<ControllerState> {
    // A virtual clock advances only if there is an election to wait for.
    const active = (await this.controllers()).find(({ isActive }) => isActive);
    return active ?? this.within(waitForActiveController(() => this.controllers(), this.#machine));
  }

  get snapshotStore(): Promise<SnapshotStore> {
    return this.#open().then((snapshotStore) => ({
      snapshot: (name) => this.within(snapshotStore.snapshot(name)),
      restore: (name) => this.within(snapshotStore.restore(name)),
      snapshots: () => snapshotStore.snapshots(),
      truncate: (place) => this.within(snapshotStore.truncate(place)),
    }));
  }

  get forks(): Promise<Forks> {
    this.#forks ??= import('../../lab/snapshots/forks.ts').then(({ Forks: Loaded }) => {
      const control = { ...this.parts.sources.shared.control, port: 0, token: this.control?.token };
      return new Loaded(async () => {
        const fork = await this.fork({}, control);
        const bootstrapServers = fork.parts.brokers.map((broker) => broker.bootstrapServers).join(',');
        const { control: opened, registry, parts } = fork;
        return {
          bootstrapServers,
          controlUrl: opened?.url,
          schemaRegistryUrl: registry?.url,
          caFile: parts.certificates?.caFile,
          stop: () => fork.stop(),
        };
      });
    });
    return this.#forks;
  }

  /** Starts another cluster with a copy of this cluster's data. */
  async fork(options: ClusterForkOptions, control?: ControlConfig): Promise<RunningCluster> {
    const { forkedClusterSources } = await import('../laboratory/fork.ts');
    const { sources, clock } = this.parts;
    const forked = forkedClusterSources(sources, clock, options);
    const other = await startFrom(control === undefined ? forked : { ...forked, shared: { ...forked.shared, control } });
    try {
      await this.within(other.within((await this.#open()).fork(await other.#open())));
      return other;
    } catch (error) {
      await other.stop();
      throw error;
    }
  }

  #open(): Promise<Snapshots> {
    this.#snapshotStore ??= import('../../lab/snapshots/snapshots.ts').then(({ Snapshots: Loaded }) => {
      const { dataDir, files, controllers, brokers } = this.parts;
      const stepsOf = async (nodes: readonly ClusterBroker[]) =>
        Promise.all(nodes.flatMap(({ laboratory }) => laboratory?.then(({ nodeSnapshots }) => nodeSnapshots) ?? []));
      return new Loaded(files, [dataDir], async () => {
        const { nodeId } = await this.activeController();
        const running = await stepsOf(controllers);
        const controller = running.find(({ id }) => id === nodeId);
        if (controller === undefined) throw new Refusal('conflict', `controller ${nodeId} has just stopped; try again`);
        return { controller, standbys: running.filter((one) => one !== controller), brokers: await stepsOf(brokers) };
      });
    });
    return this.#snapshotStore;
  }

  async moveLeader(topic: string, partition: number, brokerId: number): Promise<void> {
    await this.#move(async ({ moveLeader }, kafka) => {
      await moveLeader({ topic, partition }, brokerId, kafka);
      return topic;
    });
  }

  moveCoordinator(of: Coordinated, brokerId: number): Promise<void> {
    return this.#move(({ moveCoordinator }, kafka) => moveCoordinator(of, brokerId, kafka));
  }

  /** `move` returns the topic whose leaders it has changed. */
  async #move(move: (admin: typeof clusterAdmin, kafka: Kafka) => Promise<string>): Promise<void> {
    const [admin, { laboratoriesOf }] = await Promise.all([import('../../admin/cluster.ts'), import('./cluster-queries.ts')]);
    const [{ kafka, services }] = await laboratoriesOf(this.parts.brokers);
    if (this.parts.controllers.length > 1) await this.activeController();
    // A client may have created the topic through another broker.
    await this.within(Promise.resolve(waitForMetadataCatchUp(services)));
    await this.known(await this.within(move(admin, kafka)));
  }

  /** Resolves when all running brokers know the topic's leaders, and each leader has taken over its partitions. */
  async known(topic: string): Promise<void> {
    while (!this.#isKnown(topic)) await this.#pause();
  }

  /** After a restart, a leader shows its newest records and accepts new ones only when its followers are in sync again. */
  async replicated(): Promise<void> {
    const { clock, brokers } = this.parts;
    const deadline = clock.monotonic() + REPLICATION_MS;
    const ids = brokers.map(({ id }) => id);
    while (brokers.some((broker) => isReplicating(broker, ids))) {
      if (clock.monotonic() >= deadline) return this.services.loggers.getLogger('kafka.server.BrokerServer').warn(NOT_IN_SYNC);
      await this.#pause();
    }
  }

  #pause(): Promise<unknown> {
    return this.parts.virtual?.advance(LOOKS_AGAIN_MS) ?? sleep(this.#machine, LOOKS_AGAIN_MS);
  }

  #isKnown(name: string): boolean {
    const { controllers, brokers } = this.parts;
    if (!isMajorityRunning(controllers)) return true;
    const decided = this.services.image.topicsByName.get(name);
    if (decided === undefined) return true;
    return brokers.every((broker) => {
      if (!broker.isRunning) return true;
      const { image, partitions } = broker.services;
      return [...decided.partitions.values()].every(({ index, leader, replicas, partitionEpoch }) => {
        const seen = image.topicsByName.get(name)?.partitions.get(index);
        if (seen === undefined || seen.partitionEpoch < partitionEpoch) return false;
        return !replicas.includes(broker.id) || partitions.find(name, index)?.leaderId === leader;
      });
    });
  }

  async stop(): Promise<void> {
    this.#ending.abort();
    for (const { end } of this.#pauses) end();
    try {
      await this.control?.close();
      await this.registry?.close();
      await (await this.#forks)?.close();
      for (const some of [this.parts.brokers, this.parts.controllers]) await Promise.all(some.map((node) => node.stop()));
    } finally {
      await this.parts.remove();
    }
  }
}
