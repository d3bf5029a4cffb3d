/**
 * The in-flight records of one share partition, in the batches in which they were acquired. Each
 * record has a state, a delivery count and possibly a lock. SPEC.md has the rules.
 */
import { findFloorIndex } from '../../basics/binary-search.ts';
import { type RecordStateChange, isFinalRecordState, RecordState } from './record-state.ts';

/** Consecutive records with the same state. */
export interface RecordRange {
  readonly firstOffset: number;
  readonly lastOffset: number;
  state: RecordState;
  deliveryCount: number;
  /** The member that has acquired the records; empty if no member has. */
  memberId: string;
  /** When the acquisition lock expires; infinity if there is no lock. */
  lockedUntilMs: number;
  /** Set while the new state is not persisted yet. */
  pendingChange: RecordStateChange | undefined;
}

export interface InFlightBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** Together, the ranges cover the whole batch. */
  ranges: RecordRange[];
  /**
   * True once the batch has been acquired or acknowledged in parts, so that its ranges have
   * separate states. This stays true even if all records have the same state again.
   */
  tracksStatePerRecord: boolean;
}

const NO_MEMBER = '';

export class InFlightRecords {
  /** In ascending order of offsets. Offsets that compaction has removed may be missing. */
  readonly #batches: InFlightBatch[] = [];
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

  get batches(): readonly InFlightBatch[] {
    return this.#batches;
  }

