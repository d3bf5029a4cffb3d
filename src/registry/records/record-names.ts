/** The names of the types in a schema. RecordNameStrategy and TopicRecordNameStrategy derive subjects from them. */
import { tryParseJson } from '../../basics/json.ts';
import { getOrAdd } from '../../basics/map-entries.ts';
import type { SchemaVersion } from '../entities.ts';
import type { Declarations, ProtoFile } from '../formats/protobuf/file.ts';
import { parseFile } from '../formats/protobuf/parser.ts';
import { isObject, textOf } from '../json.ts';

const known = new WeakMap<SchemaVersion, readonly string[]>();

/** A Protobuf schema has a name for each of its messages, other schemas have at most one name. */
export function recordNamesOf(version: SchemaVersion): readonly string[] {
  return getOrAdd(known, version, () => namesIn(version));
}

function namesIn({ schemaType, schema }: SchemaVersion): readonly string[] {
  if (schemaType === 'PROTOBUF') return messageNames(parseFile(schema));
  const root = tryParseJson(schema);
  const name = schemaType === 'JSON' ? (isObject(root) ? textOf(root['title']) : undefined) : avroName(root);
  return name === undefined ? [] : [name];
}

/** The full names of all messages, also of those within other messages. */
export const messageNames = (file: ProtoFile): readonly string[] =>
  namesWithin(file, file.package === undefined ? '' : `${file.package}.`);

const namesWithin = ({ messages }: Declarations, prefix: string): readonly string[] =>
  messages.flatMap((message) => [prefix + message.name, ...namesWithin(message, `${prefix}${message.name}.`)]);

/** Types without a name, such as arrays, have the name of their type. */
function avroName(schema: unknown): string | undefined {
  if (Array.isArray(schema)) return 'union';
  if (!isObject(schema)) return textOf(schema);
  const [name, namespace] = [textOf(schema['name']), textOf(schema['namespace'])];
  if (name === undefined) return textOf(schema['type']);
  return name.includes('.') || !namespace ? name : `${namespace}.${name}`;
}
