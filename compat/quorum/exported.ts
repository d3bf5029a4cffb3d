/**
 * Tests `blumfeld export-quorum`. It moves the metadata of a single broker and of a small cluster to controllers of Apache Kafka,
 * and back. After each step, all records must exist, and new records are written.
 */
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { runCommand } from '../../test/support/child-broker.ts';
import { type Broker, type ClusterNode, type Directory, newNode, startBlumfeld } from '../brokers.ts';
import type { Checks } from '../checks.ts';
import { freePort } from '../free-port.ts';
import { Admin } from './admin.ts';
import type { Nodes } from '../nodes.ts';
import { nodesOf, SETTINGS } from './shape.ts';

const ORDERS = { topic: 'orders', index: 0 };

export async function exported(checks: Checks, jars: string, folder: string): Promise<void> {
  await singleBroker(checks, jars, join(folder, 'single'));
  await smallCluster(checks, jars, join(folder, 'cluster'));
}

/** Moves the metadata of a single broker to three controllers, and then back to the broker. */
async function singleBroker(checks: Checks, jars: string, folder: string): Promise<void> {
  const nodes = await nodesOf(jars, folder, {
    controllers: 3,
    brokers: ['Blumfeld'],
    settings: ALONE,
    formatting: 'none',
  }).prepare();
  const broker = nodes.directoryOf(1);
  const controllerPort = await freePort();
  const own = withoutQuorum(folder, { ...placeOf(nodes, 1), controllers: `127.0.0.1:${controllerPort}`, controllerPort });
  const records = new Records(checks, nodes);
  try {
    await during(await startBlumfeld(own), async () => {
      await records.create([1]);
      await records.go('a single broker');
    });
    await toControllers(nodes, broker.dataDirs[0] ?? '', folder);
    await nodes.startAll();
    await records.go('the same broker with three controllers of Apache Kafka');
    await nodes.stopAll();
    await exportQuorum([dataOf(nodes, 102), '--alone', dataOf(nodes, 1)]);
    await during(await startBlumfeld(own), () => records.go('the broker alone again, with the metadata of controller 102'));
  } finally {
    records.close();
    await nodes.end();
  }
}

/**
 * Starts with a controller and two brokers of Blumfeld. Moves the metadata to a controller of Apache Kafka, and then to one of
 * the brokers.
 */
async function smallCluster(checks: Checks, jars: string, folder: string): Promise<void> {
  const brokers = ['Blumfeld', 'Blumfeld'] as const;
  const nodes = await nodesOf(jars, folder, { controllers: 1, brokers, settings: ALONE, formatting: 'none' }).prepare();
  const controllerPort = await freePort();
  const controllers = `127.0.0.1:${controllerPort}`;
  const controller = withoutQuorum(folder, { id: 100, port: controllerPort, controllers, isController: true });
  const records = new Records(checks, nodes);
  try {
    await during(await startBlumfeld(controller), async () => {
      const [first, second] = await Promise.all(
        nodes.brokerIds.map((id) => startBlumfeld(withoutQuorum(folder, { ...placeOf(nodes, id), controllers }))),
      );
      await records.create([2, 1]);
      await records.go('a small cluster');
      await Promise.all([first?.stop(), second?.stop()]);
    });
    await toControllers(nodes, controller.dataDirs[0] ?? '', folder);
    await nodes.startAll();
    await records.go('its brokers with a controller of Apache Kafka');
    // The broker that stops last can lead alone, but only if it has rejoined the ISR since its start.
    await records.waitUntilInSync();
    await nodes.stop(2);
    await nodes.stopAll();
    await exportQuorum([dataOf(nodes, 101), '--alone', dataOf(nodes, 1)]);
    const own = withoutQuorum(folder, { ...placeOf(nodes, 1), controllers, controllerPort });
    await during(await startBlumfeld(own), () => records.go('one of its brokers alone'));
  } finally {
    records.close();
    await nodes.end();
  }
}

/** Allows writes to a partition with a single replica. */
const ALONE = [
  'min.insync.replicas=1',
  'offsets.topic.replication.factor=1',
  'transaction.state.log.replication.factor=1',
  'transaction.state.log.min.isr=1',
];

const dataOf = (nodes: Nodes, id: number): string => nodes.directoryOf(id).dataDirs[0] ?? '';

/** The port and data directories of a broker, which it keeps when its controllers change. */
function placeOf(nodes: Nodes, id: number): Pick<ClusterNode, 'id' | 'port' | 'dataDirs'> {
  const { port, dataDirs } = nodes.directoryOf(id);
  return { id, port, dataDirs };
}

/** Writes another properties file for a node, with which it runs without the controllers of Apache Kafka. */
const withoutQuorum = (folder: string, node: ClusterNode): Directory =>
  newNode(join(folder, 'without-quorum'), node, [...SETTINGS, ...ALONE]);

async function during(broker: Broker, run: () => Promise<void>): Promise<void> {
  try {
    await run();
  } catch (error) {
    await broker.kill();
    throw error;
  }
  await broker.stop();
}

async function exportQuorum(args: readonly string[]): Promise<void> {
  const { code, stdout, stderr } = await runCommand(['export-quorum', ...args]).ended;
  if (code !== 0) throw new Error(`export-quorum ended with ${code}: ${stderr}${stdout}`);
}

/** Moves the exported folder of each controller to the path in its settings. */
async function toControllers(nodes: Nodes, from: string, folder: string): Promise<void> {
  const named = nodes.controllerIds.map((id) => `${id}@127.0.0.1:${nodes.portOf(id)}`).join();
  const to = join(folder, 'controllers');
  await exportQuorum([from, '--controllers', named, '--to', to]);
  for (const id of nodes.controllerIds) renameSync(join(to, `controller-${id}`), dataOf(nodes, id));
}

/** Writes the records: every stage adds one to the same topic, and also creates a new topic. */
class Records {
  readonly #checks: Checks;
  readonly #admin: Admin;
  readonly #values: string[] = [];

  constructor(checks: Checks, nodes: Nodes) {
    this.#checks = checks;
    this.#admin = new Admin(nodes);
  }

  close(): void {
    this.#admin.close();
  }

  create(replicas: readonly number[]): Promise<void> {
    return this.#admin.create(ORDERS.topic, [replicas]);
  }

  waitUntilInSync(): Promise<void> {
    return this.#admin.allInSync();
  }

  /** Reads all existing records, and writes new ones. */
  async go(stage: string): Promise<void> {
    const before = await this.#admin.read(ORDERS);
    await this.#admin.create(`at-stage-${this.#values.length}`, [[1]]);
    const value = `written by ${stage}`;
    await this.#admin.write(ORDERS, value);
    const expected = this.#values.join('\n');
    this.#values.push(value);
    const after = await this.#admin.read(ORDERS);
    const isSo = before.join('\n') === expected && after.join('\n') === this.#values.join('\n');
    this.#checks.check(
      `${stage}: all records are there, and one more`,
      isSo ? undefined : `found ${before.join()}; then ${after.join()}`,
    );
  }
}
