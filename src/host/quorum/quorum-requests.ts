/**
 * Sends the requests of the quorum machine in Kafka's protocol, and converts their responses
 * (KIP-595, KIP-853, KIP-996).
 */
import type { Peer } from '../../client/connections/peer.ts';
import { METADATA_TOPIC_ID } from '../../log/directories/metadata-topic.ts';
import type {
  BeginQuorumEpochRequest,
  EndQuorumEpochRequest,
  EndOffsetAndEpoch,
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

export type QuorumRequestResult =
  | { readonly kind: 'response'; readonly response: QuorumResponse; readonly bytes?: Buffer }
  /** `errorCode`: the error of the whole response. */
  | {
      readonly kind: 'failure';
      readonly errorCode?: number;
      readonly isPreVoteUnsupported?: boolean;
    };

type SenderOptions = Pick<QuorumDriverOptions, 'clusterId' | 'listenerName' | 'configs'>;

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
    readonly partitions: readonly (LeaderAndEpoch & {
      readonly errorCode: number;
      readonly voteGranted?: boolean;
    })[];
  }[];
  readonly nodeEndpoints: readonly NodeEndpoint[];
}

const MIN_VERSION_WITH_PRE_VOTE = 2;

/**
 * Sends the request to `peer`, and converts the response for the quorum machine. Rejects with
 * ConnectionFailure.
 */
export function sendRequest(
  peer: Peer,
  request: QuorumRequest,
  sender: SenderOptions,
): Promise<QuorumRequestResult> {
  switch (request.kind) {
    case 'vote':
      return sendVote(peer, request, sender);
    case 'beginQuorumEpoch':
      return sendBeginQuorumEpoch(peer, request, sender);
    case 'endQuorumEpoch':
      return sendEndQuorumEpoch(peer, request, sender);
    case 'fetch':
      return sendFetch(peer, request, sender);
    case 'fetchSnapshot':
      return sendFetchSnapshot(peer, request, sender);
    case 'updateRaftVoter':
      return sendUpdateRaftVoter(peer, request, sender);
  }
}

const wrapInMetadataTopic = <Partition>(partition: Partition) => [
  { topicName: CLUSTER_METADATA_TOPIC, partitions: [{ partitionIndex: 0, ...partition }] },
];

async function sendVote(
  peer: Peer,
  { epoch, candidate, voter, logEnd, isPreVote }: VoteRequest,
  sender: SenderOptions,
): Promise<QuorumRequestResult> {
  const apiVersions = await peer.getApiVersions();
  const voteVersions = apiVersions.get(SERVER_APIS.vote.key);
  const lacksPreVote =
    voteVersions !== undefined && voteVersions.maxVersion < MIN_VERSION_WITH_PRE_VOTE;
  // Older versions cannot mark a pre-vote, so the voter would take it for a real one.
  if (isPreVote && lacksPreVote) return { kind: 'failure', isPreVoteUnsupported: true };

  const topics = wrapInMetadataTopic({
    replicaEpoch: epoch,
    replicaId: candidate.id,
    replicaDirectoryId: candidate.directoryId,
    voterDirectoryId: voter.directoryId,
    lastOffsetEpoch: logEnd.epoch,
    lastOffset: logEnd.endOffset,
    preVote: isPreVote,
  });
  const request = { clusterId: sender.clusterId, voterId: voter.id, topics };
  return toElectionResult(await peer.request('vote', request), sender);
}

async function sendBeginQuorumEpoch(
  peer: Peer,
  { leader, voter }: BeginQuorumEpochRequest,
  sender: SenderOptions,
): Promise<QuorumRequestResult> {
  const topics = wrapInMetadataTopic({
    voterDirectoryId: voter.directoryId,
    leaderId: leader.id,
    leaderEpoch: leader.epoch,
  });
  const request = {
    clusterId: sender.clusterId,
    voterId: voter.id,
    topics,
    leaderEndpoints: leader.endpoints,
  };
  return toElectionResult(await peer.request('beginQuorumEpoch', request), sender);
}

async function sendEndQuorumEpoch(
  peer: Peer,
  { leader, successors }: EndQuorumEpochRequest,
  sender: SenderOptions,
): Promise<QuorumRequestResult> {
  const topics = wrapInMetadataTopic({
    leaderId: leader.id,
    leaderEpoch: leader.epoch,
    preferredSuccessors: successors.map(({ id }) => id),
    preferredCandidates: successors.map(({ id, directoryId }) => ({
      candidateId: id,
      candidateDirectoryId: directoryId,
    })),
  });
  const request = { clusterId: sender.clusterId, topics, leaderEndpoints: leader.endpoints };
  return toElectionResult(await peer.request('endQuorumEpoch', request), sender);
}

function toElectionResult(
  { errorCode, topics, nodeEndpoints }: ElectionResponse,
  sender: SenderOptions,
): QuorumRequestResult {
  const partition = topics[0]?.partitions[0];
  if (errorCode !== ErrorCode.NONE || partition === undefined) {
    return { kind: 'failure', errorCode };
  }

  const leader = toLeader(partition, nodeEndpoints, sender);
  const response = {
    errorCode: partition.errorCode as ErrorCode,
    leader,
    isGranted: partition.voteGranted === true,
  };
  return { kind: 'response', response };
}

/**
 * A fetch of one batch that returns at once. It names no replica, so that the leader does not count
 * it as progress.
 */
