/** Lists the schemas to which a version refers, and those that refer to it. */
import type { JSX } from 'preact';
import type { VersionDescription } from '../../control/operations/schemas.ts';
import { resolveRelativeSubject } from '../../registry/subject.ts';
import { buildPageUrl } from '../address.ts';
import { type Column, Grid } from '../parts/grid.tsx';
import { EmptyState } from '../parts/states.tsx';
import { sanitizeToSingleLine } from '../sanitize.ts';

interface Reference {
  readonly subject: string;
  readonly version: number;
  /**
   * The name under which the displayed schema uses the other one. Undefined if the other schema
   * refers to the displayed one.
   */
  readonly name?: string;
}

export function References({ version }: { readonly version: VersionDescription }): JSX.Element {
  const { subject, references, referencedBy } = version;
  const rows: readonly Reference[] = [
    ...references.map((reference) => ({
      ...reference,
      subject: resolveRelativeSubject(subject, reference.subject),
    })),
    ...referencedBy,
  ];

  return (
    <Grid
      label={`References of ${sanitizeToSingleLine(subject)}`}
      columns={COLUMNS}
      rows={rows}
      getRowKey={(reference) => `${reference.name ?? ''} ${reference.subject} ${reference.version}`}
      getRowUrl={(reference) =>
        buildPageUrl(['schemas', reference.subject], { version: reference.version })
      }
      emptyState={
        <EmptyState
          title={`Version ${version.version} refers to no other schema, and no schema refers to it`}
        />
      }
    />
  );
}

const COLUMNS: readonly Column<Reference>[] = [
  {
    title: 'Subject',
    growFactor: 3,
    sortBy: ({ subject }) => subject,
    renderCell: ({ subject }) => (
      <bdi class="name" title={subject}>
        {sanitizeToSingleLine(subject)}
      </bdi>
    ),
  },
  {
    title: 'Version',
    isNumber: true,
    sortBy: ({ version }) => version,
    renderCell: ({ version }) => version,
  },
  {
    title: 'Direction',
    growFactor: 2,
    sortBy: ({ name }) => (name === undefined ? 1 : 0),
    renderCell: ({ name }) =>
      name === undefined ? (
        'refers to this schema'
      ) : (
        <>
          used here as <bdi class="mono">{sanitizeToSingleLine(name)}</bdi>
        </>
      ),
  },
];
