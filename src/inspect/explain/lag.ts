/** Says what the offsets of a group show: unread records and their reasons, or that nothing is left to read. */
import type { Group } from '../../admin/group-kinds.ts';
import type { Progress } from '../../admin/groups.ts';
import { groupedBy } from '../../basics/grouped-by.ts';
import { counted, plural } from '../../basics/plural.ts';
import type { Kafka } from '../../client/kafka.ts';
import { offsetsAt, placeOf } from '../../client/partition-offsets.ts';
import type { Unread } from '../messages/unread.ts';
import { type Cause, clientsOf, seconds, some, SYMPTOMS, times } from './cause.ts';
import type { Commit, History } from './history.ts';
import type { Seen } from './inquiry.ts';
import { subscribedBy } from './membership.ts';
import { recordAt } from './odd-record.ts';
import { readingAgain, resetting, skipping } from './offset-actions.ts';

/** A group at the end of an observation. */
export interface Observation {
  readonly group: Group;
  /** All partitions of the group. Their lag counts only records that consumers deliver. */
  readonly progress: readonly Unread[];
  /** The partitions at the start of the observation, by `placeOf`. */
  readonly before: ReadonlyMap<string, Progress>;
  readonly watchedMs: number;
  readonly nowMs: number;
  readonly history: History;
  readonly seen: Seen;
  /** For partitions in which the latest member began without a committed offset: the offsets that are older than it. */
  readonly older: ReadonlyMap<string, number>;
}

export const isBehind = ({ lag }: Progress): boolean => (lag ?? 0) > 0;

export const nextOf = ({ firstUnread, committedOffset, startOffset }: Unread): number =>
  firstUnread ?? (committedOffset < 0 ? (startOffset ?? 0) : committedOffset);

export const isLost = ({ committedOffset, startOffset, endOffset }: Progress): boolean =>
  committedOffset >= 0 && (committedOffset < (startOffset ?? 0) || committedOffset > (endOffset ?? Infinity));

const placesOf = (all: readonly Progress[]): string => some(all.map(placeOf));

const commitsIn = (one: Progress, { history }: Observation): readonly Commit[] => history.commits.get(placeOf(one)) ?? [];

/** Finds committed offsets outside the logs of their partitions. */
export function lostOffsets({ group, progress }: Observation): readonly Cause[] {
  const lost = progress.filter(isLost);
  const [first] = lost;
  if (first === undefined) return [];
  const { committedOffset, startOffset, endOffset, topic } = first;
  const reason =
    committedOffset < (startOffset ?? 0)
      ? 'Retention or DeleteRecords deleted records before the group read them'
      : 'The topic was created again or truncated, or a client committed a wrong offset';
  return [
    {
      basis: 'seen',
      error: 'OFFSET_OUT_OF_RANGE',
      cause: `${SYMPTOMS.lostOffset} ${placesOf(lost)} that does not exist`,
      evidence: `It committed ${committedOffset}, and the partition has offsets ${startOffset} to ${endOffset}, so it is out of range. ${reason}`,
      remedy: `auto.offset.reset decides where the group continues: latest skips all remaining records, and none fails. To start at the beginning: ${resetting(group, topic)}`,
      action: readingAgain(group, topic, progress),
    },
  ];
}

export function deletedOffsets({ deletions }: History, fromMs: number): readonly Cause[] {
  const recent = [...deletions].filter(([, timeMs]) => timeMs > fromMs);
  const [, timeMs] = recent.at(-1) ?? [];
  if (timeMs === undefined) return [];
  return [
    {
      basis: 'seen',
      cause: `The committed offsets of ${some(recent.map(([place]) => place))} expired or were deleted, so auto.offset.reset decides where the group continues`,
      evidence: `The coordinator removed them at ${new Date(timeMs).toISOString()}`,
      possibilities: [
        'The group had no members for longer than offsets.retention.minutes. Compare that with the time in which it was stopped',
        'The topic or the group was deleted. Check your tools and scripts',
      ],
      remedy: 'Raise offsets.retention.minutes of the broker, or keep a consumer running',
    },
  ];
}

