/** Moves the groups that this broker coordinates to the ends of the cleared partitions. */
import { describeGroups, type GroupDescription } from '../../admin/group-kinds.ts';
import {
  fetchGroupOffsets,
  listConsumedPartitions,
  type ListedGroup,
  listGroups,
} from '../../admin/groups.ts';
import { chunkBySize } from '../../basics/chunk-by-size.ts';
import type { Kafka } from '../../client/kafka.ts';
import { compareTopicPartitions, toPartitionKey } from '../../client/partition-offsets.ts';
import { throwOnErrorCode } from '../../client/protocol-errors.ts';
import { toCoordinatorError } from '../../host/coordinator-result.ts';
import type { PartitionOffset } from '../../machine/group/input.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { ClockTimeSlicer, forEachConcurrently } from '../../world/slices.ts';
import type { RunningBroker } from '../broker-access.ts';
import { createYieldingClient } from '../own-broker.ts';
import { trackLaggingMembers } from './lagging-consumers.ts';

interface LaggingGroup {
  readonly group: GroupDescription;
  /** The ends of the partitions in which the group is behind. */
  readonly laggingPartitions: readonly PartitionOffset[];
}

/**
 * Limits the offsets that are written at once. The coordinator fails a write that is not committed
 * in time, so a write must not wait behind those of all other groups.
 */
const MAX_PENDING_OFFSETS = 1000;
/**
 * Limits the offsets of empty groups in one write to a partition of `__consumer_offsets`. Lower
 * than `MAX_PENDING_OFFSETS`, because several of these partitions write at once.
 */
const MAX_OFFSETS_PER_STEP = 250;

const isEmpty = ({ state }: ListedGroup): boolean => state === 'Empty';
const isShareGroup = ({ type }: ListedGroup): boolean => type === 'share';

/**
 * Advances the offsets of this broker's groups to `endsByPartition`, whose keys come from
 * `toPartitionKey`.
 */
export async function advanceAllGroups(
  runningBroker: RunningBroker,
  endsByPartition: ReadonlyMap<string, PartitionOffset>,
): Promise<void> {
  const kafka = createYieldingClient(runningBroker);
  const groups = await listGroups(kafka);

  const activeGroups = groups.filter((group) => !isEmpty(group));
  await advanceEachGroup(runningBroker, kafka, activeGroups, endsByPartition);

  // Empty groups are advanced in bulk, without requests for each group, because each test may leave
  // one behind.
  const emptyGroups = groups.filter(isEmpty);
  const groupsWithCommits = emptyGroups.filter((group) => !isShareGroup(group));
  await advanceEmptyGroups(runningBroker, groupsWithCommits, endsByPartition);
  await forEachConcurrently(
    emptyGroups.filter(isShareGroup),
    runningBroker.services.clock,
    ({ groupId }) => advanceEmptyShareGroup(runningBroker, groupId, endsByPartition),
  );
}

async function advanceEmptyShareGroup(
  runningBroker: RunningBroker,
  groupId: string,
  endsByPartition: ReadonlyMap<string, PartitionOffset>,
): Promise<void> {
  const { groups, image } = runningBroker.services;
  const result = await (await groups.share()).findPartitionsWithState(groupId);
  if (result.reply === undefined) {
    if (result.error !== ErrorCode.GROUP_ID_NOT_FOUND) throwUnlessMoved(groupId, result.error);
    return;
  }

  const ends = [...result.reply.partitions].flatMap(([topicId, partitions]) => {
    const topic = image.topicsById.get(topicId)?.name ?? '';
    return [...partitions].flatMap(
      (partition) => endsByPartition.get(toPartitionKey({ topic, partition })) ?? [],
    );
  });
  // Skips partitions without a start offset: there, share.auto.offset.reset decides where the next
  // member starts.
  const offsetUpdates = ends.map((end) =>
    advanceStartOffset(runningBroker, groupId, end, { mustExist: true }),
  );
  for (const error of await Promise.all(offsetUpdates)) throwUnlessMoved(groupId, error);
}

async function advanceEmptyGroups(
  { services: { clock, groups } }: RunningBroker,
  emptyGroups: readonly ListedGroup[],
  endsByPartition: ReadonlyMap<string, PartitionOffset>,
): Promise<void> {
  if (emptyGroups.length === 0) return;

  const endsByTopic = new Map<string, Map<number, PartitionOffset>>();
  for (const end of [...endsByPartition.values()].sort(compareTopicPartitions)) {
    endsByTopic.getOrInsertComputed(end.topic, () => new Map()).set(end.partition, end);
  }

  const allGroupIds = emptyGroups.map(({ groupId }) => groupId);
  const groupIdsByIndex = Map.groupBy(allGroupIds, (groupId) => groups.topic.partitionOf(groupId));

  await forEachConcurrently([...groupIdsByIndex], clock, async ([index, partitionGroupIds]) => {
    let groupIds = partitionGroupIds;
    while (groupIds.length > 0) {
      const result = await groups.topic.getOrOpenHost(index)?.submit({
        kind: 'advanceEmptyGroups',
        groupIds,
        endsByTopic,
        maxOffsetCount: MAX_OFFSETS_PER_STEP,
      });
      if (result?.ok !== true || result.reply.kind !== 'advanceEmptyGroups') {
        const error = result?.ok === false ? result.error : ErrorCode.NOT_COORDINATOR;
        return throwUnlessMoved(groupIds[0] ?? '', toCoordinatorError(error));
      }

      groupIds = groupIds.slice(result.reply.advancedGroupCount);
    }
  });
}

