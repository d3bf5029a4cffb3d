/** One node of a cluster in this process. Each start gets a new `World`, from which `kill` disconnects the node. */
import type { BrokerServices } from '../../api/context.ts';
import { sleep } from '../../basics/sleep.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { Faults } from '../../lab/faults.ts';
import type { Laboratory } from '../../lab/laboratory.ts';
import type { RecordedRequest } from '../../lab/requests/recorded-request.ts';
import type { RequestFilter } from '../../lab/requests/request-recorder.ts';
import { KillableWorld } from '../../world/killable-world.ts';
import { NodeClock } from '../../world/node-clock.ts';
import type { VirtualClock } from '../../world/virtual-clock.ts';
import type { Wires } from '../../world/wires.ts';
import type { World } from '../../world/world.ts';
import { Broker } from '../broker.ts';
import type { BrokerSources } from '../options.ts';
import type { RegistryHost } from '../registry/registry-access.ts';

export interface ClusterBrokerOptions {
  readonly id: number;
  readonly world: World;
  readonly wires: Wires;
  /** Where the node listens. With port 0, the first start picks a free port, and later starts keep that port. */
  readonly address: string;
  /** Set only for one of several controllers. */
  readonly majorityRuns: (() => boolean) | undefined;
  sourcesAt(address: string): BrokerSources;
  /** Faults of the whole cluster. */
  readonly faults: Faults;
  readonly time: VirtualClock;
  /** Waits for `work`. Advances a virtual clock while it waits. */
  during<T>(work: Promise<T>): Promise<T>;
}

interface Life {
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
  readonly #o: ClusterBrokerOptions;
  #address: string;
  #life: Life | undefined;
  #ending: Promise<void> = Promise.resolve();
  /** Removes the cluster's faults from the most recently started broker. */
  #releaseFaults: () => void = () => undefined;

  /** @internal */
  constructor(o: ClusterBrokerOptions) {
    this.id = o.id;
    this.#o = o;
    this.#address = o.address;
  }

  /** The address stays the same across restarts. */
  get bootstrapServers(): string {
    return this.#address;
  }

  /** One of several controllers also runs while it waits for the others. */
  get isRunning(): boolean {
    return this.isReady || this.#isWaitingVoter;
  }

  /** @internal Whether the node has the cluster's metadata, and serves requests. */
  get isReady(): boolean {
    return this.#life?.broker !== undefined;
  }

  get #isWaitingVoter(): boolean {
    return this.#o.majorityRuns !== undefined && this.#life?.isStarting === true;
  }

  /** Whether the node waits for its disk or for a connection. */
  get isBusy(): boolean {
    return this.#life?.world.isBusy === true;
  }

  /** @internal Works like `timed` of `Broker`; undefined while the node does not run. */
  get timed(): Broker['timed'] | undefined {
    return this.#life?.broker?.timed;
  }

  /** @internal What the schema registry of the cluster needs to know about this node; undefined while it does not run. */
  get registryHost(): RegistryHost | undefined {
    return this.#life?.broker?.registryHost;
  }

  /** @internal Works like `services` of `Broker`. Throws while the broker does not run. */
  get services(): BrokerServices {
    const broker = this.#life?.broker;
    if (broker === undefined) throw new Error(`node ${this.id} does not run; call restart()`);
    return broker.services;
  }

  /** Client requests since this broker started, the newest last. Recording begins as in `Broker`. */
  requests(filter?: RequestFilter): Promise<readonly RecordedRequest[]> {
    const broker = this.#life?.broker;
    return broker === undefined ? Promise.resolve([]) : broker.requests(filter);
  }

  /** @internal The broker's laboratory; undefined while the broker does not run. */
  get laboratory(): Promise<Laboratory> | undefined {
    return this.#life?.broker?.laboratory;
  }

  /** Yields each client request when it is answered, until this broker stops. */
  async *followRequests(filter?: RequestFilter): AsyncGenerator<RecordedRequest> {
    const broker = this.#life?.broker;
    if (broker !== undefined) yield* broker.followRequests(filter);
  }

  /** Shuts down cleanly: the leaderships of this broker first move to other brokers. */
  stop(): Promise<void> {
    // Nothing else ends the wait for a leader.
    if (this.#isWaitingVoter) return this.kill();
    const life = this.#life;
    if (life?.broker === undefined) return this.#ending;
    const { broker, world } = life;
    life.broker = undefined;
    this.#ending = this.#o.during(Promise.race([broker.stop(), world.killed]));
    return this.#ending;
  }

  /** Works like `kill -9`, also for a controller. Resolves when the node's ports and files are free. */
  kill(): Promise<void> {
    const life = this.#life;
    if (life === undefined) return this.#ending;
    life.broker = undefined;
    life.isStarting = false;
    this.#ending = life.world.kill();
    return this.#ending;
  }

  /**
   * Stops the node first. Resolves when it serves clients: after `kill`, once its previous session has expired. If no majority of
   * the controllers runs, the restart of a controller resolves as soon as this controller waits for the others.
   */
  async restart(): Promise<void> {
    await this.stop();
    await this.#o.during(this.#startAgain());
  }

  /** @internal The first start. Resolves when the node is ready. */
  start(): Promise<void> {
    return this.#o.during(this.#start(this.#newLife()));
  }

  async #startAgain(): Promise<void> {
    const { majorityRuns } = this.#o;
    const life = this.#newLife();
    const started = this.#start(life);
    if (majorityRuns === undefined) return started;
    let isAwaited = true;
    started.catch((error: unknown) => {
      if (isAwaited || life.world.isKilled) return;
      process.emitWarning(`controller ${this.id} did not start: ${getErrorMessage(error)}`, 'BlumfeldWarning');
    });
    const machine = new NodeClock();
    while (life.isStarting && (!life.world.isListening || majorityRuns())) await sleep(machine, POLL_INTERVAL_MS);
    isAwaited = !life.isStarting;
    if (isAwaited) await started;
  }

  #newLife(): Life {
    this.#life = { world: new KillableWorld(this.#o.world, this.#o.wires), broker: undefined, isStarting: true };
    return this.#life;
  }

  async #start(life: Life): Promise<void> {
    try {
      const broker = await Promise.race([this.#startIn(life.world), life.world.killed]);
      if (broker === undefined || life.world.isKilled) throw new Error(`node ${this.id} was killed while it started`);
      this.#releaseFaults();
      this.#releaseFaults = broker.hold(this.#o.faults);
      // The first listener is for clients. Further listeners may be for connections between nodes.
      [this.#address = this.#address] = broker.bootstrapServers.split(',');
      life.broker = broker;
    } finally {
      life.isStarting = false;
    }
  }

  #startIn(world: KillableWorld): Promise<Broker> {
    const { log, ...sources } = this.#o.sourcesAt(this.#address);
    const quiet = log && {
      error: (...line: Parameters<typeof log.error>) => void (world.isKilled || log.error(...line)),
      warn: (...line: Parameters<typeof log.warn>) => void (world.isKilled || log.warn(...line)),
      info: (...line: Parameters<typeof log.info>) => void (world.isKilled || log.info(...line)),
      debug: (...line: Parameters<typeof log.debug>) => void (world.isKilled || log.debug(...line)),
    };
    return Broker.startFrom({
      ...sources,
      ...(quiet === undefined ? {} : { log: quiet }),
      world,
      clock: world.clock,
      faults: this.faults,
      time: this.#o.time,
    });
  }
}
