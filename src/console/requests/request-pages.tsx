/**
 * Lists client connections and their requests. The broker records requests only while this page is
 * open.
 */
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useReducer, useState } from 'preact/hooks';
import { pluralize } from '../../basics/plural.ts';
import { buildPageUrl } from '../address.ts';
import { formatBytes, formatNumber, formatCountWithNoun, formatDuration } from '../formatting.ts';
import { currentLocation } from '../navigation.ts';
import { CheckboxFilter } from '../parts/filters.tsx';
import { type Column, Grid, type ListPauseReason } from '../parts/grid.tsx';
import { Timestamp } from '../parts/timestamp.tsx';
import { formatOrDash } from '../parts/or-dash.tsx';
import { Page } from '../parts/page.tsx';
import { EmptyState, ErrorAlert } from '../parts/states.tsx';
import { PendingRowsNotice } from '../parts/pending-rows.tsx';
import { sanitizeToSingleLine } from '../sanitize.ts';
import type { RequestSummary } from '../../control/operations/requests.ts';
import { RowBuffer } from '../rows.ts';
import { serverEpoch } from '../server-cache.ts';
import { AdviceList } from './advice-list.tsx';
import {
  type Connection,
  describeError,
  hasRequestFailed,
  RequestLog,
  toRequestKey,
} from './request-log.ts';
import { RequestDetail } from './request-detail.tsx';
import { Timeline } from './timeline.tsx';

const EMPTY_ROWS = new RowBuffer<RequestSummary>(0);
/** Number of recent requests that the timeline and the advice are based on. */
const RECENT_REQUEST_COUNT = 600;
const WAITING_PLACEHOLDER = <EmptyState title="Waiting for requests" />;
const NO_FAILURES_PLACEHOLDER = <EmptyState title="No failed requests" />;

export function RequestPages(): JSX.Element {
  const [, forceRender] = useReducer((version: number) => version + 1, 0);
  const log = useMemo(() => new RequestLog(() => forceRender(undefined)), []);

  // A broker that restarts within its process keeps the stream open, but no longer feeds it.
  useEffect(() => {
    const abortController = new AbortController();
    void log.watch(abortController.signal);
    return () => abortController.abort();
  }, [log, serverEpoch.value]);

  const [, connectionId] = currentLocation.value.path;
  const [pauseReason, setPauseReason] = useState<ListPauseReason | undefined>();
  useLayoutEffect(() => {
    if (connectionId === undefined) return;
    log.setPaused(connectionId, pauseReason !== undefined);
    return () => log.setPaused(connectionId, false);
  }, [log, connectionId, pauseReason]);

  const { open: selectedRequestKey, failures } = currentLocation.value.query;
  const showsOnlyFailures = failures !== undefined;
  const emptyState = showsOnlyFailures ? NO_FAILURES_PLACEHOLDER : WAITING_PLACEHOLDER;
  const filters = (
    <div class="filters">
      <CheckboxFilter name="failures" label="Only failures" />
    </div>
  );
  const errorAlert = log.error !== undefined && <ErrorAlert error={log.error} />;

  if (connectionId === undefined) {
    const { connections, unlistedConnectionCount } = log;
    return (
      <Page
        title="Requests"
        summary={
          connections.length > 0 && <RequestTotals connectionCount={connections.length} log={log} />
        }
      >
        {errorAlert}
        {filters}
        <Grid
          label="Connections"
          columns={CONNECTION_COLUMNS}
          rows={showsOnlyFailures ? connections.filter(({ errors }) => errors > 0) : connections}
          getRowKey={({ id }) => id}
          getRowUrl={({ id }) => buildPageUrl(['requests', id], { failures })}
          emptyState={emptyState}
        />
        <footer class="foot">
          {unlistedConnectionCount > 0 && (
            <span class="warn">
              {formatCountWithNoun(unlistedConnectionCount, 'connection')}{' '}
              {pluralize(unlistedConnectionCount, 'is', 'are')} not listed. Those with errors stay
              longest.
            </span>
          )}
          <span>A client appears with its first request that the broker can read.</span>
        </footer>
      </Page>
    );
  }

  const {
    rows = EMPTY_ROWS,
    failedRows = EMPTY_ROWS,
    requests: requestCount = 0,
    errors: errorCount = 0,
  } = log.getConnection(connectionId) ?? {};
  const shownRows = showsOnlyFailures ? failedRows : rows;
  const { first: newestRequest } = rows;

  return (
    <Page
      title={
        newestRequest === undefined ? connectionId : sanitizeToSingleLine(newestRequest.clientId)
      }
      parentLink={{ title: 'Requests', url: buildPageUrl(['requests'], { failures }) }}
      summary={newestRequest !== undefined && <span>{newestRequest.clientAddress}</span>}
    >
      {errorAlert}
      <AdviceList requests={rows.slice(0, RECENT_REQUEST_COUNT)} />
      <Timeline requests={rows.slice(0, RECENT_REQUEST_COUNT)} />
      {filters}
      <div class="split">
        <Grid
          key={failures}
          label="Requests"
          columns={REQUEST_COLUMNS}
          rows={shownRows}
          getRowKey={toRequestKey}
          getRowUrl={(request) =>
            buildPageUrl(currentLocation.value.path, { open: toRequestKey(request), failures })
          }
          selectedKey={selectedRequestKey}
          prependedCount={shownRows.prependedCount}
          onPauseChange={setPauseReason}
          emptyState={emptyState}
        />
        {selectedRequestKey !== undefined && (
          <RequestDetail key={selectedRequestKey} id={selectedRequestKey} />
        )}
      </div>
      <footer class="foot">
        {!showsOnlyFailures && (
          <span>{formatShareOfTotal(rows.length, requestCount, 'request')}</span>
        )}
        {errorCount > 0 && (
          <span>{formatShareOfTotal(failedRows.length, errorCount, 'failed request')}</span>
        )}
        <PendingRowsNotice rows={shownRows} rowNoun="request" pauseReason={pauseReason} />
      </footer>
    </Page>
  );
}

