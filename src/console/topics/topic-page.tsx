/** The page of one topic: messages, partitions, groups and settings. */
import type { FunctionComponent, JSX } from 'preact';
import type { TopicDescription } from '../../control/operations/topics.ts';
import { buildPageUrl } from '../address.ts';
import { encodeApiPath } from '../control-client.ts';
import { formatBytes, formatCountWithNoun, formatDuration } from '../formatting.ts';
import { MessagesView } from '../messages/messages-view.tsx';
import { ResendDeadLettersDialog } from '../messages/send-all-back.tsx';
import { showDialog } from '../parts/dialog.tsx';
import { Menu } from '../parts/menu.tsx';
import { Page, buildTabs } from '../parts/page.tsx';
import { ErrorAlert } from '../parts/states.tsx';
import { SettingsView } from '../settings/settings-view.tsx';
import { usePolledResource } from '../polled-resource.ts';
import { DeleteTopic } from './delete-topic.tsx';
import { AddPartitions, DeleteRecords } from './topic-changes.tsx';
import { TopicGroups } from './topic-groups.tsx';
import type { TopicDialogProps } from './topic-target.ts';
import { RecordCount } from './record-count.tsx';
import { Partitions } from './partitions.tsx';

interface TopicPageProps {
  readonly topic: string;
  readonly view: string;
}

const TAB_TITLES = {
  '': 'Messages',
  partitions: 'Partitions',
  groups: 'Groups',
  settings: 'Settings',
};

export function TopicPage({ topic, view }: TopicPageProps): JSX.Element {
  const { value: description, error } = usePolledResource<TopicDescription>(
    encodeApiPath`topics/${topic}`,
  );
  const openDialog = (TopicDialog: FunctionComponent<TopicDialogProps>): void => {
    if (description === undefined) return;
    showDialog((onClose) => <TopicDialog topic={description} onClose={onClose} />);
  };

  return (
    <Page
      title={topic}
      parentLink={{ title: 'Topics', url: buildPageUrl(['topics']) }}
      summary={
        description !== undefined && (
          <>
            <RecordCount topics={[description]} />
            {description.bytes !== null && description.uncounted === undefined && (
              <span>{formatBytes(description.bytes)}</span>
            )}
            {description.cleanupPolicy.includes('compact') && <span>compacted</span>}
            {description.cleanupPolicy.includes('delete') && description.retentionMs !== null && (
              <span>
                {description.retentionMs < 0
                  ? 'no time limit'
                  : `retention ${formatDuration(description.retentionMs)}`}
              </span>
            )}
          </>
        )
      }
      actions={
        description !== undefined &&
        !description.isInternal && (
          <Menu
            title="Change"
            label="Change the topic"
            items={[
              { text: 'Add partitions …', run: () => openDialog(AddPartitions) },
              { text: 'Send dead letters back …', run: () => openDialog(ResendDeadLettersDialog) },
              { text: 'Delete records …', isDangerous: true, run: () => openDialog(DeleteRecords) },
              { text: 'Delete the topic …', isDangerous: true, run: () => openDialog(DeleteTopic) },
            ]}
          />
        )
      }
      tabs={buildTabs(['topics', topic], view, TAB_TITLES)}
    >
      {error !== undefined && <ErrorAlert error={error} />}
      {description !== undefined && <UnavailablePartitionsNotice topic={description} />}
      {description !== undefined && view === '' && <MessagesView topic={description} />}
      {description !== undefined && view === 'partitions' && <Partitions topic={description} />}
      {view === 'groups' && <TopicGroups topic={topic} />}
      {view === 'settings' && <SettingsView kind="topics" name={topic} />}
    </Page>
  );
}

function UnavailablePartitionsNotice({
  topic,
}: {
  readonly topic: TopicDescription;
}): JSX.Element | null {
  const unavailablePartitions = topic.partitions.filter(({ endOffset }) => endOffset === null);
  if (unavailablePartitions.length === 0) return null;

  return (
    <p class="notice warn" role="status">
      No leader responds for {formatCountWithNoun(unavailablePartitions.length, 'partition')}, whose
      records are neither counted nor shown.
    </p>
  );
}
