/**
 * A whole broker in this process, for tests and programs. Several brokers can run side by side and
 * share no state.
 *
 *     await using broker = await Broker.start({ port: 0, topics: { orders: 3 } });
 *     new Kafka({ brokers: [broker.bootstrapServers] });
 */
import type { BrokerServices } from '../api/context.ts';
import { rejectUnknownOptions } from '../basics/unknown-option.ts';
import type { Faults } from '../lab/faults.ts';
import type { Laboratory } from '../lab/laboratory.ts';
import type { RecordedRequest } from '../lab/requests/recorded-request.ts';
import type { RequestFilter } from '../lab/requests/request-recorder.ts';
import type { SchemaRegistry } from '../registry/client/schema-registry.ts';
import { NodeFiles } from '../world/node/node-files.ts';
import { BrokerNode, type BrokerTarget, type RestartOptions } from './broker-node.ts';
import type { RunningBroker } from '../broker/composition.ts';
import type { ForkOptions } from './laboratory/fork.ts';
import type { BrokerOptions, BrokerSources } from './options.ts';
import { buildOptionOverrides, isEphemeral } from './setup.ts';
import type { RegistryHost } from './registry/registry-access.ts';
import { resolveConfigProviders } from '../broker/settings/config-providers.ts';
import type { Settings } from '../broker/settings/settings.ts';
import { checkRequestFilter, TestKafka } from './test-kafka.ts';
import { withLoadedClusterProfile } from './like-option.ts';

export type { RestartOptions } from './broker-node.ts';
export type { BrokerOptions, BrokerSources } from './options.ts';

/** Inherits from `TestKafka` the functions for tests that `Broker` and `Cluster` share. */
export class Broker extends TestKafka {
  /** `host:port` of each listener, separated by commas. */
  readonly bootstrapServers: string;
  /** @internal With `--for-containers`: the address for containers. */
  declare readonly containerBootstrapServers?: string | undefined;
  /** With `tls: 'auto'`: the certificate that clients have to trust, as PEM text. */
  readonly ca: string | undefined;
  /** Path of the file that contains `ca`. */
  readonly caFile: string | undefined;
  /**
   * URL of the control interface, such as `http://localhost:9080`; undefined if the interface is
   * disabled.
   */
  readonly controlUrl: string | undefined;
  /** Bearer token that the control interface requires for changes. */
  readonly controlToken: string | undefined;
  /**
   * URL of the broker's own schema registry, such as `http://localhost:8081`; undefined if there is
   * none.
   */
  readonly schemaRegistryUrl: string | undefined;
  /** Does the work: a broker in this process, or the stand-in for an external Kafka. */
  readonly #target: BrokerTarget;

  private constructor(target: BrokerTarget) {
    super(target);
    this.#target = target;
    this.bootstrapServers = target.addresses.bootstrapServers;
    Object.assign(this, target.addresses);
  }

  /**
   * Resolves when the broker serves requests. Rejects with SettingsError, or with the error of the
   * disk or the network. If the variable BLUMFELD_KAFKA names a running Kafka for tests, the result
   * uses that one instead.
   */
  static async start(options: BrokerOptions = {}): Promise<Broker> {
    const externalKafkaAddress = process.env['BLUMFELD_KAFKA']?.trim() ?? '';
    const { parseBrokerOptions } = await import('./options.ts');
    const parsedOptions = parseBrokerOptions(options);
    const sources = resolveConfigProviders(
      parsedOptions.sources,
      process.env,
      parsedOptions.world?.files ?? new NodeFiles(),
    );

    const defaultRegistryConfig = options.schemaRegistry === false ? undefined : { port: 0 };
    if (externalKafkaAddress === '') {
      const brokerSources = await withLoadedClusterProfile(
        { ...parsedOptions, sources },
        defaultRegistryConfig,
      );
      const start = (): Promise<Broker> => Broker.startFrom(brokerSources);
      if (isEphemeral(brokerSources) || brokerSources.world?.files !== undefined) return start();

      const { listDataDirs } = await import('./description/data-dirs.ts');
      const { startGuarded } = await import('./description/last-start.ts');
      const overrides = buildOptionOverrides(brokerSources, undefined, new NodeFiles());
      const [dataDir = ''] = listDataDirs([...sources, overrides]);
      return startGuarded(dataDir, brokerSources, start);
    }

    const { createExternalKafkaTarget } = await import('./other-kafka/stand-in.ts');
    return new Broker(
      await createExternalKafkaTarget(externalKafkaAddress, { ...parsedOptions, sources }),
    );
  }

