/** `blumfeld schema diff`: compares versions of a subject, or a version and a file. */
import type { NewSchema } from '../../registry/client/schema-registry.ts';
import { comparedLines, type Line, readable } from '../../registry/schema-text.ts';
import { Failure } from '../client/failure.ts';
import type { RegistrySession } from '../client/registry.ts';
import { type FileValues, schemaIn } from '../client/schema-file.ts';

/** Unchanged lines around each change. */
const CONTEXT = 3;

interface Compared {
  readonly name: string;
  readonly schema: Pick<NewSchema, 'schemaType' | 'schema'>;
}

/** Compares the last two versions, or the given ones. A single version or file is compared with the latest version. */
export async function diff(
  call: RegistrySession,
  [subject = '', ...given]: readonly string[],
  values: FileValues,
): Promise<void> {
  const { registry, signal, out, isJson } = call;
  const compared = async (text: string): Promise<Compared> => {
    if (!/^(?:\d+|latest)$/.test(text)) return { name: text, schema: await schemaIn(text, values, call) };
    const schema = await registry.version(subject, text === 'latest' ? text : Number(text), signal);
    return { name: `version ${schema.version}`, schema };
  };
  const [before, after] = await Promise.all((await sidesOf(call, subject, given)).map(compared));
  if (before === undefined || after === undefined)
    throw new Failure(`${subject} has only one version; name a file to compare it with`);
  const { schemaType, schema } = after.schema;
  const lines = comparedLines(readable(before.schema.schemaType, before.schema.schema, schema), readable(schemaType, schema));
  const changes = lines.filter(({ change }) => change !== undefined);
  if (isJson) await out.json({ subject, from: before.name, to: after.name, changes });
  else if (changes.length === 0) await out.line(`${before.name} and ${after.name} of ${subject} have no differences`);
  else await out.write(`--- ${subject}, ${before.name}\n+++ ${subject}, ${after.name}\n${withContext(lines)}`);
}

async function sidesOf(
  { registry, signal }: RegistrySession,
  subject: string,
  given: readonly string[],
): Promise<readonly string[]> {
  if (given.length === 2) return given;
  // A file is newer than all versions.
  if (given.length === 1) return /^\d+$/.test(given[0] ?? '') ? [...given, 'latest'] : ['latest', ...given];
  const versions = (await registry.versions(subject, signal)).filter(({ isDeleted }) => !isDeleted);
  return versions.slice(-2).map(({ version }) => String(version));
}

const MARKS = { added: '+', removed: '-' };

function withContext(lines: readonly Line[]): string {
  const changed = lines.flatMap(({ change }, index) => (change === undefined ? [] : [index]));
  const shown = new Set(
    changed.flatMap((index) => Array.from({ length: 2 * CONTEXT + 1 }, (_unused, offset) => index - CONTEXT + offset)),
  );
  return lines
    .map(({ text, change }, index) => {
      if (shown.has(index)) return `${change === undefined ? ' ' : MARKS[change]} ${text}\n`;
      return shown.has(index - 1) || index === 0 ? '  …\n' : '';
    })
    .join('');
}
