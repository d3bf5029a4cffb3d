/**
 * Starts Blumfeld and Apache Kafka as separate processes, for all tests and benchmarks in compat/. Both brokers use the same
 * properties file, so that one can take over the data directories of the other.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdirSync, openSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join, resolve } from 'node:path';
import { runCommand } from '../test/support/child-broker.ts';
import { endsWithThis } from '../test/support/own-children.ts';
import { type Address, NoAnswer, PlainClient } from '../test/support/plain-client.ts';
import { flagsFor, java, serverFlagsFor } from './apache-kafka/java.ts';
import { freePort } from './free-port.ts';
import { keepFile, keepStream } from './suite-logs.ts';
import { lastAnswer } from './until.ts';

const PATIENCE_MS = 300_000;
const CLUSTER_ID = '5L6g3nShT-eMCtK--X86sw';

/** The log file of Apache Kafka for all startups. It is in the same folder as the properties file. */
export const KAFKA_LOG = 'apache-kafka.log';

export type BrokerName = 'Blumfeld' | 'Apache Kafka';

/** How a broker is ended: `stop` sends SIGTERM, and `kill` sends SIGKILL. */
export type End = 'stop' | 'kill';

/** The location of a properties file, and the most important settings in it. */
export interface Directory {
  readonly folder: string;
  /** The path of the properties file, which is in `folder`. */
  readonly properties: string;
  readonly dataDirs: readonly string[];
  readonly port: number;
  /** The address on which the broker listens. Default: 127.0.0.1. */
  readonly host?: string;
  /** The time limit for a startup. Default: 90 s. */
  readonly patienceMs?: number;
  /** True for a controller that is not also a broker. It does not support Metadata requests. */
  readonly isController?: boolean;
  /** True if the listener requires TLS. The broker then counts as ready as soon as it accepts connections. */
  readonly hasTls?: boolean;
}

/** A process that may still be starting. */
export interface Started {
  readonly process: ChildProcess;
  /** Resolves with the process's error output when it exits. */
  readonly ended: Promise<string>;
}

export type Place = Pick<Directory, 'dataDirs' | 'host' | 'port' | 'patienceMs' | 'isController' | 'hasTls'>;

/**
 * Reduces the number of internal partitions, for tests in which it does not matter. Creating these partitions takes most of the
 * first startup.
 */
export const FEW_INTERNAL_PARTITIONS = ['offsets.topic.num.partitions=5', 'transaction.state.log.num.partitions=5'] as const;

const isShown = (): boolean => process.env['SHOW'] !== undefined;

/** A broker in a separate process. It can be restarted with the same port and data directories. */
export class Broker {
  readonly address: string;
  readonly dataDirs: readonly string[];
  /** How long the last startup took until the first Metadata response, in milliseconds. */
  startMs = 0;
  readonly #name: string;
  readonly #place: Place;
  readonly #launch: () => Started;
  #running: Started | undefined;

  constructor(name: string, place: Place, launch: () => Started) {
    this.address = `${place.host ?? '127.0.0.1'}:${place.port}`;
    this.dataDirs = place.dataDirs;
    this.#name = name;
    this.#place = place;
    this.#launch = launch;
  }

  get pid(): number {
    const pid = this.#running?.process.pid;
    if (pid === undefined) throw new Error(`${this.#name} is not running`);
    return pid;
  }

  get isRunning(): boolean {
    return this.#running !== undefined && !this.hasCrashed;
  }

  /** True if the process has ended although it was neither stopped nor killed. */
  get hasCrashed(): boolean {
    const process = this.#running?.process;
    return process !== undefined && (process.exitCode !== null || process.signalCode !== null);
  }

