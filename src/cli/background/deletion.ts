/**
 * `blumfeld stop --delete`: removes a broker's files, and no others. It follows no symbolic link.
 */
import { basename, resolve } from 'node:path';
import { isFileManagerFile } from '../../basics/file-manager-files.ts';
import { isFullDiskCode } from '../../basics/full-disk.ts';
import {
  classifyDirectoryEntries,
  isBrokerFileName,
} from '../../broker/storage/directory-entries.ts';
import { GITIGNORE_FILE } from '../../log/directories/ignored-directory.ts';
import { LOCK_FILE } from '../../log/directories/directory-lock.ts';
import { META_PROPERTIES_FILE } from '../../log/directories/meta-properties.ts';
import { parsePartitionDirectoryName } from '../../log/directories/partition-directory-name.ts';
import { StorageFailure } from '../../world/files.ts';
import { removeDirectoryIfEmpty } from '../../world/node/node-detached.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { isLink } from '../../world/node/node-links.ts';
import { formatLocalCommand } from './local-command.ts';
import { findOccupant, listNodeFolders } from './occupant.ts';
import type { KnownTopics } from './own-partitions.ts';
import { StateRecorder } from './state-file.ts';

const files = new NodeFiles();

function isFormatted(path: string): boolean {
  const metaPath = `${path}/${META_PROPERTIES_FILE}`;
  const hasFile = files.stat(path)?.directory === true && files.stat(metaPath)?.directory === false;
  return hasFile && /^(?:node|broker)\.id=/m.test(files.readFile(metaPath).toString());
}

export const hasBrokerData = (path: string): boolean =>
  [path, ...listNodeFolders(path)].some(isFormatted);

/** Apache Kafka writes the same files as a broker, except for `.gitignore` and `blumfeld.*`. */
export const mayBeOfApacheKafka = (path: string): boolean =>
  isFormatted(path) &&
  !classifyDirectoryEntries(files, path).own.some(
    (name) => name === GITIGNORE_FILE || name.startsWith('blumfeld.'),
  );

/** Throws if a directory is a symbolic link, whose target may be shared or lie in another project. */
export function refuseLinkedDirectories(dataDirs: readonly string[]): void {
  const isLiveLink = (path: string): boolean =>
    isLink(resolve(path)) && files.stat(path) !== undefined;
  const links = dataDirs.filter(isLiveLink);
  if (links.length === 0) return;

  const targets = dataDirs.map((path) => (isLiveLink(path) ? files.realPath(path) : path));
  const command = formatLocalCommand([
    'blumfeld',
    'stop',
    '--delete',
    '--data-dir',
    targets.join(','),
  ]);
  const removedTargets = links.map((path) => files.realPath(path)).join(' and ');
  throw new Error(
    `${links[0]} is a link, so nothing was deleted; to delete the data in its target, run ${command}, and then create the folder ${removedTargets} again if it is gone, since a start needs the link's target`,
  );
}

/**
 * Deletes the brokers' data in the directories, and returns the lines to print. Throws before
 * deleting anything if one of them is neither a broker's nor unused.
 */
export async function deleteData(dataDirs: readonly string[]): Promise<string[]> {
  const existingDirs = dataDirs.filter((path) => files.stat(path) !== undefined);
  const otherPath = existingDirs.find((path) => !hasBrokerData(path) && !isUnused(path));
  if (otherPath !== undefined) {
    throw new Error(
      `${otherPath} is not a broker's data directory, since it has no ${META_PROPERTIES_FILE} of Kafka; nothing was deleted`,
    );
  }
  if (existingDirs.length === 0) return ['There is no data to delete'];

  // Only one of a broker's directories has the metadata log, and the others need it, too.
  const { readKnownTopics } = await import('./own-partitions.ts');
  const knownTopics = readKnownTopics(files, existingDirs);

  const lines: string[] = [];
  for (const path of existingDirs) {
    // With this state, other commands wait for the deletion as for the end of a broker.
    const recorder = new StateRecorder(isFormatted(path) ? 'broker' : 'cluster', undefined);
    recorder.recordStopping();
    await recorder.recordStartup(() => deleteDirectory(path, knownTopics), path);

    const keptEntries = files.stat(path) === undefined ? [] : files.list(path);
    const keptText = keptEntries.every(({ name }) => name === GITIGNORE_FILE)
      ? ''
      : `, and kept the files that are not a broker's`;
    lines.push(`Deleted the data in ${path}${keptText}`);

    const keptFolder = keptEntries.find(
      ({ name, directory }) => directory && parsePartitionDirectoryName(name)?.state !== 'stray',
    );
    if (keptFolder !== undefined) {
      lines.push(`Move folders such as ${path}/${keptFolder.name} away before the next start`);
    }

    const snapshotsPath = `${path}.snapshots`;
    if (files.stat(snapshotsPath) !== undefined) {
      lines.push(`Kept the snapshots in ${snapshotsPath}`);
    }
  }
  return lines;
}

/** True for an empty directory, and for one that a failed start has left. */
const isUnused = (path: string): boolean =>
  files.stat(path)?.directory === true &&
  files
    .list(path)
    .every(
      ({ name }) =>
        [GITIGNORE_FILE, LOCK_FILE].includes(name) ||
        (name.startsWith('blumfeld.') && isBrokerFileName(name)),
    );

/**
 * Takes the directory's lock, so that no broker starts during the deletion, and no running broker
 * loses its files. Returns the function that releases it.
 */
async function lockForDeletion(path: string): Promise<() => void> {
  let unlock: (() => void) | undefined;
  try {
    unlock = await files.lock(`${path}/${LOCK_FILE}`);
  } catch (error) {
    // A full disk has no room for the lock's claim, but is the very reason for a deletion.
    if (!(error instanceof StorageFailure && isFullDiskCode(error.code))) throw error;
    if ((await findOccupant(path)) === undefined) unlock = () => undefined;
  }

  if (unlock === undefined) throw new Error(`${path} is in use again; stop that broker first`);
  return unlock;
}

async function deleteDirectory(path: string, knownTopics: KnownTopics | undefined): Promise<void> {
  const { deleteBrokerFiles } = await import('./broker-files.ts');
  const { readKnownTopics } = await import('./own-partitions.ts');

  const unlock = await lockForDeletion(path);
  try {
    const ownNames = classifyDirectoryEntries(files, path).own;
    for (const folder of listNodeFolders(path)) {
      if (!isNodeFolder(folder, ownNames)) continue;
      await deleteDirectory(folder, readKnownTopics(files, [folder]));
    }

    await deleteBrokerFiles({ files, knownTopics, removeFolderIfEmpty }, path);
  } finally {
    unlock();
  }

  removeFolderIfEmpty(path);
}

const removeFolderIfEmpty = (path: string): void => removeDirectoryIfEmpty(path, isFileManagerFile);

/**
 * Whether a folder belongs to a node of a cluster. The name is not enough: in a single broker's
 * directory, `broker-1` is a partition of the topic `broker`.
 */
const isNodeFolder = (path: string, ownNames: readonly string[]): boolean =>
  isFormatted(path) || ownNames.includes(`${basename(path)}.control`);
