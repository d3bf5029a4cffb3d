/**
 * The requests that this node sends to other nodes. Each is imported separately, because the codecs
 * of all requests would double the size of the command.
 */
import {
  readAddPartitionsToTxnResponse,
  writeAddPartitionsToTxnRequest,
} from '../../wire/generated/add-partitions-to-txn.ts';
import {
  readAllocateProducerIdsResponse,
  writeAllocateProducerIdsRequest,
} from '../../wire/generated/allocate-producer-ids.ts';
import {
  readAlterPartitionResponse,
  writeAlterPartitionRequest,
} from '../../wire/generated/alter-partition.ts';
import {
  readApiVersionsResponse,
  writeApiVersionsRequest,
} from '../../wire/generated/api-versions.ts';
import {
  readAssignReplicasToDirsResponse,
  writeAssignReplicasToDirsRequest,
} from '../../wire/generated/assign-replicas-to-dirs.ts';
import {
  readBrokerHeartbeatResponse,
  writeBrokerHeartbeatRequest,
} from '../../wire/generated/broker-heartbeat.ts';
import {
  readBrokerRegistrationResponse,
  writeBrokerRegistrationRequest,
} from '../../wire/generated/broker-registration.ts';
import {
  readConsumerGroupDescribeResponse,
  writeConsumerGroupDescribeRequest,
} from '../../wire/generated/consumer-group-describe.ts';
import {
  readCreateTopicsResponse,
  writeCreateTopicsRequest,
} from '../../wire/generated/create-topics.ts';
import {
  readDescribeClusterResponse,
  writeDescribeClusterRequest,
} from '../../wire/generated/describe-cluster.ts';
import {
  readDescribeGroupsResponse,
  writeDescribeGroupsRequest,
} from '../../wire/generated/describe-groups.ts';
import {
  readDescribeProducersResponse,
  writeDescribeProducersRequest,
} from '../../wire/generated/describe-producers.ts';
import {
  readDescribeTransactionsResponse,
  writeDescribeTransactionsRequest,
} from '../../wire/generated/describe-transactions.ts';
import { readEnvelopeResponse, writeEnvelopeRequest } from '../../wire/generated/envelope.ts';
import { readFetchResponse, writeFetchRequest } from '../../wire/generated/fetch.ts';
import {
  readFetchSnapshotResponse,
  writeFetchSnapshotRequest,
} from '../../wire/generated/fetch-snapshot.ts';
import {
  readListOffsetsResponse,
  writeListOffsetsRequest,
} from '../../wire/generated/list-offsets.ts';
import {
  readListTransactionsResponse,
  writeListTransactionsRequest,
} from '../../wire/generated/list-transactions.ts';
import {
  readWriteTxnMarkersResponse,
  writeWriteTxnMarkersRequest,
} from '../../wire/generated/write-txn-markers.ts';
import {
  readSaslAuthenticateResponse,
  writeSaslAuthenticateRequest,
} from '../../wire/generated/sasl-authenticate.ts';
import {
  readSaslHandshakeResponse,
  writeSaslHandshakeRequest,
} from '../../wire/generated/sasl-handshake.ts';
import {
  readDeleteShareGroupStateResponse,
  writeDeleteShareGroupStateRequest,
} from '../../wire/generated/delete-share-group-state.ts';
import {
  readInitializeShareGroupStateResponse,
  writeInitializeShareGroupStateRequest,
} from '../../wire/generated/initialize-share-group-state.ts';
import {
  readOffsetFetchResponse,
  writeOffsetFetchRequest,
} from '../../wire/generated/offset-fetch.ts';
import { readProduceResponse, writeProduceRequest } from '../../wire/generated/produce.ts';
import {
  readReadShareGroupStateResponse,
  writeReadShareGroupStateRequest,
} from '../../wire/generated/read-share-group-state.ts';
import {
  readReadShareGroupStateSummaryResponse,
  writeReadShareGroupStateSummaryRequest,
} from '../../wire/generated/read-share-group-state-summary.ts';
import {
  readShareGroupDescribeResponse,
  writeShareGroupDescribeRequest,
} from '../../wire/generated/share-group-describe.ts';
import {
  readStreamsGroupDescribeResponse,
  writeStreamsGroupDescribeRequest,
} from '../../wire/generated/streams-group-describe.ts';
import {
  readWriteShareGroupStateResponse,
  writeWriteShareGroupStateRequest,
} from '../../wire/generated/write-share-group-state.ts';
import {
  readBeginQuorumEpochResponse,
  writeBeginQuorumEpochRequest,
} from '../../wire/generated/begin-quorum-epoch.ts';
import {
  readControllerRegistrationResponse,
  writeControllerRegistrationRequest,
} from '../../wire/generated/controller-registration.ts';
import {
  readEndQuorumEpochResponse,
  writeEndQuorumEpochRequest,
} from '../../wire/generated/end-quorum-epoch.ts';
import {
  readUpdateRaftVoterResponse,
  writeUpdateRaftVoterRequest,
} from '../../wire/generated/update-raft-voter.ts';
import { readVoteResponse, writeVoteRequest } from '../../wire/generated/vote.ts';
import type { Api, ApiName } from '../../wire/generated/apis.ts';
import { SERVER_APIS } from '../../wire/generated/server-apis.ts';

