/**
 * Answers the quorum's requests from other nodes: checks the cluster id and the partition, asks the
 * machine, and adds the bytes of the log or of a snapshot. Source: Apache Kafka's KafkaRaftClient.
 */
import { METADATA_TOPIC_ID } from '../../log/directories/metadata-topic.ts';
import type {
  Endpoint,
  Leader,
  QuorumRequest,
  QuorumResponse,
} from '../../machine/quorum/messages.ts';
import { getCurrentLeader } from '../../machine/quorum/quorum.ts';
import type { ApiTypes } from '../../wire/generated/apis.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { CLUSTER_METADATA_TOPIC } from '../../wire/topic-name.ts';
import { ZERO_UUID } from '../../wire/uuid.ts';
import type { QuorumDriver } from './quorum-driver.ts';
import { QuorumNetwork } from './quorum-network.ts';
import { toEpochAndEndOffset } from './quorum-requests.ts';
import type { QuorumApi, QuorumRequestContext, QuorumService } from './quorum-service.ts';
import { readSnapshotChunk } from './snapshot-transfer.ts';

interface QuorumHandlerContext extends QuorumRequestContext {
  readonly driver: QuorumDriver;
}

type QuorumHandler<N extends QuorumApi> = (
  request: ApiTypes[N]['request'],
  context: QuorumHandlerContext,
) => Promise<ApiTypes[N]['responseDraft']>;

const MIN_VERSION_WITH_ENDPOINTS = 1;
const MIN_FETCH_VERSION_WITH_TOPIC_IDS = 13;
const MIN_FETCH_VERSION_WITH_REPLICA_STATE = 15;
const MIN_FETCH_VERSION_WITH_ENDPOINTS = 17;
const MAX_FETCH_BYTES = 8 * 1024 * 1024;
const NO_BYTES = Buffer.alloc(0);

export function createQuorumService(driver: QuorumDriver): QuorumService {
  QuorumNetwork.getOrCreate(driver);
  return {
    vote: (request, context) => handleVote(request, { ...context, driver }),
    beginQuorumEpoch: (request, context) => handleBeginQuorumEpoch(request, { ...context, driver }),
    endQuorumEpoch: (request, context) => handleEndQuorumEpoch(request, { ...context, driver }),
    fetch: (request, context) => handleFetch(request, { ...context, driver }),
    fetchSnapshot: (request, context) => handleFetchSnapshot(request, { ...context, driver }),
    updateRaftVoter: (request, context) => handleUpdateRaftVoter(request, { ...context, driver }),
  };
}

const submitToQuorum = (
  { driver }: QuorumHandlerContext,
  request: QuorumRequest,
): Promise<QuorumResponse> => QuorumNetwork.getOrCreate(driver).handleRequest(request);

const isOtherCluster = (clusterId: string | null, { driver }: QuorumHandlerContext): boolean =>
  clusterId !== null && clusterId !== driver.options.clusterId;

const getOnlyItem = <T>(items: readonly T[] | undefined): T | undefined =>
  items?.length === 1 ? items[0] : undefined;

const toEndpoint = ({ name, host, port }: Endpoint): Endpoint => ({ name, host, port });

/**
 * The address of the leader for a response. If this node leads, it names the address at which the
 * caller has reached it, which works even if this node does not know its own address.
 */
function buildNodeEndpoints(
  { id, endpoints }: Leader,
  { driver, localAddress }: QuorumHandlerContext,
) {
  const { self, listenerName } = driver.options;
  const address =
    id === self.id ? localAddress : endpoints.find(({ name }) => name === listenerName);
  return address === undefined ? [] : [{ nodeId: id, host: address.host, port: address.port }];
}

interface ElectionRequest<Partition> {
  readonly clusterId: string | null;
  readonly topics: readonly {
    readonly topicName: string;
    readonly partitions: readonly Partition[];
  }[];
}

async function handleElectionRequest<Partition extends { readonly partitionIndex: number }>(
  { clusterId, topics }: ElectionRequest<Partition>,
  context: QuorumHandlerContext,
  toQuorumRequest: (partition: Partition) => QuorumRequest,
) {
  if (isOtherCluster(clusterId, context)) {
    return { errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID, topics: [] };
  }

  const topic = getOnlyItem(topics);
  const partition = getOnlyItem(topic?.partitions);
  if (topic?.topicName !== CLUSTER_METADATA_TOPIC || partition?.partitionIndex !== 0) {
    return { errorCode: ErrorCode.INVALID_REQUEST, topics: [] };
  }

  const quorumRequest = toQuorumRequest(partition);
  const { errorCode, leader, isGranted = false } = await submitToQuorum(context, quorumRequest);
  if (errorCode === ErrorCode.BROKER_NOT_AVAILABLE) return { errorCode, topics: [] };

  const partitionResponse = {
    partitionIndex: 0,
    errorCode,
    leaderId: leader.id,
    leaderEpoch: leader.epoch,
    voteGranted: isGranted,
  };
  return {
    errorCode: ErrorCode.NONE,
    topics: [{ topicName: CLUSTER_METADATA_TOPIC, partitions: [partitionResponse] }],
    nodeEndpoints:
      context.apiVersion >= MIN_VERSION_WITH_ENDPOINTS ? buildNodeEndpoints(leader, context) : [],
  };
}

