/** Random types and values, which the formats' own libraries write and read. */
import { Ajv } from 'ajv';
import avro from 'avsc';
import protobuf from 'protobufjs';
import { type Encoding, SCHEMA_ID, withSchema } from './copier.ts';

export type Pick = (bound: number) => number;

const LEAVES = ['text', 'int', 'long', 'double', 'boolean', 'enum', 'uuid', 'code'] as const;

export type Type =
  | { kind: (typeof LEAVES)[number] }
  | { kind: 'nullable' | 'list' | 'map'; of: Type }
  | { kind: 'record'; name: string; fields: [string, Type][] }
  | { kind: 'choice' };

export interface Format {
  readonly encoding: Encoding;
  /** The path of the value's data. */
  readonly root: string;
  write(value: unknown): Buffer;
  /** Throws if the data is invalid. */
  read(bytes: Buffer): unknown;
}

/** Few names, so that one occurs in several places. */
const NAMES = ['id', 'phone', 'age', 'note', 'before', 'after', 'lines'];
const SYMBOLS = ['NEW', 'PAID', 'SENT'];
const UUID_PATTERN = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/;

export const choose = <T>(pick: Pick, items: readonly T[]) => items[pick(items.length)] as T;

export function createRecordType(pick: Pick, name = 'R', depth = 2): Type {
  const createType = (fieldName: string, allowsWrapper = true): Type => {
    const choice = pick(10);
    if (allowsWrapper && choice < 4)
      return { kind: choose(pick, ['nullable', 'list', 'map'] as const), of: createType(fieldName, false) };
    if (allowsWrapper && choice === 4) return { kind: 'choice' };
    return depth > 0 && pick(3) === 0
      ? createRecordType(pick, `${name}_${fieldName}`, depth - 1)
      : { kind: choose(pick, LEAVES) };
  };

  const names = new Set(Array.from({ length: 2 + pick(4) }, () => choose(pick, NAMES)));
  return { kind: 'record', name, fields: [...names].map((fieldName) => [fieldName, createType(fieldName)]) };
}

export const createText = (pick: Pick) =>
  Array.from({ length: pick(20) }, () => choose(pick, 'abcdefgXYZ .@-ü王'.split(''))).join('');

export function createValue(pick: Pick, type: Type): unknown {
  const listOf = <T>(create: () => T) => Array.from({ length: pick(4) }, create);
  switch (type.kind) {
    case 'text':
      return createText(pick);
    case 'int':
      return 18 + pick(100);
    case 'long':
      return pick(2 ** 20) * pick(2 ** 20);
    case 'double':
      return pick(100_000) / 100;
    case 'boolean':
      return pick(2) === 0;
    case 'enum':
      return choose(pick, SYMBOLS);
    case 'uuid':
      return 'xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx'.replaceAll('x', () => pick(16).toString(16));
    case 'code':
      return `MRN-${1000 + pick(9000)}`;
    case 'choice':
      return pick(2) === 0 ? createText(pick) : pick(1000);
    case 'nullable':
      return pick(3) === 0 ? null : createValue(pick, type.of);
    case 'list':
      return listOf(() => createValue(pick, type.of));
    case 'map':
      return Object.fromEntries(listOf(() => [`k${pick(1000)}`, createValue(pick, type.of)]));
    case 'record':
      return Object.fromEntries(type.fields.map(([name, fieldType]) => [name, createValue(pick, fieldType)]));
  }
}

function toAvro(type: Type, name: string): unknown {
  switch (type.kind) {
    case 'nullable':
      return [toAvro(type.of, name), 'null'];
    case 'list':
      return { type: 'array', items: toAvro(type.of, name) };
    case 'map':
      return { type: 'map', values: toAvro(type.of, name) };
    case 'record':
      return {
        type: 'record',
        name: type.name,
        fields: type.fields.map(([field, of]) => ({ name: field, type: toAvro(of, `${name}_${field}`) })),
      };
    case 'enum':
      return { type: 'enum', name, symbols: SYMBOLS };
    case 'uuid':
      return { type: 'string', logicalType: 'uuid' };
    case 'choice':
      return ['string', 'int'];
    default:
      return { text: 'string', code: 'string' }[type.kind as string] ?? type.kind;
  }
}

function toJsonSchema(type: Type): object {
  switch (type.kind) {
    case 'nullable':
      return { oneOf: [toJsonSchema(type.of), { type: 'null' }] };
    case 'list':
      return { type: 'array', items: toJsonSchema(type.of) };
    case 'map':
      return { type: 'object', additionalProperties: toJsonSchema(type.of) };
    case 'record': {
      const properties = Object.fromEntries(type.fields.map(([name, of]) => [name, toJsonSchema(of)]));
      return { type: 'object', properties, required: Object.keys(properties).slice(1), additionalProperties: false };
    }
    default:
      return {
        text: { type: 'string' },
        int: { type: 'integer', minimum: 18, maximum: 120 },
        long: { type: 'integer' },
        double: { type: 'number' },
        boolean: { type: 'boolean' },
        enum: { enum: SYMBOLS },
        uuid: { type: 'string', format: 'uuid' },
        code: { type: 'string', pattern: '^(MRN-\\d{4}|\\d{16})$' },
        choice: { type: ['string', 'integer'] },
      }[type.kind];
  }
}

