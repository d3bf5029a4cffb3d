/** Registering, finding and deleting schemas over HTTP. */
import { expect } from 'chai';
import { type SmallRegistry, smallRegistry } from '../support/small-registry.ts';

describe('the schema registry', () => {
  let registry: SmallRegistry;
  beforeEach(async () => {
    registry = await smallRegistry();
  });
  afterEach(() => registry.stop());

  const errorOf = async (request: string, body?: object): Promise<readonly [status: number, code: number, message: string]> => {
    const { status, body: answer } = await registry.ask(request, body);
    const { error_code: code, message } = answer as { readonly error_code: number; readonly message: string };
    return [status, code, message];
  };

  const valueOf = async (request: string, body?: object): Promise<unknown> => {
    const answer = await registry.ask(request, body);
    expect(answer.status, JSON.stringify(answer.body)).to.equal(200);
    return answer.body;
  };

  it('registers a schema once, and finds it by id, GUID, subject and text', async () => {
    const registered = (await valueOf('POST /subjects/orders-value/versions', { schema: ' a  b? ' })) as { guid: string };
    const { guid } = registered;
    expect(registered).to.deep.equal({ id: 1, version: 1, guid, schemaType: 'AVRO', schema: 'a b?' });
    expect(await valueOf('POST /subjects/orders-value/versions', { schema: 'a b?' })).to.include({ id: 1, version: 1 });
    expect(await valueOf('POST /subjects/others/versions', { schema: 'a b?' })).to.include({ id: 1, version: 1 });
    expect(await valueOf('GET /schemas/ids/1')).to.include({ guid, schemaType: 'AVRO', schema: 'a b?' });
    expect(await valueOf('GET /schemas/ids/1?subject=others')).to.include({ subject: 'others', version: 1 });
    expect(await valueOf('GET /schemas/ids/1/schema')).to.equal('a b?');
    expect(await valueOf(`GET /schemas/guids/${guid}`)).to.include({ schema: 'a b?' });
    expect(await valueOf('GET /schemas/ids/1/versions')).to.deep.equal([
      { subject: 'orders-value', version: 1 },
      { subject: 'others', version: 1 },
    ]);
    expect(await valueOf('GET /subjects/orders-value/versions/latest')).to.include({ subject: 'orders-value', id: 1 });
    expect(await valueOf('POST /subjects/orders-value', { schema: 'a b?' })).to.include({ subject: 'orders-value', version: 1 });
    expect(await valueOf('GET /subjects')).to.deep.equal(['orders-value', 'others']);
  });

  it('names what is missing', async () => {
    await registry.register('orders', 'a');
    expect(await errorOf('GET /subjects/x/versions')).to.deep.equal([404, 40401, "Subject 'x' not found."]);
    expect(await errorOf('GET /subjects/orders/versions/7')).to.deep.equal([404, 40402, 'Version 7 not found.']);
    expect(await errorOf('POST /subjects/orders', { schema: 'b' })).to.deep.equal([404, 40403, 'Schema not found']);
    expect(await errorOf('GET /schemas/ids/9')).to.deep.equal([404, 40403, 'Schema 9 not found']);
    expect((await errorOf('GET /subjects/orders/versions/x')).slice(0, 2)).to.deep.equal([422, 42202]);
  });

  it('refuses a schema that cannot read what the latest one has written', async () => {
    await registry.register('orders', 'a');
    expect(await valueOf('POST /compatibility/subjects/orders/versions/latest', { schema: 'a b' })).to.deep.equal({
      is_compatible: false,
    });
    const [status, code, message] = await errorOf('POST /subjects/orders/versions', { schema: 'a b' });
    expect([status, code]).to.deep.equal([409, 40901]);
    expect(message).to.equal(
      'Schema being registered is incompatible with an earlier schema for subject "orders", details: [the new schema requires b, ' +
        "which the old schema lacks, {oldSchemaVersion: 1}, {oldSchema: 'a'}, {validateFields: 'false', compatibility: 'BACKWARD'}]",
    );
    expect(await valueOf('PUT /config/orders', { compatibility: 'none' })).to.deep.equal({ compatibility: 'NONE' });
    expect(await registry.register('orders', 'a b')).to.equal(2);
  });

  it('deletes in two steps, and gives a schema its old id when it returns', async () => {
    await registry.register('orders', 'a');
    expect((await errorOf('DELETE /subjects/orders?permanent=true'))[1]).to.equal(40405);
    expect(await valueOf('DELETE /subjects/orders')).to.deep.equal([1]);
    expect((await errorOf('DELETE /subjects/orders'))[1]).to.equal(40404);
    expect(await valueOf('GET /subjects')).to.deep.equal([]);
    expect(await valueOf('GET /schemas/ids/1')).to.include({ schema: 'a' });
    expect(await valueOf('POST /subjects/orders/versions', { schema: 'a' })).to.include({ id: 1, version: 2 });
    expect(await valueOf('DELETE /subjects/orders/versions/2')).to.equal(2);
    expect(await valueOf('DELETE /subjects/orders?permanent=True')).to.deep.equal([2]);
    expect((await errorOf('GET /schemas/ids/1'))[1]).to.equal(40403);
    expect(await registry.register('orders', 'c')).to.equal(2);
  });

  it('deletes a version in two steps, and the settings of its subject with the last one', async () => {
    for (const schema of ['a', 'a b?', 'a c?']) await registry.register('orders', schema);
    await valueOf('PUT /config/orders', { compatibility: 'NONE' });
    await valueOf('PUT /mode/orders', { mode: 'READWRITE' });
    const settingCodes = () => Promise.all(['config', 'mode'].map((setting) => registry.codeOf(`GET /${setting}/orders`)));

    expect(await valueOf('DELETE /subjects/orders/versions/latest')).to.equal(3);
    expect(await valueOf('DELETE /subjects/orders/versions/latest')).to.equal(2);
    for (const [path, code] of [
      ['missing', 40401],
      ['missing/versions/1', 40401],
      ['orders/versions/4', 40402],
      ['orders/versions/2', 40406],
      ['orders/versions/1?permanent=true', 40407],
      ['orders/versions/2?permanent=true', 200],
    ] as const) {
      expect(await registry.codeOf(`DELETE /subjects/${path}`), path).to.equal(code);
    }
    expect(await settingCodes()).to.deep.equal([200, 200]);

    expect(await valueOf('DELETE /subjects/orders')).to.deep.equal([1]);
    for (const version of [1, 3]) await valueOf(`DELETE /subjects/orders/versions/${version}?permanent=true`);
    expect(await settingCodes()).to.deep.equal([40408, 40409]);
  });

  it('keeps a version for the schemas of other subjects that refer to it, until they are deleted as far', async () => {
    const references = [{ name: 'base', subject: 'base', version: 1 }];
    await valueOf('PUT /config', { compatibility: 'NONE' });
    await registry.register('base', 'a');
    for (const subject of ['base', 'user']) await registry.register(subject, '@base b', { references });

    expect(await registry.codeOf('DELETE /subjects/base/versions/1')).to.equal(42206);
    for (const subject of ['user', 'base']) await valueOf(`DELETE /subjects/${subject}`);
    expect(await registry.codeOf('DELETE /subjects/base?permanent=true')).to.equal(42206);

    await registry.register('base', 'a');
    expect(await valueOf('GET /subjects/base/versions?deleted=true')).to.deep.equal([1, 2, 3]);
  });

  it('accepts a given version only if it is the next one', async () => {
    const register = (body: object) => valueOf('POST /subjects/orders/versions', body);
    const stamped = (version: number) => ({ version, metadata: { properties: { 'confluent:version': String(version) } } });
    for (const schema of ['a', 'a b?']) await register({ schema });

    expect(await register({ schema: 'a b?', version: -1 })).to.include({ version: 2 });
    for (const version of [1, 2, 4])
      expect(await registry.codeOf('POST /subjects/orders/versions', { schema: 'a', version })).to.equal(42201);
    expect(await register({ schema: 'a', version: -1 })).to.deep.include(stamped(3));
    expect(await register({ schema: 'a c?' })).to.deep.include(stamped(4));
  });

  it('completes a registration with the previous schema and with default metadata', async () => {
    const register = (body: object) => valueOf('POST /subjects/orders/versions', body);
    const metadata = { properties: { owner: 'shop' } };
    expect(await errorOf('POST /subjects/orders/versions', {})).to.deep.equal([422, 42201, 'Empty schema']);
    await register({ schema: 'a' });
    expect(await register({})).to.include({ version: 1, schema: 'a' });

    await valueOf('PUT /config/orders', { defaultMetadata: metadata });
    expect(await register({ schema: 'a' })).to.deep.include({ version: 2, metadata });
    expect(await register({ schema: 'a' })).to.include({ version: 2 });
  });

  it('writes no records for a known context, or for settings that a deleted subject never had', async () => {
    const recordCount = () => registry.broker.services.partitions.find('_schemas', 0)?.log.logEndOffset ?? 0;
    await registry.register(':.shop:a', 'a');
    const firstCount = recordCount();
    await registry.register(':.shop:b', 'a');
    expect(recordCount() - firstCount).to.equal(1);

    // The soft deletion, the highest ids, and the tombstone of the version.
    for (const query of ['', '?permanent=true']) await valueOf(`DELETE /subjects/:.shop:b${query}`);
    expect(recordCount() - firstCount).to.equal(1 + 3);
  });

  for (const [kind, fields, references] of [
    ['without references', 'a', []],
    ['with a reference', '@shared', [{ name: 'shared', subject: 'shared', version: 1 }]],
  ] as const) {
    it(`reads no more earlier versions for the 30th version than for the 3rd, ${kind}`, async () => {
      await registry.register('shared', 'a');
      const { parser } = registry.registry;
      const toParserInput = parser.toParserInput.bind(parser);
      let readCount = 0;
      parser.toParserInput = (...input) => {
        readCount++;
        return toParserInput(...input);
      };

      const readCounts = [];
      for (let version = 1; version <= 30; version++) {
        readCount = 0;
        await registry.register('orders', `${fields} f${version}?`, { references });
        readCounts.push(readCount);
      }
      expect(readCounts[29]).to.equal(readCounts[2]);
    });
  }

  it('finds a schema with inlined references after an import has replaced the referenced version', async () => {
    const lookUp = (schema: string) => registry.codeOf('POST /subjects/orders', { schema });
    await valueOf('PUT /mode', { mode: 'IMPORT' });
    await registry.register('shared', 'a', { id: 1, version: 1 });
    await registry.register('orders', '@shared', {
      id: 2,
      version: 1,
      references: [{ name: 'shared', subject: 'shared', version: 1 }],
    });
    expect([await lookUp('a'), await lookUp('b')]).to.deep.equal([200, 40403]);

    await registry.register('shared', 'b', { id: 3, version: 1 });
    expect([await lookUp('a'), await lookUp('b')]).to.deep.equal([40403, 200]);
  });

  it('finds a GUID as long as one of its ids exists', async () => {
    await valueOf('PUT /mode', { mode: 'IMPORT' });
    for (const id of [1, 2]) await registry.register(`s${id}`, 'a', { id, version: 1 });
    const { guid } = (await valueOf('GET /schemas/ids/1')) as { readonly guid: string };
    for (const path of ['/subjects/s1', '/subjects/s1?permanent=true']) await valueOf(`DELETE ${path}`);
    expect(await valueOf(`GET /schemas/guids/${guid}/ids`)).to.deep.equal([{ context: '.', id: 2 }]);
  });

  it('names the first obstacle to a permanent deletion', async () => {
    await registry.register('base', 'a');
    await registry.register('base', 'b?');
    await registry.register('user', '@base', { references: [{ name: 'base', subject: 'base', version: 2 }] });
    expect((await errorOf('DELETE /subjects/base?permanent=true'))[1]).to.equal(40405);
    await valueOf('DELETE /subjects/base/versions/1');
    expect((await errorOf('DELETE /subjects/base?permanent=true'))[1]).to.equal(42206);
  });
});
