/** The schema formats that the registry supports, in the order in which it lists them. */
import { avroFormat } from './avro/avro.ts';
import type { SchemaFormat } from './format.ts';
import { jsonSchemaFormat } from './json/json-schema.ts';
import { protobufFormat } from './protobuf/protobuf.ts';

export const SCHEMA_FORMATS: readonly SchemaFormat[] = [
  jsonSchemaFormat,
  protobufFormat,
  avroFormat,
];
