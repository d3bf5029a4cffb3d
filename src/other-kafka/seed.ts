/**
 * The data with which each test of a JUnit class begins, such as that of its `@BeforeAll` methods. Blumfeld takes a snapshot of
 * it. Another Kafka gets the topics, records and committed offsets again after a reset.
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
import { Slices } from '../world/slices.ts';
import { ownConfigsOf } from './contents.ts';
import { topicsOfTests } from './emptying.ts';
import { readablePartitions } from './source.ts';
import { NeedsBlumfeld } from './needs-blumfeld.ts';

interface Batch extends TopicPartition {
  readonly records: NewRecord[];
}

export interface Seed {
  readonly topics: readonly NewTopic[];
  readonly batches: readonly Batch[];
  readonly groups: readonly { readonly groupId: string; readonly type: string; readonly offsets: readonly NewOffset[] }[];
  /** Why the records cannot be written again at the same offsets. The first test does not need that. */
  readonly obstacle?: string | undefined;
}

export async function seedIn(kafka: Kafka): Promise<Seed> {
  const topics: NewTopic[] = [];
  const batches: Batch[] = [];
  let obstacle: string | undefined;
  const pace = new Slices(kafka.clock, { areItemsLarge: true });
  for (const { name, partitions } of await topicsOfTests(kafka)) {
    const replicationFactor = partitions[0]?.replicaNodes.length;
    topics.push({ name, partitions: partitions.length, replicationFactor, configs: await ownConfigsOf(name, kafka) });
    for (const partition of await readablePartitions(kafka, name)) {
      const to = partition.log.highWatermark;
      let count = 0;
      for await (const found of readRecords(partition, { from: 0, to }, 'read_committed', pace)) {
        const { keyBytes: key, valueBytes: value, headerBytes: headers, timestamp, offset } = toMessage(found);
        if (offset === found.batch.baseOffset) batches.push({ topic: name, partition: partition.index, records: [] });
        batches.at(-1)?.records.push({ key, value, headers, timestamp });
        count++;
      }
      if (count < to && name !== SCHEMAS_TOPIC) obstacle = `${name} had transactions or deleted records before the first test`;
    }
  }
  const groups = (await listGroups(kafka)).map(async (group) => {
    const committed = (await fetchGroupOffsets(group, kafka)).filter(({ committedOffset }) => committedOffset >= 0);
    return { ...group, offsets: committed.map((one) => ({ ...one, newOffset: one.committedOffset })) };
  });
  return { topics, batches, groups: await Promise.all(groups), obstacle };
}

export const seedNeedsBlumfeld = (why: string): NeedsBlumfeld =>
  new NeedsBlumfeld('returning to the data of the test class', why, 'snapshots');

/** The topics of the seed have to be new. */
export async function writeSeed({ batches, groups }: Seed, kafka: Kafka): Promise<void> {
  for (const { topic, partition, records } of batches) {
    const leader = (await fetchTopic(kafka, topic)).partitions[partition]?.leaderId ?? -1;
    await produceBatch({ topic, partition, leader }, records, kafka);
  }
  for (const group of groups)
    await alterGroupOffsets(group, group.offsets, kafka).catch((error: unknown) => {
      const hasMembers = [ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.NON_EMPTY_GROUP].some((code) => code === errorCodeOf(error));
      throw hasMembers ? seedNeedsBlumfeld(`Kafka does not move the group ${group.groupId}, which has members`) : error;
    });
}
