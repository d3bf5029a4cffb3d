/** Loads the partition directories on startup. Source: Apache Kafka's LogManager.loadLogs. */
import type { Checkpoints } from './checkpoints.ts';
import type { DirectoryLogs } from './directory-logs.ts';
import type { JobScheduler } from './jobs.ts';
import type { LogConfig } from '../log-config.ts';
import type { LogDirectoryOptions } from './log-directory-options.ts';
import type { LazyPartitionFolders } from './lazy-partition-folders.ts';
import {
  hasLogFiles,
  isForeignFolder,
  formatPartitionDirectoryName,
  type PartitionFolder,
  listPartitionFolders,
  generateDeletedOrStrayDirName,
} from './partition-directory-name.ts';
import {
  PARTITION_METADATA_FILE,
  readPartitionMetadata,
  ensureTopicId,
} from './partition-metadata.ts';
import { listFileNames } from '../lifecycle/recovery.ts';
import { LOG_SUFFIX, parseOffsetFromFileName } from '../segments/segment-names.ts';
import type { Files } from '../../world/files.ts';
import { ClockTimeSlicer } from '../../world/slices.ts';

const MAX_CONCURRENT_OPENS = 8;

/** Returns the config of the partition's topic, or undefined if the topic does not exist. */
export type LogConfigLookup = (
  topic: string,
  partition: number,
  topicId: string | null,
) => LogConfig | undefined;

/** Whether the metadata log has recorded the deletion of this topic. */
export type TopicDeletionCheck = (topicId: string) => Promise<boolean>;

export interface PartitionLoadContext {
  readonly options: LogDirectoryOptions;
  readonly jobs: JobScheduler;
  readonly folders: LazyPartitionFolders;
  readonly checkpoints: Checkpoints;
  readonly hasOtherBrokers: boolean;
  readonly logs: DirectoryLogs;
  readonly cleanShutdown: boolean;
  readonly getConfig: LogConfigLookup;
  readonly getTopicId: (topic: string) => string | undefined;
  readonly wasDeleted: TopicDeletionCheck;
}

type ObsoleteFolderState = 'delete' | 'stray';

/**
 * Opens the logs of all partition folders, and renames obsolete folders to `-delete` or `-stray`.
 * Returns the paths of the `-delete` folders, which the caller has to remove.
 */
export async function openPartitions(context: PartitionLoadContext): Promise<string[]> {
  const { logs, cleanShutdown } = context;
  const { files, path, random } = context.options;
  const stateByObsoleteFolder = new Map<PartitionFolder, ObsoleteFolderState>();
  const deletedFolders: string[] = [];
  const pendingOpens: Promise<unknown>[] = [];
  const timeSlicer = new ClockTimeSlicer(context.options.clock);

  for (const folder of listPartitionFolders(files, path)) {
    if (folder.state === 'delete') deletedFolders.push(`${path}/${folder.name}`);
    if (folder.state === 'delete' || folder.state === 'stray') continue;

    const openResult = await startOpeningPartition(context, folder);
    if (typeof openResult === 'string') stateByObsoleteFolder.set(folder, openResult);
    else if (openResult !== undefined) pendingOpens.push(openResult.pendingLog);

    if (pendingOpens.length >= MAX_CONCURRENT_OPENS) await Promise.all(pendingOpens.splice(0));
    if (timeSlicer.shouldYield()) await timeSlicer.yieldToEventLoop();
  }
  await Promise.all(pendingOpens);

  if (context.hasOtherBrokers) await context.checkpoints.dropEntriesOfUnopenedLogs();
  for (const [{ topic, partition, name }, state] of stateByObsoleteFolder) {
    const renamedPath = `${path}/${generateDeletedOrStrayDirName(topic, partition, state, random)}`;
    files.rename(`${path}/${name}`, renamedPath);
    if (state === 'delete') deletedFolders.push(renamedPath);
    if (timeSlicer.shouldYield()) await timeSlicer.yieldToEventLoop();
  }

  // Save the leader epochs only after all logs are open. Each save syncs a file, and the files that
  // opening a log creates would have to wait for thousands of these syncs.
  for (const { leaderEpochs } of logs.listCurrentAndFuturePartitionLogs()) leaderEpochs.save();
  // A killed process may not have synced the names of new partitions.
  if (!cleanShutdown) await files.syncDirectory(path);

  return deletedFolders;
}

