/** Input with the schema ids of another registry, and results with schemas. */
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import {
  parseDecodedKeyAndValue,
  findPartsDecodedByFormatFlag,
  SchemaMapping,
  JSON_ONLY_PLACEHOLDER_BYTES,
} from '../../src/cli/prove/schemas.ts';
import { produceBatch } from '../../src/client/writer/produce-request.ts';
import { toOutputRecord } from '../../src/prove/comparing/outputs.ts';
import type { InputRecord } from '../../src/prove/setup.ts';
import { detectVaryingFields } from '../../src/prove/comparing/varying.ts';
import type { SchemaRegistry } from '../../src/registry/client/schema-registry.ts';

const { signal } = new AbortController();
const avro = (...fields: readonly object[]): string => JSON.stringify({ type: 'record', name: 'Order', fields });
const ID = { name: 'id', type: 'int' };
/** The number 7, as a record of the schema with this id. */
const order = (id: number, json?: string): InputRecord => ({
  topic: 'orders',
  key: Buffer.from('a'),
  value: Buffer.from([0, 0, 0, 0, id, 14]),
  decoded: { value: json },
});

describe('The schemas of a proof', () => {
  let broker: Broker;
  let registry: SchemaRegistry;
  const start = (): Promise<Broker> => Broker.start({ port: 0, schemaRegistry: 0, topics: { invoices: 1 } });
  const register = (subject: string, schema: string, to = registry) =>
    to.register(subject, { schemaType: schema.startsWith('{') ? 'AVRO' : 'PROTOBUF', schema, references: [] }, signal);
  const bytesOf = async (mapping: SchemaMapping, ...records: readonly InputRecord[]): Promise<number[][]> =>
    (await mapping.remapSchemaIds(records, broker)).map(({ value }) => [...(value ?? [])]);

  beforeEach(async () => {
    broker = await start();
    registry = (await broker.ownRegistry()) as SchemaRegistry;
  });

  afterEach(() => broker.stop());

  it('are copied from the registry of the input', async () => {
    const other = await start();
    try {
      const source = (await other.ownRegistry()) as SchemaRegistry;
      await register('customers-value', avro(), source);
      const { id } = await register('orders-value', avro(ID), source);
      const mapping = new SchemaMapping(source, false);
      await mapping.register([order(id)], broker);
      expect([id, await bytesOf(mapping, order(id))]).to.deep.equal([2, [[0, 0, 0, 0, 1, 14]]]);
    } finally {
      await other.stop();
    }
  });

  it('leave a value alone that has a format without a registry', async () => {
    await register('orders-value', avro(ID));
    const plainParts = findPartsDecodedByFormatFlag('{"value":"","formats":{"value":"msgpack"}}');
    expect(await bytesOf(new SchemaMapping(undefined, false), { ...order(90), partsWithoutSchemaId: plainParts })).to.deep.equal([
      [0, 0, 0, 0, 90, 14],
    ]);
    expect(() => findPartsDecodedByFormatFlag('{"formats":{"key":"long"},"decoded":{"key":1}}')).to.throw('without its bytes');
  });

  it('are those of the run, by which records are encoded anew if their bytes do not fit', async () => {
    await register('orders-value', avro(ID));
    const mapping = new SchemaMapping(undefined, false);
    const jsonOnly = {
      ...order(1),
      value: JSON_ONLY_PLACEHOLDER_BYTES,
      decoded: parseDecodedKeyAndValue('{"decoded": {"value": {"id": 7}}}'),
    };
    const changed = { ...order(90, '{"id":7}'), value: Buffer.from([0, 0, 0, 0, 90, 2, 55]) };
    const all = await bytesOf(mapping, order(90), order(90, '{"id":7}'), jsonOnly, changed);
    expect(all).to.deep.equal(Array.from({ length: 4 }, () => [0, 0, 0, 0, 1, 14]));
    expect([...mapping.notes]).to.deep.equal([]);
    const error = await bytesOf(mapping, order(90, '{"id":"x"}')).catch((thrown: unknown) => thrown);
    expect(String(error)).to.include('does not match the schema of orders-value');
  });

  it('encode a value that is written as JSON, if its topic has a subject', async () => {
    const mapping = new SchemaMapping(undefined, false);
    const written = { ...order(0, '{"id":7}'), value: Buffer.from('{"id":7}') };
    expect(await bytesOf(mapping, written)).to.deep.equal([[...written.value]]);
    await register('orders-value', avro(ID));
    expect(await bytesOf(mapping, written)).to.deep.equal([[0, 0, 0, 0, 1, 14]]);
    expect([...mapping.notes]).to.deep.equal([]);
  });

  it('are asked for if nothing names them', async () => {
    const mapping = new SchemaMapping(undefined, false);
    expect(await bytesOf(mapping, order(90, '{"id":7}'))).to.deep.equal([[0, 0, 0, 0, 90, 14]]);
    expect([...mapping.notes].join()).to.match(
      /keep the id of schema 90.*--schema orders-value=FILE or --from-schema-registry URL/,
    );
  });

  it('decode results, so that only the field that varies is ignored, even if Protobuf leaves it out', async () => {
    await register('invoices-value', 'syntax = "proto3"; message Invoice { int32 id = 1; int32 took = 2; }');
    const values = [[16, 5], []].map((took) => Buffer.from([0, 0, 0, 0, 1, 0, 8, 7, ...took]));
    const records = values.map((value) => ({ key: Buffer.from('a'), value }));
    await produceBatch({ topic: 'invoices', partition: 0, leader: 1 }, records, (await broker.laboratory).kafka);
    const outputs = (await broker.messages('invoices', { decoded: true })).map((one) => toOutputRecord('invoices', one));
    const { varyingFields, remainingDifference } = detectVaryingFields(outputs.slice(0, 1), outputs.slice(1));
    expect([[...(varyingFields.get('invoices') ?? [])], remainingDifference.wrong]).to.deep.equal([['value.took'], []]);
  });
});
