/** Produces a record, which the broker validates like the records of any client. */
import type { Kafka } from '../client/kafka.ts';
import { createMissingPartitionError, fetchTopic } from '../client/metadata.ts';
import { hashKeyToPartition } from '../client/partitioner.ts';
import { type NewRecord, produceBatch } from '../client/writer/produce-request.ts';

export interface ProducedRecordMetadata {
  readonly partition: number;
  readonly offset: number;
}

/**
 * Produces a record. If `partition` is undefined, the key selects the partition as in Kafka's
 * clients, and records without a key go to partition 0.
 */
export async function produce(
  topicName: string,
  { partition, ...record }: NewRecord & { readonly partition?: number | undefined },
  kafka: Kafka,
): Promise<ProducedRecordMetadata> {
  const { partitions } = await fetchTopic(kafka, topicName);
  const targetPartition = partition ?? hashKeyToPartition(record.key, partitions.length);
  const leader = partitions.find(
    ({ partitionIndex }) => partitionIndex === targetPartition,
  )?.leaderId;
  if (leader === undefined) {
    throw createMissingPartitionError(topicName, targetPartition, partitions.length);
  }

  const target = {
    topic: topicName,
    partition: targetPartition,
    leader,
    retriesUntilLeaderIsReady: true,
  };
  const offset = await produceBatch(target, [record], kafka);
  return { partition: targetPartition, offset };
}
