/** Lists the committed offset and lag of a group for each partition. */
import type { JSX } from 'preact';
import type { GroupDescription } from '../../control/operations/groups.ts';
import { addressOf } from '../address.ts';
import { count } from '../formatting.ts';
import { orDash } from '../parts/or-dash.tsx';
import { type Column, Grid } from '../parts/grid.tsx';
import { Empty } from '../parts/states.tsx';
import { line } from '../plain.ts';
import { hostOf } from './members.tsx';

type GroupOffset = GroupDescription['offsets'][number];

export function Offsets({ group }: { readonly group: GroupDescription }): JSX.Element {
  const clients = new Map(
    group.members.map(({ memberId, clientId, clientHost }) => [memberId, `${clientId} ${hostOf(clientHost)}`]),
  );
  const reader: Column<GroupOffset> = {
    title: 'Member',
    grows: 2,
    isExtra: true,
    sortBy: ({ memberId }) => memberId && (clients.get(memberId) ?? memberId),
    cell: ({ memberId }) =>
      memberId === null ? <span class="dim">none</span> : <bdi title={memberId}>{line(clients.get(memberId) ?? memberId)}</bdi>,
  };
  return (
    <Grid
      label={`Offsets of ${line(group.groupId)}`}
      columns={[...(group.type === 'share' ? SHARE_COLUMNS : COLUMNS), reader]}
      rows={group.offsets}
      keyOf={({ topic, partition }) => `${topic}-${partition}`}
      address={({ topic, partition, committedOffset }) =>
        addressOf(['topics', topic], { partition, from: committedOffset < 0 ? undefined : committedOffset })
      }
      empty={<Empty title="No assigned partitions and no committed offsets" />}
    />
  );
}

/** Share groups have a start offset instead of a committed offset. All records before the start offset are finished. */
const titled = (column: Column<GroupOffset>): Column<GroupOffset> =>
  column.title === 'Committed' ? { ...column, title: 'Start offset' } : column;

const COLUMNS: readonly Column<GroupOffset>[] = [
  {
    title: 'Partition',
    grows: 2,
    sortBy: ({ topic, partition }) => `${topic} ${partition}`,
    cell: ({ topic, partition }) => (
      <span class="name">
        {topic} <span class="dim">{partition}</span>
      </span>
    ),
  },
  {
    title: 'Lag',
    grows: 1,
    isNumber: true,
    sortBy: ({ lag }) => lag,
    cell: ({ lag }) => orDash(lag, count),
  },
  {
    title: 'Committed',
    grows: 1,
    isNumber: true,
    sortBy: ({ committedOffset }) => (committedOffset < 0 ? null : committedOffset),
    cell: ({ committedOffset }) => (committedOffset < 0 ? <span class="dim">none</span> : count(committedOffset)),
  },
  {
    title: 'End offset',
    grows: 1,
    isNumber: true,
    isExtra: true,
    sortBy: ({ endOffset }) => endOffset,
    cell: ({ endOffset }) => orDash(endOffset, count),
  },
];

const SHARE_COLUMNS = COLUMNS.map(titled);
