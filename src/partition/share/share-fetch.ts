/**
 * A ShareFetch request of a share group's member. It completes when its partitions have enough
 * records. Until then, it waits for new or released records, up to its deadline.
 *
 * Invariants: a fetch completes exactly once, or is dropped when its connection closes; no records
 * are acquired for a closed connection; no partition wakes a completed fetch.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import type { LogReadResult, ReadBound } from '../../log/log-contract.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Deadline, DeadlineQueue } from '../deadlines.ts';
import type { ClosableConnection } from '../delayed-fetch.ts';
import type { WaitingFetch } from '../partition.ts';
import { toReadErrorCode } from '../partition-read.ts';
import type { AcquiredRecords } from './acquire.ts';
import {
  findAbortedBatches,
  findDamagedMarker,
  parseLogBatches,
  sliceAcquiredBatches,
} from './log-batches.ts';
import { readRecords } from './read-records.ts';
import type { SharePartition } from './share-partition.ts';

export interface ShareFetchOptions {
  readonly memberId: string;
  /** In order of priority: earlier partitions use up the limits first. */
  readonly partitions: readonly SharePartition[];
  readonly isRecordLimitStrict: boolean;
  readonly batchSize: number;
  readonly maxRecords: number;
  readonly minBytes: number;
  readonly maxBytes: number;
  readonly maxWaitMs: number;
  readonly readCommitted: boolean;
  readonly connection: ClosableConnection;
}

/** The records that a member has acquired from one partition, or an error. */
export interface SharePartitionFetchResult {
  readonly partition: SharePartition;
  readonly error: ErrorCode;
  readonly acquiredRecords: readonly AcquiredRecords[];
  readonly records: readonly Buffer[];
}

type ShareFetchResults = readonly SharePartitionFetchResult[];

const ANY_EPOCH = -1;
const RESOLVED_PROMISE = Promise.resolve();

export function runShareFetch(
  options: ShareFetchOptions,
  deadlines: DeadlineQueue,
): ShareFetchResults | Promise<ShareFetchResults> {
  const fetch = new ShareFetch(options);
  return fetch.tryDeliver(options.maxWaitMs <= 0) ?? fetch.wait(deadlines);
}

class ShareFetch implements WaitingFetch {
  readonly #options: ShareFetchOptions;
  readonly #readBound: ReadBound;
  #resolveResults: ((results: ShareFetchResults | Promise<ShareFetchResults>) => void) | undefined;
  #deadline: Deadline | undefined;
  #removeCloseListener: (() => void) | undefined;
  #isCheckScheduled = false;
  #maxBytesPerPartition = 0;

  constructor(options: ShareFetchOptions) {
    this.#options = options;
    this.#readBound = options.readCommitted ? 'lastStable' : 'highWatermark';
  }

  /**
   * Acquires and returns records. Returns undefined instead if the fetch should keep waiting: there
   * are too few bytes, and `isDeadlineReached` is false.
   */
  tryDeliver(
    isDeadlineReached: boolean,
  ): ShareFetchResults | Promise<ShareFetchResults> | undefined {
    const { partitions } = this.#options;
    // If this broker no longer leads a partition, the fetch returns immediately, because the member
    // has to fetch from the new leader.
    const hasLostLeadership = partitions.some(
      (sharePartition) =>
        !sharePartition.isLeadershipUnchanged && sharePartition.loadFailure === undefined,
    );
    if (!isDeadlineReached && !hasLostLeadership && !this.#hasEnoughBytes()) return undefined;

    const readyPartitionCount = partitions.filter(
      (sharePartition) => sharePartition.nextFetchOffset !== undefined,
    ).length;
    this.#maxBytesPerPartition = Math.floor(
      this.#options.maxBytes / Math.max(1, readyPartitionCount),
    );

    return this.#readPartitions(partitions, []);
  }

