/**
 * Starts, restarts, forks and stops one node in this process, with its HTTP servers. Programs get
 * it as a `Broker`.
 */
import { basename } from 'node:path';
import type { BrokerServices } from '../api/context.ts';
import { formatHostAndPort } from '../basics/host-and-port.ts';
import { tryOrUndefined } from '../basics/thrown.ts';
import { MetadataLog } from '../host/metadata/metadata-log.ts';
import { collectConfigAndAccessRecords } from '../machine/metadata/image-records.ts';
import type { Explanation, Question } from '../lab/explain.ts';
import { Faults } from '../lab/faults.ts';
import type { Laboratory } from '../lab/laboratory.ts';
import type { RecordedRequest } from '../lab/requests/recorded-request.ts';
import type { RequestFilter } from '../lab/requests/request-recorder.ts';
import type { MetadataRecordDraft } from '../wire/metadata-record.ts';
import type { StoredCertificates } from '../security/auto/stored-certificates.ts';
import { SlowStopReporter } from '../broker/slow-stop.ts';
import { CONTAINER_LISTENER_NAME } from '../server/listener-config.ts';
import type { Logger } from '../server/logger.ts';
import { NodeClock } from '../world/node/node-clock.ts';
import { StorageFailure } from '../world/files.ts';
import type { KillableWorld } from '../world/killable-world.ts';
import { createNodeEventLoopMeter } from '../world/node/node-turn-meter.ts';
import {
  isTemporaryPath,
  removeTemporaryDirectory,
  reserveTemporaryPath,
} from '../world/node/node-temporary.ts';
import { startDelay } from '../world/pause.ts';
import type { VirtualClock } from '../world/virtual-clock.ts';
import type { ProcessMetricsCollector } from '../world/vitals.ts';
import type { World } from '../world/world.ts';
import { composeBroker, type RunningBroker } from '../broker/composition.ts';
import { isVirtualClockOption } from './laboratory/clock-option.ts';
import {
  createControlledBrokers,
  readControlAccessSettings,
  openControlServer,
} from './laboratory/control.ts';
import type { ControlConfig, ControlServer } from './laboratory/control-config.ts';
import type { ForkOptions } from './laboratory/fork.ts';
import type { BrokerSources } from './options.ts';
import { createTopics, withOneReplicaWhereAllowed } from '../broker/topics.ts';
import { createTestClock } from './laboratory/time.ts';
import { rejectAdmittingClass } from '../broker/settings/custom-classes.ts';
import { Settings, type SettingsSource } from '../broker/settings/settings.ts';
import {
  createEphemeralPath,
  createLoggers,
  createNetwork,
  loadAutoSecurity,
  formatConnectableHost,
  createWorld,
  isEphemeral,
  withContainerListener,
} from './setup.ts';
import { listSettingsSources, loadOlderRelease } from './settings-sources.ts';
import type { SchemaRegistry } from '../registry/client/schema-registry.ts';
import { openEmbeddedRegistry, type EmbeddedRegistry } from './registry/own-registry.ts';
import { SettingsError } from '../config/settings-error.ts';
import type { Seeds, SeedSources, SeedTarget } from './seed/seeds.ts';
import type { ReportOptions } from '../lab/failure-report.ts';
import type { NodeSummaryWriter } from './run/summary-writer.ts';
import { type InProcessTarget, type TestTarget, emitBlumfeldWarning } from './test-kafka.ts';
import {
  createNewDirectoryCheck,
  findDataDirOptionName,
} from '../broker/storage/foreign-entries.ts';
import { resolveDirectoryPaths } from '../broker/storage/directory-paths.ts';

async function loadProcessMetricsCollector(): Promise<ProcessMetricsCollector> {
  const { NodeProcessMetricsCollector } = await import('../world/node/node-vitals.ts');
  return new NodeProcessMetricsCollector();
}

/** Suffix of the snapshot folder, which is next to the data directory. */
const SNAPSHOTS_SUFFIX = '.snapshots';

export interface RestartOptions {
  /** How long the broker stays stopped, in real time. Default: 0. */
  readonly pauseMs?: number | undefined;
}

