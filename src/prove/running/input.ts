/** Writes the input of a service, as its producers would. */
import { alterConfigs } from '../../admin/configs.ts';
import { abortTransaction, findPartitionsWithOpenTransaction } from '../../admin/transactions.ts';
import type { Kafka } from '../../client/kafka.ts';
import { fetchTopics } from '../../client/metadata.ts';
import { toPartitionKey, type TopicPartition } from '../../client/partition-offsets.ts';
import { hashKeyToPartition } from '../../client/partitioner.ts';
import { throwOnErrorCode } from '../../client/protocol-errors.ts';
import { produceBatch } from '../../client/writer/produce-request.ts';
import { fetchTopicLimits } from '../../client/writer/topic-leaders.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { sizeOfRecord } from '../../wire/record-batch-builder.ts';
import { BATCH_HEADER_BYTES } from '../../wire/record-batch.ts';
import { Refusal } from '../../wire/refusal.ts';
import { TRANSACTION_KEY_TYPE } from '../../wire/special-values.ts';
import type { InputRecord } from '../setup.ts';

const TRANSACTIONAL_ID = 'blumfeld-prove';
const TRANSACTION_TIMEOUT_MS = 60_000;
/** Applies also if a topic allows more, so that a batch fits into a consumer's usual fetch. */
const PREFERRED_BATCH_BYTES = 512 * 1024;

export interface InputBatch extends TopicPartition {
  readonly leader: number;
  readonly records: readonly InputRecord[];
}

/**
 * Groups records into one batch for each partition, in their order. A topic's largest batch comes
 * first, because a waiting fetch returns with the first batch that is written.
 */
export async function buildInputBatches(
  records: readonly InputRecord[],
  kafka: Kafka,
): Promise<InputBatch[]> {
  const batches: InputBatch[] = [];
  for (const [topic, topicRecords] of Map.groupBy(records, (record) => record.topic)) {
    const topicMetadata = await fetchTopics(kafka, [topic]);
    const partitions = topicMetadata.flatMap((metadata) => metadata.partitions);
    const partitionCount = partitions.length || 1;
    const recordsByPartition = Map.groupBy(topicRecords, (record) =>
      choosePartition(record, partitionCount),
    );

    const largestBatchesFirst = [...recordsByPartition].sort(([, a], [, b]) => b.length - a.length);
    for (const [partition, batch] of largestBatchesFirst) {
      const leader =
        partitions.find(({ partitionIndex }) => partitionIndex === partition)?.leaderId ?? -1;
      batches.push({ topic, partition, leader, records: batch });
    }
  }

  return batches;
}

/** Splits `batches` into ones that their topics accept. Throws if a single record is too large. */
export async function splitInputBatches(
  batches: readonly InputBatch[],
  kafka: Kafka,
): Promise<InputBatch[]> {
  const splitBatches: InputBatch[][] = [];
  for (const [topic, topicBatches] of Map.groupBy(batches, (batch) => batch.topic)) {
    const { maxBatchBytes } = await fetchTopicLimits(kafka, topic);
    splitBatches.push(topicBatches.flatMap((batch) => splitBatch(batch, maxBatchBytes)));
  }
  return splitBatches.flat();
}

function splitBatch(batch: InputBatch, maxBatchBytes: number): InputBatch[] {
  const parts: InputRecord[][] = [];
  let freeBytes = 0;
  for (const record of batch.records) {
    const draft = { ...record, timestamp: 0 };
    const bytesAlone = BATCH_HEADER_BYTES + sizeOfRecord(draft, 0, 0);
    if (bytesAlone > maxBatchBytes) {
      throw new Refusal(
        'invalid',
        `a record of the input needs ${bytesAlone} bytes, but topic ${batch.topic} takes at most ${maxBatchBytes}; raise message.max.bytes with --override, or the topic's own max.message.bytes`,
      );
    }

    // The deltas are not known yet, so both count as large.
    const bytes = sizeOfRecord(draft, PREFERRED_BATCH_BYTES, Number.MAX_SAFE_INTEGER);
    if (bytes > freeBytes) {
      parts.push([]);
      freeBytes = Math.min(maxBatchBytes, PREFERRED_BATCH_BYTES) - BATCH_HEADER_BYTES;
    }
    parts.at(-1)?.push(record);
    freeBytes -= bytes;
  }
  return parts.map((records) => ({ ...batch, records }));
}

/**
 * Chooses a record's partition. The record keeps its own `partition` if the topic has it. Otherwise
 * the key's hash decides, or without a key, `partition` modulo the number of partitions.
 */
export function choosePartition({ partition, key }: InputRecord, partitionCount: number): number {
  if (key === null) return (partition ?? 0) % partitionCount;
  if (partition !== undefined && partition < partitionCount) return partition % partitionCount;
  return hashKeyToPartition(key, partitionCount);
}

/**
 * Sets share.auto.offset.reset=earliest. A share group's start is a config on the broker, and by
 * default the group skips the records that arrived before it.
 */
export async function setShareGroupToEarliest(groupId: string, kafka: Kafka): Promise<void> {
  const configsToSet = [['share.auto.offset.reset', 'earliest']] as const;
  const { errorCode, errorMessage } = await alterConfigs(
    { type: ConfigResourceType.GROUP, name: groupId },
    { added: configsToSet },
    kafka,
  );

  throwOnErrorCode(
    `group ${groupId}`,
    'does not start at the first record',
    errorCode,
    errorMessage,
  );
}

/**
 * Writes `batches` in a transaction, and aborts it. `withRetries` repeats a step while the broker
 * refuses it.
 */
export async function produceAbortedTransaction(
  batches: readonly InputBatch[],
  kafka: Kafka,
  withRetries: <T>(step: () => Promise<T>) => Promise<T>,
): Promise<void> {
  const parts = await splitInputBatches(batches, kafka);

  const transactionalId = TRANSACTIONAL_ID;
  const producerState = await withRetries(async () => {
    await kafka.sendToAnyBroker('findCoordinator', {
      key: transactionalId,
      keyType: TRANSACTION_KEY_TYPE,
    });

    const { errorCode, producerId, producerEpoch } = await kafka.sendToAnyBroker('initProducerId', {
      transactionalId,
      transactionTimeoutMs: TRANSACTION_TIMEOUT_MS,
    });
    throwOnErrorCode('the transaction for the input', 'has not begun', errorCode);
    return { transactionalId, producerId: Number(producerId), producerEpoch };
  });

  for (const partitionParts of Map.groupBy(parts, toPartitionKey).values()) {
    let baseSequence = 0;
    for (const part of partitionParts) {
      const state = { ...producerState, baseSequence };
      await withRetries(() => produceBatch(part, part.records, kafka, state));
      baseSequence += part.records.length;
    }
  }
  await abortTransaction(transactionalId, kafka);

  // Waits until the markers are written, so that the next records follow them. Many clients never
  // commit past a marker at the end of a partition.
  await withRetries(async () => {
    const blockedPartitions = await findPartitionsWithOpenTransaction(batches, kafka);
    if (blockedPartitions.length > 0) {
      throw new Refusal('unavailable', 'the transaction for the input is still open');
    }
  });
}