  /** Starts the process. Waits until a broker responds to Metadata, or a controller to ApiVersions. */
  async start(): Promise<this> {
    const { host = '127.0.0.1', port, dataDirs, patienceMs = PATIENCE_MS, isController, hasTls } = this.#place;
    const answersPlaintext = isController === true ? answersAsController : answersMetadata;
    const answers = hasTls === true ? takesConnections : answersPlaintext;
    const begun = performance.now();
    const started = this.#launch();
    this.#running = started;
    keepStream(`${this.#name}-${port}.log`, started.process.stderr);
    const isOver = (isReady: boolean): boolean => isReady || started.process.exitCode !== null || this.#running !== started;
    if (await lastAnswer(() => answers({ host, port }), isOver, patienceMs)) {
      this.startMs = performance.now() - begun;
      return this;
    }
    const code = started.process.exitCode;
    await this.kill();
    const what = code === null ? `did not answer within ${patienceMs / 1000} s` : `ended with ${code}`;
    throw new Error(`${this.#name} ${what} on ${dataDirs.join()}: ${await started.ended}`);
  }

  /** Shuts the broker down cleanly, and resolves when the process has exited. */
  async stop(): Promise<void> {
    const stopped = this.#running;
    const errors = await this.#end('SIGTERM');
    const exitCode = stopped?.process.exitCode ?? 0;
    // Java exits with code 143 after a SIGTERM.
    if (exitCode !== 0 && exitCode !== 143) throw new Error(`${this.#name} ended with ${exitCode} on SIGTERM: ${errors}`);
  }

  /** Sends SIGKILL, and resolves when the process has exited. */
  async kill(): Promise<void> {
    await this.#end('SIGKILL');
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#running?.process.kill(signal);
  }

  async #end(signal: 'SIGTERM' | 'SIGKILL'): Promise<string | undefined> {
    const running = this.#running;
    this.#running = undefined;
    running?.process.kill(signal);
    return running?.ended;
  }
}

/**
 * Starts Blumfeld. `at` is usually the result of `newDirectory`. If it is the path of a folder, Blumfeld starts as users start
 * it: with command-line options, and with its data in the subfolder `data`.
 */
export async function startBlumfeld(
  at: Directory | string,
  overrides: readonly string[] = [],
  environment: Readonly<Record<string, string>> = {},
): Promise<Broker> {
  const place = typeof at === 'string' ? { dataDirs: [join(at, 'data')], port: await freePort() } : at;
  const where = typeof at === 'string' ? ['--port', String(place.port), '--data-dir', place.dataDirs.join()] : [at.properties];
  const args = ['start', ...where, ...overrides.flatMap((one) => ['--override', one])];
  return new Broker('Blumfeld', place, () => runBlumfeld(args, environment)).start();
}

export function runBlumfeld(args: readonly string[], environment: Readonly<Record<string, string>> = {}): Started {
  // Clears this variable, which names a file with additional CA certificates. No broker here needs them, and Node.js 20 takes
  // 30 ms to parse the file.
  const { process: child, ended } = runCommand(args, { NODE_EXTRA_CA_CERTS: '', ...environment });
  if (isShown()) child.stderr?.pipe(process.stderr);
  return { process: child, ended: ended.then(({ stderr }) => stderr) };
}

export interface KafkaOptions {
  /** Additional JVM options. */
  readonly flags?: readonly string[];
  /** If true, Apache Kafka runs with the heap size and garbage collector of kafka-server-start.sh, as benchmarks need it. */
  readonly isServer?: boolean;
  /** A command that runs the broker's command, for example in a network namespace. */
  readonly within?: readonly string[];
}

/**
 * Starts Apache Kafka. `at` is the result of `newDirectory`, or the path of a folder in which a new directory is created. Formats
 * the data directories if necessary.
 */
export async function startApacheKafka(at: Directory | string, jars: string, options: KafkaOptions = {}): Promise<Broker> {
  const directory = typeof at === 'string' ? await newDirectory(at) : at;
  if (!directory.dataDirs.some((path) => existsSync(path))) await format(jars, directory);
  return apacheKafka(directory, jars, options).start();
}