/**
 * Starts the parts of the broker, at the first start and at each restart. `extraSources` overrides
 * settings.
 */
type AssembleBroker = (extraSources?: readonly SettingsSource[]) => Promise<RunningBroker>;

/** The HTTP servers beside the broker's listeners. */
interface HttpServers {
  readonly control?: ControlServer | undefined;
  readonly registry?: EmbeddedRegistry | undefined;
}

async function closeHttpServers({ control, registry }: HttpServers): Promise<void> {
  await control?.close();
  await registry?.close();
}

/** The topics that the broker creates at startup and again after each reset. */
function listInitialTopics({
  topics,
  topicsOfCluster = [],
  imitation,
}: BrokerSources): BrokerSources['topics'] {
  const configuredTopics = [...withOneReplicaWhereAllowed(topics), ...topicsOfCluster];
  return imitation?.mergeTopics(configuredTopics) ?? configuredTopics;
}

/**
 * The addresses, certificate and token with which clients reach a broker. `Broker` has public
 * members of the same names.
 */
type BrokerAddresses = {
  readonly bootstrapServers: string;
  readonly containerBootstrapServers?: string;
} & {
  readonly [Name in 'ca' | 'caFile' | 'controlUrl' | 'controlToken' | 'schemaRegistryUrl']:
    | string
    | undefined;
};

function findContainerAddress({
  services: { nodeId, image },
}: RunningBroker): Pick<BrokerAddresses, 'containerBootstrapServers'> {
  const endpoints = image.brokers.get(nodeId)?.endpoints;
  const endpoint = endpoints?.find(({ name }) => name === CONTAINER_LISTENER_NAME);
  return endpoint === undefined ? {} : { containerBootstrapServers: formatHostAndPort(endpoint) };
}

/** What a `Broker` delegates to: a node in this process, or the stand-in for an external Kafka. */
export interface BrokerTarget
  extends TestTarget,
    Pick<BrokerNode, 'addresses' | 'ids' | 'isRunning'> {
  requireInProcess(feature: string, requiredCapability?: string): BrokerNode;
}

export class BrokerNode implements BrokerTarget, InProcessTarget {
  readonly addresses: BrokerAddresses;
  readonly dataDirs: readonly string[];
  readonly settings: Settings;
  /** The parts of the broker that currently run. Each restart replaces them. */
  runningBroker: RunningBroker;
  readonly #assembleBroker: AssembleBroker;
  readonly #world: Pick<World, 'clock' | 'files'>;
  readonly #options: BrokerSources;
  /**
   * The configs, quotas, ACLs and users at the time when the broker became ready. `reset` restores
   * them.
   */
  readonly #initialAdminRecords: readonly MetadataRecordDraft[];
  readonly #initialMetadataOffset: number;
  readonly #removeData: () => Promise<void>;
  readonly #servers: HttpServers;
  readonly #log: Logger;
  #stopPromise: Promise<void> | undefined;
  #laboratory: Promise<Laboratory> | undefined;
  #faults: Faults | undefined;
  /** For each attached set of faults, the function that removes it from the running broker. */
  readonly #detachByFaults = new Map<Faults, () => void>();
  #virtualClock: VirtualClock | undefined;
  /**
   * Saves what this node has observed for the report of `blumfeld run`. Undefined outside that
   * command.
   */
  #summaryWriter: NodeSummaryWriter | undefined;
  /** Undefined unless a topic has a seed. */
  #seeds: Seeds | undefined;
  #isDown = false;
  #restartPromise: Promise<void> | undefined;
  #endPause: () => void = () => undefined;

