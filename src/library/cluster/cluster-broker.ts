/**
 * One node of a cluster in this process. Each start gets a new `World` (its files, network and
 * clock), and `kill` cuts the node off from it.
 */
import type { BrokerServices } from '../../api/context.ts';
import { sleep } from '../../basics/sleep.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { Faults } from '../../lab/faults.ts';
import type { Laboratory } from '../../lab/laboratory.ts';
import type { RecordedRequest } from '../../lab/requests/recorded-request.ts';
import type { RequestFilter } from '../../lab/requests/request-recorder.ts';
import { KillableWorld } from '../../world/killable-world.ts';
import { NodeClock } from '../../world/node/node-clock.ts';
import type { VirtualClock } from '../../world/virtual-clock.ts';
import type { InterNodeTrafficTracker } from '../../world/inter-node-traffic.ts';
import type { World } from '../../world/world.ts';
import { rejectUnknownOptions } from '../../basics/unknown-option.ts';
import { Broker } from '../broker.ts';
import type { BrokerSources } from '../options.ts';
import type { RegistryHost } from '../registry/registry-access.ts';

export interface ClusterBrokerOptions {
  readonly id: number;
  readonly world: World;
  readonly connectionTracker: InterNodeTrafficTracker;
  /**
   * Where the node listens. With port 0, the first start picks a free port, and later starts keep
   * that port.
   */
  readonly address: string;
  /**
   * Whether a majority of the controllers runs. Set only if this node is one of several
   * controllers.
   */
  readonly isMajorityRunning: (() => boolean) | undefined;
  buildSources(address: string): BrokerSources;
  /** Faults of the whole cluster. */
  readonly faults: Faults;
  /** The cluster's `time`, with which tests advance the clock. */
  readonly time: VirtualClock;
  /** Waits for `work`. Advances a virtual clock while it waits. */
  advanceClockDuring<T>(work: Promise<T>): Promise<T>;
}

interface NodeIncarnation {
  readonly world: KillableWorld;
  /** Set while the node serves requests. */
  broker: Broker | undefined;
  isStarting: boolean;
}

const POLL_INTERVAL_MS = 2;

export class ClusterBroker {
  readonly id: number;
  /** Faults to inject in this broker. They survive a restart. */
  readonly faults = new Faults();
  readonly #options: ClusterBrokerOptions;
  #address: string;
  #incarnation: NodeIncarnation | undefined;
  #stopPromise: Promise<void> = Promise.resolve();
  /** Removes the cluster's faults from the most recently started broker. */
  #detachFaults: () => void = () => undefined;

  /** @internal */
  constructor(options: ClusterBrokerOptions) {
    this.id = options.id;
    this.#options = options;
    this.#address = options.address;
  }

  /** The node's `host:port`, which stays the same across restarts. */
  get bootstrapServers(): string {
    return this.#address;
  }

  /**
   * True while the node serves. One of several controllers also counts as running while it starts
   * and waits for the others.
   */
  get isRunning(): boolean {
    return this.isReady || this.#isWaitingVoter;
  }

  /** @internal Whether the node has the cluster's metadata, and serves requests. */
  get isReady(): boolean {
    return this.#incarnation?.broker !== undefined;
  }

