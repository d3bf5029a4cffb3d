/** Records as JSON: what people see, what they may write, and how errors describe what they wrote wrongly. */
import avro from 'avsc';
import { expect } from 'chai';
import protobuf from 'protobufjs';
import { createAvroCodec } from '../../../src/registry/records/avro.ts';
import { createJsonSchemaCodec } from '../../../src/registry/records/json-schema.ts';
import { createProtobufCodec } from '../../../src/registry/records/protobuf.ts';
import { withinCpuTime } from '../../support/cpu-time.ts';

const avroSchema = (schema: unknown, ...references: readonly object[]) =>
  ({
    schemaType: 'AVRO',
    schema: JSON.stringify(schema),
    references: references.map((one) => ({ name: 'any', schema: JSON.stringify(one) })),
  }) as const;

const protobufSchema = (schema: string, references: { name: string; schema: string }[] = []) =>
  ({ schemaType: 'PROTOBUF', schema, references }) as const;

describe('records with an Avro schema', () => {
  const read = (schema: ReturnType<typeof avroSchema>, bytes: Uint8Array): string =>
    createAvroCodec(schema).decode(bytes, { isReadable: true });

  it('keep all digits of integers, and show a union as its value', () => {
    const fields = [
      { name: 'id', type: 'long' },
      { name: 'note', type: ['null', 'string'], default: null },
      { name: 'raw', type: 'bytes', default: '\u00ff' },
    ];
    const schema = { type: 'record', name: 'Order', namespace: 'shop', fields };
    const id = [0xfe, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x01];
    expect(read(avroSchema(schema), Uint8Array.from([...id, 2, 4, 0x68, 0x69, 4, 0xff, 0]))).to.equal(
      '{"id":9223372036854775807,"note":"hi","raw":"ÿ\\u0000"}',
    );
  });

  it('are decoded with referenced schemas', () => {
    const money = { type: 'record', name: 'shop.Money', fields: [{ name: 'cents', type: 'int' }] };
    const schema = { type: 'record', name: 'shop.Order', fields: [{ name: 'total', type: 'shop.Money' }] };
    expect(read(avroSchema(schema, money), Uint8Array.of(20))).to.equal('{"total":{"cents":10}}');
  });

  it('show logical types as dates, times and decimals', () => {
    const schema = {
      type: 'record',
      name: 'Order',
      fields: [
        { name: 'day', type: { type: 'int', logicalType: 'date' } },
        { name: 'at', type: ['null', { type: 'long', logicalType: 'timestamp-micros' }] },
        { name: 'total', type: { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 } },
      ],
    };
    const plain = {
      ...schema,
      fields: schema.fields.map(({ name }, at) => ({ name, type: ['int', 'long', 'bytes'][at] ?? '' })),
    };
    const { day, at, total } = { day: 20_000, at: 1_700_000_000_123_456, total: Buffer.from([0xfb, 0x2e]) };
    const bytes = avro.Type.forSchema(plain as avro.Schema).toBuffer({ day, at, total });
    const withBranch = Buffer.concat([bytes.subarray(0, 3), Buffer.of(2), bytes.subarray(3)]);
    expect(read(avroSchema(schema), withBranch)).to.equal(
      '{"day":"2024-10-04","at":"2023-11-14T22:13:20.123456Z","total":"-12.34"}',
    );
  });

  it('can have names that Java accepts, although the specification forbids them', () => {
    const schema = {
      type: 'record',
      name: 'Envelope',
      namespace: 'my-server.shop.2nd',
      fields: [
        { name: 'größe', type: ['null', { type: 'record', name: 'Value', fields: [{ name: 'a-b', type: 'long' }] }] },
        { name: 'before', type: ['null', 'my-server.shop.2nd.Value'] },
        { name: 'state', type: { type: 'enum', name: 'State', symbols: ['offen', 'bezahlt-später'] } },
        { name: 'next', type: ['null', 'Envelope'] },
      ],
    };
    expect(read(avroSchema(schema), Uint8Array.of(2, 6, 2, 8, 2, 2, 0, 0, 0, 0))).to.equal(
      '{"größe":{"a-b":3},"before":{"a-b":4},"state":"bezahlt-später","next":{"größe":null,"before":null,"state":"offen","next":null}}',
    );
  });

  it('can consist of plain bytes', () => {
    expect(read(avroSchema('bytes'), Buffer.from('as they are'))).to.equal('"as they are"');
  });

  const ORDER = {
    type: 'record',
    name: 'Order',
    namespace: 'shop',
    fields: [
      { name: 'id', type: 'long' },
      { name: 'note', type: ['null', 'string'], default: null },
      { name: 'at', type: [{ type: 'long', logicalType: 'timestamp-micros' }, 'null'], default: 0 },
      { name: 'total', type: { type: 'bytes', logicalType: 'decimal', precision: 20, scale: 2 }, default: '\u0000' },
      { name: 'state', type: { type: 'enum', name: 'State', symbols: ['OPEN', 'PAID'] }, default: 'OPEN' },
      {
        name: 'lines',
        type: { type: 'array', items: { type: 'record', name: 'Line', fields: [{ name: 'cents', type: 'int' }] } },
        default: [],
      },
      { name: 'paidBy', type: ['null', 'Line', { type: 'map', values: 'double' }], default: null },
    ],
  };
  const orders = createAvroCodec(avroSchema(ORDER));

  it("have Avro's JSON encoding with decimals as numbers, and all digits", () => {
    const json =
      '{"id":-9223372036854775808,"note":{"string":"hi"},"at":{"long":1700000000123456},"total":-12.34,"state":"PAID",' +
      '"lines":[{"cents":1},{"cents":2}],"paidBy":{"map":{"a":"NaN","b":-0.0,"c":1e+300}}}';
    expect(orders.decode(orders.encode(json))).to.equal(json);
  });

  it('can be written as people read them, and without the fields that have defaults', () => {
    const json =
      '{"id":1,"note":"hi","at":"2023-11-14T22:13:20.123456Z","total":-12.34,"state":"PAID","lines":[],"paidBy":{"cents":5}}';
    const data = orders.encode(json);
    expect(orders.decode(data, { isReadable: true })).to.equal(json.replace('-12.34', '"-12.34"'));
    expect(orders.decode(orders.encode('{"id":1}'))).to.equal(
      '{"id":1,"note":null,"at":{"long":0},"total":0.00,"state":"OPEN","lines":[],"paidBy":null}',
    );
  });

  it('are refused with the path of the wrong field, and what is expected there', () => {
    const problemOf = (json: string): string => {
      try {
        orders.encode(json);
        return '';
      } catch (error) {
        return (error as Error).message;
      }
    };
    expect(problemOf('{}')).to.equal('id: the field is missing, and has no default; expected a whole number (long)');
    expect(problemOf('{"id":9223372036854775808}')).to.equal(
      'id: expected a whole number that fits into 64 bits (long), not 9223372036854775808',
    );
    expect(problemOf('{"id":1,"note":5}')).to.equal('note: expected text, not 5');
    expect(problemOf('{"id":1,"lines":[{"cents":1},{"cents":"a"}]}')).to.equal(
      'lines[1].cents: expected a whole number (int), not "a"',
    );
    expect(problemOf('{"id":1,"lines":[{"cent":1}]}')).to.equal(
      'lines[0].cent: shop.Line has no such field; did you mean cents?',
    );
    expect(problemOf('{"id":1,"state":"NEW"}')).to.equal('state: expected OPEN or PAID, not "NEW"');
    expect(problemOf('{"id":1,"paidBy":5}')).to.equal('paidBy: expected null, an object for shop.Line or an object, not 5');
    expect(problemOf('{"id":1,"total":1.234}')).to.equal('total: expected a number with at most 2 decimal places, not 1.234');
    expect(problemOf('[1]')).to.equal('expected an object for shop.Order, not an array');
  });

  const copied = (type: unknown, json: string, isReadable = false): string => {
    const codec = createAvroCodec(avroSchema(type));
    return codec.decode(codec.encode(json), { isReadable });
  };
  const AMOUNT = { type: 'bytes', logicalType: 'decimal', precision: 7, scale: 2 };

  it('keep a byte-order mark in text, and the kind of large numbers', () => {
    expect(copied('string', '"\ufeffa"')).to.equal('"\ufeffa"');
    expect(copied('double', '1000000000000000000')).to.equal('1e+18');
  });

  it('take decimals as text with a decimal point, and still return the same bytes', () => {
    expect(copied(AMOUNT, '"12.34"', true)).to.equal('"12.34"');
    expect(() => copied(AMOUNT, '"12"')).to.throw('expected a number (decimal), not "12"');
    const codec = createAvroCodec(avroSchema(AMOUNT));
    for (const text of ['5', '1.3', '-1'])
      expect(codec.encode(codec.decode(Buffer.from(text)))).to.deep.equal(Uint8Array.from(Buffer.from(text)));
  });

  it('are refused if a value would be changed silently', () => {
    const time = (logicalType: string): object => ({ type: 'long', logicalType });
    const wrong: readonly (readonly [unknown, string])[] = [
      ['double', '1e999'],
      ['float', '1e39'],
      ['string', '"\\ud800"'],
      [AMOUNT, '123456.78'],
      [{ type: 'int', logicalType: 'date' }, '"2026-02-30"'],
      [{ type: 'int', logicalType: 'date' }, '"2026"'],
      [time('timestamp-millis'), '"2026-02-30T12:00:00Z"'],
      [time('time-micros'), '"24:00:00"'],
    ];
    for (const [type, json] of wrong) expect(() => copied(type, json), json).to.throw('expected');
    expect(read(avroSchema(time('time-micros')), Uint8Array.of(1))).to.equal('"-1"');
    expect(() => read(avroSchema('int'), Uint8Array.of(0xfe, 0xff, 0xff, 0xff, 0xff, 1))).to.throw('32 bits');
  });

  it(
    'take little time if a few bytes describe many items, or a decimal is long',
    withinCpuTime(5000, () => {
      const fields = Array.from({ length: 50 }, (_unused, index) => ({ name: `field_${index}`, type: 'null' }));
      const empty = avroSchema({ type: 'array', items: { type: 'record', name: 'Empty', fields } });
      expect(() => read(empty, Uint8Array.of(0x80, 0x89, 0x7a, 0))).to.throw('10000 empty items');
      expect(read(avroSchema(AMOUNT), Buffer.alloc(200_000, 7))).to.have.length(481_650);
    }),
  );

  it('are rejected when truncated', () => {
    expect(() => read(avroSchema('string'), Uint8Array.of(20, 0x61))).to.throw('truncated');
  });
});