  private constructor(
    runningBroker: RunningBroker,
    assembleBroker: AssembleBroker,
    settings: Settings,
    world: Pick<World, 'clock' | 'files'>,
    options: BrokerSources,
    removeData: () => Promise<void>,
    certificates: StoredCertificates | undefined,
    servers: HttpServers,
    log: Logger,
  ) {
    this.#log = log;
    this.#servers = servers;
    this.runningBroker = runningBroker;
    this.#assembleBroker = assembleBroker;
    this.settings = settings;
    this.#world = world;
    this.#options = options;

    this.#initialAdminRecords =
      runningBroker.profileState?.initialAdminRecords ??
      collectConfigAndAccessRecords(runningBroker.services.image);
    this.#initialMetadataOffset = runningBroker.services.controller.appliedOffset;
    this.#removeData = removeData;

    this.dataDirs = runningBroker.services.logDirectories.map(({ path }) => path);
    this.addresses = {
      ...(options.forContainers && findContainerAddress(runningBroker)),
      bootstrapServers: runningBroker.listeners
        .filter(({ name }) => name !== CONTAINER_LISTENER_NAME)
        .map(({ host, port }) => `${formatConnectableHost(host)}:${port}`)
        .join(','),
      ca: certificates?.ca,
      caFile: certificates?.caFile,
      controlUrl: servers.control?.url,
      controlToken: servers.control?.token,
      schemaRegistryUrl: servers.registry?.url,
    };
  }

