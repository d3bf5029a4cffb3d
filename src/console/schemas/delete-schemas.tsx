/** Deletes a subject, or one of its versions, after showing what depends on it. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { SubjectDescription, VersionDescription } from '../../control/operations/schemas.ts';
import type { TopicList } from '../../control/operations/topics.ts';
import { buildPageUrl } from '../address.ts';
import { requestApi, encodeApiPath } from '../control-client.ts';
import { formatCountWithNoun } from '../formatting.ts';
import { updateQueryParams, navigate } from '../navigation.ts';
import { showToast } from '../parts/change.tsx';
import type { ChangeTarget } from '../parts/change-target.ts';
import { Dialog } from '../parts/dialog.tsx';
import { CheckboxField } from '../parts/fields.tsx';
import { DestructiveChangeForm } from '../parts/destructive-change.tsx';
import { ErrorAlert } from '../parts/states.tsx';
import { sanitizeToSingleLine } from '../sanitize.ts';
import { estimateMaxRecords, formatRecordCountUpperBound } from '../topics/record-count.tsx';
import { useFreshResource } from '../polled-resource.ts';

interface DeleteSchemasProps {
  readonly subject: SubjectDescription;
  readonly displayedVersion: VersionDescription;
  readonly isWholeSubject: boolean;
  onClose(): void;
}

/** The state of a version, or without one of the whole subject. */
function describeState({ versions }: SubjectDescription, version: number | undefined): string {
  const selectedVersions = versions.filter((other) => (version ?? other.version) === other.version);
  if (selectedVersions.length === 0) return 'absent';
  return selectedVersions.every(({ isDeleted }) => isDeleted) ? 'hidden' : 'visible';
}

export function DeleteSchemas({
  subject: listedSubject,
  displayedVersion,
  isWholeSubject,
  onClose,
}: DeleteSchemasProps): JSX.Element {
  const { subject } = listedSubject;
  const { value: description, error: subjectError } = useFreshResource<SubjectDescription>(
    encodeApiPath`subjects/${subject}`,
  );
  const { versions } = description ?? listedSubject;
  const { referencedBy } = displayedVersion;
  const version = isWholeSubject ? undefined : displayedVersion.version;
  const affectedVersions = versions.filter(
    (versionInfo) => version === undefined || versionInfo.version === version,
  );
  const isDeleted = affectedVersions.every((versionInfo) => versionInfo.isDeleted);
  const [isPermanent, setPermanent] = useState(isDeleted);

  const { value: topics, error } = useFreshResource<TopicList>('topics');
  const topic = topics?.topics.find(
    ({ name }) => subject === `${name}-key` || subject === `${name}-value`,
  );
  const name =
    version === undefined
      ? sanitizeToSingleLine(subject)
      : `version ${version} of ${sanitizeToSingleLine(subject)}`;

  const referrerCountBySubject = new Map<string, number>();
  for (const referrer of referencedBy) {
    const previousCount = referrerCountBySubject.get(referrer.subject) ?? 0;
    referrerCountBySubject.set(referrer.subject, previousCount + 1);
  }
  const referrerTexts = [...referrerCountBySubject].map(
    ([referrerSubject, count]) =>
      `${formatCountWithNoun(count, 'version')} of ${sanitizeToSingleLine(referrerSubject)}`,
  );
  const isBlockedByReferences =
    referencedBy.length > 0 &&
    affectedVersions.some((versionInfo) => versionInfo.version === displayedVersion.version);

  const deleteVersions = async (): Promise<void> => {
    // After a permanent deletion, the next schema gets the number of the deleted version.
    if (version !== undefined) {
      const { id } = await requestApi<VersionDescription>(
        encodeApiPath`subjects/${subject}/versions/${String(version)}`,
      );
      if (id !== displayedVersion.id) {
        throw new Error(`Nothing was deleted, because ${name} is another schema now.`);
      }
    } else {
      const current = await requestApi<SubjectDescription>(encodeApiPath`subjects/${subject}`);
      const unseen = current.versions.find(
        (one) => !versions.some((seen) => seen.version === one.version),
      );
      if (unseen !== undefined) {
        throw new Error(
          `Nothing was deleted, because ${name} has got version ${unseen.version} meanwhile.`,
        );
      }
    }

    await requestApi(encodeApiPath`subjects/${subject}`, {
      method: 'DELETE',
      query: { version, permanent: isPermanent },
    });
    showToast(`Deleted ${name}`);

    const isSubjectDeleted = version === undefined || (isPermanent && versions.length === 1);
    if (isSubjectDeleted) return navigate(buildPageUrl(['schemas']));

    // `since` is the earlier version with which the page compares the displayed one.
    updateQueryParams({ version: undefined, since: undefined });
  };

  const target: ChangeTarget<SubjectDescription> = {
    name,
    path: encodeApiPath`subjects/${subject}`,
    isIn: (current) => describeState(current, version) === describeState(listedSubject, version),
  };

  const topicRecordCount = estimateMaxRecords(topic === undefined ? [] : [topic]);
  const affectedRecordCount = topics === undefined ? undefined : topicRecordCount;

  return (
    <Dialog title={`Delete ${name}`} onClose={onClose}>
      {subjectError !== undefined && <ErrorAlert error={subjectError} />}
      {error !== undefined && isPermanent && <ErrorAlert error={error} />}
      <DestructiveChangeForm
        label="Delete"
        target={target}
        lostRecordCount={isPermanent ? affectedRecordCount : 0}
        isDisabled={description === undefined}
        nameToTypeToConfirm={subject}
        onSubmit={deleteVersions}
        onClose={onClose}
      >
        <p>
          <strong>{formatCountWithNoun(affectedVersions.length, 'version')}</strong>{' '}
          {isPermanent
            ? 'will be lost permanently. Consumers fail at records with these schemas.'
            : 'will be hidden. Consumers can still read records with these schemas, but producers have to register them again.'}
        </p>
        {topic !== undefined && topicRecordCount > 0 && (
          <p>
            The topic {topic.name} has{' '}
            <strong>{formatRecordCountUpperBound(topicRecordCount)}</strong>
            {isPermanent ? ', which may need these schemas.' : '.'}
          </p>
        )}
        {isBlockedByReferences && (
          <p>
            <strong>{formatCountWithNoun(referencedBy.length, 'schema')}</strong> must be deleted
            first, because they refer to version {displayedVersion.version}:{' '}
            {referrerTexts.join(', ')}.
          </p>
        )}
        <CheckboxField isChecked={isPermanent} isDisabled={isDeleted} onChange={setPermanent}>
          Delete permanently
        </CheckboxField>
      </DestructiveChangeForm>
    </Dialog>
  );
}
