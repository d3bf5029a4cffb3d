/** What the first batch of a Produce request shows of its producer. */
import type { Request } from '../../api/context.ts';
import {
  BASE_SEQUENCE_POSITION,
  BATCH_HEADER_BYTES,
  MAGIC_POSITION,
  PRODUCER_ID_POSITION,
  RECORD_COUNT_POSITION,
} from '../../wire/record-batch.ts';

export interface ProduceSummary {
  readonly isIdempotent: boolean;
  /**
   * Whether the request has a single record, and its sequence number shows no earlier record of the
   * producer.
   */
  readonly isSingleFirstRecord: boolean;
}

export function summarizeProduceRequest(request: object): ProduceSummary {
  const { topicData } = request as Request<'produce'>;
  const partitions = topicData[0]?.partitionData ?? [];
  const records = partitions[0]?.records ?? null;
  // Message formats before version 2 have neither sequence numbers nor a record count.
  if (records === null || records.length < BATCH_HEADER_BYTES || records[MAGIC_POSITION] !== 2) {
    return { isIdempotent: false, isSingleFirstRecord: false };
  }

  const baseSequence = records.readInt32BE(BASE_SEQUENCE_POSITION);
  const hasOneBatch = topicData.length === 1 && partitions.length === 1;
  return {
    // Reads only the first byte of the producer id, because its sign is enough. The sequence number
    // would not do: a batch without a producer id may still have one.
    isIdempotent: records.readInt8(PRODUCER_ID_POSITION) >= 0,
    isSingleFirstRecord:
      hasOneBatch && baseSequence <= 0 && records.readInt32BE(RECORD_COUNT_POSITION) === 1,
  };
}
