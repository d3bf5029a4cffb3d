/** The schema registry of a running broker, over HTTP. */
import { expect } from 'chai';
import { freePort } from '../../compat/free-port.ts';
import { Broker } from '../../src/library/broker.ts';
import { address } from '../support/plain-client.ts';
import { openRegistryServer } from '../../src/library/registry/registry-server.ts';

const A = JSON.stringify({ type: 'record', name: 'A', fields: [{ name: 'x', type: 'int' }] });

async function ask(broker: Broker, path: string, schema?: string): Promise<unknown> {
  const request = schema === undefined ? {} : { method: 'POST', body: JSON.stringify({ schema }) };
  const response = await fetch(`${broker.schemaRegistryUrl}${path}`, request);
  return response.json();
}

const register = async (broker: Broker, subject: string, schema = A): Promise<number> =>
  ((await ask(broker, `/subjects/${subject}/versions`, schema)) as { readonly id: number }).id;

describe('the schema registry of a broker', () => {
  let broker: Broker;
  before(async () => {
    broker = await Broker.start({ port: 0, schemaRegistry: true, control: true, topics: { orders: 1 } });
  });
  after(() => broker.stop());

  it('loses its subjects in a reset, but assigns no id again', async () => {
    // Only a new registry starts at id 1.
    await using own = await Broker.start({ port: 0, schemaRegistry: true });
    expect(await register(own, 'orders-value')).to.equal(1);
    expect(await register(own, 'others-value', '"string"')).to.equal(2);
    await own.reset();
    expect(await ask(own, '/subjects')).to.deep.equal([]);
    expect(await register(own, 'orders-value', '"long"')).to.equal(3);
  });

  it('returns to a snapshot, even if it has the same number of records since', async () => {
    await broker.reset();
    await register(broker, 'one');
    await broker.snapshot('one');
    const id = await register(broker, 'two', '"boolean"');
    await broker.restore('one');
    expect(await ask(broker, '/subjects')).to.deep.equal(['one']);
    expect(await register(broker, 'three', '"double"')).to.equal(id + 1);
    await broker.restore('one');
    expect(await ask(broker, '/subjects')).to.deep.equal(['one']);
  });

  it('is copied by a fork, which then has schemas of its own', async () => {
    await broker.reset();
    await register(broker, 'one');
    await using fork = await broker.fork();
    expect(await ask(fork, '/subjects')).to.deep.equal(['one']);
    await register(fork, 'two');
    expect(await ask(fork, '/subjects')).to.deep.equal(['one', 'two']);
    expect(await ask(broker, '/subjects')).to.deep.equal(['one']);
  });

  it('provides the schemas of the console', async () => {
    await broker.reset();
    const id = await register(broker, 'one');
    const response = await fetch(`${broker.controlUrl}/api/schemas/${id}`);
    expect(await response.json()).to.deep.equal({ id, schemaType: 'AVRO', schema: A, references: [] });
  });

  it('reports the address on which it listens', async () => {
    const load = () => Promise.resolve(() => Promise.resolve({ status: 200, headers: {}, body: 'here' }));
    const urls = [];
    for (const host of ['', '0.0.0.0', 'localhost', '127.0.0.1']) {
      const server = await openRegistryServer({ port: 0, host }, load);
      expect(await (await fetch(server.url)).text()).to.equal('here');
      urls.push(server.url.replace(/:\d+$/, ''));
      await server.close();
    }
    expect(urls).to.deep.equal(['http://localhost', 'http://localhost', 'http://localhost', 'http://127.0.0.1']);
  });

  it('does not prevent the error of a broker that cannot start, while a client waits', async () => {
    const port = await freePort();
    const starting = Broker.start({ port: address(broker.bootstrapServers).port, schemaRegistry: port });
    const failure = starting.then(
      () => 'started',
      (error: unknown) => (error as Error).message,
    );
    const request = async (): Promise<unknown> => fetch(`http://127.0.0.1:${port}/subjects`).catch(() => undefined);
    let isOver = false;
    void failure.then(() => (isOver = true));
    while (!isOver) await request();
    expect(await failure).to.include('is in use');
  });

  it('refuses a port that another process uses', async () => {
    const port = new URL(broker.schemaRegistryUrl ?? '').port;
    const refusal = await Broker.start({ port: 0, schemaRegistry: port }).catch((error: unknown) => (error as Error).message);
    expect(refusal).to.equal(`Port ${port} of the schema registry is in use by another process; choose another one, or 0`);
  });
});
