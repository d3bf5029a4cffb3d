/** Sends one Fetch request, and interprets the batches of its response. Source: Java's CompletedFetch. */
import { groupBy } from '../../basics/grouped-by.ts';
import { DecodeError } from '../../wire/decode-error.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { FetchResponsePartitionData } from '../../wire/generated/fetch.ts';
import { parseBatches, type RecordBatch, trimIncompleteBatch } from '../../wire/record-batch.ts';
import { Refusal } from '../../wire/refusal.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import type { Kafka, ReadRate } from '../kafka.ts';
import { placeOf, type TopicPartition } from '../partition-offsets.ts';
import { refusalFor, refuse } from '../refused.ts';
import { READ_UNCOMMITTED } from '../../wire/special-values.ts';

/** The defaults of `fetch.max.bytes` and `max.partition.fetch.bytes`. */
const MAX_BYTES = 50 * 1024 * 1024;
const PARTITION_MAX_BYTES = 1024 * 1024;
/** The version of Apache Kafka 3.1, in which a broker refuses the id of a former topic. */
const TOPIC_IDS_VERSION = 13;

export interface FetchOptions {
  /** Default: READ_UNCOMMITTED. */
  readonly isolationLevel?: number | undefined;
  /** How long the leader waits for `minBytes`. A single fetch does not wait by default. */
  readonly maxWaitMs?: number | undefined;
  readonly minBytes?: number | undefined;
  readonly maxBytes?: number | undefined;
  readonly partitionMaxBytes?: number | undefined;
  /** Default: true. */
  readonly checksCrcs?: boolean | undefined;
  readonly rate?: ReadRate | undefined;
}

export interface FetchPosition extends TopicPartition {
  readonly fetchOffset: number;
  readonly currentLeaderEpoch?: number;
  readonly topicId?: string | undefined;
}

/** What the leader has returned for one partition. */
export interface Fetched extends TopicPartition {
  /** NONE or any other error. The other fields count only for NONE. */
  readonly errorCode: number;
  readonly logStartOffset: number;
  readonly highWatermark: number;
  /** The first batch may begin before the fetch offset. */
  readonly batches: readonly RecordBatch[];
  /** The batches of aborted transactions. Brokers report them only for READ_COMMITTED. */
  readonly aborted: ReadonlySet<RecordBatch>;
}

export const subjectOf = ({ topic, partition }: TopicPartition): string => `partition ${partition} of topic ${topic}`;

export function unreadable(partition: TopicPartition, errorCode: number, errorMessage?: string): Refusal {
  const what = subjectOf(partition);
  return refusalFor(`${what} cannot be read`, { what, errorCode, errorMessage });
}

export const corrupt = (partition: TopicPartition, offset: number, why: string): Refusal =>
  unreadable(partition, ErrorCode.CORRUPT_MESSAGE, `the batch at offset ${offset} is corrupt: ${why}`);

/** Throws a Refusal if the checksum is wrong. */
export function checkCrc(partition: TopicPartition, batch: RecordBatch): void {
  if (!batch.isValid) throw corrupt(partition, batch.baseOffset, `stored CRC ${batch.crc}, computed CRC ${batch.computeCrc()}`);
}

