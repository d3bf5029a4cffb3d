import avro from 'avsc';
import { expect } from 'chai';
import { UnsafeCopy } from '../../src/copy/masking/errors.ts';
import { Pseudonyms } from '../../src/copy/masking/pseudonyms.ts';
import type { DataFormat } from '../../src/registry/records/plain/data-format.ts';
import { createCopier, SCHEMA_ID, withSchema } from './copier.ts';

const listOf = <T>(length: number, create: (index: number) => T) => Array.from({ length }, (_, index) => create(index));

describe('pseudonyms', () => {
  it('depend on the secret, and on nothing else than the value', () => {
    const [first, again, other] = ['a', 'a', 'b'].map((secret) => new Pseudonyms(Buffer.from(secret)));
    again?.toDigits('an earlier value');
    expect(first?.toDigits('Ann')).to.equal(again?.toDigits('Ann')).and.not.equal(other?.toDigits('Ann'));
    expect(first?.permute(1n, [0n, 10n ** 9n])).to.not.equal(other?.permute(1n, [0n, 10n ** 9n]));
  });

  it('permute a small range, and have none for a value outside', () => {
    const pseudonyms = new Pseudonyms(Buffer.from('a'));
    for (const size of [1, 2, 3, 16, 17, 255]) {
      const values = listOf(size, (index) => BigInt(index - 5));
      const range = [-5n, BigInt(size - 6)] as const;
      expect(values.map((value) => pseudonyms.permute(value, range))).to.have.members(values);
      expect([-6n, BigInt(size - 5)].map((value) => pseudonyms.permute(value, range))).to.deep.equal([undefined, undefined]);
    }
  });

  it('stop the copy before two values share one', () => {
    const pseudonyms = new Pseudonyms(Buffer.from('a'), [1n, 1n]);
    expect(['Ann', 'Ann'].map((text) => pseudonyms.toDigits(text))).to.deep.equal(['1', '1']);
    expect(() => pseudonyms.toDigits('Bob')).to.throw(UnsafeCopy);
  });

  const decimal = { logicalType: 'decimal', precision: 4, scale: 2 };
  const isDecimal = (bytes: Buffer) => Math.abs(bytes.readIntBE(0, bytes.length)) < 10_000;
  for (const [type, create, isValid] of [
    ['string', (index: number) => 'x'.repeat(index), (text: string) => /^[1-9]\d{15}$/.test(text)],
    ['int', (index: number) => index, Number.isInteger],
    ['long', (index: number) => index, (number: number) => String(number).length === 16],
    ['float', (index: number) => index - 50, Number.isFinite],
    ['double', (index: number) => index / 7, Number.isFinite],
    ['bytes', (index: number) => Buffer.alloc(index), (bytes: Buffer) => bytes.length === 16],
    [{ type: 'fixed', name: 'F', size: 1 }, (index: number) => Buffer.of(index), (bytes: Buffer) => bytes.length === 1],
    [{ type: 'bytes', ...decimal }, (index: number) => Buffer.of(0, index), isDecimal],
    [{ type: 'fixed', name: 'D', size: 2, ...decimal }, (index: number) => Buffer.of(0, index), isDecimal],
    [{ type: 'int', logicalType: 'date' }, (index: number) => index, (day: number) => day >= -719_162 && day <= 2_932_896],
    [{ type: 'int', logicalType: 'time-millis' }, (index: number) => index, (ms: number) => ms >= 0 && ms < 86_400_000],
    [
      { type: 'long', logicalType: 'timestamp-millis' },
      (index: number) => index,
      (ms: number) => new Date(ms).getUTCFullYear() <= 9999,
    ],
    [
      { type: 'string', logicalType: 'uuid' },
      String,
      (text: string) => /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-8[\da-f]{3}-[\da-f]{12}$/.test(text),
    ],
    [{ type: 'int', 'connect.type': 'int8' }, (index: number) => index - 100, (number: number) => number >= -128 && number < 128],
    [{ type: 'string', 'connect.name': 'io.debezium.time.ZonedTimestamp' }, String, (text: string) => Date.parse(text) > 0],
  ] as const) {
    it(`keep the keys of an Avro type distinct and valid: ${JSON.stringify(type)}`, async () => {
      const schema = { type: 'record', name: 'Key', fields: [{ name: 'id', type }] };
      const avroType = avro.Type.forSchema(schema as avro.Schema);
      const copy = await createCopier({ mask: ['key'] }, { key: withSchema('AVRO', schema) });
      const copyKey = async (index: number) =>
        (await copy({ key: Buffer.concat([SCHEMA_ID, avroType.toBuffer({ id: create(index) })]) })).key as Buffer;

      const keys = await Promise.all(listOf(200, copyKey));
      expect(new Set(keys.map((key) => key.toString('hex'))).size).to.equal(200);
      expect(await copyKey(7)).to.deep.equal(keys[7]);
      for (const key of keys)
        expect((avroType.fromBuffer(key.subarray(SCHEMA_ID.length)) as { id: never }).id).to.satisfy(isValid);
    });
  }

  it('join a text, a number of JSON, a Long and an int64', async () => {
    const protobuf = withSchema('PROTOBUF', 'syntax = "proto3"; message R { sfixed64 id = 1; }');
    const long = { format: { name: 'long', wrappers: [] } satisfies DataFormat };
    const flags = { pseudonym: ['key', 'value.id'] };
    const plain = await (await createCopier(flags))({ key: '7', value: '{"id":7,"old":{"id":"7"},"new":{"id":7.0}}' });
    const binary = await (await createCopier(flags, { key: long, value: protobuf }))({
      key: Buffer.from('0000000000000007', 'hex'),
      value: Buffer.concat([SCHEMA_ID, Buffer.from('00090700000000000000', 'hex')]),
    });

    const digits = String(plain.key);
    expect(String(plain.value)).to.equal(`{"id":${digits},"old":{"id":"${digits}"},"new":{"id":${digits}}}`);
    expect([binary.key?.readBigInt64BE(), binary.value?.readBigInt64LE(7)]).to.deep.equal([BigInt(digits), BigInt(digits)]);
  });

  it('keep keys distinct that only look like one number, or that are no text', async () => {
    const copy = await createCopier({ mask: ['key'] });
    const sourceKeys = [
      '1000',
      '1e3',
      '1000.0',
      '"1000"',
      '',
      'true',
      'false',
      'null',
      'ÿ',
      Buffer.of(255),
      Buffer.of(254),
      '{"a":1}',
      '{"b":1}',
    ];
    const keys = await Promise.all(sourceKeys.map(async (key) => String((await copy({ key })).key)));
    expect(new Set(keys).size).to.equal(sourceKeys.length);
    for (const key of keys) expect(key).to.match(/^(?:"?\d{16}"?|\{"\d{16}":\d{16}\})$/);
  });
});
