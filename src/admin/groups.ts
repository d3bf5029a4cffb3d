/** Lists and describes groups of all types, with their members, offsets and lag. */
import { counted } from '../basics/plural.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../wire/list-offsets-timestamp.ts';
import { getBrokerResponseError, Refusal } from '../wire/refusal.ts';
import { type Committed, committedOffsets, describedGroups, type Group } from './group-kinds.ts';
import type { Ask, Kafka } from '../client/kafka.ts';
import { byPlace, type End, offsetsOfLeaders, placeOf, type TopicPartition } from '../client/partition-offsets.ts';
import { askEachBroker, missing, refusalFor, refuse } from '../client/refused.ts';
import { GROUP_KEY_TYPE } from '../wire/special-values.ts';
import { giveWay } from '../world/slices.ts';

export interface ListedGroup {
  readonly groupId: string;
  /** A GroupType. Empty for brokers before 3.8. */
  readonly type: string;
  readonly state: string;
  readonly protocolType: string;
}

/** Number of groups that are described in one turn of the event loop. */
const GROUPS_AT_ONCE = 50;

export const missingGroup = (groupId: string) => missing(`group ${groupId}`, 'groups', ErrorCode.GROUP_ID_NOT_FOUND);

const unread = (groupId: string, errorCode: number, errorMessage: string | null): void =>
  refuse(`offsets of group ${groupId}`, 'cannot be read', errorCode, errorMessage);

const undescribed = (groupId: string, errorCode: number, errorMessage: string | null): void =>
  refuse(`group ${groupId}`, 'cannot be described', errorCode, errorMessage);

const byId = (a: ListedGroup, b: ListedGroup): number => (a.groupId < b.groupId ? -1 : 1);

async function groupsOf(nodeId: number, kafka: Kafka): Promise<readonly ListedGroup[]> {
  const { errorCode, groups } = await kafka.broker(nodeId, 'listGroups', {});
  refuse(`groups of broker ${nodeId}`, 'cannot be listed', errorCode);
  return groups.map(({ groupId, groupType, groupState: state, protocolType }) => {
    return { groupId, type: groupType.toLowerCase(), state, protocolType };
  });
}

/** Combines the lists of all brokers, because each broker lists only the groups that it coordinates. */
export async function listedGroups(kafka: Kafka): Promise<readonly ListedGroup[]> {
  const lists = await Promise.all((await kafka.brokerIds()).map((nodeId) => groupsOf(nodeId, kafka)));
  return lists.flat().sort(byId);
}

/**
 * Returns whether a broker lists a group. Throws if none does and a broker has not answered. Unlike a request for a coordinator,
 * this creates no topic.
 */
export async function hasGroups(kafka: Kafka): Promise<boolean> {
  const { answers, refusals } = await askEachBroker(await kafka.brokerIds(), (nodeId) => groupsOf(nodeId, kafka));
  if (answers.some((groups) => groups.length > 0)) return true;
  const [refusal] = refusals.values();
  if (refusal !== undefined) throw refusal;
  return false;
}

/** With `topic`, returns only the groups that read this topic, with their lag in it. `omitted` names what the list lacks. */
export async function groupSummaries(kafka: Kafka, topic?: string) {
  // The right to describe the cluster is enough to list all groups, but not to describe them.
  const denied = new Set<string>();
  const { answers, refusals } = await askEachBroker(await kafka.brokerIds(), async (nodeId) => {
    const ask: Ask = (name, request) => kafka.broker(nodeId, name, request);
    const listed = await groupsOf(nodeId, kafka);
    const found: Awaited<ReturnType<typeof summariesOf>> = [];
    for (let at = 0; at < listed.length; at += GROUPS_AT_ONCE) {
      found.push(...(await summariesOf(listed.slice(at, at + GROUPS_AT_ONCE), kafka, ask, topic, denied)));
      await giveWay(kafka.clock);
    }
    return found;
  });
  const [first] = refusals.values();
  if (answers.length === 0 && first !== undefined) throw first;
  const omitted = [...refusals]
    .sort(([a], [b]) => a - b)
    .map(([nodeId, refusal]) => {
      const what = `The groups of broker ${nodeId}`;
      const error = getBrokerResponseError(refusal);
      return error === undefined ? `${what}: ${refusal.message}` : refusalFor(what, error).message;
    });
  const { size } = denied;
  if (size > 0) omitted.push(`${counted(size, 'group')} that the user of this connection may not describe`);
  return { groups: answers.flat().sort(byId), ...(omitted.length === 0 ? {} : { omitted }) };
}

