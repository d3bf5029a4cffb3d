/** Lists the members of a group and their assignments. */
import type { ComponentChildren, JSX } from 'preact';
import type { GroupDescription } from '../../control/operations/groups.ts';
import { count } from '../formatting.ts';
import { type Column, Grid } from '../parts/grid.tsx';
import { Empty } from '../parts/states.tsx';
import { line } from '../plain.ts';

/** Brokers write an address as Java does, with a slash before it. */
export const hostOf = (clientHost: string): string => clientHost.replace(/^\//, '');

export function Members({ group }: { readonly group: GroupDescription }): JSX.Element {
  return (
    <Grid
      label={`Members of ${line(group.groupId)}`}
      columns={group.type === 'streams' ? [...COLUMNS, ...STREAMS_COLUMNS] : COLUMNS}
      rows={group.members}
      keyOf={({ memberId }) => memberId}
      empty={<Empty title="The group has no members" />}
    />
  );
}

type GroupMember = GroupDescription['members'][number];

const partitionsOf = ({ assignment }: GroupMember): number =>
  assignment.reduce((sum, { partitions }) => sum + partitions.length, 0);

const assignmentText = (assignment: GroupMember['assignment']): ComponentChildren =>
  assignment.length === 0 ? (
    <span class="dim">–</span>
  ) : (
    assignment.map(({ topic, partitions }) => `${topic} ${partitions.join(', ')}`).join(' · ')
  );

const COLUMNS: readonly Column<GroupMember>[] = [
  {
    title: 'Client',
    grows: 1,
    sortBy: ({ clientId }) => clientId,
    cell: ({ clientId, memberId }) => (
      <bdi class="name" title={line(memberId)}>
        {line(clientId)}
      </bdi>
    ),
  },
  {
    title: 'Address',
    grows: 1,
    isExtra: true,
    sortBy: ({ clientHost }) => clientHost,
    cell: ({ clientHost }) => line(hostOf(clientHost)),
  },
  {
    title: 'Instance id',
    grows: 1,
    isExtra: true,
    sortBy: ({ groupInstanceId }) => groupInstanceId,
    cell: ({ groupInstanceId }) => (groupInstanceId === null ? <span class="dim">–</span> : <bdi>{line(groupInstanceId)}</bdi>),
  },
  {
    title: 'Partitions',
    isNumber: true,
    sortBy: partitionsOf,
    cell: (member) => (partitionsOf(member) === 0 ? <span class="tag warn">none</span> : count(partitionsOf(member))),
  },
  {
    title: 'Assigned',
    grows: 3,
    cell: ({ assignment }) => assignmentText(assignment),
  },
];

/** Standby and warm-up tasks, which only streams groups have. */
const STREAMS_COLUMNS: readonly Column<GroupMember>[] = [
  { title: 'Standby', grows: 2, isExtra: true, cell: ({ standby = [] }) => assignmentText(standby) },
  { title: 'Warm-up', grows: 2, isExtra: true, cell: ({ warmup = [] }) => assignmentText(warmup) },
];
