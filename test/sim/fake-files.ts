/**
 * An in-memory disk that tracks which data is synced, so that tests can simulate power failures.
 *
 * `crash(random)` returns the disk after a power failure, and `kill()` returns the disk after the process has died. In both
 * cases, the original disk becomes unusable. `imagineCrash` returns the same result as `crash`, but the original disk stays
 * usable.
 */
import { type FileStat, type Files, type OpenFile, type OpenMode, StorageFailure } from '../../src/world/files.ts';
import type { Random } from '../../src/world/random.ts';
import {
  afterDeath,
  afterPowerCut,
  changeEntries,
  changesAfter,
  type DirectoryNode,
  type FileNode,
  newDirectory,
  newFile,
  type Node,
  truncated,
  written,
} from './fake-disk.ts';

function split(path: string): [directory: string, name: string] {
  const at = path.lastIndexOf('/');
  return [path.slice(0, at), path.slice(at + 1)];
}

/** The folder that `FakeFiles.shared` provides. */
export const SHARED = '/shared';

function linksTo(file: FileNode, node: Node): number {
  if (node.kind === 'file') return Number(node === file);
  return [...node.entries.values()].reduce((sum, entry) => sum + linksTo(file, entry), 0);
}

export type SlowOperation = 'read' | 'sync' | 'remove';

export interface FakeFilesHooks {
  /** Determines how long asynchronous operations take. By default, they take one turn of the microtask queue. */
  readonly pause?: (operation: SlowOperation, path: string) => Promise<void>;
  /** Whether an asynchronous read gets the bytes from before its pause. By default, it gets those from afterwards. */
  readonly isReadEarly?: () => boolean;
  /** Whether `removeLater` pauses. */
  readonly isRemovalSlow?: boolean;
  /** Whether a folder is busy while one of its files is read or synced, as on Windows. */
  readonly hasBusyFolders?: boolean;
  /** By default, the page cache has all bytes. */
  readonly pageCache?: { has(): boolean; readonly canLoad: boolean };
  /** Called before each operation. If this function kills the disk, the operation fails and has no effect. */
  readonly beforeOperation?: (operation: string, path: string) => void;
}

export class FakeFiles implements Files {
  private root = newDirectory();
  private nextInode = 1;
  private readonly locks = new Set<string>();
  private readonly pathByPause = new Map<Promise<void>, string>();
  private readonly now: () => number;
  /** The open files. Tests check that the broker closes all of them. */
  readonly openFiles = new Set<OpenFile>();
  /** Another disk, which is mounted at `SHARED`. No crash of this disk changes it. */
  shared: FakeFiles | undefined;
  /** The number of operations so far. */
  operations = 0;
  private failAt: { readonly operation: number; readonly code: string; readonly forever: boolean } | undefined;
  /** True after `crash` or `kill`. The process that used the disk is dead, so all its operations fail. */
  private dead = false;

  private readonly hooks: FakeFilesHooks;

  constructor(now: () => number = () => 0, hooks: FakeFilesHooks = {}) {
    this.now = now;
    this.hooks = hooks;
  }

  private async pause(operation: SlowOperation, path: string): Promise<void> {
    const pause = this.hooks.pause?.(operation, path) ?? Promise.resolve();
    if (this.hooks.hasBusyFolders === true) this.pathByPause.set(pause, path);
    await pause;
    this.pathByPause.delete(pause);
  }

  /** Makes the operation fail that is `count` operations from now. If `forever` is true, all later operations fail too. */
  failAfter(count: number, code: 'ENOSPC' | 'EIO', forever = true): void {
    this.failAt = { operation: this.operations + count, code, forever };
  }

  failNever(): void {
    this.failAt = undefined;
  }

  private operate(operation: string, path: string): void {
    if (!this.dead) this.hooks.beforeOperation?.(operation, path);
    if (this.dead) throw new StorageFailure(operation, path, 'DEAD');
    this.operations++;
    const { failAt } = this;
    if (failAt === undefined) return;
    if (this.operations === failAt.operation || (failAt.forever && this.operations > failAt.operation)) {
      throw new StorageFailure(operation, path, failAt.code);
    }
  }

  private find(path: string): Node | undefined {
    let node: Node | undefined = (path.startsWith(SHARED) && this.shared?.root) || this.root;
    for (const name of path === '/' ? [] : path.split('/').slice(1))
      node = node?.kind === 'directory' ? node.entries.get(name) : undefined;
    return node;
  }

  private file(path: string): FileNode | undefined {
    const node = this.find(path);
    return node?.kind === 'file' ? node : undefined;
  }

  private directory(path: string, operation: string): DirectoryNode {
    const node = this.find(path);
    if (node === undefined) throw new StorageFailure(operation, path, 'ENOENT');
    if (node.kind !== 'directory') throw new StorageFailure(operation, path, 'ENOTDIR');
    return node;
  }

