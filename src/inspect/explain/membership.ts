/** Finds problems in the members of a group: their subscriptions, their partitions, and how they come and go. */
import type { Group, Member } from '../../admin/group-kinds.ts';
import type { Progress } from '../../admin/groups.ts';
import { counted } from '../../basics/plural.ts';
import { groupedBy } from '../../basics/grouped-by.ts';
import { placeOf } from '../../client/partition-offsets.ts';
import { type Action, type Cause, clientsOf, seconds, some, SYMPTOMS, times } from './cause.ts';
import type { History, Stay } from './history.ts';
import type { Seen } from './inquiry.ts';

export const subscribedBy = ({ members }: Group): readonly string[] => [...new Set(members.flatMap((one) => one.subscribed))];

/** Returns a certain cause if partitions stay unread because of the difference, and otherwise a guess. */
export function differentSubscriptions(group: Group, progress: readonly Progress[]): readonly Cause[] {
  const subscribers = group.members.filter(({ subscribed }) => subscribed.length > 0);
  const kinds = groupedBy(subscribers, ({ subscribed }) => subscribed.toSorted().join(', '));
  if (kinds.size < 2) return [];
  const unread = misassigned(group, progress).map(placeOf);
  const who = some([...kinds].map(([topics, members]) => `${clientsOf(members)} subscribes to ${topics}`));
  const effect =
    unread.length > 0
      ? `No member that subscribes to ${some(unread)} has got it`
      : 'Whenever one of them starts or stops, the others rebalance too';
  return [
    {
      basis: 'seen',
      cause: `The group id ${group.groupId} is used by consumers of different topics`,
      evidence: `${who}. ${effect}`,
      remedy: 'Give the consumers of each topic their own group.id, or subscribe all members to the same topics',
    },
  ];
}

/** Returns the partitions of subscribed topics that have no member, or a member that does not subscribe to them. */
export function misassigned(group: Group, progress: readonly Progress[]): readonly Progress[] {
  const wanted = subscribedBy(group);
  return progress.filter(({ topic, memberId }) => {
    const subscribed = group.members.find((one) => one.memberId === memberId)?.subscribed;
    return wanted.includes(topic) && (subscribed === undefined || (subscribed.length > 0 && !subscribed.includes(topic)));
  });
}

const hasPartitions = ({ assignment, standby = [] }: Member): boolean =>
  [...assignment, ...standby].some(({ partitions }) => partitions.length > 0);

export function withoutPartitions(group: Group, progress: readonly Progress[]): readonly Cause[] {
  const { members, protocolType, protocol } = group;
  const idle = members.filter((member) => !hasPartitions(member));
  if (idle.length === 0 || !['consumer', 'streams'].includes(protocolType)) return [];
  const read = progress.filter(({ memberId }) => memberId !== null);
  const topics = [...new Set(read.map(({ topic }) => topic))];
  const who = `${counted(idle.length, 'member')} of the group got no partition`;
  if (read.length === 0 && subscribedBy(group).length > 0) return [];
  if (read.length === 0) {
    const remedy = 'Check the topics or the pattern that the consumer subscribes to';
    return [{ basis: 'seen', cause: who, evidence: `No topic is in the subscription of ${clientsOf(idle)}`, remedy }];
  }
  const evidence = `${members.length} members share ${counted(read.length, 'partition')} of ${some(topics)}; none is left for ${clientsOf(idle)}`;
  if (members.length <= read.length) {
    const remedy =
      'The assignor range divides each topic by itself. Set partition.assignment.strategy to a round-robin or sticky one';
    return protocol === 'range' ? [{ basis: 'seen', cause: `${who} from the assignor range`, evidence, remedy }] : [];
  }
  return [
    {
      basis: 'seen',
      cause: `${who}, because there are more members than partitions`,
      evidence,
      remedy: 'Add partitions to the topic, or run fewer consumers. Consumers that each need all records need their own group.id',
      ...(topics.length === 1 && { action: addingPartitions(topics[0] ?? '', read.length, members.length) }),
    },
  ];
}

const addingPartitions = (topic: string, from: number, to: number): Action => ({
  label: `Add ${counted(to - from, 'partition')} to ${topic}`,
  effect:
    `${topic} then has ${to} partitions instead of ${from}. Partitions cannot be removed later. ` +
    'New records may go to a different partition than older ones with the same key.',
  method: 'POST',
  path: `topics/${encodeURIComponent(topic)}/partitions`,
  body: { count: to },
});

