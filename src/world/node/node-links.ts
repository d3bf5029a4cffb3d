/** What `Files` does not show: symbolic links, and folders that all users share. */
import { lstatSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { tryOrUndefined } from '../../basics/thrown.ts';
import { writeWholeFile } from './node-whole-file.ts';

const STICKY_BIT = 0o1000;

/** Whether the folder is one like `/tmp`, in which each user may leave files. */
export const isSharedFolder = (path: string): boolean =>
  ((tryOrUndefined(() => statSync(path).mode) ?? 0) & STICKY_BIT) !== 0;

/** False for a link. On Windows, each user has a temporary folder of their own, and files have no uid. */
export function isFileOfThisUser(path: string): boolean {
  const stats = tryOrUndefined(() => lstatSync(path));
  return stats?.isFile() === true && stats.uid === (process.geteuid?.() ?? stats.uid);
}

/** Also true for a link whose target is missing. */
export const isLink = (path: string): boolean =>
  tryOrUndefined(() => lstatSync(path).isSymbolicLink()) === true;

/** Returns the path of a symbolic link at any depth of the folder. */
export function findLinkBelow(folder: string): string | undefined {
  for (const entry of tryOrUndefined(() => readdirSync(folder, { withFileTypes: true })) ?? []) {
    if (entry.isSymbolicLink()) return join(folder, entry.name);

    const link = entry.isDirectory() ? findLinkBelow(join(folder, entry.name)) : undefined;
    if (link !== undefined) return link;
  }
  return undefined;
}

/** Throws if anything has that path, also a link. A failed write leaves no file. */
export const createFileExclusively = (path: string, text: string): void =>
  writeWholeFile(path, text, { flag: 'wx' });
