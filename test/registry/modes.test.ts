/** What each mode allows, and when a mode may change. The tests share a registry, so each has its own context. */
import { expect } from 'chai';
import { changeMode } from '../../src/registry/schemas/setting-changes.ts';
import { RegistryState } from '../../src/registry/state/registry-state.ts';
import { type SmallRegistry, smallRegistry } from '../support/small-registry.ts';

const NOT_PERMITTED = 42205;

describe('the modes of the schema registry', () => {
  let registry: SmallRegistry;
  before(async () => {
    registry = await smallRegistry();
  });
  after(() => registry.stop());

  const valueOf = async (request: string, body?: object): Promise<unknown> => (await registry.ask(request, body)).body;
  const setMode = (scope: string, mode: string | null) => registry.codeOf(`PUT /mode/${scope}`, { mode });

  for (const [mode, ...allowedChanges] of [
    ['READWRITE', 'register', 'configure', 'unconfigure', 'deleteVersion', 'deleteSubject'],
    ['IMPORT', 'import', 'configure', 'unconfigure', 'deleteVersion', 'deleteSubject'],
    ['READONLY'],
    ['READONLY_OVERRIDE'],
  ] as [string, ...string[]][]) {
    it(`allow in ${mode}: ${['known schemas', ...allowedChanges].join(', ')}`, async () => {
      const subject = `:.${mode}:a`;
      for (const schema of ['x', 'x y?']) await registry.register(subject, schema);
      await valueOf(`PUT /config/${subject}`, { normalize: true });
      expect(await valueOf(`PUT /mode/:.${mode}:?force=true`, { mode })).to.deep.equal({ mode });

      expect(await registry.register(subject, 'x')).to.equal(1);
      const codes = {
        register: await registry.codeOf(`POST /subjects/${subject}/versions`, { schema: 'x z?' }),
        import: await registry.codeOf(`POST /subjects/${subject}/versions`, { schema: 'x', id: 77 }),
        configure: await registry.codeOf(`PUT /config/${subject}`, { compatibility: 'NONE' }),
        unconfigure: await registry.codeOf(`DELETE /config/${subject}`),
        deleteVersion: await registry.codeOf(`DELETE /subjects/${subject}/versions/1`),
        deleteSubject: await registry.codeOf(`DELETE /subjects/${subject}`),
      };
      for (const [change, code] of Object.entries(codes)) {
        expect(code, change).to.equal(allowedChanges.includes(change) ? 200 : NOT_PERMITTED);
      }
    });
  }

  it('import schemas as they are, but never give an id to a second schema', async () => {
    const register = (body: object) => valueOf('POST /subjects/:.copy:a/versions?normalize=true', body);
    await setMode(':.copy:a', 'IMPORT');

    expect(await register({ schema: 'x', id: 7, version: 5 }))
      .to.include({ id: 7, version: 5 })
      .and.not.have.property('metadata');
    expect(await register({ schema: 'z y', id: 8 })).to.include({ id: 8, version: 6, schema: 'z y' });
    expect(await register({ schema: 'x', id: 9 })).to.include({ id: 9, version: 7 });
    expect(await register({ schema: 'other', id: 7 })).to.include({ error_code: NOT_PERMITTED });

    await valueOf('PUT /config/:.copy:a', { defaultMetadata: { properties: { owner: 'shop' } } });
    expect(await register({ schema: 'x', id: 9 })).to.include({ version: 7 });
    expect(await registry.register(':.copy:b', 'new')).to.equal(10);

    await valueOf('DELETE /config/:.copy:a');
    await setMode(':.copy:a', 'READONLY');
    expect(await register({ schema: 'x', id: 9, version: 5 })).to.include({ error_code: NOT_PERMITTED });
  });

  it('import a schema that refers to a deleted one', async () => {
    await registry.register(':.deleted:base', 'x');
    await valueOf('DELETE /subjects/:.deleted:base');
    await setMode(':.deleted:user', 'IMPORT');
    const references = [{ name: 'base', subject: 'base', version: 1 }];
    expect(await registry.register(':.deleted:user', '@base', { id: 7, references })).to.equal(7);
  });

  it('are stored as one record, and removed with a tombstone', () => {
    const valuesOf = (mode: string | null) =>
      changeMode(new RegistryState('NONE'), 'a', mode, false).records.map(({ value }) => value);
    expect(valuesOf('IMPORT')).to.deep.equal(['{"subject":"a","mode":"IMPORT"}']);
    expect(valuesOf(null)).to.deep.equal([null]);
  });

  it('import one schema as several versions', async () => {
    const register = (version: number) => valueOf('POST /subjects/:.again:a/versions', { schema: 'x', id: 1, version });
    await setMode(':.again:', 'IMPORT');
    await register(3);
    await valueOf('DELETE /subjects/:.again:a/versions/3');
    for (const version of [1, 2]) await register(version);
    expect(await valueOf('GET /subjects/:.again:a/versions?deleted=true')).to.deep.equal([1, 2, 3]);

    await setMode(':.again:', 'READONLY');
    expect(await register(1)).to.include({ version: 1 });
  });

  it('begin an import only without schemas, and remove the deleted ones', async () => {
    await registry.register(':.clear:base', 'x');
    await registry.register(':.clear:user', '@base', { references: [{ name: 'base', subject: 'base', version: 1 }] });
    expect(await setMode(':.clear:', 'READWRITE')).to.equal(200);
    expect(await setMode(':.clear:', 'IMPORT')).to.equal(NOT_PERMITTED);

    for (const name of ['user', 'base']) await valueOf(`DELETE /subjects/:.clear:${name}`);
    expect(await setMode(':.clear:base', 'IMPORT')).to.equal(42206);
    expect(await setMode(':.clear:', 'IMPORT')).to.equal(200);
    expect(await registry.register(':.clear:base', 'y', { id: 1 })).to.equal(1);
    expect(await setMode(':.clear:', 'IMPORT')).to.equal(200);
  });

  it('have FORWARD only for all contexts, and no unknown names', async () => {
    expect(await setMode(':.forward:', 'SIDEWAYS')).to.equal(42204);
    expect(await setMode(':.forward:', 'FORWARD')).to.equal(42204);
    expect(await setMode(':.__GLOBAL:', 'FORWARD')).to.equal(200);
    const importCode = await registry.codeOf('POST /subjects/:.forward:a/versions', { schema: 'x', id: 7 });

    expect(await setMode(':.__GLOBAL:', null)).to.equal(200);
    expect(importCode).to.equal(200);
    expect(await valueOf('GET /mode/:.forward:a?defaultToGlobal=true')).to.deep.equal({ mode: 'READWRITE' });
  });

  it('are deleted for one scope, or with all subjects of a context', async () => {
    const subjects = [':.one:a', ':.one:ab', ':.two:a'];
    const modeCodes = () => Promise.all(subjects.map((subject) => registry.codeOf(`GET /mode/${subject}`)));
    for (const scope of [':.one:', ...subjects]) await setMode(scope, 'READONLY');

    expect(await valueOf('DELETE /mode')).to.deep.equal({ mode: 'READWRITE' });
    expect(await valueOf('DELETE /mode/:.one:')).to.deep.equal({ mode: 'READONLY' });
    expect(await registry.codeOf('DELETE /mode/:.one:')).to.equal(40401);
    await valueOf('DELETE /mode/:.one:a?recursive=true');
    expect(await modeCodes()).to.deep.equal([40409, 200, 200]);

    await valueOf('DELETE /mode/:.one:?recursive=true');
    expect(await modeCodes()).to.deep.equal([40409, 40409, 200]);
  });
});
