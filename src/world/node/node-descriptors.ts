/**
 * Divides the file descriptors of this process (`ulimit -n`) among files and connections.
 *
 * Invariants: files and connections together leave a reserve for Node.js, worker threads and files
 * that are open only briefly. A file gives up its descriptor whenever another one is needed, unless
 * the disk is working on it. Connections leave enough descriptors for such files; further
 * connections are refused.
 */
import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';

const RESERVED_DESCRIPTORS = 64;
/**
 * The number of asynchronous reads and syncs that run at once. It is enough to keep the disk
 * threads of Node.js busy.
 */
const MAX_CONCURRENT_DISK_JOBS = 16;
const MIN_OPEN_FILES = MAX_CONCURRENT_DISK_JOBS + 8;
/**
 * The limit is looked up only when this many descriptors are in use. The threshold is higher on
 * systems other than Linux, where the lookup starts a child process.
 */
const LIMIT_LOOKUP_THRESHOLD = process.platform === 'linux' ? 16 : 128;

/** An open file that can close its descriptor, and reopens it when needed. */
export interface SuspendableFile {
  /** Closes the descriptor, unless it is needed. Returns whether it was closed. */
  suspend(): boolean;
}

/** Files that have a descriptor, in the order in which they got it. */
const openFiles = new Set<SuspendableFile>();
const openSockets = new Set<Socket>();
let descriptorLimit: number | undefined;
/**
 * An extra limit on the files with a descriptor. It is lowered after EMFILE or ENFILE, which mean
 * that other code has used up the reserve.
 */
let maxOpenFiles = Number.POSITIVE_INFINITY;
let shortageListener: ((message: string) => void) | undefined;

function readLimitText(): string | undefined {
  if (process.platform === 'linux') {
    const limits = readFileSync('/proc/self/limits', 'latin1');
    return /^Max open files +(\d+)/m.exec(limits)?.[1];
  }

  const childProcess = process.getBuiltinModule('node:child_process');
  return childProcess.execSync('ulimit -n', { encoding: 'latin1' });
}

function lookUpLimit(): number {
  if (process.platform === 'win32') return Number.POSITIVE_INFINITY;

  try {
    return Number(readLimitText()) || Number.POSITIVE_INFINITY;
  } catch {
    // Without a known limit, `tryFreeDescriptor` still reacts to a shortage.
    return Number.POSITIVE_INFINITY;
  }
}

/** The number of descriptors for files and connections. */
function getDescriptorBudget(): number {
  if (openFiles.size + openSockets.size >= LIMIT_LOOKUP_THRESHOLD) {
    descriptorLimit ??= lookUpLimit();
  }

  return descriptorLimit === undefined
    ? Number.POSITIVE_INFINITY
    : Math.max(descriptorLimit - RESERVED_DESCRIPTORS, descriptorLimit / 2);
}

export const getMaxSockets = (): number =>
  Math.max(getDescriptorBudget() - MIN_OPEN_FILES, getDescriptorBudget() / 2);

/** `listener` is called once, at the next shortage. It replaces the previous listener. */
export function onFileDescriptorShortage(listener: (message: string) => void): void {
  shortageListener = listener;
}

function reportShortage(): void {
  const listener = shortageListener;
  shortageListener = undefined;

  listener?.(describeShortage());
}

function describeShortage(): string {
  const isLimitKnown = descriptorLimit !== undefined && Number.isFinite(descriptorLimit);
  if (!isLimitKnown) {
    return 'The process is short of file descriptors. Files are opened more often, and connections may be closed. Raise ulimit -n';
  }

  const maxConnections = Math.ceil(getMaxSockets());
  return `The process is short of file descriptors: ulimit -n is ${descriptorLimit}. Files are opened more often, and at most ${maxConnections} connections are accepted. Raise ulimit -n`;
}

function suspendOldestFile(): boolean {
  for (const file of openFiles) {
    if (file.suspend()) return true;
  }
  return false;
}

function suspendExcessFiles(): void {
  while (openFiles.size >= Math.min(maxOpenFiles, getDescriptorBudget() - openSockets.size)) {
    if (!suspendOldestFile()) return;
    reportShortage();
  }
}

/**
 * Counts a file's new descriptor, and suspends older files if too many are open. Call it as soon as
 * the file has a descriptor.
 */
export function trackFileDescriptor(file: SuspendableFile): void {
  suspendExcessFiles();
  openFiles.add(file);
}

export function untrackFileDescriptor(file: SuspendableFile): void {
  openFiles.delete(file);
}

export function trackSocketDescriptor(socket: Socket): void {
  suspendExcessFiles();
  openSockets.add(socket);
  socket.once('close', () => openSockets.delete(socket));
}

/**
 * Call it when `newSocket` takes over the descriptor of `oldSocket`, which then never emits
 * `close`.
 */
export function replaceTrackedSocket(oldSocket: Socket, newSocket: Socket): void {
  if (openSockets.delete(oldSocket)) trackSocketDescriptor(newSocket);
}

/**
 * Counts an accepted connection. Closes it and returns false if its descriptor is needed for files.
 */
export function admitSocketWithinDescriptorLimit(socket: Socket): boolean {
  if (openSockets.size < getMaxSockets()) {
    trackSocketDescriptor(socket);
    return true;
  }

  socket.destroy();
  reportShortage();
  return false;
}

/**
 * If `code` means that no descriptor is left, frees one: that of a file, or else that of the newest
 * connection. Returns whether the operation can be tried again.
 */
export function tryFreeDescriptor(code: string | undefined): boolean {
  if (code !== 'EMFILE' && code !== 'ENFILE') return false;

  reportShortage();
  maxOpenFiles = Math.max(
    MIN_OPEN_FILES,
    Math.min(maxOpenFiles, openFiles.size - RESERVED_DESCRIPTORS),
  );
  if (suspendOldestFile()) return true;

  // Closes a connection rather than let the file operation fail: a client can connect again, while
  // a failed file operation would count as a failed disk.
  const newestSocket = [...openSockets].findLast((socket) => !socket.destroyed);
  newestSocket?.destroy();
  return newestSocket !== undefined;
}

/**
 * Whether the path belongs to the KRaft metadata log. Its disk jobs skip the queue, so that
 * elections and metadata commits do not wait behind partitions. They need no limit, since only a
 * few run at once.
 */
export const isMetadataLogPath = (path: string): boolean => path.includes('__cluster_metadata-0');

let runningJobs = 0;
const waitingJobs = new Set<() => void>();

/**
 * Runs a job that needs a descriptor until it ends. Limits how many run at once, because a single
 * request may start thousands of them.
 */
export async function runDiskJob<T>(path: string, run: () => Promise<T>): Promise<T> {
  if (isMetadataLogPath(path)) return run();

  if (runningJobs < MAX_CONCURRENT_DISK_JOBS) runningJobs++;
  else await new Promise<void>((resolve) => waitingJobs.add(resolve));

  try {
    return await run();
  } finally {
    const [resumeNextJob] = waitingJobs;
    if (resumeNextJob === undefined) {
      runningJobs--;
    } else {
      // The next job inherits this one's slot, so that no newer job can overtake it.
      waitingJobs.delete(resumeNextJob);
      resumeNextJob();
    }
  }
}
