/** Deletes a topic after showing how many records and committed offsets will be lost. */
import type { JSX } from 'preact';
import type { GroupList } from '../../control/operations/groups.ts';
import type { TopicDescription } from '../../control/operations/topics.ts';
import { addressOf } from '../address.ts';
import { ask, at } from '../control-client.ts';
import { bytes, counted } from '../formatting.ts';
import { go } from '../here.ts';
import { notify } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { LosingChange } from '../parts/losing-change.tsx';
import { line } from '../plain.ts';
import { useWatched } from '../watching.ts';
import { mostRecordsIn } from './record-count.tsx';

export function DeleteTopic({ topic, onClose }: { readonly topic: TopicDescription; readonly onClose: () => void }): JSX.Element {
  const { name, records, partitions, uncounted = 0 } = topic;
  const { value, error } = useWatched<GroupList>('groups');
  const groups = (value?.groups ?? []).filter(({ topics }) => topics.includes(name));
  const unseen = error?.message ?? value?.omitted?.join('. ');
  const remove = async (): Promise<void> => {
    await ask(at`topics/${name}`, { method: 'DELETE' });
    notify(`Deleted ${name}`);
    go(addressOf(['topics']));
  };
  return (
    <Dialog title={`Delete ${name}`} onClose={onClose}>
      <LosingChange label="Delete the topic" records={mostRecordsIn([topic])} name={name} change={remove} onClose={onClose}>
        {records === 0 && uncounted === 0 && <p>The topic is empty.</p>}
        {records > 0 && (
          <p>
            Up to <strong>{counted(records, 'record')}</strong>
            {topic.bytes !== null && ` (${bytes(topic.bytes)})`} in {counted(partitions.length - uncounted, 'partition')} will be
            lost permanently.
          </p>
        )}
        {uncounted > 0 && (
          <p>
            The records in <strong>{counted(uncounted, records > 0 ? 'other partition' : 'partition')}</strong> will be lost. No
            leader reports their number.
          </p>
        )}
        {groups.length > 0 && (
          <p>
            <strong>{counted(groups.length, 'group')}</strong> will lose the committed offsets of this topic:{' '}
            {groups.map(({ groupId }) => line(groupId)).join(', ')}.
          </p>
        )}
        {unseen !== undefined && <p>Other groups may lose their offsets. The console cannot see all groups: {unseen}.</p>}
      </LosingChange>
    </Dialog>
  );
}
