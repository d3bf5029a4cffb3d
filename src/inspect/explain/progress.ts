/** Judges whether a group makes progress, and how fast. Only a group that does not is examined for the reason. */
import type { GroupDescription } from '../../admin/group-kinds.ts';
import type { Progress } from '../../admin/groups.ts';
import { groupBy } from '../../basics/grouped-by.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import type { Kafka } from '../../client/kafka.ts';
import { listOffsetsAtTimestamp, toPartitionKey } from '../../client/partition-offsets.ts';
import type { Unread } from '../messages/unread.ts';
import { type Cause, seconds, some } from './cause.ts';
import type { History } from './history.ts';
import type { Seen } from './inquiry.ts';
import { readingAgain, resetting } from './offset-actions.ts';

/** A partition of a group, at the end of an observation. */
export interface Watched extends Unread {
  /** The same partition at the start. */
  readonly before: Progress;
  /** The number of records that are older than the member, if it began here without an offset and may have skipped them. */
  readonly older: number;
}

export interface Observation {
  readonly group: GroupDescription;
  readonly progress: readonly Watched[];
  readonly watchedMs: number;
  readonly nowMs: number;
  readonly history: History;
  readonly seen: Seen;
  /** By member id, for the members whose next commit is not overdue. */
  readonly paces: ReadonlyMap<string | null, Pace>;
}

/** How long a member has worked for its latest commit, and on how many offsets. */
interface Pace {
  readonly gapMs: number;
  readonly offsets: number;
}

export const isBehind = ({ lag }: Progress): boolean => (lag ?? 0) > 0;

export const nextOf = ({ firstUnread, committedOffset, startOffset }: Unread): number =>
  firstUnread ?? (committedOffset < 0 ? (startOffset ?? 0) : committedOffset);

export const placesOf = (all: readonly Progress[]): string => some(all.map(toPartitionKey));

const sumOf = <T>(all: readonly T[], of: (one: T) => number): number => all.reduce((sum, one) => sum + of(one), 0);

export const lagOf = (all: readonly Progress[]): number => sumOf(all, ({ lag }) => lag ?? 0);

/** Whether a record was unread during the whole observation. Newer ones are merely on their way. */
export const hasBacklog = (one: Watched): boolean => isBehind(one) && nextOf(one) < (one.before.endOffset ?? 0);

export const isRepeated = (one: Progress, seen: Seen): boolean => seen.positions.get(toPartitionKey(one))?.isRepeated === true;

export const advanceOf = ({ committedOffset, before }: Watched): number =>
  Math.max(0, committedOffset - Math.max(before.committedOffset, before.startOffset ?? 0));

/** Some clients commit each partition of a poll in a request of its own. */
const ONE_COMMIT_MS = 1000;
/** A commit is overdue after this multiple of the time that the previous one took. */
const OVERDUE = 2;

export async function pacesOf(progress: readonly Progress[], history: History, kafka: Kafka): Promise<Observation['paces']> {
  const paces = new Map<string | null, Pace>();
  const commitsIn = (one: Progress) => history.commits.get(toPartitionKey(one)) ?? [];
  for (const [memberId, own] of groupBy(progress, (one) => one.memberId)) {
    const joinedMs = history.stays.findLast((one) => one.memberId === memberId)?.startMs;
    if (joinedMs === undefined || !own.some(isBehind)) continue;
    const times = own.flatMap(commitsIn).map(({ timeMs }) => timeMs);
    const lastMs = Math.max(joinedMs, ...times);
    const previousMs = Math.max(joinedMs, ...times.filter((timeMs) => timeMs < lastMs - ONE_COMMIT_MS));
    const gapMs = lastMs - previousMs;
    if (gapMs < ONE_COMMIT_MS || kafka.clock.now() - lastMs > OVERDUE * gapMs) continue;
    const previousOf = (one: Progress): number =>
      commitsIn(one).findLast(({ timeMs }) => timeMs <= previousMs)?.offset ??
      (history.isWhole ? (one.startOffset ?? 0) : (commitsIn(one)[0]?.offset ?? 0));
    // The history is read after the offsets, so it may have a later commit.
    const stepOf = (one: Progress): number => (commitsIn(one).at(-1)?.offset ?? 0) - previousOf(one);
    const moved = own.filter((one) => stepOf(one) > 0);
    // A member that had no records for most of that time was idle, not slow.
    const newer = await listOffsetsAtTimestamp(kafka, moved, Math.round(previousMs + gapMs / 2));
    if (moved.some((one) => newer.get(toPartitionKey(one)) !== previousOf(one)))
      paces.set(memberId, { gapMs, offsets: sumOf(moved, stepOf) });
  }
  return paces;
}

