/** Lists the groups that read a topic, with their lag in this topic. */
import type { JSX } from 'preact';
import type { GroupList as Groups } from '../../control/operations/groups.ts';
import { at } from '../control-client.ts';
import { GroupList, OmittedGroups, omittedIn } from '../groups/group-list.tsx';
import { Empty, Problem } from '../parts/states.tsx';
import { useWatched } from '../watching.ts';

export function TopicGroups({ topic }: { readonly topic: string }): JSX.Element {
  const { value, error } = useWatched<Groups>(at`groups?topic=${topic}`);
  if (error !== undefined) return <Problem error={error} />;
  const omitted = omittedIn(value);
  const empty = <Empty title={omitted.length === 0 ? 'No group reads this topic' : 'No groups to show'} />;
  return (
    <>
      <OmittedGroups omitted={omitted} />
      {value !== undefined && <GroupList label={`Groups of ${topic}`} groups={value.groups} empty={empty} />}
    </>
  );
}
