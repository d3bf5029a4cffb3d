/** `broker.messages` and `broker.tail`. */
import { expect } from 'chai';
import type { CompressionTypes as Codec, Kafka } from 'kafkajs';
import { Broker } from '../../src/library/broker.ts';
import { client, CompressionTypes, unique } from '../support/kafkajs.ts';
import { KEEPS_OLD_RECORDS } from '../support/old-records.ts';

describe('messages', () => {
  let broker: Broker;
  let kafka: Kafka;
  let topic: string;
  before(async () => {
    broker = await Broker.start({ port: 0, settings: KEEPS_OLD_RECORDS });
    kafka = client(broker.bootstrapServers);
  });
  beforeEach(async () => {
    topic = unique('orders');
    const admin = kafka.admin();
    await admin.connect();
    await admin.createTopics({ topics: [{ topic, numPartitions: 2 }] });
    await admin.disconnect();
  });
  after(() => broker.stop());

  const send = async (
    values: readonly (string | Buffer)[],
    options: { partition?: number; timestamp?: string; compression?: Codec } = {},
  ) => {
    const { partition = 0, timestamp, compression } = options;
    const producer = kafka.producer();
    await producer.connect();
    const messages = values.map((value) => ({ partition, value, ...(timestamp === undefined ? {} : { timestamp }) }));
    await producer.send({ topic, messages, ...(compression === undefined ? {} : { compression }) });
    await producer.disconnect();
  };
  const values = async (options?: Parameters<Broker['messages']>[1]) =>
    (await broker.messages(topic, options)).map(({ value }) => value);

  it('can be compared as plain objects, and also contain the exact bytes', async () => {
    const producer = kafka.producer();
    await producer.connect();
    const bytes = Buffer.from([0xff, 0x00, 0xc3]);
    const headers = { trace: 'abc', tag: ['a', 'b'] };
    await producer.send({ topic, messages: [{ partition: 1, key: 'key', value: 'one', headers, timestamp: '1700000000000' }] });
    await producer.send({ topic, messages: [{ partition: 1, key: null, value: bytes, timestamp: '1700000000001' }] });
    await producer.disconnect();
    const [first, second] = await broker.messages(topic);
    expect(first).to.deep.equal({ partition: 1, offset: 0, timestamp: 1700000000000, key: 'key', value: 'one', headers });
    expect(second?.key).to.equal(null);
    expect(second?.valueBytes).to.deep.equal(bytes);
  });

  it('are read from compressed batches and old segments', async () => {
    for (const [i, compression] of [
      CompressionTypes.GZIP,
      CompressionTypes.Snappy,
      CompressionTypes.LZ4,
      CompressionTypes.ZSTD,
    ].entries()) {
      await send([`${i}a`, `${i}b`], { compression });
      broker.services.partitions.find(topic, 0)?.log.roll();
    }
    expect(await values()).to.deep.equal(['0a', '0b', '1a', '1b', '2a', '2b', '3a', '3b']);
    expect(await values({ limit: 3 })).to.deep.equal(['2b', '3a', '3b']);
    expect(await values({ from: 2, limit: 3 })).to.deep.equal(['1a', '1b', '2a']);
    expect(await values({ from: 2, to: 4 })).to.deep.equal(['1a', '1b']);
    expect(await values({ limit: 0 })).to.deep.equal([]);
  });

  it('are sorted by timestamp across partitions', async () => {
    await send(['one'], { timestamp: '1001' });
    await send(['two'], { partition: 1, timestamp: '1002' });
    await send(['three'], { timestamp: '1003' });
    expect(await values()).to.deep.equal(['one', 'two', 'three']);
    expect(await values({ limit: 2 })).to.deep.equal(['two', 'three']);
    expect(await values({ partition: 1 })).to.deep.equal(['two']);
  });

  it('include uncommitted messages only with read_uncommitted', async () => {
    const producer = kafka.producer({ transactionalId: unique('payments'), maxInFlightRequests: 1, idempotent: true });
    await producer.connect();
    for (const [value, commits] of [
      ['kept', true],
      ['aborted', false],
      ['kept, too', true],
    ] as const) {
      const transaction = await producer.transaction();
      await transaction.send({ topic, messages: [{ partition: 0, value }] });
      await (commits ? transaction.commit() : transaction.abort());
    }
    const open = await producer.transaction();
    await open.send({ topic, messages: [{ partition: 0, value: 'open' }] });
    expect(await values()).to.deep.equal(['kept', 'kept, too']);
    expect(await values({ limit: 1 })).to.deep.equal(['kept, too']);
    expect(await values({ limit: 2 })).to.deep.equal(['kept', 'kept, too']);
    expect(await values({ isolation: 'read_uncommitted' })).to.deep.equal(['kept', 'aborted', 'kept, too', 'open']);
    await open.abort();
    await producer.disconnect();
  });

  it('are yielded as they arrive', async () => {
    await send(['before']);
    const told: (string | null)[] = [];
    const isFirst = new Promise<void>((resolve) => {
      void (async () => {
        for await (const { value } of broker.tail(topic, { from: 0 })) {
          told.push(value);
          if (told.length === 1) resolve();
          if (told.length === 4) break;
        }
      })();
    });
    await isFirst;
    await send(['one', 'two']);
    await send(['three'], { partition: 1 });
    await broker.waitFor(() => told.length === 4);
    expect(told).to.deep.equal(['before', 'one', 'two', 'three']);
    expect(broker.services.partitions.find(topic, 0)?.waiterCount).to.equal(0);
  });

  it('cause an error if the position is no offset or time', async () => {
    for (const from of [-5, Number.NaN, new Date('soon')])
      expect(await broker.messages('any', { from }).catch((error: Error) => error.message)).to.equal(
        `from is an offset or a Date, not ${String(from)}`,
      );
  });

  it('cause an error that lists the existing topics if the topic does not exist', async () => {
    const refusal = await broker.messages('order').catch((error: unknown) => error);
    expect(String(refusal)).to.include(`there is no topic order; there are `).and.to.include(topic);
    const wrong = await broker.messages(topic, { partition: 2 }).catch((error: unknown) => error);
    expect(String(wrong)).to.include(`${topic} has no partition 2; it has 2, from 0 on`);
  });
});