const CODECS = {
  addPartitionsToTxn: [writeAddPartitionsToTxnRequest, readAddPartitionsToTxnResponse],
  allocateProducerIds: [writeAllocateProducerIdsRequest, readAllocateProducerIdsResponse],
  alterPartition: [writeAlterPartitionRequest, readAlterPartitionResponse],
  apiVersions: [writeApiVersionsRequest, readApiVersionsResponse],
  assignReplicasToDirs: [writeAssignReplicasToDirsRequest, readAssignReplicasToDirsResponse],
  beginQuorumEpoch: [writeBeginQuorumEpochRequest, readBeginQuorumEpochResponse],
  brokerHeartbeat: [writeBrokerHeartbeatRequest, readBrokerHeartbeatResponse],
  brokerRegistration: [writeBrokerRegistrationRequest, readBrokerRegistrationResponse],
  consumerGroupDescribe: [writeConsumerGroupDescribeRequest, readConsumerGroupDescribeResponse],
  controllerRegistration: [writeControllerRegistrationRequest, readControllerRegistrationResponse],
  createTopics: [writeCreateTopicsRequest, readCreateTopicsResponse],
  deleteShareGroupState: [writeDeleteShareGroupStateRequest, readDeleteShareGroupStateResponse],
  describeCluster: [writeDescribeClusterRequest, readDescribeClusterResponse],
  describeGroups: [writeDescribeGroupsRequest, readDescribeGroupsResponse],
  describeProducers: [writeDescribeProducersRequest, readDescribeProducersResponse],
  describeTransactions: [writeDescribeTransactionsRequest, readDescribeTransactionsResponse],
  endQuorumEpoch: [writeEndQuorumEpochRequest, readEndQuorumEpochResponse],
  envelope: [writeEnvelopeRequest, readEnvelopeResponse],
  fetch: [writeFetchRequest, readFetchResponse],
  fetchSnapshot: [writeFetchSnapshotRequest, readFetchSnapshotResponse],
  initializeShareGroupState: [
    writeInitializeShareGroupStateRequest,
    readInitializeShareGroupStateResponse,
  ],
  listOffsets: [writeListOffsetsRequest, readListOffsetsResponse],
  listTransactions: [writeListTransactionsRequest, readListTransactionsResponse],
  offsetFetch: [writeOffsetFetchRequest, readOffsetFetchResponse],
  produce: [writeProduceRequest, readProduceResponse],
  readShareGroupState: [writeReadShareGroupStateRequest, readReadShareGroupStateResponse],
  readShareGroupStateSummary: [
    writeReadShareGroupStateSummaryRequest,
    readReadShareGroupStateSummaryResponse,
  ],
  saslAuthenticate: [writeSaslAuthenticateRequest, readSaslAuthenticateResponse],
  saslHandshake: [writeSaslHandshakeRequest, readSaslHandshakeResponse],
  shareGroupDescribe: [writeShareGroupDescribeRequest, readShareGroupDescribeResponse],
  streamsGroupDescribe: [writeStreamsGroupDescribeRequest, readStreamsGroupDescribeResponse],
  updateRaftVoter: [writeUpdateRaftVoterRequest, readUpdateRaftVoterResponse],
  vote: [writeVoteRequest, readVoteResponse],
  writeShareGroupState: [writeWriteShareGroupStateRequest, readWriteShareGroupStateResponse],
  writeTxnMarkers: [writeWriteTxnMarkersRequest, readWriteTxnMarkersResponse],
} as const satisfies {
  readonly [N in ApiName]?: readonly [Api<N>['writeRequest'], Api<N>['readResponse']];
};

export type PeerApi = keyof typeof CODECS;

export const PEER_APIS = Object.fromEntries(
  Object.entries(CODECS).map(([name, [writeRequest, readResponse]]) => [
    name,
    { ...SERVER_APIS[name as PeerApi], writeRequest, readResponse },
  ]),
) as { readonly [N in PeerApi]: Api<N> };
