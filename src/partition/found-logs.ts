/**
 * Opens the logs found at startup, and determines the current log of each partition. A partition may have two logs after an
 * interrupted move, or when a failed directory is online again. The metadata log then names the right directory.
 *
 * A disk failure takes its directory offline and does not affect the other directories.
 *
 * Source: Apache Kafka's LogManager.loadLogs and recoverAbandonedFutureLogs. Apache Kafka refuses to start if a partition has two
 * logs, and replaces the current log with the future log even if the future log is behind.
 */
import type { LogConfig } from '../log/log-config.ts';
import type { LogDirectory } from '../log/log-directory.ts';
import type { Log } from '../log/log.ts';
import type { WasDeleted } from '../log/partition-loading.ts';
import type { MetadataImage } from '../machine/metadata/image.ts';
import { directoryOf } from '../wire/directory-id.ts';
import { partitionName } from '../wire/topic-name.ts';
import { StorageFailure } from '../world/files.ts';

export interface FoundLogsOptions {
  readonly directories: readonly LogDirectory[];
  readonly image: MetadataImage;
  readonly nodeId: number;
  logConfigOf(topic: string): LogConfig;
  readonly wasDeleted: WasDeleted;
}

/** A future log that has not yet replaced the current log. */
export interface FoundCopy {
  readonly copy: Log;
  readonly directory: LogDirectory;
}

/** Rejects if a partition has logs in two directories and the metadata log names neither of them. */
export async function openFoundLogs(o: FoundLogsOptions): Promise<void> {
  for (const directory of o.directories) {
    await despiteDiskFailure(() => open(directory, o));
    for (const other of o.directories) if (other !== directory) await resolveDuplicates(directory, other, o);
  }
  for (const directory of o.directories) {
    for (const copy of [...directory.futures()]) await despiteDiskFailure(() => completeMove(copy, directory, o));
  }
}

/** The future logs that remain after `openFoundLogs`. */
export function foundCopies(o: FoundLogsOptions): FoundCopy[] {
  const found: FoundCopy[] = [];
  for (const directory of o.directories) {
    if (directory.failure !== undefined) continue;
    for (const copy of directory.futures()) found.push({ copy, directory });
  }
  return found;
}

/** Ignores a disk failure, which has taken the directory offline. */
export async function despiteDiskFailure(run: () => Promise<void>): Promise<void> {
  try {
    await run();
  } catch (failure) {
    if (!(failure instanceof StorageFailure)) throw failure;
  }
}

async function open(directory: LogDirectory, { image, nodeId, logConfigOf, wasDeleted }: FoundLogsOptions): Promise<void> {
  if (directory.failure !== undefined) return;
  await directory.openLogs(
    (topic, index, topicId) => {
      const known = image.topicsByName.get(topic);
      const ours = known?.partitions.get(index)?.replicas.includes(nodeId) === true;
      return ours && (topicId === null || topicId === known.id) ? logConfigOf(topic) : undefined;
    },
    (topic) => image.topicsByName.get(topic)?.id,
    async (topicId) => !image.topicsById.has(topicId) && (await wasDeleted(topicId)),
  );
}

/**
 * If a partition has two logs, keeps the log in the directory that the metadata log names. Renames the other log to `-stray`: its
 * directory failed before the log could be renamed. If the metadata log names neither directory, an operator has to decide.
 */
async function resolveDuplicates(one: LogDirectory, other: LogDirectory, o: FoundLogsOptions): Promise<void> {
  for (const log of [...one.partitionLogs()]) {
    const same = other.get(log.topic, log.partition);
    if (same === undefined) continue;
    if (isRecorded(log, one, o)) await despiteDiskFailure(() => other.setAside(same));
    else if (isRecorded(log, other, o)) await despiteDiskFailure(() => one.setAside(log));
    else throw duplicate(log, same);
  }
  for (const log of one.futures()) {
    const same = other.future(log.topic, log.partition);
    if (same !== undefined) throw duplicate(log, same);
  }
}

/** Completes an interrupted move: a recorded future log becomes the current log, unless it is behind the current one. */
async function completeMove(copy: Log, directory: LogDirectory, o: FoundLogsOptions): Promise<void> {
  if (!isRecorded(copy, directory, o)) return;
  const home = o.directories.find((one) => one.failure === undefined && one.get(copy.topic, copy.partition) !== undefined);
  const current = home?.get(copy.topic, copy.partition);
  if (current !== undefined && current.logEndOffset > copy.logEndOffset) return;
  if (home !== undefined && current !== undefined) {
    copy.setHighWatermark(current.highWatermark);
    copy.advanceLogStartOffset(Math.min(current.logStartOffset, copy.highWatermark));
    await home.retire(current);
  }
  directory.adopt(copy);
  await directory.settle(copy);
}

function isRecorded({ topic, partition: index }: Log, directory: LogDirectory, { image, nodeId }: FoundLogsOptions): boolean {
  const known = image.topicsByName.get(topic)?.partitions.get(index);
  return known !== undefined && directoryOf(known, nodeId) === directory.directoryId;
}

function duplicate({ topic, partition, directory }: Log, other: Log): Error {
  return new Error(
    `Duplicate log directories for ${partitionName(topic, partition)} are found in both ${directory} and ${other.directory}: a data directory may have failed ` +
      'while the partition was being moved; remove the one in the directory that has failed last',
  );
}