describe('records with a Protobuf schema', () => {
  const ORDER = `syntax = "proto3";
package shop;
import "google/protobuf/timestamp.proto";
import "money.proto";
message Other { int32 nothing = 1; }
message Order {
  enum State { NEW = 0; PAID = 1; }
  message Line { string article = 1; }
  int64 order_id = 1;
  State state = 2;
  google.protobuf.Timestamp at = 3;
  Money total = 4;
  repeated Line lines = 5;
}`;
  const MONEY = { name: 'money.proto', schema: 'syntax = "proto3"; package shop; message Money { int32 cents = 1; }' };
  const orders = createProtobufCodec(protobufSchema(ORDER, [MONEY]));
  const read = (bytes: Uint8Array): unknown => JSON.parse(orders.decode(bytes));

  it('are decoded as the message type that their indexes identify', () => {
    const order = protobuf.Writer.create();
    order.uint32(8).int64(Number.MAX_SAFE_INTEGER).uint32(16).int32(1);
    order.uint32(26).fork().uint32(8).int64(1_700_000_000).ldelim();
    order.uint32(34).fork().uint32(8).int32(17).ldelim();
    expect(read(Uint8Array.from([2, 2, ...order.finish()]))).to.deep.equal({
      orderId: '9007199254740991',
      state: 'PAID',
      at: '2023-11-14T22:13:20Z',
      total: { cents: 17 },
      lines: [],
    });
    expect(read(Uint8Array.of(4, 2, 0, 10, 1, 0x61))).to.deep.equal({ article: 'a' });
    expect(read(Uint8Array.of(0, 8, 5))).to.deep.equal({ nothing: 5 });
  });

  it('are decoded with extensions of options, and with the types that every registry knows', () => {
    const schema = `syntax = "proto3"; import "google/protobuf/descriptor.proto"; import "google/type/money.proto"; import "rules.proto";
      extend google.protobuf.FieldOptions { string note = 50000; }
      message Payment { google.type.Money total = 1 [(note) = "a", (rules.field).required = true]; optional int32 tip = 2; }`;
    const rules = `syntax = "proto2"; package rules; import "google/protobuf/descriptor.proto"; message Rules { optional bool required = 1; }
      extend google.protobuf.FieldOptions { optional Rules field = 1159; }`;
    const payment = createProtobufCodec(protobufSchema(schema, [{ name: 'rules.proto', schema: rules }]));
    expect(payment.decode(Uint8Array.of(0, 10, 5, 10, 3, 0x45, 0x55, 0x52, 16, 0))).to.equal(
      '{"total":{"currencyCode":"EUR","units":"0","nanos":0},"tip":0}',
    );
  });

  it('are decoded with maps and groups, also if the schema was registered as a descriptor', () => {
    const schema = `message A { map<string, int32> counts = 1; repeated group Line = 2 { optional int32 cents = 3; } }`;
    const descriptor = `message A { repeated .A.CountsEntry counts = 1; repeated group Line = 2 { optional int32 cents = 3; }
      message CountsEntry { option map_entry = true; optional string key = 1; optional int32 value = 2; } }`;
    for (const text of [schema, descriptor])
      expect(
        createProtobufCodec(protobufSchema(text)).decode(Uint8Array.of(0, 10, 5, 10, 1, 0x61, 16, 7, 19, 24, 5, 20)),
      ).to.equal('{"counts":{"a":7},"line":[{"cents":5}]}');
  });

  it('are written as each message type, and refused with the path of the wrong field', () => {
    const json = '{"orderId":"9223372036854775807","state":"PAID","total":{"cents":17},"lines":[{"article":"a"}]}';
    const asNumber = json.replaceAll('"9223372036854775807"', '9223372036854775807');
    for (const text of [json, asNumber]) expect(orders.decode(orders.encode(text, 'shop.Order'))).to.equal(json);
    expect(orders.encode('{"article":"a"}', 'Order.Line')).to.deep.equal(Uint8Array.of(4, 2, 0, 10, 1, 0x61));
    expect(orders.encode('{"nothing":5}')).to.deep.equal(Uint8Array.of(0, 8, 5));
    const refused = (text: string) => expect(() => orders.encode(text, 'Order'));
    refused('{"total":{"cents":"x"}}').to.throw(/^total\.cents: invalid integer: "x"$/);
    refused('{"lines":[{"article":"a"},{"article":5}]}').to.throw(/^lines\[1\]\.article: expected string, not 5$/);
    refused('{"total":{"cent":1}}').to.throw(/^total\.cent: Money has no such field; did you mean cents\?$/);
    refused('{"state":"OPEN"}').to.throw(/^state: unknown enum value: "OPEN"$/);
    refused('{"orderId":9223372036854775808}').to.throw(/^orderId: out of range for int64: "9223372036854775808"$/);
  });

  it('are rejected when the schema has no such message type', () => {
    expect(() => read(Uint8Array.of(2, 18))).to.throw('no message 9');
  });

  it('are rejected with an error that names the missing import', () => {
    expect(() => createProtobufCodec(protobufSchema(ORDER))).to.throw('Money');
  });
});

