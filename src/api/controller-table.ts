/** The handlers of a controller listener: for voters, brokers, forwarded requests, and tools with `--bootstrap-controller`. */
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
import type { HandlerTable } from './context.ts';
import { quorumHandler } from './shared/quorum-handler.ts';
import { HANDLERS } from './table.ts';

/** APIs that have the same handler on brokers and controllers. */
const SHARED: readonly ApiName[] = [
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

const NONE = Object.fromEntries(Object.keys(SERVER_APIS).map((name) => [name, null])) as { readonly [N in ApiName]: null };

export const CONTROLLER_HANDLERS: HandlerTable = {
  ...NONE,
  ...(Object.fromEntries(SHARED.map((name) => [name, HANDLERS[name]])) as Partial<HandlerTable>),
  allocateProducerIds,
  alterPartition,
  assignReplicasToDirs,
  beginQuorumEpoch: quorumHandler('beginQuorumEpoch'),
  brokerHeartbeat,
  brokerRegistration,
  controllerRegistration,
  describeCluster: describeControllers,
  endQuorumEpoch: quorumHandler('endQuorumEpoch'),
  envelope,
  fetch: quorumHandler('fetch'),
  fetchSnapshot: quorumHandler('fetchSnapshot'),
  updateRaftVoter: quorumHandler('updateRaftVoter'),
  vote: quorumHandler('vote'),
};
