/**
 * Finds the records that a share group has lost at its delivery limit. The group's offsets pass them like accepted records, so
 * only the log of the share coordinator shows them.
 */
import type { GroupDescription } from '../../admin/group-kinds.ts';
import type { Progress } from '../../admin/groups.ts';
import { groupBy } from '../../basics/grouped-by.ts';
import { formatCountWithNoun } from '../../basics/plural.ts';
import { fetchTopic, fetchTopics } from '../../client/metadata.ts';
import { toPartitionKey } from '../../client/partition-offsets.ts';
import { readShareRecord } from '../../wire/coordinator-record.ts';
import { formatShareCoordinatorKey, computeCoordinatorPartition } from '../../wire/java-hash.ts';
import { SHARE_STATE_TOPIC } from '../../wire/topic-name.ts';
import { type Cause, some } from './cause.ts';
import { brokerConfigs, groupConfigs } from './cluster.ts';
import { LAST_OFFSETS, recentFromMs, recordsAbout } from './history.ts';
import type { Inquiry } from './inquiry.ts';
import { MOST_PARTITIONS } from './samples.ts';

/** The `deliveryState` of records that no member has accepted, and that are never delivered again. */
const ARCHIVED = 4;
const LIMIT = 'share.delivery.count.limit';

interface Archived {
  readonly place: string;
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryCount: number;
  readonly timeMs: number;
}

/** Returns undefined if this user cannot see whether records are dropped. */
export async function droppedRecords(
  { groupId, type }: GroupDescription,
  progress: readonly Progress[],
  inquiry: Inquiry,
): Promise<readonly Cause[] | undefined> {
  const begun = progress.filter(({ committedOffset }) => committedOffset >= 0);
  if (type !== 'share' || begun.length === 0) return [];
  const archived = await inquiry.check(`the latest deliveries in ${SHARE_STATE_TOPIC}`, () =>
    archivedIn(groupId, begun, inquiry),
  );
  if (archived === undefined) return undefined;
  if (archived.length === 0) return [];
  const configs = await groupConfigs(groupId, inquiry);
  const limit = configs.get(LIMIT) ?? (await brokerConfigs(inquiry)).get(`group.${LIMIT}`);
  if (limit === undefined) return undefined;
  const dropped = archived.filter(({ deliveryCount }) => deliveryCount >= Number(limit)).sort((a, b) => a.timeMs - b.timeMs);
  const byPlace = groupBy(dropped, ({ place }) => place);
  const count = [...byPlace.values()].reduce((sum, own) => sum + offsetsIn(own), 0);
  const queue = configs.get('errors.deadletterqueue.topic.name');
  return dropped.slice(-1).map(({ place, lastOffset, timeMs }) => ({
    basis: 'seen',
    cause: `The broker drops records of ${some([...byPlace.keys()].sort())} after ${limit} deliveries, because no member accepts them`,
    evidence: `It archived at least ${formatCountWithNoun(count, 'offset')} at the delivery limit, last offset ${lastOffset} of ${place} at ${new Date(timeMs).toISOString()}${queue ? `. The group's dead-letter queue is ${queue}` : ''}`,
    remedy: `Find out from the consumer's log why it releases or rejects them, or holds them longer than share.record.lock.duration.ms. If they need more attempts, raise ${LIMIT} of the group or group.${LIMIT} of the broker`,
  }));
}

/** Snapshots repeat and join the ranges of earlier updates. */
function offsetsIn(ranges: readonly Archived[]): number {
  let count = 0;
  let next = 0;
  for (const { firstOffset, lastOffset } of ranges.toSorted((a, b) => a.firstOffset - b.firstOffset)) {
    count += Math.max(0, lastOffset + 1 - Math.max(firstOffset, next));
    next = Math.max(next, lastOffset + 1);
  }
  return count;
}

async function archivedIn(groupId: string, progress: readonly Progress[], inquiry: Inquiry): Promise<readonly Archived[]> {
  const { kafka } = inquiry;
  const { partitions } = await fetchTopic(kafka, SHARE_STATE_TOPIC);
  const ids = new Map((await fetchTopics(kafka)).map(({ name, topicId }) => [name, topicId]));
  const keyOf = ({ topic, partition }: Progress): string =>
    formatShareCoordinatorKey({ groupId, topicId: ids.get(topic) ?? '', partition });
  const places = new Map(progress.map((one) => [keyOf(one), toPartitionKey(one)]));
  const indexes = new Set([...places.keys()].map((key) => computeCoordinatorPartition(key, partitions.length)));
  const offsets = Math.floor(LAST_OFFSETS / Math.min(indexes.size, MOST_PARTITIONS));
  let found: Archived[] = [];
  for (const index of indexes)
    for await (const { key, value, timeMs: writtenMs } of recordsAbout(groupId, SHARE_STATE_TOPIC, index, kafka, offsets)) {
      const record = readShareRecord(key, value);
      const place = record && places.get(formatShareCoordinatorKey(record.key));
      if (record === undefined || place === undefined) continue;
      // A reset of the group's offsets delivers the later records again.
      const startOffset = Number(record.value?.startOffset ?? -1);
      if (record.value === null || (record.kind === 'ShareSnapshot' && record.value.stateBatches.length === 0))
        found = found.filter((one) => one.place !== place || one.lastOffset < startOffset);
      // The coordinator also writes snapshots of idle partitions.
      const timeMs = record.kind === 'ShareSnapshot' ? Number(record.value?.createTimestamp) : writtenMs;
      for (const { firstOffset, lastOffset, deliveryState, deliveryCount } of record.value?.stateBatches ?? [])
        if (deliveryState === ARCHIVED && deliveryCount > 1)
          found.push({ place, firstOffset: Number(firstOffset), lastOffset: Number(lastOffset), deliveryCount, timeMs });
    }
  const fromMs = recentFromMs(inquiry);
  // A clear also resets an advanced clock, so the records of an earlier test may have later times.
  const cleared = progress.filter(({ topic }) => inquiry.removed.cleared(topic) > 0);
  const starts = new Map(cleared.map((one) => [toPartitionKey(one), one.startOffset ?? 0]));
  return found.filter(({ timeMs, place, lastOffset }) => timeMs > fromMs && lastOffset >= (starts.get(place) ?? 0));
}
