/** Reads a limited number of records as evidence. */
import type { Kafka } from '../../client/kafka.ts';
import type { TopicPartition } from '../../client/partition-offsets.ts';
import { measureContentBytes } from '../messages/response-memory.ts';
import { type RecordEntry, type ReadablePartition, readRecords } from '../messages/records.ts';
import { openRemotePartitions } from '../messages/remote-partitions.ts';
import { ClockTimeSlicer } from '../../world/slices.ts';

/** Records are read in this number of partitions at most. */
export const MAX_SAMPLED_PARTITIONS = 10;
/** Limits of one sample, because the compressed records of one response may expand to gigabytes. */
const MAX_RECORDS = 10_000;
const MAX_BYTES = 1024 * 1024;

/**
 * Opens partitions for reading, or all of the topic if `partitionIndexes` is undefined. Omits
 * partitions whose leader does not respond.
 */
export async function openReadablePartitions(
  topic: string,
  partitionIndexes: readonly number[] | undefined,
  kafka: Kafka,
) {
  const options = { signal: new AbortController().signal, rateLimiter: kafka.readRate };
  const { partitions } = await openRemotePartitions(kafka, topic, partitionIndexes, options);
  return partitions;
}

/**
 * Reads the records from `fromOffset` up to `toOffset`, including those of open and aborted
 * transactions.
 */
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
    new ClockTimeSlicer(clock, { mayItemsBeSlow: true }),
  );

async function readSample(
  partition: ReadablePartition,
  fromOffset: number,
  toOffset: number,
  kafka: Kafka,
): Promise<readonly RecordEntry[]> {
  const sample: RecordEntry[] = [];
  let sampleBytes = 0;
  for await (const entry of readRecordRange(partition, fromOffset, toOffset, kafka)) {
    sampleBytes += measureContentBytes(entry.record);
    sample.push(entry);
    if (sample.length >= MAX_RECORDS || sampleBytes >= MAX_BYTES) break;
  }
  return sample;
}

/**
 * How many offsets are read before a group's position, or before the end of a partition. They show
 * what the topic's records usually look like.
 */
const LOOKBACK_OFFSETS = 100;

/** The records before and after the offset at which a group continues. */
export interface RecordWindow extends TopicPartition {
  readonly nextOffset: number;
  readonly entries: readonly RecordEntry[];
}

export async function readRecordsAroundOffset(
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
    nextOffset,
    entries: records.filter(({ transaction }) => transaction !== 'aborted'),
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
