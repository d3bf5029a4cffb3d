/** Schemas from files, which are registered when a broker starts, and after each reset. */
import type { NewSchema, SchemaRegistry } from '../../registry/client/schema-registry.ts';
import type { SchemaReference } from '../../registry/entities.ts';
import { findUndefinedAvroTypeNames } from '../../registry/formats/avro/parse.ts';
import type { SchemaType } from '../../registry/formats/format.ts';
import { schemaTypeFromPath } from '../../registry/schema-files.ts';
import { InvalidText, readTextFile } from '../../basics/file-text.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Files } from '../../world/files.ts';

interface FileSchema extends Pick<NewSchema, 'schemaType' | 'schema'> {
  readonly file: string;
}

export type SchemaFiles = readonly (readonly [subject: string, schema: FileSchema])[];

/**
 * Registers the schemas that do not exist yet. Rejects with SettingsError if the registry refuses
 * one.
 */
export type SchemaRegistrar = (registry: SchemaRegistry) => Promise<void>;

/** Reads the files at once. Throws like `readSchemaFiles`. */
export function createSchemaRegistrar(
  pathBySubject: Readonly<Record<string, string>>,
  files: Pick<Files, 'readFile'>,
): SchemaRegistrar {
  const schemas = readSchemaFiles(pathBySubject, files);
  const { signal } = new AbortController();
  return (registry) =>
    registerInOrder(
      schemas,
      async (subject, schema) => (await registry.register(subject, schema, signal)).version,
    );
}

/** Throws SettingsError if a file cannot be read or has an unknown ending. */
export function readSchemaFiles(
  pathBySubject: Readonly<Record<string, string>>,
  files: Pick<Files, 'readFile'>,
): SchemaFiles {
  return Object.entries(pathBySubject).map(([subject, file]): [string, FileSchema] => {
    const schemaType = schemaTypeFromPath(file);
    const throwSchemaFileError = (reason: string): never => {
      throw new SettingsError(`The file ${file} (schema of ${subject}) ${reason}`);
    };

    if (schemaType === undefined) {
      return throwSchemaFileError('does not end with .avsc, .proto or .json');
    }

    try {
      const schema = readTextFile(files, file);
      return [subject, { file, schemaType, schema }];
    } catch (error) {
      if (error instanceof InvalidText) return throwSchemaFileError(error.problem);
      return throwSchemaFileError(`cannot be read: ${getErrorMessage(error)}`);
    }
  });
}

/**
 * Registers all schemas, each after those that it refers to. A schema that uses the name of another
 * subject gets a reference to the version that `registerOne` has returned for it.
 */
export async function registerInOrder(
  schemaFiles: SchemaFiles,
  registerOne: (subject: string, schema: NewSchema) => Promise<number>,
): Promise<void> {
  const schemas = new Map(schemaFiles);
  const referenceBySubject = new Map<string, SchemaReference>();

  const register = async (
    subject: string,
    referrerChain: readonly string[],
  ): Promise<SchemaReference> => {
    const existingReference = referenceBySubject.get(subject);
    if (existingReference !== undefined) return existingReference;

    const { file, schemaType, schema } = schemas.get(subject) as FileSchema;
    const throwSchemaFileError = (reason: string): never => {
      throw new SettingsError(
        `The file ${file} (schema of ${subject}) cannot be registered: ${reason}`,
      );
    };

    if (referrerChain.includes(subject)) {
      const cycle = referrerChain.slice(referrerChain.indexOf(subject) + 1);
      return throwSchemaFileError(`it refers to itself through ${cycle.join(' and ')}`);
    }

    const references: SchemaReference[] = [];
    const refersTo = createReferenceCheck(schemaType, schema);
    for (const otherSubject of schemas.keys()) {
      if (otherSubject !== subject && refersTo(otherSubject)) {
        references.push(await register(otherSubject, [...referrerChain, subject]));
      }
    }

    try {
      const version = await registerOne(subject, { schemaType, schema, references });
      const reference = { name: subject, subject, version };
      referenceBySubject.set(subject, reference);
      return reference;
    } catch (error) {
      return throwSchemaFileError(getErrorMessage(error));
    }
  };

  for (const subject of schemas.keys()) await register(subject, []);
}

/**
 * The check says whether the schema uses the type (Avro), the import (Protobuf) or the `$ref` (JSON
 * Schema) with a name.
 */
function createReferenceCheck(schemaType: SchemaType, schema: string): (name: string) => boolean {
  if (schemaType === 'AVRO') {
    const typeNames = new Set(findUndefinedAvroTypeNames(schema));
    // Within its namespace, a type needs only its short name.
    return (name) => typeNames.has(name) || typeNames.has(name.slice(name.lastIndexOf('.') + 1));
  }

  const pattern =
    schemaType === 'JSON' ? /"\$ref"\s*:\s*"([^"#]+)/g : /\bimport\s+(?:public\s+)?["']([^"']+)/g;
  const names = new Set(Array.from(schema.matchAll(pattern), ([, name]) => name));
  return (name) => names.has(name);
}
