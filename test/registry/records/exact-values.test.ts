/** A value is converted exactly, or refused with the name of its field. */
import { expect } from 'chai';
import { avroFormat } from '../../../src/registry/formats/avro/avro.ts';
import { findUndefinedAvroTypeNames } from '../../../src/registry/formats/avro/parse.ts';
import { protobufFormat } from '../../../src/registry/formats/protobuf/protobuf.ts';
import { createAvroCodec } from '../../../src/registry/records/avro.ts';
import type { RecordCodec } from '../../../src/registry/records/codec.ts';
import { createJsonSchemaCodec } from '../../../src/registry/records/json-schema.ts';
import { createProtobufCodec } from '../../../src/registry/records/protobuf.ts';

const hexOf = (codec: RecordCodec, json: string): string => Buffer.from(codec.encode(json)).toString('hex');
const jsonOf = (codec: RecordCodec, hex: string): string => codec.decode(Buffer.from(hex, 'hex'));
const copied = (codec: RecordCodec, json: string): string => codec.decode(codec.encode(json));

describe('values with an Avro schema', () => {
  const record = (name: string, field: string, type: unknown, more = {}) => ({
    type: 'record',
    name,
    fields: [{ name: field, type, ...more }],
  });
  const codecOf = (type: unknown, more = {}): RecordCodec =>
    createAvroCodec({ schemaType: 'AVRO', schema: JSON.stringify(record('R', 'v', type, more)), references: [] });
  const DECIMAL = { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 };

  it('are refused if text would become the bytes of a number', () => {
    for (const text of ['1,50', 'n/a', '', ' 1.50', '£5', '1\u00a0000', '+1.5', '-', '1e3'])
      expect(() => codecOf(DECIMAL).encode(JSON.stringify({ v: text })), text).to.throw('v: expected a number (decimal)');
    const duration = { type: 'fixed', name: 'D', size: 12, logicalType: 'duration' };
    expect(() => codecOf(duration).encode('{"v":"P1Y2M3DT4H5M"}')).to.throw('v: expected months, days and seconds');
    expect(() => codecOf({ type: 'bytes', logicalType: 'big-decimal' }).encode('{"v":"1,50"}')).to.throw('v: expected');
  });

  it('are readable with each logical type of bytes', () => {
    // Avro 1.12.0 for Java wrote these bytes.
    const cases = [
      [{ type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 }, '0404e2', '12.50'],
      [
        { type: 'fixed', name: 'F', size: 9, logicalType: 'decimal', precision: 20, scale: 4 },
        'ffbb1ad57319b89cd8',
        '-496442094889306.6024',
      ],
      [{ type: 'bytes', logicalType: 'big-decimal' }, '0c0868fb0e6f14', '0.1761283695'],
      [
        { type: 'fixed', name: 'F', size: 16, logicalType: 'uuid' },
        '352cccfc0946b8f0552cf1e4a8ab85dd',
        '352cccfc-0946-b8f0-552c-f1e4a8ab85dd',
      ],
      [{ type: 'fixed', name: 'F', size: 12, logicalType: 'duration' }, '010000002500000072e59001', 'P1M37DT26273.138S'],
      [{ type: 'bytes', logicalType: 'big-decimal' }, '0c08f27b5db101', '-226796111E1'],
    ] as const;
    for (const [type, hex, text] of cases) {
      expect(codecOf(type).decode(Buffer.from(hex, 'hex'), { isReadable: true })).to.equal(`{"v":"${text}"}`);
      expect(hexOf(codecOf(type), `{"v":"${text}"}`)).to.equal(hex);
    }
  });

  it('keep the released form of a duration for tests', () => {
    const codec = codecOf({ type: 'fixed', name: 'F', size: 12, logicalType: 'duration' });
    const json = codec.decode(Buffer.alloc(12, 1), { isReadable: true, keepsLogicalBytes: true });
    expect(json).to.equal(`{"v":"${'01 '.repeat(12).trim()}"}`);
  });

  it('are bytes if their logical type is on the wrong type, and refused if they do not fit it', () => {
    for (const logicalType of ['uuid', 'duration'])
      expect(codecOf({ type: 'bytes', logicalType }).decode(Buffer.from('02ff', 'hex'), { isReadable: true })).to.equal(
        '{"v":"ÿ"}',
      );
    expect(() => jsonOf(codecOf({ type: 'bytes', logicalType: 'big-decimal' }), '02ff')).to.throw(/^v: the data is truncated/);
  });

  it('keep decimals whose bytes look like text, also as defaults', () => {
    expect(jsonOf(codecOf(DECIMAL), '066e2f61')).to.equal('{"v":72210.89}');
    expect(hexOf(codecOf(DECIMAL), '{"v":72210.89}')).to.equal('066e2f61');
    expect(hexOf(codecOf(DECIMAL, { default: 'd' }), '{}')).to.equal('0264');
  });

  it('get the default of a decimal whose bytes are digits, or fewer than its size', () => {
    expect(hexOf(codecOf(DECIMAL, { default: '0' }), '{}')).to.equal('0230');
    expect(hexOf(codecOf([DECIMAL, 'null'], { default: '12' }), '{}')).to.equal('00043132');
    const fixed = { ...DECIMAL, type: 'fixed', name: 'F', size: 4 };
    expect(hexOf(codecOf(fixed, { default: '\u0000' }), '{}')).to.equal('00000000');
    expect(() => codecOf({ ...fixed, logicalType: undefined }).encode('{"v":"\\u0000"}')).to.throw('expected 4 bytes');
  });

  it('can be decimals with an exponent', () => {
    const codec = codecOf({ ...DECIMAL, scale: 4 });
    for (const number of ['1.0E-4', '"1.0E-4"', '100e-6']) expect(hexOf(codec, `{"v":${number}}`)).to.equal('0201');
    expect(() => codec.encode('{"v":1E-5}')).to.throw('v: expected a number with at most 4 decimal places');
    expect(() => codec.encode('{"v":1E999999999}')).to.throw('v: expected a number with at most 9 digits');
  });

  it('get the type of a union that holds them exactly', () => {
    const longs = { type: 'array', items: 'long' };
    const cases: readonly (readonly [readonly unknown[], string, string])[] = [
      [['null', 'double', 'long'], '9007199254740993', '{"long":9007199254740993}'],
      [['null', 'double', 'long'], '5', '{"double":5}'],
      [['float', 'int'], '16777217', '{"int":16777217}'],
      [['float', 'double'], '0.1', '{"double":0.1}'],
      [['null', 'float'], '0.1', '{"float":0.1}'],
      [['bytes', 'string'], '"Zürich"', '{"string":"Zürich"}'],
      [[DECIMAL, 'string'], '"n/a"', '{"string":"n/a"}'],
      [[DECIMAL, 'double'], '1.255', '{"double":1.255}'],
      [[record('A', 'x', 'double'), record('B', 'x', 'long')], '{"x":9007199254740993}', '{"B":{"x":9007199254740993}}'],
      [['null', record('A', 'A', longs)], '{"A":[1]}', '{"A":{"A":[1]}}'],
    ];
    for (const [union, json, named] of cases) expect(copied(codecOf(union), `{"v":${json}}`)).to.equal(`{"v":${named}}`);
  });

  it('are refused quickly within many unions', () => {
    const codec = codecOf(['null', 'R', record('S', 'v', ['null', 'R', 'S'])]);
    expect(() => codec.encode(`${'{"v":'.repeat(100)}1${'}'.repeat(100)}`)).to.throw('not 1');
  });

  it('are refused if a part would be lost', () => {
    const time = codecOf({ type: 'long', logicalType: 'timestamp-millis' });
    expect(() => time.encode('{"v":"2026-01-31T12:00:00.123456Z"}')).to.throw('v: expected a time that timestamp-millis holds');
    expect(copied(time, '{"v":"1970-01-01T00:00:00.123000Z"}')).to.equal('{"v":123}');
    expect(() => time.encode('{"v":1,"v":2}')).to.throw('v: occurs twice');
    expect(() => jsonOf(codecOf({ type: 'array', items: 'string' }), '0202fc00')).to.throw(/^v\[0\]: .* not UTF-8/);
  });

  it('have varints and lengths of each size', () => {
    // Each is the zigzag varint that Avro's specification describes.
    const hexByLong = {
      '-64': '7f',
      '64': '8001',
      '2147483648': '8080808010',
      '999999999999999': 'feffb3ccd4dfc603',
      '-4503599627370497': '8180808080808010',
      '-9223372036854775808': 'ffffffffffffffffff01',
    };
    for (const [long, hex] of Object.entries(hexByLong)) expect(hexOf(codecOf('long'), `{"v":${long}}`)).to.equal(hex);
    expect(hexOf(codecOf('string'), `{"v":"${'é'.repeat(32)}"}`)).to.equal(`8001${'c3a9'.repeat(32)}`);
  });

  it('stay intact when a longer or a refused record follows', () => {
    const codec = codecOf('string');
    const longJson = JSON.stringify({ v: '"é\n'.repeat(3000) });
    const bytes = codec.encode('{"v":"a"}');

    expect(copied(codec, longJson)).to.equal(longJson);
    expect(() => jsonOf(codec, '0461ff')).to.throw('v: the data contains text that is not UTF-8');
    expect(codec.decode(bytes)).to.equal('{"v":"a"}');
  });

  it('are rounded to a float only once', () => {
    expect(hexOf(codecOf('float'), '{"v":1.00000005960464477539062500001}')).to.equal('0100803f');
  });

  it('can have a named type within an object', () => {
    expect(copied(codecOf(['null', { type: 'R' }]), '{"v":{"v":null}}')).to.equal('{"v":{"R":{"v":null}}}');
  });

  it('can have names with hyphens in schemas that another registry has accepted', () => {
    const schema = JSON.stringify(record('my-server.order-lines', 'line-id', 'int'));
    expect(avroFormat.parse(schema, new Map(), { isNew: true, isRegistered: true }).text).to.include('order-lines');
    expect(() => avroFormat.parse(schema, new Map(), { isNew: true })).to.throw('Illegal character');
  });

  it('need a reference for a type with the name of its field', () => {
    expect(findUndefinedAvroTypeNames(JSON.stringify(record('R', 'Address', ['R', 'Address'], { doc: 'Money' })))).to.deep.equal([
      'Address',
    ]);
  });
});

