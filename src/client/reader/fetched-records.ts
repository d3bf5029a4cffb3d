/** Turns fetched batches into the records that a consumer gets. */
import { DecodeError } from '../../wire/decode-error.ts';
import { iterateBatchRecords, type KafkaRecord } from '../../wire/record.ts';
import type { TopicPartition } from '../partition-offsets.ts';
import { checkCrc, createCorruptBatchError, type FetchedPartition } from './fetch.ts';

/**
 * The limits of one `RecordChunk`. A compressed response may expand to gigabytes, so its records
 * are returned in chunks.
 */
const MAX_CHUNK_RECORDS = 2000;
const MAX_CHUNK_BYTES = 1024 * 1024;

export interface ConsumerRecord extends TopicPartition {
  readonly record: KafkaRecord;
  /** True if the broker set the timestamp (LogAppendTime). */
  readonly isAppendTime: boolean;
  /** The epoch of the leader that has appended the record, or -1. */
  readonly leaderEpoch: number;
}

/**
 * The offset at which to continue, and the leader epoch of the record before it, or -1. Consumers
 * commit both.
 */
export interface OffsetAndEpoch {
  readonly offset: number;
  readonly leaderEpoch: number;
}

export interface RecordChunk extends TopicPartition {
  /**
   * Empty if only the position has moved: after an offset reset, or past transaction markers,
   * aborted records and gaps in the offsets.
   */
  readonly records: readonly ConsumerRecord[];
  readonly nextPosition: OffsetAndEpoch;
}

export interface PollResult extends RecordChunk {
  /** The id of the topic to which the offsets belong; ZERO_UUID if the brokers report none. */
  readonly topicId: string;
}

/**
 * Yields the records from the offset `startOffset` up to `endPosition`, without markers and aborted
 * records. Yields the records before a corrupt batch, and then throws a Refusal.
 */
export function* decodeRecordChunks(
  fetchedPartition: FetchedPartition,
  startOffset: number,
  endPosition: OffsetAndEpoch,
  checksCrcs: boolean,
): Generator<RecordChunk, void> {
  const { topic, partition, batches, abortedBatches } = fetchedPartition;
  let records: ConsumerRecord[] = [];
  let chunkSizeBytes = 0;

  for (const batch of batches) {
    const leaderEpoch = batch.partitionLeaderEpoch;
    const isAppendTime = batch.timestampType === 'LogAppendTime';

    try {
      if (checksCrcs) checkCrc(fetchedPartition, batch);
      if (batch.isControl || abortedBatches.has(batch)) continue;

      for (const record of iterateBatchRecords(batch)) {
        if (record.offset < startOffset || record.offset >= endPosition.offset) continue;
        if (records.length >= MAX_CHUNK_RECORDS || chunkSizeBytes >= MAX_CHUNK_BYTES) {
          yield* flushChunk(records);
          records = [];
          chunkSizeBytes = 0;
        }

        records.push({ topic, partition, record, isAppendTime, leaderEpoch });
        chunkSizeBytes += (record.key?.length ?? 0) + (record.value?.length ?? 0);
        for (const { value } of record.headers) chunkSizeBytes += value?.length ?? 0;
      }
    } catch (error) {
      yield* flushChunk(records);
      if (!(error instanceof DecodeError)) throw error;
      throw createCorruptBatchError(fetchedPartition, batch.baseOffset, error.message);
    }

    if (batch.lastOffset + 1 >= endPosition.offset) break;
  }

  yield { topic, partition, records, nextPosition: endPosition };
}

/**
 * Yields `records` as a chunk whose next position follows the last of them. Yields nothing if there
 * are no records.
 */
function* flushChunk(records: readonly ConsumerRecord[]): Generator<RecordChunk, void> {
  const lastRecord = records.at(-1);
  if (lastRecord === undefined) return;
  const { topic, partition, record, leaderEpoch } = lastRecord;
  yield { topic, partition, records, nextPosition: { offset: record.offset + 1, leaderEpoch } };
}
