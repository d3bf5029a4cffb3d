/**
 * A ShareFetch request of a share group's member. It completes when its partitions have enough records. Until then, it waits for
 * new or released records, up to its deadline.
 *
 * Invariants: a fetch completes exactly once, or is dropped when its connection closes; no records are acquired for a closed
 * connection; no partition wakes a completed fetch.
 */
import type { ReadBound } from '../../log/log-contract.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Deadline, Deadlines } from '../deadlines.ts';
import type { Closable } from '../parked-fetch.ts';
import type { Parked } from '../partition.ts';
import { errorOfFailure } from '../partition-read.ts';
import type { AcquiredRecords } from './acquire.ts';
import { abortedIn, batchesIn, deliveredPart } from './log-batches.ts';
import { readRecords } from './read-records.ts';
import type { SharePartition } from './share-partition.ts';

export interface ShareFetchOptions {
  readonly memberId: string;
  /** In order of priority: earlier partitions use up the limits first. */
  readonly partitions: readonly SharePartition[];
  readonly isStrict: boolean;
  readonly batchSize: number;
  readonly maxRecords: number;
  readonly minBytes: number;
  readonly maxBytes: number;
  readonly maxWaitMs: number;
  readonly readCommitted: boolean;
  readonly connection: Closable;
}

/** The records that a member has acquired from one partition, or an error. */
export interface Delivered {
  readonly partition: SharePartition;
  readonly error: ErrorCode;
  readonly acquired: readonly AcquiredRecords[];
  readonly records: readonly Buffer[];
}

type Results = readonly Delivered[];

const ANY_EPOCH = -1;
const NOW = Promise.resolve();

export function fetchShared(options: ShareFetchOptions, deadlines: Deadlines): Results | Promise<Results> {
  const fetch = new ShareFetch(options);
  return fetch.deliver(options.maxWaitMs <= 0) ?? fetch.wait(deadlines);
}

class ShareFetch implements Parked {
  readonly #o: ShareFetchOptions;
  readonly #upTo: ReadBound;
  #answer: ((results: Results | Promise<Results>) => void) | undefined;
  #deadline: Deadline | undefined;
  #forget: (() => void) | undefined;
  #isWoken = false;
  #bytesForEach = 0;

  constructor(options: ShareFetchOptions) {
    this.#o = options;
    this.#upTo = options.readCommitted ? 'lastStable' : 'highWatermark';
  }

  /** Returns undefined if there are too few records and `isDue` is false. */
  deliver(isDue: boolean): Results | Promise<Results> | undefined {
    const { partitions } = this.#o;
    // If this broker no longer leads a partition, the fetch returns immediately, because the member has to fetch from the new
    // leader.
    const isAnyLost = partitions.some((one) => !one.isCurrent && one.refusal === undefined);
    if (!isDue && !isAnyLost && !this.#isEnough()) return undefined;
    const ready = partitions.filter((one) => one.nextFetchOffset !== undefined).length;
    this.#bytesForEach = Math.floor(this.#o.maxBytes / Math.max(1, ready));
    return this.#read(partitions, []);
  }

  wait(deadlines: Deadlines): Promise<Results> {
    const { connection, maxWaitMs, partitions } = this.#o;
    return new Promise((resolve) => {
      if (connection.closed) return;
      this.#answer = resolve;
      this.#deadline = deadlines.after(maxWaitMs, () => this.#check(true));
      this.#forget = connection.onClosed(() => this.#end());
      for (const one of partitions) {
        one.park(this);
        one.partition.park(this);
      }
    });
  }

  wake(): void {
    if (this.#isWoken) return;
    this.#isWoken = true;
    void NOW.then(() => {
      this.#isWoken = false;
      this.#check(false);
    });
  }

  #check(isDue: boolean): void {
    if (this.#answer === undefined) return;
    const results = this.deliver(isDue);
    if (results === undefined) return;
    this.#answer(results);
    this.#end();
  }

  #end(): void {
    this.#answer = undefined;
    this.#deadline?.cancel();
    this.#forget?.();
    for (const one of this.#o.partitions) {
      one.unpark(this);
      one.partition.unpark(this);
    }
  }

  #isEnough(): boolean {
    const { minBytes, partitions } = this.#o;
    let bytes = 0;
    for (const one of partitions) {
      const offset = one.nextFetchOffset;
      if (offset === undefined) continue;
      if (minBytes <= 0) return true;
      if (offset >= this.#readableEnd(one)) continue;
      if (minBytes === 1) return true;
      bytes += this.#countBytes(one, offset);
      if (bytes >= minBytes) return true;
    }
    return false;
  }

  /** Returns `minBytes` if the fetch should not wait, whatever the size of the records is. */
  #countBytes({ partition }: SharePartition, offset: number): number {
    const { minBytes } = this.#o;
    try {
      const read = partition.log.read(offset, { maxBytes: minBytes, minOneBatch: true, cutsLast: true, upTo: this.#upTo });
      if (!(read instanceof Promise)) return read.sizeInBytes;
      // The records are no longer in memory, which happens only to old records. So there are enough bytes.
      read.catch(() => {});
    } catch {
      // The read for the response meets the same failure, and reports it.
    }
    return minBytes;
  }

  #readableEnd({ partition: { log } }: SharePartition): number {
    return this.#upTo === 'lastStable' ? log.lastStableOffset : log.highWatermark;
  }

  #read(partitions: readonly SharePartition[], results: Delivered[]): Results | Promise<Results> {
    for (const [index, one] of partitions.entries()) {
      const result = this.#readOne(one, results);
      if (result instanceof Promise) {
        return result.then((later) => {
          if (later !== undefined) results.push(later);
          return this.#read(partitions.slice(index + 1), results);
        });
      }
      if (result !== undefined) results.push(result);
    }
    return results;
  }

