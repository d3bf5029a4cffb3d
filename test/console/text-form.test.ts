/** What Copy gives, Produce writes back as the same value. The formats' own libraries write and read the bytes. */
import { gunzipSync, gzipSync } from 'node:zlib';
import { decode as unpack, encode as pack } from '@msgpack/msgpack';
import avro from 'avsc';
import { expect } from 'chai';
import * as fc from 'fast-check';
import protobuf from 'protobufjs';
import { formatHex, parseHex } from '../../src/console/messages/format.ts';
import { decodeToTextForm } from '../../src/console/schemas/text-form.ts';
import type { RecordCodec } from '../../src/registry/records/codec.ts';
import { loadSchemaCodec } from '../../src/registry/records/codecs.ts';
import { loadFormatCodec } from '../../src/registry/records/plain/codecs.ts';
import { displayTextToJson, jsonToDisplayText, parseDataFormat } from '../../src/registry/records/plain/data-format.ts';
import { checked } from '../support/property.ts';

const RUNS = 40;

const texts = fc.oneof(fc.string({ unit: 'grapheme' }), fc.constantFrom('00 c8 03', '12', '1.50', 'é', '2026-01-31'));
const buffersOf = (minLength: number, maxLength: number): fc.Arbitrary<Buffer> =>
  fc.uint8Array({ minLength, maxLength }).map((bytes) => Buffer.from(bytes));
const buffers = fc.oneof(
  buffersOf(0, 12),
  texts.map((text) => Buffer.from(text)),
);
const times = fc.integer({ min: 0, max: 4e12 });

const AVRO = {
  type: 'record',
  name: 'Order',
  fields: [
    { name: 'blob', type: 'bytes' },
    { name: 'at', type: { type: 'long', logicalType: 'timestamp-millis' } },
    { name: 'total', type: { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 } },
    { name: 'id', type: { type: 'fixed', name: 'Id', size: 16, logicalType: 'uuid' } },
    { name: 'either', type: ['null', 'int', 'long', 'string', 'bytes'] },
  ],
};
const AVRO_TYPE = avro.Type.forSchema(AVRO as avro.Schema, { wrapUnions: true });
const avroRecords = fc
  .record({
    blob: buffers,
    at: times,
    total: fc.integer({ min: -128, max: 127 }).map((cents) => Buffer.from([cents])),
    id: buffersOf(16, 16),
    either: fc
      .oneof(
        fc.constant(null),
        fc.record({ int: fc.integer() }),
        fc.record({ long: fc.integer() }),
        fc.record({ string: texts }),
        fc.record({ bytes: buffers }),
      )
      .map((branch) => branch && { ...branch }),
  })
  .map((record) => AVRO_TYPE.toBuffer(record));

const PROTO = 'syntax = "proto3"; message Order { bytes blob = 1; string note = 2; sint64 at = 3; repeated double rates = 4; }';
const PROTO_TYPE = protobuf.parse(PROTO).root.lookupType('Order');
const protoRecords = fc
  .record({ blob: buffers, note: texts, at: times, rates: fc.array(fc.double()) })
  .map((record) => Buffer.from(PROTO_TYPE.encode(record).finish()));
const readProto = (bytes: Buffer): unknown =>
  PROTO_TYPE.toObject(PROTO_TYPE.decode(bytes), { defaults: true, longs: String, bytes: String });

const jsonRecords = fc.json().map((json) => Buffer.from(json));
const readJson = (bytes: Buffer): unknown => JSON.parse(bytes.toString());
const textRecords = texts.map((text) => Buffer.from(text));
const toLong = (value: number): Buffer => Buffer.from(value.toString(16).padStart(16, '0'), 'hex');

type Case = readonly [format: string, records: fc.Arbitrary<Buffer>, read?: (bytes: Buffer) => unknown];

const FORMAT_CASES: readonly Case[] = [
  ['order.avsc', avroRecords],
  ['order.proto', protoRecords, readProto],
  ['text', textRecords],
  ['json', jsonRecords, readJson],
  ['uuid', fc.uuid().map((uuid) => Buffer.from(uuid))],
  ['long', buffersOf(8, 8)],
  ['integer', buffersOf(4, 4)],
  ['short', buffersOf(2, 2)],
  ['double', buffersOf(8, 8), (bytes) => bytes.readDoubleBE()],
  ['float', buffersOf(4, 4), (bytes) => bytes.readFloatBE()],
  [
    'msgpack',
    fc
      .tuple(
        buffers,
        texts,
        fc.double(),
        fc.integer(),
        times.map((ms) => new Date(ms)),
      )
      .map((items) => Buffer.from(pack(items))),
    unpack,
  ],
  ['gzip:text', textRecords.map((bytes) => gzipSync(bytes)), gunzipSync],
  ['time-window:order.avsc', fc.tuple(avroRecords, times).map(([key, start]) => Buffer.concat([key, toLong(start)]))],
];

const copyAndProduce = (codec: RecordCodec, bytes: Buffer): Buffer =>
  Buffer.from(codec.encode(decodeToTextForm(codec, bytes).json));

describe('the text form of a record', () => {
  for (const [name, records, read = (bytes: Buffer): unknown => bytes] of FORMAT_CASES) {
    it(`is written back as the same value in the format ${name}`, async () => {
      const format = { ...parseDataFormat(name), schema: name.endsWith('.proto') ? PROTO : JSON.stringify(AVRO) };
      const codec = await loadFormatCodec(format);
      await checked(
        fc.property(records, (bytes) => {
          const copied = jsonToDisplayText(format, decodeToTextForm(codec, bytes).json);
          expect(read(Buffer.from(codec.encode(displayTextToJson(format, copied))))).to.deep.equal(read(bytes));
        }),
        RUNS,
      );
    });
  }

  it('is written back as the same value with the schemas of a registry', async () => {
    const avroCodec = await loadSchemaCodec({ schemaType: 'AVRO', schema: JSON.stringify(AVRO), references: [] });
    const protoCodec = await loadSchemaCodec({ schemaType: 'PROTOBUF', schema: PROTO, references: [] });
    await checked(
      fc.property(avroRecords, protoRecords, (avroBytes, protoBytes) => {
        expect(copyAndProduce(avroCodec, avroBytes)).to.deep.equal(avroBytes);
        const written = copyAndProduce(protoCodec, Buffer.concat([Buffer.of(0), protoBytes]));
        expect(readProto(written.subarray(1))).to.deep.equal(readProto(protoBytes));
      }),
      RUNS,
    );
  });

  it('is hex for bytes without a format', async () => {
    await checked(
      fc.property(buffers, (bytes) => {
        expect(Buffer.from(parseHex(formatHex(bytes, bytes.length)) ?? [1])).to.deep.equal(bytes);
      }),
      RUNS,
    );
    expect([parseHex('00 c'), parseHex('0g')]).to.deep.equal([undefined, undefined]);
  });

  it('keeps times, decimals and unions readable beside binary bytes', async () => {
    const codec = await loadSchemaCodec({ schemaType: 'AVRO', schema: JSON.stringify(AVRO), references: [] });
    const bytes = AVRO_TYPE.toBuffer({
      blob: Buffer.of(0, 200, 3),
      at: 0,
      total: Buffer.of(1),
      id: Buffer.alloc(16),
      either: { int: 7 },
    });
    expect(JSON.parse(decodeToTextForm(codec, bytes).json)).to.include({
      blob: '\0È\x03',
      at: '1970-01-01T00:00:00.000Z',
      total: '0.01',
      either: 7,
    });
  });
});
