/** `blumfeld schema`: shows, checks and changes the schemas of any registry. */
import { RegistryRefusal } from '../../registry/client/registry-requests.ts';
import type { NewSchema, RegisteredSchema } from '../../registry/client/schema-registry.ts';
import { problemsIn } from '../../registry/schema-problems.ts';
import { readable } from '../../registry/schema-text.ts';
import { clientCommand } from '../client/command.ts';
import { EXIT, Failure } from '../client/failure.ts';
import { clusterRegistry, missingAsUndefined, namedRegistry, REGISTRY_FLAGS, type RegistrySession } from '../client/registry.ts';
import { FILE_FLAGS, schemaIn } from '../client/schema-file.ts';
import { toggle, type Values } from '../flags.ts';
import { diff } from './differences.ts';

const FLAGS = {
  deleted: toggle('includes what is deleted, but not permanently', { of: 'list' }),
  permanent: toggle('makes it impossible to restore the schema, or to read its records', { of: 'delete' }),
  ...FILE_FLAGS,
  ...REGISTRY_FLAGS,
};

type Given = Values<typeof FLAGS>;

interface Subcommand {
  /** How to write the arguments, which follow the subcommand. */
  readonly usage: string;
  readonly least: number;
  readonly most: number;
  run(call: RegistrySession, names: readonly string[], values: Given): Promise<void>;
}

const SUBCOMMANDS: Readonly<Record<string, Subcommand>> = {
  list: { usage: '[SUBJECT]', least: 0, most: 1, run: list },
  show: { usage: 'SUBJECT [VERSION]', least: 1, most: 2, run: show },
  register: { usage: 'SUBJECT FILE', least: 2, most: 2, run: register },
  check: { usage: 'SUBJECT FILE', least: 2, most: 2, run: check },
  delete: { usage: 'SUBJECT [VERSION]', least: 1, most: 2, run: remove },
  diff: { usage: 'SUBJECT [VERSION|FILE] [VERSION|FILE]', least: 1, most: 3, run: diff },
};

/** Number of requests at the same time. */
const AT_ONCE = 8;

export const SCHEMA = clientCommand({
  choices: [Object.keys(SUBCOMMANDS)],
  usage: '[SUBJECT] [VERSION|FILE]',
  about: 'manages the schemas of any schema registry; `list SUBJECT` prints its versions, and `show ID` a schema',
  flags: FLAGS,
  refuses: () => true,
  action(values, [name = '', ...names]) {
    if (!['register', 'check', 'diff'].includes(name) && (values.type !== undefined || values.reference.length > 0))
      throw new Error(
        `--${values.type === undefined ? 'reference' : 'type'} describes a file, and blumfeld schema ${name} takes none`,
      );
    const { usage, least, most, run } = SUBCOMMANDS[name] as Subcommand;
    if (names.length < least || names.length > most) throw new Error(`Write blumfeld schema ${name} ${usage}`);
    const named = namedRegistry(values, process.env);
    return async (session) => {
      const registry = named ?? (await clusterRegistry(session.client));
      await run({ ...session, registry, signal: new AbortController().signal }, names, values);
    };
  },
});

async function list(call: RegistrySession, [subject]: readonly string[], values: Given): Promise<void> {
  const { registry, signal, out, isJson } = call;
  if (subject !== undefined) return listVersions(call, subject, values.deleted);
  const subjects = await registry.subjects(values.deleted, signal);
  const rows = await allOf(subjects, async ({ subject: name, isDeleted }) => {
    const latest = isDeleted ? undefined : await registry.version(name, 'latest', signal);
    return { subject: name, version: latest?.version ?? null, id: latest?.id ?? null, type: latest?.schemaType ?? null };
  });
  if (isJson) for (const row of rows) await out.json(row);
  else
    await out.table(
      ['SUBJECT', 'VERSION', 'ID', 'TYPE'],
      rows.map((row) => [row.subject, row.version ?? 'deleted', row.id, row.type]),
    );
}

async function listVersions(
  { registry, signal, out, isJson }: RegistrySession,
  subject: string,
  withDeleted: boolean,
): Promise<void> {
  const versions = (await registry.versions(subject, signal)).filter(({ isDeleted }) => withDeleted || !isDeleted);
  const rows = await allOf(versions, async ({ version, isDeleted }) => ({
    ...shownSchema(await registry.version(subject, version, signal)),
    isDeleted,
  }));
  if (isJson) for (const { schema: _, ...row } of rows) await out.json(row);
  else
    await out.table(
      ['VERSION', 'ID', 'TYPE', 'REGISTERED', 'REFERENCES'],
      rows.map((row) => [
        `${row.version}${row.isDeleted ? ' (deleted)' : ''}`,
        row.id,
        row.type,
        row.registered,
        row.references.map((one) => `${one.name}=${one.subject}:${one.version}`).join(' ') || null,
      ]),
    );
}

