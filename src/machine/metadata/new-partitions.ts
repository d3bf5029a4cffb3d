/**
 * Assigns new partitions to brokers, either by itself or as the request specifies.
 *
 * The checks, their order and their messages are those of Apache Kafka's ReplicationControlManager. Either all partitions of a
 * topic are valid, or none is created.
 */
import type { Request } from '../../wire/message-types.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { ApiError } from '../../wire/api-error.ts';
import type { Stepwise } from '../../basics/stepwise.ts';
import type { Surroundings } from './decision.ts';
import { THROTTLED } from './operation-errors.ts';
import { isCordoned, newPartition, type Placement, placeReplicas, whyNoOtherBrokers } from './replica-placement.ts';
import type { PartitionImage, TopicImage } from './topic-image.ts';

export type NewPartitions = Stepwise<readonly PartitionImage[] | ApiError>;

const failed = (error: ErrorCode, message: string): ApiError => ({ error, message });

export function requestedFactor(
  { assignments, replicationFactor }: Request<'createTopics'>['topics'][number],
  around: Surroundings,
): number {
  if (replicationFactor !== -1) return replicationFactor;
  return assignments[0]?.brokerIds.length ?? around.brokerConfigs.int('default.replication.factor');
}

/** Partitions of a new topic, placed by the controller. */
export function* placedPartitions(topic: Request<'createTopics'>['topics'][number], around: Surroundings): NewPartitions {
  if (topic.replicationFactor < -1 || topic.replicationFactor === 0) {
    return failed(
      ErrorCode.INVALID_REPLICATION_FACTOR,
      'Replication factor must be larger than 0, or -1 to use the default value.',
    );
  }
  if (topic.numPartitions < -1 || topic.numPartitions === 0) {
    return failed(ErrorCode.INVALID_PARTITIONS, 'Number of partitions was set to an invalid non-positive value.');
  }
  const count = topic.numPartitions === -1 ? around.brokerConfigs.int('num.partitions') : topic.numPartitions;
  const factor = requestedFactor(topic, around);
  const placement = placeReplicas(factor, around);
  if ('error' in placement) {
    const message = `Unable to replicate the partition ${factor} time(s): ${placement.message}`;
    return failed(ErrorCode.INVALID_REPLICATION_FACTOR, message);
  }
  return yield* partitionsOn(placement, 0, count, around);
}

function* partitionsOn(place: Placement, firstIndex: number, count: number, around: Surroundings): NewPartitions {
  const partitions: PartitionImage[] = [];
  for (let i = 0; i < count; i++) {
    const replicas = place();
    const partition = newPartition(firstIndex + i, replicas, around);
    if (partition === undefined) {
      const message = `Unable to replicate the partition ${replicas.length} time(s): All brokers are currently fenced or in controlled shutdown.`;
      return failed(ErrorCode.INVALID_REPLICATION_FACTOR, message);
    }
    partitions.push(partition);
    yield;
  }
  return partitions;
}

/** Partitions of a new topic, on the brokers that the request specifies. */
export function* manualPartitions(topic: Request<'createTopics'>['topics'][number], around: Surroundings): NewPartitions {
  const unset = (what: string): string => `A manual partition assignment was specified, but ${what} not set to -1.`;
  if (topic.replicationFactor !== -1) return failed(ErrorCode.INVALID_REQUEST, unset('replication factor was'));
  if (topic.numPartitions !== -1) return failed(ErrorCode.INVALID_REQUEST, unset('numPartitions was'));
  const byIndex = new Map<number, PartitionImage>();
  let factor: number | undefined;
  for (const { partitionIndex, brokerIds } of topic.assignments) {
    if (byIndex.has(partitionIndex)) {
      const message = `Found multiple manual partition assignments for partition ${partitionIndex}`;
      return failed(ErrorCode.INVALID_REPLICA_ASSIGNMENT, message);
    }
    const made = manualPartition(partitionIndex, brokerIds, factor, around);
    if ('error' in made) return made;
    byIndex.set(partitionIndex, made);
    factor = brokerIds.length;
    yield;
  }
  const partitions: PartitionImage[] = [];
  for (let index = 0; index < byIndex.size; index++) {
    const partition = byIndex.get(index);
    if (partition === undefined) {
      return failed(ErrorCode.INVALID_REPLICA_ASSIGNMENT, 'partitions should be a consecutive 0-based integer sequence');
    }
    partitions.push(partition);
  }
  return partitions;
}

