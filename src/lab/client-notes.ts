/**
 * What a client has asked on a connection. `explain`, resets and the advancing of the clock use
 * these notes.
 */
import type { RequestContext, Handler, HandlerTable, Request, Response } from '../api/context.ts';
import type { ApiName } from '../wire/generated/apis.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { GROUP_KEY_TYPE } from '../wire/special-values.ts';
import { ZERO_UUID } from '../wire/uuid.ts';

interface ConnectionActivity {
  /** Whether the client has sent a request that clients send only to advertised addresses. */
  hasUsedAdvertisedAddress: boolean;
  hasSentFetch: boolean;
  /**
   * The timestamp that the connection's ListOffsets requests have asked for, which shows whether a
   * consumer began at the earliest or the latest offset. NaN if the requests differ.
   */
  listOffsetsTimestamp?: number | undefined;
  /** The ids of the group members that have sent heartbeats on this connection. */
  memberIds?: Set<string> | undefined;
  /**
   * True while a gate holds a request of the connection, and afterwards if the client has closed
   * meanwhile. Such a client has only stopped waiting, and will connect again.
   */
  isCloseCausedByHold?: boolean | undefined;
  /** The latest topic that the client requested and that did not exist. */
  missingTopic?: string | undefined;
  /**
   * The latest group whose coordinator the client looked for, and a topic of its latest request for
   * metadata.
   */
  lastRequestedGroup?: string | undefined;
  lastRequestedTopic?: string | undefined;
  /** Counts the requests of each API from its first error on. */
  counterByFailedApi?: Map<ApiName, RequestCounter> | undefined;
  /** For requests that a fault has failed, by correlation id: which errors are from the fault. */
  injectionTestByRequest?: Map<number, InjectionTest> | undefined;
  /** Whether a fault has failed a request with acks=0, for which the broker closes the connection. */
  isClosedByFault?: boolean | undefined;
}

export type InjectionTest = (error: {
  readonly errorCode?: number;
  readonly topic?: string | undefined;
}) => boolean;

interface RequestCounter {
  count: number;
}

/**
 * Clients send these requests to their bootstrap servers, and most others only to advertised
 * addresses.
 */
const BOOTSTRAP_APIS: ReadonlySet<ApiName> = new Set([
  'apiVersions',
  'saslHandshake',
  'saslAuthenticate',
  'metadata',
  'describeCluster',
  'findCoordinator',
  'initProducerId',
  'getTelemetrySubscriptions',
  'pushTelemetry',
]);

/**
 * Limits the member ids that are kept for each connection, because clients can invent any number.
 */
const MAX_MEMBERS = 100;
const MAX_MEMBER_ID_LENGTH = 500;

/** A handler returns these errors at once, for a request that does not reach the coordinator. */
const INVALID_REQUEST_ERROR_CODES: ReadonlySet<unknown> = new Set([
  ErrorCode.INVALID_REQUEST,
  ErrorCode.UNSUPPORTED_VERSION,
  ErrorCode.UNSUPPORTED_ASSIGNOR,
  ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
  ErrorCode.STREAMS_INVALID_TOPOLOGY,
]);

type MemberApi =
  | 'heartbeat'
  | 'syncGroup'
  | 'consumerGroupHeartbeat'
  | 'shareGroupHeartbeat'
  | 'streamsGroupHeartbeat';

const activityByConnection = new WeakMap<object, ConnectionActivity>();
const createEmptyActivity = (): ConnectionActivity => ({
  hasUsedAdvertisedAddress: false,
  hasSentFetch: false,
});

export const getConnectionActivity = (connection: object): ConnectionActivity =>
  activityByConnection.getOrInsertComputed(connection, createEmptyActivity);

export function trackRequestApi(connection: object, api: ApiName): void {
  const activity = getConnectionActivity(connection);
  activity.hasUsedAdvertisedAddress ||= !BOOTSTRAP_APIS.has(api);
  activity.hasSentFetch ||= api === 'fetch';

  const counter = activity.counterByFailedApi?.get(api);
  if (counter !== undefined) counter.count++;
}

