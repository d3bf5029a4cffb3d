/**
 * Reads the records of one partition for a fetch, or of several partitions with shared limits.
 *
 * Invariants: the first partition that has records returns at least one complete batch, whatever
 * the limits are, so that a consumer always makes progress (KIP-74). After that batch, no limit is
 * exceeded, and the last batch is cut off at the limit. Only reads from files and reads of many
 * partitions are asynchronous.
 *
 * The newest records come from memory. Many older records are returned as a file range
 * (`segment-slice.ts`), which saves copying them. A smaller read is synchronous only if its records
 * are in the page cache, since it then does not wait for the disk.
 *
 * While one partition waits for the disk, the reads of the next ones are started early. Their
 * results count only if the limits, which are not known until then, would give the same ones.
 *
 * A fetch looks up all its partitions at once, and reads them in time slices. With thousands of
 * partitions, it also yields to the event loop after it is decoded, after its session is opened,
 * and before its response is encoded. A reset of the broker waits for each of these pauses.
 */
import { internalSizes } from '../config/internal-sizes.ts';
import { CorruptBatch } from '../log/segments/corrupt-batch.ts';
import type { LogReadResult, ReadBound } from '../log/log-contract.ts';
import { OffsetOutOfRange } from '../log/reading/offset-out-of-range.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { FetchResponsePartitionDataDraft } from '../wire/generated/fetch.ts';
import { ZERO_UUID } from '../wire/uuid.ts';
import { StorageFailure } from '../world/files.ts';
import { hasEnoughItemsToYield, type TimeSlicerClock, ClockTimeSlicer } from '../world/slices.ts';
import type { FetchedData, FetchedPartition } from './fetch-sessions.ts';
import type { RackAwareClient } from './nearest-replica.ts';
import type { Partition } from './partition.ts';
import type { Replication } from './replication.ts';

const NO_RECORDS = Buffer.alloc(0);

/** Syncs and other clients' reads queue behind these reads, for the same few disk threads. */
const MAX_CONCURRENT_READS = 32;
/** So many bytes are read early even if they may not fit. That costs less than a wait for each. */
const MAX_SURPLUS_BYTES = 64 * 1024;

/** The consumer or follower that fetches, and the records that it may read. */
export interface FetcherInfo {
  /** Negative for a consumer. */
  readonly replicaId: number;
  /** The follower's broker epoch; -1 if the follower does not send it. */
  readonly replicaEpoch: number;
  /**
   * True if the follower has registered again since it sent the fetch. It may have lost the records
   * that the fetch confirms.
   */
  readonly isReplicaEpochStale?: boolean | undefined;
  readonly readBound: ReadBound;
  /** Whether a consumer may also read from followers, and from partitions without a leader. */
  readonly canReadFromAnyReplica: boolean;
  /**
   * This broker's replication, for its throttles and for choosing a read replica. Undefined on a
   * single node.
   */
  readonly replication: Replication | undefined;
  readonly rackAwareConsumer?: RackAwareClient | undefined;
  /** True if the follower's fetch offset has already been recorded. */
  readonly isFetchOffsetRecorded?: boolean;
}

export interface ReadLimits {
  readonly maxBytes: number;
  /** Whether to return one complete batch even if it is larger than `maxBytes`. */
  readonly minOneBatch: boolean;
}

export type PartitionOrError = Partition | ErrorCode;

type FetchPartitionData = FetchResponsePartitionDataDraft;

export interface MultiPartitionReadRequest {
  /** In order of priority: earlier partitions use up the limits first. */
  readonly partitions: readonly FetchedPartition[];
  /** Finds the partition. Called again after the fetch has waited. */
  readonly findPartition: (partition: FetchedPartition) => PartitionOrError;
  readonly maxBytes: number;
}

/**
 * Lets a fetch yield to other clients. Each pause is passed to `trackPendingWork`, so that a reset
 * of the broker between tests waits for the fetch.
 */
export interface YieldScheduler {
  readonly clock: TimeSlicerClock;
  trackPendingWork(pause: Promise<void>): Promise<void>;
}

