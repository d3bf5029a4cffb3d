/** Several schema registries that share one topic, as in a cluster whose brokers each have one. */
import { expect } from 'chai';
import { Cluster } from '../../src/library/cluster.ts';
import type { RegistryHost } from '../../src/library/registry/registry-access.ts';
import { registryOver, type SmallRegistry } from '../support/small-registry.ts';

describe('schema registries of several brokers', () => {
  let cluster: Cluster;
  beforeEach(async () => {
    cluster = await Cluster.start({ brokers: 3, schemaRegistry: true });
  });
  afterEach(() => cluster.stop());

  it('give no id and no version twice, and lose no schema', async () => {
    const registries = cluster.brokers.map((broker) => registryOver(broker.registryHost as RegistryHost));
    const register = async ({ ask }: Pick<SmallRegistry, 'ask'>, subject: string, schema: string) => {
      const { status, body } = await ask(`POST /subjects/${subject}/versions?force=true`, { schema });
      expect(status, JSON.stringify(body)).to.equal(200);
      return body as { readonly id: number; readonly version: number };
    };
    const numbers = Array.from({ length: 30 }, (_unused, index) => index);
    const registered = await Promise.all(
      numbers.map(async (index) => {
        const registry = registries[index % registries.length] as SmallRegistry;
        const schema = `field${index}`;
        return { schema, ...(await register(registry, 'orders', schema)) };
      }),
    );
    const expected = numbers.map((index) => index + 1);
    expect(registered.map(({ id }) => id).toSorted((a, b) => a - b)).to.deep.equal(expected);
    expect(registered.map(({ version }) => version).toSorted((a, b) => a - b)).to.deep.equal(expected);
    for (const { ask } of registries)
      for (const { schema, version, id } of registered)
        expect((await ask(`GET /subjects/orders/versions/${version}`)).body).to.include({ schema, id });
  });

  it('return to a snapshot, even if it has the same number of records since', async () => {
    await cluster.reset();
    const registries = cluster.brokers.map((broker) => registryOver(broker.registryHost as RegistryHost));
    const register = (subject: string) => registries[0]?.ask(`POST /subjects/${subject}/versions`, { schema: subject });
    const subjects = () => Promise.all(registries.map(async ({ ask }) => (await ask('GET /subjects')).body));
    await register('one');
    await cluster.snapshot('one');
    // As many records as the registration after the restoration, before which the registry becomes the writer again.
    await register('two');
    await register('too');
    await cluster.snapshot('two');
    await cluster.restore('one');
    await register('three');
    const everywhere = (...names: string[]) => registries.map(() => names);
    expect(await subjects()).to.deep.equal(everywhere('one', 'three'));
    await cluster.restore('two');
    expect(await subjects()).to.deep.equal(everywhere('one', 'too', 'two'));
  });

  it('answer for the whole cluster, even if a broker stops', async () => {
    const url = cluster.schemaRegistryUrl ?? '';
    const register = async (schema: string): Promise<unknown> => {
      const response = await fetch(`${url}/subjects/others/versions`, { method: 'POST', body: JSON.stringify({ schema }) });
      return response.json();
    };
    expect(await register('"string"')).to.include({ version: 1 });
    await cluster.brokers[0]?.kill();
    expect(await register('"bytes"')).to.include({ version: 2 });
    await cluster.brokers[0]?.restart();
  });
});
