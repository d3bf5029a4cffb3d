/** The subject of a renamed topic begins as a complete copy of production's, and is copied once. */
import { expect } from 'chai';
import type { Registry } from '../../src/registry/registry.ts';
import { createSubjectCopier } from '../../src/registry/renamed-topics.ts';
import { registryOver, type SmallRegistry, smallRegistry } from '../support/small-registry.ts';

const SOURCE = 'invoices-value';
const COPY = 'sink-value';
const SCHEMAS = ['a', 'a b?', 'a b? c?'];

describe('the subject of a renamed topic', () => {
  let small: SmallRegistry;

  beforeEach(async () => {
    small = await smallRegistry();
  });
  afterEach(() => small.stop());

  const prepareCopy = (registry = small.registry) => createSubjectCopier(registry, [{ from: 'sink', to: 'invoices' }])(COPY);
  const prepareAfterRestart = () => prepareCopy(registryOver(small.broker.registryHost).registry);
  const listCopiedSchemas = async () => (await small.registry.readState()).getVersions(COPY).map(({ schema }) => schema);

  async function registerSource(): Promise<void> {
    for (const schema of SCHEMAS) await small.register(SOURCE, schema);
  }

  async function deletePermanently(path: string): Promise<void> {
    for (const query of ['', '?permanent=true']) expect(await small.codeOf(`DELETE /subjects/${path}${query}`)).to.equal(200);
  }

  function failAfterChanges(changeCount: number): Registry {
    const { registry } = registryOver(small.broker.registryHost);
    const applyChange = registry.applyChange.bind(registry);
    let remainingCount = changeCount;
    registry.applyChange = (plan) => (remainingCount-- > 0 ? applyChange(plan) : Promise.reject(new Error('no leader')));
    return registry;
  }

  for (const changeCount of [1, 2]) {
    it(`completes a copy that has failed after version ${changeCount}`, async () => {
      await registerSource();
      expect(await prepareCopy(failAfterChanges(changeCount)).catch(String)).to.include('no leader');
      expect(await listCopiedSchemas()).to.have.length(changeCount);

      await prepareAfterRestart();
      expect(await listCopiedSchemas()).to.deep.equal(SCHEMAS);
    });
  }

  for (const [path, remainingSchemas] of [
    [COPY, []],
    [`${COPY}/versions/3`, SCHEMAS.slice(0, 2)],
  ] as const) {
    it(`does not bring back ${path} after its permanent deletion`, async () => {
      await registerSource();
      await prepareCopy();
      await deletePermanently(path);

      await prepareCopy();
      await prepareAfterRestart();
      expect(await listCopiedSchemas()).to.deep.equal(remainingSchemas);
    });
  }

  it("leaves a subject alone that has had its own schema before production's", async () => {
    await prepareCopy();
    await small.register(COPY, 'x');
    await registerSource();

    await prepareCopy();
    expect(await listCopiedSchemas()).to.deep.equal(['x']);
  });

  it('is copied again after a reset', async () => {
    await registerSource();
    await prepareCopy();
    await small.broker.reset();
    await registerSource();

    await prepareCopy();
    expect(await listCopiedSchemas()).to.deep.equal(SCHEMAS);
  });
});
