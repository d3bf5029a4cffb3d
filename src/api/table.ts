/**
 * The handler of each API, or null if the API is not served. ApiVersions and the dispatch use this
 * table.
 */
import type { ApiName } from '../wire/generated/apis.ts';
import { SERVER_APIS } from '../wire/generated/server-apis.ts';
import { getServedApi, type ServedApis } from '../wire/header.ts';
import type { RequestContext, HandlerTable } from './context.ts';
import { addOffsetsToTxn } from './add-offsets-to-txn.ts';
import { addPartitionsToTxn } from './add-partitions-to-txn.ts';
import { addRaftVoter } from './add-raft-voter.ts';
import { alterClientQuotas } from './alter-client-quotas.ts';
import { alterConfigs } from './alter-configs.ts';
import { alterPartitionReassignments } from './alter-partition-reassignments.ts';
import { alterReplicaLogDirs } from './alter-replica-log-dirs.ts';
import { alterShareGroupOffsets } from './alter-share-group-offsets.ts';
import { alterUserScramCredentials } from './alter-user-scram-credentials.ts';
import { apiVersions } from './api-versions.ts';
import { consumerGroupDescribe } from './consumer-group-describe.ts';
import { consumerGroupHeartbeat } from './consumer-group-heartbeat.ts';
import { createAcls } from './create-acls.ts';
import { createDelegationToken } from './create-delegation-token.ts';
import { createPartitions } from './create-partitions.ts';
import { createTopics } from './create-topics.ts';
import { deleteAcls } from './delete-acls.ts';
import { deleteGroups } from './delete-groups.ts';
import { deleteRecords } from './delete-records.ts';
import { deleteShareGroupOffsets } from './delete-share-group-offsets.ts';
import { deleteShareGroupState } from './delete-share-group-state.ts';
import { deleteTopics } from './delete-topics.ts';
import { describeAcls } from './describe-acls.ts';
import { describeClientQuotas } from './describe-client-quotas.ts';
import { describeCluster } from './describe-cluster.ts';
import { describeConfigs } from './describe-configs.ts';
import { describeDelegationToken } from './describe-delegation-token.ts';
import { describeGroups } from './describe-groups.ts';
import { describeLogDirs } from './describe-log-dirs.ts';
import { describeProducers } from './describe-producers.ts';
import { describeQuorum } from './describe-quorum.ts';
import { describeShareGroupOffsets } from './describe-share-group-offsets.ts';
import { describeTopicPartitions } from './describe-topic-partitions.ts';
import { describeTransactions } from './describe-transactions.ts';
import { describeUserScramCredentials } from './describe-user-scram-credentials.ts';
import { electLeaders } from './elect-leaders.ts';
import { endTxn } from './end-txn.ts';
import { expireDelegationToken } from './expire-delegation-token.ts';
import { fetch } from './fetch.ts';
import { findCoordinator } from './find-coordinator.ts';
import { getTelemetrySubscriptions } from './get-telemetry-subscriptions.ts';
import { heartbeat } from './heartbeat.ts';
import { incrementalAlterConfigs } from './incremental-alter-configs.ts';
import { initProducerId } from './init-producer-id.ts';
import { initializeShareGroupState } from './initialize-share-group-state.ts';
import { joinGroup } from './join-group.ts';
import { leaveGroup } from './leave-group.ts';
import { listConfigResources } from './list-config-resources.ts';
import { listGroups } from './list-groups.ts';
import { listOffsets } from './list-offsets.ts';
import { listPartitionReassignments } from './list-partition-reassignments.ts';
import { listTransactions } from './list-transactions.ts';
import { metadata } from './metadata.ts';
import { offsetCommit } from './offset-commit.ts';
import { offsetDelete } from './offset-delete.ts';
import { offsetFetch } from './offset-fetch.ts';
import { offsetForLeaderEpoch } from './offset-for-leader-epoch.ts';
import { produce } from './produce.ts';
import { pushTelemetry } from './push-telemetry.ts';
import { readShareGroupStateSummary } from './read-share-group-state-summary.ts';
import { readShareGroupState } from './read-share-group-state.ts';
import { removeRaftVoter } from './remove-raft-voter.ts';
import { renewDelegationToken } from './renew-delegation-token.ts';
import { saslAuthenticate } from './sasl-authenticate.ts';
import { saslHandshake } from './sasl-handshake.ts';
import { requireGroupProtocol } from './shared/group-protocols.ts';
import { shareAcknowledge } from './share-acknowledge.ts';
import { shareFetch } from './share-fetch.ts';
import { shareGroupDescribe } from './share-group-describe.ts';
import { shareGroupHeartbeat } from './share-group-heartbeat.ts';
import { streamsGroupDescribe } from './streams-group-describe.ts';
import { streamsGroupHeartbeat } from './streams-group-heartbeat.ts';
import { streamsGroupTopologyDescriptionUpdate } from './streams-group-topology-description-update.ts';
import { syncGroup } from './sync-group.ts';
import { txnOffsetCommit } from './txn-offset-commit.ts';
import { unregisterBroker } from './unregister-broker.ts';
import { unregisterController } from './unregister-controller.ts';
import { updateFeatures } from './update-features.ts';
import { writeShareGroupState } from './write-share-group-state.ts';
import { writeTxnMarkers } from './write-txn-markers.ts';

