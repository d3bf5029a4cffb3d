/** Runs controllers and brokers as separate processes, each in its own network namespace. */
import { spawnSync } from 'node:child_process';
import { appendFileSync, createWriteStream } from 'node:fs';
import { join } from 'node:path';
import type { Address } from '../../test/support/plain-client.ts';
import { apacheKafka, Broker, type BrokerName, type Directory, formatAs, newNode, THREE_BROKERS } from '../brokers.ts';
import { directoryIdOf } from '../quorum/nodes.ts';
import { startCommand } from './command.ts';
import { Network } from './network.ts';

const FIRST_CONTROLLER_ID = 100;
const [PORT, CONTROLLER_PORT] = [9092, 9093];

/** The broker with this id has two log directories. If one of them fails, it continues with the other. */
const TWO_DIRECTORIES_ID = 3;

/** The time limit for a startup. It is sufficient for five Java processes on a busy machine. */
const START_PATIENCE_MS = 300_000;

const SETTINGS = [
  ...THREE_BROKERS,
  'transaction.abort.timed.out.transaction.cleanup.interval.ms=1000',
  'auto.leader.rebalance.enable=true',
  'leader.imbalance.check.interval.seconds=5',
  // The same as the time limit for a startup, because brokers must wait for controllers that start at the same time.
  `initial.broker.registration.timeout.ms=${START_PATIENCE_MS}`,
  // Makes the cleaner compact the internal topics continuously. Each replica is compacted independently.
  'log.roll.ms=7000',
  'log.cleaner.backoff.ms=500',
  'log.cleaner.min.cleanable.ratio=0.1',
];

/** The node's log file for all startups. It is in the same folder as the properties file. */
const LOG = 'node.log';
const FAULT_LOG = 'faults.log';

interface Node {
  readonly directory: Directory;
  readonly process: Broker;
  isRunning: boolean;
}

export interface NodesOptions {
  /** The session timeout of brokers. It must be twice as long as the machine may suspend a process. */
  readonly sessionMs: number;
  /** If set, all nodes run with this fault from `broken-blumfeld.ts`. */
  readonly fault?: string;
  /** The number of brokers. Their ids begin with 1. Default: 3. */
  readonly brokers?: number;
  /** The number of controllers. Their ids begin with 100. Default: 1. */
  readonly controllers?: number;
  /** If true, `controller.quorum.voters` lists the controllers. Otherwise the metadata log names them. */
  readonly hasListedVoters?: boolean;
  /** The ids of the nodes that run Apache Kafka. All others run Blumfeld. */
  readonly apacheKafka?: { readonly ids: readonly number[]; readonly jars: string } | undefined;
}

/** A small heap, which is sufficient for a node with a few partitions. */
const SMALL = { flags: ['-Xmx256m', '-Dlog4j2.configurationFile=compat/consistency/log4j2.properties'] };

/**
 * Returns the timeouts for a session timeout. All of them are proportional to it, so that only one value must change for a slow
 * machine.
 */
const timesFor = (sessionMs: number): readonly string[] => [
  `broker.session.timeout.ms=${sessionMs}`,
  `broker.heartbeat.interval.ms=${Math.floor(sessionMs / 7)}`,
  `replica.lag.time.max.ms=${sessionMs}`,
  `request.timeout.ms=${sessionMs}`,
];

/** Returns the timeouts for elections among several controllers. They are also proportional to the session timeout. */
const electionsFor = (sessionMs: number): readonly string[] => [
  `controller.quorum.fetch.timeout.ms=${Math.floor(sessionMs / 2)}`,
  `controller.quorum.election.timeout.ms=${Math.floor(sessionMs / 4)}`,
];

const idsFrom = (first: number, count: number): readonly number[] => Array.from({ length: count }, (_, i) => first + i);

export class Nodes {
  readonly sessionMs: number;
  readonly network: Network;
  readonly brokerIds: readonly number[];
  readonly controllerIds: readonly number[];
  /** The controllers that have ended by themselves. No fault gives them a reason for that. */
  readonly crashes: string[] = [];
  private readonly apacheKafkaIds: readonly number[];
  private readonly folder: string;
  private readonly nodes: ReadonlyMap<number, Node>;

  private constructor(folder: string, network: Network, directories: ReadonlyMap<number, Directory>, o: NodesOptions) {
    this.sessionMs = o.sessionMs;
    this.apacheKafkaIds = o.apacheKafka?.ids ?? [];
    this.folder = folder;
    this.network = network;
    this.controllerIds = [...directories.keys()].filter((id) => id >= FIRST_CONTROLLER_ID);
    this.brokerIds = [...directories.keys()].filter((id) => id < FIRST_CONTROLLER_ID);
    this.nodes = new Map(
      [...directories].map(([id, directory]) => {
        const process = processOf(id, directory, network.within(id), o);
        return [id, { directory, process, isRunning: false }];
      }),
    );
  }

