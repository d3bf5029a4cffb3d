/**
 * Temporary directories that are named after their process, so that a later one can remove what a
 * killed one has left. A library cannot clean up at Ctrl-C, since signals belong to the program.
 */
import { lstatSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeCurrentProcess, isProcessRunning } from './node-claimant.ts';
import { setTemporaryNamePrefix } from './node-temporary.ts';

const PID_AND_SUFFIX_PATTERN = /^(\d+)-[\w.]+$/;

/**
 * The prefix has a hash of the host and the PID namespace. Containers may share the temporary
 * directory, but cannot see each other's processes, so they must not remove each other's
 * directories.
 */
function buildNamePrefix(): string {
  const pidScope = `${hostname()} ${describeCurrentProcess().pidNamespace}`;
  const hash = process.getBuiltinModule('node:crypto').createHash('sha256').update(pidScope);
  return `blumfeld-${hash.digest('hex').slice(0, 8)}-`;
}

const buildProcessPrefix = (): string => `${buildNamePrefix()}${process.pid}-`;

export const createProcessDirectory = (): string =>
  mkdtempSync(join(tmpdir(), buildProcessPrefix()));

/**
 * Names later temporary directories after this process. For brokers in the program's own thread,
 * which cannot get a `TMPDIR` of their own.
 */
export const nameTemporaryPathsAfterProcess = (): void =>
  setTemporaryNamePrefix(buildProcessPrefix());

export function removeProcessDirectory(path: string): void {
  try {
    const { uid } = lstatSync(path);
    if (uid === (process.geteuid?.() ?? uid)) rmSync(path, { recursive: true, force: true });
  } catch {
    // Another process has already removed the directory. After any other error, a later process
    // tries again.
  }
}

export function removeDirectoriesOfDeadProcesses(): void {
  const prefix = buildNamePrefix();

  for (const name of listTemporaryNames().filter((entryName) => entryName.startsWith(prefix))) {
    const pid = PID_AND_SUFFIX_PATTERN.exec(name.slice(prefix.length))?.[1];
    if (pid !== undefined && !isProcessRunning(Number(pid), null)) {
      removeProcessDirectory(join(tmpdir(), name));
    }
  }
}

function listTemporaryNames(): readonly string[] {
  try {
    return readdirSync(tmpdir());
  } catch {
    // Some systems let users write to this directory, but not list it.
    return [];
  }
}
