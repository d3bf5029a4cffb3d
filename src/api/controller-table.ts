/**
 * The handlers of a controller listener: for voters, brokers, forwarded requests, and tools with
 * `--bootstrap-controller`.
 */
import { SERVER_APIS } from '../wire/generated/server-apis.ts';
import type { ApiName } from '../wire/generated/apis.ts';
import { allocateProducerIds } from './allocate-producer-ids.ts';
import { alterPartition } from './alter-partition.ts';
import { assignReplicasToDirs } from './assign-replicas-to-dirs.ts';
import { brokerHeartbeat } from './broker-heartbeat.ts';
import { brokerRegistration } from './broker-registration.ts';
import { controllerRegistration } from './controller-registration.ts';
import { describeControllers } from './describe-controllers.ts';
import { envelope } from './envelope.ts';
import type { Handler, HandlerTable } from './context.ts';
import { createQuorumHandler } from './shared/quorum-handler.ts';
import { HANDLERS } from './table.ts';

/** APIs that have the same handler on brokers and controllers. */
const APIS_SHARED_WITH_BROKERS: readonly ApiName[] = [
  'addRaftVoter',
  'alterClientQuotas',
  'alterConfigs',
  'alterPartitionReassignments',
  'alterUserScramCredentials',
  'apiVersions',
  'createAcls',
  'createDelegationToken',
  'createPartitions',
  'createTopics',
  'deleteAcls',
  'deleteTopics',
  'describeAcls',
  'describeConfigs',
  'describeDelegationToken',
  'describeQuorum',
  'describeUserScramCredentials',
  'electLeaders',
  'expireDelegationToken',
  'incrementalAlterConfigs',
  'listPartitionReassignments',
  'removeRaftVoter',
  'renewDelegationToken',
  'saslAuthenticate',
  'saslHandshake',
  'unregisterBroker',
  'unregisterController',
  'updateFeatures',
];

/**
 * APIs that nodes need to start, and to keep their partitions available. `withDelayedAdminRequests`
 * delays all other APIs, which count as administrators' requests.
 */
const INTER_NODE_APIS: ReadonlySet<string> = new Set<ApiName>([
  'allocateProducerIds',
  'alterPartition',
  'apiVersions',
  'assignReplicasToDirs',
  'beginQuorumEpoch',
  'brokerHeartbeat',
  'brokerRegistration',
  'controllerRegistration',
  'describeCluster',
  'describeQuorum',
  'endQuorumEpoch',
  'envelope',
  'fetch',
  'fetchSnapshot',
  'saslAuthenticate',
  'saslHandshake',
  'updateRaftVoter',
  'vote',
]);

const EMPTY_HANDLER_TABLE = Object.fromEntries(
  Object.keys(SERVER_APIS).map((name) => [name, null]),
) as {
  readonly [N in ApiName]: null;
};

export const CONTROLLER_HANDLERS: HandlerTable = {
  ...EMPTY_HANDLER_TABLE,
  ...(Object.fromEntries(
    APIS_SHARED_WITH_BROKERS.map((name) => [name, HANDLERS[name]]),
  ) as Partial<HandlerTable>),
  allocateProducerIds,
  alterPartition,
  assignReplicasToDirs,
  beginQuorumEpoch: createQuorumHandler('beginQuorumEpoch'),
  brokerHeartbeat,
  brokerRegistration,
  controllerRegistration,
  describeCluster: describeControllers,
  endQuorumEpoch: createQuorumHandler('endQuorumEpoch'),
  envelope,
  fetch: createQuorumHandler('fetch'),
  fetchSnapshot: createQuorumHandler('fetchSnapshot'),
  updateRaftVoter: createQuorumHandler('updateRaftVoter'),
  vote: createQuorumHandler('vote'),
};

/**
 * Makes the requests of administrators wait for the promise that `waitIfNeeded` returns, if it
 * returns one.
 */
export function withDelayedAdminRequests(
  handlers: HandlerTable,
  waitIfNeeded: () => Promise<unknown> | undefined,
): HandlerTable {
  const withDelay =
    (handler: Handler<ApiName>): Handler<ApiName> =>
    (request, context) => {
      const pendingWait = waitIfNeeded();
      if (pendingWait === undefined) return handler(request, context);
      return pendingWait.then(() => handler(request, context));
    };

  const entries = Object.entries(handlers) as [ApiName, Handler<ApiName> | null][];
  const delayedEntries = entries.map(([name, handler]) => {
    if (handler === null || INTER_NODE_APIS.has(name)) return [name, handler];
    return [name, withDelay(handler)];
  });
  return Object.fromEntries(delayedEntries) as HandlerTable;
}
