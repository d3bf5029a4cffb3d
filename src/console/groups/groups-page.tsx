/** Lists groups of every type with their lag. */
import type { JSX } from 'preact';
import type { GroupList as Groups } from '../../control/operations/groups.ts';
import { counted } from '../formatting.ts';
import { here } from '../here.ts';
import { FilterField } from '../parts/filters.tsx';
import { Page } from '../parts/page.tsx';
import { Empty, Problem } from '../parts/states.tsx';
import { useWatched } from '../watching.ts';
import { GroupList, OmittedGroups, omittedIn } from './group-list.tsx';

export function GroupsPage(): JSX.Element {
  const { value, error } = useWatched<Groups>('groups');
  const { filter = '' } = here.value.query;
  const wanted = filter.toLowerCase();
  const groups = (value?.groups ?? []).filter(
    ({ groupId, topics }) =>
      groupId.toLowerCase().includes(wanted) || topics.some((topic) => topic.toLowerCase().includes(wanted)),
  );
  const omitted = omittedIn(value);
  const hasNone = value !== undefined && value.groups.length === 0 && omitted.length === 0;
  return (
    <Page title="Groups" facts={value !== undefined && !hasNone && <span>{counted(groups.length, 'group')}</span>}>
      {error !== undefined && <Problem error={error} />}
      <OmittedGroups omitted={omitted} />
      {hasNone ? (
        <Empty title="No groups yet">
          <p>A consumer with a group.id appears here after its first poll.</p>
        </Empty>
      ) : (
        <>
          <div class="filters">
            <FilterField label="Filter by group or topic" />
          </div>
          {value !== undefined && (
            <GroupList
              label="Groups"
              groups={groups}
              empty={<Empty title={filter === '' ? 'No groups to show' : `No group matches “${filter}”`} />}
            />
          )}
        </>
      )}
    </Page>
  );
}
