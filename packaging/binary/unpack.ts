/**
 * Unpacks the program's files, because `dlopen` and worker threads need them on disk. The first run writes the files, and later
 * runs only check their sizes. Each file is written atomically, so that several processes can unpack at once, and a later run
 * completes an interrupted one.
 */
import { accessSync, constants, mkdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import { type Account, checkPrivateFolder, listUserCacheFolders } from '../cache-folder.ts';

export interface Program {
  /** Unique for each build. The folder for the build's files has this name. */
  readonly name: string;
  /** Relative paths with forward slashes. */
  readonly paths: readonly string[];
  contentOf(path: string): Uint8Array;
}

export interface Machine extends Account {
  readonly temporary: string;
  /** Undefined on Windows, where the folders always belong to the user. */
  readonly uid: number | undefined;
}

/** The usual folders for caches, then alternatives for containers without a home directory. */
export function cacheFolders(machine: Machine): string[] {
  const { platform, temporary, uid } = machine;
  const shared = platform === 'linux' ? [temporary, '/dev/shm'] : [temporary];
  const alternatives = shared.map((folder) => join(folder, `blumfeld-${uid ?? 'cache'}`)).filter((path) => isAbsolute(path));
  return [...listUserCacheFolders(machine), ...alternatives];
}

/**
 * Unpacks into the first folder on a file system that allows native code. If there is no such folder, uses another one, and the
 * broker runs without native add-ons.
 */
export function unpack(program: Program, folders: readonly string[], uid: number | undefined): string {
  const refusals: string[] = [];
  let usable: string | undefined;
  for (const folder of folders) {
    try {
      mkdirSync(folder, { recursive: true, mode: 0o700 });
      checkPrivateFolder(folder, uid);
      const target = join(folder, program.name);
      for (const path of program.paths) complete(join(target, path), () => program.contentOf(path), path);
      if (runsNativeCode(target, program.paths)) return target;
      usable ??= target;
    } catch (error) {
      refusals.push(error instanceof Error ? error.message : String(error));
    }
  }
  if (usable !== undefined) return usable;
  throw new Error(`no folder for the program's files; set XDG_CACHE_HOME to one that can be written\n  ${refusals.join('\n  ')}`);
}

function complete(path: string, content: () => Uint8Array, name: string): void {
  if (isComplete(path, content, name)) return;
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  const temporary = `${path}.${process.pid}.tmp`;
  try {
    writeFileSync(temporary, content(), { mode: 0o700 });
    renameSync(temporary, path);
  } catch (error) {
    rmSync(temporary, { force: true });
    // Windows cannot replace a file that another process has open.
    if (!isComplete(path, content, name)) throw error;
  }
}

/** Ignores the size of code caches, because a previous run may have replaced them. */
function isComplete(path: string, content: () => Uint8Array, name: string): boolean {
  const size = statSync(path, { throwIfNoEntry: false })?.size;
  return size !== undefined && (name.endsWith('.cache') || size === content().byteLength);
}

/** On a file system mounted with `noexec`, the system denies execute access for every file. */
function runsNativeCode(folder: string, paths: readonly string[]): boolean {
  const addon = paths.find((path) => path.endsWith('.node'));
  if (addon === undefined) return true;
  try {
    accessSync(join(folder, addon), constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