/**
 * Starts to open the log in a folder. Returns 'delete' or 'stray' instead if the caller has to
 * rename the folder, and undefined if the folder may be a user's and stays as it is.
 */
async function startOpeningPartition(
  {
    options,
    logs,
    folders,
    checkpoints,
    cleanShutdown,
    getConfig,
    getTopicId,
    wasDeleted,
  }: PartitionLoadContext,
  { topic, partition, name, state }: PartitionFolder,
): Promise<{ readonly pendingLog: Promise<unknown> } | ObsoleteFolderState | undefined> {
  const { files } = options;
  const directory = `${options.path}/${name}`;
  const fileNames = listFileNames(files, directory);
  const hasLog = hasLogFiles(fileNames);
  if (!hasLog && isForeignFolder(files, options.path, name)) {
    options.onForeignFolder?.(directory);
    return undefined;
  }

  const hasMetadata = fileNames.includes(PARTITION_METADATA_FILE);
  let topicId = (hasMetadata ? readPartitionMetadata(files, directory) : undefined) ?? null;
  const config = getConfig(topic, partition, topicId);

  // Leave an empty folder of an unknown topic alone, since it may be a user's, unless the
  // checkpoints list it.
  const isListed = checkpoints.recoveryPoints.has(name) || checkpoints.logStartOffsets.has(name);
  if (config === undefined && state === 'live' && !hasLog && !isListed) return undefined;

  // Only a recorded deletion allows removing the records. A topic that is merely unknown may be
  // missing from the metadata by accident, so its directory is kept as a stray.
  if (config === undefined && topicId !== null && (await wasDeleted(topicId))) return 'delete';

  // Records without a topic id after a crash are set aside: they may belong to an earlier topic of
  // the same name. None of them was synced, because the topic id is synced before any record.
  const hasRecordsWithoutTopicId =
    hasMetadata &&
    topicId === null &&
    !cleanShutdown &&
    hasBeenWritten(files, directory, fileNames);
  if (config === undefined || hasRecordsWithoutTopicId) {
    const reason = hasRecordsWithoutTopicId
      ? `its ${PARTITION_METADATA_FILE} has no topic id, as after a power failure`
      : undefined;
    options.onStrayPartition?.(directory, reason);
    return 'stray';
  }

  // After a crash, delete an empty log without a topic id if it has a checkpointed start offset,
  // because that offset may belong to an earlier topic of the same name. The partition then gets a
  // new log.
  const hasUntrustedStartOffset =
    topicId === null &&
    !cleanShutdown &&
    checkpoints.logStartOffsets.has(formatPartitionDirectoryName(topic, partition));
  if (hasUntrustedStartOffset && !hasBeenWritten(files, directory, fileNames)) return 'delete';

  topicId ??= await ensureTopicId(files, directory, getTopicId(topic) ?? null);
  if (!cleanShutdown) folders.markUnsyncedAfterCrash(directory);

  const openRequest = { topic, partition, topicId, config, cleanShutdown, fileNames };
  const pendingLog =
    state === 'future' ? logs.openFutureLog(openRequest, name) : logs.open(openRequest);
  // The caller awaits `pendingLog`, but may stop at the failure of another log. This handler avoids
  // an unhandled rejection in that case.
  pendingLog.catch(() => undefined);
  return { pendingLog };
}

const hasBeenWritten = (files: Files, directory: string, fileNames: readonly string[]): boolean =>
  fileNames.some(
    (name) =>
      name.endsWith(LOG_SUFFIX) &&
      (parseOffsetFromFileName(name) !== 0 || files.stat(`${directory}/${name}`)?.size !== 0),
  );
