/**
 * Metadata, versions 0 to 13: returns topics, the leaders of their partitions, and the addresses of
 * brokers.
 *
 * - A null list of topics stands for all topics, and an empty list for no topics. In version 0, an
 *   empty list stands for all topics.
 * - Topics have ids from version 12 on (KIP-516). If a request contains an id, it ignores names.
 * - A missing topic is created if both the request (version 4) and auto.create.topics.enable allow
 *   it. This response still contains UNKNOWN_TOPIC_OR_PARTITION for the topic, as in Apache Kafka,
 *   or the error of the older release.
 * - A partition without a live leader has LEADER_NOT_AVAILABLE. If the leader lacks the client's
 *   listener, the error is LISTENER_NOT_FOUND (version 6).
 * - Version 0 omits replicas that are not alive, and returns REPLICA_NOT_AVAILABLE.
 * - Topics are listed in the order of the request. If all topics are requested, they are listed in
 *   the order of their creation.
 */
import { mapStepwise, type StepwiseTask } from '../basics/stepwise.ts';
import type { TopicImage } from '../machine/metadata/topic-image.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { INTERNAL_TOPICS, findTopicNameError } from '../wire/topic-name.ts';
import { ZERO_UUID } from '../wire/uuid.ts';
import {
  ALL_CLUSTER_OPERATIONS,
  AUTHORIZED_OPERATIONS_OMITTED,
  ALL_TOPIC_OPERATIONS,
} from './shared/authorized-operations.ts';
import { createTopicsInBackground } from './shared/auto-topic-creation.ts';
import type { RequestContext, Request, Response } from './context.ts';
import {
  BrokerLivenessLookup,
  listAliveBrokers,
  chooseAdvertisedControllerId,
} from './shared/partition-view.ts';
import { createTimeSlicedHandler } from './shared/time-sliced-handler.ts';
import { NO_BROKER } from '../wire/special-values.ts';

type TopicMetadata = Response<'metadata'>['topics'][number];
type PartitionMetadata = TopicMetadata['partitions'][number];

/** The topics that a request names, each once. */
interface RequestedTopics {
  readonly usesTopicIds: boolean;
  /** Names or ids. */
  readonly keys: ReadonlySet<string>;
}

export const metadata = createTimeSlicedHandler<'metadata'>(function* (request, context) {
  const { apiVersion } = context;
  if (isMalformed(request, apiVersion)) return buildInvalidRequestResponse(request);

  const isForAllTopics =
    request.topics === null || (apiVersion === 0 && request.topics.length === 0);
  const requestedTopics = isForAllTopics
    ? undefined
    : yield* collectRequestedTopics(request.topics ?? []);

  // There is no `yield` between reading the brokers and the existing topics, so that both belong to
  // the same state of the cluster.
  const brokers = listAliveBrokers(context);
  const controllerId = chooseAdvertisedControllerId(context);
  const brokerView = new BrokerLivenessLookup(context);
  const describeTopic = (topic: TopicImage): TopicMetadata =>
    buildTopicMetadata(topic, brokerView, apiVersion, getTopicAuthorizedOperations(request));

  let topics: TopicMetadata[];
  if (requestedTopics === undefined) {
    topics = Array.from(context.image.topicsByName.values(), describeTopic);
  } else {
    const existingTopics = describeExistingTopics(requestedTopics, context, describeTopic);
    topics = yield* describeRequestedTopics(requestedTopics, existingTopics, request, context);
  }

  const clusterOperations =
    request.includeClusterAuthorizedOperations && apiVersion <= 10
      ? ALL_CLUSTER_OPERATIONS
      : AUTHORIZED_OPERATIONS_OMITTED;
  return {
    brokers,
    clusterId: context.clusterId,
    controllerId,
    topics,
    clusterAuthorizedOperations: clusterOperations,
  };
});

const getTopicAuthorizedOperations = (request: Request<'metadata'>): number =>
  request.includeTopicAuthorizedOperations ? ALL_TOPIC_OPERATIONS : AUTHORIZED_OPERATIONS_OMITTED;

function isMalformed(request: Request<'metadata'>, apiVersion: number): boolean {
  if (apiVersion >= 12 || request.topics === null) return false;
  return request.topics.some((topic) => topic.name === null || topic.topicId !== ZERO_UUID);
}

function buildInvalidRequestResponse(request: Request<'metadata'>): {
  brokers: [];
  topics: TopicMetadata[];
  errorCode: number;
} {
  const errorCode = ErrorCode.INVALID_REQUEST;
  const topics = (request.topics ?? []).map(({ name, topicId }) => ({
    name: name ?? '',
    topicId,
    errorCode,
    partitions: [],
  }));
  return { brokers: [], topics, errorCode };
}

function* collectRequestedTopics(
  topics: NonNullable<Request<'metadata'>['topics']>,
): StepwiseTask<RequestedTopics> {
  const usesTopicIds = topics.some(({ topicId }) => topicId !== ZERO_UUID);
  const keys = new Set<string>();

  for (const { name, topicId } of topics) {
    if (!usesTopicIds) keys.add(name ?? '');
    else if (topicId !== ZERO_UUID) keys.add(topicId);
    yield;
  }

  return { usesTopicIds, keys };
}

