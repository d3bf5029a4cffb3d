/**
 * The names of the types in a schema. RecordNameStrategy and TopicRecordNameStrategy derive
 * subjects from them.
 */
import { tryParseJson } from '../../basics/json.ts';
import type { SchemaVersion } from '../entities.ts';
import type { Declarations, ProtoFile } from '../formats/protobuf/file.ts';
import { parseProtoFile } from '../formats/protobuf/parser.ts';
import { isObject, asString } from '../json.ts';

const namesByVersion = new WeakMap<SchemaVersion, readonly string[]>();

/** A Protobuf schema has a name for each of its messages, other schemas have at most one name. */
export function getRecordNames(version: SchemaVersion): readonly string[] {
  return namesByVersion.getOrInsertComputed(version, () => parseRecordNames(version));
}

function parseRecordNames({ schemaType, schema }: SchemaVersion): readonly string[] {
  if (schemaType === 'PROTOBUF') return listMessageNames(parseProtoFile(schema));

  const root = tryParseJson(schema);
  const name = schemaType === 'JSON' ? getJsonSchemaTitle(root) : getAvroName(root);
  return name === undefined ? [] : [name];
}

/** The full names of all messages, also of those within other messages. */
export const listMessageNames = (file: ProtoFile): readonly string[] =>
  listNestedNames(file, file.package === undefined ? '' : `${file.package}.`);

const listNestedNames = ({ messages }: Declarations, prefix: string): readonly string[] =>
  messages.flatMap((message) => [
    prefix + message.name,
    ...listNestedNames(message, `${prefix}${message.name}.`),
  ]);

const getJsonSchemaTitle = (schema: unknown): string | undefined =>
  isObject(schema) ? asString(schema['title']) : undefined;

/**
 * The full name of an Avro schema's root type. For an unnamed type, returns its kind, such as
 * `array` or `union`.
 */
function getAvroName(schema: unknown): string | undefined {
  if (Array.isArray(schema)) return 'union';
  if (!isObject(schema)) return asString(schema);

  const name = asString(schema['name']);
  const namespace = asString(schema['namespace']);
  if (name === undefined) return asString(schema['type']);
  return name.includes('.') || !namespace ? name : `${namespace}.${name}`;
}
