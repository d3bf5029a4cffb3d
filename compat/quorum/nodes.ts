/**
 * Runs controllers and brokers of Apache Kafka and Blumfeld as separate processes. When a node restarts, it can change from one
 * to the other.
 */
import { createWriteStream, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { runCommand } from '../../test/support/child-broker.ts';
import type { Address } from '../../test/support/plain-client.ts';
import {
  Broker,
  type BrokerName,
  type Directory,
  formatAs,
  type KafkaOptions,
  newNode,
  startApacheKafka,
  THREE_BROKERS,
} from '../brokers.ts';
import { freePort } from '../free-port.ts';

/** A small heap, which is sufficient for a node with a few partitions. */
const SMALL = { flags: ['-Xmx256m'] };

/** Settings for all nodes. */
export const SETTINGS = [
  ...THREE_BROKERS,
  // So long because brokers must wait for controllers that start at the same time, which can take minutes on a busy machine.
  'initial.broker.registration.timeout.ms=300000',
  'broker.session.timeout.ms=4000',
  'broker.heartbeat.interval.ms=500',
  'replica.lag.time.max.ms=4000',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms=1000',
];

/** Short timeouts for the election of a controller. */
const ELECTIONS = ['controller.quorum.election.timeout.ms=1000', 'controller.quorum.fetch.timeout.ms=2000'];

/** Blumfeld's log file for all startups. It is in the same folder as the properties file. */
const LOG = 'blumfeld.log';

export interface Shape {
  /** The software of each controller, or a number of Apache Kafka's controllers. The first controller has the id 101. */
  readonly controllers: number | readonly BrokerName[];
  /** How many of the controllers are voters at first, in a dynamic quorum. Default: all. */
  readonly initialVoters?: number;
  /** Default: a small heap, and options for a quick startup. */
  readonly java?: KafkaOptions;
  /** If true, the controllers are also brokers. */
  readonly isCombined?: boolean;
  /** Whether each broker runs Apache Kafka or Blumfeld. The first broker has the id 1. */
  readonly brokers: readonly BrokerName[];
  /** Settings for all nodes. They override the defaults. */
  readonly settings?: readonly string[];
  /** If true, adds a second listener, on which USERS authenticate, and enables ACLs. */
  readonly hasUsers?: boolean;
  /** If true, the settings list the controllers in `controller.quorum.voters`, as in clusters before 3.9. */
  readonly hasListedVoters?: boolean;
  /** If true, the controllers use TLS. The settings must configure it. */
  readonly hasTls?: boolean;
  /** Additional arguments for `kafka-storage format`. `none` means that the data directories already exist. */
  readonly formatting?: readonly string[] | 'none';
}

const FIRST_CONTROLLER = 101;

/** These users can authenticate. Their password is the same as their name. Clients that do not authenticate are super users. */
const USERS = ['alice', 'carol'] as const;

const module = 'org.apache.kafka.common.security.plain.PlainLoginModule required';

/** Returns the settings for a client that authenticates as `user`. */
export const loginOf = (user: string): readonly string[] => [
  'security.protocol=SASL_PLAINTEXT',
  'sasl.mechanism=PLAIN',
  `sasl.jaas.config=${module} username="${user}" password="${user}";`,
];

/** Settings with which brokers authenticate to the controllers. */
const ACCESS = [
  'listener.security.protocol.map=CONTROLLER:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT',
  'sasl.mechanism.controller.protocol=PLAIN',
  'listener.name.controller.sasl.enabled.mechanisms=PLAIN',
  `listener.name.controller.plain.sasl.jaas.config=${module} username="node" password="node" user_node="node";`,
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users=User:ANONYMOUS;User:node',
  'delegation.token.secret.key=of-all-nodes',
];

const withUsers = (port: number, securedPort: number): readonly string[] => [
  `listeners=PLAINTEXT://127.0.0.1:${port},SASL_PLAINTEXT://127.0.0.1:${securedPort}`,
  'sasl.enabled.mechanisms=PLAIN',
  `listener.name.sasl_plaintext.plain.sasl.jaas.config=${module} ${USERS.map((user) => `user_${user}="${user}"`).join(' ')};`,
];

/** Returns the directory id of a controller, which is part of its address in the list of voters. */
export const directoryIdOf = (id: number): string => Buffer.alloc(16, id).toString('base64url');

const controllerKinds = ({ controllers }: Shape): readonly BrokerName[] =>
  typeof controllers === 'number' ? Array.from({ length: controllers }, () => 'Apache Kafka') : controllers;

export class Nodes {
  readonly controllerIds: readonly number[];
  /** Includes the controllers if they are also brokers. */
  readonly brokerIds: readonly number[];
  readonly #jars: string;
  readonly #java: KafkaOptions;
  readonly #directories: ReadonlyMap<number, Directory>;
  readonly #controllerPorts: ReadonlyMap<number, number>;
  readonly #kinds = new Map<number, BrokerName>();
  readonly #running = new Map<number, Broker>();
  /** The port of each broker on which USERS authenticate. */
  readonly securedPorts: ReadonlyMap<number, number>;

  private constructor(
    jars: string,
    directories: ReadonlyMap<number, Directory>,
    shape: Shape,
    controllerPorts: ReadonlyMap<number, number>,
    securedPorts: ReadonlyMap<number, number>,
  ) {
    this.#controllerPorts = controllerPorts;
    this.securedPorts = securedPorts;
    this.#jars = jars;
    this.#java = shape.java ?? SMALL;
    this.#directories = directories;
    this.controllerIds = [...directories.keys()].filter((id) => id >= FIRST_CONTROLLER);
    this.brokerIds = [...shape.brokers.map((_kind, i) => i + 1), ...(shape.isCombined === true ? this.controllerIds : [])];
    for (const [i, kind] of shape.brokers.entries()) this.#kinds.set(i + 1, kind);
    for (const [i, kind] of controllerKinds(shape).entries()) this.#kinds.set(FIRST_CONTROLLER + i, kind);
  }

  /** Formats the nodes, but does not start them. */
  static async prepare(jars: string, folder: string, shape: Shape): Promise<Nodes> {
    const { brokers, settings = [], hasUsers = false, hasListedVoters = false, formatting = [] } = shape;
    const ports = new Map<number, number>();
    for (const i of controllerKinds(shape).keys()) ports.set(FIRST_CONTROLLER + i, await freePort());
    const controllers = [...ports].map(([id, port]) => `${hasListedVoters ? `${id}@` : ''}127.0.0.1:${port}`).join();
    const directories = new Map<number, Directory>();
    const common = [...(hasUsers ? ACCESS : []), ...settings];
    const securedPorts = new Map<number, number>();
    for (const [id, port] of ports) {
      const node =
        shape.isCombined === true
          ? { id, port: await freePort(), controllerPort: port, controllers }
          : { id, port, controllers, isController: true, hasTls: shape.hasTls === true };
      directories.set(id, newNode(folder, node, [...SETTINGS, ...ELECTIONS, ...common]));
    }
    for (const i of brokers.keys()) {
      const port = await freePort();
      const securedPort = await freePort();
      if (hasUsers) securedPorts.set(i + 1, securedPort);
      const own = hasUsers ? withUsers(port, securedPort) : [];
      directories.set(i + 1, newNode(folder, { id: i + 1, port, controllers }, [...SETTINGS, ...own, ...common]));
    }
    const nodes = new Nodes(jars, directories, shape, ports, securedPorts);
    if (formatting === 'none') return nodes;
    const initial = new Map([...ports].slice(0, shape.initialVoters));
    const voters = [...initial].map(([id, port]) => `${id}@127.0.0.1:${port}:${directoryIdOf(id)}`).join();
    for (const [id, directory] of directories) {
      // A Blumfeld broker gets the cluster id from the controllers.
      if (nodes.kindOf(id) === 'Blumfeld' && !ports.has(id) && !hasListedVoters) continue;
      const how = initial.has(id) ? ['--initial-controllers', voters] : ['--no-initial-controllers'];
      await formatAs(nodes.kindOf(id), jars, directory, [...(hasListedVoters ? [] : how), ...formatting]);
    }
    return nodes;
  }

  static async start(jars: string, folder: string, shape: Shape): Promise<Nodes> {
    const nodes = await Nodes.prepare(jars, folder, shape);
    try {
      await nodes.startAll();
    } catch (error) {
      await nodes.end();
      throw error;
    }
    return nodes;
  }

  directoryOf(id: number): Directory {
    const directory = this.#directories.get(id);
    if (directory === undefined) throw new Error(`unknown node ${id}`);
    return directory;
  }

  addressOf(id: number): Address {
    return { host: '127.0.0.1', port: this.directoryOf(id).port };
  }

  /** Returns the addresses of the controller listeners, except those of the given nodes. */
  controllers(...except: readonly number[]): readonly Address[] {
    return [...this.#controllerPorts].filter(([id]) => !except.includes(id)).map(([, port]) => ({ host: '127.0.0.1', port }));
  }

  pidOf(id: number): number {
    const node = this.#running.get(id);
    if (node === undefined) throw new Error(`node ${id} is not running`);
    return node.pid;
  }

  kindOf(id: number): BrokerName {
    return this.#kinds.get(id) ?? 'Apache Kafka';
  }

  /** The bootstrap servers: the addresses of all brokers. */
  get bootstrap(): string {
    return this.brokerIds.map((id) => `127.0.0.1:${this.directoryOf(id).port}`).join();
  }

  async startAll(kind?: BrokerName): Promise<void> {
    await Promise.all([...this.#directories.keys()].map((id) => this.start(id, kind)));
  }

  /** Starts a node. From now on, it runs the software `kind`. */
  async start(id: number, kind: BrokerName = this.kindOf(id)): Promise<void> {
    const directory = this.directoryOf(id);
    this.#kinds.set(id, kind);
    this.#running.set(
      id,
      await (kind === 'Apache Kafka' ? startApacheKafka(directory, this.#jars, this.#java) : blumfeld(id, directory).start()),
    );
  }

  async stop(id: number): Promise<void> {
    const node = this.#running.get(id);
    this.#running.delete(id);
    await node?.stop();
  }

  async kill(id: number): Promise<void> {
    const node = this.#running.get(id);
    this.#running.delete(id);
    await node?.kill();
  }

  signal(id: number, signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#running.get(id)?.signal(signal);
  }

  /**
   * Stops all brokers before the controllers, because brokers can transfer their leadership only while a controller runs.
   * Blumfeld's controllers stop last, because a combined node of Apache Kafka would wait minutes for a majority.
   */
  async stopAll(): Promise<void> {
    const brokerIds = this.brokerIds.filter((id) => !this.controllerIds.includes(id));
    const ofApacheKafka = this.controllerIds.filter((id) => this.kindOf(id) === 'Apache Kafka');
    for (const ids of [brokerIds, ofApacheKafka, this.controllerIds]) await Promise.all(ids.map((id) => this.stop(id)));
  }

  /** Kills all nodes, without a clean shutdown. */
  async end(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((id) => this.kill(id)));
  }

  /** Returns the log of a Blumfeld node since its first startup. */
  saidBy(id: number): string {
    const path = join(this.directoryOf(id).folder, LOG);
    return existsSync(path) ? readFileSync(path, 'utf8') : '';
  }
}

const blumfeld = (id: number, directory: Directory): Broker =>
  new Broker(`node ${id}`, directory, () => {
    const { process: child, ended } = runCommand(['start', directory.properties, '--like-production', '--log-level', 'info'], {
      NODE_EXTRA_CA_CERTS: '',
    });
    child.stderr?.pipe(createWriteStream(join(directory.folder, LOG), { flags: 'a' }));
    return { process: child, ended: ended.then(({ stderr }) => stderr) };
  });
