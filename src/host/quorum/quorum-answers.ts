/**
 * Answers the quorum's requests from other nodes: checks the cluster id and the partition, asks the machine, and adds the bytes
 * of the log or of a snapshot. Source: Apache Kafka's KafkaRaftClient.
 */
import { METADATA_TOPIC_ID } from '../../log/metadata-topic.ts';
import type { Endpoint, Leader, QuorumRequest, QuorumResponse } from '../../machine/quorum/messages.ts';
import { getCurrentLeader } from '../../machine/quorum/quorum.ts';
import type { ApiTypes } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { CLUSTER_METADATA_TOPIC } from '../../wire/topic-name.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import type { QuorumDriver } from './quorum-driver.ts';
import { QuorumNetwork } from './quorum-network.ts';
import { epochEndOf } from './quorum-requests.ts';
import type { QuorumApi, QuorumCall, QuorumService } from './quorum-service.ts';
import { readSnapshotPart } from './snapshot-transfer.ts';

interface Call extends QuorumCall {
  readonly driver: QuorumDriver;
}

type Answer<N extends QuorumApi> = (request: ApiTypes[N]['request'], call: Call) => Promise<ApiTypes[N]['responseDraft']>;

const FIRST_WITH_ENDPOINTS = 1;
const FIRST_FETCH_WITH_TOPIC_IDS = 13;
const FIRST_FETCH_WITH_REPLICA_STATE = 15;
const FIRST_FETCH_WITH_ENDPOINTS = 17;
const MAX_FETCH_BYTES = 8 * 1024 * 1024;
const NO_BYTES = Buffer.alloc(0);

export function quorumService(driver: QuorumDriver): QuorumService {
  QuorumNetwork.of(driver);
  return {
    vote: (request, call) => vote(request, { ...call, driver }),
    beginQuorumEpoch: (request, call) => beginQuorumEpoch(request, { ...call, driver }),
    endQuorumEpoch: (request, call) => endQuorumEpoch(request, { ...call, driver }),
    fetch: (request, call) => fetch(request, { ...call, driver }),
    fetchSnapshot: (request, call) => fetchSnapshot(request, { ...call, driver }),
    updateRaftVoter: (request, call) => updateRaftVoter(request, { ...call, driver }),
  };
}

const ask = ({ driver }: Call, request: QuorumRequest): Promise<QuorumResponse> => QuorumNetwork.of(driver).answer(request);

const isOtherCluster = (clusterId: string | null, { driver }: Call): boolean =>
  clusterId !== null && clusterId !== driver.options.clusterId;

const onlyOf = <T>(all: readonly T[] | undefined): T | undefined => (all?.length === 1 ? all[0] : undefined);

const endpointOf = ({ name, host, port }: Endpoint): Endpoint => ({ name, host, port });

/** The caller reaches this node at the address that it has used, also if this node does not know its own address. */
function nodeEndpointsOf({ id, endpoints }: Leader, { driver, reachedAt }: Call) {
  const { self, listenerName } = driver.options;
  const address = id === self.id ? reachedAt : endpoints.find(({ name }) => name === listenerName);
  return address === undefined ? [] : [{ nodeId: id, host: address.host, port: address.port }];
}

interface ElectionRequest<Partition> {
  readonly clusterId: string | null;
  readonly topics: readonly { readonly topicName: string; readonly partitions: readonly Partition[] }[];
}

async function answerElection<Partition extends { readonly partitionIndex: number }>(
  { clusterId, topics }: ElectionRequest<Partition>,
  call: Call,
  requestOf: (partition: Partition) => QuorumRequest,
) {
  if (isOtherCluster(clusterId, call)) return { errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID, topics: [] };
  const topic = onlyOf(topics);
  const partition = onlyOf(topic?.partitions);
  if (topic?.topicName !== CLUSTER_METADATA_TOPIC || partition?.partitionIndex !== 0)
    return { errorCode: ErrorCode.INVALID_REQUEST, topics: [] };
  const { errorCode, leader, isGranted = false } = await ask(call, requestOf(partition));
  if (errorCode === ErrorCode.BROKER_NOT_AVAILABLE) return { errorCode, topics: [] };
  const answered = { partitionIndex: 0, errorCode, leaderId: leader.id, leaderEpoch: leader.epoch, voteGranted: isGranted };
  return {
    errorCode: ErrorCode.NONE,
    topics: [{ topicName: CLUSTER_METADATA_TOPIC, partitions: [answered] }],
    nodeEndpoints: call.apiVersion >= FIRST_WITH_ENDPOINTS ? nodeEndpointsOf(leader, call) : [],
  };
}

