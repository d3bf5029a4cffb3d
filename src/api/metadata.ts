/**
 * Metadata, versions 0 to 13: returns topics, the leaders of their partitions, and the addresses of brokers.
 *
 * - A null list of topics stands for all topics, and an empty list for no topics. In version 0, an empty list stands for all
 *   topics.
 * - Topics have ids from version 12 on (KIP-516). If a request contains an id, it ignores names.
 * - A missing topic is created if both the request (version 4) and auto.create.topics.enable allow it. This response still
 *   contains UNKNOWN_TOPIC_OR_PARTITION for the topic, as in Apache Kafka, or the error of the older release.
 * - A partition without a live leader has LEADER_NOT_AVAILABLE. If the leader lacks the client's listener, the error is
 *   LISTENER_NOT_FOUND (version 6).
 * - Version 0 omits replicas that are not alive, and returns REPLICA_NOT_AVAILABLE.
 * - Topics are listed in the order of the request. If all topics are requested, they are listed in the order of their creation.
 */
import type { TopicImage } from '../machine/metadata/topic-image.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { INTERNAL_TOPICS, topicNameError } from '../wire/topic-name.ts';
import { ZERO_UUID } from '../wire/uuid.ts';
import { CLUSTER_OPERATIONS, NOT_ASKED, TOPIC_OPERATIONS } from './shared/authorized-operations.ts';
import { createTopicsLater } from './shared/auto-topic-creation.ts';
import type { Context, Handler, Request, Response } from './context.ts';
import { BrokerView, NO_BROKER, aliveBrokers, controllerFor } from './shared/partition-view.ts';

type TopicAnswer = Response<'metadata'>['topics'][number];
type PartitionAnswer = TopicAnswer['partitions'][number];

export const metadata: Handler<'metadata'> = (request, context) => {
  const { apiVersion } = context;
  const refused = isMalformed(request, apiVersion);
  if (refused) return refusal(request);
  const clusterOperations = request.includeClusterAuthorizedOperations && apiVersion <= 10 ? CLUSTER_OPERATIONS : NOT_ASKED;
  return {
    brokers: aliveBrokers(context),
    clusterId: context.clusterId,
    controllerId: controllerFor(context),
    topics: topicAnswers(request, context),
    clusterAuthorizedOperations: clusterOperations,
  };
};

function isMalformed(request: Request<'metadata'>, apiVersion: number): boolean {
  if (apiVersion >= 12 || request.topics === null) return false;
  return request.topics.some((topic) => topic.name === null || topic.topicId !== ZERO_UUID);
}

function refusal(request: Request<'metadata'>): { brokers: []; topics: TopicAnswer[]; errorCode: number } {
  const errorCode = ErrorCode.INVALID_REQUEST;
  const topics = (request.topics ?? []).map(({ name, topicId }) => ({ name: name ?? '', topicId, errorCode, partitions: [] }));
  return { brokers: [], topics, errorCode };
}

function topicAnswers(request: Request<'metadata'>, context: Context): TopicAnswer[] {
  const { image, apiVersion } = context;
  const view = new BrokerView(context);
  const operations = request.includeTopicAuthorizedOperations ? TOPIC_OPERATIONS : NOT_ASKED;
  const known = (topic: TopicImage): TopicAnswer => knownTopic(topic, view, apiVersion, operations);
  if (request.topics === null || (apiVersion === 0 && request.topics.length === 0)) {
    return [...image.topicsByName.values()].map(known);
  }
  const ids = new Set(request.topics.map((topic) => topic.topicId).filter((id) => id !== ZERO_UUID));
  if (ids.size > 0) {
    return [...ids].map((id) => {
      const topic = image.topicsById.get(id);
      return topic === undefined ? unknownId(id) : known(topic);
    });
  }
  const names = new Set(request.topics.map((topic) => topic.name ?? ''));
  context.connection.askedTopic = request.topics[0]?.name ?? context.connection.askedTopic;
  const missing = [...names].filter((name) => !image.topicsByName.has(name));
  if (missing.length > 0) context.connection.missingTopic = missing[0];
  const isCreating = missing.length > 0 && request.allowAutoTopicCreation && context.configs.boolean('auto.create.topics.enable');
  if (isCreating) {
    const creatable = missing.filter((name) => topicNameError(name) === null);
    if (creatable.length > 0) createTopicsLater(creatable, context);
  }
  const absentError = (isCreating && context.olderRelease?.creatingTopicError) || ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  return [...names].map((name) => {
    const topic = image.topicsByName.get(name);
    return topic === undefined ? unknownName(name, absentError, operations) : known(topic);
  });
}

function unknownId(topicId: string): TopicAnswer {
  return { errorCode: ErrorCode.UNKNOWN_TOPIC_ID, name: null, topicId, isInternal: false, partitions: [] };
}

function unknownName(name: string, absentError: ErrorCode, operations: number): TopicAnswer {
  const errorCode = topicNameError(name) === null ? absentError : ErrorCode.INVALID_TOPIC_EXCEPTION;
  return { errorCode, name, isInternal: INTERNAL_TOPICS.has(name), partitions: [], topicAuthorizedOperations: operations };
}

function knownTopic(topic: TopicImage, view: BrokerView, apiVersion: number, operations: number): TopicAnswer {
  const partitions: PartitionAnswer[] = [];
  for (const partition of topic.partitions.values()) {
    const replicaNodes = apiVersion === 0 ? view.aliveOf(partition.replicas) : partition.replicas;
    const isrNodes = apiVersion === 0 ? view.aliveOf(partition.isr) : partition.isr;
    const reachable = view.isAlive(partition.leader);
    const complete = replicaNodes.length === partition.replicas.length && isrNodes.length === partition.isr.length;
    partitions.push({
      errorCode: reachable
        ? complete
          ? ErrorCode.NONE
          : ErrorCode.REPLICA_NOT_AVAILABLE
        : leaderError(partition.leader, view, apiVersion),
      partitionIndex: partition.index,
      leaderId: reachable ? partition.leader : NO_BROKER,
      leaderEpoch: partition.leaderEpoch,
      replicaNodes,
      isrNodes,
      offlineReplicas: view.offlineReplicas(partition),
    });
  }
  return {
    errorCode: ErrorCode.NONE,
    name: topic.name,
    topicId: topic.id,
    isInternal: INTERNAL_TOPICS.has(topic.name),
    partitions,
    topicAuthorizedOperations: operations,
  };
}

function leaderError(leader: number, view: BrokerView, apiVersion: number): number {
  return view.isRegistered(leader) && apiVersion >= 6 ? ErrorCode.LISTENER_NOT_FOUND : ErrorCode.LEADER_NOT_AVAILABLE;
}
