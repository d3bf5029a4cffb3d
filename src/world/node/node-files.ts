/**
 * The file system through node:fs.
 *
 * Each write is a single vectored call, which is repeated after a short write. Syncs use fdatasync,
 * which persists the data and the file size that is needed to read it.
 *
 * An open file gives up its descriptor when descriptors are short, and opens itself again when it
 * is used, so other code may hold any number of files. Only a few asynchronous reads and syncs run
 * at once. Those of the metadata log do not wait for their turn.
 */
import * as fs from 'node:fs';
import { dirname, resolve } from 'node:path';
import { withoutFileManagerFiles } from '../../basics/file-manager-files.ts';
import { DiskReadTracker } from '../disk-read-tracker.ts';
import {
  type FileStat,
  type Files,
  type OpenFile,
  type OpenMode,
  StorageFailure,
  TEMPORARY_SUFFIX,
} from '../files.ts';
import { FILE_IN_USE_ERROR_CODES } from '../files-in-use.ts';
import {
  trackFileDescriptor,
  runDiskJob,
  untrackFileDescriptor,
  isMetadataLogPath,
  type SuspendableFile,
} from './node-descriptors.ts';
import {
  runFsOperation,
  getSystemErrorCode,
  createStorageFailure,
  runFsOperationAsync,
} from './node-failures.ts';
import {
  assertDirectoryLockStillHeld,
  tryScheduleRemovalOnUnlock,
  tryLockFile,
} from './node-lock.ts';
import { getSystemCalls } from './node-system-calls.ts';
import { readWholeFile, removeIncompleteFile, writeWholeFile } from './node-whole-file.ts';

/**
 * The number of files that are replaced concurrently. Thousands of partitions replace small files
 * at startup, which would exhaust the file descriptors. The limit is one less than the number of
 * disk threads of Node.js, so that a sync finds a free thread.
 */
const MAX_CONCURRENT_REPLACEMENTS = 3;

const OPEN_FLAGS_BY_MODE: Readonly<Record<OpenMode, number>> = {
  read: fs.constants.O_RDONLY,
  write: fs.constants.O_RDWR,
  create: fs.constants.O_RDWR | fs.constants.O_CREAT,
};

/** The maximum number of chunks in one writev call (IOV_MAX). */
const CHUNKS_PER_WRITE = 1024;

/**
 * Runs an operation that changes the disk. First checks that no other broker has taken over the
 * directory's lock.
 */
function runMutatingFsOperation<T>(operation: string, path: string, run: () => T): T {
  assertDirectoryLockStillHeld(operation, path);
  return runFsOperation(operation, path, run);
}

/**
 * All open files by their directory, so that their paths can be updated when a file or directory is
 * renamed.
 */
const openFilesByDirectory = new Map<string, Set<NodeFile>>();

/** The open files that have this path, or are directly in this directory. */
function findOpenFiles(path: string): NodeFile[] {
  const siblingFiles = [...(openFilesByDirectory.get(dirname(path)) ?? [])];
  return [
    ...siblingFiles.filter((file) => file.currentPath === path),
    ...(openFilesByDirectory.get(path) ?? []),
  ];
}

/**
 * An open file. It gives up its descriptor if descriptors are short, and opens the same file again
 * when it is used.
 *
 * The members of this class and of `NodeFiles` are `private`, because `KillableWorld` calls their
 * methods with a proxy as `this`, which cannot reach `#` members.
 */
export class NodeFile implements OpenFile, SuspendableFile {
  readonly path: string;
  /** The current path, which differs from `path` after a renaming. */
  currentPath: string;
  /**
   * The object itself, for the sets of open files. Under `KillableWorld`, `this` is a proxy, which
   * those sets would treat as another object.
   */
  private readonly unproxiedSelf: NodeFile = this;
  private readonly flags: number;
  private openDescriptor: number | undefined;
  /**
   * The inode when the descriptor was last given up. Reopening compares it, to detect that the file
   * was replaced.
   */
  private inode = 0;
  /**
   * The descriptor stays open while this is above 0. Each running disk job counts, and so does the
   * removal of the file's name, after which it could not be reopened.
   */
  private pinCount = 0;
  private isClosed = false;
  /**
   * Tracks which bytes asynchronous reads may still be loading into the page cache. Dropped once
   * the disk is idle.
   */
  private readTracker: DiskReadTracker | undefined;

