/** Observes a group for a few seconds, says how it progresses, and looks for the reason if it does not. */
import type { GroupDescription } from '../../admin/group-kinds.ts';
import { findGroup, fetchGroupProgress } from '../../admin/groups.ts';
import { type BlockedPartition, findBlockedPartitions } from '../../admin/transactions.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { sleep } from '../../basics/sleep.ts';
import { toPartitionKey } from '../../client/partition-offsets.ts';
import { unreadIn } from '../messages/unread.ts';
import { isAssignedByHand, noMembers, unknownGroup } from './absence.ts';
import { type Cause, seconds } from './cause.ts';
import { coordinatorOf, quotaGuesses } from './cluster.ts';
import { droppedRecords } from './delivery-limit.ts';
import { type History, historyOf, NO_HISTORY, recentFromMs } from './history.ts';
import type { Findings, Inquiry, Seen } from './inquiry.ts';
import {
  beganAtEnd,
  deletedOffsets,
  goingBack,
  isLost,
  lostOffsets,
  olderRecords,
  oneBehind,
  standstill,
  waitsAtEnd,
} from './lag.ts';
import {
  comingAndGoing,
  departuresIn,
  hasNoReader,
  missedDeadlines,
  rebalancing,
  withoutPartitions,
  withoutReader,
} from './membership.ts';
import { oddRecord } from './odd-record.ts';
import {
  advanceOf,
  hasBacklog,
  healthy,
  isBehind,
  isRepeated,
  lagOf,
  nextOf,
  type Observation,
  pacesOf,
  progressSentence,
  stalledIn,
  type Watched,
} from './progress.ts';
import { deniedReaders } from './rights.ts';
import { MOST_PARTITIONS, surroundingsOf } from './samples.ts';
import { undecodable } from './schemas.ts';
import { missingTopics, wantedTopics } from './subscriptions.ts';
import { causesInTopics } from './topic.ts';
import { openTransactions } from './transaction.ts';

/** Longer than the default auto.commit.interval.ms of 5 s, so that most consumers commit in this time. */
const COMMITS_MS = 5500;
const NOTHING_SEEN: Seen = { causes: [], positions: new Map(), unfetched: new Set() };

interface Observed extends Observation {
  /** The partitions that one transaction has held back during the whole observation. */
  readonly held: readonly BlockedPartition[];
}

const isSettled = ({ state }: GroupDescription): boolean => state === 'Stable' || state === 'Empty';

export async function findingsOfGroup(groupId: string, inquiry: Inquiry): Promise<Findings> {
  const { exists, partition, causes } = await coordinatorOf('group', groupId, inquiry);
  if (causes.length > 0) return { causes };
  const group = exists ? await findGroup(groupId, inquiry.kafka) : undefined;
  inquiry.checked.add('the state, members and offsets of the group');
  if (group === undefined) return withoutGroup(groupId, (await historyOf(groupId, partition, inquiry)) ?? NO_HISTORY, inquiry);
  let observed = await observe(group, partition, inquiry.insight === undefined ? COMMITS_MS : 0, inquiry);
  if (isUnclear(observed)) observed = await observe(observed.group, partition, COMMITS_MS, inquiry);
  if (observed.watchedMs >= COMMITS_MS) inquiry.checked.add(`how they changed in ${seconds(observed.watchedMs)}`);
  const findings = await (observed.group.members.length > 0 ? withMembers : withoutMembers)(observed, inquiry);
  return withDropped(findings, await droppedRecords(observed.group, observed.progress, inquiry));
}

/** The offsets of a share group also pass dropped records, so they do not show that it is healthy. */
function withDropped(findings: Findings, dropped: readonly Cause[] | undefined): Findings {
  const { causes, state } = findings;
  if (dropped === undefined && state !== undefined) {
    const opening = `${state.cause}; I cannot see whether records are dropped at the delivery limit`;
    return { ...findings, opening, state: { ...state, cause: opening } };
  }
  if (dropped === undefined || dropped.length === 0) return findings;
  return {
    ...findings,
    ...(state && { opening: 'The group does not process all of its records' }),
    causes: [...dropped, ...causes],
  };
}

