/** The in-flight records of one share partition, in the batches in which they were acquired. SPEC.md has the rules. */
import { lastAtMost } from '../../basics/binary-search.ts';
import { type Change, isFinal, RecordState } from './record-state.ts';

/** Consecutive records with the same state. */
export interface Run {
  readonly firstOffset: number;
  readonly lastOffset: number;
  state: RecordState;
  deliveryCount: number;
  /** The member that has acquired the records; empty if no member has. */
  memberId: string;
  /** When the acquisition lock expires; infinity if there is no lock. */
  lockedUntilMs: number;
  /** Set while the new state is not persisted yet. */
  change: Change | undefined;
}

export interface Batch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** Together, the runs cover the whole batch. */
  runs: readonly Run[];
  /** True if the state is tracked per record. This stays true even if all records have the same state again. */
  isSplit: boolean;
}

const NO_MEMBER = '';

export class InFlight {
  /** In ascending order of offsets. Offsets that compaction has removed may be missing. */
  readonly #batches: Batch[] = [];
  #startOffset: number;
  #endOffset: number;
  /** False if no record below the end offset can be acquired. */
  #mayHaveAvailable = false;

  constructor(startOffset: number) {
    this.#startOffset = startOffset;
    this.#endOffset = startOffset;
  }

  /** The first offset that is still in flight: all earlier records are acknowledged or archived. */
  get startOffset(): number {
    return this.#startOffset;
  }

  /** The offset of the first record that was never acquired. */
  get endOffset(): number {
    return this.#endOffset;
  }

  get size(): number {
    return this.#endOffset - this.#startOffset;
  }

  get batches(): readonly Batch[] {
    return this.#batches;
  }

