/** Creates directories for data, which Git ignores: they are often in a project, and may hold keys. */
import { tryOrUndefined } from '../../basics/thrown.ts';
import type { Files } from '../../world/files.ts';

export const GITIGNORE_FILE = '.gitignore';
export const GITIGNORE_TEXT = '# Created by Blumfeld.\n*\n';

/**
 * Creates the directory, with a `.gitignore` unless it is temporary. An existing directory gets
 * none, since Git may track other files in it.
 */
export function createIgnoredDirectory(files: Files, path: string, isTemporary = false): void {
  const isNew = files.makeDirectory(path);
  if (isNew && !isTemporary) files.writeFile(`${path}/${GITIGNORE_FILE}`, GITIGNORE_TEXT);
}

/**
 * A `.gitignore` that a power failure has emptied would count as the user's, and keep a broker out
 * of its default directory. One that cannot be opened for writing is the user's.
 */
export async function syncGitignore(files: Files, path: string): Promise<void> {
  const file = tryOrUndefined(() => files.open(`${path}/${GITIGNORE_FILE}`, 'write'));
  try {
    await file?.sync();
  } finally {
    file?.close();
  }
}
