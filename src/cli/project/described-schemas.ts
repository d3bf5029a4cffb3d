/** Turns the subjects of a registry into the files that `schemas` of `blumfeld.json` names. */
import { formatTruncatedList } from '../../basics/shortened.ts';
import { getErrorMessage, tryOrUndefined } from '../../basics/thrown.ts';
import { registerInOrder } from '../../library/registry/start-schemas.ts';
import { mapInBatches, type SchemaRegistry } from '../../registry/client/schema-registry.ts';
import type { ParseOptions, SchemaFormat, SchemaType } from '../../registry/formats/format.ts';
import { SCHEMA_FORMATS } from '../../registry/formats/formats.ts';
import type { SchemaWithReferences } from '../../registry/records/codec.ts';
import { getSchemaFileExtension } from '../../registry/schema-files.ts';
import { prettyPrintSchema } from '../../registry/schema-text.ts';

export interface SchemaFiles {
  readonly fileBySubject: ReadonlyMap<string, string>;
  readonly textByFile: ReadonlyMap<string, string>;
}

type Schema = Pick<SchemaWithReferences, 'schemaType' | 'schema'>;

export const MAX_LISTED_NAMES = 10;
/** Leaves room for the folders of a clone within the 260 characters of a path on Windows. */
const MAX_STEM_LENGTH = 100;
const WINDOWS_DEVICE_PATTERN = /^(?=(?:con|prn|aux|nul|com\d|lpt\d)(?:\.|$))/i;

/** Sends only GET requests. Adds to `notes` what the files cannot say. */
export async function describeSchemas(
  registry: SchemaRegistry,
  notes: string[],
): Promise<SchemaFiles> {
  const { signal } = new AbortController();
  const subjects = await registry.listSubjects({ includesDeleted: false }, signal);
  const latestSchemas = new Map(
    await mapInBatches(subjects, async ({ subject }) => {
      const schema = await registry.getSchemaByVersion(subject, 'latest', signal);
      return [subject, inlineAvroReferences(schema)] as const;
    }),
  );

  const schemas = await selectRegistrable(addReferencedSchemas(latestSchemas, notes), notes);
  return assignFiles(schemas);
}

const parseSchema = (
  { schemaType, schema }: Schema,
  references: Iterable<readonly [name: string, text: string]>,
  options: ParseOptions,
) =>
  (SCHEMA_FORMATS.find(({ type }) => type === schemaType) as SchemaFormat).parse(
    schema,
    new Map(references),
    options,
  );

/**
 * A reference in Avro may have any name, and may bring several types of any version. The project's
 * file can say none of that, so the schema itself gets these types.
 */
function inlineAvroReferences(source: SchemaWithReferences): SchemaWithReferences {
  if (source.schemaType !== 'AVRO' || source.references.length === 0) return source;

  const references = source.references.map(({ name, schema }) => [name, schema] as const);
  const schema = tryOrUndefined(() =>
    parseSchema(source, references, { isRegistered: true }).toFormat('resolved'),
  );
  return { ...source, schema: schema ?? source.schema, references: [] };
}

/** A start finds an import or a `$ref` only as a subject of that name, and so only one version of it. */
function addReferencedSchemas(
  latestSchemas: ReadonlyMap<string, SchemaWithReferences>,
  notes: string[],
): Map<string, Schema> {
  const schemas = new Map<string, Schema>(latestSchemas);
  const changedUses: string[] = [];

  for (const [subject, { schemaType, references }] of latestSchemas) {
    for (const { name, schema } of references) {
      if (!schemas.has(name)) schemas.set(name, { schemaType, schema });
      if (schemas.get(name)?.schema !== schema) changedUses.push(`${name} in ${subject}`);
    }
  }

  if (changedUses.length > 0) {
    notes.push(
      `a name has only one file, so these references get another version than today: ${formatTruncatedList(changedUses, MAX_LISTED_NAMES)}`,
    );
  }
  return schemas;
}

/**
 * Takes the steps of a start without a registry. Another registry may have accepted a schema that
 * ours refuses, and then no clone would start.
 */
async function selectRegistrable(
  schemas: ReadonlyMap<string, Schema>,
  notes: string[],
): Promise<Map<string, Schema>> {
  const accepted = new Map<string, Schema>();
  /** The texts of a subject's references, also of indirect ones, followed by its own. */
  const textsBySubject = new Map<string, (readonly [string, string])[]>();

  const files = [...schemas].map(([subject, one]) => [subject, { ...one, file: subject }] as const);
  await registerInOrder(files, async (subject, schema) => {
    const texts = schema.references.flatMap(({ name }) => textsBySubject.get(name) ?? []);
    try {
      const { text } = parseSchema(schema, texts, { isNew: true });
      textsBySubject.set(subject, [...new Map(texts), [subject, text]]);
      accepted.set(subject, schema);
    } catch (error) {
      notes.push(`left out the schema of ${subject}: ${getErrorMessage(error)}`);
    }
    return 1;
  });

  // The registry's own subjects come first, so that they give the files their names.
  return new Map([...schemas].filter(([subject]) => accepted.has(subject)));
}

/** Subjects with the same schema share a file, so that an edit reaches all of them. */
function assignFiles(schemas: ReadonlyMap<string, Schema>): SchemaFiles {
  const fileBySubject = new Map<string, string>();
  const textByFile = new Map<string, string>();
  const fileByText = new Map<string, string>();
  const lowerCaseNames = new Set<string>();

  for (const [subject, { schemaType, schema }] of schemas) {
    const text = `${prettyPrintSchema(schemaType, schema)}\n`;
    const file =
      fileByText.get(schemaType + text) ?? chooseFileName(subject, schemaType, lowerCaseNames);

    fileBySubject.set(subject, file);
    textByFile.set(file, text);
    fileByText.set(schemaType + text, file);
    lowerCaseNames.add(file.toLowerCase());
  }
  return { fileBySubject, textByFile };
}

/** A subject may have any characters, but the file has to work in a clone on every system. */
function chooseFileName(
  subject: string,
  schemaType: SchemaType,
  takenLowerCaseNames: ReadonlySet<string>,
): string {
  const ending = `.${getSchemaFileExtension(schemaType)}`;
  const stem = (subject.endsWith(ending) ? subject.slice(0, -ending.length) : subject)
    .replaceAll(/^[.-]+|^$|[^\w.-]+/g, '_')
    .replace(WINDOWS_DEVICE_PATTERN, '_')
    .slice(0, MAX_STEM_LENGTH);

  for (let number = 1; ; number++) {
    const name = `${stem}${number === 1 ? '' : `-${number}`}${ending}`;
    if (!takenLowerCaseNames.has(name.toLowerCase())) return name;
  }
}
