/** Opens the logs of one log directory with the offsets of its checkpoint files. */
import type { StorageFailure } from '../world/files.ts';
import type { Checkpoints } from './checkpoints.ts';
import type { FileHandles } from './file-handles.ts';
import type { LogOffsets } from './log-copy.ts';
import type { LogConfig } from './log-config.ts';
import type { LiveSettings, LogDirectoryOptions } from './log-directory-options.ts';
import { Log } from './log.ts';
import { directoryName } from './partition-directory-name.ts';
import type { NewFolders } from './new-folders.ts';
import type { TailMemory } from './tail-memory.ts';

export interface Opening {
  readonly topic: string;
  readonly partition: number;
  readonly topicId: string | null;
  readonly config: LogConfig;
  readonly cleanShutdown: boolean;
  /** The files in the partition's directory; undefined if the directory was not listed yet. */
  readonly names?: readonly string[];
  /** Set for a new partition whose log begins with the files of another folder. */
  readonly received?: ReceivedLog | undefined;
}

/** A folder in the log directory with the files of a log, and the offsets of this log, which are not in the checkpoint files. */
export interface ReceivedLog extends LogOffsets {
  readonly folder: string;
}

export interface LogOpenerOptions {
  readonly directory: LogDirectoryOptions;
  readonly folders: NewFolders;
  readonly handles: FileHandles;
  readonly checkpoints: Checkpoints;
  readonly live: () => Pick<LiveSettings, 'producerIdExpirationMs' | 'verifiesTransactions'>;
  readonly onFailure: (failure: StorageFailure) => void;
  readonly onTruncated: (topic: string, partition: number, offset: number) => void;
}

/** Opens the log in the directory `name`, or creates an empty one there. */
export type OpenLog = (name: string, opening: Opening, tailMemory: TailMemory) => Promise<Log>;

export function logOpener(o: LogOpenerOptions): OpenLog {
  return async (name, { topic, partition, topicId, config, cleanShutdown, names, received }, tailMemory) => {
    const { folders, handles, checkpoints, live, onFailure, onTruncated } = o;
    const { files, clock, random, path, batchThread, onRemovalRefused } = o.directory;
    const { producerIdExpirationMs, verifiesTransactions } = live();
    const key = directoryName(topic, partition);
    const directory = `${path}/${name}`;
    if (received !== undefined) {
      await checkpoints.forget(key);
      files.rename(received.folder, directory);
      folders.noteReceived(directory);
    }
    const isNew = names === undefined && files.stat(directory) === undefined;
    const isCopy = name !== key;
    if (isNew) await checkpoints.forget(key);
    if (isNew && !isCopy) folders.make(directory, topicId);
    const log = await Log.open({
      files: folders,
      clock,
      random,
      directory,
      topic,
      partition,
      topicId,
      config,
      names: isNew && !isCopy ? [] : names,
      recoveryPoint: received?.recoveryPoint ?? (isNew ? 0 : (checkpoints.recoveryPoints.get(key) ?? 0)),
      logStartOffset: received?.logStartOffset ?? (isNew ? 0 : (checkpoints.logStarts.get(key) ?? 0)),
      cleanShutdown: received === undefined && (cleanShutdown || isNew),
      isUnsynced: received !== undefined,
      handles,
      producerIdExpirationMs,
      verifiesTransactions,
      tailMemory,
      batchThread,
      onFailure,
      onTruncated,
      onRemovalRefused,
    });
    // The metadata log may record the future log's directory before any file in it is synced.
    if (isNew && isCopy) await files.syncDirectory(path);
    if (received !== undefined) {
      log.producerState.forgetSequences();
      log.setHighWatermark(log.logEndOffset);
      return log;
    }
    if (!isNew) checkpoints.noteFound(log, key, isCopy);
    const highWatermark = checkpoints.highWatermarks.get(key) ?? log.logStartOffset;
    // A log that ends below its stored high watermark has lost committed records, and may have older records at these offsets. It
    // waits for the high watermark of its leader.
    if (!isNew && highWatermark <= log.logEndOffset) log.setHighWatermark(highWatermark);
    return log;
  };
}