/** Returns a broker of Apache Kafka that has not started yet. Its data directories must be formatted. */
export function apacheKafka(directory: Directory, jars: string, options: KafkaOptions = {}): Broker {
  const { folder, properties } = directory;
  const flags = [...(options.isServer === true ? serverFlagsFor(jars) : flagsFor(jars)), ...(options.flags ?? [])];
  return new Broker('Apache Kafka', directory, () => {
    const log = openSync(join(folder, KAFKA_LOG), 'a');
    keepFile(`apache-kafka-${directory.host ?? '127.0.0.1'}-${directory.port}.log`, join(folder, KAFKA_LOG));
    const [program, ...args] = [...(options.within ?? []), 'java', ...flags, 'kafka.Kafka', properties];
    const child = spawn(program, args, {
      stdio: ['ignore', 'ignore', isShown() ? 'inherit' : log],
    });
    closeSync(log);
    return { process: endsWithThis(child), ended: once(child, 'exit').then(() => 'SHOW=1 shows its log') };
  });
}

/** Starts one of the two brokers. `jars` is needed only for Apache Kafka. */
export const startBroker = (at: Directory, name: BrokerName, jars: string): Promise<Broker> =>
  name === 'Blumfeld' ? startBlumfeld(at) : startApacheKafka(at, jars);

/** Starts a broker with this directory, runs `work`, and shuts the broker down. */
export async function withBroker<T>(
  directory: Directory,
  name: BrokerName,
  jars: string,
  work: (client: PlainClient) => Promise<T>,
  end: End = 'stop',
): Promise<T> {
  const broker = await startBroker(directory, name, jars);
  const client = new PlainClient({ host: '127.0.0.1', port: directory.port });
  try {
    return await work(client);
  } finally {
    client.close();
    await broker[end]();
  }
}

interface NodeSettings {
  readonly id: number;
  readonly roles: 'broker' | 'controller' | 'broker,controller';
  readonly listeners: string;
  /** The addresses of the controllers as `host:port`. Clusters before 3.9 list them as voters, as `id@host:port`. */
  readonly controllers: string;
  readonly dataDirs: readonly string[];
}

/** Writes the properties file of a node. Returns its path. Settings in `more` override all others. */
export function writeProperties(folder: string, node: NodeSettings, more: readonly string[]): string {
  const lines = [
    `process.roles=${node.roles}`,
    `node.id=${node.id}`,
    `listeners=${node.listeners}`,
    'controller.listener.names=CONTROLLER',
    `controller.quorum.${node.controllers.includes('@') ? 'voters' : 'bootstrap.servers'}=${node.controllers}`,
    `log.dirs=${node.dataDirs.join()}`,
    ...more,
  ];
  mkdirSync(folder, { recursive: true });
  const path = join(folder, 'server.properties');
  writeFileSync(path, `${lines.join('\n')}\n`);
  return path;
}

/**
 * Writes the properties file of a new broker in `folder`. Settings in `more` override all others. They can contain
 * CONTROLLER-PORT, which is replaced by the controller's port.
 */
export async function newDirectory(
  folder: string,
  more: readonly string[] = [],
  dataDirs: readonly string[] = [join(folder, 'data')],
): Promise<Directory> {
  const port = await freePort();
  const controllerPort = await freePort();
  const node = {
    id: 1,
    roles: 'broker,controller',
    listeners: `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`,
    controllers: `127.0.0.1:${controllerPort}`,
    dataDirs,
  } as const;
  const properties = writeProperties(folder, node, [
    'offsets.topic.replication.factor=1',
    'transaction.state.log.replication.factor=1',
    'transaction.state.log.min.isr=1',
    'share.coordinator.state.topic.replication.factor=1',
    'share.coordinator.state.topic.min.isr=1',
    'group.initial.rebalance.delay.ms=0',
    'group.consumer.assignment.interval.ms=0',
    'group.share.assignment.interval.ms=0',
    'group.consumer.heartbeat.interval.ms=500',
    'group.consumer.min.heartbeat.interval.ms=500',
    'group.share.heartbeat.interval.ms=500',
    'group.share.min.heartbeat.interval.ms=500',
    'group.streams.assignment.interval.ms=0',
    'group.streams.initial.rebalance.delay.ms=0',
    'group.streams.heartbeat.interval.ms=500',
    'group.streams.min.heartbeat.interval.ms=500',
    ...more.map((line) => line.replace('CONTROLLER-PORT', String(controllerPort))),
  ]);
  return { folder, properties, dataDirs, port };
}

