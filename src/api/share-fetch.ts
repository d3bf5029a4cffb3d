/**
 * ShareFetch, versions 1 and 2 (KIP-932): delivers records to a member of a share group. The member
 * holds the records until it acknowledges them, or until its acquisition locks expire.
 *
 * - A session remembers the member's partitions. Epoch 0 begins a session. Epoch -1 ends the
 *   session, and releases the records that the member has not yet acknowledged.
 * - A request may contain acknowledgements. The response waits until they are persisted, and waits
 *   for records like a Fetch.
 * - From version 2 on, acquire mode 1 returns no more records than requested (KIP-1206), and a
 *   request can renew acquisition locks instead of fetching records (KIP-1222).
 * - A client that exceeds its quota gets its records and is muted. Apache Kafka does not return the
 *   records, which stay locked.
 */
import { assertNeverRejects } from '../basics/never-rejects.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { writeShareFetchResponse } from '../wire/generated/share-fetch.ts';
import { Writer } from '../wire/writer.ts';
import type {
  RequestContext,
  FetchedSharePartition,
  Handler,
  Request,
  Response,
  SharePartitions,
  TopicIdPartition,
  ShareSession,
} from './context.ts';
import { findTopicsWithoutReadAccess } from './access/fetch.ts';
import { buildErrorResponse } from './refusals/table.ts';
import {
  type AcknowledgeResult,
  applyShareAcknowledgements,
} from './shared/share-acknowledgements.ts';
import {
  groupShareResultsByTopic,
  type ShareMember,
  validateShareMember,
} from './shared/share-member.ts';
import { FINAL_SESSION_EPOCH } from '../wire/special-values.ts';

const BATCH_OPTIMIZED_ACQUIRE_MODE = 0;
const RECORD_LIMIT_ACQUIRE_MODE = 1;

export const shareFetch: Handler<'shareFetch'> = async (request, context) => {
  const respondWithError = (error: ErrorCode) =>
    buildErrorResponse('shareFetch', request, error, context.apiVersion);

  const member = validateShareMember(request, context);
  if (typeof member === 'number') return respondWithError(member);
  const { groupId, memberId } = member;
  if (!hasValidLimits(request) || (request.isRenewAck && isRequestingRecords(request))) {
    return respondWithError(ErrorCode.INVALID_REQUEST);
  }

  const sharePartitions = await context.sharePartitions();
  const partitions = toTopicIdPartitions(
    request.topics,
    ({ partitionIndex }) => partitionIndex,
    context,
  );
  const hasAcknowledgements = request.topics.some((topic) =>
    topic.partitions.some((partition) => partition.acknowledgementBatches.length > 0),
  );

  const openResult = sharePartitions.sessions.open({
    groupId,
    memberId,
    epoch: request.shareSessionEpoch,
    partitions,
    forgottenPartitions: toTopicIdPartitions(
      request.forgottenTopicsData,
      (index) => index,
      context,
    ),
    hasAcknowledgements,
    connection: context.connection,
  });
  if ('error' in openResult) {
    // Delay this error by maxWaitMs, since clients retry immediately.
    if (openResult.error === ErrorCode.SHARE_SESSION_LIMIT_REACHED) {
      await sleep(request.maxWaitMs, context);
    }
    return respondWithError(openResult.error);
  }

  const { session, isNew } = openResult;
  const sessionPartitions = [...(session?.partitions.values() ?? [])];
  const unreadableTopicNames = findTopicsWithoutReadAccess(
    [...sessionPartitions, ...partitions],
    context,
  );
  const pendingAcknowledgements = hasAcknowledgements
    ? applyShareAcknowledgements(member, request, unreadableTopicNames, sharePartitions, context)
    : NO_ACKNOWLEDGE_RESULTS;

  const shouldFetch = !request.isRenewAck && sessionPartitions.length > 0;
  const pendingFetch = shouldFetch
    ? fetchSharePartitions(
        member,
        request,
        rotatePartitions(sessionPartitions, request.shareSessionEpoch),
        unreadableTopicNames,
        sharePartitions,
        context,
      )
    : [];
  const fetchResults = await pendingFetch;
  const acknowledgeResults = await pendingAcknowledgements;

  // Release only after the acknowledgements, or the records that this request accepts would be
  // delivered again.
  if (request.shareSessionEpoch === FINAL_SESSION_EPOCH) {
    assertNeverRejects(sharePartitions.release(groupId, memberId));
  }

  const includedResults =
    isNew || session === undefined
      ? fetchResults
      : fetchResults.filter((result) => updateResponseInclusion(session, result));
  return buildShareFetchResponse(
    includedResults,
    acknowledgeResults,
    sharePartitions.getLockDurationMs(groupId),
    context,
  );
};

