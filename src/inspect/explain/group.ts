/** Observes a group for a few seconds, and puts the findings about its members and its offsets in order. */
import type { Group } from '../../admin/group-kinds.ts';
import { findGroup, type Progress, progressOf } from '../../admin/groups.ts';
import { type Held, heldPartitions } from '../../admin/transactions.ts';
import { sleep } from '../../basics/sleep.ts';
import { topicsOf } from '../../client/metadata.ts';
import { placeOf } from '../../client/partition-offsets.ts';
import { type Unread, unreadIn } from '../messages/unread.ts';
import { assignedByHand, neverCommitted, noMembers, refusedBeside } from './absence.ts';
import { type Cause, seconds } from './cause.ts';
import { coordinatorOf, quotaGuesses } from './cluster.ts';
import { historyOf, NO_HISTORY, recentFromMs } from './history.ts';
import type { Findings, Inquiry, Seen } from './inquiry.ts';
import {
  causesOfLag,
  deletedOffsets,
  goingBack,
  hasAdvanced,
  isBehind,
  isLost,
  isSteady,
  kindOf,
  lostOffsets,
  nextOf,
  type Observation,
  olderRecords,
  readAll,
} from './lag.ts';
import {
  comingAndGoing,
  departuresIn,
  differentSubscriptions,
  misassigned,
  pollTimeouts,
  rebalancing,
  returnsIn,
  subscribedBy,
  sessionTimeouts,
  withoutPartitions,
  withoutRecords,
} from './membership.ts';
import { oddRecord, recordAt } from './odd-record.ts';
import { deniedReaders } from './rights.ts';
import { MOST_PARTITIONS, surroundingsOf } from './samples.ts';
import { undecodable } from './schemas.ts';
import { findingsInTopics } from './topic.ts';
import { openTransactions } from './transaction.ts';

/** Longer than the default auto.commit.interval.ms of 5 s, so that every consumer commits in this time. */
const COMMITS_MS = 5500;
const NOTHING_SEEN: Seen = { causes: [], positions: new Map(), unfetched: new Set() };
const NO_EVICTIONS = { current: [], single: [], earlier: [] };
/** A consumer that fails at a record may show any of these. */
const STANDSTILLS = ['repeated', 'unfetched', 'stuck', 'uncommitted'];
/** Fewer restarts are usual while people try a consumer. */
const MANY_RETURNS = 3;

interface Observed extends Observation {
  /** The partitions that one transaction has held back during the whole observation. */
  readonly held: readonly Held[];
  /** Whether the group was rebalancing at both ends of the observation. */
  readonly isRebalancing: boolean;
}

export async function findingsOfGroup(groupId: string, inquiry: Inquiry): Promise<Findings> {
  const { exists, partition, causes } = await coordinatorOf('group', groupId, inquiry);
  if (causes.length > 0) return { causes };
  const group = exists ? await findGroup(groupId, inquiry.kafka) : undefined;
  inquiry.checked.add('the state, members and offsets of the group');
  if (group === undefined) {
    const denied = await deniedReaders(groupId, [], true, inquiry);
    const deleted = deletedOffsets((await historyOf(groupId, partition, inquiry)) ?? NO_HISTORY, recentFromMs(inquiry));
    return { causes: denied, otherwise: [...deleted, await noMembers(groupId, undefined, inquiry)] };
  }
  let observed = await observe(group, partition, inquiry.insight === undefined ? COMMITS_MS : 0, inquiry);
  if (isUnclear(observed)) observed = await observe(observed.group, partition, COMMITS_MS, inquiry);
  if (observed.watchedMs >= COMMITS_MS) inquiry.checked.add(`how they changed in ${seconds(observed.watchedMs)}`);
  return observed.group.members.length > 0 ? withMembers(observed, inquiry) : withoutMembers(observed, inquiry);
}

const isSettled = ({ state }: Group): boolean => state === 'Stable' || state === 'Empty';

async function observe(group: Group, partition: number | undefined, leastMs: number, inquiry: Inquiry): Promise<Observed> {
  const { kafka, insight } = inquiry;
  const before = await progressOf(group, kafka);
  const heldBefore = await heldPartitions(before, kafka);
  const startMs = kafka.clock.monotonic();
  if (insight === undefined) await sleep(kafka.clock, leastMs);
  const seen = (group.members.length > 0 ? await insight?.watch(group, leastMs) : undefined) ?? NOTHING_SEEN;
  const watchedMs = Math.max(leastMs, kafka.clock.monotonic() - startMs);
  const now = (await findGroup(group.groupId, kafka)) ?? group;
  const progress = await unreadIn(now, await progressOf(now, kafka), kafka);
  const held = (await heldPartitions(heldBefore, kafka)).filter((one) =>
    heldBefore.some((other) => placeOf(other) === placeOf(one) && other.stableOffset === one.stableOffset),
  );
  const history = (await historyOf(group.groupId, partition, inquiry)) ?? NO_HISTORY;
  return {
    group: now,
    progress,
    before: new Map(before.map((one) => [placeOf(one), one])),
    watchedMs,
    history,
    older: await olderRecords(progress, history, kafka),
    nowMs: kafka.clock.now(),
    seen,
    held,
    isRebalancing: !isSettled(group) && !isSettled(now),
  };
}

