/** Snapshots and forks of a cluster, tested with real clients. */
import { expect } from 'chai';
import { Cluster } from '../../src/library/cluster.ts';
import { byValue, client, join, readAll } from '../support/kafkajs.ts';

describe('snapshots of a cluster', function () {
  this.timeout(60_000);

  it('restore records and offsets on all replicas', async () => {
    await using cluster = await Cluster.start({ brokers: 3, topics: { orders: { partitions: 2, replicas: 3 } } });
    const kafka = client(...cluster.bootstrapServers.split(','));
    const producer = kafka.producer({ idempotent: true });
    const admin = kafka.admin();
    await Promise.all([producer.connect(), admin.connect()]);
    const send = (...values: string[]) =>
      producer.send({ topic: 'orders', messages: values.map((value) => ({ value, partition: 0 })) });
    const leaderEpoch = () => cluster.controller.services.image.topicsByName.get('orders')?.partitions.get(0)?.leaderEpoch ?? -1;
    const ends = () => cluster.brokers.map(({ services }) => services.partitions.find('orders', 0)?.log.logEndOffset).join();
    await send('one', 'two');
    const member = await join(kafka, 'readers', { topics: ['orders'] });
    await member.until(() => member.received.length === 2);
    await member.stop();
    await cluster.snapshot('seeded');
    for (let round = 0; round < 2; round++) {
      await send(`lost ${round}`);
      if (round === 1) await admin.deleteTopics({ topics: ['orders'] });
      const before = leaderEpoch();
      await cluster.restore('seeded');
      expect(leaderEpoch()).to.be.above(before);
      expect(ends()).to.equal('2,2,2');
      expect((await readAll(kafka, ['orders'], 2)).map(byValue)).to.deep.equal(['one', 'two']);
      const [offsets] = await admin.fetchOffsets({ groupId: 'readers', topics: ['orders'] });
      expect(offsets?.partitions.find(({ partition }) => partition === 0)?.offset).to.equal('2');
      const [sent] = await send('after');
      expect(sent?.baseOffset).to.equal('2');
      while (ends() !== '3,3,3') await new Promise((resolve) => setImmediate(resolve));
    }
    expect((await cluster.snapshots()).map(({ name }) => name)).to.deep.equal(['seeded']);
    await Promise.all([producer.disconnect(), admin.disconnect()]);
  });

  it('do not interrupt a group member that reads from all brokers', async () => {
    await using cluster = await Cluster.start({ brokers: 3, topics: { orders: { partitions: 6, replicas: 3 } } });
    const kafka = client(...cluster.bootstrapServers.split(','));
    const producer = kafka.producer();
    await producer.connect();
    const send = (value: string) =>
      producer.send({ topic: 'orders', messages: Array.from({ length: 6 }, (_unused, partition) => ({ value, partition })) });
    await send('seed');
    const member = await join(kafka, 'readers', { topics: ['orders'], sessionTimeout: 300_000 });
    const got = (value: string) => () =>
      new Set(member.received.filter((one) => byValue(one) === value).map((one) => one.partition)).size === 6;
    await member.until(got('seed'));
    await cluster.snapshot('seeded');
    for (const value of ['first', 'second', 'third']) {
      await cluster.restore('seeded');
      await send(value);
      await member.until(got(value));
    }
    await Promise.all([member.stop(), producer.disconnect()]);
  });

  it('are also used to fork an independent copy of the cluster', async () => {
    await using cluster = await Cluster.start({ brokers: 2, topics: { orders: { partitions: 1, replicas: 2 } } });
    const send = async (to: Cluster, value: string): Promise<void> => {
      const producer = client(...to.bootstrapServers.split(',')).producer();
      await producer.connect();
      await producer.send({ topic: 'orders', messages: [{ value }] });
      await producer.disconnect();
    };
    const values = async (of: Cluster) => (await of.messages('orders')).map(({ value }) => value);
    await send(cluster, 'common');
    await using other = await cluster.fork();
    await Promise.all([send(cluster, 'here'), send(other, 'there')]);
    expect([await values(cluster), await values(other)]).to.deep.equal([
      ['common', 'here'],
      ['common', 'there'],
    ]);
    expect(await cluster.snapshots()).to.deep.equal([]);
  });

  it('are restored only if all brokers with replicas are running', async () => {
    await using cluster = await Cluster.start({ brokers: 2, topics: { orders: { partitions: 1, replicas: 2 } } });
    const producer = client(...cluster.bootstrapServers.split(',')).producer();
    await producer.connect();
    await producer.send({ topic: 'orders', messages: [{ value: 'one' }] });
    await producer.disconnect();
    await cluster.snapshot('seeded');
    await cluster.brokers[1]?.stop();
    const refused = await cluster.restore('seeded').catch((error: Error) => error.message);
    expect(refused).to.equal('broker 2 has a replica of orders-0 and is not running; start it first');
  });
});
