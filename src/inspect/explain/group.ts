/** Uses Kafka's protocol to find out why the consumers of a group get no records. */
import type { Group, GroupType, Member } from '../../admin/group-kinds.ts';
import { findGroup, type Progress, progressOf } from '../../admin/groups.ts';
import { counted, plural } from '../../basics/plural.ts';
import type { Kafka } from '../../client/kafka.ts';
import { type Topic, topicsOf } from '../../client/metadata.ts';
import { placeOf } from '../../client/partition-offsets.ts';
import { heldPartitions } from '../../admin/transactions.ts';
import { shellCommand } from '../../basics/shell-command.ts';
import { groupedBy } from '../../basics/grouped-by.ts';
import { type Unread, unreadIn } from '../messages/unread.ts';
import { type Action, type Cause, some, SYMPTOMS } from './cause.ts';
import { undecodable } from './schemas.ts';
import { type Cleared, emptyTopic, missingTopic } from './topic.ts';
import { openTransactions } from './transaction.ts';

export interface Position {
  readonly clientId: string;
  readonly fetchOffset: number;
  /** Whether the member has fetched the same records repeatedly. */
  readonly isRepeated: boolean;
}

/** Observations about the members of a group that only the broker itself can make. */
export interface Seen {
  readonly causes: readonly Cause[];
  /** Fetch positions by partition. The keys come from `placeOf`. */
  readonly positions: ReadonlyMap<string, Position>;
  /** Assigned partitions that no member fetches. */
  readonly unfetched: ReadonlySet<string>;
}

export interface Watch {
  /** Observes the members for at least this time, during which they continue to read. */
  watch(group: Group, leastMs: number): Promise<Seen>;
}

/** Longer than the default auto.commit.interval.ms of 5 s, so that every consumer commits in this time. */
const COMMITS_MS = 5500;

/**
 * `evictions` come after the causes that are certain. They are also returned for a group that works and has read everything.
 * Without them, such a group has no causes.
 */
export async function causesInGroup(
  group: Group,
  kafka: Kafka,
  watch: Watch,
  evictions: readonly Cause[],
): Promise<readonly Cause[]> {
  const before = new Map((await progressOf(group, kafka)).map((one) => [placeOf(one), one.committedOffset]));
  let seen = await watch.watch(group, 0);
  const now = (await findGroup(group.groupId, kafka)) ?? group;
  const { groupId, state, members } = now;
  const causes = [...seen.causes];
  const topics = await topicsOf(kafka);
  const subscribed = [...new Set(members.flatMap((member) => member.subscribed))];
  for (const name of subscribed) if (!topics.some((topic) => topic.name === name)) causes.push(missingTopic(name, topics));
  const isStable = state === 'Stable';
  if (!isStable) {
    causes.push(...evictions, {
      cause: SYMPTOMS.rebalancing(groupId),
      evidence: `Its state is ${state}, with ${counted(members.length, 'member')}`,
      remedy: 'Wait: the rebalance ends when all members have joined, or after max.poll.interval.ms',
    });
  }
  const progress = await progressOf(now, kafka);
  const held = (await heldPartitions(progress, kafka)).filter((one) => {
    const at = progress.find((other) => placeOf(other) === placeOf(one));
    return Math.max(at?.committedOffset ?? 0, seen.positions.get(placeOf(one))?.fetchOffset ?? 0) >= one.stableOffset;
  });
  const isHeld = new Set(held.map(placeOf));
  const isFree = (one: Progress): boolean => !isHeld.has(placeOf(one));
  const kindOf = (one: Progress): KindName => kindOfLag(one, before.get(placeOf(one)) ?? -1, seen);
  let others = await unreadIn(now, progress.filter(isFree), kafka);
  causes.push(...lostOffsets(now, others), ...(await openTransactions(held, kafka)), ...withoutPartitions(now, topics));
  const isUnclear = (one: Progress): boolean => isBehind(one) && UNTIL_COMMIT.includes(kindOf(one));
  if (seen.causes.length === 0 && others.some(isUnclear)) {
    seen = await watch.watch(now, COMMITS_MS);
    causes.push(...seen.causes);
    others = await unreadIn(now, (await progressOf(now, kafka)).filter(isFree), kafka);
  }
  if (seen.causes.length > 0) others = others.filter((one) => !isUnclear(one));
  const found = groupedBy(others.filter(isBehind), kindOf);
  const behind = { group: now, progress, found, seen };
  const failing = FAILING.flatMap((kind) => found.get(kind) ?? []);
  return [
    ...causes,
    ...(await undecodable(now, failing, next, kafka)),
    ...unread(behind, CERTAIN),
    ...(isStable ? evictions : []),
    ...unread(behind, UNCERTAIN),
  ];
}