/** A single commit may be the last one before a record at which the consumer fails. */
function isUnclear(observed: Observed): boolean {
  const { group, seen, watchedMs, isRebalancing } = observed;
  if (group.members.length === 0 || seen.causes.length > 0) return false;
  if (!isSettled(group)) return !isRebalancing || watchedMs < COMMITS_MS;
  return unexplained(observed).some((one) => {
    if (hasAdvanced(one, observed)) return !isSteady(one, observed);
    return (
      watchedMs < COMMITS_MS && ['unfetched', 'waiting', 'stuck', 'oneBehind', 'uncommitted'].includes(kindOf(one, observed))
    );
  });
}

/** Returns the open transactions that the group has reached. A group that reads beyond their start does not wait for them. */
const reached = ({ held, progress, seen }: Observed): readonly Held[] =>
  held.filter((one) => {
    const own = progress.find((other) => placeOf(other) === placeOf(one));
    const offset = Math.max(own === undefined ? 0 : nextOf(own), seen.positions.get(placeOf(one))?.fetchOffset ?? 0);
    return offset === one.stableOffset || (offset > one.stableOffset && own !== undefined && isBehind(own));
  });

/** Returns the partitions with unread records for which no lost offset, transaction or subscription is the reason. */
function unexplained(observed: Observed): readonly Unread[] {
  const { group, progress } = observed;
  const foreign = differentSubscriptions(group, progress).length > 0 ? misassigned(group, progress) : [];
  const known = new Set([...reached(observed), ...foreign].map(placeOf));
  return progress.filter((one) => isBehind(one) && !isLost(one) && !known.has(placeOf(one)));
}

/** Finds records at which a consumer may have stopped. */
async function badRecords({ groupId }: Group, stopped: readonly Unread[], inquiry: Inquiry): Promise<readonly Cause[]> {
  if (stopped.length === 0) return [];
  const found = await inquiry.check('the records at the committed offsets', async () => {
    const all = [];
    for (const one of stopped.slice(0, MOST_PARTITIONS)) all.push(await surroundingsOf(one, nextOf(one), inquiry.kafka));
    const certain = await undecodable(groupId, all, inquiry.kafka);
    return certain.length > 0 ? certain : all.flatMap((one) => oddRecord(groupId, one)).slice(0, 1);
  });
  return found ?? [];
}

/** `first`: members drop out so often that this explains a standstill. `later`: it may be a coincidence. */
function dropouts(observed: Observed, stopped: readonly Unread[], inquiry: Inquiry) {
  const { group, history } = observed;
  const { current, single, earlier } = inquiry.insight?.evictions(group.groupId) ?? NO_EVICTIONS;
  if (current.length > 0) return { first: current, later: [], earlier };
  const fromMs = recentFromMs(inquiry);
  const returns = returnsIn(history, fromMs);
  const [blocked] = stopped;
  const departures = departuresIn(history, fromMs);
  const isRepeated = returns.length > 1 || (returns.length > 0 && departures.length > 1);
  // A Blumfeld broker knows whose session has ended. Without a sign of trouble, a fitting stay is too often a coincidence.
  const isTroubled = isRepeated || blocked !== undefined || observed.progress.length === 0;
  const silent = inquiry.insight === undefined && isTroubled ? sessionTimeouts(departures, history) : [];
  const timeouts = single.length > 0 ? [] : [...pollTimeouts(departures, history), ...silent];
  if (timeouts.length > 0) return isRepeated ? { first: timeouts, later: [], earlier } : { first: [], later: timeouts, earlier };
  const isStatic = returns.some(({ groupInstanceId }) => groupInstanceId !== null);
  const churn = isRepeated || isStatic ? comingAndGoing(returns, blocked && recordAt(blocked, nextOf(blocked))) : [];
  const isFrequent = returns.length >= MANY_RETURNS || (isRepeated && blocked !== undefined);
  return isFrequent ? { first: churn, later: single, earlier } : { first: [], later: single, earlier: [...churn, ...earlier] };
}

