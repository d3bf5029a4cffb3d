/**
 * Reads which records a share group has finished. Its start offset does not show them: the leader
 * stores it only with the next change, and members acknowledge records in any order.
 */
import type { NewOffset } from '../../admin/group-changes.ts';
import { fetchGroupProgress, findGroup, type Progress } from '../../admin/groups.ts';
import type { Kafka } from '../../client/kafka.ts';
import { fetchTopic, fetchTopics } from '../../client/metadata.ts';
import { toPartitionKey } from '../../client/partition-offsets.ts';
import { readShareRecord } from '../../wire/coordinator-record.ts';
import { computeCoordinatorPartition, formatShareCoordinatorKey } from '../../wire/java-hash.ts';
import { SHARE_STATE_TOPIC } from '../../wire/topic-name.ts';
import { DiagnosisContext } from './diagnosis-context.ts';
import { MAX_HISTORY_OFFSETS_TO_READ, readRecentCoordinatorRecords } from './history.ts';
import { MAX_SAMPLED_PARTITIONS } from './samples.ts';

/** The `deliveryState` of accepted records. Those with a higher one are not delivered again, either. */
const ACKNOWLEDGED_DELIVERY_STATE = 2;

/** Records that are never delivered again. Ranges overlap, because snapshots repeat earlier updates. */
export interface FinishedRange {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryState: number;
  readonly deliveryCount: number;
  readonly timeMs: number;
}

/** The keys come from `toPartitionKey`. */
type RangesByPartition = ReadonlyMap<string, readonly FinishedRange[]>;

/** Reads the end of the share coordinator's log. Returns undefined if this user cannot. */
export const readFinishedRanges = (
  groupId: string,
  progress: readonly Progress[],
  context: DiagnosisContext,
): Promise<RangesByPartition | undefined> =>
  context.readIfAvailable(`the latest deliveries in ${SHARE_STATE_TOPIC}`, () =>
    replayStateRecords(groupId, progress, context.kafka),
  );

async function replayStateRecords(
  groupId: string,
  progress: readonly Progress[],
  kafka: Kafka,
): Promise<RangesByPartition> {
  const { partitions } = await fetchTopic(kafka, SHARE_STATE_TOPIC);
  const topicIdByName = new Map(
    (await fetchTopics(kafka)).map(({ name, topicId }) => [name, topicId]),
  );

  const toCoordinatorKey = ({ topic, partition }: Progress): string =>
    formatShareCoordinatorKey({ groupId, topicId: topicIdByName.get(topic) ?? '', partition });
  const partitionLabelByKey = new Map(
    progress.map((partitionProgress) => [
      toCoordinatorKey(partitionProgress),
      toPartitionKey(partitionProgress),
    ]),
  );

  const statePartitionIndexes = new Set(
    [...partitionLabelByKey.keys()].map((key) =>
      computeCoordinatorPartition(key, partitions.length),
    ),
  );
  const offsetsPerPartition = Math.floor(
    MAX_HISTORY_OFFSETS_TO_READ / Math.min(statePartitionIndexes.size, MAX_SAMPLED_PARTITIONS),
  );

  const rangesByPartition = new Map<string, FinishedRange[]>();
  for (const index of statePartitionIndexes) {
    const stateRecords = readRecentCoordinatorRecords(
      groupId,
      SHARE_STATE_TOPIC,
      index,
      kafka,
      offsetsPerPartition,
    );
    for await (const { key, value, timeMs: writtenMs } of stateRecords) {
      const record = readShareRecord(key, value);
      const partitionLabel =
        record && partitionLabelByKey.get(formatShareCoordinatorKey(record.key));
      if (record === undefined || partitionLabel === undefined) continue;

      // After a reset of the group's offsets, the records from the new start offset on are
      // delivered again, so forget their ranges.
      const startOffset = Number(record.value?.startOffset ?? -1);
      const isReset =
        record.value === null ||
        (record.kind === 'ShareSnapshot' && record.value.stateBatches.length === 0);
      const earlierRanges = rangesByPartition.get(partitionLabel) ?? [];
      const ranges = isReset
        ? earlierRanges.filter(({ lastOffset }) => lastOffset < startOffset)
        : earlierRanges;
      rangesByPartition.set(partitionLabel, ranges);

      // Date a snapshot by its `createTimestamp`, not by its write time, because the coordinator
      // also writes snapshots of idle partitions again.
      const timeMs =
        record.kind === 'ShareSnapshot' ? Number(record.value?.createTimestamp) : writtenMs;
      for (const batch of record.value?.stateBatches ?? []) {
        if (batch.deliveryState < ACKNOWLEDGED_DELIVERY_STATE) continue;

        const firstOffset = Number(batch.firstOffset);
        ranges.push({ ...batch, firstOffset, lastOffset: Number(batch.lastOffset), timeMs });
      }
    }
  }
  return rangesByPartition;
}

