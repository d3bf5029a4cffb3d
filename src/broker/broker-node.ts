/** Starts, restarts, forks and stops one node in this process, with its HTTP servers. Programs get it as a `Broker`. */
import { basename } from 'node:path';
import type { BrokerServices } from '../api/context.ts';
import { collectConfigAndAccessRecords } from '../machine/metadata/image-records.ts';
import type { Explanation, Question } from '../lab/explain.ts';
import { Faults } from '../lab/faults.ts';
import type { Laboratory } from '../lab/laboratory.ts';
import type { RecordedRequest } from '../lab/requests/recorded-request.ts';
import type { RequestFilter } from '../lab/requests/request-recorder.ts';
import type { MetadataRecordDraft } from '../wire/metadata-record.ts';
import type { StoredCertificates } from '../security/auto/stored-certificates.ts';
import { NodeClock } from '../world/node-clock.ts';
import { StorageFailure } from '../world/files.ts';
import { nodeTurnMeter } from '../world/node-turn-meter.ts';
import { isTemporary, removeTemporary, temporaryPath } from '../world/node-temporary.ts';
import { pause } from '../world/pause.ts';
import type { VirtualClock } from '../world/virtual-clock.ts';
import type { Examiner } from '../world/vitals.ts';
import type { World } from '../world/world.ts';
import { compose, type RunningBroker } from './composition.ts';
import { isVirtual } from './laboratory/clock-option.ts';
import { actorsHere, circumstancesOf, openControl } from './laboratory/control.ts';
import type { ControlConfig, OpenControl } from './laboratory/control-config.ts';
import type { ForkOptions } from './laboratory/fork.ts';
import type { BrokerSources } from './options.ts';
import { createTopics, withOneReplica } from './topics.ts';
import { timeOf } from './laboratory/time.ts';
import { Settings, type SettingsSource } from './settings/settings.ts';
import { ephemeralPath, loggersOf, networkOf, overrides, securedBy, shownHost, worldOf } from './setup.ts';
import type { SchemaRegistry } from '../registry/client/schema-registry.ts';
import { openOwnRegistry, type OwnRegistry } from './registry/own-registry.ts';
import { SettingsError } from '../config/settings-error.ts';
import type { ReportOptions } from '../lab/report.ts';
import { type OwnTarget, type Target, warn } from './test-kafka.ts';

const examinerOfProcess = async (): Promise<Examiner> => new (await import('../world/node-vitals.ts')).NodeExaminer();

/** Suffix of the snapshot folder, which is next to the data directory. */
const SNAPSHOTS = '.snapshots';

export interface RestartOptions {
  /** How long the broker stays stopped, in real time. Default: 0. */
  readonly pauseMs?: number | undefined;
}

/** Starts the parts of the broker. `more` overrides settings. */
type Assemble = (more?: readonly SettingsSource[]) => Promise<RunningBroker>;

/** The HTTP servers beside the broker's listeners. */
interface Servers {
  readonly control?: OpenControl | undefined;
  readonly registry?: OwnRegistry | undefined;
}

async function closeAll({ control, registry }: Servers): Promise<void> {
  await control?.close();
  await registry?.close();
}

/** The topics that exist after a reset. */
function topicsOf({ topics, topicsOfCluster = [], imitation }: BrokerSources): BrokerSources['topics'] {
  const given = [...withOneReplica(topics), ...topicsOfCluster];
  return imitation?.topicsWith(given) ?? given;
}

/** How clients reach a broker. `Broker` describes the members. */
type Addresses = { readonly bootstrapServers: string } & {
  readonly [Name in 'ca' | 'caFile' | 'controlUrl' | 'controlToken' | 'schemaRegistryUrl']: string | undefined;
};

/** A node, or the stand-in for another Kafka. */
export interface BrokerTarget extends Target, Pick<BrokerNode, 'addresses' | 'ids' | 'isRunning'> {
  own(what: string, need?: string): BrokerNode;
}

