/**
 * A process that outlives its parent, and its log. The log is the process's standard error itself, so
 * it also gets what Node.js prints in a crash.
 */
import { spawn } from 'node:child_process';
import * as fs from 'node:fs';
import { dirname } from 'node:path';
import { StringDecoder } from 'node:string_decoder';
import type { Environment } from '../../basics/environment.ts';
import { tryOrUndefined } from '../../basics/thrown.ts';
import { runFsOperation } from './node-failures.ts';

const { O_APPEND, O_CREAT, O_NOFOLLOW, O_WRONLY, COPYFILE_EXCL } = fs.constants;
const LOG_FLAGS = O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW;
const STANDARD_ERROR = 2;
/** Node.js keeps its children from inheriting the descriptors up to this one. */
const LAST_PROTECTED_DESCRIPTOR = 15;

export interface DetachedProcess {
  readonly pid: number | undefined;
  /** The exit code, or a text that names a signal or an error. Undefined while the process runs. */
  readonly exitStatus: number | string | undefined;
  /** Returns what the process has added to its log since the last call. */
  readNewOutput(): string;
  terminate(): void;
}

/** Runs this program again, without a terminal or a pipe of this process. */
export function spawnDetached(
  args: readonly string[],
  environment: Environment,
  logFile: string,
  maxLogBytes: number,
): DetachedProcess {
  const log = runFsOperation('open', logFile, () => fs.openSync(logFile, LOG_FLAGS, 0o600));
  // Rotates the log before the start, because an earlier process that crashed could not limit it.
  if (fs.fstatSync(log).size > maxLogBytes) rotateLog(logFile, log);
  const startPosition = fs.fstatSync(log).size;
  let position = startPosition;
  const reader = fs.openSync(logFile, 'r');

  const child = spawn(process.execPath, [...process.execArgv, process.argv[1] ?? '', ...args], {
    env: environment,
    detached: true,
    windowsHide: true,
    stdio: ['ignore', 'ignore', log, ...replaceInheritedDescriptors()],
  });
  fs.closeSync(log);
  child.unref();

  let exitStatus: number | string | undefined;
  child.on('error', (error) => (exitStatus = error.message));
  child.on('exit', (code, signal) => {
    // The child logs a line as soon as it runs. Without one, nothing would explain its failure.
    const isUnexplained = code !== 0 && fs.fstatSync(reader).size === startPosition;
    const reason = `code ${code} and could not write ${logFile}, as on a full disk,`;
    exitStatus = signal ?? (isUnexplained ? reason : (code ?? 1));
  });

  const decoder = new StringDecoder();
  return {
    pid: child.pid,
    get exitStatus() {
      return exitStatus;
    },
    readNewOutput() {
      const { size } = fs.fstatSync(reader);
      if (size < position) position = 0;

      const bytes = Buffer.alloc(size - position);
      const byteCount = fs.readSync(reader, bytes, 0, bytes.length, position);
      position += byteCount;
      return decoder.write(bytes.subarray(0, byteCount));
    },
    terminate: () => {
      child.kill();
    },
  };
}

/**
 * Returns the `stdio` from descriptor 3 on, with /dev/null in place of each high descriptor that
 * this process has open. A shell passes pipes and locks with high numbers, as in `200>file`, and
 * the child must not keep them. Node.js cannot close them for a child, but it can replace them.
 */
function replaceInheritedDescriptors(): (number | 'ignore')[] {
  const names = process.platform === 'win32' ? [] : tryOrUndefined(() => fs.readdirSync('/dev/fd'));
  const descriptors = (names ?? []).map(Number).filter((one) => one > LAST_PROTECTED_DESCRIPTOR);
  if (descriptors.length === 0) return [];

  const nullDevice = fs.openSync('/dev/null', 'r');
  return Array.from({ length: Math.max(...descriptors) + 1 }, (_, descriptor) =>
    descriptors.includes(descriptor) ? nullDevice : ('ignore' as const),
  ).slice(STANDARD_ERROR + 1);
}

/**
 * Called in the detached process. Rotates the log whenever a write to standard error would make it
 * larger than `maxBytes`. Begins a new log if the file was renamed or removed.
 */
export function limitStandardError(logFile: string, maxBytes: number): void {
  const { stderr } = process;
  const write = stderr.write.bind(stderr) as (...args: unknown[]) => boolean;
  const readInode = (path: string) => tryOrUndefined(() => fs.statSync(path).ino);
  const directoryInode = readInode(dirname(logFile));
  let descriptor = STANDARD_ERROR;

  const reopenIfMoved = (): void => {
    // A directory that has replaced this process's own belongs to another broker.
    const isMoved = readInode(logFile) !== fs.fstatSync(descriptor).ino;
    if (!isMoved || readInode(dirname(logFile)) !== directoryInode) return;

    const formerDescriptor = descriptor;
    descriptor = fs.openSync(logFile, LOG_FLAGS, 0o600);
    if (formerDescriptor !== STANDARD_ERROR) fs.closeSync(formerDescriptor);
  };

  stderr.write = (chunk: string | Uint8Array, ...args: unknown[]): boolean => {
    tryOrUndefined(reopenIfMoved);
    const sizeBytes = tryOrUndefined(() => fs.fstatSync(descriptor).size) ?? 0;
    if (sizeBytes + Buffer.byteLength(chunk) > maxBytes) rotateLog(logFile, descriptor);
    if (descriptor === STANDARD_ERROR) return write(chunk, ...args);

    // Node.js cannot reopen its standard error. The empty write calls the caller's callback.
    tryOrUndefined(() => fs.writeFileSync(descriptor, chunk));
    return write('', ...args);
  };
}

/**
 * Copies the log to `<path>.1` and empties it. Renaming would not do, because Node.js cannot reopen
 * its standard error.
 */
function rotateLog(path: string, descriptor: number): void {
  // Ignores a failed copy. It fails on a full disk, when emptying the log matters most.
  tryOrUndefined(() => {
    fs.rmSync(`${path}.1`, { force: true });
    fs.copyFileSync(path, `${path}.1`, COPYFILE_EXCL);
  });
  // Truncates by path on Windows, which cannot truncate through a descriptor that appends.
  tryOrUndefined(() =>
    process.platform === 'win32' ? fs.truncateSync(path) : fs.ftruncateSync(descriptor),
  );
}

/**
 * Removes the directory if it has only files for which `isNegligible` holds. A symbolic link or a
 * mount point stays.
 */
export function removeDirectoryIfEmpty(
  path: string,
  isNegligible: (name: string) => boolean,
): void {
  tryOrUndefined(() => {
    const names = fs.readdirSync(path);
    if (fs.lstatSync(path).isSymbolicLink() || !names.every(isNegligible)) return;

    for (const name of names) fs.unlinkSync(`${path}/${name}`);
    fs.rmdirSync(path);
  });
}
