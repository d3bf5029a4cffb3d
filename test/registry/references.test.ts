/** Schemas that refer to others, while these are deleted, replaced or missing. */
import { expect } from 'chai';
import { protobufFormat } from '../../src/registry/formats/protobuf/protobuf.ts';
import { isPermitted } from '../../src/registry/permissions.ts';
import { registryOver, type SmallRegistry, smallRegistry } from '../support/small-registry.ts';

describe('references between schemas', () => {
  let registry: SmallRegistry;
  beforeEach(async () => {
    registry = await smallRegistry();
  });
  afterEach(() => registry.stop());

  it('lead to the current schema, after a permanent deletion too', async () => {
    const references = [{ name: 'common', subject: 'common', version: 1 }];
    const remove = async (subject: string): Promise<void> => {
      for (const query of ['', '?permanent=true'])
        expect((await registry.ask(`DELETE /subjects/${subject}${query}`)).status).to.equal(200);
    };
    await registry.register('common', 'x');
    await registry.register('order', '@common', { references });
    await remove('order');
    await remove('common');
    await registry.register('common', 'y');
    const id = await registry.register('order', '@common', { references });
    // Clients may look up a schema with the referenced ones written into it.
    const found = await registry.ask('POST /subjects/order', { schema: 'y' });
    expect(found.body).to.include({ id });
    expect((await registry.ask('POST /subjects/order', { schema: 'x' })).status).to.equal(404);
  });

  it('give no permission for a subject that refers to itself, or for a context', async () => {
    await registry.register('own', 'x');
    await registry.register('own', 'x y?', { references: [{ name: 'own', subject: 'own', version: 1 }] });
    const state = await registry.registry.readState();

    expect(isPermitted(state, () => false, 'own', 'read')).to.equal(false);
    expect(isPermitted(state, (topic) => topic !== undefined, ':.shop:', 'configure')).to.equal(false);
  });

  it('may be missing in imported schemas, which stay usable after a restart', async () => {
    const start = () => registryOver(registry.broker.registryHost, [protobufFormat]).ask;
    const schemaOf = (fields: string) => ({
      schemaType: 'PROTOBUF',
      schema: `syntax = "proto3"; message Order { shop.Money total = 1; ${fields} }`,
    });
    const register = 'POST /subjects/order/versions';
    const ask = start();
    await ask('PUT /mode', { mode: 'IMPORT' });
    expect((await ask(register, { ...schemaOf(''), id: 7, version: 1 })).status).to.equal(200);
    await ask('PUT /mode', { mode: 'READWRITE' });
    expect((await ask(register, schemaOf('int32 count = 2;'))).body).to.include({ error_code: 42201 });
    const restarted = start();
    expect((await restarted('GET /subjects/order/versions/1?format=ignore_extensions')).status).to.equal(200);
    const money = { schemaType: 'PROTOBUF', schema: 'syntax = "proto3"; package shop; message Money { int64 cents = 1; }' };
    expect((await restarted('POST /subjects/money/versions', money)).status).to.equal(200);
    const references = [{ name: 'money.proto', subject: 'money', version: 1 }];
    const { schema, schemaType } = schemaOf('int32 count = 2;');
    const mended = { schemaType, schema: schema.replace(';', '; import "money.proto";'), references };
    expect((await restarted(register, mended)).body).to.include({ version: 2 });
  });
});
