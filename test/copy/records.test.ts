/** Data can have bytes that its JSON does not show, and that the masks therefore never see. */
import { gzipSync } from 'fflate';
import { expect } from 'chai';
import { Unmaskable } from '../../src/copy/masking/errors.ts';
import type { SchemaWithReferences } from '../../src/registry/records/codec.ts';
import type { DataFormat } from '../../src/registry/records/plain/data-format.ts';
import { createCopier, type Encoding, PARTITION } from './copier.ts';

const SECRET = 'Annabelle';

/** Copies a record whose key and value are `data`, and masks all but their `id`. */
async function copyData(encoding: Encoding, data: Uint8Array) {
  const copy = await createCopier({ 'mask-all-except': ['key.id', 'value.id'] }, { key: encoding, value: encoding });
  return copy({ key: data, value: data });
}

const concat = (...parts: (string | number[])[]): Buffer => Buffer.concat(parts.map((part) => Buffer.from(part)));
const toFormat = (name: DataFormat['name'], rest: Partial<DataFormat> = {}): Encoding => ({
  format: { name, wrappers: [], ...rest },
});
const toSchema = (schemaType: SchemaWithReferences['schemaType'], schema: string): Encoding => ({
  schema: { schemaType, schema, references: [] },
});

const PROTO = 'syntax = "proto3"; message R { int32 id = 1; string name = 2; }';
const PROTO_FORMAT = toFormat('protobuf', { schema: PROTO });
const PROTO_ID = [0x08, 7];
const PROTO_SECRET = [SECRET.length, ...Buffer.from(SECRET)];
/** The second value of the field replaces the first. */
const PROTO_REPLACED_NAME = [...PROTO_ID, 0x12, ...PROTO_SECRET, 0x12, 0];
const PROTO_UNKNOWN_FIELD = [...PROTO_ID, 0x1a, ...PROTO_SECRET];
const JSON_REPLACED_ID = `{"id":"${SECRET}","id":7}`;
const GZIP_FORMAT = toFormat('json', { wrappers: ['gzip'] });
const SCHEMA_ID = [0, 0, 0, 0, 1];
const FIRST_MESSAGE = [0];

describe('bytes that the masks do not see', () => {
  for (const [title, encoding, data] of [
    ['a replaced field of Protobuf', PROTO_FORMAT, concat(PROTO_REPLACED_NAME)],
    ["gzip's file name", GZIP_FORMAT, gzipSync(concat('{"id":7}'), { filename: SECRET })],
    ['a replaced member of the format json', toFormat('json'), concat(JSON_REPLACED_ID)],
    ['a replaced member of plain JSON', {}, concat(JSON_REPLACED_ID)],
  ] as const)
    it(`are dropped, and the key gets a new partition: ${title}`, async () => {
      const { key, value, partition } = await copyData(encoding, data);
      expect([key, value].join()).to.not.include(SECRET);
      expect(partition).to.equal(undefined);
    });

  it('are dropped from Protobuf with a schema id', async () => {
    const { value } = await copyData(toSchema('PROTOBUF', PROTO), concat(SCHEMA_ID, FIRST_MESSAGE, PROTO_REPLACED_NAME));
    expect(value).to.deep.equal(concat(SCHEMA_ID, FIRST_MESSAGE, PROTO_ID));
  });

  // The registry makes this of a descriptor in which `parcel` is a group.
  const lostGroup =
    'message R { optional int32 id = 1; optional .R.Parcel parcel = 2; message Parcel { optional string street = 1; } }';
  for (const [title, encoding, data] of [
    ['an unknown field of Protobuf', PROTO_FORMAT, concat(PROTO_UNKNOWN_FIELD)],
    ['an unknown field after a schema id', toSchema('PROTOBUF', PROTO), concat(SCHEMA_ID, FIRST_MESSAGE, PROTO_UNKNOWN_FIELD)],
    [
      'a group that the schema declares as a message',
      toSchema('PROTOBUF', lostGroup),
      concat(SCHEMA_ID, FIRST_MESSAGE, PROTO_ID, [0x13, 0x0a], PROTO_SECRET, [0x14]),
    ],
    ['a replaced member of JSON after a schema id', toSchema('JSON', '{}'), concat(SCHEMA_ID, JSON_REPLACED_ID)],
    ['text after gzip', GZIP_FORMAT, concat([...gzipSync(concat('{"id":7}'))], SECRET)],
    ['text after MessagePack', toFormat('msgpack'), concat([0x81, 0xa2], 'id', [7], SECRET)],
  ] as const)
    it(`make the copy refuse a record with ${title}`, async () => {
      expect(await copyData(encoding, data).catch((error: unknown) => error)).to.be.instanceOf(Unmaskable);
    });

  it('do not include a repeated key of MessagePack, which is left out', async () => {
    const data = concat([0x82, 0xa1], 'n', [0xa0 + SECRET.length], SECRET, [0xa1], 'n', [7]);
    expect(String((await copyData(toFormat('msgpack'), data)).value)).to.not.include(SECRET);
  });
});

describe('a key in which the masks change nothing', () => {
  for (const [title, encoding, data] of [
    ['Protobuf', toFormat('protobuf', { schema: 'message R { optional int32 id = 1; }' }), concat(PROTO_ID)],
    ['JSON with spaces', toFormat('json'), concat('{"id": 7}')],
    ['plain JSON with spaces', {}, concat('{"id": 7}')],
    ['JSON with spaces after a schema id', toSchema('JSON', '{"properties":{"id":{}}}'), concat(SCHEMA_ID, '{"id": 7}')],
  ] as const)
    it(`keeps its bytes and its partition: ${title}`, async () => {
      expect(await copyData(encoding, data)).to.deep.include({ key: data, partition: PARTITION });
    });
});
