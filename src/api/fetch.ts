/**
 * Fetch, versions 4 to 18.
 *
 * - The response waits up to maxWaitMs for minBytes of records. An error or a diverging epoch is returned immediately.
 * - The response contains at most maxBytes and fetch.max.bytes, and at most partitionMaxBytes for each partition. The first batch
 *   is always returned whole (KIP-74).
 * - With READ_COMMITTED, the records end at the last stable offset, and the response lists the aborted transactions (KIP-98).
 * - Requests with an outdated leader epoch are fenced (KIP-320). lastFetchedEpoch reveals a diverging log (KIP-595).
 * - Fetch sessions are supported (KIP-227). Version 13 adds topic ids (KIP-516), and version 16 adds the current leaders
 *   (KIP-951).
 * - A client that exceeds its quota gets an empty response and is muted (KIP-219). Its session does not change.
 * - A follower reads up to the log end offset, and its fetch offset confirms which records it has replicated (KIP-903). A broker
 *   that is not a replica gets UNKNOWN_LEADER_EPOCH, or NOT_LEADER_OR_FOLLOWER if the request has no leader epoch. A fetch
 *   from before the follower's restart gets NOT_LEADER_OR_FOLLOWER.
 * - From version 11 on, consumers can read from any replica (KIP-392), even if the partition has no leader. If
 *   `replica.selector.class` is set, the leader returns no records but the id of the replica in the consumer's rack.
 * - A request for thousands of partitions gives way to other clients between its passes over them, and reads in slices.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import { writeFetchResponse } from '../wire/generated/fetch.ts';
import { ZERO_UUID } from '../wire/uuid.ts';
import { Writer } from '../wire/writer.ts';
import { fillsSlice, giveWay } from '../world/slices.ts';
import type {
  Context,
  FetchContext,
  FetchedData,
  FetchedPartition,
  Found,
  Handler,
  RackClient,
  Request,
  Response,
} from './context.ts';
import { unreadableTopics } from './access/fetch.ts';
import { LeaderHints } from './shared/leader-hints.ts';
import { refusalOf } from './refusals/table.ts';
import { NO_EPOCH, READ_COMMITTED } from '../wire/special-values.ts';

const STORAGE_ERROR_FROM_VERSION = 6;
const ANY_REPLICA_FROM_VERSION = 11;
const DIVERGENCE_FROM_VERSION = 12;
const TOPIC_IDS_FROM_VERSION = 13;
const REPLICA_STATE_FROM_VERSION = 15;
const CURRENT_LEADER_FROM_VERSION = 16;
const NO_RECORDS = Buffer.alloc(0);

type Answer = Response<'fetch'> | Promise<Response<'fetch'>>;

/** A request on its way through the steps: `open`, `check`, `read` and `answer`. A step returns a promise only if it waits. */
interface Fetching {
  readonly request: Request<'fetch'>;
  readonly context: Context;
  readonly session: FetchContext;
  readonly replicaId: number;
  readonly isFollower: boolean;
  /** Undefined if no quota limits the fetched bytes. */
  readonly charge: Context['charge'];
  /** The errors that `check` found in single partitions. */
  readonly refusals: FetchedData[];
}

export const fetch: Handler<'fetch'> = (request, context) =>
  restIfWide(partitionCount(request.topics), context)?.then(() => open(request, context)) ?? open(request, context);

/** The session has all partitions to read, including those that only earlier requests have named. */
function open(request: Request<'fetch'>, context: Context): Answer {
  const replicaId = context.apiVersion >= REPLICA_STATE_FROM_VERSION ? request.replicaState.replicaId : request.replicaId;
  const isFollower = replicaId >= 0;
  if (isFollower) context.charge?.exempt();
  const charge = isFollower || context.requester.isNode === true ? undefined : context.charge;
  const session = openSession(request, isFollower, context);
  const fetching: Fetching = { request, context, session, replicaId, isFollower, charge, refusals: [] };
  return restIfWide(session.partitions.length, context)?.then(() => check(fetching)) ?? check(fetching);
}

/** Refuses the partitions that do not exist, or that the client may not read. */
function check(fetching: Fetching): Answer {
  const { context, session, isFollower, refusals } = fetching;
  const denied = unreadableTopics(session, isFollower, context);
  const readable = session.partitions.filter((partition) => {
    const error = denied.has(partition.topic) ? ErrorCode.TOPIC_AUTHORIZATION_FAILED : errorIfUnknown(partition, context);
    if (error !== undefined) refusals.push(refused(partition, error));
    return error === undefined;
  });
  return readable.length === 0 ? answer(fetching, []) : read(fetching, readable);
}

