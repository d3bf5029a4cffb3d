/** The user's cache folder, from which executables and the launcher run code. */
import { lstatSync, type Stats } from 'node:fs';
import { isAbsolute, join } from 'node:path';

export interface Account {
  readonly platform: NodeJS.Platform;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly home: string;
}

/** Blumfeld's folders in `XDG_CACHE_HOME` and in the platform's cache folder, as far as these are known. */
export function listUserCacheFolders({ platform, env, home }: Account): string[] {
  const usual = platform === 'win32' ? env['LOCALAPPDATA'] : join(home, platform === 'darwin' ? 'Library/Caches' : '.cache');
  return [env['XDG_CACHE_HOME'], usual].map((folder) => join(folder ?? '', 'blumfeld')).filter((path) => isAbsolute(path));
}

/** Root can change any file, so its files are trusted. `uid` is undefined on Windows, where these folders belong to the user. */
export function isWritableByOthers(status: Stats, uid: number | undefined): boolean {
  return uid !== undefined && (![0, uid].includes(status.uid) || (status.mode & 0o022) !== 0);
}

/** Throws if `folder` is missing or a link, or if other users could put code there. */
export function checkPrivateFolder(folder: string, uid: number | undefined): void {
  const status = lstatSync(folder);
  if (uid === undefined || (status.isDirectory() && !isWritableByOthers(status, uid))) return;
  throw new Error(`${folder} is not a directory that only this user can write`);
}
