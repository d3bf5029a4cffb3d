/** The checks of the config `validateFields`, with the messages of Confluent's registry. */
import type { SchemaContent } from '../entities.ts';
import { invalidSchemaError } from '../errors.ts';
import { parseProtoFile } from '../formats/protobuf/parser.ts';
import { isObject, asArray, asString } from '../json.ts';

const RESERVED_PROPERTY = 'confluent:reserved';

/**
 * Checks the names in the metadata property `confluent:reserved`: those of the previous version
 * have to stay in it, and no top-level field may use one. `content` must have the canonical text.
 */
export function findReservedFieldProblems(
  content: SchemaContent,
  previousContent: SchemaContent | undefined,
): readonly string[] {
  const reservedNames = listReservedNames(content);
  const fields = listTopLevelFields(content);
  if (content.schemaType === 'JSON' && fields.some((name) => name.startsWith('$$'))) {
    throw invalidSchemaError(
      'Invalid schema of type JSON, details: Field names cannot start with $$ prefix',
    );
  }

  const removedNames = listReservedNames(previousContent).filter(
    (name) => !reservedNames.includes(name),
  );
  const conflictingNames = reservedNames.filter((name) => fields.includes(name));
  return [
    ...removedNames.map(
      (name) =>
        `The new schema has reserved field ${name} removed from its metadata which is present in the old schema's metadata.`,
    ),
    ...conflictingNames.map(
      (name) => `The new schema has field that conflicts with the reserved field ${name}.`,
    ),
  ];
}

function listReservedNames(content: SchemaContent | undefined): readonly string[] {
  const names = content?.metadata?.properties?.[RESERVED_PROPERTY]?.split(',') ?? [];
  return [...new Set(names.map((name) => name.trim()))].filter((name) => name !== '');
}

function listTopLevelFields({ schemaType, schema }: SchemaContent): readonly string[] {
  if (schemaType === 'PROTOBUF') {
    return parseProtoFile(schema)
      .messages.flatMap(({ fields, oneofs }) => [
        ...fields,
        ...oneofs.flatMap((oneof) => oneof.fields),
      ])
      .map(({ name }) => name);
  }

  const json: unknown = JSON.parse(schema);
  if (!isObject(json)) return [];
  if (schemaType === 'JSON') {
    return isObject(json['properties']) ? Object.keys(json['properties']) : [];
  }
  return asArray(json['fields']).flatMap((field) =>
    isObject(field) ? (asString(field['name']) ?? []) : [],
  );
}
