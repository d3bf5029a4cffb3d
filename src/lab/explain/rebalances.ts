/** Finds out why a group keeps rebalancing, from the recorded events of its members. */
import { type Cause, some } from '../../inspect/explain/cause.ts';
import type { Evicted } from '../../machine/group/input.ts';
import type { MembershipEvent } from './membership-log.ts';

const RECENT_MS = 600_000;
/** The reason that Apache Kafka's consumers send when they exceed max.poll.interval.ms. */
const POLL_TIMEOUT = /poll timeout/;

const clientsOf = (all: readonly { readonly clientId: string }[]): string =>
  some([...new Set(all.map(({ clientId }) => clientId || 'a client without client.id'))]);
const times = (count: number): string => (count === 1 ? 'once' : `${count} times`);

export function causesOfRebalances(all: readonly MembershipEvent[], nowMs: number): readonly Cause[] {
  const recent = all.filter(({ timeMs }) => nowMs - timeMs <= RECENT_MS);
  const of = (kind: MembershipEvent['kind']): MembershipEvent[] => recent.filter((one) => one.kind === kind);
  const causes: Cause[] = [];
  const fenced = of('fenced');
  if (fenced.length > 0) {
    const ids = some([...new Set(fenced.map(({ groupInstanceId }) => groupInstanceId ?? ''))]);
    causes.push({
      cause: `Several consumers have the group.instance.id ${ids}, and fence each other`,
      evidence: `${clientsOf(fenced)} was fenced ${times(fenced.length)}`,
      remedy: 'Give each consumer its own group.instance.id',
    });
  }
  const left = of('left');
  const slow = left.filter(({ reason }) => POLL_TIMEOUT.test(reason ?? ''));
  if (slow.length > 0) {
    causes.push({
      cause: 'A consumer takes longer between two polls than max.poll.interval.ms, and leaves the group',
      evidence: `${clientsOf(slow)} left ${times(slow.length)} with the reason ${JSON.stringify(slow.at(-1)?.reason)}`,
      remedy: 'Raise max.poll.interval.ms, or lower max.poll.records',
    });
  }
  const others = left.filter((one) => !slow.includes(one));
  const returned = others.filter((one) =>
    recent.some((other) => other.kind === 'joined' && other.clientId === one.clientId && other.timeMs >= one.timeMs),
  );
  if (returned.length > 1) {
    causes.push({
      cause: 'Members leave the group and join it again, and each time it rebalances',
      evidence: `${clientsOf(returned)} left and came back ${times(returned.length)}`,
      remedy: 'Find out why these consumers close or restart. With group.instance.id a quick restart causes no rebalance',
    });
  }
  return causes;
}

/**
 * Earlier evictions explain only why a group has no members, and other causes are more likely. If a group has members, they have
 * taken over the partitions.
 */
export function causesOfEvictions(all: readonly Evicted[], when: 'recent' | 'earlier', nowMs: number): readonly Cause[] {
  const found = all.filter(({ timeMs }) => nowMs - timeMs <= RECENT_MS === (when === 'recent'));
  const expired = found.filter(({ missed }) => missed === 'session');
  const late = found.filter(({ missed }) => missed === 'rebalance');
  return [
    ...evictionsOf(expired, {
      cause: 'A member sent no heartbeat within its session timeout, and lost its partitions',
      setting: 'session.timeout.ms',
      remedy:
        'Find out what stopped it or delays its heartbeats: a crash, a long pause, or a network that loses them. Or raise session.timeout.ms',
    }),
    ...evictionsOf(late, {
      cause: 'A member did not take part in a rebalance in time, and lost its partitions',
      setting: 'max.poll.interval.ms',
      remedy: 'Raise max.poll.interval.ms, or lower max.poll.records',
    }),
  ];
}

interface EvictionKind extends Pick<Cause, 'cause' | 'remedy'> {
  readonly setting: string;
}

function evictionsOf(evicted: readonly Evicted[], { cause, setting, remedy }: EvictionKind): readonly Cause[] {
  const last = evicted.at(-1);
  if (last === undefined) return [];
  const after = last.timeoutMs === undefined ? '' : ` after ${setting}=${last.timeoutMs}`;
  const lastAt = `${evicted.length > 1 ? 'last ' : ''}at ${new Date(last.timeMs).toISOString()}`;
  return [{ cause, evidence: `The broker removed ${clientsOf(evicted)} ${times(evicted.length)}${after}, ${lastAt}`, remedy }];
}