  get #isWaitingVoter(): boolean {
    return this.#options.isMajorityRunning !== undefined && this.#incarnation?.isStarting === true;
  }

  /** Whether the node waits for its disk or for a connection. */
  get isBusy(): boolean {
    return this.#incarnation?.world.isBusy === true;
  }

  /**
   * @internal The parts of the running broker, for the cluster's clock and test functions;
   * undefined while the node does not run.
   */
  get timed(): Broker['timed'] | undefined {
    return this.#incarnation?.broker?.timed;
  }

  /**
   * @internal What the schema registry of the cluster needs to know about this node; undefined
   * while it does not run.
   */
  get registryHost(): RegistryHost | undefined {
    return this.#incarnation?.broker?.registryHost;
  }

  /**
   * @internal The internal services of the running node, such as its metadata and partitions.
   * Throws while it does not run.
   */
  get services(): BrokerServices {
    const broker = this.#incarnation?.broker;
    if (broker === undefined) throw new Error(`node ${this.id} does not run; call restart()`);
    return broker.services;
  }

  /**
   * The recorded client requests of this broker, the newest last; empty while it does not run.
   * Recording begins with the first call, or at startup if the option `requests` is true.
   */
  requests(filter?: RequestFilter): Promise<readonly RecordedRequest[]> {
    const broker = this.#incarnation?.broker;
    return broker === undefined ? Promise.resolve([]) : broker.requests(filter);
  }

  /**
   * @internal The broker's tools for tests, such as snapshots and recorded requests; undefined
   * while the broker does not run.
   */
  get laboratory(): Promise<Laboratory> | undefined {
    return this.#incarnation?.broker?.laboratory;
  }

  /** @internal Like `laboratory`, and tells the report of `blumfeld run` that tests use this broker. */
  useLaboratory(): Promise<Laboratory> | undefined {
    this.#incarnation?.broker?.markUsed();
    return this.laboratory;
  }

  /** Yields each client request when it is answered, until this broker stops. */
  async *followRequests(filter?: RequestFilter): AsyncGenerator<RecordedRequest> {
    const broker = this.#incarnation?.broker;
    if (broker !== undefined) yield* broker.followRequests(filter);
  }

  /** Shuts down cleanly: the leaderships of this broker first move to other brokers. */
  stop(): Promise<void> {
    // A controller that still waits for a leader is killed, because a clean stop cannot interrupt
    // that wait.
    if (this.#isWaitingVoter) return this.kill();

    const incarnation = this.#incarnation;
    if (incarnation?.broker === undefined) return this.#stopPromise;

    const { broker, world } = incarnation;
    incarnation.broker = undefined;
    this.#stopPromise = this.#options.advanceClockDuring(
      Promise.race([broker.stop(), world.whenKilled]),
    );
    return this.#stopPromise;
  }

  /**
   * Ends this broker or controller abruptly, like `kill -9`. Resolves when the node's ports and
   * files are free.
   */
  kill(): Promise<void> {
    const incarnation = this.#incarnation;
    if (incarnation === undefined) return this.#stopPromise;

    incarnation.broker = undefined;
    incarnation.isStarting = false;
    this.#stopPromise = incarnation.world.kill();
    return this.#stopPromise;
  }

  /**
   * Stops the node if it runs, and starts it again. Resolves when it serves clients; after `kill`,
   * that takes until its previous broker session has expired. If no majority of the controllers
   * runs, the restart of a controller resolves as soon as this controller waits for the others.
   */
  restart(): Promise<void>;
  async restart(options?: unknown): Promise<void> {
    // `Broker.restart` has the option `pauseMs`, so a caller may expect it here, too.
    rejectUnknownOptions("restart of a cluster's node", options, []);

    await this.stop();
    await this.#options.advanceClockDuring(this.#startAgain());
  }

  /** @internal The first start. Resolves when the node is ready. */
  start(): Promise<void> {
    return this.#options.advanceClockDuring(this.#start(this.#createIncarnation()));
  }

  async #startAgain(): Promise<void> {
    const { isMajorityRunning } = this.#options;
    const incarnation = this.#createIncarnation();
    const startPromise = this.#start(incarnation);
    if (isMajorityRunning === undefined) return startPromise;

    let isAwaited = true;
    startPromise.catch((error: unknown) => {
      if (isAwaited || incarnation.world.isKilled) return;
      process.emitWarning(
        `controller ${this.id} did not start: ${getErrorMessage(error)}`,
        'BlumfeldWarning',
      );
    });

    // Without a majority, the start cannot finish. Waiting for it would keep the caller from
    // restarting the other controllers.
    const realClock = new NodeClock();
    while (incarnation.isStarting && (!incarnation.world.isListening || isMajorityRunning())) {
      await sleep(realClock, POLL_INTERVAL_MS);
    }

    isAwaited = !incarnation.isStarting;
    if (isAwaited) await startPromise;
  }

  #createIncarnation(): NodeIncarnation {
    this.#incarnation = {
      world: new KillableWorld(this.#options.world, this.#options.connectionTracker),
      broker: undefined,
      isStarting: true,
    };
    return this.#incarnation;
  }

  async #start(incarnation: NodeIncarnation): Promise<void> {
    try {
      const broker = await Promise.race([
        this.#startBroker(incarnation.world),
        incarnation.world.whenKilled,
      ]);
      if (broker === undefined || incarnation.world.isKilled) {
        throw new Error(`node ${this.id} was killed while it started`);
      }

      this.#detachFaults();
      this.#detachFaults = broker.hold(this.#options.faults);

      // The first listener is for clients. Further listeners may be for connections between nodes.
      const [clientAddress] = broker.bootstrapServers.split(',');
      this.#address = clientAddress ?? this.#address;
      incarnation.broker = broker;
    } finally {
      incarnation.isStarting = false;
    }
  }

  #startBroker(world: KillableWorld): Promise<Broker> {
    const { log, ...sources } = this.#options.buildSources(this.#address);
    const logUntilKilled = log && {
      error: (...args: Parameters<typeof log.error>) => {
        if (!world.isKilled) log.error(...args);
      },
      warn: (...args: Parameters<typeof log.warn>) => {
        if (!world.isKilled) log.warn(...args);
      },
      info: (...args: Parameters<typeof log.info>) => {
        if (!world.isKilled) log.info(...args);
      },
      debug: (...args: Parameters<typeof log.debug>) => {
        if (!world.isKilled) log.debug(...args);
      },
    };

    return Broker.startFrom({
      ...sources,
      ...(logUntilKilled === undefined ? {} : { log: logUntilKilled }),
      world,
      clock: world.clock,
      faults: this.faults,
      time: this.#options.time,
    });
  }
}
