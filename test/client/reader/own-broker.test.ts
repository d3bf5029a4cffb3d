import { expect } from 'chai';
import { createInProcessClient } from '../../../src/lab/own-broker.ts';
import { produce } from '../../../src/admin/producing.ts';
import { Broker } from '../../../src/library/broker.ts';
import { PartitionReader } from '../../../src/client/reader/partition-reader.ts';

describe('the reader of partitions inside a broker', () => {
  it('follows several topics without a socket', async () => {
    await using broker = await Broker.start({ port: 0, topics: { orders: 1, refunds: 1 } });
    const kafka = createInProcessClient(broker.registryHost);
    const reader = new PartitionReader(kafka, { autoOffsetReset: 'earliest' });
    const write = (topic: string, value: string) => produce(topic, { key: null, value: Buffer.from(value) }, kafka);
    for (const topic of ['orders', 'refunds']) reader.assign({ topic, partition: 0 });
    await write('orders', 'old');
    const seen: string[] = [];
    for await (const { topic, records } of reader) {
      for (const { record } of records) seen.push(`${topic} ${String(record.value)}`);
      if (seen.length === 2) break;
      if (records.length > 0) await write('refunds', 'new');
    }
    expect(seen).to.deep.equal(['orders old', 'refunds new']);
  });
});
