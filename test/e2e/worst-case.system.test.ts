/** Blumfeld's own functions have no race with `worstCase`. The plain requests of these tests are never retried. */
import { expect } from 'chai';
import { Broker, type BrokerOptions } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { controlOf } from '../support/control.ts';
import { FEW_PARTITIONS } from '../support/one-transaction.ts';
import { fixtureOn, startServer } from '../support/other-kafka.ts';
import { callOnce, rebalanceDelayOf, writeOnce } from '../support/without-retries.ts';

const OPTIONS = { worstCase: true, control: 0, schemaRegistry: true, topics: { orders: 2 }, settings: FEW_PARTITIONS };
const startBroker = (more?: BrokerOptions) => Broker.start({ ...OPTIONS, port: 0, ...more });
const STARTS: Readonly<Record<string, () => Promise<Broker | Cluster>>> = {
  'a broker': startBroker,
  'a broker like kafka:2.8': () => startBroker({ like: 'kafka:2.8' }),
  'a broker with a virtual clock': () => startBroker({ clock: 'virtual' }),
  'a cluster': () => Cluster.start({ ...OPTIONS, brokers: 2 }),
  'a cluster with a virtual clock': () => Cluster.start({ ...OPTIONS, brokers: 1, clock: 'virtual' }),
};
const WRITTEN = [ErrorCode.NONE, ErrorCode.NONE];

const create = (servers: string, name: string, replicationFactor = 1) =>
  callOnce(servers, 'createTopics', 5, {
    topics: [{ name, numPartitions: 2, replicationFactor, assignments: [], configs: [] }],
  });

for (const [name, start] of Object.entries(STARTS))
  describe(`In the worst case, ${name}`, () => {
    let whole: Broker | Cluster;
    let servers: string;
    const control = controlOf(() => whole);
    beforeEach(async () => {
      whole = await start();
      servers = whole.bootstrapServers;
    });
    afterEach(() => whole.stop());

    it('serves the topics of its start, of a reset and of the control interface at once', async () => {
      expect(await writeOnce(servers, 'orders')).to.deep.equal(WRITTEN);
      await create(servers, 'late');
      await whole.reset();
      expect(await writeOnce(servers, 'orders')).to.deep.equal(WRITTEN);
      await control.ask('POST', 'topics', { name: 'late', partitions: 2 });
      expect(await writeOnce(servers, 'late')).to.deep.equal(WRITTEN);
    });

    it('reads and writes a topic that a client has just created', async () => {
      await create(servers, 'read');
      expect(await whole.messages('read')).to.deep.equal([]);
      await create(servers, 'written');
      for (const partition of [0, 1]) await control.ask('POST', 'topics/written/messages', { value: 'one', partition });
      expect(await whole.messages('written')).to.have.length(2);
    });

    it('clears, saves and reads records with acks=1', async () => {
      await writeOnce(servers, 'orders');
      await whole.clear();
      await writeOnce(servers, 'orders');
      await whole.snapshot('two');
      await writeOnce(servers, 'orders');
      expect(await whole.waitFor({ topic: 'orders', messages: 0 })).to.have.length(4);
      await whole.restore('two');
      expect(await whole.messages('orders')).to.have.length(2);
    });

    it('registers its first schema', async () => {
      const answer = await fetch(`${whole.schemaRegistryUrl}/subjects/orders-value/versions`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ schema: '"string"' }),
      });
      expect(await answer.json()).to.include({ id: 1 });
    });

    it('has a fork in the same mode, whose groups wait for members unless the clock stands still', async () => {
      await using fork = await whole.fork();
      expect(await rebalanceDelayOf(fork.bootstrapServers)).to.equal(name.includes('virtual') ? 0 : 3000);
      const find = async () => (await callOnce(fork.bootstrapServers, 'findCoordinator', 2, { key: 'billing' })).errorCode;
      expect(await find()).to.equal(ErrorCode.COORDINATOR_NOT_AVAILABLE);
      await fork.waitFor(async () => (await find()) === ErrorCode.NONE);
    });

    it('accepts AddOffsetsToTxn before the first group, as Apache Kafka does', async () => {
      const transactionalId = 'payments';
      let coordinator = '';
      let producer = { errorCode: -1, producerId: -1n, producerEpoch: -1 };
      await whole.waitFor(async () => {
        const { errorCode, host, port } = await callOnce(servers, 'findCoordinator', 2, { key: transactionalId, keyType: 1 });
        if (errorCode !== ErrorCode.NONE) return false;
        coordinator = `${host}:${port}`;
        producer = await callOnce(coordinator, 'initProducerId', 2, { transactionalId, transactionTimeoutMs: 60_000 });
        return producer.errorCode === ErrorCode.NONE;
      });
      const { errorCode } = await callOnce(coordinator, 'addOffsetsToTxn', 1, {
        ...producer,
        transactionalId,
        groupId: 'billing',
      });
      expect(errorCode).to.equal(ErrorCode.NONE);
    });
  });

describe('The option worstCase', () => {
  for (const [name, options] of Object.entries<BrokerOptions>({ real: {}, virtual: { clock: 'virtual' } }))
    it(`has delays that pass with time.advance of a ${name} clock`, async () => {
      await using broker = await startBroker({ ...options, worstCase: 10 });
      await create(broker.bootstrapServers, 'new');
      await broker.time.advance('5m');
      expect(await writeOnce(broker.bootstrapServers, 'new')).to.deep.equal(WRITTEN);
    });

  it('lets tail follow a topic that a client has just created', async () => {
    await using broker = await startBroker();
    await create(broker.bootstrapServers, 'new');
    const tail = broker.tail('new', { from: 0 });
    const writing = controlOf(() => broker).ask('POST', 'topics/new/messages', { value: 'one' });
    const [first] = await Promise.all([tail.next(), writing]);
    expect(first.value).to.include({ value: 'one' });
    await tail.return(undefined);
  });

  it('lets followers replicate a new topic while a virtual clock stands still', async () => {
    await using cluster = await Cluster.start({ worstCase: 10, control: 0, brokers: 2, clock: 'virtual' });
    await create(cluster.bootstrapServers, 'new', 2);
    for (const partition of [0, 1])
      await controlOf(() => cluster).ask('POST', 'topics/new/messages', { value: 'one', partition });
    expect(await cluster.messages('new')).to.have.length(2);
  });

  it('is accepted with BLUMFELD_KAFKA', async () => {
    await using server = await startServer();
    await using fixture = await fixtureOn(server.bootstrapServers, { worstCase: true, topics: { orders: 2 } });
    expect(await writeOnce(fixture.bootstrapServers, 'orders')).to.deep.equal(WRITTEN);
  });
});
