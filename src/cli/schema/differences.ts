/** `blumfeld schema diff`: compares versions of a subject, or a version and a file. */
import type { NewSchema } from '../../registry/client/schema-registry.ts';
import { diffLines, type DiffLine, prettyPrintSchema } from '../../registry/schema-text.ts';
import { Failure } from '../client/failure.ts';
import type { RegistrySession } from '../client/registry.ts';
import { type SchemaFileFlagValues, readSchemaFile } from '../client/schema-file.ts';

/** Unchanged lines around each change. */
const CONTEXT_LINES = 3;

interface DiffSide {
  readonly name: string;
  readonly schema: Pick<NewSchema, 'schemaType' | 'schema'>;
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
      return { name: text, schema: await readSchemaFile(text, values, session) };
    }
    const schema = await registry.getVersion(
      subject,
      text === 'latest' ? text : Number(text),
      signal,
    );
    return { name: `version ${schema.version}`, schema };
  };
  const [oldSide, newSide] = await Promise.all(
    (await resolveDiffSides(session, subject, versionsOrFiles)).map(loadSide),
  );
  if (oldSide === undefined || newSide === undefined) {
    throw new Failure(`${subject} has only one version; name a file to compare it with`);
  }
  const { schemaType, schema } = newSide.schema;
  const lines = diffLines(
    prettyPrintSchema(oldSide.schema.schemaType, oldSide.schema.schema, schema),
    prettyPrintSchema(schemaType, schema),
  );
  const changes = lines.filter(({ change }) => change !== undefined);
  if (isJson) {
    await output.writeJson({ subject, from: oldSide.name, to: newSide.name, changes });
  } else if (changes.length === 0) {
    await output.writeLine(`${oldSide.name} and ${newSide.name} of ${subject} have no differences`);
  } else {
    await output.write(
      `--- ${subject}, ${oldSide.name}\n+++ ${subject}, ${newSide.name}\n${formatDiffWithContext(lines)}`,
    );
  }
}

async function resolveDiffSides(
  { registry, signal }: RegistrySession,
  subject: string,
  versionsOrFiles: readonly string[],
): Promise<readonly string[]> {
  if (versionsOrFiles.length === 2) return versionsOrFiles;
  // A file is newer than all versions.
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
  const changedIndexes = lines.flatMap(({ change }, index) =>
    change === undefined ? [] : [index],
  );
  const visibleIndexes = new Set(
    changedIndexes.flatMap((index) =>
      Array.from(
        { length: 2 * CONTEXT_LINES + 1 },
        (_unused, offset) => index - CONTEXT_LINES + offset,
      ),
    ),
  );
  return lines
    .map(({ text, change }, index) => {
      if (visibleIndexes.has(index)) {
        return `${change === undefined ? ' ' : MARKER_BY_CHANGE[change]} ${text}\n`;
      }
      return visibleIndexes.has(index - 1) || index === 0 ? '  …\n' : '';
    })
    .join('');
}