function hasValidLimits({ maxRecords, shareAcquireMode }: Request<'shareFetch'>): boolean {
  const isKnownAcquireMode =
    shareAcquireMode === BATCH_OPTIMIZED_ACQUIRE_MODE ||
    shareAcquireMode === RECORD_LIMIT_ACQUIRE_MODE;
  return maxRecords >= 0 && isKnownAcquireMode;
}

function isRequestingRecords({
  maxBytes,
  minBytes,
  maxRecords,
  maxWaitMs,
}: Request<'shareFetch'>): boolean {
  return maxBytes !== 0 || minBytes !== 0 || maxRecords !== 0 || maxWaitMs !== 0;
}

function toTopicIdPartitions<P>(
  topics: readonly { readonly topicId: string; readonly partitions: readonly P[] }[],
  getPartitionIndex: (partition: P) => number,
  { image }: RequestContext,
): readonly TopicIdPartition[] {
  return topics.flatMap(({ topicId, partitions }) => {
    const topic = image.topicsById.get(topicId)?.name;
    return partitions.map((partition) => ({ topicId, topic, index: getPartitionIndex(partition) }));
  });
}

/**
 * Each request starts with a different partition, so that the limits do not starve any partition.
 */
function rotatePartitions<T>(sessionPartitions: readonly T[], epoch: number): readonly T[] {
  const firstIndex = epoch > 0 ? epoch % sessionPartitions.length : 0;
  return firstIndex === 0
    ? sessionPartitions
    : [...sessionPartitions.slice(firstIndex), ...sessionPartitions.slice(0, firstIndex)];
}

async function fetchSharePartitions(
  member: ShareMember,
  request: Request<'shareFetch'>,
  sessionPartitions: readonly TopicIdPartition[],
  unreadableTopicNames: ReadonlySet<string>,
  sharePartitions: SharePartitions,
  context: RequestContext,
): Promise<readonly FetchedSharePartition[]> {
  const errorResults: FetchedSharePartition[] = [];
  const fetchablePartitions = sessionPartitions.filter((topicPartition) => {
    const error = checkFetchablePartition(topicPartition, unreadableTopicNames, context);
    if (error === ErrorCode.NONE) return true;

    errorResults.push({ topicPartition, error, acquiredRecords: [], records: [] });
    return false;
  });

  const maxBytesBeforeQuota = Math.min(request.maxBytes, context.configs.int('fetch.max.bytes'));
  const maxBytes =
    context.quotaCharge === undefined
      ? maxBytesBeforeQuota
      : Math.min(maxBytesBeforeQuota, Math.trunc(context.quotaCharge.maxFetchBytes));

  const fetchResults = await sharePartitions.fetch({
    ...member,
    partitions: fetchablePartitions,
    isRecordLimitStrict: request.shareAcquireMode === RECORD_LIMIT_ACQUIRE_MODE,
    batchSize: request.batchSize,
    maxRecords: request.maxRecords,
    minBytes: Math.min(request.minBytes, maxBytes),
    maxBytes,
    maxWaitMs: request.maxWaitMs,
    connection: context.connection,
  });
  return [...fetchResults, ...errorResults];
}

