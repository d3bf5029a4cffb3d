/**
 * Runs a controller and three brokers as separate processes, all of them either Apache Kafka or Blumfeld, with the same settings.
 * Measures their CPU time and memory.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { runCommand } from '../../test/support/child-broker.ts';
import { NoAnswer, PlainClient } from '../../test/support/plain-client.ts';
import { keptClassesOf } from '../apache-kafka/java.ts';
import { type Broker, type BrokerName, type Directory, format, newNode, startApacheKafka, startBlumfeld } from '../brokers.ts';
import { freePort } from '../free-port.ts';
import { cpuSecondsOf, residentMbOf } from './brokers.ts';

const CONTROLLER_ID = 100;
const BROKER_IDS: readonly number[] = [1, 2, 3];
const PATIENCE_MS = 300_000;

/**
 * Settings for both brokers. All other settings have Apache Kafka's defaults, because Blumfeld's defaults for clusters are
 * intended for development.
 */
const SHARED_SETTINGS: readonly string[] = [
  'broker.session.timeout.ms=9000',
  'broker.heartbeat.interval.ms=2000',
  'default.replication.factor=3',
  'min.insync.replicas=2',
  'offsets.topic.replication.factor=3',
  'offsets.topic.num.partitions=50',
  'transaction.state.log.replication.factor=3',
  'transaction.state.log.min.isr=2',
  'group.initial.rebalance.delay.ms=0',
  'log.segment.delete.delay.ms=1000',
];

export class ClusterNodes {
  readonly name: BrokerName;
  readonly #directories: ReadonlyMap<number, Directory>;
  readonly #jars: string;
  /** Java arguments. They include a class data archive, which reduces the startup time to a third. */
  readonly #flags: readonly string[];
  readonly #running = new Map<number, Broker>();
  /** The CPU time of processes that have already exited, in seconds. */
  #endedCpuSeconds = 0;

  private constructor(name: BrokerName, jars: string, flags: readonly string[], directories: ReadonlyMap<number, Directory>) {
    this.name = name;
    this.#jars = jars;
    this.#flags = flags;
    this.#directories = directories;
  }

  /**
   * Formats the nodes, but does not start them. If `isTimed` is true, Apache Kafka later starts without a class data archive, as
   * its users start it, so that the startup time can be measured.
   */
  static async prepare(name: BrokerName, jars: string, folder: string, isTimed = false): Promise<ClusterNodes> {
    const ports = new Map<number, number>();
    for (const id of [CONTROLLER_ID, ...BROKER_IDS]) ports.set(id, await freePort());
    const controllers = `127.0.0.1:${ports.get(CONTROLLER_ID)}`;
    const directories = new Map(
      [...ports].map(([id, port]) => {
        const node = { id, port, controllers, isController: id === CONTROLLER_ID, patienceMs: PATIENCE_MS };
        return [id, newNode(folder, node, SHARED_SETTINGS)];
      }),
    );
    if (name === 'Apache Kafka') {
      const how = (id: number): string => (id === CONTROLLER_ID ? '--standalone' : '--no-initial-controllers');
      await Promise.all([...directories].map(([id, directory]) => format(jars, directory, [how(id)])));
    }
    return new ClusterNodes(name, jars, isTimed ? [] : keptClassesOf(jars), directories);
  }

  /** Starts all nodes at once. Returns the time until a client sees three brokers, in milliseconds. */
  async start(): Promise<number> {
    const begun = performance.now();
    const starting = Promise.all([...this.#directories.keys()].map((id) => this.startNode(id)));
    await Promise.all([starting, hasBrokers(this.#directories.get(1)?.port ?? 0)]);
    return performance.now() - begun;
  }

  /** The bootstrap servers: the addresses of all brokers. */
  get address(): string {
    return BROKER_IDS.map((id) => `127.0.0.1:${this.#directories.get(id)?.port}`).join();
  }

  get controllerLog(): string {
    return join(this.#directories.get(CONTROLLER_ID)?.dataDirs[0] ?? '', '__cluster_metadata-0');
  }

  async startNode(id: number): Promise<void> {
    const directory = this.#directories.get(id);
    if (directory === undefined) throw new Error(`unknown node ${id}`);
    const options = { isServer: true, flags: this.#flags };
    const isBlumfeld = this.name === 'Blumfeld';
    this.#running.set(id, await (isBlumfeld ? startBlumfeld(directory) : startApacheKafka(directory, this.#jars, options)));
  }

  async kill(id: number): Promise<void> {
    const node = this.#running.get(id);
    if (node === undefined) throw new Error(`node ${id} is not running`);
    if (existsSync(`/proc/${node.pid}`)) this.#endedCpuSeconds += cpuSecondsOf(node.pid);
    this.#running.delete(id);
    await node.kill();
  }

  async end(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((id) => this.kill(id)));
  }

  cpuSeconds(): number {
    return [...this.#running.values()].reduce((sum, { pid }) => sum + cpuSecondsOf(pid), this.#endedCpuSeconds);
  }

  residentMb(): number {
    return [...this.#running.values()].reduce((sum, { pid }) => sum + residentMbOf(pid), 0);
  }
}

async function hasBrokers(port: number): Promise<void> {
  for (const limit = performance.now() + PATIENCE_MS; performance.now() < limit; ) {
    const client = new PlainClient({ host: '127.0.0.1', port });
    try {
      if ((await client.call('metadata', { topics: [] }, 12, 'start')).brokers.length === BROKER_IDS.length) return;
    } catch (error) {
      if (!(error instanceof NoAnswer)) throw error;
    } finally {
      client.close();
    }
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
  throw new Error(`the broker at port ${port} did not know three brokers within ${PATIENCE_MS} ms`);
}

export interface CommandCluster {
  readonly address: string;
  /** The time from the start of the command until a response contains three brokers, in milliseconds. */
  readonly startMs: number;
  cpuSeconds(): number;
  residentMb(): number;
  stop(): Promise<void>;
}

/** Runs `blumfeld cluster` as users do. The CPU time and memory include the process of the command itself. */
export async function startByCommand(folder: string): Promise<CommandCluster> {
  const begun = performance.now();
  const settings = SHARED_SETTINGS.flatMap((one) => ['--override', one]);
  const args = ['cluster', '--port', '0', '--data-dir', join(folder, 'data'), ...settings];
  const { process: child, ready, ended } = runCommand(args, { NODE_EXTRA_CA_CERTS: '' });
  const address = /ready on (\S+),/.exec(await ready)?.[1] ?? '';
  await hasBrokers(Number(/:(\d+)/.exec(address)?.[1]));
  const startMs = performance.now() - begun;
  const pids = withChildren(child.pid ?? 0);
  const sum = (of: (pid: number) => number): number => pids.reduce((all, pid) => all + of(pid), 0);
  return {
    address,
    startMs,
    cpuSeconds: () => sum(cpuSecondsOf),
    residentMb: () => sum(residentMbOf),
    stop: async () => {
      child.kill('SIGTERM');
      await ended;
    },
  };
}

function withChildren(pid: number): number[] {
  const threads = readdirSync(`/proc/${pid}/task`);
  const children = threads.flatMap((thread) => readFileSync(`/proc/${pid}/task/${thread}/children`, 'utf8').trim().split(' '));
  return [pid, ...children.filter((one) => one !== '').map(Number)];
}
