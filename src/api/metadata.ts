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
import { mapped, type Stepwise } from '../basics/stepwise.ts';
import type { TopicImage } from '../machine/metadata/topic-image.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { INTERNAL_TOPICS, topicNameError } from '../wire/topic-name.ts';
import { ZERO_UUID } from '../wire/uuid.ts';
import { CLUSTER_OPERATIONS, NOT_ASKED, TOPIC_OPERATIONS } from './shared/authorized-operations.ts';
import { createTopicsLater } from './shared/auto-topic-creation.ts';
import type { Context, Request, Response } from './context.ts';
import { BrokerView, aliveBrokers, controllerFor } from './shared/partition-view.ts';
import { sliced } from './shared/sliced.ts';
import { NO_BROKER } from '../wire/special-values.ts';

type TopicAnswer = Response<'metadata'>['topics'][number];
type PartitionAnswer = TopicAnswer['partitions'][number];

/** The topics that a request names, each once. */
interface Asked {
  readonly byId: boolean;
  /** Names or ids. */
  readonly keys: ReadonlySet<string>;
}

export const metadata = sliced<'metadata'>(function* (request, context) {
  const { apiVersion } = context;
  if (isMalformed(request, apiVersion)) return refusal(request);
  const isForAll = request.topics === null || (apiVersion === 0 && request.topics.length === 0);
  const asked = isForAll ? undefined : yield* askedIn(request.topics ?? []);
  // Brokers and existing topics are read in one step, so that they show one state of the cluster.
  const brokers = aliveBrokers(context);
  const controllerId = controllerFor(context);
  const view = new BrokerView(context);
  const known = (topic: TopicImage): TopicAnswer => knownTopic(topic, view, apiVersion, operationsFor(request));
  const topics =
    asked === undefined
      ? Array.from(context.image.topicsByName.values(), known)
      : yield* withMissing(asked, existingOf(asked, context, known), request, context);
  const clusterOperations = request.includeClusterAuthorizedOperations && apiVersion <= 10 ? CLUSTER_OPERATIONS : NOT_ASKED;
  return { brokers, clusterId: context.clusterId, controllerId, topics, clusterAuthorizedOperations: clusterOperations };
});

const operationsFor = (request: Request<'metadata'>): number =>
  request.includeTopicAuthorizedOperations ? TOPIC_OPERATIONS : NOT_ASKED;

function isMalformed(request: Request<'metadata'>, apiVersion: number): boolean {
  if (apiVersion >= 12 || request.topics === null) return false;
  return request.topics.some((topic) => topic.name === null || topic.topicId !== ZERO_UUID);
}

function refusal(request: Request<'metadata'>): { brokers: []; topics: TopicAnswer[]; errorCode: number } {
  const errorCode = ErrorCode.INVALID_REQUEST;
  const topics = (request.topics ?? []).map(({ name, topicId }) => ({ name: name ?? '', topicId, errorCode, partitions: [] }));
  return { brokers: [], topics, errorCode };
}

function* askedIn(topics: NonNullable<Request<'metadata'>['topics']>): Stepwise<Asked> {
  const byId = topics.some(({ topicId }) => topicId !== ZERO_UUID);
  const keys = new Set<string>();
  for (const { name, topicId } of topics) {
    if (!byId) keys.add(name ?? '');
    else if (topicId !== ZERO_UUID) keys.add(topicId);
    yield;
  }
  return { byId, keys };
}

/** Takes no longer than the answers for all topics, however many the request names. */
function existingOf(
  { byId, keys }: Asked,
  { image }: Context,
  known: (topic: TopicImage) => TopicAnswer,
): ReadonlyMap<string, TopicAnswer> {
  const topics = byId ? image.topicsById : image.topicsByName;
  const answers = new Map<string, TopicAnswer>();
  for (const key of keys.size <= topics.size ? keys : topics.keys()) {
    const topic = topics.get(key);
    if (topic !== undefined && keys.has(key)) answers.set(key, known(topic));
  }
  return answers;
}

function* withMissing(
  { byId, keys }: Asked,
  existing: ReadonlyMap<string, TopicAnswer>,
  request: Request<'metadata'>,
  context: Context,
): Stepwise<TopicAnswer[]> {
  if (byId) return yield* mapped(keys, (id) => existing.get(id) ?? unknownId(id));
  const { configs, olderRelease } = context;
  const isCreating = existing.size < keys.size && request.allowAutoTopicCreation && configs.boolean('auto.create.topics.enable');
  const absentError = (isCreating && olderRelease?.creatingTopicError) || ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  const missing: string[] = [];
  const answers = yield* mapped(keys, (name) => {
    const answer = existing.get(name);
    if (answer !== undefined) return answer;
    missing.push(name);
    return unknownName(name, absentError, operationsFor(request));
  });
  const creatable = isCreating ? missing.filter((name) => topicNameError(name) === null) : [];
  if (creatable.length > 0) createTopicsLater(creatable, context);
  return answers;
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
