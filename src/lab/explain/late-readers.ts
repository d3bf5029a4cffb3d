/**
 * Finds consumers that skipped the records of a topic, in the recorded requests. These consumers
 * may have ended.
 */
import { formatCountWithNoun } from '../../basics/plural.ts';
import type { Kafka } from '../../client/kafka.ts';
import { fetchTopics } from '../../client/metadata.ts';
import { listOffsetsAtTimestamp, toPartitionKey } from '../../client/partition-offsets.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import type { RecordedRequest } from '../requests/recorded-request.ts';
import { type Cause, formatNameList } from '../../inspect/explain/cause.ts';
import { STARTED_AT_END_ADVICE } from '../../inspect/explain/lag.ts';

interface FetchRequest {
  readonly topics: readonly {
    readonly topic?: string;
    readonly topicId?: string;
    readonly partitions: readonly { readonly partition: number; readonly fetchOffset: number }[];
  }[];
}

interface ListOffsetsRequest {
  readonly topics: readonly {
    readonly name: string;
    readonly partitions: readonly {
      readonly partitionIndex: number;
      readonly timestamp: number | string;
    }[];
  }[];
}

interface ConsumerPosition {
  readonly partition: number;
  readonly fetchOffset: number;
  readonly clientId: string;
}

/**
 * A consumer began at the end if it asked for the latest offset of a partition, and all fetches ask
 * for the offset after its last record. Without the first condition, it may have continued after a
 * committed offset, or its first fetches may no longer be recorded.
 */
export async function explainConsumersStartedAtEnd(
  topic: string,
  requests: readonly RecordedRequest[],
  kafka: Kafka,
): Promise<readonly Cause[]> {
  const topicId = (await fetchTopics(kafka)).find(({ name }) => name === topic)?.topicId;
  const earliestFetchByPartition = new Map<number, ConsumerPosition>();
  const latestOffsetLookups = new Set<string>();
  for (const { api, topics, request, clientId } of requests) {
    if (!topics.includes(topic)) continue;
    if (api === 'ListOffsets') {
      for (const { name, partitions } of (request as ListOffsetsRequest | undefined)?.topics ??
        []) {
        for (const { partitionIndex, timestamp } of name === topic ? partitions : []) {
          if (Number(timestamp) === LATEST_TIMESTAMP) {
            latestOffsetLookups.add(`${partitionIndex} ${clientId}`);
          }
        }
      }
    }
    if (api !== 'Fetch') continue;
    for (const fetchTopic of (request as FetchRequest | undefined)?.topics ?? []) {
      for (const { partition, fetchOffset } of fetchTopic.topic === topic ||
      fetchTopic.topicId === topicId
        ? fetchTopic.partitions
        : []) {
        if (fetchOffset < (earliestFetchByPartition.get(partition)?.fetchOffset ?? Infinity)) {
          earliestFetchByPartition.set(partition, { partition, fetchOffset, clientId });
        }
      }
    }
  }
  const partitions = [...earliestFetchByPartition.keys()].map((partition) => ({
    topic,
    partition,
  }));
  const [startOffsets, endOffsets] = await Promise.all([
    listOffsetsAtTimestamp(kafka, partitions, EARLIEST_TIMESTAMP),
    listOffsetsAtTimestamp(kafka, partitions, LATEST_TIMESTAMP),
  ]);
  const getLogStartOffset = ({ partition }: ConsumerPosition): number =>
    startOffsets.get(toPartitionKey({ topic, partition })) ?? Infinity;
  const positionsAtEnd = [...earliestFetchByPartition.values()].filter(
    (position) =>
      latestOffsetLookups.has(`${position.partition} ${position.clientId}`) &&
      position.fetchOffset ===
        endOffsets.get(toPartitionKey({ topic, partition: position.partition })) &&
      position.fetchOffset > getLogStartOffset(position),
  );
  const [firstPosition] = positionsAtEnd;
  if (firstPosition === undefined) return [];
  return [
    {
      basis: 'seen',
      cause: STARTED_AT_END_ADVICE.cause(
        formatNameList(positionsAtEnd.map(({ partition }) => toPartitionKey({ topic, partition }))),
      ),
      evidence: `${firstPosition.clientId} read from offset ${firstPosition.fetchOffset} on; the partition already had ${formatCountWithNoun(firstPosition.fetchOffset - getLogStartOffset(firstPosition), 'record')}`,
      remedy: STARTED_AT_END_ADVICE.remedy,
    },
  ];
}
