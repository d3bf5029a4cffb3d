/**
 * The start offset of each leader epoch. Followers use these offsets to find where their log
 * diverges from the leader's (KIP-101, KIP-279).
 *
 * Invariants: epochs and start offsets both rise. `save` writes changes to the file
 * `leader-epoch-checkpoint` in the background. It is called after the first record of an epoch and
 * after truncations, but not when a leader is elected. An epoch without records is dropped on the
 * next startup anyway, and writing the files of thousands of partitions would delay startup by
 * seconds. (Apache Kafka writes the file when a leader is elected.) The recovery point does not
 * pass an epoch that is missing in the file. Source: Apache Kafka's LeaderEpochFileCache.
 */
import { type Files, StorageFailure } from '../world/files.ts';
import { formatCheckpoint, readCheckpoint } from './files/checkpoint-file.ts';

export const LEADER_EPOCH_FILE = 'leader-epoch-checkpoint';

export interface EpochEntry {
  readonly epoch: number;
  readonly startOffset: number;
}

export interface LeaderEpochEndOffset {
  readonly leaderEpoch: number;
  readonly endOffset: number;
}

const UNKNOWN_EPOCH_END_OFFSET: LeaderEpochEndOffset = { leaderEpoch: -1, endOffset: -1 };

const NO_ENTRIES: readonly EpochEntry[] = [];

export class LeaderEpochs {
  readonly #files: Files;
  #directory: string;
  #epochEntries: readonly EpochEntry[] = NO_ENTRIES;
  #pendingWrite: Promise<void> | undefined;
  /** True if the entries have changes that no write of the file has picked up yet. */
  #isDirty = false;
  #failure: StorageFailure | undefined;
  #failureHandler: { fail(failure: StorageFailure): void } | undefined;

  /** `fileMayExist`: false if the caller knows that the file does not exist. */
  constructor(files: Files, directory: string, fileMayExist = true) {
    this.#files = files;
    this.#directory = directory;
    if (!fileMayExist) return;

    for (const [epoch, startOffset] of readCheckpoint(files, this.#path) ?? []) {
      this.#insert({ epoch: Number(epoch), startOffset: Number(startOffset) });
    }
  }

  get #path(): string {
    return `${this.#directory}/${LEADER_EPOCH_FILE}`;
  }

  /** Call it after the directory is renamed. No save may be running: see `waitUntilSaved`. */
  relocate(directory: string): void {
    this.#directory = directory;
  }

  get isSaving(): boolean {
    return this.#pendingWrite !== undefined;
  }

  entries(): readonly EpochEntry[] {
    return this.#epochEntries;
  }

  get earliestEntry(): EpochEntry | undefined {
    return this.#epochEntries[0];
  }

  get latestEntry(): EpochEntry | undefined {
    return this.#epochEntries[this.#epochEntries.length - 1];
  }

  /** -1 if there is no entry. */
  get latestEpoch(): number {
    return this.latestEntry?.epoch ?? -1;
  }

  /** Notes that `epoch` begins at `startOffset`, and removes conflicting entries. */
  assign(epoch: number, startOffset: number): void {
    const { latestEntry } = this;
    const isAlreadyAssigned =
      latestEntry !== undefined &&
      latestEntry.epoch === epoch &&
      startOffset >= latestEntry.startOffset;
    if (isAlreadyAssigned) return;

    if (this.#insert({ epoch, startOffset })) this.#isDirty = true;
  }

  #insert(entry: EpochEntry): boolean {
    // A damaged file may give NaN, which fails these comparisons, too.
    const isValid = entry.epoch >= 0 && entry.startOffset >= 0;
    if (!isValid) return false;

    // Conflicting entries are dropped. The look-ups rely on rising epochs and offsets, and would
    // otherwise tell a follower to truncate at a wrong offset.
    let retainedCount = this.#epochEntries.length;
    while (retainedCount > 0) {
      const lastEntry = this.#epochEntries[retainedCount - 1];
      if (lastEntry === undefined) break;
      if (lastEntry.epoch <= entry.epoch && lastEntry.startOffset < entry.startOffset) break;
      retainedCount--;
    }

    const retainedEntries = this.#epochEntries.slice(0, retainedCount);
    const hasEpoch = retainedEntries.at(-1)?.epoch === entry.epoch;
    this.#epochEntries = hasEpoch ? retainedEntries : retainedEntries.concat([entry]);
    return true;
  }

