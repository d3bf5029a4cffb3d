/** Faults with real clients: idempotent producers store each record once if a response is lost. */
import { Producer, ProduceAcks, stringSerializers } from '@platformatic/kafka';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { client, join } from '../support/kafkajs.ts';

describe('real clients with injected faults', () => {
  let broker: Broker;

  beforeEach(async () => {
    broker = await Broker.start({ port: 0, topics: { orders: 1 } });
  });
  afterEach(() => broker.stop());

  const stored = (): number => broker.services.partitions.find('orders', 0)?.log.highWatermark ?? -1;

  it('an idempotent kafkajs producer stores one record if a response is lost', async () => {
    const producer = client(broker.bootstrapServers).producer({ idempotent: true });
    await producer.connect();
    const fault = broker.faults.on('Produce', { topic: 'orders' }).after().disconnect().once();
    await producer.send({ topic: 'orders', messages: [{ value: 'one' }] });
    await producer.disconnect();
    expect(fault.hits).to.have.length(1);
    expect(stored()).to.equal(1);
  });

  it('a kafkajs producer takes records for stored that were only confirmed', async () => {
    const producer = client(broker.bootstrapServers).producer();
    await producer.connect();
    const fault = broker.faults.on('Produce').pretend().times(3);
    for (const acks of [-1, 1, 0]) await producer.send({ topic: 'orders', acks, messages: [{ value: 'one' }] });
    const [sent] = await producer.send({ topic: 'orders', messages: [{ value: 'two' }] });
    await producer.disconnect();
    expect([sent?.baseOffset, fault.hits.length, stored()]).to.deep.equal(['0', 3, 1]);
  });

  it('an idempotent @platformatic/kafka producer stores one record if a response is lost', async () => {
    const producer = new Producer({
      clientId: 'platformatic',
      bootstrapBrokers: [broker.bootstrapServers],
      serializers: stringSerializers,
      idempotent: true,
      retries: 5,
      retryDelay: 20,
    });
    const fault = broker.faults.on('Produce', { topic: 'orders' }).after().disconnect().once();
    await producer.send({ messages: [{ topic: 'orders', value: 'one' }], acks: ProduceAcks.ALL });
    await producer.close();
    expect(fault.hits).to.have.length(1);
    expect(stored()).to.equal(1);
  });

  it('a kafkajs consumer recovers from an error, a lost connection and a delay in Fetch', async () => {
    const kafka = client(broker.bootstrapServers);
    const member = await join(kafka, 'billing', { topics: ['orders'] });
    const faults = [
      broker.faults.on('Fetch', { topic: 'orders' }).error('NOT_LEADER_OR_FOLLOWER').once(),
      broker.faults.on('Fetch').disconnect().once(),
      broker.faults.on('Fetch').delay(20).once(),
    ];
    const producer = kafka.producer();
    await producer.connect();
    await producer.send({ topic: 'orders', messages: [{ value: 'one' }] });
    await member.until(() => member.received.length === 1 && faults.every(({ hits }) => hits.length === 1));
    await producer.disconnect();
    await member.stop();
    expect(member.received.map(({ value }) => String(value))).to.deep.equal(['one']);
  });
});
