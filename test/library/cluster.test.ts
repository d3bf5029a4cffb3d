/**
 * Clusters that run in a test's process. A killed node writes nothing more, the other nodes continue, and a restarted node has
 * all its data.
 */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import kafkajs, { type Producer } from 'kafkajs';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import type { Facts } from '../../src/server/logger.ts';
import { findPart, readPart } from '../support/bundle-parts.ts';

const ORDERS = { orders: { partitions: 2, replicas: 3 } };
const PATIENT = { initialRetryTime: 20, factor: 0, multiplier: 1, retries: 500 };
const isQuiet = (_sentence: string, _facts?: Facts): void => undefined;
const quiet = { error: isQuiet, warn: isQuiet, info: isQuiet, debug: isQuiet };

async function withProducer<T>(cluster: Cluster, run: (producer: Producer) => Promise<T>): Promise<T> {
  const brokers = cluster.bootstrapServers.split(',');
  const producer = new kafkajs.Kafka({ brokers, logLevel: kafkajs.logLevel.NOTHING, retry: PATIENT }).producer();
  await producer.connect();
  try {
    return await run(producer);
  } finally {
    await producer.disconnect();
  }
}

const send = (producer: Producer, value: string) =>
  producer.send({ topic: 'orders', acks: -1, messages: [{ value, partition: 0 }] });

/** Waits until a change from the controller has reached the broker's metadata. */
async function until(isSo: () => boolean): Promise<void> {
  while (!isSo()) await new Promise((resolve) => setTimeout(resolve, 5));
}

/** Returns path, modification time and content of all files. */
function filesIn(path: string): string[] {
  return readdirSync(path, { recursive: true, encoding: 'utf8' })
    .map((name) => join(path, name))
    .filter((file) => statSync(file).isFile() && !file.endsWith('.lock'))
    .map((file) => `${file} ${statSync(file).mtimeMs} ${readFileSync(file, 'latin1')}`)
    .sort();
}

async function refusalOf(options: object): Promise<string> {
  try {
    await (await Cluster.start(options)).stop();
    return 'started';
  } catch (error) {
    return (error as Error).message;
  }
}