export function buildSingleBatchFetch(epoch: number, logEnd: EndOffsetAndEpoch): FetchRequest {
  return {
    kind: 'fetch',
    epoch,
    replica: { id: -1, directoryId: ZERO_UUID },
    logEnd,
    highWatermark: -1,
    maxWaitMs: 0,
  };
}

export function buildHighWatermarkRequest({
  state,
  log,
  options,
}: QuorumDriver): ApiTypes['fetch']['requestDraft'] {
  const logEnd = { epoch: log.lastEpoch, endOffset: log.endOffset };
  return buildFetchRequest(buildSingleBatchFetch(state.epoch, logEnd), options);
}

function buildFetchRequest(
  { epoch, replica, logEnd, highWatermark, maxWaitMs }: FetchRequest,
  { clusterId, configs }: SenderOptions,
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
    topics: [
      { topic: CLUSTER_METADATA_TOPIC, topicId: METADATA_TOPIC_ID, partitions: [partition] },
    ],
    forgottenTopicsData: [],
  };
}

async function sendFetch(
  peer: Peer,
  request: FetchRequest,
  sender: SenderOptions,
): Promise<QuorumRequestResult> {
  const draft = buildFetchRequest(request, sender);
  const timeoutMs = request.maxWaitMs + sender.configs.int('controller.quorum.request.timeout.ms');
  const { errorCode, responses, nodeEndpoints } = await peer.request('fetch', draft, { timeoutMs });

  const partitionData = responses[0]?.partitions[0];
  if (errorCode !== ErrorCode.NONE || partitionData === undefined) {
    return { kind: 'failure', errorCode };
  }

  const { currentLeader, divergingEpoch, snapshotId } = partitionData;
  // Only the leader answers without an error, so its address is known even if the response has no
  // endpoints.
  const responder =
    partitionData.errorCode === ErrorCode.NONE
      ? [{ nodeId: currentLeader.leaderId, ...peer.address }]
      : [];

  // Copy the records, because the log keeps the bytes and the memory of the response is reused.
  const bytes = Buffer.from(partitionData.records ?? []);
  const hasSnapshot = snapshotId.epoch >= 0 && snapshotId.endOffset >= 0n;
  const response: QuorumResponse = {
    errorCode: partitionData.errorCode as ErrorCode,
    leader: toLeader(currentLeader, [...nodeEndpoints, ...responder], sender),
    highWatermark: Number(partitionData.highWatermark),
    hasRecords: bytes.length > 0,
    ...(divergingEpoch.epoch >= 0 && { divergingEpoch: toEpochAndEndOffset(divergingEpoch) }),
    ...(hasSnapshot && { snapshot: toEpochAndEndOffset(snapshotId) }),
  };
  return { kind: 'response', response, bytes };
}

async function sendFetchSnapshot(
  peer: Peer,
  request: FetchSnapshotRequest,
  sender: SenderOptions,
): Promise<QuorumRequestResult> {
  const { epoch, replica, snapshot, position } = request;
  const requestedPartition = {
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
    topics: [{ name: CLUSTER_METADATA_TOPIC, partitions: [requestedPartition] }],
  });

  const partitionData = topics[0]?.partitions[0];
  if (errorCode !== ErrorCode.NONE || partitionData === undefined) {
    return { kind: 'failure', errorCode };
  }

  const bytes = Buffer.from(partitionData.unalignedRecords ?? []);
  const response: QuorumResponse = {
    errorCode: partitionData.errorCode as ErrorCode,
    leader: toLeader(partitionData.currentLeader, nodeEndpoints, sender),
    snapshotChunk: {
      position: Number(partitionData.position),
      sizeBytes: bytes.length,
      snapshotBytes: Number(partitionData.size),
    },
  };
  return { kind: 'response', response, bytes };
}

async function sendUpdateRaftVoter(
  peer: Peer,
  { epoch, voter }: UpdateRaftVoterRequest,
  sender: SenderOptions,
): Promise<QuorumRequestResult> {
  const { errorCode, currentLeader } = await peer.request('updateRaftVoter', {
    clusterId: sender.clusterId,
    currentLeaderEpoch: epoch,
    voterId: voter.id,
    voterDirectoryId: voter.directoryId,
    listeners: voter.endpoints,
    kRaftVersionFeature: {
      minSupportedVersion: voter.minVersion,
      maxSupportedVersion: voter.maxVersion,
    },
  });

  // Treat a response from another cluster as a failure, so that the machine does not follow the
  // leader that it names.
  if (errorCode === ErrorCode.INCONSISTENT_CLUSTER_ID || currentLeader.leaderEpoch < 0) {
    return { kind: 'failure', errorCode };
  }

  const { leaderId: nodeId, host, port } = currentLeader;
  const leader = toLeader(currentLeader, host === '' ? [] : [{ nodeId, host, port }], sender);
  return { kind: 'response', response: { errorCode: errorCode as ErrorCode, leader } };
}

function toLeader(
  { leaderId, leaderEpoch }: LeaderAndEpoch,
  nodes: readonly NodeEndpoint[],
  { listenerName }: SenderOptions,
): Leader {
  const node = leaderId < 0 ? undefined : nodes.find(({ nodeId }) => nodeId === leaderId);
  const endpoints =
    node === undefined ? [] : [{ name: listenerName, host: node.host, port: node.port }];
  return { id: leaderId, epoch: leaderEpoch, endpoints };
}

export const toEpochAndEndOffset = ({
  epoch,
  endOffset,
}: {
  readonly epoch: number;
  readonly endOffset: bigint;
}): EndOffsetAndEpoch => ({
  epoch,
  endOffset: Number(endOffset),
});
