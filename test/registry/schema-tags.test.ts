/** Parts of Confluent's requests that would change the result, and so must not be ignored. */
import { expect } from 'chai';
import { SCHEMA_FORMATS } from '../../src/registry/formats/formats.ts';
import { registryOver, type SmallRegistry, smallRegistry } from '../support/small-registry.ts';

/** Each function writes a schema with the fields `email` and `note`, of which one may have the tag PII. */
const SCHEMA_WRITERS: Readonly<Record<string, (taggedField: string, name?: string) => string>> = {
  AVRO: (taggedField, name = 'note') =>
    JSON.stringify({
      type: 'record',
      name: 'User',
      fields: [name, 'email'].map((field) => ({
        name: field,
        type: 'string',
        default: '',
        'confluent:tags': field === taggedField ? ['PII'] : undefined,
      })),
    }),
  JSON: (taggedField, name = 'note') =>
    JSON.stringify({
      type: 'object',
      properties: Object.fromEntries(
        [name, 'email'].map((field) => [
          field,
          { type: 'string', 'confluent:tags': field === taggedField ? ['PII'] : undefined },
        ]),
      ),
    }),
  PROTOBUF: (taggedField, name = 'note') => `syntax = "proto3"; import "confluent/meta.proto";
    message User {
      string ${name} = 1 ${name === taggedField ? '[(confluent.field_meta).tags = "PII"]' : ''};
      string email = 2 ${taggedField === 'email' ? '[(confluent.field_meta) = { tags: ["PII"] }]' : ''};
    }`,
};

const EMAIL_TAGS = [{ schemaEntity: { entityPath: 'User.email', entityType: 'sr_field' }, tags: ['PII'] }];

describe('what the schema registry does not support', () => {
  let server: SmallRegistry;
  let ask: SmallRegistry['ask'];
  before(async () => {
    server = await smallRegistry();
    ({ ask } = registryOver(server.broker.registryHost, SCHEMA_FORMATS));
    await ask('PUT /config', { compatibility: 'NONE' });
  });
  after(() => server.stop());

  const expectRefusal = async (request: string, body: object | undefined, text: string): Promise<void> => {
    const response = await ask(request, body);
    expect(response.status).to.equal(422);
    expect(response.body).to.include({ error_code: 42201 });
    expect((response.body as { readonly message: string }).message).to.include(text);
  };

  for (const [schemaType, writeSchema] of Object.entries(SCHEMA_WRITERS)) {
    const plain = { schemaType, schema: writeSchema('') };
    const tagged = { schemaType, schema: writeSchema('email') };

    it(`is refused if a request adds or removes tags: ${schemaType}`, async () => {
      const path = `/subjects/changed-${schemaType}/versions`;
      await expectRefusal(`POST ${path}`, { ...plain, schemaTagsToAdd: EMAIL_TAGS }, 'schemaTagsToAdd');
      await expectRefusal(`POST ${path}`, { ...tagged, schemaTagsToRemove: EMAIL_TAGS }, 'schemaTagsToRemove');
      expect((await ask(`GET ${path}`)).status).to.equal(404);

      for (const fields of [
        { schemaTagsToAdd: [], schemaTagsToRemove: [], propagateSchemaTags: false },
        { schemaTagsToAdd: null, schemaTagsToRemove: null, propagateSchemaTags: null },
        { schemaTagsToRemove: EMAIL_TAGS },
      ]) {
        expect((await ask(`POST ${path}`, { ...plain, ...fields })).body).to.include({ version: 1 });
      }
    });

    it(`is refused only if a new version would lose a propagated tag: ${schemaType}`, async () => {
      const request = `POST /subjects/propagated-${schemaType}/versions`;
      const propagate = (schema: string) => ({ schemaType, schema, propagateSchemaTags: true });
      expect((await ask(request, propagate(plain.schema))).body).to.include({ version: 1 });
      expect((await ask(request, propagate(tagged.schema))).body).to.include({ version: 2 });
      expect((await ask(request, propagate(writeSchema('email', 'remark')))).body).to.include({ version: 3 });
      expect((await ask(request, propagate(''))).body).to.include({ version: 3 });

      await expectRefusal(request, propagate(plain.schema), 'email');
      await expectRefusal(request, propagate(writeSchema('note')), 'propagateSchemaTags');
    });

    it(`is refused only if findTags would find something: ${schemaType}`, async () => {
      const path = `/subjects/searched-${schemaType}/versions`;
      const { id } = (await ask(`POST ${path}`, { schemaType, schema: writeSchema('note') })).body as { readonly id: number };
      await expectRefusal(`GET ${path}/1?findTags=*`, undefined, 'findTags');
      await expectRefusal(`GET /schemas/ids/${id}?findTags=OTHER&findTags=PII`, undefined, 'findTags');
      expect((await ask(`GET ${path}/1?findTags=OTHER`)).body).to.include({ id });
    });
  }

  it('is refused if a client asks for the logical format', async () => {
    await ask('POST /subjects/logical/versions', { schema: '"string"' });
    await expectRefusal('GET /subjects/logical/versions/1?format=logical', undefined, 'format=logical');
    await expectRefusal('GET /subjects/logical/versions/1/schema?format=LOGICAL', undefined, 'format=logical');
  });

  it('matches no filter for associations, except the one for subjects without any', async () => {
    await ask('POST /subjects/alone/versions', { schema: '"string"' });
    const list = async (filter: string) => (await ask(`GET /schemas?subjectPrefix=alone&${filter}`)).body;
    for (const filter of ['resourceType=topic', 'associationType=value', 'lifecycle=STRONG']) {
      expect(await list(filter), filter).to.deep.equal([]);
    }
    expect(await list('resourceType=topic&lifecycle=WEAK&lifecycle=NONE')).to.have.length(1);
  });
});