const vote: Answer<'vote'> = (request, call) =>
  answerElection(request, call, (partition) => ({
    kind: 'vote',
    epoch: partition.replicaEpoch,
    candidate: { id: partition.replicaId, directoryId: partition.replicaDirectoryId },
    voter: { id: request.voterId, directoryId: partition.voterDirectoryId },
    logEnd: { epoch: partition.lastOffsetEpoch, endOffset: Number(partition.lastOffset) },
    isPreVote: partition.preVote,
  }));

const beginQuorumEpoch: Answer<'beginQuorumEpoch'> = (request, call) =>
  answerElection(request, call, ({ leaderId, leaderEpoch, voterDirectoryId }) => ({
    kind: 'beginQuorumEpoch',
    leader: { id: leaderId, epoch: leaderEpoch, endpoints: request.leaderEndpoints.map(endpointOf) },
    voter: { id: request.voterId, directoryId: voterDirectoryId },
  }));

const endQuorumEpoch: Answer<'endQuorumEpoch'> = (request, call) =>
  answerElection(request, call, ({ leaderId, leaderEpoch, preferredSuccessors, preferredCandidates }) => ({
    kind: 'endQuorumEpoch',
    leader: { id: leaderId, epoch: leaderEpoch, endpoints: request.leaderEndpoints.map(endpointOf) },
    // Version 0 has the first list, and later versions have the second.
    successors: [
      ...preferredSuccessors.map((id) => ({ id, directoryId: ZERO_UUID })),
      ...preferredCandidates.map(({ candidateId, candidateDirectoryId }) => ({
        id: candidateId,
        directoryId: candidateDirectoryId,
      })),
    ],
  }));

const fetch: Answer<'fetch'> = async (request, call) => {
  const { apiVersion, driver } = call;
  const refusal = (errorCode: ErrorCode) => ({ throttleTimeMs: 0, errorCode, sessionId: 0, responses: [] });
  if (isOtherCluster(request.clusterId, call)) return refusal(ErrorCode.INCONSISTENT_CLUSTER_ID);
  const topic = onlyOf(request.topics);
  const wanted = onlyOf(topic?.partitions);
  const isMetadata =
    apiVersion >= FIRST_FETCH_WITH_TOPIC_IDS ? topic?.topicId === METADATA_TOPIC_ID : topic?.topic === CLUSTER_METADATA_TOPIC;
  if (topic === undefined || !isMetadata || wanted?.partition !== 0) return refusal(ErrorCode.INVALID_REQUEST);
  const id = apiVersion >= FIRST_FETCH_WITH_REPLICA_STATE ? request.replicaState.replicaId : request.replicaId;
  const fetchOffset = Number(wanted.fetchOffset);
  const response = await ask(call, {
    kind: 'fetch',
    epoch: wanted.currentLeaderEpoch,
    replica: { id, directoryId: wanted.replicaDirectoryId },
    logEnd: { epoch: wanted.lastFetchedEpoch, endOffset: fetchOffset },
    highWatermark: Number(wanted.highWatermark),
    maxWaitMs: request.maxWaitMs,
  });
  const { errorCode, leader, highWatermark = -1, divergingEpoch: diverging, snapshot } = response;
  const maxBytes = Math.min(request.maxBytes, MAX_FETCH_BYTES);
  const data = {
    partitionIndex: 0,
    errorCode,
    highWatermark,
    lastStableOffset: -1,
    logStartOffset: driver.log.startOffset,
    currentLeader: { leaderId: leader.id, leaderEpoch: leader.epoch },
    abortedTransactions: [],
    records: response.hasRecords === true ? await recordsOf(driver, leader.epoch, fetchOffset, maxBytes) : NO_BYTES,
    ...(diverging && { divergingEpoch: diverging }),
    ...(snapshot && { snapshotId: snapshot }),
  };
  return {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    sessionId: 0,
    responses: [{ topic: topic.topic, topicId: topic.topicId, partitions: [data] }],
    nodeEndpoints: apiVersion >= FIRST_FETCH_WITH_ENDPOINTS ? nodeEndpointsOf(leader, call).map(withoutRack) : [],
  };
};

