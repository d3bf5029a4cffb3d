/**
 * Finds code caches in the user's cache folder, and has missing ones made. The launcher loads this file only if the package's own
 * caches do not fit. Caches only save time, so no failure here reaches the command or the library.
 */
import { readFileSync, utimesSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { tryOrUndefined } from '../../src/basics/thrown.ts';
import { READY_EVENT } from '../../src/cli/client-commands.ts';
import { checkPrivateFolder, listUserCacheFolders } from '../cache-folder.ts';
import { type CacheReader, FIRST_PART, getMark } from '../launcher.ts';
import { type CacheFile, getCacheFileName, loadCacheFile } from './cache-file.ts';
import { startMaker } from './start-maker.ts';

/**
 * The delay between the broker's ready line and the start of the process that makes caches. Clients
 * connect as soon as they read that line, and their first requests should not wait for the start of
 * a process.
 */
const MAKER_DELAY_MS = 100;
const DAY_MS = 24 * 60 * 60 * 1000;

/** In Electron or a single executable, `process.execPath` would start the user's application instead of the maker. */
const NODE_EXECUTABLES = ['node', 'nodejs', 'node.exe'];

interface UserCaches {
  readonly read: CacheReader;
  readonly needsMaker: () => boolean;
  readonly startMakerIfNeeded: () => void;
}

/** `mark` is that of the first part in `partsFolder`. Returns undefined if the user can have no caches. */
export function findUserCaches(partsFolder: string, mark: string): CacheReader | undefined {
  const caches = openUserCaches(partsFolder, mark);
  if (caches === undefined) return undefined;

  process.once(READY_EVENT, () => {
    if (caches.needsMaker()) setTimeout(caches.startMakerIfNeeded, MAKER_DELAY_MS).unref();
  });
  process.once('exit', caches.startMakerIfNeeded);
  return caches.read;
}

/** Starts the maker at once, because test runners fake the timers, and kill their processes without an `exit` event. */
export function findUserCachesOfLibrary(partsFolder: string): CacheReader | undefined {
  const mark = tryOrUndefined(() => getMark(readFileSync(join(partsFolder, FIRST_PART), 'latin1')));
  const caches = mark === undefined ? undefined : openUserCaches(partsFolder, mark);
  if (caches === undefined || !NODE_EXECUTABLES.includes(basename(process.execPath))) return caches?.read;

  caches.startMakerIfNeeded();
  return (path, use) => {
    const script = caches.read(path, use);
    caches.startMakerIfNeeded();
    return script;
  };
}

function openUserCaches(partsFolder: string, mark: string): UserCaches | undefined {
  const { platform, env } = process;
  const [folder] = listUserCacheFolders({ platform, env, home: env['HOME'] ?? '' });
  if (folder === undefined || env['NODE_DISABLE_COMPILE_CACHE']) return undefined;

  // The checksums need WebAssembly, which `--jitless` switches off.
  const fileName = tryOrUndefined(() => getCacheFileName(mark));
  if (fileName === undefined) return undefined;

  const path = join(folder, 'code-caches', fileName);
  const file = tryToLoad(path);
  let needsMaker = file?.isComplete !== true;
  let unreadableName: string | undefined;

  const startMakerIfNeeded = (): void => {
    // Checks the file again, because a process of another command may have made the caches in the
    // meantime.
    if (needsMaker && !isWhole(tryToLoad(path), unreadableName)) startMaker(partsFolder, path);
    needsMaker = false;
  };
  const read: CacheReader = (cachePath, use) => {
    try {
      return file?.read(basename(cachePath), use);
    } catch {
      needsMaker = true;
      unreadableName = basename(cachePath);
      return undefined;
    }
  };

  if (file !== undefined) recordUse(path, file);
  return { read, needsMaker: () => needsMaker, startMakerIfNeeded };
}

function isWhole(file: CacheFile | undefined, doubtfulName: string | undefined): boolean {
  try {
    if (doubtfulName !== undefined) file?.read(doubtfulName, () => undefined);
    return file?.isComplete === true;
  } catch {
    return false;
  }
}

function tryToLoad(path: string): CacheFile | undefined {
  try {
    for (const folder of [dirname(dirname(path)), dirname(path)]) checkPrivateFolder(folder, process.getuid?.());
    return loadCacheFile(path);
  } catch {
    return undefined;
  }
}

/**
 * Updates the file's modification time, at most once a day. maker.ts removes unused files by that
 * time, because many file systems do not record reads.
 */
function recordUse(path: string, { modifiedMs }: CacheFile): void {
  const now = new Date();
  if (now.getTime() - modifiedMs < DAY_MS) return;

  try {
    utimesSync(path, now, now);
  } catch {
    // If the folder is read-only, old files cannot be removed either, so the time does not matter.
  }
}