export class BrokerNode implements BrokerTarget, OwnTarget {
  readonly addresses: Addresses;
  readonly dataDirs: readonly string[];
  readonly settings: Settings;
  /** Replaced by each restart. */
  running: RunningBroker;
  readonly #assemble: Assemble;
  readonly #machine: Pick<World, 'clock' | 'files'>;
  readonly #options: BrokerSources;
  /** The metadata when the broker became ready, to which `reset` returns. */
  readonly #administered: readonly MetadataRecordDraft[];
  readonly #administeredOffset: number;
  readonly #removeData: () => Promise<void>;
  readonly #servers: Servers;
  #stopped: Promise<void> | undefined;
  #laboratory: Promise<Laboratory> | undefined;
  #faults: Faults | undefined;
  /** Removes the faults from the running broker. */
  readonly #held = new Map<Faults, () => void>();
  #time: VirtualClock | undefined;
  #isDown = false;
  #restarting: Promise<void> | undefined;
  #endPause: () => void = () => undefined;

  private constructor(
    running: RunningBroker,
    assemble: Assemble,
    settings: Settings,
    machine: Pick<World, 'clock' | 'files'>,
    options: BrokerSources,
    removeData: () => Promise<void>,
    certificates: StoredCertificates | undefined,
    servers: Servers,
  ) {
    this.#servers = servers;
    this.running = running;
    this.#assemble = assemble;
    this.settings = settings;
    this.#machine = machine;
    this.#options = options;
    this.#administered = running.profileState?.administered ?? collectConfigAndAccessRecords(running.services.image);
    this.#administeredOffset = running.services.controller.appliedOffset;
    this.#removeData = removeData;
    this.dataDirs = running.services.logDirectories.map(({ path }) => path);
    this.addresses = {
      bootstrapServers: running.listeners.map(({ host, port }) => `${shownHost(host)}:${port}`).join(','),
      ca: certificates?.ca,
      caFile: certificates?.caFile,
      controlUrl: servers.control?.url,
      controlToken: servers.control?.token,
      schemaRegistryUrl: servers.registry?.url,
    };
  }

