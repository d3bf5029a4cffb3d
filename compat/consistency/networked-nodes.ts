/** A cluster whose nodes each have their own network namespace. It writes each fault of a node to a log. */
import { spawnSync } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { type BrokerName, THREE_BROKERS } from '../brokers.ts';
import { Nodes, type Shape } from '../nodes.ts';
import { startCommand } from './command.ts';
import { Network } from './network.ts';

const FIRST_CONTROLLER_ID = 100;
const PORT = 9092;
const CONTROLLER_PORT = 9093;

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

const FAULT_LOG = 'faults.log';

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

export class NetworkedNodes extends Nodes {
  readonly sessionMs: number;
  readonly network: Network;
  /** The controllers that have ended by themselves. No fault gives them a reason for that. */
  readonly crashes: string[] = [];
  readonly #faultLog: string;

  static async start(folder: string, o: NodesOptions): Promise<NetworkedNodes> {
    const controllerIds = idsFrom(FIRST_CONTROLLER_ID, o.controllers ?? 1);
    const brokerIds = idsFrom(1, o.brokers ?? 3);
    const network = await Network.open([...controllerIds, ...brokerIds]);
    const kindOf = (id: number): BrokerName => (o.apacheKafka?.ids.includes(id) === true ? 'Apache Kafka' : 'Blumfeld');
    const needsInitialVoters = controllerIds.length > 1 && o.hasListedVoters !== true;
    return new NetworkedNodes(folder, network, o, {
      controllers: controllerIds.map(kindOf),
      brokers: brokerIds.map(kindOf),
      firstControllerId: FIRST_CONTROLLER_ID,
      hasListedVoters: o.hasListedVoters === true,
      formatting: o.apacheKafka !== undefined || needsInitialVoters ? [] : 'none',
      placeOf: (id) => ({
        host: network.addressOf(id),
        port: controllerIds.includes(id) ? CONTROLLER_PORT : PORT,
        dataDirs: id === TWO_DIRECTORIES_ID ? ['data', 'more'] : ['data'],
        patienceMs: START_PATIENCE_MS,
      }),
      settingsOf: ({ id }) => [
        ...SETTINGS,
        ...timesFor(o.sessionMs),
        ...(controllerIds.includes(id) ? electionsFor(o.sessionMs) : []),
      ],
      javaOf: (id) => ({ ...SMALL, within: network.within(id) }),
      run: (args, id) => startCommand([...args, '--log-level', 'info'], o.fault, network.within(id)),
    }).open();
  }

  private constructor(folder: string, network: Network, o: NodesOptions, shape: Shape) {
    super(o.apacheKafka?.jars ?? '', folder, shape);
    this.sessionMs = o.sessionMs;
    this.network = network;
    this.#faultLog = join(folder, FAULT_LOG);
  }

  /** Writes a line with the current time to the log of all faults, which helps to explain anomalies. */
  note(what: string): void {
    appendFileSync(this.#faultLog, `${new Date().toISOString()} ${what}\n`);
  }

  override async start(id: number): Promise<void> {
    if (this.runningIds.includes(id)) return;
    this.note(`starts node ${id}`);
    await super.start(id);
    this.note(`node ${id} answers`);
  }

  override async stop(id: number): Promise<void> {
    this.note(`stops node ${id}`);
    await super.stop(id);
  }

  override async kill(id: number): Promise<void> {
    const hasCrashed = this.runningIds.includes(id) && this.processOf(id).hasCrashed;
    if (hasCrashed && this.controllerIds.includes(id)) this.crashes.push(`node ${id} (${this.kindOf(id)})`);
    this.note(`kills node ${id}`);
    await super.kill(id);
  }

  override signal(id: number, signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.note(`${signal} to node ${id}`);
    super.signal(id, signal);
  }

  /** Limits the size of the files that the node can write, which simulates a full disk. */
  limitFiles(id: number, bytes: number): void {
    const { pid } = this.processOf(id);
    this.note(`limits the files of node ${id} to ${bytes} bytes`);
    const { status, stderr } = spawnSync('prlimit', [`--fsize=${bytes}:`, '--pid', String(pid)], { encoding: 'utf8' });
    if (status !== 0) throw new Error(`prlimit (of util-linux) does not limit the files of node ${id}: ${stderr}`);
  }

  override async end(): Promise<void> {
    await super.end();
    await this.network.close();
  }
}