  static async start(folder: string, o: NodesOptions): Promise<Nodes> {
    const controllerIds = idsFrom(FIRST_CONTROLLER_ID, o.controllers ?? 1);
    const ids = [...controllerIds, ...idsFrom(1, o.brokers ?? 3)];
    const network = await Network.open(ids);
    const serverOf = (id: number): string => `${network.addressOf(id)}:${CONTROLLER_PORT}`;
    const controllers = controllerIds.map((id) => (o.hasListedVoters === true ? `${id}@${serverOf(id)}` : serverOf(id)));
    const directories = new Map(
      ids.map((id) => {
        const isController = id >= FIRST_CONTROLLER_ID;
        const node = {
          id,
          host: network.addressOf(id),
          port: isController ? CONTROLLER_PORT : PORT,
          isController,
          controllers: controllers.join(),
          dataDirs: id === TWO_DIRECTORIES_ID ? ['data', 'more'] : ['data'],
          patienceMs: START_PATIENCE_MS,
        };
        const elections = isController ? electionsFor(o.sessionMs) : [];
        return [id, newNode(folder, node, [...SETTINGS, ...timesFor(o.sessionMs), ...elections])];
      }),
    );
    const nodes = new Nodes(folder, network, directories, o);
    const voters = controllerIds.map((id) => `${id}@${serverOf(id)}:${directoryIdOf(id)}`).join();
    const needsInitialVoters = controllerIds.length > 1 && o.hasListedVoters !== true;
    for (const [id, directory] of o.apacheKafka !== undefined || needsInitialVoters ? directories : []) {
      const how = directory.isController === true ? ['--initial-controllers', voters] : ['--no-initial-controllers'];
      await formatAs(nodes.kindOf(id), o.apacheKafka?.jars ?? '', directory, o.hasListedVoters === true ? [] : how);
    }
    try {
      await nodes.startAll();
    } catch (error) {
      await nodes.end();
      throw error;
    }
    return nodes;
  }

  /** Writes a line with the current time to the log of all faults, which helps to explain anomalies. */
  note(what: string): void {
    appendFileSync(join(this.folder, FAULT_LOG), `${new Date().toISOString()} ${what}\n`);
  }

  private of(id: number): Node {
    const node = this.nodes.get(id);
    if (node === undefined) throw new Error(`unknown node ${id}`);
    return node;
  }

  isApacheKafka(id: number): boolean {
    return this.apacheKafkaIds.includes(id);
  }

  kindOf(id: number): BrokerName {
    return this.isApacheKafka(id) ? 'Apache Kafka' : 'Blumfeld';
  }

  addressOf(id: number): Address {
    return { host: this.network.addressOf(id), port: this.of(id).directory.port };
  }

  get brokers(): readonly Address[] {
    return this.brokerIds.map((id) => this.addressOf(id));
  }

  get controllers(): readonly Address[] {
    return this.controllerIds.map((id) => this.addressOf(id));
  }

  dataDirs(id: number): readonly string[] {
    return this.of(id).directory.dataDirs;
  }

  async start(id: number): Promise<void> {
    const node = this.of(id);
    if (node.isRunning) return;
    node.isRunning = true;
    this.note(`starts node ${id}`);
    await node.process.start();
    this.note(`node ${id} answers`);
  }

  async startAll(): Promise<void> {
    for (const ids of [this.controllerIds, this.brokerIds]) await Promise.all(ids.map((id) => this.start(id)));
  }

  async stop(id: number): Promise<void> {
    this.of(id).isRunning = false;
    this.note(`stops node ${id}`);
    await this.of(id).process.stop();
  }

  /** Stops all brokers before the controllers, because brokers can transfer their leadership only while a controller runs. */
  async stopAll(): Promise<void> {
    for (const ids of [this.brokerIds, this.controllerIds]) await Promise.all(ids.map((id) => this.stop(id)));
  }

  async kill(id: number): Promise<void> {
    this.of(id).isRunning = false;
    if (this.controllerIds.includes(id) && this.of(id).process.hasCrashed) this.crashes.push(`node ${id} (${this.kindOf(id)})`);
    this.note(`kills node ${id}`);
    await this.of(id).process.kill();
  }

  signal(id: number, signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.note(`${signal} to node ${id}`);
    this.of(id).process.signal(signal);
  }

  /** Limits the size of the files that the node can write, which simulates a full disk. */
  limitFiles(id: number, bytes: number): void {
    const pid = this.of(id).process.pid;
    this.note(`limits the files of node ${id} to ${bytes} bytes`);
    const { status, stderr } = spawnSync('prlimit', [`--fsize=${bytes}:`, '--pid', String(pid)], { encoding: 'utf8' });
    if (status !== 0) throw new Error(`prlimit (of util-linux) does not limit the files of node ${id}: ${stderr}`);
  }

  /** Kills all nodes, without a clean shutdown. */
  async end(): Promise<void> {
    await Promise.all([...this.nodes.keys()].map((id) => this.kill(id)));
    await this.network.close();
  }
}

function processOf(id: number, directory: Directory, within: readonly string[], o: NodesOptions): Broker {
  const { fault, apacheKafka: others } = o;
  if (others?.ids.includes(id) === true) return apacheKafka(directory, others.jars, { ...SMALL, within });
  return new Broker(`node ${id}`, directory, () => {
    const started = startCommand(['start', directory.properties, '--log-level', 'info'], fault, within);
    started.process.stderr?.pipe(createWriteStream(join(directory.folder, LOG), { flags: 'a' }));
    return started;
  });
}
