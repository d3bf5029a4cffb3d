/**
 * The files as a process in a container sees them: copies in a folder of this machine, and mounts.
 * Reading a path or following a symbolic link cannot reach other files of this machine.
 */
import { lstatSync, readlinkSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { type FileStat, StorageFailure } from '../files.ts';
import { NodeFiles } from './node-files.ts';

export interface Mount {
  /** A path of this machine. */
  readonly source: string;
  /** A path of the container. */
  readonly target: string;
}

/**
 * Describes where a container's files are on this machine. It is plain JSON, so that it can be
 * passed to a child process.
 */
export interface FileView {
  /**
   * The folder with the files that were copied into the container. A copy hides a mounted file with
   * the same path.
   */
  readonly root: string;
  readonly mounts: readonly Mount[];
  /** Where relative paths begin. Default: the root. */
  readonly workingDir?: string;
}

/** The most symbolic links that one path may follow, as on Linux. */
const MAX_LINK_COUNT = 40;

export const isWithin = (path: string, folder: string): boolean =>
  folder === '/' || `${path}/`.startsWith(`${folder}/`);

/** Returns the innermost mount around an absolute path. */
export const findMount = <M extends Mount>(mounts: readonly M[], path: string): M | undefined =>
  mounts
    .filter(({ target }) => isWithin(path, target))
    .sort((a, b) => b.target.length - a.target.length)[0];

/**
 * The methods that read take paths of the container. The inherited methods that write take paths of
 * this machine.
 */
export class ViewedFiles extends NodeFiles {
  readonly view: FileView;

  constructor(view: FileView) {
    super();
    this.view = view;
  }

  override stat(path: string): FileStat | undefined {
    return this.withHostPath('stat', path, (hostPath) => super.stat(hostPath));
  }

  /** The permissions of a file that exists. */
  readMode(path: string): number {
    return this.withHostPath('stat', path, (hostPath) => statSync(hostPath).mode & 0o777);
  }

  override readFile(path: string): Buffer {
    return this.withHostPath('read', path, (hostPath) => super.readFile(hostPath));
  }

  override list(path: string): { name: string; directory: boolean }[] {
    return this.withHostPath('list', path, (hostPath) => super.list(hostPath));
  }

  override realPath(path: string): string {
    if (this.stat(path) === undefined) throw new StorageFailure('resolve', path, 'ENOENT');
    return this.followLinks(path);
  }

  /** Calls `use` with the path on this machine. An error names the container's path instead. */
  private withHostPath<T>(operation: string, path: string, use: (hostPath: string) => T): T {
    try {
      return use(this.locate(this.followLinks(path)));
    } catch (error) {
      if (!(error instanceof StorageFailure)) throw error;
      throw new StorageFailure(operation, path, error.code);
    }
  }

  private locate(path: string): string {
    const copyPath = join(this.view.root, path);
    const mount = findMount(this.view.mounts, path);
    if (mount === undefined || lstat(copyPath)?.isFile() === true) return copyPath;
    return join(mount.source, path.slice(mount.target.length));
  }

  /**
   * Resolves symbolic links as the container would: a link's target is a path of the container, and
   * `..` stops at its root.
   */
  private followLinks(path: string): string {
    const { workingDir = '' } = this.view;
    const pendingNames = (path.startsWith('/') ? path : `${workingDir}/${path}`).split('/');
    let current = '/';
    let linkCount = 0;

    for (let name = pendingNames.shift(); name !== undefined; name = pendingNames.shift()) {
      current = resolve(current, name);
      // A mount point is not followed as a link, because the container engine resolves the source
      // of a mount on this machine.
      const isMountPoint = this.view.mounts.some(({ target }) => target === current);
      const hostPath = this.locate(current);
      if (isMountPoint || lstat(hostPath)?.isSymbolicLink() !== true) continue;
      if (++linkCount > MAX_LINK_COUNT) throw new StorageFailure('resolve', path, 'ELOOP');

      const target = readlinkSync(hostPath);
      pendingNames.unshift(...target.split('/'));
      current = target.startsWith('/') ? '/' : dirname(current);
    }
    return current;
  }
}

/**
 * `lstatSync` that returns undefined for any error, such as a folder that cannot be read. The later
 * access to that path reports the error.
 */
function lstat(path: string): ReturnType<typeof lstatSync> {
  try {
    return lstatSync(path, { throwIfNoEntry: false });
  } catch {
    return undefined;
  }
}