function manualPartition(
  index: number,
  brokerIds: readonly number[],
  factor: number | undefined,
  around: Surroundings,
): PartitionImage | ApiError {
  const problem = assignmentProblem(brokerIds, factor, around);
  if (problem !== null) return failed(ErrorCode.INVALID_REPLICA_ASSIGNMENT, problem);
  const partition = newPartition(index, brokerIds, around);
  if (partition !== undefined) return partition;
  const message = `All brokers specified in the manual partition assignment for partition ${index} are fenced or in controlled shutdown.`;
  return failed(ErrorCode.INVALID_REPLICA_ASSIGNMENT, message);
}

/** Why a manual partition assignment is invalid; null when it is valid. `factor` is the required number of replicas. */
export function assignmentProblem(brokerIds: readonly number[], factor: number | undefined, around: Surroundings): string | null {
  if (brokerIds.length === 0) return 'The manual partition assignment includes an empty replica list.';
  let previous: number | undefined;
  for (const broker of [...brokerIds].sort((a, b) => a - b)) {
    if (!around.image.brokers.has(broker)) {
      return `The manual partition assignment includes broker ${broker}, but no such broker is registered.${whyNoOtherBrokers(around)}`;
    }
    if (isCordoned(around.image.brokers.get(broker))) {
      return `The manual partition assignment includes broker ${broker}, but all its log directories are cordoned.`;
    }
    if (broker === previous) return `The manual partition assignment includes the broker ${broker} more than once.`;
    previous = broker;
  }
  if (factor === undefined || brokerIds.length === factor) return null;
  return (
    `The manual partition assignment includes a partition with ${brokerIds.length} replica(s), but this is not consistent with ` +
    `previous partitions, which have ${factor} replica(s).`
  );
}

export function* addedPartitions(
  topic: Request<'createPartitions'>['topics'][number],
  image: TopicImage,
  around: Surroundings,
): NewPartitions {
  const existing = image.partitions.size;
  if (topic.count === existing) return failed(ErrorCode.INVALID_PARTITIONS, `Topic already has ${existing} partition(s).`);
  if (topic.count < existing) {
    const message = `The topic ${topic.name} currently has ${existing} partition(s); ${topic.count} would not be an increase.`;
    return failed(ErrorCode.INVALID_PARTITIONS, message);
  }
  const additional = topic.count - existing;
  if (topic.assignments !== null && topic.assignments.length !== additional) {
    const message =
      `Attempted to add ${additional} additional partition(s), but only ${topic.assignments.length} ` +
      'assignment(s) were specified.';
    return failed(ErrorCode.INVALID_REPLICA_ASSIGNMENT, message);
  }
  if (!around.mayChangePartitions(additional)) return THROTTLED;
  const factor = image.partitions.get(0)?.replicas.length ?? 1;
  if (topic.assignments !== null) return yield* assignedPartitions(topic.assignments, existing, factor, around);
  const placement = placeReplicas(factor, around);
  return 'error' in placement ? placement : yield* partitionsOn(placement, existing, additional, around);
}

function* assignedPartitions(
  assignments: readonly { readonly brokerIds: readonly number[] }[],
  firstIndex: number,
  factor: number,
  around: Surroundings,
): NewPartitions {
  const partitions: PartitionImage[] = [];
  for (const [i, { brokerIds }] of assignments.entries()) {
    const made = manualPartition(firstIndex + i, brokerIds, factor, around);
    if ('error' in made) return made;
    partitions.push(made);
    yield;
  }
  return partitions;
}
