/**
 * ListOffsets, versions 1 to 11: returns offsets by timestamp.
 *
 * - Special timestamps are latest (-1), earliest (-2), greatest (-3, KIP-734, version 7), earliest
 *   local (-4, KIP-405, version 8), latest tiered (-5, KIP-1005, version 9) and earliest pending
 *   upload (-6, KIP-1023, version 11). All other negative timestamps get UNSUPPORTED_VERSION.
 * - With READ_COMMITTED, the log ends at the last stable offset. Replicas see the whole log.
 * - A partition that is repeated in the request is listed once, with INVALID_REQUEST.
 * - While a new leader's high watermark is below the start of its epoch, the error is
 *   OFFSET_NOT_AVAILABLE, or LEADER_NOT_AVAILABLE before version 5.
 * - There is no tiered storage. Therefore -4 returns the earliest offset, -5 and -6 return no
 *   offset, and timeoutMs (KIP-1075, version 10) has no effect.
 */
import { mapStepwise, type StepwiseTask } from '../basics/stepwise.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import {
  EARLIEST_LOCAL_TIMESTAMP,
  EARLIEST_PENDING_UPLOAD_TIMESTAMP,
  EARLIEST_TIMESTAMP,
  LATEST_TIERED_TIMESTAMP,
  LATEST_TIMESTAMP,
  MAX_TIMESTAMP,
} from '../wire/list-offsets-timestamp.ts';
import { toWritableInt64 } from '../wire/int64.ts';
import { forEachConcurrently } from '../world/slices.ts';
import type {
  RequestContext,
  OffsetLookupResult,
  ReadBound,
  Request,
  Response,
} from './context.ts';
import { findHostedPartitionOrError } from './shared/hosted-partition.ts';
import { mergeDuplicateTopics } from './shared/merged-topics.ts';
import { createTimeSlicedHandler } from './shared/time-sliced-handler.ts';
import {
  CONSUMER_REPLICA_ID,
  DEBUGGING_REPLICA_ID,
  READ_COMMITTED,
} from '../wire/special-values.ts';

type ListOffsetsPartitionRequest = Request<'listOffsets'>['topics'][number]['partitions'][number];
type ListOffsetsPartitionResponse = Response<'listOffsets'>['topics'][number]['partitions'][number];

/** A lookup that has to search the log. It overwrites `partitionResponse` with its result. */
interface LogSearch {
  readonly name: string;
  readonly partitionRequest: ListOffsetsPartitionRequest;
  readonly partitionResponse: ListOffsetsPartitionResponse;
}

const MIN_VERSION_BY_SPECIAL_TIMESTAMP: ReadonlyMap<number, number> = new Map([
  [LATEST_TIMESTAMP, 1],
  [EARLIEST_TIMESTAMP, 1],
  [MAX_TIMESTAMP, 7],
  [EARLIEST_LOCAL_TIMESTAMP, 8],
  [LATEST_TIERED_TIMESTAMP, 9],
  [EARLIEST_PENDING_UPLOAD_TIMESTAMP, 11],
]);

export const listOffsets = createTimeSlicedHandler<'listOffsets'>(function* (request, context) {
  const repeatedKeys = yield* findRepeatedPartitions(request);
  const requestedTopics = mergeDuplicateTopics(
    request.topics,
    'partitions',
    ({ partitionIndex }) => partitionIndex,
  );

  const searches: LogSearch[] = [];
  const topics = [];
  for (const { name, partitions } of requestedTopics) {
    const partitionResponses = yield* mapStepwise(
      partitions,
      (partitionRequest): ListOffsetsPartitionResponse => {
        if (repeatedKeys.has(`${name}/${partitionRequest.partitionIndex}`)) {
          return buildPartitionError(partitionRequest, ErrorCode.INVALID_REQUEST);
        }

        const timestamp = Number(partitionRequest.timestamp);
        // These special timestamps need no search of the log, so the result is never a promise.
        if (timestamp < 0 && timestamp !== MAX_TIMESTAMP) {
          return listPartitionOffset(
            name,
            partitionRequest,
            request,
            context,
          ) as ListOffsetsPartitionResponse;
        }

        const partitionResponse = buildPartitionError(partitionRequest, ErrorCode.NONE);
        searches.push({ name, partitionRequest, partitionResponse });
        return partitionResponse;
      },
    );
    topics.push({ name, partitions: partitionResponses });
  }

  const response = { topics };
  if (searches.length === 0) return response;

  const runSearch = async ({ name, partitionRequest, partitionResponse }: LogSearch) => {
    const result = await listPartitionOffset(name, partitionRequest, request, context);
    Object.assign(partitionResponse, result);
  };

  return forEachConcurrently(searches, context.clock, runSearch).then(() => response);
});