/** Reads the logs, and waits up to maxWaitMs if they have too few bytes. */
function read(fetching: Fetching, partitions: readonly FetchedPartition[]): Answer {
  const { request, context, replicaId, isFollower, charge } = fetching;
  const readCommitted = request.isolationLevel === READ_COMMITTED;
  let maxBytes = Math.min(request.maxBytes, context.configs.int('fetch.max.bytes'));
  if (charge !== undefined) maxBytes = Math.min(maxBytes, Math.trunc(charge.maxFetchBytes));
  let minBytes = Math.min(request.minBytes, maxBytes);
  // A read ends at the end of its segment. If another segment follows, more data already exists, so there is no need to wait.
  if (request.minBytes > 1 && partitions.some((partition) => endsInLaterSegment(partition, readCommitted, context))) {
    // A throttled follower waits for at least one byte. After an empty response, it would immediately fetch again.
    minBytes = isFollower ? 1 : 0;
  }
  const replicaEpoch = context.apiVersion >= REPLICA_STATE_FROM_VERSION ? Number(request.replicaState.replicaEpoch) : NO_EPOCH;
  const results = context.partitions.fetch({
    partitions,
    find: (partition) => replicaOf(partition, context),
    replicaId,
    readCommitted,
    replicaEpoch,
    isReplicaEpochStale: isFollower && isStaleBrokerEpoch(replicaId, replicaEpoch, context),
    fromAnyReplica: context.apiVersion >= ANY_REPLICA_FROM_VERSION,
    rackClient: isFollower || request.rackId === '' ? undefined : rackClient(request.rackId, context),
    maxBytes,
    minBytes,
    maxWaitMs: request.maxWaitMs,
    connection: context.connection,
  });
  return results instanceof Promise ? results.then((late) => answer(fetching, late)) : answer(fetching, results);
}

/** Charges the quota and updates the session. An incremental response leaves out the partitions that have not changed. */
function answer({ request, context, session, isFollower, charge, refusals }: Fetching, fetched: readonly FetchedData[]): Answer {
  const { apiVersion, fetchSessions } = context;
  const all = refusals.length === 0 ? fetched : [...fetched, ...refusals];
  const hints = all.some(hasError) ? new LeaderHints(context) : undefined;
  const results = hints === undefined ? all : all.map((result) => withErrorOfVersion(result, hints, apiVersion));
  if (apiVersion < DIVERGENCE_FROM_VERSION && results.some(hasDiverged)) {
    // This version has no field for the diverging epoch. The session advances nevertheless.
    fetchSessions.answer(session, results);
    return refusalOf('fetch', request, ErrorCode.UNSUPPORTED_VERSION, apiVersion);
  }
  const throttleTimeMs = charge?.chargeFetched(sizeOf(fetchSessions.preview(session, results), apiVersion)) ?? 0;
  const selected = throttleTimeMs > 0 ? fetchSessions.answerNothing(session) : fetchSessions.answer(session, results);
  const response = {
    throttleTimeMs,
    errorCode: selected.error,
    sessionId: selected.sessionId,
    responses: byTopic(selected.results),
    nodeEndpoints: isFollower || hints === undefined ? [] : hints.endpoints,
  };
  return restIfWide(selected.results.length, context)?.then(() => response) ?? response;
}

/** Gives way after a pass over this many partitions, unless they are few. Any state may change meanwhile. */
function restIfWide(count: number, { clock, partitions }: Context): Promise<void> | undefined {
  return fillsSlice(clock, count) ? partitions.track(giveWay(clock)) : undefined;
}

function partitionCount(topics: Request<'fetch'>['topics']): number {
  let count = 0;
  for (const { partitions } of topics) count += partitions.length;
  return count;
}

function isStaleBrokerEpoch(brokerId: number, brokerEpoch: number, { image }: Context): boolean {
  const broker = image.brokers.get(brokerId);
  return brokerEpoch !== NO_EPOCH && broker?.fenced === false && brokerEpoch < broker.epoch;
}

function rackClient(rackId: string, context: Context): RackClient {
  return { rackId, isReachable: (brokerId) => context.endpointOf(brokerId, context.connection) !== undefined };
}

