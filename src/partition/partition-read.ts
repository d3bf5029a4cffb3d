/**
 * Reads the records of one partition for a fetch, or of several partitions with shared limits.
 *
 * Invariants: the first partition that has records returns at least one complete batch, whatever the limits are, so that a
 * consumer always makes progress (KIP-74). After that batch, no limit is exceeded, and the last batch is cut off at the limit.
 * Only reads from files and reads of many partitions are asynchronous.
 *
 * The newest records come from memory. Many older records are returned as a file range (`unread-part.ts`), which saves copying
 * them. A smaller read is synchronous only if its records were written recently, since it then does not wait for the disk.
 *
 * A fetch finds all its partitions in one step, and reads them in slices. With thousands of partitions, it also pauses after it
 * is decoded, after its session is opened, and before its response is encoded. A reset waits for each of these pauses.
 */
import { CorruptBatch } from '../log/corrupt-batch.ts';
import type { LogRead, ReadBound } from '../log/log-contract.ts';
import { OffsetOutOfRange } from '../log/offset-out-of-range.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { FetchResponsePartitionDataDraft } from '../wire/generated/fetch.ts';
import { ZERO_UUID } from '../wire/uuid.ts';
import { StorageFailure } from '../world/files.ts';
import { fillsSlice, type SliceClock, Slices } from '../world/slices.ts';
import type { FetchedData, FetchedPartition } from './fetch-sessions.ts';
import type { RackClient } from './nearest-replica.ts';
import type { Partition } from './partition.ts';
import type { Replication } from './replication.ts';

/** For smaller reads, copying the records takes no longer than checking whether they can be sent from the file. */
const UNREAD_FROM_BYTES = 64 * 1024;

const NO_RECORDS = Buffer.alloc(0);

/** The consumer or follower that fetches, and the records that it may read. */
export interface Reader {
  /** Negative for a consumer. */
  readonly replicaId: number;
  /** The follower's broker epoch; -1 if the follower does not send it. */
  readonly replicaEpoch: number;
  /** True if the follower has registered again since it sent the fetch. It may have lost the records that the fetch confirms. */
  readonly isReplicaEpochStale?: boolean | undefined;
  readonly upTo: ReadBound;
  /** Whether a consumer may also read from followers, and from partitions without a leader. */
  readonly fromAnyReplica: boolean;
  /** Undefined on a single node. */
  readonly replication: Replication | undefined;
  readonly rackClient?: RackClient | undefined;
  /** True if the follower's fetch offset has already been recorded. */
  readonly isNoted?: boolean;
}

export interface ReadLimits {
  readonly maxBytes: number;
  /** Whether to return one complete batch even if it is larger than `maxBytes`. */
  readonly minOneBatch: boolean;
}

export type Found = Partition | ErrorCode;

type Data = FetchResponsePartitionDataDraft;

export interface FetchedPartitions {
  /** In order of priority: earlier partitions use up the limits first. */
  readonly partitions: readonly FetchedPartition[];
  /** Finds the partition. Called again after the fetch has waited. */
  readonly find: (partition: FetchedPartition) => Found;
  readonly maxBytes: number;
}

/** Lets a fetch give way to other clients. It passes each pause to `track`, so that a reset waits for the fetch. */
export interface Turns {
  readonly clock: SliceClock;
  track(pause: Promise<void>): Promise<void>;
}

/** One read of `partitions`, in order and in slices, of at most `maxBytes` in total. */
export class PartitionsRead {
  readonly #partitions: readonly FetchedPartition[];
  /** All are found in one step, so that a fetch does not read on in a topic that has replaced another during a pause. */
  readonly #found: readonly Found[];
  readonly #reader: Reader;
  readonly #turns: Turns;
  readonly #results: FetchedData[] = [];
  #leftBytes: number;
  #minOneBatch = true;
  #pace: Slices | undefined;

  constructor(wanted: FetchedPartitions, reader: Reader, turns: Turns) {
    this.#partitions = wanted.partitions;
    this.#found = wanted.partitions.map(wanted.find);
    this.#leftBytes = wanted.maxBytes;
    this.#reader = reader;
    this.#turns = turns;
  }

  results(): FetchedData[] | Promise<FetchedData[]> {
    const stop = this.#readSome();
    return stop === undefined ? this.#results : this.#readRest(stop);
  }

