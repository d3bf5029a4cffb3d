/** Deletes a subject, or one of its versions, after showing what depends on it. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { SubjectDescription, VersionDescription } from '../../control/operations/schemas.ts';
import type { TopicList } from '../../control/operations/topics.ts';
import { addressOf } from '../address.ts';
import { ask, at } from '../control-client.ts';
import { counted } from '../formatting.ts';
import { choose, go } from '../here.ts';
import { notify } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { CheckField } from '../parts/fields.tsx';
import { LosingChange } from '../parts/losing-change.tsx';
import { Problem } from '../parts/states.tsx';
import { line } from '../plain.ts';
import { mostRecordsIn, upTo } from '../topics/record-count.tsx';
import { useWatched } from '../watching.ts';

interface DeleteSchemasProps {
  readonly subject: SubjectDescription;
  readonly shown: VersionDescription;
  readonly isWhole: boolean;
  onClose(): void;
  onDeleted(): void;
}

export function DeleteSchemas({
  subject: { subject, versions },
  shown,
  isWhole,
  onClose,
  onDeleted,
}: DeleteSchemasProps): JSX.Element {
  const { referencedBy } = shown;
  const version = isWhole ? undefined : shown.version;
  const affected = versions.filter((one) => version === undefined || one.version === version);
  const isDeleted = affected.every((one) => one.isDeleted);
  const [isPermanent, setPermanent] = useState(isDeleted);
  const { value: topics, error } = useWatched<TopicList>('topics');
  const topic = topics?.topics.find(({ name }) => subject === `${name}-key` || subject === `${name}-value`);
  const name = version === undefined ? line(subject) : `version ${version} of ${line(subject)}`;
  const referrers = new Map<string, number>();
  for (const one of referencedBy) referrers.set(one.subject, (referrers.get(one.subject) ?? 0) + 1);
  const remove = async (): Promise<void> => {
    await ask(at`subjects/${subject}`, { method: 'DELETE', query: { version, permanent: isPermanent } });
    notify(`Deleted ${name}`);
    if (version === undefined || (isPermanent && versions.length === 1)) return go(addressOf(['schemas']));
    choose({ version: undefined, since: undefined });
    onDeleted();
  };
  const inTopic = mostRecordsIn(topic === undefined ? [] : [topic]);
  const records = topics === undefined ? undefined : inTopic;
  return (
    <Dialog title={`Delete ${name}`} onClose={onClose}>
      {error !== undefined && isPermanent && <Problem error={error} />}
      <LosingChange label="Delete" records={isPermanent ? records : 0} name={subject} change={remove} onClose={onClose}>
        <p>
          <strong>{counted(affected.length, 'version')}</strong>{' '}
          {isPermanent
            ? 'will be lost permanently. Consumers fail at records with these schemas.'
            : 'will be hidden. Consumers can still read records with these schemas, but producers have to register them again.'}
        </p>
        {topic !== undefined && inTopic > 0 && (
          <p>
            The topic {topic.name} has <strong>{upTo(inTopic)}</strong>
            {isPermanent ? ', which may need these schemas.' : '.'}
          </p>
        )}
        {referencedBy.length > 0 && affected.some((one) => one.version === shown.version) && (
          <p>
            <strong>{counted(referencedBy.length, 'schema')}</strong> must be deleted first, because they refer to version{' '}
            {shown.version}: {[...referrers].map(([name, count]) => `${counted(count, 'version')} of ${line(name)}`).join(', ')}.
          </p>
        )}
        <CheckField isChecked={isPermanent} isDisabled={isDeleted} onChange={setPermanent}>
          Delete permanently
        </CheckField>
      </LosingChange>
    </Dialog>
  );
}