  constructor(path: string, descriptor: number, mode: OpenMode = 'write') {
    this.path = path;
    this.currentPath = path;
    this.flags = mode === 'read' ? OPEN_FLAGS_BY_MODE.read : OPEN_FLAGS_BY_MODE.write;
    this.openDescriptor = descriptor;
    this.register();
    trackFileDescriptor(this.unproxiedSelf);
  }

  /**
   * Reopens the file if needed. The descriptor is valid only until another file is used, which may
   * suspend this one.
   */
  get descriptor(): number {
    return this.openDescriptor ?? this.resume();
  }

  get isBusy(): boolean {
    return this.pinCount > 0;
  }

  suspend(): boolean {
    const openDescriptor = this.openDescriptor;
    if (openDescriptor === undefined || this.isBusy) return false;

    this.inode = runFsOperation('stat', this.path, () => fs.fstatSync(openDescriptor).ino);
    this.closeDescriptor();
    return true;
  }

  private resume(): number {
    if (this.isClosed) throw new StorageFailure('open', this.path, 'EBADF');

    const descriptor = runFsOperation('open', this.currentPath, () =>
      fs.openSync(this.currentPath, this.flags),
    );
    this.openDescriptor = descriptor;

    // Fails if another file has taken the name, because the caller's positions refer to the old
    // file.
    const inode = runFsOperation('stat', this.currentPath, () => fs.fstatSync(descriptor).ino);
    if (inode !== this.inode) {
      this.closeDescriptor();
      throw new StorageFailure('open', this.currentPath, 'replaced by another program');
    }

    trackFileDescriptor(this.unproxiedSelf);
    return descriptor;
  }

  /**
   * Keeps the descriptor until the file is closed. Call it before the file is removed or replaced,
   * after which it could not be reopened.
   */
  pin(): void {
    if (this.openDescriptor === undefined) this.resume();
    this.pinCount++;
    this.unregister();
  }

  /** Notes that the file or its directory was renamed. */
  onRenamed(oldPath: string, newPath: string): void {
    this.unregister();
    this.currentPath = newPath + this.currentPath.slice(oldPath.length);
    this.register();
  }

  private register(): void {
    const directory = dirname(this.currentPath);
    const siblingFiles = openFilesByDirectory.get(directory) ?? new Set<NodeFile>();
    siblingFiles.add(this.unproxiedSelf);
    openFilesByDirectory.set(directory, siblingFiles);
  }

  private unregister(): void {
    const directory = dirname(this.currentPath);
    const siblingFiles = openFilesByDirectory.get(directory);
    const wasRegistered = siblingFiles?.delete(this.unproxiedSelf) === true;
    if (wasRegistered && siblingFiles.size === 0) {
      openFilesByDirectory.delete(directory);
    }
  }

  private closeDescriptor(): void {
    const openDescriptor = this.openDescriptor;
    this.openDescriptor = undefined;
    untrackFileDescriptor(this.unproxiedSelf);
    if (openDescriptor !== undefined) {
      runFsOperation('close', this.path, () => fs.closeSync(openDescriptor));
    }
  }

  private runJob<T>(
    operation: string,
    start: (descriptor: number, callback: (error: Error | null, value: T) => void) => void,
  ): Promise<T> {
    return runDiskJob(this.path, async () => {
      const { descriptor } = this;
      this.pinCount++;
      try {
        return await runFsOperationAsync<T>(operation, this.path, (callback) =>
          start(descriptor, callback),
        );
      } finally {
        this.pinCount--;
      }
    });
  }

  private async runReadJob(
    position: number,
    start: (descriptor: number, callback: (error: Error | null, size: number) => void) => void,
  ): Promise<number> {
    this.readTracker ??= new DiskReadTracker();
    const { readTracker } = this;

    let size = 0;
    readTracker.onReadStarted(position);
    try {
      size = await this.runJob('read', start);
      return size;
    } finally {
      readTracker.onReadFinished(position, size, performance.now());
    }
  }

