/**
 * Support for case-insensitive file systems, such as those of Windows and macOS, where `Orders` and
 * `orders` are the same name.
 *
 * Such a pair of topics cannot be created on these file systems (see
 * machine/metadata/topic-operations.ts). Earlier releases did create them: the second topic was in
 * the metadata but had no directories, and the broker could not start again.
 */
import type { Controller, Metadata } from '../../host/metadata/controller.ts';
import type { LogDirectory } from '../../log/directories/log-directory.ts';
import { META_PROPERTIES_FILE } from '../../log/directories/meta-properties.ts';
import { formatPartitionDirectoryName } from '../../log/directories/partition-directory-name.ts';
import type { TopicImage } from '../../machine/metadata/topic-image.ts';
import { type Files, StorageFailure } from '../../world/files.ts';

/**
 * Whether the file system at `path` is case-insensitive. The directory must be formatted. Returns
 * false if the disk fails: only that disk goes offline, when its partitions are opened.
 */
export function isFileSystemCaseInsensitive(files: Files, path: string): boolean {
  const readInode = (name: string): number | undefined => files.stat(`${path}/${name}`)?.inode;
  try {
    const inode = readInode(META_PROPERTIES_FILE);
    return inode !== undefined && inode === readInode(META_PROPERTIES_FILE.toUpperCase());
  } catch (error) {
    if (error instanceof StorageFailure) return false;
    throw error;
  }
}

/**
 * Deletes topics whose directories belong to another topic, and returns a warning for each deleted
 * topic. Call it before partitions are opened. Rejects with an Error that names the remedy if such
 * a topic has records.
 */
export async function removeTopicsWithoutDirectories(
  files: Files,
  directories: readonly LogDirectory[],
  controller: Controller & Metadata,
): Promise<string[]> {
  const logDirByFolder = new Map<string, string>();
  for (const { path, failure } of directories) {
    if (failure === undefined) {
      for (const name of listFoldersIfCaseInsensitive(files, path)) logDirByFolder.set(name, path);
    }
  }
  if (logDirByFolder.size === 0) return [];

  const folderByLowercaseName = new Map(
    [...logDirByFolder.keys()].map((name) => [name.toLowerCase(), name]),
  );
  const warnings: string[] = [];

  for (const topic of [...controller.image.topicsByName.values()]) {
    const names = [...topic.partitions.keys()].map((partition) =>
      formatPartitionDirectoryName(topic.name, partition),
    );
    const conflictingFolder = names
      .map((name) => folderByLowercaseName.get(name.toLowerCase()))
      .find((name, i) => name !== undefined && name !== names[i]);
    if (conflictingFolder === undefined) continue;

    // The topic may have more partitions than the other one. These have their own directories,
    // whose records the deletion would destroy.
    for (const name of names) {
      throwIfHasRecords(files, logDirByFolder.get(name), name, topic, conflictingFolder);
    }
    await controller.submit('deleteTopics', {
      topics: [{ name: null, topicId: topic.id }],
      topicNames: [],
      timeoutMs: 0,
    });

    warnings.push(
      `the topic ${topic.name} is removed: it has no records, and its directories are those of another topic, such as ${conflictingFolder}, because the disk is case-insensitive`,
    );
  }

  return warnings;
}

/**
 * Lists the folders in `path` if its file system is case-insensitive, and otherwise none. Also
 * lists none if the disk fails, so that the start continues. The disk goes offline later, when its
 * partitions are opened.
 */
function listFoldersIfCaseInsensitive(files: Files, path: string): string[] {
  try {
    if (!isFileSystemCaseInsensitive(files, path)) return [];
    return files.list(path).flatMap(({ name, directory }) => (directory ? [name] : []));
  } catch (error) {
    if (error instanceof StorageFailure) return [];
    throw error;
  }
}

function throwIfHasRecords(
  files: Files,
  path: string | undefined,
  name: string,
  topic: TopicImage,
  conflictingFolder: string,
): void {
  if (path === undefined) return;

  const directory = `${path}/${name}`;
  const hasRecords = files
    .list(directory)
    .some((entry) => entry.name.endsWith('.log') && files.stat(`${directory}/${entry.name}`)?.size);
  if (!hasRecords) return;

  throw new Error(
    `the disk of ${path} cannot distinguish directories of the topic ${topic.name} from those of another, such as ${conflictingFolder}, and both topics have records: ` +
      'copy the data directory to a case-sensitive disk, start the broker there and delete one of the topics',
  );
}