function openSession(request: Request<'fetch'>, fromFollower: boolean, context: Context): FetchContext {
  const usesTopicIds = context.apiVersion >= TOPIC_IDS_FROM_VERSION;
  const nameOf = (topicId: string): string | undefined => context.image.topicsById.get(topicId)?.name;
  const partitions: FetchedPartition[] = [];
  for (const topic of request.topics) {
    const name = usesTopicIds ? nameOf(topic.topicId) : topic.topic;
    const topicId = usesTopicIds ? topic.topicId : ZERO_UUID;
    for (const wanted of topic.partitions) {
      partitions.push({
        topic: name,
        topicId,
        index: wanted.partition,
        // Rounding is harmless, since no log reaches 2^53.
        fetchOffset: Number(wanted.fetchOffset),
        maxBytes: wanted.partitionMaxBytes,
        currentLeaderEpoch: Math.max(NO_EPOCH, wanted.currentLeaderEpoch),
        lastFetchedEpoch: wanted.lastFetchedEpoch,
        logStartOffset: Number(wanted.logStartOffset),
        returnedHighWatermark: -1,
        returnedLogStartOffset: -1,
      });
    }
  }
  const forgotten: Pick<FetchedPartition, 'topic' | 'topicId' | 'index'>[] = [];
  for (const topic of request.forgottenTopicsData) {
    const name = usesTopicIds ? nameOf(topic.topicId) : topic.topic;
    const topicId = usesTopicIds ? topic.topicId : ZERO_UUID;
    for (const index of topic.partitions) forgotten.push({ topic: name, topicId, index });
  }
  const { sessionId, sessionEpoch } = request;
  return context.fetchSessions.open({ sessionId, sessionEpoch, usesTopicIds, fromFollower, partitions, forgotten, nameOf });
}

function errorIfUnknown({ topic, index }: FetchedPartition, { image }: Context): ErrorCode | undefined {
  if (topic === undefined) return ErrorCode.UNKNOWN_TOPIC_ID;
  return image.partition(topic, index) === undefined ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : undefined;
}

function refused(partition: FetchedPartition, errorCode: ErrorCode): FetchedData {
  return {
    partition,
    data: { partitionIndex: partition.index, errorCode, highWatermark: -1, records: NO_RECORDS },
    sizeInBytes: 0,
  };
}

/** The topic may be deleted after `check`, while the request waits. */
function replicaOf(partition: FetchedPartition, context: Context): Found {
  const topic = partition.topic ?? '';
  const found = context.partitions.find(topic, partition.index);
  if (found !== undefined) return found;
  const exists = context.image.partition(topic, partition.index) !== undefined;
  return exists ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
}

/** Whether the readable part of the log extends beyond the segment that contains the fetch offset. */
function endsInLaterSegment(
  { topic = '', index, fetchOffset }: FetchedPartition,
  readCommitted: boolean,
  context: Context,
): boolean {
  const partition = context.partitions.find(topic, index);
  if (partition?.failure !== ErrorCode.NONE) return false;
  const { log } = partition;
  const endOffset = readCommitted ? log.lastStableOffset : log.highWatermark;
  return (log.segmentList().findLast(({ baseOffset }) => baseOffset <= endOffset)?.baseOffset ?? 0) > fetchOffset;
}

/** The size that Apache Kafka counts for quotas: the size of the frame without its header and the node endpoints. */
function sizeOf(results: readonly FetchedData[], apiVersion: number): number {
  const w = new Writer();
  writeFetchResponse(w, { responses: byTopic(results) }, apiVersion);
  return 4 + w.size;
}

const hasError = ({ data }: FetchedData): boolean => data.errorCode !== ErrorCode.NONE;
const hasDiverged = ({ data }: FetchedData): boolean => data.divergingEpoch !== undefined;

function withErrorOfVersion(result: FetchedData, hints: LeaderHints, apiVersion: number): FetchedData {
  const { data, partition } = result;
  const { errorCode } = data;
  // Old clients do not know KAFKA_STORAGE_ERROR. The other error makes these clients refresh their metadata.
  if (apiVersion < STORAGE_ERROR_FROM_VERSION && errorCode === ErrorCode.KAFKA_STORAGE_ERROR) {
    return { ...result, data: { ...data, errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER } };
  }
  if (apiVersion < CURRENT_LEADER_FROM_VERSION) return result;
  if (errorCode !== ErrorCode.NOT_LEADER_OR_FOLLOWER && errorCode !== ErrorCode.FENCED_LEADER_EPOCH) return result;
  return { ...result, data: { ...data, currentLeader: hints.of(partition.topic ?? '', partition.index) } };
}

function byTopic(results: readonly FetchedData[]): Response<'fetch'>['responses'][number][] {
  const topics: { topic: string; topicId: string; partitions: FetchedData['data'][] }[] = [];
  for (const { data, partition } of results) {
    const last = topics.at(-1);
    const topic = partition.topic ?? '';
    if (last !== undefined && last.topic === topic && last.topicId === partition.topicId) {
      last.partitions.push(data);
    } else topics.push({ topic, topicId: partition.topicId, partitions: [data] });
  }
  return topics;
}
