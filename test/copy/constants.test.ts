/** A hidden field gets a constant that is valid for its schema. */
import { Ajv2020 } from 'ajv/dist/2020.js';
import avro from 'avsc';
import { expect } from 'chai';
import protobuf from 'protobufjs';
import { Unmaskable } from '../../src/copy/masking/errors.ts';
import { createCopier, type Flags, SCHEMA_ID, withSchema } from './copier.ts';

const FORMATS = {
  'date-time': (text: string) => /T/.test(text) && Date.parse(text) >= 0,
  date: /^\d{4}-\d\d-\d\d$/,
  email: /^[^@]+@[^@]+$/,
  uri: (text: string) => URL.canParse(text),
  ipv4: /^(?:\d+\.){3}\d+$/,
};

/** Returns the copy of each value, after Ajv has accepted it. */
async function copyJson(schema: object, flags: Flags, ...values: unknown[]) {
  const fullSchema = { $schema: 'https://json-schema.org/draft/2020-12/schema', ...schema };
  const validate = new Ajv2020({ strict: false, formats: FORMATS, validateSchema: false }).compile(fullSchema);
  const copy = await createCopier(flags, { value: withSchema('JSON', fullSchema) });

  const copies: unknown[] = [];
  for (const value of values) {
    const { value: bytes } = await copy({ value: Buffer.concat([SCHEMA_ID, Buffer.from(JSON.stringify(value))]) });
    copies.push(JSON.parse(String(bytes?.subarray(SCHEMA_ID.length))));
    expect(validate(copies.at(-1)), JSON.stringify([copies.at(-1), validate.errors])).to.equal(true);
  }
  return copies;
}

describe('the constant for a JSON schema', () => {
  const text = { type: 'string' };
  for (const schema of [
    ...Object.keys(FORMATS).map((format) => ({ ...text, format })),
    { ...text, minLength: 3, maxLength: 3 },
    { ...text, pattern: '^[A-Z]{2}\\d{2}[A-Z0-9]{11,30}$' },
    { ...text, pattern: '^[a-z]+ [a-z]+$', minLength: 12 },
    { ...text, pattern: '^(?=.*\\d)(?=.*[a-z]).{8,}$' },
    { ...text, pattern: '^\\p{Script=Han}+$', examples: ['王'] },
    { ...text, not: { const: '' } },
    { type: 'integer', exclusiveMinimum: 0, multipleOf: 7 },
    { type: 'integer', maximum: -3 },
    { type: 'number', exclusiveMinimum: 0, exclusiveMaximum: 1 },
    { type: 'array', items: { enum: ['a', 'b', 'c'] }, minItems: 2, uniqueItems: true },
    { type: 'array', prefixItems: [text, { type: 'number', minimum: 1 }], minItems: 2 },
    { type: 'array', contains: { const: 5 } },
    { type: 'object', minProperties: 2, additionalProperties: text },
    { type: 'object', properties: { a: text, b: text }, required: ['a'], dependentRequired: { a: ['b'] } },
    { allOf: [{ type: 'object', required: ['a'] }, { properties: { a: { type: 'integer', minimum: 5 } } }] },
    { oneOf: [{ type: 'integer' }, { type: 'number', minimum: 0 }] },
    { anyOf: [{ type: 'object', properties: { next: { $ref: '#/properties/x' } }, required: ['next'] }, text] },
    {
      type: 'object',
      required: ['country'],
      properties: { country: { const: 'US' } },
      if: { required: ['country'] },
      ...(JSON.parse('{"then":{"required":["zip"]}}') as object),
    },
  ]) {
    it(`is valid: ${JSON.stringify(schema)}`, async () => {
      const [copy] = await copyJson({ properties: { x: schema }, required: ['x'] }, { mask: ['value.x'] }, { x: 'Annabelle' });
      expect(JSON.stringify(copy)).to.not.include('Annabelle');
    });
  }

  it('is named if none is found, unless the field may be left out', async () => {
    const properties = { x: { type: 'string', pattern: '^\\p{Script=Han}+$' } };
    expect(await copyJson({ properties }, { mask: ['value.x'] }, { x: '王' })).to.deep.equal([{}]);
    const error = await copyJson({ properties, required: ['x'] }, { mask: ['value.x'] }, { x: '王' }).catch(
      (cause: unknown) => cause,
    );
    expect(error).to.be.instanceOf(Unmaskable).with.property('message').that.includes('no constant that is valid for value.x');
  });

  it('hides whether an optional field is there', async () => {
    const properties = { id: {}, note: text };
    const values = [{ id: 1 }, { note: 'x', id: 1 }];
    expect(
      (await copyJson({ properties }, { mask: ['value.note'] }, ...values)).map((copy) => JSON.stringify(copy)),
    ).to.deep.equal(values.map(() => '{"id":1,"note":""}'));
    expect(await copyJson({ properties, maxProperties: 1 }, { mask: ['value.note'] }, ...values)).to.deep.equal([
      { id: 1 },
      { id: 1 },
    ]);
  });

  const toEvent = (type: string, name: string) => ({
    type: 'object',
    properties: {
      id: {},
      type: { const: type },
      data: { properties: { id: {}, [name]: text }, required: [name], additionalProperties: false },
    },
    required: ['type', 'data'],
  });
  const events = { oneOf: [toEvent('sick', 'illness'), toEvent('well', 'sport')] };
  const sick = { id: 1, type: 'sick', data: { id: 2, illness: 'flu' } };
  const well = { id: 1, type: 'well', data: { id: 2, sport: 'golf' } };

  it('hides the choice of a record, and follows it if a readable field decides it', async () => {
    const hiddenCopy = { id: 1, type: 'sick', data: { id: 2, illness: '' } };
    expect(await copyJson(events, { 'mask-all-except': ['value.id', 'value.data.id'] }, sick, well)).to.deep.equal([
      hiddenCopy,
      hiddenCopy,
    ]);
    expect(await copyJson(events, { 'mask-all-except': ['value.id', 'value.type', 'value.data.id'] }, sick, well)).to.deep.equal([
      hiddenCopy,
      { ...well, data: { id: 2, sport: '' } },
    ]);
    expect(await copyJson(events, { mask: ['value.data.sport'] }, sick, well)).to.deep.equal([
      sick,
      { ...well, data: { id: 2, sport: '' } },
    ]);
  });

  it('takes no exponential time for choices within choices', async () => {
    const toNode = (op: string) => ({ properties: { op: { const: op }, secret: text, child: { $ref: '#' } }, required: ['op'] });
    let tree = {};
    for (let depth = 0; depth < 40; depth++) tree = { op: 'c', secret: 'Annabelle', ...(depth > 0 && { child: tree }) };

    const [copy] = await copyJson(
      {
        anyOf: ['a', 'b', 'c'].map((op) => ({
          if: { properties: { op: { const: op } } },
          else: false,
          ...(JSON.parse(`{"then":${JSON.stringify(toNode(op))}}`) as object),
        })),
      },
      { mask: ['value.secret'] },
      tree,
    );
    expect(JSON.stringify(copy)).to.equal(JSON.stringify(tree).replaceAll('Annabelle', ''));
  });
});

