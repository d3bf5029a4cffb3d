/** Produces records, which the broker validates like the records of any client. */
import { ErrorCode } from '../wire/generated/errors.ts';
import { buildBatch } from '../wire/record-batch-builder.ts';
import type { Kafka } from '../client/kafka.ts';
import { missingPartition, topicOf } from '../client/metadata.ts';
import type { TopicPartition } from '../client/partition-offsets.ts';
import { partitionOf } from '../client/partitioner.ts';
import { refuse } from '../client/refused.ts';

export interface NewRecord {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers?: readonly { readonly key: string; readonly value: Buffer | null }[];
  readonly timestamp?: number | undefined;
}

const TIMEOUT_MS = 30_000;

export interface Written {
  readonly partition: number;
  readonly offset: number;
}

/**
 * Produces a record. If `partition` is undefined, the key selects the partition as in Kafka's clients, and records without a key
 * go to partition 0.
 */
export async function produce(
  name: string,
  { partition, ...record }: NewRecord & { readonly partition?: number | undefined },
  kafka: Kafka,
): Promise<Written> {
  const { partitions } = await topicOf(kafka, name);
  const index = partition ?? partitionOf(record.key, partitions.length);
  const leader = partitions.find(({ partitionIndex }) => partitionIndex === index)?.leaderId;
  if (leader === undefined) throw missingPartition(name, index, partitions.length);
  return { partition: index, offset: await produceBatch({ topic: name, partition: index, leader }, [record], kafka) };
}

/** With these fields, the broker recognizes repeated batches, and rejects those of an outdated producer. */
export interface ProducerState {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
}

/** Produces all records in one batch, so that either all or none are written. Returns the offset of the first one. */
export async function produceBatch(
  { topic, partition, leader }: TopicPartition & { readonly leader: number },
  records: readonly NewRecord[],
  kafka: Kafka,
  state?: ProducerState,
): Promise<number> {
  const now = kafka.clock.now();
  const drafts = records.map(({ timestamp = now, ...content }) => ({ ...content, timestamp }));
  const batch = buildBatch({ baseOffset: 0, partitionLeaderEpoch: -1, records: drafts, ...state });
  const topicData = [{ name: topic, partitionData: [{ index: partition, records: batch }] }];
  const request = { transactionalId: null, acks: -1, timeoutMs: TIMEOUT_MS, topicData };
  const { responses } = await (leader < 0 ? kafka.any('produce', request) : kafka.broker(leader, 'produce', request));
  const [answer] = responses[0]?.partitionResponses ?? [];
  const { errorCode = ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage } = answer ?? {};
  if (records.length === 1) refuse('the record', 'was not written', errorCode, errorMessage);
  else refuse('the records', 'were not written', errorCode, errorMessage);
  return Number(answer?.baseOffset);
}
