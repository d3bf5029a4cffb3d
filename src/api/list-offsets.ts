/**
 * ListOffsets, versions 1 to 11: returns offsets by timestamp.
 *
 * - Special timestamps are latest (-1), earliest (-2), greatest (-3, KIP-734, version 7), earliest local (-4, KIP-405, version
 *   8), latest tiered (-5, KIP-1005, version 9) and earliest pending upload (-6, KIP-1023, version 11). All other negative
 *   timestamps get UNSUPPORTED_VERSION.
 * - With READ_COMMITTED, the log ends at the last stable offset. Replicas see the whole log.
 * - A partition that is repeated in the request is listed once, with INVALID_REQUEST.
 * - While a new leader's high watermark is below the start of its epoch, the error is OFFSET_NOT_AVAILABLE, or
 *   LEADER_NOT_AVAILABLE before version 5.
 * - There is no tiered storage. Therefore -4 returns the earliest offset, -5 and -6 return no offset, and timeoutMs (KIP-1075,
 *   version 10) has no effect.
 */
import { mapped, type Stepwise } from '../basics/stepwise.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import {
  EARLIEST_LOCAL_TIMESTAMP,
  EARLIEST_PENDING_UPLOAD_TIMESTAMP,
  EARLIEST_TIMESTAMP,
  LATEST_TIERED_TIMESTAMP,
  LATEST_TIMESTAMP,
  MAX_TIMESTAMP,
} from '../wire/list-offsets-timestamp.ts';
import { writableInt64 } from '../wire/int64.ts';
import { inLanes } from '../world/slices.ts';
import type { Context, LookedUp, ReadBound, Request, Response } from './context.ts';
import { hostedPartition } from './shared/hosted-partition.ts';
import { mergedTopics } from './shared/merged-topics.ts';
import { sliced } from './shared/sliced.ts';
import { CONSUMER, DEBUGGING_CONSUMER, READ_COMMITTED } from '../wire/special-values.ts';

type Wanted = Request<'listOffsets'>['topics'][number]['partitions'][number];
type Answer = Response<'listOffsets'>['topics'][number]['partitions'][number];

const MIN_VERSIONS: ReadonlyMap<number, number> = new Map([
  [LATEST_TIMESTAMP, 1],
  [EARLIEST_TIMESTAMP, 1],
  [MAX_TIMESTAMP, 7],
  [EARLIEST_LOCAL_TIMESTAMP, 8],
  [LATEST_TIERED_TIMESTAMP, 9],
  [EARLIEST_PENDING_UPLOAD_TIMESTAMP, 11],
]);

export const listOffsets = sliced<'listOffsets'>(function* (request, context) {
  const repeated = yield* repeatedIn(request);
  const searches: { readonly name: string; readonly wanted: Wanted; readonly answer: Answer }[] = [];
  const topics = [];
  for (const { name, partitions } of mergedTopics(request.topics, 'partitions', ({ partitionIndex }) => partitionIndex)) {
    const answers = yield* mapped(partitions, (wanted): Answer => {
      if (repeated.has(`${name}/${wanted.partitionIndex}`)) return refused(wanted, ErrorCode.INVALID_REQUEST);
      const timestamp = Number(wanted.timestamp);
      // Only a search of the log returns a promise.
      if (timestamp < 0 && timestamp !== MAX_TIMESTAMP) return answerTo(name, wanted, request, context) as Answer;
      const answer = refused(wanted, ErrorCode.NONE);
      searches.push({ name, wanted, answer });
      return answer;
    });
    topics.push({ name, partitions: answers });
  }
  const response = { topics };
  if (searches.length === 0) return response;
  return inLanes(searches, context.clock, async ({ name, wanted, answer }) =>
    Object.assign(answer, await answerTo(name, wanted, request, context)),
  ).then(() => response);
});

function answerTo(topic: string, wanted: Wanted, request: Request<'listOffsets'>, context: Context): Answer | Promise<Answer> {
  const timestamp = Number(wanted.timestamp);
  if (timestamp < 0 && context.apiVersion < (MIN_VERSIONS.get(timestamp) ?? Number.POSITIVE_INFINITY)) {
    return refused(wanted, ErrorCode.UNSUPPORTED_VERSION);
  }
  const partition = hostedPartition(topic, wanted.partitionIndex, context);
  if (typeof partition === 'number') return refused(wanted, partition);
  const error =
    request.replicaId === DEBUGGING_CONSUMER
      ? partition.checkLeaderEpoch(wanted.currentLeaderEpoch)
      : partition.checkLeader(wanted.currentLeaderEpoch);
  if (error !== ErrorCode.NONE) return refused(wanted, error);
  const found = partition.lookUpOffset(timestamp, seenBy(request));
  return found instanceof Promise ? found.then((later) => answerOf(wanted, later, context)) : answerOf(wanted, found, context);
}

function seenBy(request: Request<'listOffsets'>): ReadBound {
  if (request.replicaId !== CONSUMER) return 'logEnd';
  return request.isolationLevel === READ_COMMITTED ? 'lastStable' : 'highWatermark';
}

function answerOf(wanted: Wanted, found: LookedUp, context: Context): Answer {
  if ('error' in found) {
    const unknownThen = found.error === ErrorCode.OFFSET_NOT_AVAILABLE && context.apiVersion < 5;
    return refused(wanted, unknownThen ? ErrorCode.LEADER_NOT_AVAILABLE : found.error);
  }
  const { leaderEpoch, offset } = found;
  // A timestamp beyond 2^53 comes from a damaged log or from another broker.
  const timestamp = writableInt64(found.timestamp);
  const answer = { partitionIndex: wanted.partitionIndex, errorCode: ErrorCode.NONE, timestamp, offset };
  return context.apiVersion >= 4 ? { ...answer, leaderEpoch } : answer;
}

function refused(wanted: Wanted, errorCode: ErrorCode): Answer {
  return { partitionIndex: wanted.partitionIndex, errorCode, timestamp: -1, offset: -1 };
}

function* repeatedIn(request: Request<'listOffsets'>): Stepwise<ReadonlySet<string>> {
  const seen = new Set<string>();
  const repeated = new Set<string>();
  for (const { name, partitions } of request.topics) {
    for (const { partitionIndex } of partitions) {
      const key = `${name}/${partitionIndex}`;
      if (seen.has(key)) repeated.add(key);
      seen.add(key);
      yield;
    }
  }
  return repeated;
}
