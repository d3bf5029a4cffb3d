/**
 * Reads Protobuf's JSON format into the messages of protobufjs. The library's own reader is not
 * used, because it takes JavaScript's numbers, which have lost digits already, drops the sign of
 * -0.0, and does not name the wrong field.
 */
import protobuf, { type Enum, type Field, type MapField, type Type } from 'protobufjs/light.js';
import protojson from 'protobufjs/ext/protojson.js';
import { createBareObject } from '../../basics/bare-object.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { compareNumbers, toUnscaledInteger } from '../formats/json/decimal.ts';
import { isArray, isObject, type Json, JsonNumber, printJson } from '../../basics/json-text.ts';
import {
  appendToJsonPath,
  createMismatchError,
  requireString,
  createUnknownFieldError,
  createErrorAtJsonPath,
} from './mismatch.ts';
import { fitsInDouble, NON_FINITE_NUMBER_NAMES, toShortInteger } from './numbers.ts';
import { getJsonForm, type ProtobufFieldValues, type ProtobufTypes } from './protobuf-types.ts';

const NUMBER_PATTERN = /^[+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?$/;
const MAX_DIGITS = 1000;

/** The lowest value of each integer type, and the first one that is too high. */
const RANGE_BY_INTEGER_TYPE = new Map(
  [32, 64].flatMap((bits): [string, { min: number; limit: number }][] => {
    const signed = { min: -(2 ** (bits - 1)), limit: 2 ** (bits - 1) };
    const unsigned = { min: 0, limit: 2 ** bits };
    return [
      [`int${bits}`, signed],
      [`sint${bits}`, signed],
      [`sfixed${bits}`, signed],
      [`uint${bits}`, unsigned],
      [`fixed${bits}`, unsigned],
    ];
  }),
);

interface FieldIndex {
  /** A name in JSON wins over the same name in the schema. */
  readonly fieldByName: ReadonlyMap<string, Field>;
  readonly requiredFields: readonly Field[];
}

const fieldIndexByType = new WeakMap<Type, FieldIndex>();

/**
 * Converts JSON to the values of a message of `type`. The result contains only the fields that are
 * set.
 */
export function parseMessageJson(
  types: ProtobufTypes,
  type: Type,
  json: Json,
  path: string,
): ProtobufFieldValues {
  switch (getJsonForm(type)) {
    case 'text':
      // A Timestamp, Duration or FieldMask.
      return parseTextForm(type, json, path);
    case 'only field': {
      // A type such as StringValue or Struct, whose JSON is that of its single field.
      const field = type.fieldsArray[0] as Field;
      return { [field.name]: parseField(types, field, json, path) };
    }
    case 'value': {
      const field = type.fields[selectValueField(json, path)] as Field;
      return { [field.name]: parseItem(types, field, json, path) };
    }
    case 'any':
      return parseAnyMessage(types, json, path);
    case 'fields':
      return parseFields(types, type, json, path);
  }
}

function parseTextForm(type: Type, json: Json, path: string): ProtobufFieldValues {
  if (typeof json !== 'string') throw createMismatchError(path, `the text of a ${type.name}`, json);

  try {
    return protojson.fromJson(type, requireString(json, '')) as unknown as ProtobufFieldValues;
  } catch (error) {
    throw createErrorAtJsonPath(path, getErrorMessage(error).replace(/^\.?[\w.]+: /, ''));
  }
}

/** Chooses the field of `google.protobuf.Value` that holds this kind of JSON value. */
function selectValueField(json: Json, path: string): string {
  if (json === null) return 'null_value';
  if (typeof json === 'string') return 'string_value';
  if (typeof json === 'boolean') return 'bool_value';
  if (!(json instanceof JsonNumber)) return isArray(json) ? 'list_value' : 'struct_value';

  // A Value stores every number as a double, which users may not know. So an integer that would
  // lose digits, such as a long id, is refused.
  if (json.isInteger && !fitsInDouble(json) && !isShortestDouble(json)) {
    throw createMismatchError(path, 'a number that a double holds with all digits, or text', json);
  }
  return 'number_value';
}

const isShortestDouble = (number: JsonNumber): boolean =>
  Number.isFinite(Number(number.text)) &&
  compareNumbers(number, new JsonNumber(String(Number(number.text)))) === 0;

function parseAnyMessage(types: ProtobufTypes, json: Json, path: string): ProtobufFieldValues {
  if (!isObject(json)) throw createMismatchError(path, 'an object with @type', json);
  if (json.size === 0) return {};

  const urlPath = appendToJsonPath(path, '@type');
  if (!json.has('@type')) throw createErrorAtJsonPath(urlPath, 'is missing');
  const url = requireString(json.get('@type') ?? null, urlPath);
  const type = types.resolveTypeUrl(url, urlPath);

  const payload = new Map([...json].filter(([name]) => name !== '@type'));
  if (getJsonForm(type) === 'fields') {
    const message = parseFields(types, type, payload, path);
    return { type_url: url, value: type.encode(message).finish() };
  }

  // A well-known type with a JSON form of its own is in the member `value`.
  const unknownName = [...payload.keys()].find((name) => name !== 'value');
  if (unknownName !== undefined) {
    throw createUnknownFieldError(path, unknownName, type.name, ['value']);
  }
  const valuePath = appendToJsonPath(path, 'value');
  if (!payload.has('value')) throw createErrorAtJsonPath(valuePath, 'is missing');

  const message = parseMessageJson(types, type, payload.get('value') ?? null, valuePath);
  return { type_url: url, value: type.encode(message).finish() };
}

function parseFields(
  types: ProtobufTypes,
  type: Type,
  json: Json,
  path: string,
): ProtobufFieldValues {
  if (!isObject(json)) throw createMismatchError(path, `an object for ${type.name}`, json);

  const { fieldByName, requiredFields } = fieldIndexByType.getOrInsertComputed(type, () =>
    indexFields(type),
  );
  const message = createBareObject();

  for (const [name, value] of json) {
    const childPath = appendToJsonPath(path, name);
    const field = fieldByName.get(name);
    if (field === undefined) {
      const knownNames = type.fieldsArray.map(({ jsonName }) => jsonName);
      throw createUnknownFieldError(path, name, type.name, knownNames);
    }
    if (!setsField(value, field)) continue;

    const conflictingField =
      field.partOf?.fieldsArray.find((other) => other.name in message) ??
      (field.name in message ? field : undefined);
    if (conflictingField !== undefined) {
      const [conflictingName] =
        [...json].find(
          ([otherName, otherValue]) =>
            fieldByName.get(otherName) === conflictingField &&
            setsField(otherValue, conflictingField),
        ) ?? [];
      throw createErrorAtJsonPath(
        childPath,
        `${conflictingName} is set, too; only one of them is allowed`,
      );
    }

    message[field.name] = parseField(types, field, value, childPath);
  }

  const missingField = requiredFields.find((field) => !(field.name in message));
  if (missingField !== undefined) {
    throw createErrorAtJsonPath(
      appendToJsonPath(path, missingField.jsonName),
      'is missing, but the field is required',
    );
  }
  return message;
}

function indexFields({ fieldsArray }: Type): FieldIndex {
  const fields = fieldsArray.toReversed();
  return {
    fieldByName: new Map([
      ...fields.map((field) => [field.name, field] as const),
      ...fields.map((field) => [field.jsonName, field] as const),
    ]),
    requiredFields: fieldsArray.filter(({ required }) => required),
  };
}

const setsField = (json: Json, field: Field): boolean => json !== null || canHoldNull(field);

/**
 * Only a `Value` or `NullValue` can hold null. For other fields, null means that they are not set.
 */
const canHoldNull = ({ repeated, map, resolvedType }: Field): boolean =>
  !repeated && !map && /^\.google\.protobuf\.(?:Null)?Value$/.test(resolvedType?.fullName ?? '');

function parseField(types: ProtobufTypes, field: Field, json: Json, path: string): unknown {
  if (field.repeated) {
    if (!isArray(json)) throw createMismatchError(path, 'an array', json);
    return json.map((item, index) => parseItem(types, field, item, `${path}[${index}]`));
  }
  if (!field.map) return parseItem(types, field, json, path);

  if (!isObject(json)) throw createMismatchError(path, 'an object', json);
  const entries = createBareObject();
  for (const [name, item] of json) {
    const childPath = appendToJsonPath(path, name);
    const key = parseMapKey((field as unknown as MapField).keyType, name, childPath);
    if (key in entries) throw createErrorAtJsonPath(childPath, 'occurs twice');
    entries[key] = parseItem(types, field, item, childPath);
  }

  return entries;
}

function parseMapKey(type: string, name: string, path: string): string {
  if (type === 'string') return requireString(name, path);
  if (type !== 'bool') return String(parseInteger(type, name, path));
  if (name !== 'true' && name !== 'false') {
    throw createMismatchError(path, 'true or false as the key', name);
  }
  return name;
}

function parseItem(
  types: ProtobufTypes,
  { type, resolvedType }: Field,
  json: Json,
  path: string,
): unknown {
  if (resolvedType instanceof protobuf.Type) {
    return parseMessageJson(types, resolvedType, json, path);
  }
  if (resolvedType instanceof protobuf.Enum) return parseEnumValue(resolvedType, json, path);

  switch (type) {
    case 'bool':
      if (typeof json !== 'boolean') throw createMismatchError(path, 'true or false', json);
      return json;
    case 'string':
      if (typeof json !== 'string') throw createMismatchError(path, 'string', json);
      return requireString(json, path);
    case 'bytes':
      return parseBase64(json, path);
    case 'float':
    case 'double':
      return parseFloatingPoint(type, json, path);
    default:
      return parseInteger(type, json, path);
  }
}

function parseEnumValue(type: Enum, json: Json, path: string): number {
  if (json === null && type.fullName === '.google.protobuf.NullValue') return 0;
  if (typeof json === 'string' && Object.hasOwn(type.values, json)) {
    return type.values[json] as number;
  }

  const number = json instanceof JsonNumber ? Number(parseInteger('int32', json, path)) : undefined;
  const isClosed =
    (type as unknown as { _features: { enum_type?: string } })._features.enum_type === 'CLOSED';
  if (number !== undefined && (!isClosed || number in type.valuesById)) return number;
  throw createErrorAtJsonPath(path, `unknown enum value: ${printJson(json)}`);
}

/**
 * Accepts the standard and the URL-safe alphabet, with or without padding. Refuses text whose last
 * character has leftover bits that are not zero.
 */
function parseBase64(json: Json, path: string): Uint8Array {
  if (typeof json !== 'string') throw createMismatchError(path, 'bytes in base64', json);

  const text = json.replaceAll('-', '+').replaceAll('_', '/').replace(/==?$/, '');
  const isDecodable = /^[A-Za-z\d+/]*$/.test(text) && text.length % 4 !== 1;
  const binary = isDecodable ? atob(text) : undefined;
  if (binary === undefined || btoa(binary).replace(/==?$/, '') !== text) {
    throw createMismatchError(path, 'bytes in base64', json);
  }

  return Uint8Array.from(binary, (character) => character.charCodeAt(0));
}

/** Also accepts a number in quotes, as Protobuf's JSON format does. */
function toJsonNumber(json: Json): JsonNumber | undefined {
  if (json instanceof JsonNumber) return json;
  if (typeof json !== 'string' || json.length > MAX_DIGITS) return undefined;
  return NUMBER_PATTERN.test(json) ? new JsonNumber(json) : undefined;
}

function parseFloatingPoint(type: 'float' | 'double', json: Json, path: string): number {
  if (NON_FINITE_NUMBER_NAMES.includes(json)) return Number(json);

  const number = toJsonNumber(json);
  if (number === undefined) throw createMismatchError(path, 'a number', json);

  const value = type === 'float' ? Math.fround(Number(number.text)) : Number(number.text);
  if (!Number.isFinite(value)) {
    throw createMismatchError(path, `a number that fits into a ${type}`, json);
  }
  return value;
}

/**
 * Parses an integer and checks the range of `type`. Returns one beyond 2^53 as text, which
 * protobufjs accepts without losing digits.
 */
function parseInteger(type: string, json: Json, path: string): number | string {
  const number = toJsonNumber(json);
  const value = number && (toShortInteger(number) ?? toUnscaledInteger(number, 0));
  if (number === undefined || value === undefined) {
    throw createErrorAtJsonPath(path, `invalid integer: ${printJson(json)}`);
  }

  const { min = 0, limit = 0 } = RANGE_BY_INTEGER_TYPE.get(type) ?? {};
  if (value < min || value >= limit) {
    throw createErrorAtJsonPath(path, `out of range for ${type}: "${number.text}"`);
  }

  return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
}