/** Explains why a group that has no problem gets no records. */
export async function causesOfRest(group: Group, kafka: Kafka, cleared?: Cleared): Promise<readonly Cause[]> {
  const [progress, topics] = await Promise.all([progressOf(group, kafka), topicsOf(kafka)]);
  const read = new Set(progress.map(({ topic }) => topic));
  const empty = topics.filter(({ name }) => read.has(name)).map((topic) => emptyTopic(topic, topics, kafka, cleared));
  return [...(await Promise.all(empty)).flatMap((cause) => cause ?? []), ...readAll(group, progress)];
}

const isBehind = ({ lag }: Progress): boolean => (lag ?? 0) > 0;

/** Finds committed offsets outside the logs of their partitions. */
function lostOffsets(group: Pick<Group, 'groupId' | 'type'>, progress: readonly Progress[]): readonly Cause[] {
  const lost = progress.filter(
    ({ committedOffset, startOffset, endOffset }) =>
      committedOffset >= 0 && (committedOffset < (startOffset ?? 0) || committedOffset > (endOffset ?? Number.POSITIVE_INFINITY)),
  );
  const [first] = lost;
  if (first === undefined) return [];
  return [
    {
      cause: `${SYMPTOMS.lostOffset} ${some(lost.map(placeOf))} that does not exist`,
      evidence: `It committed ${first.committedOffset}, and the partition has offsets ${first.startOffset} to ${first.endOffset}`,
      remedy: `auto.offset.reset decides where the group continues. To start at the beginning: ${resetting(group, first.topic)}`,
      action: readingAgain(group, first.topic, progress),
    },
  ];
}

const TOOLS: Readonly<Record<GroupType, string>> = {
  classic: 'kafka-consumer-groups',
  consumer: 'kafka-consumer-groups',
  share: 'kafka-share-groups',
  streams: 'kafka-streams-groups',
};

const resetting = ({ groupId, type }: Pick<Group, 'groupId' | 'type'>, topic: string): string =>
  shellCommand(TOOLS[type], '--group', groupId, '--topic', topic, '--reset-offsets', '--to-earliest', '--execute');

const STOP = 'Stop its members first.';

const offsetsOf = ({ groupId }: Pick<Group, 'groupId'>): Pick<Action, 'method' | 'path'> => ({
  method: 'POST',
  path: `group/offsets?group=${encodeURIComponent(groupId)}`,
});

function readingAgain(group: Pick<Group, 'groupId'>, topic: string, progress: readonly Progress[]): Action {
  const own = progress.filter((one) => one.topic === topic);
  const records = own.reduce((sum, { startOffset, endOffset }) => sum + (endOffset ?? 0) - (startOffset ?? 0), 0);
  return {
    label: `Read ${topic} from the beginning`,
    effect: `Resets the offsets of ${group.groupId}, which then reads ${counted(records, 'record')} of ${topic}. ${STOP}`,
    ...offsetsOf(group),
    body: {
      to: 'earliest',
      topic,
    },
  };
}

function skipping(group: Pick<Group, 'groupId'>, one: Progress): Action {
  const { topic, partition } = one;
  return {
    label: `Skip the record at offset ${next(one)}`,
    effect: `Commits offset ${next(one) + 1} of ${placeOf(one)}, so that ${group.groupId} skips one record. ${STOP}`,
    ...offsetsOf(group),
    body: {
      to: { offset: next(one) + 1 },
      topic,
      partitions: [partition],
    },
  };
}

const assignedTo = ({ assignment }: Member): number => assignment.reduce((sum, { partitions }) => sum + partitions.length, 0);