/** Adds the groups that the user may not describe to `denied`, and omits them. */
async function summariesOf(
  listed: readonly ListedGroup[],
  kafka: Kafka,
  ask: Ask,
  topic: string | undefined,
  denied: Set<string>,
) {
  const found = await describedGroups(listed, kafka, ask, (groupId, errorCode) => {
    if (errorCode === ErrorCode.GROUP_AUTHORIZATION_FAILED) denied.add(groupId);
  });
  const described = new Map(found.map((group) => [group.groupId, group]));
  const allowed = listed.filter(({ groupId }) => !denied.has(groupId));
  const read = await Promise.all(
    allowed.map(async (group) => {
      const { type = '', state = '', members = [] } = described.get(group.groupId) ?? {};
      return {
        // Older releases list groups without their type and state.
        group: { ...group, type: group.type || type, state: group.state || state, members },
        committed: await committedOffsets(group.groupId, group.type, ask, unread),
      };
    }),
  );
  const progress = await progressIn(read, kafka);
  return read.flatMap(({ group }, index) => {
    const all = progress[index] ?? [];
    const own = topic === undefined ? all : all.filter((one) => one.topic === topic);
    if (topic !== undefined && own.length === 0) return [];
    const topics = [...new Set(all.map((one) => one.topic))];
    return [{ ...group, members: group.members.length, topics, lag: own.length === 0 ? null : lagIn(own) }];
  });
}

/** Returns undefined for a missing group. */
export async function findGroup(groupId: string, kafka: Kafka): Promise<Group | undefined> {
  const ask: Ask = (name, request) => kafka.coordinator(groupId, name, request);
  try {
    return (await describedGroups([{ groupId }], kafka, ask, undescribed))[0];
  } catch (error) {
    if (error instanceof Refusal && error.kind === 'missing') return undefined;
    throw error;
  }
}

/**
 * Returns the start offsets of a share group, or the committed offsets of any other group. If `type` is missing, reads committed
 * offsets.
 */
export function offsetsOf(
  { groupId, type = '' }: { readonly groupId: string; readonly type?: string | undefined },
  kafka: Kafka,
): Promise<readonly Committed[]> {
  return committedOffsets(groupId, type, (name, request) => kafka.coordinator(groupId, name, request), unread);
}

export async function groupDescription(groupId: string, kafka: Kafka) {
  const group = await findGroup(groupId, kafka);
  if (group === undefined) throw missingGroup(groupId);
  const { nodeId: coordinator } = await kafka.any('findCoordinator', { key: groupId, keyType: GROUP_KEY_TYPE });
  return { ...group, coordinator, offsets: await progressOf(group, kafka) };
}

/** The progress of a group in a partition. */
export interface Progress extends Omit<Committed, 'lag'> {
  readonly startOffset: number | null;
  readonly endOffset: number | null;
  /** Null if no leader reports the end offset. */
  readonly lag: number | null;
  /** The member that reads the partition. */
  readonly memberId: string | null;
}

interface Reading {
  readonly group: Pick<Group, 'protocolType' | 'members'> & { readonly type: string };
  readonly committed: readonly Committed[];
}

export async function progressOf(group: Group, kafka: Kafka, end?: End): Promise<readonly Progress[]> {
  const [progress = []] = await progressIn([{ group, committed: await offsetsOf(group, kafka) }], kafka, end);
  return progress;
}