  async #readRest(first: Promise<FetchedData | void>): Promise<FetchedData[]> {
    for (let stop: typeof first | undefined = first; stop !== undefined; stop = this.#readSome()) {
      const fromDisk = await stop;
      if (fromDisk !== undefined) this.#take(fromDisk);
    }
    return this.#results;
  }

  /** Returns a promise if it has to stop for the disk or for other clients. */
  #readSome(): Promise<FetchedData | void> | undefined {
    const { length } = this.#partitions;
    const { clock } = this.#turns;
    for (let index = this.#results.length; index < length; index++) {
      const wanted = this.#partitions[index] as FetchedPartition;
      const limits = { maxBytes: Math.min(wanted.maxBytes, this.#leftBytes), minOneBatch: this.#minOneBatch };
      const result = readPartition(wanted, this.#found[index] as Found, this.#reader, limits);
      if (result instanceof Promise) return result;
      this.#take(result);
      // A look at the clock would be a good part of a read that finds no records.
      if (index === length - 1 || (result.sizeInBytes === 0 && !fillsSlice(clock, length))) continue;
      this.#pace ??= new Slices(clock);
      if (this.#pace.isDue()) return this.#turns.track(this.#pace.rest());
    }
    return undefined;
  }

  #take(result: FetchedData): void {
    this.#results.push(result);
    if (result.sizeInBytes > 0) this.#minOneBatch = false;
    this.#leftBytes = Math.max(0, this.#leftBytes - result.sizeInBytes);
  }
}

export function readPartition(
  wanted: FetchedPartition,
  found: Found,
  reader: Reader,
  limits: ReadLimits,
): FetchedData | Promise<FetchedData> {
  if (typeof found === 'number') return failed(wanted, found);
  const error = errorOfRead(wanted, found, reader);
  if (error !== ErrorCode.NONE) return failed(wanted, error);
  const { log } = found;
  const { fetchOffset } = wanted;
  if (reader.rackClient !== undefined && found.isLeader) {
    const preferredReadReplica = reader.replication?.nearestTo(reader.rackClient, found, fetchOffset);
    if (preferredReadReplica !== undefined) return redirected(wanted, found, { preferredReadReplica });
  }
  if (fetchOffset < log.logStartOffset) return failed(wanted, ErrorCode.OFFSET_OUT_OF_RANGE);
  if (wanted.lastFetchedEpoch >= 0) {
    const { leaderEpoch, endOffset } = log.endOffsetForEpoch(wanted.lastFetchedEpoch);
    if (leaderEpoch < 0 || endOffset < 0) return failed(wanted, ErrorCode.OFFSET_OUT_OF_RANGE);
    if (leaderEpoch < wanted.lastFetchedEpoch || endOffset < fetchOffset) {
      return redirected(wanted, found, { divergingEpoch: { epoch: leaderEpoch, endOffset } });
    }
  }
  if (fetchOffset > log.logEndOffset) return failed(wanted, ErrorCode.OFFSET_OUT_OF_RANGE);
  if (reader.replicaId >= 0 && reader.isNoted !== true) {
    if (reader.isReplicaEpochStale === true) return failed(wanted, ErrorCode.NOT_LEADER_OR_FOLLOWER);
    found.followerFetched({
      brokerId: reader.replicaId,
      brokerEpoch: reader.replicaEpoch,
      fetchOffset,
      startOffset: wanted.logStartOffset,
    });
  }
  const isEmpty = fetchOffset >= readableEnd(found, reader) || (limits.maxBytes <= 0 && !limits.minOneBatch);
  if (isEmpty || isHeldBack(found, reader)) return given(wanted, found, reader, undefined);
  try {
    // An object spread here would add 2.5 % to the cost of a small fetch.
    const { maxBytes, minOneBatch } = limits;
    const read = log.read(fetchOffset, {
      maxBytes,
      minOneBatch,
      cutsLast: true,
      upTo: reader.upTo,
      unreadFromBytes: UNREAD_FROM_BYTES,
    });
    if (!(read instanceof Promise)) return given(wanted, found, reader, read);
    return read.then(
      (later) => given(wanted, found, reader, later),
      // If the partition has moved to another log directory in the meantime, its old files are deleted, and the new log is read.
      (reason: unknown) =>
        found.log === log ? failed(wanted, errorOfFailure(reason)) : readPartition(wanted, found, reader, limits),
    );
  } catch (reason) {
    return failed(wanted, errorOfFailure(reason));
  }
}

/** Whether the replication throttle currently withholds the partition's records from this follower. */
export function isHeldBack(partition: Partition, { replicaId, replication }: Reader): boolean {
  return replicaId >= 0 && replication?.isHeldBack(partition, replicaId) === true;
}

/** Whether the result must be returned immediately, even if it contains too few bytes. */
export function isUrgent({ data, partition }: FetchedData, { replicaId, replication }: Reader): boolean {
  if (data.errorCode !== ErrorCode.NONE || data.divergingEpoch !== undefined) return true;
  if (replicaId < 0) return data.preferredReadReplica !== undefined;
  // The offsets last returned to the follower are known only if it uses a fetch session.
  if (partition.returnedHighWatermark < 0) return false;
  const isTrimmed = Number(data.logStartOffset) > partition.returnedLogStartOffset;
  return isTrimmed || (replication?.servesConsumers === true && Number(data.highWatermark) > partition.returnedHighWatermark);
}

export function readableEnd({ log }: Partition, reader: Pick<Reader, 'upTo'>): number {
  if (reader.upTo === 'logEnd') return log.writtenOffset;
  return reader.upTo === 'highWatermark' ? log.highWatermark : log.lastStableOffset;
}

function errorOfRead(wanted: FetchedPartition, found: Partition, reader: Reader): ErrorCode {
  if (found.failure !== ErrorCode.NONE) return found.failure;
  if (wanted.topicId !== ZERO_UUID && wanted.topicId !== found.topicId) return ErrorCode.INCONSISTENT_TOPIC_ID;
  const { currentLeaderEpoch } = wanted;
  const error = reader.fromAnyReplica ? found.checkLeaderEpoch(currentLeaderEpoch) : found.checkLeader(currentLeaderEpoch);
  if (error !== ErrorCode.NONE || reader.replicaId < 0 || found.followers?.has(reader.replicaId) === true) return error;
  return currentLeaderEpoch < 0 ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.UNKNOWN_LEADER_EPOCH;
}

export function errorOfFailure(reason: unknown): ErrorCode {
  if (reason instanceof OffsetOutOfRange) return ErrorCode.OFFSET_OUT_OF_RANGE;
  if (reason instanceof CorruptBatch) return ErrorCode.CORRUPT_MESSAGE;
  if (reason instanceof StorageFailure) return ErrorCode.KAFKA_STORAGE_ERROR;
  throw reason;
}

function failed(partition: FetchedPartition, errorCode: ErrorCode): FetchedData {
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

function given(wanted: FetchedPartition, found: Partition, reader: Reader, read: LogRead | undefined): FetchedData {
  const { log } = found;
  const data: Data = {
    partitionIndex: wanted.index,
    errorCode: ErrorCode.NONE,
    highWatermark: log.highWatermark,
    lastStableOffset: log.lastStableOffset,
    logStartOffset: log.logStartOffset,
    // Like Apache Kafka, returns no aborted transactions if the first batch does not fit.
    abortedTransactions:
      reader.upTo === 'lastStable' && read?.sizeInBytes !== 0 ? (read?.abortedTransactions ?? NO_TRANSACTIONS) : null,
    records: read?.unread ?? read?.records ?? NO_RECORDS,
  };
  return { partition: wanted, data, sizeInBytes: read?.sizeInBytes ?? 0 };
}

const NO_TRANSACTIONS: readonly never[] = [];

/** Tells the reader to continue elsewhere: at another replica, or where the logs diverge. */
function redirected(
  wanted: FetchedPartition,
  { log }: Partition,
  where: Pick<Data, 'preferredReadReplica' | 'divergingEpoch'>,
): FetchedData {
  const data: Data = {
    partitionIndex: wanted.index,
    errorCode: ErrorCode.NONE,
    highWatermark: log.highWatermark,
    lastStableOffset: log.lastStableOffset,
    logStartOffset: log.logStartOffset,
    abortedTransactions: null,
    records: NO_RECORDS,
    ...where,
  };
  return { partition: wanted, data, sizeInBytes: 0 };
}
