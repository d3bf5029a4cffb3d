/** Reads a limited number of records as evidence. */
import type { Kafka } from '../../client/kafka.ts';
import type { TopicPartition } from '../../client/partition-offsets.ts';
import { measureContentBytes } from '../messages/answer-memory.ts';
import { type RecordEntry, type ReadablePartition, readRecords } from '../messages/records.ts';
import { openRemotePartitions } from '../messages/remote-partitions.ts';
import { ClockTimeSlicer } from '../../world/slices.ts';

/** Records are read in this number of partitions at most. */
export const MAX_SAMPLED_PARTITIONS = 10;
/**
 * The compressed records of one response may expand to gigabytes, so only the first ones are kept.
 */
const MAX_RECORDS = 10_000;
const MAX_BYTES = 1024 * 1024;

/** Omits partitions whose leader does not respond. */
export async function openReadablePartitions(
  topic: string,
  indexes: readonly number[] | undefined,
  kafka: Kafka,
) {
  const options = { signal: new AbortController().signal, rate: kafka.readRate };
  const { partitions } = await openRemotePartitions(kafka, topic, indexes, options);
  return partitions;
}

/** Includes the records of open and aborted transactions. */
export const readRecordRange = (
  partition: ReadablePartition,
  fromOffset: number,
  toOffset: number,
  { clock }: Kafka,
): AsyncGenerator<RecordEntry> =>
  readRecords(
    partition,
    { from: fromOffset, to: toOffset },
    'read_uncommitted',
    new ClockTimeSlicer(clock, { areItemsLarge: true }),
  );

async function readSample(
  partition: ReadablePartition,
  fromOffset: number,
  toOffset: number,
  kafka: Kafka,
): Promise<readonly RecordEntry[]> {
  const sample: RecordEntry[] = [];
  let bytes = 0;
  for await (const entry of readRecordRange(partition, fromOffset, toOffset, kafka)) {
    bytes += measureContentBytes(entry.record);
    sample.push(entry);
    if (sample.length >= MAX_RECORDS || bytes >= MAX_BYTES) break;
  }
  return sample;
}

/** Earlier records show what the records of a topic usually look like. */
const LOOKBACK_OFFSETS = 100;

/** The records before and after the offset at which a group continues. */
export interface RecordWindow extends TopicPartition {
  readonly next: number;
  readonly found: readonly RecordEntry[];
}

export async function readRecordWindow(
  { topic, partition }: TopicPartition,
  nextOffset: number,
  kafka: Kafka,
): Promise<RecordWindow> {
  const records: RecordEntry[] = [];
  for (const readablePartition of await openReadablePartitions(topic, [partition], kafka)) {
    records.push(
      ...(await readSample(readablePartition, nextOffset - LOOKBACK_OFFSETS, nextOffset, kafka)),
      ...(await readSample(readablePartition, nextOffset, Infinity, kafka)),
    );
  }

  return {
    topic,
    partition,
    next: nextOffset,
    found: records.filter(({ transaction }) => transaction !== 'aborted'),
  };
}

/** Returns the last records of the first partitions that have any. */
export async function readLatestRecords(
  partitions: readonly ReadablePartition[],
  kafka: Kafka,
): Promise<readonly RecordEntry[]> {
  const sampledPartitions = partitions
    .filter(({ log }) => log.highWatermark > log.logStartOffset)
    .slice(0, MAX_SAMPLED_PARTITIONS);

  const records: RecordEntry[] = [];
  for (const partition of sampledPartitions) {
    const fromOffset = partition.log.highWatermark - LOOKBACK_OFFSETS;
    const sample = await readSample(partition, fromOffset, Infinity, kafka);
    records.push(...sample);
  }
  return records;
}
