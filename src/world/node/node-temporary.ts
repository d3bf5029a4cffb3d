/**
 * Temporary directories for brokers. They are removed when the broker stops, or when the process
 * exits normally.
 */
import { rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { getErrorMessage } from '../../basics/thrown.ts';
import type { Files } from '../files.ts';
import { removeUnlessInUse } from '../files-in-use.ts';

const temporaryPaths = new Set<string>();

/**
 * The prefix is stored on `globalThis`, because the test fixtures and the library each load their
 * own copy of this module.
 */
const NAME_PREFIX_KEY = Symbol.for('blumfeld.temporaryNamePrefix');
const globals = globalThis as { [NAME_PREFIX_KEY]?: string };

/** The prefix replaces `blumfeld-` in the names of later directories. */
export function setTemporaryNamePrefix(prefix: string): void {
  globals[NAME_PREFIX_KEY] = prefix;
}

function applyNamePrefix(name: string): string {
  const prefix = globals[NAME_PREFIX_KEY];
  if (prefix === undefined) return name;

  // A name such as `NAME.snapshots` or `NAME/folder` gets no prefix if the directory `NAME` was
  // reserved without one, because the two have to match.
  const isReserved = temporaryPaths.has(join(tmpdir(), name.replace(/[./].*/, '')));
  return isReserved ? name : name.replace(/^blumfeld-/, prefix);
}

/** Returns a path for a new directory, but does not create the directory. */
export function reserveTemporaryPath(name: string): string {
  const path = join(tmpdir(), applyNamePrefix(name));
  if (temporaryPaths.size === 0) process.once('exit', removeAll);
  temporaryPaths.add(path);
  return path;
}

/**
 * Returns the path of `name` in the system's temporary directory, without a prefix or a later
 * removal, so that other processes can find the file.
 */
export const getTemporaryFilePath = (name: string): string => join(tmpdir(), name);

/**
 * Whether this process has reserved the path with `reserveTemporaryPath` and still tracks it. Its
 * child processes, such as the nodes of a cluster, may use the directory, too.
 */
export const isTemporaryPath = (path: string): boolean => temporaryPaths.has(path);

/**
 * The environment variable that tells a child process which temporary directory its parent has
 * created and will remove.
 */
export const PARENT_TEMPORARY_DIR_VARIABLE = 'BLUMFELD_TEMPORARY_DIR_OF_CLUSTER';

/** Whether this process or its parent is going to remove the directory. */
export const willBeRemoved = (path: string): boolean =>
  isTemporaryPath(path) || dirname(path) === process.env[PARENT_TEMPORARY_DIR_VARIABLE];

export function untrackTemporaryPath(path: string): void {
  temporaryPaths.delete(path);
  if (temporaryPaths.size === 0) process.removeListener('exit', removeAll);
}

/**
 * Removes a temporary directory. If another program has its files open, the removal is tried again
 * when the process exits.
 */
export async function removeTemporaryDirectory(files: Files, path: string): Promise<void> {
  const inUseFailure = await removeUnlessInUse(files, path);
  if (inUseFailure === undefined) untrackTemporaryPath(path);
}

function removeAll(): void {
  for (const path of temporaryPaths) {
    try {
      rmSync(path, { recursive: true, force: true });
    } catch (error) {
      process.stderr.write(
        `blumfeld: the temporary directory ${path} stays (${getErrorMessage(error)}); remove it later\n`,
      );
    }
  }
}
