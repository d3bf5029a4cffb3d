/**
 * Fetch, versions 4 to 18.
 *
 * - The response waits up to maxWaitMs for minBytes of records. An error or a diverging epoch is
 *   returned immediately.
 * - The response contains at most maxBytes and fetch.max.bytes, and at most partitionMaxBytes for
 *   each partition. The first batch is always returned whole (KIP-74).
 * - With READ_COMMITTED, the records end at the last stable offset, and the response lists the
 *   aborted transactions (KIP-98).
 * - Requests with an outdated leader epoch are fenced (KIP-320). lastFetchedEpoch reveals a
 *   diverging log (KIP-595).
 * - Fetch sessions are supported (KIP-227). Version 13 adds topic ids (KIP-516), and version 16
 *   adds the current leaders (KIP-951).
 * - A client that exceeds its quota gets an empty response and is muted (KIP-219). Its session does
 *   not change.
 * - A follower reads up to the log end offset, and its fetch offset confirms which records it has
 *   replicated (KIP-903). A broker that is not a replica gets UNKNOWN_LEADER_EPOCH, or
 *   NOT_LEADER_OR_FOLLOWER if the request has no leader epoch. A fetch from before the follower's
 *   restart gets NOT_LEADER_OR_FOLLOWER.
 * - From version 11 on, consumers can read from any replica (KIP-392), even if the partition has no
 *   leader. If `replica.selector.class` is set, the leader returns no records but the id of the
 *   replica in the consumer's rack.
 * - A request for thousands of partitions gives way to other clients between its passes over them,
 *   and reads in slices.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import { writeFetchResponse } from '../wire/generated/fetch.ts';
import { ZERO_UUID } from '../wire/uuid.ts';
import { Writer } from '../wire/writer.ts';
import { hasEnoughItemsToYield, yieldToEventLoopFairly } from '../world/slices.ts';
import type {
  RequestContext,
  FetchContext,
  FetchedData,
  FetchedPartition,
  PartitionOrError,
  Handler,
  RackAwareClient,
  Request,
  Response,
} from './context.ts';
import { findUnauthorizedFetchTopics } from './access/fetch.ts';
import { noteFetch } from './shared/consumer-notes.ts';
import { LeaderHints } from './shared/leader-hints.ts';
import { buildErrorResponse } from './refusals/table.ts';
import { NO_EPOCH, READ_COMMITTED } from '../wire/special-values.ts';

const STORAGE_ERROR_FROM_VERSION = 6;
const ANY_REPLICA_FROM_VERSION = 11;
const DIVERGENCE_FROM_VERSION = 12;
const TOPIC_IDS_FROM_VERSION = 13;
const REPLICA_STATE_FROM_VERSION = 15;
const CURRENT_LEADER_FROM_VERSION = 16;
const NO_RECORDS = Buffer.alloc(0);

type FetchHandlerResult = Response<'fetch'> | Promise<Response<'fetch'>>;

/**
 * A request on its way through the steps: `startFetch`, `validatePartitions`, `readPartitions` and
 * `buildFetchResponse`. A step returns a promise only if it waits.
 */
interface FetchState {
  readonly request: Request<'fetch'>;
  readonly context: RequestContext;
  readonly session: FetchContext;
  readonly replicaId: number;
  readonly isFollower: boolean;
  /**
   * Charges the fetched bytes to the client's quota. Undefined for followers, for internal
   * requests, and if there are no quotas.
   */
  readonly quotaCharge: RequestContext['quotaCharge'];
  /**
   * Results for the partitions that `validatePartitions` has refused. They are added to the
   * response.
   */
  readonly errorResults: FetchedData[];
}

export const fetch: Handler<'fetch'> = (request, context) => {
  const pause = yieldIfManyPartitions(countPartitions(request.topics), context);
  if (pause === undefined) return startFetch(request, context);
  return pause.then(() => startFetch(request, context));
};

/**
 * Opens or continues the fetch session. The session has all partitions to read, including those
 * that only earlier requests have named.
 */
