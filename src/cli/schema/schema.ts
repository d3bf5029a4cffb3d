/** `blumfeld schema`: shows, checks and changes the schemas of any registry. */
import { noteRegistryUse } from '../../library/run/registry-use.ts';
import { ignoreNotFound, RegistryRefusal } from '../../registry/client/registry-requests.ts';
import {
  mapInBatches,
  type NewSchema,
  type RegisteredSchema,
} from '../../registry/client/schema-registry.ts';
import { parseSchemaProblems } from '../../registry/schema-problems.ts';
import { prettyPrintSchema } from '../../registry/schema-text.ts';
import { defineClientCommand } from '../client/command.ts';
import { EXIT_CODE, Failure } from '../client/failure.ts';
import { openClusterRegistry, REGISTRY_FLAGS, type RegistrySession } from '../client/registry.ts';
import { SCHEMA_FILE_FLAGS, readSchemaFile } from '../client/schema-file.ts';
import { booleanFlag, type FlagValues } from '../framework/flags.ts';
import { printSchemaDiff } from './differences.ts';

const FLAGS = {
  deleted: booleanFlag('includes what is deleted, but not permanently', {
    onlyForSubcommand: 'list',
  }),
  permanent: booleanFlag('makes it impossible to restore the schema, or to read its records', {
    onlyForSubcommand: 'delete',
  }),
  ...SCHEMA_FILE_FLAGS,
  ...REGISTRY_FLAGS,
};

type SchemaFlagValues = FlagValues<typeof FLAGS>;

interface Subcommand {
  /** The arguments after the subcommand, as shown in the error for a wrong number of them. */
  readonly usage: string;
  readonly minArgs: number;
  readonly maxArgs: number;
  run(session: RegistrySession, args: readonly string[], values: SchemaFlagValues): Promise<void>;
}

const SUBCOMMANDS: Readonly<Record<string, Subcommand>> = {
  list: { usage: '[SUBJECT]', minArgs: 0, maxArgs: 1, run: listSubjects },
  show: { usage: 'SUBJECT [VERSION]', minArgs: 1, maxArgs: 2, run: showSchema },
  register: { usage: 'SUBJECT FILE', minArgs: 2, maxArgs: 2, run: registerSchema },
  check: { usage: 'SUBJECT FILE', minArgs: 2, maxArgs: 2, run: checkSchema },
  delete: { usage: 'SUBJECT [VERSION]', minArgs: 1, maxArgs: 2, run: deleteSchema },
  diff: {
    usage: 'SUBJECT [VERSION|FILE] [VERSION|FILE]',
    minArgs: 1,
    maxArgs: 3,
    run: printSchemaDiff,
  },
};

export const SCHEMA_COMMAND = defineClientCommand({
  positionalChoices: [Object.keys(SUBCOMMANDS)],
  usage: '[SUBJECT] [VERSION|FILE]',
  description:
    'manages the schemas of any schema registry; `list SUBJECT` prints its versions, and `show ID` a schema',
  commonFlags: ['schema-registry', 'bootstrap-server', 'json'],
  flags: FLAGS,
  usesCluster: (_values, hasNamedRegistry) => !hasNamedRegistry,
  createAction(values, [subcommand = '', ...args]) {
    const { usage, minArgs, maxArgs, run } = SUBCOMMANDS[subcommand] as Subcommand;
    if (args.length < minArgs || args.length > maxArgs) {
      throw new Error(`Write blumfeld schema ${subcommand} ${usage}`);
    }

    return async (session) => {
      if (session.target.registry === undefined) noteRegistryUse();
      const registry =
        session.target.registry?.client ?? (await openClusterRegistry(session.client));
      await run({ ...session, registry, signal: new AbortController().signal }, args, values);
    };
  },
});

async function listSubjects(
  session: RegistrySession,
  [subject]: readonly string[],
  values: SchemaFlagValues,
): Promise<void> {
  const { registry, signal, output, isJson } = session;
  if (subject !== undefined) return listVersions(session, subject, values.deleted);

  const subjects = await registry.listSubjects({ includesDeleted: values.deleted }, signal);
  const rows = await mapInBatches(subjects, async ({ subject: name, isDeleted }) => {
    const latestSchema = isDeleted ? undefined : await registry.getVersion(name, 'latest', signal);
    return {
      subject: name,
      version: latestSchema?.version ?? null,
      id: latestSchema?.id ?? null,
      type: latestSchema?.schemaType ?? null,
    };
  });

  if (isJson) {
    for (const row of rows) await output.writeJson(row);
  } else {
    await output.writeTable(
      ['SUBJECT', 'VERSION', 'ID', 'TYPE'],
      rows.map((row) => [row.subject, row.version ?? 'deleted', row.id, row.type]),
    );
  }
}

async function listVersions(
  { registry, signal, output, isJson }: RegistrySession,
  subject: string,
  includesDeleted: boolean,
): Promise<void> {
  const versions = (await registry.listVersions(subject, signal)).filter(
    ({ isDeleted }) => includesDeleted || !isDeleted,
  );
  const rows = await mapInBatches(versions, async ({ version, isDeleted }) => ({
    ...toSchemaRow(await registry.getVersion(subject, version, signal)),
    isDeleted,
  }));

  if (isJson) {
    for (const { schema: _schema, ...row } of rows) await output.writeJson(row);
  } else {
    await output.writeTable(
      ['VERSION', 'ID', 'TYPE', 'REGISTERED', 'REFERENCES'],
      rows.map((row) => [
        `${row.version}${row.isDeleted ? ' (deleted)' : ''}`,
        row.id,
        row.type,
        row.registered,
        formatReferences(row.references) || null,
      ]),
    );
  }
}

