/**
 * Replicas that have lost their log directory. The metadata goes on naming the old directory, which the broker's registration
 * lacks, until the replica has caught up. So no controller elects the replica, whether it has restarted or is Apache Kafka's.
 */
import { directoryOf, isDirectoryOnline } from '../../wire/directory-id.ts';
import type { MetadataImage } from './image.ts';
import type { PartitionImage } from './topic-image.ts';
import { NO_LEADER } from '../../wire/special-values.ts';

/** A broker that is down counts as having the directories of its last registration. */
export function hasKeptDirectory({ brokers }: MetadataImage, partition: PartitionImage, brokerId: number): boolean {
  const broker = brokers.get(brokerId);
  return broker !== undefined && isDirectoryOnline(directoryOf(partition, brokerId), broker.logDirs);
}

/** Whether the replica has lost its directory, and has not caught up since. The only replica has nothing to catch up with. */
export function isLostReplica(image: MetadataImage, partition: PartitionImage, brokerId: number): boolean {
  const { replicas, isr, leader, lastKnownElr } = partition;
  // Without eligible leader replicas, the last leader stays in the ISR, whatever happens to its directory.
  const isInSync = isr.includes(brokerId) && (leader !== NO_LEADER || lastKnownElr.length > 0);
  return replicas.length > 1 && !isInSync && !hasKeptDirectory(image, partition, brokerId);
}

/** Whether the replica could replace an intact one as the leader if its new directory were recorded now. */
export function mustCatchUpFirst(image: MetadataImage, partition: PartitionImage, brokerId: number): boolean {
  return isLostReplica(image, partition, brokerId) && partition.replicas.some((id) => hasKeptDirectory(image, partition, id));
}
