/**
 * DescribeTopicPartitions, version 0 (KIP-966): returns topics with their eligible leader replicas,
 * sorted by name, in pages.
 *
 * - A request without topics stands for all topics.
 * - A page contains up to responsePartitionLimit partitions, and at most
 *   max.request.partition.size.limit. The cursor contains the start of the next page.
 * - If the cursor has a negative partition, or a topic that the request does not list, every topic
 *   gets INVALID_REQUEST.
 */
import type { TopicImage } from '../machine/metadata/topic-image.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { INTERNAL_TOPICS, findTopicNameError } from '../wire/topic-name.ts';
import { ALL_TOPIC_OPERATIONS } from './shared/authorized-operations.ts';
import type { RequestContext, Handler, Request, Response } from './context.ts';
import { BrokerLivenessLookup } from './shared/partition-view.ts';
import { NO_BROKER } from '../wire/special-values.ts';

type TopicResponse = Response<'describeTopicPartitions'>['topics'][number];
type PartitionResponse = TopicResponse['partitions'][number];

export const describeTopicPartitions: Handler<'describeTopicPartitions'> = (request, context) => {
  const { cursor } = request;
  const isForAllTopics = request.topics.length === 0;
  const requestedNames = isForAllTopics
    ? context.image.topicsByName.keys()
    : new Set(request.topics.map((topic) => topic.name));
  const names = [...requestedNames]
    .filter((name) => cursor === null || name >= cursor.topicName)
    .sort();

  const isCursorTopicMissing =
    cursor !== null && !isForAllTopics && !names.includes(cursor.topicName);
  if (isCursorTopicMissing || (cursor !== null && cursor.partitionIndex < 0)) {
    return buildInvalidCursorResponse(request);
  }

  return buildPage(names, request, context, isForAllTopics);
};

function buildInvalidCursorResponse(
  request: Request<'describeTopicPartitions'>,
): Response<'describeTopicPartitions'> {
  const errorCode = ErrorCode.INVALID_REQUEST;
  return {
    topics: request.topics.map(({ name }) => ({
      name,
      errorCode,
      isInternal: false,
      partitions: [],
    })),
  };
}

function buildPage(
  names: readonly string[],
  request: Request<'describeTopicPartitions'>,
  context: RequestContext,
  isForAllTopics: boolean,
): Response<'describeTopicPartitions'> {
  const brokerView = new BrokerLivenessLookup(context);
  const topics: TopicResponse[] = [];
  const maxPartitions = context.configs.int('max.request.partition.size.limit');
  let remainingPartitions = Math.max(Math.min(maxPartitions, request.responsePartitionLimit), 1);

  for (const name of names) {
    if (remainingPartitions === 0) {
      return { topics, nextCursor: { topicName: name, partitionIndex: 0 } };
    }

    const topic = context.image.topicsByName.get(name);
    if (topic === undefined) {
      if (!isForAllTopics) topics.push(buildUnknownTopicResponse(name));
      continue;
    }

    const startIndex = request.cursor?.topicName === name ? request.cursor.partitionIndex : 0;
    const partitions = describePartitions(topic, startIndex, remainingPartitions, brokerView);
    topics.push(buildTopicResponse(topic, partitions));

    const nextIndex = startIndex + partitions.length;
    if (nextIndex < topic.partitions.size) {
      return { topics, nextCursor: { topicName: name, partitionIndex: nextIndex } };
    }
    remainingPartitions -= partitions.length;
  }

  return { topics, nextCursor: null };
}

function describePartitions(
  topic: TopicImage,
  startIndex: number,
  limit: number,
  brokerView: BrokerLivenessLookup,
): PartitionResponse[] {
  const partitionResponses: PartitionResponse[] = [];
  const endIndex = Math.min(topic.partitions.size, startIndex + limit);

  for (let index = startIndex; index < endIndex; index++) {
    const partition = topic.partitions.get(index);
    if (partition === undefined) continue;

    partitionResponses.push({
      errorCode: ErrorCode.NONE,
      partitionIndex: index,
      leaderId: brokerView.isAlive(partition.leader) ? partition.leader : NO_BROKER,
      leaderEpoch: partition.leaderEpoch,
      replicaNodes: partition.replicas,
      isrNodes: partition.isr,
      offlineReplicas: brokerView.listOfflineReplicas(partition),
      eligibleLeaderReplicas: partition.elr,
      lastKnownElr: partition.lastKnownElr,
    });
  }

  return partitionResponses;
}

function buildTopicResponse(
  topic: TopicImage,
  partitions: readonly PartitionResponse[],
): TopicResponse {
  return {
    errorCode: ErrorCode.NONE,
    name: topic.name,
    topicId: topic.id,
    isInternal: INTERNAL_TOPICS.has(topic.name),
    partitions,
    topicAuthorizedOperations: ALL_TOPIC_OPERATIONS,
  };
}

function buildUnknownTopicResponse(name: string): TopicResponse {
  const errorCode =
    findTopicNameError(name) === null
      ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
      : ErrorCode.INVALID_TOPIC_EXCEPTION;

  return {
    errorCode,
    name,
    isInternal: INTERNAL_TOPICS.has(name),
    partitions: [],
    topicAuthorizedOperations: ALL_TOPIC_OPERATIONS,
  };
}
