import { expect } from 'chai';
import { Cluster } from '../../../src/library/cluster.ts';
import { client, join } from '../../support/kafkajs.ts';

describe('A cluster', function () {
  this.timeout(60_000);

  it('returns messages from all leaders, and explanations from the coordinator', async () => {
    await using cluster = await Cluster.start({ brokers: 2, topics: { orders: { partitions: 2, replicas: 1 } } });
    const producer = client(...cluster.bootstrapServers.split(',')).producer();
    await producer.connect();
    for (const [i, value] of ['one', 'two', 'three'].entries())
      await producer.send({ topic: 'orders', messages: [{ partition: i % 2, value, timestamp: String(Date.now() - 1000 + i) }] });
    await producer.disconnect();
    const values = async (options = {}) => (await cluster.messages('orders', options)).map(({ value }) => value);
    expect(await values()).to.deep.equal(['one', 'two', 'three']);
    expect(await values({ limit: 1 })).to.deep.equal(['three']);
    expect(await values({ partition: 1 })).to.deep.equal(['two']);
    expect((await cluster.explain({ group: 'billing' })).causes[0]?.cause).to.equal('No consumer is in the group billing');
  });

  it('can wait for messages on all leaders, and for a group on any coordinator', async () => {
    await using cluster = await Cluster.start({ brokers: 2, topics: { orders: { partitions: 2, replicas: 1 } } });
    const kafka = client(...cluster.bootstrapServers.split(','));
    const both = cluster.waitFor({ topic: 'orders', messages: 2 });
    const producer = kafka.producer();
    await producer.connect();
    await producer.send({ topic: 'orders', messages: [0, 1].map((partition) => ({ partition, value: `in ${partition}` })) });
    await producer.disconnect();
    expect((await both).map(({ value }) => value)).to.have.members(['in 0', 'in 1']);
    expect(await cluster.waitFor({ topic: 'orders', partition: 1, messages: 1 })).to.have.length(1);

    const { consumer } = await join(kafka, 'billing', { topics: ['orders'] });
    expect((await cluster.waitFor({ group: 'billing' })).members).to.have.length(1);
    await consumer.disconnect();
    const late = await cluster
      .waitFor({ group: 'billing', members: 3 }, { timeoutMs: 1 })
      .catch((error: unknown) => String(error));
    expect(late).to.match(/waited 1 ms for group billing to be Stable and to have 3 members; it is Empty/);
  });

  it('can advance the time of all nodes without fencing any of them', async () => {
    const orders = { partitions: 2, replicas: 2, configs: { 'retention.ms': '3600000' } };
    const warnings: string[] = [];
    const quiet = { error: (line: string) => void warnings.push(line), info: () => undefined, debug: () => undefined };
    const log = { ...quiet, warn: (line: string) => void warnings.push(line) };
    await using cluster = await Cluster.start({ brokers: 2, topics: { orders }, log });
    const producer = client(...cluster.bootstrapServers.split(',')).producer();
    await producer.connect();
    const send = () => producer.send({ topic: 'orders', messages: [0, 1].map((partition) => ({ partition, value: 'one' })) });
    await send();
    const epochs = () =>
      [0, 1].map((index) => cluster.controller.services.image.topicsByName.get('orders')?.partitions.get(index)?.leaderEpoch);
    const before = epochs();
    await cluster.time.advance('2h');
    expect(await cluster.messages('orders')).to.deep.equal([]);
    expect(epochs()).to.deep.equal(before);
    expect(warnings.filter((line) => line.includes('session timeout'))).to.deep.equal([]);
    await send();
    await producer.disconnect();
  });
});
