/** Removes the files of one stopped broker or cluster from a directory, and no others. */
import {
  classifyDirectoryEntries,
  LAST_START_FILE,
  NODE_FOLDER_PATTERN,
  STATE_FILE,
} from '../../broker/storage/directory-entries.ts';
import { PLACEHOLDER_FILES } from '../../broker/storage/foreign-entries.ts';
import { classifyPartitionFile } from '../../broker/storage/partition-files.ts';
import { GITIGNORE_FILE } from '../../log/directories/ignored-directory.ts';
import { LOCK_FILE } from '../../log/directories/directory-lock.ts';
import { META_PROPERTIES_FILE } from '../../log/directories/meta-properties.ts';
import { METADATA_DIRECTORY } from '../../log/directories/metadata-topic.ts';
import {
  isForeignFolder,
  parsePartitionDirectoryName,
} from '../../log/directories/partition-directory-name.ts';
import { listCertificateFilesOfUser } from '../../security/auto/stored-certificates.ts';
import type { Files } from '../../world/files.ts';
import { createUnknownPartitionCheck, type KnownTopics } from './own-partitions.ts';

export interface BrokerFilesContext {
  readonly files: Files;
  readonly knownTopics: KnownTopics | undefined;
  removeFolderIfEmpty(this: void, path: string): void;
}

/**
 * These entries go last. They mark the directory as a broker's, so an interrupted deletion can be
 * repeated, and they protect the data that it has left.
 */
const LAST_NAMES = [
  METADATA_DIRECTORY,
  LAST_START_FILE,
  META_PROPERTIES_FILE,
  GITIGNORE_FILE,
  STATE_FILE,
  LOCK_FILE,
];

/** The caller holds the directory's lock, and has deleted the folders of a cluster's nodes. */
export async function deleteBrokerFiles(context: BrokerFilesContext, path: string): Promise<void> {
  const { files, knownTopics, removeFolderIfEmpty } = context;
  // In a single broker's directory, `broker-1` is a partition of the topic `broker`.
  const isBroker = files.stat(`${path}/${META_PROPERTIES_FILE}`) !== undefined;
  const certificateFilesOfUser = listCertificateFilesOfUser(files, path);
  const isUnknownPartition = createUnknownPartitionCheck(files, path, knownTopics);

  const { own, foreign } = classifyDirectoryEntries(files, path);

  // A crash may leave the folder of a partition without files, which would hinder the next start.
  for (const name of foreign) {
    const isPartitionName = isBroker && parsePartitionDirectoryName(name) !== undefined;
    const isFolder = isPartitionName && files.stat(`${path}/${name}`)?.directory === true;
    if (isFolder && !isForeignFolder(files, path, name)) removeFolderIfEmpty(`${path}/${name}`);
  }

  const names = own
    .filter((name) => !name.includes('/') && !certificateFilesOfUser.includes(name))
    .filter((name) => !NODE_FOLDER_PATTERN.test(name) || isBroker)
    .filter((name) => !isUnknownPartition(name))
    .toSorted((a, b) => LAST_NAMES.indexOf(a) - LAST_NAMES.indexOf(b));
  for (const name of names) {
    // Git has to go on ignoring what stays, which may be a key or a copy of records.
    if (name === GITIGNORE_FILE && hasKeptEntries(files, path, [...own, ...foreign])) continue;
    await deleteEntry(context, `${path}/${name}`, name);
  }
}

/** Whether one of `formerEntries` has stayed, apart from placeholders, which are meant for Git. */
function hasKeptEntries(files: Files, path: string, formerEntries: readonly string[]): boolean {
  const formerNames = new Set(formerEntries.map((entry) => entry.split('/')[0]));
  const pendingNames = LAST_NAMES.slice(LAST_NAMES.indexOf(GITIGNORE_FILE));
  const skippedNames = [...pendingNames, ...PLACEHOLDER_FILES];
  return files.list(path).some(({ name }) => formerNames.has(name) && !skippedNames.includes(name));
}

async function deleteEntry(
  { files, removeFolderIfEmpty }: BrokerFilesContext,
  path: string,
  name: string,
): Promise<void> {
  if (name === LOCK_FILE) return files.remove(path);
  if (parsePartitionDirectoryName(name) === undefined && !NODE_FOLDER_PATTERN.test(name)) {
    return files.removeLater(path);
  }

  // The user may have put a copy such as `00000000000000000000.log.bak` beside the log's files.
  const isMetadata = name === METADATA_DIRECTORY;
  for (const entry of files.list(path)) {
    const isOwn = classifyPartitionFile(entry.name, { isMetadata }) !== undefined;
    if (isOwn && !entry.directory) files.remove(`${path}/${entry.name}`);
  }
  removeFolderIfEmpty(path);
}
