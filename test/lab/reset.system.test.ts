/** `broker.reset()` between tests, with clients that stay connected. */
import { expect } from 'chai';
import kafkajs, { type Admin, type Kafka, type Producer, type Transaction } from 'kafkajs';
import { Broker } from '../../src/library/broker.ts';
import { ErrorCode } from '../../src/wire/generated/errors.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { byValue, client, join, readAll, unique } from '../support/kafkajs.ts';
import { address, PlainClient } from '../support/plain-client.ts';

const valuesOf = (count: number, round: number | string = ''): string[] =>
  Array.from({ length: count }, (_unused, i) => `${round}-${i}`);
const messagesOf = (values: readonly string[]) => values.map((value) => ({ value }));

describe('reset', () => {
  let broker: Broker;
  let kafka: Kafka;
  let producer: Producer;
  let admin: Admin;
  // A reset keeps internal topics, so it cannot separate these tests.
  beforeEach(async () => {
    const orders = { partitions: 3, configs: { 'retention.ms': '1234567' } };
    broker = await Broker.start({ port: 0, topics: { orders } });
    kafka = client(broker.bootstrapServers);
    producer = kafka.producer({ idempotent: true });
    admin = kafka.admin();
    await Promise.all([producer.connect(), admin.connect()]);
  });
  afterEach(async () => {
    await Promise.all([producer.disconnect(), admin.disconnect()]);
    await broker.stop();
  });

  it('keeps only the topics that the broker was started with, empty and with new ids', async () => {
    const idOfOrders = (): string | undefined => broker.services.image.topicsByName.get('orders')?.id;
    const before = idOfOrders();
    await admin.createTopics({ topics: [{ topic: 'made' }] });
    await producer.send({ topic: 'orders', messages: messagesOf(valuesOf(5000)) });
    await broker.reset();
    expect(await admin.listTopics()).to.deep.equal(['orders']);
    expect(idOfOrders()).not.to.equal(before);
    expect((await admin.fetchTopicOffsets('orders')).map(({ offset }) => offset)).to.deep.equal(['0', '0', '0']);
    expect(Object.fromEntries(broker.services.image.configsOf(2, 'orders'))).to.deep.equal({ 'retention.ms': '1234567' });
    await producer.send({ topic: 'orders', messages: messagesOf(['after']) });
    expect((await readAll(kafka, ['orders'], 1)).map(byValue)).to.deep.equal(['after']);
  });

  it('accepts records from producers that still send the former topic id', async () => {
    const plain = new PlainClient(address(broker.bootstrapServers));
    const idOfOrders = (): string => broker.services.image.topicsByName.get('orders')?.id ?? '';
    const former = idOfOrders();
    const send = async (topicId: string): Promise<number | undefined> => {
      const partitionData = [
        {
          index: 0,
          records: buildBatch({
            baseOffset: 0,
            partitionLeaderEpoch: -1,
            records: [{ key: null, value: Buffer.from('one'), timestamp: Date.now() }],
          }),
        },
      ];
      const request = { transactionalId: null, acks: -1, timeoutMs: 1000, topicData: [{ topicId, partitionData }] };
      const { responses } = await plain.call('produce', request, 13, 'producer');
      return responses[0]?.partitionResponses[0]?.errorCode;
    };
    expect(await send(former)).to.equal(ErrorCode.NONE);
    for (const _round of [1, 2]) {
      await broker.reset();
      expect(await send(former)).to.equal(ErrorCode.NONE);
    }
    expect((await readAll(kafka, ['orders'], 1)).map(byValue)).to.deep.equal(['one']);
    await admin.deleteTopics({ topics: ['orders'] });
    expect(await send(former)).to.equal(ErrorCode.UNKNOWN_TOPIC_ID);
    plain.close();
  });

  it('lets a connected group member read every later record exactly once', async () => {
    const member = await join(kafka, unique('group'), { topics: ['orders'] });
    for (let round = 0; round < 6; round++) {
      const values = valuesOf(10 + round, round);
      await producer.send({ topic: 'orders', messages: messagesOf(values) });
      await member.until(() => member.received.length >= values.length);
      expect(member.received.map(byValue).sort()).to.deep.equal(values.sort());
      member.received.length = 0;
      await broker.reset();
    }
    await member.stop();
  });

  it('deletes groups and their offsets', async () => {
    const member = await join(kafka, 'readers', { topics: ['orders'] });
    await producer.send({ topic: 'orders', messages: messagesOf(['one']) });
    await member.until(() => member.received.length > 0);
    await member.stop();
    expect((await admin.listGroups()).groups).to.have.length(1);
    await broker.reset();
    expect((await admin.listGroups()).groups).to.deep.equal([]);
    const [offsets] = await admin.fetchOffsets({ groupId: 'readers', topics: ['orders'] });
    expect(offsets?.partitions.map(({ offset }) => offset)).to.deep.equal(['-1', '-1', '-1']);
  });

  it('aborts an open transaction, and lets its producer start another one', async () => {
    const transactional = kafka.producer({ transactionalId: unique('payments'), idempotent: true, maxInFlightRequests: 1 });
    await transactional.connect();
    const send = async (value: string): Promise<Transaction> => {
      const transaction = await transactional.transaction();
      await transaction.send({ topic: 'orders', messages: [{ value }] });
      return transaction;
    };
    await (await send('before')).commit();
    const open = await send('open');
    await broker.reset();
    await open.abort();
    await (await send('after')).commit();
    await broker.reset();
    await (await send('last')).commit();
    expect((await readAll(kafka, ['orders'], 1)).map(byValue)).to.deep.equal(['last']);
    await transactional.disconnect();
  });

  it('restores configs, quotas and ACLs', async () => {
    const { controller, image, nodeId } = broker.services;
    const name = `${nodeId}`;
    await admin.alterConfigs({
      validateOnly: false,
      resources: [
        { type: kafkajs.ConfigResourceTypes.BROKER, name, configEntries: [{ name: 'log.cleaner.threads', value: '2' }] },
      ],
    });
    const entity = [{ entityType: 'user', entityName: 'alice' }];
    await controller.submit('alterClientQuotas', {
      entries: [{ entity, ops: [{ key: 'producer_byte_rate', value: 10, remove: false }] }],
      validateOnly: false,
      unknownHosts: new Set(),
    });
    await controller.submit('createAcls', {
      creations: [
        {
          resourceType: 2,
          resourceName: 'orders',
          resourcePatternType: 3,
          principal: 'User:a',
          host: '*',
          operation: 3,
          permissionType: 3,
        },
      ],
    });
    expect([image.configsOf(4, name).size, image.clientQuotas.size, image.acls.size]).to.deep.equal([1, 1, 1]);
    await broker.reset();
    expect([image.configsOf(4, name).size, image.clientQuotas.size, image.acls.size]).to.deep.equal([0, 0, 0]);
  });

  it('succeeds while a producer is sending records', async () => {
    let isOver = false;
    let sent = 0;
    const writing = (async () => {
      for (; !isOver; sent++) await producer.send({ topic: 'orders', messages: messagesOf([`${sent}`]) });
    })();
    for (let resets = 0; resets < 20; resets++) {
      const before = sent;
      await broker.reset();
      while (sent === before) await new Promise((resolve) => setImmediate(resolve));
    }
    isOver = true;
    await writing;
  });

  it('takes less time than the test between two resets', async () => {
    const member = await join(kafka, unique('group'), { topics: ['orders'] });
    const spent = { test: [] as number[], reset: [] as number[] };
    const timed = async (times: number[], run: () => Promise<void>): Promise<void> => {
      const startMs = performance.now();
      await run();
      times.push(performance.now() - startMs);
    };
    for (let i = 0; i < 30; i++) {
      member.received.length = 0;
      await timed(spent.test, async () => {
        await producer.send({ topic: 'orders', messages: messagesOf(valuesOf(10)) });
        await member.until(() => member.received.length >= 10);
      });
      await timed(spent.reset, () => broker.reset());
    }
    await member.stop();
    const median = (times: number[]): number => times.sort((a, b) => a - b)[times.length / 2] ?? NaN;
    // Load on the machine slows both equally.
    expect(median(spent.reset)).to.be.below(median(spent.test));
  });
});