function checkFetchablePartition(
  { topic, index }: TopicIdPartition,
  unreadableTopicNames: ReadonlySet<string>,
  context: RequestContext,
): ErrorCode {
  if (topic === undefined) return ErrorCode.UNKNOWN_TOPIC_ID;
  if (unreadableTopicNames.has(topic)) return ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  if (context.image.partition(topic, index) === undefined) {
    return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  }
  return ErrorCode.NONE;
}

/**
 * Returns whether an incremental response has to include the partition: if it has records or an
 * error, or had an error last time. Notes an error in the session for the next response.
 */
function updateResponseInclusion(
  session: ShareSession,
  { topicPartition, error, records }: FetchedSharePartition,
): boolean {
  const cachedPartition = session.partitions.get(
    `${topicPartition.topicId}:${topicPartition.index}`,
  );
  const shouldInclude =
    records.length > 0 || error !== ErrorCode.NONE || cachedPartition?.isInNextResponse === true;

  if (cachedPartition !== undefined) cachedPartition.isInNextResponse = error !== ErrorCode.NONE;
  return shouldInclude;
}

function buildShareFetchResponse(
  fetchResults: readonly FetchedSharePartition[],
  acknowledgeResults: readonly AcknowledgeResult[],
  acquisitionLockTimeoutMs: number,
  context: RequestContext,
): Response<'shareFetch'> {
  const toPartitionKey = ({ topicId, index }: TopicIdPartition): string => `${topicId}:${index}`;
  const acknowledgementsByKey = new Map(
    acknowledgeResults.map((result) => [toPartitionKey(result.topicPartition), result]),
  );

  const acknowledgeOnlyKeys = new Set(acknowledgementsByKey.keys());
  for (const { topicPartition } of fetchResults) {
    acknowledgeOnlyKeys.delete(toPartitionKey(topicPartition));
  }
  const acknowledgeOnlyResults = acknowledgeResults
    .filter(({ topicPartition }) => acknowledgeOnlyKeys.has(toPartitionKey(topicPartition)))
    .map(({ topicPartition }) => ({
      topicPartition,
      error: ErrorCode.NONE,
      acquiredRecords: [],
      records: [],
    }));
  const allResults = [...fetchResults, ...acknowledgeOnlyResults];

  const toPartitionData = ({
    topicPartition,
    error,
    acquiredRecords,
    records,
  }: FetchedSharePartition) => {
    const acknowledgement = acknowledgementsByKey.get(toPartitionKey(topicPartition));
    return {
      errorCode: error,
      acknowledgeErrorCode: acknowledgement?.error ?? ErrorCode.NONE,
      acknowledgeErrorMessage: acknowledgement?.message ?? null,
      records,
      acquiredRecords,
    };
  };

  const response = {
    errorCode: ErrorCode.NONE,
    acquisitionLockTimeoutMs,
    ...groupShareResultsByTopic(allResults, toPartitionData, context),
  };
  return { throttleTimeMs: chargeFetchQuota(response, context), ...response };
}

function chargeFetchQuota(
  response: Omit<Response<'shareFetch'>, 'throttleTimeMs'>,
  { quotaCharge, apiVersion }: RequestContext,
): number {
  if (quotaCharge === undefined) return 0;

  const writer = new Writer();
  writeShareFetchResponse(writer, { throttleTimeMs: 0, ...response }, apiVersion);
  return quotaCharge.chargeDeliveredBytes(writer.size);
}

function sleep(delayMs: number, { partitions }: RequestContext): Promise<void> {
  return new Promise((resolve) => {
    partitions.deadlines.after(delayMs, resolve);
  });
}

const NO_ACKNOWLEDGE_RESULTS: readonly AcknowledgeResult[] = [];
