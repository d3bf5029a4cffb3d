/**
 * Notices that another program has changed the file to which a log appends, as `cp -a backup/. data`
 * does. Writes still succeed then, but no later start finds their records.
 *
 * A check before each write would add a system call to each Produce. So a busy directory checks one
 * write in each interval, and each log at least once a second.
 */
import { type OpenFile, StorageFailure } from '../../world/files.ts';
import { LENGTH_POSITION } from '../../wire/record-batch.ts';
import type { Segment } from '../segments/segment.ts';

const DIRECTORY_INTERVAL_MS = 5;
const LOG_INTERVAL_MS = 1000;

const CHANGED_REASON =
  'another program has changed this file while Blumfeld was running; stop Blumfeld before you restore its data, and restore it into an empty directory';

/** What the checks of the logs in one directory share. */
export interface DirectoryFileChecks {
  lastCheckMs: number;
  /**
   * A backup may lack a partition, but has metadata that makes a stray of it. Does nothing if
   * `writtenSegment` is that of the metadata log.
   */
  checkMetadataLog(writtenSegment: Segment): void;
}

export class ActiveFileCheck {
  readonly #directory: DirectoryFileChecks;
  #lastCheckMs = Number.NEGATIVE_INFINITY;
  /** The segment of the last check before a write. The fields below describe it. */
  #segment: Segment | undefined;
  /** Some file systems keep an inode only while the file is open. */
  #openFile: { readonly file: OpenFile; readonly inode: number } | undefined;
  /** Where the write after that check has put its first batch. */
  #batchPosition = 0;
  #hasUncheckedWrites = false;

  constructor(directory: DirectoryFileChecks) {
    this.#directory = directory;
  }

  /** `nowMs` is a monotonic time. Throws StorageFailure. */
  checkBeforeWrite(segment: Segment, position: number, nowMs: number): void {
    const isDue =
      segment !== this.#segment ||
      nowMs - this.#directory.lastCheckMs >= DIRECTORY_INTERVAL_MS ||
      nowMs - this.#lastCheckMs >= LOG_INTERVAL_MS;
    if (!isDue) {
      this.#hasUncheckedWrites = true;
      return;
    }

    this.#directory.checkMetadataLog(segment);
    // An empty file has nothing that a copy could have cut off.
    if (position > 0) this.#checkFile(segment, position);

    this.#segment = segment;
    this.#batchPosition = position;
    this.#hasUncheckedWrites = false;
    this.#lastCheckMs = nowMs;
    this.#directory.lastCheckMs = nowMs;
  }

  /** Does nothing if the log has not been written. Throws StorageFailure. */
  check(segment: Segment, writtenSize: number): void {
    if (segment === this.#segment) this.#checkFile(segment, writtenSize);
  }

  /** Call it after a truncation of the log. */
  reset(): void {
    this.#segment = undefined;
  }

  #checkFile(segment: Segment, writtenSize: number): void {
    const { files, handles, path } = segment;
    const file = handles.getFile(path);
    const stat = files.stat(path);
    if (stat === undefined) throw new StorageFailure('write', path, 'ENOENT');

    const isReplaced = file === this.#openFile?.file && stat.inode !== this.#openFile.inode;
    const hasHole = segment === this.#segment && this.#hasHole(file);
    if (isReplaced || hasHole || stat.size !== writtenSize) {
      throw new StorageFailure('write', path, CHANGED_REASON);
    }
    this.#openFile = { file, inode: stat.inode };
  }

  /** A write behind the end of a shortened file restores its size, but leaves zeros before it. */
  #hasHole(file: OpenFile): boolean {
    if (!this.#hasUncheckedWrites) return false;

    const batchLength = Buffer.alloc(4);
    file.read(batchLength, this.#batchPosition + LENGTH_POSITION);
    return batchLength.readInt32BE() === 0;
  }
}
