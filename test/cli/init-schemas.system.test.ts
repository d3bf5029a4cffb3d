/** `init` keeps the schema registry, so that a clone's `start` serves the same schemas. */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { expect } from 'chai';
import { freePort } from '../../compat/free-port.ts';
import { Broker } from '../../src/library/broker.ts';
import { Cluster } from '../../src/library/cluster.ts';
import { runCommand } from '../support/child-broker.ts';
import { useProjectFolder } from '../support/project-folder.ts';

const record = (name: string, fields: Record<string, unknown>): string =>
  JSON.stringify({ type: 'record', name, fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })) });

const proto = (text: string, references: object[] = []) => ({
  schemaType: 'PROTOBUF',
  schema: `syntax = "proto3"; ${text}`,
  references,
});

async function call(url: string | undefined, path: string, body?: object, method = 'POST') {
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(`${url}${path}`, body && { method, headers, body: JSON.stringify(body) });
  const text = await response.text();
  expect(response.status, `${path}: ${text}`).to.equal(200);
  return JSON.parse(text) as { readonly schema: string; readonly references?: readonly object[] };
}

describe('blumfeld init beside a schema registry', function () {
  this.timeout(120_000);
  const { at, read, write, run } = useProjectFolder();
  let source: Broker;
  beforeEach(async () => {
    source = await Broker.start({ port: 0, schemaRegistry: true, topics: { orders: 1 } });
  });
  afterEach(() => source.stop());

  const toPath = (subject: string): string => `/subjects/${encodeURIComponent(subject)}/versions`;
  const register = (subject: string, body: object) => call(source.schemaRegistryUrl, toPath(subject), body);
  const configure = (subject: string, config: object) => call(source.schemaRegistryUrl, `/config/${subject}`, config, 'PUT');
  const init = (flags = '', code = 0) => run(`init --bootstrap-server ${source.bootstrapServers}${flags}`, code);
  const readProject = () => JSON.parse(read('blumfeld.json')) as { schemaRegistry?: number; schemas?: Record<string, string> };

  /** Starts the written project, and returns the latest version of each of its subjects. */
  async function readStartedSchemas() {
    const command = runCommand(['start', '--port', '0'], { TMPDIR: at('') }, at(''));
    try {
      await command.ready;
      const url = /^SCHEMA_REGISTRY_URL='?([^'\n]+)/m.exec((await run('status --env')).stdout)?.[1];
      const subjects = (await call(url, '/subjects')) as unknown as string[];
      return new Map(await Promise.all(subjects.map(async (one) => [one, await call(url, `${toPath(one)}/latest`)] as const)));
    } finally {
      command.process.kill();
      await command.ended;
    }
  }

  it('writes the latest schema of each subject, whatever its name', async () => {
    const subjects = [
      'orders-key',
      'orders-value',
      'Orders-value',
      'shop.Order',
      '../../up',
      'a/b\\c:d*',
      'nul',
      'x'.repeat(300),
    ];
    const schemaOf = (index: number): string => record(`Type${index}`, { id: 'long' });
    await register('orders-value', { schema: record('Type1', { id: 'int' }) });
    for (const [index, subject] of subjects.entries()) await register(subject, { schema: schemaOf(index) });
    await register('deleted-value', { schema: '"int"' });
    await call(source.schemaRegistryUrl, '/subjects/deleted-value', {}, 'DELETE');

    expect((await init()).stdout).to.include(`8 subjects to ${at('schemas')}.`);
    expect(readProject().schemaRegistry).to.equal(8081);
    expect(readdirSync(at('schemas'))).to.have.members(
      ['orders-key', 'Orders-value', 'orders-value-2', 'shop.Order', '__.._up', 'a_b_c_d_', '_nul', 'x'.repeat(100)].map(
        (stem) => `${stem}.avsc`,
      ),
    );

    const started = await readStartedSchemas();
    expect(started.size).to.equal(subjects.length);
    for (const [index, subject] of subjects.entries()) expect(started.get(subject)?.schema).to.equal(schemaOf(index));
  });

  it('keeps references of all formats, also under other names and to former versions', async () => {
    const formerCustomer = record('Customer', { id: 'int' });
    await register('customer', { schema: formerCustomer });
    await register('customer', { schema: record('Customer', { id: 'long' }) });
    const references = [{ name: 'any name', subject: 'customer', version: 1 }];
    await register('orders-value', { schema: record('Order', { customer: 'Customer' }), references });

    await register('money', proto('message Money { int64 cents = 1; }'));
    const money = { name: 'shop/money.proto', subject: 'money', version: 1 };
    await register('price.proto', proto('import "shop/money.proto"; message Price { Money net = 1; }', [money]));
    const price = { name: 'price.proto', subject: 'price.proto', version: 1 };
    await register('offers-value', proto('import "price.proto"; message Offer { Price price = 1; }', [price]));

    await register('address', { schemaType: 'JSON', schema: '{"type":"string"}' });
    const address = { name: 'address.json', subject: 'address', version: 1 };
    await register('users-value', { schemaType: 'JSON', schema: '{"$ref":"address.json"}', references: [address] });

    expect((await init()).stderr).to.equal('');
    expect(readProject().schemas).to.include({ money: 'schemas/money.proto', 'shop/money.proto': 'schemas/money.proto' });

    const started = await readStartedSchemas();
    expect(started.get('orders-value')?.schema).to.equal(record('Order', { customer: JSON.parse(formerCustomer) }));
    expect(started.get('offers-value')?.references).to.deep.equal([price]);
    expect(started.get('price.proto')?.references).to.deep.equal([{ ...money, subject: money.name }]);
    expect(started.get('users-value')?.references).to.deep.equal([{ ...address, subject: address.name }]);
  });

  it('names what the file cannot say, and writes no schema with which a start fails', async () => {
    await configure('server-value', { validateNewSchemas: false });
    await register('server-value', { schema: record('my-server.Row', { id: 'int' }) });
    await configure('orders-value', { compatibility: 'NONE' });
    await register('money.proto', proto('message Money { int64 cents = 1; }'));
    const money = { name: 'money.proto', subject: 'money.proto', version: 1 };
    const metadata = { properties: { owner: 'shop' } };
    await register('orders-value', { ...proto('import "money.proto"; message Order { Money sum = 1; }', [money]), metadata });
    await register('money.proto', proto('message Money { int64 cents = 1; string currency = 2; }'));

    expect((await init()).stderr)
      .to.include('left out the schema of server-value: ')
      .and.include('another version than today: money.proto in orders-value')
      .and.include('levels other than BACKWARD: NONE of orders-value')
      .and.include('the metadata and rules of schemas: orders-value');
    expect([...(await readStartedSchemas()).keys()]).to.have.members(['money.proto', 'orders-value']);
  });

  it("takes the port of a named registry, and leaves the project's own folder alone", async () => {
    await register('orders-value', {
      schema: '{"type":"record","name":"A","fields":[{"name":"a","type":"long","default":9223372036854775807}]}',
    });
    write('schemas/orders-value.avsc');
    write('kafka-schemas');

    await init(` --schema-registry ${source.schemaRegistryUrl}`);
    expect(readProject()).to.deep.include({
      schemaRegistry: Number(new URL(source.schemaRegistryUrl ?? '').port),
      schemas: { 'orders-value': 'kafka-schemas-2/orders-value.avsc' },
    });
    expect(read('kafka-schemas-2/orders-value.avsc')).to.include('9223372036854775807');
    expect([read('schemas/orders-value.avsc'), read('kafka-schemas')]).to.deep.equal(['of the user\n', 'of the user\n']);
  });

  it('reads the schemas of a cluster through a broker that does not lead their topic', async () => {
    await using cluster = await Cluster.start({ brokers: 2, schemaRegistry: true });
    await call(cluster.schemaRegistryUrl, toPath('orders-value'), { schema: '"string"' });

    for (const address of cluster.bootstrapServers.split(',')) {
      await run(`init --bootstrap-server ${address}`);
      expect(read(readProject().schemas?.['orders-value'] ?? '')).to.equal('"string"\n');
      rmSync(at('blumfeld.json'));
    }
  });

  it('keeps a registry that has no subjects yet', async () => {
    await run(`topic create _schemas --bootstrap-server ${source.bootstrapServers}`);
    await init();
    expect(readProject()).to.include({ schemaRegistry: 8081 }).and.not.have.property('schemas');
    expect(existsSync(at('schemas'))).to.equal(false);
  });

  it('writes nothing if the named Kafka or registry does not answer', async () => {
    const port = await freePort();
    await init(` --schema-registry http://127.0.0.1:${port}`, 3);
    const { stderr } = await run(`init --bootstrap-server 127.0.0.1:${port}`, 3);
    expect(stderr).to.include('A Compose service has to publish its port for init');
    expect(readdirSync(at(''))).to.deep.equal([]);
  });
});
