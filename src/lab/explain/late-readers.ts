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
import { type CandidateCause, formatNameList } from '../../inspect/explain/cause.ts';
import { CONSUMER_START_AT_LOG_END_ADVICE } from '../../inspect/explain/lag.ts';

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
): Promise<readonly CandidateCause[]> {
  const topicId = (await fetchTopics(kafka)).find(({ name }) => name === topic)?.topicId;
  const topicRequests = requests.filter(({ topics }) => topics.includes(topic));
  const latestOffsetLookups = collectLatestOffsetLookups(topicRequests, topic);
  const earliestFetchByPartition = findEarliestFetches(topicRequests, topic, topicId);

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

  const partitionNames = positionsAtEnd.map(({ partition }) =>
    toPartitionKey({ topic, partition }),
  );
  const skippedCount = firstPosition.fetchOffset - getLogStartOffset(firstPosition);
  return [
    {
      // The cluster shows this cause, so it is not a guess.
      basis: 'seen',
      isConsumerPositionLost: true,
      cause: CONSUMER_START_AT_LOG_END_ADVICE.formatCause(formatNameList(partitionNames)),
      evidence: `${firstPosition.clientId} read from offset ${firstPosition.fetchOffset} on; the partition already had ${formatCountWithNoun(skippedCount, 'record')}`,
      remedy: CONSUMER_START_AT_LOG_END_ADVICE.remedy,
    },
  ];
}

/** Each entry is a partition's index and the id of a client that asked for its latest offset. */
function collectLatestOffsetLookups(
  requests: readonly RecordedRequest[],
  topic: string,
): ReadonlySet<string> {
  const lookups = new Set<string>();
  for (const { api, request, clientId } of requests) {
    if (api !== 'ListOffsets') continue;

    const requestedTopics = (request as ListOffsetsRequest | undefined)?.topics ?? [];
    const requestedPartitions = requestedTopics
      .filter(({ name }) => name === topic)
      .flatMap(({ partitions }) => partitions);
    for (const { partitionIndex, timestamp } of requestedPartitions) {
      if (Number(timestamp) === LATEST_TIMESTAMP) lookups.add(`${partitionIndex} ${clientId}`);
    }
  }

  return lookups;
}

function findEarliestFetches(
  requests: readonly RecordedRequest[],
  topic: string,
  topicId: string | undefined,
): ReadonlyMap<number, ConsumerPosition> {
  const earliestFetchByPartition = new Map<number, ConsumerPosition>();
  for (const { api, request, clientId } of requests) {
    if (api !== 'Fetch') continue;

    const requestedTopics = (request as FetchRequest | undefined)?.topics ?? [];
    const fetchedPartitions = requestedTopics
      .filter((fetchTopic) => fetchTopic.topic === topic || fetchTopic.topicId === topicId)
      .flatMap(({ partitions }) => partitions);
    for (const { partition, fetchOffset } of fetchedPartitions) {
      const earliestOffset = earliestFetchByPartition.get(partition)?.fetchOffset ?? Infinity;
      if (fetchOffset < earliestOffset) {
        earliestFetchByPartition.set(partition, { partition, fetchOffset, clientId });
      }
    }
  }

  return earliestFetchByPartition;
}
