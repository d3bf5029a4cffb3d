/**
 * A directory through which processes pass small files to each other. All calls are synchronous, so
 * they also work while a process exits.
 */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { isFileManagerFile } from '../../basics/file-manager-files.ts';
import { writeWholeFile } from './node-whole-file.ts';

export class SharedDirectory {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  /** Only this user can read the directory. */
  create(): void {
    fs.mkdirSync(this.path, { recursive: true, mode: 0o700 });
  }

  exists(): boolean {
    return fs.existsSync(this.path);
  }

  hasFile(name: string): boolean {
    return fs.existsSync(join(this.path, name));
  }

  listFiles(): string[] {
    return this.exists()
      ? fs.readdirSync(this.path).filter((name) => !isFileManagerFile(name))
      : [];
  }

  readFile(name: string): string {
    return fs.readFileSync(join(this.path, name), 'utf8');
  }

  /**
   * Replaces a file atomically: a reader gets the former text or the new one, even if this process
   * is killed.
   */
  replaceFile(name: string, text = ''): void {
    const path = join(this.path, name);
    writeWholeFile(`${path}.tmp`, text);
    fs.renameSync(`${path}.tmp`, path);
  }
}