/** The keys come from `placeOf`. A broker that throttles the client omits all partitions. Does not check CRCs. */
export async function fetchFrom(
  kafka: Kafka,
  leader: number,
  positions: readonly FetchPosition[],
  options: FetchOptions,
  signal?: AbortSignal,
): Promise<ReadonlyMap<string, Fetched>> {
  const { maxWaitMs = 0, minBytes = 1, maxBytes = MAX_BYTES, partitionMaxBytes = PARTITION_MAX_BYTES } = options;
  const { isolationLevel = READ_UNCOMMITTED, rate } = options;
  const topics = [...groupBy(positions, ({ topic, topicId }) => `${topic} ${topicId}`).values()].map((ofTopic) => ({
    topic: ofTopic[0]?.topic ?? '',
    topicId: ofTopic[0]?.topicId ?? ZERO_UUID,
    partitions: ofTopic.map(({ partition, fetchOffset, currentLeaderEpoch = -1 }) => ({
      partition,
      fetchOffset,
      currentLeaderEpoch,
      partitionMaxBytes,
    })),
  }));
  if (rate !== undefined) await rate.turn();
  if (signal?.aborted) throw new Refusal('unavailable', 'the reader was closed');
  const request = { maxWaitMs, minBytes, maxBytes, isolationLevel, topics };
  const { errorCode, responses } = await kafka.broker(leader, 'fetch', request, {
    waitsMs: maxWaitMs,
    ...(maxWaitMs > 0 && { lane: 'fetch' }),
    ...(signal && { signal }),
    ...(topics.every(({ topicId }) => topicId !== ZERO_UUID) && { highestVersion: TOPIC_IDS_VERSION }),
  });
  refuse(`topic ${topics[0]?.topic}`, 'cannot be read', errorCode);
  const found = new Map<string, Fetched>();
  const names = new Map(topics.map(({ topic, topicId }) => [topicId, topic]));
  for (const { topic, topicId, partitions } of responses) {
    for (const data of partitions) {
      rate?.add(data.records?.length ?? 0);
      const fetched = fetchedOf(topic || (names.get(topicId) ?? ''), data);
      found.set(placeOf(fetched), fetched);
    }
  }
  return found;
}

/** Reads once from one partition. Throws a Refusal for a wrong CRC, and for any error except OFFSET_OUT_OF_RANGE. */
export async function fetchOnce(
  kafka: Kafka,
  leader: number,
  position: FetchPosition,
  options: FetchOptions,
  signal?: AbortSignal,
): Promise<Fetched> {
  for (;;) {
    const fetched = (await fetchFrom(kafka, leader, [position], options, signal)).get(placeOf(position));
    // After a throttled response, the connection delays the next request.
    if (fetched === undefined) continue;
    const { errorCode, batches } = fetched;
    if (errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.OFFSET_OUT_OF_RANGE) throw unreadable(position, errorCode);
    if (options.checksCrcs ?? true) for (const batch of batches) checkCrc(position, batch);
    return fetched;
  }
}

function fetchedOf(topic: string, data: FetchResponsePartitionData): Fetched {
  const { partitionIndex: partition, errorCode, records } = data;
  let batches: readonly RecordBatch[] = [];
  try {
    if (records !== null) batches = parseBatches(trimIncompleteBatch(records));
  } catch (thrown) {
    if (!(thrown instanceof DecodeError)) throw thrown;
    throw unreadable({ topic, partition }, ErrorCode.CORRUPT_MESSAGE, `a batch is corrupt: ${thrown.message}`);
  }
  return {
    topic,
    partition,
    errorCode,
    logStartOffset: Number(data.logStartOffset),
    highWatermark: Number(data.highWatermark),
    batches,
    aborted: abortedAmong(batches, data.abortedTransactions ?? []),
  };
}

function abortedAmong(
  batches: readonly RecordBatch[],
  transactions: NonNullable<FetchResponsePartitionData['abortedTransactions']>,
): ReadonlySet<RecordBatch> {
  const aborted = new Set<RecordBatch>();
  if (transactions.length === 0) return aborted;
  const later = transactions.toSorted((a, b) => Number(b.firstOffset - a.firstOffset));
  const producerIds = new Set<number>();
  for (const batch of batches) {
    while (Number(later.at(-1)?.firstOffset ?? Infinity) <= batch.lastOffset) producerIds.add(Number(later.pop()?.producerId));
    // Any marker ends the producer's transaction, even if compaction has left only its empty batch.
    if (batch.isControl) producerIds.delete(batch.producerId);
    else if (batch.isTransactional && producerIds.has(batch.producerId)) aborted.add(batch);
  }
  return aborted;
}
