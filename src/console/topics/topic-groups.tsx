/** Lists the groups that read a topic, with their lag in this topic. */
import type { JSX } from 'preact';
import type { GroupList as GroupListResponse } from '../../control/operations/groups.ts';
import { encodeApiPath } from '../control-client.ts';
import { GroupList, OmittedGroups, describeOmittedGroups } from '../groups/group-list.tsx';
import { EmptyState, ErrorAlert } from '../parts/states.tsx';
import { usePolledResource } from '../polled-resource.ts';

export function TopicGroups({ topic }: { readonly topic: string }): JSX.Element {
  const { value: groupList, error } = usePolledResource<GroupListResponse>(
    encodeApiPath`groups?topic=${topic}`,
  );
  if (error !== undefined) return <ErrorAlert error={error} />;

  const omissionNotes = describeOmittedGroups(groupList);
  const emptyState = (
    <EmptyState
      title={omissionNotes.length === 0 ? 'No group reads this topic' : 'No groups to show'}
    />
  );

  return (
    <>
      <OmittedGroups omissionNotes={omissionNotes} />
      {groupList !== undefined && (
        <GroupList label={`Groups of ${topic}`} groups={groupList.groups} emptyState={emptyState} />
      )}
    </>
  );
}
