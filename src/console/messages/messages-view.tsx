/** Lists the messages of a topic from either end or live, with filters. */
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useReducer, useState } from 'preact/hooks';
import type { PartitionState, TopicDescription } from '../../control/operations/topics.ts';
import { buildPageUrl } from '../address.ts';
import { unreachableSinceMs } from '../control-client.ts';
import { formatNumber, formatCountWithNoun } from '../formatting.ts';
import { navigate, currentLocation } from '../navigation.ts';
import { type Column, Grid, type ListPauseReason } from '../parts/grid.tsx';
import { Timestamp } from '../parts/timestamp.tsx';
import { EmptyState, ErrorAlert } from '../parts/states.tsx';
import { PendingRowsNotice } from '../parts/pending-rows.tsx';
import { sanitizeToSingleLine } from '../sanitize.ts';
import { invalidateServerState } from '../server-cache.ts';
import { resetCount } from '../shell/server-watch.ts';
import { useChosenColumns } from './chosen-columns.tsx';
import { useChosenFormat } from './chosen-formats.ts';
import { type FieldColumn, findHeaderByPath, buildColumnTitle } from './field-columns.ts';
import { MessageFilters } from './filters.tsx';
import { FormatChoice, FormatNotices } from './format-choice.tsx';
import {
  toEncodedContent,
  type RecordFormats,
  type TopicWithFormats,
  toMessageId,
  type Message,
  RECORD_PARTS,
} from './message.ts';
import { useLogChanges } from './log-changes.ts';
import { MessageDetail } from './message-detail.tsx';
import { FieldPreview, HeaderPreview, Preview } from './preview.tsx';
import { showProduceDialog } from './produce-dialog.tsx';
import { MessageReader } from './message-reader.ts';
import { UncommittedRecordsNotice } from './open-transactions.tsx';
import {
  MissingFilterFieldsNotice,
  UndecodableRecordsNotice,
  UnsearchedRecordsNotice,
  SearchProgress,
} from './search-progress.tsx';
import type { MessageQuery } from './source.ts';
import { splitViewParams } from './view-params.ts';

