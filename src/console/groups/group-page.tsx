/** The page of one group: likely causes of missing records, lag for each partition, and members. */
import type { JSX } from 'preact';
import { useMemo, useRef, useState } from 'preact/hooks';
import type { GroupDescription } from '../../control/operations/groups.ts';
import { addressOf } from '../address.ts';
import { at } from '../control-client.ts';
import { count, counted } from '../formatting.ts';
import { Chart } from '../parts/chart.tsx';
import { Page, viewsOf } from '../parts/page.tsx';
import { Problem } from '../parts/states.tsx';
import { line } from '../plain.ts';
import { useWatched } from '../watching.ts';
import { type LagHistory, withSample, NO_HISTORY } from './lag-history.ts';
import { GroupState } from './group-state.tsx';
import { Members } from './members.tsx';
import { Offsets } from './offsets.tsx';
import { ResetOffsets } from './reset-offsets.tsx';
import { LikelyCauses } from './likely-causes.tsx';

interface GroupPageProps {
  readonly groupId: string;
  readonly view: string;
}

export function GroupPage({ groupId, view }: GroupPageProps): JSX.Element {
  const { value, error, refresh } = useWatched<GroupDescription>(at`group?group=${groupId}`);
  const [isResetting, setResetting] = useState(false);
  const history = useLagHistory(value);
  const members = value === undefined ? 'Members' : counted(value.members.length, 'member');
  return (
    <Page
      title={line(groupId)}
      above={{ title: 'Groups', address: addressOf(['groups']) }}
      facts={
        value !== undefined && (
          <>
            <GroupState state={value.state} />
            {value.offsets.length > 0 && <span>{lagOf(value)}</span>}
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
        <div class="split lag">
          <aside class="causes" aria-label="Explanation" tabIndex={0}>
            <LikelyCauses groupId={groupId} />
          </aside>
          <div class="offsets">
            <Offsets group={value} />
            {history.timesMs.length > 1 && (
              <Chart
                label={`Lag of ${line(groupId)} for each partition over the last minutes`}
                timesMs={history.timesMs}
                lines={history.lines}
              />
            )}
          </div>
        </div>
      )}
      {value !== undefined && view === 'members' && <Members group={value} />}
      {isResetting && value !== undefined && <ResetOffsets group={value} onClose={() => setResetting(false)} onReset={refresh} />}
    </Page>
  );
}

function lagOf({ offsets }: GroupDescription): string {
  const known = offsets.flatMap(({ lag }) => lag ?? []);
  if (known.length === 0) return 'lag unknown';
  return `${known.length < offsets.length ? 'at least ' : ''}${count(known.reduce((sum, lag) => sum + lag))} behind`;
}

function useLagHistory(group: GroupDescription | undefined): LagHistory {
  const history = useRef(NO_HISTORY);
  return useMemo(() => {
    if (group !== undefined) {
      const lags = new Map(group.offsets.map(({ topic, partition, lag }) => [`${topic}-${partition}`, lag]));
      history.current = withSample(history.current, Date.now(), lags);
    }
    return history.current;
  }, [group]);
}
