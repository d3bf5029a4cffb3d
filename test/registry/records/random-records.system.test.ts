/** Random schemas and records: conversion to JSON and back returns the same bytes. */
import avro, { type Schema } from 'avsc';
import { expect } from 'chai';
import * as fc from 'fast-check';
import protobuf from 'protobufjs';
import { createAvroCodec } from '../../../src/registry/records/avro.ts';
import { createJsonSchemaCodec } from '../../../src/registry/records/json-schema.ts';
import { createProtobufCodec } from '../../../src/registry/records/protobuf.ts';
import { checked } from '../../support/property.ts';

const RUNS = 150;

type Shape = string | { readonly kind: string; readonly parts: readonly Shape[] };

const LOGICAL_TYPES: Readonly<Record<string, object>> = {
  decimal: { type: 'bytes', logicalType: 'decimal', precision: 10, scale: 2 },
  integral: { type: 'bytes', logicalType: 'decimal', precision: 10 },
  fixedDecimal: { type: 'fixed', size: 3, logicalType: 'decimal', precision: 6, scale: 3 },
  bigDecimal: { type: 'bytes', logicalType: 'big-decimal' },
  uuid: { type: 'string', logicalType: 'uuid' },
  fixedUuid: { type: 'fixed', size: 16, logicalType: 'uuid' },
  duration: { type: 'fixed', size: 12, logicalType: 'duration' },
  date: { type: 'int', logicalType: 'date' },
  timestamp: { type: 'long', logicalType: 'timestamp-millis' },
  localTimestamp: { type: 'long', logicalType: 'local-timestamp-nanos' },
};
const PRIMITIVES = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string', 'fixed', 'enum'];
const { shape } = fc.letrec<{ shape: Shape }>((tie) => ({
  shape: fc.oneof(
    { maxDepth: 4, depthSize: 'small' },
    fc.constantFrom(...PRIMITIVES, ...Object.keys(LOGICAL_TYPES)),
    fc.record({
      kind: fc.constantFrom('record', 'array', 'map', 'union'),
      parts: fc.array(tie('shape'), { minLength: 1, maxLength: 4 }),
    }),
  ),
}));

/** Gives each type its own name. */
function schemaOf(one: Shape, name: string): unknown {
  if (one === 'fixed') return { type: 'fixed', name, size: 3 };
  if (one === 'enum') return { type: 'enum', name, symbols: ['A', 'B'] };
  if (typeof one === 'string') {
    const logical = LOGICAL_TYPES[one];
    return logical !== undefined && 'size' in logical ? { ...logical, name } : (logical ?? one);
  }
  const parts = one.parts.map((part, index) => schemaOf(part, `${name}_${index}`));
  switch (one.kind) {
    case 'record':
      return { type: 'record', name, fields: parts.map((type, index) => ({ name: `f${index}`, type })) };
    case 'array':
      return { type: 'array', items: parts[0] };
    case 'map':
      return { type: 'map', values: parts[0] };
    default: {
      const byKind = new Map(parts.filter((part) => !Array.isArray(part)).map((part) => [branchOf(part), part]));
      return byKind.size === 0 ? ['null'] : [...byKind.values()];
    }
  }
}

type Complex = { readonly type: string; readonly name?: string; readonly [attribute: string]: unknown };
const branchOf = (schema: unknown): string =>
  typeof schema === 'string' ? schema : ((schema as Complex).name ?? (schema as Complex).type);

const ORDINARY_KEYS = fc.string().filter((key) => key !== '__proto__');

const latin1 = (bytes: Uint8Array): string => JSON.stringify(Buffer.from(bytes).toString('latin1'));

/** Half of them spell text, digits or a duration. */
const bytesOfLength = (minLength: number, maxLength: number): fc.Arbitrary<Uint8Array> =>
  fc.oneof(
    fc.uint8Array({ minLength, maxLength }),
    fc.string({ unit: fc.constantFrom(...'015.-P DM'.split('')), minLength, maxLength }).map((text) => Buffer.from(text)),
  );

/** Two's complements without a needless first byte, as Java writes them. */
const unscaledNumbers = bytesOfLength(1, 4).filter((bytes) => bytes.length === 1 || ![0, 255].includes(bytes[0] ?? 0));

