/** Reads the messages of a topic and follows new ones, for assertions without a client. */
import type { Services } from '../api/context.ts';
import type { Partition } from '../partition/partition.ts';
import { ListMemory, memoryOf } from '../inspect/messages/answer-memory.ts';
import { type Followed, foundLater } from '../inspect/messages/following.ts';
import { type Message, messageOf } from './messages/message.ts';
import { ownFollowed } from './messages/own-followed.ts';
import { readable } from './messages/own-partition.ts';
import { type Found, type Isolation, newestIn, type ReadablePartition, recordsIn } from '../inspect/messages/records.ts';
import { Refusal } from '../wire/refusal.ts';
import { partitionName } from '../wire/topic-name.ts';
import { Slices } from '../world/slices.ts';

export type { Message } from './messages/message.ts';

export interface MessagesOptions {
  /** Default: all partitions. */
  readonly partition?: number | undefined;
  /** The first offset in each partition, or the timestamp of the first records. Default: the log start offset. */
  readonly from?: number | Date | undefined;
  /** The offset after the last message to return. Default: the end of the log. */
  readonly to?: number | undefined;
  /** Maximum number of messages: the first ones if `from` is given, otherwise the last ones. Default: all messages. */
  readonly limit?: number | undefined;
  /** Default: `read_committed`. */
  readonly isolation?: Isolation | undefined;
  /** Also returns keys and values as JSON, by their schemas in the schema registry. */
  readonly decoded?: boolean | undefined;
}

