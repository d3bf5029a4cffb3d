/** Lists client connections and their requests. The broker records requests only while this page is open. */
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useReducer, useState } from 'preact/hooks';
import { addressOf } from '../address.ts';
import { bytes, count, counted, span } from '../formatting.ts';
import { here } from '../here.ts';
import { type Column, Grid, type Holding } from '../parts/grid.tsx';
import { Moment } from '../parts/moment.tsx';
import { orDash } from '../parts/or-dash.tsx';
import { Page } from '../parts/page.tsx';
import { Empty, Problem } from '../parts/states.tsx';
import { Waiting } from '../parts/waiting.tsx';
import { line } from '../plain.ts';
import type { SeenRequest } from '../../control/operations/requests.ts';
import { Rows } from '../rows.ts';
import { AdviceList } from './advice-list.tsx';
import { type Connection, hasFailed, RequestLog, requestOf } from './request-log.ts';
import { RequestDetail } from './request-detail.tsx';
import { Timeline } from './timeline.tsx';

const NOTHING = new Rows<SeenRequest>(0);
/** Number of recent requests that the timeline and the advice are based on. */
const RECENT = 600;
const WAITING = <Empty title="Waiting for requests" />;

export function RequestPages(): JSX.Element {
  const [, changed] = useReducer((version: number) => version + 1, 0);
  const log = useMemo(() => new RequestLog(() => changed(undefined)), []);
  useEffect(() => {
    void log.watch();
    return () => log.close();
  }, [log]);
  const [, connection] = here.value.path;
  const [holding, setHolding] = useState<Holding | undefined>();
  useLayoutEffect(() => {
    if (connection === undefined) return;
    log.hold(connection, holding !== undefined);
    return () => log.hold(connection, false);
  }, [log, connection, holding]);
  const { open } = here.value.query;
  const problem = log.error !== undefined && <Problem error={log.error} />;
  if (connection === undefined) {
    const { connections } = log;
    return (
      <Page title="Requests" facts={connections.length > 0 && <Sums connections={connections.length} log={log} />}>
        {problem}
        <Grid
          label="Connections"
          columns={CONNECTIONS}
          rows={connections}
          keyOf={({ id }) => id}
          address={({ id }) => addressOf(['requests', id])}
          empty={WAITING}
        />
      </Page>
    );
  }
  const rows = log.connection(connection)?.rows ?? NOTHING;
  const { first } = rows;
  return (
    <Page
      title={first === undefined ? connection : line(first.clientId)}
      above={{ title: 'Requests', address: addressOf(['requests']) }}
      facts={first !== undefined && <span>{first.clientAddress}</span>}
    >
      {problem}
      <AdviceList requests={rows.slice(0, RECENT)} />
      <Timeline requests={rows.slice(0, RECENT)} />
      <div class="split">
        <Grid
          label="Requests"
          columns={REQUESTS}
          rows={rows}
          keyOf={requestOf}
          address={(request) => addressOf(here.value.path, { open: requestOf(request) })}
          selected={open}
          added={rows.added}
          onHold={setHolding}
          empty={WAITING}
        />
        {open !== undefined && <RequestDetail key={open} id={open} />}
      </div>
      <footer class="foot">
        <span>{counted(rows.length, 'request')}</span>
        <Waiting rows={rows} what="request" holding={holding} />
      </footer>
    </Page>
  );
}

function Sums({ connections, log }: { readonly connections: number; readonly log: RequestLog }): JSX.Element {
  return (
    <>
      <span>{counted(connections, 'connection')}</span>
      <span>{counted(log.requests, 'request')}</span>
    </>
  );
}

const CONNECTIONS: readonly Column<Connection>[] = [
  {
    title: 'Client',
    grows: 2,
    sortBy: ({ rows }) => rows.first?.clientId ?? '',
    cell: ({ rows }) => <bdi class="name">{line(rows.first?.clientId ?? '')}</bdi>,
  },
  {
    title: 'Address',
    grows: 1,
    isExtra: true,
    sortBy: ({ rows }) => rows.first?.clientAddress ?? null,
    cell: ({ rows }) => rows.first?.clientAddress,
  },
  {
    title: 'Library',
    grows: 1,
    isExtra: true,
    sortBy: ({ rows }) => rows.first?.clientSoftware ?? null,
    cell: ({ rows }) => <bdi>{line(rows.first?.clientSoftware || '–')}</bdi>,
  },
  {
    title: 'Requests',
    isNumber: true,
    sortBy: ({ requests }) => requests,
    cell: ({ requests }) => count(requests),
  },
  {
    title: 'Errors',
    isNumber: true,
    sortBy: ({ errors }) => errors,
    cell: ({ errors }) => (errors === 0 ? <span class="dim">0</span> : <span class="bad">{count(errors)}</span>),
  },
  { title: 'APIs', grows: 3, isExtra: true, cell: ({ apis }) => [...apis].sort().join(', ') },
];

const REQUESTS: readonly Column<SeenRequest>[] = [
  { title: 'Time', cell: ({ timeMs }) => <Moment ms={timeMs} /> },
  {
    title: 'API',
    grows: 2,
    cell: ({ api, apiVersion }) => (
      <>
        {api} <span class="dim">v{apiVersion}</span>
      </>
    ),
  },
  { title: 'Request', isNumber: true, isExtra: true, cell: ({ requestBytes }) => bytes(requestBytes) },
  { title: 'Response', isNumber: true, isExtra: true, cell: ({ responseBytes }) => bytes(responseBytes) },
  { title: 'Duration', isNumber: true, cell: ({ durationMs = null }) => orDash(durationMs, span) },
  {
    title: 'Error',
    grows: 2,
    isExtra: true,
    cell: (request) => (hasFailed(request) ? <span class="bad">{request.error}</span> : <span class="dim">–</span>),
  },
];
