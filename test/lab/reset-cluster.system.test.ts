import { expect } from 'chai';
import { Cluster } from '../../src/library/cluster.ts';
import { byValue, client, join, readAll } from '../support/kafkajs.ts';

describe('reset of a cluster', function () {
  this.timeout(60_000);

  it('empties all brokers at once, while producers keep working', async () => {
    await using cluster = await Cluster.start({ brokers: 3, topics: { orders: { partitions: 3, replicas: 3 } } });
    const kafka = client(...cluster.bootstrapServers.split(','));
    const producer = kafka.producer();
    await producer.connect();
    for (const value of ['first', 'second']) {
      await producer.send({ topic: 'orders', messages: [{ value }] });
      expect((await readAll(kafka, ['orders'], 1)).map(byValue)).to.deep.equal([value]);
      await cluster.reset();
      const ends = cluster.brokers.flatMap(({ services }) =>
        [0, 1, 2].map((index) => services.partitions.find('orders', index)?.log.logEndOffset),
      );
      expect(new Set(ends)).to.deep.equal(new Set([0]));
    }
    await producer.disconnect();
  });

  it('does not interrupt a group member that reads from all brokers', async () => {
    await using cluster = await Cluster.start({ brokers: 3, topics: { orders: { partitions: 6, replicas: 3 } } });
    const kafka = client(...cluster.bootstrapServers.split(','));
    const producer = kafka.producer();
    await producer.connect();
    // This timeout is longer than the timeout of the test. So the test fails if the group waits for a session to expire.
    const member = await join(kafka, 'readers', { topics: ['orders'], sessionTimeout: 300_000 });
    for (let round = 0; round < 4; round++) {
      const values = Array.from({ length: 12 }, (_unused, i) => `${round}-${i}`);
      await producer.send({ topic: 'orders', messages: values.map((value, i) => ({ value, partition: i % 6 })) });
      const missing = () => values.filter((value) => !member.received.some((record) => byValue(record) === value));
      await member.until(() => missing().length === 0);
      await cluster.reset();
    }
    await Promise.all([member.stop(), producer.disconnect()]);
  });
});
