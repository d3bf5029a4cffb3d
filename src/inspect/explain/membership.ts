/** Finds problems in the members of a group: their subscriptions, their partitions, and how they come and go. */
import type { GroupDescription, GroupMemberDescription } from '../../admin/group-kinds.ts';
import type { Progress } from '../../admin/groups.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { groupBy } from '../../basics/grouped-by.ts';
import { type Action, type Cause, clientsOf, seconds, some, SYMPTOMS, times } from './cause.ts';
import type { History, Stay } from './history.ts';
import { type Observation, placesOf } from './progress.ts';

export const subscribedBy = ({ members }: GroupDescription): readonly string[] => [
  ...new Set(members.flatMap((one) => one.subscribed)),
];

/** Whether the partition has no member, or one that does not subscribe to its topic. */
export function hasNoReader({ topic, memberId }: Progress, { members }: GroupDescription): boolean {
  const subscribed = members.find((one) => one.memberId === memberId)?.subscribed;
  return subscribed === undefined || (subscribed.length > 0 && !subscribed.includes(topic));
}

/** Says why these partitions, which have unread records, have no reader. */
export function withoutReader(all: readonly Progress[], group: GroupDescription): readonly Cause[] {
  const wanted = all.filter(({ topic }) => subscribedBy(group).includes(topic));
  const kinds = groupBy(group.members, ({ subscribed }) => subscribed.toSorted().join(', ') || 'other topics');
  const evidence = some([...kinds].map(([topics, members]) => `${clientsOf(members)} subscribes to ${topics}`));
  const found = (cause: string, remedy: string): readonly Cause[] => [{ basis: 'seen', cause, evidence, remedy }];
  if (all.length === 0) return [];
  if (wanted.length === 0)
    return found(
      `The group has a lag in ${placesOf(all)}, to which no member subscribes`,
      'Subscribe to the topic again, or delete its offsets with kafka-consumer-groups --delete-offsets',
    );
  if (kinds.size > 1)
    return found(
      `The group id ${group.groupId} is used by consumers of different topics, and none reads ${placesOf(wanted)}`,
      'Give the consumers of each topic their own group.id, or subscribe all members to the same topics',
    );
  return found(
    `No member of the group has got ${placesOf(wanted)}`,
    'Consumers notice new topics and partitions only after metadata.max.age.ms, 5 minutes by default. Wait, lower it, or restart a consumer',
  );
}

const hasPartitions = ({ assignment, standby = [] }: GroupMemberDescription): boolean =>
  [...assignment, ...standby].some(({ partitions }) => partitions.length > 0);

export function withoutPartitions({ group, progress }: Observation): readonly Cause[] {
  const { members, protocolType, protocol } = group;
  const idle = members.filter((member) => !hasPartitions(member));
  if (idle.length === 0 || !['consumer', 'streams'].includes(protocolType)) return [];
  const read = progress.filter(({ memberId }) => memberId !== null);
  const [topic, ...others] = new Set(read.map((one) => one.topic));
  const who = `${formatCountWithNoun(idle.length, 'member')} of the group got no partition`;
  if (topic === undefined) {
    const remedy = 'Check the topics or the pattern that the consumer subscribes to';
    const evidence = `No topic is in the subscription of ${clientsOf(idle)}`;
    return subscribedBy(group).length > 0 ? [] : [{ basis: 'seen', cause: who, evidence, remedy }];
  }
  const evidence = `${members.length} members share ${formatCountWithNoun(read.length, 'partition')} of ${some([topic, ...others])}; none is left for ${clientsOf(idle)}`;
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
      ...(others.length === 0 && { action: addingPartitions(topic, read.length, members.length) }),
    },
  ];
}

const addingPartitions = (topic: string, from: number, to: number): Action => ({
  label: `Add ${formatCountWithNoun(to - from, 'partition')} to ${topic}`,
  effect:
    `${topic} then has ${to} partitions instead of ${from}. Partitions cannot be removed later. ` +
    'New records may go to a different partition than older ones with the same key.',
  method: 'POST',
  path: `topics/${encodeURIComponent(topic)}/partitions`,
  body: { count: to },
});

