/** Resets and deletes offsets of groups, and deletes groups. */
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../wire/list-offsets-timestamp.ts';
import { Refusal } from '../wire/refusal.ts';
import type { Committed } from './group-kinds.ts';
import { findGroup, missingGroup, offsetsOf, progressOf } from './groups.ts';
import type { Kafka } from '../client/kafka.ts';
import { missingPartition, topicOf } from '../client/metadata.ts';
import { byPlace, byTopic, type End, offsetsAt, placeOf, type TopicPartition } from '../client/partition-offsets.ts';
import { refuse } from '../client/refused.ts';

/** The end of the time that JavaScript's dates can have. */
export const LATEST_TIME_MS = 8.64e15;

export type Position =
  | 'earliest'
  | 'latest'
  | { readonly timeMs: number }
  /** A negative number counts records back from the end. */
  | { readonly offset: number }
  | { readonly shiftBy: number };

export interface Reset {
  readonly to: Position;
  /** Default: all topics that the group has read. `shiftBy` moves only committed offsets. */
  readonly topic?: string | undefined;
  /** Default: all partitions of the topic. */
  readonly partitions?: readonly number[] | undefined;
  readonly validateOnly: boolean;
}

export interface NewOffset extends TopicPartition {
  /** -1 if the partition has no committed offset. */
  readonly committedOffset: number;
  readonly newOffset: number;
}

const NO_MEMBER = { memberId: '', generationIdOrMemberEpoch: -1 };

export async function resetOffsets(groupId: string, reset: Reset, kafka: Kafka): Promise<readonly NewOffset[]> {
  const { topic, partitions, to, validateOnly } = reset;
  // The first FindCoordinator request creates the topic __consumer_offsets.
  await kafka.any('findCoordinator', { key: groupId, keyType: 0 });
  const group = await findGroup(groupId, kafka);
  if (group === undefined && topic === undefined) throw missingGroup(groupId);
  if (group !== undefined && group.members.length > 0)
    throw new Refusal(
      'conflict',
      `offsets of group ${groupId} can only be reset while it is inactive, and it is ${group.state}: stop its ${group.members.length === 1 ? 'member' : `${group.members.length} members`} first`,
    );
  if (topic === undefined && partitions !== undefined)
    throw new Refusal('invalid', 'partitions need a topic; name the topic, too');
  const isShift = typeof to === 'object' && 'shiftBy' in to;
  const committed = await offsetsOf({ groupId, type: group?.type }, kafka);
  const read = group === undefined || isShift ? committed : await progressOf(group, kafka);
  const wanted = topic === undefined ? read : await committedIn([{ topic, partitions }], committed, kafka);
  const offsets = await newOffsets(wanted, to, kafka);
  if (!validateOnly) await moveOffsets({ groupId, type: group?.type }, offsets, kafka);
  return offsets;
}

/** Returns the committed offsets of the given partitions. Without `partitions`, returns all partitions of the topic. */
export async function committedIn(
  wanted: readonly { readonly topic: string; readonly partitions?: readonly number[] | undefined }[],
  committed: readonly Committed[],
  kafka: Kafka,
): Promise<readonly Committed[]> {
  const found = wanted.map(async ({ topic, partitions }) => {
    const known = (await topicOf(kafka, topic)).partitions.map(({ partitionIndex }) => partitionIndex);
    return [...new Set(partitions ?? known)].map((partition) => {
      if (!known.includes(partition)) throw missingPartition(topic, partition, known.length);
      const now = committed.find((one) => one.topic === topic && one.partition === partition);
      return now ?? { topic, partition, committedOffset: -1, metadata: '' };
    });
  });
  return (await Promise.all(found)).flat();
}

/** Limits offsets to the range of the log, like Apache Kafka's tool. A time after the last record selects the end of the log. */
export async function newOffsets(
  wanted: readonly Pick<Committed, 'topic' | 'partition' | 'committedOffset'>[],
  to: Position,
  kafka: Kafka,
  end?: End,
): Promise<readonly NewOffset[]> {
  const isTime = typeof to === 'object' && 'timeMs' in to;
  const [starts, ends, later] = await Promise.all([
    offsetsAt(kafka, wanted, EARLIEST_TIMESTAMP),
    offsetsAt(kafka, wanted, LATEST_TIMESTAMP, end),
    isTime ? offsetsAt(kafka, wanted, to.timeMs) : undefined,
  ]);
  return [...wanted].sort(byPlace).map(({ topic, partition, committedOffset }) => {
    const place = placeOf({ topic, partition });
    const [start, last, found] = [starts, ends, later ?? ends].map((offsets) => offsets.get(place));
    if (start === undefined || last === undefined || found === undefined)
      throw new Refusal('conflict', `the leader of ${place} does not respond; check that all brokers are running, and try again`);
    if (typeof to === 'object' && 'shiftBy' in to && committedOffset < 0)
      throw new Refusal('conflict', `${place} has no committed offset to shift; name an offset, or earliest or latest`);
    const offset = positionIn({ start, end: last, found, committedOffset }, to);
    return { topic, partition, committedOffset, newOffset: Math.min(last, Math.max(start, offset)) };
  });
}