describe('values with a Protobuf schema', () => {
  const codecOf = (fields: string, syntax = 'proto3', more = ''): RecordCodec =>
    createProtobufCodec({
      schemaType: 'PROTOBUF',
      schema: `syntax = "${syntax}"; message M { ${fields} } ${more}`,
      references: [],
    });

  it('have the imported message if the schema has only an `import public`', () => {
    const order = 'syntax = "proto3"; package shop; message Order { int32 id = 1; }';
    const wrap = (declarations: string): RecordCodec =>
      createProtobufCodec({
        schemaType: 'PROTOBUF',
        schema: `syntax = "proto3"; package other; ${declarations}`,
        references: [{ name: 'order.proto', schema: order }],
      });

    expect(jsonOf(wrap('import public "order.proto";'), '000807')).to.equal('{"id":7}');
    expect(hexOf(wrap('import public "order.proto";'), '{"id":7}')).to.equal('000807');
    expect(jsonOf(wrap('import public "google/protobuf/duration.proto";'), '000807')).to.equal('"7s"');
    expect(jsonOf(wrap('import public "order.proto"; message Own { int32 own = 1; }'), '000807')).to.equal('{"own":7}');
    expect(() => jsonOf(wrap('import "order.proto";'), '000807')).to.throw('has no message');
  });

  it('stay in a Struct', () => {
    const codec = codecOf('google.protobuf.Struct s = 1;');
    expect(hexOf(codec, '{"s":{"a":"v"}}')).to.equal('000a0a0a080a016112031a0176');
    const json = '{"s":{"a":[null,true,-0.0,"",{"__proto__":1.5}]}}';
    expect(copied(codec, json)).to.equal(json);
    expect(() => codec.encode('{"s":{"id":9007199254740993}}')).to.throw('s.id: expected a number that a double holds');
  });

  it('are refused without a required field', () => {
    const codec = codecOf('required int32 id = 1; repeated M parts = 2;', 'proto2');
    for (const json of ['{}', '{"id":null}']) expect(() => codec.encode(json)).to.throw(/^id: is missing/);
    expect(() => codec.encode('{"id":0,"parts":[{}]}')).to.throw('parts[0].id: is missing');
  });

  it('keep their digits and their sign', () => {
    const codec = codecOf('int64 a = 1; float b = 2; double toString = 3;');
    expect(copied(codec, '{"a":9007199254740993.0,"b":0.1,"toString":-0.0}')).to.equal(
      '{"a":"9007199254740993","b":0.1,"toString":-0.0}',
    );
  });

  it('are refused if they would change', () => {
    const codec = codecOf('int32 a = 1; string b = 2; bytes c = 3; google.protobuf.Any d = 4;');
    const wrong = { a: '1.00000000000000000001', b: '9007199254740993', c: '"n/a"', d: '{"x":1}' };
    for (const [name, json] of Object.entries(wrong))
      expect(() => codec.encode(`{"${name}":${json}}`)).to.throw(new RegExp(`^${name}[.:]`));
  });

  it('are not lost when they are read', () => {
    const codec = codecOf(
      'optional string a = 1; optional E e = 2; extensions 9;',
      'proto2',
      'enum E { X = 0; } extend M { optional int32 more = 9; }',
    );
    expect(jsonOf(codec, '004805')).to.equal('{"[more]":5}');
    expect(hexOf(codec, '{"[more]":5}')).to.equal('004805');
    expect(() => jsonOf(codec, '000a01fc')).to.throw('a: the data contains text that is not UTF-8');
    expect(() => jsonOf(codec, '001007')).to.throw('e: the data contains a value that its type does not have');
    expect(() => jsonOf(codec, '001807')).to.throw('field 3, which M does not have');
    expect(codec.decode(Uint8Array.of(0, 0x18, 7), { isReadable: true })).to.include('not in the schema');
  });

  it('can have types of descriptor.proto, and rules that use them', () => {
    const rules = `syntax = "proto2"; package buf.validate; import "google/protobuf/descriptor.proto";
      message Element { optional google.protobuf.FieldDescriptorProto.Type type = 1; optional bool required = 2; }
      extend google.protobuf.FieldOptions { optional Element field = 1159; }`;
    const schema = `syntax = "proto3"; import "buf/validate/validate.proto"; import "google/protobuf/descriptor.proto";
      message M { google.protobuf.FieldDescriptorProto f = 1 [(buf.validate.field).required = true]; }`;
    for (const references of [[{ name: 'buf/validate/validate.proto', schema: rules }], []])
      expect(copied(createProtobufCodec({ schemaType: 'PROTOBUF', schema, references }), '{"f":{"type":"TYPE_BOOL"}}')).to.equal(
        '{"f":{"type":"TYPE_BOOL"}}',
      );
  });

  it('can have types whose names are broken at their dots', () => {
    const textWith = (dot: string): string =>
      protobufFormat.parse(
        `syntax = "proto3"; package a${dot}b; message M { message N {} M${dot}N c = 1; repeated a${dot}b${dot}M d = 2;
          map<string, M${dot}N> e = 3; oneof f { M${dot}N g = 4; } repeated .a.b.M h = 5; }
          service S { rpc Get(M${dot}N) returns (stream M${dot}N); }`,
        new Map(),
      ).text;
    for (const dot of ['\n  .', '.\n  ', ' /* c */ . ']) expect(textWith(dot)).to.equal(textWith('.'));
  });
});