export function rebalancing({ group: { groupId, state, members }, history, seen }: Observation): Cause {
  const former = history.stays.filter(
    ({ endMs, memberId }) => endMs === undefined && members.some((one) => one.memberId === memberId),
  );
  const dead = former.find(({ memberId }) => seen.connected?.has(memberId) === false);
  const evidence = `Its state is ${state}, with ${formatCountWithNoun(members.length, 'member')}`;
  if (state === 'NotReady')
    return {
      basis: 'seen',
      cause: `The members of ${groupId} get no tasks, because the topics do not fit their topology`,
      evidence,
      remedy:
        "Look in the application's log for a missing source or internal topic, or for one with the wrong number of partitions",
    };
  if (dead !== undefined)
    return {
      basis: 'seen',
      cause: 'The rebalance waits for an earlier member, which has disappeared without leaving the group',
      evidence: `${evidence}. No open connection has sent a heartbeat of ${dead.memberId}, and the group waits until its session ends`,
      remedy: 'Close the consumer when its process ends, or lower session.timeout.ms',
    };
  const busy = 'is still processing records, and does not poll. Process fewer records per poll (max.poll.records)';
  const awaited = `An earlier member (${clientsOf(former)}) ${seen.connected === undefined ? 'was killed without leaving the group, or ' : ''}${busy}`;
  return {
    basis: 'seen',
    cause: SYMPTOMS.rebalancing(groupId),
    evidence,
    ...(former.length > 0 && state === 'PreparingRebalance' && { possibilities: [awaited] }),
    remedy: 'The group waits for a dead member until its session.timeout.ms ends, and for a busy one until max.poll.interval.ms',
  };
}

/** The log shows the start of a stay later than the member's timers begin. */
const EARLY_MS = 1000;
/** The end of a stay is logged only when the remaining members have joined again. */
const LATE_MS = 5000;
/** A job that runs on a schedule stays away for longer. */
const RETURN_MS = 20_000;

type Ended = Stay & { readonly endMs: number };

/** The members that have left since `fromMs`. */
export const departuresIn = ({ stays }: History, fromMs: number): readonly Ended[] =>
  stays.filter((one): one is Ended => one.endMs !== undefined && one.endMs > fromMs);

export const leavingOf = (all: readonly Ended[]): string =>
  `${clientsOf(all)} left ${times(all.length)}, last after ${seconds((all.at(-1)?.endMs ?? 0) - (all.at(-1)?.startMs ?? 0))} in the group`;

export const SILENT_REMEDY =
  'Find out what stops its heartbeats: a crash, a long pause, or slow processing in a client that sends none meanwhile, such as kafkajs. Or raise session.timeout.ms';

const DEADLINES = [
  {
    setting: 'max.poll.interval.ms',
    of: (one: Stay) => one.rebalanceTimeoutMs,
    cause: 'A consumer probably takes longer between two polls than max.poll.interval.ms, and leaves the group',
    remedy: "Look for max.poll.interval.ms in the consumer's log. Raise it, or process fewer records per poll (max.poll.records)",
  },
  {
    setting: 'session.timeout.ms',
    of: (one: Stay) => one.sessionTimeoutMs ?? Infinity,
    cause: 'A member probably sends no heartbeat within its session timeout, and loses its partitions',
    remedy: SILENT_REMEDY,
  },
];

/** Finds members that left just when a timeout had passed since they joined, or since the latest commit. */
export function missedDeadlines(departures: readonly Ended[], { commits }: History, least: number): readonly Cause[] {
  const all = [...commits.values()].flat().map(({ timeMs }) => timeMs);
  const silenceOf = ({ startMs, endMs }: Ended): number => endMs - Math.max(startMs, ...all.filter((timeMs) => timeMs < endMs));
  return DEADLINES.flatMap(({ setting, of, cause, remedy }) => {
    const late = departures.filter((one) => silenceOf(one) > of(one) - EARLY_MS && silenceOf(one) < of(one) + LATE_MS);
    return late.slice(least - 1, least).map((one) => ({
      basis: 'guess',
      cause,
      evidence: `${leavingOf(late)}, which fits its ${setting}=${of(one)}`,
      remedy,
    }));
  });
}

/** A deployment restarts each member once, and people restart a consumer while they try it. */
export function comingAndGoing(
  departures: readonly Ended[],
  { group, history }: Observation,
  isStalled: boolean,
): readonly Cause[] {
  const returns = departures.filter(({ endMs }) =>
    history.stays.some(({ startMs }) => startMs >= endMs && (isStalled || startMs < endMs + RETURN_MS)),
  );
  if (returns.length < (isStalled ? 2 : Math.max(1, group.members.length) + 2)) return [];
  const instanceId = returns.at(-1)?.groupInstanceId ?? undefined;
  const fencing = `Several consumers have the group.instance.id ${instanceId}. Look for FENCED_INSTANCE_ID in their logs`;
  return [
    {
      basis: 'seen',
      cause: 'Members leave the group and join it again, and each time it rebalances',
      evidence: leavingOf(returns),
      ...(instanceId !== undefined && { possibilities: [fencing] }),
      remedy: "Find out from the consumers' logs why they crash, close or time out. Keep one consumer open for all polls",
    },
  ];
}
