/**
 * The file system of one log directory. Creating a partition is cheap, because its directory is not
 * synced until a file in it is synced. If thousands of partitions are created at once, the response
 * does not wait for all their directories. A directory that is not created immediately is created
 * on its first use, or a few turns of the event loop later. In a temporary log directory, only the
 * first use creates it.
 *
 * Invariants: the first sync in a new directory also syncs the name of this directory and its small
 * files. Until then, replacements of the small files are held back, since recovery can restore
 * their content from the log. Syncs of the log directory are shared. A power failure before the
 * first sync can only lose a partition without synced records. The next startup creates its
 * directory again. If the directory exists without a topic id, it becomes a stray unless its log is
 * empty. (Apache Kafka syncs the small files of each partition before it acknowledges the first
 * write to it.)
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import { internalSizes } from '../../config/internal-sizes.ts';
import {
  type Files,
  type FileStat,
  type OpenFile,
  type OpenMode,
  StorageFailure,
  TEMPORARY_SUFFIX,
} from '../../world/files.ts';
import { type TimeSlicer, type TimeSlicerClock, ClockTimeSlicer } from '../../world/slices.ts';
import { LEADER_EPOCH_FILE } from '../leader-epochs.ts';
import { syncFile } from '../files/opened-file.ts';
import { PARTITION_METADATA_FILE, writePartitionMetadata } from './partition-metadata.ts';

interface DeferredReplacement {
  readonly path: string;
  readonly content: Buffer | string;
}

const NO_REPLACEMENTS: readonly DeferredReplacement[] = [];
const NO_PATHS: readonly string[] = [];

/** A partition's directory that is not created yet, and the empty files to create in it. */
interface PendingFolder {
  readonly topicId: string | null;
  emptyFilePaths: readonly string[];
}

const folderOf = (path: string): string => path.slice(0, path.lastIndexOf('/'));

export class LazyPartitionFolders implements Files {
  /**
   * The number of pending folders that have been created on disk. The checkpoints use it to notice
   * that their list of dormant logs may have changed.
   */
  createdFolderCount = 0;
  readonly #files: Files;
  readonly #logDirectoryPath: string;
  /**
   * New directories before their first sync, each with the `replaceFile` calls that are held back
   * until that sync.
   */
  readonly #deferredReplacementsByFolder = new Map<string, readonly DeferredReplacement[]>();
  /**
   * Directories whose topic id file and leader epoch file may be unsynced, because the process was
   * killed or because the directory is the copy of a log.
   */
  readonly #unsyncedReasonByFolder = new Map<string, 'crash' | 'copy'>();
  /** First syncs that are running, by directory. */
  readonly #firstSyncByFolder = new Map<string, Promise<unknown>>();
  readonly #pendingFolders = new Map<string, PendingFolder>();
  /** Number of directories that were requested since `#createPendingInBackground` began. */
  #requestedFolderCount = 0;
  /** Whether a directory was requested since `#createPendingInBackground` last yielded. */
  #hasNewRequest = false;
  #isLargeRunExpected = false;
  readonly #clock: TimeSlicerClock;
  /** Calls `run` and returns true, unless the log directory is closed. */
  readonly #runUnlessClosed: (run: () => void) => boolean;

  constructor(
    files: Files,
    path: string,
    clock: TimeSlicerClock,
    runUnlessClosed: (run: () => void) => boolean,
  ) {
    this.#files = files;
    this.#logDirectoryPath = path;
    this.#clock = clock;
    this.#runUnlessClosed = runUnlessClosed;
  }

  createFolderOnFirstUse(folder: string, topicId: string | null): void {
    this.#deferredReplacementsByFolder.set(folder, NO_REPLACEMENTS);
    this.#pendingFolders.set(folder, { topicId, emptyFilePaths: NO_PATHS });
  }

  /**
   * Call it before `count` calls of `scheduleFolderCreation`. If the count is large, all
   * directories are created in the background, so that the response to the client waits for none.
   */
  expectRequests(count: number): void {
    this.#isLargeRunExpected = count > internalSizes.maxEagerlyCreatedFolders;
  }

