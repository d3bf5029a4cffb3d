/** Shows a version of a subject, or its differences from another version. */
import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import type { SubjectDescription, VersionDescription } from '../../control/operations/schemas.ts';
import { comparedLines, type Line, readable } from '../../registry/schema-text.ts';
import { at } from '../control-client.ts';
import { counted } from '../formatting.ts';
import { choose, here } from '../here.ts';
import { CopyButton } from '../parts/copy.tsx';
import { Select } from '../parts/fields.tsx';
import { Problem } from '../parts/states.tsx';
import { plain } from '../plain.ts';
import { useWatched } from '../watching.ts';
import { piecesOf } from './syntax.ts';

interface SchemaViewProps {
  readonly subject: SubjectDescription;
  readonly shown: VersionDescription;
}

export function SchemaView({ subject, shown }: SchemaViewProps): JSX.Element {
  const { since = '' } = here.value.query;
  const { value: before, error } = useWatched<VersionDescription>(
    since === '' ? undefined : at`subjects/${subject.subject}/versions/${since}`,
    60_000,
  );
  const text = useMemo(() => readable(shown.schemaType, shown.schema), [shown.schema]);
  const versions = subject.versions.toReversed();
  const nameOf = ({ version, isDeleted }: SubjectDescription['versions'][number]): string =>
    `${version}${version === versions[0]?.version ? ' (latest)' : ''}${isDeleted ? ' (deleted)' : ''}`;
  return (
    <>
      <div class="filters">
        <Select
          aria-label="Version"
          value={String(shown.version)}
          options={versions.map((one) => [String(one.version), `Version ${nameOf(one)}`] as const)}
          onChange={(version) => choose({ version })}
        />
        {versions.length > 1 && (
          <Select
            aria-label="Compare with"
            value={since}
            options={[
              ['', 'Whole schema'],
              ...versions
                .filter(({ version }) => version !== shown.version)
                .map((one) => [String(one.version), `Changes since version ${nameOf(one)}`] as const),
            ]}
            onChange={(version) => choose({ since: version })}
          />
        )}
        <span class="room" />
        <CopyButton text={text} label="Copy the schema" />
      </div>
      {error !== undefined && <Problem error={error} />}
      {since === '' ? (
        <pre class="schema" tabIndex={0} role="region" aria-label={`Schema of version ${shown.version}`}>
          <Coloured text={text} schemaType={shown.schemaType} />
        </pre>
      ) : (
        before !== undefined && (
          <Changes before={readable(before.schemaType, before.schema)} after={text} schemaType={shown.schemaType} />
        )
      )}
    </>
  );
}

function Coloured({ text, schemaType }: { readonly text: string; readonly schemaType: string }): JSX.Element {
  return useMemo(
    () => (
      <>
        {piecesOf(plain(text), schemaType).map((piece, index) =>
          piece.kind === undefined ? (
            piece.text
          ) : (
            <span key={index} class={piece.kind}>
              {piece.text}
            </span>
          ),
        )}
      </>
    ),
    [text, schemaType],
  );
}

/** Number of unchanged lines around a change. */
const CONTEXT = 3;

interface Stretch {
  readonly lines: readonly Line[];
  readonly isFolded: boolean;
}

interface ChangesProps {
  readonly before: string;
  readonly after: string;
  readonly schemaType: string;
}

function Changes({ before, after, schemaType }: ChangesProps): JSX.Element {
  const lines = useMemo(() => comparedLines(before, after), [before, after]);
  const stretches = useMemo(() => stretchesOf(lines), [lines]);
  const [added, removed] = (['added', 'removed'] as const).map((kind) => lines.filter(({ change }) => change === kind).length);
  return (
    <>
      <p class="notice" role="status">
        {added === 0 && removed === 0
          ? 'The schemas are equal'
          : `${counted(added ?? 0, 'line')} added, ${counted(removed ?? 0, 'line')} removed`}
      </p>
      <pre class="schema" tabIndex={0} role="region" aria-label="Differences">
        {stretches.map((stretch, index) => (
          <Lines key={`${before.length} ${after.length} ${index}`} stretch={stretch} schemaType={schemaType} />
        ))}
      </pre>
    </>
  );
}

function Lines({
  stretch: { lines, isFolded },
  schemaType,
}: {
  readonly stretch: Stretch;
  readonly schemaType: string;
}): JSX.Element {
  const [isOpen, setOpen] = useState(!isFolded);
  if (!isOpen)
    return (
      <button class="quiet" onClick={() => setOpen(true)}>
        … {counted(lines.length, 'unchanged line')}
      </button>
    );
  return (
    <>
      {lines.map(({ text, change }, index) =>
        change === 'added' ? (
          <ins key={index}>+ {plain(text)}</ins>
        ) : change === 'removed' ? (
          <del key={index}>- {plain(text)}</del>
        ) : (
          <Coloured key={index} text={`  ${text}\n`} schemaType={schemaType} />
        ),
      )}
    </>
  );
}

/** Folds unchanged lines, except for some lines around each change. */
function stretchesOf(lines: readonly Line[]): readonly Stretch[] {
  const stretches: { readonly lines: Line[]; readonly isFolded: boolean }[] = [];
  let lastChange = Number.NEGATIVE_INFINITY;
  const nextChange: number[] = [];
  for (let at = lines.length - 1, next = Number.POSITIVE_INFINITY; at >= 0; at--) {
    if (lines[at]?.change !== undefined) next = at;
    nextChange[at] = next;
  }
  for (const [at, one] of lines.entries()) {
    if (one.change !== undefined) lastChange = at;
    const isFolded = at - lastChange > CONTEXT && (nextChange[at] ?? 0) - at > CONTEXT;
    const last = stretches.at(-1);
    if (last?.isFolded === isFolded) last.lines.push(one);
    else stretches.push({ lines: [one], isFolded });
  }
  return stretches;
}
