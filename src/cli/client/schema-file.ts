/** Reads a new schema from a file, with the flags `--type` and `--reference`. */
import { decodeTextFileStrictly } from '../../basics/file-text.ts';
import type { NewSchema } from '../../registry/client/schema-registry.ts';
import type { Reference } from '../../registry/entities.ts';
import type { SchemaType } from '../../registry/formats/format.ts';
import { schemaTypeOf } from '../../registry/schema-files.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { NodeFiles } from '../../world/node-files.ts';
import { repeated, single, type Values } from '../flags.ts';
import { EXIT, Failure } from './failure.ts';
import type { RegistrySession } from './registry.ts';

export const FILE_FLAGS = {
  type: single('TYPE', '`register`, `check`, `diff`: `avro`, `protobuf` or `json`', {
    otherwise: 'by the ending of FILE: `.avsc`, `.proto` or `.json`',
  }),
  reference: repeated('NAME=SUBJECT[:VERSION]', '`register`, `check`: a schema to which FILE refers as NAME'),
};

export type FileValues = Values<typeof FILE_FLAGS>;

/** Reads a schema from a file, or from standard input if its name is `-`. */
export async function schemaIn(file: string, values: FileValues, { registry, signal }: RegistrySession): Promise<NewSchema> {
  const given = values.type?.toUpperCase();
  const schemaType = given ?? schemaTypeOf(file) ?? (file === '-' ? 'AVRO' : undefined);
  if (schemaType === undefined || !['AVRO', 'PROTOBUF', 'JSON'].includes(schemaType))
    throw new Failure(
      given === undefined
        ? `${file} does not end with .avsc, .proto or .json; name its type with --type avro, protobuf or json`
        : `--type ${values.type} is not one of avro, protobuf, json`,
      EXIT.misused,
    );
  const references = await Promise.all(
    values.reference.map(async (text): Promise<Reference> => {
      const [, name, subject, version] = /^([^=]+)=(.+?)(?::(\d+))?$/.exec(text) ?? [];
      if (name === undefined || subject === undefined)
        throw new Failure(`--reference ${text} is not valid; write NAME=SUBJECT or NAME=SUBJECT:VERSION`, EXIT.misused);
      const latest = async (): Promise<number> => (await registry.version(subject, 'latest', signal)).version;
      return { name, subject, version: version === undefined ? await latest() : Number(version) };
    }),
  );
  return { schemaType: schemaType as SchemaType, schema: await textIn(file), references };
}

export async function textIn(file: string): Promise<string> {
  const bytes = await bytesIn(file);
  try {
    return decodeTextFileStrictly(bytes);
  } catch (error) {
    throw new Failure(`${file === '-' ? 'Standard input' : file}: ${getErrorMessage(error)}`, EXIT.misused);
  }
}

async function bytesIn(file: string): Promise<Buffer> {
  if (file === '-') return Buffer.concat((await process.stdin.toArray()) as Buffer[]);
  try {
    return new NodeFiles().readFile(file);
  } catch {
    throw new Failure(`${file} cannot be read`, EXIT.misused);
  }
}
