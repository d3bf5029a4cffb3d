/** Advances the time of a broker that uses the machine's clock. The time of its clients does not change. */
import { expect } from 'chai';
import { Broker } from '../../../src/library/broker.ts';
import { withinCpuTime } from '../../support/cpu-time.ts';
import { client, eventually, join, latch, readAll } from '../../support/kafkajs.ts';

const WEEK_MS = 604_800_000;

describe("Advancing a broker's time", function () {
  this.timeout(60_000);

  const send = async (broker: Broker, topic: string, ...values: readonly string[]): Promise<void> => {
    const producer = client(broker.bootstrapServers).producer();
    await producer.connect();
    for (const value of values) await producer.send({ topic, messages: [{ key: 'key', value }] });
    await producer.disconnect();
  };

  it('triggers retention, and the broker continues to serve requests', async () => {
    await using broker = await Broker.start({ port: 0, topics: { orders: 1 } });
    const producer = client(broker.bootstrapServers).producer();
    await producer.connect();
    await producer.send({ topic: 'orders', messages: [{ value: 'old' }] });
    const beforeMs = Date.now();
    const { advancedMs, now, note } = await broker.time.advance('8d');
    expect(advancedMs).to.equal((8 * WEEK_MS) / 7);
    expect(now).to.be.within(beforeMs + advancedMs, Date.now() + advancedMs);
    expect(note).to.include('8d old');
    const log = broker.services.partitions.find('orders', 0)?.log;
    expect([log?.logStartOffset, log?.logEndOffset]).to.deep.equal([1, 1]);
    // The producer's connection has been idle for days of the broker's time.
    await producer.send({ topic: 'orders', messages: [{ value: 'new' }] });
    await producer.disconnect();
    const [first] = await readAll(client(broker.bootstrapServers), ['orders'], 1);
    expect(first?.value?.toString()).to.equal('new');
  });

  it('triggers compaction', async () => {
    const configs = {
      'cleanup.policy': 'compact',
      'segment.ms': '3600000',
      'message.timestamp.type': 'LogAppendTime',
      'min.cleanable.dirty.ratio': '0.01',
    };
    await using broker = await Broker.start({ port: 0, topics: { orders: { partitions: 1, configs } } });
    await send(broker, 'orders', 'one', 'two', 'three');
    await broker.time.advance('2h');
    await send(broker, 'orders', 'four');
    await broker.time.advance('1h');
    const found = await readAll(client(broker.bootstrapServers), ['orders'], 2);
    expect(found.map(({ value }) => value?.toString())).to.deep.equal(['three', 'four']);
  });

  it('expires the sessions of all members, which then rejoin and continue to read', async () => {
    await using broker = await Broker.start({ port: 0, topics: { orders: 2 } });
    const kafka = client(broker.bootstrapServers);
    const member = await join(kafka, 'billing', { topics: ['orders'] });
    const again = latch();
    member.consumer.on(member.consumer.events.GROUP_JOIN, () => again.release());
    await broker.time.advance('1m');
    await again.promise;
    await send(broker, 'orders', 'one');
    await member.until(() => member.received.length === 1);
    await member.stop();
  });

  it('aborts an open transaction when it times out', async () => {
    await using broker = await Broker.start({ port: 0, topics: { orders: 1 } });
    const kafka = client(broker.bootstrapServers);
    const producer = kafka.producer({ transactionalId: 'payments', transactionTimeout: 60_000, maxInFlightRequests: 1 });
    await producer.connect();
    const transaction = await producer.transaction();
    await transaction.send({ topic: 'orders', messages: [{ value: 'never' }] });
    const log = broker.services.partitions.find('orders', 0)?.log;
    expect(log?.logEndOffset).to.equal(1);
    await broker.time.advance('2m');
    // The transaction marker is written after the last record.
    await eventually(
      () => Promise.resolve(log?.logEndOffset),
      (end) => end === 2,
    );
    await producer.disconnect();
  });

  it('takes only seconds for a week, while clients wait for records', async () => {
    await using broker = await Broker.start({ port: 0, topics: { orders: 2 } });
    const kafka = client(broker.bootstrapServers);
    const members = await Promise.all(['a', 'b', 'c'].map((group) => join(kafka, group, { topics: ['orders'] })));
    await withinCpuTime(20_000, () => broker.time.advance('7d'))();
    // The sessions have expired. If kafkajs is disconnected while it rejoins, it continues to try forever.
    await Promise.all(members.map(({ consumer }) => new Promise((resolve) => consumer.on(consumer.events.HEARTBEAT, resolve))));
    await Promise.all(members.map((member) => member.stop()));
  });

  it("is undone by a reset, which returns to the machine's time", async () => {
    await using broker = await Broker.start({ port: 0, topics: { orders: 1 } });
    await broker.time.advance('8d');
    await broker.reset();
    const resetMs = Date.now();
    expect(broker.time.now()).to.be.within(resetMs, Date.now());
    await send(broker, 'orders', 'one');
    await broker.time.advance('10m');
    expect(await readAll(client(broker.bootstrapServers), ['orders'], 1)).to.have.length(1);
  });

  it('is refused for an invalid duration', async () => {
    await using broker = await Broker.start({ port: 0 });
    const refusal = await broker.time.advance('next week').catch((error: unknown) => error);
    expect(String(refusal)).to.include(`'1h30m', not "next week"`);
  });
});
