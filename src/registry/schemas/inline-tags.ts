/** Finds the tags that the text of a schema gives to its records and fields, such as `PII`. */
import { tryParseJson } from '../../basics/json.ts';
import type { SchemaContent } from '../entities.ts';
import type { Declarations, ProtoOption, ProtoValue } from '../formats/protobuf/file.ts';
import { parseProtoFile } from '../formats/protobuf/parser.ts';
import { asArray, asString, isObject } from '../json.ts';

export interface InlineTag {
  /** The record or field that has the tag. */
  readonly path: string;
  readonly tag: string;
}

const TAGS_PROPERTY = 'confluent:tags';
const META_OPTION_PATTERN = /^\.?confluent\.\w+_meta$/;

/** Lists the tags in a schema. Its text has to be valid, and in its canonical form. */
export function listInlineTags({
  schemaType,
  schema,
}: Pick<SchemaContent, 'schemaType' | 'schema'>): readonly InlineTag[] {
  if (!schema.includes('tags')) return [];
  if (schemaType === 'PROTOBUF') return listProtobufTags(parseProtoFile(schema), '');

  const root = tryParseJson(schema);
  return schemaType === 'JSON' ? listJsonSchemaTags(root, '#') : listAvroTags(root, '');
}

const toTags = (path: string, tags: unknown): readonly InlineTag[] =>
  [tags].flat().flatMap((tag) => (typeof tag === 'string' ? [{ path, tag }] : []));

function listAvroTags(type: unknown, outerNamespace: string): readonly InlineTag[] {
  if (Array.isArray(type)) return type.flatMap((branch) => listAvroTags(branch, outerNamespace));
  if (!isObject(type)) return [];
  if (type['fields'] === undefined) {
    return listAvroTags(type['items'] ?? type['values'], outerNamespace);
  }

  const namespace = asString(type['namespace']) ?? outerNamespace;
  const recordName = [namespace, asString(type['name'])].filter(Boolean).join('.');
  const fieldTags = asArray(type['fields'])
    .filter(isObject)
    .flatMap((field) => [
      ...toTags(`${recordName}.${asString(field['name'])}`, field[TAGS_PROPERTY]),
      ...listAvroTags(field['type'], namespace),
    ]);
  return [...toTags(recordName, type[TAGS_PROPERTY]), ...fieldTags];
}

function listJsonSchemaTags(node: unknown, path: string): readonly InlineTag[] {
  if (typeof node !== 'object' || node === null) return [];
  return Object.entries(node).flatMap(([name, value]) =>
    name === TAGS_PROPERTY ? toTags(path, value) : listJsonSchemaTags(value, `${path}/${name}`),
  );
}

const listProtobufTags = ({ messages }: Declarations, prefix: string): readonly InlineTag[] =>
  messages.flatMap((message) => {
    const path = prefix + message.name;
    const fields = [...message.fields, ...message.oneofs.flatMap((oneof) => oneof.fields)];
    return [
      ...listOptionTags(path, message.options),
      ...fields.flatMap(({ name, options }) => listOptionTags(`${path}.${name}`, options)),
      ...listProtobufTags(message, `${path}.`),
    ];
  });

/** Reads both `(confluent.field_meta).tags = "PII"` and `(confluent.field_meta) = {tags: "PII"}`. */
const listOptionTags = (path: string, options: readonly ProtoOption[]): readonly InlineTag[] =>
  options.flatMap(({ path: [option, member], value }) => {
    if (!META_OPTION_PATTERN.test(option.name)) return [];
    if (member !== undefined) return member.name === 'tags' ? toTags(path, value) : [];
    return value instanceof Map ? toTags(path, value.get('tags') as ProtoValue) : [];
  });
