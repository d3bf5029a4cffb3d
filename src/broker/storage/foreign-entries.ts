/**
 * Checks a data directory for the user's own files before the broker first writes to it. A project
 * may already use `./data` for something else.
 */
import { resolve } from 'node:path';
import { tryOrUndefined } from '../../basics/thrown.ts';
import { SettingsError } from '../../config/settings-error.ts';
import { GITIGNORE_FILE } from '../../log/directories/ignored-directory.ts';
import { META_PROPERTIES_FILE } from '../../log/directories/meta-properties.ts';
import {
  isForeignFolder,
  parsePartitionDirectoryName,
} from '../../log/directories/partition-directory-name.ts';
import type { Files } from '../../world/files.ts';
import type { SettingsSource } from '../settings/settings.ts';
import { classifyDirectoryEntries, formatSelectiveGitignore } from './directory-entries.ts';
import { isGeneratedText, tryReadText } from './generated-file.ts';
import { excludeFromGit, findWorkTree } from './git-exclude.ts';
import { tryRead } from './known-directories.ts';

export interface DirectoryCheckContext {
  readonly files: Files;
  /** What the user has to change to get another directory. */
  readonly optionName: '--data-dir' | 'dataDir' | 'log.dirs';
  warn(this: void, message: string): void;
}

/** The files with which a project keeps an empty directory in Git. */
export const PLACEHOLDER_FILES = ['.gitkeep', '.keep'];
const MAX_NAMED_ENTRIES = 3;

export function findDataDirOptionName(
  sources: readonly SettingsSource[],
): DirectoryCheckContext['optionName'] {
  const origin = sources.findLast(({ values }) => values.has('log.dirs'))?.origin;
  if (origin === '--data-dir') return origin;
  return origin === 'options' ? 'dataDir' : 'log.dirs';
}

/**
 * Returns a function that checks a directory without meta.properties, once for each path. It throws
 * SettingsError for a folder that is no partition, and warns of other foreign entries. A directory
 * that cannot be read passes, and fails later when it is opened. Git is told to ignore the broker's
 * files in each directory that passes.
 */
export function createNewDirectoryCheck(context: DirectoryCheckContext): (path: string) => void {
  const { files } = context;
  const checkedPaths = new Set<string>();

  return (givenPath) => {
    const path = resolve(givenPath);
    if (checkedPaths.has(path)) return;
    checkedPaths.add(path);

    tryRead(() => {
      if (files.stat(givenPath) === undefined) return;

      if (files.stat(`${givenPath}/${META_PROPERTIES_FILE}`) === undefined) {
        refuseForeignFolders(givenPath, context);
        warnOfForeignEntries(givenPath, context);
      }
      ignoreBrokerFilesInProject(files, givenPath);
    });
  };
}

function refuseForeignFolders(path: string, { files, optionName }: DirectoryCheckContext): void {
  const isForeign = (name: string): boolean =>
    parsePartitionDirectoryName(name) === undefined || isForeignFolder(files, path, name);
  const folder = files.list(path).find(({ name, directory }) => directory && isForeign(name));
  if (folder === undefined) return;

  const option = optionName === 'log.dirs' ? '' : ` with ${optionName}`;
  throw new SettingsError(
    `${path} is not a data directory: it contains ${folder.name}, which is not a partition; name an empty one${option}, such as ${path}/kafka`,
  );
}

/**
 * Warns if the directory contains entries that Blumfeld has not created. The directory must exist.
 */
export function warnOfForeignEntries(
  path: string,
  { files, optionName, warn }: DirectoryCheckContext,
): void {
  const namesText = describeForeignEntries(files, path);
  if (namesText === undefined) return;

  warn(
    `the data directory ${path} already contains ${namesText}, and Blumfeld adds its own files there; ` +
      `to keep them apart, name another directory with ${optionName}`,
  );
}

/** Names the entries of the user in a directory without a broker's data; undefined if there are none. */
export const describeEntriesOfUser = (files: Files, path: string): string | undefined =>
  tryRead(() => {
    const isUnformatted =
      files.stat(path)?.directory === true &&
      [path, `${path}/controller`].every(
        (folder) => tryRead(() => files.stat(`${folder}/${META_PROPERTIES_FILE}`)) === undefined,
      );
    return isUnformatted ? describeForeignEntries(files, path) : undefined;
  });

/** Throws SettingsError for such entries. It is for the directories that the user has not typed. */
export function refuseForeignEntries(
  files: Files,
  path: string,
  formatAdvice = (): string => `name an empty one with --data-dir, such as ${path}/kafka`,
): void {
  const namesText = describeEntriesOfUser(files, path);
  if (namesText === undefined) return;

  throw new SettingsError(
    `the default data directory ${path} already contains ${namesText}; ${formatAdvice()}`,
  );
}

const ignoresEverything = (gitignoreText = ''): boolean => /^\/?\*+\s*$/m.test(gitignoreText);

/** Undefined if the directory has only a broker's entries, and those of an empty directory. */
function describeForeignEntries(files: Files, path: string): string | undefined {
  // The user's .gitignore shows other files, unless it ignores everything.
  const gitignoreText = tryReadText(files, `${path}/${GITIGNORE_FILE}`);
  const names = classifyDirectoryEntries(files, path)
    .foreign.filter((name) => name !== 'lost+found' && !PLACEHOLDER_FILES.includes(name))
    .filter((name) => name !== GITIGNORE_FILE || !ignoresEverything(gitignoreText))
    .toSorted();
  if (names.length === 0) return undefined;

  const furtherCount = names.length - MAX_NAMED_ENTRIES;
  const furtherText = furtherCount > 0 ? ` and ${furtherCount} more` : '';
  return `${names.slice(0, MAX_NAMED_ENTRIES).join(', ')}${furtherText}`;
}

/**
 * Adds a `.gitignore` for the broker's files to an existing directory of a Git project. A container
 * sees only the mounted directory, so a placeholder shows a project, too.
 */
export function ignoreBrokerFilesInProject(files: Files, path: string): void {
  const exists = (file: string): boolean => tryOrUndefined(() => files.stat(file)) !== undefined;

  const file = `${path}/${GITIGNORE_FILE}`;
  if (exists(file)) {
    const text = tryReadText(files, file);
    if (ignoresEverything(text) || isGeneratedText(text)) return;

    const patterns = formatSelectiveGitignore().match(/(?<=^\/).+/gm) ?? [];
    tryRead(() =>
      excludeFromGit(
        files,
        path,
        patterns.filter((name) => name !== GITIGNORE_FILE),
      ),
    );
  } else if (
    PLACEHOLDER_FILES.some((name) => exists(`${path}/${name}`)) ||
    findWorkTree(files, resolve(path)) !== undefined
  ) {
    // A disk that refuses this write is reported when the directory is opened.
    tryRead(() => files.writeFile(file, formatSelectiveGitignore()));
  }
}
