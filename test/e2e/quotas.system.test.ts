/** kafkajs with client quotas: all records arrive, at the rate that the quota allows. */
import { expect } from 'chai';
import type { Kafka } from 'kafkajs';
import { Broker } from '../../src/library/broker.ts';
import { client, createTopic, readAll } from '../support/kafkajs.ts';
import { address, PlainClient } from '../support/plain-client.ts';

const BYTES_PER_SECOND = 200_000;
const RECORD_BYTES = 20_000;
const RECORDS = 25;
/** The minimum duration of the test. A client can use one second of its quota at once, before it is throttled. */
const FASTEST_MS = ((RECORDS - 1) * RECORD_BYTES * 1000) / BYTES_PER_SECOND - 1000;

describe('kafkajs with client quotas', () => {
  let broker: Broker;
  let kafka: Kafka;

  before(async () => {
    broker = await Broker.start({ port: 0, settings: { 'quota.window.num': 2, 'quota.window.size.seconds': 1 } });
    kafka = client(broker.bootstrapServers);
  });
  after(() => broker.stop());

  async function allow(key: string): Promise<void> {
    const admin = new PlainClient(address(broker.bootstrapServers));
    const ops = [{ key, value: BYTES_PER_SECOND, remove: false }];
    const entries = [{ entity: [{ entityType: 'client-id', entityName: 'kafkajs' }], ops }];
    await admin.call('alterClientQuotas', { entries, validateOnly: false }, 1, 'admin');
    admin.close();
  }

  it('sends and reads all records, at the rate that the quota allows', async () => {
    const topic = await createTopic(kafka, 'held');
    const producer = kafka.producer();
    await producer.connect();
    await allow('producer_byte_rate');
    const sendingMs = performance.now();
    for (let i = 0; i < RECORDS; i++) {
      await producer.send({ topic, messages: [{ value: `${i} `.padEnd(RECORD_BYTES, '.') }] });
    }
    expect(performance.now() - sendingMs).to.be.at.least(FASTEST_MS);
    await producer.disconnect();

    await allow('consumer_byte_rate');
    const readingMs = performance.now();
    const received = await readAll(kafka, [topic], RECORDS);
    expect(performance.now() - readingMs).to.be.at.least(FASTEST_MS);
    expect(received.map(({ value }) => Number.parseInt(value?.toString() ?? '', 10))).to.deep.equal([...received.keys()]);
  });
});