  /**
   * Creates the first few directories at once. If more are requested in a row, they are created in
   * the background after the last request.
   */
  scheduleFolderCreation(folder: string, topicId: string | null): void {
    this.createFolderOnFirstUse(folder, topicId);
    this.#hasNewRequest = true;

    this.#requestedFolderCount++;
    if (this.#requestedFolderCount === 1) assertNeverRejects(this.#createPendingInBackground());
    if (this.#isLargeRunExpected) return;
    if (this.#requestedFolderCount <= internalSizes.maxEagerlyCreatedFolders) {
      this.#createIfPending(folder);
    }
  }

  async #createPendingInBackground(): Promise<void> {
    const timeSlicer = new ClockTimeSlicer(this.#clock);
    await this.#yieldUntilRequestsStop(timeSlicer);

    for (const folder of this.#pendingFolders.keys()) {
      if (!this.#runUnlessClosed(() => this.#createIfPending(folder))) return;
      if (timeSlicer.shouldYield()) await this.#yieldUntilRequestsStop(timeSlicer);
    }

    this.#requestedFolderCount = 0;
  }

  /**
   * Yields until no more directories are requested. A client waits for the work that requests them,
   * so that work goes before their creation.
   */
  async #yieldUntilRequestsStop(timeSlicer: TimeSlicer): Promise<void> {
    do {
      this.#hasNewRequest = false;
      await timeSlicer.yieldToEventLoop();
    } while (this.#hasNewRequest);
  }

  createAllPending(): void {
    for (const folder of this.#pendingFolders.keys()) this.#createIfPending(folder);
  }

  #createIfPending(folder: string): void {
    const pendingFolder = this.#pendingFolders.get(folder);
    if (pendingFolder === undefined) return;

    // Fail if the log directory has been removed. `makeDirectory` would create it again, and the
    // next startup would refuse it.
    if (this.#files.stat(this.#logDirectoryPath) === undefined) {
      throw new StorageFailure('make directory', folder, 'ENOENT');
    }

    this.#pendingFolders.delete(folder);
    this.createdFolderCount++;
    this.#files.makeDirectory(folder);
    if (pendingFolder.topicId !== null) {
      writePartitionMetadata(this.#files, folder, pendingFolder.topicId);
    }
    for (const path of pendingFolder.emptyFilePaths) this.#files.open(path, 'create').close();
  }

  isCreated(folder: string): boolean {
    return !this.#pendingFolders.has(folder);
  }

  /**
   * Call it when the partition is deleted. If its directory is not created yet, prevents the
   * creation and returns true.
   */
  cancelCreation(folder: string): boolean {
    return this.#pendingFolders.delete(folder);
  }

  /**
   * If the directory of `path` is not created yet, notes that an empty file is to be created with
   * it, and returns true.
   */
  deferCreation(path: string): boolean {
    const pendingFolder = this.#pendingFolders.get(folderOf(path));
    if (pendingFolder === undefined) return false;

    pendingFolder.emptyFilePaths = pendingFolder.emptyFilePaths.concat([path]);
    return true;
  }

  /**
   * Creates `path` or its parent if that is a pending folder, and returns the underlying file
   * system.
   */
  #ensureFolderAndGetFiles(path: string): Files {
    if (this.#pendingFolders.size > 0) {
      this.#createIfPending(path);
      this.#createIfPending(folderOf(path));
    }
    return this.#files;
  }

  /**
   * Notes a directory that was found after a crash. Its name is already synced, but its small files
   * may not be.
   */
  markUnsyncedAfterCrash(folder: string): void {
    this.#unsyncedReasonByFolder.set(folder, 'crash');
  }

  /** Notes a directory with the copy of a log. Neither its name nor its small files are synced. */
  markUnsyncedCopy(folder: string): void {
    this.#unsyncedReasonByFolder.set(folder, 'copy');
  }

  stopTracking(folder: string): void {
    this.#deferredReplacementsByFolder.delete(folder);
    this.#unsyncedReasonByFolder.delete(folder);
  }

  /**
   * Whether this process has created the directory, and has neither synced it nor replaced a file
   * in it.
   */
  isNewAndUnsynced(folder: string): boolean {
    return this.#deferredReplacementsByFolder.get(folder)?.length === 0;
  }

  /**
   * At a clean shutdown, syncs the new directory of an empty log that was never used. The caller
   * then syncs the log directory. A startup restores missing files, so only two things are synced:
   * the topic id, because Apache Kafka does not start with a torn one, and in a cluster the
   * directory's entries, because a replica without a segment may count as lost.
   */
  async syncUnusedFolder(folder: string, isOnlyBroker: boolean): Promise<void> {
    const topicIdSync = this.#syncFile(`${folder}/${PARTITION_METADATA_FILE}`);
    await Promise.all([topicIdSync, isOnlyBroker ? undefined : this.#files.syncDirectory(folder)]);
  }

  async syncDirectory(path: string): Promise<void> {
    this.#ensureFolderAndGetFiles(path);
    const deferredReplacements = this.#deferredReplacementsByFolder.get(path);
    const unsyncedReason = this.#unsyncedReasonByFolder.get(path);
    // From now on, `replaceFile` writes and syncs at once in this directory, because the first sync
    // covers only the replacements that were held back so far.
    this.stopTracking(path);

    if (deferredReplacements === undefined && unsyncedReason === undefined) {
      await Promise.all([this.#firstSyncByFolder.get(path), this.#files.syncDirectory(path)]);
      return;
    }

    const firstSync =
      deferredReplacements === undefined
        ? this.#syncExistingFolder(path, unsyncedReason === 'copy')
        : this.#syncNewFolder(path, deferredReplacements);
    this.#firstSyncByFolder.set(path, firstSync);
    await firstSync.finally(() => this.#firstSyncByFolder.delete(path));
  }

  async #syncExistingFolder(folder: string, shouldSyncParent: boolean): Promise<void> {
    const fileSyncs = [PARTITION_METADATA_FILE, LEADER_EPOCH_FILE].map((name) =>
      this.#syncFile(`${folder}/${name}`),
    );
    await Promise.all([
      ...fileSyncs,
      this.#files.syncDirectory(folder),
      shouldSyncParent ? this.#files.syncDirectory(this.#logDirectoryPath) : undefined,
    ]);
  }

  /**
   * Performs the first sync of a new directory: writes the replacements that were held back, then
   * syncs the directory and its parent once for all of them.
   */
  async #syncNewFolder(
    folder: string,
    deferredReplacements: readonly DeferredReplacement[],
  ): Promise<void> {
    for (const { path, content } of deferredReplacements) {
      this.#files.writeFile(path + TEMPORARY_SUFFIX, content);
    }

    // Sync before renaming, or a power failure could leave a torn file under its final name.
    const temporaryPaths = deferredReplacements.map(({ path }) => path + TEMPORARY_SUFFIX);
    const pathsToSync = [`${folder}/${PARTITION_METADATA_FILE}`, ...temporaryPaths];
    await Promise.all(pathsToSync.map((path) => this.#syncFile(path)));

    for (const { path } of deferredReplacements) this.#files.rename(path + TEMPORARY_SUFFIX, path);
    await Promise.all([
      this.#files.syncDirectory(folder),
      this.#files.syncDirectory(this.#logDirectoryPath),
    ]);
  }

  async #syncFile(path: string): Promise<void> {
    if (this.#files.stat(path) !== undefined) await syncFile(this.#files, path);
  }

  async replaceFile(path: string, content: Buffer | string): Promise<void> {
    const folder = folderOf(path);
    const deferredReplacements = this.#deferredReplacementsByFolder.get(folder);
    if (deferredReplacements !== undefined) {
      const otherReplacements = deferredReplacements.filter(
        (replacement) => replacement.path !== path,
      );
      this.#deferredReplacementsByFolder.set(folder, [...otherReplacements, { path, content }]);
      return;
    }

    // Wait for a running first sync, which could otherwise overwrite this file with older content.
    await this.#firstSyncByFolder.get(folder);
    await this.#files.replaceFile(path, content);
  }

  open(path: string, mode: OpenMode): OpenFile {
    return this.#ensureFolderAndGetFiles(path).open(path, mode);
  }

  stat(path: string): FileStat | undefined {
    return this.#ensureFolderAndGetFiles(path).stat(path);
  }

  realPath(path: string): string {
    return this.#ensureFolderAndGetFiles(path).realPath(path);
  }

  list(path: string): ReturnType<Files['list']> {
    return this.#ensureFolderAndGetFiles(path).list(path);
  }

  readFile(path: string): Buffer {
    return this.#ensureFolderAndGetFiles(path).readFile(path);
  }

  writeFile(path: string, content: Buffer | string): void {
    this.#ensureFolderAndGetFiles(path).writeFile(path, content);
  }

  makeDirectory(path: string): boolean {
    return this.#files.makeDirectory(path);
  }

  rename(sourcePath: string, targetPath: string): void {
    this.#ensureFolderAndGetFiles(sourcePath).rename(sourcePath, targetPath);
  }

  /** Returns a promise while running reads or syncs prevent the renaming of the directory. */
  busy(directory: string): Promise<void> | undefined {
    return this.#files.busy(directory);
  }

  hardLink(sourcePath: string, targetPath: string): boolean {
    return this.#ensureFolderAndGetFiles(sourcePath).hardLink(sourcePath, targetPath);
  }

  setModified(path: string, modifiedMs: number): void {
    this.#ensureFolderAndGetFiles(path).setModified(path, modifiedMs);
  }

  remove(path: string): void {
    this.#ensureFolderAndGetFiles(path).remove(path);
  }

  removeLater(path: string): Promise<void> {
    return this.#ensureFolderAndGetFiles(path).removeLater(path);
  }

  // The total and usable bytes of the disk.
  space(path: string): ReturnType<Files['space']> {
    return this.#files.space(path);
  }

  lock(path: string): ReturnType<Files['lock']> {
    return this.#files.lock(path);
  }
}
