/**
 * DescribeQuorum, versions 0 to 2 (KIP-595, KIP-853): returns the leader and the voters of the
 * metadata log, and their offsets.
 *
 * - Only the leader knows the offsets. Other controllers return NOT_LEADER_OR_FOLLOWER.
 * - Observers are the other nodes that have fetched the log within the last five minutes.
 * - If a request is not for partition 0 of the metadata log alone, each partition gets
 *   UNKNOWN_TOPIC_OR_PARTITION.
 * - Version 1 adds times. Version 2 adds directory ids, error messages and the endpoints of
 *   controllers.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import { CLUSTER_METADATA_TOPIC } from '../wire/topic-name.ts';
import { ZERO_UUID } from '../wire/uuid.ts';
import type { RequestContext, Handler, ReplicaProgress, Request, Response } from './context.ts';
import { getDefaultErrorMessage } from './shared/error-text.ts';

const TIMESTAMPS_FROM_VERSION = 1;
const DIRECTORY_IDS_FROM_VERSION = 2;

export const describeQuorum: Handler<'describeQuorum'> = ({ topics }, context) => {
  const { apiVersion, controller } = context;
  if (!isMetadataLog(topics)) {
    return buildQuorumErrorResponse(topics, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, apiVersion);
  }

  const progress = controller.getQuorumProgress();
  if (progress === undefined) {
    return buildQuorumErrorResponse(topics, ErrorCode.NOT_LEADER_OR_FOLLOWER, apiVersion);
  }

  const partition = {
    ...progress,
    partitionIndex: 0,
    errorCode: ErrorCode.NONE,
    errorMessage: '',
    currentVoters: progress.currentVoters.map((replica) =>
      adaptReplicaToVersion(replica, apiVersion),
    ),
    observers: progress.observers.map((replica) => adaptReplicaToVersion(replica, apiVersion)),
  };
  const nodes = apiVersion < DIRECTORY_IDS_FROM_VERSION ? [] : listControllerNodes(context);

  return {
    errorCode: ErrorCode.NONE,
    errorMessage: '',
    topics: [{ topicName: CLUSTER_METADATA_TOPIC, partitions: [partition] }],
    nodes,
  };
};

function isMetadataLog(topics: Request<'describeQuorum'>['topics']): boolean {
  const [topic, ...otherTopics] = topics;
  if (topic?.topicName !== CLUSTER_METADATA_TOPIC || otherTopics.length > 0) return false;
  return topic.partitions.length === 1 && topic.partitions[0]?.partitionIndex === 0;
}

function buildQuorumErrorResponse(
  topics: Request<'describeQuorum'>['topics'],
  errorCode: ErrorCode,
  version: number,
): Response<'describeQuorum'> {
  const errorFields = {
    errorCode,
    errorMessage: version < DIRECTORY_IDS_FROM_VERSION ? '' : getDefaultErrorMessage(errorCode),
    leaderId: 0,
    leaderEpoch: 0,
    highWatermark: 0,
    currentVoters: [],
    observers: [],
  };

  const topicResults = topics.map(({ topicName, partitions }) => ({
    topicName,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...errorFields })),
  }));
  return { errorCode: ErrorCode.NONE, errorMessage: '', topics: topicResults, nodes: [] };
}

function adaptReplicaToVersion(replica: ReplicaProgress, version: number): ReplicaProgress {
  if (version >= DIRECTORY_IDS_FROM_VERSION) return replica;

  const timestampOverrides =
    version < TIMESTAMPS_FROM_VERSION ? { lastFetchTimestamp: -1, lastCaughtUpTimestamp: -1 } : {};
  return { ...replica, replicaDirectoryId: ZERO_UUID, ...timestampOverrides };
}

function listControllerNodes({ controller }: RequestContext) {
  return controller.voters().map(({ voterId, endpoints }) => ({
    nodeId: voterId,
    listeners: endpoints.map(({ name, host, port }) => ({ name, host, port })),
  }));
}