  static async start(options: BrokerSources): Promise<BrokerNode> {
    const { imitation, brokersOfCluster } = options;
    const machine = worldOf(options);
    const loggers = loggersOf(options, machine.clock);
    const ephemeral = ephemeralPath(options, machine);
    const removeData = async (): Promise<void> => {
      if (ephemeral === undefined) return;
      for (const path of [ephemeral, `${ephemeral}${SNAPSHOTS}`]) await removeTemporary(machine.files, path);
    };
    const servers: { -readonly [K in keyof Servers]: Servers[K] } = {};
    let broker: BrokerNode | undefined;
    let waitsFor: string | undefined;
    let onFailure: (error: unknown) => void = () => undefined;
    try {
      const olderRelease =
        options.like === undefined
          ? undefined
          : (imitation?.release ?? (await import('../api/older/release.ts')).parseOlderRelease(options.like));
      const defaults = olderRelease && { origin: olderRelease.name, values: olderRelease.defaults, isImplied: true };
      const worstCase = options.worstCase
        ? (await import('./laboratory/worst-case.ts')).worstCaseOf(options, machine.clock, olderRelease)
        : undefined;
      const implied = [defaults, imitation?.settingsBeside(options.sources), worstCase?.defaults].filter(
        (source) => source !== undefined,
      );
      const sources = [...implied, ...options.sources, overrides(options, ephemeral, machine.files)];
      const secured = await securedBy(options, sources, machine.files);
      const settingsWith = (more: readonly SettingsSource[]): Settings =>
        Object.assign(
          new Settings([...sources, ...(secured === undefined ? [] : [secured.source]), ...more], {
            likeProduction: options.likeProduction === true,
            like: options.like,
          }),
          { imitatedBrokers: imitation?.brokers },
        );
      const settings = settingsWith([]);
      const log = loggers.getLogger('kafka.server.BrokerServer');
      for (const warning of settings.warnings) log.warn(warning);
      if (settings.whyAlone !== undefined)
        log.warn(`${settings.whyAlone}. ${(await import('./settings/joining-advice.ts')).joiningAdvice(settings, sources)}`);
      const formatting = await options.formatting?.(settings, (sentence) => log.warn(sentence), olderRelease?.initialFeatures);
      let onRunning: (running: RunningBroker) => void = () => undefined;
      const starting = new Promise<RunningBroker>((resolve, reject) => {
        onRunning = resolve;
        onFailure = reject;
      });
      starting.catch(() => undefined);
      if (options.schemaRegistry !== undefined)
        servers.registry = await openOwnRegistry(options.schemaRegistry, {
          settings,
          running: starting.then((running) => () => broker?.running ?? running),
          threads: machine.threads,
          log,
        });
      if (options.control !== undefined)
        servers.control = await openControl(options.control, {
          log,
          random: machine.random,
          isCluster: false,
          ownRegistry: async () => servers.registry?.client(),
          actors: () =>
            actorsHere(
              new Map([[settings.int('node.id'), () => (broker?.isRunning ? broker.laboratory : undefined)]]),
              () => waitsFor,
            ),
          circumstances: () => circumstancesOf(settings),
        });
      // The log has the reason, and the program gets a failure of the shutdown from its own call of `stop`.
      const stopAfter = (reason: Error): void => {
        if (!(reason instanceof StorageFailure)) broker?.stop().catch(() => undefined);
      };
      const turnMeter = options.ownsProcess === true ? nodeTurnMeter() : undefined;
      const assemble: Assemble = (more = []) =>
        compose({
          world: { ...machine, network: networkOf(settings, options) },
          settings: more.length === 0 ? settings : settingsWith(more),
          loggers,
          graceClock: isVirtual(options.clock) ? new NodeClock() : undefined,
          topics: imitation === undefined ? options.topics : [],
          profile: imitation && {
            imitation,
            topics: topicsOf(options),
            brokersOfCluster,
            isRestart: more.length > 0 || brokersOfCluster === 0,
          },
          olderRelease,
          worstCase: worstCase?.create(),
          clusterId: options.clusterId,
          formatting,
          onFatal: options.onFatal ?? stopAfter,
          onWaiting: (reason) => void (waitsFor = reason),
          onTransactionStep: options.onTransactionStep,
          turnMeter,
          ownsProcess: options.ownsProcess,
        });
      const running = await assemble();
      onRunning(running);
      broker = new BrokerNode(running, assemble, settings, machine, options, removeData, secured?.certificates, servers);
      if (options.faults !== undefined) broker.hold((broker.#faults = options.faults));
      if (options.requests === true) await (await broker.laboratory).requests();
      await servers.registry?.registerSchemas();
      return broker;
    } catch (error) {
      // Clients of the registry may be waiting for the broker.
      onFailure(error);
      await broker?.stop();
      await closeAll(servers);
      await removeData();
      throw error;
    }
  }

  get ids(): Pick<BrokerServices, 'nodeId' | 'clusterId'> {
    return this.running.services;
  }

  /** The first call loads its code. */
  get laboratory(): Promise<Laboratory> {
    this.#laboratory ??= this.#openLaboratory();
    return this.#laboratory;
  }

  /** The laboratory, once the broker shows all that its clients have been told is done. */
  async settle(topic?: string): Promise<Laboratory> {
    if (this.#stopped !== undefined) throw new Error('the broker has been stopped; start another one');
    const laboratory = await this.laboratory;
    warn(await laboratory.settle(topic));
    return laboratory;
  }

  own(): this {
    return this;
  }

  brokers() {
    return [this.running];
  }

  async source() {
    return (await this.laboratory).inspectionSource;
  }

  coordinatorOf(): Promise<Laboratory> {
    return this.laboratory;
  }

  async snapshotStore() {
    return (await this.laboratory).snapshotStore;
  }

  async requests(filter?: RequestFilter): Promise<readonly RecordedRequest[]> {
    return (await (await this.laboratory).requests()).list(filter);
  }

  async *followRequests(filter?: RequestFilter): AsyncGenerator<RecordedRequest> {
    const recorder = await (await this.laboratory).requests();
    for await (const { requests } of recorder.follow(filter, (await this.laboratory).shutdownSignal)) yield* requests;
  }

  async reset(): Promise<void> {
    await (await this.laboratory).reset();
  }

  async clear(): Promise<void> {
    await (await this.settle()).clear();
  }

  async explain(question: Question): Promise<Explanation> {
    return (await this.settle(question.topic)).explain(question);
  }

  async report(options?: ReportOptions) {
    return (await import('../lab/report.ts')).buildBrokersReport(this.isRunning ? [this.laboratory] : [], options);
  }

  get faults(): Faults {
    if (this.#faults === undefined) this.hold((this.#faults = new Faults()));
    return this.#faults;
  }

  hold(faults: Faults): () => void {
    this.#held.set(faults, faults.holdIn(this.running));
    return () => {
      this.#held.get(faults)?.();
      this.#held.delete(faults);
    };
  }

  async #openLaboratory(): Promise<Laboratory> {
    const { Laboratory: Loaded } = await import('../lab/laboratory.ts');
    // Snapshots are deleted with the data, even if the process exits without stopping the broker.
    for (const path of this.dataDirs) if (isTemporary(path)) temporaryPath(`${basename(path)}${SNAPSHOTS}`);
    let examiner: Promise<Examiner> | undefined;
    const laboratory = new Loaded({
      getRunningBroker: () => this.running,
      ...this.#machine,
      faults: this.faults,
      getVirtualClock: () => this.time,
      vitals: async () => (await (examiner ??= examinerOfProcess())).vitals(),
      bootstrapServers: this.addresses.bootstrapServers,
      version: async () => (await import('./version.ts')).version(),
      machineClock: new NodeClock(),
      startupAdminRecords: this.#administered,
      startupMetadataOffset: this.#administeredOffset,
      fork: async () => {
        const fork = await this.fork({}, { ...this.#options.control, port: 0, token: this.addresses.controlToken });
        return { ...fork.addresses, stop: () => fork.stop() };
      },
      restart: (options) => this.restart(options),
      listUnchangedTopics: this.running.profileState && (() => this.running.profileState?.unchangedTopics() ?? []),
      writeSchemas: this.#options.imitation?.schemas?.write,
      createTopics: (others) => createTopics(this.running.services.controller, [...topicsOf(this.#options), ...others]),
    });
    laboratory.onReset(() => this.#time?.reset());
    laboratory.onReset(() => this.#servers.registry?.registerSchemas());
    // Released programs know `snapshotStore` by this name.
    return Object.defineProperty(laboratory, 'copies', { get: () => laboratory.snapshotStore });
  }

  async fork(options: ForkOptions, control?: ControlConfig): Promise<BrokerNode> {
    if (this.running.services.controller.forward !== undefined)
      throw new SettingsError(
        'a single broker of a cluster cannot be forked, since its fork would be the same node; fork the whole cluster',
      );
    const { forkedSources } = await import('./laboratory/fork.ts');
    const sources = forkedSources(this.#options, this.#machine.clock, options);
    const other = await BrokerNode.start(control === undefined ? sources : { ...sources, control });
    try {
      await (await (await this.settle()).snapshotStore).fork(await (await other.laboratory).snapshotStore);
      return other;
    } catch (error) {
      await other.stop();
      throw error;
    }
  }

  get time(): VirtualClock {
    this.#time ??= this.#options.time ?? timeOf(this.#machine.clock, () => [this.running]);
    return this.#time;
  }

  async ownRegistry(): Promise<SchemaRegistry | undefined> {
    return this.#servers.registry?.client();
  }

  get isRunning(): boolean {
    return !this.#isDown && this.#restarting === undefined && this.#stopped === undefined;
  }

  restart(options: RestartOptions = {}): Promise<void> {
    if (this.#stopped !== undefined) return Promise.reject(new Error('the broker has been stopped; start another one'));
    this.#restarting ??= this.#startAgain(options).finally(() => (this.#restarting = undefined));
    return this.#restarting;
  }

  async #startAgain({ pauseMs = 0 }: RestartOptions): Promise<void> {
    const [laboratory, { samePorts }] = await Promise.all([this.laboratory, import('./laboratory/same-ports.ts')]);
    const before = this.running;
    if (!this.#isDown) await this.#stopRunning();
    if (this.#stopped !== undefined) return;
    // A call of `stop` ends the pause.
    const pausing = pause(new NodeClock(), pauseMs);
    this.#endPause = pausing.end;
    await pausing.over;
    if (this.#stopped !== undefined) return;
    this.running = await this.#assemble([samePorts(this.settings, before.listeners)]);
    for (const [faults, release] of this.#held) {
      release();
      this.#held.set(faults, faults.holdIn(this.running));
    }
    await laboratory.restarted();
    this.#isDown = false;
  }

  #stopRunning(): Promise<void> {
    this.#isDown = true;
    return this.running.stop();
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#end();
    return this.#stopped;
  }

  async #end(): Promise<void> {
    this.#endPause();
    await this.#restarting?.catch(() => undefined);
    try {
      await closeAll(this.#servers);
      await (await this.#laboratory)?.close();
      if (!this.#isDown) await this.#stopRunning();
    } finally {
      await this.#removeData();
    }
  }
}