export function goingBack({ history }: Observation, fromMs: number): readonly Cause[] {
  for (const [place, commits] of history.commits) {
    const steps = commits.flatMap(({ offset, timeMs }, index) => {
      const previous = commits[index - 1]?.offset ?? -1;
      return timeMs > fromMs && offset < previous ? [`from ${previous} to ${offset}`] : [];
    });
    if (steps.length < 2) continue;
    return [
      {
        basis: 'seen',
        cause: `The committed offset of ${place} moves backwards, so records are read again`,
        evidence: `It went back ${times(steps.length)}, last ${steps.at(-1)}`,
        possibilities: [
          'Several consumers use assign() with this group.id, and overwrite the offsets of each other. Give each its own group.id',
          'The consumer seeks to an earlier offset whenever it starts or gets partitions. Check it for seek()',
          'Several threads commit out of order. Commit only the offset up to which all records are done',
        ],
        remedy: 'Let only one consumer commit the offsets of a partition, in ascending order',
      },
    ];
  }
  return [];
}

const STEADY_COMMITS = 3;
const COMMIT_INTERVAL_MS = 5000;

/** Whether the offset has risen several times, and the next commit is not overdue. */
export function isSteady(one: Progress, observation: Observation): boolean {
  const last = commitsIn(one, observation).slice(-STEADY_COMMITS);
  const [first, , third] = last;
  if (first === undefined || third === undefined || third.offset <= first.offset) return false;
  return observation.nowMs - third.timeMs <= Math.max(third.timeMs - first.timeMs, COMMIT_INTERVAL_MS / 2);
}

export const hasAdvanced = (one: Progress, { before }: Observation): boolean =>
  one.committedOffset > (before.get(placeOf(one))?.committedOffset ?? -1);

type Kind = keyof typeof KINDS;

export function kindOf(one: Unread, observation: Observation): Kind {
  const { group, seen } = observation;
  const position = seen.positions.get(placeOf(one));
  if (hasAdvanced(one, observation) || isSteady(one, observation)) return 'reading';
  if (one.memberId === null) return subscribedBy(group).includes(one.topic) ? 'unassigned' : 'abandoned';
  if (position?.isRepeated === true) return 'repeated';
  if (seen.unfetched.has(placeOf(one))) return seen.isWaiting === true ? 'waiting' : 'unfetched';
  if (one.committedOffset >= 0) return one.lag === 1 && isOneBehind(observation) ? 'oneBehind' : 'stuck';
  const isAtEnd = position !== undefined && position.fetchOffset >= (one.endOffset ?? 0);
  return isAtEnd && seen.lookedUp === 'latest' && isAllOlder(one, observation) ? 'atEnd' : 'uncommitted';
}

const isAllOlder = (one: Progress, { older }: Observation): boolean => (older.get(placeOf(one)) ?? Infinity) >= (one.lag ?? 0);

const isOneBehind = ({ group, progress }: Observation): boolean =>
  group.type !== 'share' &&
  progress.every(({ committedOffset, memberId, lag }) => committedOffset < 0 || memberId === null || lag === 1);

const lagOf = (one: Progress): string =>
  `${counted(one.lag ?? 0, 'record')} of ${placeOf(one)} ${plural(one.lag ?? 0, 'is', 'are')} unread`;

function standstillOf(one: Progress, { watchedMs, seen }: Observation): string {
  const commit = one.committedOffset < 0 ? 'no offset was committed' : `the committed offset remained ${one.committedOffset}`;
  const position = seen.positions.get(placeOf(one));
  const fetched = position === undefined ? '' : `; ${position.clientId} has fetched up to offset ${position.fetchOffset}`;
  return `For ${seconds(watchedMs)}, ${commit}, and ${lagOf(one)}${fetched}`;
}