  /** Number of acknowledged and archived records at or above the start offset. */
  get deliveryCompleteCount(): number {
    let count = 0;
    for (const { ranges } of this.#batches) {
      for (const { firstOffset, lastOffset, state } of ranges) {
        if (isFinalRecordState(state)) {
          count += Math.max(0, lastOffset - Math.max(firstOffset, this.#startOffset) + 1);
        }
      }
    }
    return count;
  }

  /** The offset of the first record that can be acquired. */
  get nextFetchOffset(): number {
    if (this.#mayHaveAvailable) {
      for (const { ranges } of this.#batches) {
        for (const range of ranges) {
          if (isRangeAvailable(range)) return range.firstOffset;
        }
      }
      this.#mayHaveAvailable = false;
    }

    return this.#endOffset;
  }

  /** Number of records from `firstOffset` to `lastOffset` that can be acquired. */
  countAvailable(firstOffset: number, lastOffset: number): number {
    let count = Math.max(0, lastOffset - Math.max(firstOffset, this.#endOffset) + 1);
    for (const { ranges } of this.findOverlappingBatches(firstOffset, lastOffset)) {
      for (const range of ranges) {
        const overlapFirstOffset = Math.max(range.firstOffset, firstOffset);
        const overlapLastOffset = Math.min(range.lastOffset, lastOffset);
        if (isRangeAvailable(range)) {
          count += Math.max(0, overlapLastOffset - overlapFirstOffset + 1);
        }
      }
    }
    return count;
  }

  /**
   * The time at which the next acquisition lock after `nowMs` expires; infinity if there is none.
   */
  findNextLockExpiryMs(nowMs: number): number {
    let earliestMs = Number.POSITIVE_INFINITY;
    for (const { ranges } of this.#batches) {
      for (const { lockedUntilMs } of ranges) {
        if (lockedUntilMs > nowMs) earliestMs = Math.min(earliestMs, lockedUntilMs);
      }
    }
    return earliestMs;
  }

  /** Must be called after a record has become available. */
  markRecordsAvailable(): void {
    this.#mayHaveAvailable = true;
  }

  findOverlappingBatches(firstOffset: number, lastOffset: number): InFlightBatch[] {
    const floorIndex = this.#findIndexAfter(firstOffset) - 1;
    const endIndex = this.#findIndexAfter(lastOffset);

    const floorBatch = this.#batches[floorIndex];
    const overlapsFloorBatch = floorBatch !== undefined && floorBatch.lastOffset >= firstOffset;
    const startIndex = overlapsFloorBatch ? floorIndex : floorIndex + 1;
    return this.#batches.slice(startIndex, endIndex);
  }

  /** The last batch that starts at or below `offset`. */
  findFloorBatch(offset: number): InFlightBatch | undefined {
    return this.#batches[this.#findIndexAfter(offset) - 1];
  }

  /** Adds a batch, which must not overlap any other. */
  add(batch: InFlightBatch): void {
    const index = this.#findIndexAfter(batch.firstOffset);
    if (index === this.#batches.length) this.#batches.push(batch);
    else this.#batches.splice(index, 0, batch);

    // If compaction has removed the first records, the start offset moves to this batch.
    if (index === 0) this.#startOffset = Math.max(this.#startOffset, batch.firstOffset);
    this.#endOffset = Math.max(this.#endOffset, batch.lastOffset + 1);
  }

  remove(batch: InFlightBatch): void {
    this.#batches.splice(this.#batches.indexOf(batch), 1);
  }

  /** Archives those records of the range that are in `state`. */
  archiveRecordsInState(firstOffset: number, lastOffset: number, state: RecordState): void {
    for (const batch of this.findOverlappingBatches(firstOffset, lastOffset)) {
      const overlappingRanges = findOverlappingRanges(batch, firstOffset, lastOffset);
      if (!overlappingRanges.some((range) => range.state === state)) continue;

      for (const range of splitAndSelectRanges(batch, firstOffset, lastOffset)) {
        if (range.state === state) unlockRangeAndSetState(range, RecordState.ARCHIVED);
      }
    }
  }

  /**
   * Moves the start offset up to `logStartOffset`, and archives the available records below it.
   * Members may still acknowledge earlier records that they have acquired.
   */
  applyLogStartOffset(logStartOffset: number): void {
    if (logStartOffset <= this.#startOffset) return;

    this.archiveRecordsInState(0, logStartOffset - 1, RecordState.AVAILABLE);
    this.#startOffset = logStartOffset;
    this.#endOffset = Math.max(this.#endOffset, logStartOffset);
    this.advanceStartOffset();
  }

  /** Moves the start offset past acknowledged and archived records. */
  advanceStartOffset(): void {
    let completedBatchCount = 0;
    while (this.#batches[completedBatchCount]?.ranges.every(isCompleted) === true) {
      completedBatchCount++;
    }
    if (completedBatchCount > 0) this.#batches.splice(0, completedBatchCount);

    const [firstBatch] = this.#batches;
    const firstIncompleteOffset =
      firstBatch === undefined
        ? this.#endOffset
        : firstBatch.ranges.find((range) => !isCompleted(range))?.firstOffset;
    this.#startOffset = Math.max(this.#startOffset, firstIncompleteOffset ?? this.#startOffset);
  }

  #findIndexAfter(offset: number): number {
    const count = this.#batches.length;
    // Most requests concern the last batch.
    if ((this.#batches[count - 1]?.firstOffset ?? -1) <= offset) return count;
    return findFloorIndex(count, (index) => this.#batches[index]?.firstOffset ?? 0, offset) + 1;
  }
}

export function createInFlightBatch(range: RecordRange): InFlightBatch {
  return {
    firstOffset: range.firstOffset,
    lastOffset: range.lastOffset,
    ranges: [range],
    tracksStatePerRecord: false,
  };
}

export function createRecordRange(
  firstOffset: number,
  lastOffset: number,
  state: RecordState,
  deliveryCount: number,
): RecordRange {
  const lockedUntilMs = Number.POSITIVE_INFINITY;
  return {
    firstOffset,
    lastOffset,
    state,
    deliveryCount,
    memberId: NO_MEMBER,
    lockedUntilMs,
    pendingChange: undefined,
  };
}

export function isRangeAvailable({ state, pendingChange }: RecordRange): boolean {
  return state === RecordState.AVAILABLE && pendingChange === undefined;
}

/**
 * Whether the start offset may pass the range: its state is final, and has no pending change that
 * could be rolled back.
 */
function isCompleted({ state, pendingChange }: RecordRange): boolean {
  return isFinalRecordState(state) && pendingChange === undefined;
}

/** Sets the state of a range that is no longer acquired by any member. */
export function unlockRangeAndSetState(range: RecordRange, state: RecordState): void {
  range.state = state;
  range.memberId = NO_MEMBER;
  range.lockedUntilMs = Number.POSITIVE_INFINITY;
  range.pendingChange = undefined;
}

/**
 * The ranges of the batch from `firstOffset` to `lastOffset`. Splits the ranges at both ends if
 * necessary.
 */
export function splitAndSelectRanges(
  batch: InFlightBatch,
  firstOffset: number,
  lastOffset: number,
): readonly RecordRange[] {
  splitRangeAtOffset(batch, firstOffset);
  splitRangeAtOffset(batch, lastOffset + 1);
  return findOverlappingRanges(batch, firstOffset, lastOffset);
}

/**
 * Returns the ranges of the batch that overlap these offsets, in a new array that later splits do
 * not change.
 */
export function findOverlappingRanges(
  batch: InFlightBatch,
  firstOffset: number,
  lastOffset: number,
): readonly RecordRange[] {
  if (firstOffset > Math.min(lastOffset, batch.lastOffset)) return [];

  const startIndex = Math.max(0, findRangeIndex(batch, firstOffset));
  return batch.ranges.slice(startIndex, findRangeIndex(batch, lastOffset) + 1);
}

/**
 * Returns the index of the last range that starts at or below `offset`. It is a binary search,
 * because a batch can have thousands of ranges, and one request can change each of them.
 */
function findRangeIndex({ ranges }: InFlightBatch, offset: number): number {
  return findFloorIndex(ranges.length, (index) => ranges[index]?.firstOffset ?? 0, offset);
}

/**
 * Splits the range that contains `offset`, so that a range starts at `offset`. Does nothing if
 * `offset` is outside the batch.
 */
export function splitRangeAtOffset(batch: InFlightBatch, offset: number): void {
  if (offset <= batch.firstOffset || offset > batch.lastOffset) return;

  batch.tracksStatePerRecord = true;
  const index = findRangeIndex(batch, offset);
  const range = batch.ranges[index];
  if (range === undefined || range.firstOffset === offset) return;

  const lowerRange = { ...range, lastOffset: offset - 1 };
  const upperRange = { ...range, firstOffset: offset };
  batch.ranges.splice(index, 1, lowerRange, upperRange);
}

/**
 * Merges neighbouring ranges with the same state. Otherwise a batch that is acknowledged in many
 * steps would keep one range per step.
 */
export function mergeAdjacentRanges(batch: InFlightBatch): void {
  if (batch.ranges.length < 2) return;

  const mergedRanges: RecordRange[] = [];
  for (const range of batch.ranges) {
    const lastRange = mergedRanges.at(-1);
    if (lastRange !== undefined && hasSameState(lastRange, range)) {
      mergedRanges[mergedRanges.length - 1] = { ...lastRange, lastOffset: range.lastOffset };
    } else {
      mergedRanges.push(range);
    }
  }

  if (mergedRanges.length < batch.ranges.length) batch.ranges = mergedRanges;
}

function hasSameState(a: RecordRange, b: RecordRange): boolean {
  return (
    a.state === b.state &&
    (a.deliveryCount === b.deliveryCount || isFinalRecordState(a.state)) &&
    a.memberId === b.memberId &&
    a.lockedUntilMs === b.lockedUntilMs &&
    a.pendingChange === b.pendingChange
  );
}