const withoutRack = <T extends object>(node: T) => ({ ...node, rack: null });

/** In a later epoch, the log may have other records at this offset. */
async function recordsOf(driver: QuorumDriver, epoch: number, offset: number, maxBytes: number) {
  const records = driver.isStopped ? NO_BYTES : await driver.log.read(offset, maxBytes, 'logEnd');
  return driver.state.epoch === epoch ? records : NO_BYTES;
}

const fetchSnapshot: Answer<'fetchSnapshot'> = async (request, call) => {
  const { driver, apiVersion } = call;
  const refusal = (errorCode: ErrorCode) => ({ throttleTimeMs: 0, errorCode, topics: [] });
  if (isOtherCluster(request.clusterId, call)) return refusal(ErrorCode.INCONSISTENT_CLUSTER_ID);
  const topic = onlyOf(request.topics);
  const wanted = onlyOf(topic?.partitions);
  if (topic === undefined || wanted === undefined) return refusal(ErrorCode.INVALID_REQUEST);
  const { snapshotId, partition: index } = wanted;
  const answer = (
    errorCode: ErrorCode,
    leader: Leader,
    part = { size: 0, position: 0, unalignedRecords: NO_BYTES as Buffer },
  ) => {
    const data = { index, errorCode, snapshotId, currentLeader: { leaderId: leader.id, leaderEpoch: leader.epoch }, ...part };
    return {
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
      topics: [{ name: topic.name, partitions: [data] }],
      nodeEndpoints: apiVersion >= FIRST_WITH_ENDPOINTS ? nodeEndpointsOf(leader, call) : [],
    };
  };
  if (topic.name !== CLUSTER_METADATA_TOPIC || index !== 0)
    return answer(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, getCurrentLeader(driver.state));
  const snapshot = epochEndOf(snapshotId);
  const position = Number(wanted.position);
  const replica = { id: request.replicaId, directoryId: wanted.replicaDirectoryId };
  const { errorCode, leader } = await ask(call, {
    kind: 'fetchSnapshot',
    epoch: wanted.currentLeaderEpoch,
    replica,
    snapshot,
    position,
  });
  if (errorCode !== ErrorCode.NONE) return answer(errorCode, leader);
  const part = readSnapshotPart(driver.log, snapshot, position, request.maxBytes);
  if (part === undefined) return answer(ErrorCode.SNAPSHOT_NOT_FOUND, leader);
  if (position < 0 || position >= part.size) return answer(ErrorCode.POSITION_OUT_OF_RANGE, leader);
  return answer(errorCode, leader, { size: part.size, position, unalignedRecords: part.bytes });
};

const updateRaftVoter: Answer<'updateRaftVoter'> = async (request, call) => {
  const { minSupportedVersion: minVersion, maxSupportedVersion: maxVersion } = request.kRaftVersionFeature;
  const endpoints = request.listeners.map(endpointOf);
  const voter = { id: request.voterId, directoryId: request.voterDirectoryId, endpoints, minVersion, maxVersion };
  const { errorCode, leader } = isOtherCluster(request.clusterId, call)
    ? { errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID, leader: getCurrentLeader(call.driver.state) }
    : await ask(call, { kind: 'updateRaftVoter', epoch: request.currentLeaderEpoch, voter });
  const { host = '', port = 0 } = nodeEndpointsOf(leader, call)[0] ?? {};
  return { throttleTimeMs: 0, errorCode, currentLeader: { leaderId: leader.id, leaderEpoch: leader.epoch, host, port } };
};
