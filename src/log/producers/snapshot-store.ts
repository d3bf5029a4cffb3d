/**
 * The `.snapshot` files in a log's directory, each named by the offset of its producer state.
 *
 * Invariants: `offsets` lists the valid files and the snapshot in memory, ascending; files are
 * written as a whole and without a sync; a corrupt file is removed when it is loaded. Source:
 * Apache Kafka's ProducerStateManager.
 */
import type { Files } from '../../world/files.ts';
import { syncFile } from '../files/opened-file.ts';
import type { ProducerEntry } from './producer-entry.ts';
import { encodeProducerSnapshot, parseProducerSnapshot } from './snapshot-format.ts';
import {
  parseOffsetFromFileName,
  formatOffsetAsFileNamePrefix,
  SNAPSHOT_SUFFIX,
} from '../segments/segment-names.ts';

const parseSnapshotOffsets = (fileNames: readonly string[]): number[] =>
  fileNames
    .filter((name) => name.endsWith(SNAPSHOT_SUFFIX))
    .flatMap((name) => parseOffsetFromFileName(name) ?? [])
    .toSorted((a, b) => a - b);

const NO_OFFSETS: readonly number[] = [];

interface Snapshot {
  readonly offset: number;
  readonly entries: readonly ProducerEntry[];
}

export class ProducerSnapshots {
  readonly #files: Files;
  #directory: string;
  #offsets: readonly number[];
  /**
   * Offsets of snapshots that `invalidateAfter` has withdrawn. Their files still exist, but are not
   * loaded.
   */
  #invalidatedOffsets = NO_OFFSETS;
  #inMemorySnapshot: Snapshot | undefined;

  /** `fileNames`: the files of the directory. */
  constructor(files: Files, directory: string, fileNames: readonly string[]) {
    this.#files = files;
    this.#directory = directory;
    this.#offsets = parseSnapshotOffsets(fileNames);
  }

  relocate(directory: string): void {
    this.#directory = directory;
  }

  get latestOffset(): number | undefined {
    return this.#offsets[this.#offsets.length - 1];
  }

