/**
 * Syncs the folders above a data directory. Otherwise a power failure can lose the directory entry
 * of the data directory or of a new parent, and with it all synced records.
 */
import { dirname, join, sep } from 'node:path';
import { type Files, StorageFailure } from '../../world/files.ts';

/** From the parent to the root. */
function listParents(path: string): string[] {
  const parent = dirname(path);
  return parent === path ? [] : [parent, ...listParents(parent)];
}

/**
 * Whether the directory's parent may have been created by this start, or by an earlier one that was
 * killed. That is assumed if the parent contains nothing but data directories.
 */
export function mayHaveNewParent(
  files: Files,
  path: string,
  dataPaths: readonly string[],
): boolean {
  const parent = dirname(path);
  const leadsToData = (entry: string): boolean =>
    dataPaths.some((dataPath) => `${join(dataPath)}${sep}`.startsWith(`${entry}${sep}`));

  try {
    return files.list(parent).every(({ name }) => leadsToData(join(parent, name)));
  } catch (error) {
    if (error instanceof StorageFailure) return true;
    throw error;
  }
}

export async function syncParents(
  files: Files,
  path: string,
  { isFirstSynced }: { readonly isFirstSynced: boolean },
): Promise<void> {
  const [first, ...higher] = listParents(path);
  await Promise.all([
    first === undefined || isFirstSynced ? undefined : files.syncDirectory(first),
    // Errors are ignored for the higher folders. They may be on other file systems, such as a
    // read-only root, which refuse a sync.
    ...higher.map((folder) => files.syncDirectory(folder).catch(() => undefined)),
  ]);
}
