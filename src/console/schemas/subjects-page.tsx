/** Lists the subjects of the schema registry. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { SubjectList } from '../../control/operations/schemas.ts';
import { addressOf } from '../address.ts';
import { counted } from '../formatting.ts';
import { here } from '../here.ts';
import { CheckChoice, FilterField } from '../parts/filters.tsx';
import { type Column, Grid } from '../parts/grid.tsx';
import { Page } from '../parts/page.tsx';
import { Empty, Problem } from '../parts/states.tsx';
import { line } from '../plain.ts';
import { useWatched } from '../watching.ts';
import { ChangeLevel } from './change-level.tsx';
import { Register } from './register.tsx';
import { descriptionOf } from './subjects.ts';
import { TYPES } from './types.ts';

type Subject = SubjectList['subjects'][number];

const EVERY_MS = 5000;

export function SubjectsPage(): JSX.Element {
  const { filter = '', deleted } = here.value.query;
  const { value, error, refresh } = useWatched<SubjectList>(`subjects?deleted=${deleted !== undefined}`, EVERY_MS);
  const [change, setChange] = useState<'register' | 'level' | undefined>();
  const close = (): void => setChange(undefined);
  const subjects = (value?.subjects ?? []).filter(({ subject }) => subject.toLowerCase().includes(filter.toLowerCase()));
  const hasNone = value?.subjects.length === 0;
  if (value?.registry === null)
    return (
      <Page title="Schemas">
        <Empty title="There is no schema registry">
          <p>
            Start the broker with <code>--schema-registry 8081</code>, or with the URL of your own registry.
          </p>
        </Empty>
      </Page>
    );
  return (
    <Page
      title="Schemas"
      facts={
        value !== undefined && (
          <>
            <span>{counted(subjects.length, 'subject')}</span>
            <span>{value.registry}</span>
          </>
        )
      }
      actions={
        <>
          {value !== undefined && (
            <button onClick={() => setChange('level')} title="The compatibility level of subjects without a level of their own">
              Default: {value.level ?? 'unknown'}
            </button>
          )}
          <button class="main" onClick={() => setChange('register')}>
            Register a schema
          </button>
        </>
      }
    >
      {error !== undefined && <Problem error={error} />}
      <div class="filters">
        {!hasNone && <FilterField label="Filter by name" />}
        <CheckChoice name="deleted" label="Deleted subjects" />
      </div>
      {hasNone ? (
        <Empty title="No schemas yet">
          <p>Serializers register their schemas when they write the first record with the registry at {value.registry}.</p>
        </Empty>
      ) : (
        value !== undefined && (
          <Grid
            label="Subjects"
            columns={COLUMNS}
            rows={subjects}
            keyOf={({ subject }) => subject}
            address={({ subject }) => addressOf(['schemas', subject])}
            empty={<Empty title={`No subject matches “${filter}”`} />}
          />
        )
      )}
      {change === 'register' && <Register onClose={close} />}
      {change === 'level' && <ChangeLevel level={value?.level ?? null} onClose={close} onChanged={refresh} />}
    </Page>
  );
}

const COLUMNS: readonly Column<Subject>[] = [
  {
    title: 'Subject',
    grows: 3,
    sortBy: ({ subject }) => subject,
    cell: ({ subject, isDeleted }) => (
      <>
        <bdi class="name" title={subject}>
          {line(subject)}
        </bdi>
        {isDeleted && <span class="tag warn">deleted</span>}
      </>
    ),
  },
  {
    title: 'Type',
    grows: 1,
    isExtra: true,
    cell: ({ subject }) => <Described subject={subject} what="type" />,
  },
  {
    title: 'Latest version',
    isNumber: true,
    cell: ({ subject }) => <Described subject={subject} what="version" />,
  },
  { title: 'Compatibility', grows: 1.5, cell: ({ subject }) => <Described subject={subject} what="level" /> },
];

interface DescribedProps {
  readonly subject: string;
  readonly what: 'type' | 'version' | 'level';
}

function Described({ subject, what }: DescribedProps): JSX.Element {
  const description = descriptionOf(subject);
  if (description === undefined) return <span class="dim">–</span>;
  const { schemaType, versions, level, isDefaultLevel } = description;
  if (what === 'type') return <>{TYPES[schemaType]}</>;
  if (what === 'version') return <>{versions.at(-1)?.version}</>;
  return <span class={isDefaultLevel ? 'dim' : undefined}>{level}</span>;
}
