/** Lists the committed offset and lag of a group for each partition. */
import type { JSX } from 'preact';
import type { GroupDescription } from '../../control/operations/groups.ts';
import { buildPageUrl } from '../address.ts';
import { formatNumber } from '../formatting.ts';
import { formatOrDash } from '../parts/or-dash.tsx';
import { type Column, Grid } from '../parts/grid.tsx';
import { EmptyState } from '../parts/states.tsx';
import { sanitizeToSingleLine } from '../sanitize.ts';
import { formatClientHost } from './members.tsx';

type GroupOffset = GroupDescription['offsets'][number];

export function GroupOffsetsTable({ group }: { readonly group: GroupDescription }): JSX.Element {
  const clientLabelByMemberId = new Map(
    group.members.map(({ memberId, clientId, clientHost }) => [
      memberId,
      `${clientId} ${formatClientHost(clientHost)}`,
    ]),
  );

  const memberColumn: Column<GroupOffset> = {
    title: 'Member',
    growFactor: 2,
    isHiddenOnNarrowPages: true,
    sortBy: ({ memberId }) => memberId && (clientLabelByMemberId.get(memberId) ?? memberId),
    renderCell: ({ memberId }) =>
      memberId === null ? (
        <span class="dim">none</span>
      ) : (
        <bdi title={memberId}>
          {sanitizeToSingleLine(clientLabelByMemberId.get(memberId) ?? memberId)}
        </bdi>
      ),
  };

  return (
    <Grid
      label={`Offsets of ${sanitizeToSingleLine(group.groupId)}`}
      columns={[...(group.type === 'share' ? SHARE_COLUMNS : COLUMNS), memberColumn]}
      rows={group.offsets}
      getRowKey={({ topic, partition }) => `${topic}-${partition}`}
      getRowUrl={({ topic, partition, committedOffset }) =>
        buildPageUrl(['topics', topic], {
          partition,
          from: committedOffset < 0 ? undefined : committedOffset,
        })
      }
      emptyState={<EmptyState title="No assigned partitions and no committed offsets" />}
    />
  );
}

/**
 * Share groups have a start offset instead of a committed offset. All records before the start
 * offset are finished.
 */
const toShareGroupColumn = (column: Column<GroupOffset>): Column<GroupOffset> =>
  column.title === 'Committed' ? { ...column, title: 'Start offset' } : column;

const COLUMNS: readonly Column<GroupOffset>[] = [
  {
    title: 'Partition',
    growFactor: 2,
    sortBy: ({ topic, partition }) => `${topic} ${partition}`,
    renderCell: ({ topic, partition }) => (
      <span class="name">
        {topic} <span class="dim">{partition}</span>
      </span>
    ),
  },
  {
    title: 'Lag',
    growFactor: 1,
    isNumber: true,
    sortBy: ({ lag }) => lag,
    renderCell: ({ lag }) => formatOrDash(lag, formatNumber),
  },
  {
    title: 'Committed',
    growFactor: 1,
    isNumber: true,
    sortBy: ({ committedOffset }) => (committedOffset < 0 ? null : committedOffset),
    renderCell: ({ committedOffset }) =>
      committedOffset < 0 ? <span class="dim">none</span> : formatNumber(committedOffset),
  },
  {
    title: 'End offset',
    growFactor: 1,
    isNumber: true,
    isHiddenOnNarrowPages: true,
    sortBy: ({ endOffset }) => endOffset,
    renderCell: ({ endOffset }) => formatOrDash(endOffset, formatNumber),
  },
];

const SHARE_COLUMNS = COLUMNS.map(toShareGroupColumn);
