/** A metadata log in memory, which loses unsynced records in a power failure. */
import type { VoterSetFromLog, QuorumLog } from '../../../src/machine/quorum/contract.ts';
import type { EndOffsetAndEpoch, Voter } from '../../../src/machine/quorum/messages.ts';

/** One object stands for a record in all logs, so two logs agree up to an offset if they have the same object there. */
export interface Entry {
  readonly offset: number;
  readonly epoch: number;
  readonly previous: Entry | undefined;
  /** The last Voters record up to here. */
  readonly voters: VoterSetFromLog | undefined;
  /** The last LeaderChange record up to here. */
  readonly leaderChange: { readonly offset: number; readonly voterIds: readonly number[] } | undefined;
}

export class SimulatedLog implements QuorumLog {
  /** Includes the records before `startOffset`, which stand for the contents of the snapshot. */
  entries: Entry[] = [];
  startOffset = 0;
  syncedOffset = 0;
  snapshot: EndOffsetAndEpoch | undefined;
  /** While a snapshot replaces the log, the log looks empty. */
  isReplacing = false;
  readonly #formatted: VoterSetFromLog | undefined;

  constructor(initialVoters?: readonly Voter[]) {
    this.#formatted = initialVoters && { voters: initialVoters, offset: -1 };
  }

  get last(): Entry | undefined {
    return this.entries[this.entries.length - 1];
  }

  get endOffset(): number {
    return this.isReplacing ? 0 : this.entries.length;
  }

  get lastEpoch(): number {
    return this.isReplacing ? 0 : (this.last?.epoch ?? 0);
  }

  get voters(): VoterSetFromLog | undefined {
    return this.last?.voters ?? this.#formatted;
  }

  get leaderChangeVoterIds(): readonly number[] {
    const change = this.last?.leaderChange;
    return change !== undefined && change.offset >= (this.snapshot?.endOffset ?? 0) ? change.voterIds : [];
  }

  /** Like the real log, it knows only the epochs from the start offset on, or the snapshot's epoch if no record is left. */
  endOffsetForEpoch(epoch: number): { leaderEpoch: number; endOffset: number } {
    if (epoch === this.lastEpoch) return { leaderEpoch: epoch, endOffset: this.endOffset };
    if (epoch > this.lastEpoch) return { leaderEpoch: -1, endOffset: -1 };
    const found = this.entries.findLast((entry) => entry.epoch <= epoch);
    if (found === undefined || found.offset < this.startOffset) return { leaderEpoch: epoch, endOffset: this.startOffset };
    return { leaderEpoch: found.epoch, endOffset: found.offset + 1 };
  }

  append(epoch: number, { voters, voterIds }: { voters?: readonly Voter[]; voterIds?: readonly number[] } = {}): void {
    const previous = this.last;
    const offset = this.entries.length;
    this.entries.push({
      offset,
      epoch,
      previous,
      voters: voters === undefined ? previous?.voters : { voters, offset },
      leaderChange: voterIds === undefined ? previous?.leaderChange : { offset, voterIds },
    });
  }

  truncate(offset: number): void {
    this.entries.length = Math.min(offset, this.entries.length);
    this.syncedOffset = Math.min(offset, this.syncedOffset);
  }

  takeSnapshot(endOffset: number, deletesLog: boolean): void {
    const last = this.entries[endOffset - 1];
    if (last === undefined) return;
    this.snapshot = { epoch: last.epoch, endOffset };
    if (deletesLog) this.startOffset = endOffset;
  }

  replaceBy(entries: readonly Entry[]): void {
    this.entries = [...entries];
    this.syncedOffset = entries.length;
    this.isReplacing = false;
    this.takeSnapshot(entries.length, true);
  }
}
