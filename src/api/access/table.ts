/**
 * The guard of each API, which checks permissions before the handler runs. The compiler rejects an
 * API without a guard.
 *
 * Source: Apache Kafka's KafkaApis, ControllerApis and AclApis.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import { AclOperation } from '../../wire/acl.ts';
import type { ApiName } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Authorizer } from '../authorizer.ts';
import {
  type RequestContext,
  type Handler,
  type HandlerTable,
  NO_REPLY,
  type Reply,
} from '../context.ts';
import { type GroupProtocol, isGroupProtocolEnabled } from '../shared/group-protocols.ts';
import {
  RequestAccess,
  type HandlerResult,
  type AuthorizationGuard,
  type Request,
} from './access.ts';
import { guardAlterConfigs, guardDescribeConfigs } from './configs.ts';
import { guardConsumerGroupDescribe, guardConsumerGroupHeartbeat } from './consumer-groups.ts';
import {
  guardGroupMemberRequest,
  guardDeleteGroups,
  guardDescribeGroups,
  guardFindCoordinator,
  guardListGroups,
  guardOffsetDelete,
  guardOffsetFetch,
  guardSyncGroup,
} from './groups.ts';
import {
  guardAlterShareGroupOffsets,
  guardShareMemberRequest,
  guardDeleteShareGroupOffsets,
  guardDescribeShareGroupOffsets,
  guardShareGroupDescribe,
  guardShareGroupHeartbeat,
  guardShareStateChange,
} from './share-groups.ts';
import {
  guardStreamsGroupDescribe,
  guardStreamsGroupHeartbeat,
  guardStreamsGroupTopologyDescriptionUpdate,
} from './streams-groups.ts';
import { guardCreatePartitions, guardCreateTopics, guardDeleteTopics } from './topic-changes.ts';
import {
  guardDeleteRecords,
  guardDescribeProducers,
  guardDescribeTopicPartitions,
  guardListOffsets,
  guardMetadata,
  guardOffsetForLeaderEpoch,
  guardProduce,
} from './topics.ts';
import {
  guardAddOffsetsToTxn,
  guardAddPartitionsToTxn,
  guardDescribeTransactions,
  guardEndTxn,
  guardInitProducerId,
  guardListTransactions,
  guardTxnOffsetCommit,
  guardWriteTxnMarkers,
} from './transactions.ts';

type GuardTable = { readonly [N in ApiName]: AuthorizationGuard<N> };

/**
 * For APIs that every requester may use, and for APIs whose handler calls the authorizer itself.
 */
const skipAuthorization = <N extends ApiName>(
  request: Request<N>,
  access: RequestAccess<N>,
): HandlerResult<N> => access.handle(request);

const requireClusterPermission =
  (operation: AclOperation) =>
  <N extends ApiName>(request: Request<N>, access: RequestAccess<N>): HandlerResult<N> =>
    access.isAllowedOnCluster(operation)
      ? access.handle(request)
      : access.buildErrorResponse(request, ErrorCode.CLUSTER_AUTHORIZATION_FAILED);

const requireClusterPermissionWithMessage =
  (operation: AclOperation) =>
  <N extends ApiName>(request: Request<N>, access: RequestAccess<N>): HandlerResult<N> =>
    access.isAllowedOnCluster(operation)
      ? access.handle(request)
      : access.buildMissingPermissionResponse(operation, request);

/**
 * Applies `guard` only if the group protocol is enabled. Otherwise the handler returns the error
 * for a disabled protocol, whatever permissions the requester has.
 */
const guardIfProtocolEnabled =
  <N extends ApiName>(
    protocol: GroupProtocol,
    guard: AuthorizationGuard<N>,
  ): AuthorizationGuard<N> =>
  (request, access) =>
    isGroupProtocolEnabled(protocol, access.context)
      ? guard(request, access)
      : access.handle(request);

const requireClusterAction = requireClusterPermissionWithMessage(AclOperation.CLUSTER_ACTION);