function toConnect(type: Type): object {
  switch (type.kind) {
    case 'nullable':
      return { ...toConnect(type.of), optional: true };
    case 'list':
      return { type: 'array', items: toConnect(type.of) };
    case 'map':
      return { type: 'map', keys: { type: 'string' }, values: toConnect(type.of) };
    case 'record':
      return { type: 'struct', fields: type.fields.map(([field, of]) => ({ ...toConnect(of), field })) };
    case 'enum':
      return { type: 'string', name: 'io.debezium.data.Enum', parameters: { allowed: SYMBOLS.join() } };
    case 'uuid':
      return { type: 'string', name: 'io.debezium.data.Uuid' };
    default:
      return { type: { int: 'int8', long: 'int64', double: 'double', boolean: 'boolean' }[type.kind as string] ?? 'string' };
  }
}

function toProtobuf(record: Type): string {
  if (record.kind !== 'record') return '';

  const lines = record.fields.map(([name, type], index) => {
    if (type.kind === 'choice')
      return `oneof ${name}Choice { string ${name} = ${index + 1}; int32 ${name}Number = ${index + 100}; }`;

    const item = 'of' in type ? type.of : type;
    const scalar = { int: 'int32', long: 'sint64', double: 'double', boolean: 'bool', enum: 'State' }[item.kind as string];
    const itemName = item.kind === 'record' ? item.name : (scalar ?? 'string');
    const label = { nullable: `optional ${itemName}`, list: `repeated ${itemName}`, map: `map<string, ${itemName}>` }[
      type.kind as string
    ];
    return `${toProtobuf(item)} ${label ?? itemName} ${name} = ${index + 1};`;
  });
  return `message ${record.name} { ${lines.join(' ')} }`;
}

/** Connect has no choice, and that of Protobuf has two names. So both always get its text. */
function toTextChoices(value: unknown, type: Type): unknown {
  if (type.kind === 'choice') return String(value);
  if (value === null) return null;
  if (type.kind === 'nullable') return toTextChoices(value, type.of);
  if (type.kind === 'list') return (value as unknown[]).map((item) => toTextChoices(item, type.of));
  if (type.kind !== 'map' && type.kind !== 'record') return value;

  const getType = (name: string) => (type.kind === 'record' ? new Map(type.fields).get(name) : type.of) as Type;
  return Object.fromEntries(
    Object.entries(value as object).map(([name, member]) => [name, toTextChoices(member, getType(name))]),
  );
}

const readJson = (bytes: Buffer): unknown => JSON.parse(bytes.toString());
const writeJson = (value: unknown) => Buffer.from(JSON.stringify(value));

export const FORMATS: Record<string, (type: Type) => Format> = {
  'JSON without a schema': () => ({ encoding: {}, root: 'value', write: writeJson, read: readJson }),

  'JSON Schema'(type) {
    const schema = toJsonSchema(type);
    const ajv = new Ajv({ formats: { uuid: UUID_PATTERN }, allowUnionTypes: true, meta: false, validateSchema: false });
    return {
      encoding: withSchema('JSON', schema),
      root: 'value',
      write: (value) => Buffer.concat([SCHEMA_ID, writeJson(value)]),
      read(bytes) {
        const value = readJson(bytes.subarray(SCHEMA_ID.length));
        if (!ajv.validate(schema, value)) throw new Error(ajv.errorsText());
        return value;
      },
    };
  },

  Avro(type) {
    const schema = toAvro(type, 'E');
    const avroType = avro.Type.forSchema(schema as avro.Schema);
    return {
      encoding: withSchema('AVRO', schema),
      root: 'value',
      write: (value) => Buffer.concat([SCHEMA_ID, avroType.toBuffer(value)]),
      read: (bytes) => readJson(writeJson(avroType.fromBuffer(bytes.subarray(SCHEMA_ID.length)))),
    };
  },

  Protobuf(type) {
    const schema = `syntax = "proto3"; ${toProtobuf(type)} enum State { NEW = 0; PAID = 1; SENT = 2; }`;
    const message = protobuf.parse(schema).root.lookupType('R');
    return {
      encoding: withSchema('PROTOBUF', schema),
      root: 'value',
      write: (value) =>
        Buffer.concat([
          SCHEMA_ID,
          Buffer.of(0),
          message.encode(message.fromObject(toTextChoices(value, type) as object)).finish(),
        ]),
      read: (bytes) =>
        message.toObject(message.decode(bytes.subarray(SCHEMA_ID.length + 1)), { longs: Number, enums: String, defaults: true }),
    };
  },

  "Connect's envelope": (type) => ({
    encoding: {},
    root: 'value.payload',
    write: (value) => writeJson({ schema: toConnect(type), payload: toTextChoices(value, type) }),
    read: (bytes) => (readJson(bytes) as { payload: unknown }).payload,
  }),
};