interface Known {
  readonly start: number;
  readonly end: number;
  /** The offset for the requested time; -1 if there is no such record. */
  readonly found: number;
  readonly committedOffset: number;
}

function positionIn({ start, end, found, committedOffset }: Known, to: Position): number {
  if (to === 'earliest') return start;
  if (to === 'latest') return end;
  if ('offset' in to) return to.offset < 0 ? end + to.offset : to.offset;
  if ('shiftBy' in to) return committedOffset + to.shiftBy;
  return found < 0 ? end : found;
}

/**
 * Sets the start offsets of a share group, or commits the offsets of any other group. Brokers reject this while the group has
 * members.
 */
export async function moveOffsets(
  { groupId, type }: { readonly groupId: string; readonly type?: string | undefined },
  offsets: readonly NewOffset[],
  kafka: Kafka,
): Promise<void> {
  if (offsets.length === 0) return;
  const check = (errorCode: number): void => refuse(`offsets of group ${groupId}`, 'were not reset', errorCode);
  if (type === 'share') {
    const topics = byTopic(offsets).map(([topicName, partitions]) => ({
      topicName,
      partitions: partitions.map(({ partition, newOffset }) => ({ partitionIndex: partition, startOffset: newOffset })),
    }));
    const { errorCode, responses } = await kafka.coordinator(groupId, 'alterShareGroupOffsets', { groupId, topics });
    check(errorCode);
    for (const { partitions } of responses) for (const one of partitions) check(one.errorCode);
    return;
  }
  const topics = byTopic(offsets).map(([name, partitions]) => ({
    name,
    partitions: partitions.map(({ partition, newOffset }) => ({
      partitionIndex: partition,
      committedOffset: newOffset,
      committedMetadata: '',
    })),
  }));
  const answer = await kafka.coordinator(groupId, 'offsetCommit', { groupId, ...NO_MEMBER, topics });
  for (const { partitions } of answer.topics) for (const { errorCode } of partitions) check(errorCode);
}

/** Deletes the offsets of a group in a topic. Afterwards, the group reads the topic like a new group. */
export async function deleteOffsets(groupId: string, topic: string, kafka: Kafka): Promise<void> {
  const wanted = (await topicOf(kafka, topic)).partitions.map(({ partitionIndex }) => ({ topic, partition: partitionIndex }));
  const { errorCode, partitions } = await deletePartitionOffsets(groupId, wanted, kafka);
  for (const code of [errorCode, ...partitions.values()])
    refuse(`offsets of group ${groupId} in ${topic}`, 'were not deleted', code);
}

/** Returns the error code of the group and the error code of each partition. The keys of the map come from `placeOf`. */
export async function deletePartitionOffsets(
  groupId: string,
  wanted: readonly TopicPartition[],
  kafka: Kafka,
): Promise<{ readonly errorCode: number; readonly partitions: ReadonlyMap<string, number> }> {
  const topics = byTopic(wanted).map(([name, of]) => ({
    name,
    partitions: of.map(({ partition }) => ({ partitionIndex: partition })),
  }));
  const answer = await kafka.coordinator(groupId, 'offsetDelete', { groupId, topics });
  const codes = answer.topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, errorCode }) => [placeOf({ topic: name, partition: partitionIndex }), errorCode] as const),
  );
  return { errorCode: answer.errorCode, partitions: new Map(codes) };
}

/** Share groups can only delete the offsets of whole topics. */
export const deleteShareOffsets = (groupId: string, topics: readonly string[], kafka: Kafka) =>
  kafka.coordinator(groupId, 'deleteShareGroupOffsets', { groupId, topics: topics.map((topicName) => ({ topicName })) });

export async function deleteGroup(groupId: string, kafka: Kafka): Promise<void> {
  const { results } = await kafka.coordinator(groupId, 'deleteGroups', { groupsNames: [groupId] });
  for (const { errorCode } of results) refuse(`group ${groupId}`, 'was not deleted', errorCode);
}
