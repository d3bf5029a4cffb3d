/** Lists offsets of partitions from their leaders. */
import { ErrorCode } from '../wire/generated/errors.ts';
import { groupBy } from '../basics/grouped-by.ts';
import type { Kafka } from './kafka.ts';
import { askEachBroker } from './refused.ts';
import { CONSUMER_REPLICA_ID, DEBUGGING_REPLICA_ID, NO_LEADER } from '../wire/special-values.ts';
import { formatPartitionName } from '../wire/topic-name.ts';

export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** The key of a partition in maps. */
export const placeOf = ({ topic, partition }: TopicPartition): string => formatPartitionName(topic, partition);

export function byPlace(a: TopicPartition, b: TopicPartition): number {
  if (a.topic !== b.topic) return a.topic < b.topic ? -1 : 1;
  return a.partition - b.partition;
}

/** Groups partitions by topic, for requests. */
export const byTopic = <P extends TopicPartition>(
  partitions: readonly P[],
): readonly (readonly [topic: string, partitions: P[]])[] => [...groupBy(partitions, ({ topic }) => topic)];

/** The kind of end offset: last stable offset, high watermark, or log end offset. */
export type End = 'read_uncommitted' | 'read_committed' | 'log_end';

/**
 * Returns the offset of the first record in each partition with this timestamp or a later one, or -1 if there is no such record.
 * The keys come from `placeOf`. Special timestamps select the start or end of the log. Omits partitions whose leader does not
 * respond.
 */
export async function offsetsAt(
  kafka: Kafka,
  partitions: readonly TopicPartition[],
  timestamp: number,
  end: End = 'read_uncommitted',
): Promise<ReadonlyMap<string, number>> {
  if (partitions.length === 0) return new Map();
  const names = byTopic(partitions).map(([name]) => ({ name }));
  const { topics } = await kafka.any('metadata', { topics: names, allowAutoTopicCreation: false });
  const leaders = new Map(
    topics.flatMap(({ name, partitions: all }) =>
      all.map(({ partitionIndex, leaderId }) => [placeOf({ topic: name ?? '', partition: partitionIndex }), leaderId]),
    ),
  );
  return offsetsOfLeaders(kafka, partitions, (one) => leaders.get(placeOf(one)) ?? -1, timestamp, end);
}

/** Like `offsetsAt`, for callers that already have the leaders. */
export async function offsetsOfLeaders<P extends TopicPartition>(
  kafka: Kafka,
  partitions: readonly P[],
  leaderOf: (partition: P) => number,
  timestamp: number,
  end: End,
): Promise<ReadonlyMap<string, number>> {
  // Brokers reject duplicate partitions in a request.
  const led = groupBy(new Map(partitions.map((one) => [placeOf(one), one])).values(), leaderOf);
  led.delete(NO_LEADER);
  const found = new Map<string, number>();
  await askEachBroker(led.keys(), async (leader) => {
    const request = {
      replicaId: end === 'log_end' ? DEBUGGING_REPLICA_ID : CONSUMER_REPLICA_ID,
      isolationLevel: end === 'read_committed' ? 1 : 0,
      topics: byTopic(led.get(leader) ?? []).map(([name, of]) => ({
        name,
        partitions: of.map(({ partition }) => ({ partitionIndex: partition, timestamp })),
      })),
    };
    const { topics } = await kafka.broker(leader, 'listOffsets', request, { awaitsLeader: true });
    for (const { name, partitions: told } of topics)
      for (const { partitionIndex, offset, errorCode } of told)
        if (errorCode === ErrorCode.NONE) found.set(placeOf({ topic: name, partition: partitionIndex }), Number(offset));
  });
  return found;
}
