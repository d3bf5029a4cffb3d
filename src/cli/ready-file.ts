/** The file of `--ready-file`, which exists while a server is ready, and contains its addresses. */
import { getErrorMessage } from '../basics/thrown.ts';
import { NodeFiles } from '../world/node/node-files.ts';
import { warn } from './warn.ts';

export async function writeReadyFile(path: string | undefined, addresses: string): Promise<void> {
  if (path === undefined) return;

  try {
    const files = new NodeFiles();
    const formerFile = files.stat(path);
    if (path === '' || formerFile?.directory) throw new Error('name a file, not a directory');
    const hasOtherContent = (formerFile?.size ?? 0) > 0 && !isEarlierReadyFile(files, path);

    await files.replaceFile(path, `${addresses}\n`);
    if (hasOtherContent) {
      warn(`--ready-file has replaced ${path}, and deletes it at the end; name a new file`);
    }
  } catch (cause) {
    throw new Error(`--ready-file ${path} cannot be written: ${getErrorMessage(cause)}`, { cause });
  }
}

/**
 * Whether the file has the content of a ready file, such as one that a killed server has left
 * behind.
 */
export function isEarlierReadyFile(files: NodeFiles, path: string): boolean {
  try {
    return /^(?:[^\s=]*:\d+)?\n$/.test(files.readFile(path).toString());
  } catch {
    return false;
  }
}

/**
 * Removes the file, and only warns if that fails. An exception would keep the caller from closing
 * its server, and the process would never end.
 */
export function removeReadyFile(path: string | undefined): void {
  try {
    if (path !== undefined) new NodeFiles().remove(path);
  } catch (error) {
    warn(`--ready-file: ${getErrorMessage(error)}`);
  }
}