/**
 * Returns the partitions whose records wait although it is their turn. A member may work through its partitions one after the
 * other, so a partition stands still only if its member does, or if the member takes newer records from another one.
 */
export function stalledIn({ progress, paces, seen }: Observation): readonly Watched[] {
  return [...groupBy(progress, ({ memberId }) => memberId)].flatMap(([memberId, own]) => {
    const waiting = own.filter((one) => hasBacklog(one) && advanceOf(one) === 0);
    if (own.some((one) => one.committedOffset > (one.before.endOffset ?? Infinity) && advanceOf(one) > 0)) return waiting;
    if (memberId !== null && own.some((one) => advanceOf(one) > 0)) return [];
    return waiting.filter((one) => !paces.has(memberId) || isRepeated(one, seen));
  });
}

const SHORTEST_MS = 500;

function rateOf(perSecond: number): string {
  const isSlow = perSecond < 1;
  return `${formatCountWithNoun(Math.round(isSlow ? perSecond * 60 : perSecond), 'record')} a ${isSlow ? 'minute' : 'second'}`;
}

/** The first sentence of each explanation of a group with members. */
export function progressSentence(observation: Observation, stalled: readonly Watched[]): string {
  const { group, progress, watchedMs, paces } = observation;
  const perSecond = (offsets: number, ms = watchedMs): number => (offsets * 1000) / Math.max(ms, 1);
  const read = sumOf([...groupBy(progress, ({ memberId }) => memberId)], ([memberId, own]) => {
    const pace = paces.get(memberId);
    return pace === undefined ? perSecond(sumOf(own, advanceOf)) : perSecond(pace.offsets, pace.gapMs);
  });
  const written = perSecond(sumOf(progress, ({ endOffset, before }) => (endOffset ?? 0) - (before.endOffset ?? endOffset ?? 0)));
  const unread = formatCountWithNoun(lagOf(progress), 'unread record');
  // A broker that throttles a member says so at once, without an observation.
  if (watchedMs < SHORTEST_MS && progress.some(isBehind)) return `The group has ${unread}`;
  if (stalled.length > 0 && read === 0) return `The group made no progress in ${seconds(watchedMs)}, and has ${unread}`;
  if (stalled.length > 0) return `The group reads about ${rateOf(read)}, but made no progress in ${placesOf(stalled)}`;
  if (progress.some(hasBacklog))
    return `The group reads about ${rateOf(read)}, and has ${unread}${written > 0 ? `; producers add about ${rateOf(written)}` : ''}`;
  if (written > 0) return `The group keeps up with its producers, at about ${rateOf(written)}`;
  const filled = progress.filter(({ startOffset, endOffset }) => startOffset !== endOffset);
  if (filled.length === 0) return 'The group has nothing to read';
  const all = `The group has read all of ${placesOf(filled)}`;
  if (group.type === 'share') return `${all}, or began at the end`;
  const older = sumOf(filled, (one) => one.older);
  if (older > 0) return `${all}, or began at the end and skipped ${formatCountWithNoun(older, 'earlier record')}`;
  const hasMarkers = filled.some(({ committedOffset, endOffset }) => committedOffset < (endOffset ?? 0));
  return hasMarkers ? `${all}: its lag consists only of transaction markers or aborted records` : all;
}

/** The only cause of a healthy group: its progress, and what a user who expects something else can do. */
export function healthy(cause: string, { group, progress }: Observation): Cause {
  const first = progress.find(hasBacklog) ?? progress.find(({ startOffset, endOffset }) => startOffset !== endOffset);
  if (first === undefined) {
    const evidence = `There are no records in ${placesOf(progress) || 'its partitions'}`;
    return { basis: 'seen', cause, evidence, remedy: 'If you expect records, explain the topic' };
  }
  const evidence = `It is at offset ${nextOf(first)} of ${toPartitionKey(first)}, which ends at ${first.endOffset}`;
  if (progress.some(isBehind)) {
    const remedy = 'If that is too slow, process records faster, or run more consumers, up to one for each partition';
    return { basis: 'seen', cause, evidence, remedy };
  }
  const setting = group.type === 'share' ? 'share.auto.offset.reset' : 'auto.offset.reset';
  return {
    basis: 'seen',
    cause,
    evidence,
    remedy: `To read the records again, stop the consumers and reset the offsets: ${resetting(group, first.topic)}. ${setting}=earliest applies only while the group has no offset`,
    action: readingAgain(group, first.topic, progress),
  };
}
