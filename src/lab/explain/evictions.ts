/** Says which members of a group have missed a deadline. */
import { type Cause, clientsOf, times } from '../../inspect/explain/cause.ts';
import { SILENT_REMEDY } from '../../inspect/explain/membership.ts';
import type { MemberEvictedEffect } from '../../machine/group/input.ts';

const RECENT_MS = 600_000;
const SLOW_REMEDY = 'Raise max.poll.interval.ms, or lower max.poll.records';

const DEADLINES = {
  poll: {
    cause: 'A consumer takes longer between two polls than max.poll.interval.ms, and leaves the group',
    setting: 'max.poll.interval.ms',
    remedy: SLOW_REMEDY,
  },
  session: {
    cause: 'A member sent no heartbeat within its session timeout, and lost its partitions',
    setting: 'session.timeout.ms',
    remedy: SILENT_REMEDY,
  },
  rebalance: {
    cause: 'A member did not take part in a rebalance in time, and lost its partitions',
    setting: 'max.poll.interval.ms',
    remedy: SLOW_REMEDY,
  },
};

export function evictionsIn(all: readonly MemberEvictedEffect[], nowMs: number): readonly Cause[] {
  return Object.entries(DEADLINES).flatMap(([deadline, { cause, setting, remedy }]) => {
    const evicted = all.filter(({ missed, timeMs }) => missed === deadline && nowMs - timeMs <= RECENT_MS);
    const last = evicted.at(-1);
    if (last === undefined) return [];
    const what = deadline === 'poll' ? `${clientsOf(evicted)} left with this reason` : `The broker removed ${clientsOf(evicted)}`;
    const after = last.timeoutMs === undefined ? '' : ` after ${setting}=${last.timeoutMs}`;
    const lastAt = `${evicted.length > 1 ? 'last ' : ''}at ${new Date(last.timeMs).toISOString()}`;
    return [{ basis: 'seen', cause, evidence: `${what} ${times(evicted.length)}${after}, ${lastAt}`, remedy }];
  });
}
