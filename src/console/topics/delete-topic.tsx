/** Deletes a topic after showing how many records and committed offsets will be lost. */
import type { JSX } from 'preact';
import type { GroupList } from '../../control/operations/groups.ts';
import type { TopicDescription } from '../../control/operations/topics.ts';
import { buildPageUrl } from '../address.ts';
import { requestApi, encodeApiPath } from '../control-client.ts';
import { formatBytes, formatCountWithNoun } from '../formatting.ts';
import { navigate } from '../navigation.ts';
import { showToast } from '../parts/change.tsx';
import { Dialog } from '../parts/dialog.tsx';
import { DestructiveChangeForm } from '../parts/destructive-change.tsx';
import { ErrorAlert } from '../parts/states.tsx';
import { sanitizeToSingleLine } from '../sanitize.ts';
import { useFreshResource } from '../polled-resource.ts';
import { estimateMaxRecords } from './record-count.tsx';
import { type TopicDialogProps, toTopicTarget } from './topic-target.ts';

export function DeleteTopic({ topic: openedTopic, onClose }: TopicDialogProps): JSX.Element {
  const { name } = openedTopic;
  const { value: topic, error: topicError } = useFreshResource<TopicDescription>(
    encodeApiPath`topics/${name}`,
  );
  const {
    records = 0,
    bytes = null,
    partitions = [],
    uncounted: uncountedPartitions = 0,
  } = topic ?? {};
  const { value: groupList, error } = useFreshResource<GroupList>('groups');
  const isCounted = topic !== undefined && (groupList ?? error) !== undefined;
  const groups = (groupList?.groups ?? []).filter(({ topics }) => topics.includes(name));
  const omittedGroupsReason = error?.message ?? groupList?.omitted?.join('. ');

  const deleteTopic = async (): Promise<void> => {
    await requestApi(encodeApiPath`topics/${name}`, { method: 'DELETE' });
    showToast(`Deleted ${name}`);
    navigate(buildPageUrl(['topics']));
  };

  return (
    <Dialog title={`Delete ${name}`} onClose={onClose}>
      <DestructiveChangeForm
        label="Delete the topic"
        target={toTopicTarget(openedTopic)}
        lostRecordCount={isCounted ? estimateMaxRecords([topic]) : undefined}
        nameToTypeToConfirm={name}
        onSubmit={deleteTopic}
        onClose={onClose}
      >
        {topicError !== undefined && <ErrorAlert error={topicError} />}
        {!isCounted && topicError === undefined && <p class="dim">Counting …</p>}
        {topic !== undefined && records === 0 && uncountedPartitions === 0 && (
          <p>The topic is empty.</p>
        )}
        {records > 0 && (
          <p>
            Up to <strong>{formatCountWithNoun(records, 'record')}</strong>
            {bytes !== null && ` (${formatBytes(bytes)})`} in{' '}
            {formatCountWithNoun(partitions.length - uncountedPartitions, 'partition')} will be lost
            permanently.
          </p>
        )}
        {uncountedPartitions > 0 && (
          <p>
            The records in{' '}
            <strong>
              {formatCountWithNoun(
                uncountedPartitions,
                records > 0 ? 'other partition' : 'partition',
              )}
            </strong>{' '}
            will be lost. No leader reports their number.
          </p>
        )}
        {groups.length > 0 && (
          <p>
            <strong>{formatCountWithNoun(groups.length, 'group')}</strong> will lose the committed
            offsets of this topic:{' '}
            {groups.map(({ groupId }) => sanitizeToSingleLine(groupId)).join(', ')}.
          </p>
        )}
        {omittedGroupsReason !== undefined && (
          <p>
            Other groups may lose their offsets. The console cannot see all groups:{' '}
            {omittedGroupsReason}.
          </p>
        )}
      </DestructiveChangeForm>
    </Dialog>
  );
}
