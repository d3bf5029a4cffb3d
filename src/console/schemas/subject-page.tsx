/** The page of one subject: its versions, their differences, references and topics. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { SubjectDescription, VersionDescription } from '../../control/operations/schemas.ts';
import { buildPageUrl } from '../address.ts';
import { encodeApiPath } from '../control-client.ts';
import { formatCountWithNoun, formatDateTime } from '../formatting.ts';
import { currentLocation } from '../navigation.ts';
import { showDialog } from '../parts/dialog.tsx';
import { Menu } from '../parts/menu.tsx';
import { Page, buildTabs } from '../parts/page.tsx';
import { ErrorAlert } from '../parts/states.tsx';
import { sanitizeToSingleLine } from '../sanitize.ts';
import { usePolledResource } from '../polled-resource.ts';
import { CompatibilityLevelDialog } from './change-level.tsx';
import { DeleteSchemas } from './delete-schemas.tsx';
import { References } from './references.tsx';
import { RegisterSchemaDialog } from './register.tsx';
import { SchemaView } from './schema-view.tsx';
import { SubjectTopics } from './subject-topics.tsx';
import { findLatestVersion, useRegistryResource } from './subjects.ts';
import { SCHEMA_TYPE_LABELS } from './types.ts';

interface SubjectPageProps {
  readonly subject: string;
  readonly view: string;
}

const SUBJECT_POLL_INTERVAL_MS = 5000;

export function SubjectPage({ subject, view }: SubjectPageProps): JSX.Element {
  const { value: description, error } = usePolledResource<SubjectDescription>(
    encodeApiPath`subjects/${subject}`,
    SUBJECT_POLL_INTERVAL_MS,
  );
  const { version = findDefaultVersion(description) } = currentLocation.value.query;
  const { value: displayedVersion, error: versionError } = useRegistryResource<VersionDescription>(
    version === undefined ? undefined : encodeApiPath`subjects/${subject}/versions/${version}`,
  );

  const [isChangingLevel, setChangingLevel] = useState(false);

  const openDeleteDialog = (isWholeSubject: boolean): void => {
    if (description === undefined || displayedVersion === undefined) return;
    showDialog((onClose) => (
      <DeleteSchemas
        subject={description}
        displayedVersion={displayedVersion}
        isWholeSubject={isWholeSubject}
        onClose={onClose}
      />
    ));
  };

  const openRegisterDialog = (): void => {
    if (displayedVersion === undefined) return;
    showDialog((onClose) => (
      <RegisterSchemaDialog baseVersion={displayedVersion} onClose={onClose} />
    ));
  };

  const referenceCount =
    displayedVersion === undefined
      ? 0
      : displayedVersion.references.length + displayedVersion.referencedBy.length;
  const titles = {
    '': 'Schema',
    references:
      referenceCount === 0 ? 'References' : formatCountWithNoun(referenceCount, 'reference'),
    topics: 'Topics',
  };
  const tabs = buildTabs(['schemas', subject], view, titles, {
    version: currentLocation.value.query['version'],
  });

  const shownError = error ?? versionError;
  return (
    <Page
      title={sanitizeToSingleLine(subject)}
      parentLink={{ title: 'Schemas', url: buildPageUrl(['schemas']) }}
      summary={
        description !== undefined && (
          <>
            <span>{SCHEMA_TYPE_LABELS[description.schemaType]}</span>
            <span>
              {description.level ?? 'unknown compatibility'}
              {description.isDefaultLevel && ' by default'}
            </span>
            {displayedVersion !== undefined && <span>schema id {displayedVersion.id}</span>}
            {displayedVersion?.registeredMs !== undefined && (
              <span>registered {formatDateTime(displayedVersion.registeredMs).slice(0, 19)}</span>
            )}
          </>
        )
      }
      actions={
        description !== undefined &&
        displayedVersion !== undefined && (
          <>
            <Menu
              title="Change"
              label="Change the subject"
              items={[
                { text: 'Compatibility level …', run: () => setChangingLevel(true) },
                {
                  text: `Delete version ${version} …`,
                  isDangerous: true,
                  run: () => openDeleteDialog(false),
                },
                {
                  text: 'Delete the subject …',
                  isDangerous: true,
                  run: () => openDeleteDialog(true),
                },
              ]}
            />
            <button class="main" onClick={openRegisterDialog}>
              Register a version
            </button>
          </>
        )
      }
      tabs={tabs}
    >
      {shownError !== undefined && <ErrorAlert error={shownError} />}
      {description !== undefined && displayedVersion !== undefined && (
        <>
          {view === '' && <SchemaView subject={description} displayedVersion={displayedVersion} />}
          {view === 'references' && <References version={displayedVersion} />}
          {view === 'topics' && <SubjectTopics version={displayedVersion} />}
        </>
      )}
      {description !== undefined && isChangingLevel && (
        <CompatibilityLevelDialog
          subject={subject}
          level={description.isDefaultLevel ? null : description.level}
          onClose={() => setChangingLevel(false)}
        />
      )}
    </Page>
  );
}

/** The latest version that is not deleted, or else the latest one. */
function findDefaultVersion(subject: SubjectDescription | undefined): string | undefined {
  const version = subject && (findLatestVersion(subject) ?? subject.versions.at(-1)?.version);
  return version?.toString();
}
