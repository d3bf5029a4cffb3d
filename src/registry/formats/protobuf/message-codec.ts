/**
 * Encodes and decodes messages whose types are known from a schema. A decoded message is a map from
 * field names to `ProtoValue`s, the type that also holds the values of options.
 */
import { Buffer } from 'node:buffer';
import { appendToMultiMap } from '../../../basics/map-entries.ts';
import { DecodeError } from '../../../wire/decode-error.ts';
import {
  LENGTH_DELIMITED,
  type ProtobufField as EncodedField,
  readProtobufFields,
  FIXED32,
  FIXED64,
  GROUP_END,
  GROUP_START,
  VARINT,
} from '../../../wire/protobuf-fields.ts';
import { type ProtoField, type ProtoMessage, parseMapType, type ProtoValue } from './file.ts';
import { MAX_DEPTH } from './options.ts';
import type { NamedType, TypeScope } from './scope.ts';

export type MessageFields = ReadonlyMap<string, ProtoValue>;

/** Fields that the type does not have are left out. */
export function encodeMessage(message: MessageFields, type: NamedType, types: TypeScope): Buffer {
  const parts: Buffer[] = [];
  for (const [name, value] of message) {
    const scopedField = findFieldByName(name, type, types);
    if (scopedField === undefined) continue;
    const values = Array.isArray(value) ? (value as readonly ProtoValue[]) : [value];
    for (const item of values) parts.push(...encodeField(item, scopedField, types));
  }

  return Buffer.concat(parts);
}

interface ScopedField {
  readonly field: ProtoField;
  /** The package or message that contains the field. */
  readonly scope: string;
}

const listAllFields = ({ fields, oneofs }: ProtoMessage): readonly ProtoField[] => [
  ...fields,
  ...oneofs.flatMap((oneof) => oneof.fields),
];

/** Finds a field of a message. A name in brackets means an extension. */
export function findFieldByName(
  name: string,
  { name: scope, message }: NamedType,
  types: TypeScope,
): ScopedField | undefined {
  if (name.startsWith('[')) return types.resolveExtension(name.slice(1, -1), scope);
  if (message === undefined) return undefined;

  const field = listAllFields(message).find((candidate) => candidate.name === name);
  return field === undefined ? undefined : { field, scope };
}

/** The type of a field, if it is a message. The entries of a map are messages, too. */
export function resolveMessageType(
  { field, scope }: ScopedField,
  types: TypeScope,
): NamedType | undefined {
  if (field.group !== undefined) return types.resolveType(field.group.name, scope);
  const map = parseMapType(field.type);
  if (map === undefined) return types.resolveType(field.type, scope);

  const fields = [
    { name: 'key', type: map.key, number: 1, options: [] },
    { name: 'value', type: map.value, number: 2, options: [] },
  ];
  const message = {
    name: '',
    fields,
    options: [],
    reserved: [],
    oneofs: [],
    extensions: [],
    messages: [],
    enums: [],
    extends: [],
  };
  return { name: scope, message };
}

function encodeField(value: ProtoValue, scopedField: ScopedField, types: TypeScope): Buffer[] {
  const { field } = scopedField;
  const encodeTag = (wireType: number): Buffer => encodeVarint(BigInt(field.number * 8 + wireType));
  const encodeDelimited = (bytes: Buffer): Buffer[] => [
    encodeTag(LENGTH_DELIMITED),
    encodeVarint(BigInt(bytes.length)),
    bytes,
  ];

  if (typeof value === 'string') {
    return encodeDelimited(Buffer.from(value, field.type === 'bytes' ? 'latin1' : 'utf8'));
  }

  const type = resolveMessageType(scopedField, types);
  if (!('word' in value)) {
    if (type?.message === undefined || Array.isArray(value)) return [];
    const bytes = encodeMessage(value as MessageFields, type, types);
    return field.group === undefined
      ? encodeDelimited(bytes)
      : [encodeTag(GROUP_START), bytes, encodeTag(GROUP_END)];
  }

  const { word: literal } = value;
  if (type?.enum !== undefined) {
    const number =
      type.enum.constants.find(({ name }) => name === literal)?.number ?? Number(literal);
    return Number.isInteger(number) ? [encodeTag(VARINT), encodeVarint(BigInt(number))] : [];
  }

  const [wireType, bytes] = encodeNumber(literal, field.type);
  return [encodeTag(wireType), bytes];
}

