/** Lists topics with size and rate. */
import type { JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import type { TopicList, TopicNames, TopicSummary } from '../../control/operations/topics.ts';
import { buildPageUrl } from '../address.ts';
import {
  formatBytes,
  formatNumber,
  formatCountWithNoun,
  formatRate,
  formatDuration,
} from '../formatting.ts';
import { currentLocation } from '../navigation.ts';
import { CheckboxFilter, FilterField } from '../parts/filters.tsx';
import { type Column, Grid } from '../parts/grid.tsx';
import { createLazyComponent } from '../parts/on-demand.tsx';
import { formatOrDash } from '../parts/or-dash.tsx';
import { LongName } from '../parts/long-name.tsx';
import { Page } from '../parts/page.tsx';
import { Sparkline } from '../parts/spark.tsx';
import { EmptyState, ErrorAlert } from '../parts/states.tsx';
import { isNarrowScreen } from '../parts/width.ts';
import { isExternalCluster } from '../served-as.ts';
import { usePolledResource } from '../polled-resource.ts';
import { useRequestedDialog } from '../shell/commands.ts';
import { FirstRecordGuide } from './first-record.tsx';
import { TopicRateTracker } from './rates.ts';
import { RecordCount, RECORD_COUNT_TOOLTIP } from './record-count.tsx';

const CreateTopic = createLazyComponent(
  async () => (await import('./create-topic.tsx')).CreateTopic,
);

const rateTracker = new TopicRateTracker();

/** A row has only the topic's name until the detailed list has arrived. */
type TopicRow = TopicNames['topics'][number] & Partial<TopicSummary>;

/** Kafka has topic ids only since release 2.8. */
const toRateKey = ({ name, topicId }: TopicRow): string => `${name} ${topicId}`;

const NAMES_INTERVAL_MS = 60_000;

export function TopicsPage(): JSX.Element {
  // The page shows the names until the detailed list arrives, because Apache Kafka takes seconds to
  // report the sizes and configs of thousands of topics. Their request has to be the first.
  const [needsNames, setNeedsNames] = useState(isExternalCluster);
  const { value: names } = usePolledResource<TopicNames>(
    needsNames ? 'topic-names' : undefined,
    NAMES_INTERVAL_MS,
    { maxAgeMs: NAMES_INTERVAL_MS },
  );

  // Rates use only `uncachedValue`, because a cached list has an unknown age.
  const { value: detailedList, uncachedValue, error } = usePolledResource<TopicList>('topics');
  const [isCreating, setCreating] = useState(false);
  useRequestedDialog('Create a topic', () => setCreating(true));
  const { filter = '', internal: showInternalParam } = currentLocation.value.query;

  useMemo(() => {
    for (const topic of uncachedValue?.topics ?? []) {
      rateTracker.addSample(toRateKey(topic), topic.endOffsets, Date.now());
    }
  }, [uncachedValue]);

  if (needsNames && detailedList !== undefined) setNeedsNames(false);
  const topicList = detailedList ?? names;
  const topics: readonly TopicRow[] = topicList?.topics ?? [];

  const userTopics = topics.filter(({ isInternal }) => !isInternal);
  const unfilteredTopics = showInternalParam === undefined ? userTopics : topics;
  const visibleTopics = unfilteredTopics.filter(({ name }) =>
    name.toLowerCase().includes(filter.toLowerCase()),
  );
  const showsGettingStarted =
    topicList !== undefined && userTopics.length === 0 && showInternalParam === undefined;

  return (
    <Page
      title="Topics"
      summary={
        detailedList !== undefined && !showsGettingStarted && <TopicTotals topics={visibleTopics} />
      }
      actions={
        <button class="main" onClick={() => setCreating(true)}>
          Create a topic
        </button>
      }
    >
      {error !== undefined && <ErrorAlert error={error} />}
      <div class="filters" hidden={showsGettingStarted && topics.length === 0}>
        {!showsGettingStarted && <FilterField label="Filter by name" />}
        <CheckboxFilter name="internal" label="Internal topics" />
      </div>
      {showsGettingStarted ? (
        <FirstRecordGuide />
      ) : (
        topicList !== undefined && (
          <Grid
            label="Topics"
            columns={COLUMNS}
            rows={visibleTopics}
            getRowKey={({ name }) => name}
            getRowUrl={({ name }) => buildPageUrl(['topics', name])}
            emptyState={<EmptyState title={`No topic matches “${filter}”`} />}
          />
        )
      )}
      {isCreating && <CreateTopic onClose={() => setCreating(false)} />}
    </Page>
  );
}

function TopicTotals({ topics }: { readonly topics: readonly TopicRow[] }): JSX.Element {
  const totalBytes = topics.reduce((sum, topic) => sum + (topic.bytes ?? 0), 0);

  return (
    <>
      <span>{formatCountWithNoun(topics.length, 'topic')}</span>
      <RecordCount topics={topics} />
      {topics.every((topic) => topic.bytes !== null && topic.uncounted === undefined) && (
        <span>{formatBytes(totalBytes)}</span>
      )}
    </>
  );
}

const COLUMNS: readonly Column<TopicRow>[] = [
  {
    title: 'Name',
    growFactor: 3,
    sortBy: ({ name }) => name,
    renderCell: ({ name, leaderless = 0, underReplicated = 0 }) => (
      <>
        <LongName name={name} />
        {leaderless > 0 && (
          <span class="tag bad">
            {isNarrowScreen.value
              ? 'no leader'
              : `${formatCountWithNoun(leaderless, 'partition')} without a leader`}
          </span>
        )}
        {leaderless === 0 && underReplicated > 0 && (
          <span class="tag warn">
            {!isNarrowScreen.value && `${formatNumber(underReplicated)} `}under-replicated
          </span>
        )}
      </>
    ),
  },
  {
    title: 'Partitions',
    isNumber: true,
    isHiddenOnNarrowPages: true,
    sortBy: ({ partitions = null }) => partitions,
    renderCell: ({ partitions = null }) => formatOrDash(partitions, formatNumber),
  },
  {
    title: 'Records',
    growFactor: 1,
    isNumber: true,
    sortBy: ({ records = null }) => records,
    renderCell: ({ records = null, uncounted: uncountedPartitions }) =>
      uncountedPartitions === undefined ? (
        <span title={RECORD_COUNT_TOOLTIP}>{formatOrDash(records, formatNumber)}</span>
      ) : (
        <span class="warn">unknown</span>
      ),
  },
  {
    title: 'Size',
    growFactor: 0.8,
    isNumber: true,
    sortBy: (topic) => topic.bytes ?? null,
    renderCell: (topic) =>
      formatOrDash(topic.uncounted === undefined ? (topic.bytes ?? null) : null, formatBytes),
  },
  {
    title: 'Rate',
    isNumber: true,
    isHiddenOnNarrowPages: true,
    sortBy: (topic) => rateTracker.getRates(toRateKey(topic)).at(-1) ?? 0,
    renderCell: (topic) => <Rate topic={topic} />,
  },
  {
    title: 'Replication factor',
    isNumber: true,
    isHiddenOnNarrowPages: true,
    sortBy: ({ replicationFactor = null }) => replicationFactor,
    renderCell: ({ replicationFactor = null }) => formatOrDash(replicationFactor, formatNumber),
  },
  {
    title: 'Cleanup',
    growFactor: 1,
    isHiddenOnNarrowPages: true,
    sortBy: formatCleanupPolicy,
    renderCell: formatCleanupPolicy,
  },
];

function Rate({ topic }: { readonly topic: TopicRow }): JSX.Element {
  const values = rateTracker.getRates(toRateKey(topic));
  const currentRate = values.at(-1);

  return (
    <span class="rate">
      {values.some((value) => value > 0) && (
        <Sparkline values={values} label="Records per second over the last minute" />
      )}
      {currentRate === undefined || currentRate === 0 ? (
        <span class="dim">–</span>
      ) : (
        formatRate(currentRate)
      )}
    </span>
  );
}

function formatCleanupPolicy({ cleanupPolicy = '', retentionMs = null }: TopicRow): string {
  return cleanupPolicy.includes('delete') && retentionMs !== null
    ? `${cleanupPolicy} · ${formatDuration(retentionMs)}`
    : cleanupPolicy;
}
