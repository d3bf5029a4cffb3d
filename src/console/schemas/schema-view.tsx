/** Shows a version of a subject, or its differences from another version. */
import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import type { SubjectDescription, VersionDescription } from '../../control/operations/schemas.ts';
import { type DiffLine, diffSchemas, prettyPrintSchema } from '../../registry/schema-text.ts';
import { encodeApiPath } from '../control-client.ts';
import { formatCountWithNoun } from '../formatting.ts';
import { updateQueryParams, currentLocation } from '../navigation.ts';
import { CopyButton } from '../parts/copy.tsx';
import { Select } from '../parts/fields.tsx';
import { ErrorAlert } from '../parts/states.tsx';
import { sanitizeText } from '../sanitize.ts';
import { findLatestVersion, useRegistryResource } from './subjects.ts';
import { tokenizeSchema } from './syntax.ts';

interface SchemaViewProps {
  readonly subject: SubjectDescription;
  readonly displayedVersion: VersionDescription;
}

export function SchemaView({ subject, displayedVersion }: SchemaViewProps): JSX.Element {
  const { since: baseVersionParam = '' } = currentLocation.value.query;
  const { value: baseVersion, error } = useRegistryResource<VersionDescription>(
    baseVersionParam === ''
      ? undefined
      : encodeApiPath`subjects/${subject.subject}/versions/${baseVersionParam}`,
  );
  const text = useMemo(
    () => prettyPrintSchema(displayedVersion.schemaType, displayedVersion.schema),
    [displayedVersion.schema],
  );

  const versions = subject.versions.toReversed();
  const formatVersionLabel = ({
    version,
    isDeleted,
  }: SubjectDescription['versions'][number]): string => {
    const latestNote = version === findLatestVersion(subject) ? ' (latest)' : '';
    const deletedNote = isDeleted ? ' (deleted)' : '';
    return `${version}${latestNote}${deletedNote}`;
  };

  const comparisonOptions = versions
    .filter(({ version }) => version !== displayedVersion.version)
    .map((versionInfo) => {
      const label = `Changes since version ${formatVersionLabel(versionInfo)}`;
      return [String(versionInfo.version), label] as const;
    });

  return (
    <>
      <div class="filters">
        <Select
          aria-label="Version"
          value={String(displayedVersion.version)}
          options={versions.map(
            (versionInfo) =>
              [String(versionInfo.version), `Version ${formatVersionLabel(versionInfo)}`] as const,
          )}
          onChange={(version) => updateQueryParams({ version })}
        />
        {versions.length > 1 && (
          <Select
            aria-label="Compare with"
            value={baseVersionParam}
            options={[['', 'Whole schema'], ...comparisonOptions]}
            onChange={(version) => updateQueryParams({ since: version })}
          />
        )}
        <span class="room" />
        <CopyButton text={text} label="Copy the schema" />
      </div>
      {error !== undefined && <ErrorAlert error={error} />}
      {baseVersionParam === '' ? (
        <pre
          class="schema"
          tabIndex={0}
          role="region"
          aria-label={`Schema of version ${displayedVersion.version}`}
        >
          <HighlightedSchema text={text} schemaType={displayedVersion.schemaType} />
        </pre>
      ) : (
        baseVersion !== undefined && (
          <SchemaDiff oldVersion={baseVersion} newVersion={displayedVersion} />
        )
      )}
    </>
  );
}

function HighlightedSchema({
  text,
  schemaType,
}: {
  readonly text: string;
  readonly schemaType: string;
}): JSX.Element {
  return useMemo(
    () => (
      <>
        {tokenizeSchema(sanitizeText(text), schemaType).map((token, index) =>
          token.kind === undefined ? (
            token.text
          ) : (
            <span key={index} class={token.kind}>
              {token.text}
            </span>
          ),
        )}
      </>
    ),
    [text, schemaType],
  );
}

/** Number of unchanged lines around a change. */
const CONTEXT_LINES = 3;

interface DiffSection {
  readonly lines: readonly DiffLine[];
  readonly isFolded: boolean;
}

interface SchemaDiffProps {
  readonly oldVersion: VersionDescription;
  readonly newVersion: VersionDescription;
}

function SchemaDiff({ oldVersion, newVersion }: SchemaDiffProps): JSX.Element {
  const lines = useMemo(() => diffSchemas(oldVersion, newVersion), [oldVersion, newVersion]);
  const sections = useMemo(() => splitIntoSections(lines), [lines]);

  const addedCount = lines.filter(({ change }) => change === 'added').length;
  const removedCount = lines.filter(({ change }) => change === 'removed').length;
  const addedText = formatCountWithNoun(addedCount, 'line');
  const removedText = formatCountWithNoun(removedCount, 'line');

  return (
    <>
      <p class="notice" role="status">
        {addedCount === 0 && removedCount === 0
          ? 'The schemas are equal'
          : `${addedText} added, ${removedText} removed`}
      </p>
      <pre class="schema" tabIndex={0} role="region" aria-label="Differences">
        {sections.map((section, index) => (
          <DiffSectionLines
            key={`${oldVersion.id} ${newVersion.id} ${index}`}
            section={section}
            schemaType={newVersion.schemaType}
          />
        ))}
      </pre>
    </>
  );
}

function DiffSectionLines({
  section: { lines, isFolded },
  schemaType,
}: {
  readonly section: DiffSection;
  readonly schemaType: string;
}): JSX.Element {
  const [isOpen, setOpen] = useState(!isFolded);
  if (!isOpen) {
    return (
      <button class="quiet" onClick={() => setOpen(true)}>
        … {formatCountWithNoun(lines.length, 'unchanged line')}
      </button>
    );
  }

  return (
    <>
      {lines.map(({ text, change }, index) => {
        if (change === 'added') return <ins key={index}>+ {sanitizeText(text)}</ins>;
        if (change === 'removed') return <del key={index}>- {sanitizeText(text)}</del>;
        return <HighlightedSchema key={index} text={`  ${text}\n`} schemaType={schemaType} />;
      })}
    </>
  );
}

/** Folds unchanged lines, except for some lines around each change. */
function splitIntoSections(lines: readonly DiffLine[]): readonly DiffSection[] {
  const nextChangeIndexes: number[] = [];
  let nextChangeIndex = Number.POSITIVE_INFINITY;
  for (let index = lines.length - 1; index >= 0; index--) {
    if (lines[index]?.change !== undefined) nextChangeIndex = index;
    nextChangeIndexes[index] = nextChangeIndex;
  }

  const sections: { readonly lines: DiffLine[]; readonly isFolded: boolean }[] = [];
  let lastChangeIndex = Number.NEGATIVE_INFINITY;
  for (const [index, diffLine] of lines.entries()) {
    if (diffLine.change !== undefined) lastChangeIndex = index;
    const isFolded =
      index - lastChangeIndex > CONTEXT_LINES &&
      (nextChangeIndexes[index] ?? 0) - index > CONTEXT_LINES;

    const lastSection = sections.at(-1);
    if (lastSection?.isFolded === isFolded) lastSection.lines.push(diffLine);
    else sections.push({ lines: [diffLine], isFolded });
  }

  return sections;
}
