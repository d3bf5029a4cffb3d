/**
 * Removes the files of deleted segments and partitions. A file that another program has open is not
 * a disk failure: the caller tries again later.
 */
import type { Files, StorageFailure } from '../../world/files.ts';
import { removeUnlessInUse } from '../../world/files-in-use.ts';

export const REMOVAL_RETRY_MS = 5000;

export interface FileRemovalOptions {
  readonly files: Files;
  /** Called once for each deleted file or folder that the system refuses to remove. */
  readonly onRemovalRefused?: ((inUseError: StorageFailure) => void) | undefined;
}

/**
 * Resolves to false if the caller has to try again after REMOVAL_RETRY_MS. Rejects if the disk
 * fails.
 */
export async function tryRemoveDeletedPath(
  options: FileRemovalOptions,
  path: string,
  isRetry: boolean,
): Promise<boolean> {
  const inUseError = await removeUnlessInUse(options.files, path);
  if (inUseError !== undefined && !isRetry) options.onRemovalRefused?.(inUseError);
  return inUseError === undefined;
}
