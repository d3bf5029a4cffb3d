/** Makes the schema of each edited file the latest version of its subject. */
import { registerInOrder, type SchemaFiles } from '../../../library/registry/start-schemas.ts';
import { ignoreNotFound } from '../../../registry/client/registry-requests.ts';
import type { NewSchema, SchemaRegistry } from '../../../registry/client/schema-registry.ts';
import { parseSchemaProblems } from '../../../registry/schema-problems.ts';

const { signal } = new AbortController();

const findLatestVersion = async (
  registry: SchemaRegistry,
  subject: string,
): Promise<number | undefined> =>
  (await ignoreNotFound(() => registry.getVersion(subject, 'latest', signal)))?.version;

function describeIncompatibility(messages: readonly string[], { schema }: NewSchema): string {
  const { version, problems } = parseSchemaProblems(messages, schema);
  const fieldNames = new Set(problems.flatMap(({ field }) => field?.name ?? []));
  const reason =
    fieldNames.size > 0 ? `the field ${[...fieldNames].join(', ')}` : (problems[0]?.text ?? '');
  const other = version === undefined ? 'an earlier version' : `version ${version}`;
  return `; production would refuse it, because it is incompatible with ${other}: ${reason}`;
}

/**
 * Registers the schemas even if they are incompatible, because the other branch's schema would
 * otherwise keep the broker from starting. No version is deleted, so all records stay readable.
 */
export async function applySchemaEdits(
  registry: SchemaRegistry,
  schemas: SchemaFiles,
  isEdited: (subject: string) => boolean,
  report: (line: string) => void,
): Promise<void> {
  const changedSubjects = new Set<string>();

  const register = async (subject: string, schema: NewSchema): Promise<number> => {
    const registerForced = (isLatest = false) =>
      registry.register(subject, schema, signal, { isForced: true, isLatest });

    const formerVersion = await findLatestVersion(registry, subject);
    const mustBeLatest =
      isEdited(subject) || schema.references.some((one) => changedSubjects.has(one.subject));
    const incompatibilities =
      mustBeLatest && formerVersion !== undefined
        ? await registry.findIncompatibilities(subject, schema, signal)
        : [];

    let { version } = await registerForced();
    if (mustBeLatest && version < (formerVersion ?? 0)) ({ version } = await registerForced(true));
    if (mustBeLatest) changedSubjects.add(subject);

    if (version > (formerVersion ?? 0)) {
      const caveat =
        incompatibilities.length > 0 ? describeIncompatibility(incompatibilities, schema) : '';
      report(`registered version ${version} of ${subject}${caveat}`);
    }

    // A schema that has returned has two versions. References take the one that a registration
    // finds, so that the next start finds the referring schema unchanged.
    return mustBeLatest ? (await registerForced()).version : version;
  };

  await registerInOrder(schemas, register);
}
