/**
 * Writes the records of a seed with Kafka's protocol. They carry a producer id of their own, so that
 * the log itself shows how far a killed start has come, whatever clients have written in between.
 */
import { describeConfigs } from '../../admin/configs.ts';
import { chunkBySize } from '../../basics/chunk-by-size.ts';
import type { Kafka } from '../../client/kafka.ts';
import { hashKeyToPartition } from '../../client/partitioner.ts';
import type { TopicPartition } from '../../client/partition-offsets.ts';
import { createProtocolRefusal, throwOnErrorCode } from '../../client/protocol-errors.ts';
import { fetchOnce } from '../../client/reader/fetch.ts';
import { fetchLeaderLookup, listOffsets } from '../../client/reader/leader-offsets.ts';
import { RetryBackoff } from '../../client/retries.ts';
import { produceBatch } from '../../client/writer/produce-request.ts';
import { ConfigResourceType } from '../../wire/config-resource.ts';
import { BATCH_HEADER_BYTES } from '../../wire/record-batch.ts';
import { EARLIEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import { READ_UNCOMMITTED } from '../../wire/special-values.ts';
import { findSizeLimit, type SeedRecord } from './seed-file.ts';

/** Brokers count their ids up from 0, so no client gets this one. */
const SEED_PRODUCER_ID = 2 ** 52;
const MAX_BATCH_BYTES = 512 * 1024;
/** How much a record can grow through its offset within a batch. */
const MAX_OFFSET_DELTA_BYTES = 4;
const TIMEOUT_MS = 30_000;
const BACKOFF_MS = 10;

export interface StoredTopic {
  readonly name: string;
  readonly partitionCount: number;
  readonly configs: Readonly<Record<string, string>>;
}

/** In a cluster, the brokers learn of a new topic one after another. */
const retry = <T>(kafka: Kafka, attempt: () => Promise<T>): Promise<T> =>
  new RetryBackoff(kafka, TIMEOUT_MS, BACKOFF_MS).run(attempt);

export const fetchStoredTopic = (name: string, kafka: Kafka): Promise<StoredTopic> =>
  retry(kafka, async () => {
    const request = { topics: [{ name }], allowAutoTopicCreation: false };
    const [topic] = (await kafka.sendToAnyBroker('metadata', request)).topics;
    const resource = { type: ConfigResourceType.TOPIC, name };
    const { errorCode, configs } = await describeConfigs(resource, kafka);
    throwOnErrorCode(`topic ${name}`, 'cannot be described', topic?.errorCode || errorCode);

    const entries = configs.flatMap(({ name: config, value }) =>
      value ? [[config, value] as const] : [],
    );
    return {
      name,
      partitionCount: topic?.partitions.length ?? 0,
      configs: Object.fromEntries(entries),
    };
  });

/** Returns a function that runs `action` with a partition's leader, until that succeeds. */
function createLeaderCaller({ name: topic }: StoredTopic, kafka: Kafka) {
  let findLeader: Awaited<ReturnType<typeof fetchLeaderLookup>> | undefined;

  return <T>(partition: number, action: (leader: number) => Promise<T>): Promise<T> =>
    retry(kafka, async () => {
      try {
        findLeader ??= await fetchLeaderLookup(kafka, [{ topic, partition }]);
        const leader = findLeader({ topic, partition });
        if (typeof leader !== 'number') return await action(leader.nodeId);
        throw createProtocolRefusal(`topic ${topic} cannot be written to`, {
          subject: `topic ${topic}`,
          errorCode: leader,
        });
      } catch (error) {
        findLeader = undefined;
        throw error;
      }
    });
}

/** Returns the number of a seed's records that each partition has got. */
export async function countWrittenRecords(topic: StoredTopic, kafka: Kafka): Promise<number[]> {
  const callLeader = createLeaderCaller(topic, kafka);
  const counts: number[] = [];

  for (let partition = 0; partition < topic.partitionCount; partition++) {
    counts.push(
      await callLeader(partition, (leader) =>
        countInLog({ topic: topic.name, partition }, leader, kafka),
      ),
    );
  }
  return counts;
}

async function countInLog(place: TopicPartition, leader: number, kafka: Kafka): Promise<number> {
  const request = { ...place, currentLeaderEpoch: -1, timestamp: EARLIEST_TIMESTAMP };
  const start = (await listOffsets(kafka, leader, [request], READ_UNCOMMITTED))(place);
  throwOnErrorCode(`topic ${place.topic}`, 'cannot be read', start.errorCode);

  let count = 0;
  for (let fetchOffset = start.offset; ;) {
    const { batches } = await fetchOnce(kafka, leader, { ...place, fetchOffset }, {});
    if (batches.length === 0) return count;

    for (const { producerId, lastSequence, lastOffset } of batches) {
      if (producerId === SEED_PRODUCER_ID) count = lastSequence + 1;
      fetchOffset = lastOffset + 1;
    }
  }
}

/**
 * Writes the records, except the first `writtenCounts` of each partition. As in `produce`, keys
 * choose the partitions like Java's producer, and records without a key take turns.
 */
export async function writeSeedRecords(
  topic: StoredTopic,
  records: readonly SeedRecord[],
  writtenCounts: readonly number[],
  kafka: Kafka,
): Promise<void> {
  let keylessCount = 0;
  const recordsByPartition = Map.groupBy(records, ({ key }) =>
    key === null
      ? keylessCount++ % topic.partitionCount
      : hashKeyToPartition(key, topic.partitionCount),
  );

  const callLeader = createLeaderCaller(topic, kafka);
  const maxBatchBytes = Math.min(MAX_BATCH_BYTES, findSizeLimit(topic.configs).maxBytes);
  for (const [partition, partitionRecords] of recordsByPartition) {
    // A leader may have a last batch that it does not show yet. The same batch is then sent again
    // with the same sequence, and the leader drops it.
    let baseSequence = writtenCounts[partition] ?? 0;
    const batches = chunkBySize(
      partitionRecords.slice(baseSequence),
      maxBatchBytes - BATCH_HEADER_BYTES,
      ({ sizeBytes }) => sizeBytes + MAX_OFFSET_DELTA_BYTES,
    );

    for (const batch of batches) {
      const producer = { producerId: SEED_PRODUCER_ID, producerEpoch: 0, baseSequence };
      await callLeader(partition, (leader) =>
        produceBatch({ topic: topic.name, partition, leader }, batch, kafka, producer),
      );
      baseSequence += batch.length;
    }
  }
}
