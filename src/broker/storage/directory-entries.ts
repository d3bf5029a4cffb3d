/**
 * Separates the files and folders that a broker or a cluster has created in a directory from those
 * that the user has put there.
 */
import {
  CLEANER_CHECKPOINT_FILE,
  HIGH_WATERMARK_FILE,
  LOG_START_FILE,
  RECOVERY_POINT_FILE,
} from '../../log/directories/checkpoints.ts';
import { CLEAN_SHUTDOWN_FILE } from '../../log/directories/clean-shutdown.ts';
import { GITIGNORE_FILE, GITIGNORE_TEXT } from '../../log/directories/ignored-directory.ts';
import { LOCK_FILE } from '../../log/directories/directory-lock.ts';
import { META_PROPERTIES_FILE } from '../../log/directories/meta-properties.ts';
import { LEGACY_BOOTSTRAP_FILE, METADATA_DIRECTORY } from '../../log/directories/metadata-topic.ts';
import {
  hasLogFiles,
  parsePartitionDirectoryName,
  REMOTE_INDEX_CACHE_DIRECTORY,
} from '../../log/directories/partition-directory-name.ts';
import { CA_FILE, CA_KEY_FILE, SERVER_FILE } from '../../security/auto/certificate-files.ts';
import { type Files, TEMPORARY_SUFFIX } from '../../world/files.ts';
import { isGeneratedText, markAsGenerated, tryReadText } from './generated-file.ts';

/**
 * Paths relative to the directory. Like `Files.list`, both lists omit the hidden files that file
 * managers create. They also omit a node's empty file.
 */
export interface DirectoryEntries {
  /**
   * The entries that belong to a broker. Their folders may still contain files of the user, and the
   * certificates may be the user's.
   */
  readonly own: readonly string[];
  readonly foreign: readonly string[];
}

// The code that writes these files takes their names from here, so none goes unrecognized.
export const LAST_START_FILE = 'blumfeld.last-start';
export const SEEDS_FILE = 'blumfeld.seeds';
export const APPLIED_FILE = 'blumfeld.applied';
export const EDIT_REQUEST_FILE = 'blumfeld.edit';
export const STATE_FILE = 'blumfeld.state';
export const DETACHED_LOG_FILE = 'blumfeld.log';
export const LAUNCH_LOCK_FILE = `${DETACHED_LOG_FILE}.lock`;
/** Records that an earlier start has already enforced the ACLs. */
export const ENFORCEMENT_MARKER_FILE = '.acls-are-enforced';

const BROKER_FILES = new Set([
  META_PROPERTIES_FILE,
  LOCK_FILE,
  CLEAN_SHUTDOWN_FILE,
  RECOVERY_POINT_FILE,
  HIGH_WATERMARK_FILE,
  LOG_START_FILE,
  CLEANER_CHECKPOINT_FILE,
  LEGACY_BOOTSTRAP_FILE,
  LAST_START_FILE,
  SEEDS_FILE,
  APPLIED_FILE,
  EDIT_REQUEST_FILE,
  ENFORCEMENT_MARKER_FILE,
  CA_FILE,
  CA_KEY_FILE,
  SERVER_FILE,
  STATE_FILE,
]);

const TEMPORARY_BROKER_FILES = new Set([...BROKER_FILES].map((name) => name + TEMPORARY_SUFFIX));

const DETACHED_LOG_FILES = [DETACHED_LOG_FILE, `${DETACHED_LOG_FILE}.1`, LAUNCH_LOCK_FILE];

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
  BROKER_FILES.has(name) || DETACHED_LOG_FILES.includes(name);

/** The `.gitignore` of a directory in which Git may track other files. */
export const formatSelectiveGitignore = (): string =>
  markAsGenerated(
    [
      GITIGNORE_FILE,
      ...[...BROKER_FILES].flatMap((name) => [name, name + TEMPORARY_SUFFIX]),
      ...DETACHED_LOG_FILES,
      ...[...BROKER_FOLDERS, 'controller', '*-[0-9]*'].map((name) => `${name}/`),
      ...['controller', 'controller-10[1-9]', 'broker-[1-9]', 'broker-[1-9][0-9]'].flatMap(
        (node) => [`${node}.properties`, `${node}.control`, `${node}.clock`],
      ),
    ]
      .map((pattern) => `/${pattern}\n`)
      .join(''),
  );

/**
 * Sorts the entries of an existing directory into Blumfeld's own and the user's. If the folder of a
 * cluster's node contains entries of the user, its entries are listed one by one instead of the
 * folder.
 */
export function classifyDirectoryEntries(files: Files, path: string): DirectoryEntries {
  const entries = files.list(path);
  const own: string[] = [];
  const foreign: string[] = [];

  for (const { name, directory: isFolder } of entries) {
    const isOwn = isFolder ? isOwnFolder(files, path, name) : isOwnFile(files, path, name);
    if (isOwn === undefined) continue;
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

/** Undefined for a file that shows no owner, and has no content to lose. */
function isOwnFile(files: Files, path: string, name: string): boolean | undefined {
  const file = `${path}/${name}`;
  if (name === GITIGNORE_FILE) {
    const text = tryReadText(files, file);
    return text === GITIGNORE_TEXT || isGeneratedText(text);
  }

  if (isBrokerFileName(name) || TEMPORARY_BROKER_FILES.has(name)) return true;
  if (UNFINISHED_BOOTSTRAP_PATTERN.test(name)) return true;

  const node = findNodeOfFile(name);
  if (node === undefined) return false;

  // Another cluster may be creating and renaming this file right now, so it is read only once. A
  // crash or a full disk also leaves an empty file.
  const text = tryReadText(files, file);
  const isGone = text === undefined && !files.list(path).some((entry) => entry.name === name);
  if (text === '' || isGone) return undefined;

  if (name.includes('.control')) return isControlText(text);
  if (name.includes('.clock')) return /^\d+\n$/.test(text ?? '');
  return isGeneratedText(text) || isUnmarkedNodeSettings(files, file, node, text);
}

/** For the name of a file that `blumfeld cluster` writes for a node: the name of that node. */
export function findNodeOfFile(name: string): string | undefined {
  const node = /^(.+)\.(?:properties|control|clock)(?:\.tmp)?$/.exec(name)?.[1] ?? '';
  return NODE_FOLDER_PATTERN.test(node) ? node : undefined;
}

const isControlText = (text = ''): boolean => /^\{"token":".*\}\n$/.test(text);

/**
 * The files of Blumfeld 1.x have no checksum. They lie beside the node's control file, name its
 * folder, and have neither comments nor blank lines.
 */
const isUnmarkedNodeSettings = (files: Files, file: string, node: string, text = ''): boolean =>
  isControlText(tryReadText(files, file.replace(/\.properties$/, '.control'))) &&
  new RegExp(`^log\\.dirs=.+/${node}$`, 'm').test(text) &&
  /^(?:[^\s#=]+=.*\n)+$/.test(text);