describe('records with a JSON schema', () => {
  const money = {
    type: 'object',
    properties: { cents: { $ref: '#/definitions/cents' } },
    definitions: { cents: { type: 'integer' } },
  };
  const schema = {
    type: 'object',
    required: ['id'],
    additionalProperties: false,
    properties: {
      id: { type: 'integer' },
      totals: { type: 'array', items: { $ref: 'money.json' } },
      tip: { $ref: 'money.json#/definitions/cents' },
      note: { oneOf: [{ type: 'null' }, { type: 'string' }] },
      state: { enum: ['OPEN', 'PAID'] },
    },
  };
  const codecWith = (more: object) =>
    createJsonSchemaCodec({
      schemaType: 'JSON',
      schema: JSON.stringify({ ...more, ...schema }),
      references: [{ name: 'money.json', schema: JSON.stringify(money) }],
    });

  it('keep all digits', () => {
    const codec = codecWith({});
    const data = codec.encode('{ "id": 9223372036854775807,\n "totals": [{"cents": 1}] }');
    expect(codec.decode(data)).to.equal('{"id":9223372036854775807,"totals":[{"cents":1}]}');
  });

  it('are validated, also with referenced schemas', () => {
    for (const codec of [codecWith({}), codecWith({ $id: 'https://example.com/order.json' })]) {
      const refused = (json: string) => expect(() => codec.encode(json));
      refused('{"id":1,"totals":[{"cents":1},{"cents":"x"}]}').to.throw(/^totals\[1\]\.cents: must be integer$/);
      refused('{"id":1,"tip":"x"}').to.throw(/^tip: must be integer$/);
      refused('{}').to.throw(/^id: is missing$/);
      refused('{"totals":[]}').to.throw(/^id: is missing$/);
      refused('{"id":1,"x":2}').to.throw(/^x: is not in the schema$/);
      refused('{"id":1,"note":2}').to.throw(/^note: must be null, or must be string$/);
      refused('{"id":1,"state":2}').to.throw(/^state: must be one of "OPEN", "PAID"$/);
    }
  });
});

