/** A list of groups: all groups, or those that read a topic. */
import type { JSX } from 'preact';
import type { GroupList as Groups, GroupSummary } from '../../control/operations/groups.ts';
import { OFFSETS_TOPIC } from '../../wire/topic-name.ts';
import { addressOf } from '../address.ts';
import { count, counted } from '../formatting.ts';
import { type Column, Grid } from '../parts/grid.tsx';
import { orDash } from '../parts/or-dash.tsx';
import { line } from '../plain.ts';
import { watchedCluster } from '../shell/cluster-state.tsx';
import { GroupState } from './group-state.tsx';

interface GroupListProps {
  readonly label: string;
  readonly groups: readonly GroupSummary[];
  readonly empty: JSX.Element;
}

/** Says which groups a list lacks. No broker lists the groups in a partition of the offsets topic that has no running leader. */
export function omittedIn(list: Groups | undefined): readonly string[] {
  const { leaderless = 0 } = watchedCluster.value?.value?.affectedTopics.find(({ name }) => name === OFFSETS_TOPIC) ?? {};
  const unled = `any groups in ${counted(leaderless, 'partition')} of ${OFFSETS_TOPIC} without a running leader`;
  return list?.omitted ?? (leaderless === 0 ? [] : [unled]);
}

export function OmittedGroups({ omitted }: { readonly omitted: readonly string[] }): JSX.Element | null {
  if (omitted.length === 0) return null;
  return (
    <p class="notice warn" role="status">
      Not in this list: {omitted.join('. ')}.
    </p>
  );
}

export function GroupList({ label, groups, empty }: GroupListProps): JSX.Element {
  return (
    <Grid
      label={label}
      columns={COLUMNS}
      rows={groups}
      keyOf={({ groupId }) => groupId}
      address={({ groupId }) => addressOf(['groups', groupId])}
      empty={empty}
    />
  );
}

const COLUMNS: readonly Column<GroupSummary>[] = [
  {
    title: 'Group',
    grows: 2,
    sortBy: ({ groupId }) => groupId,
    cell: ({ groupId }) => (
      <bdi class="name" title={groupId}>
        {line(groupId)}
      </bdi>
    ),
  },
  { title: 'State', grows: 1, sortBy: ({ state }) => state, cell: ({ state }) => <GroupState state={state} /> },
  { title: 'Type', isExtra: true, sortBy: ({ type }) => type, cell: ({ type }) => type.toLowerCase() },
  {
    title: 'Members',
    isNumber: true,
    isExtra: true,
    sortBy: ({ members }) => members,
    cell: ({ members }) => count(members),
  },
  {
    title: 'Lag',
    grows: 0.8,
    isNumber: true,
    sortBy: ({ lag }) => lag,
    cell: ({ lag }) => orDash(lag, count),
  },
  { title: 'Topics', grows: 2, isExtra: true, cell: ({ topics }) => topics.join(', ') },
];