/** Finds members that have only empty partitions, while others have records. */
export function withoutRecords({ members, type }: Group, progress: readonly Progress[]): readonly Cause[] {
  const filled = progress.filter(({ memberId, endOffset }) => memberId !== null && (endOffset ?? 0) > 0);
  const idle = members.filter((one) => hasPartitions(one) && !filled.some(({ memberId }) => memberId === one.memberId));
  if (idle.length === 0 || filled.length === 0 || type === 'share') return [];
  return [
    {
      basis: 'guess',
      cause: `${counted(idle.length, 'member')} of the group may seem idle, because all records are in ${some(filled.map(placeOf))}`,
      evidence: `No record was written to the partitions of ${clientsOf(idle)}`,
      remedy: 'Check the keys of the records: equal keys go to one partition, and so do records without a key in one batch',
    },
  ];
}

/** `waitedMs`: for how long the group was seen in this state. */
export function rebalancing(
  { groupId, state, members }: Group,
  { stays }: History,
  { connected }: Seen,
  waitedMs: number,
): Cause {
  const former = stays.filter(({ endMs, memberId }) => endMs === undefined && members.some((one) => one.memberId === memberId));
  const evidence = `Its state was ${state} for ${seconds(waitedMs)}, with ${counted(members.length, 'member')}`;
  const dead = former.find(({ memberId }) => connected?.has(memberId) === false);
  const awaited = dead ?? former[0];
  if (awaited !== undefined && state === 'PreparingRebalance' && waitedMs > 0) {
    const session = `session.timeout.ms${awaited.sessionTimeoutMs === undefined ? '' : `=${awaited.sessionTimeoutMs}`}`;
    const poll = `max.poll.interval.ms=${awaited.rebalanceTimeoutMs}`;
    const waits = 'The rebalance waits for an earlier member';
    const closing = 'Close the consumer when its process ends, or lower session.timeout.ms';
    const polling = 'Process fewer records per poll (max.poll.records), and keep polling';
    if (connected === undefined)
      return {
        basis: 'guess',
        cause: `${waits}, which was probably killed without leaving the group, or else is busy and does not poll`,
        evidence: `${evidence}, of which ${clientsOf(former)} had joined before. The group waits for a dead member until ${session} ends, and for a busy one until ${poll} ends`,
        remedy: `${closing}. If the member still runs: ${polling.toLowerCase()}`,
      };
    if (dead !== undefined)
      return {
        basis: 'seen',
        cause: `${waits}, which has disappeared without leaving the group`,
        evidence: `${evidence}. No open connection has sent a heartbeat of ${dead.memberId}, and the group waits until its ${session} ends`,
        remedy: closing,
      };
    return {
      basis: 'seen',
      cause: `${waits}, which is connected but does not poll, for example because it is still processing records`,
      evidence: `${evidence}, of which ${clientsOf(former)} had joined before. The group waits until all have joined again, or ${poll} ends`,
      remedy: polling,
    };
  }
  return {
    basis: 'seen',
    cause: SYMPTOMS.rebalancing(groupId),
    evidence,
    possibilities: [
      'The group has just begun, and waits for group.initial.rebalance.delay.ms. Explain it again in a few seconds',
      'A member was killed without leaving. The rebalance then ends after its session.timeout.ms',
      'A member does not poll, or is still processing records. Check its threads',
      "The member that assigns the partitions fails, or a member does not give up its partitions. Check the members' logs",
    ],
    remedy: 'Wait: the rebalance ends when all members have joined, or after max.poll.interval.ms',
  };
}

/** The log shows the start of a stay later than the member's timers begin. */
const EARLY_MS = 1000;
/** The end of a stay is logged only when the remaining members have joined again. */
const LATE_MS = 5000;

type Ended = Stay & { readonly endMs: number };

const lengthOf = ({ startMs, endMs }: Ended): number => endMs - startMs;

/** The members that have left since `fromMs`. */
export const departuresIn = ({ stays }: History, fromMs: number): readonly Ended[] =>
  stays.filter((one): one is Ended => one.endMs !== undefined && one.endMs > fromMs);

