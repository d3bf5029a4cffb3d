/**
 * Implements `clear()` for an external Kafka: deletes the records, and moves groups to the end. It
 * first checks that Kafka allows all of this, and otherwise deletes nothing.
 */
import { describeConfigs } from '../admin/configs.ts';
import { alterGroupOffsets } from '../admin/group-changes.ts';
import { findGroup, sumLag, listGroups, fetchGroupProgress } from '../admin/groups.ts';
import { deleteRecords } from '../admin/topic-changes.ts';
import type { Kafka } from '../client/kafka.ts';
import { groupByTopic, toPartitionKey, type TopicPartition } from '../client/partition-offsets.ts';
import { throwOnErrorCode } from '../client/protocol-errors.ts';
import { RetryBackoff } from '../client/retries.ts';
import { ConfigResourceType } from '../wire/config-resource.ts';
import { SCHEMAS_TOPIC } from '../wire/topic-name.ts';
import { listNonInternalTopics } from './emptying.ts';
import { EXTERNAL_KAFKA_POLL_INTERVAL_MS, fetchReadablePartitions } from './source.ts';
import { NeedsBlumfeld } from './needs-blumfeld.ts';
import { excludeUndeliverableRecordsFromLag } from '../inspect/messages/unread.ts';

interface PartitionEnd extends TopicPartition {
  readonly offset: number;
  readonly hasRecords: boolean;
}

/**
 * How long a group with members gets to commit the end offsets. Consumers commit every five seconds
 * by default.
 */
const COMMIT_WAIT_TIMEOUT_MS = 7000;

/**
 * Deletes the records and advances the groups. Returns, for each cleared topic, the sum of its
 * partitions' new start offsets.
 */
export async function clearExternalKafka(kafka: Kafka): Promise<ReadonlyMap<string, number>> {
  const groupIds = (await listGroups(kafka)).map(({ groupId }) => groupId);
  const initialEnds = await fetchClearablePartitionEnds(kafka);
  const clearedPartitionKeys = new Set(initialEnds.map(toPartitionKey));
  await Promise.all(
    groupIds.map((groupId) => waitForGroupToCatchUp(groupId, clearedPartitionKeys, kafka)),
  );

  // Fetch the ends again, because the consumers may have produced further records meanwhile.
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
  const topics = await listNonInternalTopics(kafka);
  const endsPerTopic = await Promise.all(
    topics.map(({ name }) => fetchClearableEndsOfTopic(name, kafka)),
  );
  return endsPerTopic.flat();
}

async function fetchClearableEndsOfTopic(
  topic: string,
  kafka: Kafka,
): Promise<readonly PartitionEnd[]> {
  const { errorCode, configs } = await describeConfigs(
    { type: ConfigResourceType.TOPIC, name: topic },
    kafka,
    ['cleanup.policy'],
  );
  throwOnErrorCode(`configs of topic ${topic}`, 'cannot be read', errorCode);

  const policy = configs[0]?.value ?? '';
  const isChangelog = topic.endsWith('-changelog') && policy.includes('compact');
  // The schemas and the changelogs of Kafka Streams are not cleared. Running clients keep their
  // schema ids and state stores, which would no longer match these topics.
  if (topic === SCHEMAS_TOPIC || isChangelog) return [];

  const partitions = await fetchReadablePartitions(kafka, topic);
  const partitionEnds = partitions.map(({ index, log }) => ({
    topic,
    partition: index,
    offset: log.highWatermark,
    hasRecords: log.highWatermark > log.logStartOffset,
  }));

  const isCompactOnly = policy.includes('compact') && !policy.includes('delete');
  if (isCompactOnly && partitionEnds.some(({ hasRecords }) => hasRecords)) {
    // Arguments: what only Blumfeld can do, a hint, and the label for counting skipped tests.
    throw new NeedsBlumfeld(
      `clearing the compacted topic ${topic}`,
      'Kafka does that only with cleanup.policy=compact,delete',
      'clear()',
    );
  }
  return partitionEnds;
}

/**
 * Waits until a group with members has committed the end of the cleared partitions. Kafka does not
 * allow changing the offsets of such a group, so its members have to get there themselves.
 */
async function waitForGroupToCatchUp(
  groupId: string,
  clearedPartitionKeys: ReadonlySet<string>,
  kafka: Kafka,
): Promise<void> {
  const backoff = new RetryBackoff(kafka, COMMIT_WAIT_TIMEOUT_MS, EXTERNAL_KAFKA_POLL_INTERVAL_MS);
  for (;;) {
    const group = await findGroup(groupId, kafka);
    if (group === undefined || group.members.length === 0) return;

    const groupProgress = await fetchGroupProgress(group, kafka, 'read_committed');
    const progress = groupProgress.filter((partitionProgress) =>
      clearedPartitionKeys.has(toPartitionKey(partitionProgress)),
    );
    const lag = sumLag(await excludeUndeliverableRecordsFromLag(group, progress, kafka));
    if (lag === 0) return;

    if (backoff.isExpired) {
      throw new NeedsBlumfeld(
        `clearing records that the group ${groupId} has not committed`,
        'Kafka does not move a group with members',
        'clear()',
      );
    }
    await backoff.pause();
  }
}

/**
 * Moves the offsets of a group without members to the end. An offset among the deleted records
 * would be out of range for the group's next consumer.
 */
async function advanceEmptyGroupOffsets(
  groupId: string,
  endOffsetByPartition: ReadonlyMap<string, number>,
  kafka: Kafka,
): Promise<void> {
  const group = await findGroup(groupId, kafka);
  if (group === undefined || group.members.length > 0) return;

  const progress = await fetchGroupProgress(group, kafka);
  const laggingPartitions = progress.flatMap((partitionProgress) => {
    const newOffset = endOffsetByPartition.get(toPartitionKey(partitionProgress));
    const isBehind = newOffset !== undefined && partitionProgress.committedOffset < newOffset;
    return isBehind ? [{ ...partitionProgress, newOffset }] : [];
  });
  await alterGroupOffsets(group, laggingPartitions, kafka);
}
