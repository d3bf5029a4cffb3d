/** Maps the types of schemas to the extensions of their files, and back. */
import type { SchemaType } from './formats/format.ts';
import { getOwnValue } from '../basics/own-value.ts';

const SCHEMA_TYPE_BY_EXTENSION: Readonly<Record<string, SchemaType>> = {
  avsc: 'AVRO',
  proto: 'PROTOBUF',
  json: 'JSON',
};

/** Returns undefined for endings other than `.avsc`, `.proto` and `.json`. */
export const schemaTypeFromPath = (path: string): SchemaType | undefined =>
  getOwnValue(SCHEMA_TYPE_BY_EXTENSION, path.slice(path.lastIndexOf('.') + 1).toLowerCase());

export const getSchemaFileExtension = (schemaType: SchemaType): string | undefined =>
  Object.entries(SCHEMA_TYPE_BY_EXTENSION).find(([, type]) => type === schemaType)?.[0];
