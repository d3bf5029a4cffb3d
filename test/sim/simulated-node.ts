/** A controller or broker in a simulated cluster. It has its own disk, clock and network, and can die at any time. */
import { Broker } from '../../src/broker/broker.ts';
import type { Facts } from '../../src/broker/logger.ts';
import './preloaded.ts';
import { FakeFiles } from './fake-files.ts';
import type { FakeNetwork } from './fake-network.ts';
import { ProcessNetwork } from './process-network.ts';
import { type ClockError, type Scheduler, SimulatedClock } from './scheduler.ts';
import type { SeededRandom } from './seeded-random.ts';
import type { Trace } from './trace.ts';
import { Violation } from './violation.ts';

/** The release that all nodes imitate. Only cluster.test.ts supports it, with kafka:3.9. */
export const LIKE = process.env['CLUSTER_LIKE'];

export interface NodeWorld {
  readonly scheduler: Scheduler;
  readonly trace: Trace;
  readonly network: FakeNetwork;
  /** Maps the local port of each connection between nodes to the listening port of the node that opened it. */
  readonly callers: Map<number, number>;
  /** Returns whether node `from` can connect to `port`. */
  reaches(from: number, port: number): boolean;
  /** Resolves when packets arrive in both directions. Returns undefined if they already do. */
  whenDelivering(from: number, port: number): Promise<void> | undefined;
  fail(error: unknown): void;
}

export class SimulatedNode {
  readonly id: number;
  readonly port: number;
  state: 'down' | 'starting' | 'up' | 'stopping' = 'down';
  broker: Broker | undefined;
  private readonly world: NodeWorld;
  private readonly random: SeededRandom;
  private readonly settings: () => Readonly<Record<string, string>>;
  private readonly clusterId: () => string | undefined;
  private readonly clockError: ClockError;
  private clock: SimulatedClock;
  private files: FakeFiles;
  private process: ProcessNetwork;

  constructor(
    world: NodeWorld,
    o: {
      readonly id: number;
      readonly port: number;
      readonly random: SeededRandom;
      readonly clockError: ClockError;
      settings(): Readonly<Record<string, string>>;
      clusterId(): string | undefined;
    },
  ) {
    this.world = world;
    this.id = o.id;
    this.port = o.port;
    this.random = o.random;
    this.settings = o.settings;
    this.clusterId = o.clusterId;
    this.clockError = o.clockError;
    this.clock = new SimulatedClock(world.scheduler, this.random, this.clockError);
    this.files = new FakeFiles(() => this.clock.now());
    this.process = this.newProcess();
  }

  private newProcess(): ProcessNetwork {
    const { id, port, world } = this;
    const ways = {
      reaches: (to: number) => world.reaches(id, to),
      whenDelivering: (to: number) => world.whenDelivering(id, to),
    };
    return new ProcessNetwork(world.network, port, ways, world.callers);
  }

  start(): void {
    if (this.state !== 'down') return;
    const { random, world } = this;
    const clock = new SimulatedClock(world.scheduler, random, this.clockError);
    this.clock = clock;
    this.files = this.files.kill({ pause: () => clock.pause(random.oneIn(8) ? random.below(60) : random.below(4), 'disk') });
    this.process = this.newProcess();
    this.state = 'starting';
    this.note('starts');
    const isThis = (): boolean => clock === this.clock && this.state !== 'down';
    const say = (sentence: string): void => world.trace.log(world.scheduler.nowMs, `${this.id} logs: ${sentence}`);
    const report = (sentence: string, facts: Facts = {}): void => {
      const { error } = facts;
      const why = error instanceof Error ? error.stack : JSON.stringify(facts);
      if (isThis()) world.fail(new Violation(`node ${this.id} reports: ${sentence} ${why}`));
    };
    const clusterId = this.clusterId();
    Broker.start({
      dataDir: '/data',
      ...(clusterId === undefined ? {} : { clusterId }),
      ...(LIKE === undefined ? {} : { like: LIKE }),
      settings: this.settings(),
      world: { clock, files: this.files, network: this.process, random: random.fork() },
      log: { error: report, warn: say, info: say, debug: () => undefined },
      onFatal: (error) => report('cannot go on', { error }),
    }).then(
      (broker) => {
        if (!isThis()) return;
        this.broker = broker;
        this.state = 'up';
        this.note('is ready');
      },
      (error: unknown) => isThis() && world.fail(error),
    );
  }

  private note(what: string): void {
    this.world.trace.record(this.world.scheduler.nowMs, `--- node ${this.id} ${what}`);
  }

  /** Kills the process. A power failure also loses data that was not synced. */
  die(kind: 'kill' | 'power cut'): void {
    if (this.state === 'down') return;
    this.state = 'down';
    this.broker = undefined;
    this.clock.stop();
    this.process.kill(kind === 'power cut');
    this.files = kind === 'kill' ? this.files.kill() : this.files.crash(this.random);
    this.note(kind);
  }

  /** Shuts the node down cleanly. Returns false if it was not running, or if it died during the shutdown. */
  async stop(): Promise<boolean> {
    const { broker, clock } = this;
    if (this.state !== 'up' || broker === undefined) return false;
    this.state = 'stopping';
    this.note('stops');
    await Promise.race([broker.stop(), clock.ended]);
    if (!clock.isRunning) return false;
    this.state = 'down';
    this.broker = undefined;
    clock.stop();
    this.process.kill();
    this.note('has stopped');
    return true;
  }

  get isFrozen(): boolean {
    return this.clock.isFrozen;
  }

  cut(port: number): void {
    this.process.cut(port);
  }

  /** Starts or stops losing everything that the node at `port` sends to this node. */
  silence(port: number, isSilent: boolean): void {
    this.process.silence(port, isSilent);
  }

  /** Suspends the process, as SIGSTOP does. It resumes later with the same state. */
  freeze(forMs: number): boolean {
    const { clock, process, world } = this;
    if (this.state === 'down' || clock.isFrozen) return false;
    this.note(`is suspended for ${forMs} ms`);
    clock.freeze();
    process.freeze();
    world.scheduler.at(forMs, 'resumes', () => {
      if (!clock.isRunning) return;
      clock.thaw();
      process.thaw();
    });
    return true;
  }
}
