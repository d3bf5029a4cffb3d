/** Creates directories for data, which Git ignores: they are often in a project, and may hold keys. */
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