async function observe(
  earlier: GroupDescription,
  partition: number | undefined,
  leastMs: number,
  inquiry: Inquiry,
): Promise<Observed> {
  const { kafka, insight } = inquiry;
  const before = new Map((await fetchGroupProgress(earlier, kafka)).map((one) => [toPartitionKey(one), one]));
  const heldBefore = await findBlockedPartitions([...before.values()], kafka);
  const startMs = kafka.clock.monotonic();
  if (insight === undefined) await sleep(kafka.clock, leastMs);
  const seen = (earlier.members.length > 0 ? await insight?.watch(earlier, leastMs) : undefined) ?? NOTHING_SEEN;
  const watchedMs = Math.max(leastMs, kafka.clock.monotonic() - startMs);
  const group = (await findGroup(earlier.groupId, kafka)) ?? earlier;
  const unread = await unreadIn(group, await fetchGroupProgress(group, kafka), kafka);
  const held = (await findBlockedPartitions(heldBefore, kafka)).filter((one) =>
    heldBefore.some((other) => toPartitionKey(other) === toPartitionKey(one) && other.stableOffset === one.stableOffset),
  );
  const history = (await historyOf(group.groupId, partition, inquiry)) ?? NO_HISTORY;
  const older = await olderRecords(seen.lookedUp === 'earliest' ? [] : unread, history, kafka);
  const progress = unread
    .map((one) => ({ ...one, before: before.get(toPartitionKey(one)) ?? one, older: older.get(toPartitionKey(one)) ?? 0 }))
    .map((one) => (waitsAtEnd(one, { seen }) ? { ...one, lag: 0 } : one));
  const paces = await pacesOf(progress, history, kafka);
  return { group, progress, watchedMs, history, paces, nowMs: kafka.clock.now(), seen, held };
}

/** A commit in the first observation may be the last one before a record at which the consumer fails. */
function isUnclear({ group, seen, progress }: Observed): boolean {
  if (group.members.length === 0 || seen.causes.length > 0) return false;
  return !isSettled(group) || progress.some((one) => hasBacklog(one) && (advanceOf(one) > 0 || !isRepeated(one, seen)));
}

/** What can go wrong whether or not the group makes progress. */
function troublesOf(observed: Observed, isStalled: boolean, inquiry: Inquiry) {
  const { group, progress, history } = observed;
  const fromMs = recentFromMs(inquiry);
  const departures = departuresIn(history, fromMs);
  const evictions = inquiry.insight?.evictions(group.groupId) ?? [];
  const deadlines = evictions.length > 0 ? [] : missedDeadlines(departures, history, isStalled ? 1 : 2);
  const [churn] = evictions.length > 0 ? [] : comingAndGoing(departures, observed, isStalled || deadlines.length > 0);
  const ofOffsets = [...lostOffsets(observed), ...goingBack(history, fromMs), ...deletedOffsets(history, fromMs, progress)];
  return { causes: [...evictions, ...ofOffsets], deadlines, churn };
}

/** Returns certain causes and guesses. */
async function inRecords(
  { groupId }: GroupDescription,
  stalled: readonly Watched[],
  inquiry: Inquiry,
): Promise<readonly Cause[]> {
  if (stalled.length === 0) return [];
  const found = await inquiry.check('the records at the committed offsets', async () => {
    const all = [];
    for (const one of stalled.slice(0, MOST_PARTITIONS)) all.push(await surroundingsOf(one, nextOf(one), inquiry.kafka));
    return [...(await undecodable(groupId, all, inquiry.kafka)), ...all.flatMap(oddRecord)];
  });
  return found ?? [];
}

