/**
 * Acquires records for a member: released records first, then new ones.
 *
 * Records that have already been delivered several times are acquired in smaller batches, and a record is delivered alone on its
 * last attempt. This way, one bad record does not use up the delivery attempts of the records around it. Source:
 * SharePartition.acquire.
 */
import type { ShareLimits } from './changes.ts';
import { type Batch, batchOf, type InFlight, isAvailable, joinRuns, type Run, runOf, runsWithin } from './in-flight.ts';
import { RecordState } from './record-state.ts';

export interface LogBatch {
  readonly baseOffset: number;
  readonly lastOffset: number;
}

export interface AcquireOptions {
  readonly memberId: string;
  /** Whether `maxRecords` is a strict limit, even if that splits a batch (KIP-1206). */
  readonly isStrict: boolean;
  /** New records are acquired in batches of about this many records. Each ends at the end of a batch in the log. */
  readonly batchSize: number;
  readonly maxRecords: number;
  /** The offset from which the log was read. */
  readonly fetchOffset: number;
  readonly logBatches: readonly LogBatch[];
  /** The batches among `logBatches` that belong to aborted transactions. They are not delivered. */
  readonly aborted: readonly LogBatch[];
  readonly limits: ShareLimits;
  readonly nowMs: number;
}

export interface AcquiredRecords {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryCount: number;
}

/** Records with this many deliveries are acquired in smaller batches. Groups with a lower limit never reach it. */
const CAREFUL_FROM = 2;

export function acquire(inFlight: InFlight, o: AcquireOptions): readonly AcquiredRecords[] {
  const first = o.logBatches[0];
  const last = o.logBatches.at(-1);
  if (first === undefined || last === undefined || last.lastOffset < inFlight.startOffset) return [];
  // Compaction has removed the records before the first batch.
  if (o.fetchOffset < first.baseOffset) inFlight.archive(o.fetchOffset, first.baseOffset - 1, RecordState.AVAILABLE);
  const acquired = new Acquisition(inFlight, o, first.baseOffset, last.lastOffset).run();
  const delivered = without(acquired, o.aborted);
  for (const { baseOffset, lastOffset } of o.aborted) inFlight.archive(baseOffset, lastOffset, RecordState.ACQUIRED);
  // Records of aborted transactions need no acknowledgement, so the start offset may now advance past them.
  inFlight.advance();
  return delivered;
}

class Acquisition {
  readonly #inFlight: InFlight;
  readonly #o: AcquireOptions;
  readonly #firstOffset: number;
  readonly #lastOffset: number;
  readonly #acquired: AcquiredRecords[] = [];
  #left: number;

  constructor(inFlight: InFlight, o: AcquireOptions, firstOffset: number, lastOffset: number) {
    this.#inFlight = inFlight;
    this.#o = o;
    this.#firstOffset = firstOffset;
    const room = o.limits.maxRecordLocks - inFlight.size;
    this.#left = Math.min(o.maxRecords, room);
    // If there is no room for new records, released records can still be acquired.
    const isFull = room <= 0;
    this.#lastOffset = isFull ? Math.min(lastOffset, inFlight.endOffset - 1) : lastOffset;
    if (isFull) this.#left = Math.min(o.maxRecords, inFlight.endOffset - o.fetchOffset);
  }

  run(): readonly AcquiredRecords[] {
    for (const batch of this.#inFlight.within(this.#firstOffset, this.#lastOffset)) {
      if (this.#left <= 0) return this.#acquired;
      if (isGap(batch)) this.#fillGap(batch);
      else this.#takeAgain(batch);
    }
    const newFrom = Math.max(this.#firstOffset, this.#inFlight.endOffset);
    if (this.#left > 0 && newFrom <= this.#lastOffset) this.#takeNew(newFrom, this.#lastOffset);
    return this.#acquired;
  }

  /** Acquires the available records of a batch that has been acquired before. */
  #takeAgain(batch: Batch): void {
    const isCareful = this.#mostDeliveries(batch) >= carefulFrom(this.#o.limits);
    if (isCareful && this.#acquired.length > 0) {
      this.#left = 0;
      return;
    }
    const isWhole = batch.firstOffset >= this.#firstOffset && batch.lastOffset <= this.#lastOffset;
    const isTooLarge = this.#o.isStrict && sizeOf(batch) > this.#left;
    const [run] = batch.runs;
    if (batch.isSplit || !isWhole || isTooLarge || isCareful) {
      const count = this.#takePart(batch);
      if (isCareful && count > 0) this.#left = 0;
    } else if (run !== undefined && isAvailable(run)) {
      this.#hold(run);
      this.#give(run, run.deliveryCount);
    }
  }

  #mostDeliveries(batch: Batch): number {
    let most = 0;
    for (const run of batch.runs) {
      const isAsked = run.lastOffset >= this.#firstOffset && run.firstOffset <= this.#lastOffset;
      if (isAsked && isAvailable(run)) most = Math.max(most, run.deliveryCount);
    }
    return most;
  }

  /** Acquires only a few records if they have many deliveries. Returns the number of acquired records. */
  #takePart(batch: Batch): number {
    const { limits, isStrict } = this.#o;
    const { maxDeliveryCount } = limits;
    const isLast = (deliveryCount: number): boolean => maxDeliveryCount > CAREFUL_FROM && deliveryCount === maxDeliveryCount - 1;
    let count = 0;
    let most = isStrict ? this.#left : Number.POSITIVE_INFINITY;
    let isCareful = false;
    const taken: Run[] = [];
    if (!batch.runs.some(isAvailable)) return 0;
    batch.isSplit = true;
    for (const { firstOffset, lastOffset, deliveryCount } of runsWithin(batch, this.#firstOffset, this.#lastOffset).filter(
      isAvailable,
    )) {
      if (count >= most || (isLast(deliveryCount) && count > 0)) break;
      const excess = deliveryCount - carefulFrom(limits) + 1;
      if (excess > 0 && !isCareful) {
        isCareful = true;
        const few = Math.max(1, Math.floor(sizeOf(batch) / 2 ** excess));
        if (few > count) most = Math.min(most, few);
      }
      const size = isLast(deliveryCount) ? 1 : Math.min(lastOffset - firstOffset + 1, most - count);
      const [run] = runsWithin(batch, firstOffset, firstOffset + size - 1);
      if (run === undefined) break;
      this.#hold(run);
      taken.push(run);
      count += size;
      if (isLast(deliveryCount)) break;
    }
    this.#giveJoined(taken);
    joinRuns(batch);
    return count;
  }

