/**
 * A cache of open files, one per path. If there are too many, the least recently used file that is not in use is closed. Only
 * `create` creates a file.
 */
import { type Files, type OpenFile, type OpenMode, StorageFailure } from '../world/files.ts';

const DEFAULT_CAPACITY = 1000;

interface Handle {
  readonly file: OpenFile;
  users: number;
  /** The file has to be closed when its last user is done. */
  doomed: boolean;
}

/** A file system that may delay the creation of a file until the file is opened. */
export interface LaterFiles extends Files {
  /** Returns true if the creation is delayed: the file will exist when it is opened. */
  createLater?(path: string): boolean;
}

export class FileHandles {
  private readonly files: LaterFiles;
  private readonly capacity: number;
  private closed = false;
  /** Least recently used first. */
  private readonly open = new Map<string, Handle>();

  constructor(files: LaterFiles, capacity: number = DEFAULT_CAPACITY) {
    this.files = files;
    this.capacity = capacity;
  }

  get count(): number {
    return this.open.size;
  }

  private handle(path: string, mode: OpenMode = 'write'): Handle {
    let handle = this.open.get(path);
    if (handle === undefined) {
      if (this.closed) throw new StorageFailure('open', path, 'closed');
      handle = { file: this.files.open(path, mode), users: 0, doomed: false };
      this.open.set(path, handle);
      if (this.open.size > this.capacity) this.closeOldest(path);
    } else {
      this.open.delete(path);
      this.open.set(path, handle);
    }
    return handle;
  }

  private closeOldest(except: string): void {
    for (const [path, handle] of this.open) {
      if (handle.users > 0 || path === except) continue;
      this.open.delete(path);
      handle.file.close();
      if (this.open.size <= this.capacity) return;
    }
  }

  isOpen(path: string): boolean {
    return this.open.has(path);
  }

  /** Creates and opens the file, or delays its creation until it is opened. */
  create(path: string): void {
    if (this.files.createLater?.(path) !== true) this.handle(path, 'create');
  }

  /** The open file, for synchronous use: it is valid only until control returns to the event loop. */
  file(path: string): OpenFile {
    return this.handle(path).file;
  }

  /** Calls `use` with the open file, and keeps the file open until the returned promise settles. */
  async borrow<T>(path: string, use: (file: OpenFile) => Promise<T>): Promise<T> {
    const { file, giveBack } = this.hold(path);
    try {
      return await use(file);
    } finally {
      giveBack();
    }
  }

  /** Keeps the file open until it is given back, even if it is renamed or replaced. */
  hold(path: string): { readonly file: OpenFile; giveBack(): void } {
    const handle = this.handle(path);
    handle.users++;
    const giveBack = (): void => {
      handle.users--;
      if (handle.doomed && handle.users === 0) handle.file.close();
    };
    return { file: handle.file, giveBack };
  }

  /** Files in use are closed when they are given back. No file can be opened afterwards, so waiting reads fail. */
  close(): void {
    this.closed = true;
    for (const path of [...this.open.keys()]) this.release(path);
  }

  /** Closes the file now, or as soon as its last user is done. */
  release(path: string): void {
    const handle = this.open.get(path);
    if (handle === undefined) return;
    this.open.delete(path);
    if (handle.users === 0) handle.file.close();
    else handle.doomed = true;
  }
}