function startFetch(request: Request<'fetch'>, context: RequestContext): FetchHandlerResult {
  const replicaId =
    context.apiVersion >= REPLICA_STATE_FROM_VERSION
      ? request.replicaState.replicaId
      : request.replicaId;
  const isFollower = replicaId >= 0;

  if (isFollower) context.quotaCharge?.exemptFromTimeQuota();
  const quotaCharge =
    isFollower || context.requester.isInternalRequest === true ? undefined : context.quotaCharge;

  const session = openSession(request, isFollower, context);
  const fetchState: FetchState = {
    request,
    context,
    session,
    replicaId,
    isFollower,
    quotaCharge,
    errorResults: [],
  };

  const pause = yieldIfManyPartitions(session.partitions.length, context);
  if (pause === undefined) return validatePartitions(fetchState);
  return pause.then(() => validatePartitions(fetchState));
}

/** Refuses the partitions that do not exist, or that the client may not read. */
function validatePartitions(fetchState: FetchState): FetchHandlerResult {
  const { context, session, isFollower, errorResults } = fetchState;
  const deniedTopics = findUnauthorizedFetchTopics(session, isFollower, context);
  const readablePartitions = session.partitions.filter((partition) => {
    const error = deniedTopics.has(partition.topic)
      ? ErrorCode.TOPIC_AUTHORIZATION_FAILED
      : checkPartitionExists(partition, context);
    if (error !== undefined) errorResults.push(buildErrorResult(partition, error));
    return error === undefined;
  });
  if (!isFollower) noteFetch(readablePartitions, context);

  return readablePartitions.length === 0
    ? buildFetchResponse(fetchState, [])
    : readPartitions(fetchState, readablePartitions);
}

/** Reads the logs, and waits up to maxWaitMs if they have too few bytes. */
function readPartitions(
  fetchState: FetchState,
  partitions: readonly FetchedPartition[],
): FetchHandlerResult {
  const { request, context, replicaId, isFollower, quotaCharge } = fetchState;
  const isReadCommitted = request.isolationLevel === READ_COMMITTED;

  let maxBytes = Math.min(request.maxBytes, context.configs.int('fetch.max.bytes'));
  if (quotaCharge !== undefined) {
    maxBytes = Math.min(maxBytes, Math.trunc(quotaCharge.maxFetchBytes));
  }
  let minBytes = Math.min(request.minBytes, maxBytes);

  // Skips the wait for minBytes if a later segment has readable records. A read stops at the end of
  // its segment, so it may return few bytes although more exist.
  const shouldSkipWait =
    request.minBytes > 1 &&
    partitions.some((partition) => endsInLaterSegment(partition, isReadCommitted, context));
  if (shouldSkipWait) {
    // A follower still waits for one byte. If it is throttled, it gets no records, and would fetch
    // again immediately after each empty response.
    minBytes = isFollower ? 1 : 0;
  }

  const replicaEpoch =
    context.apiVersion >= REPLICA_STATE_FROM_VERSION
      ? Number(request.replicaState.replicaEpoch)
      : NO_EPOCH;
  const results = context.partitions.fetch({
    partitions,
    findPartition: (partition) => findReplicaOrError(partition, context),
    replicaId,
    readCommitted: isReadCommitted,
    replicaEpoch,
    isReplicaEpochStale: isFollower && isStaleBrokerEpoch(replicaId, replicaEpoch, context),
    canReadFromAnyReplica: context.apiVersion >= ANY_REPLICA_FROM_VERSION,
    rackAwareConsumer:
      isFollower || request.rackId === ''
        ? undefined
        : createRackAwareClient(request.rackId, context),
    maxBytes,
    minBytes,
    maxWaitMs: request.maxWaitMs,
    connection: context.connection,
  });

  return results instanceof Promise
    ? results.then((delayedResults) => buildFetchResponse(fetchState, delayedResults))
    : buildFetchResponse(fetchState, results);
}

/**
 * Charges the quota and updates the session. An incremental response leaves out the partitions that
 * have not changed.
 */
