/**
 * The file system of one log directory. Creating a partition is cheap, because its directory is not synced until a file in it is
 * synced. If thousands of partitions are created at once, the response does not wait for all their directories. A directory that
 * is not created immediately is created on its first use, or a few turns of the event loop later.
 *
 * Invariants: the first sync in a new directory also syncs the name of this directory and its small files. Until then,
 * replacements of the small files are held back, since recovery can restore their content from the log. Syncs of the log
 * directory are shared. A power failure before the first sync can only lose a partition without synced records. The next startup
 * creates its directory again. If the directory exists without a topic id, it becomes a stray unless its log is empty.
 * (Apache Kafka syncs the small files of each partition before it acknowledges the first write to it.)
 */
import type { Files, FileStat, OpenFile, OpenMode } from '../world/files.ts';
import { type Pace, type SliceClock, Slices } from '../world/slices.ts';
import { LEADER_EPOCH_FILE } from './leader-epochs.ts';
import { syncFile } from './opened-file.ts';
import { PARTITION_METADATA_FILE, writePartitionMetadata } from './partition-metadata.ts';

interface Held {
  readonly path: string;
  readonly content: Buffer | string;
}

const NONE: readonly Held[] = [];

/** Number of directories that are created before the response. */
const MADE_AT_ONCE = 50;

/** A directory that is not created yet, and the empty files to create in it. */
interface Coming {
  readonly topicId: string | null;
  readonly files: string[];
}

const folderOf = (path: string): string => path.slice(0, path.lastIndexOf('/'));

export class NewFolders implements Files {
  readonly #files: Files;
  readonly #path: string;
  /** New directories before their first sync, each with the replacements of small files that are held back. */
  readonly #new = new Map<string, readonly Held[]>();
  /** Directories whose small files may be unsynced, because the process was killed or because they are copies. */
  readonly #left = new Map<string, 'killed' | 'received'>();
  /** First syncs that are running, by directory. */
  readonly #syncing = new Map<string, Promise<unknown>>();
  readonly #coming = new Map<string, Coming>();
  /** Number of directories that were requested since `#makeRest` began. */
  #asked = 0;
  /** Whether a directory was requested since `#makeRest` last gave way. */
  #isAsked = false;
  readonly #clock: SliceClock;
  /** Calls `run` and returns true, unless the log directory is closed. */
  readonly #unlessClosed: (run: () => void) => boolean;

  constructor(files: Files, path: string, clock: SliceClock, unlessClosed: (run: () => void) => boolean) {
    this.#files = files;
    this.#path = path;
    this.#clock = clock;
    this.#unlessClosed = unlessClosed;
  }

