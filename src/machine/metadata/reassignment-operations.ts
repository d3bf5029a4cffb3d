/**
 * AlterPartitionReassignments (Kafka's ReplicationControlManager, KIP-455, KIP-860).
 *
 * A change that only reorders or removes in-sync replicas is complete at once. Any other change is
 * complete when the leader reports that the new replicas are in sync.
 */
import type { Request, Response } from '../../wire/message-types.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { MetadataRecordDraft } from '../../wire/metadata-record.ts';
import { type ApiError, createApiError } from '../../wire/api-error.ts';
import type { ControllerResult, ControllerContext } from './decision.ts';
import { findManualAssignmentProblem } from './new-partitions.ts';
import {
  allowsUncleanElection,
  type PartitionAssignment,
  buildPartitionChangeRecord,
} from './partition-change.ts';
import type { PartitionImage, TopicImage } from './topic-image.ts';

type ReassignmentReply = Omit<Response<'alterPartitionReassignments'>, 'throttleTimeMs'>;

type PartitionReassignmentRequest =
  Request<'alterPartitionReassignments'>['topics'][number]['partitions'][number];

/** Partitions are decided independently, and their records are appended together. */
export function alterPartitionReassignments(
  request: Request<'alterPartitionReassignments'>,
  context: ControllerContext,
): ControllerResult<ReassignmentReply> {
  const { allowReplicationFactorChange, topics } = request;
  // Give an empty request the response of Kafka's broker, which answers it without asking the
  // controller. Its field values differ from those of other responses.
  if (topics.length === 0) {
    const reply = {
      allowReplicationFactorChange: true,
      errorCode: ErrorCode.NONE,
      errorMessage: '',
      responses: [],
    };
    return { records: [], reply };
  }

  const records: MetadataRecordDraft[] = [];
  const responses = topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map((target) => {
      const { error, message } = alterReassignment(
        name,
        target,
        allowReplicationFactorChange,
        records,
        context,
      );
      return { partitionIndex: target.partitionIndex, errorCode: error, errorMessage: message };
    }),
  }));

  return {
    records,
    reply: {
      allowReplicationFactorChange,
      errorCode: ErrorCode.NONE,
      errorMessage: null,
      responses,
    },
  };
}

function alterReassignment(
  name: string,
  target: PartitionReassignmentRequest,
  canChangeReplicationFactor: boolean,
  records: MetadataRecordDraft[],
  context: ControllerContext,
): ApiError {
  const buildUnknownPartitionError = (message: string): ApiError => ({
    error: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    message,
  });

  const topic = context.image.topicsByName.get(name);
  if (topic === undefined) {
    return buildUnknownPartitionError(`Unable to find a topic named ${name}.`);
  }
  const partition = topic.partitions.get(target.partitionIndex);
  if (partition === undefined) {
    return buildUnknownPartitionError(`Unable to find partition ${name}:${target.partitionIndex}.`);
  }

  const assignment =
    target.replicas === null
      ? cancelReassignment(topic, partition, context)
      : startReassignment(partition, target.replicas, canChangeReplicationFactor, context);
  if ('error' in assignment) return assignment;

  const election = target.replicas === null ? undefined : 'online';
  const record = buildPartitionChangeRecord(context, topic, partition, {
    target: assignment,
    election,
  });
  if (record !== undefined) records.push(record);
  return { error: ErrorCode.NONE, message: null };
}

const isReassignmentInProgress = ({ addingReplicas, removingReplicas }: PartitionImage): boolean =>
  addingReplicas.length > 0 || removingReplicas.length > 0;

/**
 * Cancels a reassignment: drops the replicas that were being added, and keeps those that were being
 * removed.
 */
function cancelReassignment(
  topic: TopicImage,
  partition: PartitionImage,
  context: ControllerContext,
): PartitionAssignment | ApiError {
  if (!isReassignmentInProgress(partition)) {
    return createApiError(ErrorCode.NO_REASSIGNMENT_IN_PROGRESS, null);
  }

  const isRetained = (broker: number): boolean => !partition.addingReplicas.includes(broker);
  const replicas = partition.replicas.filter(isRetained);
  const isr = partition.isr.filter(isRetained);
  if (isr.length === 0 && replicas.length === 0) {
    const message = 'Invalid replica assignment: addingReplicas contains all replicas.';
    return createApiError(ErrorCode.INVALID_REPLICA_ASSIGNMENT, message);
  }

  // Refuse unless unclean elections are allowed: if only the added replicas are in sync, dropping
  // them can lose committed records.
  if (isr.length === 0 && !allowsUncleanElection(context, topic)) {
    const messagePrefix = `Unable to revert partition assignment for ${topic.name}:${partition.index}`;
    return createApiError(
      ErrorCode.INVALID_REPLICA_ASSIGNMENT,
      `${messagePrefix} because it would require an unclean leader election.`,
    );
  }

  const newIsr = isr.length === 0 ? replicas.slice(0, 1) : isr;
  return { replicas, isr: newIsr, removingReplicas: [], addingReplicas: [] };
}

function startReassignment(
  partition: PartitionImage,
  targetReplicas: readonly number[],
  canChangeReplicationFactor: boolean,
  context: ControllerContext,
): PartitionAssignment | ApiError {
  const problem = findManualAssignmentProblem(targetReplicas, undefined, context);
  if (problem !== null) return createApiError(ErrorCode.INVALID_REPLICA_ASSIGNMENT, problem);

  const replicationFactor = computeTargetReplicationFactor(partition);
  if (!canChangeReplicationFactor && replicationFactor !== targetReplicas.length) {
    const message = `The replication factor is changed from ${replicationFactor} to ${targetReplicas.length}`;
    return createApiError(ErrorCode.INVALID_REPLICATION_FACTOR, message);
  }

  const replicasToRemove = sortBrokerIds(
    partition.replicas.filter((broker) => !targetReplicas.includes(broker)),
  );
  const replicasToAdd = sortBrokerIds(
    targetReplicas.filter((broker) => !partition.replicas.includes(broker)),
  );

  // The old replicas stay until the new ones are in sync, or the records would have too few copies.
  return {
    replicas: [...targetReplicas, ...replicasToRemove],
    isr: partition.isr,
    removingReplicas: replicasToRemove.length > 0 ? replicasToRemove : partition.removingReplicas,
    addingReplicas: replicasToAdd.length > 0 ? replicasToAdd : partition.addingReplicas,
  };
}

/** The replication factor after the current reassignment. */
function computeTargetReplicationFactor({
  replicas,
  addingReplicas,
  removingReplicas,
}: PartitionImage): number {
  const targetReplicas = new Set([...replicas, ...addingReplicas]);
  for (const broker of removingReplicas) targetReplicas.delete(broker);
  return targetReplicas.size;
}

const sortBrokerIds = (brokers: readonly number[]): readonly number[] =>
  [...brokers].sort((a, b) => a - b);
