/**
 * Opens the configured data directories and checks that they belong to this node and one cluster.
 *
 * A directory that cannot be read or locked goes offline, and the other directories stay available.
 * Only the directory of the metadata log has to work. A directory without meta.properties is
 * formatted. Source: Apache Kafka's KafkaRaftServer.initializeLogDirs, MetaPropertiesEnsemble and
 * LogManager.
 */
import type { BrokerConfigs } from '../../config/reader.ts';
import {
  discardProvisionalBootstrap,
  hasMetadataLog,
} from '../../host/metadata/metadata-bootstrap.ts';
import { LogDirectory } from '../../log/directories/log-directory.ts';
import type { DamageListener, LogCutListener, MissingRecords } from '../../log/log-contract.ts';
import type { LogDirectoryOptions } from '../../log/directories/log-directory-options.ts';
import { type MetaProperties, readMetaProperties } from '../../log/directories/meta-properties.ts';
import { METADATA_DIRECTORY } from '../../log/directories/metadata-topic.ts';
import { parsePartitionDirectoryName } from '../../log/directories/partition-directory-name.ts';
import type { FileSystemNameRules } from '../../machine/metadata/topic-operations.ts';
import type { RecordBatchWorkerThread } from '../../log/appending/batch-thread.ts';
import { TailCacheMemory } from '../../log/reading/tail-cache.ts';
import { DIRECTORY_LOST } from '../../wire/directory-id.ts';
import { randomUuid } from '../../wire/uuid.ts';
import { StorageFailure } from '../../world/files.ts';
import { willBeRemoved } from '../../world/node/node-temporary.ts';
import type { World } from '../../world/world.ts';
import { isClusterNode } from '../roles.ts';
import { isFileSystemCaseInsensitive } from './case-insensitive-disks.ts';
import { resolveDirectoryPaths } from './directory-paths.ts';
import { mayHaveNewParent, syncParents } from './parent-folders.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { isError } from '../../basics/thrown.ts';
import { createIgnoredDirectory } from '../../log/directories/ignored-directory.ts';

export interface DataDirectories {
  /** The directories in `log.dirs`, including offline directories. */
  readonly logDirs: readonly LogDirectory[];
  /** The directory that contains `__cluster_metadata-0`. It may be outside `log.dirs`. */
  readonly metadata: LogDirectory;
  readonly clusterId: string;
  /** All directories were empty before this startup. */
  readonly wereEmptyAtStartup: boolean;
  /** Paths that were formatted although other directories already contained data. */
  readonly newlyFormattedPaths: readonly string[];
  /**
   * The broker epoch at the last clean shutdown; -1 if the directories disagree or if any directory
   * is offline.
   */
  readonly previousBrokerEpoch: number;
  /** How the file systems of `log.dirs` treat the names of partition directories. */
  readonly namingRules: FileSystemNameRules;
}

/** The ids for directories that are not formatted yet. Undefined stands for a random id. */
export interface NewDirectoryIdentity {
  /** Called only if no directory is formatted. */
  resolveClusterId(this: void): Promise<string | undefined>;
  readonly metadataDirectoryId: string | undefined;
}

export interface DirectoryEvents {
  onFailure(this: void, path: string, failure: StorageFailure): void;
  /** Called before a partition's folder is renamed to `-stray`. */
  onStray(this: void, folder: string, reason?: string): void;
  /**
   * Called for a folder that belongs to the user, although its name looks like that of a partition.
   */
  onForeignFolder(this: void, folder: string): void;
  /** Called for each deleted file or folder that the operating system refuses to remove. */
  onRemovalRefused(this: void, failure: StorageFailure): void;
  readonly onDamage: DamageListener;
  readonly onCut: LogCutListener;
  onMissingRecords(this: void, missingRecords: MissingRecords): void;
}

/** The state of a directory before it is opened. */
interface DirectoryInspection {
  readonly path: string;
  readonly realPath: string;
  readonly meta: MetaProperties | undefined;
  readonly holdsMetadataLog: boolean;
  /**
   * The name of one partition directory in this directory, for error messages; undefined if there
   * is none.
   */
  readonly anyPartitionName: string | undefined;
  readonly failure: StorageFailure | undefined;
}