async function allOf<T, R>(items: readonly T[], ask: (item: T) => Promise<R>): Promise<readonly R[]> {
  const answers: R[] = [];
  for (let from = 0; from < items.length; from += AT_ONCE)
    answers.push(...(await Promise.all(items.slice(from, from + AT_ONCE).map(ask))));
  return answers;
}

const shownSchema = ({ schemaType: type, registeredMs, ...schema }: RegisteredSchema) => ({
  ...schema,
  type,
  registered: registeredMs === undefined ? null : new Date(registeredMs).toISOString(),
});

async function show(
  { registry, signal, out, isJson }: RegistrySession,
  [subject = '', version]: readonly string[],
): Promise<void> {
  const isId = /^\d+$/.test(subject) && version === undefined;
  const found = isId
    ? await registry.schema(Number(subject), signal)
    : await registry.version(subject, versionOf(version), signal);
  if (!isJson) await out.write(`${readable(found.schemaType, found.schema)}\n`);
  else if ('subject' in found) await out.json(shownSchema(found));
  else await out.json({ ...found, usedBy: await registry.versionsWithId(found.id, signal) });
}

function versionOf(text = 'latest'): number | 'latest' {
  if (text === 'latest') return text;
  if (!/^[1-9]\d*$/.test(text)) throw new Failure(`${text} is not a version; use 1 or more, or latest`, EXIT.misused);
  return Number(text);
}

async function register(call: RegistrySession, [subject = '', file = '']: readonly string[], values: Given): Promise<void> {
  const { registry, signal, out, isJson } = call;
  const schema = await schemaIn(file, values, call);
  try {
    const { id, version } = await registry.register(subject, schema, signal);
    if (isJson) await out.json({ subject, version, id });
    else await out.line(`Version ${version} of ${subject} has id ${id}`);
  } catch (error) {
    // The reasons of a check are easier to read.
    if (error instanceof RegistryRefusal && error.kind === 'conflict') await requireCompatible(call, subject, file, schema);
    throw error;
  }
}

async function check(call: RegistrySession, [subject = '', file = '']: readonly string[], values: Given): Promise<void> {
  const { registry, signal, out, isJson } = call;
  const level = await requireCompatible(call, subject, file, await schemaIn(file, values, call));
  const exists = (await missingAsUndefined(() => registry.versions(subject, signal))) !== undefined;
  if (isJson) await out.json({ subject, isCompatible: true, level, version: null, problems: [] });
  else if (exists) await out.line(`${file} is compatible with ${subject} (${level})`);
  else await out.line(`There is no subject ${subject} yet, so ${file} is compatible`);
}

/** Returns the compatibility level. Prints the reasons if the schema is incompatible, and then throws a Failure. */
async function requireCompatible(
  call: RegistrySession,
  subject: string,
  file: string,
  schema: NewSchema,
): Promise<string | null> {
  const { registry, signal, out, isJson } = call;
  const [messages, { level }] = await Promise.all([
    registry.incompatibilities(subject, schema, signal),
    registry.level(subject, signal),
  ]);
  if (messages.length === 0) return level;
  const { version, problems } = problemsIn(messages, schema.schema);
  const texts = problems.map(({ text }) => text);
  const details = { version: version === undefined ? null : Number(version), problems: texts };
  if (isJson) await out.json({ subject, isCompatible: false, level, ...details });
  else for (const text of texts) await out.line(text);
  const than = version === undefined ? subject : `version ${version} of ${subject}`;
  throw new Failure(`${file} is incompatible with ${than} (${level})`);
}

async function remove(
  { registry, signal, out, isJson }: RegistrySession,
  [subject = '', text]: readonly string[],
  values: Given,
): Promise<void> {
  const isPermanent = values.permanent;
  const given = text === undefined ? undefined : versionOf(text);
  const version = given === 'latest' ? (await registry.version(subject, given, signal)).version : given;
  await registry.delete({ subject, version }, isPermanent, signal);
  const what = version === undefined ? `subject ${subject}` : `version ${version} of ${subject}`;
  if (isJson) await out.json({ subject, version: version ?? null, deleted: true, permanent: isPermanent });
  else await out.line(`Deleted ${what}${isPermanent ? ' permanently' : ''}`);
}