  /** Returns undefined if the member cannot acquire records of the partition now. */
  #readOne(one: SharePartition, before: Results): Delivered | undefined | Promise<Delivered | undefined> {
    const error = errorOf(one);
    if (error !== ErrorCode.NONE) return nothing(one, error);
    const fetchOffset = one.nextFetchOffset;
    if (fetchOffset === undefined) return undefined;
    const left = this.#left(before);
    if (left.records <= 0 || fetchOffset >= this.#readableEnd(one)) return nothing(one, ErrorCode.NONE);
    const take = (read: Parameters<typeof batchesIn>[0]): Delivered => {
      const logBatches = batchesIn(read);
      const { memberId, isStrict, batchSize, connection } = this.#o;
      const aborted = abortedIn(logBatches, read);
      const wanted = { memberId, isStrict, batchSize, maxRecords: left.records, fetchOffset, logBatches, aborted };
      const acquired = connection.closed ? [] : one.acquire(wanted);
      return { partition: one, error: ErrorCode.NONE, acquired, records: deliveredPart(logBatches, acquired) };
    };
    try {
      const read = readRecords(one.partition.log, {
        fetchOffset,
        maxBytes: Math.min(left.bytes, this.#bytesForEach),
        minOneBatch: left.bytes === this.#o.maxBytes,
        upTo: this.#upTo,
        missingAt: (nextOffset) =>
          nextOffset >= this.#readableEnd(one) ? 0 : one.missingAt(nextOffset, { fetchOffset, maxRecords: left.records }),
      });
      if (!(read instanceof Promise)) return take(read);
      one.isReading = true;
      return read.then(take, (reason: unknown) => nothing(one, errorOfRead(reason))).finally(() => one.readEnded());
    } catch (reason) {
      return nothing(one, errorOfRead(reason));
    }
  }

  #left(before: Results): { readonly records: number; readonly bytes: number } {
    let { maxRecords: records, maxBytes: bytes } = this.#o;
    for (const { acquired, records: delivered } of before) {
      for (const { firstOffset, lastOffset } of acquired) records -= lastOffset - firstOffset + 1;
      for (const { length } of delivered) bytes -= length;
    }
    return { records, bytes: Math.max(0, bytes) };
  }
}

function nothing(partition: SharePartition, error: ErrorCode): Delivered {
  return { partition, error, acquired: [], records: [] };
}

function errorOf(one: SharePartition): ErrorCode {
  if (one.refusal !== undefined) return one.refusal.error;
  return one.partition.checkLeader(ANY_EPOCH);
}

function errorOfRead(reason: unknown): ErrorCode {
  const error = errorOfFailure(reason);
  // The log was truncated. The next fetch starts at its new start offset.
  return error === ErrorCode.OFFSET_OUT_OF_RANGE ? ErrorCode.NONE : error;
}
