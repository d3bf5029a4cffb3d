/** Says which members of a group have missed a deadline. */
import { type Cause, formatClientIds, formatOccurrenceCount } from '../../inspect/explain/cause.ts';
import { MISSED_HEARTBEAT_REMEDY } from '../../inspect/explain/membership.ts';
import type { MemberEvictedEffect } from '../../machine/group/input.ts';

const MAX_EVICTION_AGE_MS = 600_000;
const SLOW_CONSUMER_REMEDY = 'Raise max.poll.interval.ms, or lower max.poll.records';

const ADVICE_BY_DEADLINE = {
  poll: {
    cause:
      'A consumer takes longer between two polls than max.poll.interval.ms, and leaves the group',
    setting: 'max.poll.interval.ms',
    remedy: SLOW_CONSUMER_REMEDY,
  },
  session: {
    cause: 'A member sent no heartbeat within its session timeout, and lost its partitions',
    setting: 'session.timeout.ms',
    remedy: MISSED_HEARTBEAT_REMEDY,
  },
  rebalance: {
    cause: 'A member did not take part in a rebalance in time, and lost its partitions',
    setting: 'max.poll.interval.ms',
    remedy: SLOW_CONSUMER_REMEDY,
  },
};

export function explainEvictions(
  evictions: readonly MemberEvictedEffect[],
  nowMs: number,
): readonly Cause[] {
  return Object.entries(ADVICE_BY_DEADLINE).flatMap(([deadline, { cause, setting, remedy }]) => {
    const recentEvictions = evictions.filter(
      ({ missedDeadline, timeMs }) =>
        missedDeadline === deadline && nowMs - timeMs <= MAX_EVICTION_AGE_MS,
    );
    const lastEviction = recentEvictions.at(-1);
    if (lastEviction === undefined) return [];

    const summary =
      deadline === 'poll'
        ? `${formatClientIds(recentEvictions)} left with this reason`
        : `The broker removed ${formatClientIds(recentEvictions)}`;
    const timeoutText =
      lastEviction.timeoutMs === undefined ? '' : ` after ${setting}=${lastEviction.timeoutMs}`;
    const lastTime = new Date(lastEviction.timeMs).toISOString();
    const lastTimeText = recentEvictions.length > 1 ? `last at ${lastTime}` : `at ${lastTime}`;

    return [
      {
        basis: 'seen',
        cause,
        evidence: `${summary} ${formatOccurrenceCount(recentEvictions.length)}${timeoutText}, ${lastTimeText}`,
        remedy,
      },
    ];
  });
}
