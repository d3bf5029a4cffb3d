/**
 * The controller's decision on ElectLeaders (Kafka's ReplicationControlManager): elects the preferred leader or, in an unclean
 * election, any live replica.
 */
import type { Request, Response } from '../../wire/message-types.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import { RESPONSE_TEXTS } from '../../wire/generated/response-texts.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import type { ApiError } from '../../wire/api-error.ts';
import type { Decision, Surroundings } from './decision.ts';
import { allowsUncleanElection, partitionChange } from './partition-change.ts';
import { NO_LEADER } from '../../wire/special-values.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

/** Kafka's ids of election types. */
const ElectionType = { PREFERRED: 0, UNCLEAN: 1 } as const;

type Results = Response<'electLeaders'>['replicaElectionResults'];
type Reply = Omit<Response<'electLeaders'>, 'throttleTimeMs'>;

const NOT_NEEDED: ApiError = {
  error: ErrorCode.ELECTION_NOT_NEEDED,
  message: RESPONSE_TEXTS.ELECTION_NOT_NEEDED,
};
const NO_PREFERRED: ApiError = {
  error: ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE,
  message: RESPONSE_TEXTS.PREFERRED_LEADER_NOT_AVAILABLE,
};
const NO_ELIGIBLE: ApiError = {
  error: ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE,
  message: RESPONSE_TEXTS.ELIGIBLE_LEADERS_NOT_AVAILABLE,
};
const ELECTED: ApiError = { error: ErrorCode.NONE, message: null };

/** If `topicPartitions` is null, the request is for all partitions, and the response omits partitions that needed no election. */
export function electLeaders(request: Request<'electLeaders'>, around: Surroundings): Decision<Reply> {
  const { electionType, topicPartitions } = request;
  if (topicPartitions?.length === 0) return { records: [], reply: { errorCode: ErrorCode.NONE, replicaElectionResults: [] } };
  if (electionType !== ElectionType.PREFERRED && electionType !== ElectionType.UNCLEAN) return unknownType(request);
  const records: MetadataRecordDraft[] = [];
  const wanted =
    topicPartitions ??
    [...around.image.topicsByName.values()].map(({ name, partitions }) => ({ topic: name, partitions: [...partitions.keys()] }));
  const replicaElectionResults = wanted.map(({ topic, partitions }) => {
    const elected = partitions.map((partitionId) => {
      const { error, message } = elect(topic, partitionId, electionType === ElectionType.UNCLEAN, records, around);
      return { partitionId, errorCode: error, errorMessage: message };
    });
    const isAsked = topicPartitions !== null;
    return { topic, partitionResult: elected.filter(({ errorCode }) => isAsked || errorCode !== NOT_NEEDED.error) };
  });
  return { records, reply: { errorCode: ErrorCode.NONE, replicaElectionResults } };
}

function unknownType({ electionType, topicPartitions }: Request<'electLeaders'>): Decision<Reply> {
  const refused = { errorCode: ErrorCode.INVALID_REQUEST, errorMessage: `Unknown election type ${electionType}` };
  const replicaElectionResults: Results = (topicPartitions ?? []).map(({ topic, partitions }) => ({
    topic,
    partitionResult: partitions.map((partitionId) => ({ partitionId, ...refused })),
  }));
  return { records: [], reply: { errorCode: ErrorCode.INVALID_REQUEST, replicaElectionResults } };
}

function elect(name: string, index: number, unclean: boolean, records: MetadataRecordDraft[], around: Surroundings): ApiError {
  const unknown = (message: string): ApiError => ({ error: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, message });
  const topic = around.image.topicsByName.get(name);
  if (topic === undefined) return unknown(`No such topic as ${name}`);
  const partition = topic.partitions.get(index);
  if (partition === undefined) return unknown(`No such partition as ${formatPartitionName(name, index)}`);
  const hasLeader = unclean ? partition.leader !== NO_LEADER : partition.leader === partition.replicas[0];
  if (hasLeader) return NOT_NEEDED;
  const record = partitionChange(around, topic, partition, { election: unclean ? 'unclean' : 'preferred' });
  if (record === undefined) return unclean ? NO_ELIGIBLE : NO_PREFERRED;
  records.push(record);
  return ELECTED;
}

/**
 * Runs every `leader.imbalance.check.interval.seconds`. If the preferred replica of a partition may lead and is not the leader,
 * it becomes the leader.
 */
export function balanceLeaders(_request: null, around: Surroundings): Decision<{ readonly elected: number }> {
  const records: MetadataRecordDraft[] = [];
  for (const topic of around.image.topicsByName.values()) {
    for (const partition of topic.partitions.values()) {
      if (partition.leader === partition.replicas[0] || records.length >= MOST_AT_ONCE) continue;
      const record = partitionChange(around, topic, partition, { election: 'preferred' });
      if (record !== undefined) records.push(record);
    }
  }
  return { records, reply: { elected: records.length } };
}

/**
 * Runs every `unclean.leader.election.interval.ms`. Elects any live replica for partitions without a leader, if their topic
 * allows unclean elections. The topic may have allowed them only after it lost its last leader.
 */
export function electUncleanLeaders(_request: null, around: Surroundings): Decision<{ readonly elected: number }> {
  const records: MetadataRecordDraft[] = [];
  for (const topic of around.image.topicsByName.values()) {
    const leaderless = [...topic.partitions.values()].filter(({ leader }) => leader === NO_LEADER);
    if (leaderless.length === 0 || !allowsUncleanElection(around, topic)) continue;
    for (const partition of leaderless) {
      const record =
        records.length < MOST_AT_ONCE ? partitionChange(around, topic, partition, { election: 'unclean' }) : undefined;
      if (record !== undefined) records.push(record);
    }
  }
  return { records, reply: { elected: records.length } };
}

/** Kafka's limit for elections that the controller starts by itself. */
const MOST_AT_ONCE = 1000;
