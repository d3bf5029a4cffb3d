/**
 * Reads Protobuf's JSON format into the messages of protobufjs. Its own reader takes JavaScript's numbers, which have lost digits
 * already, drops the sign of -0.0, and does not name the wrong field.
 */
import protobuf, { type Enum, type Field, type MapField, type Type } from 'protobufjs/light.js';
import protojson from 'protobufjs/ext/protojson.js';
import { getErrorMessage } from '../../basics/thrown.ts';
import { compareNumbers, unscaled } from '../formats/json/decimal.ts';
import { isArray, isObject, type Json, JsonNumber, printJson } from '../formats/json-text.ts';
import { memberPath, mismatch, textOf, unknownMember, wrongAt } from './mismatch.ts';
import { isDouble, NOT_NUMBERS } from './numbers.ts';
import { formOf, type Message, type ProtobufTypes } from './protobuf-types.ts';

const NUMBER = /^[+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?$/;
const MOST_DIGITS = 1000;

/** The message has only the fields that are set. */
export function messageFromJson(types: ProtobufTypes, type: Type, json: Json, path: string): Message {
  switch (formOf(type)) {
    case 'text':
      return fromText(type, json, path);
    case 'only field': {
      const field = type.fieldsArray[0] as Field;
      return { [field.name]: fieldFromJson(types, field, json, path) };
    }
    case 'value': {
      const field = type.fields[kindOf(json, path)] as Field;
      return { [field.name]: itemFromJson(types, field, json, path) };
    }
    case 'any':
      return anyFromJson(types, json, path);
    case 'fields':
      return fieldsFromJson(types, type, json, path);
  }
}

function fromText(type: Type, json: Json, path: string): Message {
  if (typeof json !== 'string') throw mismatch(path, `the text of a ${type.name}`, json);
  try {
    return protojson.fromJson(type, textOf(json, '')) as unknown as Message;
  } catch (error) {
    throw wrongAt(path, getErrorMessage(error).replace(/^\.?[\w.]+: /, ''));
  }
}

/** The field of a `google.protobuf.Value`. */
function kindOf(json: Json, path: string): string {
  if (json === null) return 'null_value';
  if (typeof json === 'string') return 'string_value';
  if (typeof json === 'boolean') return 'bool_value';
  if (!(json instanceof JsonNumber)) return isArray(json) ? 'list_value' : 'struct_value';
  // Nothing tells users that the id in a Struct is a double.
  if (json.isInteger && !isDouble(json) && !isShortestDouble(json))
    throw mismatch(path, 'a number that a double holds with all digits, or text', json);
  return 'number_value';
}

const isShortestDouble = (number: JsonNumber): boolean =>
  Number.isFinite(Number(number.text)) && compareNumbers(number, new JsonNumber(String(Number(number.text)))) === 0;

function anyFromJson(types: ProtobufTypes, json: Json, path: string): Message {
  if (!isObject(json)) throw mismatch(path, 'an object with @type', json);
  if (json.size === 0) return {};
  const urlPath = memberPath(path, '@type');
  if (!json.has('@type')) throw wrongAt(urlPath, 'is missing');
  const url = textOf(json.get('@type') ?? null, urlPath);
  const type = types.withUrl(url, urlPath);
  const others = new Map([...json].filter(([name]) => name !== '@type'));
  if (formOf(type) === 'fields') return { type_url: url, value: type.encode(fieldsFromJson(types, type, others, path)).finish() };
  const unknown = [...others.keys()].find((name) => name !== 'value');
  if (unknown !== undefined) throw unknownMember(path, unknown, type.name, ['value']);
  const valuePath = memberPath(path, 'value');
  if (!others.has('value')) throw wrongAt(valuePath, 'is missing');
  return { type_url: url, value: type.encode(messageFromJson(types, type, others.get('value') ?? null, valuePath)).finish() };
}

function fieldsFromJson(types: ProtobufTypes, type: Type, json: Json, path: string): Message {
  if (!isObject(json)) throw mismatch(path, `an object for ${type.name}`, json);
  const { fieldsArray: fields } = type;
  // Fields may have names such as `toString`.
  const message = Object.create(null) as Record<string, unknown>;
  const givenAs = new Map<object, string>();
  for (const [name, value] of json) {
    const inner = memberPath(path, name);
    const field = fields.find((one) => one.jsonName === name) ?? fields.find((one) => one.name === name);
    if (field === undefined)
      throw unknownMember(
        path,
        name,
        type.name,
        fields.map(({ jsonName }) => jsonName),
      );
    if (value === null && !holdsNull(field)) continue;
    const other = givenAs.get(field.partOf ?? field);
    if (other !== undefined) throw wrongAt(inner, `${other} is set, too; only one of them is allowed`);
    givenAs.set(field.partOf ?? field, name);
    message[field.name] = fieldFromJson(types, field, value, inner);
  }
  const missing = fields.find((field) => field.required && !(field.name in message));
  if (missing !== undefined) throw wrongAt(memberPath(path, missing.jsonName), 'is missing, but the field is required');
  return message;
}

/** For other fields, null means that they are not set. */
const holdsNull = ({ repeated, map, resolvedType }: Field): boolean =>
  !repeated && !map && /^\.google\.protobuf\.(?:Null)?Value$/.test(resolvedType?.fullName ?? '');

function fieldFromJson(types: ProtobufTypes, field: Field, json: Json, path: string): unknown {
  if (field.repeated) {
    if (!isArray(json)) throw mismatch(path, 'an array', json);
    return json.map((item, index) => itemFromJson(types, field, item, `${path}[${index}]`));
  }
  if (!field.map) return itemFromJson(types, field, json, path);
  if (!isObject(json)) throw mismatch(path, 'an object', json);
  const entries = Object.create(null) as Record<string, unknown>;
  for (const [name, item] of json) {
    const inner = memberPath(path, name);
    const key = keyOf((field as unknown as MapField).keyType, name, inner);
    if (key in entries) throw wrongAt(inner, 'occurs twice');
    entries[key] = itemFromJson(types, field, item, inner);
  }
  return entries;
}

function keyOf(type: string, name: string, path: string): string {
  if (type === 'string') return textOf(name, path);
  if (type !== 'bool') return String(integerOf(type, name, path));
  if (name !== 'true' && name !== 'false') throw mismatch(path, 'true or false as the key', name);
  return name;
}

function itemFromJson(types: ProtobufTypes, { type, resolvedType }: Field, json: Json, path: string): unknown {
  if (resolvedType instanceof protobuf.Type) return messageFromJson(types, resolvedType, json, path);
  if (resolvedType instanceof protobuf.Enum) return constantOf(resolvedType, json, path);
  switch (type) {
    case 'bool':
      if (typeof json !== 'boolean') throw mismatch(path, 'true or false', json);
      return json;
    case 'string':
      if (typeof json !== 'string') throw mismatch(path, 'string', json);
      return textOf(json, path);
    case 'bytes':
      return bytesOf(json, path);
    case 'float':
    case 'double':
      return floatOf(type, json, path);
    default:
      return integerOf(type, json, path);
  }
}

function constantOf(type: Enum, json: Json, path: string): number {
  if (json === null && type.fullName === '.google.protobuf.NullValue') return 0;
  if (typeof json === 'string' && Object.hasOwn(type.values, json)) return type.values[json] as number;
  const number = json instanceof JsonNumber ? Number(integerOf('int32', json, path)) : undefined;
  const isClosed = (type as unknown as { _features: { enum_type?: string } })._features.enum_type === 'CLOSED';
  if (number !== undefined && (!isClosed || number in type.valuesById)) return number;
  throw wrongAt(path, `unknown enum value: ${printJson(json)}`);
}

/** Both alphabets of base64 are allowed, and the padding is optional. Text with bits that no byte holds is not base64. */
function bytesOf(json: Json, path: string): Uint8Array {
  const text = typeof json === 'string' ? json.replaceAll('-', '+').replaceAll('_', '/').replace(/==?$/, '') : '?';
  const binary = /^[A-Za-z\d+/]*$/.test(text) && text.length % 4 !== 1 ? atob(text) : undefined;
  if (binary === undefined || btoa(binary).replace(/==?$/, '') !== text) throw mismatch(path, 'bytes in base64', json);
  return Uint8Array.from(binary, (character) => character.charCodeAt(0));
}

/** All numbers may be in quotes. */
function numberIn(json: Json): JsonNumber | undefined {
  if (json instanceof JsonNumber) return json;
  return typeof json === 'string' && json.length <= MOST_DIGITS && NUMBER.test(json) ? new JsonNumber(json) : undefined;
}

function floatOf(type: 'float' | 'double', json: Json, path: string): number {
  if (NOT_NUMBERS.includes(json)) return Number(json);
  const number = numberIn(json);
  if (number === undefined) throw mismatch(path, 'a number', json);
  const value = type === 'float' ? Math.fround(Number(number.text)) : Number(number.text);
  if (!Number.isFinite(value)) throw mismatch(path, `a number that fits into a ${type}`, json);
  return value;
}

/** The library takes large integers as text. */
function integerOf(type: string, json: Json, path: string): number | string {
  const number = numberIn(json);
  const value = number && unscaled(number, 0);
  if (number === undefined || value === undefined) throw wrongAt(path, `invalid integer: ${printJson(json)}`);
  const bits = type.endsWith('64') ? 64 : 32;
  if ((/^[uf]/.test(type) ? BigInt.asUintN(bits, value) : BigInt.asIntN(bits, value)) !== value)
    throw wrongAt(path, `out of range for ${type}: "${number.text}"`);
  return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
}