describe('values with a JSON schema', () => {
  const codecOf = (schema: string): RecordCodec => createJsonSchemaCodec({ schemaType: 'JSON', schema, references: [] });
  const expectSplit = (schema: string, valid: string, invalid: string): void => {
    expect(copied(codecOf(schema), valid)).to.equal(valid);
    expect(() => codecOf(schema).encode(invalid), schema).to.throw('must');
  };

  it('match patterns as Java reads them', () => {
    const cases = [
      [String.raw`^[a-z\_]+\-\p{L}$`, 'a_-é', 'a_-1'],
      [String.raw`^[\w-.]+\@{x}$`, 'a-.@{x}', 'a,@{x}'],
      [String.raw`(?i)\Aab\z`, 'AB', 'ABC'],
    ];
    for (const [pattern, valid, invalid] of cases)
      expectSplit(JSON.stringify({ pattern }), JSON.stringify(valid), JSON.stringify(invalid));
    expectSplit(JSON.stringify({ patternProperties: { '^\\_': { type: 'null' } } }), '{"a":1}', '{"_a":1}');
  });

  it('are compared with all digits', () => {
    expectSplit('{"maximum":9223372036854775807}', '9223372036854775807', '9223372036854775808');
    expectSplit('{"enum":[9007199254740993]}', '9007199254740993.0', '9007199254740992');
    expectSplit('{"type":"integer"}', '1e400', '1.00000000000000000001');
    expectSplit('{"multipleOf":1.0E-4}', '0.0075', '0.00750000000001');
    expectSplit('{"uniqueItems":true}', '[9007199254740993,9007199254740992]', '[1,1.0]');
  });

  it('are equal however a number is spelt, on both sides of the digits that a double holds', () => {
    expectSplit('{"const":100}', '1.00000000000000000000e2', '100.00000000000000000001');
    expectSplit('{"const":999999999999999}', '9.99999999999999e14', '1000000000000000');
    expectSplit('{"const":0.30000000000000004}', '3.00000000000000040e-1', '0.30000000000000005');
    expectSplit('{"const":0.30000000000000005}', '3.00000000000000050e-1', '0.30000000000000004');
    expectSplit('{"const":1e15}', '1000000000000000', '1000000000000001');
    expectSplit('{"const":0}', '-0.0', '1e-400');
    expectSplit('{"minimum":0.1}', '0.10', '0.09999999999999999999');
    expect(() => codecOf('{"enum":[1.0,2e0]}').encode('3')).to.throw('must be one of 1.0, 2e0');
  });

  it('are checked by a schema with a malformed pattern that they do not need', () => {
    expectSplit('{"type":"object","properties":{"a":{"patternProperties":{"(":false}}}}', '{"b":1}', '1');
  });

  it('follow the path by which a dynamic reference is reached', () => {
    const listOf = (type: string) => ({ $id: type, $ref: 'middle', $defs: { item: { $dynamicAnchor: 'item', type } } });
    const schema = {
      $schema: 'https://json-schema.org/draft/2020-12/schema',
      properties: { numbers: { $ref: 'number' }, texts: { $ref: 'string' } },
      $defs: {
        list: { $id: 'list', items: { $dynamicRef: '#item' }, $defs: { item: { $dynamicAnchor: 'item' } } },
        middle: { $id: 'middle', $ref: 'list' },
        numbers: listOf('number'),
        texts: listOf('string'),
      },
    };
    expectSplit(JSON.stringify(schema), '{"numbers":[1],"texts":["a"]}', '{"texts":[1]}');
  });

  it('lose their spaces and needless escapes', () => {
    const textByInput = {
      '{"a": [1.0]}': '{"a":[1.0]}',
      ' 1': '1',
      '"a"\n': '"a"',
      '["\\/\\u0041"]': '["/A"]',
      '"\\u001f\\n\\""': '"\\u001F\\n\\""',
      '"\ud800"': '"\\ud800"',
    };
    for (const [input, text] of Object.entries(textByInput))
      expect(Buffer.from(codecOf('true').encode(input)).toString()).to.equal(text);
  });

  it('follow the draft of their schema', () => {
    expectSplit('{"$schema":"http://json-schema.org/draft-04/schema#","minimum":1,"exclusiveMinimum":true}', '2', '1');
    expectSplit('{"$ref":"#/definitions/a","maximum":1,"definitions":{"a":{"type":"integer"}}}', '2', '"a"');
    expectSplit('{"format":"date"}', '"2026-01-31"', '"a"');
    expectSplit('{"$schema":"https://json-schema.org/draft/2020-12/schema","format":"date","type":"string"}', '"a"', '1');
  });
});
