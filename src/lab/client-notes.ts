/** What a client has asked on a connection. `explain`, resets and the advancing of the clock use these notes. */
import type { RequestContext, Handler, HandlerTable, Request, Response } from '../api/context.ts';
import { getOrAdd } from '../basics/map-entries.ts';
import type { ApiName } from '../wire/generated/apis.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import { GROUP_KEY_TYPE } from '../wire/special-values.ts';
import { ZERO_UUID } from '../wire/uuid.ts';

interface Notes {
  /** Whether the client has sent a request that clients send only to advertised addresses. */
  hasArrived: boolean;
  /** The timestamp of the ListOffsets requests, which shows where a consumer has begun. NaN if they differ. */
  lookedUp?: number | undefined;
  /** The group members whose heartbeats have arrived here. */
  memberIds?: Set<string> | undefined;
  /** The latest topic that the client requested and that did not exist. */
  missingTopic?: string | undefined;
  /** The latest group whose coordinator the client looked for, and a topic of its latest request for metadata. */
  askedGroup?: string | undefined;
  askedTopic?: string | undefined;
}

/** Clients send these requests to their bootstrap servers, and most others only to advertised addresses. */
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

/** Clients can invent member ids, which must not fill the memory. */
const MOST_MEMBERS = 100;
const MOST_CHARACTERS = 500;

/** A handler returns these errors at once, for a request that does not reach the coordinator. */
const INVALID: ReadonlySet<unknown> = new Set([
  ErrorCode.INVALID_REQUEST,
  ErrorCode.UNSUPPORTED_VERSION,
  ErrorCode.UNSUPPORTED_ASSIGNOR,
  ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
  ErrorCode.STREAMS_INVALID_TOPOLOGY,
]);

type MemberApi = 'heartbeat' | 'syncGroup' | 'consumerGroupHeartbeat' | 'shareGroupHeartbeat' | 'streamsGroupHeartbeat';

const byConnection = new WeakMap<object, Notes>();
const noNotes = (): Notes => ({ hasArrived: false });

export const notesOf = (connection: object): Notes => getOrAdd(byConnection, connection, noNotes);

export function noteArrival(connection: object, api: ApiName): void {
  notesOf(connection).hasArrived ||= !BOOTSTRAP_APIS.has(api);
}

export function takingNotes(handlers: HandlerTable): HandlerTable {
  const { findCoordinator, listOffsets, metadata } = handlers;
  return {
    ...handlers,
    findCoordinator: noting<'findCoordinator'>(findCoordinator, (notes, { keyType, key, coordinatorKeys }) => {
      if (keyType === GROUP_KEY_TYPE) notes.askedGroup = coordinatorKeys.at(-1) ?? key;
    }),
    listOffsets: noting<'listOffsets'>(listOffsets, (notes, { topics }) => {
      const wanted = topics.at(-1)?.partitions.at(-1);
      if (wanted === undefined) return;
      const timestamp = Number(wanted.timestamp);
      notes.lookedUp = (notes.lookedUp ?? timestamp) === timestamp ? timestamp : NaN;
    }),
    metadata: noting<'metadata'>(metadata, (notes, { topics }, { image }) => {
      if (topics === null || topics.some(({ topicId }) => topicId !== ZERO_UUID)) return;
      notes.askedTopic = topics[0]?.name ?? notes.askedTopic;
      notes.missingTopic = topics.find(({ name }) => !image.topicsByName.has(name ?? ''))?.name ?? notes.missingTopic;
    }),
    heartbeat: notingMember<'heartbeat'>(handlers.heartbeat),
    syncGroup: notingMember<'syncGroup'>(handlers.syncGroup),
    consumerGroupHeartbeat: notingMember<'consumerGroupHeartbeat'>(handlers.consumerGroupHeartbeat),
    shareGroupHeartbeat: notingMember<'shareGroupHeartbeat'>(handlers.shareGroupHeartbeat),
    streamsGroupHeartbeat: notingMember<'streamsGroupHeartbeat'>(handlers.streamsGroupHeartbeat),
  };
}

function noting<N extends ApiName>(
  handler: Handler<N> | null,
  note: (notes: Notes, request: Request<N>, context: RequestContext) => void,
): Handler<N> | null {
  if (handler === null) return null;
  return (request, context) => {
    note(notesOf(context.connection), request, context);
    return handler(request, context);
  };
}

function notingMember<N extends MemberApi>(handler: Handler<N> | null): Handler<N> | null {
  if (handler === null) return null;
  return (request, context) => {
    const reply = handler(request, context);
    if (reply instanceof Promise || !INVALID.has((reply as Response<MemberApi>).errorCode))
      noteMember(context.connection, request.memberId);
    return reply;
  };
}

export function noteMember(connection: object, memberId: string): void {
  const noted = (notesOf(connection).memberIds ??= new Set());
  if (noted.size < MOST_MEMBERS && memberId.length <= MOST_CHARACTERS) noted.add(memberId);
}