/** Values in Avro's JSON encoding. The library that checks them loses large integers, NaN and the key `__proto__`. */
function textFor(schema: unknown, isExtreme: boolean): fc.Arbitrary<string> {
  if (Array.isArray(schema))
    return fc.oneof(
      ...schema.map((branch) =>
        textFor(branch, isExtreme).map((text) => (branch === 'null' ? text : `{"${branchOf(branch)}":${text}}`)),
      ),
    );
  const { type, ...more } = typeof schema === 'string' ? { type: schema } : (schema as Complex);
  switch (type) {
    case 'null':
      return fc.constant('null');
    case 'boolean':
      return fc.boolean().map(String);
    case 'int':
      return fc.integer().map(String);
    case 'long':
      return (isExtreme ? fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n) : fc.integer({ min: -(2 ** 52), max: 2 ** 52 })).map(String);
    case 'float':
    case 'double': {
      const numbers = { noNaN: !isExtreme, noDefaultInfinity: !isExtreme };
      return (type === 'float' ? fc.float(numbers) : fc.double(numbers)).map((number) => {
        if (!Number.isFinite(number)) return `"${number}"`;
        return Object.is(number, -0) ? '-0.0' : String(number);
      });
    }
    case 'bytes':
      if (more['logicalType'] === undefined) return bytesOfLength(0, 8).map(latin1);
      if (more['logicalType'] === 'decimal') return unscaledNumbers.map(latin1);
      return fc
        .tuple(unscaledNumbers, fc.nat(127))
        .map(([bytes, scale]) => latin1(Uint8Array.of(2 * bytes.length, ...bytes, scale)));
    case 'fixed': {
      if (more['logicalType'] === 'decimal') return bytesOfLength(2, 2).map((bytes) => latin1(Uint8Array.of(0, ...bytes)));
      const size = more['size'] as number;
      return bytesOfLength(size, size).map(latin1);
    }
    case 'string':
      return (more['logicalType'] === 'uuid' ? fc.uuid() : fc.string({ unit: 'grapheme' })).map((text) => JSON.stringify(text));
    case 'enum':
      return fc.constantFrom('"A"', '"B"');
    case 'array':
      return fc.array(textFor(more['items'], isExtreme), { maxLength: 3 }).map((items) => `[${items.join(',')}]`);
    case 'map':
      return fc.dictionary(isExtreme ? fc.string() : ORDINARY_KEYS, textFor(more['values'], isExtreme), { maxKeys: 3 }).map(
        (map) =>
          `{${Object.entries(map)
            .map(([name, text]) => `${JSON.stringify(name)}:${text}`)
            .join(',')}}`,
      );
    default: {
      const fields = more['fields'] as readonly { readonly name: string; readonly type: unknown }[];
      return fc
        .tuple(...fields.map((field) => textFor(field.type, isExtreme)))
        .map((texts) => `{${texts.map((text, index) => `"f${index}":${text}`).join(',')}}`);
    }
  }
}

const SPECIFIED_FORM = { ignoresLogicalTypes: true };
/** As in a pipe, and as in the console. */
const WRITABLE_FORMS = [{}, { isReadable: true, hasUnionNames: true }];
const FORMS = [...WRITABLE_FORMS, { isReadable: true }, { isReadable: true, keepsLogicalBytes: true }];

/** Lists each field outside of unions with its JSON type. JSON has no numbers for NaN and infinity. */
function listJsonTypes(schema: unknown, json: unknown, path = ''): readonly (readonly [path: string, type: string])[] {
  if (Array.isArray(schema)) return [];
  const { type, items, values, fields } = (typeof schema === 'string' ? { type: schema } : schema) as Complex;
  const members = json as Readonly<Record<string, unknown>>;
  if (type === 'array' || type === 'map')
    return Object.values(members).flatMap((item) => listJsonTypes(items ?? values, item, `${path}[]`));
  if (type === 'record')
    return (fields as readonly Complex[]).flatMap(({ name = '', type: one }) =>
      listJsonTypes(one, members[name], `${path}.${name}`),
    );
  return /^(?:float|double)$/.test(type) && !Number.isFinite(Number(json)) ? [] : [[path, typeof json]];
}

const { Long } = protobuf.util as unknown as { Long: new (low: number, high: number, isUnsigned: boolean) => object };
const SCALARS = 'int32 int64 uint32 uint64 bool sint32 sint64 fixed32 sfixed64 string bytes float double State Root'.split(' ');

