/** Lists the schemas to which a version refers, and those that refer to it. */
import type { JSX } from 'preact';
import type { VersionDescription } from '../../control/operations/schemas.ts';
import { relativeTo } from '../../registry/subject.ts';
import { addressOf } from '../address.ts';
import { type Column, Grid } from '../parts/grid.tsx';
import { Empty } from '../parts/states.tsx';
import { line } from '../plain.ts';

interface Reference {
  readonly subject: string;
  readonly version: number;
  /** The name in the schema; undefined if the other schema refers to this one. */
  readonly name?: string;
}

export function References({ version }: { readonly version: VersionDescription }): JSX.Element {
  const { subject, references, referencedBy } = version;
  const rows: readonly Reference[] = [
    ...references.map((one) => ({ ...one, subject: relativeTo(subject, one.subject) })),
    ...referencedBy,
  ];
  return (
    <Grid
      label={`References of ${line(subject)}`}
      columns={COLUMNS}
      rows={rows}
      keyOf={(one) => `${one.name ?? ''} ${one.subject} ${one.version}`}
      address={(one) => addressOf(['schemas', one.subject], { version: one.version })}
      empty={<Empty title={`Version ${version.version} refers to no other schema, and no schema refers to it`} />}
    />
  );
}

const COLUMNS: readonly Column<Reference>[] = [
  {
    title: 'Subject',
    grows: 3,
    sortBy: ({ subject }) => subject,
    cell: ({ subject }) => (
      <bdi class="name" title={subject}>
        {line(subject)}
      </bdi>
    ),
  },
  { title: 'Version', isNumber: true, sortBy: ({ version }) => version, cell: ({ version }) => version },
  {
    title: 'Direction',
    grows: 2,
    sortBy: ({ name }) => (name === undefined ? 1 : 0),
    cell: ({ name }) =>
      name === undefined ? (
        'refers to this schema'
      ) : (
        <>
          used here as <bdi class="mono">{line(name)}</bdi>
        </>
      ),
  },
];
