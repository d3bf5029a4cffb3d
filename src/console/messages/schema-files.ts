/** Reads the `.proto` and `.avsc` files that the user has chosen, and finds out how they refer to each other. */
import { getErrorMessage } from '../../basics/thrown.ts';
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

interface Outlined {
  readonly file: SchemaFile;
  /** What other files call it: Protobuf imports a file, and Avro refers to the types in it. */
  readonly names: readonly string[];
  readonly imports: readonly string[];
}

const outlined = (files: readonly SchemaFile[], isAvro: boolean): Promise<Outlined[]> =>
  Promise.all(
    files.map(async (file) => {
      const { messages = [], imports = [] } = (await outlineOf(file.schema, isAvro).catch(() => undefined)) ?? {};
      return isAvro ? { file, names: messages, imports } : { file, names: [file.name], imports: imports.map(nameIn) };
    }),
  );

/** Within its namespace, an Avro type needs only its short name. */
const needs = ({ imports }: Outlined, { file, names }: Outlined): boolean =>
  imports.some((one) => names.some((name) => name === one || (!isProtobuf(file) && name.endsWith(`.${one}`))));

/**
 * A new file replaces one with the same name or Avro type, and those of the other format. A pasted schema has no name, and stays.
 * The main file comes first: the one with the name `wanted`, or else the newest one that no other file needs.
 */
export async function joined(
  earlier: readonly SchemaFile[],
  added: readonly SchemaFile[],
  wanted: string | undefined,
): Promise<readonly SchemaFile[]> {
  const isAvro = !isProtobuf(added[0]);
  const kept = earlier.filter(
    (one) =>
      one.schema.trim() !== '' && !added.some(({ name }) => name === one.name) && (one.name === '' || isProtobuf(one) !== isAvro),
  );
  const newer = await outlined(added, isAvro);
  const taken = new Set(newer.flatMap(({ names }) => names));
  const all = [...newer, ...(await outlined(kept, isAvro)).filter(({ names }) => !names.some((name) => taken.has(name)))];
  const rankOf = (one: Outlined): number => (one.file.name === wanted ? 0 : 1 + Number(all.some((other) => needs(other, one))));
  return all.toSorted((a, b) => rankOf(a) - rankOf(b)).map(({ file }) => file);
}

/** Some tools of Windows write UTF-16. */
async function textIn(file: File): Promise<string> {
  const content = new Uint8Array(await file.arrayBuffer());
  const [first, second] = content;
  if (first === 0xfe || first === 0) return new TextDecoder('utf-16be').decode(content);
  return new TextDecoder(first === 0xff || second === 0 ? 'utf-16le' : 'utf-8').decode(content);
}

export const messagesOf = async ({ name, schema = '' }: DataFormat): Promise<readonly string[]> =>
  name === 'protobuf' ? (await outlineOf(schema)).messages : [];

/** Returns each file after those that it imports, under the name by which it is imported. */
export async function referencesOf({ name, schema }: DataFormat, others: readonly SchemaFile[]): Promise<readonly SchemaFile[]> {
  if (schema === undefined) return [];
  if (name === 'avro') return neededFirst(await outlined(others, true));
  const references: SchemaFile[] = [];
  const seen = new Set<string>();
  const addImports = async (text: string): Promise<void> => {
    for (const path of (await outlineOf(text)).imports) {
      const file = others.find((one) => one.name === nameIn(path));
      if (file === undefined || seen.has(path)) continue;
      seen.add(path);
      await addImports(file.schema).catch((error: unknown) => {
        throw new Error(`${path}: ${getErrorMessage(error)}`, { cause: error });
      });
      references.push({ name: path, schema: file.schema });
    }
  };
  await addImports(schema);
  return references;
}

/** Files that need each other keep their order, and the parser then names the undefined type. */
function neededFirst(files: readonly Outlined[]): readonly SchemaFile[] {
  const first = files.find((one) => !files.some((other) => needs(one, other))) ?? files[0];
  return first === undefined ? [] : [first.file, ...neededFirst(files.filter((one) => one !== first))];
}