function listPartitionOffset(
  topic: string,
  partitionRequest: ListOffsetsPartitionRequest,
  request: Request<'listOffsets'>,
  context: RequestContext,
): ListOffsetsPartitionResponse | Promise<ListOffsetsPartitionResponse> {
  const timestamp = Number(partitionRequest.timestamp);
  if (timestamp < 0) {
    const minVersion = MIN_VERSION_BY_SPECIAL_TIMESTAMP.get(timestamp);
    if (minVersion === undefined || context.apiVersion < minVersion) {
      return buildPartitionError(partitionRequest, ErrorCode.UNSUPPORTED_VERSION);
    }
  }

  const partition = findHostedPartitionOrError(topic, partitionRequest.partitionIndex, context);
  if (typeof partition === 'number') return buildPartitionError(partitionRequest, partition);

  const error =
    request.replicaId === DEBUGGING_REPLICA_ID
      ? partition.checkLeaderEpoch(partitionRequest.currentLeaderEpoch)
      : partition.checkLeader(partitionRequest.currentLeaderEpoch);
  if (error !== ErrorCode.NONE) return buildPartitionError(partitionRequest, error);

  const lookupResult = partition.lookUpOffset(timestamp, getReadBound(request));
  if (!(lookupResult instanceof Promise)) {
    return buildPartitionResponse(partitionRequest, lookupResult, context);
  }

  const { generation } = partition;
  return lookupResult.then((delayedResult) =>
    partition.generation === generation
      ? buildPartitionResponse(partitionRequest, delayedResult, context)
      : listPartitionOffset(topic, partitionRequest, request, context),
  );
}

function getReadBound(request: Request<'listOffsets'>): ReadBound {
  if (request.replicaId !== CONSUMER_REPLICA_ID) return 'logEnd';
  return request.isolationLevel === READ_COMMITTED ? 'lastStable' : 'highWatermark';
}

function buildPartitionResponse(
  partitionRequest: ListOffsetsPartitionRequest,
  lookupResult: OffsetLookupResult,
  context: RequestContext,
): ListOffsetsPartitionResponse {
  if ('error' in lookupResult) {
    const isErrorUnknownToVersion =
      lookupResult.error === ErrorCode.OFFSET_NOT_AVAILABLE && context.apiVersion < 5;
    return buildPartitionError(
      partitionRequest,
      isErrorUnknownToVersion ? ErrorCode.LEADER_NOT_AVAILABLE : lookupResult.error,
    );
  }

  const { leaderEpoch, offset } = lookupResult;
  // A timestamp beyond 2^53 was rounded when it was read, and may no longer fit into an int64. Such
  // a timestamp comes from a damaged log or from another broker.
  const timestamp = toWritableInt64(lookupResult.timestamp);
  const partitionResponse = {
    partitionIndex: partitionRequest.partitionIndex,
    errorCode: ErrorCode.NONE,
    timestamp,
    offset,
  };
  return context.apiVersion >= 4 ? { ...partitionResponse, leaderEpoch } : partitionResponse;
}

function buildPartitionError(
  partitionRequest: ListOffsetsPartitionRequest,
  errorCode: ErrorCode,
): ListOffsetsPartitionResponse {
  return { partitionIndex: partitionRequest.partitionIndex, errorCode, timestamp: -1, offset: -1 };
}

function* findRepeatedPartitions(
  request: Request<'listOffsets'>,
): StepwiseTask<ReadonlySet<string>> {
  const seenKeys = new Set<string>();
  const repeatedKeys = new Set<string>();

  for (const { name, partitions } of request.topics) {
    for (const { partitionIndex } of partitions) {
      const key = `${name}/${partitionIndex}`;
      if (seenKeys.has(key)) repeatedKeys.add(key);
      seenKeys.add(key);
      yield;
    }
  }

  return repeatedKeys;
}
