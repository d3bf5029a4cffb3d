import { expect } from 'chai';
import type { Kafka } from 'kafkajs';
import { Broker } from '../../src/library/broker.ts';
import type { TopicDescription, TopicList } from '../../src/control/operations/topics.ts';
import { client } from '../support/kafkajs.ts';
import { controlOf } from '../support/control.ts';

describe('topics in the control interface', () => {
  let broker: Broker;
  let kafka: Kafka;
  const { ask, refused } = controlOf(() => broker);

  before(async () => {
    broker = await Broker.start({ port: 0, control: true, topics: { orders: 2, refunds: 2 } });
    kafka = client(broker.bootstrapServers);
    const producer = kafka.producer();
    await producer.connect();
    for (const topic of ['orders', 'refunds']) {
      await producer.send({ topic, messages: [1, 2, 3].map((n) => ({ partition: 0, value: `order ${n}` })) });
      await producer.send({ topic, messages: [{ partition: 1, value: 'order 4' }] });
    }
    await producer.disconnect();
  });
  after(() => broker.stop());

  const topicNames = async (): Promise<string[]> => {
    const admin = kafka.admin();
    await admin.connect();
    const names = await admin.listTopics();
    await admin.disconnect();
    return names;
  };

  it('are listed with their records, sizes and configs', async () => {
    const { topics } = await ask<TopicList>('GET', 'topics');
    const orders = topics.find(({ name }) => name === 'orders');
    expect(orders).to.include({ partitions: 2, replicationFactor: 1, records: 4, endOffsets: 4, cleanupPolicy: 'delete' });
    expect(orders).to.include({ retentionMs: 604_800_000, leaderless: 0, underReplicated: 0, isInternal: false });
    expect(orders?.bytes).to.be.greaterThan(0);
  });

  it('are described by partition', async () => {
    const { name, partitions } = await ask<TopicDescription>('GET', 'topics/orders');
    const ends = partitions.map(({ partition, startOffset, endOffset, highWatermark, leader }) => [
      ...[partition, startOffset, endOffset, highWatermark, leader],
    ]);
    const { nodeId } = broker;
    expect([name, ends]).to.deep.equal([
      'orders',
      [
        [0, 0, 3, 3, nodeId],
        [1, 0, 1, 1, nodeId],
      ],
    ]);
  });

  it('are created with the defaults of the broker, and deleted', async () => {
    const configs = { 'cleanup.policy': 'compact' };
    expect(await ask('POST', 'topics', { name: 'made', configs })).to.include({ partitions: 1, replicationFactor: 1 });
    expect(await ask('GET', 'topics/made')).to.include({ cleanupPolicy: 'compact' });
    expect(await topicNames()).to.include('made');
    await ask('DELETE', 'topics/made');
    expect(await topicNames()).not.to.include('made');
  });

  it('get more partitions, but never fewer', async () => {
    await ask('POST', 'topics', { name: 'grown' });
    await ask('POST', 'topics/grown/partitions', { count: 3 });
    expect((await ask<TopicDescription>('GET', 'topics/grown')).partitions.length).to.equal(3);
    expect(await refused('POST', 'topics/grown/partitions', { count: 2 })).to.match(
      /^400 topic grown got no partitions: .* currently has 3 partition/,
    );
  });

  it('lose all records, or only those before a given offset', async () => {
    const offsets = [
      { partition: 0, offset: 2 },
      { partition: 1, offset: -1 },
    ];
    expect(await ask('POST', 'topics/refunds/delete-records', { offsets })).to.deep.equal({
      partitions: [
        { partition: 0, startOffset: 2 },
        { partition: 1, startOffset: 1 },
      ],
    });
    expect(await refused('POST', 'topics/refunds/delete-records', { offsets: [{ partition: 0, offset: 9 }] })).to.equal(
      '400 records of refunds-0 were not deleted: the offset is beyond the high watermark; name a lower one, or -1 for all records',
    );
    expect(await refused('POST', 'topics/refunds/delete-records', { offsets: [{ partition: 7, offset: 0 }] })).to.equal(
      '404 topic refunds has no partition 7; it has 2, from 0 on',
    );
  });

  it('cause errors that name a remedy', async () => {
    expect(await refused('POST', 'topics', { name: 'orders' })).to.equal(
      "409 topic orders was not created: Topic 'orders' already exists; choose another name, or delete it first",
    );
    expect(await refused('POST', 'topics', { name: 'many', partitions: 2 ** 31 - 1 })).to.equal(
      '409 topic many was not created: Excessively large number of partitions per request',
    );
    expect(await refused('POST', 'topics', { name: 'a b' })).to.match(/^400 topic a b was not created: Topic name is invalid/);
    expect(await refused('POST', 'topics', { name: 'x', configs: { nonsense: '1' } })).to.match(/^400 .*nonsense/);
    expect(await refused('GET', 'topics/none')).to.equal('404 there is no topic none; check the name in the list of topics');
    expect(await refused('DELETE', 'topics/none')).to.match(/^404 topic none was not deleted/);
  });
});