/** A record that makes the consumer crash explains its restarts, but not its timeouts. */
const inOrder = (dropping: readonly Cause[], records: readonly Cause[]): readonly Cause[] =>
  dropping.some(({ possibilities }) => possibilities !== undefined) ? [...records, ...dropping] : [...dropping, ...records];

const topicsIn = (progress: readonly Progress[]): readonly string[] => [...new Set(progress.map(({ topic }) => topic))];

async function withMembers(observed: Observed, inquiry: Inquiry): Promise<Findings> {
  const { group, progress, seen, history, watchedMs, isRebalancing } = observed;
  const { kafka, insight } = inquiry;
  const behind = seen.causes.length > 0 ? [] : unexplained(observed);
  const isStable = isSettled(group);
  const stopped = behind.filter((one) =>
    isStable ? STANDSTILLS.includes(kindOf(one, observed)) : kindOf(one, observed) !== 'reading',
  );
  const { first, later, earlier } = dropouts(observed, stopped, inquiry);
  const explainsDropouts = first.length + later.length > 0;
  const names = [...new Set([...subscribedBy(group), ...topicsIn(progress.filter(({ memberId }) => memberId !== null))])];
  const ofTopics = await findingsInTopics(names, await topicsOf(kafka), !progress.some(isBehind), inquiry);
  const certain = [
    ...seen.causes,
    ...ofTopics.causes,
    ...lostOffsets(observed),
    ...(await openTransactions(reached(observed), kafka)),
  ];
  if (!isStable) {
    const records = first.length > 0 ? await badRecords(group, stopped, inquiry) : [];
    const waiting = seen.causes.length > 0 ? [] : [rebalancing(group, history, seen, isRebalancing ? watchedMs : 0)];
    return { causes: [...inOrder(first, records), ...certain, ...waiting, ...later], explainsDropouts };
  }
  const mixed = differentSubscriptions(group, progress);
  const isHarmed = misassigned(group, progress).length > 0;
  const clientIds = group.members.map(({ clientId }) => clientId);
  const causes = [
    ...(isHarmed ? mixed : []),
    ...inOrder(first, await badRecords(group, stopped, inquiry)),
    ...certain,
    ...(isHarmed ? [] : withoutPartitions(group, progress)),
    ...(await deniedReaders(group.groupId, names, false, inquiry)),
    ...goingBack(observed, recentFromMs(inquiry)),
    ...causesOfLag(behind, ['repeated', 'atEnd', 'unassigned', 'waiting'], observed),
    ...(insight === undefined && behind.length > 0 ? await quotaGuesses('consumer_byte_rate', clientIds, inquiry) : []),
    ...later,
    ...causesOfLag(behind, ['unfetched', 'oneBehind', 'stuck', 'uncommitted', 'abandoned'], observed),
    ...(await openTransactions(
      observed.held.filter((one) => stopped.some((other) => placeOf(other) === placeOf(one))),
      kafka,
    )),
    ...mixed,
    ...deletedOffsets(history, recentFromMs(inquiry)),
    ...withoutRecords(group, progress),
  ];
  const state =
    behind.length > 0 ? causesOfLag(behind, ['reading'], observed) : [...(ofTopics.otherwise ?? []), ...readAll(observed)];
  return {
    causes,
    otherwise: [...state, ...earlier, ...(insight === undefined && causes.length === 0 ? [refusedBeside(group)] : [])],
    explainsDropouts,
  };
}

async function withoutMembers(observed: Observed, inquiry: Inquiry): Promise<Findings> {
  const { group, progress } = observed;
  const fromMs = recentFromMs(inquiry);
  const backwards = goingBack(observed, fromMs);
  const byHand = assignedByHand(observed, fromMs);
  if (byHand.length > 0) return { causes: backwards, otherwise: byHand };
  const stopped = unexplained(observed);
  const { first, later, earlier } = dropouts(observed, stopped, inquiry);
  const explainsDropouts = first.length + later.length > 0;
  const committed = stopped.filter(({ committedOffset }) => committedOffset >= 0);
  const causes = [
    ...inOrder(first, await badRecords(group, committed, inquiry)),
    ...lostOffsets(observed),
    ...(await openTransactions(reached(observed), inquiry.kafka)),
    ...later,
    ...(await deniedReaders(group.groupId, topicsIn(progress), true, inquiry)),
    ...backwards,
  ];
  // The group is only between two attempts of its members.
  if (first.length > 0) return { causes, explainsDropouts };
  const finished = progress.some(isBehind) || group.type === 'share' ? [] : readAll(observed);
  return {
    causes,
    otherwise: [...finished, ...neverCommitted(observed, fromMs), await noMembers(group.groupId, observed, inquiry), ...earlier],
    explainsDropouts,
  };
}