export interface TailOptions extends Pick<MessagesOptions, 'partition' | 'isolation' | 'decoded'> {
  /** The first offset in each partition. Default: only new messages. */
  readonly from?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** A message with its estimated memory, and the time by which it is sorted. */
interface Listed {
  readonly message: Message;
  readonly bytes: number;
  timeMs: number;
}

/**
 * Returns messages sorted by timestamp, newest last. Messages of one partition stay in the order of their offsets. Throws a
 * Refusal if they need too much memory.
 */
export async function messagesOf(services: Services, topic: string, options: MessagesOptions = {}): Promise<readonly Message[]> {
  const { limit = Number.POSITIVE_INFINITY, isolation = 'read_committed', from, to = Number.POSITIVE_INFINITY } = options;
  if (!(limit >= 0)) throw new Refusal('invalid', `limit takes a number of messages, not ${String(limit)}`);
  if (isolation !== 'read_committed' && isolation !== 'read_uncommitted')
    throw new Refusal('invalid', `isolation is read_committed or read_uncommitted, not ${String(isolation)}`);
  if (from instanceof Date ? Number.isNaN(from.getTime()) : !((from ?? 0) >= 0))
    throw new Refusal('invalid', `from is an offset or a Date, not ${String(from)}`);
  const pace = new Slices(services.clock, { areItemsLarge: true });
  const memory = new ListMemory(topic);
  const listed = (found: Found): Listed => {
    const bytes = memoryOf(found.record, options.decoded);
    memory.add(bytes);
    return { message: messageOf(found), bytes, timeMs: found.record.timestamp };
  };
  const listOf = async (partition: ReadablePartition): Promise<readonly Listed[]> => {
    if (limit === 0) return [];
    if (from === undefined && limit !== Number.POSITIVE_INFINITY)
      return newestIn(partition, { to, limit }, isolation, pace, listed);
    const list: Listed[] = [];
    const range = { from: await offsetOf(partition, from), to };
    for await (const one of recordsIn(partition, range, isolation, pace)) if (list.push(listed(one)) >= limit) break;
    return list;
  };
  let all: Listed[] = [];
  const sortAndLimit = (): void => {
    all.sort((a, b) => a.timeMs - b.timeMs);
    all = from === undefined ? all.slice(Math.max(0, all.length - limit)) : all.slice(0, limit);
    memory.shrinkTo(all.reduce((sum, { bytes }) => sum + bytes, 0));
  };
  try {
    // Reads one partition at a time, so that the memory depends on `limit` and not on the number of partitions.
    for (const partition of partitionsOf(services, topic, options.partition)) {
      let latestMs = Number.NEGATIVE_INFINITY;
      for (const one of await listOf(readable(partition))) {
        one.timeMs = latestMs = Math.max(latestMs, one.timeMs);
        all.push(one);
      }
      if (all.length > limit) sortAndLimit();
    }
    sortAndLimit();
    return all.map(({ message }) => message);
  } finally {
    memory.shrinkTo(0);
  }
}

async function offsetOf({ log }: ReadablePartition, from: number | Date | undefined): Promise<number> {
  if (!(from instanceof Date)) return from ?? 0;
  return (await log.offsetForTimestamp(from.getTime()))?.offset ?? Number.POSITIVE_INFINITY;
}

/** Merges the lists by timestamp, without changing the order within a list. */
export function merged<T>(lists: readonly (readonly T[])[], timeOf: (one: T) => number): T[] {
  const filled = lists.filter((list) => list.length > 0);
  if (filled.length < 2) return [...(filled[0] ?? [])];
  // If a record has an earlier timestamp than the previous record, it is sorted by the timestamp of the previous record.
  return filled
    .flatMap((list) => {
      let latestMs = Number.NEGATIVE_INFINITY;
      return list.map((one) => ({ one, timeMs: (latestMs = Math.max(latestMs, timeOf(one))) }));
    })
    .sort((a, b) => a.timeMs - b.timeMs)
    .map(({ one }) => one);
}

/** Returns the partitions that this broker leads. Throws if another broker leads the partition `index`. */
export function partitionsOf(services: Services, topic: string, index: number | undefined): Partition[] {
  const led = ledPartitions(services, topic, index);
  if (index === undefined || led.length > 0) return led;
  const leader = services.image.partition(topic, index)?.leader;
  throw new Refusal(
    'conflict',
    `broker ${services.nodeId} does not lead ${partitionName(topic, index)}; send the request to broker ${leader}`,
  );
}

/** Returns the partitions that this broker leads, of all partitions or those in `indexes`. */
export function ledPartitions(
  { image, partitions }: Services,
  topic: string,
  indexes: number | readonly number[] | undefined,
): Partition[] {
  const known = image.topicsByName.get(topic);
  if (known === undefined) {
    const names = [...image.topicsByName.keys()].filter((name) => !name.startsWith('__')).sort();
    const there = names.length === 0 ? 'there is none' : `there are ${names.slice(0, 10).join(', ')}`;
    throw new Refusal('missing', `there is no topic ${topic}; ${there}`);
  }
  const wanted = indexes === undefined ? [...known.partitions.keys()] : [indexes].flat();
  const unknown = wanted.find((index) => !known.partitions.has(index));
  if (unknown !== undefined)
    throw new Refusal('missing', `${topic} has no partition ${unknown}; it has ${known.partitions.size}, from 0 on`);
  return wanted.map((each) => partitions.find(topic, each)).filter((each) => each?.isLeader === true) as Partition[];
}

/** `settle` waits for the records that clients have completed, which are not new. Those that arrive meanwhile are new. */
export async function* tailOf(
  services: Services,
  topic: string,
  settle: () => Promise<unknown>,
  options: TailOptions = {},
): AsyncGenerator<Message> {
  const followed = followedHere(services, topic, options.partition);
  const led = ledPartitions(services, topic, options.partition);
  const latestStarts = new Map(led.map(({ index, log }) => [index, log.logEndOffset]));
  if (options.from === undefined) await settle();
  for await (const { found } of foundLater(followed, { ...options, latestStarts })) for (const one of found) yield messageOf(one);
}

/** The partitions that this broker leads. */
export function followedHere(services: Services, topic: string, indexes: number | readonly number[] | undefined): Followed {
  const wanted = indexes === undefined ? undefined : [indexes].flat();
  return ownFollowed(services, topic, ledPartitions(services, topic, wanted), wanted);
}