describe('random records', () => {
  it('with Avro schemas survive the conversion, have one JSON type in each field, and the same bytes as in another library', async () => {
    const records = fc
      .tuple(shape, fc.boolean())
      .map(([one, isExtreme]) => ({ schema: schemaOf({ kind: 'record', parts: [one] }, 'R'), isExtreme }))
      .chain(({ schema, isExtreme }) =>
        fc.record({
          schema: fc.constant(schema),
          isExtreme: fc.constant(isExtreme),
          texts: fc.array(textFor(schema, isExtreme), { minLength: 6, maxLength: 6 }),
        }),
      );
    await checked(
      fc.property(records, ({ schema, isExtreme, texts }) => {
        const codec = createAvroCodec({ schemaType: 'AVRO', schema: JSON.stringify(schema), references: [] });
        const allData = texts.map((text) => codec.encode(text, undefined, SPECIFIED_FORM));
        for (const form of WRITABLE_FORMS)
          for (const data of allData) expect(codec.encode(codec.decode(data, form))).to.deep.equal(data);
        for (const form of FORMS) {
          const types = allData.flatMap((data) => listJsonTypes(schema, JSON.parse(codec.decode(data, form))));
          const typeByPath = new Map(types);
          for (const [path, type] of types) expect(type, path).to.equal(typeByPath.get(path));
        }
        codec.encode(codec.buildExample());

        if (isExtreme) return;
        const type = avro.Type.forSchema(schema as Schema, { wrapUnions: true });
        expect(allData.map((data) => Buffer.from(data))).to.deep.equal(texts.map((text) => type.toBuffer(type.fromString(text))));
      }),
      RUNS,
    );
  });

  it('with Protobuf schemas survive the conversion, and have one JSON type in each field', async () => {
    const field = fc.record({
      type: fc.constantFrom(...SCALARS),
      label: fc.constantFrom('', 'optional ', 'repeated ', 'map', 'oneof'),
    });
    const values = { longs: String, bytes: String, enums: String };
    await checked(
      fc.property(
        fc.array(field, { minLength: 1, maxLength: 6 }),
        fc.iterator(fc.nat(1000), { minLength: Infinity }),
        (fields, numbers) => {
          const declared = fields.map(({ type, label }, index) => {
            const name = `a_field${index} = ${index + 1};`;
            if (label === 'map') return `map<${index % 2 === 0 ? 'string' : 'int64'}, ${type}> ${name}`;
            return label === 'oneof' ? `oneof choice${index} { ${type} ${name} }` : `${label}${type} ${name}`;
          });
          const schema = `syntax = "proto3"; enum State { OPEN = 0; PAID = 1; } message Root { ${declared.join(' ')} }`;
          const type = protobuf.parse(schema).root.lookupType('Root');
          const next = (): number => numbers.next().value as number;
          const valueFor = (kind: string, depth: number): unknown => {
            const number = next();
            if (kind === 'Root') return depth > 2 ? {} : message(depth + 1);
            if (kind === 'bytes') return Buffer.from([number % 256, 255]);
            if (kind === 'State') return number % 2;
            if (kind === 'bool') return number % 2 === 1;
            if (kind === 'string') return `${number}"é`;
            if (kind === 'float' || kind === 'double') return [Number.NaN, Infinity, -0.5, number][number % 4];
            return /64/.test(kind) ? new Long(number, number * 1e6, kind.startsWith('u')) : number;
          };
          const message = (depth: number): Record<string, unknown> =>
            Object.fromEntries(
              fields.map(({ type: kind, label }, index) => {
                const value = valueFor(kind, depth);
                const unkeyedValue = label === 'repeated ' ? [value] : value;
                const shown = label === 'map' ? { [index % 2 === 0 ? 'k' : protobuf.util.longToHash(5)]: value } : unkeyedValue;
                return [`aField${index}`, shown];
              }),
            );
          const bytes = type.encode(message(0)).finish();
          const codec = createProtobufCodec({ schemaType: 'PROTOBUF', schema, references: [] });
          const again = codec.encode(codec.decode(Uint8Array.of(0, ...bytes)));
          expect(type.toObject(type.decode(again.subarray(1)), values)).to.deep.equal(type.toObject(type.decode(bytes), values));
          expect(Buffer.from(again).subarray(1)).to.deep.equal(Buffer.from(bytes));

          // The empty message has the default of each field.
          const typeByName = new Map<string, string>();
          for (const data of [bytes, type.encode(message(1)).finish(), []])
            for (const isReadable of [false, true])
              JSON.parse(codec.decode(Uint8Array.of(0, ...data), { isReadable }), (name, value: unknown) => {
                if (!name.startsWith('aField') || value === 'NaN' || value === 'Infinity') return value;
                expect(typeof value, name).to.equal(typeByName.get(name) ?? typeof value);
                typeByName.set(name, typeof value);
                return value;
              });
        },
      ),
      RUNS,
    );
  });

  it('with JSON schemas survive the conversion', async () => {
    const codec = createJsonSchemaCodec({ schemaType: 'JSON', schema: '{}', references: [] });
    await checked(
      fc.property(fc.json(), (text) => {
        expect(JSON.parse(codec.decode(codec.encode(text)))).to.deep.equal(JSON.parse(text));
      }),
      RUNS,
    );
  });
});
