/**
 * `node make-caches.cjs PARTS FILE` makes the code caches of the parts as the build does, stores them in FILE, and removes old
 * files beside it. The caller has created the work folder. After a failure that folder stays, and postpones the next attempt.
 */
import { lstatSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { constants, setPriority } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { compileCommand, listCompiledCommands } from '../compiled.ts';
import { FIRST_PART, getMark } from '../launcher.ts';
import { CACHE_NAME_PATTERN, encodeCacheFile, getCacheFileName, getWorkFolder } from './cache-file.ts';

const MAX_FILES = 10;
const MAX_UNUSED_MS = 30 * 24 * 60 * 60 * 1000;
const COMMAND_TIMEOUT_MS = 60_000;

function makeCaches(partsFolder: string, path: string, scratch: string): void {
  const script = join(partsFolder, '../compile.cjs');
  const options = { cwd: scratch, env: { ...process.env, TMPDIR: scratch, TEMP: scratch }, timeout: COMMAND_TIMEOUT_MS };
  const commands = listCompiledCommands(process.execPath, scratch).reverse();
  const caches = new Map<string, Buffer>();

  for (const args of commands) {
    const target = mkdtempSync(join(scratch, 'caches-'));
    compileCommand(process.execPath, [script, partsFolder, target, ...args], options);
    for (const name of readdirSync(target)) if (!caches.has(name)) caches.set(name, readFileSync(join(target, name)));

    // Stores the file after each command, so that a broker that starts right now already finds the
    // caches of `start`.
    const temporary = join(scratch, 'next');
    writeFileSync(temporary, encodeCacheFile(caches, args === commands.at(-1)), { mode: 0o600 });
    renameSync(temporary, path);
  }
}

/**
 * Removes cache files that are unused or too many. Keeps one fewer than `MAX_FILES`, to leave room
 * for the file at `path`.
 */
function removeOldFiles(path: string): void {
  const folder = dirname(path);
  const others = readdirSync(folder)
    .filter((name) => CACHE_NAME_PATTERN.test(name))
    .map((name) => join(folder, name))
    .filter((other) => other !== path && other !== getWorkFolder(path))
    .map((other) => ({ other, usedMs: lstatSync(other, { throwIfNoEntry: false })?.mtimeMs ?? 0 }))
    .sort((a, b) => b.usedMs - a.usedMs);

  for (const [rank, { other, usedMs }] of others.entries()) {
    if (rank >= MAX_FILES - 1 || Date.now() - usedMs > MAX_UNUSED_MS) rmSync(other, { recursive: true, force: true });
  }
}

function lowerPriority(): void {
  try {
    setPriority(constants.priority.PRIORITY_BELOW_NORMAL);
  } catch {
    // Setting the priority fails if the process already has a lower one.
  }
}

function main(partsFolder: string, path: string): void {
  // Makes no caches if they would not fit the caller. The file name differs if the caller has V8
  // flags that this process lacks, or if the package has changed since the caller started.
  const mark = getMark(readFileSync(join(partsFolder, FIRST_PART), 'latin1'));
  const isUsable = getCacheFileName(mark) === basename(path);

  lowerPriority();
  removeOldFiles(path);
  if (!isUsable) return;

  const scratch = mkdtempSync(join(getWorkFolder(path), 'run-'));
  try {
    makeCaches(partsFolder, path, scratch);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
  rmSync(getWorkFolder(path), { recursive: true, force: true });
}

main(process.argv[2] ?? '', process.argv[3] ?? '');
