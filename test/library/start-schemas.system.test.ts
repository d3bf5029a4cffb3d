/** Schemas from files, which are registered when brokers start. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';

const FILES = {
  'customer.avsc': '{"type": "record", "name": "Customer", "namespace": "shop", "fields": [{"name": "id", "type": "long"}]}',
  'order.avsc':
    '{"type": "record", "name": "Order", "namespace": "shop", "fields": [{"name": "Customer", "type": ["null", "Customer"]}]}',
  'item.proto': 'syntax = "proto3"; package shop; import "money.proto"; message Item { Money price = 1; }',
  'money.proto': 'syntax = "proto3"; package shop; message Money { int64 cents = 1; }',
  'list.json': '{"type": "array", "items": {"$ref": "number.json#/definitions/n"}}',
  'number.json': '{"definitions": {"n": {"type": "number"}}}',
  'wrong.avsc': '{"type": "record", "name": "Order"}',
  'circle.proto': 'syntax = "proto3"; import "line.proto"; message Circle { Line l = 1; }',
  'line.proto': 'syntax = "proto3"; import "circle.proto"; message Line { Circle c = 1; }',
  'order.txt': '"string"',
};

describe('schemas from files', () => {
  let folder: string;
  const file = (name: string): string => join(folder, name);
  const versionOf = async (
    { schemaRegistryUrl }: Pick<Broker, 'schemaRegistryUrl'>,
    subject: string,
  ): Promise<{ readonly references?: readonly object[]; readonly schemaType?: string }> =>
    (await (await fetch(`${schemaRegistryUrl}/subjects/${subject}/versions/1`)).json()) as object;

  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'blumfeld-schemas-'));
    for (const [name, text] of Object.entries(FILES)) writeFileSync(file(name), text);
  });
  after(() => rmSync(folder, { recursive: true, force: true }));

  it('are registered when the broker starts and after a reset, with references to each other', async () => {
    const schemas = {
      'orders-value': file('order.avsc'),
      'shop.Customer': file('customer.avsc'),
      'items-value': file('item.proto'),
      'money.proto': file('money.proto'),
      'lists-value': file('list.json'),
      'number.json': file('number.json'),
    };
    await using broker = await Broker.start({ port: 0, schemas });
    const expected = { 'orders-value': 'shop.Customer', 'items-value': 'money.proto', 'lists-value': 'number.json' };
    const check = async (one: Broker): Promise<void> => {
      for (const [subject, name] of Object.entries(expected))
        expect((await versionOf(one, subject)).references, subject).to.deep.equal([{ name, subject: name, version: 1 }]);
    };
    await check(broker);
    await broker.reset();
    await check(broker);
    await using fork = await broker.fork();
    await fork.reset();
    await check(fork);
  });

  it('are registered in clusters', async () => {
    await using cluster = await Cluster.start({ brokers: 2, schemas: { 'orders-value': file('customer.avsc') } });
    expect(await versionOf(cluster, 'orders-value')).to.include({ version: 1 });
    await cluster.reset();
    expect(await versionOf(cluster, 'orders-value')).to.include({ version: 1 });
  });

  it('name the file and the reason if they cannot be used', async () => {
    const errorOf = async (schemas: Record<string, string>): Promise<string> =>
      Broker.start({ port: 0, schemas }).then(
        async (broker) => {
          await broker.stop();
          return 'no error';
        },
        (error: Error) => error.message,
      );
    const begin = (name: string): string => `The file ${file(name)} (schema of a) `;
    expect(await errorOf({ a: file('none.avsc') })).to.contain(`${begin('none.avsc')}cannot be read: `);
    expect(await errorOf({ a: file('order.txt') })).to.equal(`${begin('order.txt')}does not end with .avsc, .proto or .json`);
    expect(await errorOf({ a: file('wrong.avsc') })).to.match(/wrong\.avsc \(schema of a\) cannot be registered: .*fields/i);
    const circle = { 'circle.proto': file('circle.proto'), 'line.proto': file('line.proto') };
    expect(await errorOf(circle)).to.contain('it refers to itself through line.proto');
  });
});
