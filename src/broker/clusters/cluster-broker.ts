/** One node of a cluster in this process. Each start gets a new `World`, from which `kill` disconnects the node. */
import type { Services } from '../../api/context.ts';
import { Faults } from '../../lab/faults.ts';
import type { Laboratory } from '../../lab/laboratory.ts';
import type { RecordedRequest } from '../../lab/requests/recorded-request.ts';
import type { RequestFilter } from '../../lab/requests/request-recorder.ts';
import { KillableWorld } from '../../world/killable-world.ts';
import type { VirtualClock } from '../../world/virtual-clock.ts';
import type { Wires } from '../../world/wires.ts';
import type { World } from '../../world/world.ts';
import { Broker } from '../broker.ts';
import type { BrokerSources } from '../options.ts';
import type { RegistryHost } from '../registry/registry-access.ts';
import type { Timed } from '../laboratory/time.ts';

export interface ClusterBrokerOptions {
  readonly id: number;
  readonly world: World;
  readonly wires: Wires;
  /** `address`: where the node listens. The first start picks a free port, and later starts keep that port. */
  sourcesAt(address: string): BrokerSources;
  /** Faults of the whole cluster. */
  readonly faults: Faults;
  readonly time: VirtualClock;
  /** Waits for `work`. Advances a virtual clock while it waits. */
  during<T>(work: Promise<T>): Promise<T>;
}

export class ClusterBroker {
  readonly id: number;
  /** Faults to inject in this broker. They survive a restart. */
  readonly faults = new Faults();
  readonly #o: ClusterBrokerOptions;
  #address = '127.0.0.1:0';
  #life: { readonly world: KillableWorld; broker: Broker | undefined } | undefined;
  #ending: Promise<void> = Promise.resolve();
  /** Removes the cluster's faults from the most recently started broker. */
  #releaseFaults: () => void = () => undefined;

  /** @internal */
  constructor(o: ClusterBrokerOptions) {
    this.id = o.id;
    this.#o = o;
  }

  /** The address stays the same across restarts. */
  get bootstrapServers(): string {
    return this.#address;
  }

  get isRunning(): boolean {
    return this.#life?.broker !== undefined;
  }

  /** Whether the node waits for its disk or for a connection. */
  get isBusy(): boolean {
    return this.#life?.world.isBusy === true;
  }

  /** @internal What the clock of the cluster needs to know about this node; undefined while the node does not run. */
  get timed(): Timed | undefined {
    return this.#life?.broker?.timed;
  }

  /** @internal What the schema registry of the cluster needs to know about this node; undefined while it does not run. */
  get registryHost(): RegistryHost | undefined {
    return this.#life?.broker?.registryHost;
  }

  /** @internal Works like `services` of `Broker`. Throws while the broker does not run. */
  get services(): Services {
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
    const life = this.#life;
    if (life?.broker === undefined) return this.#ending;
    const { broker, world } = life;
    life.broker = undefined;
    this.#ending = this.#o.during(Promise.race([broker.stop(), world.killed]));
    return this.#ending;
  }

  /** Works like `kill -9`, also for the controller. Resolves when the node's ports and files are free. */
  kill(): Promise<void> {
    const life = this.#life;
    if (life === undefined) return this.#ending;
    life.broker = undefined;
    this.#ending = life.world.kill();
    return this.#ending;
  }

  /** Stops the node first. Resolves when it serves clients: after `kill`, once its previous session has expired. */
  async restart(): Promise<void> {
    await this.stop();
    const world = new KillableWorld(this.#o.world, this.#o.wires);
    const life: { readonly world: KillableWorld; broker: Broker | undefined } = { world, broker: undefined };
    this.#life = life;
    const { log, ...sources } = this.#o.sourcesAt(this.#address);
    const quiet = log && {
      error: (...line: Parameters<typeof log.error>) => void (world.isKilled || log.error(...line)),
      warn: (...line: Parameters<typeof log.warn>) => void (world.isKilled || log.warn(...line)),
      info: (...line: Parameters<typeof log.info>) => void (world.isKilled || log.info(...line)),
      debug: (...line: Parameters<typeof log.debug>) => void (world.isKilled || log.debug(...line)),
    };
    const starting = Broker.startFrom({
      ...sources,
      ...(quiet === undefined ? {} : { log: quiet }),
      world,
      clock: world.clock,
      faults: this.faults,
      time: this.#o.time,
    });
    const broker = await this.#o.during(Promise.race([starting, world.killed]));
    if (broker === undefined) throw new Error(`node ${this.id} was killed while it started`);
    this.#releaseFaults();
    this.#releaseFaults = broker.hold(this.#o.faults);
    // The first listener is for clients. Further listeners may be for connections between nodes.
    [this.#address = this.#address] = broker.bootstrapServers.split(',');
    life.broker = broker;
  }
}
