/** Messages whose keys and values are decoded by their schemas. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import type { SchemaWithReferences } from '../../src/registry/records/codec.ts';
import { loadSchemaCodec } from '../../src/registry/records/codecs.ts';
import { buildBatch } from '../../src/wire/record-batch-builder.ts';
import { controlOf } from '../support/control.ts';
import { handlersOf } from '../support/handlers.ts';

const NOTE = {
  type: 'record',
  name: 'Order',
  fields: [
    { name: 'id', type: 'long' },
    { name: 'note', type: ['null', 'string'] },
  ],
};
const SCHEMAS = {
  order: { schemaType: 'AVRO', schema: JSON.stringify(NOTE), references: [] },
  item: { schemaType: 'PROTOBUF', schema: 'syntax = "proto3"; message Item { string name = 1; }', references: [] },
} satisfies Record<string, SchemaWithReferences>;

describe('messages with a schema', () => {
  let broker: Broker;
  beforeEach(async () => {
    broker = await Broker.start({ port: 0, schemaRegistry: true, control: true, topics: { orders: 1 } });
  });
  afterEach(() => broker.stop());

  const register = async (subject: string, schema: SchemaWithReferences): Promise<number> => {
    const request = { method: 'POST', body: JSON.stringify(schema) };
    const response = await fetch(`${broker.schemaRegistryUrl}/subjects/${subject}/versions`, request);
    return ((await response.json()) as { readonly id: number }).id;
  };
  const encoded = async (id: number, schema: SchemaWithReferences, value: string): Promise<Buffer> => {
    const prefix = Buffer.alloc(5);
    prefix.writeInt32BE(id, 1);
    return Buffer.concat([prefix, (await loadSchemaCodec(schema)).encode(value)]);
  };
  const produce = async (...records: readonly (readonly [key: Buffer | null, value: Buffer])[]): Promise<void> => {
    const drafts = records.map(([key, value]) => ({ key, value, timestamp: Date.now() }));
    const topicData = [
      {
        name: 'orders',
        partitionData: [{ index: 0, records: buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: drafts }) }],
      },
    ];
    await handlersOf(broker)('produce', 9, { transactionalId: null, acks: -1, timeoutMs: 1000, topicData });
  };

  it('are decoded in Node.js and over HTTP', async () => {
    const order = await register('orders-value', SCHEMAS.order);
    const item = await register('orders-key', SCHEMAS.item);
    await produce(
      [
        await encoded(item, SCHEMAS.item, '{"name": "a"}'),
        await encoded(order, SCHEMAS.order, '{"id": 9007199254740993, "note": {"string": "1234567890123456789"}}'),
      ],
      [Buffer.from('text'), await encoded(order, SCHEMAS.order, '{"id": -5, "note": null}')],
      [null, Buffer.from('text')],
      [null, Buffer.of(0, 0, 0, 3, 231, 1)],
    );
    const expected = [
      { key: { name: 'a' }, value: { id: '9007199254740993', note: '1234567890123456789' } },
      { value: { id: -5, note: null } },
      undefined,
      { error: 'The value cannot be decoded by schema 999: it is not registered' },
    ];
    const decodedOf = (messages: readonly { readonly decoded?: unknown }[]): unknown => messages.map(({ decoded }) => decoded);
    expect(decodedOf(await broker.messages('orders', { decoded: true }))).to.deep.equal(expected);
    expect(decodedOf(await broker.waitFor({ topic: 'orders', messages: 4, decoded: true }))).to.deep.equal(expected);
    for await (const { decoded } of broker.tail('orders', { from: 1, decoded: true })) {
      expect(decoded).to.deep.equal(expected[1]);
      break;
    }
    const control = controlOf(() => broker);
    for (const path of ['topics/orders/messages?decoded=true', 'wait?topic=orders&messages=4&decoded=true']) {
      const { messages } = await control.ask<{ messages: readonly { readonly decoded?: unknown }[] }>('GET', path);
      expect(decodedOf(messages), path).to.deep.equal(expected);
    }
    expect(decodedOf(await broker.messages('orders'))).to.deep.equal(expected.map(() => undefined));
  });

  it('are decoded by the present schemas, even if an id was used before a reset', async () => {
    const former = await register('orders-value', SCHEMAS.order);
    await produce([null, await encoded(former, SCHEMAS.order, '{"id": 1, "note": null}')]);
    expect((await broker.messages('orders', { decoded: true }))[0]?.decoded).to.deep.equal({ value: { id: 1, note: null } });
    await broker.reset();
    const id = await register('orders-value', SCHEMAS.item);
    await produce([null, await encoded(id, SCHEMAS.item, '{"name": "b"}')]);
    expect((await broker.messages('orders', { decoded: true }))[0]?.decoded).to.deep.equal({ value: { name: 'b' } });
  });
});
