/** Finds the leaders of partitions, and asks them where to read. Source: Java's OffsetFetcher. */
import { ErrorCode } from '../../wire/generated/errors.ts';
import { groupBy } from '../../basics/grouped-by.ts';
import { LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import type { Kafka } from '../kafka.ts';
import { contradicts, type Leader, leadersIn, seenLeaders } from '../leaders.ts';
import { byTopic, placeOf, type TopicPartition } from '../partition-offsets.ts';
import { Retries } from '../retries.ts';
import { unreadable } from './fetch.ts';
import { CONSUMER_REPLICA_ID } from '../../wire/special-values.ts';

/** Returns a function that gives the leader of each of these partitions, or the error code that explains why it has none. */
export async function leadersOf(
  kafka: Kafka,
  partitions: readonly TopicPartition[],
  ask = kafka.any,
): Promise<(partition: TopicPartition) => Leader | number> {
  const names = byTopic(partitions).map(([name]) => ({ name }));
  const { brokers, topics } = await ask('metadata', { topics: names, allowAutoTopicCreation: false });
  // A broker that has just started knows neither brokers nor topics.
  if (brokers.length === 0) return () => ErrorCode.LEADER_NOT_AVAILABLE;
  const found = new Map<string | null, { readonly errorCode: number; readonly leaders: readonly Leader[] }>();
  for (const topic of topics) found.set(topic.name, { errorCode: topic.errorCode, leaders: await leadersIn(kafka, topic) });
  return ({ topic, partition }) => {
    const leader = found.get(topic)?.leaders[partition];
    if (leader === undefined) return found.get(topic)?.errorCode || ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    return leader.nodeId < 0 ? ErrorCode.LEADER_NOT_AVAILABLE : leader;
  };
}

interface OfLeader extends TopicPartition {
  readonly currentLeaderEpoch: number;
}

/** `offset` and `leaderEpoch` count only if there is no error. */
export interface FoundOffset {
  readonly errorCode: number;
  readonly offset: number;
  readonly leaderEpoch: number;
}

type FoundOffsets = (partition: TopicPartition) => FoundOffset;

function lookupIn(found: readonly (readonly [string, FoundOffset])[]): FoundOffsets {
  const byPlace = new Map(found);
  const omitted = { errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, offset: -1, leaderEpoch: -1 };
  return (partition) => byPlace.get(placeOf(partition)) ?? omitted;
}

/** Finds the first offset with a timestamp or a later one. A time after the last record gives the end of the partition. */
export async function listOffsets(
  kafka: Kafka,
  leader: number,
  wanted: readonly (OfLeader & { readonly timestamp: number })[],
  isolationLevel: number,
): Promise<FoundOffsets> {
  const list = async (partitions: typeof wanted): Promise<FoundOffsets> => {
    if (partitions.length === 0) return lookupIn([]);
    const { topics } = await kafka.broker(leader, 'listOffsets', {
      replicaId: CONSUMER_REPLICA_ID,
      isolationLevel,
      topics: byTopic(partitions).map(([name, ofTopic]) => ({
        name,
        partitions: ofTopic.map((one) => ({ ...one, partitionIndex: one.partition })),
      })),
    });
    return lookupIn(
      topics.flatMap(({ name: topic, partitions: told }) =>
        told.map(({ partitionIndex: partition, errorCode, offset, leaderEpoch }) => [
          placeOf({ topic, partition }),
          { errorCode, offset: Number(offset), leaderEpoch },
        ]),
      ),
    );
  };
  // The ends come first: otherwise a record that arrives between the two requests would be skipped.
  const ends = await list(wanted.flatMap((one) => (one.timestamp < 0 ? [] : [{ ...one, timestamp: LATEST_TIMESTAMP }])));
  const found = await list(wanted);
  return (partition) => {
    const one = found(partition);
    return one.errorCode === ErrorCode.NONE && one.offset < 0 ? ends(partition) : one;
  };
}

/** Finds the offset at which each `leaderEpoch` ends in the leader's log. Both results are -1 if the log has no such epoch. */
export async function epochEnds(
  kafka: Kafka,
  leader: number,
  wanted: readonly (OfLeader & { readonly leaderEpoch: number })[],
): Promise<FoundOffsets> {
  const { topics } = await kafka.broker(leader, 'offsetForLeaderEpoch', {
    replicaId: CONSUMER_REPLICA_ID,
    topics: byTopic(wanted).map(([topic, partitions]) => ({ topic, partitions })),
  });
  return lookupIn(
    topics.flatMap(({ topic, partitions }) =>
      partitions.map(({ partition, errorCode, endOffset, leaderEpoch }) => [
        placeOf({ topic, partition }),
        { errorCode, offset: Number(endOffset), leaderEpoch },
      ]),
    ),
  );
}

/** Like `listOffsets`, by partition of one topic. Follows the leaders until the timeout, and then throws a Refusal. */
export async function offsetsForTime(
  kafka: Kafka,
  { topic, partitions }: { readonly topic: string; readonly partitions: readonly number[] },
  timestamp: number,
  { isolationLevel, timeoutMs }: { readonly isolationLevel: number; readonly timeoutMs: number },
): Promise<Map<number, number>> {
  const all = [...new Set(partitions)].map((partition) => ({ topic, partition }));
  const seen = seenLeaders(kafka);
  return new Retries(kafka, timeoutMs).run(async () => {
    const leaderOf = await leadersOf(kafka, all);
    const wanted = all.map((one) => {
      const leader = leaderOf(one);
      if (typeof leader === 'number') throw unreadable(one, leader);
      if (!contradicts(leader, seen.get(placeOf(one)))) seen.set(placeOf(one), leader);
      return { ...one, nodeId: leader.nodeId, currentLeaderEpoch: leader.epoch, timestamp };
    });
    const offsets = new Map(partitions.map((partition) => [partition, -1]));
    const answers = [...groupBy(wanted, ({ nodeId }) => nodeId)].map(async ([nodeId, led]) => {
      const found = await listOffsets(kafka, nodeId, led, isolationLevel);
      for (const one of led) {
        const { errorCode, offset } = found(one);
        if (errorCode !== ErrorCode.NONE) throw unreadable(one, errorCode);
        offsets.set(one.partition, offset);
      }
    });
    await Promise.all(answers);
    return offsets;
  });
}
