/**
 * Separates the files and folders that a broker or a cluster has created in a directory from those
 * that the user has put there.
 */
import { LEGACY_BOOTSTRAP_FILE } from '../../host/metadata/metadata-bootstrap.ts';
import {
  CLEANER_CHECKPOINT_FILE,
  HIGH_WATERMARK_FILE,
  LOG_START_FILE,
  RECOVERY_POINT_FILE,
} from '../../log/directories/checkpoints.ts';
import { CLEAN_SHUTDOWN_FILE } from '../../log/directories/clean-shutdown.ts';
import { GITIGNORE_FILE, GITIGNORE_TEXT } from '../../log/directories/ignored-directory.ts';
import { LOCK_FILE } from '../../log/directories/log-directory.ts';
import { META_PROPERTIES_FILE } from '../../log/directories/meta-properties.ts';
import { METADATA_DIRECTORY } from '../../log/directories/metadata-topic.ts';
import {
  hasLogFiles,
  parsePartitionDirectoryName,
  REMOTE_INDEX_CACHE_DIRECTORY,
} from '../../log/directories/partition-directory-name.ts';
import type { Files } from '../../world/files.ts';

/**
 * Paths relative to the directory. Like `Files.list`, both lists omit the hidden files that file
 * managers create.
 */
export interface DirectoryEntries {
  /** The entries that Blumfeld has created. Each may be removed with all its content. */
  readonly own: readonly string[];
  readonly foreign: readonly string[];
}

const BROKER_FILES = new Set([
  META_PROPERTIES_FILE,
  LOCK_FILE,
  CLEAN_SHUTDOWN_FILE,
  RECOVERY_POINT_FILE,
  HIGH_WATERMARK_FILE,
  LOG_START_FILE,
  CLEANER_CHECKPOINT_FILE,
  LEGACY_BOOTSTRAP_FILE,
  // Files that only Blumfeld writes. Their names are repeated here, because importing them would
  // load the code of security and of the command line.
  '.acls-are-enforced',
  'tls-ca.pem',
  'tls-ca.key',
  'tls-server.pem',
  'blumfeld.state',
]);

/**
 * The folders other than partitions that a broker creates. `.faults` is where the brokers of a
 * cluster count the requests for injected faults.
 */
const BROKER_FOLDERS = new Set([METADATA_DIRECTORY, REMOTE_INDEX_CACHE_DIRECTORY, '.faults']);

/**
 * Matches the file that an interrupted formatting leaves: bootstrap.checkpoint is written under the
 * name of a snapshot, and then renamed.
 */
export const UNFINISHED_BOOTSTRAP_PATTERN = /^0{20}-0{10}\.checkpoint(\.part)?$/;

export const NODE_FOLDER_PATTERN = /^(?:controller|controller-10[1-9]|broker-[1-9]\d?)$/;

export const isBrokerFileName = (name: string): boolean =>
  BROKER_FILES.has(name) || name.startsWith('blumfeld.log');

/**
 * Sorts the entries of an existing directory into Blumfeld's own and the user's. If the folder of a
 * cluster's node contains entries of the user, its entries are listed one by one instead of the
 * folder.
 */
export function classifyDirectoryEntries(files: Files, path: string): DirectoryEntries {
  const entries = files.list(path);
  const names = new Set(entries.map(({ name }) => name));
  const own: string[] = [];
  const foreign: string[] = [];

  for (const { name, directory: isFolder } of entries) {
    const isOwn = isFolder ? isOwnFolder(files, path, name) : isOwnFile(files, path, name, names);
    if (isOwn || !isFolder || !NODE_FOLDER_PATTERN.test(name)) {
      (isOwn ? own : foreign).push(name);
      continue;
    }

    const nodeEntries = classifyDirectoryEntries(files, `${path}/${name}`);
    const addFolder = (entry: string): string => `${name}/${entry}`;
    own.push(...(nodeEntries.foreign.length === 0 ? [name] : nodeEntries.own.map(addFolder)));
    foreign.push(...nodeEntries.foreign.map(addFolder));
  }

  return { own, foreign };
}

function isOwnFolder(files: Files, path: string, name: string): boolean {
  if (BROKER_FOLDERS.has(name)) return true;

  const state = parsePartitionDirectoryName(name)?.state;
  if (state !== 'live') return state !== undefined;
  return hasLogFiles(files.list(`${path}/${name}`).map((entry) => entry.name));
}

function isOwnFile(
  files: Files,
  path: string,
  name: string,
  siblingNames: ReadonlySet<string>,
): boolean {
  if (name === GITIGNORE_FILE) {
    const file = `${path}/${name}`;
    const hasOwnSize = files.stat(file)?.size === GITIGNORE_TEXT.length;
    return hasOwnSize && files.readFile(file).toString() === GITIGNORE_TEXT;
  }

  const finalName = name.replace(/\.tmp$/, '');
  if (isBrokerFileName(finalName) || UNFINISHED_BOOTSTRAP_PATTERN.test(name)) return true;

  // `NODE.properties` and `NODE.control` count as own only beside the node's folder or its
  // `.control` file, because a user may have a controller.properties, too.
  const node = /^(.+)\.(?:properties|control)$/.exec(finalName)?.[1] ?? '';
  return (
    NODE_FOLDER_PATTERN.test(node) &&
    (siblingNames.has(node) || siblingNames.has(`${node}.control`))
  );
}
