/**
 * Makes any disk case-insensitive, like those of Windows and macOS: `Orders` and `orders` are the same file, which keeps the
 * spelling with which it was created.
 */
import type { FileStat, Files, OpenFile, OpenMode } from '../../src/world/files.ts';

export class FoldingFiles implements Files {
  readonly #files: Files;

  constructor(files: Files) {
    this.#files = files;
  }

  /** Returns the path with the spelling that its existing parts have on the disk. */
  #found(path: string): string {
    const end = path.lastIndexOf('/');
    if (end <= 0 || this.#files.stat(path) !== undefined) return path;
    const parent = this.#found(path.slice(0, end));
    const name = path.slice(end + 1);
    if (this.#files.stat(parent)?.directory !== true) return `${parent}/${name}`;
    const same = this.#files.list(parent).find((entry) => entry.name.toLowerCase() === name.toLowerCase());
    return `${parent}/${same?.name ?? name}`;
  }

  open(path: string, mode: OpenMode): OpenFile {
    return this.#files.open(this.#found(path), mode);
  }

  stat(path: string): FileStat | undefined {
    return this.#files.stat(this.#found(path));
  }

  realPath(path: string): string {
    return this.#files.realPath(this.#found(path));
  }

  list(path: string): readonly { readonly name: string; readonly directory: boolean }[] {
    return this.#files.list(this.#found(path));
  }

  readFile(path: string): Buffer {
    return this.#files.readFile(this.#found(path));
  }

  writeFile(path: string, content: Buffer | string): void {
    this.#files.writeFile(this.#found(path), content);
  }

  replaceFile(path: string, content: Buffer | string): Promise<void> {
    return this.#files.replaceFile(this.#found(path), content);
  }

  makeDirectory(path: string): boolean {
    return this.#files.makeDirectory(this.#found(path));
  }

  /** Renames a file. The new name may differ only in upper and lower case. */
  rename(from: string, to: string): void {
    const target = this.#found(to);
    this.#files.rename(this.#found(from), target === this.#found(from) ? to : target);
  }

  busy = (): undefined => undefined;
  hardLink = (): boolean => false;

  setModified(path: string, modifiedMs: number): void {
    this.#files.setModified(this.#found(path), modifiedMs);
  }

  remove(path: string): void {
    this.#files.remove(this.#found(path));
  }

  removeLater(path: string): Promise<void> {
    return this.#files.removeLater(this.#found(path));
  }

  syncDirectory(path: string): Promise<void> {
    return this.#files.syncDirectory(this.#found(path));
  }

  space(path: string): { readonly totalBytes: number; readonly usableBytes: number } {
    return this.#files.space(this.#found(path));
  }

  lock(path: string): Promise<(() => void) | undefined> {
    return this.#files.lock(this.#found(path));
  }
}
