/** Reads a limited number of records as evidence. */
import type { Kafka } from '../../client/kafka.ts';
import type { TopicPartition } from '../../client/partition-offsets.ts';
import { contentBytesOf } from '../messages/answer-memory.ts';
import { type Found, type ReadablePartition, recordsIn } from '../messages/records.ts';
import { remotePartitions } from '../messages/remote-partitions.ts';
import { Slices } from '../../world/slices.ts';

/** Records are read in this number of partitions at most. */
export const MOST_PARTITIONS = 10;
/** The compressed records of one response may expand to gigabytes, so only the first ones are kept. */
const MOST_RECORDS = 10_000;
const MOST_BYTES = 1024 * 1024;

/** Omits partitions whose leader does not respond. */
export async function readable(topic: string, indexes: readonly number[] | undefined, kafka: Kafka) {
  return (await remotePartitions(kafka, topic, indexes, { signal: new AbortController().signal, rate: kafka.readRate }))
    .partitions;
}

/** Includes the records of open and aborted transactions. */
export const recordsFrom = (partition: ReadablePartition, from: number, to: number, { clock }: Kafka): AsyncGenerator<Found> =>
  recordsIn(partition, { from, to }, 'read_uncommitted', new Slices(clock, { areItemsLarge: true }));

async function sampleOf(partition: ReadablePartition, from: number, to: number, kafka: Kafka): Promise<readonly Found[]> {
  const kept: Found[] = [];
  let bytes = 0;
  for await (const found of recordsFrom(partition, from, to, kafka)) {
    bytes += contentBytesOf(found.record);
    if (kept.push(found) >= MOST_RECORDS || bytes >= MOST_BYTES) break;
  }
  return kept;
}

/** Earlier records show what the records of a topic usually look like. */
const EARLIER_OFFSETS = 100;

/** The records before and after the offset at which a group continues. */
export interface Surroundings extends TopicPartition {
  readonly next: number;
  readonly found: readonly Found[];
}

export async function surroundingsOf({ topic, partition }: TopicPartition, next: number, kafka: Kafka): Promise<Surroundings> {
  const found: Found[] = [];
  for (const one of await readable(topic, [partition], kafka))
    found.push(...(await sampleOf(one, next - EARLIER_OFFSETS, next, kafka)), ...(await sampleOf(one, next, Infinity, kafka)));
  return { topic, partition, next, found: found.filter(({ transaction }) => transaction !== 'aborted') };
}

/** Returns the last records of the first partitions that have any. */
export async function latestIn(partitions: readonly ReadablePartition[], kafka: Kafka): Promise<readonly Found[]> {
  const found: Found[] = [];
  for (const one of partitions.filter(({ log }) => log.highWatermark > log.logStartOffset).slice(0, MOST_PARTITIONS))
    found.push(...(await sampleOf(one, one.log.highWatermark - EARLIER_OFFSETS, Infinity, kafka)));
  return found;
}
