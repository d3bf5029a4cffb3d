/** Opens the logs of one log directory with the offsets of its checkpoint files. */
import type { LogTruncation } from '../log-contract.ts';
import { CLUSTER_METADATA_TOPIC } from '../../wire/topic-name.ts';
import { StorageFailure } from '../../world/files.ts';
import type { Checkpoints } from './checkpoints.ts';
import { CompactionGate } from '../compaction/compaction-gate.ts';
import type { DormantLogOwner, LogIdentity } from '../lifecycle/dormant-log.ts';
import type { FileHandleCache } from '../files/file-handles.ts';
import type { CheckpointedLogOffsets } from '../lifecycle/log-copy.ts';
import type { LogConfig } from '../log-config.ts';
import type { DynamicLogSettings, LogDirectoryOptions } from './log-directory-options.ts';
import { LeaderEpochs } from '../leader-epochs.ts';
import { formatFirstSegmentPath, NO_WRITE_LISTENERS } from '../lifecycle/log-open.ts';
import { Log } from '../log.ts';
import { isForeignFolder, formatPartitionDirectoryName } from './partition-directory-name.ts';
import type { LazyPartitionFolders } from './lazy-partition-folders.ts';
import type { TailCacheMemory } from '../reading/tail-cache.ts';
import type { DirectoryFileChecks } from '../appending/file-check.ts';
import { handleMissingRecords } from '../lifecycle/missing-records.ts';

export interface OpenLogRequest {
  readonly topic: string;
  readonly partition: number;
  readonly topicId: string | null;
  readonly config: LogConfig;
  readonly cleanShutdown: boolean;
  /** The files in the partition's directory; undefined if the directory was not listed yet. */
  readonly fileNames?: readonly string[];
  /** True if the partition cannot have a folder yet, which saves a `stat`. */
  readonly isKnownToBeNew?: boolean;
  /** Set for a new partition whose log begins with the files of another folder. */
  readonly receivedLog?: RestoredLogFolder | undefined;
  readonly findSnapshotEndOffset?: (() => number) | undefined;
}

/**
 * A folder in the log directory with the copied files of a log. It comes with the log's recovery
 * point and start offset, because the checkpoint files do not have them.
 */
export interface RestoredLogFolder extends CheckpointedLogOffsets {
  readonly folder: string;
}

export interface LogOpenerOptions {
  readonly directoryOptions: LogDirectoryOptions;
  readonly folders: LazyPartitionFolders;
  readonly handles: FileHandleCache;
  readonly checkpoints: Checkpoints;
  readonly getDynamicSettings: () => Pick<
    DynamicLogSettings,
    'producerIdExpirationMs' | 'verifiesTransactions'
  >;
  /** The memory budget for caching the newest batches of current (not future) logs. */
  readonly tailCacheMemory: TailCacheMemory;
  readonly fileChecks?: DirectoryFileChecks | undefined;
  readonly isReplicated?: (topic: string, partition: number) => boolean;
  readonly onActivated: (identity: LogIdentity) => void;
  readonly onFailure: (failure: StorageFailure) => void;
  readonly onTruncated: (truncation: LogTruncation) => Promise<void>;
}

/** Opens the log in the directory `folderName`, or creates an empty one there. */
export type LogOpener = (
  folderName: string,
  request: OpenLogRequest,
  tailMemory: TailCacheMemory,
) => Promise<Log>;

export interface LogFactory {
  readonly openLog: LogOpener;
  /**
   * Creates an empty log that is dormant: it builds its state in memory only on first use. The
   * partition must have neither a folder nor entries in the checkpoints.
   */
  createDormantLog(request: NewLogRequest, directory: string, createdMs?: number): Log;
}

export type NewLogRequest = LogIdentity & { readonly config: LogConfig };

const FOREIGN_FOLDER_REASON =
  'a partition needs this name, but the folder has other files; move it out of the data directory';

