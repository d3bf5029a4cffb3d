/** `produce` and `createTopic`. `test/e2e/test-functions.system.test.ts` runs them on each kind of Kafka. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { client } from '../support/kafkajs.ts';
import { errorOf } from '../support/other-kafka.ts';

describe('produce and createTopic', () => {
  let broker: Broker;
  before(async () => (broker = await Broker.start({ port: 0, topics: { orders: 1 }, worstCase: true })));
  after(() => broker.stop());

  it('write bytes, tombstones and repeated headers, past faults', async () => {
    const fault = broker.faults.on('Produce').disconnect().everyTime();
    await broker.produce('orders', null, { key: new Uint8Array([96, 97, 98]).subarray(1), headers: { hop: ['a', null] } });
    fault.remove();

    expect((await broker.messages('orders'))[0]).to.deep.include({ key: 'ab', value: null, headers: { hop: ['a', null] } });
  });

  it('leave a topic that clients can use at once, and choose the same partition as they do', async () => {
    const producer = client(broker.bootstrapServers).producer({ retry: { retries: 0 }, allowAutoTopicCreation: false });
    await producer.connect();
    await broker.createTopic('prices', { partitions: 6, configs: { 'cleanup.policy': 'compact' } });
    const [sent] = await producer.send({ topic: 'prices', messages: [{ key: 'a', value: '1' }] });
    await producer.disconnect();

    expect(await broker.produce('prices', '2', { key: 'a' })).to.deep.equal({ partition: sent?.partition, offset: 1 });
    expect((await errorOf(broker.produce('prices', '3'))).message).to.match(/key/);
  });

  it('name wrong arguments', async () => {
    for (const [call, message] of [
      [() => broker.produce('orders', { id: 1 } as never), 'takes a string, bytes or null, not {"id":1}'],
      [() => broker.produce('orders', undefined as never), 'not undefined'],
      [() => broker.produce('orders', 'one', { partition: '0' as never }), 'whole number from 0 on, not "0"'],
      [() => broker.produce('orders', 'one', { headers: new Map() as never }), 'take an object'],
      [() => broker.produce('odrers', 'one'), 'no topic odrers'],
      [() => broker.createTopic('orders'), 'already exists'],
      [() => broker.createTopic('other', '3' as never), 'takes a number of partitions'],
    ] as const)
      expect((await errorOf(call)).message).to.include(message);
  });

  it('work in a cluster whose clock stands still', async () => {
    await using cluster = await Cluster.start({ brokers: 2, clock: 'virtual' });
    await cluster.createTopic('orders', { partitions: 2, replicationFactor: 2 });
    expect(await cluster.produce('orders', 'one', { partition: 1 })).to.deep.equal({ partition: 1, offset: 0 });
  });
});