  truncateFromEnd(endOffset: number): void {
    const retainedEntries = this.#epochEntries.filter((entry) => entry.startOffset < endOffset);
    if (retainedEntries.length === this.#epochEntries.length) return;

    this.#epochEntries = retainedEntries;
    this.#isDirty = true;
  }

  /**
   * Removes the epochs that end at or below `startOffset`. The epoch that contains `startOffset`
   * now begins at this offset.
   */
  truncateFromStart(startOffset: number): void {
    const entriesUpToStart = this.#epochEntries.filter((entry) => entry.startOffset <= startOffset);
    const lastEntry = entriesUpToStart[entriesUpToStart.length - 1];
    if (lastEntry === undefined) return;
    if (entriesUpToStart.length === 1 && lastEntry.startOffset === startOffset) return;

    this.#epochEntries = [
      { epoch: lastEntry.epoch, startOffset },
      ...this.#epochEntries.slice(entriesUpToStart.length),
    ];
    this.#isDirty = true;
  }

  clear(): void {
    if (this.#epochEntries.length === 0) return;
    this.#epochEntries = NO_ENTRIES;
    this.#isDirty = true;
  }

  /** The epoch of the record at `offset`; -1 if unknown. */
  findEpochForOffset(offset: number): number {
    return this.#epochEntries.findLast(({ startOffset }) => startOffset <= offset)?.epoch ?? -1;
  }

  /** The largest epoch at or below `epoch` and its end offset; {-1, -1} if unknown. */
  findEpochEndOffset(epoch: number, logEndOffset: number): LeaderEpochEndOffset {
    if (epoch === UNKNOWN_EPOCH_END_OFFSET.leaderEpoch) return UNKNOWN_EPOCH_END_OFFSET;
    if (epoch === this.latestEpoch) return { leaderEpoch: epoch, endOffset: logEndOffset };

    const nextEntryIndex = this.#epochEntries.findIndex((entry) => entry.epoch > epoch);
    const nextEntry = this.#epochEntries[nextEntryIndex];
    if (nextEntry === undefined) return UNKNOWN_EPOCH_END_OFFSET;

    const floorEntry = this.#epochEntries[nextEntryIndex - 1];
    return { leaderEpoch: floorEntry?.epoch ?? epoch, endOffset: nextEntry.startOffset };
  }

  /** Reports a failed save to `failureHandler`, even if it failed before this call. */
  setFailureHandler(failureHandler: { fail(failure: StorageFailure): void }): void {
    this.#failureHandler = failureHandler;
    if (this.#failure !== undefined) failureHandler.fail(this.#failure);
  }

  save(): void {
    if (this.#isDirty) this.#pendingWrite ??= this.#write();
  }

  async #write(): Promise<void> {
    try {
      while (this.#isDirty) {
        this.#isDirty = false;
        const lines = this.#epochEntries.map(({ epoch, startOffset }) => `${epoch} ${startOffset}`);
        await this.#files.replaceFile(this.#path, formatCheckpoint(lines));
      }
    } catch (error) {
      if (!(error instanceof StorageFailure)) throw error;
      this.#failure = error;
      this.#failureHandler?.fail(error);
    } finally {
      // Clear the promise in the same step as the last check of `#isDirty`. A `save` in between
      // would otherwise start no new write.
      this.#pendingWrite = undefined;
    }
  }

  /** Resolves when the changes of the last `save` are in the file. */
  async waitUntilSaved(): Promise<void> {
    await this.#pendingWrite;
  }
}