const throwUnlessMoved = (groupId: string, error: number): void =>
  throwOnErrorCode(`offsets of group ${groupId}`, 'were not moved', error);

async function advanceEachGroup(
  runningBroker: RunningBroker,
  kafka: Kafka,
  listedGroups: readonly ListedGroup[],
  endsByPartition: ReadonlyMap<string, PartitionOffset>,
): Promise<void> {
  const groups = await describeGroups(listedGroups, kafka, kafka.sendToAnyBroker);

  const activeGroups: LaggingGroup[] = [];
  for (const group of groups) {
    const laggingPartitions = await findLaggingPartitions(
      runningBroker,
      kafka,
      group,
      endsByPartition,
    );
    activeGroups.push({ group, laggingPartitions });
  }
  trackLaggingMembers(runningBroker, activeGroups);

  const timeSlicer = new ClockTimeSlicer(runningBroker.services.clock);
  const countOffsets = ({ laggingPartitions }: LaggingGroup): number => laggingPartitions.length;
  const laggingGroups = activeGroups.filter((group) => countOffsets(group) > 0);
  for (const chunk of chunkBySize(laggingGroups, MAX_PENDING_OFFSETS, countOffsets)) {
    await Promise.all(
      chunk.map((laggingGroup) => advanceGroupOffsets(runningBroker, laggingGroup)),
    );
    if (timeSlicer.shouldYield(chunk.length)) await timeSlicer.yieldToEventLoop();
  }
}

/**
 * Returns the ends of the consumed partitions in which the group's offset is below the end.
 * Includes partitions without a committed offset, so that a consumer with auto.offset.reset=latest
 * misses no later record.
 */
async function findLaggingPartitions(
  { services: { image } }: RunningBroker,
  kafka: Kafka,
  group: GroupDescription,
  endsByPartition: ReadonlyMap<string, PartitionOffset>,
): Promise<readonly PartitionOffset[]> {
  const committedOffsets = await fetchGroupOffsets(group, kafka);
  const consumedPartitions = listConsumedPartitions({ group, committedOffsets }, (topic) =>
    Array.from(image.topicsByName.get(topic)?.partitions.keys() ?? []),
  );

  return consumedPartitions.flatMap((consumedPartition) => {
    const partitionEnd = endsByPartition.get(toPartitionKey(consumedPartition));
    return partitionEnd !== undefined && consumedPartition.committedOffset < partitionEnd.offset
      ? [partitionEnd]
      : [];
  });
}

async function advanceGroupOffsets(
  runningBroker: RunningBroker,
  { group: { groupId, type }, laggingPartitions }: LaggingGroup,
): Promise<void> {
  const offsetUpdates =
    type === 'share'
      ? laggingPartitions.map((partitionEnd) =>
          advanceStartOffset(runningBroker, groupId, partitionEnd),
        )
      : [runningBroker.services.groups.advanceOffsets(groupId, laggingPartitions)];
  for (const error of await Promise.all(offsetUpdates)) throwUnlessMoved(groupId, error);
}

/**
 * Advances a share group's start offset in a partition. The partition's leader would write the same
 * state with the next acknowledgement; writing it here makes the lag right at once.
 */
async function advanceStartOffset(
  { services }: RunningBroker,
  groupId: string,
  partitionEnd: PartitionOffset,
  { mustExist = false } = {},
): Promise<number> {
  const { topicId, partition, offset: startOffset } = partitionEnd;
  const persister = await services.shareState();
  const { results } = await persister.readSummary({
    groupId,
    topics: [{ topicId, partitions: [{ partition, leaderEpoch: 0 }] }],
  });

  const state = results[0]?.partitions[0];
  // The group has no start offset in this partition, or the topic has been deleted meanwhile.
  const isMissing =
    state?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION ||
    (state?.errorCode === ErrorCode.NONE && state.startOffset < 0n);
  if (mustExist && isMissing) return ErrorCode.NONE;
  if (state?.errorCode !== ErrorCode.NONE) {
    return state?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
  }
  // A member may have acknowledged later records since the group's offsets were read.
  if (state.startOffset >= startOffset) return ErrorCode.NONE;

  const epochs = { stateEpoch: state.stateEpoch, leaderEpoch: Math.max(0, state.leaderEpoch) };
  const partitions = [
    { partition, ...epochs, startOffset, deliveryCompleteCount: 0, stateBatches: [] },
  ];
  const writeResponse = await persister.write({ groupId, topics: [{ topicId, partitions }] });
  return writeResponse.results[0]?.partitions[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
}
