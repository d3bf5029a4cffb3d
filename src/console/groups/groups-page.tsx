/** Lists groups of every type with their lag. */
import type { JSX } from 'preact';
import type { GroupList as GroupListResponse } from '../../control/operations/groups.ts';
import { formatCountWithNoun } from '../formatting.ts';
import { currentLocation } from '../navigation.ts';
import { FilterField } from '../parts/filters.tsx';
import { Page } from '../parts/page.tsx';
import { EmptyState, ErrorAlert } from '../parts/states.tsx';
import { usePolledResource } from '../polled-resource.ts';
import { GroupList, OmittedGroups, describeOmittedGroups } from './group-list.tsx';

export function GroupsPage(): JSX.Element {
  const { value: groupList, error } = usePolledResource<GroupListResponse>('groups');
  const { filter = '' } = currentLocation.value.query;

  const lowerCaseFilter = filter.toLowerCase();
  const groups = (groupList?.groups ?? []).filter(
    ({ groupId, topics }) =>
      groupId.toLowerCase().includes(lowerCaseFilter) ||
      topics.some((topic) => topic.toLowerCase().includes(lowerCaseFilter)),
  );

  const omissionNotes = describeOmittedGroups(groupList);
  const hasNoGroups =
    groupList !== undefined && groupList.groups.length === 0 && omissionNotes.length === 0;

  return (
    <Page
      title="Groups"
      summary={
        groupList !== undefined &&
        !hasNoGroups && <span>{formatCountWithNoun(groups.length, 'group')}</span>
      }
    >
      {error !== undefined && <ErrorAlert error={error} />}
      <OmittedGroups omissionNotes={omissionNotes} />
      {hasNoGroups ? (
        <EmptyState title="No groups yet">
          <p>A consumer with a group.id appears here after its first poll.</p>
        </EmptyState>
      ) : (
        <>
          <div class="filters">
            <FilterField label="Filter by group or topic" />
          </div>
          {groupList !== undefined && (
            <GroupList
              label="Groups"
              groups={groups}
              emptyState={
                <EmptyState
                  title={filter === '' ? 'No groups to show' : `No group matches “${filter}”`}
                />
              }
            />
          )}
        </>
      )}
    </Page>
  );
}
