/** Recognizes a data directory that was removed while its broker ran, as by `rm -rf data`. */
import { LOCK_FILE } from '../../log/directories/directory-lock.ts';
import type { LogDirectory } from '../../log/directories/log-directory.ts';
import { META_PROPERTIES_FILE } from '../../log/directories/meta-properties.ts';
import { DIRECTORY_LOST } from '../../wire/directory-id.ts';
import { type Files, StorageFailure } from '../../world/files.ts';
import { tryRead } from './known-directories.ts';

export const describeRemovedDirectory = (path: string): string =>
  `the data directory ${path} is gone: it was removed or moved while Blumfeld was running; stop Blumfeld before you remove its data`;

/**
 * Returns the failure to report if the directory has been removed. Undefined if it is still there,
 * or was never opened.
 */
export function findRemovalFailure(
  files: Files,
  { path, directoryId }: LogDirectory,
): StorageFailure | undefined {
  // Look for the broker's files and not for the path, because the mount point of an unmounted disk
  // still exists.
  const isMissing = (name: string): boolean => files.stat(`${path}/${name}`) === undefined;
  const isGone = tryRead(() => [META_PROPERTIES_FILE, LOCK_FILE].every(isMissing));
  if (isGone !== true || directoryId === DIRECTORY_LOST) return undefined;

  const failure = new StorageFailure('use', path, 'ENOENT');
  failure.message = describeRemovedDirectory(path);
  return failure;
}
