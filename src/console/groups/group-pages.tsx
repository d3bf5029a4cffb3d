/** Routes the pages of groups. */
import type { JSX } from 'preact';
import { currentLocation } from '../navigation.ts';
import { GroupPage } from './group-page.tsx';
import { GroupsPage } from './groups-page.tsx';

export function GroupPages(): JSX.Element {
  const [, group, view] = currentLocation.value.path;
  return group === undefined ? (
    <GroupsPage />
  ) : (
    <GroupPage key={group} groupId={group} view={view ?? ''} />
  );
}