/** Starts to count the connection's requests of `api`, and returns a function that reads the count. */
export function countLaterRequests(connection: object, api: ApiName): () => number {
  const activity = getConnectionActivity(connection);
  activity.counterByFailedApi ??= new Map();

  const counter = activity.counterByFailedApi.getOrInsertComputed(api, () => ({ count: 0 }));
  return createCountReader(counter, counter.count);
}

/** A function of its own, so that the closure does not keep the connection in memory. */
const createCountReader = (counter: RequestCounter, initialCount: number) => (): number =>
  counter.count - initialCount;

export function withActivityTracking(handlers: HandlerTable): HandlerTable {
  const { findCoordinator, listOffsets, metadata } = handlers;
  return {
    ...handlers,
    findCoordinator: withRequestTracking<'findCoordinator'>(
      findCoordinator,
      (activity, { keyType, key, coordinatorKeys }) => {
        if (keyType === GROUP_KEY_TYPE) activity.lastRequestedGroup = coordinatorKeys.at(-1) ?? key;
      },
    ),
    listOffsets: withRequestTracking<'listOffsets'>(listOffsets, (activity, { topics }) => {
      const lastPartition = topics.at(-1)?.partitions.at(-1);
      if (lastPartition === undefined) return;

      const timestamp = Number(lastPartition.timestamp);
      const previousTimestamp = activity.listOffsetsTimestamp ?? timestamp;
      activity.listOffsetsTimestamp = previousTimestamp === timestamp ? timestamp : NaN;
    }),
    metadata: withRequestTracking<'metadata'>(metadata, (activity, { topics }, { image }) => {
      if (topics === null || topics.some(({ topicId }) => topicId !== ZERO_UUID)) return;

      activity.lastRequestedTopic = topics[0]?.name ?? activity.lastRequestedTopic;
      activity.missingTopic =
        topics.find(({ name }) => !image.topicsByName.has(name ?? ''))?.name ??
        activity.missingTopic;
    }),
    heartbeat: withMemberTracking<'heartbeat'>(handlers.heartbeat),
    syncGroup: withMemberTracking<'syncGroup'>(handlers.syncGroup),
    consumerGroupHeartbeat: withMemberTracking<'consumerGroupHeartbeat'>(
      handlers.consumerGroupHeartbeat,
    ),
    shareGroupHeartbeat: withMemberTracking<'shareGroupHeartbeat'>(handlers.shareGroupHeartbeat),
    streamsGroupHeartbeat: withMemberTracking<'streamsGroupHeartbeat'>(
      handlers.streamsGroupHeartbeat,
    ),
  };
}

function withRequestTracking<N extends ApiName>(
  handler: Handler<N> | null,
  trackRequest: (
    activity: ConnectionActivity,
    request: Request<N>,
    context: RequestContext,
  ) => void,
): Handler<N> | null {
  if (handler === null) return null;

  return (request, context) => {
    trackRequest(getConnectionActivity(context.connection), request, context);
    return handler(request, context);
  };
}

function withMemberTracking<N extends MemberApi>(handler: Handler<N> | null): Handler<N> | null {
  if (handler === null) return null;

  return (request, context) => {
    const reply = handler(request, context);
    const hasReachedCoordinator =
      reply instanceof Promise ||
      !INVALID_REQUEST_ERROR_CODES.has((reply as Response<MemberApi>).errorCode);
    if (hasReachedCoordinator) trackMemberId(context.connection, request.memberId);
    return reply;
  };
}

export function trackMemberId(connection: object, memberId: string): void {
  const activity = getConnectionActivity(connection);
  activity.memberIds ??= new Set();

  const { memberIds } = activity;
  if (memberIds.size < MAX_MEMBERS && memberId.length <= MAX_MEMBER_ID_LENGTH) {
    memberIds.add(memberId);
  }
}