/** Settings for clusters with three brokers. They reduce the number of internal partitions. */
export const THREE_BROKERS: readonly string[] = [
  'default.replication.factor=3',
  'min.insync.replicas=2',
  'offsets.topic.replication.factor=3',
  'offsets.topic.num.partitions=3',
  'transaction.state.log.replication.factor=3',
  'transaction.state.log.min.isr=2',
  'transaction.state.log.num.partitions=3',
  'auto.leader.rebalance.enable=false',
  'group.initial.rebalance.delay.ms=0',
];

export interface ClusterNode extends Pick<Directory, 'host' | 'port' | 'isController' | 'hasTls' | 'patienceMs'> {
  readonly id: number;
  readonly controllers: string;
  /** The port of the controller in the same process, if the broker is also a controller. */
  readonly controllerPort?: number;
  /** The data directories, as absolute paths or relative to the node's folder. Default: `data`. */
  readonly dataDirs?: readonly string[];
}

/**
 * Writes the properties file of a cluster node. The node's folder is in `parent` and is named after the node's id. Settings in
 * `more` override all others.
 */
export function newNode(parent: string, node: ClusterNode, more: readonly string[]): Directory {
  const { id, controllers, controllerPort, dataDirs: paths = ['data'], ...place } = node;
  const folder = join(parent, String(id));
  const dataDirs = paths.map((path) => resolve(folder, path));
  const isController = node.isController === true;
  const host = node.host ?? '127.0.0.1';
  const own = `${isController ? 'CONTROLLER' : 'PLAINTEXT'}://${host}:${node.port}`;
  const isCombined = controllerPort !== undefined;
  const listeners = isCombined ? `${own},CONTROLLER://${host}:${controllerPort}` : own;
  const singleRole = isController ? 'controller' : 'broker';
  const roles = isCombined ? 'broker,controller' : singleRole;
  return {
    ...place,
    folder,
    dataDirs,
    properties: writeProperties(folder, { id, roles, listeners, controllers, dataDirs }, more),
  };
}

/**
 * Formats the data directories with Apache Kafka's tool. By default, the directories belong to a dynamic quorum with a single
 * voter, and have the newest feature levels.
 */
export async function format(jars: string, { properties }: Directory, how: readonly string[] = ['--standalone']): Promise<void> {
  const args = ['format', ...how, '-t', CLUSTER_ID, '-c', properties];
  const { code, stdout, stderr } = await java(jars, 'kafka.tools.StorageTool', args);
  if (code !== 0) throw new Error(`Apache Kafka's storage could not be formatted: ${stderr}${stdout.toString()}`);
}

/** Like `format`, but uses the tool of the software that the node runs. */
export async function formatAs(name: BrokerName, jars: string, directory: Directory, how: readonly string[]): Promise<void> {
  if (name === 'Apache Kafka') return format(jars, directory, how);
  const args = ['kafka-storage', 'format', ...how, '-t', CLUSTER_ID, '-c', directory.properties];
  const { code, stdout, stderr } = await runCommand(args).ended;
  if (code !== 0) throw new Error(`Blumfeld's storage could not be formatted: ${stderr}${stdout}`);
}

/** Returns whether a registered broker listens at this address. */
async function answersMetadata(address: Address): Promise<boolean> {
  const client = new PlainClient(address);
  try {
    return (await client.call('metadata', { topics: [] }, 1, 'start')).brokers.length > 0;
  } catch (error) {
    if (error instanceof NoAnswer) return false;
    throw error;
  } finally {
    client.close();
  }
}

/** Returns whether a controller listens at this address. */
async function answersAsController(address: Address): Promise<boolean> {
  const client = new PlainClient(address);
  try {
    return (await client.call('apiVersions', {}, 0, 'start')).apiKeys.length > 0;
  } catch (error) {
    if (error instanceof NoAnswer) return false;
    throw error;
  } finally {
    client.close();
  }
}

const takesConnections = ({ host, port }: Address): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect({ host, port }, () => resolve(true));
    socket.on('error', () => resolve(false));
    socket.on('connect', () => socket.destroy());
  });