const handleVote: QuorumHandler<'vote'> = (request, context) =>
  handleElectionRequest(request, context, (partition) => ({
    kind: 'vote',
    epoch: partition.replicaEpoch,
    candidate: { id: partition.replicaId, directoryId: partition.replicaDirectoryId },
    voter: { id: request.voterId, directoryId: partition.voterDirectoryId },
    logEnd: { epoch: partition.lastOffsetEpoch, endOffset: Number(partition.lastOffset) },
    isPreVote: partition.preVote,
  }));

const handleBeginQuorumEpoch: QuorumHandler<'beginQuorumEpoch'> = (request, context) =>
  handleElectionRequest(request, context, ({ leaderId, leaderEpoch, voterDirectoryId }) => ({
    kind: 'beginQuorumEpoch',
    leader: {
      id: leaderId,
      epoch: leaderEpoch,
      endpoints: request.leaderEndpoints.map(toEndpoint),
    },
    voter: { id: request.voterId, directoryId: voterDirectoryId },
  }));

const handleEndQuorumEpoch: QuorumHandler<'endQuorumEpoch'> = (request, context) =>
  handleElectionRequest(
    request,
    context,
    ({ leaderId, leaderEpoch, preferredSuccessors, preferredCandidates }) => ({
      kind: 'endQuorumEpoch',
      leader: {
        id: leaderId,
        epoch: leaderEpoch,
        endpoints: request.leaderEndpoints.map(toEndpoint),
      },
      // Version 0 has only `preferredSuccessors`, and later versions have only
      // `preferredCandidates`.
      successors: [
        ...preferredSuccessors.map((id) => ({ id, directoryId: ZERO_UUID })),
        ...preferredCandidates.map(({ candidateId, candidateDirectoryId }) => ({
          id: candidateId,
          directoryId: candidateDirectoryId,
        })),
      ],
    }),
  );

const handleFetch: QuorumHandler<'fetch'> = async (request, context) => {
  const { apiVersion, driver } = context;
  const buildErrorResponse = (errorCode: ErrorCode) => ({
    throttleTimeMs: 0,
    errorCode,
    sessionId: 0,
    responses: [],
  });

  if (isOtherCluster(request.clusterId, context)) {
    return buildErrorResponse(ErrorCode.INCONSISTENT_CLUSTER_ID);
  }

  const topic = getOnlyItem(request.topics);
  const requestedPartition = getOnlyItem(topic?.partitions);
  const isMetadataTopic =
    apiVersion >= MIN_FETCH_VERSION_WITH_TOPIC_IDS
      ? topic?.topicId === METADATA_TOPIC_ID
      : topic?.topic === CLUSTER_METADATA_TOPIC;
  if (topic === undefined || !isMetadataTopic || requestedPartition?.partition !== 0) {
    return buildErrorResponse(ErrorCode.INVALID_REQUEST);
  }

  const replicaId =
    apiVersion >= MIN_FETCH_VERSION_WITH_REPLICA_STATE
      ? request.replicaState.replicaId
      : request.replicaId;
  const fetchOffset = Number(requestedPartition.fetchOffset);
  const response = await submitToQuorum(context, {
    kind: 'fetch',
    epoch: requestedPartition.currentLeaderEpoch,
    replica: { id: replicaId, directoryId: requestedPartition.replicaDirectoryId },
    logEnd: { epoch: requestedPartition.lastFetchedEpoch, endOffset: fetchOffset },
    highWatermark: Number(requestedPartition.highWatermark),
    maxWaitMs: request.maxWaitMs,
  });

  const { errorCode, leader, highWatermark = -1, divergingEpoch, snapshot } = response;
  const maxBytes = Math.min(request.maxBytes, MAX_FETCH_BYTES);
  const partitionData = {
    partitionIndex: 0,
    errorCode,
    highWatermark,
    lastStableOffset: -1,
    logStartOffset: driver.log.startOffset,
    currentLeader: { leaderId: leader.id, leaderEpoch: leader.epoch },
    abortedTransactions: [],
    records:
      response.hasRecords === true
        ? await readRecords(driver, leader.epoch, fetchOffset, maxBytes)
        : NO_BYTES,
    ...(divergingEpoch && { divergingEpoch }),
    ...(snapshot && { snapshotId: snapshot }),
  };

  return {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    sessionId: 0,
    responses: [{ topic: topic.topic, topicId: topic.topicId, partitions: [partitionData] }],
    nodeEndpoints:
      apiVersion >= MIN_FETCH_VERSION_WITH_ENDPOINTS
        ? buildNodeEndpoints(leader, context).map(withoutRack)
        : [],
  };
};