const failing = (one: Unread): string =>
  `The consumer cannot deserialize, decompress or process ${recordAt(one, nextOf(one))} or one soon after it. Check its log`;
const SLOW =
  'The consumer is slow or blocked, and commits only after many records. Explain the group again later, or check its threads';
const PAUSED = 'The consumer has paused the partition, or no longer polls. Check it for pause() without resume()';
const NOT_COMMITTING =
  'The consumer processes the records but does not commit, and gets them again after a restart. Check enable.auto.commit, and its calls of commit';

const UNOBSERVED = [
  'The member was killed without leaving, and keeps its partitions until session.timeout.ms ends. Check its process',
  'The consumer waits for more bytes than have arrived. Check its fetch.min.bytes and fetch.max.wait.ms',
];

/** A Blumfeld broker that has seen the fetches can exclude these. */
const unobserved = (one: Progress, { seen }: Observation): readonly string[] =>
  seen.positions.has(placeOf(one)) ? [] : UNOBSERVED;

export const AT_END = {
  cause: (places: string): string => `${SYMPTOMS.atEnd} ${places}, and no records have arrived since`,
  remedy: 'Set auto.offset.reset=earliest, which applies only while the group has no committed offset',
};

type Describe = (first: Unread, all: readonly Unread[], observation: Observation) => Cause;

