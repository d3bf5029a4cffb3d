/**
 * Starts the process that makes the user's code caches. In the broker's own process, that work would hold up requests, and the
 * caches would have only the functions that this one command has used.
 */
import { existsSync, lstatSync, mkdirSync, rmSync, statSync } from 'node:fs';
import { dirname, join, parse, sep } from 'node:path';
import { checkPrivateFolder } from '../cache-folder.ts';
import { getWorkFolder } from './cache-file.ts';

/**
 * If the process that makes caches has failed or was killed, later commands wait this long before
 * they start another one.
 */
const RETRY_DELAY_MS = 5 * 60 * 1000;
/** In a smaller container, the maker's memory could get the broker killed. */
const MIN_MEMORY_LIMIT_BYTES = 512 * 1024 * 1024;

/** The maker runs brokers, which must not get the user's settings, data or preloaded modules. */
const PASSED_VARIABLE_PATTERN = /^(?:SystemRoot|(?:DY)?LD_LIBRARY_PATH)$/i;
/** V8 accepts only caches that were made with the same flags. These are the common ones. */
const HEAP_FLAG_PATTERN = /^--max[-_](?:old|semi)[-_]space[-_]size=\d+$/;

/** Does nothing if the folder is unfit, or if another maker is at work. Never throws. */
export function startMaker(partsFolder: string, cacheFilePath: string): void {
  try {
    const memoryLimitBytes = process.constrainedMemory() || Infinity;
    if (memoryLimitBytes < MIN_MEMORY_LIMIT_BYTES) return;

    createCacheFolder(dirname(cacheFilePath));
    claimWorkFolder(getWorkFolder(cacheFilePath));

    const { spawn } = process.getBuiltinModule('node:child_process');
    const maker = spawn(process.execPath, [join(partsFolder, '../make-caches.cjs'), partsFolder, cacheFilePath], {
      // Runs in the root folder, because Windows cannot remove the working directory of a running
      // process.
      cwd: parse(process.execPath).root,
      env: buildMakerEnvironment(),
      detached: true,
      stdio: 'ignore',
      windowsHide: true,
    });
    maker.on('error', () => undefined);
    maker.unref();
  } catch {
    // Without caches, the next start only has to compile its code again.
  }
}

function createCacheFolder(folder: string): void {
  const home = process.env['HOME'];
  if (home && folder.startsWith(join(home, sep)) && !existsSync(home)) throw new Error(`${home} does not exist`);

  // Refuses to create the folder inside a folder of another user. With sudo, HOME may belong to
  // another user, who could not use or remove a folder that root has created.
  let ancestor = folder;
  while (!existsSync(ancestor) && ancestor !== dirname(ancestor)) ancestor = dirname(ancestor);
  const uid = process.getuid?.();
  if (uid !== undefined && ![0, uid].includes(statSync(ancestor).uid)) throw new Error(`${ancestor} belongs to another user`);

  for (const path of [dirname(folder), folder]) {
    mkdirSync(path, { recursive: true, mode: 0o700 });
    checkPrivateFolder(path, uid);
  }
}

/** Throws if the folder exists and is recent, so that only one of several starts gets it. */
function claimWorkFolder(folder: string): void {
  const status = lstatSync(folder, { throwIfNoEntry: false });
  if (status !== undefined && Math.abs(Date.now() - status.mtimeMs) > RETRY_DELAY_MS) rmSync(folder, { recursive: true });
  mkdirSync(folder, { mode: 0o700 });
}

function buildMakerEnvironment(): NodeJS.ProcessEnv {
  const variables = Object.entries(process.env).filter(([name]) => PASSED_VARIABLE_PATTERN.test(name));
  const flags = [...(process.env['NODE_OPTIONS'] ?? '').split(/\s+/), ...process.execArgv];
  return { ...Object.fromEntries(variables), NODE_OPTIONS: flags.filter((flag) => HEAP_FLAG_PATTERN.test(flag)).join(' ') };
}
