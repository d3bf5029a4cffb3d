/** Recognizes what Kafka Connect's JsonConverter writes: a `schema`, and a `payload` that fits it. */
import {
  isArray,
  isObject,
  type Json,
  JsonNumber,
  type JsonObject,
} from '../../basics/json-text.ts';

export interface ConnectSchema {
  readonly type: string;
  /** Empty if the type has no name. */
  readonly name: string;
  readonly parameters: JsonObject;
  readonly allowsNull: boolean;
  /** The fields of a struct, the `items` of an array, or the `keys` and `values` of a map. */
  readonly children: ReadonlyMap<string, ConnectSchema>;
}

export const DECIMAL_NAME = 'org.apache.kafka.connect.data.Decimal';

const PRIMITIVE_TYPE_PATTERN = /^(?:int(?:8|16|32|64)|float|double|boolean|string|bytes)$/;
/**
 * Matches e-mail addresses. A schema that was inferred from data can have one as a field's name.
 * Such a schema is not recognized, so that it is masked as plain JSON.
 */
const ADDRESS_PATTERN = /.@.+\./;

/**
 * Whether the object has the members `schema` and `payload`, like the envelope that JsonConverter
 * writes.
 */
export const resemblesConnectEnvelope = (object: JsonObject): boolean =>
  isObject(object.get('schema')) && object.has('payload');

/**
 * Returns the schema of an envelope. Returns undefined if it is invalid, if the payload does not
 * fit it, or if there are further members; `schema` may then be user data.
 */
export function parseEnvelopeSchema(envelope: JsonObject): ConnectSchema | undefined {
  const schema = envelope.size === 2 ? parseSchema(envelope.get('schema')) : undefined;
  return fitsSchema(envelope.get('payload'), schema) ? schema : undefined;
}

function parseSchema(json: Json | undefined): ConnectSchema | undefined {
  if (!isObject(json)) return undefined;

  const type = json.get('type');
  if (typeof type !== 'string') return undefined;
  const childEntries = listChildren(type, json);
  if (childEntries === undefined) return undefined;

  const children = new Map<string, ConnectSchema>();
  for (const [childName, childJson] of childEntries) {
    const child = parseSchema(childJson);
    if (child === undefined || typeof childName !== 'string') return undefined;
    if (children.has(childName) || ADDRESS_PATTERN.test(childName)) return undefined;
    children.set(childName, child);
  }

  const name = json.get('name');
  const parameters = json.get('parameters');
  const defaultValue = json.get('default') ?? null;
  const schema: ConnectSchema = {
    type,
    name: typeof name === 'string' ? name : '',
    parameters: isObject(parameters) ? parameters : new Map(),
    allowsNull: json.get('optional') === true || defaultValue !== null,
    children,
  };
  return defaultValue === null || fitsSchema(defaultValue, schema) ? schema : undefined;
}

type ChildEntry = readonly [name: Json | undefined, schema: Json | undefined];

function listChildren(type: string, json: JsonObject): readonly ChildEntry[] | undefined {
  if (PRIMITIVE_TYPE_PATTERN.test(type)) return [];
  if (type === 'array') return [['items', json.get('items')]];
  if (type === 'map') return ['keys', 'values'].map((name) => [name, json.get(name)]);

  const fields = json.get('fields');
  if (type !== 'struct' || !isArray(fields)) return undefined;
  return fields.map((field) => [isObject(field) ? field.get('field') : undefined, field]);
}

function fitsSchema(json: Json | undefined, schema: ConnectSchema | undefined): boolean {
  if (schema === undefined) return false;
  if (json === undefined || json === null) return schema.allowsNull;

  const { type, name, children } = schema;
  switch (type) {
    case 'struct':
      return (
        isObject(json) &&
        [...children].every(([field, child]) => fitsSchema(json.get(field), child))
      );
    case 'array':
      return isArray(json) && json.every((item) => fitsSchema(item, children.get('items')));
    case 'map': {
      const entries: Json = isObject(json) ? [...json] : json;
      const fitsEntry = (entry: Json): boolean =>
        isArray(entry) &&
        entry.length === 2 &&
        fitsSchema(entry[0], children.get('keys')) &&
        fitsSchema(entry[1], children.get('values'));
      return isArray(entries) && entries.every(fitsEntry);
    }
    case 'bytes':
      if (json instanceof JsonNumber) return name === DECIMAL_NAME;
      return typeof json === 'string' && Buffer.from(json, 'base64').toString('base64') === json;
    case 'string':
      return typeof json === 'string';
    case 'boolean':
      return typeof json === 'boolean';
    case 'float':
    case 'double':
      return (
        json instanceof JsonNumber || json === 'NaN' || json === 'Infinity' || json === '-Infinity'
      );
    default:
      return json instanceof JsonNumber;
  }
}