  /** Acquires records between stored state batches, for which the coordinator had no state when the partition was loaded. */
  #fillGap(gap: Batch): void {
    const from = Math.max(gap.firstOffset, this.#firstOffset);
    const to = Math.min(gap.lastOffset, this.#lastOffset);
    this.#inFlight.remove(gap);
    if (from > gap.firstOffset) this.#inFlight.add(gapOf(gap.firstOffset, from - 1));
    const end = this.#takeNew(from, to);
    if (end <= gap.lastOffset) this.#inFlight.add(gapOf(end, gap.lastOffset));
  }

  /** Acquires records for the first time. Returns the offset after the last acquired record. */
  #takeNew(from: number, to: number): number {
    const { batchSize, isStrict, limits, logBatches, memberId, nowMs } = this.#o;
    const count = this.#left;
    const end = count > to - from ? to + 1 : Math.min(to, endOfBatchWith(from + count - 1, logBatches)) + 1;
    const lockedUntilMs = nowMs + limits.lockDurationMs;
    const held = (firstOffset: number, lastOffset: number): Run => {
      const run = { ...runOf(firstOffset, lastOffset, RecordState.ACQUIRED, 1), memberId, lockedUntilMs };
      this.#give(run, 1);
      return run;
    };
    if (isStrict && end - from > count) {
      const rest = runOf(from + count, end - 1, RecordState.AVAILABLE, 0);
      this.#inFlight.add({ firstOffset: from, lastOffset: end - 1, runs: [held(from, from + count - 1), rest], isSplit: true });
      this.#inFlight.noteAvailable();
      return end;
    }
    let start = from;
    if (!isStrict && end - from > batchSize) {
      for (const { baseOffset } of logBatches) {
        if (baseOffset >= end) break;
        if (baseOffset - start < batchSize) continue;
        this.#inFlight.add(batchOf(held(start, baseOffset - 1)));
        start = baseOffset;
      }
    }
    this.#inFlight.add(batchOf(held(start, end - 1)));
    return end;
  }

  #hold(run: Run): void {
    run.state = RecordState.ACQUIRED;
    run.deliveryCount++;
    run.memberId = this.#o.memberId;
    run.lockedUntilMs = this.#o.nowMs + this.#o.limits.lockDurationMs;
  }

  #giveJoined(runs: readonly Run[]): void {
    let from = runs[0];
    for (const [index, run] of runs.entries()) {
      const next = runs[index + 1];
      if (next !== undefined && next.firstOffset === run.lastOffset + 1 && next.deliveryCount === run.deliveryCount) continue;
      this.#give({ firstOffset: from?.firstOffset ?? run.firstOffset, lastOffset: run.lastOffset }, run.deliveryCount);
      from = next;
    }
  }

  #give({ firstOffset, lastOffset }: Pick<Run, 'firstOffset' | 'lastOffset'>, deliveryCount: number): void {
    this.#acquired.push({ firstOffset, lastOffset, deliveryCount });
    this.#left -= lastOffset - firstOffset + 1;
  }
}

/** A batch of records that have not been delivered. */
export function gapOf(firstOffset: number, lastOffset: number): Batch {
  return batchOf(runOf(firstOffset, lastOffset, RecordState.AVAILABLE, 0));
}

function isGap({ isSplit, runs }: Batch): boolean {
  return !isSplit && runs[0]?.state === RecordState.AVAILABLE && runs[0].deliveryCount === 0;
}

function sizeOf({ firstOffset, lastOffset }: Batch): number {
  return lastOffset - firstOffset + 1;
}

/** The delivery count at which a group's records are acquired in smaller batches. */
function carefulFrom({ maxDeliveryCount }: ShareLimits): number {
  return Math.max(CAREFUL_FROM, Math.ceil(maxDeliveryCount / 2));
}

/** The last offset of the log's batch that contains `offset`. Returns `offset` itself if there is no such batch. */
function endOfBatchWith(offset: number, logBatches: readonly LogBatch[]): number {
  const batch = logBatches.findLast(({ baseOffset }) => baseOffset <= offset);
  return Math.max(offset, batch?.lastOffset ?? offset);
}

function without(acquired: readonly AcquiredRecords[], removed: readonly LogBatch[]): readonly AcquiredRecords[] {
  if (removed.length === 0) return acquired;
  return acquired.flatMap((records) => {
    const kept: AcquiredRecords[] = [];
    let { firstOffset } = records;
    for (const { baseOffset, lastOffset } of removed) {
      if (lastOffset < firstOffset || baseOffset > records.lastOffset) continue;
      if (baseOffset > firstOffset) kept.push({ ...records, firstOffset, lastOffset: baseOffset - 1 });
      firstOffset = lastOffset + 1;
    }
    return firstOffset > records.lastOffset ? kept : [...kept, { ...records, firstOffset }];
  });
}