  #pathOf(offset: number): string {
    return `${this.#directory}/${formatOffsetAsFileNamePrefix(offset)}${SNAPSHOT_SUFFIX}`;
  }

  /** Writes the snapshot without a sync, and returns its path. */
  write(offset: number, entries: Iterable<ProducerEntry>): string {
    const path = this.#pathOf(offset);
    const content = encodeProducerSnapshot(entries);
    const isFileUpToDate =
      this.#invalidatedOffsets.includes(offset) && this.#files.readFile(path).equals(content);
    if (!isFileUpToDate) this.#files.writeFile(path, content);

    this.#clearInvalidation(offset);
    this.#registerOffset(offset);
    return path;
  }

  /**
   * Keeps a snapshot in memory until `dropInMemorySnapshot`, for a caller that reads it again soon.
   */
  keepInMemory(offset: number, entries: Iterable<ProducerEntry>): void {
    this.dropInMemorySnapshot();
    this.#inMemorySnapshot = { offset, entries: [...entries] };
    this.#registerOffset(offset);
  }

  dropInMemorySnapshot(): void {
    if (this.#inMemorySnapshot !== undefined) this.#unregisterOffset(this.#inMemorySnapshot.offset);
  }

  #registerOffset(offset: number): void {
    if (!this.#offsets.includes(offset)) {
      this.#offsets = [...this.#offsets, offset].toSorted((a, b) => a - b);
    }
  }

  /** Undefined if there is no valid snapshot at this offset. */
  read(offset: number): readonly ProducerEntry[] | undefined {
    if (this.#inMemorySnapshot?.offset === offset) return this.#inMemorySnapshot.entries;
    if (!this.#offsets.includes(offset)) return undefined;

    const content = this.#files.readFile(this.#pathOf(offset));
    return parseProducerSnapshot(content);
  }

  /**
   * The newest valid snapshot; undefined if there is none. Removes corrupt snapshots that are
   * newer.
   */
  readLatest(): Snapshot | undefined {
    for (;;) {
      const offset = this.latestOffset;
      if (offset === undefined) return undefined;

      const entries = this.read(offset);
      if (entries !== undefined) return { offset, entries };
      this.remove(offset);
    }
  }

  #unregisterOffset(offset: number): void {
    this.#offsets = this.#offsets.filter((snapshotOffset) => snapshotOffset !== offset);
    if (this.#inMemorySnapshot?.offset === offset) this.#inMemorySnapshot = undefined;
  }

  #clearInvalidation(offset: number): void {
    if (this.#invalidatedOffsets.includes(offset)) {
      this.#invalidatedOffsets = this.#invalidatedOffsets.filter(
        (invalidatedOffset) => invalidatedOffset !== offset,
      );
    }
  }

  remove(offset: number): void {
    this.#unregisterOffset(offset);
    this.#clearInvalidation(offset);
    this.#files.remove(this.#pathOf(offset));
  }

  removeAll(): void {
    for (const offset of [...this.#offsets, ...this.#invalidatedOffsets]) this.remove(offset);
  }

  /**
   * Removes the snapshots outside (logStartOffset, logEndOffset]. A snapshot beyond the log end
   * lists batches that the log has lost, and would make their retries look like duplicates.
   */
  removeOutsideRange(logStartOffset: number, logEndOffset: number): void {
    for (const offset of this.#offsets) {
      if (offset > logEndOffset || offset <= logStartOffset) this.remove(offset);
    }
  }

  /**
   * Removes the snapshots that are not at the start of a segment. Keeps the newest of them if it is
   * newer than every segment, since a clean shutdown has written it.
   */
  removeStraySnapshots(segmentBaseOffsets: readonly number[]): void {
    const baseOffsets = new Set(segmentBaseOffsets);
    const maxBaseOffset = Math.max(...segmentBaseOffsets);
    const strayOffsets = this.#offsets.filter((offset) => !baseOffsets.has(offset));
    const newestStrayOffset = strayOffsets[strayOffsets.length - 1];

    for (const offset of strayOffsets) {
      if (offset !== newestStrayOffset || offset < maxBaseOffset) this.remove(offset);
    }
  }

  /**
   * Treats snapshots above `offset` as removed, since the log is replayed from there. Their files
   * stay until `removeInvalidatedFiles`: most would be written again with the same content, which
   * would delay the startup of thousands of logs.
   */
  invalidateAfter(offset: number): void {
    const laterOffsets = this.#offsets.filter((snapshotOffset) => snapshotOffset > offset);
    if (laterOffsets.length === 0) return;

    this.#invalidatedOffsets = [...this.#invalidatedOffsets, ...laterOffsets];
    for (const invalidatedOffset of laterOffsets) this.#unregisterOffset(invalidatedOffset);
  }

  /** Whether there are snapshots above `offset`, including those that are treated as removed. */
  hasSnapshotsAfter(offset: number): boolean {
    return [...this.#offsets, ...this.#invalidatedOffsets].some(
      (snapshotOffset) => snapshotOffset > offset,
    );
  }

  /** Makes the files and their removals durable. */
  async sync(): Promise<void> {
    for (const offset of this.#offsets) await syncFile(this.#files, this.#pathOf(offset));
    await this.#files.syncDirectory(this.#directory);
  }

  /** Removes the files of snapshots that are treated as removed. Returns whether there were any. */
  removeInvalidatedFiles(): boolean {
    const removedOffsets = this.#invalidatedOffsets;
    this.#invalidatedOffsets = NO_OFFSETS;
    for (const offset of removedOffsets) this.#files.remove(this.#pathOf(offset));
    return removedOffsets.length > 0;
  }

  /**
   * Forgets the snapshot and returns its path, for the caller to rename and delete. Undefined if
   * there is none.
   */
  detachSnapshotFile(offset: number): string | undefined {
    if (!this.#offsets.includes(offset)) return undefined;
    this.#unregisterOffset(offset);
    return this.#pathOf(offset);
  }
}
