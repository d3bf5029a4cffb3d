/**
 * Partitions or active tasks that a member owns, each with the epoch at which the member got it.
 */
import { JOIN_GROUP_MEMBER_EPOCH } from '../../../wire/special-values.ts';

/** Epochs by topic id or subtopology id, then by partition index. */
export type OwnedPartitionEpochs = ReadonlyMap<string, ReadonlyMap<number, number>>;

export const NO_OWNED_PARTITIONS: OwnedPartitionEpochs = new Map();

interface RecordedPartitions {
  readonly partitions: readonly number[];
  readonly assignmentEpochs: readonly number[] | null;
}

/**
 * Converts the partition lists of a record. Records of earlier Kafka releases have no epoch for
 * each partition, so their partitions get `memberEpoch`.
 */
export function toOwnedPartitionEpochs<T extends RecordedPartitions>(
  entries: readonly T[],
  getId: (entry: T) => string,
  memberEpoch: number,
): OwnedPartitionEpochs {
  if (entries.length === 0) return NO_OWNED_PARTITIONS;

  const ownedPartitions = new Map<string, ReadonlyMap<number, number>>();
  for (const entry of entries) {
    const { partitions, assignmentEpochs } = entry;
    const epochs = assignmentEpochs?.length === partitions.length ? assignmentEpochs : undefined;
    const epochByPartition = new Map(
      partitions.map((partition, index) => [partition, epochs?.[index] ?? memberEpoch]),
    );
    ownedPartitions.set(getId(entry), epochByPartition);
  }
  return ownedPartitions;
}

/**
 * Resets the epoch of each owned partition, because the epochs of a static member start again when
 * it returns. The partitions then accept its commits from any epoch.
 */
export function resetAssignmentEpochs(ownedPartitions: OwnedPartitionEpochs): OwnedPartitionEpochs {
  const resetPartitions = new Map<string, ReadonlyMap<number, number>>();
  for (const [id, epochByPartition] of ownedPartitions) {
    const partitions = [...epochByPartition.keys()];
    const resetEpochs = new Map(
      partitions.map((partition) => [partition, JOIN_GROUP_MEMBER_EPOCH]),
    );
    resetPartitions.set(id, resetEpochs);
  }
  return resetPartitions;
}
