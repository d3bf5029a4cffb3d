/**
 * The `.snapshot` files in a log's directory, each named by the offset of its producer state.
 *
 * Invariants: `offsets` lists the valid files and the snapshot in memory, ascending; files are written as a whole and without a
 * sync; a corrupt file is removed when it is loaded. Source: Apache Kafka's ProducerStateManager.
 */
import type { Files } from '../world/files.ts';
import { syncFile } from './opened-file.ts';
import type { ProducerEntry } from './producer-entry.ts';
import { formatProducerSnapshot, parseProducerSnapshot } from './producer-snapshot.ts';
import { offsetOfName, paddedOffset, SNAPSHOT_SUFFIX } from './segment-names.ts';

const offsetsOf = (names: readonly string[]): number[] =>
  names.flatMap((name) => (name.endsWith(SNAPSHOT_SUFFIX) ? (offsetOfName(name) ?? []) : [])).toSorted((a, b) => a - b);

const NO_OFFSETS: readonly number[] = [];

interface Snapshot {
  readonly offset: number;
  readonly entries: readonly ProducerEntry[];
}

export class ProducerSnapshots {
  private readonly files: Files;
  private directory: string;
  private offsets: readonly number[];
  /** Offsets of files that still exist but are treated as removed: see `doubtBehind`. */
  private doubted = NO_OFFSETS;
  private held: Snapshot | undefined;

  /** `names`: the files of the directory. */
  constructor(files: Files, directory: string, names: readonly string[]) {
    this.files = files;
    this.directory = directory;
    this.offsets = offsetsOf(names);
  }

  relocate(directory: string): void {
    this.directory = directory;
  }

  get latestOffset(): number | undefined {
    return this.offsets[this.offsets.length - 1];
  }

  private pathOf(offset: number): string {
    return `${this.directory}/${paddedOffset(offset)}${SNAPSHOT_SUFFIX}`;
  }

  /** Writes the snapshot without a sync, and returns its path. */
  write(offset: number, entries: Iterable<ProducerEntry>): string {
    const path = this.pathOf(offset);
    const content = formatProducerSnapshot(entries);
    const isThere = this.doubted.includes(offset) && this.files.readFile(path).equals(content);
    if (!isThere) this.files.writeFile(path, content);
    this.doubtNoMore(offset);
    this.know(offset);
    return path;
  }

  /** Keeps a snapshot in memory until `dropHeld`, for a caller that reads it again soon. */
  hold(offset: number, entries: Iterable<ProducerEntry>): void {
    this.dropHeld();
    this.held = { offset, entries: [...entries] };
    this.know(offset);
  }

  dropHeld(): void {
    if (this.held !== undefined) this.forget(this.held.offset);
  }

  private know(offset: number): void {
    if (!this.offsets.includes(offset)) this.offsets = [...this.offsets, offset].toSorted((a, b) => a - b);
  }

  /** Undefined if there is no valid snapshot at this offset. */
  read(offset: number): readonly ProducerEntry[] | undefined {
    if (this.held?.offset === offset) return this.held.entries;
    return this.offsets.includes(offset) ? parseProducerSnapshot(this.files.readFile(this.pathOf(offset))) : undefined;
  }

  /** The newest valid snapshot; undefined if there is none. Removes corrupt snapshots that are newer. */
  readLatest(): Snapshot | undefined {
    for (;;) {
      const offset = this.latestOffset;
      if (offset === undefined) return undefined;
      const entries = this.read(offset);
      if (entries !== undefined) return { offset, entries };
      this.remove(offset);
    }
  }

  private forget(offset: number): void {
    this.offsets = this.offsets.filter((known) => known !== offset);
    if (this.held?.offset === offset) this.held = undefined;
  }

  private doubtNoMore(offset: number): void {
    if (this.doubted.includes(offset)) this.doubted = this.doubted.filter((doubted) => doubted !== offset);
  }

  remove(offset: number): void {
    this.forget(offset);
    this.doubtNoMore(offset);
    this.files.remove(this.pathOf(offset));
  }

  removeAll(): void {
    for (const offset of [...this.offsets, ...this.doubted]) this.remove(offset);
  }

  /** Removes the snapshots outside (logStartOffset, logEndOffset]. */
  removeOutside(logStartOffset: number, logEndOffset: number): void {
    for (const offset of this.offsets) if (offset > logEndOffset || offset <= logStartOffset) this.remove(offset);
  }

  /** Keeps the newest snapshot if it is newer than every segment, since a clean shutdown has written it. */
  removeStrays(segmentBaseOffsets: readonly number[]): void {
    const bases = new Set(segmentBaseOffsets);
    const newestBase = Math.max(...segmentBaseOffsets);
    const strays = this.offsets.filter((offset) => !bases.has(offset));
    const newest = strays[strays.length - 1];
    for (const offset of strays) if (offset !== newest || offset < newestBase) this.remove(offset);
  }

  /**
   * Treats snapshots above `offset` as removed, since the log is replayed from there. Their files stay until `removeDoubted`:
   * most would be written again with the same content, which would delay the startup of thousands of logs.
   */
  doubtBehind(offset: number): void {
    const behind = this.offsets.filter((known) => known > offset);
    if (behind.length === 0) return;
    this.doubted = [...this.doubted, ...behind];
    for (const doubted of behind) this.forget(doubted);
  }

  /** Whether there are snapshots above `offset`, including those that are treated as removed. */
  reachBehind(offset: number): boolean {
    return [...this.offsets, ...this.doubted].some((known) => known > offset);
  }

  /** Makes the files and their removals durable. */
  async sync(): Promise<void> {
    for (const offset of this.offsets) await syncFile(this.files, this.pathOf(offset));
    await this.files.syncDirectory(this.directory);
  }

  /** Removes the files of snapshots that are treated as removed. Returns whether there were any. */
  removeDoubted(): boolean {
    const gone = this.doubted;
    this.doubted = NO_OFFSETS;
    for (const offset of gone) this.files.remove(this.pathOf(offset));
    return gone.length > 0;
  }

  /** Forgets the snapshot and returns its path, for the caller to rename and delete. Undefined if there is none. */
  release(offset: number): string | undefined {
    if (!this.offsets.includes(offset)) return undefined;
    this.forget(offset);
    return this.pathOf(offset);
  }
}
