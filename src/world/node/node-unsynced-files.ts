/** The file system without syncs, for data that is not needed after this process ends. */
import { type OpenFile, type OpenMode, TEMPORARY_SUFFIX } from '../files.ts';
import { NodeFiles } from './node-files.ts';

const RESOLVED_PROMISE = Promise.resolve();

export class NodeUnsyncedFiles extends NodeFiles {
  override open(path: string, mode: OpenMode): OpenFile {
    const file = super.open(path, mode);
    file.sync = () => RESOLVED_PROMISE;
    return file;
  }

  /**
   * Writes a temporary file and renames it, without a sync. Readers see the file change atomically.
   */
  override async replaceFile(
    path: string,
    content: Buffer | string,
    readableBy?: 'owner',
  ): Promise<void> {
    const temporaryPath = path + TEMPORARY_SUFFIX;
    this.writeFile(temporaryPath, content, readableBy);
    this.rename(temporaryPath, path);
  }

  override syncDirectory(): Promise<void> {
    return RESOLVED_PROMISE;
  }
}
