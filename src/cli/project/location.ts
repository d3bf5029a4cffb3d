/** Finds `blumfeld.json`. A command without that file loads nothing else of this folder. */
import { dirname, join, resolve } from 'node:path';
import { tryOrUndefined } from '../../basics/thrown.ts';
import { NodeFiles } from '../../world/node/node-files.ts';
import { isLink, isSharedFolder } from '../../world/node/node-links.ts';
import { valueFlag } from '../framework/flags.ts';

export const PROJECT_FILE_NAME = 'blumfeld.json';

export const PROJECT_FLAGS = {
  project: valueFlag('FILE', "[the project's file](project.md), or `none`", {
    defaultDescription: `the nearest \`${PROJECT_FILE_NAME}\``,
  }),
};

export const exists = (path: string): boolean =>
  tryOrUndefined(() => new NodeFiles().stat(path)) !== undefined;

export const isRepositoryRoot = (folder: string): boolean => exists(join(folder, '.git'));

/**
 * Yields the folder and those above it, up to the root of its repository. It leaves out a folder
 * such as `/tmp`, where the file may be a stranger's.
 */
export function* climbFolders(folder: string): Generator<string> {
  yield folder;

  const parent = dirname(folder);
  if (parent === folder || isRepositoryRoot(folder) || isSharedFolder(parent)) return;
  yield* climbFolders(parent);
}

/** Returns the absolute path of the file that `--project` selects, or else of the nearest one. */
export function findProjectFile(flagValue: string | undefined): string | undefined {
  if (flagValue === 'none') return undefined;
  if (flagValue !== undefined) return resolve(flagValue);

  // A shell may stay in a folder that was deleted.
  const folder = tryOrUndefined(() => process.cwd());
  if (folder === undefined) return undefined;
  return climbFolders(folder)
    .map((path) => join(path, PROJECT_FILE_NAME))
    .find(exists);
}

/**
 * Like `findProjectFile`, for a command that may describe its broker in another way. It then takes
 * only a file that `--project` names.
 */
export const findProjectFileUnless = (
  hasOwnDescription: boolean,
  flagValue: string | undefined,
): string | undefined => findProjectFile(flagValue ?? (hasOwnDescription ? 'none' : undefined));

/** Returns `baseName`, with a number if something beside the project's file has that name. */
export function findFreeName(file: string, baseName: string, number = 1): string {
  const name = number === 1 ? baseName : `${baseName}-${number}`;
  const path = join(dirname(file), name);
  return exists(path) || isLink(path) ? findFreeName(file, baseName, number + 1) : name;
}

export const findFreeDataDir = (file: string): string => findFreeName(file, 'kafka-data');

export const formatDataDirAdvice = (file: string): string =>
  `write "dataDir": "${findFreeDataDir(file)}" in ${file}`;