describe('examples of records', () => {
  it('stay small if types contain each other many times', () => {
    const names = Array.from({ length: 20 }, (_unused, index) => `R${index}`);
    const message = (name: string): string =>
      `message ${name} { ${names.map((each, at) => `${each} f${at} = ${at + 1};`).join(' ')} }`;
    const codecs = [
      createProtobufCodec(protobufSchema(`syntax = "proto3"; ${names.map(message).join(' ')}`)),
      createAvroCodec(
        avroSchema(
          names.reduceRight<unknown>(
            (inner, name) => ({
              type: 'record',
              name,
              fields: ['a', 'b'].map((field, at) => ({
                name: field,
                type:
                  at === 0
                    ? inner
                    : { type: 'array', items: typeof inner === 'string' ? inner : (inner as { name: string }).name },
              })),
            }),
            'int',
          ),
        ),
      ),
    ];
    for (const codec of codecs) expect(codec.buildExample().length).to.be.lessThan(50_000);
  });

  it('have a value for each field of an Avro schema, and can be written', () => {
    const schema = avroSchema({
      type: 'record',
      name: 'Order',
      fields: [
        { name: 'id', type: 'long' },
        { name: 'at', type: { type: 'long', logicalType: 'timestamp-millis' } },
        { name: 'state', type: { type: 'enum', name: 'State', symbols: ['NEW', 'PAID'] }, default: 'PAID' },
        { name: 'note', type: ['null', 'string'] },
        { name: 'lines', type: { type: 'array', items: 'Order' } },
      ],
    });
    const codec = createAvroCodec(schema);
    expect(codec.buildExample()).to.equal('{"id":0,"at":"1970-01-01T00:00:00.000Z","state":"PAID","note":null,"lines":[]}');
    expect(codec.decode(codec.encode(codec.buildExample()), { isReadable: true })).to.equal(codec.buildExample());
  });

  it('have a value for each field of a Protobuf message, which the data names', () => {
    const codec = createProtobufCodec(
      protobufSchema(`syntax = "proto3"; package shop; import "google/protobuf/timestamp.proto";
        message Order { int64 id = 1; google.protobuf.Timestamp paid_at = 2; repeated Line lines = 3; Order parent = 4;
          oneof target { string street = 5; int32 locker = 6; } map<string, int32> counts = 7; }
        message Line { bool is_gift = 1; }`),
    );
    const example = {
      id: '0',
      paidAt: '1970-01-01T00:00:00Z',
      lines: [{ isGift: false }],
      street: '',
      counts: {},
    };
    expect(JSON.parse(codec.buildExample())).to.deep.equal(example);
    expect(codec.messages?.names).to.deep.equal(['shop.Order', 'shop.Line']);
    expect(codec.messages?.readName(codec.encode(codec.buildExample('shop.Line'), 'shop.Line'))).to.equal('shop.Line');
    codec.encode(codec.buildExample());
  });

  it('have a value for each property of a JSON schema, also of those it refers to', () => {
    const schema = {
      type: 'object',
      properties: {
        id: { type: 'integer', minimum: 3 },
        state: { enum: ['new', 'paid'] },
        lines: { type: 'array', items: { $ref: '#/definitions/line' } },
        customer: { $ref: 'customer.json' },
      },
      definitions: { line: { properties: { article: { type: 'string' } } } },
    };
    const references = [{ name: 'customer.json', schema: '{"properties":{"email":{"examples":["a@b.example"]}}}' }];
    const codec = createJsonSchemaCodec({ schemaType: 'JSON', schema: JSON.stringify(schema), references });
    const example = { id: 3, state: 'new', lines: [{ article: '' }], customer: { email: 'a@b.example' } };
    expect(JSON.parse(codec.buildExample())).to.deep.equal(example);
    codec.encode(codec.buildExample());
  });
});
