/**
 * The file system. Small operations are synchronous, because synchronous access to the page cache
 * is several times faster. Syncs and large reads are asynchronous.
 *
 * Every failure is a StorageFailure that names the path; nothing else is thrown. A failed sync is
 * never retried, since the file's content is unknown afterwards.
 */
export interface Files {
  /** Only `create` creates a missing file; it never truncates. All modes can read. */
  open(path: string, mode: OpenMode): OpenFile;
  /** Returns undefined if `path` does not exist. */
  stat(path: string): FileStat | undefined;
  /** The canonical path, with links resolved. The path must exist. */
  realPath(path: string): string;
  list(path: string): readonly { readonly name: string; readonly directory: boolean }[];
  readFile(path: string): Buffer;
  /** Replaces the content in place, without a sync. Use it only for files that may be lost. */
  writeFile(path: string, content: Buffer | string): void;
  /**
   * Replaces the file atomically: writes and syncs `<path>.tmp`, renames it to `path` and syncs the
   * directory. If `readers` is `owner`, only the file's owner may read it.
   */
  replaceFile(path: string, content: Buffer | string, readers?: 'owner'): Promise<void>;
  /**
   * Creates the directory and its parents. Returns false if the directory exists. If several
   * processes create it at the same time, all but one get false.
   */
  makeDirectory(path: string): boolean;
  rename(sourcePath: string, targetPath: string): void;
  /**
   * Returns a promise if running reads or syncs prevent the renaming of this directory. Ask again
   * when it has resolved.
   */
  busy(directory: string): Promise<void> | undefined;
  /**
   * Creates a hard link. Returns false if the file system does not support the link. The file is
   * then copied.
   */
  hardLink(sourcePath: string, targetPath: string): boolean;
  setModified(path: string, modifiedMs: number): void;
  /** Removes a single file. Does nothing if the file is missing. */
  remove(path: string): void;
  /** Removes a file or tree, if it exists. Asynchronous, since removing gigabytes takes long. */
  removeLater(path: string): Promise<void>;
  syncDirectory(path: string): Promise<void>;
  /** The size and the free space of the disk that contains `path`. */
  space(path: string): { readonly totalBytes: number; readonly usableBytes: number };
  /**
   * Locks the file. Creates it if it is missing, and leaves it empty in the end. Resolves to a
   * function that unlocks the file, or to undefined if the file is already locked. The lock ends
   * with the process. It excludes Apache Kafka on this system, and other Blumfeld brokers even on
   * other machines that share the disk.
   */
  lock(path: string): Promise<(() => void) | undefined>;
}

/** @internal What `replaceFile` adds to the name of a file until that is complete. */
export const TEMPORARY_SUFFIX = '.tmp';

export type OpenMode = 'read' | 'write' | 'create';

export interface FileStat {
  readonly size: number;
  readonly directory: boolean;
  readonly modifiedMs: number;
  readonly inode: number;
  /** The number of hard links. Default: 1. */
  readonly links?: number;
}

export interface OpenFile {
  readonly path: string;
  size(): number;
  /**
   * Fills `target` from `position`. Returns the number of bytes read, which is less only at the end
   * of the file.
   */
  read(target: Buffer, position: number): number;
  /** Works like `read`, but asynchronously. Use it for large reads. */
  readLater(target: Buffer, position: number): Promise<number>;
  /**
   * Whether all these bytes are in the page cache and can be sent from there. Returns false if this
   * is unknown.
   */
  isInMemory(position: number, size: number): boolean;
  /**
   * Loads these bytes into the page cache in another thread, without copying them. Resolves to
   * false if the system cannot do that, or if the file ends before. Callers then read the bytes.
   */
  cacheLater(position: number, size: number): Promise<boolean>;
  write(chunks: readonly Buffer[], position: number): void;
  /**
   * @internal Allocates disk space for later writes, if that makes them cheaper. The size and the
   * content of the file stay.
   */
  reserve?(position: number, size: number): void;
  truncate(size: number): void;
  sync(): Promise<void>;
  /** @internal Like `sync`, but blocks the thread. */
  syncNow?(): void;
  close(): void;
}

/** A range of a file that is sent without being read into the process. */
export interface FileRange {
  readonly position: number;
  /** Size in bytes. All of these bytes have been written. */
  readonly length: number;
  /**
   * Keeps the file open until the returned file is released. Throws StorageFailure if the file was
   * deleted, truncated or closed.
   */
  hold(): HeldFile;
}

export interface HeldFile {
  readonly file: OpenFile;
  /** Releases the file, so that it may be closed. */
  giveBack(): void;
}

export type Chunk = Buffer | FileRange;

/**
 * The error of a failed disk operation. If `path` is in a log directory, the failure normally takes
 * that directory offline.
 */
export class StorageFailure extends Error {
  override readonly name = 'StorageFailure';
  readonly path: string;
  /** The operating system's code, such as ENOSPC or EIO. */
  readonly code: string;

  constructor(operation: string, path: string, code: string) {
    super(`${operation} of ${path} failed: ${code}`);
    this.path = path;
    this.code = code;
  }
}
