/**
 * Starts the clusters of all tests and benchmarks in compat/, with a process for each node. `Nodes` starts each node itself, as
 * Blumfeld or as Apache Kafka. `CommandCluster` leaves that to `blumfeld cluster`.
 */
import { createWriteStream, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ChildBroker, runCommand } from '../test/support/child-broker.ts';
import type { Address } from '../test/support/plain-client.ts';
import {
  apacheKafka,
  Broker,
  type BrokerName,
  type ClusterNode,
  type Directory,
  formatAs,
  type KafkaOptions,
  newNode,
  runBlumfeld,
  type Started,
} from './brokers.ts';
import { freePort } from './free-port.ts';
import { until } from './until.ts';

/** Blumfeld's log file for all startups. It is in the same folder as the properties file. */
const LOG = 'blumfeld.log';
const END_PATIENCE_MS = 30_000;

export interface Shape {
  /** The software of each controller. */
  readonly controllers: readonly BrokerName[];
  /** The software of each broker. The brokers get the lowest ids from 1 on that no controller has. */
  readonly brokers: readonly BrokerName[];
  /** Default: 100. */
  readonly firstControllerId?: number;
  /** If true, the controllers are also brokers. */
  readonly isCombined?: boolean;
  /** How many of the controllers are voters at first, in a dynamic quorum. Default: all. */
  readonly initialVoters?: number;
  /** If true, the settings list the controllers in `controller.quorum.voters`, as in clusters before 3.9. */
  readonly hasListedVoters?: boolean;
  /** Additional arguments for `kafka-storage format`. With `none`, no node is formatted. */
  readonly formatting?: readonly string[] | 'none';
  /** If true, each node starts when the one before it answers. Default: all start at once. */
  readonly startsInOrder?: boolean;
  settingsOf(node: ClusterNode): readonly string[];
  /** Default: a free port of 127.0.0.1, and one data directory. */
  placeOf?(id: number): Partial<ClusterNode>;
  javaOf?(id: number): KafkaOptions;
  /** Runs the `blumfeld` command for a node. Default: with these arguments only. */
  run?(args: readonly string[], id: number): Started;
}

/** The operations that both kinds of cluster have. */
export interface Cluster {
  portOf(id: number): number;
  /** Resolves when the node can process requests. */
  start(id: number): Promise<void>;
  /** `stop` and `kill` resolve when the process has exited. */
  stop(id: number): Promise<void>;
  kill(id: number): Promise<void>;
  end(): Promise<void>;
}

/** Returns the shape of a controller and three brokers of one kind. Blumfeld formats its own directories. */
export const allOf = (kind: BrokerName): Pick<Shape, 'controllers' | 'brokers' | 'formatting'> => ({
  controllers: [kind],
  brokers: [kind, kind, kind],
  formatting: kind === 'Blumfeld' ? 'none' : [],
});

/** Broker 1 of Blumfeld is also the controller, and starts before the other brokers. */
export const FIRST_IS_CONTROLLER = {
  controllers: ['Blumfeld'],
  firstControllerId: 1,
  isCombined: true,
  formatting: 'none',
  startsInOrder: true,
} as const;

/** Returns the directory id of a controller, which is part of its address in the list of voters. */
export const directoryIdOf = (id: number): string => Buffer.alloc(16, id).toString('base64url');

export class Nodes implements Cluster {
  /** The controllers come first. */
  readonly ids: readonly number[];
  readonly controllerIds: readonly number[];
  /** Includes the controllers if they are also brokers. */
  readonly brokerIds: readonly number[];
  readonly #jars: string;
  readonly #folder: string;
  readonly #shape: Shape;
  readonly #directories = new Map<number, Directory>();
  readonly #controllers = new Map<number, Address>();
  readonly #kinds = new Map<number, BrokerName>();
  readonly #running = new Map<number, Broker>();

