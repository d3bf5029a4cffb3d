/** Finds the console's pages, which the package contains next to its programs. */
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ConsoleFileReader } from '../../control/pages.ts';
import { NodeFiles } from '../../world/node/node-files.ts';

/**
 * Where the pages may be, relative to this file's folder or one of its ancestors. The last is for
 * code that runs unbundled, from a checkout.
 */
const CANDIDATE_FOLDERS = ['console', 'build/bin/console'];

export function createConsoleFileReader(): ConsoleFileReader {
  const files = new NodeFiles();
  const folder = findConsoleFolder(files, dirname(fileURLToPath(import.meta.url)));

  return (name) => {
    if (folder === undefined) return undefined;

    const path = join(folder, name);
    return files.stat(path) === undefined ? undefined : files.readFile(path).toString();
  };
}

function findConsoleFolder(files: NodeFiles, startDirectory: string): string | undefined {
  let ancestor = startDirectory;
  while (ancestor !== dirname(ancestor)) {
    const consoleFolder = CANDIDATE_FOLDERS.map((folder) => join(ancestor, folder)).find(
      (path) => files.stat(join(path, 'index.html')) !== undefined,
    );
    if (consoleFolder !== undefined) return consoleFolder;

    ancestor = dirname(ancestor);
  }

  return undefined;
}
