/** What Kafka Connect's JsonConverter writes: a `payload`, and the `schema` that describes it. */
import { isArray, isObject, type Json, type JsonObject } from '../../basics/json-text.ts';
import { findConnectFieldShape, findConnectTypeShape } from './connect-types.ts';
import type { Place } from './places.ts';
import {
  BOOLEAN_SHAPE,
  buildBytesShape,
  buildDecimalShape,
  buildIntegerShape,
  buildRecordShape,
  EMPTY_OBJECT,
  FLOAT_SHAPE,
  NUMBER_SHAPE,
  signedRangeOf,
  TEXT_SHAPE,
  toRequiredField,
  type ValueShape,
} from './value-shape.ts';

interface ConnectSchema {
  readonly json: JsonObject;
  readonly shape: ValueShape;
  /** The fields of a struct, the `items` of an array, or the `keys` and `values` of a map. */
  readonly children: ReadonlyMap<string, ConnectSchema>;
}

interface Envelope {
  readonly schema: ConnectSchema;
  readonly payload: Json;
}

const SHAPE_BY_PRIMITIVE = new Map<Json | undefined, ValueShape>([
  ['int32', buildIntegerShape(signedRangeOf(32))],
  ['int64', buildIntegerShape(signedRangeOf(64))],
  ['float', FLOAT_SHAPE],
  ['double', NUMBER_SHAPE],
  ['boolean', BOOLEAN_SHAPE],
  ['string', TEXT_SHAPE],
  ['bytes', buildBytesShape('base64')],
]);

/** For a decimal that declares none. It is the most that common databases take. */
const DEFAULT_PRECISION = 38;
const MAX_PRECISION = 1000;

/** What a sink needs of a schema, besides its children and its default. */
const NEEDED_MEMBERS = new Set(['type', 'optional', 'name', 'version', 'field']);
const NEEDED_PARAMETER_PATTERN =
  /^(?:scale|length|allowed|connect\.decimal\.precision|__debezium\.source\.column\.(?:name|type|length|scale))$/;

/** Only the schema decides. Whether the payload fits it depends on values that may be hidden. */
export function findEnvelope(json: Json): Envelope | undefined {
  if (!isObject(json) || json.size !== 2) return undefined;

  const payload = json.get('payload');
  const schema = payload === undefined ? undefined : parseSchema(json.get('schema'), true);
  return schema && { schema, payload: payload ?? null };
}

function parseSchema(json: Json | undefined, isRoot = false): ConnectSchema | undefined {
  if (!isObject(json)) return undefined;

  const children = new Map<string, ConnectSchema>();
  for (const [name, childJson] of listChildren(json)) {
    const child = parseSchema(childJson);
    if (child === undefined || typeof name !== 'string') return undefined;
    children.set(name, child);
  }

  const shape = buildShape(json, children);
  if (shape === undefined) return undefined;

  const isNullable = json.get('optional') === true && !isRoot;
  return { json, children, shape: isNullable ? { ...shape, getConstant: () => null } : shape };
}

function listChildren(
  json: JsonObject,
): readonly (readonly [Json | undefined, Json | undefined])[] {
  const fields = json.get('fields');
  switch (json.get('type')) {
    case 'struct':
      if (!isArray(fields)) return [[undefined, undefined]];
      return fields.map((field) => [isObject(field) ? field.get('field') : undefined, field]);
    case 'array':
      return [['items', json.get('items')]];
    case 'map':
      return ['keys', 'values'].map((name) => [name, json.get(name)]);
    default:
      return [];
  }
}

function buildShape(json: JsonObject, children: ConnectSchema['children']): ValueShape | undefined {
  const type = json.get('type') ?? null;
  const name = json.get('name');
  const parameters = json.get('parameters');
  const getChild = (childName: string): ConnectSchema => children.get(childName) as ConnectSchema;

  if (type === 'struct') {
    return buildRecordShape(() =>
      [...children].map(([field, { shape }]) => [
        field,
        toRequiredField(findConnectFieldShape(name, field, 'base64') ?? shape),
      ]),
    );
  }
  if (type === 'array') {
    return { getConstant: () => [], getItemShape: () => getChild('items').shape };
  }
  if (type === 'map') {
    const hasTextKeys = getChild('keys').json.get('type') === 'string';
    return {
      getConstant: () => (hasTextKeys ? EMPTY_OBJECT : []),
      getEntryShape: () => getChild('values').shape,
      entryNameShape: getChild('keys').shape,
      hasPairs: true,
    };
  }

  if (type === 'bytes' && name === 'org.apache.kafka.connect.data.Decimal') {
    const readParameter = (parameter: string): number =>
      Math.trunc(Number(isObject(parameters) ? parameters.get(parameter) : undefined));
    const precision = readParameter('connect.decimal.precision');
    const isUsable = precision > 0 && precision <= MAX_PRECISION;
    const scale = readParameter('scale') || 0;
    return buildDecimalShape(isUsable ? precision : DEFAULT_PRECISION, scale, 'base64');
  }
  return findConnectTypeShape(type, name, parameters) ?? SHAPE_BY_PRIMITIVE.get(type);
}

interface SchemaMasks {
  /** False drops the texts that no sink needs, such as `doc`, because they may quote data. */
  readonly keepsDocumentation: boolean;
  maskDefault(json: Json, shape: ValueShape, place: Place): Json;
  onChange(): void;
}

/** Gives each default the mask of its field. `place` is that of the values that `schema` describes. */
export function maskEnvelopeSchema(schema: ConnectSchema, place: Place, masks: SchemaMasks): Json {
  const { json, shape, children } = schema;
  const isStruct = json.get('type') === 'struct';

  const maskMember = (name: string, value: Json): Json | undefined => {
    if (isStruct && name === 'fields') {
      return [...children].map(([field, child]) =>
        maskEnvelopeSchema(child, place.getChild(field), masks),
      );
    }
    const child = isStruct ? undefined : children.get(name);
    if (child !== undefined) return maskEnvelopeSchema(child, place, masks);

    if (name === 'default' && value !== null) {
      if (place.action !== 'keep') masks.onChange();
      return masks.maskDefault(value, shape, place) ?? undefined;
    }
    if (masks.keepsDocumentation || NEEDED_MEMBERS.has(name)) return value;

    const parameters =
      name === 'parameters' && isObject(value)
        ? new Map([...value].filter(([parameter]) => NEEDED_PARAMETER_PATTERN.test(parameter)))
        : undefined;
    if (parameters?.size !== (isObject(value) ? value.size : -1)) masks.onChange();
    return parameters?.size === 0 ? undefined : parameters;
  };

  const masked = new Map<string, Json>();
  for (const [name, value] of json) {
    const maskedValue = maskMember(name, value);
    if (maskedValue !== undefined) masked.set(name, maskedValue);
  }
  return masked;
}