describe('the constant for Avro', () => {
  it('is valid for logical types, and for types that contain themselves', async () => {
    const leaf = { type: 'record', name: 'Leaf', fields: [{ name: 'n', type: 'int' }] };
    const node = { type: 'record', name: 'Node', fields: [{ name: 'child', type: ['Node', leaf] }] };
    const types = {
      uuid: { type: 'string', logicalType: 'uuid' },
      price: { type: 'bytes', logicalType: 'decimal', precision: 4, scale: 2 },
      fixedPrice: { type: 'fixed', name: 'F', size: 3, logicalType: 'decimal', precision: 4, scale: 2 },
      big: { type: 'bytes', logicalType: 'big-decimal' },
      at: { type: 'string', 'connect.name': 'io.debezium.time.ZonedTimestamp' },
      tree: node,
    };
    const schema = { type: 'record', name: 'R', fields: Object.entries(types).map(([name, type]) => ({ name, type })) };
    const type = avro.Type.forSchema(schema as avro.Schema, { wrapUnions: true });
    const bytes = Buffer.from('abc');
    const source = {
      uuid: 'u',
      price: bytes,
      fixedPrice: bytes,
      big: Buffer.of(2, 7, 0),
      at: 't',
      tree: { child: { Node: { child: { Leaf: { n: 7 } } } } },
    };

    const copy = await createCopier({ mask: ['value'] }, { value: withSchema('AVRO', schema) });
    const { value } = await copy({ value: Buffer.concat([SCHEMA_ID, type.toBuffer(source)]) });
    expect(JSON.parse(type.toString(type.fromBuffer((value as Buffer).subarray(SCHEMA_ID.length))))).to.deep.equal({
      uuid: '00000000-0000-0000-0000-000000000000',
      price: '\0',
      fixedPrice: '\0\0\0',
      big: '\x02\0\0',
      at: '1970-01-01T00:00:00Z',
      tree: { child: { Leaf: { n: 0 } } },
    });
  });
});

describe('the constant for Protobuf', () => {
  const HEAD = Buffer.concat([SCHEMA_ID, Buffer.of(0)]);

  it('sets only the required fields, and so hides the member of a oneof', async () => {
    const schema =
      'message R { required Inner inner = 1; oneof o { string a = 2; int32 b = 3; } } message Inner { required string name = 1; optional int32 age = 2; }';
    const type = protobuf.parse(schema).root.lookupType('R');
    const copy = await createCopier({ mask: ['value'] }, { value: withSchema('PROTOBUF', schema) });

    const { value } = await copy({
      value: Buffer.concat([HEAD, type.encode({ inner: { name: 'Ann', age: 7 }, b: 1 }).finish()]),
    });
    expect(type.decode((value as Buffer).subarray(HEAD.length)).toJSON()).to.deep.equal({ inner: { name: '' } });
  });

  it('keeps the type of an Any on the way to an excepted field, but not its address', async () => {
    const schema =
      'syntax = "proto3"; import "google/protobuf/any.proto"; message R { google.protobuf.Any body = 1; } message P { int32 id = 1; string name = 2; }';
    const { root } = protobuf.parse(
      'syntax = "proto3"; message R { A body = 1; } message A { string url = 1; P value = 2; } message P { int32 id = 1; string name = 2; }',
    );
    const type = root.lookupType('R');
    const copy = await createCopier({ 'mask-all-except': ['value.body.id'] }, { value: withSchema('PROTOBUF', schema) });

    const source = type.encode({ body: { url: 'ann.example/P', value: { id: 7, name: 'Ann' } } }).finish();
    const { value } = await copy({ value: Buffer.concat([HEAD, source]) });
    expect(type.decode((value as Buffer).subarray(HEAD.length)).toJSON()).to.deep.equal({
      body: { url: 'type.googleapis.com/P', value: { id: 7 } },
    });
  });
});
