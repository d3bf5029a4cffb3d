/** The page of one subject: its versions, their differences, references and topics. */
import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { SubjectDescription, VersionDescription } from '../../control/operations/schemas.ts';
import { addressOf } from '../address.ts';
import { at } from '../control-client.ts';
import { counted, moment } from '../formatting.ts';
import { here } from '../here.ts';
import { Menu } from '../parts/menu.tsx';
import { Page, viewsOf } from '../parts/page.tsx';
import { Problem } from '../parts/states.tsx';
import { line } from '../plain.ts';
import { useWatched } from '../watching.ts';
import { ChangeLevel } from './change-level.tsx';
import { DeleteSchemas } from './delete-schemas.tsx';
import { References } from './references.tsx';
import { Register } from './register.tsx';
import { SchemaView } from './schema-view.tsx';
import { SubjectTopics } from './subject-topics.tsx';
import { remember } from './subjects.ts';
import { TYPES } from './types.ts';

interface SubjectPageProps {
  readonly subject: string;
  readonly view: string;
}

type Change = 'register' | 'level' | 'version' | 'subject';

const EVERY_MS = 5000;
/** Only the references to a version can change. Each of them takes a request to the registry. */
const VERSION_EVERY_MS = 60_000;

export function SubjectPage({ subject, view }: SubjectPageProps): JSX.Element {
  const { value, error, refresh } = useWatched<SubjectDescription>(at`subjects/${subject}`, EVERY_MS);
  const { version = latestOf(value) } = here.value.query;
  const { value: shown, error: problem } = useWatched<VersionDescription>(
    version === undefined ? undefined : at`subjects/${subject}/versions/${version}`,
    VERSION_EVERY_MS,
  );
  useEffect(() => {
    if (value !== undefined) remember(value);
  }, [value]);
  const [change, setChange] = useState<Change | undefined>();
  const close = (): void => setChange(undefined);
  const references = shown === undefined ? 0 : shown.references.length + shown.referencedBy.length;
  const titles = {
    '': 'Schema',
    references: references === 0 ? 'References' : counted(references, 'reference'),
    topics: 'Topics',
  };
  const tabs = viewsOf(['schemas', subject], view, titles, { version: here.value.query['version'] });
  return (
    <Page
      title={line(subject)}
      above={{ title: 'Schemas', address: addressOf(['schemas']) }}
      facts={
        value !== undefined && (
          <>
            <span>{TYPES[value.schemaType]}</span>
            <span>
              {value.level ?? 'unknown compatibility'}
              {value.isDefaultLevel && ' by default'}
            </span>
            {shown !== undefined && <span>schema id {shown.id}</span>}
            {shown?.registeredMs !== undefined && <span>registered {moment(shown.registeredMs).slice(0, 19)}</span>}
          </>
        )
      }
      actions={
        value !== undefined && (
          <>
            <Menu
              title="Change"
              label="Change the subject"
              items={[
                { text: 'Compatibility level …', run: () => setChange('level') },
                { text: `Delete version ${version} …`, isDangerous: true, run: () => setChange('version') },
                { text: 'Delete the subject …', isDangerous: true, run: () => setChange('subject') },
              ]}
            />
            <button class="main" onClick={() => setChange('register')}>
              Register a version
            </button>
          </>
        )
      }
      tabs={tabs}
    >
      {(error ?? problem) !== undefined && <Problem error={(error ?? problem) as Error} />}
      {value !== undefined && shown !== undefined && (
        <>
          {view === '' && <SchemaView subject={value} shown={shown} />}
          {view === 'references' && <References version={shown} />}
          {view === 'topics' && <SubjectTopics version={shown} />}
          {change === 'register' && <Register onClose={close} onRegistered={refresh} latest={shown} />}
          {(change === 'version' || change === 'subject') && (
            <DeleteSchemas subject={value} shown={shown} isWhole={change === 'subject'} onClose={close} onDeleted={refresh} />
          )}
        </>
      )}
      {value !== undefined && change === 'level' && (
        <ChangeLevel subject={subject} level={value.isDefaultLevel ? null : value.level} onClose={close} onChanged={refresh} />
      )}
    </Page>
  );
}

/** The latest version that is not deleted, or else the latest one. */
function latestOf(subject: SubjectDescription | undefined): string | undefined {
  const latest = subject?.versions.findLast(({ isDeleted }) => !isDeleted) ?? subject?.versions.at(-1);
  return latest && String(latest.version);
}