export function createLogFactory(options: LogOpenerOptions): LogFactory {
  const { folders, handles, checkpoints, getDynamicSettings, onFailure, onTruncated } = options;
  const { files, clock, random, path, batchThread, onRemovalRefused } = options.directoryOptions;
  const { isTemporary = false, onDamage, onCut, onMissingRecords } = options.directoryOptions;

  const buildOptions: DormantLogOwner['buildOptions'] = (identity, directory, config) => {
    const { topic, partition, topicId } = identity;
    const { producerIdExpirationMs, verifiesTransactions } = getDynamicSettings();
    return {
      files: folders,
      clock,
      random,
      directory,
      topic,
      partition,
      topicId,
      config,
      handles,
      producerIdExpirationMs,
      verifiesTransactions,
      tailCacheMemory: options.tailCacheMemory,
      batchThread,
      fileChecks: options.fileChecks,
      onFailure,
      onTruncated,
      onRemovalRefused,
      onDamage,
      onCut,
    };
  };

  // The metadata log always gets its folder, even in a temporary directory, because other code
  // writes files into it without going through `folders`.
  const isTemporaryPartition = ({ topic }: LogIdentity): boolean =>
    isTemporary && topic !== CLUSTER_METADATA_TOPIC;

  const owner: DormantLogOwner = {
    buildOptions,
    closeFiles: (identity, directory) => {
      if (!isTemporaryPartition(identity)) handles.closeFile(formatFirstSegmentPath(directory));
    },
    onActivated: (identity, directory) => {
      if (isTemporaryPartition(identity)) {
        folders.createFolderOnFirstUse(directory, identity.topicId);
        handles.create(formatFirstSegmentPath(directory));
      }
      options.onActivated(identity);
    },
  };

  const createDormantLog = (
    request: NewLogRequest,
    directory: string,
    createdMs = clock.now(),
  ): Log => {
    const { topicId, config } = request;
    if (!isTemporaryPartition(request)) {
      folders.scheduleFolderCreation(directory, topicId);
      handles.create(formatFirstSegmentPath(directory));
    }

    return Log.createDormant(request, {
      owner,
      directory,
      config,
      createdMs,
      loadedState: undefined,
      leaderEpochs: new LeaderEpochs(folders, directory, false),
      compactionGate: new CompactionGate(),
      writeListeners: NO_WRITE_LISTENERS,
      gapEpochByProducerId: undefined,
      isClosed: false,
    });
  };

  const openLog: LogOpener = async (folderName, request, tailMemory) => {
    const { topic, partition, config, cleanShutdown, fileNames, receivedLog } = request;
    const partitionKey = formatPartitionDirectoryName(topic, partition);
    const directory = `${path}/${folderName}`;

    if (receivedLog !== undefined) {
      await checkpoints.removeStaleEntries(partitionKey);
      files.rename(receivedLog.folder, directory);
      folders.markUnsyncedCopy(directory);
    }

    const isNew =
      request.isKnownToBeNew === true ||
      (fileNames === undefined && files.stat(directory) === undefined);
    // Refuse a user's folder that has the partition's name, because deleting the topic would remove
    // the user's files with the log.
    if (!isNew && fileNames === undefined && isForeignFolder(files, path, folderName)) {
      throw new StorageFailure('use', directory, FOREIGN_FOLDER_REASON);
    }

    const isFutureLog = folderName !== partitionKey;
    if (isNew) await checkpoints.removeStaleEntries(partitionKey);
    if (isNew && !isFutureLog) return createDormantLog(request, directory);

    // For a new log, the checkpoints can only have offsets of a deleted partition of the same name.
    const savedOffsets = isNew ? undefined : checkpoints;
    const recoveryPoint =
      receivedLog?.recoveryPoint ?? savedOffsets?.recoveryPoints.get(partitionKey) ?? 0;
    const logStartOffset =
      receivedLog?.logStartOffset ?? savedOffsets?.logStartOffsets.get(partitionKey) ?? 0;

    const log = await Log.open({
      ...buildOptions(request, directory, config),
      fileNames,
      findSnapshotEndOffset: request.findSnapshotEndOffset,
      recoveryPoint,
      logStartOffset,
      cleanShutdown: receivedLog === undefined && (cleanShutdown || isNew),
      isUnsyncedCopy: receivedLog !== undefined,
      tailCacheMemory: tailMemory,
    });

    // Sync the name of a new future log's folder at once, because the metadata log may record its
    // log directory before any file in it is synced.
    if (isNew && isFutureLog) await files.syncDirectory(path);

    if (receivedLog !== undefined) {
      log.producerState.resetSequences();
      log.setHighWatermark(log.logEndOffset);
      return log;
    }

    if (!isNew) checkpoints.registerLoadedLog(log, partitionKey, isFutureLog);
    const highWatermark = checkpoints.highWatermarks.get(partitionKey) ?? log.logStartOffset;
    if (fileNames !== undefined && !isFutureLog && onMissingRecords !== undefined) {
      const facts = {
        cleanShutdown,
        fileNames,
        recoveryPoint,
        highWatermark,
        cleanerOffset: checkpoints.getCleanedOffset(log) ?? 0,
        isReplicated: () => options.isReplicated?.(topic, partition) ?? true,
      };
      await handleMissingRecords(log, facts, onMissingRecords);
    }

    // Restore the stored high watermark, unless the log ends below it. Such a log has lost
    // committed records, and may have other records at their offsets, so it waits for the high
    // watermark of its leader.
    if (!isNew && highWatermark <= log.logEndOffset) log.setHighWatermark(highWatermark);

    // In a temporary directory, a log that was loaded from disk must not become dormant, because
    // there a dormant log is assumed to have no folder.
    const mayBeDormant = !isTemporary && !isFutureLog && topic !== CLUSTER_METADATA_TOPIC;
    if (mayBeDormant && checkpoints.getCleanedOffset(log) === undefined) {
      log.makeDormantIfEmpty(owner);
    }
    return log;
  };

  return { openLog, createDormantLog };
}
