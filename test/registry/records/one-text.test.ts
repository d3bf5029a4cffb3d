/** The form of a field follows its schema, and never the look of its value. */
import { expect } from 'chai';
import { createAvroCodec } from '../../../src/registry/records/avro.ts';
import type { DecodeOptions, RecordCodec } from '../../../src/registry/records/codec.ts';
import { isJsonOfData } from '../../../src/registry/records/json-of-data.ts';
import { createProtobufMessageCodec } from '../../../src/registry/records/protobuf.ts';

const READABLE = { isReadable: true };
const DECIMAL = { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 };
const UUID = { type: 'string', logicalType: 'uuid' };

const hexOf = (codec: RecordCodec, json: string): string => Buffer.from(codec.encode(json)).toString('hex');
const jsonOf = (codec: RecordCodec, hex: string, options?: DecodeOptions): string =>
  codec.decode(Buffer.from(hex, 'hex'), options);

const avroCodecOf = (...fields: readonly object[]): RecordCodec =>
  createAvroCodec({
    schemaType: 'AVRO',
    schema: JSON.stringify({ type: 'record', name: 'R', fields: fields.map((field) => ({ name: 'v', ...field })) }),
    references: [],
  });

describe('a field with an Avro schema', () => {
  it('is a number if it is a decimal, whatever its bytes spell', () => {
    const codec = avroCodecOf({ type: DECIMAL });
    for (const [hex, number] of Object.entries({ '0263': '0.99', '0403e7': '9.99', '0426de': '99.50', '06312e35': '32230.93' })) {
      expect(jsonOf(codec, hex)).to.equal(`{"v":${number}}`);
      expect(hexOf(codec, `{"v":${number}}`)).to.equal(hex);
    }
  });

  it('takes no bytes for a decimal, and says so', () => {
    for (const text of ['\u0003ç', '&Þ', 'c', '5'])
      expect(() => avroCodecOf({ type: DECIMAL }).encode(JSON.stringify({ v: text })), text).to.throw(
        'v: expected a number (decimal)',
      );
  });

  it('has the default of a decimal that Avro gives it', () => {
    expect(hexOf(avroCodecOf({ type: DECIMAL, default: '1.5' }), '{}')).to.equal('06312e35');
  });

  it('has one character for each byte, also in the readable form', () => {
    const codec = avroCodecOf({ type: 'bytes' });
    expect(jsonOf(codec, '0400ff', READABLE)).to.equal('{"v":"\\u0000ÿ"}');
    expect(jsonOf(codec, '0a3030206666', READABLE)).to.equal('{"v":"00 ff"}');
  });

  it('is text in the readable form if it is a time beyond the calendar', () => {
    const codec = avroCodecOf({ type: { type: 'long', logicalType: 'timestamp-millis' } });
    const json = '{"v":"9223372036854775807"}';
    expect(jsonOf(codec, 'feffffffffffffffff01', READABLE)).to.equal(json);
    expect(hexOf(codec, json)).to.equal('feffffffffffffffff01');
  });

  it('is refused if a deserializer could not read it', () => {
    for (const type of [UUID, ['null', UUID], { ...UUID, type: 'fixed', name: 'F', size: 16 }])
      expect(() => avroCodecOf({ type }).encode('{"v":"order-17"}')).to.throw('v: expected a UUID');
    expect(() => avroCodecOf({ type: UUID, default: '' }).encode('{}')).to.throw('v: expected a UUID');
    expect(() => avroCodecOf({ type: { type: 'int', logicalType: 'time-millis' } }).encode('{"v":86400000}')).to.throw(
      'v: expected a time within a day',
    );
  });

  it('has a valid value in the example', () => {
    const examples = [
      [{ type: UUID }, '00000000-0000-0000-0000-000000000000'],
      [{ type: UUID, default: '' }, '00000000-0000-0000-0000-000000000000'],
      [{ type: DECIMAL, default: '\u0003ç' }, '9.99'],
      [{ type: { type: 'bytes', logicalType: 'big-decimal' } }, '0'],
      [{ type: { type: 'fixed', name: 'F', size: 12, logicalType: 'duration' } }, 'P0M0DT0S'],
    ] as const;
    for (const [field, text] of examples) {
      const codec = avroCodecOf(field);
      expect(codec.buildExample()).to.equal(`{"v":"${text}"}`);
      expect(codec.decode(codec.encode(codec.buildExample()), READABLE)).to.equal(codec.buildExample());
    }
  });

  it('keeps its bytes if logical types are ignored, even if they break their rules', () => {
    const codec = avroCodecOf({ type: { ...DECIMAL, precision: 2 } }, { name: 'id', type: UUID });
    const options = { ignoresLogicalTypes: true };
    const json = jsonOf(codec, '0800312e35' + '0261', options);

    expect(json).to.equal('{"v":"\\u00001.5","id":"a"}');
    expect(Buffer.from(codec.encode(json, undefined, options)).toString('hex')).to.equal('0800312e35' + '0261');
  });

  it('is recognized in the lines that release 2.0.0 has saved', () => {
    const codec = avroCodecOf({ type: { type: 'array', items: DECIMAL } });
    const data = Buffer.from('04' + '0263' + '0403e7' + '00', 'hex');

    expect(isJsonOfData({ v: [0.99, '\u0003ç'] }, codec, data)).to.equal(true);
    for (const other of [{ v: [0.98, 9.99] }, { v: [0.99] }, { v: [0.99, 9.99], more: 1 }, {}, { v: { 0: 0.99, 1: 9.99 } }])
      expect(isJsonOfData(other, codec, data), JSON.stringify(other)).to.equal(false);
  });
});

describe('a key of a Protobuf map', () => {
  const codecOf = (keyType: string): RecordCodec =>
    createProtobufMessageCodec(
      { schemaType: 'PROTOBUF', schema: `syntax = "proto3"; message M { map<${keyType}, int32> m = 1; }`, references: [] },
      undefined,
    );

  it('has its default if the entry leaves it out', () => {
    for (const type of ['int64', 'uint64', 'sint64', 'fixed64', 'sfixed64', 'int32'])
      expect(jsonOf(codecOf(type), '0a021007'), type).to.equal('{"m":{"0":7}}');
    expect(jsonOf(codecOf('bool'), '0a021007')).to.equal('{"m":{"false":7}}');
    expect(jsonOf(codecOf('string'), '0a021007')).to.equal('{"m":{"":7}}');
  });

  it('has the last value if it occurs in both spellings', () => {
    expect(jsonOf(codecOf('int64'), '0a021007' + '0a0408001008')).to.equal('{"m":{"0":8}}');
  });

  it('stays the same if its bytes or its digits are eight characters', () => {
    const codec = codecOf('fixed64');
    for (const [hex, key] of [
      ['3132333435363738', '4050765991979987505'],
      ['4e61bc0000000000', '12345678'],
    ]) {
      expect(jsonOf(codec, `0a0b09${hex}1007`)).to.equal(`{"m":{"${key}":7}}`);
      expect(hexOf(codec, `{"m":{"${key}":7}}`)).to.equal(`0a0b09${hex}1007`);
    }
  });
});
