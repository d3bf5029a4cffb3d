/**
 * Finds data directories that are missing at startup. The metadata contains their ids, but not
 * their paths. The partitions of a missing directory are created again in the other directories,
 * without records, as in Apache Kafka.
 */
import { appendToMultiMap } from '../../basics/map-entries.ts';
import { formatTruncatedList } from '../../basics/shortened.ts';
import { RECOVERY_POINT_FILE } from '../../log/directories/checkpoints.ts';
import type { LogDirectory } from '../../log/directories/log-directory.ts';
import { META_PROPERTIES_FILE } from '../../log/directories/meta-properties.ts';
import { listPartitionFolders } from '../../log/directories/partition-directory-name.ts';
import type { MetadataImage } from '../../machine/metadata/image.ts';
import type { PartitionImage } from '../../machine/metadata/topic-image.ts';
import type { ReplicaAssignment } from '../../partition/replica-moves.ts';
import {
  DIRECTORY_LOST,
  DIRECTORY_UNASSIGNED,
  directoryOf,
  isRealDirectoryId,
} from '../../wire/directory-id.ts';
import { CLUSTER_METADATA_TOPIC, formatPartitionName } from '../../wire/topic-name.ts';
import { type Files, StorageFailure } from '../../world/files.ts';

const MAX_LISTED_PARTITIONS = 3;

/** The partitions in each directory, by directory id. */
export type PartitionsByDirectoryId = ReadonlyMap<string, readonly string[]>;

export function groupPartitionsByDirectory(
  image: MetadataImage,
  nodeId: number,
): PartitionsByDirectoryId {
  const partitionsByDirectory = new Map<string, string[]>(
    image.brokers.get(nodeId)?.logDirs.map((id) => [id, []]),
  );

  for (const { name, partitions } of image.topicsByName.values()) {
    for (const partition of partitions.values()) {
      const id = directoryOf(partition, nodeId);
      if (!partition.replicas.includes(nodeId) || !isRealDirectoryId(id)) continue;
      appendToMultiMap(partitionsByDirectory, id, formatPartitionName(name, partition.index));
    }
  }

  return partitionsByDirectory;
}

export function formatPartitionNames(names: readonly string[]): string {
  return names.length === 0 ? 'no partitions' : formatTruncatedList(names, MAX_LISTED_PARTITIONS);
}

/**
 * Returns a warning for each directory that the metadata knows and log.dirs lacks. It uses only the
 * metadata and looks into no folder, since one outside log.dirs may be unreadable, a backup, or on
 * a disk that does not respond.
 */
export function describeMissingDirectories(
  image: MetadataImage,
  nodeId: number,
  presentDirectoryIds: ReadonlySet<string>,
  metadataDirectoryId: string,
): readonly string[] {
  const missingEntries = [...groupPartitionsByDirectory(image, nodeId)].filter(
    ([id]) => !presentDirectoryIds.has(id),
  );
  const effect =
    image.brokers.size > 1
      ? 'those that no other directory or broker has start empty'
      : 'they start empty';

  return missingEntries.map(([id, partitions]) => {
    const description = `the data directory with directory.id=${id} in its ${META_PROPERTIES_FILE} is missing from log.dirs, and has ${formatPartitionNames(partitions)}`;
    if (partitions.length === 0) return description;
    return id === metadataDirectoryId
      ? `${description}: ${effect}. It is now metadata.log.dir. If it has replaced a lost disk, keep it out of log.dirs; otherwise add it there`
      : `${description}: ${effect}; to keep their records, stop this broker and add the directory to log.dirs`;
  });
}

/**
 * Returns assignments that report the replicas of emptied directories as lost. An empty disk may
 * get the id of the directory that it replaces, as with `--initial-controllers`, so the controller
 * cannot see that loss.
 *
 * A directory counts as emptied if it has no partitions and no recovery checkpoint. One with a
 * checkpoint may just lack the partitions that were created while its node was down. That cannot
 * happen to the only voter, without which nothing is created, so there the checkpoint is not
 * considered.
 */
export function findReplicasOnEmptiedDisks(
  files: Files,
  directories: readonly LogDirectory[],
  {
    image,
    nodeId,
    isOnlyVoter,
  }: { readonly image: MetadataImage; readonly nodeId: number; readonly isOnlyVoter: boolean },
): ReplicaAssignment[] {
  if (isOnlyVoter && image.brokers.size < 2) return [];

  // A temporary directory counts as emptied only if it also lacks its checkpoint, even on the only
  // voter, because it creates no folders for partitions that were never used.
  const isUnused = (directory: LogDirectory): boolean =>
    directory.failure === undefined &&
    ((isOnlyVoter && !directory.isTemporary) || lacksCheckpoint(files, directory)) &&
    listPartitionFolders(files, directory.path).every(
      ({ topic }) => topic === CLUSTER_METADATA_TOPIC,
    );
  const unusedIds = directories.filter(isUnused).map(({ directoryId }) => directoryId);
  if (unusedIds.length === 0) return [];

  // On the only voter, a directory may have no partitions just because the node has few. So a new
  // disk is assumed only if all directories are unused, or if an unused one lacks its checkpoint.
  const hasNewDisk =
    unusedIds.length === directories.length ||
    directories.some((directory) => isUnused(directory) && lacksCheckpoint(files, directory));
  const keptNames = hasNewDisk ? tryRead(() => listLogNames(files, directories)) : undefined;

  // A replica without an assigned directory is lost if a disk is new and no directory has its log.
  // Such a replica may have had records: a broker with several directories records the assignment
  // only after the replica has begun to serve.
  const isLost = (topic: string, partition: PartitionImage): boolean => {
    const directoryId = directoryOf(partition, nodeId);
    if (directoryId !== DIRECTORY_UNASSIGNED) return unusedIds.includes(directoryId);
    return keptNames?.has(formatPartitionName(topic, partition.index)) === false;
  };

  return [...image.topicsById].flatMap(([topicId, { name, partitions }]) =>
    [...partitions.values()]
      .filter(({ replicas }) => replicas.length > 1 && replicas.includes(nodeId))
      .filter((partition) => isLost(name, partition))
      .map(({ index }) => ({ topicId, partitionIndex: index, directoryId: DIRECTORY_LOST })),
  );
}

const lacksCheckpoint = (files: Files, { path }: LogDirectory): boolean =>
  files.stat(`${path}/${RECOVERY_POINT_FILE}`) === undefined;

/**
 * Returns the names of the partitions that have a log in these directories. Undefined if a
 * directory is offline, since it may have any log.
 */
function listLogNames(
  files: Files,
  directories: readonly LogDirectory[],
): ReadonlySet<string> | undefined {
  if (directories.some(({ failure }) => failure !== undefined)) return undefined;

  const folders = directories.flatMap(({ path }) => listPartitionFolders(files, path));
  const logs = folders.filter(({ state }) => state === 'live');
  return new Set(logs.map(({ topic, partition }) => formatPartitionName(topic, partition)));
}

/**
 * Returns the result of `read`, or undefined if the disk fails. The caller can go on, since the
 * disk goes offline when its logs are opened.
 */
export function tryRead<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof StorageFailure) return undefined;
    throw error;
  }
}
