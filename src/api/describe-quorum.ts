/**
 * DescribeQuorum, versions 0 to 2 (KIP-595, KIP-853): returns the leader and the voters of the metadata log, and their offsets.
 *
 * - There is a single voter, which is the leader. Observers are the brokers that have fetched the log within the last five
 *   minutes.
 * - If a request is not for partition 0 of the metadata log alone, each partition gets UNKNOWN_TOPIC_OR_PARTITION.
 * - Version 1 adds times. Version 2 adds directory ids, error messages and the endpoints of controllers.
 */
import { ErrorCode } from '../wire/generated/errors.ts';
import { RESPONSE_TEXTS } from '../wire/generated/response-texts.ts';
import { CLUSTER_METADATA_TOPIC } from '../wire/topic-name.ts';
import { ZERO_UUID } from '../wire/uuid.ts';
import type { Context, Handler, Request, Response } from './context.ts';

const FIRST_WITH_TIMES = 1;
const FIRST_WITH_DIRECTORIES = 2;
const NOT_HERE = RESPONSE_TEXTS.UNKNOWN_TOPIC_OR_PARTITION;

export const describeQuorum: Handler<'describeQuorum'> = ({ topics }, context) => {
  const errorCode = ErrorCode.NONE;
  if (!isMetadataLog(topics)) return { errorCode, errorMessage: '', topics: unknown(topics, context.apiVersion), nodes: [] };
  const partitions = [described(context)];
  const nodes = context.apiVersion < FIRST_WITH_DIRECTORIES ? [] : controllers(context);
  return { errorCode, errorMessage: '', topics: [{ topicName: CLUSTER_METADATA_TOPIC, partitions }], nodes };
};

function isMetadataLog(topics: Request<'describeQuorum'>['topics']): boolean {
  const [topic, ...more] = topics;
  if (topic?.topicName !== CLUSTER_METADATA_TOPIC || more.length > 0) return false;
  return topic.partitions.length === 1 && topic.partitions[0]?.partitionIndex === 0;
}

function unknown(topics: Request<'describeQuorum'>['topics'], version: number) {
  const error = {
    errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    errorMessage: version < FIRST_WITH_DIRECTORIES ? '' : NOT_HERE,
    leaderId: 0,
    leaderEpoch: 0,
    highWatermark: 0,
    currentVoters: [],
    observers: [],
  };
  return topics.map(({ topicName, partitions }) => ({
    topicName,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...error })),
  }));
}

function described({
  apiVersion,
  clock,
  controller,
  quorum,
}: Context): Response<'describeQuorum'>['topics'][number]['partitions'][number] {
  const { highWatermark, logEndOffset } = controller.log;
  const now = apiVersion < FIRST_WITH_TIMES ? -1 : clock.now();
  const currentVoters = controller.voters().map(({ voterId, voterDirectoryId }) => ({
    replicaId: voterId,
    replicaDirectoryId: apiVersion < FIRST_WITH_DIRECTORIES || controller.kraftVersion === 0 ? ZERO_UUID : voterDirectoryId,
    logEndOffset,
    lastFetchTimestamp: now,
    lastCaughtUpTimestamp: now,
  }));
  return {
    partitionIndex: 0,
    errorCode: ErrorCode.NONE,
    errorMessage: '',
    leaderId: controller.leaderId,
    leaderEpoch: controller.leaderEpoch,
    highWatermark,
    currentVoters,
    observers: (quorum?.observers() ?? []).map((one) => ({
      replicaId: one.replicaId,
      replicaDirectoryId: apiVersion < FIRST_WITH_DIRECTORIES ? ZERO_UUID : one.replicaDirectoryId,
      logEndOffset: one.logEndOffset,
      lastFetchTimestamp: apiVersion < FIRST_WITH_TIMES ? -1 : one.lastFetchMs,
      lastCaughtUpTimestamp: apiVersion < FIRST_WITH_TIMES ? -1 : one.lastCaughtUpMs,
    })),
  };
}

function controllers({ controller }: Context) {
  return controller.voters().map(({ voterId, endpoints }) => ({
    nodeId: voterId,
    listeners: endpoints.map(({ name, host, port }) => ({ name, host, port })),
  }));
}