describe('A cluster in a test', function () {
  this.timeout(60_000);
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-cluster-'));
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  it('continues when a leader is killed, and the restarted broker has its old address and all acknowledged records', async () => {
    await using cluster = await Cluster.start({ topics: ORDERS, log: quiet });
    expect(cluster.brokers.map(({ id }) => id)).to.deep.equal([1, 2, 3]);
    expect(cluster.bootstrapServers).to.match(/^127\.0\.0\.1:\d+,127\.0\.0\.1:\d+,127\.0\.0\.1:\d+$/);
    const servers = cluster.bootstrapServers;
    await withProducer(cluster, async (producer) => {
      await send(producer, 'one');
      await cluster.moveLeader('orders', 0, 3);
      const leaders = cluster.brokers.map(({ services }) => services.image.partition('orders', 0)?.leader);
      expect(leaders, 'to all brokers').to.deep.equal([3, 3, 3]);
      const { leader, replicas, isr } = cluster.partition('orders', 0);
      expect([leader, replicas[0]]).to.deep.equal([3, 3]);
      expect(isr).to.have.members([1, 2, 3]);
      await send(producer, 'two');
      await cluster.brokers[2]?.kill();
      expect(() => cluster.brokers[2]?.services).to.throw('node 3 does not run; call restart()');
      await send(producer, 'three');
      const { replicas: before } = cluster.partition('orders', 0);
      const refusal = await cluster.moveLeader('orders', 0, 3).catch((error: Error) => error.message);
      expect(refusal).to.match(/^broker 3 cannot lead orders-0: /);
      expect(cluster.partition('orders', 0).replicas).to.deep.equal(before);
      expect(cluster.partition('orders', 0).leader).to.be.oneOf([1, 2]);
      await cluster.brokers[2]?.restart();
      await until(() => cluster.partition('orders', 0).isr.length === 3);
      await cluster.moveLeader('orders', 0, 3);
      const { logEndOffset } = cluster.brokers[2]?.services.partitions.find('orders', 0)?.log ?? {};
      expect(logEndOffset).to.equal(3);
    });
    expect(cluster.bootstrapServers).to.equal(servers);
  });

  it('leaves the files of a killed broker unchanged, without a clean shutdown mark, and releases them', async () => {
    await using cluster = await Cluster.start({ topics: ORDERS, dataDir: folder, log: quiet });
    await withProducer(cluster, async (producer) => {
      await cluster.moveLeader('orders', 0, 2);
      await send(producer, 'one');
      const own = join(folder, 'broker-2');
      const sending = send(producer, 'two');
      await cluster.brokers[1]?.kill();
      const before = filesIn(own);
      await sending;
      await until(() => cluster.partition('orders', 0).isr.length === 2);
      expect(filesIn(own)).to.deep.equal(before);
      expect(existsSync(join(own, '.kafka_cleanshutdown'))).to.equal(false);
      await cluster.brokers[1]?.restart();
      await cluster.brokers[1]?.stop();
      expect(existsSync(join(own, '.kafka_cleanshutdown'))).to.equal(true);
    });
  });

  it('keeps its data when it is stopped, and refuses the directory of a cluster of another size', async () => {
    const first = await Cluster.start({ topics: ORDERS, dataDir: folder });
    await withProducer(first, (producer) => send(producer, 'one'));
    const { clusterId } = first;
    await first.stop();
    expect(await refusalOf({ brokers: 2, dataDir: folder })).to.equal(
      `${folder} holds a cluster of 3 brokers, not of 2; start 3, or name another directory`,
    );
    await using again = await Cluster.start({ dataDir: folder });
    const listedIds = again.brokers.map(({ services }) =>
      [1, 2, 3].filter((id) => services.image.brokers.get(id)?.fenced === false),
    );
    expect(listedIds.map(String), 'each broker lists all brokers at once').to.deep.equal(['1,2,3', '1,2,3', '1,2,3']);
    expect(again.clusterId).to.equal(clusterId);
    expect(again.brokers[1]?.services.partitions.find('orders', 0)?.log.logEndOffset).to.equal(1);
  });

  it('refuses the directory of a single broker, and a directory with foreign files', async () => {
    const single = join(folder, 'single');
    await (await Broker.start({ port: 0, dataDir: single })).stop();
    expect(await refusalOf({ dataDir: single })).to.equal(
      `${single} holds the data of a single broker, not of a cluster; name another directory`,
    );
    mkdirSync(join(folder, 'photos'));
    expect(await refusalOf({ dataDir: folder })).to.equal(
      `${folder} contains photos, which is not a node of a cluster; name an empty directory`,
    );
    writeFileSync(join(folder, 'file'), '');
    expect(await refusalOf({ dataDir: join(folder, 'file') })).to.match(/file is not a directory; name another one/);
  });

  it('fences a killed broker when its session expires by the virtual clock', async () => {
    await using cluster = await Cluster.start({ clock: { virtual: new Date('2030-01-01') }, topics: ORDERS, log: quiet });
    await cluster.moveLeader('orders', 0, 3);
    await cluster.brokers[2]?.kill();
    await cluster.time.advance(700);
    expect(cluster.partition('orders', 0).leader).to.equal(3);
    await cluster.time.advance(600);
    expect(cluster.partition('orders', 0).leader).to.be.oneOf([1, 2]);
    await cluster.time.advance(10_000);
    expect([...(cluster.brokers[0]?.services.image.brokers.values() ?? [])].map(({ fenced }) => fenced)).to.deep.equal([
      false,
      false,
      true,
    ]);
    await cluster.brokers[2]?.restart();
    expect(new Date(cluster.time.now()).getUTCFullYear()).to.equal(2030);
  });

  it('fences no broker after the whole process has stalled', async () => {
    const said: string[] = [];
    await using cluster = await Cluster.start({
      topics: ORDERS,
      log: { ...quiet, warn: (sentence) => void said.push(sentence) },
    });
    const end = performance.now() + 1500;
    while (performance.now() < end);
    await withProducer(cluster, (producer) => send(producer, 'one'));
    expect(said).to.deep.equal([]);
  });

  it('refuses invalid options, with an error that names the option', async () => {
    expect(await refusalOf({ brokers: 0 })).to.equal('brokers of Cluster.start takes a whole number from 1 to 99, not 0');
    expect(await refusalOf({ clock: {} })).to.match(/^clock of Cluster\.start takes 'virtual' or /);
    expect(await refusalOf({ settings: { 'node.id': 4 } })).to.equal(
      'node.id (settings) differs between nodes and is set by the cluster; leave it out',
    );
    expect(await refusalOf({ brokers: 1, topics: ORDERS })).to.match(/^Topic orders cannot be created: /);
  });

  it('explains why a broker cannot become the leader', async () => {
    await using cluster = await Cluster.start({ topics: { orders: { partitions: 1, replicas: 1 } }, log: quiet });
    const other = cluster.partition('orders', 0).leader === 1 ? 2 : 1;
    const why = await cluster.moveLeader('orders', 0, other).catch((error: Error) => error.message);
    expect(why).to.match(new RegExp(`^broker ${other} has no replica of orders-0; `));
    expect(await cluster.moveLeader('orders', 7, 1).catch((error: Error) => error.message)).to.equal(
      'there is no partition orders-7',
    );
  });

  it('moves the leader of a topic that only the controller knows so far', async () => {
    await using cluster = await Cluster.start({ topics: ORDERS, log: quiet });
    await cluster.moveLeader('orders', 0, 1);
    const assignments = [{ partitionIndex: 0, brokerIds: [3] }];
    for (const name of ['a', 'b', 'c', 'd', 'e']) {
      const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs: [] }];
      await cluster.controller.services.controller.submit('createTopics', { topics, timeoutMs: 5000, validateOnly: false });
      await cluster.moveLeader(name, 0, 3);
      expect(cluster.partition(name, 0).leader).to.equal(3);
    }
  });

  it('needs code that a single broker does not load', () => {
    const start = readPart(findPart('start'));
    // The bundler breaks long lines after any token.
    expect(start)
      .to.match(/\bBroker\.\s*startFrom\b/)
      .and.not.to.include('KillableWorld');
  });
});
