/** The checks of the config `validateFields`, with the messages of Confluent's registry. */
import type { Content } from '../entities.ts';
import { invalidSchema } from '../errors.ts';
import { parseFile } from '../formats/protobuf/parser.ts';
import { isObject, listOf, textOf } from '../json.ts';

const RESERVED = 'confluent:reserved';

/** A name that was reserved has to stay reserved, and no field may have it. `content` has the canonical text. */
export function reservationProblems(content: Content, previous: Content | undefined): readonly string[] {
  const [reserved, fields] = [reservedIn(content), topLevelFields(content)];
  if (content.schemaType === 'JSON' && fields.some((name) => name.startsWith('$$')))
    throw invalidSchema('Invalid schema of type JSON, details: Field names cannot start with $$ prefix');
  return [
    ...reservedIn(previous)
      .filter((name) => !reserved.includes(name))
      .map(
        (name) =>
          `The new schema has reserved field ${name} removed from its metadata which is present in the old schema's metadata.`,
      ),
    ...reserved
      .filter((name) => fields.includes(name))
      .map((name) => `The new schema has field that conflicts with the reserved field ${name}.`),
  ];
}

function reservedIn(content: Content | undefined): readonly string[] {
  const names = content?.metadata?.properties?.[RESERVED]?.split(',') ?? [];
  return [...new Set(names.map((name) => name.trim()))].filter((name) => name !== '');
}

function topLevelFields({ schemaType, schema }: Content): readonly string[] {
  if (schemaType === 'PROTOBUF')
    return parseFile(schema)
      .messages.flatMap(({ fields, oneofs }) => [...fields, ...oneofs.flatMap((oneof) => oneof.fields)])
      .map(({ name }) => name);
  const json: unknown = JSON.parse(schema);
  if (!isObject(json)) return [];
  if (schemaType === 'JSON') return isObject(json['properties']) ? Object.keys(json['properties']) : [];
  return listOf(json['fields']).flatMap((field) => (isObject(field) ? (textOf(field['name']) ?? []) : []));
}