  private link(path: string, node: Node | undefined, operation: string): void {
    const [parent, name] = split(path);
    changeEntries(this.directory(parent, operation), [[name, node]]);
  }

  private create(path: string): FileNode {
    if (this.find(path) !== undefined) throw new StorageFailure('open', path, 'EISDIR');
    const file = newFile(this.nextInode++, this.now());
    this.link(path, file, 'open');
    return file;
  }

  private write(file: FileNode, at: number, chunk: Buffer): void {
    file.bytes = written(file.bytes, at, chunk);
    file.changes = [...file.changes, { kind: 'write', at, bytes: Buffer.from(chunk) }];
    file.modifiedMs = this.now();
  }

  private truncate(file: FileNode, size: number): void {
    file.bytes = truncated(file.bytes, size);
    file.changes = [...file.changes, { kind: 'truncate', size }];
    file.modifiedMs = this.now();
  }

  open(path: string, mode: OpenMode): OpenFile {
    this.operate('open', path);
    const node = this.file(path) ?? (mode === 'create' ? this.create(path) : undefined);
    if (node === undefined) throw new StorageFailure('open', path, 'ENOENT');
    let open = true;
    const use = (operation: string): void => {
      if (!open) throw new Error(`${operation} of ${path} after it was closed`);
      this.operate(operation, path);
    };
    const read = (target: Buffer, position: number, bytes = node.bytes): number =>
      bytes.copy(target, 0, Math.min(position, bytes.length), position + target.length);
    const { pageCache } = this.hooks;
    const file: OpenFile = {
      path,
      size: () => node.bytes.length,
      read: (target, position) => {
        use('read');
        return read(target, position);
      },
      readLater: async (target, position) => {
        use('read');
        const before = this.hooks.isReadEarly?.() === true ? node.bytes : undefined;
        await this.pause('read', path);
        return read(target, position, before);
      },
      isInMemory: () => pageCache?.has() ?? true,
      cacheLater: async (position, size) => {
        if (pageCache === undefined) return true;
        if (!pageCache.canLoad) return false;
        use('read');
        await this.pause('read', path);
        return position + size <= node.bytes.length;
      },
      write: (chunks, position) => {
        use('write');
        this.write(node, position, Buffer.concat(chunks));
      },
      truncate: (size) => {
        use('truncate');
        this.truncate(node, size);
      },
      sync: async () => {
        use('sync');
        await this.syncFile(path, node);
      },
      syncNow: () => {
        use('sync');
        node.synced = node.bytes;
        node.changes = [];
      },
      close: () => {
        open = false;
        this.openFiles.delete(file);
      },
    };
    this.openFiles.add(file);
    return file;
  }

  private async syncFile(path: string, file: FileNode): Promise<void> {
    const { bytes } = file;
    const last = file.changes.at(-1);
    await this.pause('sync', path);
    if (this.dead) throw new StorageFailure('sync', path, 'DEAD');
    const rest = changesAfter(file.changes, last);
    if (rest === undefined) return;
    file.synced = bytes;
    file.changes = rest;
  }

  stat(path: string): FileStat | undefined {
    this.operate('stat', path);
    const node = this.find(path);
    if (node?.kind === 'directory') return { size: 0, directory: true, modifiedMs: 0, inode: 0 };
    if (node === undefined) return undefined;
    const links = node.wasLinked ? linksTo(node, this.root) : 1;
    return { size: node.bytes.length, directory: false, modifiedMs: node.modifiedMs, inode: node.inode, links };
  }

  realPath(path: string): string {
    return path;
  }

  list(path: string): { name: string; directory: boolean }[] {
    this.operate('list', path);
    return [...this.directory(path, 'list').entries].map(([name, { kind }]) => ({ name, directory: kind === 'directory' }));
  }

  readFile(path: string): Buffer {
    this.operate('read', path);
    const file = this.file(path);
    if (file === undefined) throw new StorageFailure('read', path, this.find(path) === undefined ? 'ENOENT' : 'EISDIR');
    return Buffer.from(file.bytes);
  }

  writeFile(path: string, content: Buffer | string): void {
    this.operate('write', path);
    const file = this.file(path) ?? this.create(path);
    this.truncate(file, 0);
    this.write(file, 0, Buffer.from(content));
  }

  async replaceFile(path: string, content: Buffer | string): Promise<void> {
    const temporary = `${path}.tmp`;
    this.writeFile(temporary, content);
    const file = this.open(temporary, 'write');
    await file.sync();
    file.close();
    this.rename(temporary, path);
    await this.syncDirectory(split(path)[0]);
  }

  makeDirectory(path: string): boolean {
    this.operate('make directory', path);
    const [parent] = split(path);
    if (path === '' || this.find(path)?.kind === 'directory') return false;
    if (parent !== '') this.makeDirectory(parent);
    if (this.find(path) !== undefined) throw new StorageFailure('make directory', path, 'EEXIST');
    this.link(path, newDirectory(), 'make directory');
    return true;
  }

