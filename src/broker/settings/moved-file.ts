/**
 * Lets a file of `--write-settings` find its data after their common folder was renamed. The file
 * has absolute paths, because Kafka resolves relative ones against the working directory. A comment
 * therefore says where the file was written.
 */
import { dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { tryOrUndefined } from '../../basics/thrown.ts';
import { META_PROPERTIES_FILE } from '../../log/directories/meta-properties.ts';
import type { Files } from '../../world/files.ts';

/** The escapes keep the comment in ASCII, and on one line. */
export const formatPlaceComment = (file: string): string =>
  `# Written to ${encodeURI(resolve(file))}\n`;

/**
 * Returns the directories in `text` at their new places. Undefined unless the file was moved, and a
 * broker's data with it.
 */
export function findMovedDirectories(
  files: Files,
  file: string,
  content: string,
  text: string,
): string | undefined {
  const [, place] = /^# Written to (\S+)$/m.exec(content) ?? [];
  const formerFile = place && tryOrUndefined(() => decodeURI(place));
  const exists = (path: string): boolean => tryOrUndefined(() => files.stat(path)) !== undefined;
  // A copy must not take the data of another broker that lies beside it.
  if (!formerFile || exists(formerFile)) return undefined;

  const hasData = (path: string): boolean => exists(join(path, META_PROPERTIES_FILE));
  const findMoved = (path: string): string | undefined => {
    const movedPath = resolve(dirname(file), relative(dirname(formerFile), path));
    return isAbsolute(path) && !hasData(path) && hasData(movedPath) ? movedPath : undefined;
  };

  // The whole text comes first, because a single path may contain commas.
  const movedText =
    findMoved(text) ??
    text
      .split(',')
      .map((path) => findMoved(path.trim()) ?? path)
      .join(',');
  return movedText === text ? undefined : movedText;
}
