/** Writes the input of a service, as its producers would. */
import { alterConfigs } from '../admin/configs.ts';
import { abortTransaction, heldPartitions } from '../admin/transactions.ts';
import { groupedBy } from '../basics/grouped-by.ts';
import type { Kafka } from '../client/kafka.ts';
import { topicsOf } from '../client/metadata.ts';
import type { TopicPartition } from '../client/partition-offsets.ts';
import { partitionOf } from '../client/partitioner.ts';
import { refuse } from '../client/refused.ts';
import { produceBatch } from '../client/writer/produce-request.ts';
import { ConfigResourceType } from '../wire/config-resource.ts';
import { Refusal } from '../wire/refusal.ts';
import { TRANSACTION_KEY_TYPE } from '../wire/special-values.ts';
import type { InputRecord } from './setup.ts';

const TRANSACTIONAL_ID = 'blumfeld-prove';
const TRANSACTION_MS = 60_000;

export interface Batch extends TopicPartition {
  readonly leader: number;
  readonly records: readonly InputRecord[];
}

/** Keeps the order within each partition. A waiting fetch returns with the first batch, so the largest one of a topic leads. */
export async function batchesOf(records: readonly InputRecord[], kafka: Kafka): Promise<Batch[]> {
  const batches: Batch[] = [];
  for (const [topic, some] of groupedBy(records, (one) => one.topic)) {
    const partitions = (await topicsOf(kafka, [topic])).flatMap((one) => one.partitions);
    const count = partitions.length || 1;
    const places = groupedBy(some, ({ partition = count, key }) =>
      key === null || partition < count ? partition % count : partitionOf(key, count),
    );
    for (const [partition, batch] of [...places].sort(([, a], [, b]) => b.length - a.length)) {
      const leader = partitions.find(({ partitionIndex }) => partitionIndex === partition)?.leaderId ?? -1;
      batches.push({ topic, partition, leader, records: batch });
    }
  }
  return batches;
}

/** The broker, not the application, decides where a share group starts. By default, it skips what has arrived before. */
export async function shareFromStart(groupId: string, kafka: Kafka): Promise<void> {
  const added = [['share.auto.offset.reset', 'earliest']] as const;
  const { errorCode, errorMessage } = await alterConfigs({ type: ConfigResourceType.GROUP, name: groupId }, { added }, kafka);
  refuse(`group ${groupId}`, 'does not start at the first record', errorCode, errorMessage);
}

/** `patiently` repeats a step while the broker refuses it. */
export async function writeAborted(
  batches: readonly Batch[],
  kafka: Kafka,
  patiently: <T>(step: () => Promise<T>) => Promise<T>,
): Promise<void> {
  const transactionalId = TRANSACTIONAL_ID;
  const state = await patiently(async () => {
    await kafka.any('findCoordinator', { key: transactionalId, keyType: TRANSACTION_KEY_TYPE });
    const { errorCode, producerId, producerEpoch } = await kafka.any('initProducerId', {
      transactionalId,
      transactionTimeoutMs: TRANSACTION_MS,
    });
    refuse('the transaction for the input', 'has not begun', errorCode);
    return { transactionalId, producerId: Number(producerId), producerEpoch, baseSequence: 0 };
  });
  for (const batch of batches) await patiently(() => produceBatch(batch, batch.records, kafka, state));
  await abortTransaction(transactionalId, kafka);
  // Many clients never commit past a marker at the end of a partition, so the next records have to follow the markers.
  await patiently(async () => {
    if ((await heldPartitions(batches, kafka)).length > 0)
      throw new Refusal('unavailable', 'the transaction for the input is still open');
  });
}