const formatReferences = (references: RegisteredSchema['references']): string =>
  references.map(({ name, subject, version }) => `${name}=${subject}:${version}`).join(' ');

const toSchemaRow = ({ schemaType: type, registeredMs, ...schema }: RegisteredSchema) => ({
  ...schema,
  type,
  registered: registeredMs === undefined ? null : new Date(registeredMs).toISOString(),
});

async function showSchema(
  { registry, signal, output, isJson }: RegistrySession,
  [subject = '', version]: readonly string[],
): Promise<void> {
  const isId = /^\d+$/.test(subject) && version === undefined;
  const schema = isId
    ? await registry.getSchemaById(Number(subject), signal)
    : await registry.getVersion(subject, parseVersion(version), signal);

  if (!isJson) {
    await output.write(`${prettyPrintSchema(schema.schemaType, schema.schema)}\n`);
  } else if ('subject' in schema) {
    await output.writeJson(toSchemaRow(schema));
  } else {
    await output.writeJson({
      ...schema,
      usedBy: await registry.listVersionsById(schema.id, signal),
    });
  }
}

function parseVersion(text = 'latest'): number | 'latest' {
  if (text === 'latest') return text;
  if (!/^[1-9]\d*$/.test(text)) {
    throw new Failure(`${text} is not a version; use 1 or more, or latest`, EXIT_CODE.usageError);
  }
  return Number(text);
}

async function registerSchema(
  session: RegistrySession,
  [subject = '', file = '']: readonly string[],
  values: SchemaFlagValues,
): Promise<void> {
  const { registry, signal, output, isJson } = session;
  const schema = await readSchemaFile(file, values, session);

  try {
    const { id, version } = await registry.register(subject, schema, signal);
    if (isJson) await output.writeJson({ subject, version, id });
    else await output.writeLine(`Version ${version} of ${subject} has id ${id}`);
  } catch (error) {
    // 'conflict' may mean an incompatible schema. A compatibility check gives clearer reasons.
    if (error instanceof RegistryRefusal && error.kind === 'conflict') {
      await requireCompatible(session, subject, file, schema);
    }
    throw error;
  }
}

async function checkSchema(
  session: RegistrySession,
  [subject = '', file = '']: readonly string[],
  values: SchemaFlagValues,
): Promise<void> {
  const { registry, signal, output, isJson } = session;
  const schema = await readSchemaFile(file, values, session);
  const level = await requireCompatible(session, subject, file, schema);
  const subjectExists =
    (await ignoreNotFound(() => registry.listVersions(subject, signal))) !== undefined;

  if (isJson) {
    await output.writeJson({ subject, isCompatible: true, level, version: null, problems: [] });
  } else if (subjectExists) {
    await output.writeLine(`${file} is compatible with ${subject} (${level})`);
  } else {
    await output.writeLine(`There is no subject ${subject} yet, so ${file} is compatible`);
  }
}

/**
 * Checks the schema against the subject, and returns the subject's compatibility level. If it is
 * incompatible, prints the reasons and throws a Failure.
 */
async function requireCompatible(
  session: RegistrySession,
  subject: string,
  file: string,
  schema: NewSchema,
): Promise<string | null> {
  const { registry, signal, output, isJson } = session;
  const [messages, { level }] = await Promise.all([
    registry.findIncompatibilities(subject, schema, signal),
    registry.getCompatibilityLevel(subject, signal),
  ]);
  if (messages.length === 0) return level;

  const { version, problems } = parseSchemaProblems(messages, schema.schema);
  const problemTexts = problems.map(({ text }) => text);
  const details = {
    version: version === undefined ? null : Number(version),
    problems: problemTexts,
  };
  if (isJson) {
    await output.writeJson({ subject, isCompatible: false, level, ...details });
  } else {
    for (const text of problemTexts) await output.writeLine(text);
  }

  const comparisonTarget = version === undefined ? subject : `version ${version} of ${subject}`;
  throw new Failure(`${file} is incompatible with ${comparisonTarget} (${level})`);
}

async function deleteSchema(
  { registry, signal, output, isJson }: RegistrySession,
  [subject = '', versionText]: readonly string[],
  values: SchemaFlagValues,
): Promise<void> {
  const isPermanent = values.permanent;
  const requestedVersion = versionText === undefined ? undefined : parseVersion(versionText);
  const version =
    requestedVersion === 'latest'
      ? (await registry.getVersion(subject, requestedVersion, signal)).version
      : requestedVersion;
  await registry.delete({ subject, version }, { isPermanent }, signal);

  const deletedLabel =
    version === undefined ? `subject ${subject}` : `version ${version} of ${subject}`;
  if (isJson) {
    await output.writeJson({
      subject,
      version: version ?? null,
      deleted: true,
      permanent: isPermanent,
    });
  } else {
    await output.writeLine(`Deleted ${deletedLabel}${isPermanent ? ' permanently' : ''}`);
  }
}
