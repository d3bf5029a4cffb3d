/** Loads the partition directories on startup. Source: Apache Kafka's LogManager.loadLogs. */
import type { Checkpoints } from './checkpoints.ts';
import type { DirectoryLogs } from './directory-logs.ts';
import type { Jobs } from './jobs.ts';
import type { LogConfig } from './log-config.ts';
import type { LogDirectoryOptions } from './log-directory-options.ts';
import type { NewFolders } from './new-folders.ts';
import { directoryName, type PartitionFolder, partitionFolders, retiredName } from './partition-directory-name.ts';
import { PARTITION_METADATA_FILE, readPartitionMetadata, settleTopicId } from './partition-metadata.ts';
import { fileNamesIn } from './recovery.ts';
import { LOG_SUFFIX, offsetOfName } from './segment-names.ts';
import type { Files } from '../world/files.ts';
import { Slices } from '../world/slices.ts';

const OPENED_AT_ONCE = 8;

/** Returns the config of the partition's topic, or undefined if the topic does not exist. */
export type ConfigOf = (topic: string, partition: number, topicId: string | null) => LogConfig | undefined;

/** Whether the metadata log has recorded the deletion of this topic. */
export type WasDeleted = (topicId: string) => Promise<boolean>;

export interface PartitionLoading {
  readonly o: LogDirectoryOptions;
  readonly jobs: Jobs;
  readonly folders: NewFolders;
  readonly checkpoints: Checkpoints;
  readonly hasOtherBrokers: boolean;
  readonly logs: DirectoryLogs;
  readonly cleanShutdown: boolean;
  /** Removes the directory after log.segment.delete.delay.ms. */
  readonly retireLater: (path: string) => void;
  readonly configOf: ConfigOf;
  readonly topicIdOf: (topic: string) => string | undefined;
  readonly wasDeleted: WasDeleted;
}

type Retirement = 'delete' | 'stray';

export async function openPartitions(loading: PartitionLoading): Promise<void> {
  const { logs, cleanShutdown } = loading;
  const { files, path, random } = loading.o;
  const unwanted = new Map<PartitionFolder, Retirement>();
  const pending: Promise<unknown>[] = [];
  const pace = new Slices(loading.o.clock);
  for (const folder of partitionFolders(files, path)) {
    if (folder.state === 'delete') loading.retireLater(`${path}/${folder.name}`);
    if (folder.state === 'delete' || folder.state === 'stray') continue;
    const opening = await open(loading, folder);
    if (typeof opening === 'string') unwanted.set(folder, opening);
    else pending.push(opening.log);
    if (pending.length >= OPENED_AT_ONCE) await Promise.all(pending.splice(0));
    if (pace.isDue()) await pace.rest();
  }
  await Promise.all(pending);

  if (loading.hasOtherBrokers) await loading.checkpoints.unlistUnopened();
  for (const [{ topic, partition, name }, state] of unwanted) {
    const retired = `${path}/${retiredName(topic, partition, state, random)}`;
    files.rename(`${path}/${name}`, retired);
    if (state === 'delete') loading.retireLater(retired);
    if (pace.isDue()) await pace.rest();
  }

  // The epochs are saved only after all logs are open. Creating a file waits for running syncs, and there may be thousands of
  // both.
  for (const { leaderEpochs } of logs.ofReplicas()) leaderEpochs.save();
  // A killed process may not have synced the names of new partitions.
  if (!cleanShutdown) await files.syncDirectory(path);
}

async function open(
  { o, logs, folders, checkpoints, cleanShutdown, configOf, topicIdOf, wasDeleted }: PartitionLoading,
  { topic, partition, name, state }: PartitionFolder,
): Promise<{ readonly log: Promise<unknown> } | Retirement> {
  const { files } = o;
  const directory = `${o.path}/${name}`;
  const names = fileNamesIn(files, directory);
  const hasMetadata = names.includes(PARTITION_METADATA_FILE);
  let topicId = (hasMetadata ? readPartitionMetadata(files, directory) : undefined) ?? null;
  const config = configOf(topic, partition, topicId);
  if (config === undefined && topicId !== null && (await wasDeleted(topicId))) return 'delete';
  // No record was synced if the id was not. The records may belong to a topic that has been replaced meanwhile.
  const isUnknown = hasMetadata && topicId === null && !cleanShutdown && hasBeenWritten(files, directory, names);
  if (config === undefined || isUnknown) {
    o.onStray?.(directory, isUnknown ? `its ${PARTITION_METADATA_FILE} has no topic id, as after a power failure` : undefined);
    return 'stray';
  }
  // So may the log start offset of an empty log. A new log replaces it.
  const hasUnknownStart = topicId === null && !cleanShutdown && checkpoints.logStarts.has(directoryName(topic, partition));
  if (hasUnknownStart && !hasBeenWritten(files, directory, names)) return 'delete';
  topicId ??= await settleTopicId(files, directory, topicIdOf(topic) ?? null);
  if (!cleanShutdown) folders.noteLeft(directory);
  const found = { topic, partition, topicId, config, cleanShutdown, names };
  const log = state === 'future' ? logs.openCopy(found, name) : logs.open(found);
  // The caller awaits `log`, but may stop at the failure of another log. This handler avoids an unhandled rejection in that case.
  log.catch(() => undefined);
  return { log };
}

const hasBeenWritten = (files: Files, directory: string, names: readonly string[]): boolean =>
  names.some((name) => name.endsWith(LOG_SUFFIX) && (offsetOfName(name) !== 0 || files.stat(`${directory}/${name}`)?.size !== 0));