export function MessagesView({ topic }: { readonly topic: TopicDescription }): JSX.Element {
  const chosenFormats = {
    key: useChosenFormat(topic.name, 'key'),
    value: useChosenFormat(topic.name, 'value'),
  };
  const formats = useMemo<RecordFormats>(
    () =>
      topic.isInternal ? {} : { key: chosenFormats.key.format, value: chosenFormats.value.format },
    [chosenFormats.key.format, chosenFormats.value.format],
  );

  const fieldColumns = useChosenColumns(topic.name);
  const columns = useMemo(
    () => buildColumns({ topic: topic.name, formats }, fieldColumns, topic.partitions),
    [topic, formats, fieldColumns],
  );

  const {
    partition,
    from = 'newest',
    key,
    exactKey,
    value,
    header,
    where: filterExpression,
    uncommitted,
    live,
    open: selectedId,
  } = currentLocation.value.query;

  const [, forceRender] = useReducer((version: number) => version + 1, 0);
  const [autoPauseReason, setAutoPauseReason] = useState<ListPauseReason | undefined>();
  const [isPaused, setPaused] = useState(false);
  const [reloadCount, reload] = useReducer((version: number) => version + 1, 0);

  const isLive = live !== undefined;
  const isUncommitted = uncommitted !== undefined;
  const messageQuery = useMemo<MessageQuery>(
    () => ({
      topic: topic.name,
      formats,
      partition,
      from: isLive ? 'newest' : from,
      key,
      exactKey,
      value,
      header,
      where: filterExpression,
      isUncommitted,
    }),
    [
      topic.name,
      formats,
      partition,
      from,
      key,
      exactKey,
      value,
      header,
      filterExpression,
      isUncommitted,
      isLive,
    ],
  );

  const logKey = `${topic.topicId} ${resetCount.value} ${reloadCount}`;
  const reader = useMemo(
    () => new MessageReader(messageQuery, isLive, () => forceRender(undefined)),
    [messageQuery, logKey],
  );
  reader.setHasValueFieldColumns(
    fieldColumns.some(({ parsedPath }) => parsedPath?.root === 'value'),
  );

  useEffect(() => {
    if (reader.hasValuesTruncatedAtOldLimit) reload(undefined);
  }, [reader, reader.hasValuesTruncatedAtOldLimit]);
  useEffect(() => setPaused(false), [isLive]);
  useEffect(() => {
    if (!isLive) void reader.loadMore();
    return () => reader.close();
  }, [reader]);

  const isUnreachable = unreachableSinceMs.value !== undefined;
  useEffect(() => {
    if (!isUnreachable) reader.resume();
  }, [isUnreachable, reader.isLoading]);

  const selectedPartitions = selectPartitions(topic, partition);
  const hasNewerRecords = useLogChanges(reader, topic, selectedPartitions, () => reload(undefined));
  const hasMore = !isLive && reader.hasLoadedFirstPage && !reader.isAtEnd;

  // Reopen the live stream when a leader changes, because a stream covers only the partitions whose
  // leaders responded when it was opened.
  const leadersKey = topic.partitions
    .map(({ leader, leaderEpoch, endOffset }) =>
      endOffset === null ? '' : `${leader}.${leaderEpoch}`,
    )
    .join();
  useEffect(() => {
    const abortController = new AbortController();
    if (isLive) void reader.watchLiveMessages(abortController.signal);
    return () => abortController.abort();
  }, [reader, leadersKey, reader.maxValueBytes]);

  const partitionsSeenWithoutLeader = useMemo(() => new Set<number>(), [reader]);
  for (const partitionInfo of topic.partitions) {
    if (partitionInfo.endOffset === null) partitionsSeenWithoutLeader.add(partitionInfo.partition);
  }
  const isLeaderBack =
    !isLive &&
    topic.partitions.some(
      (partitionInfo) =>
        partitionInfo.endOffset !== null &&
        partitionsSeenWithoutLeader.has(partitionInfo.partition),
    );
  const mayLackRecords =
    isLeaderBack || (reader.unresponsiveBrokerIds !== undefined && topic.uncounted === undefined);

  const pauseReason = isPaused ? 'pause' : autoPauseReason;
  useLayoutEffect(() => reader.setPaused(pauseReason !== undefined), [reader, pauseReason]);

  const { rows } = reader;
  const selectedMessage = useMemo(
    () => rows.slice(0, rows.length).find((message) => toMessageId(message) === selectedId),
    [selectedId],
  );

  const reloadUnlessLive = (): void => {
    if (!isLive) reload(undefined);
  };

  const buildMessageUrl = (message: Message): string =>
    buildPageUrl(currentLocation.value.path, {
      ...currentLocation.value.query,
      open: toMessageId(message),
    });

  return (
    <>
      <MessageFilters
        topic={topic}
        onProduce={() => showProduceDialog({ topic, formats, onProduced: reloadUnlessLive })}
        onRefresh={() => {
          void invalidateServerState();
          reload(undefined);
        }}
        isPaused={isPaused}
        onPause={setPaused}
        messageQuery={messageQuery}
        columns={fieldColumns}
      >
        {!topic.isInternal &&
          RECORD_PARTS.map((part) => (
            <FormatChoice
              key={part}
              topic={topic.name}
              part={part}
              chosenFormat={chosenFormats[part]}
            />
          ))}
      </MessageFilters>
      {!topic.isInternal && (
        <FormatNotices messageQuery={messageQuery} chosenFormats={chosenFormats} reader={reader} />
      )}
      <UncommittedRecordsNotice topic={topic} includesUncommitted={isUncommitted} />
      <SearchProgress
        reader={reader}
        isSearch={(key ?? exactKey ?? value ?? header ?? filterExpression) !== undefined}
        totalRecords={countRecords(selectedPartitions)}
      />
      <UndecodableRecordsNotice
        undecodableCount={reader.undecodableCount}
        firstUndecodable={reader.firstUndecodable}
      />
      <MissingFilterFieldsNotice fields={reader.missingFields} />
      <UnsearchedRecordsNotice unsearchedCount={reader.unsearchedCount} />
      {mayLackRecords && (
        <p class="notice warn" role="status">
          The list may lack records, because{' '}
          {isLeaderBack ? 'a leader' : `broker ${reader.unresponsiveBrokerIds}`} did not respond in
          time.
          <button onClick={() => reload(undefined)}>Read again</button>
        </p>
      )}
      {reader.hasGap && (
        <p class="notice warn" role="status">
          The list may lack records that arrived while the live view was interrupted. Turn off Live
          to read all records.
        </p>
      )}
      {reader.error !== undefined && <ErrorAlert error={reader.error} />}
      <div class={`split${selectedId === undefined ? '' : ' is-open'}`}>
        <Grid
          label={`Messages of ${topic.name}`}
          columns={columns}
          rows={rows}
          getRowKey={toMessageId}
          getRowUrl={buildMessageUrl}
          selectedKey={selectedId}
          prependedCount={rows.prependedCount}
          onEndReached={() => void reader.loadMore()}
          onPauseChange={setAutoPauseReason}
          emptyState={
            <EmptyMessageList
              reader={reader}
              topic={topic}
              isLive={isLive}
              isPartial={partitionsSeenWithoutLeader.size > 0}
            />
          }
        />
        {selectedId !== undefined && (
          <MessageDetail
            key={selectedId}
            topic={topic}
            logKey={logKey}
            formats={formats}
            onProduced={reloadUnlessLive}
            id={selectedId}
            listedMessage={selectedMessage}
          />
        )}
      </div>
      <footer class="foot">
        <span>
          {reader.hasLoadedFirstPage && formatCountWithNoun(rows.length, 'message')}
          {reader.searchedCount > rows.length &&
            ` of ${formatNumber(reader.searchedCount)} searched`}
          {hasMore && ' so far'}
          {reader.skippedCount > 0 && `, ${formatNumber(reader.skippedCount)} more not shown`}
          {reader.unsearchedCount > 0 && `, ${formatNumber(reader.unsearchedCount)} not searched`}
          {reader.isFull && '. The list is full: narrow the filters, or save the messages'}
        </span>
        {hasNewerRecords && !isLive && !(hasMore && from !== 'newest') && (
          <span class="waiting">The topic has grown. Refresh shows the new records</span>
        )}
        <PendingRowsNotice rows={rows} rowNoun="message" pauseReason={pauseReason} />
        {reader.isLoading && <span class="dim">reading …</span>}
      </footer>
    </>
  );
}

