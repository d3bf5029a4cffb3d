/** `clear` for another Kafka. It deletes nothing if Kafka would refuse a part of the work. */
import { describeConfigs } from '../admin/configs.ts';
import { alterGroupOffsets } from '../admin/group-changes.ts';
import { findGroup, sumLag, listGroups, fetchGroupProgress } from '../admin/groups.ts';
import { deleteRecords } from '../admin/topic-changes.ts';
import type { Kafka } from '../client/kafka.ts';
import { groupByTopic, toPartitionKey, type TopicPartition } from '../client/partition-offsets.ts';
import { throwOnErrorCode } from '../client/refused.ts';
import { RetryBackoff } from '../client/retries.ts';
import { ConfigResourceType } from '../wire/config-resource.ts';
import { SCHEMAS_TOPIC } from '../wire/topic-name.ts';
import { listNonInternalTopics } from './emptying.ts';
import { EXTERNAL_KAFKA_POLL_INTERVAL_MS, fetchReadablePartitions } from './source.ts';
import { NeedsBlumfeld } from './needs-blumfeld.ts';
import { correctLagExcludingDeleted } from '../inspect/messages/unread.ts';

interface PartitionEnd extends TopicPartition {
  readonly offset: number;
  readonly hasRecords: boolean;
}

/** Consumers commit every five seconds by default. */
const COMMIT_WAIT_TIMEOUT_MS = 7000;

/** Returns the sum of the new start offsets of each topic. */
export async function clearExternalKafka(kafka: Kafka): Promise<ReadonlyMap<string, number>> {
  const groupIds = (await listGroups(kafka)).map(({ groupId }) => groupId);
  const clearedPartitionKeys = new Set(
    (await fetchClearablePartitionEnds(kafka)).map(toPartitionKey),
  );
  await Promise.all(
    groupIds.map((groupId) => waitForGroupToCatchUp(groupId, clearedPartitionKeys, kafka)),
  );
  // The consumers may have written records meanwhile.
  const partitionEnds = await fetchClearablePartitionEnds(kafka);
  const nonEmptyTopics = groupByTopic(partitionEnds.filter(({ hasRecords }) => hasRecords));
  await Promise.all(
    nonEmptyTopics.map(([topic, partitions]) => deleteRecords(topic, partitions, kafka)),
  );
  const offsets = new Map(
    partitionEnds.map((partitionEnd) => [toPartitionKey(partitionEnd), partitionEnd.offset]),
  );
  await Promise.all(groupIds.map((groupId) => advanceEmptyGroupOffsets(groupId, offsets, kafka)));
  return new Map(
    groupByTopic(partitionEnds).map(([topic, partitions]) => [
      topic,
      partitions.reduce((sum, { offset }) => sum + offset, 0),
    ]),
  );
}

async function fetchClearablePartitionEnds(kafka: Kafka): Promise<readonly PartitionEnd[]> {
  const endsPerTopic = (await listNonInternalTopics(kafka)).map(
    async ({ name: topic }): Promise<readonly PartitionEnd[]> => {
      const { errorCode, configs } = await describeConfigs(
        { type: ConfigResourceType.TOPIC, name: topic },
        kafka,
        ['cleanup.policy'],
      );
      throwOnErrorCode(`configs of topic ${topic}`, 'cannot be read', errorCode);
      const policy = configs[0]?.value ?? '';
      if (topic === SCHEMAS_TOPIC || (topic.endsWith('-changelog') && policy.includes('compact'))) {
        return [];
      }
      const partitionEnds = (await fetchReadablePartitions(kafka, topic)).map(({ index, log }) => {
        return {
          topic,
          partition: index,
          offset: log.highWatermark,
          hasRecords: log.highWatermark > log.logStartOffset,
        };
      });
      if (
        policy.includes('compact') &&
        !policy.includes('delete') &&
        partitionEnds.some(({ hasRecords }) => hasRecords)
      ) {
        throw new NeedsBlumfeld(
          `clearing the compacted topic ${topic}`,
          'Kafka does that only with cleanup.policy=compact,delete',
          'clear()',
        );
      }
      return partitionEnds;
    },
  );
  return (await Promise.all(endsPerTopic)).flat();
}

/** Kafka does not move a group with members, so they have to reach the end themselves. */
async function waitForGroupToCatchUp(
  groupId: string,
  clearedPartitionKeys: ReadonlySet<string>,
  kafka: Kafka,
): Promise<void> {
  for (
    const retries = new RetryBackoff(
      kafka,
      COMMIT_WAIT_TIMEOUT_MS,
      EXTERNAL_KAFKA_POLL_INTERVAL_MS,
    );
    ;
    await retries.pause()
  ) {
    const group = await findGroup(groupId, kafka);
    if (group === undefined || group.members.length === 0) return;
    const progress = (await fetchGroupProgress(group, kafka, 'read_committed')).filter(
      (partitionProgress) => clearedPartitionKeys.has(toPartitionKey(partitionProgress)),
    );
    if (sumLag(await correctLagExcludingDeleted(group, progress, kafka)) === 0) return;
    if (retries.isExpired) {
      throw new NeedsBlumfeld(
        `clearing records that the group ${groupId} has not committed`,
        'Kafka does not move a group with members',
        'clear()',
      );
    }
  }
}

async function advanceEmptyGroupOffsets(
  groupId: string,
  endOffsetByPartition: ReadonlyMap<string, number>,
  kafka: Kafka,
): Promise<void> {
  const group = await findGroup(groupId, kafka);
  if (group === undefined || group.members.length > 0) return;
  const laggingPartitions = (await fetchGroupProgress(group, kafka)).flatMap(
    (partitionProgress) => {
      const newOffset = endOffsetByPartition.get(toPartitionKey(partitionProgress));
      return newOffset !== undefined && partitionProgress.committedOffset < newOffset
        ? [{ ...partitionProgress, newOffset }]
        : [];
    },
  );
  await alterGroupOffsets(group, laggingPartitions, kafka);
}
