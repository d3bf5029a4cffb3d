/**
 * Locks a data directory for one broker, by means of its lock file.
 *
 * - The system's file lock excludes Apache Kafka and every other broker on this system, including
 *   brokers in other containers. The lock ends with the process.
 * - A claim in the file (see lock-claim.ts) excludes brokers that do not see the file lock, because
 *   they run on other machines or because the file system has no locks.
 *
 * Invariant: nothing is written to a directory that another broker may have claimed. If this
 * process was paused, it therefore reads the claim before it writes.
 */
import * as fs from 'node:fs';
import { createServer } from 'node:net';
import { dirname } from 'node:path';
import { tryOrUndefined } from '../../basics/thrown.ts';
import { StorageFailure } from '../files.ts';
import {
  type LockClaim,
  type LockClaimant,
  formatLockClaim,
  determineLockStatus,
  parseLockClaim,
} from '../lock-claim.ts';
import { isLocalDisk, isProcessRunning, describeCurrentProcess } from './node-claimant.ts';
import { runFsOperation, getSystemErrorCode } from './node-failures.ts';
import { lockOpenFile, type SystemLockState } from './node-system-calls.ts';
import { NodeRandom } from './node-random.ts';
import { isTemporaryPath } from './node-temporary.ts';

/**
 * These functions are saved when the module loads, since test runners may replace timers by fake
 * ones.
 */
const { clearInterval, setInterval, setTimeout } = globalThis;
const { hrtime } = process;
/**
 * A monotonic time, in steps of a second. Avoids performance.now(), which Node.js would have to
 * load at the first call.
 */
const getMonotonicMs = (): number => hrtime()[0] * 1000;

/**
 * The interval at which an owner checks whether another broker has appended a line to the file,
 * which asks whether the owner is alive.
 */
const CLAIM_CHECK_INTERVAL_MS = 1000;
/**
 * How long an owner may write without reading its claim. This is less than the time for which other
 * brokers wait for a response.
 */
const CLAIM_VALIDITY_MS = 3000;
const OWNER_POLL_INTERVAL_MS = 100;
/**
 * If several brokers find the file free at the same moment, they all write their claims within this
 * time.
 */
const CLAIM_RACE_WINDOW_MS = 50;

/**
 * Flags with which Windows and macOS lock a file when it is opened. Node.js has no names for them:
 * O_EXLOCK with O_NONBLOCK on macOS, and a file without sharing on Windows.
 */
const LOCKING_FLAGS: Readonly<Partial<Record<NodeJS.Platform, number>>> = {
  darwin: 0x20 | 0x4,
  win32: 0x1000_0000,
};

/**
 * On macOS and Windows, opening is retried, because `node-lock-probe.ts` may hold the lock for a
 * moment.
 */
const MAX_OPEN_RETRIES = 10;
const OPEN_RETRY_DELAY_MS = 20;

export const LOCK_UNSUPPORTED_CODES = new Set(['ENOTSUP', 'EOPNOTSUPP', 'ENOLCK', 'EINVAL']);

/** Functions that depend on the machine. Tests replace them to simulate several machines. */
export const DEFAULT_LOCK_FUNCTIONS = {
  describeCurrentProcess,
  isRunning: isProcessRunning,
  isLocalDisk,
  open: openLocked,
  bindAbstractSocket,
  /**
   * How many times a broker reads the claim while it waits for the owner's response. Counted, not
   * timed, since both brokers may be paused together.
   */
  maxOwnerPolls: 60,
};

export type LockFunctions = typeof DEFAULT_LOCK_FUNCTIONS;

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
const generateRandomToken = (): string => new NodeRandom().bytes(8).toString('hex');

// Reads the lock file; undefined after any error. The error need not be reported, since a failed
// disk also makes this broker's own writes fail.
const readText = (path: string): string | undefined =>
  tryOrUndefined(() => fs.readFileSync(path, 'latin1'));

const readInode = (path: string): number | undefined => tryOrUndefined(() => fs.statSync(path).ino);

class HeldLock {
  readonly path: string;
  readonly #directoryPrefix: string;
  readonly #descriptor: number;
  #claim: LockClaim;
  #claimText = '';
  readonly #directoryInode: number | undefined;
  /** Why this broker may no longer write to the directory; undefined while it may. */
  #lossReason: string | undefined;
  /**
   * If true, the file is removed when it is unlocked, since Windows does not remove locked files.
   */
  shouldRemoveOnUnlock = false;
  #lastCheckWallMs = 0;
  #lastCheckMonotonicMs = 0;
  readonly #timer: NodeJS.Timeout;

