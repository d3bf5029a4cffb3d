/** Sends the requests of the quorum machine in Kafka's protocol, and converts their responses (KIP-595, KIP-853, KIP-996). */
import type { Peer } from '../../client/connections/peer.ts';
import { METADATA_TOPIC_ID } from '../../log/metadata-topic.ts';
import type {
  BeginQuorumEpochRequest,
  EndQuorumEpochRequest,
  EpochEnd,
  FetchRequest,
  FetchSnapshotRequest,
  Leader,
  QuorumRequest,
  QuorumResponse,
  UpdateRaftVoterRequest,
  VoteRequest,
} from '../../machine/quorum/messages.ts';
import type { ApiTypes } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { SERVER_APIS } from '../../wire/generated/server-apis.ts';
import { CLUSTER_METADATA_TOPIC } from '../../wire/topic-name.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import type { QuorumDriver, QuorumDriverOptions } from './quorum-driver.ts';

export type Received =
  | { readonly kind: 'response'; readonly response: QuorumResponse; readonly bytes?: Buffer }
  /** `errorCode`: the error of the whole response. */
  | { readonly kind: 'failure'; readonly errorCode?: number; readonly lacksPreVote?: boolean };

type Sender = Pick<QuorumDriverOptions, 'clusterId' | 'listenerName' | 'configs'>;

interface NodeEndpoint {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
}

interface LeaderAndEpoch {
  readonly leaderId: number;
  readonly leaderEpoch: number;
}

interface ElectionResponse {
  readonly errorCode: number;
  readonly topics: readonly {
    readonly partitions: readonly (LeaderAndEpoch & { readonly errorCode: number; readonly voteGranted?: boolean })[];
  }[];
  readonly nodeEndpoints: readonly NodeEndpoint[];
}

const FIRST_WITH_PRE_VOTE = 2;

/** Rejects with ConnectionFailure. */
export function sendRequest(peer: Peer, request: QuorumRequest, sender: Sender): Promise<Received> {
  switch (request.kind) {
    case 'vote':
      return vote(peer, request, sender);
    case 'beginQuorumEpoch':
      return beginQuorumEpoch(peer, request, sender);
    case 'endQuorumEpoch':
      return endQuorumEpoch(peer, request, sender);
    case 'fetch':
      return fetch(peer, request, sender);
    case 'fetchSnapshot':
      return fetchSnapshot(peer, request, sender);
    case 'updateRaftVoter':
      return updateRaftVoter(peer, request, sender);
  }
}

const topicsWith = <Partition>(partition: Partition) => [
  { topicName: CLUSTER_METADATA_TOPIC, partitions: [{ partitionIndex: 0, ...partition }] },
];

async function vote(peer: Peer, { epoch, candidate, voter, logEnd, isPreVote }: VoteRequest, sender: Sender): Promise<Received> {
  const supported = (await peer.versions()).get(SERVER_APIS.vote.key);
  if (isPreVote && supported !== undefined && supported.maxVersion < FIRST_WITH_PRE_VOTE)
    return { kind: 'failure', lacksPreVote: true };
  const topics = topicsWith({
    replicaEpoch: epoch,
    replicaId: candidate.id,
    replicaDirectoryId: candidate.directoryId,
    voterDirectoryId: voter.directoryId,
    lastOffsetEpoch: logEnd.epoch,
    lastOffset: logEnd.endOffset,
    preVote: isPreVote,
  });
  return ofElection(await peer.request('vote', { clusterId: sender.clusterId, voterId: voter.id, topics }), sender);
}

async function beginQuorumEpoch(peer: Peer, { leader, voter }: BeginQuorumEpochRequest, sender: Sender): Promise<Received> {
  const topics = topicsWith({ voterDirectoryId: voter.directoryId, leaderId: leader.id, leaderEpoch: leader.epoch });
  const request = { clusterId: sender.clusterId, voterId: voter.id, topics, leaderEndpoints: leader.endpoints };
  return ofElection(await peer.request('beginQuorumEpoch', request), sender);
}

async function endQuorumEpoch(peer: Peer, { leader, successors }: EndQuorumEpochRequest, sender: Sender): Promise<Received> {
  const topics = topicsWith({
    leaderId: leader.id,
    leaderEpoch: leader.epoch,
    preferredSuccessors: successors.map(({ id }) => id),
    preferredCandidates: successors.map(({ id, directoryId }) => ({ candidateId: id, candidateDirectoryId: directoryId })),
  });
  const request = { clusterId: sender.clusterId, topics, leaderEndpoints: leader.endpoints };
  return ofElection(await peer.request('endQuorumEpoch', request), sender);
}

function ofElection({ errorCode, topics, nodeEndpoints }: ElectionResponse, sender: Sender): Received {
  const partition = topics[0]?.partitions[0];
  if (errorCode !== ErrorCode.NONE || partition === undefined) return { kind: 'failure', errorCode };
  const leader = leaderOf(partition, nodeEndpoints, sender);
  const response = { errorCode: partition.errorCode as ErrorCode, leader, isGranted: partition.voteGranted === true };
  return { kind: 'response', response };
}

/** A fetch of one batch that returns at once. It names no replica, so that the leader does not count it as progress. */
export function batchRequest(epoch: number, logEnd: EpochEnd): FetchRequest {
  return { kind: 'fetch', epoch, replica: { id: -1, directoryId: ZERO_UUID }, logEnd, highWatermark: -1, maxWaitMs: 0 };
}