  /** If many directories are requested at once, the rest are created after the last request. */
  make(folder: string, topicId: string | null): void {
    this.#new.set(folder, NONE);
    this.#coming.set(folder, { topicId, files: [] });
    this.#isAsked = true;
    if (this.#asked++ === 0) void this.#makeRest();
    if (this.#asked <= MADE_AT_ONCE) this.#makeNow(folder);
  }

  async #makeRest(): Promise<void> {
    const pace = new Slices(this.#clock);
    await this.#restWhileAsked(pace);
    for (const folder of this.#coming.keys()) {
      if (!this.#unlessClosed(() => this.#makeNow(folder))) return;
      if (pace.isDue()) await this.#restWhileAsked(pace);
    }
    this.#asked = 0;
  }

  /** A client waits for the work that requests directories, so that work goes first. */
  async #restWhileAsked(pace: Pace): Promise<void> {
    do {
      this.#isAsked = false;
      await pace.rest();
    } while (this.#isAsked);
  }

  makeAll(): void {
    for (const folder of this.#coming.keys()) this.#makeNow(folder);
  }

  #makeNow(folder: string): void {
    const coming = this.#coming.get(folder);
    if (coming === undefined) return;
    this.#coming.delete(folder);
    this.#files.makeDirectory(folder);
    if (coming.topicId !== null) writePartitionMetadata(this.#files, folder, coming.topicId);
    for (const path of coming.files) this.#files.open(path, 'create').close();
  }

  isMade(folder: string): boolean {
    return !this.#coming.has(folder);
  }

  /** Call it when the partition is deleted. If its directory is not created yet, prevents the creation and returns true. */
  cancel(folder: string): boolean {
    return this.#coming.delete(folder);
  }

  /** If the directory of the file is not created yet, creates the file together with the directory and returns true. */
  createLater(path: string): boolean {
    const coming = this.#coming.get(folderOf(path));
    coming?.files.push(path);
    return coming !== undefined;
  }

  /** Returns the file system, after creating the directory at `path` or around it if necessary. */
  #with(path: string): Files {
    if (this.#coming.size > 0) {
      this.#makeNow(path);
      this.#makeNow(folderOf(path));
    }
    return this.#files;
  }

  /** Notes a directory that was found after a crash. Its name is already synced, but its small files may not be. */
  noteLeft(folder: string): void {
    this.#left.set(folder, 'killed');
  }

  /** Notes a directory with the copy of a log. Neither its name nor its small files are synced. */
  noteReceived(folder: string): void {
    this.#left.set(folder, 'received');
  }

  forget(folder: string): void {
    this.#new.delete(folder);
    this.#left.delete(folder);
  }

  /** Whether this process has created the directory, and has neither synced it nor replaced a file in it. */
  isUntouched(folder: string): boolean {
    return this.#new.get(folder)?.length === 0;
  }

  /**
   * Syncs an untouched directory with an empty log at a clean shutdown, which then syncs the log directory. A startup restores
   * missing files. But Apache Kafka does not start with a torn topic id, and in a cluster a replica without a segment may count
   * as lost.
   */
  async syncUnused(folder: string, isOnlyBroker: boolean): Promise<void> {
    const topicId = this.#syncFile(`${folder}/${PARTITION_METADATA_FILE}`);
    await Promise.all([topicId, isOnlyBroker ? undefined : this.#files.syncDirectory(folder)]);
  }

  async syncDirectory(path: string): Promise<void> {
    this.#with(path);
    const held = this.#new.get(path);
    const left = this.#left.get(path);
    // From now on, each replacement of a small file is synced on its own: the first sync may have started without it.
    this.forget(path);
    if (held === undefined && left === undefined)
      return void (await Promise.all([this.#syncing.get(path), this.#files.syncDirectory(path)]));
    const syncing = held === undefined ? this.#syncLeft(path, left === 'received') : this.#syncNew(path, held);
    this.#syncing.set(path, syncing);
    await syncing.finally(() => this.#syncing.delete(path));
  }

  async #syncLeft(folder: string, withName: boolean): Promise<void> {
    const files = [PARTITION_METADATA_FILE, LEADER_EPOCH_FILE].map((name) => this.#syncFile(`${folder}/${name}`));
    await Promise.all([
      ...files,
      this.#files.syncDirectory(folder),
      withName ? this.#files.syncDirectory(this.#path) : undefined,
    ]);
  }

  /** Syncs the directory once for all files replaced in it. */
  async #syncNew(folder: string, held: readonly Held[]): Promise<void> {
    for (const { path, content } of held) this.#files.writeFile(`${path}.tmp`, content);
    await Promise.all(
      [`${folder}/${PARTITION_METADATA_FILE}`, ...held.map(({ path }) => `${path}.tmp`)].map((path) => this.#syncFile(path)),
    );
    for (const { path } of held) this.#files.rename(`${path}.tmp`, path);
    await Promise.all([this.#files.syncDirectory(folder), this.#files.syncDirectory(this.#path)]);
  }

  async #syncFile(path: string): Promise<void> {
    if (this.#files.stat(path) !== undefined) await syncFile(this.#files, path);
  }

  async replaceFile(path: string, content: Buffer | string): Promise<void> {
    const folder = folderOf(path);
    const held = this.#new.get(folder);
    if (held !== undefined)
      return void this.#new.set(folder, [...held.filter((other) => other.path !== path), { path, content }]);
    // Wait for the first sync, which writes older content.
    await this.#syncing.get(folder);
    await this.#files.replaceFile(path, content);
  }

  open(path: string, mode: OpenMode): OpenFile {
    return this.#with(path).open(path, mode);
  }

  stat(path: string): FileStat | undefined {
    return this.#with(path).stat(path);
  }

  realPath(path: string): string {
    return this.#with(path).realPath(path);
  }

  list(path: string): ReturnType<Files['list']> {
    return this.#with(path).list(path);
  }

  readFile(path: string): Buffer {
    return this.#with(path).readFile(path);
  }

  writeFile(path: string, content: Buffer | string): void {
    this.#with(path).writeFile(path, content);
  }

  makeDirectory(path: string): boolean {
    return this.#files.makeDirectory(path);
  }

  rename(from: string, to: string): void {
    this.#with(from).rename(from, to);
  }

  busy(directory: string): Promise<void> | undefined {
    return this.#files.busy(directory);
  }

  hardLink(from: string, to: string): boolean {
    return this.#with(from).hardLink(from, to);
  }

  setModified(path: string, modifiedMs: number): void {
    this.#with(path).setModified(path, modifiedMs);
  }

  remove(path: string): void {
    this.#with(path).remove(path);
  }

  removeLater(path: string): Promise<void> {
    return this.#with(path).removeLater(path);
  }

  space(path: string): ReturnType<Files['space']> {
    return this.#files.space(path);
  }

  lock(path: string): ReturnType<Files['lock']> {
    return this.#files.lock(path);
  }
}
