/** Lists the members of a group and their assignments. */
import type { ComponentChildren, JSX } from 'preact';
import type { GroupDescription } from '../../control/operations/groups.ts';
import { formatNumber } from '../formatting.ts';
import { type Column, Grid } from '../parts/grid.tsx';
import { EmptyState } from '../parts/states.tsx';
import { sanitizeToSingleLine } from '../sanitize.ts';

/** Removes the slash that brokers, like Java, write before an address. */
export const formatClientHost = (clientHost: string): string => clientHost.replace(/^\//, '');

export function Members({ group }: { readonly group: GroupDescription }): JSX.Element {
  return (
    <Grid
      label={`Members of ${sanitizeToSingleLine(group.groupId)}`}
      columns={group.type === 'streams' ? [...COLUMNS, ...STREAMS_COLUMNS] : COLUMNS}
      rows={group.members}
      getRowKey={({ memberId }) => memberId}
      emptyState={<EmptyState title="The group has no members" />}
    />
  );
}

type GroupMember = GroupDescription['members'][number];

const countAssignedPartitions = ({ assignment }: GroupMember): number =>
  assignment.reduce((sum, { partitions }) => sum + partitions.length, 0);

const renderAssignment = (assignment: GroupMember['assignment']): ComponentChildren =>
  assignment.length === 0 ? (
    <span class="dim">–</span>
  ) : (
    assignment.map(({ topic, partitions }) => `${topic} ${partitions.join(', ')}`).join(' · ')
  );

const COLUMNS: readonly Column<GroupMember>[] = [
  {
    title: 'Client',
    growFactor: 1,
    sortBy: ({ clientId }) => clientId,
    renderCell: ({ clientId, memberId }) => (
      <bdi class="name" title={sanitizeToSingleLine(memberId)}>
        {sanitizeToSingleLine(clientId)}
      </bdi>
    ),
  },
  {
    title: 'Address',
    growFactor: 1,
    isHiddenOnNarrowPages: true,
    sortBy: ({ clientHost }) => clientHost,
    renderCell: ({ clientHost }) => sanitizeToSingleLine(formatClientHost(clientHost)),
  },
  {
    title: 'Instance id',
    growFactor: 1,
    isHiddenOnNarrowPages: true,
    sortBy: ({ groupInstanceId }) => groupInstanceId,
    renderCell: ({ groupInstanceId }) =>
      groupInstanceId === null ? (
        <span class="dim">–</span>
      ) : (
        <bdi>{sanitizeToSingleLine(groupInstanceId)}</bdi>
      ),
  },
  {
    title: 'Partitions',
    isNumber: true,
    sortBy: countAssignedPartitions,
    renderCell: (member) =>
      countAssignedPartitions(member) === 0 ? (
        <span class="tag warn">none</span>
      ) : (
        formatNumber(countAssignedPartitions(member))
      ),
  },
  {
    title: 'Assigned',
    growFactor: 3,
    renderCell: ({ assignment }) => renderAssignment(assignment),
  },
];

/** Standby and warm-up tasks, which only streams groups have. */
const STREAMS_COLUMNS: readonly Column<GroupMember>[] = [
  {
    title: 'Standby',
    growFactor: 2,
    isHiddenOnNarrowPages: true,
    renderCell: ({ standby = [] }) => renderAssignment(standby),
  },
  {
    title: 'Warm-up',
    growFactor: 2,
    isHiddenOnNarrowPages: true,
    renderCell: ({ warmup = [] }) => renderAssignment(warmup),
  },
];