function buildFetchResponse(
  { request, context, session, isFollower, quotaCharge, errorResults }: FetchState,
  fetchedResults: readonly FetchedData[],
): FetchHandlerResult {
  const { apiVersion, fetchSessions } = context;
  const allResults =
    errorResults.length === 0 ? fetchedResults : [...fetchedResults, ...errorResults];
  const leaderHints = allResults.some(hasError) ? new LeaderHints(context) : undefined;
  const results =
    leaderHints === undefined
      ? allResults
      : allResults.map((result) => adaptErrorToVersion(result, leaderHints, apiVersion));

  if (apiVersion < DIVERGENCE_FROM_VERSION && results.some(hasDiverged)) {
    // A diverging log cannot be reported, because this version has no field for the diverging
    // epoch. So the request fails, but its session is still updated.
    fetchSessions.answer(session, results);
    return buildErrorResponse('fetch', request, ErrorCode.UNSUPPORTED_VERSION, apiVersion);
  }

  let throttleTimeMs = 0;
  if (quotaCharge !== undefined) {
    const previewedResults = fetchSessions.preview(session, results);
    throttleTimeMs = quotaCharge.chargeFetchedBytes(
      measureResponseSize(previewedResults, apiVersion),
    );
  }

  // A throttled client gets none of the results. If the session recorded them as sent, later
  // incremental responses would omit changes that the client has never seen.
  const sessionResponse =
    throttleTimeMs > 0
      ? fetchSessions.answerNothing(session, results)
      : fetchSessions.answer(session, results);

  const response = {
    throttleTimeMs,
    errorCode: sessionResponse.error,
    sessionId: sessionResponse.sessionId,
    responses: groupResultsByTopic(sessionResponse.results),
    nodeEndpoints: isFollower || leaderHints === undefined ? [] : leaderHints.endpoints,
  };

  const pause = yieldIfManyPartitions(sessionResponse.results.length, context);
  return pause === undefined ? response : pause.then(() => response);
}

/**
 * Yields to other clients after a loop over `count` partitions, unless they are few. Any state may
 * change during the wait.
 */
function yieldIfManyPartitions(
  count: number,
  { clock, partitions }: RequestContext,
): Promise<void> | undefined {
  return hasEnoughItemsToYield(clock, count)
    ? partitions.trackPendingWork(yieldToEventLoopFairly(clock))
    : undefined;
}

function countPartitions(topics: Request<'fetch'>['topics']): number {
  let count = 0;
  for (const { partitions } of topics) count += partitions.length;
  return count;
}

/**
 * Whether the follower sent this fetch before its latest restart. The restart may have lost
 * records, so the fetch offset no longer proves what the follower has (KIP-903).
 */
function isStaleBrokerEpoch(
  brokerId: number,
  brokerEpoch: number,
  { image }: RequestContext,
): boolean {
  const broker = image.brokers.get(brokerId);
  return brokerEpoch !== NO_EPOCH && broker?.fenced === false && brokerEpoch < broker.epoch;
}

function createRackAwareClient(rackId: string, context: RequestContext): RackAwareClient {
  return {
    rackId,
    isReachable: (brokerId) => context.endpointOf(brokerId, context.connection) !== undefined,
  };
}

function openSession(
  request: Request<'fetch'>,
  isFromFollower: boolean,
  context: RequestContext,
): FetchContext {
  const usesTopicIds = context.apiVersion >= TOPIC_IDS_FROM_VERSION;
  const resolveTopicName = (topicId: string): string | undefined =>
    context.image.topicsById.get(topicId)?.name;

  const partitions: FetchedPartition[] = [];
  for (const topic of request.topics) {
    const name = usesTopicIds ? resolveTopicName(topic.topicId) : topic.topic;
    const topicId = usesTopicIds ? topic.topicId : ZERO_UUID;
    for (const requestedPartition of topic.partitions) {
      partitions.push({
        topic: name,
        topicId,
        index: requestedPartition.partition,
        // Converting the bigint rounds offsets above 2^53, which is harmless, since no log reaches
        // them.
        fetchOffset: Number(requestedPartition.fetchOffset),
        maxBytes: requestedPartition.partitionMaxBytes,
        currentLeaderEpoch: Math.max(NO_EPOCH, requestedPartition.currentLeaderEpoch),
        lastFetchedEpoch: requestedPartition.lastFetchedEpoch,
        logStartOffset: Number(requestedPartition.logStartOffset),
        returnedHighWatermark: -1,
        returnedLogStartOffset: -1,
      });
    }
  }

  const forgottenPartitions: Pick<FetchedPartition, 'topic' | 'topicId' | 'index'>[] = [];
  for (const topic of request.forgottenTopicsData) {
    const name = usesTopicIds ? resolveTopicName(topic.topicId) : topic.topic;
    const topicId = usesTopicIds ? topic.topicId : ZERO_UUID;
    for (const index of topic.partitions) forgottenPartitions.push({ topic: name, topicId, index });
  }

  const { sessionId, sessionEpoch } = request;
  return context.fetchSessions.open({
    sessionId,
    sessionEpoch,
    usesTopicIds,
    isFromFollower,
    partitions,
    forgottenPartitions,
    resolveTopicName,
  });
}