/** The reasons for unread records. */
const KINDS = {
  repeated: (one, all, observation) => ({
    basis: 'seen',
    cause: `A consumer reads the same records of ${placesOf(all)} again and again, and makes no progress`,
    evidence: `It went back to offset ${nextOf(one)}. ${standstillOf(one, observation)}`,
    remedy: `Look in the consumer's log for an error with ${recordAt(one, nextOf(one))}. To skip this record, commit offset ${nextOf(one) + 1}`,
    action: skipping(observation.group, one, nextOf(one)),
  }),
  atEnd: (one, all, { group, progress, seen }) => ({
    basis: 'seen',
    cause: AT_END.cause(placesOf(all)),
    evidence: `${seen.positions.get(placeOf(one))?.clientId} asked for the latest offset, and waits at offset ${one.endOffset}, without a committed offset; the partition already had ${counted(one.lag ?? 0, 'record')}`,
    remedy: AT_END.remedy,
    action: readingAgain(group, one.topic, progress),
  }),
  unassigned: (one, all) => ({
    basis: 'seen',
    cause: `No member of the group has got ${placesOf(all)}, although members subscribe to the topic`,
    evidence: `The group is stable, and ${lagOf(one)}`,
    remedy:
      'Consumers notice new topics and partitions only after metadata.max.age.ms, 5 minutes by default. Wait, lower it, or restart a consumer',
  }),
  waiting: (one, all, observation) => ({
    basis: 'seen',
    cause: `The consumer waits for more bytes of ${placesOf(all)} than have arrived`,
    evidence: `One Fetch request has waited during the whole observation. ${standstillOf(one, observation)}`,
    remedy: 'Lower fetch.min.bytes or fetch.max.wait.ms of the consumer',
  }),
  unfetched: (one, all, observation) => ({
    basis: 'seen',
    cause: `The consumer does not fetch ${placesOf(all)}: it has paused, or does not get past offset ${nextOf(one)}`,
    evidence: `Its member is in the group. ${standstillOf(one, observation)}`,
    possibilities: [SLOW, failing(one), PAUSED],
    remedy: `Check in the consumer what happens at offset ${nextOf(one)}`,
  }),
  oneBehind: (one, all, observation) => ({
    basis: 'guess',
    cause: 'The consumer probably commits the offset of its last record, instead of that offset + 1',
    evidence: `The lag is exactly 1 in ${placesOf(all)}, and the last offset is a record, not a transaction marker. ${standstillOf(one, observation)}`,
    remedy: `Commit the offset of the next record: offset + 1. If the consumer does that, check its log for an error with ${recordAt(one, nextOf(one))}`,
  }),
  stuck: (one, all, observation) => ({
    basis: 'seen',
    cause: `The group does not get past offset ${nextOf(one)} of ${placeOf(one)}${all.length > 1 ? `, and makes no progress in ${placesOf(all.slice(1))}` : ''}`,
    evidence: standstillOf(one, observation),
    possibilities: [failing(one), SLOW, NOT_COMMITTING, PAUSED, ...unobserved(one, observation)],
    remedy: `Check in the consumer what happens at offset ${nextOf(one)}`,
  }),
  uncommitted: (one, all, observation) => {
    const { lookedUp, positions } = observation.seen;
    const mayBeAtEnd = lookedUp !== 'earliest' && (positions.get(placeOf(one))?.fetchOffset ?? Infinity) >= (one.endOffset ?? 0);
    const atEnd =
      'The consumer began at the end, and waits for new records. Check its auto.offset.reset, which is latest by default';
    const ifAtEnd = mayBeAtEnd ? [atEnd] : [];
    return {
      basis: 'seen',
      cause: `The group has a member for ${placesOf(all)}, but has committed no offset`,
      evidence: standstillOf(one, observation),
      possibilities: [
        ...(isAllOlder(one, observation) ? [...ifAtEnd, NOT_COMMITTING] : [NOT_COMMITTING, ...ifAtEnd]),
        failing(one),
        SLOW,
        PAUSED,
        ...unobserved(one, observation),
      ],
      remedy: mayBeAtEnd
        ? 'Set auto.offset.reset=earliest if the consumer gets no records. Otherwise, make it commit'
        : 'Make the consumer commit the records that it has processed',
    };
  },
  abandoned: (one, all, { group }) => ({
    basis: 'seen',
    cause: `The group has a lag in ${placesOf(all)}, but no member subscribes to ${one.topic}`,
    evidence: `It has committed offset ${one.committedOffset} earlier, and ${lagOf(one)}; its members subscribe to ${some(subscribedBy(group)) || 'other topics'}`,
    remedy: 'Subscribe to the topic again, or delete its offsets with kafka-consumer-groups --delete-offsets',
  }),
  reading: (one, all, observation) => {
    const { before, watchedMs, group } = observation;
    const sum = (of: (one: Progress) => number): number => all.reduce((total, each) => total + of(each), 0);
    const growth = (of: (one: Progress) => number): number => sum((each) => of(each) - of(before.get(placeOf(each)) ?? each));
    const read = growth(({ committedOffset, startOffset }) => Math.max(committedOffset, startOffset ?? 0));
    const written = growth(({ endOffset }) => endOffset ?? 0);
    const lastCommit = `it last committed ${seconds(observation.nowMs - (commitsIn(one, observation).at(-1)?.timeMs ?? 0))} ago`;
    const pace = read > 0 ? `its offsets rose by ${read} in ${seconds(watchedMs)}, while producers added ${written}` : lastCommit;
    const reason = written > read && read > 0 ? 'more slowly than the producers write' : 'and has not caught up yet';
    return {
      basis: 'seen',
      cause: `The group is still reading ${placesOf(all)}, ${reason}`,
      evidence: `It makes progress with ${counted(group.members.length, 'member')}: ${pace}. Its lag is ${sum(({ lag }) => lag ?? 0)}`,
      remedy: 'If it is too slow, speed up the processing of a record, or run more consumers, up to one for each partition',
    };
  },
} satisfies Record<string, Describe>;

/** Combines partitions with the same problem in one cause. */
export function causesOfLag(behind: readonly Unread[], kinds: readonly Kind[], observation: Observation): readonly Cause[] {
  const found = groupedBy(behind, (one) => kindOf(one, observation));
  return kinds.flatMap((kind) => {
    const all = found.get(kind) ?? [];
    const describe: Describe = KINDS[kind];
    return all[0] === undefined ? [] : [describe(all[0], all, observation)];
  });
}