/**
 * Describes the requested topics that exist, by name or id. This function does not yield to other
 * clients. So it iterates over the requested or the existing topics, whichever are fewer, and a
 * huge request takes no longer than describing all topics.
 */
function describeExistingTopics(
  { usesTopicIds, keys }: RequestedTopics,
  { image }: RequestContext,
  describeTopic: (topic: TopicImage) => TopicMetadata,
): ReadonlyMap<string, TopicMetadata> {
  const topics = usesTopicIds ? image.topicsById : image.topicsByName;
  const candidateKeys = keys.size <= topics.size ? keys : topics.keys();

  const metadataByKey = new Map<string, TopicMetadata>();
  for (const key of candidateKeys) {
    const topic = topics.get(key);
    if (topic !== undefined && keys.has(key)) metadataByKey.set(key, describeTopic(topic));
  }
  return metadataByKey;
}

function* describeRequestedTopics(
  { usesTopicIds, keys }: RequestedTopics,
  existingTopics: ReadonlyMap<string, TopicMetadata>,
  request: Request<'metadata'>,
  context: RequestContext,
): StepwiseTask<TopicMetadata[]> {
  if (usesTopicIds) {
    return yield* mapStepwise(keys, (id) => existingTopics.get(id) ?? buildUnknownIdMetadata(id));
  }

  const { configs, olderRelease } = context;
  const shouldAutoCreate =
    existingTopics.size < keys.size &&
    request.allowAutoTopicCreation &&
    configs.boolean('auto.create.topics.enable');
  const creatingTopicError = shouldAutoCreate ? olderRelease?.autoCreationPendingError : undefined;
  const missingTopicError = creatingTopicError || ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;

  const missingNames: string[] = [];
  const topicResults = yield* mapStepwise(keys, (name) => {
    const topicMetadata = existingTopics.get(name);
    if (topicMetadata !== undefined) return topicMetadata;
    missingNames.push(name);
    return buildUnknownNameMetadata(name, missingTopicError, getTopicAuthorizedOperations(request));
  });

  const creatableNames = shouldAutoCreate
    ? missingNames.filter((name) => findTopicNameError(name) === null)
    : [];
  if (creatableNames.length > 0) createTopicsInBackground(creatableNames, context);
  return topicResults;
}

function buildUnknownIdMetadata(topicId: string): TopicMetadata {
  return {
    errorCode: ErrorCode.UNKNOWN_TOPIC_ID,
    name: null,
    topicId,
    isInternal: false,
    partitions: [],
  };
}

function buildUnknownNameMetadata(
  name: string,
  missingTopicError: ErrorCode,
  authorizedOperations: number,
): TopicMetadata {
  const errorCode =
    findTopicNameError(name) === null ? missingTopicError : ErrorCode.INVALID_TOPIC_EXCEPTION;
  return {
    errorCode,
    name,
    isInternal: INTERNAL_TOPICS.has(name),
    partitions: [],
    topicAuthorizedOperations: authorizedOperations,
  };
}

function buildTopicMetadata(
  topic: TopicImage,
  brokerView: BrokerLivenessLookup,
  apiVersion: number,
  authorizedOperations: number,
): TopicMetadata {
  const partitions: PartitionMetadata[] = [];
  for (const partition of topic.partitions.values()) {
    const replicaNodes =
      apiVersion === 0 ? brokerView.filterAlive(partition.replicas) : partition.replicas;
    const isrNodes = apiVersion === 0 ? brokerView.filterAlive(partition.isr) : partition.isr;
    const isLeaderReachable = brokerView.isAlive(partition.leader);
    const hasAllReplicas =
      replicaNodes.length === partition.replicas.length && isrNodes.length === partition.isr.length;

    let errorCode: number = ErrorCode.NONE;
    if (!isLeaderReachable) {
      errorCode = getUnreachableLeaderError(partition.leader, brokerView, apiVersion);
    } else if (!hasAllReplicas) {
      errorCode = ErrorCode.REPLICA_NOT_AVAILABLE;
    }

    partitions.push({
      errorCode,
      partitionIndex: partition.index,
      leaderId: isLeaderReachable ? partition.leader : NO_BROKER,
      leaderEpoch: partition.leaderEpoch,
      replicaNodes,
      isrNodes,
      offlineReplicas: brokerView.listOfflineReplicas(partition),
    });
  }

  return {
    errorCode: ErrorCode.NONE,
    name: topic.name,
    topicId: topic.id,
    isInternal: INTERNAL_TOPICS.has(topic.name),
    partitions,
    topicAuthorizedOperations: authorizedOperations,
  };
}

function getUnreachableLeaderError(
  leader: number,
  brokerView: BrokerLivenessLookup,
  apiVersion: number,
): number {
  return brokerView.isRegistered(leader) && apiVersion >= 6
    ? ErrorCode.LISTENER_NOT_FOUND
    : ErrorCode.LEADER_NOT_AVAILABLE;
}
