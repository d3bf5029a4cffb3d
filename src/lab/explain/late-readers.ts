/**
 * Finds consumers that skipped the records of a topic, in the recorded requests. These consumers
 * may have ended.
 */
import { formatCountWithNoun } from '../../basics/plural.ts';
import type { Kafka } from '../../client/kafka.ts';
import { fetchTopics } from '../../client/metadata.ts';
import { listOffsetsAtTimestamp, toPartitionKey } from '../../client/partition-offsets.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import {
  type FetchPosition,
  listEndLookupPartitions,
  readFetchPositions,
} from '../requests/consumer-positions.ts';
import type { RecordedRequest } from '../requests/recorded-request.ts';
import { type CandidateCause, formatNameList } from '../../inspect/explain/cause.ts';
import { CONSUMER_START_AT_LOG_END_ADVICE } from '../../inspect/explain/lag.ts';

/**
 * Reports a consumer that began at the end: it asked for the latest offset of a partition, and all
 * its fetches ask for the offset after the last record. The fetches alone would not prove it: the
 * consumer may have continued after a committed offset, or its first fetches may have left the
 * recording.
 */
export async function explainConsumersStartedAtEnd(
  topic: string,
  requests: readonly RecordedRequest[],
  kafka: Kafka,
): Promise<readonly CandidateCause[]> {
  const topicsById = new Map((await fetchTopics(kafka)).map((entry) => [entry.topicId, entry]));
  const endLookupKeys = new Set<string>();
  const lowestPositionByPartition = new Map<number, FetchPosition & { clientId: string }>();

  for (const { api, request, clientId } of requests.filter(({ topics }) =>
    topics.includes(topic),
  )) {
    if (typeof request !== 'object' || request === null) continue;

    if (api === 'ListOffsets') {
      for (const name of listEndLookupPartitions(request)) endLookupKeys.add(`${name} ${clientId}`);
    } else if (api === 'Fetch') {
      for (const position of readFetchPositions(request, topicsById)) {
        const lowestOffset = lowestPositionByPartition.get(position.partition)?.offset ?? Infinity;
        if (position.topic !== topic || position.offset >= lowestOffset) continue;
        lowestPositionByPartition.set(position.partition, { ...position, clientId });
      }
    }
  }

  const positions = [...lowestPositionByPartition.values()];
  const [startOffsets, endOffsets] = await Promise.all([
    listOffsetsAtTimestamp(kafka, positions, EARLIEST_TIMESTAMP),
    listOffsetsAtTimestamp(kafka, positions, LATEST_TIMESTAMP),
  ]);

  const countSkippedRecords = (position: FetchPosition): number =>
    position.offset - (startOffsets.get(toPartitionKey(position)) ?? Infinity);
  const positionsAtEnd = positions.filter(
    (position) =>
      endLookupKeys.has(`${position.partitionName} ${position.clientId}`) &&
      position.offset === endOffsets.get(toPartitionKey(position)) &&
      countSkippedRecords(position) > 0,
  );
  const [firstPosition] = positionsAtEnd;
  if (firstPosition === undefined) return [];

  const partitionNames = positionsAtEnd.map(({ partitionName }) => partitionName);
  const skippedCount = countSkippedRecords(firstPosition);
  return [
    {
      basis: 'seen',
      isConsumerPositionLost: true,
      cause: CONSUMER_START_AT_LOG_END_ADVICE.formatCause(formatNameList(partitionNames)),
      evidence: `${firstPosition.clientId} read from offset ${firstPosition.offset} on; the partition already had ${formatCountWithNoun(skippedCount, 'record')}`,
      remedy: CONSUMER_START_AT_LOG_END_ADVICE.remedy,
    },
  ];
}