/** Those after which a member with the same client id has joined. Apache Kafka's consumers number their default ids. */
export function returnsIn(history: History, fromMs: number): readonly Ended[] {
  const stem = ({ clientId }: Stay): string => clientId.replace(/\d+/g, '');
  const lastStarts = new Map(history.stays.map((one) => [stem(one), one.startMs]));
  return departuresIn(history, fromMs).filter((one) => (lastStarts.get(stem(one)) ?? 0) >= one.endMs);
}

/** No client has a shorter default, so the user has chosen such a limit, and a longer stay may have ended because of it. */
const SHORT_POLL_INTERVAL_MS = 60_000;

/** Whether the member left when the timeout had passed since it joined or since a commit. */
function endsAfter({ startMs, endMs }: Ended, { commits }: History, timeoutMs = Infinity): boolean {
  const fits = (timeMs: number): boolean =>
    timeMs >= startMs && endMs - timeMs > timeoutMs - EARLY_MS && endMs - timeMs < timeoutMs + LATE_MS;
  return fits(startMs) || [...commits.values()].some((all) => all.some(({ timeMs }) => fits(timeMs)));
}

const dropped = (all: readonly Ended[], last: Ended): string =>
  `${clientsOf(all)} dropped out ${times(all.length)}, last after ${seconds(lengthOf(last))} in the group`;

export function pollTimeouts(departures: readonly Ended[], history: History): readonly Cause[] {
  const slow = departures.filter(
    (one) =>
      endsAfter(one, history, one.rebalanceTimeoutMs) ||
      (one.rebalanceTimeoutMs < SHORT_POLL_INTERVAL_MS && lengthOf(one) > one.rebalanceTimeoutMs),
  );
  return slow.slice(-1).map((last) => ({
    basis: 'guess',
    cause: 'A consumer probably takes longer between two polls than max.poll.interval.ms, and leaves the group',
    evidence: `${dropped(slow, last)}, which fits its max.poll.interval.ms=${last.rebalanceTimeoutMs}`,
    remedy: "Look for max.poll.interval.ms in the consumer's log. Raise it, or process fewer records per poll (max.poll.records)",
  }));
}

export function sessionTimeouts(departures: readonly Ended[], history: History): readonly Cause[] {
  const silent = departures.filter((one) => endsAfter(one, history, one.sessionTimeoutMs));
  return silent.slice(-1).map((last) => ({
    basis: 'guess',
    cause: 'A member probably sends no heartbeat within its session timeout, and loses its partitions',
    evidence: `${dropped(silent, last)}, which fits its session.timeout.ms=${last.sessionTimeoutMs}`,
    remedy: SILENT_REMEDY,
  }));
}

export const SILENT_REMEDY =
  'Find out what stops its heartbeats: a crash, a long pause, or slow processing in a client that sends none meanwhile, such as kafkajs. Or raise session.timeout.ms';

/** `blocked`: a partition in which the group has made no progress. */
export function comingAndGoing(returns: readonly Ended[], blocked: string | undefined): readonly Cause[] {
  const last = returns.at(-1);
  if (last === undefined) return [];
  const evidence = `${clientsOf(returns)} left and came back ${times(returns.length)}, last after ${seconds(lengthOf(last))} in the group`;
  if (last.groupInstanceId !== null)
    return [
      {
        basis: 'guess',
        cause: `Several consumers may have the group.instance.id ${last.groupInstanceId}, and fence each other`,
        evidence: `A new member with this instance id replaced the previous one ${times(returns.length)}, as a restart also does`,
        remedy: "Look for FENCED_INSTANCE_ID in the consumers' logs, and give each consumer its own group.instance.id",
      },
    ];
  return [
    {
      basis: 'seen',
      cause: 'Members leave the group and join it again, and each time it rebalances',
      evidence,
      possibilities: [
        blocked === undefined
          ? 'A consumer crashes and is restarted. Check its log and its exit codes'
          : `A consumer crashes at ${blocked}, is restarted, and gets the same record again. Check its log`,
        'The application creates and closes a consumer for each request or poll. Keep one consumer open',
        `A consumer exceeds max.poll.interval.ms=${last.rebalanceTimeoutMs} or its session.timeout.ms. Its log says so`,
      ],
      remedy: 'Find out why these consumers close or restart. With group.instance.id a quick restart causes no rebalance',
    },
  ];
}