const GUARDS: GuardTable = {
  produce: guardProduce,
  fetch: skipAuthorization,
  listOffsets: guardListOffsets,
  metadata: guardMetadata,
  offsetCommit: guardGroupMemberRequest,
  offsetFetch: guardOffsetFetch,
  findCoordinator: guardFindCoordinator,
  joinGroup: guardGroupMemberRequest,
  heartbeat: guardGroupMemberRequest,
  leaveGroup: guardGroupMemberRequest,
  syncGroup: guardSyncGroup,
  describeGroups: guardDescribeGroups,
  listGroups: guardListGroups,
  saslHandshake: skipAuthorization,
  apiVersions: skipAuthorization,
  createTopics: guardCreateTopics,
  deleteTopics: guardDeleteTopics,
  deleteRecords: guardDeleteRecords,
  initProducerId: guardInitProducerId,
  offsetForLeaderEpoch: guardOffsetForLeaderEpoch,
  addPartitionsToTxn: guardAddPartitionsToTxn,
  addOffsetsToTxn: guardAddOffsetsToTxn,
  endTxn: guardEndTxn,
  writeTxnMarkers: guardWriteTxnMarkers,
  txnOffsetCommit: guardTxnOffsetCommit,
  describeAcls: requireClusterPermissionWithMessage(AclOperation.DESCRIBE),
  createAcls: requireClusterPermissionWithMessage(AclOperation.ALTER),
  deleteAcls: requireClusterPermissionWithMessage(AclOperation.ALTER),
  describeConfigs: guardDescribeConfigs,
  alterConfigs: guardAlterConfigs,
  alterReplicaLogDirs: requireClusterPermission(AclOperation.ALTER),
  describeLogDirs: requireClusterPermission(AclOperation.DESCRIBE),
  saslAuthenticate: skipAuthorization,
  createPartitions: guardCreatePartitions,
  // These APIs need no guard, because their handlers refuse all requesters that are not
  // authenticated.
  createDelegationToken: skipAuthorization,
  renewDelegationToken: skipAuthorization,
  expireDelegationToken: skipAuthorization,
  describeDelegationToken: skipAuthorization,
  deleteGroups: guardDeleteGroups,
  electLeaders: requireClusterPermissionWithMessage(AclOperation.ALTER),
  incrementalAlterConfigs: guardAlterConfigs,
  alterPartitionReassignments: requireClusterPermissionWithMessage(AclOperation.ALTER),
  listPartitionReassignments: requireClusterPermissionWithMessage(AclOperation.DESCRIBE),
  offsetDelete: guardOffsetDelete,
  describeClientQuotas: requireClusterPermission(AclOperation.DESCRIBE_CONFIGS),
  alterClientQuotas: requireClusterPermissionWithMessage(AclOperation.ALTER_CONFIGS),
  describeUserScramCredentials: requireClusterPermission(AclOperation.DESCRIBE),
  alterUserScramCredentials: requireClusterPermissionWithMessage(AclOperation.ALTER),
  vote: requireClusterAction,
  beginQuorumEpoch: requireClusterAction,
  endQuorumEpoch: requireClusterAction,
  describeQuorum: requireClusterPermissionWithMessage(AclOperation.DESCRIBE),
  alterPartition: requireClusterAction,
  updateFeatures: requireClusterPermissionWithMessage(AclOperation.ALTER),
  envelope: requireClusterAction,
  fetchSnapshot: requireClusterAction,
  describeCluster: (request, access) =>
    access.handleAndTransform(request, (response) =>
      request.includeClusterAuthorizedOperations && response.errorCode === ErrorCode.NONE
        ? { ...response, clusterAuthorizedOperations: access.getClusterAuthorizedOperations() }
        : response,
    ),
  describeProducers: guardDescribeProducers,
  brokerRegistration: requireClusterAction,
  brokerHeartbeat: requireClusterAction,
  unregisterBroker: requireClusterPermissionWithMessage(AclOperation.ALTER),
  describeTransactions: guardDescribeTransactions,
  listTransactions: guardListTransactions,
  allocateProducerIds: requireClusterAction,
  consumerGroupHeartbeat: guardIfProtocolEnabled('consumer', guardConsumerGroupHeartbeat),
  consumerGroupDescribe: guardIfProtocolEnabled('consumer', guardConsumerGroupDescribe),
  controllerRegistration: requireClusterAction,
  getTelemetrySubscriptions: skipAuthorization,
  pushTelemetry: skipAuthorization,
  assignReplicasToDirs: requireClusterAction,
  listConfigResources: requireClusterPermission(AclOperation.DESCRIBE_CONFIGS),
  describeTopicPartitions: guardDescribeTopicPartitions,
  shareGroupHeartbeat: guardIfProtocolEnabled('share', guardShareGroupHeartbeat),
  shareGroupDescribe: guardIfProtocolEnabled('share', guardShareGroupDescribe),
  shareFetch: guardIfProtocolEnabled('share', guardShareMemberRequest),
  shareAcknowledge: guardIfProtocolEnabled('share', guardShareMemberRequest),
  addRaftVoter: requireClusterPermissionWithMessage(AclOperation.ALTER),
  removeRaftVoter: requireClusterPermissionWithMessage(AclOperation.ALTER),
  updateRaftVoter: requireClusterAction,
  initializeShareGroupState: guardShareStateChange,
  readShareGroupState: requireClusterPermission(AclOperation.CLUSTER_ACTION),
  writeShareGroupState: requireClusterPermission(AclOperation.CLUSTER_ACTION),
  deleteShareGroupState: guardShareStateChange,
  readShareGroupStateSummary: requireClusterPermission(AclOperation.CLUSTER_ACTION),
  streamsGroupHeartbeat: guardIfProtocolEnabled('streams', guardStreamsGroupHeartbeat),
  streamsGroupDescribe: guardIfProtocolEnabled('streams', guardStreamsGroupDescribe),
  describeShareGroupOffsets: guardIfProtocolEnabled('share', guardDescribeShareGroupOffsets),
  alterShareGroupOffsets: guardIfProtocolEnabled('share', guardAlterShareGroupOffsets),
  deleteShareGroupOffsets: guardIfProtocolEnabled('share', guardDeleteShareGroupOffsets),
  streamsGroupTopologyDescriptionUpdate: guardIfProtocolEnabled(
    'streams',
    guardStreamsGroupTopologyDescriptionUpdate,
  ),
  unregisterController: requireClusterPermissionWithMessage(AclOperation.ALTER),
};

