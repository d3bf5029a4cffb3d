/**
 * The data with which each test of a suite begins, such as that of JUnit's `@BeforeAll` methods. An
 * external Kafka has no snapshots, so its topics, records and committed offsets are read here, and
 * written again after a reset.
 */
import { alterGroupOffsets, type NewOffset } from '../admin/group-changes.ts';
import { listGroups, fetchGroupOffsets } from '../admin/groups.ts';
import type { NewTopic } from '../admin/topic-changes.ts';
import type { Kafka } from '../client/kafka.ts';
import { fetchTopic } from '../client/metadata.ts';
import type { TopicPartition } from '../client/partition-offsets.ts';
import { type NewRecord, produceBatch } from '../client/writer/produce-request.ts';
import { readRecords } from '../inspect/messages/records.ts';
import { toMessage } from '../lab/messages/message.ts';
import { errorCodeOf } from '../wire/refusal.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { SCHEMAS_TOPIC } from '../wire/topic-name.ts';
import { ClockTimeSlicer } from '../world/slices.ts';
import { fetchTopicConfigOverrides } from './contents.ts';
import { listNonInternalTopics } from './emptying.ts';
import { fetchReadablePartitions } from './source.ts';
import { NeedsBlumfeld } from './needs-blumfeld.ts';

interface SeedBatch extends TopicPartition {
  readonly records: NewRecord[];
}

export interface SeedData {
  readonly topics: readonly NewTopic[];
  readonly batches: readonly SeedBatch[];
  readonly groups: readonly {
    readonly groupId: string;
    readonly type: string;
    readonly offsets: readonly NewOffset[];
  }[];
  /**
   * Why the records cannot be written again at the same offsets, if so. It becomes an error only at
   * a restore, because the first test needs none.
   */
  readonly unrestorableReason?: string | undefined;
}

export async function captureSeedData(kafka: Kafka): Promise<SeedData> {
  const topics: NewTopic[] = [];
  const batches: SeedBatch[] = [];
  let unrestorableReason: string | undefined;
  const timeSlicer = new ClockTimeSlicer(kafka.clock, { mayItemsBeSlow: true });

  for (const { name, partitions } of await listNonInternalTopics(kafka)) {
    const replicationFactor = partitions[0]?.replicaNodes.length;
    topics.push({
      name,
      partitions: partitions.length,
      replicationFactor,
      configs: await fetchTopicConfigOverrides(name, kafka),
    });

    for (const partition of await fetchReadablePartitions(kafka, name)) {
      const endOffset = partition.log.highWatermark;
      let recordCount = 0;
      const records = readRecords(
        partition,
        { from: 0, to: endOffset },
        'read_committed',
        timeSlicer,
      );
      for await (const storedRecord of records) {
        const {
          keyBytes: key,
          valueBytes: value,
          headerBytes: headers,
          timestamp,
          offset,
        } = toMessage(storedRecord);
        if (offset === storedRecord.batch.baseOffset) {
          batches.push({ topic: name, partition: partition.index, records: [] });
        }
        batches.at(-1)?.records.push({ key, value, headers, timestamp });
        recordCount++;
      }

      // A producer cannot write gaps, so these records would get other offsets.
      if (recordCount < endOffset && name !== SCHEMAS_TOPIC) {
        unrestorableReason = `${name} had transactions or deleted records before the first test`;
      }
    }
  }

  const groupPromises = (await listGroups(kafka)).map(async (group) => {
    const committedOffsets = (await fetchGroupOffsets(group, kafka)).filter(
      ({ committedOffset }) => committedOffset >= 0,
    );
    return {
      ...group,
      offsets: committedOffsets.map((partitionOffset) => ({
        ...partitionOffset,
        newOffset: partitionOffset.committedOffset,
      })),
    };
  });

  return {
    topics,
    batches,
    groups: await Promise.all(groupPromises),
    unrestorableReason,
  };
}

/** The error says that the test needs snapshots, which only Blumfeld has. */
export const createSeedRestoreError = (reason: string): NeedsBlumfeld =>
  new NeedsBlumfeld('returning to the data of the test class', reason, 'snapshots');

/** Writes the seed's records and offsets. Its topics must have just been created, and be empty. */
export async function writeSeedData({ batches, groups }: SeedData, kafka: Kafka): Promise<void> {
  for (const { topic, partition, records } of batches) {
    const { partitions } = await fetchTopic(kafka, topic);
    const leader = partitions[partition]?.leaderId ?? -1;
    await produceBatch({ topic, partition, leader }, records, kafka);
  }

  for (const group of groups) {
    await alterGroupOffsets(group, group.offsets, kafka).catch((error: unknown) => {
      const hasMembers = [ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.NON_EMPTY_GROUP].some(
        (code) => code === errorCodeOf(error),
      );
      if (!hasMembers) throw error;
      throw createSeedRestoreError(
        `Kafka does not move the group ${group.groupId}, which has members`,
      );
    });
  }
}
