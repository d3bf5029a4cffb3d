/** Lists the partitions of a topic with offsets, size, leader and replicas. */
import type { JSX } from 'preact';
import type { PartitionState, TopicDescription } from '../../control/operations/topics.ts';
import { formatBytes, formatNumber } from '../formatting.ts';
import { formatOrDash } from '../parts/or-dash.tsx';
import { type Column, Grid } from '../parts/grid.tsx';

export function Partitions({ topic }: { readonly topic: TopicDescription }): JSX.Element {
  return (
    <Grid
      label={`Partitions of ${topic.name}`}
      columns={COLUMNS}
      rows={topic.partitions}
      getRowKey={({ partition }) => String(partition)}
    />
  );
}

const countRecords = ({ startOffset, endOffset }: PartitionState): number | null =>
  startOffset === null || endOffset === null ? null : endOffset - startOffset;

const COLUMNS: readonly Column<PartitionState>[] = [
  {
    title: 'Partition',
    isNumber: true,
    sortBy: ({ partition }) => partition,
    renderCell: ({ partition }) => partition,
  },
  {
    title: 'Records',
    growFactor: 1,
    isNumber: true,
    sortBy: countRecords,
    renderCell: (partition) => formatOrDash(countRecords(partition), formatNumber),
  },
  {
    title: 'Start offset',
    growFactor: 1,
    isNumber: true,
    isHiddenOnNarrowPages: true,
    sortBy: ({ startOffset }) => startOffset,
    renderCell: ({ startOffset }) => formatOrDash(startOffset, formatNumber),
  },
  {
    title: 'End offset',
    growFactor: 1,
    isNumber: true,
    sortBy: ({ endOffset }) => endOffset,
    renderCell: ({ endOffset }) => formatOrDash(endOffset, formatNumber),
  },
  {
    title: 'Size',
    growFactor: 1,
    isNumber: true,
    isHiddenOnNarrowPages: true,
    sortBy: (partition) => partition.bytes,
    renderCell: (partition) => formatOrDash(partition.bytes, formatBytes),
  },
  {
    title: 'Leader',
    isNumber: true,
    sortBy: ({ leader }) => leader,
    renderCell: ({ leader }) => (leader < 0 ? <span class="tag bad">none</span> : leader),
  },
  {
    title: 'Replicas',
    growFactor: 0.5,
    isHiddenOnNarrowPages: true,
    renderCell: ({ replicas }) => replicas.join(', '),
  },
  {
    title: 'In-sync replicas',
    growFactor: 1.5,
    isHiddenOnNarrowPages: true,
    renderCell: ({ replicas, isr }) => (
      <>
        {isr.join(', ')}
        {isr.length < replicas.length && <span class="tag warn">under-replicated</span>}
      </>
    ),
  },
];