  static async start(options: BrokerSources): Promise<BrokerNode> {
    const { imitation, brokersOfCluster } = options;
    const world = createWorld(options);
    const loggers = createLoggers(options, world.clock);
    const ephemeralDir = createEphemeralPath(options, world);

    const removeData = async (): Promise<void> => {
      if (ephemeralDir === undefined) return;
      for (const path of [ephemeralDir, `${ephemeralDir}${SNAPSHOTS_SUFFIX}`]) {
        await removeTemporaryDirectory(world.files, path);
      }
    };

    const servers: { -readonly [K in keyof HttpServers]: HttpServers[K] } = {};
    let broker: BrokerNode | undefined;
    let waitReason: string | undefined;
    let onFailure: (error: unknown) => void = () => undefined;

    try {
      const olderRelease = await loadOlderRelease(options);

      const worstCaseModule = options.worstCase
        ? await import('./laboratory/worst-case.ts')
        : undefined;
      const worstCase = worstCaseModule?.createWorstCaseSetup(options, world.clock, olderRelease);

      const baseSources = listSettingsSources(options, {
        olderRelease,
        worstCaseDefaults: worstCase?.defaults,
        ephemeralDir,
        files: world.files,
      });
      const sources = options.forContainers
        ? await withContainerListener(options, baseSources)
        : baseSources;
      const log = loggers.getLogger('kafka.server.BrokerServer');
      const checkDirectory = createNewDirectoryCheck({
        files: world.files,
        optionName: findDataDirOptionName(sources),
        warn: (message) => log.warn(message),
      });
      const autoSecurity = await loadAutoSecurity(options, sources, world.files, checkDirectory);

      const buildSettings = (extraSources: readonly SettingsSource[]): Settings => {
        const securitySources = autoSecurity === undefined ? [] : [autoSecurity.source];
        const newSettings = new Settings([...sources, ...securitySources, ...extraSources], {
          kafkaDefaults: options.kafkaDefaults === true,
          like: options.like,
        });
        newSettings.imitatedBrokers = imitation?.brokers;
        return newSettings;
      };

      const settings = buildSettings([]);
      rejectAdmittingClass(settings);
      const { logDirs, metadata: metadataDir } = resolveDirectoryPaths(settings);
      for (const path of [...logDirs, metadataDir]) {
        if (path !== ephemeralDir) checkDirectory(path);
      }

      const seedsModule = options.topics.some(({ seed }) => seed !== undefined)
        ? await import('./seed/seeds.ts')
        : undefined;
      const [dataDir = ''] = logDirs;
      const seedDirectory =
        ephemeralDir === undefined ? { files: world.files, dataDir } : undefined;
      const seeds = await seedsModule?.Seeds.read(options, seedDirectory, (message) =>
        log.warn(message),
      );

      if (!options.repeatsSettings) for (const warning of settings.warnings) log.warn(warning);
      if (settings.whyAlone !== undefined) {
        const advice = await import('../broker/settings/joining-advice.ts');
        advice.rejectSeveralReplicas(settings, options.sources);
        log.warn(
          `${settings.whyAlone}. A single broker needs no change. ${advice.formatClusterSetupAdvice(settings, sources)}`,
        );
      }

      const formatOptions = await options.formatting?.(
        settings,
        (message) => log.warn(message),
        olderRelease?.initialFeatures,
      );

      let onRunning: (runningBroker: RunningBroker) => void = () => undefined;
      const startPromise = new Promise<RunningBroker>((resolve, reject) => {
        onRunning = resolve;
        onFailure = reject;
      });
      startPromise.catch(() => undefined);

      if (options.schemaRegistry !== undefined) {
        servers.registry = await openEmbeddedRegistry(options.schemaRegistry, {
          settings,
          hostBrokerReady: startPromise.then(
            (runningBroker) => () => broker?.runningBroker ?? runningBroker,
          ),
          threads: world.threads,
          log,
        });
      }

      if (options.control !== undefined) {
        servers.control = await openControlServer(options.control, {
          log,
          random: world.random,
          isCluster: false,
          getEmbeddedRegistryClient: async () => servers.registry?.createClient(),
          getControlledBrokers: () => {
            const getLaboratory = () => {
              if (!broker?.isRunning) return undefined;
              broker.markUsed();
              return broker.laboratory;
            };
            const laboratoryGetters = new Map([[settings.int('node.id'), getLaboratory]]);
            return createControlledBrokers(laboratoryGetters, () => waitReason);
          },
          getAccessSettings: () => readControlAccessSettings(settings),
        });
      }

      // Without `onFatal`, the broker stops itself after any fatal error other than a storage
      // failure. Nothing is reported here: the reason is in the log, and the program sees a failed
      // shutdown when it calls `stop` itself.
      const stopOnFatalError = (reason: Error): void => {
        if (!(reason instanceof StorageFailure)) broker?.stop().catch(() => undefined);
      };
      const eventLoopMeter = options.ownsProcess === true ? createNodeEventLoopMeter() : undefined;

      // A relative directory would be another one at a restart, if the working directory has changed.
      const pinDirectories = (): SettingsSource[] => {
        const paths = tryOrUndefined(() => resolveDirectoryPaths(settings));
        if (paths?.logDirs.join() === logDirs.join() && paths.metadata === metadataDir) return [];

        const values = new Map([['log.dirs', logDirs.join()]]);
        if (settings.optional('metadata.log.dir') !== null) {
          values.set('metadata.log.dir', metadataDir);
        }
        return [{ origin: 'restart', values, isOnePath: logDirs.length === 1 }];
      };

      const assembleBroker: AssembleBroker = (extraSources = []) =>
        composeBroker({
          world: { ...world, network: createNetwork(settings, options, log) },
          settings:
            extraSources.length === 0
              ? settings
              : buildSettings([...extraSources, ...pinDirectories()]),
          loggers,
          configuredFiles: options.configuredFiles,
          shutdownGraceClock: isVirtualClockOption(options.clock) ? new NodeClock() : undefined,
          topics: imitation === undefined ? options.topics : [],
          profile: imitation && {
            loadedProfile: imitation,
            topics: listInitialTopics(options),
            clusterBrokerCount: brokersOfCluster,
            isRestart: extraSources.length > 0 || brokersOfCluster === 0,
          },
          olderRelease,
          worstCase: worstCase?.create(),
          clusterId: options.clusterId,
          formatOptions,
          onFatal: options.onFatal ?? stopOnFatalError,
          onControllerWaitReason: (reason) => {
            waitReason = reason;
          },
          onTransactionStep: options.onTransactionStep,
          eventLoopMeter,
          isTemporaryPath: options.isTemporaryPath,
        });

      // The summary writer of `blumfeld run` is loaded before the listeners open, so that its
      // summary misses no request.
      const runDirectory = process.env['BLUMFELD_REPORT_DIR'] ?? '';
      const summaryModule =
        runDirectory === '' ? undefined : await import('./run/summary-writer.ts');
      const createSummaryWriter = await summaryModule?.loadSummaryWriterFactory(
        runDirectory,
        options,
      );

      if (seeds !== undefined) await seeds.noteNewTopics(logDirs);
      const runningBroker = await assembleBroker();
      onRunning(runningBroker);
      broker = new BrokerNode(
        runningBroker,
        assembleBroker,
        settings,
        world,
        options,
        removeData,
        autoSecurity?.certificates,
        servers,
        log,
      );

      const summaryWriter = createSummaryWriter?.(broker);
      broker.#summaryWriter = summaryWriter;
      // Also finish the summary if the node is killed, since `kill` of a cluster's node in this
      // process does not call `stop`.
      const killableWorld: Partial<KillableWorld> | undefined = options.world;
      void killableWorld?.whenKilled?.then(() => summaryWriter?.finish());

      if (options.faults !== undefined) {
        broker.#faults = options.faults;
        broker.attachFaults(options.faults);
      }
      if (options.requests === true) {
        // The first call of `requests` starts the recording.
        const laboratory = await broker.laboratory;
        await laboratory.requests();
      }
      await servers.registry?.registerSchemas();
      if (seeds !== undefined) {
        broker.#seeds = seeds;
        await seeds.completeNewTopics(await broker.#getSeedTarget());
        if (options.ownsProcess !== true) await seeds.warnOfChanges();
      }
      return broker;
    } catch (error) {
      // Reject `startPromise`, because clients of the registry may be waiting for the broker.
      onFailure(error);
      await broker?.stop();
      await closeHttpServers(servers);
      await removeData();
      throw error;
    }
  }

  async #getSeedTarget(): Promise<SeedTarget> {
    const { createYieldingClient } = await import('../lab/own-broker.ts');
    return {
      kafka: createYieldingClient(this.runningBroker),
      registry: await this.getEmbeddedRegistryClient(),
    };
  }

