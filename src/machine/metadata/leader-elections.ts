/**
 * The controller's decision on ElectLeaders (Kafka's ReplicationControlManager): elects the
 * preferred leader or, in an unclean election, any live replica.
 */
import type { Request, Response } from '../../wire/message-types.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { RESPONSE_TEXTS } from '../../wire/generated/response-texts.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import type { ApiError } from '../../wire/api-error.ts';
import type { ControllerResult, ControllerContext } from './decision.ts';
import { allowsUncleanElection, buildPartitionChangeRecord } from './partition-change.ts';
import { NO_LEADER } from '../../wire/special-values.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

/** Kafka's ids of election types. */
const ElectionType = { PREFERRED: 0, UNCLEAN: 1 } as const;

type ElectionResults = Response<'electLeaders'>['replicaElectionResults'];
type ElectLeadersReply = Omit<Response<'electLeaders'>, 'throttleTimeMs'>;

const ELECTION_NOT_NEEDED_ERROR: ApiError = {
  error: ErrorCode.ELECTION_NOT_NEEDED,
  message: RESPONSE_TEXTS.ELECTION_NOT_NEEDED,
};

const NO_PREFERRED_LEADER_ERROR: ApiError = {
  error: ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE,
  message: RESPONSE_TEXTS.PREFERRED_LEADER_NOT_AVAILABLE,
};

const NO_ELIGIBLE_LEADER_ERROR: ApiError = {
  error: ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE,
  message: RESPONSE_TEXTS.ELIGIBLE_LEADERS_NOT_AVAILABLE,
};

const ELECTION_SUCCESS: ApiError = { error: ErrorCode.NONE, message: null };

/**
 * If `topicPartitions` is null, the request is for all partitions, and the response omits
 * partitions that needed no election.
 */
export function electLeaders(
  request: Request<'electLeaders'>,
  context: ControllerContext,
): ControllerResult<ElectLeadersReply> {
  const { electionType, topicPartitions } = request;
  if (topicPartitions?.length === 0) {
    return { records: [], reply: { errorCode: ErrorCode.NONE, replicaElectionResults: [] } };
  }
  if (electionType !== ElectionType.PREFERRED && electionType !== ElectionType.UNCLEAN) {
    return rejectUnknownElectionType(request);
  }

  const isUnclean = electionType === ElectionType.UNCLEAN;
  const records: MetadataRecordDraft[] = [];
  const requestedTopics =
    topicPartitions ??
    [...context.image.topicsByName.values()].map(({ name, partitions }) => ({
      topic: name,
      partitions: [...partitions.keys()],
    }));

  const replicaElectionResults = requestedTopics.map(({ topic, partitions }) => {
    const partitionResults = partitions.map((partitionId) => {
      const { error, message } = electLeader(topic, partitionId, isUnclean, records, context);
      return { partitionId, errorCode: error, errorMessage: message };
    });

    const isExplicitlyRequested = topicPartitions !== null;
    return {
      topic,
      partitionResult: partitionResults.filter(
        ({ errorCode }) => isExplicitlyRequested || errorCode !== ELECTION_NOT_NEEDED_ERROR.error,
      ),
    };
  });

  return { records, reply: { errorCode: ErrorCode.NONE, replicaElectionResults } };
}

function rejectUnknownElectionType({
  electionType,
  topicPartitions,
}: Request<'electLeaders'>): ControllerResult<ElectLeadersReply> {
  const errorFields = {
    errorCode: ErrorCode.INVALID_REQUEST,
    errorMessage: `Unknown election type ${electionType}`,
  };
  const replicaElectionResults: ElectionResults = (topicPartitions ?? []).map(
    ({ topic, partitions }) => ({
      topic,
      partitionResult: partitions.map((partitionId) => ({ partitionId, ...errorFields })),
    }),
  );

  return { records: [], reply: { errorCode: ErrorCode.INVALID_REQUEST, replicaElectionResults } };
}

function electLeader(
  topicName: string,
  partitionIndex: number,
  isUnclean: boolean,
  records: MetadataRecordDraft[],
  context: ControllerContext,
): ApiError {
  const buildUnknownPartitionError = (message: string): ApiError => ({
    error: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    message,
  });

  const topic = context.image.topicsByName.get(topicName);
  if (topic === undefined) return buildUnknownPartitionError(`No such topic as ${topicName}`);
  const partition = topic.partitions.get(partitionIndex);
  if (partition === undefined) {
    return buildUnknownPartitionError(
      `No such partition as ${formatPartitionName(topicName, partitionIndex)}`,
    );
  }

  // An unclean election can lose committed records, so it is held only for a partition without a
  // leader.
  const hasAcceptableLeader = isUnclean
    ? partition.leader !== NO_LEADER
    : partition.leader === partition.replicas[0];
  if (hasAcceptableLeader) return ELECTION_NOT_NEEDED_ERROR;

  const record = buildPartitionChangeRecord(context, topic, partition, {
    election: isUnclean ? 'unclean' : 'preferred',
  });
  if (record === undefined) return isUnclean ? NO_ELIGIBLE_LEADER_ERROR : NO_PREFERRED_LEADER_ERROR;
  records.push(record);
  return ELECTION_SUCCESS;
}

/**
 * Runs every `leader.imbalance.check.interval.seconds`. If the preferred replica of a partition may
 * lead and is not the leader, it becomes the leader.
 */
export function balanceLeaders(
  _request: null,
  context: ControllerContext,
): ControllerResult<{ readonly electedCount: number }> {
  const records: MetadataRecordDraft[] = [];
  for (const topic of context.image.topicsByName.values()) {
    for (const partition of topic.partitions.values()) {
      if (partition.leader === partition.replicas[0] || records.length >= MAX_AUTOMATIC_ELECTIONS) {
        continue;
      }

      const record = buildPartitionChangeRecord(context, topic, partition, {
        election: 'preferred',
      });
      if (record !== undefined) records.push(record);
    }
  }

  return { records, reply: { electedCount: records.length } };
}

/**
 * Runs every `unclean.leader.election.interval.ms`. Elects any live replica for partitions without
 * a leader, if their topic allows unclean elections. This check is needed because a topic may be
 * configured to allow them after a partition has lost its last leader.
 */
export function electUncleanLeaders(
  _request: null,
  context: ControllerContext,
): ControllerResult<{ readonly electedCount: number }> {
  const records: MetadataRecordDraft[] = [];
  for (const topic of context.image.topicsByName.values()) {
    const leaderlessPartitions = [...topic.partitions.values()].filter(
      ({ leader }) => leader === NO_LEADER,
    );
    if (leaderlessPartitions.length === 0 || !allowsUncleanElection(context, topic)) continue;

    for (const partition of leaderlessPartitions) {
      if (records.length >= MAX_AUTOMATIC_ELECTIONS) break;
      const record = buildPartitionChangeRecord(context, topic, partition, { election: 'unclean' });
      if (record !== undefined) records.push(record);
    }
  }

  return { records, reply: { electedCount: records.length } };
}

/** The most elections in one run of `balanceLeaders` or `electUncleanLeaders`, as in Kafka. */
const MAX_AUTOMATIC_ELECTIONS = 1000;
