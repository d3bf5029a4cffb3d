/**
 * Names of partition directories, and the list of these directories. Source: Apache Kafka's
 * LocalLog and LogManager.
 */
import type { Files } from '../../world/files.ts';
import type { Random } from '../../world/random.ts';
import { METADATA_DIRECTORY } from './metadata-topic.ts';
import { formatPartitionName } from '../../wire/topic-name.ts';

/**
 * 'future': a replica is being moved here from another log directory. 'stray': the partition's
 * topic is unknown.
 */
export type DirectoryState = 'live' | 'delete' | 'future' | 'stray';

export interface PartitionDirectory {
  readonly topic: string;
  readonly partition: number;
  readonly state: DirectoryState;
}

const MAX_NAME_LENGTH = 255;
const PLACEHOLDER_ID = '0'.repeat(32);
const DIRECTORY_NAME_PATTERN = /^(.+)-(\d+)(?:\.[0-9a-f]{32}-(delete|future|stray))?$/;

/** Undefined if `name` is not the name of a partition directory. */
export function parsePartitionDirectoryName(name: string): PartitionDirectory | undefined {
  const [, topic, partition, state] = DIRECTORY_NAME_PATTERN.exec(name) ?? [];
  if (topic === undefined || partition === undefined) return undefined;

  return {
    topic,
    partition: Number(partition),
    state: (state as DirectoryState | undefined) ?? 'live',
  };
}

/**
 * Formats `topic-partition`: the folder name of a partition's current log, and its key in the maps
 * of checkpointed offsets.
 */
export const formatPartitionDirectoryName = formatPartitionName;

/**
 * A unique directory name for a future log. It may exceed the 255 characters of a file name, which
 * `isFutureDirectoryNameShortEnough` checks.
 */
export function generateFutureDirectoryName(
  topic: string,
  partition: number,
  random: Random,
): string {
  const uniqueId = random.bytes(16).toString('hex');
  return `${formatPartitionName(topic, partition)}.${uniqueId}-future`;
}

/**
 * Whether the folder name of a future log fits into a file name. The name cannot be shortened,
 * because a startup reads the topic from it.
 */
export function isFutureDirectoryNameShortEnough(topic: string, partition: number): boolean {
  const name = `${formatPartitionName(topic, partition)}.${PLACEHOLDER_ID}-future`;
  return name.length <= MAX_NAME_LENGTH;
}

/** A unique name for the directory of a deleted or stray partition; truncates a long topic name. */
export function generateDeletedOrStrayDirName(
  topic: string,
  partition: number,
  state: 'delete' | 'stray',
  random: Random,
): string {
  const uniqueId = random.bytes(16).toString('hex');
  return `${formatShortenedPartitionName(topic, partition, state)}.${uniqueId}-${state}`;
}

/**
 * Formats `topic-partition` for the folder of a deleted or stray partition. Shortens the topic so
 * that the whole folder name fits into MAX_NAME_LENGTH.
 */
export function formatShortenedPartitionName(
  topic: string,
  partition: number,
  state: 'delete' | 'stray',
): string {
  const suffix = `-${partition}.${PLACEHOLDER_ID}-${state}`;
  return formatPartitionName(topic.slice(0, MAX_NAME_LENGTH - suffix.length), partition);
}

/** A directory of Apache Kafka's tiered storage, not of a partition. */
export const REMOTE_INDEX_CACHE_DIRECTORY = 'remote-log-index-cache';

export interface PartitionFolder extends PartitionDirectory {
  readonly name: string;
}

/**
 * Lists all partitions except the metadata log. If a directory does not belong to a partition,
 * throws an Error with its name.
 */
export function listPartitionFolders(files: Files, path: string): PartitionFolder[] {
  const folders: PartitionFolder[] = [];
  for (const { name, directory: isDirectory } of files.list(path)) {
    if (!isDirectory || name === METADATA_DIRECTORY || name === REMOTE_INDEX_CACHE_DIRECTORY) {
      continue;
    }

    const parsedName = parsePartitionDirectoryName(name);
    if (parsedName === undefined) {
      throw new Error(
        `${path}/${name} is not in the form of topic-partition; a data directory may hold nothing but Kafka's topic data: move this folder, or name another directory with --data-dir, dataDir or log.dirs`,
      );
    }
    folders.push({ ...parsedName, name });
  }

  return folders;
}

/**
 * Matches the names of a log's files: segments, indexes and snapshots, which begin with an offset,
 * and the two files without an offset.
 */
const LOG_FILE_PATTERN = /^(?:\d{20}[.-]|partition\.metadata|leader-epoch-checkpoint)/;

/**
 * Tells a partition's folder from a user's folder with a similar name, such as `2024-01`, which has
 * none of a log's files.
 */
export const hasLogFiles = (fileNames: readonly string[]): boolean =>
  fileNames.some((name) => LOG_FILE_PATTERN.test(name));

/**
 * Whether the folder `name` in `path` is named like a partition, but is not one. An empty folder
 * counts as a partition's, since a crash may leave it, unless its number has a leading zero.
 */
export function isForeignFolder(files: Files, path: string, name: string): boolean {
  if (name === METADATA_DIRECTORY || parsePartitionDirectoryName(name)?.state !== 'live') {
    return false;
  }

  const entryNames = files.list(`${path}/${name}`).map((entry) => entry.name);
  return entryNames.length === 0 ? /-0\d+$/.test(name) : !hasLogFiles(entryNames);
}