const sortByFirstOffset = (ranges: readonly FinishedRange[]): readonly FinishedRange[] =>
  ranges.toSorted((a, b) => a.firstOffset - b.firstOffset);

/** Counts each offset of `ranges` once, from `fromOffset` on. */
export function countDistinctOffsets(ranges: readonly FinishedRange[], fromOffset = 0): number {
  let count = 0;
  let nextOffset = fromOffset;
  for (const { firstOffset, lastOffset } of sortByFirstOffset(ranges)) {
    count += Math.max(0, lastOffset + 1 - Math.max(firstOffset, nextOffset));
    nextOffset = Math.max(nextOffset, lastOffset + 1);
  }
  return count;
}

/** The number of records from the start offset on that the lag counts as finished, and `ranges` lack. */
const countUnlocatedRecords = (
  { committedOffset, endOffset, lag }: Progress,
  ranges: readonly FinishedRange[],
): number =>
  Math.max(
    0,
    (endOffset ?? 0) -
      committedOffset -
      (lag ?? Infinity) -
      countDistinctOffsets(ranges, committedOffset),
  );

export interface ShareProgress extends Progress {
  readonly finishedRanges?: readonly FinishedRange[];
  /** Whether the first unfinished record may be another one than that at `committedOffset`. */
  readonly isPositionUnknown?: boolean;
}

/** Moves the `committedOffset` of each partition of a share group to its first unfinished record. */
export async function skipFinishedRecords(
  groupId: string,
  progress: readonly Progress[],
  context: DiagnosisContext,
): Promise<readonly ShareProgress[]> {
  const startedPartitions = progress.filter(({ committedOffset }) => committedOffset >= 0);
  const rangesByPartition = startedPartitions.some(({ lag }) => lag !== 0)
    ? await readFinishedRanges(groupId, startedPartitions, context)
    : undefined;

  return progress.map((partition) => {
    const { committedOffset, endOffset, lag } = partition;
    if (endOffset === null || committedOffset > endOffset) return partition;
    // The start offset is first stored with an acknowledgement, so a member may hold records already.
    if (committedOffset < 0) {
      return { ...partition, isPositionUnknown: endOffset !== partition.startOffset };
    }

    const finishedRanges = rangesByPartition?.get(toPartitionKey(partition)) ?? [];
    if (lag === 0) return { ...partition, finishedRanges, committedOffset: endOffset };

    let nextOffset = committedOffset;
    for (const { firstOffset, lastOffset } of sortByFirstOffset(finishedRanges)) {
      if (firstOffset <= nextOffset) nextOffset = Math.max(nextOffset, lastOffset + 1);
    }
    return {
      ...partition,
      finishedRanges,
      // The log is read after the end offset, so it may have later records.
      committedOffset: Math.min(nextOffset, endOffset),
      isPositionUnknown: countUnlocatedRecords(partition, finishedRanges) > 0,
    };
  });
}

/**
 * For a share group, adds to the preview of a reset at most how many records it skips, and how many
 * are delivered again. The difference of the start offsets shows neither.
 */
export async function addShareResetEffects(
  groupId: string,
  offsets: readonly NewOffset[],
  kafka: Kafka,
): Promise<readonly NewOffset[]> {
  const group = await findGroup(groupId, kafka);
  if (group?.type !== 'share') return offsets;

  const progress = (await fetchGroupProgress(group, kafka)).filter(
    ({ committedOffset }) => committedOffset >= 0,
  );
  const progressByPartition = new Map(progress.map((entry) => [toPartitionKey(entry), entry]));
  const rangesByPartition = await readFinishedRanges(
    groupId,
    progress,
    new DiagnosisContext(kafka),
  );

  return offsets.map((change) => {
    const partition = progressByPartition.get(toPartitionKey(change));
    const ranges = rangesByPartition?.get(toPartitionKey(change)) ?? [];
    return { ...change, ...(partition && countResetEffects(partition, ranges, change.newOffset)) };
  });
}

function countResetEffects(
  partition: Progress,
  ranges: readonly FinishedRange[],
  newOffset: number,
): { readonly skippedRecords: number; readonly repeatedRecords: number } {
  const oldOffset = Math.max(partition.committedOffset, partition.startOffset ?? 0);
  const finishedCount = countDistinctOffsets(ranges, oldOffset);
  const finishedLaterCount = countDistinctOffsets(ranges, Math.max(oldOffset, newOffset));

  const unfinishedEarlierCount = newOffset - oldOffset - (finishedCount - finishedLaterCount);
  const repeatedCount =
    Math.max(0, oldOffset - newOffset) +
    finishedLaterCount +
    countUnlocatedRecords(partition, ranges);
  return {
    skippedRecords: Math.max(0, Math.min(unfinishedEarlierCount, partition.lag ?? Infinity)),
    repeatedRecords: Math.max(
      0,
      Math.min(repeatedCount, (partition.endOffset ?? Infinity) - newOffset),
    ),
  };
}
