/**
 * Estimates how long the work on a batch blocks the event loop. Estimates need no clock, so the
 * same batch always takes the same path, also in simulations.
 *
 * The event loop gives up a batch that would take more than a few milliseconds to decompress, check
 * or compress. A worker thread then validates a copy (`batch-thread.ts`). The append is repeated
 * with the thread's result, because the leadership, the sequence numbers and the transaction have
 * to be checked in the turn of the append. Schema ids are always checked on the event loop.
 */
import { internalSizes } from '../../config/internal-sizes.ts';
import { GZIP, LZ4, SNAPPY, ZSTD } from '../../wire/compression/codec.ts';
import type { RecordBatch } from '../../wire/record-batch.ts';
import type { Clock } from '../../world/clock.ts';

const COST_PER_RECORD_NS = 20;
const FAST_LZ4_LEVEL = 9;
const LAST_FAST_ZSTD_LEVEL = 3;
const FIRST_SLOW_ZSTD_LEVEL = 10;

const estimateDecompressionNsPerByte = (codec: number): number => (codec === GZIP ? 2 : 1);

function estimateCompressionNsPerByte(codec: number, level = 0): number {
  if (codec === GZIP) return 64;
  if (codec === SNAPPY) return 4;
  if (codec === LZ4) return level === FAST_LZ4_LEVEL ? 4 : 64;
  if (codec !== ZSTD) return 1;

  if (level <= LAST_FAST_ZSTD_LEVEL) return 16;
  return level < FIRST_SLOW_ZSTD_LEVEL ? 64 : 512;
}

/**
 * The most bytes that the event loop decompresses itself. Few codecs declare the decompressed size,
 * so the event loop starts to decompress, and gives up at this size.
 */
export const getMaxInlineDecompressionBytes = (codec: number): number =>
  internalSizes.maxBlockingNs / estimateDecompressionNsPerByte(codec);

export const hasTooManyRecordsForEventLoop = (batch: RecordBatch): boolean =>
  batch.count * COST_PER_RECORD_NS > internalSizes.maxBlockingNs;

/** Ends the validation of a batch that a worker thread has to validate. */
class LargeBatch extends Error {}

/**
 * The work that the batches of one connection have caused in the current turn of the event loop.
 */
export class EventLoopBudget {
  #spentNs = 0;
  #isResetScheduled = false;

  /** Whether other clients should be served before the next batch. */
  get isExhausted(): boolean {
    return this.#spentNs >= internalSizes.maxBlockingNs;
  }

  reset(): void {
    this.#spentNs = 0;
  }

  /**
   * Resets the budget at the end of this turn of the event loop. Other clients are served between
   * two turns anyway, so the work of this turn must not delay later batches.
   */
  resetAfterTurn(clock: Pick<Clock, 'endOfTurn'>): void {
    if (this.#spentNs === 0 || this.#isResetScheduled) return;

    this.#isResetScheduled = true;
    clock.endOfTurn(() => {
      this.#isResetScheduled = false;
      this.reset();
    });
  }

  chargeDecompression(batch: RecordBatch, sizeBytes: number): void {
    this.#spentNs +=
      sizeBytes * estimateDecompressionNsPerByte(batch.codec) + batch.count * COST_PER_RECORD_NS;
  }

  /**
   * Adds the estimated time of a compression to the spent time. Throws LargeBatch if this
   * compression alone would block the event loop for too long.
   */
  chargeCompression(codec: number, level: number | undefined, sizeBytes: number): void {
    const costNs = sizeBytes * estimateCompressionNsPerByte(codec, level);
    if (costNs > internalSizes.maxBlockingNs) this.throwLargeBatch();
    this.#spentNs += costNs;
  }

  /**
   * Abandons the validation on the event loop. Also exhausts the budget, because the abandoned
   * attempt may have used all of it.
   */
  throwLargeBatch(): never {
    this.#spentNs = internalSizes.maxBlockingNs;
    throw new LargeBatch();
  }

  isLargeBatchError(error: unknown): boolean {
    return error instanceof LargeBatch;
  }
}