/** Returns the total lag, or null if the lag of a partition is unknown. */
export const lagIn = (progress: readonly Progress[]): number | null =>
  progress.reduce<number | null>((sum, { lag }) => (sum === null || lag === null ? null : sum + lag), 0);

/**
 * Returns all partitions of the topics that each group reads or has read. The broker does not know auto.offset.reset, so the lag
 * of a partition without a committed offset includes all its records. This may be too high, but never hides an unread record.
 */
async function progressIn(groups: readonly Reading[], kafka: Kafka, end?: End): Promise<readonly (readonly Progress[])[]> {
  const names = new Set(groups.flatMap(topicsRead));
  if (names.size === 0) return groups.map(() => []);
  const wanted = [...names].map((name) => ({ name }));
  const { topics } = await kafka.any('metadata', { topics: wanted, allowAutoTopicCreation: false });
  const known = new Map(topics.map(({ name, partitions }) => [name, partitions]));
  const read = groups.map((one) => partitionsRead(one, (topic) => known.get(topic)?.map(({ partitionIndex }) => partitionIndex)));
  const leaders = new Map(
    topics.flatMap(({ name, partitions }) =>
      partitions.map(({ partitionIndex, leaderId }) => [placeOf({ topic: name ?? '', partition: partitionIndex }), leaderId]),
    ),
  );
  const leaderOf = (one: TopicPartition): number => leaders.get(placeOf(one)) ?? -1;
  const all = read.flat();
  const [starts, ends] = await Promise.all([
    offsetsOfLeaders(kafka, all, leaderOf, EARLIEST_TIMESTAMP, 'read_uncommitted'),
    offsetsOfLeaders(kafka, all, leaderOf, LATEST_TIMESTAMP, end ?? 'read_uncommitted'),
  ]);
  return read.map((partitions) =>
    partitions.map((one) => {
      const [startOffset = null, endOffset = null] = [starts.get(placeOf(one)), ends.get(placeOf(one))];
      const next = one.committedOffset < 0 ? startOffset : one.committedOffset;
      const lag = endOffset === null || next === null ? null : Math.max(0, endOffset - next);
      return { ...one, startOffset, endOffset, lag: one.lag ?? lag };
    }),
  );
}

const topicsRead = ({ group, committed }: Reading): readonly string[] => {
  const assigned = group.members.flatMap(({ assignment }) => assignment);
  return [...[...committed, ...assigned].map(({ topic }) => topic), ...group.members.flatMap(({ subscribed }) => subscribed)];
};

/**
 * Returns the partitions that a group reads. A group with a subscription reads all partitions of its topics. Other groups read
 * only partitions with an offset: groups without a protocol type assign partitions manually, and share groups have an offset for
 * every partition.
 */
function partitionsRead(reading: Reading, partitionsOf: (topic: string) => readonly number[] | undefined) {
  const { group, committed } = reading;
  const all = new Map<string, Committed>();
  const isSubscribed = group.protocolType !== '' && group.type !== 'share';
  for (const topic of isSubscribed ? new Set(topicsRead(reading)) : [])
    for (const partition of partitionsOf(topic) ?? [])
      all.set(placeOf({ topic, partition }), { topic, partition, committedOffset: -1, metadata: '' });
  for (const one of committed) all.set(placeOf(one), one);
  const readers = new Map<string, string>();
  for (const { memberId, assignment } of group.members)
    for (const { topic, partitions } of assignment)
      for (const partition of partitions) {
        const place = placeOf({ topic, partition });
        readers.set(place, memberId);
        // By default, share groups start at the end (share.auto.offset.reset).
        if (!all.has(place)) all.set(place, { topic, partition, committedOffset: -1, metadata: '', lag: 0 });
      }
  return [...all.values()].sort(byPlace).map((one) => ({ ...one, memberId: readers.get(placeOf(one)) ?? null }));
}
