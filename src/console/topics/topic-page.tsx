/** The page of one topic: messages, partitions, groups and settings. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { TopicDescription } from '../../control/operations/topics.ts';
import { addressOf } from '../address.ts';
import { at } from '../control-client.ts';
import { bytes, counted, span } from '../formatting.ts';
import { MessagesView } from '../messages/messages-view.tsx';
import { SendAllBack } from '../messages/send-all-back.tsx';
import { Menu } from '../parts/menu.tsx';
import { Page, viewsOf } from '../parts/page.tsx';
import { Problem } from '../parts/states.tsx';
import { SettingsView } from '../settings/settings-view.tsx';
import { useWatched } from '../watching.ts';
import { DeleteTopic } from './delete-topic.tsx';
import { AddPartitions, DeleteRecords } from './topic-changes.tsx';
import { TopicGroups } from './topic-groups.tsx';
import { RecordCount } from './record-count.tsx';
import { Partitions } from './partitions.tsx';

interface TopicPageProps {
  readonly topic: string;
  readonly view: string;
}

type Change = 'letters' | 'partitions' | 'records' | 'topic';

const VIEWS = { '': 'Messages', partitions: 'Partitions', groups: 'Groups', settings: 'Settings' };

export function TopicPage({ topic, view }: TopicPageProps): JSX.Element {
  const { value, error } = useWatched<TopicDescription>(at`topics/${topic}`);
  const [change, setChange] = useState<Change | undefined>();
  const close = (): void => setChange(undefined);
  return (
    <Page
      title={topic}
      above={{ title: 'Topics', address: addressOf(['topics']) }}
      facts={
        value !== undefined && (
          <>
            <RecordCount topics={[value]} />
            {value.bytes !== null && value.uncounted === undefined && <span>{bytes(value.bytes)}</span>}
            {value.cleanupPolicy.includes('compact') && <span>compacted</span>}
            {value.cleanupPolicy.includes('delete') && value.retentionMs !== null && (
              <span>{value.retentionMs < 0 ? 'no time limit' : `retention ${span(value.retentionMs)}`}</span>
            )}
          </>
        )
      }
      actions={
        value !== undefined &&
        !value.isInternal && (
          <Menu
            title="Change"
            label="Change the topic"
            items={[
              { text: 'Add partitions …', run: () => setChange('partitions') },
              { text: 'Send dead letters back …', run: () => setChange('letters') },
              { text: 'Delete records …', isDangerous: true, run: () => setChange('records') },
              { text: 'Delete the topic …', isDangerous: true, run: () => setChange('topic') },
            ]}
          />
        )
      }
      tabs={viewsOf(['topics', topic], view, VIEWS)}
    >
      {error !== undefined && <Problem error={error} />}
      {value !== undefined && <SilentPartitions topic={value} />}
      {value !== undefined && view === '' && <MessagesView topic={value} />}
      {value !== undefined && view === 'partitions' && <Partitions topic={value} />}
      {view === 'groups' && <TopicGroups topic={topic} />}
      {view === 'settings' && <SettingsView kind="topics" name={topic} />}
      {value !== undefined && change === 'letters' && <SendAllBack topic={value} onClose={close} />}
      {value !== undefined && change === 'records' && <DeleteRecords topic={value} onClose={close} />}
      {value !== undefined && change === 'partitions' && <AddPartitions topic={value} onClose={close} />}
      {value !== undefined && change === 'topic' && <DeleteTopic topic={value} onClose={close} />}
    </Page>
  );
}

function SilentPartitions({ topic }: { readonly topic: TopicDescription }): JSX.Element | null {
  const silent = topic.partitions.filter(({ endOffset }) => endOffset === null);
  if (silent.length === 0) return null;
  return (
    <p class="notice warn" role="status">
      No leader responds for {counted(silent.length, 'partition')}, whose records are neither counted nor shown.
    </p>
  );
}
