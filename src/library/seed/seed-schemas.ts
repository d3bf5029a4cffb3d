/**
 * The schemas that encode a seed. They come from the description and not from the running registry,
 * so that a seed is checked before anything starts, and gives the same records in every clone.
 */
import type { NewSchema, SchemaRegistry } from '../../registry/client/schema-registry.ts';
import type { RecordCodec } from '../../registry/records/codec.ts';
import { loadSchemaCodec } from '../../registry/records/codecs.ts';
import { getErrorMessage } from '../../basics/thrown.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import type { BrokerSources } from '../options.ts';
import { readSchemaFiles, registerInOrder } from '../registry/start-schemas.ts';

export type SchemaSources = Pick<BrokerSources, 'schemaRegistry' | 'imitation'>;

export interface SeedSchema {
  readonly subject: string;
  readonly codec: RecordCodec;
  /** The subject's latest version may be one that a client has registered, so this names ours. */
  fetchId(registry: SchemaRegistry): Promise<number>;
}

/** Resolves with undefined for a subject that neither `schemas` nor the profile has. */
export type SeedSchemaLoader = (subject: string) => Promise<SeedSchema | undefined>;

export async function createSeedSchemaLoader({
  schemaRegistry,
  imitation,
}: SchemaSources): Promise<SeedSchemaLoader> {
  const fileSchemas = await readFileSchemas(schemaRegistry?.schemas ?? {});
  const profileSubjects = schemaRegistry && imitation?.profile.schemas?.subjects;
  const { signal } = new AbortController();

  // Registering a schema that the subject has changes nothing, and returns its id.
  const register = async (subject: string, registry: SchemaRegistry) => {
    const schema = fileSchemas.get(subject) as NewSchema;
    const references: NewSchema['references'][number][] = [];
    for (const reference of schema.references) {
      const { version } = await register(reference.subject, registry);
      references.push({ ...reference, version });
    }
    return registry.register(subject, { ...schema, references }, signal);
  };

  return async (subject) => {
    const fileSchema = fileSchemas.get(subject);
    if (fileSchema !== undefined) {
      const codec = await loadCodec(
        `The file ${schemaRegistry?.schemas?.[subject]} (schema of ${subject})`,
        fileSchema,
        (other) => fileSchemas.get(other.subject),
      );
      return {
        subject,
        codec,
        fetchId: async (registry) => (await register(subject, registry)).id,
      };
    }

    const latest = profileSubjects?.get(subject)?.versions.at(-1);
    if (latest === undefined) return undefined;
    return {
      subject,
      codec: await loadCodec(`The schema of ${subject}`, latest, (other) =>
        profileSubjects
          ?.get(other.subject)
          ?.versions.find(({ version }) => version === other.version),
      ),
      fetchId: async (registry) =>
        (await registry.getSchemaByVersion(subject, latest.version, signal)).id,
    };
  };
}

/** Returns what a start registers, with the references that it finds among the files. */
async function readFileSchemas(
  pathBySubject: Readonly<Record<string, string>>,
): Promise<ReadonlyMap<string, NewSchema>> {
  const schemas = new Map<string, NewSchema>();
  await registerInOrder(
    readSchemaFiles(pathBySubject, new NodeFiles()),
    async (subject, schema) => {
      schemas.set(subject, schema);
      return 0;
    },
  );
  return schemas;
}

async function loadCodec(
  label: string,
  schema: NewSchema,
  findReferenced: (reference: NewSchema['references'][number]) => NewSchema | undefined,
): Promise<RecordCodec> {
  const references: { name: string; schema: string }[] = [];
  const names = new Set<string>();
  const addReferences = (referrer: NewSchema): void => {
    for (const reference of referrer.references) {
      const referenced = findReferenced(reference);
      if (referenced === undefined || names.has(reference.name)) continue;

      names.add(reference.name);
      addReferences(referenced);
      references.push({ name: reference.name, schema: referenced.schema });
    }
  };
  addReferences(schema);

  try {
    return await loadSchemaCodec({
      schemaType: schema.schemaType,
      schema: schema.schema,
      references,
    });
  } catch (error) {
    throw new SettingsError(`${label} is no valid schema: ${getErrorMessage(error)}`);
  }
}