  /**
   * Creates the topics that are missing, with their seeds, and returns their names. A reset then
   * returns to these seeds.
   */
  async seedTopics(sources: Omit<SeedSources, 'imitation'>): Promise<string[]> {
    const { Seeds: SeedsClass } = await import('./seed/seeds.ts');
    const [dataDir = ''] = this.dataDirs;
    const seeds = await SeedsClass.read(
      { ...sources, imitation: this.#options.imitation },
      isEphemeral(this.#options) ? undefined : { files: this.#world.files, dataDir },
      (message) => this.#log.warn(message),
    );

    const names = await seeds.createTopics(await this.#getSeedTarget());
    this.#seeds = seeds;
    return names;
  }

  /** Tells the report of `blumfeld run` that tests use this node. */
  markUsed(): void {
    this.#summaryWriter?.markUsed();
  }

  get ids(): Pick<BrokerServices, 'nodeId' | 'clusterId'> {
    return this.runningBroker.services;
  }

  /**
   * The `Laboratory` has the tools for tests: resets, snapshots, recorded requests. The first
   * access loads its code.
   */
  get laboratory(): Promise<Laboratory> {
    this.#laboratory ??= this.#openLaboratory();
    return this.#laboratory;
  }

  /**
   * Returns the laboratory once every change that was acknowledged to a client is visible on this
   * broker.
   */
  async settle(topic?: string): Promise<Laboratory> {
    if (this.#stopPromise !== undefined) {
      throw new Error('the broker has been stopped; start another one');
    }

    const laboratory = await this.laboratory;
    emitBlumfeldWarning(await laboratory.settle(topic));
    return laboratory;
  }

  requireInProcess(): this {
    return this;
  }

  listRunningBrokers() {
    return [this.runningBroker];
  }

  async getInspectionSource() {
    return (await this.laboratory).inspectionSource;
  }

  findCoordinator(): Promise<Laboratory> {
    return this.laboratory;
  }

  async getSnapshotStore() {
    return (await this.laboratory).snapshotStore;
  }

  async requests(filter?: RequestFilter): Promise<readonly RecordedRequest[]> {
    const laboratory = await this.laboratory;
    const recorder = await laboratory.requests();
    return recorder.list(filter);
  }

  async *followRequests(filter?: RequestFilter): AsyncGenerator<RecordedRequest> {
    const laboratory = await this.laboratory;
    const recorder = await laboratory.requests();
    const { shutdownSignal } = await this.laboratory;

    for await (const { requests } of recorder.follow(filter, shutdownSignal)) {
      yield* requests;
    }
  }

  async reset(): Promise<void> {
    const laboratory = await this.laboratory;
    await laboratory.reset();
  }

  async clear(): Promise<void> {
    const laboratory = await this.settle();
    await laboratory.clear();
  }

  async explain(question: Question): Promise<Explanation> {
    return (await this.settle(question.topic)).explain(question);
  }

  async report(options?: ReportOptions) {
    const { buildBrokersReport } = await import('../lab/failure-report.ts');
    return buildBrokersReport(this.isRunning ? [this.laboratory] : [], options);
  }

  get faults(): Faults {
    if (this.#faults === undefined) {
      this.#faults = new Faults();
      this.attachFaults(this.#faults);
    }
    return this.#faults;
  }

  attachFaults(faults: Faults): () => void {
    this.#detachByFaults.set(faults, faults.holdIn(this.runningBroker));
    return () => {
      this.#detachByFaults.get(faults)?.();
      this.#detachByFaults.delete(faults);
    };
  }

  async #openLaboratory(): Promise<Laboratory> {
    const { Laboratory: LaboratoryClass } = await import('../lab/laboratory.ts');

    // Snapshots are deleted with the data, even if the process exits without stopping the broker.
    for (const path of this.dataDirs) {
      if (isTemporaryPath(path)) reserveTemporaryPath(`${basename(path)}${SNAPSHOTS_SUFFIX}`);
    }

    let collectorPromise: Promise<ProcessMetricsCollector> | undefined;
    const laboratory = new LaboratoryClass({
      getRunningBroker: () => this.runningBroker,
      ...this.#world,
      filesOfCluster: this.#options.filesOfCluster,
      faults: this.faults,
      getVirtualClock: () => this.time,
      setClockOffset: (offsetMs) => this.#setClockOffset(offsetMs),
      readProcessStats: async () => {
        collectorPromise ??= loadProcessMetricsCollector();
        const collector = await collectorPromise;
        return collector.collect();
      },
      bootstrapServers: this.addresses.bootstrapServers,
      getVersion: async () => (await import('./version.ts')).readPackageVersion(),
      machineClock: new NodeClock(),
      startupAdminRecords: this.#initialAdminRecords,
      startupMetadataOffset: this.#initialMetadataOffset,
      fork: async () => {
        const fork = await this.fork(
          {},
          { ...this.#options.control, port: 0, token: this.addresses.controlToken },
        );
        return { ...fork.addresses, stop: () => fork.stop() };
      },
      restart: (options) => this.restart(options),
      listUnchangedTopics:
        this.runningBroker.profileState &&
        (() => this.runningBroker.profileState?.listUnchangedTopics() ?? []),
      writeSeeds: async () => this.#seeds?.rewrite(await this.#getSeedTarget()),
      writeProfileSchemas: this.#options.imitation?.schemas?.write,
      createTopics: (extraTopics) =>
        createTopics(this.runningBroker.services.controller, [
          ...listInitialTopics(this.#options),
          ...extraTopics,
        ]),
    });

    laboratory.onReset(() => this.#setClockOffset(0));
    laboratory.onReset(() => this.#servers.registry?.registerSchemas());
    return laboratory;
  }

  #setClockOffset(offsetMs: number): void {
    // Avoids `this.time`, which throws for a custom clock.
    const { clock } = this.#world;
    if (clock instanceof NodeClock) clock.wallClockOffsetMs = offsetMs;
    else (this.#virtualClock ?? this.#options.time)?.reset();
  }

  async fork(options: ForkOptions, control?: ControlConfig): Promise<BrokerNode> {
    if (this.runningBroker.services.controller.forward !== undefined) {
      throw new SettingsError(
        'a single broker of a cluster cannot be forked, since its fork would be the same node; fork the whole cluster',
      );
    }

    const { buildForkStartOptions } = await import('./laboratory/fork.ts');
    const sources = buildForkStartOptions(this.#options, this.#world.clock, options);
    const forkedNode = await BrokerNode.start(
      control === undefined ? sources : { ...sources, control },
    );

    try {
      const laboratory = await this.settle();
      const sourceStore = await laboratory.snapshotStore;
      const forkedLaboratory = await forkedNode.laboratory;
      const targetStore = await forkedLaboratory.snapshotStore;

      await sourceStore.fork(targetStore);
      return forkedNode;
    } catch (error) {
      await forkedNode.stop();
      throw error;
    }
  }

  get time(): VirtualClock {
    this.#virtualClock ??=
      this.#options.time ?? createTestClock(this.#world.clock, () => [this.runningBroker]);
    return this.#virtualClock;
  }

  async getEmbeddedRegistryClient(): Promise<SchemaRegistry | undefined> {
    return this.#servers.registry?.createClient();
  }

  get isRunning(): boolean {
    return !this.#isDown && this.#restartPromise === undefined && this.#stopPromise === undefined;
  }

  restart(options: RestartOptions = {}): Promise<void> {
    if (this.#stopPromise !== undefined) {
      return Promise.reject(new Error('the broker has been stopped; start another one'));
    }

    this.#restartPromise ??= this.#stopAndStart(options).finally(() => {
      this.#restartPromise = undefined;
    });
    return this.#restartPromise;
  }

  async #stopAndStart({ pauseMs = 0 }: RestartOptions): Promise<void> {
    const [laboratory, { pinListenerPorts }] = await Promise.all([
      this.laboratory,
      import('./laboratory/same-ports.ts'),
    ]);

    const previousBroker = this.runningBroker;
    if (!this.#isDown) await this.#reportSlowStop((reporter) => this.#stopRunning(reporter));
    if (this.#stopPromise !== undefined) return;

    // A call of `stop` ends the pause.
    const restartPause = startDelay(new NodeClock(), pauseMs);
    this.#endPause = restartPause.end;
    await restartPause.promise;
    if (this.#stopPromise !== undefined) return;

    this.runningBroker = await this.#assembleBroker([
      pinListenerPorts(this.settings, previousBroker.listeners),
    ]);
    this.#summaryWriter?.attach();

    for (const [faults, detachFaults] of this.#detachByFaults) {
      detachFaults();
      this.#detachByFaults.set(faults, faults.holdIn(this.runningBroker));
    }

    await laboratory.restarted();
    this.#isDown = false;
  }

  async #reportSlowStop(stop: (reporter: SlowStopReporter) => Promise<void>): Promise<void> {
    const { clock, world, ownsProcess } = this.#options;
    const reporter = new SlowStopReporter({
      subject: 'node',
      // A clock that the test has supplied may stand still or jump, so real time is used in its
      // place.
      clock: clock === undefined ? this.#world.clock : new NodeClock(),
      log: this.#log,
      ownsProcess,
    });
    // End the reporter if the node is killed, because its stop then never resolves.
    const killableWorld: Partial<KillableWorld> | undefined = world;
    void killableWorld?.whenKilled?.then(() => reporter.end());

    try {
      await stop(reporter);
    } finally {
      reporter.end();
    }
  }

  #stopRunning(reporter: SlowStopReporter): Promise<void> {
    this.#isDown = true;
    return this.runningBroker.stop(reporter.beginStep);
  }

  stop(): Promise<void> {
    this.#stopPromise ??= this.#reportSlowStop((reporter) => this.#shutDown(reporter));
    return this.#stopPromise;
  }

  async #shutDown(reporter: SlowStopReporter): Promise<void> {
    this.#summaryWriter?.finish();
    this.#endPause();
    reporter.beginStep('waits for the end of its restart');
    await this.#restartPromise?.catch(() => undefined);

    try {
      reporter.beginStep('closes its HTTP servers');
      await closeHttpServers(this.#servers);

      reporter.beginStep('ends its test functions and forks');
      const laboratory = await this.#laboratory;
      await laboratory?.close();

      const { controller } = this.runningBroker.services;
      if (
        controller instanceof MetadataLog &&
        this.settings.optional('metadata.log.dir') === null
      ) {
        controller.willBeDeletedAfterStop = isEphemeral(this.#options);
      }
      if (!this.#isDown) await this.#stopRunning(reporter);
    } finally {
      if (isEphemeral(this.#options)) reporter.beginStep('removes its temporary data');
      await this.#removeData();
    }
  }
}