/**
 * Reads several partitions in order, up to `maxBytes` in total. Yields to the event loop if that
 * takes long.
 */
export class MultiPartitionRead {
  readonly #partitions: readonly FetchedPartition[];
  /**
   * All partitions are looked up before the first read. Otherwise a fetch that pauses could
   * continue in a new topic that has replaced a deleted one of the same name.
   */
  readonly #resolvedPartitions: readonly PartitionOrError[];
  readonly #fetcher: FetcherInfo;
  readonly #scheduler: YieldScheduler;
  readonly #results: FetchedData[] = [];
  /** The results of early reads, for the partitions that follow those of `#results`. */
  #earlyResults: FetchedData[] | undefined;
  #lastReadIndex = -1;
  #remainingBytes: number;
  #minOneBatch = true;
  #timeSlicer: ClockTimeSlicer | undefined;

  constructor(request: MultiPartitionReadRequest, fetcher: FetcherInfo, scheduler: YieldScheduler) {
    this.#partitions = request.partitions;
    this.#resolvedPartitions = request.partitions.map(request.findPartition);
    this.#remainingBytes = request.maxBytes;
    this.#fetcher = fetcher;
    this.#scheduler = scheduler;
  }

  readAll(): FetchedData[] | Promise<FetchedData[]> {
    const pendingStep = this.#readUntilBlocked();
    return pendingStep === undefined ? this.#results : this.#readRemaining(pendingStep);
  }