  /** Number of acknowledged and archived records at or above the start offset. */
  get deliveryCompleteCount(): number {
    let count = 0;
    for (const { runs } of this.#batches) {
      for (const { firstOffset, lastOffset, state } of runs) {
        if (isFinal(state)) count += Math.max(0, lastOffset - Math.max(firstOffset, this.#startOffset) + 1);
      }
    }
    return count;
  }

  /** The offset of the first record that can be acquired. */
  get nextFetchOffset(): number {
    if (this.#mayHaveAvailable) {
      for (const { runs } of this.#batches) for (const run of runs) if (isAvailable(run)) return run.firstOffset;
      this.#mayHaveAvailable = false;
    }
    return this.#endOffset;
  }

  /** Number of records from `firstOffset` to `lastOffset` that can be acquired. */
  availableWithin(firstOffset: number, lastOffset: number): number {
    let count = Math.max(0, lastOffset - Math.max(firstOffset, this.#endOffset) + 1);
    for (const { runs } of this.within(firstOffset, lastOffset)) {
      for (const run of runs) {
        const size = Math.min(run.lastOffset, lastOffset) - Math.max(run.firstOffset, firstOffset) + 1;
        if (isAvailable(run)) count += Math.max(0, size);
      }
    }
    return count;
  }

  /** The time at which the next acquisition lock after `nowMs` expires; infinity if there is none. */
  nextLockEndMs(nowMs: number): number {
    let earliestMs = Number.POSITIVE_INFINITY;
    for (const { runs } of this.#batches) {
      for (const { lockedUntilMs } of runs) if (lockedUntilMs > nowMs) earliestMs = Math.min(earliestMs, lockedUntilMs);
    }
    return earliestMs;
  }

  /** Must be called after a record has become available. */
  noteAvailable(): void {
    this.#mayHaveAvailable = true;
  }

  within(firstOffset: number, lastOffset: number): Batch[] {
    const from = this.#indexAfter(firstOffset) - 1;
    const to = this.#indexAfter(lastOffset);
    const before = this.#batches[from];
    return this.#batches.slice(before !== undefined && before.lastOffset >= firstOffset ? from : from + 1, to);
  }

  /** The last batch that starts at or below `offset`. */
  floor(offset: number): Batch | undefined {
    return this.#batches[this.#indexAfter(offset) - 1];
  }

  /** Adds a batch, which must not overlap any other. */
  add(batch: Batch): void {
    const index = this.#indexAfter(batch.firstOffset);
    if (index === this.#batches.length) this.#batches.push(batch);
    else this.#batches.splice(index, 0, batch);
    // If compaction has removed the first records, the start offset moves to this batch.
    if (index === 0) this.#startOffset = Math.max(this.#startOffset, batch.firstOffset);
    this.#endOffset = Math.max(this.#endOffset, batch.lastOffset + 1);
  }

  remove(batch: Batch): void {
    this.#batches.splice(this.#batches.indexOf(batch), 1);
  }

  /** Archives those records of the range that are in `state`. */
  archive(firstOffset: number, lastOffset: number, state: RecordState): void {
    for (const batch of this.within(firstOffset, lastOffset)) {
      if (!batch.runs.some((run) => run.state === state)) continue;
      for (const run of runsWithin(batch, firstOffset, lastOffset)) {
        if (run.state === state) settle(run, RecordState.ARCHIVED);
      }
    }
  }

  /** Called when the log starts at `logStartOffset`. Members may still acknowledge earlier records that they have acquired. */
  startAt(logStartOffset: number): void {
    if (logStartOffset <= this.#startOffset) return;
    this.archive(0, logStartOffset - 1, RecordState.AVAILABLE);
    this.#startOffset = logStartOffset;
    this.#endOffset = Math.max(this.#endOffset, logStartOffset);
    this.advance();
  }

  /** Moves the start offset past acknowledged and archived records. */
  advance(): void {
    let done = 0;
    while (this.#batches[done]?.runs.every(isDone) === true) done++;
    if (done > 0) this.#batches.splice(0, done);
    const [first] = this.#batches;
    const rest = first === undefined ? this.#endOffset : first.runs.find((run) => !isDone(run))?.firstOffset;
    this.#startOffset = Math.max(this.#startOffset, rest ?? this.#startOffset);
  }

  #indexAfter(offset: number): number {
    const count = this.#batches.length;
    // Most requests concern the last batch.
    if ((this.#batches[count - 1]?.firstOffset ?? -1) <= offset) return count;
    return lastAtMost(count, (index) => this.#batches[index]?.firstOffset ?? 0, offset) + 1;
  }
}

export function batchOf(run: Run): Batch {
  return { firstOffset: run.firstOffset, lastOffset: run.lastOffset, runs: [run], isSplit: false };
}

export function runOf(firstOffset: number, lastOffset: number, state: RecordState, deliveryCount: number): Run {
  const lockedUntilMs = Number.POSITIVE_INFINITY;
  return { firstOffset, lastOffset, state, deliveryCount, memberId: NO_MEMBER, lockedUntilMs, change: undefined };
}

export function isAvailable({ state, change }: Run): boolean {
  return state === RecordState.AVAILABLE && change === undefined;
}

function isDone({ state, change }: Run): boolean {
  return isFinal(state) && change === undefined;
}

/** Sets the state of a run that is no longer acquired by any member. */
export function settle(run: Run, state: RecordState): void {
  run.state = state;
  run.memberId = NO_MEMBER;
  run.lockedUntilMs = Number.POSITIVE_INFINITY;
  run.change = undefined;
}

/** The runs of the batch from `firstOffset` to `lastOffset`. Splits the runs at both ends of this range if necessary. */
export function runsWithin(batch: Batch, firstOffset: number, lastOffset: number): readonly Run[] {
  if (firstOffset <= batch.firstOffset && lastOffset >= batch.lastOffset) return batch.runs;
  splitAt(batch, firstOffset);
  splitAt(batch, lastOffset + 1);
  return batch.runs.filter((run) => run.firstOffset >= firstOffset && run.lastOffset <= lastOffset);
}

/** Splits the run that contains `offset`, so that a run starts at `offset`. Does nothing if `offset` is outside the batch. */
export function splitAt(batch: Batch, offset: number): void {
  if (offset <= batch.firstOffset || offset > batch.lastOffset) return;
  batch.isSplit = true;
  const index = batch.runs.findIndex((run) => offset > run.firstOffset && offset <= run.lastOffset);
  const run = batch.runs[index];
  if (run === undefined) return;
  const parts = [
    { ...run, lastOffset: offset - 1 },
    { ...run, firstOffset: offset },
  ];
  batch.runs = [...batch.runs.slice(0, index), ...parts, ...batch.runs.slice(index + 1)];
}

/** Otherwise, a batch that is acknowledged in many steps would keep one run per step. */
export function joinRuns(batch: Batch): void {
  if (batch.runs.length < 2) return;
  const joined: Run[] = [];
  for (const run of batch.runs) {
    const last = joined.at(-1);
    if (last !== undefined && isSame(last, run)) joined[joined.length - 1] = { ...last, lastOffset: run.lastOffset };
    else joined.push(run);
  }
  if (joined.length < batch.runs.length) batch.runs = joined;
}

function isSame(a: Run, b: Run): boolean {
  return (
    a.state === b.state &&
    (a.deliveryCount === b.deliveryCount || isFinal(a.state)) &&
    a.memberId === b.memberId &&
    a.lockedUntilMs === b.lockedUntilMs &&
    a.change === b.change
  );
}