  wait(deadlines: DeadlineQueue): Promise<ShareFetchResults> {
    const { connection, maxWaitMs, partitions } = this.#options;
    return new Promise((resolve) => {
      if (connection.closed) return;

      this.#resolveResults = resolve;
      this.#deadline = deadlines.after(maxWaitMs, () => this.#tryComplete(true));
      this.#removeCloseListener = connection.onClosed(() => this.#end());
      for (const sharePartition of partitions) {
        sharePartition.addWaitingFetch(this);
        sharePartition.partition.addWaitingFetch(this);
      }
    });
  }

  wake(): void {
    if (this.#isCheckScheduled) return;

    this.#isCheckScheduled = true;
    const check = RESOLVED_PROMISE.then(() => {
      this.#isCheckScheduled = false;
      this.#tryComplete(false);
    });
    assertNeverRejects(check);
  }

  #tryComplete(isDeadlineReached: boolean): void {
    if (this.#resolveResults === undefined) return;

    const results = this.tryDeliver(isDeadlineReached);
    if (results === undefined) return;

    this.#resolveResults(results);
    this.#end();
  }

  #end(): void {
    this.#resolveResults = undefined;
    this.#deadline?.cancel();
    this.#removeCloseListener?.();

    for (const sharePartition of this.#options.partitions) {
      sharePartition.removeWaitingFetch(this);
      sharePartition.partition.removeWaitingFetch(this);
    }
  }

  #hasEnoughBytes(): boolean {
    const { minBytes, partitions } = this.#options;
    let bytes = 0;

    for (const sharePartition of partitions) {
      const offset = sharePartition.nextFetchOffset;
      if (offset === undefined) continue;
      if (minBytes <= 0) return true;

      if (offset >= this.#getReadableEndOffset(sharePartition)) continue;
      if (minBytes === 1) return true;

      bytes += this.#countBytes(sharePartition, offset);
      if (bytes >= minBytes) return true;
    }

    return false;
  }

  /**
   * Returns how many bytes can be read from `offset`. Returns `minBytes` if the read fails or needs
   * the disk, so that the fetch does not wait.
   */
  #countBytes({ partition }: SharePartition, offset: number): number {
    const { minBytes } = this.#options;
    try {
      const logRead = partition.log.read(offset, {
        maxBytes: minBytes,
        minOneBatch: true,
        allowsPartialLastBatch: true,
        readBound: this.#readBound,
      });
      if (!(logRead instanceof Promise)) return logRead.sizeInBytes;
      // The records are no longer in memory, which happens only to old records. So there are enough
      // bytes.
      logRead.catch(() => {});
    } catch {
      // The read for the response meets the same failure, and reports it.
    }