export async function openDirectories(
  world: World,
  settings: BrokerConfigs,
  { resolveClusterId, metadataDirectoryId }: NewDirectoryIdentity,
  batchThread: RecordBatchWorkerThread,
  events: DirectoryEvents,
  isTemporary = willBeRemoved,
): Promise<DataDirectories> {
  const { logDirs: paths, metadata: metadataPath } = resolveDirectoryPaths(settings);
  const nodeId = settings.int('node.id');
  const inspections = [...new Set([...paths, metadataPath])].map((path) =>
    inspectDirectory(world, path, path === metadataPath, isTemporary(path)),
  );

  checkNoDuplicatePaths(paths, inspections);
  checkOwnership(inspections, nodeId, metadataPath);
  checkNoOrphanedPartitions(inspections, metadataPath);

  const existingMeta = inspections.find(({ meta }) => meta !== undefined)?.meta;
  const resolvedClusterId =
    existingMeta?.clusterId ?? (await resolveClusterId()) ?? randomUuid(world.random);

  // All directories share one memory budget for caching the newest bytes of their logs.
  const tailMemory = new TailCacheMemory();
  const directoryByPath = new Map<string, LogDirectory>();
  try {
    for (const inspection of inspections) {
      const requestedDirectoryId =
        inspection.path === metadataPath ? metadataDirectoryId : undefined;
      const directoryId =
        inspection.meta?.directoryId || (requestedDirectoryId ?? randomUuid(world.random));
      const identity = { clusterId: resolvedClusterId, nodeId, directoryId };
      const options = {
        ...buildDirectoryOptions(world, settings, inspection.path, identity, events),
        isTemporary: isTemporary(inspection.path),
        tailCacheMemory: tailMemory,
        batchThread,
      };

      // Whether the folders above the directory's parent have to be synced too, because the parent
      // may be new. A cluster always creates the folder that contains the directories of its nodes.
      const needsHigherSyncs = (): boolean =>
        !options.isTemporary &&
        (isClusterNode(settings) ||
          mayHaveNewParent(world.files, inspection.path, [...paths, metadataPath]));

      const isMetadata = inspection.path === metadataPath;
      const directory = await openDirectory(options, inspection, isMetadata, needsHigherSyncs);
      directoryByPath.set(inspection.path, directory);
    }
    checkAnyUsable(paths, directoryByPath);
  } catch (error) {
    // Stop without the clean shutdown marker. No log has been recovered yet, and with the marker
    // the next start would skip a recovery that may be needed.
    for (const directory of directoryByPath.values()) {
      await directory.stop({ clean: false, brokerEpoch: -1 });
    }
    throw error;
  }

  const getDirectory = (path: string): LogDirectory => {
    const directory = directoryByPath.get(path);
    if (directory === undefined) throw new Error(`${path} was not opened`);
    return directory;
  };

  const logDirs = paths.map(getDirectory);
  const newDirectories =
    existingMeta === undefined
      ? []
      : inspections.filter(({ meta, failure }) => meta === undefined && failure === undefined);

  return {
    logDirs,
    metadata: getDirectory(metadataPath),
    clusterId: resolvedClusterId,
    wereEmptyAtStartup: existingMeta === undefined,
    newlyFormattedPaths: newDirectories.map(({ path }) => path),
    previousBrokerEpoch: findCommonBrokerEpoch(logDirs),
    namingRules: {
      isCaseInsensitive: logDirs.some(
        ({ failure, path }) =>
          failure === undefined && isFileSystemCaseInsensitive(world.files, path),
      ),
      hasReservedDeviceNames: process.platform === 'win32',
    },
  };
}

function inspectDirectory(
  { files }: World,
  path: string,
  isMetadata: boolean,
  isTemporary: boolean,
): DirectoryInspection {
  try {
    createIgnoredDirectory(files, path, isTemporary);
    const meta = readMetaProperties(files, path);

    return {
      path,
      realPath: files.realPath(path),
      meta,
      holdsMetadataLog: hasMetadataLog(files, path),
      anyPartitionName: files.list(path).find(isPartition)?.name,
      failure: undefined,
    };
  } catch (error) {
    if (isMetadata || !isError(error) || error instanceof SettingsError) {
      throw withRemedy(path, error);
    }

    // 'use' names the operation in the message: "use of PATH failed".
    const failure =
      error instanceof StorageFailure ? error : new StorageFailure('use', path, error.message);
    return {
      path,
      realPath: path,
      meta: undefined,
      holdsMetadataLog: false,
      anyPartitionName: undefined,
      failure,
    };
  }
}

