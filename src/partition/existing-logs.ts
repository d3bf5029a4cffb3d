/**
 * Opens the logs found at startup, and determines the current log of each partition. A partition
 * may have two logs after an interrupted move, or when a failed directory is online again. The
 * metadata log then names the right directory.
 *
 * A disk failure takes its directory offline and does not affect the other directories.
 *
 * Source: Apache Kafka's LogManager.loadLogs and recoverAbandonedFutureLogs. Apache Kafka refuses
 * to start if a partition has two logs, and replaces the current log with the future log even if
 * the future log is behind.
 */
import type { LogConfig } from '../log/log-config.ts';
import type { LogDirectory } from '../log/directories/log-directory.ts';
import type { Log } from '../log/log.ts';
import type { LogConfigLookup, TopicDeletionCheck } from '../log/directories/partition-loading.ts';
import type { MetadataImage } from '../machine/metadata/image.ts';
import { directoryOf } from '../wire/directory-id.ts';
import { formatPartitionName } from '../wire/topic-name.ts';
import { StorageFailure } from '../world/files.ts';

export interface ExistingLogsOptions {
  readonly directories: readonly LogDirectory[];
  readonly image: MetadataImage;
  readonly nodeId: number;
  logConfigOf(topic: string): LogConfig;
  readonly wasDeleted: TopicDeletionCheck;
}

/**
 * A future log (the copy for a move between log directories) that has not yet replaced the current
 * log.
 */
export interface ExistingFutureLog {
  readonly futureLog: Log;
  readonly directory: LogDirectory;
}

/**
 * Opens the logs of all directories, and settles duplicate logs and interrupted moves. Rejects if a
 * partition has logs in two directories and the metadata log names neither of them.
 */
export async function openExistingLogs(options: ExistingLogsOptions): Promise<void> {
  for (const directory of options.directories) {
    await runIgnoringDiskFailure(() => openDirectoryLogs(directory, options));
    for (const otherDirectory of options.directories) {
      if (otherDirectory !== directory) await resolveDuplicates(directory, otherDirectory, options);
    }
  }

  for (const directory of options.directories) {
    for (const futureLog of [...directory.listFutureLogs()]) {
      await runIgnoringDiskFailure(() => completeMove(futureLog, directory, options));
    }
  }
}

/** The future logs that remain after `openExistingLogs`. */
export function listFutureLogs(options: ExistingLogsOptions): ExistingFutureLog[] {
  const futureLogs: ExistingFutureLog[] = [];
  for (const directory of options.directories) {
    if (directory.failure !== undefined) continue;
    for (const futureLog of directory.listFutureLogs()) futureLogs.push({ futureLog, directory });
  }
  return futureLogs;
}

/** Runs `action`, and swallows a StorageFailure, which has already taken the directory offline. */
export async function runIgnoringDiskFailure(action: () => Promise<void>): Promise<void> {
  try {
    await action();
  } catch (failure) {
    if (!(failure instanceof StorageFailure)) throw failure;
  }
}

async function openDirectoryLogs(
  directory: LogDirectory,
  { image, nodeId, logConfigOf, wasDeleted }: ExistingLogsOptions,
): Promise<void> {
  if (directory.failure !== undefined) return;

  const getConfig: LogConfigLookup = (topic, index, topicId) => {
    const topicImage = image.topicsByName.get(topic);
    const isLocalReplica = topicImage?.partitions.get(index)?.replicas.includes(nodeId) === true;
    if (!isLocalReplica) return undefined;

    // A log with another id belongs to another topic of the same name.
    const isSameTopic = topicId === null || topicId === topicImage.id;
    return isSameTopic ? logConfigOf(topic) : undefined;
  };

  const getTopicId = (topic: string): string | undefined => image.topicsByName.get(topic)?.id;
  const isTopicDeleted: TopicDeletionCheck = async (topicId) =>
    !image.topicsById.has(topicId) && (await wasDeleted(topicId));

  await directory.openLogs(getConfig, getTopicId, isTopicDeleted);
}

/**
 * If a partition has two logs, keeps the log in the directory that the metadata log names. Renames
 * the other log to `-stray`: its directory failed before the log could be renamed. If the metadata
 * log names neither directory, an operator has to decide.
 */
async function resolveDuplicates(
  directory: LogDirectory,
  otherDirectory: LogDirectory,
  options: ExistingLogsOptions,
): Promise<void> {
  for (const log of [...directory.listPartitionLogs()]) {
    const duplicateLog = otherDirectory.get(log.topic, log.partition);
    if (duplicateLog === undefined) continue;

    if (isAssignedToDirectory(log, directory, options)) {
      await runIgnoringDiskFailure(() => otherDirectory.setAside(duplicateLog));
    } else if (isAssignedToDirectory(log, otherDirectory, options)) {
      await runIgnoringDiskFailure(() => directory.setAside(log));
    } else {
      throw createDuplicateLogError(log, duplicateLog);
    }
  }

  for (const log of directory.listFutureLogs()) {
    const duplicateLog = otherDirectory.future(log.topic, log.partition);
    if (duplicateLog !== undefined) throw createDuplicateLogError(log, duplicateLog);
  }
}

/**
 * Completes an interrupted move. If the metadata log names the future log's directory, the future
 * log becomes the current log, unless it is behind the current one.
 */
async function completeMove(
  futureLog: Log,
  directory: LogDirectory,
  options: ExistingLogsOptions,
): Promise<void> {
  if (!isAssignedToDirectory(futureLog, directory, options)) return;

  const currentDirectory = options.directories.find(
    (candidate) =>
      candidate.failure === undefined &&
      candidate.get(futureLog.topic, futureLog.partition) !== undefined,
  );
  const currentLog = currentDirectory?.get(futureLog.topic, futureLog.partition);

  // Replacing the current log now would lose the records that were not copied yet.
  const copiedEndOffset = futureLog.gapOffset ?? futureLog.logEndOffset;
  if (currentLog !== undefined && currentLog.logEndOffset > copiedEndOffset) return;

  if (currentDirectory !== undefined && currentLog !== undefined) {
    futureLog.setHighWatermark(currentLog.highWatermark);
    futureLog.advanceLogStartOffset(Math.min(currentLog.logStartOffset, futureLog.highWatermark));
    await currentDirectory.retire(currentLog);
  }

  directory.promoteFutureLog(futureLog);
  await directory.settle(futureLog);
}

function isAssignedToDirectory(
  { topic, partition: index }: Log,
  directory: LogDirectory,
  { image, nodeId }: ExistingLogsOptions,
): boolean {
  const partitionImage = image.topicsByName.get(topic)?.partitions.get(index);
  return (
    partitionImage !== undefined && directoryOf(partitionImage, nodeId) === directory.directoryId
  );
}

function createDuplicateLogError({ topic, partition, directory }: Log, otherLog: Log): Error {
  const partitionName = formatPartitionName(topic, partition);
  return new Error(
    `Duplicate log directories for ${partitionName} are found in both ${directory} and ${otherLog.directory}: a data directory may have failed ` +
      'while the partition was being moved; remove the one in the directory that has failed last',
  );
}