  size(): number {
    return runFsOperation('stat', this.path, () => fs.fstatSync(this.descriptor).size);
  }

  read(target: Buffer, position: number): number {
    return runFsOperation('read', this.path, () => {
      let totalBytes = 0;
      while (totalBytes < target.length) {
        const bytesRead = fs.readSync(
          this.descriptor,
          target,
          totalBytes,
          target.length - totalBytes,
          position + totalBytes,
        );
        if (bytesRead === 0) break;
        totalBytes += bytesRead;
      }
      return totalBytes;
    });
  }

  async readLater(target: Buffer, position: number): Promise<number> {
    let totalBytes = 0;
    while (totalBytes < target.length) {
      const chunkStart = totalBytes;
      const bytesRead = await this.runReadJob(position + chunkStart, (descriptor, callback) =>
        fs.read(
          descriptor,
          target,
          chunkStart,
          target.length - chunkStart,
          position + chunkStart,
          callback,
        ),
      );
      if (bytesRead === 0) break;
      totalBytes += bytesRead;
    }
    return totalBytes;
  }

  isInMemory(position: number, size: number): boolean {
    const syscalls = getSystemCalls();
    if (syscalls === null) return false;

    if (this.readTracker?.isIdle(performance.now()) === true) this.readTracker = undefined;
    const { descriptor } = this;
    const readTracker = this.readTracker;
    if (readTracker?.mayStillBeLoading(position, size) !== true) {
      return syscalls.isInMemory(descriptor, position, size);
    }

    const isLoaded = syscalls.isFullyLoaded(descriptor, position, size);
    if (isLoaded) readTracker.markLoaded(position, size);
    return isLoaded;
  }

  async cacheLater(position: number, size: number): Promise<boolean> {
    const syscalls = getSystemCalls();
    if (syscalls === null) return false;

    for (let totalBytes = 0; totalBytes < size;) {
      const chunkStart = totalBytes;
      const cachedBytes = await this.runReadJob(position + chunkStart, (descriptor, callback) =>
        syscalls.loadIntoPageCache(descriptor, position + chunkStart, size - chunkStart, callback),
      );
      if (cachedBytes === 0) return false;
      totalBytes += cachedBytes;
    }
    return true;
  }

  write(chunks: readonly Buffer[], position: number): void {
    runMutatingFsOperation('write', this.path, () => {
      let writePosition = position;
      for (let i = 0; i < chunks.length; i += CHUNKS_PER_WRITE) {
        const chunkGroup =
          chunks.length <= CHUNKS_PER_WRITE ? chunks : chunks.slice(i, i + CHUNKS_PER_WRITE);
        writePosition += this.writeAll(chunkGroup, writePosition);
      }
    });
  }

  private writeAll(chunks: readonly Buffer[], position: number): number {
    let remainingChunks = chunks;
    let totalBytes = 0;
    for (;;) {
      const [firstChunk] = remainingChunks;
      let bytesWritten =
        remainingChunks.length === 1 && firstChunk !== undefined
          ? fs.writeSync(this.descriptor, firstChunk, 0, firstChunk.length, position + totalBytes)
          : fs.writevSync(this.descriptor, remainingChunks, position + totalBytes);
      totalBytes += bytesWritten;

      let completeChunkCount = 0;
      for (const chunk of remainingChunks) {
        if (bytesWritten < chunk.length) break;
        bytesWritten -= chunk.length;
        completeChunkCount++;
      }
      if (completeChunkCount === remainingChunks.length) return totalBytes;

      // A short write: go on with the first byte that was not written.
      const partialChunk = remainingChunks[completeChunkCount];
      remainingChunks =
        partialChunk === undefined
          ? []
          : [partialChunk.subarray(bytesWritten), ...remainingChunks.slice(completeChunkCount + 1)];
    }
  }

  // Allocates disk space for later writes, without changing the size of the file.
  reserve(position: number, size: number): void {
    runMutatingFsOperation('write', this.path, () =>
      getSystemCalls()?.reserve(this.descriptor, position, size),
    );
  }

  truncate(size: number): void {
    runMutatingFsOperation('truncate', this.path, () => fs.ftruncateSync(this.descriptor, size));
  }

