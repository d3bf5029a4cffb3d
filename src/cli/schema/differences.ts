/** `blumfeld schema diff`: compares versions of a subject, or a version and a file. */
import type { NewSchema } from '../../registry/client/schema-registry.ts';
import { type DiffLine, diffSchemas } from '../../registry/schema-text.ts';
import { Failure } from '../client/failure.ts';
import type { RegistrySession } from '../client/registry.ts';
import { type SchemaFileFlagValues, readSchemaFile } from '../client/schema-file.ts';

/** Unchanged lines around each change. */
const CONTEXT_LINES = 3;

interface DiffSide {
  readonly name: string;
  readonly schema: NewSchema;
  /** True for a file without `--reference`, which says nothing about its references. */
  readonly lacksReferences?: boolean;
}

/**
 * Compares the last two versions, or the given ones. A single version or file is compared with the
 * latest version.
 */
export async function printSchemaDiff(
  session: RegistrySession,
  [subject = '', ...versionsOrFiles]: readonly string[],
  values: SchemaFileFlagValues,
): Promise<void> {
  const { registry, signal, output, isJson } = session;

  const loadSide = async (text: string): Promise<DiffSide> => {
    if (!/^(?:\d+|latest)$/.test(text)) {
      const schema = await readSchemaFile(text, values, session);
      return { name: text, schema, lacksReferences: schema.references.length === 0 };
    }
    const version = text === 'latest' ? text : Number(text);
    const schema = await registry.getVersion(subject, version, signal);
    return { name: `version ${schema.version}`, schema };
  };

  const sideNames = await resolveDiffSides(session, subject, versionsOrFiles);
  const [oldSide, newSide] = await Promise.all(sideNames.map(loadSide));
  if (oldSide === undefined || newSide === undefined) {
    throw new Failure(`${subject} has only one version; name a file to compare it with`);
  }

  const ignoredParts = oldSide.lacksReferences || newSide.lacksReferences ? { references: [] } : {};
  const lines = diffSchemas(
    { ...oldSide.schema, ...ignoredParts },
    { ...newSide.schema, ...ignoredParts },
  );
  const changes = lines.filter(({ change }) => change !== undefined);

  if (isJson) {
    await output.writeJson({ subject, from: oldSide.name, to: newSide.name, changes });
  } else if (changes.length === 0) {
    await output.writeLine(`${oldSide.name} and ${newSide.name} of ${subject} have no differences`);
  } else {
    const header = `--- ${subject}, ${oldSide.name}\n+++ ${subject}, ${newSide.name}\n`;
    await output.write(`${header}${formatDiffWithContext(lines)}`);
  }
}

async function resolveDiffSides(
  { registry, signal }: RegistrySession,
  subject: string,
  versionsOrFiles: readonly string[],
): Promise<readonly string[]> {
  if (versionsOrFiles.length === 2) return versionsOrFiles;
  // A single argument is compared with the latest version. A numbered version is the old side, and
  // a file is the new side.
  if (versionsOrFiles.length === 1) {
    return /^\d+$/.test(versionsOrFiles[0] ?? '')
      ? [...versionsOrFiles, 'latest']
      : ['latest', ...versionsOrFiles];
  }

  const versions = (await registry.listVersions(subject, signal)).filter(
    ({ isDeleted }) => !isDeleted,
  );
  return versions.slice(-2).map(({ version }) => String(version));
}

const MARKER_BY_CHANGE = { added: '+', removed: '-' };

function formatDiffWithContext(lines: readonly DiffLine[]): string {
  const visibleIndexes = new Set<number>();
  for (const [index, { change }] of lines.entries()) {
    if (change === undefined) continue;
    for (let i = index - CONTEXT_LINES; i <= index + CONTEXT_LINES; i++) visibleIndexes.add(i);
  }

  return lines
    .map(({ text, change }, index) => {
      if (visibleIndexes.has(index)) {
        const marker = change === undefined ? ' ' : MARKER_BY_CHANGE[change];
        return `${marker} ${text}\n`;
      }
      const startsGap = visibleIndexes.has(index - 1) || index === 0;
      return startsGap ? '  …\n' : '';
    })
    .join('');
}
