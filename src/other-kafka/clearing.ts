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
import { topicsOfTests } from './emptying.ts';
import { POLL_MS, readablePartitions } from './source.ts';
import { NeedsBlumfeld } from './needs-blumfeld.ts';
import { correctLagExcludingDeleted } from '../inspect/messages/unread.ts';

interface End extends TopicPartition {
  readonly offset: number;
  readonly hasRecords: boolean;
}

/** Consumers commit every five seconds by default. */
const COMMIT_MS = 7000;

/** Returns the sum of the new start offsets of each topic. */
export async function clearIn(kafka: Kafka): Promise<ReadonlyMap<string, number>> {
  const groupIds = (await listGroups(kafka)).map(({ groupId }) => groupId);
  const cleared = new Set((await endsIn(kafka)).map(toPartitionKey));
  await Promise.all(groupIds.map((groupId) => caughtUp(groupId, cleared, kafka)));
  // The consumers may have written records meanwhile.
  const ends = await endsIn(kafka);
  const filled = groupByTopic(ends.filter(({ hasRecords }) => hasRecords));
  await Promise.all(filled.map(([topic, partitions]) => deleteRecords(topic, partitions, kafka)));
  const offsets = new Map(ends.map((end) => [toPartitionKey(end), end.offset]));
  await Promise.all(groupIds.map((groupId) => moveEmptyGroup(groupId, offsets, kafka)));
  return new Map(
    groupByTopic(ends).map(([topic, partitions]) => [topic, partitions.reduce((sum, { offset }) => sum + offset, 0)]),
  );
}

async function endsIn(kafka: Kafka): Promise<readonly End[]> {
  const lists = (await topicsOfTests(kafka)).map(async ({ name: topic }): Promise<readonly End[]> => {
    const { errorCode, configs } = await describeConfigs({ type: ConfigResourceType.TOPIC, name: topic }, kafka, [
      'cleanup.policy',
    ]);
    throwOnErrorCode(`configs of topic ${topic}`, 'cannot be read', errorCode);
    const policy = configs[0]?.value ?? '';
    if (topic === SCHEMAS_TOPIC || (topic.endsWith('-changelog') && policy.includes('compact'))) return [];
    const ends = (await readablePartitions(kafka, topic)).map(({ index, log }) => {
      return { topic, partition: index, offset: log.highWatermark, hasRecords: log.highWatermark > log.logStartOffset };
    });
    if (policy.includes('compact') && !policy.includes('delete') && ends.some(({ hasRecords }) => hasRecords))
      throw new NeedsBlumfeld(
        `clearing the compacted topic ${topic}`,
        'Kafka does that only with cleanup.policy=compact,delete',
        'clear()',
      );
    return ends;
  });
  return (await Promise.all(lists)).flat();
}

/** Kafka does not move a group with members, so they have to reach the end themselves. */
async function caughtUp(groupId: string, cleared: ReadonlySet<string>, kafka: Kafka): Promise<void> {
  for (const retries = new RetryBackoff(kafka, COMMIT_MS, POLL_MS); ; await retries.pause()) {
    const group = await findGroup(groupId, kafka);
    if (group === undefined || group.members.length === 0) return;
    const progress = (await fetchGroupProgress(group, kafka, 'read_committed')).filter((one) => cleared.has(toPartitionKey(one)));
    if (sumLag(await correctLagExcludingDeleted(group, progress, kafka)) === 0) return;
    if (retries.isExpired)
      throw new NeedsBlumfeld(
        `clearing records that the group ${groupId} has not committed`,
        'Kafka does not move a group with members',
        'clear()',
      );
  }
}

async function moveEmptyGroup(groupId: string, ends: ReadonlyMap<string, number>, kafka: Kafka): Promise<void> {
  const group = await findGroup(groupId, kafka);
  if (group === undefined || group.members.length > 0) return;
  const behind = (await fetchGroupProgress(group, kafka)).flatMap((one) => {
    const newOffset = ends.get(toPartitionKey(one));
    return newOffset !== undefined && one.committedOffset < newOffset ? [{ ...one, newOffset }] : [];
  });
  await alterGroupOffsets(group, behind, kafka);
}
