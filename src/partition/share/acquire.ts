/**
 * Acquires records for a member: released records first, then new ones.
 *
 * Records that have already been delivered several times are acquired in smaller batches, and a
 * record is delivered alone on its last attempt. This way, one bad record does not use up the
 * delivery attempts of the records around it. Source: SharePartition.acquire.
 */
import type { ShareLimits } from './changes.ts';
import {
  type InFlightBatch,
  createInFlightBatch,
  type InFlightRecords,
  isRangeAvailable,
  mergeAdjacentRanges,
  type RecordRange,
  createRecordRange,
  splitAndSelectRanges,
} from './in-flight.ts';
import { RecordState } from './record-state.ts';

export interface LogBatch {
  readonly baseOffset: number;
  readonly lastOffset: number;
}

export interface AcquireOptions {
  readonly memberId: string;
  /** Whether `maxRecords` is a strict limit, even if that splits a batch (KIP-1206). */
  readonly isRecordLimitStrict: boolean;
  /**
   * New records are acquired in batches of about this many records. Each ends at the end of a batch
   * in the log.
   */
  readonly batchSize: number;
  readonly maxRecords: number;
  /** The offset from which the log was read. */
  readonly fetchOffset: number;
  readonly logBatches: readonly LogBatch[];
  /** The batches among `logBatches` that belong to aborted transactions. They are not delivered. */
  readonly abortedBatches: readonly LogBatch[];
  readonly limits: ShareLimits;
  readonly nowMs: number;
}

export interface AcquiredRecords {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryCount: number;
}

/**
 * Records are acquired in smaller batches only from this delivery count on, at the earliest. With a
 * delivery limit at or below it, that never happens.
 */
const MIN_THROTTLED_DELIVERY_COUNT = 2;

export function acquireRecords(
  inFlight: InFlightRecords,
  options: AcquireOptions,
): readonly AcquiredRecords[] {
  const firstBatch = options.logBatches[0];
  const lastBatch = options.logBatches.at(-1);
  if (firstBatch === undefined || lastBatch === undefined) return [];
  if (lastBatch.lastOffset < inFlight.startOffset) return [];

  // Compaction has removed the records before the first batch. No member can acknowledge them, so
  // they would hold the start offset back forever.
  if (options.fetchOffset < firstBatch.baseOffset) {
    inFlight.archiveRecordsInState(
      options.fetchOffset,
      firstBatch.baseOffset - 1,
      RecordState.AVAILABLE,
    );
  }

  const acquisition = new Acquisition(
    inFlight,
    options,
    firstBatch.baseOffset,
    lastBatch.lastOffset,
  );
  const acquiredRecords = acquisition.run();

  const deliverableRecords = excludeBatches(acquiredRecords, options.abortedBatches);
  for (const { baseOffset, lastOffset } of options.abortedBatches) {
    inFlight.archiveRecordsInState(baseOffset, lastOffset, RecordState.ACQUIRED);
  }

  // Records of aborted transactions need no acknowledgement, so the start offset may now advance
  // past them.
  inFlight.advanceStartOffset();
  return deliverableRecords;
}

class Acquisition {
  readonly #inFlight: InFlightRecords;
  readonly #options: AcquireOptions;
  readonly #firstOffset: number;
  readonly #lastOffset: number;
  readonly #acquiredRecords: AcquiredRecords[] = [];
  #remainingRecords: number;

