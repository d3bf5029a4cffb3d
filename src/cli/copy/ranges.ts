/** Finds the topics to copy, and the first and the last record to copy in each partition. */
import type { KafkaClient } from '../../client/kafka-client.ts';
import { type Topic, topicOf, topicsOf } from '../../client/metadata.ts';
import { matchesWildcard } from '../../lab/faults/pattern.ts';
import { EXIT, Failure } from '../client/failure.ts';
import type { TopicRecord } from '../client/record-format.ts';
import { offsetsOf, type StartPosition } from '../client/start-position.ts';
import type { TopicPartitions } from '../client/topic-partitions.ts';
import { READ_COMMITTED } from '../../wire/special-values.ts';

/** `last`: the newest records of each topic. */
export type Start = StartPosition | { readonly last: number };

export interface CopyRange {
  readonly topic: Topic;
  /** The first offset of each partition. */
  readonly from: ReadonlyMap<number, number>;
  /** The offset after the last record of each partition. */
  readonly until: ReadonlyMap<number, number>;
  /** By partition. If given, other records of the range are left out. */
  readonly offsets?: ReadonlyMap<number, ReadonlySet<number>>;
}

export type Read = (range: CopyRange) => AsyncGenerator<readonly TopicRecord[], void>;

export async function rangesOf(
  source: KafkaClient,
  wanted: readonly TopicPartitions[],
  start: Start,
  read: Read,
): Promise<readonly CopyRange[]> {
  const ranges: CopyRange[] = [];
  for (const [topic, partitions] of await partitionsOf(source, wanted)) {
    const until = await offsetsOf(source, topic, partitions, 'latest', READ_COMMITTED);
    if (typeof start === 'object' && 'last' in start) ranges.push(await newestRange(source, topic, until, start.last, read));
    else ranges.push({ topic, from: await offsetsOf(source, topic, partitions, start, READ_COMMITTED), until });
  }
  return ranges;
}

/** Returns each topic once, even if several names and patterns select it. */
async function partitionsOf(source: KafkaClient, wanted: readonly TopicPartitions[]): Promise<Map<Topic, readonly number[]>> {
  const isPattern = ({ topic }: TopicPartitions): boolean => topic.includes('*');
  const all = wanted.some(isPattern) ? await topicsOf(source) : [];
  const found = new Map<string, { readonly topic: Topic; readonly partitions: Set<number> }>();
  for (const one of wanted) {
    const topics = isPattern(one) ? all.filter((topic) => isSelected(topic, one.topic)) : [await topicOf(source, one.topic)];
    if (topics.length === 0) throw new Failure(`No topic of the source matches ${one.topic}`, EXIT.missing);
    for (const topic of topics) {
      const { partitions } = found.get(topic.name) ?? { partitions: new Set<number>() };
      for (const partition of partitionsIn(topic, one.partitions)) partitions.add(partition);
      found.set(topic.name, { topic, partitions });
    }
  }
  return new Map([...found.values()].map(({ topic, partitions }) => [topic, [...partitions].sort((a, b) => a - b)]));
}

/** As in a shell, where `*` does not select hidden files: names that begin with `_` belong to Kafka and its tools. */
const isSelected = ({ name, isInternal }: Topic, pattern: string): boolean =>
  !isInternal && (!name.startsWith('_') || pattern.startsWith('_')) && matchesWildcard(pattern, name);

function partitionsIn({ name, partitions }: Topic, given: readonly number[] | undefined): readonly number[] {
  const all = partitions.map(({ partitionIndex }) => partitionIndex);
  const missing = given?.find((partition) => !all.includes(partition));
  if (missing !== undefined) throw new Failure(`Topic ${name} has no partition ${missing}`, EXIT.missing);
  return given ?? all;
}

interface Stamp {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
}

/**
 * Finds the `count` records with the latest timestamps. Reads the partitions backwards in growing steps, until the brokers know
 * no earlier offset with a later timestamp than one of these records.
 */
async function newestRange(
  source: KafkaClient,
  topic: Topic,
  until: ReadonlyMap<number, number>,
  count: number,
  read: Read,
): Promise<CopyRange> {
  const newest: Stamp[] = [];
  const keepNewest = (): void => void newest.sort((a, b) => b.timestamp - a.timestamp || b.offset - a.offset).splice(count);
  let unreadUntil = until;
  for (let step = Math.ceil(count / until.size); step > 0; step *= 2) {
    const oldest = newest[count - 1];
    const since = oldest === undefined ? 'earliest' : { timeMs: oldest.timestamp + 1 };
    const firsts = await offsetsOf(source, topic, [...until.keys()], since, READ_COMMITTED);
    const from = new Map(
      [...unreadUntil].map(([partition, end]) => [partition, Math.max(Math.min(firsts.get(partition) ?? end, end), end - step)]),
    );
    if ([...from].every(([partition, offset]) => offset === unreadUntil.get(partition))) break;
    for await (const records of read({ topic, from, until: unreadUntil })) {
      for (const { partition, record } of records) newest.push({ partition, offset: record.offset, timestamp: record.timestamp });
      if (newest.length > 2 * count) keepNewest();
    }
    keepNewest();
    unreadUntil = from;
  }
  const from = new Map(until);
  const offsets = new Map([...until.keys()].map((partition) => [partition, new Set<number>()]));
  for (const { partition, offset } of newest) {
    from.set(partition, Math.min(offset, from.get(partition) ?? offset));
    offsets.get(partition)?.add(offset);
  }
  return { topic, from, until, offsets };
}
