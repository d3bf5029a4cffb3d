/** Fills in the optional members of the files that a program passes, and converts their errors to StorageFailures. */
import {
  type FileStat,
  type Files,
  type GivenFile,
  type GivenFiles,
  type OpenFile,
  type OpenMode,
  StorageFailure,
} from './files.ts';
import { failure } from './node-failures.ts';

const asFailure = (operation: string, path: string, error: unknown): StorageFailure =>
  error instanceof StorageFailure ? error : failure(operation, path, error);

function now<T>(operation: string, path: string, run: () => T): T {
  try {
    return run();
  } catch (error) {
    throw asFailure(operation, path, error);
  }
}

async function later<T>(operation: string, path: string, run: () => Promise<T>): Promise<T> {
  try {
    return await run();
  } catch (error) {
    throw asFailure(operation, path, error);
  }
}

export function givenFiles(files: GivenFiles): Files {
  return {
    open: (path: string, mode: OpenMode): OpenFile => givenFile(now('open', path, () => files.open(path, mode))),
    stat: (path: string): FileStat | undefined => now('stat', path, () => files.stat(path)),
    realPath: (path) => now('resolve', path, () => files.realPath(path)),
    list: (path) => now('list', path, () => files.list(path)),
    readFile: (path) => now('read', path, () => files.readFile(path)),
    writeFile: (path, content) => now('write', path, () => files.writeFile(path, content)),
    replaceFile: (path, content, readers) => later('replace', path, () => files.replaceFile(path, content, readers)),
    makeDirectory: (path) => now('make directory', path, () => files.makeDirectory(path)) !== false,
    rename: (from, to) => now('rename', from, () => files.rename(from, to)),
    busy: (directory) => files.busy?.(directory),
    hardLink: (from, to) => now('link', from, () => files.hardLink?.(from, to) ?? false),
    setModified: (path, modifiedMs) => now('set the time', path, () => files.setModified(path, modifiedMs)),
    remove: (path) => now('remove', path, () => files.remove(path)),
    removeLater: (path) => later('remove', path, () => files.removeLater(path)),
    syncDirectory: (path) => later('sync', path, () => files.syncDirectory(path)),
    space: (path) => now('space', path, () => files.space(path)),
    lock: (path) => later('lock', path, () => files.lock(path)),
  };
}

function givenFile(file: GivenFile): OpenFile {
  const { path } = file;
  return {
    path,
    size: () => now('size', path, () => file.size()),
    read: (target, position) => now('read', path, () => file.read(target, position)),
    readLater: (target, position) => later('read', path, () => file.readLater(target, position)),
    isInMemory: (position, size) => now('read', path, () => file.isInMemory(position, size)),
    cacheLater: (position, size) => later('read', path, async () => (await file.cacheLater?.(position, size)) ?? false),
    write: (chunks, position) => now('write', path, () => file.write(chunks, position)),
    truncate: (size) => now('truncate', path, () => file.truncate(size)),
    sync: () => later('sync', path, () => file.sync()),
    close: () => now('close', path, () => file.close()),
  };
}