function withoutPartitions({ members, state }: Group, topics: readonly Topic[]): readonly Cause[] {
  const idle = members.filter((member) => assignedTo(member) === 0);
  const subscribed = [...new Set(members.flatMap((member) => member.subscribed))];
  const count = topics.reduce((sum, { name, partitions }) => sum + (subscribed.includes(name) ? partitions.length : 0), 0);
  if (state !== 'Stable' || idle.length === 0 || members.length <= count || count === 0) return [];
  return [
    {
      cause: `${counted(idle.length, 'member')} of the group got no partition, because there are more members than partitions`,
      evidence: `${members.length} members share ${counted(count, 'partition')} of ${some(subscribed)}; none is left for ${some(idle.map(({ clientId }) => clientId))}`,
      remedy: 'Add partitions to the topic, or run fewer consumers',
      ...(subscribed.length === 1 && { action: addingPartitions(subscribed[0] ?? '', count, members.length) }),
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

interface Kind {
  readonly cause: (places: string) => string;
  readonly evidence: (one: Progress, position: Position | undefined) => string;
  readonly remedy: (one: Progress) => string;
  readonly action?: (group: Pick<Group, 'groupId'>, one: Progress, progress: readonly Progress[]) => Action;
}

const next = ({ firstUnread, committedOffset, startOffset }: Unread): number =>
  firstUnread ?? (committedOffset < 0 ? (startOffset ?? 0) : committedOffset);
const lagOf = (one: Progress): string =>
  `${counted(one.lag ?? 0, 'record')} of ${placeOf(one)} ${plural(one.lag ?? 0, 'is', 'are')} unread`;
const commitsOf = (one: Progress): string =>
  one.committedOffset < 0 ? 'no offset was committed' : `the committed offset remained ${one.committedOffset}`;
const recordAt = (one: Progress): string =>
  `the record at offset ${next(one)} (blumfeld consume ${one.topic} --partition ${one.partition} --from ${next(one)} --max 1)`;

export const AT_END = {
  cause: (places: string): string => `${SYMPTOMS.atEnd} ${places}, and no records have arrived since`,
  remedy: (): string => 'Set auto.offset.reset=earliest, which applies only while the group has no committed offset',
};

/** The reasons for unread records. */
const KINDS: Readonly<Record<'repeated' | 'unfetched' | 'stuck' | 'atEnd' | 'uncommitted' | 'reading', Kind>> = {
  repeated: {
    cause: (places) => `A consumer reads the same records of ${places} again and again, and makes no progress`,
    evidence: (one) => `It went back to offset ${next(one)}, and ${commitsOf(one)}; ${lagOf(one)}`,
    remedy: (one) =>
      `Look in the consumer's log for an error with ${recordAt(one)}. To skip this record, commit offset ${next(one) + 1}`,
    action: skipping,
  },
  unfetched: {
    cause: (places) => `The consumer does not fetch ${places}: it has paused, or is still processing earlier records`,
    evidence: (one) => `Its member is in the group, ${commitsOf(one)}, and ${lagOf(one)}`,
    remedy: (one) => `Check the consumer for pause() without resume(), and for slow processing of offset ${next(one)}`,
  },
  stuck: {
    cause: (places) => `The group makes no progress in ${places}`,
    evidence: (one, position) =>
      `During the observation, ${commitsOf(one)}, and ${lagOf(one)}${position === undefined ? '' : `; ${position.clientId} has fetched up to offset ${position.fetchOffset}`}`,
    remedy: (one) => `Look in the consumer's log for an error with ${recordAt(one)}, and check that the consumer commits`,
  },
  atEnd: {
    ...AT_END,
    evidence: (one, position) =>
      `${position?.clientId} waits at offset ${position?.fetchOffset}, the end, without a committed offset; the partition already had ${counted(one.lag ?? 0, 'record')}`,
    action: (group, { topic }, progress) => readingAgain(group, topic, progress),
  },
  uncommitted: {
    cause: (places) => `The group has no committed offset in ${places}`,
    evidence: (one) => `${lagOf(one)}, and no member has committed an offset`,
    remedy: () =>
      'If the consumer began at the end, set auto.offset.reset=earliest; otherwise look in the log of the consumer for errors, and check that it commits',
  },
  reading: {
    cause: (places) => `The group is still reading ${places}`,
    evidence: (one) => `It commits, and ${lagOf(one)}`,
    remedy: () => 'Wait, or run more consumers, up to one for each partition',
  },
};

type KindName = keyof typeof KINDS;

/** In order of importance. The uncertain reasons only describe what the group does. */
const CERTAIN: readonly KindName[] = ['repeated', 'unfetched', 'atEnd'];
const UNCERTAIN: readonly KindName[] = ['stuck', 'uncommitted', 'reading'];

/** A consumer that cannot decode a record may do any of these. */
const FAILING: readonly KindName[] = ['repeated', 'unfetched', 'stuck', 'uncommitted'];

/** These reasons are certain only after the time in which consumers commit. */
const UNTIL_COMMIT: readonly KindName[] = ['stuck', 'uncommitted'];

function kindOfLag(one: Progress, committedBefore: number, { positions, unfetched }: Seen): KindName {
  const position = positions.get(placeOf(one));
  if (one.committedOffset > committedBefore) return 'reading';
  if (position?.isRepeated === true) return 'repeated';
  if (unfetched.has(placeOf(one))) return 'unfetched';
  if (one.committedOffset >= 0) return 'stuck';
  if (position === undefined) return 'uncommitted';
  return position.fetchOffset >= (one.endOffset ?? 0) ? 'atEnd' : 'stuck';
}

interface Behind {
  readonly group: Group;
  /** All partitions of the group. */
  readonly progress: readonly Progress[];
  /** The partitions with unread records, by reason. */
  readonly found: ReadonlyMap<KindName, readonly Progress[]>;
  readonly seen: Seen;
}

/** Combines partitions with the same problem in one cause. */
function unread({ group, progress, found, seen }: Behind, kinds: readonly KindName[]): readonly Cause[] {
  return kinds.flatMap((name) => {
    const partitions = found.get(name);
    const [first] = partitions ?? [];
    if (partitions === undefined || first === undefined) return [];
    const { cause, evidence, remedy, action } = KINDS[name];
    const said = { evidence: evidence(first, seen.positions.get(placeOf(first))), remedy: remedy(first) };
    const offered = action && { action: action(group, first, progress) };
    return [{ cause: cause(some(partitions.map(placeOf))), ...said, ...offered }];
  });
}

function readAll(group: Group, progress: readonly Progress[]): readonly Cause[] {
  const read = progress.filter(({ startOffset, endOffset }) => endOffset !== null && endOffset !== startOffset);
  const [first] = read;
  if (first === undefined) return [];
  const isShare = group.type === 'share';
  return [
    {
      cause: `The group has read all of ${some(read.map(placeOf))}${isShare ? ', or began at the end' : ''}`,
      evidence: `It is at offset ${first.committedOffset < 0 ? first.endOffset : first.committedOffset}, the end${read.length > 1 ? `, of ${placeOf(first)}` : ''}`,
      remedy:
        `To read the records again, stop the consumers and reset the offsets: ${resetting(group, first.topic)}` +
        (isShare ? '. Share groups begin at the end unless share.auto.offset.reset=earliest is set for the group' : ''),
      action: readingAgain(group, first.topic, progress),
    },
  ];
}

export async function causesOfAbsence(groupId: string, group: Group | undefined, kafka: Kafka): Promise<readonly Cause[]> {
  const progress = group === undefined ? [] : await progressOf(group, kafka);
  const committed = progress.filter(({ committedOffset }) => committedOffset >= 0);
  return [
    ...(group === undefined ? [] : await undecodable(group, committed.filter(isBehind), next, kafka)),
    {
      cause: SYMPTOMS.noMembers(groupId),
      evidence: evidenceOfAbsence(group, committed.length),
      remedy: 'Start the consumer, or correct its group.id',
    },
    ...(group === undefined ? [] : lostOffsets(group, committed)),
  ];
}

function evidenceOfAbsence(group: Group | undefined, committed: number): string {
  if (group === undefined) return 'Its coordinator does not know the group: no client has joined it or committed offsets';
  if (group.type === 'share') return 'It is a share group without members';
  return `It has committed offsets of ${counted(committed, 'partition')}, and no members`;
}
