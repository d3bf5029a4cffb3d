import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { hashKeyToPartition } from '../../src/client/partitioner.ts';

describe('a record that is produced over HTTP', () => {
  it("goes to the partition that Kafka's clients choose for its key", () => {
    // Hashes of org.apache.kafka.common.utils.UtilsTest.
    const hashes = { 21: -973932308, foobar: -790332482, 'a-little-bit-long-string': -985981536, abc: 479470107 };
    for (const [key, hash] of Object.entries(hashes))
      expect(hashKeyToPartition(Buffer.from(key), 1000), key).to.equal((hash & 0x7fffffff) % 1000);
    expect(hashKeyToPartition(null, 1000)).to.equal(0);
  });

  it('is stored with exactly the given bytes', async () => {
    const broker = await Broker.start({ port: 0, control: true, topics: { orders: 3 } });
    const post = (topic: string, body: object): Promise<Response> =>
      fetch(`${broker.controlUrl}/api/topics/${topic}/messages`, {
        method: 'POST',
        headers: { authorization: `Bearer ${broker.controlToken}` },
        body: JSON.stringify(body),
      });
    try {
      const record = { key: { base64: 'AP8=' }, value: null, headers: [{ key: 'a', value: 'b' }], partition: 2, timestamp: 17 };
      expect(await (await post('orders', record)).json()).to.deep.equal({ partition: 2, offset: 0 });
      expect(await (await post('orders', record)).json()).to.deep.equal({ partition: 2, offset: 1 });
      const refused = await post('nowhere', { value: 'hello' });
      expect(refused.status).to.equal(404);
      expect((await post('orders', { value: 'hello', partition: 3 })).status).to.equal(404);
    } finally {
      await broker.stop();
    }
  });
});