async function withMembers(observed: Observed, inquiry: Inquiry): Promise<Findings> {
  const { group, progress, seen } = observed;
  const isMoving = progress.some((one) => advanceOf(one) > 0);
  const wanted = await wantedTopics(group, [], inquiry.kafka);
  const topics = [...new Set([...wanted, ...progress.flatMap((one) => (one.memberId === null ? [] : one.topic))])];
  const missing = await missingTopics(group.groupId, topics, inquiry);
  const ofTopics = [...missing, ...(await causesInTopics(topics, !isMoving && !progress.some(isBehind), inquiry))];
  if (!isSettled(group) && !isMoving) {
    const { causes, deadlines, churn } = troublesOf(observed, progress.some(hasBacklog), inquiry);
    const opening = 'The group makes no progress';
    if (group.state === 'NotReady' && missing.length > 0) return { opening, causes: ofTopics };
    const symptom = churn ?? rebalancing(observed);
    const guesses = [...deadlines, ...(await inRecords(group, churn === undefined ? [] : progress.filter(hasBacklog), inquiry))];
    return { opening, causes: [...seen.causes, ...ofTopics, ...causes], symptom, guesses };
  }
  // Partitions have no member for a moment while the group rebalances.
  const stalled = isSettled(group) ? stalledIn(observed) : [];
  const held = observed.held.filter((one) => stalled.some((other) => toPartitionKey(other) === toPartitionKey(one)));
  const isHeld = (one: Watched): boolean =>
    held.some((at) => toPartitionKey(at) === toPartitionKey(one) && nextOf(one) >= at.stableOffset);
  const orphans = stalled.filter((one) => hasNoReader(one, group));
  const open = seen.causes.length > 0 ? [] : stalled.filter((one) => !isLost(one) && !isHeld(one) && !orphans.includes(one));
  const { causes: troubles, deadlines, churn } = troublesOf(observed, open.length > 0, inquiry);
  const causes = [
    ...seen.causes,
    ...ofTopics,
    ...troubles,
    ...(await openTransactions(held, inquiry.kafka)),
    ...withoutReader(orphans, group),
    ...(orphans.length > 0 || !isSettled(group) ? [] : withoutPartitions(observed)),
    ...beganAtEnd(observed),
  ];
  const opening = beganAtEnd(observed).length > 0 ? 'The group has read nothing' : progressSentence(observed, stalled);
  const [first] = open;
  if (first === undefined) return { opening, causes, symptom: churn, guesses: deadlines, state: healthy(opening, observed) };
  const guesses = [
    ...deadlines,
    ...(await inRecords(group, open, inquiry)),
    ...(await deniedReaders(group.groupId, topics, false, inquiry)),
    ...(seen.unfetched.size > 0 || isRepeated(first, seen) ? [] : oneBehind(observed)),
    ...(await quotaGuesses(group, inquiry)),
  ];
  return {
    opening,
    causes,
    symptom: (isRepeated(first, seen) ? undefined : churn) ?? standstill(first, open, observed),
    guesses,
  };
}

async function missedByLastMember(groupId: string, history: History, inquiry: Inquiry): Promise<readonly Cause[]> {
  const former = departuresIn(history, recentFromMs(inquiry));
  return missingTopics(groupId, await wantedTopics(undefined, former, inquiry.kafka), inquiry);
}

/** The coordinator deletes a group without members and offsets within minutes. */
async function withoutGroup(groupId: string, history: History, inquiry: Inquiry): Promise<Findings> {
  return {
    causes: deletedOffsets(history, recentFromMs(inquiry)),
    symptom: await unknownGroup(groupId, inquiry),
    guesses: [...(await missedByLastMember(groupId, history, inquiry)), ...(await deniedReaders(groupId, [], true, inquiry))],
    isAbsent: true,
  };
}

async function withoutMembers(observed: Observed, inquiry: Inquiry): Promise<Findings> {
  const { group, progress } = observed;
  const isByHand = isAssignedByHand(observed, recentFromMs(inquiry));
  const stalled = isByHand ? [] : progress.filter((one) => isBehind(one) && !isLost(one));
  const { causes, deadlines, churn } = troublesOf(observed, stalled.length > 0 || progress.length === 0, inquiry);
  const unread = formatCountWithNoun(lagOf(progress), 'unread record');
  if (isByHand) {
    const opening = `The group commits offsets without members, as a consumer with assign() does, and has ${unread}`;
    return { opening, causes, state: healthy(opening, observed) };
  }
  if (
    progress.some((one) => one.committedOffset > (one.startOffset ?? 0)) &&
    !progress.some(isBehind) &&
    group.type !== 'share'
  ) {
    const opening = `${progressSentence(observed, [])}, and has no members`;
    return { opening, causes, symptom: churn, guesses: deadlines, state: healthy(opening, observed) };
  }
  const committed = stalled.filter(({ committedOffset }) => committedOffset >= 0);
  const topics = [...new Set(progress.map(({ topic }) => topic))];
  const opening = `The group makes no progress${stalled.length > 0 ? `, and has ${unread}` : ''}`;
  const missing = await missedByLastMember(group.groupId, observed.history, inquiry);
  // How a member ended does not matter if it could never read.
  if (missing.length > 0 && progress.length === 0) return { opening, causes: missing };
  return {
    opening,
    causes: [...missing, ...causes],
    symptom: churn ?? noMembers(observed, inquiry),
    guesses: [
      ...deadlines,
      ...(await inRecords(group, committed, inquiry)),
      ...(await deniedReaders(group.groupId, topics, true, inquiry)),
    ],
    isAbsent: true,
  };
}
