import { expect } from 'chai';
import { Cluster } from '../../src/library/cluster.ts';
import { client } from '../support/kafkajs.ts';

describe('The laboratory of a cluster', () => {
  let cluster: Cluster;

  before(async () => {
    cluster = await Cluster.start({ brokers: 2, topics: { orders: { partitions: 2, replicas: 2 } } });
  });
  after(() => cluster.stop());
  afterEach(() => {
    cluster.faults.clear();
    for (const { faults } of cluster.brokers) faults.clear();
  });

  const send = async (): Promise<void> => {
    const producer = client(...cluster.bootstrapServers.split(',')).producer();
    await producer.connect();
    const messages = [0, 1].map((partition) => ({ partition, value: 'one' }));
    await producer.send({ topic: 'orders', messages });
    await producer.disconnect();
  };

  it('injects a fault into one client request to any broker, but into no follower fetch', async () => {
    const fault = cluster.faults.on('Produce', { topic: 'orders' }).error('NOT_LEADER_OR_FOLLOWER').once();
    const fetches = cluster.faults.on('Fetch').error('KAFKA_STORAGE_ERROR').everyTime();
    await send();
    expect(fault.hits).to.have.length(1);
    expect(fetches.hits).to.deep.equal([]);
  });

  it('lists the client requests of one broker or all brokers, but no follower fetches', async () => {
    await cluster.requests();
    await send();
    const all = await cluster.requests({ topic: 'orders' });
    expect(all.map(({ api }) => api))
      .to.include('Produce')
      .and.not.to.include('Fetch');
    expect(new Set(all.filter(({ api }) => api === 'Produce').map(({ nodeId }) => nodeId)).size).to.equal(2);
    const own = await cluster.brokers[0]?.requests({ api: 'Produce' });
    expect(own?.map(({ nodeId }) => nodeId)).to.deep.equal([1]);
  });

  it('injects the faults of one broker only into that broker, even after a restart', async () => {
    // A restart moves the leaders, which the other tests need on both brokers.
    await using own = await Cluster.start({ brokers: 2 });
    const [first, second] = own.brokers;
    if (first === undefined || second === undefined) throw new Error('there are two brokers');
    const faults = [first, second].map((broker) => broker.faults.on('Metadata').delay(1).everyTime());
    await second.restart();
    const admin = client(second.bootstrapServers).admin();
    await admin.connect();
    await admin.listTopics();
    await admin.disconnect();
    expect(new Set(faults.flatMap(({ hits }) => hits.map(({ nodeId }) => nodeId)))).to.include(second.id);
    expect(faults[1]?.hits.every(({ nodeId }) => nodeId === second.id)).to.equal(true);
  });
});