function formatShareOfTotal(keptCount: number, totalCount: number, noun: string): string {
  const totalText = formatCountWithNoun(totalCount, noun);
  return keptCount < totalCount ? `${formatNumber(keptCount)} of ${totalText}` : totalText;
}

function RequestTotals({
  connectionCount,
  log,
}: {
  readonly connectionCount: number;
  readonly log: RequestLog;
}): JSX.Element {
  return (
    <>
      <span>{formatCountWithNoun(connectionCount, 'connection')}</span>
      <span>{formatCountWithNoun(log.requestCount, 'request')}</span>
    </>
  );
}

const CONNECTION_COLUMNS: readonly Column<Connection>[] = [
  {
    title: 'Client',
    growFactor: 2,
    sortBy: ({ rows }) => rows.first?.clientId ?? '',
    renderCell: ({ rows }) => (
      <bdi class="name">{sanitizeToSingleLine(rows.first?.clientId ?? '')}</bdi>
    ),
  },
  {
    title: 'Address',
    growFactor: 1,
    isHiddenOnNarrowPages: true,
    sortBy: ({ rows }) => rows.first?.clientAddress ?? null,
    renderCell: ({ rows }) => rows.first?.clientAddress,
  },
  {
    title: 'Library',
    growFactor: 1,
    isHiddenOnNarrowPages: true,
    sortBy: ({ rows }) => rows.first?.clientSoftware ?? null,
    renderCell: ({ rows }) => <bdi>{sanitizeToSingleLine(rows.first?.clientSoftware || '–')}</bdi>,
  },
  {
    title: 'Requests',
    isNumber: true,
    sortBy: ({ requests }) => requests,
    renderCell: ({ requests }) => formatNumber(requests),
  },
  {
    title: 'Errors',
    isNumber: true,
    sortBy: ({ errors }) => errors,
    renderCell: ({ errors }) =>
      errors === 0 ? <span class="dim">0</span> : <span class="bad">{formatNumber(errors)}</span>,
  },
  {
    title: 'APIs',
    growFactor: 3,
    isHiddenOnNarrowPages: true,
    renderCell: ({ apis }) => [...apis].sort().join(', '),
  },
];

const REQUEST_COLUMNS: readonly Column<RequestSummary>[] = [
  { title: 'Time', renderCell: ({ timeMs }) => <Timestamp ms={timeMs} /> },
  {
    title: 'API',
    growFactor: 2,
    renderCell: (request) => (
      <>
        <span class={hasRequestFailed(request) ? 'bad' : undefined}>{request.api}</span>{' '}
        <span class="dim">v{request.apiVersion}</span>
      </>
    ),
  },
  {
    title: 'Topics',
    growFactor: 2,
    isHiddenOnNarrowPages: true,
    renderCell: ({ topics }) => <bdi>{sanitizeToSingleLine(topics.join(', '))}</bdi>,
  },
  {
    title: 'Request',
    isNumber: true,
    isHiddenOnNarrowPages: true,
    renderCell: ({ requestBytes }) => formatBytes(requestBytes),
  },
  {
    title: 'Response',
    isNumber: true,
    isHiddenOnNarrowPages: true,
    renderCell: ({ responseBytes }) => formatBytes(responseBytes),
  },
  {
    title: 'Duration',
    isNumber: true,
    renderCell: ({ durationMs = null }) => formatOrDash(durationMs, formatDuration),
  },
  {
    title: 'Error',
    growFactor: 2,
    isHiddenOnNarrowPages: true,
    renderCell: (request) => (
      <span class={hasRequestFailed(request) ? 'bad' : 'dim'}>{describeError(request) ?? '–'}</span>
    ),
  },
];