const withoutRack = <T extends object>(node: T) => ({ ...node, rack: null });

/**
 * Returns no records if the epoch has changed during the read, because the log may then have other
 * records at this offset.
 */
async function readRecords(driver: QuorumDriver, epoch: number, offset: number, maxBytes: number) {
  const records = driver.isStopped ? NO_BYTES : await driver.log.read(offset, maxBytes, 'logEnd');
  return driver.state.epoch === epoch ? records : NO_BYTES;
}

const handleFetchSnapshot: QuorumHandler<'fetchSnapshot'> = async (request, context) => {
  const { driver, apiVersion } = context;
  const buildErrorResponse = (errorCode: ErrorCode) => ({
    throttleTimeMs: 0,
    errorCode,
    topics: [],
  });

  if (isOtherCluster(request.clusterId, context)) {
    return buildErrorResponse(ErrorCode.INCONSISTENT_CLUSTER_ID);
  }

  const topic = getOnlyItem(request.topics);
  const requestedPartition = getOnlyItem(topic?.partitions);
  if (topic === undefined || requestedPartition === undefined) {
    return buildErrorResponse(ErrorCode.INVALID_REQUEST);
  }

  const { snapshotId, partition: index } = requestedPartition;
  const buildResponse = (
    errorCode: ErrorCode,
    leader: Leader,
    chunk = { size: 0, position: 0, unalignedRecords: NO_BYTES as Buffer },
  ) => {
    const partitionData = {
      index,
      errorCode,
      snapshotId,
      currentLeader: { leaderId: leader.id, leaderEpoch: leader.epoch },
      ...chunk,
    };
    return {
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
      topics: [{ name: topic.name, partitions: [partitionData] }],
      nodeEndpoints:
        apiVersion >= MIN_VERSION_WITH_ENDPOINTS ? buildNodeEndpoints(leader, context) : [],
    };
  };

  if (topic.name !== CLUSTER_METADATA_TOPIC || index !== 0) {
    return buildResponse(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, getCurrentLeader(driver.state));
  }

  const snapshot = toEpochAndEndOffset(snapshotId);
  const position = Number(requestedPartition.position);
  const replica = { id: request.replicaId, directoryId: requestedPartition.replicaDirectoryId };
  const { errorCode, leader } = await submitToQuorum(context, {
    kind: 'fetchSnapshot',
    epoch: requestedPartition.currentLeaderEpoch,
    replica,
    snapshot,
    position,
  });
  if (errorCode !== ErrorCode.NONE) return buildResponse(errorCode, leader);

  const chunk = readSnapshotChunk(driver.log, snapshot, position, request.maxBytes);
  if (chunk === undefined) return buildResponse(ErrorCode.SNAPSHOT_NOT_FOUND, leader);
  if (position < 0 || position >= chunk.size) {
    return buildResponse(ErrorCode.POSITION_OUT_OF_RANGE, leader);
  }

  return buildResponse(errorCode, leader, {
    size: chunk.size,
    position,
    unalignedRecords: chunk.bytes,
  });
};

const handleUpdateRaftVoter: QuorumHandler<'updateRaftVoter'> = async (request, context) => {
  const { minSupportedVersion: minVersion, maxSupportedVersion: maxVersion } =
    request.kRaftVersionFeature;
  const endpoints = request.listeners.map(toEndpoint);
  const voter = {
    id: request.voterId,
    directoryId: request.voterDirectoryId,
    endpoints,
    minVersion,
    maxVersion,
  };

  const { errorCode, leader } = isOtherCluster(request.clusterId, context)
    ? {
        errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID,
        leader: getCurrentLeader(context.driver.state),
      }
    : await submitToQuorum(context, {
        kind: 'updateRaftVoter',
        epoch: request.currentLeaderEpoch,
        voter,
      });

  const { host = '', port = 0 } = buildNodeEndpoints(leader, context)[0] ?? {};
  return {
    throttleTimeMs: 0,
    errorCode,
    currentLeader: { leaderId: leader.id, leaderEpoch: leader.epoch, host, port },
  };
};