  constructor(
    inFlight: InFlightRecords,
    options: AcquireOptions,
    firstOffset: number,
    lastOffset: number,
  ) {
    this.#inFlight = inFlight;
    this.#options = options;
    this.#firstOffset = firstOffset;

    const freeLockCount = options.limits.maxRecordLocks - inFlight.size;
    this.#remainingRecords = Math.min(options.maxRecords, freeLockCount);

    // If there is no room for new records, released records can still be acquired.
    const isFull = freeLockCount <= 0;
    this.#lastOffset = isFull ? Math.min(lastOffset, inFlight.endOffset - 1) : lastOffset;
    if (isFull) {
      this.#remainingRecords = Math.min(
        options.maxRecords,
        inFlight.endOffset - options.fetchOffset,
      );
    }
  }

  run(): readonly AcquiredRecords[] {
    const batches = this.#inFlight.findOverlappingBatches(this.#firstOffset, this.#lastOffset);
    for (const batch of batches) {
      if (this.#remainingRecords <= 0) return this.#acquiredRecords;
      if (isGap(batch)) this.#acquireGap(batch);
      else this.#reacquireBatch(batch);
    }

    const firstNewOffset = Math.max(this.#firstOffset, this.#inFlight.endOffset);
    if (this.#remainingRecords > 0 && firstNewOffset <= this.#lastOffset) {
      this.#acquireNewRecords(firstNewOffset, this.#lastOffset);
    }
    return this.#acquiredRecords;
  }

  /** Acquires the available records of a batch that has been acquired before. */
  #reacquireBatch(batch: InFlightBatch): void {
    const isThrottled =
      this.#getMaxDeliveryCount(batch) >= getThrottleThreshold(this.#options.limits);
    if (isThrottled && this.#acquiredRecords.length > 0) {
      // One of these records may make members fail, so they are not delivered along with others.
      this.#remainingRecords = 0;
      return;
    }

    const coversWholeBatch =
      batch.firstOffset >= this.#firstOffset && batch.lastOffset <= this.#lastOffset;
    const isTooLarge =
      this.#options.isRecordLimitStrict && countRecords(batch) > this.#remainingRecords;
    const [range] = batch.ranges;

    if (batch.tracksStatePerRecord || !coversWholeBatch || isTooLarge || isThrottled) {
      const count = this.#acquireBatchSubset(batch);
      if (isThrottled && count > 0) this.#remainingRecords = 0;
    } else if (range !== undefined && isRangeAvailable(range)) {
      this.#lockRange(range);
      this.#addToResult(range, range.deliveryCount);
    }
  }

  #getMaxDeliveryCount(batch: InFlightBatch): number {
    let highestDeliveryCount = 0;
    for (const range of batch.ranges) {
      const overlapsFetch =
        range.lastOffset >= this.#firstOffset && range.firstOffset <= this.#lastOffset;
      if (overlapsFetch && isRangeAvailable(range)) {
        highestDeliveryCount = Math.max(highestDeliveryCount, range.deliveryCount);
      }
    }
    return highestDeliveryCount;
  }

  /**
   * Acquires available records of a part of the batch. The more often they have been delivered, the
   * fewer it takes. Returns their number.
   */
  #acquireBatchSubset(batch: InFlightBatch): number {
    const { limits, isRecordLimitStrict } = this.#options;
    const { maxDeliveryCount } = limits;
    const isLastAttempt = (deliveryCount: number): boolean =>
      maxDeliveryCount > MIN_THROTTLED_DELIVERY_COUNT && deliveryCount === maxDeliveryCount - 1;

    let count = 0;
    let maxRecordsToAcquire = isRecordLimitStrict
      ? this.#remainingRecords
      : Number.POSITIVE_INFINITY;
    let isThrottled = false;
    const lockedRanges: RecordRange[] = [];
    if (!batch.ranges.some(isRangeAvailable)) return 0;

    batch.tracksStatePerRecord = true;
    const fetchedRanges = splitAndSelectRanges(batch, this.#firstOffset, this.#lastOffset);
    for (const { firstOffset, lastOffset, deliveryCount } of fetchedRanges.filter(
      isRangeAvailable,
    )) {
      if (count >= maxRecordsToAcquire || (isLastAttempt(deliveryCount) && count > 0)) break;

      // Each further delivery halves the number of records, which narrows down the bad one.
      const excessDeliveries = deliveryCount - getThrottleThreshold(limits) + 1;
      if (excessDeliveries > 0 && !isThrottled) {
        isThrottled = true;
        const throttledLimit = Math.max(1, Math.floor(countRecords(batch) / 2 ** excessDeliveries));
        if (throttledLimit > count) {
          maxRecordsToAcquire = Math.min(maxRecordsToAcquire, throttledLimit);
        }
      }

      const size = isLastAttempt(deliveryCount)
        ? 1
        : Math.min(lastOffset - firstOffset + 1, maxRecordsToAcquire - count);
      const [range] = splitAndSelectRanges(batch, firstOffset, firstOffset + size - 1);
      if (range === undefined) break;

      this.#lockRange(range);
      lockedRanges.push(range);
      count += size;
      if (isLastAttempt(deliveryCount)) break;
    }

    this.#addMergedToResult(lockedRanges);
    mergeAdjacentRanges(batch);
    return count;
  }

  /**
   * Acquires records between stored state batches, for which the coordinator had no state when the
   * partition was loaded.
   */
  #acquireGap(gap: InFlightBatch): void {
    const fromOffset = Math.max(gap.firstOffset, this.#firstOffset);
    const toOffset = Math.min(gap.lastOffset, this.#lastOffset);

    this.#inFlight.remove(gap);
    if (fromOffset > gap.firstOffset) {
      this.#inFlight.add(createUndeliveredRecordsBatch(gap.firstOffset, fromOffset - 1));
    }

    const endOffset = this.#acquireNewRecords(fromOffset, toOffset);
    if (endOffset <= gap.lastOffset) {
      this.#inFlight.add(createUndeliveredRecordsBatch(endOffset, gap.lastOffset));
    }
  }

  /** Acquires records for the first time. Returns the offset after the last acquired record. */
  #acquireNewRecords(fromOffset: number, toOffset: number): number {
    const { batchSize, isRecordLimitStrict, limits, logBatches, memberId, nowMs } = this.#options;
    const count = this.#remainingRecords;
    const endOffset =
      count > toOffset - fromOffset
        ? toOffset + 1
        : Math.min(toOffset, findBatchLastOffset(fromOffset + count - 1, logBatches)) + 1;

    const lockedUntilMs = nowMs + limits.lockDurationMs;
    const acquireNewRange = (firstOffset: number, lastOffset: number): RecordRange => {
      const range = {
        ...createRecordRange(firstOffset, lastOffset, RecordState.ACQUIRED, 1),
        memberId,
        lockedUntilMs,
      };
      this.#addToResult(range, 1);
      return range;
    };

    // The limit falls within a batch of the log. The rest of it stays available to other members.
    if (isRecordLimitStrict && endOffset - fromOffset > count) {
      const remainingRange = createRecordRange(
        fromOffset + count,
        endOffset - 1,
        RecordState.AVAILABLE,
        0,
      );
      this.#inFlight.add({
        firstOffset: fromOffset,
        lastOffset: endOffset - 1,
        ranges: [acquireNewRange(fromOffset, fromOffset + count - 1), remainingRange],
        tracksStatePerRecord: true,
      });
      this.#inFlight.markRecordsAvailable();
      return endOffset;
    }

    let batchStartOffset = fromOffset;
    if (!isRecordLimitStrict && endOffset - fromOffset > batchSize) {
      for (const { baseOffset } of logBatches) {
        if (baseOffset >= endOffset) break;
        if (baseOffset - batchStartOffset < batchSize) continue;
        this.#inFlight.add(createInFlightBatch(acquireNewRange(batchStartOffset, baseOffset - 1)));
        batchStartOffset = baseOffset;
      }
    }
    this.#inFlight.add(createInFlightBatch(acquireNewRange(batchStartOffset, endOffset - 1)));
    return endOffset;
  }

  #lockRange(range: RecordRange): void {
    range.state = RecordState.ACQUIRED;
    range.deliveryCount++;
    range.memberId = this.#options.memberId;
    range.lockedUntilMs = this.#options.nowMs + this.#options.limits.lockDurationMs;
  }

  #addMergedToResult(ranges: readonly RecordRange[]): void {
    let firstMergedRange = ranges[0];
    for (const [index, range] of ranges.entries()) {
      const nextRange = ranges[index + 1];
      const continuesInNextRange =
        nextRange !== undefined &&
        nextRange.firstOffset === range.lastOffset + 1 &&
        nextRange.deliveryCount === range.deliveryCount;
      if (continuesInNextRange) continue;

      const firstOffset = firstMergedRange?.firstOffset ?? range.firstOffset;
      this.#addToResult({ firstOffset, lastOffset: range.lastOffset }, range.deliveryCount);
      firstMergedRange = nextRange;
    }
  }

  #addToResult(
    { firstOffset, lastOffset }: Pick<RecordRange, 'firstOffset' | 'lastOffset'>,
    deliveryCount: number,
  ): void {
    this.#acquiredRecords.push({ firstOffset, lastOffset, deliveryCount });
    this.#remainingRecords -= lastOffset - firstOffset + 1;
  }
}

