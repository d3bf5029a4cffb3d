/**
 * Files that another program has open, such as a virus scanner, an indexer or a backup. Windows and
 * NFS then refuse to remove them or their folder. This is no failure of the disk.
 */
import { type Files, StorageFailure } from './files.ts';

export const FILE_IN_USE_ERROR_CODES: ReadonlySet<string> = new Set([
  'EPERM',
  'EACCES',
  'EBUSY',
  'ENOTEMPTY',
]);

function rethrowUnlessInUse(error: unknown): StorageFailure {
  if (error instanceof StorageFailure && FILE_IN_USE_ERROR_CODES.has(error.code)) return error;
  throw error;
}

/**
 * Removes a file or tree that does no harm if it stays. If another program has it open, resolves to
 * the StorageFailure instead of rejecting.
 */
export const removeUnlessInUse = (
  files: Files,
  path: string,
): Promise<StorageFailure | undefined> =>
  files.removeLater(path).then(() => undefined, rethrowUnlessInUse);

/** Removes a single file synchronously. Ignores the failure if another program has it open. */
export function removeFileUnlessInUse(files: Files, path: string): void {
  try {
    files.remove(path);
  } catch (error) {
    rethrowUnlessInUse(error);
  }
}
