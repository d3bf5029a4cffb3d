/** Turns fetched batches into the records that a consumer gets. */
import { DecodeError } from '../../wire/decode-error.ts';
import { iterateBatchRecords, type KafkaRecord } from '../../wire/record.ts';
import type { TopicPartition } from '../partition-offsets.ts';
import { checkCrc, corrupt, type Fetched } from './fetch.ts';

/** A compressed response may expand to gigabytes, so its records are returned in parts. */
const PART_RECORDS = 2000;
const PART_BYTES = 1024 * 1024;

export interface ConsumerRecord extends TopicPartition {
  readonly record: KafkaRecord;
  /** True if the broker set the timestamp (LogAppendTime). */
  readonly isAppendTime: boolean;
  /** The epoch of the leader that has appended the record, or -1. */
  readonly leaderEpoch: number;
}

/** The offset at which to continue, and the leader epoch of the record before it, or -1. Consumers commit both. */
export interface OffsetAndEpoch {
  readonly offset: number;
  readonly leaderEpoch: number;
}

export interface Part extends TopicPartition {
  /** Empty if only the position has moved: after a reset, or past markers, aborted records and gaps. */
  readonly records: readonly ConsumerRecord[];
  readonly next: OffsetAndEpoch;
}

export interface Polled extends Part {
  /** The topic to which the offsets belong; ZERO_UUID if the brokers tell no id. */
  readonly topicId: string;
}

/**
 * Yields the records from the offset `from` up to `end`, without markers and aborted records. Yields the records before a corrupt
 * batch, and then throws a Refusal.
 */
export function* partsOf(fetched: Fetched, from: number, end: OffsetAndEpoch, checksCrcs: boolean): Generator<Part, void> {
  const { topic, partition, batches, aborted } = fetched;
  let records: ConsumerRecord[] = [];
  let bytes = 0;
  for (const batch of batches) {
    const leaderEpoch = batch.partitionLeaderEpoch;
    const isAppendTime = batch.timestampType === 'LogAppendTime';
    try {
      if (checksCrcs) checkCrc(fetched, batch);
      if (batch.isControl || aborted.has(batch)) continue;
      for (const record of iterateBatchRecords(batch)) {
        if (record.offset < from || record.offset >= end.offset) continue;
        if (records.length >= PART_RECORDS || bytes >= PART_BYTES) {
          yield* ending(records);
          records = [];
          bytes = 0;
        }
        records.push({ topic, partition, record, isAppendTime, leaderEpoch });
        bytes += (record.key?.length ?? 0) + (record.value?.length ?? 0);
        for (const { value } of record.headers) bytes += value?.length ?? 0;
      }
    } catch (thrown) {
      yield* ending(records);
      throw thrown instanceof DecodeError ? corrupt(fetched, batch.baseOffset, thrown.message) : thrown;
    }
    if (batch.lastOffset + 1 >= end.offset) break;
  }
  yield { topic, partition, records, next: end };
}

/** Yields a part that ends after its last record, if there is one. */
function* ending(records: readonly ConsumerRecord[]): Generator<Part, void> {
  const last = records.at(-1);
  if (last === undefined) return;
  const { topic, partition, record, leaderEpoch } = last;
  yield { topic, partition, records, next: { offset: record.offset + 1, leaderEpoch } };
}
