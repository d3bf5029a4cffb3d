/**
 * Finds the records that a share group has lost at its delivery limit. The group's offsets advance
 * past them as past accepted records, so only the log of the share coordinator shows them.
 */
import type { GroupDescription } from '../../admin/group-kinds.ts';
import type { Progress } from '../../admin/groups.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { toPartitionKey } from '../../client/partition-offsets.ts';
import { type Cause, formatNameList } from './cause.ts';
import { fetchBrokerConfigs, fetchGroupConfigs } from './cluster.ts';
import { getRecentWindowStartMs } from './history.ts';
import type { DiagnosisContext } from './diagnosis-context.ts';
import {
  countDistinctOffsets,
  type FinishedRange,
  readFinishedRanges,
} from './share-deliveries.ts';

/**
 * The `deliveryState` of records that no member has accepted, and that are never delivered again.
 */
const ARCHIVED_DELIVERY_STATE = 4;
const DELIVERY_LIMIT_CONFIG = 'share.delivery.count.limit';

interface ArchivedRange extends FinishedRange {
  readonly partitionLabel: string;
}

/**
 * Reports the records that a share group has recently dropped at its delivery limit. Returns
 * undefined if this user cannot see whether it has.
 */
export async function explainDeliveryLimitDrops(
  { groupId, type }: GroupDescription,
  progress: readonly Progress[],
  context: DiagnosisContext,
): Promise<readonly Cause[] | undefined> {
  const startedPartitions = progress.filter(({ committedOffset }) => committedOffset >= 0);
  if (type !== 'share' || startedPartitions.length === 0) return [];

  const archivedRanges = await readArchivedRanges(groupId, startedPartitions, context);
  if (archivedRanges === undefined) return undefined;
  if (archivedRanges.length === 0) return [];

  const configs = await fetchGroupConfigs(groupId, context);
  const limit =
    configs.get(DELIVERY_LIMIT_CONFIG) ??
    (await fetchBrokerConfigs(context)).get(`group.${DELIVERY_LIMIT_CONFIG}`);
  if (limit === undefined) return undefined;

  const droppedRanges = archivedRanges
    .filter(({ deliveryCount }) => deliveryCount >= Number(limit))
    .sort((a, b) => a.timeMs - b.timeMs);
  const lastRange = droppedRanges.at(-1);
  if (lastRange === undefined) return [];

  const rangesByPartition = Map.groupBy(droppedRanges, ({ partitionLabel }) => partitionLabel);
  let droppedCount = 0;
  for (const ranges of rangesByPartition.values()) droppedCount += countDistinctOffsets(ranges);

  const partitionList = formatNameList([...rangesByPartition.keys()].sort());
  const countText = formatCountWithNoun(droppedCount, 'offset');
  const lastTime = new Date(lastRange.timeMs).toISOString();
  const lastDropText = `offset ${lastRange.lastOffset} of ${lastRange.partitionLabel} at ${lastTime}`;
  const deadLetterTopic = configs.get('errors.deadletterqueue.topic.name');
  const deadLetterText = deadLetterTopic
    ? `. The group's dead-letter queue is ${deadLetterTopic}`
    : '';

  return [
    {
      basis: 'seen',
      cause: `The broker drops records of ${partitionList} after ${limit} deliveries, because no member accepts them`,
      evidence: `It archived at least ${countText} at the delivery limit, last ${lastDropText}${deadLetterText}`,
      remedy: `Find out from the consumer's log why it releases or rejects them, or holds them longer than share.record.lock.duration.ms. If they need more attempts, raise ${DELIVERY_LIMIT_CONFIG} of the group or group.${DELIVERY_LIMIT_CONFIG} of the broker`,
    },
  ];
}

async function readArchivedRanges(
  groupId: string,
  progress: readonly Progress[],
  context: DiagnosisContext,
): Promise<readonly ArchivedRange[] | undefined> {
  const rangesByPartition = await readFinishedRanges(groupId, progress, context);
  if (rangesByPartition === undefined) return undefined;

  const archivedRanges = [...rangesByPartition].flatMap(([partitionLabel, ranges]) =>
    ranges
      .filter(
        ({ deliveryState, deliveryCount }) =>
          deliveryState === ARCHIVED_DELIVERY_STATE && deliveryCount > 1,
      )
      .map((range) => ({ ...range, partitionLabel })),
  );

  const fromMs = getRecentWindowStartMs(context);
  // If a test's `clear()` has deleted a topic's records, also drop the ranges before its log start
  // offset. Their times do not prove that they are recent: `clear()` sets an advanced clock back,
  // so an earlier test's records may have later times.
  const clearedPartitions = progress.filter(
    ({ topic }) => context.resetHistory.getClearedOffsetSum(topic) > 0,
  );
  const startOffsetByPartition = new Map(
    clearedPartitions.map((partitionProgress) => [
      toPartitionKey(partitionProgress),
      partitionProgress.startOffset ?? 0,
    ]),
  );

  return archivedRanges.filter(
    ({ timeMs, partitionLabel, lastOffset }) =>
      timeMs > fromMs && lastOffset >= (startOffsetByPartition.get(partitionLabel) ?? 0),
  );
}
