/**
 * A cache of open files, one per path. If there are too many, the least recently used file that is
 * not in use is closed. Only `create` creates a file.
 */
import { internalSizes } from '../../config/internal-sizes.ts';
import { type Files, type OpenFile, type OpenMode, StorageFailure } from '../../world/files.ts';

interface CachedHandle {
  readonly file: OpenFile;
  referenceCount: number;
  /** Set if `closeFile` was called while the file was in use. Its last user then closes it. */
  shouldCloseWhenUnused: boolean;
}

/** A file system that may delay the creation of a file until the file is opened. */
export interface LazilyCreatingFiles extends Files {
  /** Returns true if the creation is delayed: the file will exist when it is opened. */
  deferCreation?(path: string): boolean;
}

export class FileHandleCache {
  readonly #files: LazilyCreatingFiles;
  readonly #capacity: number;
  #isClosed = false;
  /** Least recently used first. */
  readonly #handlesByPath = new Map<string, CachedHandle>();
  readonly #pendingIo = new Set<Promise<unknown>>();

  constructor(files: LazilyCreatingFiles, capacity: number = internalSizes.maxOpenFiles) {
    this.#files = files;
    this.#capacity = capacity;
  }

  get count(): number {
    return this.#handlesByPath.size;
  }

  #getOrOpenHandle(path: string, mode: OpenMode = 'write'): CachedHandle {
    let handle = this.#handlesByPath.get(path);
    if (handle === undefined) {
      if (this.#isClosed) throw new StorageFailure('open', path, 'closed');

      handle = {
        file: this.#files.open(path, mode),
        referenceCount: 0,
        shouldCloseWhenUnused: false,
      };
      this.#handlesByPath.set(path, handle);
      if (this.#handlesByPath.size > this.#capacity) this.#closeOldest(path);
    } else {
      // A map keeps the order of insertion, so this makes the file the most recently used one.
      this.#handlesByPath.delete(path);
      this.#handlesByPath.set(path, handle);
    }

    return handle;
  }

  #closeOldest(excludedPath: string): void {
    for (const [path, handle] of this.#handlesByPath) {
      if (handle.referenceCount > 0 || path === excludedPath) continue;

      this.#handlesByPath.delete(path);
      handle.file.close();
      if (this.#handlesByPath.size <= this.#capacity) return;
    }
  }

  isOpen(path: string): boolean {
    return this.#handlesByPath.has(path);
  }

  /** Creates and opens the file, or delays its creation until it is opened. */
  create(path: string): void {
    if (this.#files.deferCreation?.(path) !== true) this.#getOrOpenHandle(path, 'create');
  }

  /**
   * The open file, for synchronous use: it is valid only until control returns to the event loop.
   */
  getFile(path: string): OpenFile {
    return this.#getOrOpenHandle(path).file;
  }

  /** Calls `use` with the open file, and keeps the file open until the returned promise settles. */
  async withFile<T>(path: string, use: (file: OpenFile) => Promise<T>): Promise<T> {
    const { file, giveBack: releaseFile } = this.acquire(path);
    try {
      return await this.trackIo(use(file));
    } finally {
      releaseFile();
    }
  }

  /**
   * Makes `waitForPendingIo` wait for `work`, an asynchronous read or sync, and returns `work`.
   * `withFile` does this by itself.
   */
  trackIo<T>(work: Promise<T>): Promise<T> {
    const forget = (): boolean => this.#pendingIo.delete(work);
    this.#pendingIo.add(work);
    work.then(forget, forget);
    return work;
  }

  /**
   * Waits for asynchronous reads and syncs, which cannot be cancelled and keep their files open.
   */
  async waitForPendingIo(): Promise<void> {
    while (this.#pendingIo.size > 0) await Promise.allSettled(this.#pendingIo);
  }

  /**
   * Returns the open file, and keeps it open until `giveBack` is called, even if it is renamed or
   * replaced.
   */
  acquire(path: string): { readonly file: OpenFile; giveBack(): void } {
    const handle = this.#getOrOpenHandle(path);
    handle.referenceCount++;

    const releaseFile = (): void => {
      handle.referenceCount--;
      if (handle.shouldCloseWhenUnused && handle.referenceCount === 0) handle.file.close();
    };
    return { file: handle.file, giveBack: releaseFile };
  }

  /**
   * Closes all files; those in use are closed when they are given back. No file can be opened
   * afterwards, so reads that have not opened theirs yet fail.
   */
  close(): void {
    this.#isClosed = true;
    for (const path of [...this.#handlesByPath.keys()]) this.closeFile(path);
  }

  /** Closes the file now, or as soon as its last user is done. */
  closeFile(path: string): void {
    const handle = this.#handlesByPath.get(path);
    if (handle === undefined) return;

    this.#handlesByPath.delete(path);
    if (handle.referenceCount === 0) handle.file.close();
    else handle.shouldCloseWhenUnused = true;
  }
}