export function highWatermarkRequest({ state, log, options }: QuorumDriver): ApiTypes['fetch']['requestDraft'] {
  const logEnd = { epoch: log.lastEpoch, endOffset: log.endOffset };
  return fetchDraft(batchRequest(state.epoch, logEnd), options);
}

function fetchDraft(
  { epoch, replica, logEnd, highWatermark, maxWaitMs }: FetchRequest,
  { clusterId, configs }: Sender,
): ApiTypes['fetch']['requestDraft'] {
  const partition = {
    partition: 0,
    currentLeaderEpoch: epoch,
    fetchOffset: logEnd.endOffset,
    lastFetchedEpoch: logEnd.epoch,
    partitionMaxBytes: 0,
    replicaDirectoryId: replica.directoryId,
    highWatermark,
  };
  return {
    clusterId,
    replicaState: { replicaId: replica.id, replicaEpoch: -1 },
    maxWaitMs,
    minBytes: 0,
    maxBytes: replica.id < 0 ? 1 : configs.int('controller.quorum.fetch.max.bytes'),
    topics: [{ topic: CLUSTER_METADATA_TOPIC, topicId: METADATA_TOPIC_ID, partitions: [partition] }],
    forgottenTopicsData: [],
  };
}

async function fetch(peer: Peer, request: FetchRequest, sender: Sender): Promise<Received> {
  const draft = fetchDraft(request, sender);
  const timeoutMs = request.maxWaitMs + sender.configs.int('controller.quorum.request.timeout.ms');
  const { errorCode, responses, nodeEndpoints } = await peer.request('fetch', draft, { timeoutMs });
  const data = responses[0]?.partitions[0];
  if (errorCode !== ErrorCode.NONE || data === undefined) return { kind: 'failure', errorCode };
  const { currentLeader, divergingEpoch, snapshotId } = data;
  // Only the leader answers without an error, so its address is known even if the response has no endpoints.
  const responder = data.errorCode === ErrorCode.NONE ? [{ nodeId: currentLeader.leaderId, ...peer.address }] : [];
  // The log keeps the bytes, and the memory of the response is used again.
  const bytes = Buffer.from(data.records ?? []);
  const response: QuorumResponse = {
    errorCode: data.errorCode as ErrorCode,
    leader: leaderOf(currentLeader, [...nodeEndpoints, ...responder], sender),
    highWatermark: Number(data.highWatermark),
    hasRecords: bytes.length > 0,
    ...(divergingEpoch.epoch >= 0 && { divergingEpoch: epochEndOf(divergingEpoch) }),
    ...(snapshotId.epoch >= 0 && snapshotId.endOffset >= 0n && { snapshot: epochEndOf(snapshotId) }),
  };
  return { kind: 'response', response, bytes };
}

async function fetchSnapshot(peer: Peer, request: FetchSnapshotRequest, sender: Sender): Promise<Received> {
  const { epoch, replica, snapshot, position } = request;
  const wanted = {
    partition: 0,
    currentLeaderEpoch: epoch,
    snapshotId: snapshot,
    position,
    replicaDirectoryId: replica.directoryId,
  };
  const { errorCode, topics, nodeEndpoints } = await peer.request('fetchSnapshot', {
    clusterId: sender.clusterId,
    replicaId: replica.id,
    maxBytes: sender.configs.int('controller.quorum.fetch.snapshot.max.bytes'),
    topics: [{ name: CLUSTER_METADATA_TOPIC, partitions: [wanted] }],
  });
  const data = topics[0]?.partitions[0];
  if (errorCode !== ErrorCode.NONE || data === undefined) return { kind: 'failure', errorCode };
  const bytes = Buffer.from(data.unalignedRecords ?? []);
  const response: QuorumResponse = {
    errorCode: data.errorCode as ErrorCode,
    leader: leaderOf(data.currentLeader, nodeEndpoints, sender),
    snapshotChunk: { position: Number(data.position), sizeBytes: bytes.length, snapshotBytes: Number(data.size) },
  };
  return { kind: 'response', response, bytes };
}

async function updateRaftVoter(peer: Peer, { epoch, voter }: UpdateRaftVoterRequest, sender: Sender): Promise<Received> {
  const { errorCode, currentLeader } = await peer.request('updateRaftVoter', {
    clusterId: sender.clusterId,
    currentLeaderEpoch: epoch,
    voterId: voter.id,
    voterDirectoryId: voter.directoryId,
    listeners: voter.endpoints,
    kRaftVersionFeature: { minSupportedVersion: voter.minVersion, maxSupportedVersion: voter.maxVersion },
  });
  // The leader in the response of another cluster is not a leader of this one.
  if (errorCode === ErrorCode.INCONSISTENT_CLUSTER_ID || currentLeader.leaderEpoch < 0) return { kind: 'failure', errorCode };
  const { leaderId: nodeId, host, port } = currentLeader;
  const leader = leaderOf(currentLeader, host === '' ? [] : [{ nodeId, host, port }], sender);
  return { kind: 'response', response: { errorCode: errorCode as ErrorCode, leader } };
}

function leaderOf({ leaderId, leaderEpoch }: LeaderAndEpoch, nodes: readonly NodeEndpoint[], { listenerName }: Sender): Leader {
  const node = leaderId < 0 ? undefined : nodes.find(({ nodeId }) => nodeId === leaderId);
  const endpoints = node === undefined ? [] : [{ name: listenerName, host: node.host, port: node.port }];
  return { id: leaderId, epoch: leaderEpoch, endpoints };
}

export const epochEndOf = ({ epoch, endOffset }: { readonly epoch: number; readonly endOffset: bigint }): EpochEnd => ({
  epoch,
  endOffset: Number(endOffset),
});