function encodeNumber(literal: string, type: string): readonly [wireType: number, bytes: Buffer] {
  if (type === 'bool') {
    return [VARINT, encodeVarint(literal === 'true' || literal === '1' ? 1n : 0n)];
  }

  if (type === 'double' || type === 'float') {
    const number = Number(literal.replace(/inf(?:inity)?$/i, 'Infinity').replace(/f$/i, ''));
    const bytes = Buffer.alloc(type === 'double' ? 8 : 4);
    if (type === 'double') bytes.writeDoubleLE(number);
    else bytes.writeFloatLE(number);
    return [type === 'double' ? FIXED64 : FIXED32, bytes];
  }

  const number = parseIntegerLiteral(literal);
  if (type.endsWith('fixed32') || type.endsWith('fixed64')) {
    const bytes = Buffer.alloc(8);
    bytes.writeBigUInt64LE(BigInt.asUintN(64, number));
    return type.endsWith('32') ? [FIXED32, bytes.subarray(0, 4)] : [FIXED64, bytes];
  }

  const isZigzag = type.startsWith('sint');
  const varintValue = isZigzag ? (number << 1n) ^ (number >> 63n) : number;
  return [VARINT, encodeVarint(varintValue)];
}

/** Integers can be decimal, hexadecimal or octal. */
export function parseIntegerLiteral(literal: string): bigint {
  const digits = literal.replace('-', '').replace(/^0(?=[0-7]+$)/, '0o');
  const number = /^(?:\d+|0o[0-7]+|0[xX][\da-fA-F]+)$/.test(digits) ? BigInt(digits) : 0n;
  return literal.startsWith('-') ? -number : number;
}

function encodeVarint(value: bigint): Buffer {
  const bytes: number[] = [];
  let remainingBits = BigInt.asUintN(64, value);
  for (; remainingBits > 0x7fn; remainingBits >>= 7n) {
    bytes.push(Number(remainingBits & 0x7fn) | 0x80);
  }
  return Buffer.from([...bytes, Number(remainingBits)]);
}

/**
 * Returns the fields in the order of their declaration. Leaves out fields that the type does not
 * have.
 */
export function decodeMessage(
  bytes: Buffer,
  type: NamedType,
  types: TypeScope,
  depth = 0,
): MessageFields {
  if (depth > MAX_DEPTH) {
    throw new DecodeError(`messages are nested more than ${MAX_DEPTH} levels deep`, 0);
  }

  const encodedByNumber = new Map<number, EncodedField[]>();
  for (const field of readProtobufFields(bytes)) {
    appendToMultiMap(encodedByNumber, field.number, field);
  }

  const declaredFields = type.message === undefined ? [] : listAllFields(type.message);
  const namedFields = [
    ...declaredFields.map((field): [string, ScopedField] => [
      field.name,
      { field, scope: type.name },
    ]),
    ...types
      .listExtensions(type.name)
      .map((extension): [string, ScopedField] => [`[${extension.name}]`, extension]),
  ];

  const message = new Map<string, ProtoValue>();
  for (const [name, scopedField] of namedFields) {
    const encodedFields = encodedByNumber.get(scopedField.field.number);
    const values =
      encodedFields?.flatMap((encodedField) =>
        decodeField(encodedField, scopedField, types, depth),
      ) ?? [];

    const lastValue = values.at(-1);
    const isList =
      scopedField.field.label === 'repeated' || parseMapType(scopedField.field.type) !== undefined;
    if (lastValue !== undefined) message.set(name, isList ? values : lastValue);
  }

  return message;
}

/** Returns a list, because one encoded field can contain several packed numbers. */
function decodeField(
  encodedField: EncodedField,
  scopedField: ScopedField,
  types: TypeScope,
  depth: number,
): ProtoValue[] {
  const { type: typeName } = scopedField.field;
  if (typeName === 'string') return [encodedField.text];
  if (typeName === 'bytes') return [encodedField.bytes.toString('latin1')];

  const type = resolveMessageType(scopedField, types);
  if (type?.message !== undefined) {
    return [decodeMessage(encodedField.bytes, type, types, depth + 1)];
  }

  if (typeName === 'double') return [{ word: String(encodedField.double) }];
  return encodedField.varints.map((value) => {
    if (typeName === 'bool') return { word: String(value !== 0n) };

    const number = typeName.startsWith('uint') ? value : BigInt.asIntN(64, value);
    const constantName = type?.enum?.constants.find(
      (candidate) => BigInt(candidate.number) === number,
    )?.name;
    return { word: constantName ?? String(number) };
  });
}