function checkNoDuplicatePaths(
  paths: readonly string[],
  inspections: readonly DirectoryInspection[],
): void {
  const realPaths = paths.map(
    (path) => inspections.find((inspection) => inspection.path === path)?.realPath,
  );
  if (new Set(realPaths).size < paths.length) {
    throw new SettingsError(
      `Duplicate log directory found: ${paths.join(', ')}; name each directory once in log.dirs`,
    );
  }
}

const isPartition = ({
  name,
  directory,
}: {
  readonly name: string;
  readonly directory: boolean;
}): boolean =>
  directory && name !== METADATA_DIRECTORY && parsePartitionDirectoryName(name)?.state === 'live';

/**
 * Refuses to start if a directory has partitions, but none has the metadata log. With a new, empty
 * metadata log, all these partitions would be set aside as strays.
 */
function checkNoOrphanedPartitions(
  inspections: readonly DirectoryInspection[],
  metadataPath: string,
): void {
  const orphanedDirectory = inspections.find(
    ({ anyPartitionName }) => anyPartitionName !== undefined,
  );
  if (orphanedDirectory === undefined) return;
  if (inspections.some(({ holdsMetadataLog }) => holdsMetadataLog)) return;

  throw new SettingsError(
    `${orphanedDirectory.path} holds ${orphanedDirectory.anyPartitionName}, but ${metadataPath} has no ${METADATA_DIRECTORY}, which maps partitions to topics: ` +
      'restore that directory, set metadata.log.dir to its location, or name an empty data directory',
  );
}

/** Refuses directories that belong to other nodes or clusters, and copies of another directory. */
function checkOwnership(
  inspections: readonly DirectoryInspection[],
  nodeId: number,
  metadataPath: string,
): void {
  const checkedDirectories: DirectoryInspection[] = [];
  for (const inspection of inspections) {
    const { path, meta } = inspection;
    if (path !== metadataPath && inspection.holdsMetadataLog) {
      throw new SettingsError(
        `${path} holds a metadata log, but metadata.log.dir is ${metadataPath}; set metadata.log.dir to the former`,
      );
    }

    if (meta === undefined) continue;
    if (meta.nodeId !== nodeId) {
      throw new SettingsError(
        `${path} holds the data of node.id=${meta.nodeId}, not of node.id=${nodeId}; set node.id or name another directory`,
      );
    }

    const [firstDirectory] = checkedDirectories;
    if (firstDirectory?.meta !== undefined && firstDirectory.meta.clusterId !== meta.clusterId) {
      throw new SettingsError(
        `log.dirs hold data of two clusters: ${firstDirectory.path} of ${firstDirectory.meta.clusterId} and ${path} of ${meta.clusterId}; name directories of one`,
      );
    }

    const duplicate = checkedDirectories.find(
      (other) => other.meta?.directoryId === meta.directoryId && meta.directoryId !== '',
    );
    if (duplicate !== undefined) {
      throw new SettingsError(
        `Duplicate directory ID ${meta.directoryId}: ${duplicate.path} and ${path} have the same; remove the copy`,
      );
    }

    checkedDirectories.push(inspection);
  }
}

