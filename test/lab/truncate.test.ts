/** The tail of a log is lost, as after an unclean leader election. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { controlOf } from '../support/control.ts';
import { byValue, client, join, readAll } from '../support/kafkajs.ts';

describe('a truncated partition', function () {
  this.timeout(60_000);

  it('loses whole batches, and clients see a new leader epoch', async () => {
    await using broker = await Broker.start({ port: 0, control: true, topics: { orders: 1 } });
    const kafka = client(broker.bootstrapServers);
    const producer = kafka.producer({ idempotent: true });
    await producer.connect();
    const send = (...values: string[]) => producer.send({ topic: 'orders', messages: values.map((value) => ({ value })) });
    await send('one');
    await send('two', 'three');
    await send('four');
    const member = await join(kafka, 'readers', { topics: ['orders'], autoCommit: false });
    await member.until(() => member.received.length === 4);

    expect(await broker.truncate('orders', 0, 2)).to.equal(1);
    const { ask, services } = await broker.laboratory;
    const { topicId = '', leaderEpoch = -1 } = services.partitions.find('orders', 0) ?? {};
    expect(leaderEpoch).to.equal(1);
    const fetched = async (fetchOffset: bigint, currentLeaderEpoch: number, lastFetchedEpoch = -1) => {
      const partitions = [{ partition: 0, fetchOffset, currentLeaderEpoch, lastFetchedEpoch, partitionMaxBytes: 1000 }];
      const { responses } = await ask('fetch', {
        maxWaitMs: 0,
        minBytes: 0,
        topics: [{ topicId, partitions }],
        forgottenTopicsData: [],
      });
      const [data] = responses[0]?.partitions ?? [];
      return [data?.errorCode, Number(data?.divergingEpoch.endOffset)];
    };
    expect(await fetched(4n, 0)).to.deep.equal([ErrorCode.FENCED_LEADER_EPOCH, -1]);
    expect(await fetched(4n, 1)).to.deep.equal([ErrorCode.OFFSET_OUT_OF_RANGE, -1]);
    expect(await fetched(4n, 1, 0)).to.deep.equal([ErrorCode.NONE, 1]);

    expect(await send('six').catch(({ type }: { type?: string }) => type)).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER');
    const other = kafka.producer();
    await other.connect();
    await other.send({ topic: 'orders', messages: [{ value: 'five' }] });
    await member.until(() => byValue(member.received.at(-1) as never) === 'five');
    expect((await broker.messages('orders')).map(({ value }) => value)).to.deep.equal(['one', 'five']);

    const control = controlOf(() => broker);
    const truncate = (offset: number) => ['POST', 'topics/orders/partitions/0/truncate', { offset }] as const;
    expect(await control.ask(...truncate(0))).to.deep.equal({ endOffset: 0 });
    expect(await control.refused(...truncate(7))).to.equal('400 orders-0 has offsets 0 to 0, and not 7');
    await Promise.all([member.stop(), producer.disconnect(), other.disconnect()]);
  });

  it('leaves snapshots and forks as they are, although they share its closed segments', async () => {
    await using broker = await Broker.start({ port: 0, topics: { orders: 1 } });
    const write = async (to: Broker, letters: string): Promise<void> => {
      const producer = client(to.bootstrapServers).producer();
      await producer.connect();
      for (const letter of letters) await producer.send({ topic: 'orders', messages: [{ value: letter.repeat(400_000) }] });
      await producer.disconnect();
    };
    const lettersOf = async (of: Broker) => (await of.messages('orders')).map(({ value }) => value?.[0]).join('');
    await write(broker, 'aaaa');
    await broker.snapshot('one');
    await using fork = await broker.fork();
    await fork.truncate('orders', 0, 1);
    await write(fork, 'fff');
    expect([await lettersOf(broker), await lettersOf(fork)]).to.deep.equal(['aaaa', 'afff']);
    await broker.truncate('orders', 0, 2);
    await write(broker, 'bb');
    await broker.restart();
    expect([await lettersOf(broker), await lettersOf(fork)]).to.deep.equal(['aabb', 'afff']);
    await broker.restore('one');
    expect(await lettersOf(broker)).to.equal('aaaa');
  });

  it('loses them on all replicas of a cluster', async () => {
    await using cluster = await Cluster.start({ brokers: 2, topics: { orders: { partitions: 1, replicas: 2 } } });
    const kafka = client(...cluster.bootstrapServers.split(','));
    const producer = kafka.producer();
    await producer.connect();
    const send = (value: string) => producer.send({ topic: 'orders', messages: [{ value }] });
    for (const value of ['one', 'two', 'three']) await send(value);
    expect(await cluster.truncate('orders', 0, 1)).to.equal(1);
    await send('four');
    expect((await readAll(kafka, ['orders'], 2)).map(byValue)).to.deep.equal(['one', 'four']);
    const ends = () => cluster.brokers.map(({ services }) => services.partitions.find('orders', 0)?.log.logEndOffset).join();
    while (ends() !== '2,2') await new Promise((resolve) => setImmediate(resolve));
    expect(cluster.partition('orders', 0).isr).to.have.length(2);
    for (const offset of [-1, Number.NaN, 3])
      expect(await cluster.truncate('orders', 0, offset).catch((error: Error) => error.message)).to.equal(
        `orders-0 has offsets 0 to 2, and not ${offset}`,
      );
    expect(ends()).to.equal('2,2');
    await producer.disconnect();
  });
});
