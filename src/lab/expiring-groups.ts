/** Finds the groups whose committed offsets may expire when the clock is advanced. */
import { listGroups, type ListedGroup } from '../admin/groups.ts';
import type { BrokerServices } from '../api/context.ts';
import type { Kafka } from '../client/kafka.ts';
import { toPartitionKey } from '../client/partition-offsets.ts';
import { readRecentCoordinatorRecords } from '../inspect/explain/history.ts';
import { readGroupRecord } from '../wire/coordinator-record.ts';
import { OFFSETS_TOPIC } from '../wire/topic-name.ts';

const MS_PER_MINUTE = 60_000;

interface GroupTimes {
  /** The latest commit of each partition. */
  readonly commitMsByPartition: Map<string, number>;
  /** The latest change of a classic group's members. */
  membershipMs?: number;
}

/**
 * Returns the ids of those groups of this broker whose offsets may be past their retention at
 * `atMs`. Members do not protect a group, because their sessions expire during the advance.
 */
export async function listExpiringGroups(
  atMs: number,
  { groups, settings, nodeId, clock }: BrokerServices,
  kafka: Kafka,
): Promise<readonly string[]> {
  const cutoffMs = atMs - settings.int('offsets.retention.minutes') * MS_PER_MINUTE;
  const ownGroups = await listGroups({ ...kafka, listBrokerIds: async () => [nodeId] });
  const candidates = ownGroups.filter(({ type }) => type !== 'share');
  const groupsByPartition = Map.groupBy(candidates, ({ groupId }) =>
    groups.topic.partitionOf(groupId),
  );

  const groupIds: string[] = [];
  for (const [partition, partitionGroups] of groupsByPartition) {
    const timesByGroup = await readGroupTimes(partition, kafka);
    for (const group of partitionGroups) {
      const startMs = findRetentionStartMs(group, timesByGroup.get(group.groupId), clock.now());
      // The retention of an offset from before a reset of the clock runs from now on at the latest.
      if (Math.min(startMs, clock.now()) <= cutoffMs) groupIds.push(group.groupId);
    }
  }
  return groupIds.sort();
}

/**
 * The retention of a classic consumer group begins when it becomes empty, and that of any other
 * offset at its commit (KIP-211). What the end of the log does not show counts as old.
 */
function findRetentionStartMs(
  { type, protocolType, state }: ListedGroup,
  times: GroupTimes | undefined,
  nowMs: number,
): number {
  if (type === 'classic' && protocolType !== '') {
    return state === 'Empty' ? (times?.membershipMs ?? 0) : nowMs;
  }

  const commitTimesMs = [...(times?.commitMsByPartition.values() ?? [])];
  return commitTimesMs.length === 0 ? 0 : commitTimesMs.reduce((a, b) => Math.min(a, b));
}

async function readGroupTimes(
  partition: number,
  kafka: Kafka,
): Promise<ReadonlyMap<string, GroupTimes>> {
  const timesByGroup = new Map<string, GroupTimes>();
  const getTimes = (groupId: string): GroupTimes =>
    timesByGroup.getOrInsertComputed(groupId, () => ({ commitMsByPartition: new Map() }));

  const records = readRecentCoordinatorRecords('', OFFSETS_TOPIC, partition, kafka);
  for await (const { key, value, timeMs } of records) {
    const record = readGroupRecord(key, value);
    if (record?.kind === 'GroupMetadata') getTimes(record.key.group).membershipMs = timeMs;
    if (record?.kind !== 'OffsetCommit') continue;

    const { commitMsByPartition } = getTimes(record.key.group);
    if (record.value === null) commitMsByPartition.delete(toPartitionKey(record.key));
    else commitMsByPartition.set(toPartitionKey(record.key), timeMs);
  }
  return timesByGroup;
}