  async sync(): Promise<void> {
    await this.runJob<void>('sync', (descriptor, callback) =>
      fs.fdatasync(descriptor, (error) => callback(error, undefined)),
    );
  }

  syncNow(): void {
    runFsOperation('sync', this.path, () => fs.fdatasyncSync(this.descriptor));
  }

  close(): void {
    this.isClosed = true;
    this.unregister();
    this.closeDescriptor();
  }
}

/** Other users must not read records, or the passwords in the metadata log. */
let privateDirectoryMode = 0o700;

/** For containers, whose platform may change the user, but keeps the group. */
export function shareNewDirectoriesWithGroup(): void {
  privateDirectoryMode = 0o770;
}

/**
 * Creates the missing parents one by one. The `recursive` option of Node's mkdir never returns if
 * the system silently creates nothing in an existing directory, as in /proc. Throws the error of
 * the first directory that cannot be created.
 */
function makeDirectoryRecursive(path: string, mode = 0o777): boolean {
  if (fs.statSync(path, { throwIfNoEntry: false })?.isDirectory() === true) return false;

  const parent = dirname(path);
  if (parent !== path && !fs.existsSync(parent)) makeDirectoryRecursive(parent);

  try {
    fs.mkdirSync(path, mode);
    return true;
  } catch (error) {
    // Another process may have created the directory meanwhile.
    if (getSystemErrorCode(error) !== 'EEXIST') throw error;
    const stats = fs.statSync(path, { throwIfNoEntry: false });
    if (stats?.isDirectory() === true) return false;
    if (stats !== undefined || !fs.lstatSync(path).isSymbolicLink()) throw error;

    // The target is not created, because it may be on a disk that is not mounted.
    const target = resolve(fs.realpathSync(parent), fs.readlinkSync(path));
    const reason = `it is a link to ${target}, which does not exist; create that folder, or remove the link`;
    throw new StorageFailure('make directory', path, reason);
  }
}

const MAX_ATTEMPTS = 20;
const RETRY_DELAY_MS = 10;

/**
 * Whether to try a failed renaming or removal again. On Windows, a program that reads a file
 * prevents both, usually only for a moment.
 */
const shouldRetry = (error: unknown, attemptCount: number): boolean =>
  process.platform === 'win32' &&
  attemptCount < MAX_ATTEMPTS &&
  FILE_IN_USE_ERROR_CODES.has(getSystemErrorCode(error) ?? '');

function retryWhileInUse(run: () => void): void {
  for (let attemptCount = 1; ; attemptCount++) {
    try {
      return run();
    } catch (error) {
      if (!shouldRetry(error, attemptCount)) throw error;
      // Sleeps synchronously: nothing ever notifies this array.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_DELAY_MS);
    }
  }
}

/**
 * Removes a file or tree, with retries while it is in use on Windows. Does not use the option
 * `maxRetries` of Node.js, which would multiply the attempts with each level of the tree.
 */
function removeTree(
  path: string,
  callback: (error: Error | null, value: undefined) => void,
  attemptCount = 1,
): void {
  fs.rm(path, { recursive: true, force: true }, (error) => {
    if (shouldRetry(error, attemptCount)) {
      setTimeout(removeTree, RETRY_DELAY_MS, path, callback, attemptCount + 1);
    } else {
      callback(error, undefined);
    }
  });
}

/**
 * The errors of `link` for a target on another file system, a file system without hard links, or a
 * file with the maximum number of links.
 */
const HARD_LINK_UNSUPPORTED_CODES = new Set([
  'EXDEV',
  'EPERM',
  'EACCES',
  'EMLINK',
  'ENOSYS',
  'ENOTSUP',
  'EOPNOTSUPP',
  'EINVAL',
]);

/**
 * These errors of a directory sync are ignored. Some file systems, such as those of Windows, cannot
 * sync directories, and persist file names by themselves.
 */
const DIRECTORY_SYNC_UNSUPPORTED_CODES: ReadonlySet<string> = new Set([
  'EPERM',
  'EACCES',
  'EISDIR',
  'EINVAL',
  'ENOTSUP',
]);

