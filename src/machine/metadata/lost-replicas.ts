/**
 * The rules for replicas that have lost their log directory. Until such a replica has caught up,
 * the metadata goes on naming its old directory, which the broker's registration lacks. That keeps
 * every controller from electing the replica, even one that has restarted, or one of Apache Kafka.
 */
import {
  DIRECTORY_LOST,
  DIRECTORY_UNASSIGNED,
  directoryOf,
  isDirectoryOnline,
} from '../../wire/directory-id.ts';
import type { MetadataImage } from './image.ts';
import type { PartitionImage } from './topic-image.ts';
import { NO_LEADER } from '../../wire/special-values.ts';

/**
 * Whether the replica's directory is online. For a broker that is down, the directories of its last
 * registration count as online.
 */
export function hasOnlineDirectory(
  { brokers }: MetadataImage,
  partition: PartitionImage,
  brokerId: number,
): boolean {
  const broker = brokers.get(brokerId);
  return (
    broker !== undefined && isDirectoryOnline(directoryOf(partition, brokerId), broker.logDirs)
  );
}

/**
 * Whether the replica has lost its directory, and has not caught up since. False for the only
 * replica of a partition, which has nothing to catch up with.
 */
export function isOutOfSyncAfterDirectoryLoss(
  image: MetadataImage,
  partition: PartitionImage,
  brokerId: number,
): boolean {
  const { replicas, isr, leader, lastKnownElr } = partition;
  // Being in the ISR proves nothing if the partition has neither a leader nor a `lastKnownElr`.
  // That happens if eligible leader replicas (ELR) are disabled: the last leader then stays in the
  // ISR, whatever happens to its directory.
  const isInSync = isr.includes(brokerId) && (leader !== NO_LEADER || lastKnownElr.length > 0);
  return replicas.length > 1 && !isInSync && !hasOnlineDirectory(image, partition, brokerId);
}

/**
 * Whether the partition has several replicas, and none of them has an online directory. This
 * includes directories that are only offline, and may come back.
 */
export function hasLostAllDirectories(image: MetadataImage, partition: PartitionImage): boolean {
  return (
    partition.replicas.length > 1 &&
    !partition.replicas.some((id) => hasOnlineDirectory(image, partition, id))
  );
}

/**
 * Whether the broker has reported that the replica's log is gone. It does not report that for a
 * directory that is only offline.
 */
export const isDirectoryReportedLost = (partition: PartitionImage, brokerId: number): boolean =>
  directoryOf(partition, brokerId) === DIRECTORY_LOST;

/**
 * The last leader of a partition that has no leader now. Undefined if the partition has a leader,
 * or if its last leader is unknown or no longer a replica.
 */
export function findLastKnownLeader({
  leader,
  replicas,
  isr,
  lastKnownElr,
}: PartitionImage): number | undefined {
  return leader === NO_LEADER
    ? [...lastKnownElr, ...isr].find((id) => replicas.includes(id))
    : undefined;
}

/**
 * Whether the partition's last leader reports that its lost log is back, which it does by assigning
 * the replica to DIRECTORY_UNASSIGNED.
 */
const isLostLogRestored = (
  partition: PartitionImage,
  brokerId: number,
  directoryId: string,
): boolean =>
  directoryId === DIRECTORY_UNASSIGNED &&
  isDirectoryReportedLost(partition, brokerId) &&
  findLastKnownLeader(partition) === brokerId;

/**
 * Whether the replica must catch up before `directoryId` is recorded, because it could otherwise
 * replace an intact replica as the leader.
 */
export function mustCatchUpBeforeDirAssignment(
  image: MetadataImage,
  partition: PartitionImage,
  brokerId: number,
  directoryId: string,
): boolean {
  if (!isOutOfSyncAfterDirectoryLoss(image, partition, brokerId)) return false;
  if (isLostLogRestored(partition, brokerId, directoryId)) return false;
  return !hasLostAllDirectories(image, partition);
}

/**
 * Whether the replica's new directory must not be recorded yet, in the case that no replica of the
 * partition has an online directory. The first to be recorded is the last leader's, and only once
 * all other replicas are reported lost. The last leader has the most complete log if the
 * directories still have their data and only their ids have changed.
 */
export function mustAwaitOtherReplicaLossReports(
  image: MetadataImage,
  partition: PartitionImage,
  brokerId: number,
): boolean {
  if (
    !isOutOfSyncAfterDirectoryLoss(image, partition, brokerId) ||
    !hasLostAllDirectories(image, partition)
  ) {
    return false;
  }
  // A replica in the ELR need not wait: it had caught up, and only its directory was not recorded
  // yet.
  if (partition.elr.includes(brokerId)) return false;

  const areOthersLost = partition.replicas.every(
    (id) => id === brokerId || isDirectoryReportedLost(partition, id),
  );
  if (!areOthersLost) return true;

  const lastLeader = findLastKnownLeader(partition);
  return lastLeader !== undefined && lastLeader !== brokerId;
}