  async #readRemaining(firstPendingStep: Promise<FetchedData | void>): Promise<FetchedData[]> {
    let pendingStep: Promise<FetchedData | void> | undefined = firstPendingStep;
    while (pendingStep !== undefined) {
      const diskResult = await pendingStep;
      if (diskResult !== undefined) this.#addResult(diskResult);
      pendingStep = this.#readUntilBlocked();
    }
    return this.#results;
  }

  /**
   * Reads the next partitions. Returns a promise if it has to wait for the disk or yield to other
   * clients, and undefined when all are read.
   */
  #readUntilBlocked(): Promise<FetchedData | void> | undefined {
    const { length } = this.#partitions;
    const { clock } = this.#scheduler;

    for (let index = this.#results.length; index < length; index++) {
      const result = this.#takeEarlyResult() ?? this.#readAt(index, this.#minOneBatch);
      if (result instanceof Promise) return this.#startEarlyReads(index, result);
      this.#addResult(result);

      if (index === length - 1) continue;
      // After a read without records, skip the time check unless the fetch has many partitions:
      // reading the clock would add much to the cost of such a read.
      if (result.sizeInBytes === 0 && !hasEnoughItemsToYield(clock, length)) continue;

      this.#timeSlicer ??= new ClockTimeSlicer(clock);
      if (this.#timeSlicer.shouldYield()) {
        return this.#scheduler.trackPendingWork(this.#timeSlicer.yieldToEventLoop());
      }
    }

    return undefined;
  }

  #readAt(index: number, minOneBatch: boolean): FetchedData | Promise<FetchedData> {
    const partitionRequest = this.#partitions[index] as FetchedPartition;
    const replica = this.#resolvedPartitions[index] as PartitionOrError;
    const maxBytes = Math.min(partitionRequest.maxBytes, this.#remainingBytes);

    // A follower's fetch offset is recorded once. One with a stale epoch has to be refused again.
    const isRecorded = index <= this.#lastReadIndex && this.#fetcher.isReplicaEpochStale !== true;
    const fetcher = isRecorded ? { ...this.#fetcher, isFetchOffsetRecorded: true } : this.#fetcher;
    this.#lastReadIndex = Math.max(this.#lastReadIndex, index);

    return readPartition(partitionRequest, replica, fetcher, { maxBytes, minOneBatch });
  }

  /**
   * Reads the partitions after `waitingIndex` while that one waits for the disk, as far as their
   * records are sure to fit. Resolves with the result of `waitingRead` when all have ended.
   */
  #startEarlyReads(waitingIndex: number, waitingRead: Promise<FetchedData>): Promise<FetchedData> {
    const earlyReads: Promise<FetchedData>[] = [];
    let unclaimedBytes =
      Math.max(this.#remainingBytes, MAX_SURPLUS_BYTES) - this.#estimateMaxBytes(waitingIndex);
    let readCount = 1;

    for (let index = waitingIndex + 1; index < this.#partitions.length; index++) {
      const maxBytes = this.#estimateMaxBytes(index);
      unclaimedBytes -= maxBytes;
      if (maxBytes > 0) readCount++;
      if (unclaimedBytes < 0 || readCount > MAX_CONCURRENT_READS) break;
      if (hasEnoughItemsToYield(this.#scheduler.clock, earlyReads.length)) break;

      earlyReads.push(Promise.resolve(this.#readAt(index, false)));
    }
    if (earlyReads.length === 0) return waitingRead;

    return Promise.all([waitingRead, ...earlyReads]).then(([result, ...earlyResults]) => {
      this.#earlyResults = earlyResults;
      return result;
    });
  }

  /** The most bytes that a read of the partition would return now, apart from a first batch. */
  #estimateMaxBytes(index: number): number {
    const { fetchOffset, maxBytes } = this.#partitions[index] as FetchedPartition;
    const replica = this.#resolvedPartitions[index] as PartitionOrError;
    if (typeof replica === 'number' || replica.unavailabilityError !== ErrorCode.NONE) return 0;
    if (fetchOffset >= getReadableEndOffset(replica, this.#fetcher)) return 0;

    return Math.max(0, Math.min(maxBytes, this.#remainingBytes, replica.log.sizeInBytes));
  }

  /**
   * Returns the next early result if the present limits would give the same one. Otherwise drops
   * all early results, so that their partitions are read again.
   */
  #takeEarlyResult(): FetchedData | undefined {
    const result = this.#earlyResults?.shift();
    if (result === undefined || result.data.errorCode !== ErrorCode.NONE) return result;

    const { sizeInBytes } = result;
    const fits = this.#remainingBytes > 0 && sizeInBytes <= this.#remainingBytes;
    const lacksFirstBatch = this.#minOneBatch && sizeInBytes === 0;
    if (fits && !lacksFirstBatch) return result;

    this.#earlyResults = undefined;
    return undefined;
  }

  #addResult(result: FetchedData): void {
    this.#results.push(result);
    if (result.sizeInBytes > 0) this.#minOneBatch = false;
    this.#remainingBytes = Math.max(0, this.#remainingBytes - result.sizeInBytes);
  }
}

export function readPartition(
  partitionRequest: FetchedPartition,
  replica: PartitionOrError,
  fetcher: FetcherInfo,
  limits: ReadLimits,
): FetchedData | Promise<FetchedData> {
  if (typeof replica === 'number') return buildErrorResult(partitionRequest, replica);
  const error = validateRead(partitionRequest, replica, fetcher);
  if (error !== ErrorCode.NONE) return buildErrorResult(partitionRequest, error);

  const { log } = replica;
  const { fetchOffset } = partitionRequest;
  if (fetcher.rackAwareConsumer !== undefined && replica.isLeader) {
    const preferredReadReplica = fetcher.replication?.findPreferredReadReplica(
      fetcher.rackAwareConsumer,
      replica,
      fetchOffset,
    );
    if (preferredReadReplica !== undefined) {
      return buildRedirectResult(partitionRequest, replica, { preferredReadReplica });
    }
  }

  if (fetchOffset < log.logStartOffset) {
    return buildErrorResult(partitionRequest, ErrorCode.OFFSET_OUT_OF_RANGE);
  }

  if (partitionRequest.lastFetchedEpoch >= 0) {
    const { leaderEpoch, endOffset } = log.endOffsetForEpoch(partitionRequest.lastFetchedEpoch);
    if (leaderEpoch < 0 || endOffset < 0) {
      return buildErrorResult(partitionRequest, ErrorCode.OFFSET_OUT_OF_RANGE);
    }

    // The fetcher has records that this log does not have, and must truncate first. Otherwise its
    // fetch offset would acknowledge other records at the same offsets.
    if (leaderEpoch < partitionRequest.lastFetchedEpoch || endOffset < fetchOffset) {
      return buildRedirectResult(partitionRequest, replica, {
        divergingEpoch: { epoch: leaderEpoch, endOffset },
      });
    }
  }

  if (fetchOffset > log.logEndOffset) {
    return buildErrorResult(partitionRequest, ErrorCode.OFFSET_OUT_OF_RANGE);
  }

  if (fetcher.replicaId >= 0 && fetcher.isFetchOffsetRecorded !== true) {
    // The follower has restarted since it sent this fetch, and may have lost the records. They must
    // not count towards the high watermark.
    if (fetcher.isReplicaEpochStale === true) {
      return buildErrorResult(partitionRequest, ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }

    replica.recordFollowerFetch({
      brokerId: fetcher.replicaId,
      brokerEpoch: fetcher.replicaEpoch,
      fetchOffset,
      startOffset: partitionRequest.logStartOffset,
    });
  }

  const isEmpty =
    fetchOffset >= getReadableEndOffset(replica, fetcher) ||
    (limits.maxBytes <= 0 && !limits.minOneBatch);
  if (isEmpty || isFollowerThrottled(replica, fetcher)) {
    return buildSuccessResult(partitionRequest, replica, fetcher, undefined);
  }

  try {
    // The limits are listed one by one, because an object spread would add 2.5 % to the cost of a
    // small fetch.
    const { maxBytes, minOneBatch } = limits;
    const logRead = log.read(fetchOffset, {
      maxBytes,
      minOneBatch,
      allowsPartialLastBatch: true,
      readBound: fetcher.readBound,
      minFileRangeBytes: internalSizes.minFileRangeBytes,
    });
    if (!(logRead instanceof Promise)) {
      return buildSuccessResult(partitionRequest, replica, fetcher, logRead);
    }

    return completeDiskRead(logRead, partitionRequest, replica, fetcher, limits);
  } catch (reason) {
    return buildErrorResult(partitionRequest, toReadErrorCode(reason));
  }
}

function completeDiskRead(
  logRead: Promise<LogReadResult>,
  partitionRequest: FetchedPartition,
  replica: Partition,
  fetcher: FetcherInfo,
  limits: ReadLimits,
): Promise<FetchedData> {
  const { generation } = replica;
  const restartIfStale = (): FetchedData | Promise<FetchedData> | undefined =>
    replica.generation === generation
      ? undefined
      : readPartition(
          partitionRequest,
          replica,
          { ...fetcher, isFetchOffsetRecorded: true },
          limits,
        );

  return logRead.then(
    (result) => restartIfStale() ?? buildSuccessResult(partitionRequest, replica, fetcher, result),
    (reason: unknown) =>
      restartIfStale() ?? buildErrorResult(partitionRequest, toReadErrorCode(reason)),
  );
}

/**
 * Whether the replication throttle currently withholds the partition's records from this follower.
 */
export function isFollowerThrottled(
  partition: Partition,
  { replicaId, replication }: FetcherInfo,
): boolean {
  return replicaId >= 0 && replication?.isFollowerThrottled(partition, replicaId) === true;
}

/** Whether the result must be returned immediately, even if it contains too few bytes. */
export function needsImmediateResponse(
  { data, partition }: FetchedData,
  { replicaId, replication }: FetcherInfo,
): boolean {
  if (data.errorCode !== ErrorCode.NONE || data.divergingEpoch !== undefined) return true;
  if (replicaId < 0) return data.preferredReadReplica !== undefined;

  // The offsets last returned to the follower are known only if it uses a fetch session.
  if (partition.returnedHighWatermark < 0) return false;

  const hasLogStartAdvanced = Number(data.logStartOffset) > partition.returnedLogStartOffset;
  if (hasLogStartAdvanced) return true;

  // With fetching from followers, a higher high watermark is sent at once, because the follower's
  // consumers see new records only when it has arrived.
  if (replication?.isFetchFromFollowerEnabled !== true) return false;
  return Number(data.highWatermark) > partition.returnedHighWatermark;
}

export function getReadableEndOffset(
  { log }: Partition,
  fetcher: Pick<FetcherInfo, 'readBound'>,
): number {
  if (fetcher.readBound === 'logEnd') return log.writtenOffset;
  return fetcher.readBound === 'highWatermark' ? log.highWatermark : log.lastStableOffset;
}

function validateRead(
  partitionRequest: FetchedPartition,
  replica: Partition,
  fetcher: FetcherInfo,
): ErrorCode {
  if (replica.unavailabilityError !== ErrorCode.NONE) return replica.unavailabilityError;
  if (partitionRequest.topicId !== ZERO_UUID && partitionRequest.topicId !== replica.topicId) {
    return ErrorCode.INCONSISTENT_TOPIC_ID;
  }

  const { currentLeaderEpoch } = partitionRequest;
  const error = fetcher.canReadFromAnyReplica
    ? replica.checkLeaderEpoch(currentLeaderEpoch)
    : replica.checkLeader(currentLeaderEpoch);
  if (error !== ErrorCode.NONE) return error;

  const isConsumer = fetcher.replicaId < 0;
  if (isConsumer || replica.followers?.has(fetcher.replicaId) === true) return ErrorCode.NONE;

  // The fetching broker is not a known replica. It may know of a reassignment that has not reached
  // this broker yet, so it gets an error after which it retries.
  return currentLeaderEpoch < 0 ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.UNKNOWN_LEADER_EPOCH;
}

export function toReadErrorCode(reason: unknown): ErrorCode {
  if (reason instanceof OffsetOutOfRange) return ErrorCode.OFFSET_OUT_OF_RANGE;
  if (reason instanceof CorruptBatch) return ErrorCode.CORRUPT_MESSAGE;
  if (reason instanceof StorageFailure) return ErrorCode.KAFKA_STORAGE_ERROR;
  throw reason;
}

function buildErrorResult(partition: FetchedPartition, errorCode: ErrorCode): FetchedData {
  return {
    partition,
    data: {
      partitionIndex: partition.index,
      errorCode,
      highWatermark: -1,
      logStartOffset: -1,
      abortedTransactions: null,
      records: NO_RECORDS,
    },
    sizeInBytes: 0,
  };
}

function buildSuccessResult(
  partitionRequest: FetchedPartition,
  replica: Partition,
  fetcher: FetcherInfo,
  logRead: LogReadResult | undefined,
): FetchedData {
  const { log } = replica;
  const data: FetchPartitionData = {
    partitionIndex: partitionRequest.index,
    errorCode: ErrorCode.NONE,
    highWatermark: log.highWatermark,
    lastStableOffset: log.lastStableOffset,
    logStartOffset: log.logStartOffset,
    // Like Apache Kafka, returns no aborted transactions if the first batch does not fit.
    abortedTransactions:
      fetcher.readBound === 'lastStable' && logRead?.sizeInBytes !== 0
        ? (logRead?.abortedTransactions ?? NO_TRANSACTIONS)
        : null,
    records: logRead?.fileRange ?? logRead?.records ?? NO_RECORDS,
  };
  return { partition: partitionRequest, data, sizeInBytes: logRead?.sizeInBytes ?? 0 };
}

const NO_TRANSACTIONS: readonly never[] = [];

/** Tells the reader to continue elsewhere: at another replica, or where the logs diverge. */
function buildRedirectResult(
  partitionRequest: FetchedPartition,
  { log }: Partition,
  redirectFields: Pick<FetchPartitionData, 'preferredReadReplica' | 'divergingEpoch'>,
): FetchedData {
  const data: FetchPartitionData = {
    partitionIndex: partitionRequest.index,
    errorCode: ErrorCode.NONE,
    highWatermark: log.highWatermark,
    lastStableOffset: log.lastStableOffset,
    logStartOffset: log.logStartOffset,
    abortedTransactions: null,
    records: NO_RECORDS,
    ...redirectFields,
  };
  return { partition: partitionRequest, data, sizeInBytes: 0 };
}
