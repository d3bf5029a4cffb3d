/**
 * Finds batches with a wrong base offset while a segment is recovered. The checksum of a batch does
 * not cover its base offset.
 *
 * A batch is misplaced if its offsets are lower than those of the previous batch or reach into the
 * next segment. Readers skip misplaced batches. A batch after a gap, such as compaction leaves, is
 * misplaced if the next batch lies in that gap. If a misplaced batch has base offset 0 and exactly
 * fills the offsets between its neighbours, a power failure has erased its first bytes, and its
 * base offset is restored. Other misplaced batches are not repaired. Their producer state,
 * transaction marker and leader epoch are still applied, at the free offsets between their
 * neighbours, if there are enough of these. If several misplaced batches follow each other, only
 * the last one is applied. At the end of a log, a batch with lower offsets than the previous one is
 * truncated, since it may be older data. (Apache Kafka accepts every batch as it is.)
 */
import { RecordBatch } from '../../wire/record-batch.ts';
import { canSegmentHoldOffset } from '../segments/batch-search.ts';

interface PositionedBatch {
  readonly batch: RecordBatch;
  readonly position: number;
}

/**
 * Copies a batch that is kept for later, so that it does not depend on the caller's read buffer.
 */
const copyBatch = (batch: RecordBatch, position: number): PositionedBatch => ({
  batch: new RecordBatch(Buffer.from(batch.bytes), 0),
  position,
});

export interface BatchBaseOffsetListener {
  onValidBatch(batch: RecordBatch, position: number): void;
  /**
   * Called before `onValidBatch`, with the restored base offset. The caller has to write it to the
   * file.
   */
  onRepairedBatch(batch: RecordBatch, position: number): void;
  /**
   * Called for a misplaced batch that is not repaired. The batch has a guessed base offset at which
   * it fits; the file keeps the wrong one.
   */
  onMisplacedBatch(batch: RecordBatch): void;
}

export class BatchBaseOffsetChecker {
  readonly #baseOffset: number;
  readonly #nextSegmentBaseOffset: number;
  readonly #listener: BatchBaseOffsetListener;
  #nextOffset: number;
  #validBytes = 0;
  /** A batch after a gap. The next batch shows whether it is misplaced. */
  #batchAfterGap: PositionedBatch | undefined;
  #misplacedBatch: PositionedBatch | undefined;

  /** `nextSegmentBaseOffset` is infinity if there is no next segment. */
  constructor(
    baseOffset: number,
    nextSegmentBaseOffset: number,
    listener: BatchBaseOffsetListener,
  ) {
    this.#baseOffset = baseOffset;
    this.#nextSegmentBaseOffset = nextSegmentBaseOffset;
    this.#listener = listener;
    this.#nextOffset = baseOffset;
  }

  /** Adds the next batch of the file. Its checksum must be valid. */
  add(batch: RecordBatch, position: number): void {
    const { baseOffset, lastOffset } = batch;
    const isMisplaced =
      lastOffset < this.#nextOffset ||
      lastOffset >= this.#nextSegmentBaseOffset ||
      !canSegmentHoldOffset(this.#baseOffset, lastOffset);

    // A misplaced batch at the end of the log may be older data, so it is truncated. In an earlier
    // segment it stays, since a truncation there would also cost all later segments.
    const hasNextSegment = this.#nextSegmentBaseOffset < Number.POSITIVE_INFINITY;
    if (!isMisplaced || hasNextSegment) {
      this.#validBytes = position + batch.sizeInBytes;
    }
    if (isMisplaced) {
      this.#misplacedBatch = copyBatch(batch, position);
      return;
    }

    if (this.#batchAfterGap !== undefined) {
      this.#classifyBatchAfterGap(this.#batchAfterGap, lastOffset);
    }
    if (baseOffset > this.#nextOffset) this.#batchAfterGap = copyBatch(batch, position);
    else this.#acceptBatch(batch, position);
  }

  /** Call it after the last batch. Returns the end position of the last batch to keep. */
  finish(): number {
    if (this.#batchAfterGap !== undefined) {
      this.#classifyBatchAfterGap(this.#batchAfterGap, Number.POSITIVE_INFINITY);
    }

    if (this.#misplacedBatch !== undefined && this.#misplacedBatch.position < this.#validBytes) {
      this.#handleMisplacedBatch(this.#misplacedBatch, this.#nextSegmentBaseOffset);
    }
    return this.#validBytes;
  }

  /**
   * Accepts the batch after a gap if the next batch ends after it, and otherwise marks it as
   * misplaced. `lastOffset` is the last offset of the next batch; infinity if there is none.
   */
  #classifyBatchAfterGap(batchAfterGap: PositionedBatch, lastOffset: number): void {
    this.#batchAfterGap = undefined;
    if (lastOffset > batchAfterGap.batch.lastOffset) {
      this.#acceptBatch(batchAfterGap.batch, batchAfterGap.position);
    } else {
      this.#misplacedBatch = batchAfterGap;
    }
  }

  #acceptBatch(batch: RecordBatch, position: number): void {
    if (this.#misplacedBatch !== undefined && this.#misplacedBatch.position < position) {
      this.#handleMisplacedBatch(this.#misplacedBatch, batch.baseOffset);
    }

    this.#listener.onValidBatch(batch, position);
    this.#nextOffset = batch.lastOffset + 1;
  }

  #handleMisplacedBatch({ batch, position }: PositionedBatch, upperBoundOffset: number): void {
    this.#misplacedBatch = undefined;

    const { baseOffset, lastOffsetDelta } = batch;
    const lastOffset = this.#nextOffset + lastOffsetDelta;
    if (batch.magic < 2 || lastOffset >= upperBoundOffset) return;

    batch.setBaseOffset(this.#nextOffset);
    // Repair the file only if the base offset was erased (0) and the batch fills the gap exactly.
    // In other cases the new offsets are a guess.
    const hasUncertainOffsets = baseOffset !== 0 || lastOffset + 1 < upperBoundOffset;
    if (hasUncertainOffsets) return this.#listener.onMisplacedBatch(batch);

    this.#listener.onRepairedBatch(batch, position);
    this.#listener.onValidBatch(batch, position);
    this.#nextOffset = upperBoundOffset;
  }
}
