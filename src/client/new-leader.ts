/**
 * Retries requests to a new leader. A broker's metadata names it as the leader of a new partition
 * shortly before it serves that partition.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import type { ApiResponse, Kafka } from './kafka.ts';
import { toPartitionKey } from './partition-offsets.ts';
import { RetryBackoff } from './retries.ts';

const TIMEOUT_MS = 2000;
const INITIAL_BACKOFF_MS = 10;

export type LeaderResponse = ApiResponse<'produce' | 'listOffsets' | 'deleteRecords'>;

/**
 * Repeats `sendRequest` while the broker refuses a partition that it leads according to its own
 * metadata.
 */
export async function retryUntilLeaderReady<A extends LeaderResponse>(
  kafka: Kafka,
  nodeId: number,
  sendRequest: () => Promise<A>,
): Promise<A> {
  const retries = new RetryBackoff(kafka, TIMEOUT_MS, INITIAL_BACKOFF_MS);
  for (; ; await retries.pause()) {
    const response = await sendRequest();
    const notLeaderResults = listPartitionResults(response).filter(
      ({ errorCode }) => errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER,
    );
    if (notLeaderResults.length === 0 || retries.isExpired) return response;

    const rejectedKeys = new Set(notLeaderResults.map(toPartitionKey));
    const topicNames = new Set(notLeaderResults.map(({ topic }) => topic));
    const { topics } = await kafka.sendToBroker(nodeId, 'metadata', {
      topics: Array.from(topicNames, (name) => ({ name })),
      allowAutoTopicCreation: false,
    });

    const leadsRejectedPartition = topics.some(({ name, partitions }) =>
      partitions.some(({ leaderId, partitionIndex: partition }) => {
        if (leaderId !== nodeId) return false;
        return rejectedKeys.has(toPartitionKey({ topic: name ?? '', partition }));
      }),
    );
    if (!leadsRejectedPartition) return response;
  }
}

const listPartitionResults = (response: LeaderResponse) => {
  if ('responses' in response) {
    return response.responses.flatMap(({ name: topic, partitionResponses }) =>
      partitionResponses.map(({ index: partition, errorCode }) => ({
        topic,
        partition,
        errorCode,
      })),
    );
  }

  return response.topics.flatMap(({ name: topic, partitions }) =>
    partitions.map(({ partitionIndex: partition, errorCode }) => ({ topic, partition, errorCode })),
  );
};