function checkPartitionExists(
  { topic, index }: FetchedPartition,
  { image }: RequestContext,
): ErrorCode | undefined {
  if (topic === undefined) return ErrorCode.UNKNOWN_TOPIC_ID;
  return image.partition(topic, index) === undefined
    ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    : undefined;
}

function buildErrorResult(partition: FetchedPartition, errorCode: ErrorCode): FetchedData {
  return {
    partition,
    data: { partitionIndex: partition.index, errorCode, highWatermark: -1, records: NO_RECORDS },
    sizeInBytes: 0,
  };
}

/**
 * Looks up the replica, and checks the metadata again, because the topic may be deleted after
 * `validatePartitions`, while the request waits.
 */
function findReplicaOrError(
  partition: FetchedPartition,
  context: RequestContext,
): PartitionOrError {
  const topic = partition.topic ?? '';
  const replica = context.partitions.find(topic, partition.index);
  if (replica !== undefined) return replica;

  const isInMetadata = context.image.partition(topic, partition.index) !== undefined;
  return isInMetadata ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
}

/**
 * Whether the readable part of the log extends beyond the segment that contains the fetch offset.
 */
function endsInLaterSegment(
  { topic = '', index, fetchOffset }: FetchedPartition,
  isReadCommitted: boolean,
  context: RequestContext,
): boolean {
  const partition = context.partitions.find(topic, index);
  if (partition?.unavailabilityError !== ErrorCode.NONE) return false;

  const { log } = partition;
  const endOffset = isReadCommitted ? log.lastStableOffset : log.highWatermark;
  const lastReadableSegment = log
    .segmentList()
    .findLast(({ baseOffset }) => baseOffset <= endOffset);
  return (lastReadableSegment?.baseOffset ?? 0) > fetchOffset;
}

/**
 * The size that Apache Kafka counts for quotas: the size of the frame without its header and the
 * node endpoints.
 */
function measureResponseSize(results: readonly FetchedData[], apiVersion: number): number {
  const writer = new Writer();
  writeFetchResponse(writer, { responses: groupResultsByTopic(results) }, apiVersion);
  return 4 + writer.size;
}

const hasError = ({ data }: FetchedData): boolean => data.errorCode !== ErrorCode.NONE;
const hasDiverged = ({ data }: FetchedData): boolean => data.divergingEpoch !== undefined;

function adaptErrorToVersion(
  result: FetchedData,
  leaderHints: LeaderHints,
  apiVersion: number,
): FetchedData {
  const { data, partition } = result;
  const { errorCode } = data;

  // Old clients do not know KAFKA_STORAGE_ERROR. They get NOT_LEADER_OR_FOLLOWER, which makes them
  // refresh their metadata.
  if (apiVersion < STORAGE_ERROR_FROM_VERSION && errorCode === ErrorCode.KAFKA_STORAGE_ERROR) {
    return { ...result, data: { ...data, errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER } };
  }

  if (apiVersion < CURRENT_LEADER_FROM_VERSION) return result;
  const isLeaderError =
    errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER || errorCode === ErrorCode.FENCED_LEADER_EPOCH;
  if (!isLeaderError) return result;

  const currentLeader = leaderHints.resolveLeader(partition.topic ?? '', partition.index);
  return { ...result, data: { ...data, currentLeader } };
}

function groupResultsByTopic(
  results: readonly FetchedData[],
): Response<'fetch'>['responses'][number][] {
  const topics: { topic: string; topicId: string; partitions: FetchedData['data'][] }[] = [];
  for (const { data, partition } of results) {
    const lastTopic = topics.at(-1);
    const topic = partition.topic ?? '';
    const isSameTopic =
      lastTopic !== undefined &&
      lastTopic.topic === topic &&
      lastTopic.topicId === partition.topicId;
    if (isSameTopic) {
      lastTopic.partitions.push(data);
    } else {
      topics.push({ topic, topicId: partition.topicId, partitions: [data] });
    }
  }

  return topics;
}
