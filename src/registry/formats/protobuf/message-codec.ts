/** Encodes and decodes messages whose types are known from a schema. Messages are maps of their fields, as in options. */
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
import { type Field, type Message, mapTypes, type Value } from './file.ts';
import { MAX_DEPTH } from './options.ts';
import type { NamedType, Scope } from './scope.ts';

export type Entries = ReadonlyMap<string, Value>;

/** Fields that the type does not have are left out. */
export function encodeMessage(message: Entries, type: NamedType, types: Scope): Buffer {
  const parts: Buffer[] = [];
  for (const [name, value] of message) {
    const member = memberNamed(name, type, types);
    if (member === undefined) continue;
    const values = Array.isArray(value) ? (value as readonly Value[]) : [value];
    for (const one of values) parts.push(...encodeField(one, member, types));
  }
  return Buffer.concat(parts);
}

interface Member {
  readonly field: Field;
  /** The package or message that contains the field. */
  readonly scope: string;
}

const allFields = ({ fields, oneofs }: Message): readonly Field[] => [...fields, ...oneofs.flatMap((oneof) => oneof.fields)];

/** Extensions have names in brackets. */
export function memberNamed(name: string, { name: scope, message }: NamedType, types: Scope): Member | undefined {
  if (name.startsWith('[')) return types.extension(name.slice(1, -1), scope);
  const field = message === undefined ? undefined : allFields(message).find((one) => one.name === name);
  return field === undefined ? undefined : { field, scope };
}

/** The type of a field, if it is a message. The entries of a map are messages, too. */
export function messageTypeOf({ field, scope }: Member, types: Scope): NamedType | undefined {
  if (field.group !== undefined) return types.type(field.group.name, scope);
  const map = mapTypes(field.type);
  if (map === undefined) return types.type(field.type, scope);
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

function encodeField(value: Value, member: Member, types: Scope): Buffer[] {
  const { field } = member;
  const tag = (wireType: number): Buffer => varint(BigInt(field.number * 8 + wireType));
  const delimited = (bytes: Buffer): Buffer[] => [tag(LENGTH_DELIMITED), varint(BigInt(bytes.length)), bytes];
  if (typeof value === 'string') return delimited(Buffer.from(value, field.type === 'bytes' ? 'latin1' : 'utf8'));
  const type = messageTypeOf(member, types);
  if (!('word' in value)) {
    if (type?.message === undefined || Array.isArray(value)) return [];
    const bytes = encodeMessage(value as Entries, type, types);
    return field.group === undefined ? delimited(bytes) : [tag(GROUP_START), bytes, tag(GROUP_END)];
  }
  const { word } = value;
  if (type?.enum !== undefined) {
    const number = type.enum.constants.find(({ name }) => name === word)?.number ?? Number(word);
    return Number.isInteger(number) ? [tag(VARINT), varint(BigInt(number))] : [];
  }
  const [wireType, bytes] = encodeNumber(word, field.type);
  return [tag(wireType), bytes];
}

function encodeNumber(word: string, type: string): readonly [wireType: number, bytes: Buffer] {
  if (type === 'bool') return [VARINT, varint(word === 'true' || word === '1' ? 1n : 0n)];
  if (type === 'double' || type === 'float') {
    const number = Number(word.replace(/inf(?:inity)?$/i, 'Infinity').replace(/f$/i, ''));
    const bytes = Buffer.alloc(type === 'double' ? 8 : 4);
    if (type === 'double') bytes.writeDoubleLE(number);
    else bytes.writeFloatLE(number);
    return [type === 'double' ? FIXED64 : FIXED32, bytes];
  }
  const number = integerOf(word);
  if (type.endsWith('fixed32') || type.endsWith('fixed64')) {
    const bytes = Buffer.alloc(8);
    bytes.writeBigUInt64LE(BigInt.asUintN(64, number));
    return type.endsWith('32') ? [FIXED32, bytes.subarray(0, 4)] : [FIXED64, bytes];
  }
  return [VARINT, varint(type.startsWith('sint') ? (number << 1n) ^ (number >> 63n) : number)];
}

/** Integers can be decimal, hexadecimal or octal. */
export function integerOf(word: string): bigint {
  const digits = word.replace('-', '').replace(/^0(?=\d)/, '0o');
  const number = /^(?:\d+|0o[0-7]+|0[xX][\da-fA-F]+)$/.test(digits) ? BigInt(digits) : 0n;
  return word.startsWith('-') ? -number : number;
}

function varint(value: bigint): Buffer {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, value);
  for (; rest > 0x7fn; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return Buffer.from([...bytes, Number(rest)]);
}

/** Returns the fields in the order of their declaration. Leaves out fields that the type does not have. */
export function decodeMessage(bytes: Buffer, type: NamedType, types: Scope, depth = 0): Entries {
  if (depth > MAX_DEPTH) throw new DecodeError(`messages are nested more than ${MAX_DEPTH} levels deep`, 0);
  const encoded = new Map<number, EncodedField[]>();
  for (const field of readProtobufFields(bytes)) appendToMultiMap(encoded, field.number, field);
  const declared = type.message === undefined ? [] : allFields(type.message);
  const members = [
    ...declared.map((field): [string, Member] => [field.name, { field, scope: type.name }]),
    ...types.extensionsOf(type.name).map((one): [string, Member] => [`[${one.name}]`, one]),
  ];
  const message = new Map<string, Value>();
  for (const [name, member] of members) {
    const values = encoded.get(member.field.number)?.flatMap((one) => decodeField(one, member, types, depth)) ?? [];
    const last = values.at(-1);
    const isList = member.field.label === 'repeated' || mapTypes(member.field.type) !== undefined;
    if (last !== undefined) message.set(name, isList ? values : last);
  }
  return message;
}

/** A field can contain several packed numbers. */
function decodeField(encoded: EncodedField, member: Member, types: Scope, depth: number): Value[] {
  const { type: name } = member.field;
  if (name === 'string') return [encoded.text];
  if (name === 'bytes') return [encoded.bytes.toString('latin1')];
  const type = messageTypeOf(member, types);
  if (type?.message !== undefined) return [decodeMessage(encoded.bytes, type, types, depth + 1)];
  if (name === 'double') return [{ word: String(encoded.double) }];
  return encoded.varints.map((value) => {
    if (name === 'bool') return { word: String(value !== 0n) };
    const number = name.startsWith('uint') ? value : BigInt.asIntN(64, value);
    const constant = type?.enum?.constants.find((one) => BigInt(one.number) === number)?.name;
    return { word: constant ?? String(number) };
  });
}