  constructor(path: string, descriptor: number, claimant: LockClaimant) {
    this.path = path;
    this.#directoryPrefix = `${dirname(path)}/`;
    this.#descriptor = descriptor;
    this.#directoryInode = readInode(dirname(path));
    this.#claim = { id: generateRandomToken(), ...claimant, answer: '' };

    runFsOperation('write', path, () => this.#writeClaim());
    this.#timer = setInterval(() => this.checkClaim(), CLAIM_CHECK_INTERVAL_MS);
    this.#timer.unref();
  }

  #writeClaim(): void {
    // A changed `answer` shows other brokers that the owner is alive.
    this.#claim = { ...this.#claim, answer: generateRandomToken() };
    this.#claimText = formatLockClaim(this.#claim);
    fs.writeSync(this.#descriptor, this.#claimText, 0, 'latin1');
    // Cuts off the `?` lines with which other brokers have asked whether this one is alive, and the
    // rest of a longer claim.
    fs.ftruncateSync(this.#descriptor, this.#claimText.length);
    this.#recordCheckTime();
  }

  #recordCheckTime(): void {
    this.#lastCheckWallMs = Date.now();
    this.#lastCheckMonotonicMs = getMonotonicMs();
  }

  /**
   * Reads the lock file. If it has another broker's claim, or the directory was replaced, marks the
   * lock as lost. If it has changed otherwise, as when a broker asks whether this one is alive,
   * rewrites the claim. A missing or unreadable file changes nothing.
   */
  checkClaim(): void {
    const text = readText(this.path);
    this.#recordCheckTime();
    if (this.#lossReason !== undefined) return;

    const storedClaim = text === this.#claimText ? undefined : parseLockClaim(text ?? '');
    if (storedClaim !== undefined && storedClaim.id !== this.#claim.id) {
      this.#lossReason =
        'another broker has taken the data directory over while this one was paused';
    } else if (this.#isDirectoryReplaced()) {
      this.#lossReason = 'the data directory was replaced while this broker ran';
    } else if (text !== undefined && text !== this.#claimText) {
      tryOrUndefined(() => this.#writeClaim());
    }
  }

  /**
   * A backup in the directory's place may have this broker's own claim, or none. The lock file is
   * compared, too, because some network file systems change the inode of a directory that stays.
   */
  #isDirectoryReplaced(): boolean {
    const directoryInode = readInode(dirname(this.path));
    if (directoryInode === undefined || directoryInode === this.#directoryInode) return false;
    return readInode(this.path) !== tryOrUndefined(() => fs.fstatSync(this.#descriptor).ino);
  }

  get isStillOwned(): boolean {
    this.checkClaim();
    return this.#lossReason === undefined;
  }

  /**
   * Whether the lock is lost, or the claim has not been read for longer than CLAIM_VALIDITY_MS.
   * Uses both clocks, since the monotonic clock stops while the machine sleeps, and the wall clock
   * can be changed.
   */
  get #mayBeLost(): boolean {
    const wallElapsedMs = Math.abs(Date.now() - this.#lastCheckWallMs);
    if (this.#lossReason !== undefined) return true;

    const monotonicElapsedMs = getMonotonicMs() - this.#lastCheckMonotonicMs;
    return Math.max(wallElapsedMs, monotonicElapsedMs) > CLAIM_VALIDITY_MS;
  }

  assertOwned(operation: string, path: string): void {
    if (!path.startsWith(this.#directoryPrefix) || !this.#mayBeLost) return;

    this.checkClaim();
    if (this.#lossReason !== undefined) throw new StorageFailure(operation, path, this.#lossReason);
  }

  release(): void {
    clearInterval(this.#timer);
    // Erases the claim only if it is still this broker's. Erasing that of a broker that has taken
    // over would let a third one in.
    if (this.isStillOwned) tryOrUndefined(() => fs.ftruncateSync(this.#descriptor, 0));
  }
}

const heldLocks = new Set<HeldLock>();

/**
 * Called before each write to `path`. Throws StorageFailure if another broker has taken over the
 * directory.
 */
export function assertDirectoryLockStillHeld(operation: string, path: string): void {
  for (const lock of heldLocks) lock.assertOwned(operation, path);
}

/** Notices a lost directory now, instead of within the next second. */
export function checkHeldLocks(): void {
  for (const lock of heldLocks) lock.checkClaim();
}

/**
 * If this process holds the lock file `path`, marks it to be removed when it is unlocked, and
 * returns true.
 */
export function tryScheduleRemovalOnUnlock(path: string): boolean {
  const lock = [...heldLocks].find((heldLock) => heldLock.path === path);
  if (lock !== undefined) lock.shouldRemoveOnUnlock = true;
  return lock !== undefined;
}

let lockObserver: ((path: string) => void) | undefined;

/** `observer` is called with each file that this process locks from now on. */
export function observeLocks(observer: typeof lockObserver): void {
  lockObserver = observer;
}

/**
 * Locks the file. Creates it if it is missing, and leaves it empty in the end. Resolves to a
 * function that unlocks the file, or to undefined if the file is already locked. This takes several
 * seconds only if the file contains a claim whose owner may or may not be alive.
 */
export async function tryLockFile(
  path: string,
  lockFunctions: LockFunctions = DEFAULT_LOCK_FUNCTIONS,
): Promise<(() => void) | undefined> {
  // A temporary directory needs only an abstract socket as its lock. macOS has no abstract sockets,
  // so it needs the file lock to show `blumfeld verify` that the directory is in use.
  if (isTemporaryPath(dirname(path)) && process.platform !== 'darwin') {
    return lockWithAbstractSocket(path);
  }

  const isNew = runFsOperation('open', path, () => createIfAbsent(path));
  const open = () => runFsOperation('open', path, () => lockFunctions.open(path));
  let openedFile = open();
  for (let retry = 0; openedFile === undefined && retry < MAX_OPEN_RETRIES; retry++) {
    await sleep(OPEN_RETRY_DELAY_MS);
    openedFile = open();
  }
  if (openedFile === undefined) return undefined;

  const { descriptor, systemLock } = openedFile;
  const cleanupSteps: (() => unknown)[] = [() => fs.closeSync(descriptor)];
  const unlock = (): void => {
    for (const step of cleanupSteps.splice(0).reverse()) step();
  };

  try {
    // Skips `hasRecordLock` for a new file, which no other process can have locked. Reading the
    // kernel's list of locks takes milliseconds.
    const isTaken =
      systemLock === 'heldByOther' ||
      (systemLock === 'unknown' && !isNew && (await hasRecordLock(descriptor)));
    const release = isTaken ? undefined : await lockFunctions.bindAbstractSocket(descriptor);

    if (release !== undefined) {
      cleanupSteps.push(release);
      // An owner removes the file before it unlocks it. A lock on that file would exclude nobody.
      if (isRemoved(path, descriptor)) {
        unlock();
        return await tryLockFile(path, lockFunctions);
      }

      const claimant = {
        ...lockFunctions.describeCurrentProcess(),
        hasSystemLock: systemLock === 'acquired',
        hasOwnDisk: lockFunctions.isLocalDisk(path),
      };

      const lock = await tryClaim(path, descriptor, claimant, isNew, lockFunctions);
      if (lock !== undefined) {
        heldLocks.add(lock);
        // The steps run in reverse, so the file is removed last, once it is closed.
        cleanupSteps.unshift(() => {
          if (lock.shouldRemoveOnUnlock) tryOrUndefined(() => fs.unlinkSync(path));
        });
        cleanupSteps.push(
          () => heldLocks.delete(lock),
          () => lock.release(),
        );
        lockObserver?.(path);
        return unlock;
      }
    }
  } catch (error) {
    unlock();
    throw error;
  }

  unlock();
  return undefined;
}

/**
 * Locks a file in a temporary directory by binding an abstract socket, which has an effect only on
 * Linux. No other broker is configured to use such a directory, so no claim is written.
 */
async function lockWithAbstractSocket(path: string): Promise<(() => void) | undefined> {
  const descriptor = runFsOperation('open', path, () => fs.openSync(path, 'a+', 0o644));
  const release = await bindAbstractSocket(descriptor);
  const unlock = (): void => {
    release?.();
    fs.closeSync(descriptor);
  };

  if (release === undefined) {
    unlock();
    return undefined;
  }

  lockObserver?.(path);
  return unlock;
}

async function tryClaim(
  path: string,
  descriptor: number,
  claimant: LockClaimant,
  isNew: boolean,
  lockFunctions: LockFunctions,
): Promise<HeldLock | undefined> {
  const status = isNew
    ? 'free'
    : determineLockStatus(parseLockClaim(readText(path) ?? ''), claimant, lockFunctions.isRunning);
  if (status === 'taken') return undefined;
  if (status === 'ownerMayBeAlive') {
    const isOwnerAlive = await probeOwner(path, lockFunctions.maxOwnerPolls);
    if (isOwnerAlive) return undefined;
  }

  const lock = new HeldLock(path, descriptor, claimant);
  if (isNew || (status === 'free' && claimant.hasSystemLock)) return lock;

  // Another broker may have found the file free at the same moment. The last claim written wins.
  await sleep(CLAIM_RACE_WINDOW_MS);
  if (lock.isStillOwned) return lock;
  lock.release();
  return undefined;
}

/**
 * Appends a `?` line to the lock file, and returns whether the claim then changes, which means that
 * its owner is alive.
 */
export async function probeOwner(path: string, maxPolls: number): Promise<boolean> {
  const readClaimLine = (): string | undefined => readText(path)?.split('\n')[0];
  const initialClaimLine = readClaimLine();
  runFsOperation('write', path, () => fs.appendFileSync(path, '?\n'));

  for (let pollCount = 0; pollCount < maxPolls; pollCount++) {
    await sleep(OWNER_POLL_INTERVAL_MS);
    if (readClaimLine() !== initialClaimLine) return true;
  }
  return false;
}

/** The inodes are compared, too, because some file systems count no links. */
function isRemoved(path: string, descriptor: number): boolean {
  const { nlink, ino } = fs.fstatSync(descriptor);
  return nlink === 0 && readInode(path) !== ino;
}

/** Creates an empty file. Returns false if the file exists. */
function createIfAbsent(path: string): boolean {
  try {
    fs.closeSync(fs.openSync(path, 'wx', 0o644));
    tryOrUndefined(() => shareWithGroup(path));
    return true;
  } catch (error) {
    if (['EEXIST', 'EBUSY'].includes(getSystemErrorCode(error) ?? '')) return false;
    throw error;
  }
}

/**
 * Makes the lock file writable for its group if the directory is. A start as the wrong user fails
 * and leaves its lock file, which must not lock out the owner of the data. This grants nothing new:
 * a group that may write to the directory could replace the file anyway.
 */
function shareWithGroup(path: string): void {
  const { S_IWGRP, S_IWOTH } = fs.constants;
  const directory = fs.statSync(dirname(path));
  const writeBit = directory.gid === fs.statSync(path).gid ? S_IWGRP : S_IWOTH;
  if ((directory.mode & writeBit) !== 0) fs.chmodSync(path, 0o664);
}

/**
 * Opens and locks the file. Undefined if the system refuses to open the file because it is locked.
 */
function openLocked(
  path: string,
): { readonly descriptor: number; readonly systemLock: SystemLockState } | undefined {
  const flags = LOCKING_FLAGS[process.platform];
  // An owner that stops may remove the file at any moment, also after `createIfAbsent` has seen it.
  const open = (extraFlags: number): number =>
    fs.openSync(path, fs.constants.O_RDWR | fs.constants.O_CREAT | extraFlags, 0o644);
  if (flags === undefined) {
    const descriptor = open(0);
    return { descriptor, systemLock: lockOpenFile(descriptor) };
  }

  try {
    return { descriptor: open(flags), systemLock: 'acquired' };
  } catch (error) {
    if (['EAGAIN', 'EBUSY'].includes(getSystemErrorCode(error) ?? '')) return undefined;
    if (LOCK_UNSUPPORTED_CODES.has(getSystemErrorCode(error) ?? '')) {
      return { descriptor: open(0), systemLock: 'unknown' };
    }
    throw error;
  }
}

/**
 * Whether a process holds a POSIX record lock on the file, as Apache Kafka does. Used if this
 * process cannot acquire a lock itself. Linux lists the locks of visible processes as
 * `major:minor:inode`, in hexadecimal and decimal. The device number comes from the mount table,
 * and may differ from the result of `stat`.
 */
export async function hasRecordLock(descriptor: number): Promise<boolean> {
  if (process.platform !== 'linux') return false;

  const read = (path: string): Promise<string> =>
    fs.promises.readFile(path, 'latin1').catch(() => '');
  const [fdInfo, mounts, locks] = await Promise.all(
    [`/proc/self/fdinfo/${descriptor}`, '/proc/self/mountinfo', '/proc/locks'].map(read),
  );

  const mountId = /^mnt_id:\s*(\d+)$/m.exec(fdInfo ?? '')?.[1];
  const mountPattern = new RegExp(`^${mountId} \\d+ (\\d+):(\\d+) `, 'm');
  const [, major = '', minor = ''] = mountPattern.exec(mounts ?? '') ?? [];
  const device = [major, minor]
    .map((number) => Number(number).toString(16).padStart(2, '0'))
    .join(':');
  const inode = fs.fstatSync(descriptor).ino;
  const fileId = ` ${device}:${inode} `;

  return (locks ?? '')
    .split('\n')
    .some((line) => / (POSIX|OFDLCK) .* WRITE /.test(line) && line.includes(fileId));
}

/**
 * Claims a name that only one process can have: the name of a listening abstract socket, which the
 * kernel closes with the process. This works only on Linux. It excludes brokers that have no file
 * lock. The name contains the file's inode. It stays unique while the file is open, since file
 * systems do not reuse the inodes of open files.
 */
function bindAbstractSocket(descriptor: number): Promise<(() => void) | undefined> {
  if (process.platform !== 'linux') return Promise.resolve(() => undefined);

  const { dev, ino } = fs.fstatSync(descriptor);
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', () => resolve(undefined));
    server.once('listening', () => {
      server.unref();
      resolve(() => server.close());
    });
    // `exclusive` keeps workers of node:cluster from sharing the socket.
    server.listen({ path: `\0blumfeld-${dev}-${ino}`, exclusive: true });
  });
}