function selectPartitions(
  { partitions }: TopicDescription,
  partitionFilter: string | undefined,
): readonly PartitionState[] {
  const selectedIndexes = partitionFilter?.split(',').map(Number);
  return partitions.filter(({ partition }) => selectedIndexes?.includes(partition) ?? true);
}

const countRecords = (partitions: readonly PartitionState[]): number =>
  partitions.reduce(
    (sum, { startOffset, endOffset }) => sum + (endOffset ?? 0) - (startOffset ?? 0),
    0,
  );

interface EmptyMessageListProps {
  readonly reader: MessageReader;
  readonly topic: TopicDescription;
  readonly isLive: boolean;
  /** Whether some partition was without a leader at any time since the list was opened. */
  readonly isPartial: boolean;
}

function EmptyMessageList({
  reader,
  topic,
  isLive,
  isPartial,
}: EmptyMessageListProps): JSX.Element | null {
  if (!reader.hasLoadedFirstPage || reader.isLoading || reader.error !== undefined) return null;
  if (isLive) return <EmptyState title="Waiting for new messages" />;
  if (isPartial && reader.searchedCount === 0) return <EmptyState title="No records were read" />;
  if (topic.records === 0) return <EmptyState title={`${topic.name} is empty`} />;

  const searchedText = formatCountWithNoun(reader.searchedCount, 'record');
  const noMatchTitle = `None of ${searchedText} matches${reader.isStopped ? ' so far' : ''}`;
  return (
    <EmptyState title={reader.searchedCount > 0 ? noMatchTitle : 'No records here'}>
      <button onClick={clearFilters}>Show all messages</button>
    </EmptyState>
  );
}

function clearFilters(): void {
  const { path, query } = currentLocation.value;
  navigate(buildPageUrl(path, splitViewParams(query).viewParams), { replace: true });
}

const getDecodedPart = (decoded: unknown, part: 'key' | 'value'): unknown =>
  (decoded as Readonly<Record<string, unknown>> | undefined)?.[part];

/** A row keeps the state in which it was read, and only reading it again tells how that has ended. */
function describeTransaction(
  { transaction, partition, offset }: Message,
  partitions: readonly PartitionState[],
): string | undefined {
  const hasEnded = offset < (partitions[partition]?.lastStableOffset ?? 0);
  return transaction === 'open' && hasEnded ? 'was open' : transaction;
}

const BUILT_IN_COLUMN_TITLES = ['Time', 'Partition', 'Offset', 'Key', 'Value'];

const buildColumns = (
  topic: TopicWithFormats,
  fieldColumns: readonly FieldColumn[],
  partitions: readonly PartitionState[],
): readonly Column<Message>[] => [
  {
    title: 'Time',
    renderCell: ({ timestamp }) => <Timestamp ms={timestamp} />,
  },
  {
    title: 'Partition',
    isNumber: true,
    isHiddenOnNarrowPages: true,
    renderCell: ({ partition }) => partition,
  },
  {
    title: 'Offset',
    isNumber: true,
    isHiddenOnNarrowPages: true,
    renderCell: ({ offset }) => <span class="mono">{offset}</span>,
  },
  {
    title: 'Key',
    growFactor: 1,
    renderCell: (message) => (
      <Preview
        encoded={toEncodedContent(message, 'key', topic)}
        decodedByBroker={getDecodedPart(message.decoded, 'key')}
      />
    ),
  },
  ...fieldColumns.flatMap((field): Column<Message>[] => {
    const { parsedPath } = field;
    if (parsedPath === undefined) return [];

    const renderCell = (message: Message): JSX.Element => {
      if (parsedPath.root !== 'headers') {
        return (
          <FieldPreview
            encoded={toEncodedContent(message, parsedPath.root, topic)}
            path={parsedPath}
          />
        );
      }

      const header = findHeaderByPath(message.headers, parsedPath);
      return header === undefined ? <span class="dim">–</span> : <HeaderPreview header={header} />;
    };

    return [
      {
        title: sanitizeToSingleLine(buildColumnTitle(field, fieldColumns, BUILT_IN_COLUMN_TITLES)),
        hint: sanitizeToSingleLine(field.columnPath),
        growFactor: 1,
        renderCell,
      },
    ];
  }),
  {
    title: 'Value',
    growFactor: 4,
    isHiddenOnNarrowPages: fieldColumns.length > 0,
    renderCell: (message) => (
      <>
        {message.transaction !== undefined && (
          <span class="tag before">{describeTransaction(message, partitions)}</span>
        )}
        <Preview
          encoded={toEncodedContent(message, 'value', topic)}
          decodedByBroker={getDecodedPart(message.decoded, 'value')}
          isWide={fieldColumns.length === 0}
        />
      </>
    ),
  },
];