/** A batch of records that have not been delivered. */
export function createUndeliveredRecordsBatch(
  firstOffset: number,
  lastOffset: number,
): InFlightBatch {
  return createInFlightBatch(createRecordRange(firstOffset, lastOffset, RecordState.AVAILABLE, 0));
}

function isGap({ tracksStatePerRecord, ranges }: InFlightBatch): boolean {
  return (
    !tracksStatePerRecord &&
    ranges[0]?.state === RecordState.AVAILABLE &&
    ranges[0].deliveryCount === 0
  );
}

function countRecords({ firstOffset, lastOffset }: InFlightBatch): number {
  return lastOffset - firstOffset + 1;
}

/** The delivery count at which a group's records are acquired in smaller batches. */
function getThrottleThreshold({ maxDeliveryCount }: ShareLimits): number {
  return Math.max(MIN_THROTTLED_DELIVERY_COUNT, Math.ceil(maxDeliveryCount / 2));
}

/**
 * The last offset of the log's batch that contains `offset`. Returns `offset` itself if there is no
 * such batch.
 */
function findBatchLastOffset(offset: number, logBatches: readonly LogBatch[]): number {
  const batch = logBatches.findLast(({ baseOffset }) => baseOffset <= offset);
  return Math.max(offset, batch?.lastOffset ?? offset);
}

function excludeBatches(
  acquiredRecords: readonly AcquiredRecords[],
  excludedBatches: readonly LogBatch[],
): readonly AcquiredRecords[] {
  if (excludedBatches.length === 0) return acquiredRecords;

  return acquiredRecords.flatMap((records) => {
    const remainingRanges: AcquiredRecords[] = [];
    let { firstOffset } = records;
    for (const { baseOffset, lastOffset } of excludedBatches) {
      if (lastOffset < firstOffset || baseOffset > records.lastOffset) continue;
      if (baseOffset > firstOffset) {
        remainingRanges.push({ ...records, firstOffset, lastOffset: baseOffset - 1 });
      }
      firstOffset = lastOffset + 1;
    }

    return firstOffset > records.lastOffset
      ? remainingRanges
      : [...remainingRanges, { ...records, firstOffset }];
  });
}
