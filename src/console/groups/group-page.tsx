/** The page of one group: likely causes of missing records, lag for each partition, and members. */
import type { JSX } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import type { GroupDescription } from '../../control/operations/groups.ts';
import { addressOf } from '../address.ts';
import { at } from '../control-client.ts';
import { count, counted } from '../formatting.ts';
import { Page, viewsOf } from '../parts/page.tsx';
import { Problem } from '../parts/states.tsx';
import { line } from '../plain.ts';
import { useWatched } from '../watching.ts';
import { type Sample, withSample } from './group-history.ts';
import { GroupState } from './group-state.tsx';
import { Members } from './members.tsx';
import { Offsets } from './offsets.tsx';
import { Progress } from './progress.tsx';
import { ResetOffsets } from './reset-offsets.tsx';
import { LikelyCauses } from './likely-causes.tsx';

interface GroupPageProps {
  readonly groupId: string;
  readonly view: string;
}

export function GroupPage({ groupId, view }: GroupPageProps): JSX.Element {
  const { value, fresh, error, refresh } = useWatched<GroupDescription>(at`group?group=${groupId}`);
  const [isResetting, setResetting] = useState(false);
  const [resetAtMs, setResetAtMs] = useState<number>();
  const history = useHistory(fresh, resetAtMs);
  const onReset = (): void => {
    setResetAtMs(Date.now());
    refresh();
  };
  const members = value === undefined ? 'Members' : counted(value.members.length, 'member');
  return (
    <Page
      title={line(groupId)}
      above={{ title: 'Groups', address: addressOf(['groups']) }}
      facts={
        value !== undefined && (
          <>
            <GroupState state={value.state} />
            {value.offsets.length > 0 && <span>lag {lagOf(value)}</span>}
            <span>{value.type.toLowerCase()} group</span>
            {value.protocol !== '' && <span>assignor {line(value.protocol)}</span>}
          </>
        )
      }
      actions={value !== undefined && <button onClick={() => setResetting(true)}>Reset offsets</button>}
      tabs={viewsOf(['groups', groupId], view, { '': 'Lag', members })}
    >
      {error !== undefined && <Problem error={error} />}
      {value !== undefined && view === '' && (
        <div class="lag">
          <LikelyCauses key={resetAtMs} groupId={groupId} />
          {value.offsets.length > 0 && <Progress history={history} lag={lagOf(value)} />}
          <Offsets group={value} />
        </div>
      )}
      {value !== undefined && view === 'members' && <Members group={value} />}
      {isResetting && value !== undefined && <ResetOffsets group={value} onClose={() => setResetting(false)} onReset={onReset} />}
    </Page>
  );
}

function lagOf({ offsets }: GroupDescription): string {
  const known = offsets.flatMap(({ lag }) => lag ?? []);
  if (known.length === 0) return 'unknown';
  return `${known.length < offsets.length ? 'at least ' : ''}${count(known.reduce((sum, lag) => sum + lag))}`;
}

function useHistory(group: GroupDescription | undefined, resetAtMs: number | undefined): readonly Sample[] {
  const history = useRef<readonly Sample[]>([]);
  return useMemo(() => {
    if (group !== undefined) history.current = withSample(history.current, Date.now(), group.offsets, resetAtMs);
    return history.current;
  }, [group]);
}