/** Returns `older` of an observation. Some clients commit the end of a partition without having read a record. */
export async function olderRecords(progress: readonly Progress[], { stays, commits, isWhole }: History, kafka: Kafka) {
  const older = new Map<string, number>();
  if (!isWhole) return older;
  const stayOf = (one: Progress) =>
    one.memberId === null ? stays.at(-1) : stays.findLast(({ memberId }) => memberId === one.memberId);
  for (const [stay, all] of groupedBy(progress, stayOf)) {
    if (stay === undefined) continue;
    const fresh = all.filter((one) => one.committedOffset < 0 || (commits.get(placeOf(one))?.[0]?.timeMs ?? 0) >= stay.startMs);
    const firsts = await offsetsAt(kafka, fresh, stay.startMs);
    for (const one of fresh) {
      const first = firsts.get(placeOf(one)) ?? -1;
      older.set(placeOf(one), (first < 0 ? (one.endOffset ?? 0) : first) - (one.startOffset ?? 0));
    }
  }
  return older;
}

/** Describes the partitions in which no record is unread. */
export function readAll(observation: Observation): readonly Cause[] {
  const { group, progress, seen } = observation;
  const read = progress.filter((one) => one.lag === 0 && one.endOffset !== one.startOffset);
  const markersOf = ({ committedOffset, endOffset }: Progress): number =>
    committedOffset < 0 || group.type === 'share' ? 0 : (endOffset ?? 0) - committedOffset;
  const first = read.find((one) => markersOf(one) > 0) ?? read[0];
  if (first === undefined) return [];
  const { topic, committedOffset, endOffset } = first;
  const all = `The group has read all of ${placesOf(read)}`;
  if (markersOf(first) > 0)
    return [
      {
        basis: 'seen',
        cause: `${all}: its lag consists only of transaction markers or aborted records`,
        evidence: `It committed ${committedOffset} of ${placeOf(first)}, which ends at ${endOffset}. Each commit or abort of a transaction takes an offset, which consumers never deliver`,
        remedy: 'Ignore this lag. It does not fall to 0 with clients that commit the offset after their last record',
      },
    ];
  const action = readingAgain(group, topic, progress);
  const again = `To read the records again, stop the consumers and reset the offsets: ${resetting(group, topic)}`;
  const evidence = `It is at offset ${committedOffset < 0 ? endOffset : committedOffset}, the end${read.length > 1 ? `, of ${placeOf(first)}` : ''}`;
  if (group.type === 'share') {
    const remedy = `${again}. Share groups begin at the end unless share.auto.offset.reset=earliest is set for the group`;
    return [{ basis: 'seen', cause: `${all}, or began at the end`, evidence, remedy, action }];
  }
  const older = read.reduce((sum, one) => sum + (observation.older.get(placeOf(one)) ?? 0), 0);
  const mayHaveSkipped = older > 0 && seen.lookedUp !== 'earliest';
  const began = `The consumer had no committed offset when it joined, and ${counted(older, 'record')} ${plural(older, 'is', 'are')} older than that`;
  if (mayHaveSkipped && seen.lookedUp === 'latest')
    return [
      {
        basis: 'seen',
        cause: `${SYMPTOMS.atEnd} ${placesOf(read)}, and skipped the earlier records`,
        evidence: `It asked for the latest offset. ${began}`,
        remedy: `${AT_END.remedy}. ${again}`,
        action,
      },
    ];
  const readers = group.members.filter((member) => read.some(({ memberId }) => memberId === member.memberId));
  const shared =
    readers.length > 1
      ? `. Its ${readers.length} members (${clientsOf(readers)}) share the partitions, so each gets only a part of the records. Consumers that each need all records need their own group.id`
      : '';
  return [
    {
      basis: 'seen',
      cause: mayHaveSkipped ? `${all}, or began at the end and skipped the earlier records (auto.offset.reset=latest)` : all,
      evidence: `${evidence}${mayHaveSkipped ? `. ${began}` : ''}${shared}`,
      remedy: `${again}. auto.offset.reset=earliest applies only while the group has no committed offset`,
      action,
    },
  ];
}