  rename(from: string, to: string): void {
    this.operate('rename', from);
    const node = this.find(from);
    if (node === undefined) throw new StorageFailure('rename', from, 'ENOENT');
    const [parent, name] = split(from);
    const [newParent, newName] = split(to);
    if (parent !== newParent) throw new Error(`rename of ${from} to another directory, ${to}`);
    changeEntries(this.directory(parent, 'rename'), [
      [name, undefined],
      [newName, node],
    ]);
  }

  busy = (directory: string): Promise<void> | undefined =>
    [...this.pathByPause].find(([, path]) => path.startsWith(`${directory}/`))?.[0];

  hardLink(from: string, to: string): boolean {
    this.operate('link', from);
    if (from.startsWith(SHARED) || to.startsWith(SHARED)) return false;
    const file = this.file(from);
    if (file === undefined || this.find(to) !== undefined) throw new StorageFailure('link', from, file ? 'EEXIST' : 'ENOENT');
    file.wasLinked = true;
    this.link(to, file, 'link');
    return true;
  }

  setModified(path: string, modifiedMs: number): void {
    this.operate('set the time', path);
    const content = this.file(path);
    if (content === undefined) throw new StorageFailure('set the time', path, 'ENOENT');
    content.modifiedMs = modifiedMs;
  }

  remove(path: string): void {
    this.removeFile(path);
  }

  private removeFile(path: string): void {
    this.operate('remove', path);
    if (this.file(path) !== undefined) this.link(path, undefined, 'remove');
  }

  removeLater(path: string): Promise<void> {
    if (this.hooks.isRemovalSlow !== true) return this.removeTree(path);
    return this.pause('remove', path).then(() => this.removeTree(path));
  }

  /** Removes files one by one, like the real implementation, so that a power failure can interrupt the removal. */
  private async removeTree(path: string): Promise<void> {
    const node = this.find(path);
    if (node?.kind !== 'directory') return this.removeFile(path);
    this.operate('remove', path);
    for (const name of [...node.entries.keys()]) await this.removeTree(`${path}/${name}`);
    this.link(path, undefined, 'remove');
  }

  async syncDirectory(path: string): Promise<void> {
    this.operate('sync', path);
    const directory = this.directory(path, 'sync');
    const synced = new Map(directory.entries);
    const last = directory.changes.at(-1);
    await this.pause('sync', path);
    if (this.dead) throw new StorageFailure('sync', path, 'DEAD');
    const rest = changesAfter(directory.changes, last);
    if (rest === undefined) return;
    directory.synced = synced;
    directory.changes = rest;
  }

  /** As the command `sync` does. With `directory`, it stores only the names. */
  syncEverything(onlyKind?: 'directory', node: Node = this.root): void {
    if (node.kind !== (onlyKind ?? node.kind)) return;

    node.changes = [];
    if (node.kind === 'file') return void (node.synced = node.bytes);

    node.synced = new Map(node.entries);
    for (const entry of node.entries.values()) this.syncEverything(onlyKind, entry);
  }

  /** As the system does on its own. No hook sees it. */
  writeBack(path: string): void {
    const node = this.file(path);
    if (node !== undefined) this.syncEverything(undefined, node);
  }

  /** A folder of the root is gone for good. No hook sees it. */
  unmount(path: string): void {
    this.link(path, undefined, 'remove');
    Object.assign(this.root, { synced: new Map(this.root.entries), changes: [] });
  }

  space(): { totalBytes: number; usableBytes: number } {
    return { totalBytes: 2 ** 40, usableBytes: 2 ** 39 };
  }

  lock(path: string): Promise<(() => void) | undefined> {
    if (this.file(path) === undefined) this.create(path);
    if (this.locks.has(path)) return Promise.resolve(undefined);
    this.locks.add(path);
    return Promise.resolve(() => void this.locks.delete(path));
  }

  crash(random: Random, hooks: FakeFilesHooks = {}): FakeFiles {
    const next = this.imagineCrash(random, hooks);
    this.dead = true;
    return next;
  }

  imagineCrash(random: Random, hooks: FakeFilesHooks = {}): FakeFiles {
    return this.successor(hooks, afterPowerCut(this.root, random));
  }

  kill(hooks: FakeFilesHooks = {}): FakeFiles {
    const next = this.successor(hooks, afterDeath(this.root));
    this.dead = true;
    return next;
  }

  /** Returns another disk with the same content. */
  copy(hooks: FakeFilesHooks = {}): FakeFiles {
    return this.successor(hooks, afterDeath(this.root));
  }

  private successor(hooks: FakeFilesHooks, root: DirectoryNode): FakeFiles {
    const next = new FakeFiles(this.now, hooks);
    next.nextInode = this.nextInode;
    next.root = root;
    next.shared = this.shared;
    return next;
  }
}
