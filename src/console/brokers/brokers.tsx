/** Lists the brokers of the cluster. */
import type { JSX } from 'preact';
import { addressOf } from '../address.ts';
import { bytes, count } from '../formatting.ts';
import { orDash } from '../parts/or-dash.tsx';
import { type Column, Grid } from '../parts/grid.tsx';
import { Problem } from '../parts/states.tsx';
import type { BrokerList } from '../../control/operations/brokers.ts';
import { useWatched } from '../watching.ts';

type BrokerSummary = BrokerList['brokers'][number];

export function Brokers(): JSX.Element {
  const { value, error } = useWatched<BrokerList>('brokers');
  return (
    <>
      {error !== undefined && <Problem error={error} />}
      {value !== undefined && (
        <Grid
          label="Brokers"
          columns={COLUMNS}
          rows={value.brokers}
          keyOf={({ nodeId }) => String(nodeId)}
          address={({ nodeId }) => addressOf(['brokers', String(nodeId)])}
        />
      )}
    </>
  );
}

const COLUMNS: readonly Column<BrokerSummary>[] = [
  {
    title: 'Broker',
    grows: 1,
    sortBy: ({ nodeId }) => nodeId,
    cell: ({ nodeId, isController, isFenced }) => (
      <>
        {nodeId}
        {isController && <span class="tag dim">controller</span>}
        {isFenced && <span class="tag bad">fenced</span>}
      </>
    ),
  },
  { title: 'Address', grows: 2, cell: ({ host, port }) => `${host}:${port}` },
  {
    title: 'Rack',
    grows: 1,
    isExtra: true,
    sortBy: ({ rack }) => rack,
    cell: ({ rack }) => rack ?? <span class="dim">–</span>,
  },
  {
    title: 'Leader of',
    isNumber: true,
    isExtra: true,
    sortBy: ({ leaders }) => leaders,
    cell: ({ leaders }) => count(leaders),
  },
  {
    title: 'Replicas',
    isNumber: true,
    isExtra: true,
    sortBy: ({ replicas }) => replicas,
    cell: ({ replicas }) => count(replicas),
  },
  {
    title: 'Size',
    isNumber: true,
    sortBy: (broker) => broker.bytes,
    cell: (broker) => orDash(broker.bytes, bytes),
  },
];