async function syncDirectoryNow(path: string): Promise<void> {
  let descriptor: number | undefined;
  try {
    descriptor = runFsOperation('open', path, () => fs.openSync(path, 'r'));
    const openDescriptor = descriptor;
    await runFsOperationAsync<void>('sync', path, (callback) =>
      fs.fsync(openDescriptor, (error) => callback(error, undefined)),
    );
  } catch (error) {
    if (!DIRECTORY_SYNC_UNSUPPORTED_CODES.has(getSystemErrorCode(error) ?? '')) throw error;
  } finally {
    if (descriptor !== undefined) fs.closeSync(descriptor);
  }
}

interface DirectorySync {
  readonly runningSync: Promise<void>;
  /** The next sync, which all requests that arrive during the running sync share. */
  queuedSync: Promise<void> | undefined;
}

export class NodeFiles implements Files {
  /**
   * The running sync of each directory. Thousands of new partitions sync the same directory, so all
   * requests that arrive during a sync share the next sync.
   */
  private readonly directorySyncs = new Map<string, DirectorySync>();
  private activeReplacementCount = 0;
  private readonly replacementWaiters: (() => void)[] = [];

  open(path: string, mode: OpenMode): OpenFile {
    const run = mode === 'create' ? runMutatingFsOperation : runFsOperation;
    const descriptor = run('open', path, () => fs.openSync(path, OPEN_FLAGS_BY_MODE[mode], 0o644));
    return new NodeFile(path, descriptor, mode);
  }

  stat(path: string): FileStat | undefined {
    const stat = runFsOperation('stat', path, () => fs.statSync(path, { throwIfNoEntry: false }));
    if (stat === undefined) return undefined;

    return {
      size: stat.size,
      directory: stat.isDirectory(),
      modifiedMs: stat.mtimeMs,
      inode: stat.ino,
      links: stat.nlink,
    };
  }

  realPath(path: string): string {
    return runFsOperation('resolve', path, () => fs.realpathSync(path));
  }

  list(path: string): { name: string; directory: boolean }[] {
    const entries = runFsOperation('list', path, () =>
      fs.readdirSync(path, { withFileTypes: true }),
    );
    return withoutFileManagerFiles(
      entries.map((entry) => ({ name: entry.name, directory: entry.isDirectory() })),
    );
  }

  readFile(path: string): Buffer {
    return runFsOperation('read', path, () => readWholeFile(path));
  }

  writeFile(path: string, content: Buffer | string, readableBy?: 'owner'): void {
    runMutatingFsOperation('write', path, () =>
      writeWholeFile(path, content, { mode: readableBy === 'owner' ? 0o600 : 0o666 }),
    );
  }

  async replaceFile(path: string, content: Buffer | string, readableBy?: 'owner'): Promise<void> {
    const mode = readableBy === 'owner' ? 0o600 : 0o644;
    if (isMetadataLogPath(path)) return this.replaceNow(path, content, mode);

    while (this.activeReplacementCount >= MAX_CONCURRENT_REPLACEMENTS) {
      await new Promise<void>((resolve) => this.replacementWaiters.push(resolve));
    }

    this.activeReplacementCount++;
    try {
      await this.replaceNow(path, content, mode);
    } finally {
      this.activeReplacementCount--;
      this.replacementWaiters.shift()?.();
    }
  }

  private async replaceNow(path: string, content: Buffer | string, mode: number): Promise<void> {
    const temporaryPath = path + TEMPORARY_SUFFIX;
    const descriptor = runMutatingFsOperation('open', temporaryPath, () =>
      fs.openSync(temporaryPath, 'w', mode),
    );
    try {
      runMutatingFsOperation('write', temporaryPath, () => fs.writeFileSync(descriptor, content));
      await runFsOperationAsync<void>('sync', temporaryPath, (callback) =>
        fs.fdatasync(descriptor, (error) => callback(error, undefined)),
      );
    } catch (error) {
      removeIncompleteFile(temporaryPath);
      throw error;
    } finally {
      fs.closeSync(descriptor);
    }

    // The content is synced before it gets its name, or a power failure could leave an empty file.
    // The name itself is durable only once the directory is synced.
    this.rename(temporaryPath, path);
    await this.syncDirectory(dirname(path));
  }