const EMPTY_HANDLER_TABLE = Object.fromEntries(
  Object.keys(SERVER_APIS).map((name) => [name, null]),
) as {
  readonly [N in ApiName]: null;
};

export const HANDLERS: HandlerTable = {
  ...EMPTY_HANDLER_TABLE,
  addOffsetsToTxn,
  addPartitionsToTxn,
  addRaftVoter,
  alterClientQuotas,
  alterConfigs,
  alterPartitionReassignments,
  alterReplicaLogDirs,
  alterShareGroupOffsets: requireGroupProtocol(
    'share',
    'alterShareGroupOffsets',
    alterShareGroupOffsets,
  ),
  alterUserScramCredentials,
  apiVersions,
  consumerGroupDescribe: requireGroupProtocol(
    'consumer',
    'consumerGroupDescribe',
    consumerGroupDescribe,
  ),
  consumerGroupHeartbeat: requireGroupProtocol(
    'consumer',
    'consumerGroupHeartbeat',
    consumerGroupHeartbeat,
  ),
  createAcls,
  createDelegationToken,
  createPartitions,
  createTopics,
  deleteAcls,
  deleteGroups,
  deleteRecords,
  deleteShareGroupOffsets: requireGroupProtocol(
    'share',
    'deleteShareGroupOffsets',
    deleteShareGroupOffsets,
  ),
  deleteShareGroupState,
  deleteTopics,
  describeAcls,
  describeClientQuotas,
  describeCluster,
  describeConfigs,
  describeDelegationToken,
  describeGroups,
  describeLogDirs,
  describeProducers,
  describeQuorum,
  describeShareGroupOffsets,
  describeTopicPartitions,
  describeTransactions,
  describeUserScramCredentials,
  electLeaders,
  endTxn,
  expireDelegationToken,
  fetch,
  findCoordinator,
  getTelemetrySubscriptions,
  heartbeat,
  incrementalAlterConfigs,
  initProducerId,
  initializeShareGroupState,
  joinGroup,
  leaveGroup,
  listConfigResources,
  listGroups,
  listOffsets,
  listPartitionReassignments,
  listTransactions,
  metadata,
  offsetCommit,
  offsetDelete,
  offsetFetch,
  offsetForLeaderEpoch,
  produce,
  pushTelemetry,
  readShareGroupState,
  readShareGroupStateSummary,
  removeRaftVoter,
  renewDelegationToken,
  saslAuthenticate,
  saslHandshake,
  shareAcknowledge,
  shareFetch,
  shareGroupDescribe: requireGroupProtocol('share', 'shareGroupDescribe', shareGroupDescribe),
  shareGroupHeartbeat: requireGroupProtocol('share', 'shareGroupHeartbeat', shareGroupHeartbeat),
  streamsGroupDescribe: requireGroupProtocol(
    'streams',
    'streamsGroupDescribe',
    streamsGroupDescribe,
  ),
  streamsGroupHeartbeat: requireGroupProtocol(
    'streams',
    'streamsGroupHeartbeat',
    streamsGroupHeartbeat,
  ),
  streamsGroupTopologyDescriptionUpdate: requireGroupProtocol(
    'streams',
    'streamsGroupTopologyDescriptionUpdate',
    streamsGroupTopologyDescriptionUpdate,
  ),
  syncGroup,
  txnOffsetCommit,
  unregisterBroker,
  unregisterController,
  updateFeatures,
  writeShareGroupState,
  writeTxnMarkers,
};

export function listAdvertisedApis(
  handlers: HandlerTable,
  servedApisByKey?: ServedApis,
): ReturnType<RequestContext['advertisedApis']> {
  return (Object.keys(handlers) as ApiName[])
    .filter((name) => handlers[name] !== null)
    .map((name) => {
      const { key } = SERVER_APIS[name];
      const servedApi = servedApisByKey?.get(key) ?? getServedApi(key);
      return servedApi?.advertisedRange;
    })
    .filter((range) => range !== undefined)
    .map(({ key, minVersion, maxVersion }) => ({ apiKey: key, minVersion, maxVersion }))
    .sort((a, b) => a.apiKey - b.apiKey);
}
