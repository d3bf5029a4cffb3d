/**
 * Checks a data directory for the user's own files before the broker first writes to it. A project
 * may already use `./data` for something else.
 */
import { resolve } from 'node:path';
import { SettingsError } from '../../config/settings-error.ts';
import { META_PROPERTIES_FILE } from '../../log/directories/meta-properties.ts';
import {
  isForeignFolder,
  parsePartitionDirectoryName,
} from '../../log/directories/partition-directory-name.ts';
import type { Files } from '../../world/files.ts';
import type { SettingsSource } from '../settings/settings.ts';
import { classifyDirectoryEntries } from './directory-entries.ts';
import { tryRead } from './known-directories.ts';

export interface DirectoryCheckContext {
  readonly files: Files;
  /** What the user has to change to get another directory. */
  readonly optionName: '--data-dir' | 'dataDir' | 'log.dirs';
  warn(this: void, message: string): void;
}

/**
 * Entries that cause no warning, because they also occur in a directory that was created empty for
 * the broker.
 */
const PLACEHOLDER_PATTERN = /^(?:lost\+found|\.gitignore|\.(?:git)?keep)$/;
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
 * that cannot be read passes, and fails later when it is opened.
 */
export function createNewDirectoryCheck(context: DirectoryCheckContext): (path: string) => void {
  const { files } = context;
  const checkedPaths = new Set<string>();

  return (givenPath) => {
    const path = resolve(givenPath);
    if (checkedPaths.has(path)) return;
    checkedPaths.add(path);

    tryRead(() => {
      if (files.stat(`${givenPath}/${META_PROPERTIES_FILE}`) !== undefined) return;
      if (files.stat(givenPath) === undefined) return;

      refuseForeignFolders(givenPath, context);
      warnOfForeignEntries(givenPath, context);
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
  const names = classifyDirectoryEntries(files, path)
    .foreign.filter((name) => !PLACEHOLDER_PATTERN.test(name))
    .toSorted();
  if (names.length === 0) return;

  const furtherCount = names.length - MAX_NAMED_ENTRIES;
  const furtherText = furtherCount > 0 ? ` and ${furtherCount} more` : '';
  warn(
    `the data directory ${path} already contains ${names.slice(0, MAX_NAMED_ENTRIES).join(', ')}${furtherText}, and Blumfeld adds its own files there; ` +
      `to keep them apart, name another directory with ${optionName}`,
  );
}