    return minBytes;
  }

  #getReadableEndOffset({ partition: { log } }: SharePartition): number {
    return this.#readBound === 'lastStable' ? log.lastStableOffset : log.highWatermark;
  }

  #readPartitions(
    partitions: readonly SharePartition[],
    results: SharePartitionFetchResult[],
  ): ShareFetchResults | Promise<ShareFetchResults> {
    for (const [index, sharePartition] of partitions.entries()) {
      const result = this.#readPartition(sharePartition, results);
      if (result instanceof Promise) {
        return result.then((asyncResult) => {
          if (asyncResult !== undefined) results.push(asyncResult);
          return this.#readPartitions(partitions.slice(index + 1), results);
        });
      }
      if (result !== undefined) results.push(result);
    }
    return results;
  }

  /** Returns undefined if the member cannot acquire records of the partition now. */
  #readPartition(
    sharePartition: SharePartition,
    earlierResults: ShareFetchResults,
  ): SharePartitionFetchResult | undefined | Promise<SharePartitionFetchResult | undefined> {
    const error = checkPartition(sharePartition);
    if (error !== ErrorCode.NONE) return buildEmptyResult(sharePartition, error);

    const fetchOffset = sharePartition.nextFetchOffset;
    if (fetchOffset === undefined) return undefined;

    const remainingBudget = this.#computeRemainingBudget(earlierResults);
    if (remainingBudget.records <= 0 || fetchOffset >= this.#getReadableEndOffset(sharePartition)) {
      return buildEmptyResult(sharePartition, ErrorCode.NONE);
    }

    const { log } = sharePartition.partition;
    const acquireFromRead = (logRead: LogReadResult): SharePartitionFetchResult => {
      // If leadership changed during a read from the disk, deliver nothing: the new leader may be
      // delivering the same records to other members.
      if (!sharePartition.isLeadershipUnchanged) {
        return buildEmptyResult(sharePartition, checkPartition(sharePartition));
      }

      const logBatches = parseLogBatches(logRead);
      const damagedMarker = findDamagedMarker(logBatches, logRead);
      if (damagedMarker !== undefined) {
        log.reportDamage(damagedMarker.baseOffset, 'the transaction marker is damaged');
        // UNKNOWN_SERVER_ERROR, and not CORRUPT_MESSAGE, to match Apache Kafka.
        return buildEmptyResult(sharePartition, ErrorCode.UNKNOWN_SERVER_ERROR);
      }

      const { memberId, isRecordLimitStrict, batchSize, connection } = this.#options;
      const abortedBatches = findAbortedBatches(logBatches, logRead);
      const acquireOptions = {
        memberId,
        isRecordLimitStrict,
        batchSize,
        maxRecords: remainingBudget.records,
        fetchOffset,
        logBatches,
        abortedBatches,
      };

      // Records acquired for a closed connection would stay locked until their locks expire.
      const acquiredRecords = connection.closed ? [] : sharePartition.acquire(acquireOptions);
      return {
        partition: sharePartition,
        error: ErrorCode.NONE,
        acquiredRecords,
        records: sliceAcquiredBatches(logBatches, acquiredRecords),
      };
    };

    try {
      const logRead = readRecords(log, {
        fetchOffset,
        maxBytes: Math.min(remainingBudget.bytes, this.#maxBytesPerPartition),
        minOneBatch: remainingBudget.bytes === this.#options.maxBytes,
        readBound: this.#readBound,
        countMissingRecords: (nextOffset) => {
          if (nextOffset >= this.#getReadableEndOffset(sharePartition)) return 0;
          const maxRecords = remainingBudget.records;
          return sharePartition.countMissingRecords(nextOffset, { fetchOffset, maxRecords });
        },
      });
      if (!(logRead instanceof Promise)) return acquireFromRead(logRead);

      // Make other members wait during the read. They would otherwise read the same records from
      // the disk, only to find them acquired.
      sharePartition.isReading = true;
      return logRead
        .then(acquireFromRead, (reason: unknown) => {
          // A move to another log directory deletes these files. The next fetch reads the copy.
          const hasMoved = sharePartition.partition.log !== log;
          const readError = hasMoved ? ErrorCode.NONE : toShareReadErrorCode(reason);
          return buildEmptyResult(sharePartition, readError);
        })
        .finally(() => sharePartition.finishRead());
    } catch (reason) {
      return buildEmptyResult(sharePartition, toShareReadErrorCode(reason));
    }
  }

  #computeRemainingBudget(earlierResults: ShareFetchResults): {
    readonly records: number;
    readonly bytes: number;
  } {
    let { maxRecords: records, maxBytes: bytes } = this.#options;
    for (const { acquiredRecords, records: deliveredChunks } of earlierResults) {
      for (const { firstOffset, lastOffset } of acquiredRecords) {
        records -= lastOffset - firstOffset + 1;
      }
      for (const { length } of deliveredChunks) bytes -= length;
    }

    return { records, bytes: Math.max(0, bytes) };
  }
}

function buildEmptyResult(partition: SharePartition, error: ErrorCode): SharePartitionFetchResult {
  return { partition, error, acquiredRecords: [], records: [] };
}

function checkPartition(sharePartition: SharePartition): ErrorCode {
  if (sharePartition.loadFailure !== undefined) return sharePartition.loadFailure.error;
  return sharePartition.partition.checkLeader(ANY_EPOCH);
}

function toShareReadErrorCode(reason: unknown): ErrorCode {
  const error = toReadErrorCode(reason);
  // OFFSET_OUT_OF_RANGE means that the records were deleted meanwhile. The member needs no error,
  // since the next fetch starts at the new log start offset.
  return error === ErrorCode.OFFSET_OUT_OF_RANGE ? ErrorCode.NONE : error;
}