  /** Call `prepare` or `open` next. `jars` is needed only for Apache Kafka. */
  constructor(jars: string, folder: string, shape: Shape) {
    this.#jars = jars;
    this.#folder = folder;
    this.#shape = shape;
    for (const [i, kind] of shape.controllers.entries()) this.#kinds.set((shape.firstControllerId ?? 100) + i, kind);
    this.controllerIds = [...this.#kinds.keys()];
    let id = 1;
    for (const kind of shape.brokers) {
      while (this.#kinds.has(id)) id++;
      this.#kinds.set(id, kind);
    }
    this.ids = [...this.#kinds.keys()];
    this.brokerIds = this.ids.slice(shape.isCombined === true ? 0 : this.controllerIds.length).toSorted((a, b) => a - b);
  }

  /** Writes the settings and formats the nodes, but does not start them. */
  async prepare(): Promise<this> {
    const shape = this.#shape;
    const { isCombined = false, hasListedVoters = false, formatting = [] } = shape;
    const nodes: Omit<ClusterNode, 'controllers'>[] = [];
    for (const id of this.ids) {
      const isController = this.controllerIds.includes(id);
      const role = isController && isCombined ? { controllerPort: await freePort() } : { isController };
      const node = { id, host: '127.0.0.1', port: await freePort(), ...role, ...shape.placeOf?.(id) };
      if (isController) this.#controllers.set(id, { host: node.host, port: node.controllerPort ?? node.port });
      nodes.push(node);
    }
    const servers = [...this.#controllers].map(([id, { host, port }]) => ({ id, server: `${host}:${port}` }));
    const controllers = servers.map(({ id, server }) => (hasListedVoters ? `${id}@${server}` : server)).join();
    for (const node of nodes.map((one) => ({ ...one, controllers })))
      this.#directories.set(node.id, newNode(this.#folder, node, shape.settingsOf(node)));
    if (formatting === 'none') return this;
    const initial = servers.slice(0, shape.initialVoters);
    const voters = initial.map(({ id, server }) => `${id}@${server}:${directoryIdOf(id)}`).join();
    for (const [id, directory] of this.#directories) {
      // A Blumfeld broker gets the cluster id from the controllers.
      if (this.kindOf(id) === 'Blumfeld' && !this.#controllers.has(id) && !hasListedVoters) continue;
      const how = initial.some((voter) => voter.id === id) ? ['--initial-controllers', voters] : ['--no-initial-controllers'];
      await formatAs(this.kindOf(id), this.#jars, directory, [...(hasListedVoters ? [] : how), ...formatting]);
    }
    return this;
  }

  /** Prepares and starts all nodes. If one of them cannot start, kills the others. */
  async open(): Promise<this> {
    try {
      await this.prepare();
      await this.startAll();
      return this;
    } catch (error) {
      await this.end();
      throw error;
    }
  }

  directoryOf(id: number): Directory {
    const directory = this.#directories.get(id);
    if (directory === undefined) throw new Error(`unknown node ${id}`);
    return directory;
  }

  portOf(id: number): number {
    return this.directoryOf(id).port;
  }

  addressOf(id: number): Address {
    const { host = '127.0.0.1', port } = this.directoryOf(id);
    return { host, port };
  }

  kindOf(id: number): BrokerName {
    const kind = this.#kinds.get(id);
    if (kind === undefined) throw new Error(`unknown node ${id}`);
    return kind;
  }

  processOf(id: number): Broker {
    const node = this.#running.get(id);
    if (node === undefined) throw new Error(`node ${id} is not running`);
    return node;
  }

  get runningIds(): readonly number[] {
    return [...this.#running.keys()];
  }

  /** Returns the addresses of the controller listeners, except those of the given nodes. */
  controllers(...except: readonly number[]): readonly Address[] {
    return [...this.#controllers].filter(([id]) => !except.includes(id)).map(([, address]) => address);
  }

  get brokers(): readonly Address[] {
    return this.brokerIds.map((id) => this.addressOf(id));
  }

  /** The bootstrap servers: the addresses of all brokers. */
  get bootstrap(): string {
    return this.brokers.map(({ host, port }) => `${host}:${port}`).join();
  }

  async startAll(kind?: BrokerName): Promise<void> {
    if (this.#shape.startsInOrder === true) for (const id of this.ids) await this.start(id, kind);
    else await Promise.all(this.ids.map((id) => this.start(id, kind)));
  }

  /** Starts a node. From now on, it runs the software `kind`. */
  async start(id: number, kind: BrokerName = this.kindOf(id)): Promise<void> {
    const directory = this.directoryOf(id);
    const blumfeld = (): Started => {
      const args = ['start', directory.properties];
      const started = this.#shape.run?.(args, id) ?? runBlumfeld(args);
      started.process.stderr?.pipe(createWriteStream(join(directory.folder, LOG), { flags: 'a' }));
      return started;
    };
    const node =
      kind === 'Blumfeld'
        ? new Broker(`node ${id}`, directory, blumfeld)
        : apacheKafka(directory, this.#jars, this.#shape.javaOf?.(id));
    this.#kinds.set(id, kind);
    this.#running.set(id, node);
    await node.start();
  }

  async stop(id: number): Promise<void> {
    await this.#take(id)?.stop();
  }

  async kill(id: number): Promise<void> {
    await this.#take(id)?.kill();
  }

  signal(id: number, signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#running.get(id)?.signal(signal);
  }

  /**
   * Stops all brokers before the controllers, because brokers can transfer their leadership only while a controller runs.
   * Blumfeld's controllers stop last, because a combined node of Apache Kafka would wait minutes for a majority.
   */
  async stopAll(): Promise<void> {
    const brokerIds = this.ids.slice(this.controllerIds.length);
    const ofApacheKafka = this.controllerIds.filter((id) => this.kindOf(id) === 'Apache Kafka');
    const ofBlumfeld = this.controllerIds.filter((id) => this.kindOf(id) === 'Blumfeld');
    for (const ids of [brokerIds, ofApacheKafka, ofBlumfeld]) await Promise.all(ids.map((id) => this.stop(id)));
  }

  /** Kills all nodes, without a clean shutdown. */
  async end(): Promise<void> {
    await Promise.all(this.runningIds.map((id) => this.kill(id)));
  }

  /** Returns the log of a Blumfeld node since its first startup. */
  saidBy(id: number): string {
    const path = join(this.directoryOf(id).folder, LOG);
    return existsSync(path) ? readFileSync(path, 'utf8') : '';
  }

  #take(id: number): Broker | undefined {
    const node = this.#running.get(id);
    this.#running.delete(id);
    return node;
  }
}

/** Runs `blumfeld cluster`. Stops and restarts single brokers, using the process ids and commands in its output. */
export class CommandCluster implements Cluster {
  readonly bootstrap: string;
  readonly #command: ChildBroker;
  readonly #folder: string;
  readonly #pids: Map<number, number>;
  /** The brokers that were restarted, and are therefore no children of the command. */
  readonly #restartedIds = new Set<number>();

  private constructor(command: ChildBroker, folder: string, ready: string) {
    this.#command = command;
    this.#folder = folder;
    this.bootstrap = /ready on (\S+),/.exec(ready)?.[1] ?? '';
    this.#pids = new Map([...ready.matchAll(/(\d+) is (\d+)/g)].map(([, id, pid]) => [Number(id), Number(pid)]));
  }

  static async start(folder: string, overrides: readonly string[]): Promise<CommandCluster> {
    // The other nodes use the next ports, which are almost certainly free.
    const port = String(await freePort());
    const args = ['cluster', '--port', port, '--data-dir', folder, ...overrides.flatMap((one) => ['--override', one])];
    const command = runCommand(args, { NODE_EXTRA_CA_CERTS: '' });
    command.process.stderr?.pipe(process.stderr);
    return new CommandCluster(command, folder, await command.ready);
  }

  /** The process id of the command itself. */
  get pid(): number {
    return this.#command.process.pid ?? 0;
  }

  portOf(id: number): number {
    return Number(this.bootstrap.split(',')[id - 1]?.split(':').at(-1));
  }

  async start(id: number): Promise<void> {
    const broker = runCommand(['start', join(this.#folder, `broker-${id}.properties`)]);
    broker.process.stderr?.pipe(process.stderr);
    this.#restartedIds.add(id);
    this.#pids.set(id, broker.process.pid ?? 0);
    await broker.ready;
  }

  stop(id: number): Promise<void> {
    return this.#signal(id, 'SIGTERM');
  }

  kill(id: number): Promise<void> {
    return this.#signal(id, 'SIGKILL');
  }

  /** Stops the restarted brokers first, because brokers can transfer their leadership only while a controller runs. */
  async end(): Promise<void> {
    await Promise.all([...this.#restartedIds].map((id) => this.stop(id)));
    this.#command.process.kill('SIGTERM');
    await this.#command.ended;
  }

  async #signal(id: number, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    const pid = this.#pids.get(id);
    if (pid === undefined) return;
    this.#pids.delete(id);
    process.kill(pid, signal);
    await until(`broker ${id} exits after ${signal}`, () => !isThere(pid), Boolean, END_PATIENCE_MS);
  }
}

function isThere(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
