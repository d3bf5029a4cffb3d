/** Reads the `.proto` and `.avsc` files that the user has chosen, and finds out how they refer to each other. */
import { messageOf } from '../../basics/thrown.ts';
import type { WholeSchema } from '../../registry/records/codec.ts';
import type { DataFormat } from '../../registry/records/plain/data-format.ts';
import { bytes } from '../formatting.ts';
import { outlineOf } from '../schemas/decoding.ts';

export type SchemaFile = WholeSchema['references'][number];

/** A browser stores about 5 MB for a site. */
const MOST_BYTES = 1_000_000;

/** Browsers tell only the name of a file, without its folder. */
const nameIn = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

/** The main file comes first. */
export function filesOf(format: DataFormat | undefined): readonly SchemaFile[] {
  const { file, schema, references = [] } = format ?? {};
  if (file === undefined || schema === undefined) return [];
  return [{ name: file, schema }, ...references.map((one) => ({ ...one, name: nameIn(one.name) }))];
}

export async function readFiles(files: readonly File[]): Promise<readonly SchemaFile[]> {
  const other = files.find(({ name }) => !/\.(?:proto|avsc)$/i.test(name));
  if (other !== undefined) throw new Error(`${other.name} is neither a .proto file nor an .avsc file; paste its content instead`);
  const size = files.reduce((sum, file) => sum + file.size, 0);
  if (size > MOST_BYTES) throw new Error(`The files have ${bytes(size)}; choose at most ${bytes(MOST_BYTES)}`);
  return Promise.all(files.map(async (file) => ({ name: file.name, schema: await textIn(file) })));
}

export const isProtobuf = (file: SchemaFile | undefined): boolean => /\.proto$/i.test(file?.name ?? '');

/** A new file replaces one with the same name, and those of the other format. A pasted schema has no name, and stays. */
export const joined = (earlier: readonly SchemaFile[], added: readonly SchemaFile[]): readonly SchemaFile[] => {
  const kept = earlier.filter(
    (one) =>
      one.schema.trim() !== '' &&
      !added.some(({ name }) => name === one.name) &&
      (one.name === '' || isProtobuf(one) === isProtobuf(added[0])),
  );
  return [...added, ...kept];
};

/** Some tools of Windows write UTF-16. */
async function textIn(file: File): Promise<string> {
  const content = new Uint8Array(await file.arrayBuffer());
  const [first, second] = content;
  if (first === 0xfe || first === 0) return new TextDecoder('utf-16be').decode(content);
  return new TextDecoder(first === 0xff || second === 0 ? 'utf-16le' : 'utf-8').decode(content);
}

/** The main file is the one with the name `wanted`, or else one that no other file imports. */
export async function withMainFirst(files: readonly SchemaFile[], wanted: string | undefined): Promise<readonly SchemaFile[]> {
  const outlines = await Promise.all(files.map(({ schema }) => outlineOf(schema).catch(() => undefined)));
  const imported = outlines.flatMap((outline) => outline?.imports.map(nameIn) ?? []);
  const rankOf = ({ name }: SchemaFile): number => (name === wanted ? 0 : 1 + Number(imported.includes(name)));
  return files.toSorted((a, b) => rankOf(a) - rankOf(b));
}

export const messagesOf = async ({ name, schema = '' }: DataFormat): Promise<readonly string[]> =>
  name === 'protobuf' ? (await outlineOf(schema)).messages : [];

/** Returns each file after those that it imports, under the name by which it is imported. */
export async function referencesOf({ name, schema }: DataFormat, others: readonly SchemaFile[]): Promise<readonly SchemaFile[]> {
  if (schema === undefined) return [];
  if (name === 'avro') return others;
  const references: SchemaFile[] = [];
  const seen = new Set<string>();
  const addImports = async (text: string): Promise<void> => {
    for (const path of (await outlineOf(text)).imports) {
      const file = others.find((one) => one.name === nameIn(path));
      if (file === undefined || seen.has(path)) continue;
      seen.add(path);
      await addImports(file.schema).catch((error: unknown) => {
        throw new Error(`${path}: ${messageOf(error)}`, { cause: error });
      });
      references.push({ name: path, schema: file.schema });
    }
  };
  await addImports(schema);
  return references;
}