async function openDirectory(
  options: LogDirectoryOptions,
  { failure, meta }: DirectoryInspection,
  isMetadata: boolean,
  needsHigherSyncs: () => boolean,
): Promise<LogDirectory> {
  const lostDirectoryOptions = {
    ...options,
    identity: { ...options.identity, directoryId: DIRECTORY_LOST },
  };
  if (failure !== undefined) return LogDirectory.createOffline(lostDirectoryOptions, failure);

  let directory: LogDirectory | undefined;
  try {
    directory = await LogDirectory.open(options);
    // Formatting syncs the direct parent folder, so only the folders above it remain to be synced.
    // After an unclean shutdown all parents are synced, because the process may have been killed
    // right after it wrote meta.properties.
    const isFormattedNow = meta === undefined;
    if (isFormattedNow ? needsHigherSyncs() : !directory.cleanShutdown) {
      await syncParents(options.files, options.path, { isFirstSynced: isFormattedNow });
    }

    await discardProvisionalBootstrap(options.files, options.path);
    return directory;
  } catch (error) {
    await directory?.stop({ clean: false, brokerEpoch: -1 });
    if (isMetadata || !(error instanceof StorageFailure)) throw withRemedy(options.path, error);
    return LogDirectory.createOffline(lostDirectoryOptions, error);
  }
}

function checkAnyUsable(
  paths: readonly string[],
  directoryByPath: ReadonlyMap<string, LogDirectory>,
): void {
  const failures = paths.map((path) => directoryByPath.get(path)?.failure);
  if (failures.includes(undefined)) return;

  const reasons = failures.map((failure) => failure?.message).join('; ');
  throw new SettingsError(
    `none of log.dirs can be used; fix one of them or name another: ${reasons}`,
  );
}

function findCommonBrokerEpoch(logDirs: readonly LogDirectory[]): number {
  const epochs = new Set(
    logDirs.map((directory) =>
      directory.failure === undefined ? directory.previousBrokerEpoch : -1,
    ),
  );
  const [epoch] = epochs;
  return epochs.size === 1 && epoch !== undefined ? epoch : -1;
}

function buildDirectoryOptions(
  { files, clock, random }: World,
  settings: BrokerConfigs,
  path: string,
  identity: MetaProperties,
  { onFailure, onStray, ...otherEvents }: DirectoryEvents,
) {
  return {
    files,
    clock,
    random,
    path,
    identity,
    initialTaskDelayMs: settings.long('log.initial.task.delay.ms'),
    flushSchedulerIntervalMs: settings.long('log.flush.scheduler.interval.ms'),
    flushOffsetCheckpointIntervalMs: settings.int('log.flush.offset.checkpoint.interval.ms'),
    flushStartOffsetCheckpointIntervalMs: settings.int(
      'log.flush.start.offset.checkpoint.interval.ms',
    ),
    highWatermarkCheckpointIntervalMs: settings.long(
      'replica.high.watermark.checkpoint.interval.ms',
    ),
    retentionCheckIntervalMs: settings.long('log.retention.check.interval.ms'),
    dynamicSettings: {
      producerIdExpirationMs: settings.int('producer.id.expiration.ms'),
      directoryDeleteDelayMs: settings.long('log.segment.delete.delay.ms'),
      verifiesTransactions: settings.boolean('transaction.partition.verification.enable'),
    },
    producerIdExpirationCheckIntervalMs: settings.int('producer.id.expiration.check.interval.ms'),
    onFailure: (failure: StorageFailure) => onFailure(path, failure),
    onStrayPartition: onStray,
    ...otherEvents,
  };
}

/**
 * Remedies by error code. Other codes indicate a failure of the disk, not a mistake in the
 * settings.
 */
const REMEDY_BY_ERROR_CODE: Readonly<Record<string, string>> = {
  EEXIST: 'it is not a directory; name another one',
  ENOTDIR: 'a parent in its path is not a directory; name another one',
  ENOENT: 'the system cannot create a directory there; name another one',
  ELOOP: 'its symbolic links form a loop; name another one',
  ENAMETOOLONG: 'its path is too long; name another one',
  EACCES:
    'this user may not write there; give the directory to the user that runs the broker, or name another one',
  EPERM:
    'this user may not write there; give the directory to the user that runs the broker, or name another one',
  EROFS: 'its file system is read-only; mount it writable, or name another one',
};

function withRemedy(path: string, error: unknown): unknown {
  const remedy = error instanceof StorageFailure ? REMEDY_BY_ERROR_CODE[error.code] : undefined;
  if (remedy === undefined) return error;

  return new SettingsError(
    `the data directory ${path} cannot be used: ${(error as StorageFailure).message}: ${remedy}`,
  );
}