  /** @internal Starts from parsed options, whose settings are listed by their source. */
  static async startFrom(options: BrokerSources): Promise<Broker> {
    const sources = await withLoadedClusterProfile(options);
    return new Broker(await BrokerNode.start(sources));
  }

  /** @internal */
  seedTopics(...args: Parameters<BrokerNode['seedTopics']>): Promise<string[]> {
    return this.#target.requireInProcess('seedTopics()').seedTopics(...args);
  }

  get nodeId(): number {
    return this.#target.ids.nodeId;
  }

  get clusterId(): string {
    return this.#target.ids.clusterId;
  }

  get dataDirs(): readonly string[] {
    // For an external Kafka, `requireInProcess` throws an error that names the given feature.
    return this.#target.requireInProcess('dataDirs').dataDirs;
  }

  /** @internal */
  get settings(): Settings {
    return this.#target.requireInProcess('settings').settings;
  }

  /** False during a restart, and after `stop`. */
  get isRunning(): boolean {
    return this.#target.isRunning;
  }

  /** Yields each client request when it is answered. Ends when the broker stops. */
  followRequests(filter?: RequestFilter): AsyncGenerator<RecordedRequest> {
    checkRequestFilter('followRequests', filter);
    return this.#target
      .requireInProcess('followRequests()', 'recorded requests')
      .followRequests(filter);
  }

  /**
   * @internal Applies a set of faults, which other brokers may share, to this broker, until the
   * returned function is called.
   */
  hold(faults: Faults): () => void {
    return this.#target.requireInProcess('a fault', 'faults').attachFaults(faults);
  }

  /**
   * Starts another broker with a copy of this broker's data, on another port and in another
   * directory.
   */
  async fork(options: ForkOptions = {}): Promise<Broker> {
    return new Broker(await this.#target.requireInProcess('fork()').fork(options));
  }

  /**
   * Stops the broker cleanly, and starts it again on the same ports, with its data. Clients cannot
   * connect in the meantime, at least for `pauseMs`. Faults and recorded requests remain.
   */
  async restart(options?: RestartOptions): Promise<void> {
    rejectUnknownOptions('restart', options, ['pauseMs']);
    await this.#target.requireInProcess('restart()').restart(options);
  }

  /** @internal */
  protected async undoTestControls(): Promise<void> {
    if (this.#target instanceof BrokerNode) await (await this.laboratory).undo();
  }

  /** @internal */
  get services(): BrokerServices {
    return this.#target.requireInProcess('services').runningBroker.services;
  }

  /**
   * @internal The broker's tools for tests: faults, snapshots, recorded requests and explanations.
   */
  get laboratory(): Promise<Laboratory> {
    return this.#target.requireInProcess('laboratory').laboratory;
  }

  /** @internal */
  markUsed(): void {
    this.#target.requireInProcess('markUsed()').markUsed();
  }

  /** @internal The parts of this broker, for the clock and the test functions of its cluster. */
  get timed(): RunningBroker {
    return this.#target.requireInProcess('timed').runningBroker;
  }

  /** @internal What the schema registry of a cluster needs to know about this broker. */
  get registryHost(): RegistryHost {
    return this.timed;
  }

  /**
   * @internal A client for the broker's own schema registry, which needs neither a password nor a
   * certificate.
   */
  ownRegistry(): Promise<SchemaRegistry | undefined> {
    return this.#target.requireInProcess('ownRegistry()').getEmbeddedRegistryClient();
  }
}