  /** By default, other users cannot enter the new directory. Its new parents stay open to them. */
  makeDirectory(path: string, readableBy?: 'everyone'): boolean {
    const mode = readableBy === 'everyone' ? 0o777 : privateDirectoryMode;
    return runMutatingFsOperation('make directory', path, () => makeDirectoryRecursive(path, mode));
  }

  rename(oldPath: string, newPath: string): void {
    const movedFiles = findOpenFiles(oldPath);
    // Closes the descriptors first, because Windows does not rename a directory that contains open
    // files.
    if (process.platform === 'win32') {
      for (const file of movedFiles) file.suspend();
    }

    // An open file at `newPath` must keep its descriptor: it loses its name, so it could not be
    // reopened.
    for (const file of findOpenFiles(newPath)) file.pin();
    runMutatingFsOperation(`rename to ${newPath}`, oldPath, () =>
      retryWhileInUse(() => fs.renameSync(oldPath, newPath)),
    );
    for (const file of movedFiles) file.onRenamed(oldPath, newPath);
  }

  /** Returns a promise to wait for while a disk job keeps Windows from renaming the directory. */
  busy(directory: string): Promise<void> | undefined {
    if (process.platform !== 'win32' || !findOpenFiles(directory).some((file) => file.isBusy)) {
      return undefined;
    }

    return new Promise((resolve) => setTimeout(resolve, 1));
  }

  hardLink(oldPath: string, newPath: string): boolean {
    assertDirectoryLockStillHeld('link', newPath);
    // Makes no hard links on Windows, so callers copy the file. In Wine, a removed name and its
    // folder stay as long as the file is open under another name. Windows itself is untested.
    if (process.platform === 'win32') return false;

    try {
      fs.linkSync(oldPath, newPath);
      return true;
    } catch (error) {
      if (HARD_LINK_UNSUPPORTED_CODES.has(getSystemErrorCode(error) ?? '')) return false;
      throw createStorageFailure(`link to ${newPath}`, oldPath, error);
    }
  }

  setModified(path: string, modifiedMs: number): void {
    runMutatingFsOperation('set the time', path, () =>
      fs.utimesSync(path, modifiedMs / 1000, modifiedMs / 1000),
    );
  }

  remove(path: string): void {
    assertDirectoryLockStillHeld('remove', path);
    for (const file of findOpenFiles(path)) file.pin();

    retryWhileInUse(() => {
      try {
        fs.unlinkSync(path);
      } catch (error) {
        if (getSystemErrorCode(error) !== 'ENOENT' && !tryScheduleRemovalOnUnlock(path)) {
          throw createStorageFailure('remove', path, error);
        }
      }
    });
  }

  async removeLater(path: string): Promise<void> {
    assertDirectoryLockStillHeld('remove', path);
    for (const file of findOpenFiles(path)) file.pin();
    await runFsOperationAsync('remove', path, (callback) => removeTree(path, callback));
  }

  syncDirectory(path: string): Promise<void> {
    const activeSync = this.directorySyncs.get(path);
    if (activeSync === undefined) return this.startDirectorySync(path);

    // The running sync may have begun before the caller's change, so the caller waits for the next
    // one.
    const start = (): Promise<void> => this.startDirectorySync(path);
    activeSync.queuedSync ??= activeSync.runningSync.then(start, start);
    return activeSync.queuedSync;
  }

  private startDirectorySync(path: string): Promise<void> {
    const sync: DirectorySync = {
      runningSync: runDiskJob(path, () => syncDirectoryNow(path)),
      queuedSync: undefined,
    };
    this.directorySyncs.set(path, sync);

    const onSettled = (): void => {
      if (sync.queuedSync === undefined) this.directorySyncs.delete(path);
    };
    sync.runningSync.then(onSettled, onSettled);
    return sync.runningSync;
  }

  space(path: string): { totalBytes: number; usableBytes: number } {
    const stat = runFsOperation('stat', path, () => fs.statfsSync(path));
    return { totalBytes: stat.blocks * stat.bsize, usableBytes: stat.bavail * stat.bsize };
  }

  lock(path: string): Promise<(() => void) | undefined> {
    return tryLockFile(path);
  }
}
