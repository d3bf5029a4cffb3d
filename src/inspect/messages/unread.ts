/** Corrects the lag of a group by the offsets that consumers never deliver: transaction markers and aborted records. */
import type { GroupDescription } from '../../admin/group-kinds.ts';
import type { Progress } from '../../admin/groups.ts';
import type { Kafka } from '../../client/kafka.ts';
import { groupBy } from '../../basics/grouped-by.ts';
import { Refusal } from '../../wire/refusal.ts';
import type { ReadablePartition } from './records.ts';
import { remotePartitions } from './remote-partitions.ts';

/** After this number of unread records in a partition, each further offset counts as a record. */
const MOST_COUNTED = 100;

export interface Unread extends Progress {
  /** The offset of the first unread record, if it is known. */
  readonly firstUnread?: number | undefined;
}

export async function unreadIn(
  { type }: GroupDescription,
  progress: readonly Progress[],
  kafka: Kafka,
): Promise<readonly Unread[]> {
  // The broker itself computes the lag of a share group.
  if (type === 'share') return progress;
  const corrected = new Map<Progress, Unread>();
  const reading = { signal: new AbortController().signal, rate: kafka.readRate };
  const behind = progress.filter(({ lag }) => (lag ?? 0) > 0);
  for (const [topic, all] of groupBy(behind, (one) => one.topic)) {
    try {
      const { partitions } = await remotePartitions(
        kafka,
        topic,
        all.map(({ partition }) => partition),
        reading,
      );
      for (const one of all) {
        const partition = partitions.find(({ index }) => index === one.partition);
        if (partition !== undefined) corrected.set(one, await unreadOf(one, partition));
      }
    } catch (error) {
      // If the records cannot be read, the lag stays too high rather than too low.
      if (!(error instanceof Refusal)) throw error;
    }
  }
  return progress.map((one) => corrected.get(one) ?? one);
}

/** Also leaves out deleted records, since Kafka does not move a group when they are deleted. */
export function unreadBy(group: GroupDescription, progress: readonly Progress[], kafka: Kafka): Promise<readonly Progress[]> {
  const remaining = progress.map((one) => {
    const deleted = one.committedOffset < 0 ? 0 : Math.max(0, (one.startOffset ?? 0) - one.committedOffset);
    return { ...one, lag: one.lag === null ? null : Math.max(0, one.lag - deleted) };
  });
  return unreadIn(group, group.type === 'share' ? progress : remaining, kafka);
}

async function unreadOf(progress: Progress, partition: ReadablePartition): Promise<Unread> {
  const from = Math.max(progress.committedOffset, progress.startOffset ?? 0);
  const to = progress.endOffset ?? from;
  const transactionOf = partition.transactionsIn(from, to);
  let lag = progress.lag ?? 0;
  let records = 0;
  let firstUnread: number | undefined;
  for await (const batch of partition.log.readBatches(from)) {
    if (batch.baseOffset >= to) break;
    const first = Math.max(from, batch.baseOffset);
    const count = Math.min(to, batch.lastOffset + 1) - first;
    if (batch.isControl || transactionOf(batch) === 'aborted') lag -= count;
    else {
      firstUnread ??= first;
      records += count;
      if (records >= MOST_COUNTED) break;
    }
  }
  return { ...progress, lag, firstUnread };
}
