/**
 * DescribeQuorum, versions 0 to 2 (KIP-595, KIP-853): returns the leader and the voters of the metadata log, and their offsets.
 *
 * - Only the leader knows the offsets. Other controllers return NOT_LEADER_OR_FOLLOWER.
 * - Observers are the other nodes that have fetched the log within the last five minutes.
 * - If a request is not for partition 0 of the metadata log alone, each partition gets UNKNOWN_TOPIC_OR_PARTITION.
 * - Version 1 adds times. Version 2 adds directory ids, error messages and the endpoints of controllers.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import { CLUSTER_METADATA_TOPIC } from '../wire/topic-name.ts';
import { ZERO_UUID } from '../wire/uuid.ts';
import type { Context, Handler, ReplicaProgress, Request, Response } from './context.ts';
import { textOf } from './shared/error-text.ts';

const FIRST_WITH_TIMES = 1;
const FIRST_WITH_DIRECTORIES = 2;

export const describeQuorum: Handler<'describeQuorum'> = ({ topics }, context) => {
  const { apiVersion, controller } = context;
  if (!isMetadataLog(topics)) return failed(topics, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, apiVersion);
  const progress = controller.quorumProgress();
  if (progress === undefined) return failed(topics, ErrorCode.NOT_LEADER_OR_FOLLOWER, apiVersion);
  const partition = {
    ...progress,
    partitionIndex: 0,
    errorCode: ErrorCode.NONE,
    errorMessage: '',
    currentVoters: progress.currentVoters.map((replica) => inVersion(replica, apiVersion)),
    observers: progress.observers.map((replica) => inVersion(replica, apiVersion)),
  };
  const nodes = apiVersion < FIRST_WITH_DIRECTORIES ? [] : controllers(context);
  return {
    errorCode: ErrorCode.NONE,
    errorMessage: '',
    topics: [{ topicName: CLUSTER_METADATA_TOPIC, partitions: [partition] }],
    nodes,
  };
};

function isMetadataLog(topics: Request<'describeQuorum'>['topics']): boolean {
  const [topic, ...more] = topics;
  if (topic?.topicName !== CLUSTER_METADATA_TOPIC || more.length > 0) return false;
  return topic.partitions.length === 1 && topic.partitions[0]?.partitionIndex === 0;
}

function failed(topics: Request<'describeQuorum'>['topics'], errorCode: ErrorCode, version: number): Response<'describeQuorum'> {
  const error = {
    errorCode,
    errorMessage: version < FIRST_WITH_DIRECTORIES ? '' : textOf(errorCode),
    leaderId: 0,
    leaderEpoch: 0,
    highWatermark: 0,
    currentVoters: [],
    observers: [],
  };
  const answered = topics.map(({ topicName, partitions }) => ({
    topicName,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...error })),
  }));
  return { errorCode: ErrorCode.NONE, errorMessage: '', topics: answered, nodes: [] };
}

function inVersion(replica: ReplicaProgress, version: number): ReplicaProgress {
  if (version >= FIRST_WITH_DIRECTORIES) return replica;
  const times = version < FIRST_WITH_TIMES ? { lastFetchTimestamp: -1, lastCaughtUpTimestamp: -1 } : {};
  return { ...replica, replicaDirectoryId: ZERO_UUID, ...times };
}

function controllers({ controller }: Context) {
  return controller.voters().map(({ voterId, endpoints }) => ({
    nodeId: voterId,
    listeners: endpoints.map(({ name, host, port }) => ({ name, host, port })),
  }));
}
