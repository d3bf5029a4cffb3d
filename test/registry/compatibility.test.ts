/** Which versions each compatibility level compares, and in which directions. Each test has its own subjects. */
import { expect } from 'chai';
import { jsonSchemaFormat } from '../../src/registry/formats/json/json-schema.ts';
import { findReservedFieldProblems } from '../../src/registry/schemas/field-validation.ts';
import { registryOver, type SmallRegistry, smallRegistry } from '../support/small-registry.ts';

const INCOMPATIBLE = 40901;

const HISTORY = ['both first', 'both latest'];
const SCHEMA_BY_FLAW = {
  none: 'both first? latest?',
  cannotReadLatest: 'both first latest?',
  cannotReadFirst: 'both first? latest',
  unreadableForLatest: 'both first?',
  unreadableForFirst: 'both latest?',
};
const REFUSED_BY_LEVEL: Record<string, readonly string[]> = {
  NONE: [],
  BACKWARD: ['cannotReadLatest'],
  BACKWARD_TRANSITIVE: ['cannotReadLatest', 'cannotReadFirst'],
  FORWARD: ['unreadableForLatest'],
  FORWARD_TRANSITIVE: ['unreadableForLatest', 'unreadableForFirst'],
  FULL: ['cannotReadLatest', 'unreadableForLatest'],
  FULL_TRANSITIVE: ['cannotReadLatest', 'cannotReadFirst', 'unreadableForLatest', 'unreadableForFirst'],
};

const reserving = (names: string) => ({ metadata: { properties: { 'confluent:reserved': names } } });

describe('the compatibility check of the schema registry', () => {
  let registry: SmallRegistry;
  before(async () => {
    registry = await smallRegistry();
  });
  after(() => registry.stop());

  async function createSubject(subject: string, compatibility: string, schemas = HISTORY): Promise<void> {
    await registry.ask(`PUT /config/${subject}`, { compatibility });
    for (const schema of schemas)
      expect(await registry.codeOf(`POST /subjects/${subject}/versions?force=true`, { schema })).to.equal(200);
  }

  const check = async (path: string, schema: string, more = {}) =>
    (await registry.ask(`POST /compatibility/subjects/${path}`, { schema, ...more })).body;

  for (const [level, refusedFlaws] of Object.entries(REFUSED_BY_LEVEL)) {
    it(`refuses at the level ${level}: ${refusedFlaws.join(', ') || 'nothing'}`, async () => {
      await createSubject(level, level);

      for (const [flaw, schema] of Object.entries(SCHEMA_BY_FLAW)) {
        const isRefused = refusedFlaws.includes(flaw);
        expect(await check(`${level}/versions`, schema), flaw).to.deep.equal({ is_compatible: !isRefused });
        expect(await registry.codeOf(`POST /subjects/${level}/versions`, { schema }), flaw).to.equal(
          isRefused ? INCOMPATIBLE : 200,
        );
        if (!isRefused) await registry.ask(`DELETE /subjects/${level}/versions/latest`);
      }

      const otherType = await check(`${level}/versions`, SCHEMA_BY_FLAW.none, { schemaType: 'JSON' });
      expect(otherType).to.deep.equal({ is_compatible: level === 'NONE' });
    });
  }

  it('compares with the named version only', async () => {
    const schema = SCHEMA_BY_FLAW.cannotReadLatest;
    await createSubject('named', 'BACKWARD_TRANSITIVE');

    expect(await check('named/versions/1', schema)).to.deep.equal({ is_compatible: true });
    expect(await check('named/versions/2', schema)).to.deep.equal({ is_compatible: false });
    expect(await check('named/versions/3', schema)).to.include({ error_code: 40402 });
    expect(await check('missing/versions/latest', schema)).to.deep.equal({ is_compatible: true });
    expect(await check('named/versions/1?verbose=true', '')).to.deep.equal({ is_compatible: false, messages: ['Empty schema'] });
  });

  it('names the problems of both directions, and then shows at most 10 KiB of the old schema', async () => {
    const longest = `old ${'x'.repeat(10 * 1024 - 5)}?`;
    for (const [schema, shown] of [
      [longest, `'${longest}'`],
      [`${longest} y?`, `<truncated> '${longest}...'`],
    ] as const) {
      const subject = `long-${schema.length}`;
      await createSubject(subject, 'FULL', [schema]);
      expect(await check(`${subject}/versions?verbose=true`, 'new')).to.have.deep.property('messages', [
        'the old schema requires old, which the new schema lacks',
        'the new schema requires new, which the old schema lacks',
        '{oldSchemaVersion: 1}',
        `{oldSchema: ${shown}}`,
        "{validateFields: 'false', compatibility: 'FULL'}",
      ]);
    }
  });

  it('follows the policy and validateFields of the subject', async () => {
    const { ask } = registryOver(registry.broker.registryHost, [jsonSchemaFormat]);
    const register = async (properties: object, more = {}) => {
      const schema = JSON.stringify({ type: 'object', properties });
      return (await ask('POST /subjects/json/versions', { schemaType: 'JSON', schema, ...more })).status;
    };
    const added = { a: { type: 'string' } };
    expect(await register({}, reserving('b'))).to.equal(200);
    expect((await ask('POST /subjects/json/versions', { schemaType: 'JSON' })).body).to.include({ version: 1 });
    expect(await register(added)).to.equal(409);

    await ask('PUT /config/json', { compatibilityPolicy: 'LENIENT', validateFields: true });
    expect(await register(added, reserving('a, b'))).to.equal(409);
    expect(await register(added, reserving('c'))).to.equal(409);
    expect(await register({ $$a: {} })).to.equal(422);
    expect(await register(added)).to.equal(200);
  });

  it('finds reserved names among the fields of each format', () => {
    for (const [schemaType, schema, problemCount] of [
      ['AVRO', '{"fields":[{"name":"a"},{"name":"$$c"}]}', 1],
      ['PROTOBUF', 'syntax = "proto3"; message M { int32 a = 1; oneof x { int32 b = 2; } }', 2],
      ['JSON', '{"type":"string"}', 0],
    ] as const) {
      const content = { schemaType, schema, references: [], ruleSet: undefined, ...reserving('a,b') };
      expect(findReservedFieldProblems(content, { ...content, ...reserving('a,') }), schemaType).to.have.length(problemCount);
    }
  });
});