/** Guards that are different at a controller listener (KIP-919). */
export const CONTROLLER_GUARDS: Partial<GuardTable> = {
  fetch: requireClusterAction,
  describeCluster: requireClusterPermissionWithMessage(AclOperation.ALTER),
};

function withGuard<N extends ApiName>(
  name: N,
  handler: Handler<N>,
  guard: AuthorizationGuard<N>,
): Handler<N> {
  return (request, context) => {
    const { authorizer } = context;
    if (authorizer === undefined || authorizer.allowsAll) return handler(request, context);
    return guard(request, new RequestAccess(name, handler, context, authorizer));
  };
}

/**
 * Repeats the permission checks of a forwarded request that the controller has refused, so that the
 * authorizer of the forwarding broker also sees the denials.
 */
export function repeatAuthorizationChecks<N extends ApiName>(
  name: N,
  request: Request<N>,
  context: RequestContext,
  authorizer: Authorizer,
): void {
  const nonLoggingAuthorizer: Authorizer = {
    allowsAll: false,
    allowed: (requester, operation, type, names, logContext) =>
      authorizer.allowed(requester, operation, type, names, {
        apiName: name,
        // The denial counts as a refusal of the client, but is not logged as an unauthorized
        // attempt.
        kind: 'denialRefusesQuietly',
        ...logContext,
      }),
    allowsAny: (...args) => authorizer.allowsAny(...args),
  };

  runGuardWithoutHandler(name, request, context, nonLoggingAuthorizer);
}

/**
 * Runs the guard of a request only for its calls to `authorizer`. The handler is replaced by one
 * that returns `reply`; if that is given, the guard also checks the resources in it.
 */
export function runGuardWithoutHandler<N extends ApiName>(
  name: N,
  request: Request<N>,
  context: RequestContext,
  authorizer: Authorizer,
  reply: Reply<N> = NO_REPLY,
): void {
  assertNeverRejects(
    GUARDS[name](request, new RequestAccess(name, () => reply, context, authorizer)),
  );
}

/** Wraps each handler in its guard. Guards in `guardOverrides` take precedence. */
export function wrapHandlersInGuards(
  handlers: HandlerTable,
  guardOverrides: Partial<GuardTable> = {},
): HandlerTable {
  const guards = { ...GUARDS, ...guardOverrides } as {
    readonly [N in ApiName]: AuthorizationGuard<ApiName>;
  };
  const names = Object.keys(handlers) as ApiName[];

  const guardedEntries = names.map((name) => {
    const handler = handlers[name] as Handler<ApiName> | null;
    return [name, handler === null ? null : withGuard(name, handler, guards[name])];
  });
  return Object.fromEntries(guardedEntries) as HandlerTable;
}
