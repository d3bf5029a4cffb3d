/**
 * Replicates all partitions that this broker follows from one leader. It has one request in flight,
 * uses an incremental fetch session (KIP-227), and truncates replicas that diverge from the
 * leader's log (KIP-101, KIP-279, KIP-595).
 *
 * Invariants:
 * - the fetch offset is the offset after the last written record, because the leader treats all
 *   earlier records as replicated;
 * - a replica with a gap fetches from the gap, and drops its later records only when a leader has
 *   responded;
 * - batches whose leader epoch is later than the fetch's are dropped, because the replica may have
 *   to be truncated before it appends them (KAFKA-18723);
 * - a partition with a new leader epoch leaves the fetcher before its next response is processed.
 *
 * Source: Apache Kafka's ReplicaFetcherThread and AbstractFetcherThread.
 */
import { appendToMultiMap } from '../basics/map-entries.ts';
import type { ApiTypes } from '../wire/generated/apis.ts';
import type { Log } from '../log/log.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { FetchResponse, FetchResponsePartitionData } from '../wire/generated/fetch.ts';
import { getErrorMessage } from '../basics/thrown.ts';
import { RecordBatch, BATCH_HEADER_BYTES } from '../wire/record-batch.ts';
import { releaseBuffer } from '../wire/recycled-memory.ts';
import type { Clock, Timer } from '../world/clock.ts';
import { StorageFailure } from '../world/files.ts';
import type { Partition } from './partition.ts';
import { appendAsFollower, RefusedBatch } from './replica-source.ts';
import { INITIAL_SESSION_EPOCH, NO_SESSION } from '../wire/special-values.ts';

/**
 * Requests to the leader. If the leader does not respond, they resolve with undefined after a
 * delay.
 */
export interface LeaderEndPoint {
  fetch(request: ApiTypes['fetch']['requestDraft']): Promise<FetchResponse | undefined>;
  /** Makes the current request resolve with undefined immediately. */
  interrupt?(): void;
  /**
   * The leader's log start and end offsets. Needed if the replica's log end offset is outside this
   * range.
   */
  fetchOffsetRange(
    partition: Partition,
  ): Promise<{ readonly startOffset: number; readonly endOffset: number } | undefined>;
}

export interface ReplicaFetcherOptions {
  readonly clock: Clock;
  readonly nodeId: number;
  readonly leader: LeaderEndPoint;
  /**
   * This broker's epoch. It changes with every restart, so that the leader can recognize a restart
   * (KIP-903).
   */
  getBrokerEpoch(): number;
  readonly maxWaitMs: number;
  readonly minBytes: number;
  readonly maxBytes: number;
  readonly partitionMaxBytes: number;
  /** replica.fetch.backoff.ms: after an error, the partition is not fetched for up to this time. */
  readonly backoffMs: number;
  /**
   * Whether the replication throttle currently permits fetching the partition. Undefined if there
   * is no throttle.
   */
  readonly canFetch?: (partition: Partition) => boolean;
  onBytesFetched?(partition: Partition, bytes: number): void;
  log(message: string, level: 'info' | 'warn'): void;
}

type Request = ApiTypes['fetch']['requestDraft'];
type PartitionRequest = NonNullable<Request['topics']>[number]['partitions'][number];

interface PartitionFetchState {
  readonly partition: Partition;
  readonly leaderEpoch: number;
  readonly addedAtMs: number;
  backoffUntilMs: number;
  /**
   * The offset from which the last request fetched this partition, explicitly or through its
   * session. Undefined if it did not fetch the partition.
   */
  fetchOffset: number | undefined;
  /**
   * The partition as the leader's fetch session knows it. Undefined if the session does not contain
   * the partition.
   */
  lastSentRequest: PartitionRequest | undefined;
  /** The fetch offset at which damage was last logged. */
  damagedOffset?: number;
}

const RESOLVED_PROMISE = Promise.resolve();
/**
 * A time long enough for a fetch that does not wait for new records. It is the delay before a fetch
 * is interrupted, and the shortest delay before a retry.
 */
const SHORT_WAIT_MS = 5;
/** The epoch after this one is 1, because epoch 0 opens a new session. */
const MAX_SESSION_EPOCH = 0x7fff_ffff;
/** Longest wait of the fetch loop while no partition may be fetched. */
const MAX_IDLE_WAIT_MS = 100;

export class ReplicaFetcher {
  readonly #options: ReplicaFetcherOptions;
  readonly #fetchStatesByKey = new Map<string, PartitionFetchState>();
  /**
   * Partitions to remove from the fetch session. If one stayed there, its error would end each
   * fetch at once.
   */
  readonly #forgottenPartitions = new Map<string, Partition>();
  #sessionId = NO_SESSION;
  #sessionEpoch = INITIAL_SESSION_EPOCH;
  #fetchLoop: Promise<void> | undefined;
  #isRunning = false;
  #endBackoff: (() => void) | undefined;
  #isFetching = false;
  #interruptTimer: Timer | undefined;
  #isStopped = false;

  constructor(options: ReplicaFetcherOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#fetchStatesByKey.size;
  }

  addPartition(partition: Partition): void {
    const key = toPartitionKey(partition.topicId, partition.index);
    this.#fetchStatesByKey.set(key, {
      partition,
      leaderEpoch: partition.leaderEpoch,
      addedAtMs: this.#options.clock.monotonic(),
      backoffUntilMs: 0,
      fetchOffset: undefined,
      lastSentRequest: undefined,
    });

    this.#endBackoff?.();
    if (this.#isRunning) return this.#interruptSoon();

    this.#isRunning = true;
    // The first fetch starts after the current synchronous code, so that it includes all partitions
    // that this code adds.
    this.#fetchLoop = RESOLVED_PROMISE.then(() => this.#runFetchLoop());
  }

  removePartition(partition: Partition): void {
    const key = toPartitionKey(partition.topicId, partition.index);
    if (this.#fetchStatesByKey.delete(key)) this.#forgottenPartitions.set(key, partition);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#fetchStatesByKey.clear();
    if (this.#endBackoff === undefined) this.#options.leader.interrupt?.();
    else this.#endBackoff();
    await this.#fetchLoop;
  }

  /**
   * Ends a waiting fetch, which lacks the partitions added since. Otherwise, acks=all requests to a
   * partition with a new leader would wait for up to replica.fetch.wait.max.ms.
   */
  #interruptSoon(): void {
    if (!this.#isFetching) return;
    this.#interruptTimer ??= this.#options.clock.after(SHORT_WAIT_MS, () =>
      this.#options.leader.interrupt?.(),
    );
  }

  async #fetch(request: Request): Promise<FetchResponse | undefined> {
    this.#isFetching = true;
    const response = await this.#options.leader.fetch(request);

    this.#isFetching = false;
    this.#interruptTimer?.cancel();
    this.#interruptTimer = undefined;
    return response;
  }

  async #runFetchLoop(): Promise<void> {
    while (!this.#isStopped && this.#fetchStatesByKey.size > 0) {
      const { request, readyPartitionCount, nextFetchDelayMs } = this.#buildFetchRequest();
      if (readyPartitionCount === 0) {
        await this.#backOff(nextFetchDelayMs);
        continue;
      }

      this.#forgottenPartitions.clear();
      const response = await this.#fetch(request);
      if (this.#isStopped) return;

      // It is unknown what the leader's session contains now, so the next fetch has to be a full
      // one.
      if (response === undefined || response.errorCode !== ErrorCode.NONE) {
        this.#endSession();
        continue;
      }

      this.#continueSession(response.sessionId);
      await this.#processResponse(response);
    }

    // Clear the flag in the same step as the loop's last check. An `addPartition` in between would
    // otherwise start no new loop.
    this.#isRunning = false;
  }

  /**
   * Builds the next Fetch request, with the partitions that the session lacks or that have changed.
   * `nextFetchDelayMs` is the time after which a partition needs another fetch, even without new
   * records.
   */
  #buildFetchRequest(): {
    readonly request: Request;
    readonly readyPartitionCount: number;
    readonly nextFetchDelayMs: number;
  } {
    const { clock, nodeId, maxWaitMs, minBytes, maxBytes, partitionMaxBytes, canFetch } =
      this.#options;
    const nowMs = clock.monotonic();
    const partitionsByTopicId = new Map<string, PartitionRequest[]>();
    let readyPartitionCount = 0;
    let nextFetchDelayMs = Number.POSITIVE_INFINITY;

    for (const [key, fetchState] of this.#fetchStatesByKey) {
      const { partition, leaderEpoch } = fetchState;
      if (fetchState.backoffUntilMs > nowMs) {
        nextFetchDelayMs = Math.min(nextFetchDelayMs, fetchState.backoffUntilMs - nowMs);
      } else if (!partition.isr.includes(nodeId)) {
        // Outside the ISR, fetch again soon: the leader adds a follower to the ISR only when a
        // fetch arrives.
        nextFetchDelayMs = Math.min(nextFetchDelayMs, computeRetryDelayMs(fetchState, nowMs));
      }

      const isReady =
        fetchState.backoffUntilMs <= nowMs &&
        partition.unavailabilityError === ErrorCode.NONE &&
        (canFetch?.(partition) ?? true);
      if (!isReady) {
        if (fetchState.lastSentRequest !== undefined) this.#forgottenPartitions.set(key, partition);
        fetchState.fetchOffset = undefined;
        fetchState.lastSentRequest = undefined;
        continue;
      }

      readyPartitionCount++;
      // The leader takes the fetch offset as an acknowledgement of all earlier records, so it must
      // pass neither a gap nor records that are only queued.
      const { writtenOffset, gapOffset, logStartOffset, leaderEpochs } = partition.log;
      const fetchOffset = gapOffset ?? writtenOffset;
      const lastFetchedEpoch =
        gapOffset === undefined
          ? leaderEpochs.latestEpoch
          : leaderEpochs.findEpochForOffset(gapOffset - 1);
      fetchState.fetchOffset = fetchOffset;

      const { lastSentRequest } = fetchState;
      const isUnchangedInSession =
        lastSentRequest?.fetchOffset === fetchOffset &&
        lastSentRequest.logStartOffset === logStartOffset &&
        lastSentRequest.lastFetchedEpoch === lastFetchedEpoch;
      if (isUnchangedInSession) continue;

      this.#forgottenPartitions.delete(key);
      fetchState.lastSentRequest = {
        partition: partition.index,
        currentLeaderEpoch: leaderEpoch,
        fetchOffset,
        lastFetchedEpoch,
        logStartOffset,
        partitionMaxBytes,
      };
      appendToMultiMap(partitionsByTopicId, partition.topicId, fetchState.lastSentRequest);
    }

    const request = {
      maxWaitMs: Math.min(maxWaitMs, Math.ceil(nextFetchDelayMs)),
      minBytes,
      maxBytes,
      replicaState: { replicaId: nodeId, replicaEpoch: this.#options.getBrokerEpoch() },
      sessionId: this.#sessionId,
      sessionEpoch: this.#sessionEpoch,
      topics: [...partitionsByTopicId].map(([topicId, partitions]) => ({
        topic: '',
        topicId,
        partitions,
      })),
      forgottenTopicsData:
        this.#sessionEpoch === INITIAL_SESSION_EPOCH ? [] : this.#listForgottenTopics(),
    };
    return { request, readyPartitionCount, nextFetchDelayMs };
  }

  #listForgottenTopics(): NonNullable<Request['forgottenTopicsData']> {
    const partitionsByTopicId = new Map<string, number[]>();
    for (const { topicId, index } of this.#forgottenPartitions.values()) {
      appendToMultiMap(partitionsByTopicId, topicId, index);
    }

    return [...partitionsByTopicId].map(([topicId, partitions]) => ({
      topic: '',
      topicId,
      partitions,
    }));
  }

  /** Makes the next fetch open a new session, which also closes this one at the leader. */
  #endSession(): void {
    this.#sessionEpoch = INITIAL_SESSION_EPOCH;
    for (const fetchState of this.#fetchStatesByKey.values()) {
      fetchState.lastSentRequest = undefined;
    }
  }

  #continueSession(sessionId: number): void {
    this.#sessionId = sessionId;
    if (sessionId === NO_SESSION) this.#endSession();
    else if (this.#sessionEpoch === MAX_SESSION_EPOCH) this.#sessionEpoch = 1;
    else this.#sessionEpoch++;
  }

  async #processResponse(response: FetchResponse): Promise<void> {
    const pendingWrites: Promise<void>[] = [];
    let sharedBuffer: Buffer | undefined;

    for (const { topicId, partitions } of response.responses) {
      for (const data of partitions) {
        if (data.records !== null && data.records.length > 0) sharedBuffer = data.records;

        const fetchState = this.#fetchStatesByKey.get(toPartitionKey(topicId, data.partitionIndex));
        if (fetchState === undefined || !isResponseApplicable(fetchState)) continue;

        const handleError = (error: unknown): void => this.#handleError(fetchState, error);
        try {
          const hasValidOffsets = await this.#processPartitionData(fetchState, data);
          if (hasValidOffsets) {
            pendingWrites.push(this.#applyLeaderOffsets(fetchState, data).catch(handleError));
          }
        } catch (error) {
          handleError(error);
        }
      }
    }

    // All records of a response share the same memory. The logs have retained the parts that they
    // still need.
    if (sharedBuffer !== undefined) releaseBuffer(sharedBuffer);
    await Promise.all(pendingWrites);
  }

  /**
   * As in Apache Kafka, damaged batches are fetched again, and any other error stops the
   * replication of this partition until its next leader epoch. Other partitions continue.
   */
  #handleError(fetchState: PartitionFetchState, error: unknown): void {
    const { partition } = fetchState;
    if (error instanceof StorageFailure || !isSameLeadership(fetchState)) return;
    if (error instanceof RefusedBatch && error.errorCode === ErrorCode.CORRUPT_MESSAGE) {
      return this.#retryAfterDamage(fetchState, error.reason);
    }

    this.#options.log(
      `${partition.name} is not replicated until its leader changes: ${getErrorMessage(error)}`,
      'warn',
    );
    this.removePartition(partition);
  }

  #retryAfterDamage(fetchState: PartitionFetchState, reason: string): void {
    const { name, leaderId, log } = fetchState.partition;
    this.#backOffPartition(fetchState);
    if (fetchState.damagedOffset === log.logEndOffset) return;

    fetchState.damagedOffset = log.logEndOffset;
    this.#options.log(
      `${name} is not replicated from offset ${log.logEndOffset} on, because broker ${leaderId} sends a damaged batch: ${reason}; ` +
        'see docs/troubleshooting.md#a-damaged-batch',
      'warn',
    );
  }

  /**
   * Truncates the replica or appends the fetched records. Returns false if the response has no
   * valid offsets.
   */
  async #processPartitionData(
    fetchState: PartitionFetchState,
    data: FetchResponsePartitionData,
  ): Promise<boolean> {
    const { partition } = fetchState;
    const { log } = partition;
    const { epoch, endOffset } = data.divergingEpoch;
    const isOutOfRange = data.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE;

    // The records after a gap are dropped only when a leader responds. Until then, this replica may
    // have their only copy.
    if (log.gapOffset !== undefined && (isOutOfRange || data.errorCode === ErrorCode.NONE)) {
      await this.#truncateAtGap(partition, log.gapOffset);
      return false;
    }

    if (data.errorCode !== ErrorCode.NONE) {
      if (isOutOfRange) await this.#handleOutOfRange(fetchState);
      else this.#backOffPartition(fetchState);
      return false;
    }

    // This replica has records that the leader lacks. If they stayed, the two logs would have
    // different records at the same offsets.
    const hasDiverged = epoch >= 0;
    if (hasDiverged) {
      await this.#truncate(partition, epoch, Number(endOffset));
      // Return true if the replica now ends at the leader's log start offset, so that the caller
      // applies that offset and thus drops all earlier records. The leader has deleted them, so it
      // cannot tell whether they diverge. This cannot wait: the leader sends its log start offset
      // only once, and this replica could be elected with these records.
      return Number(data.logStartOffset) === log.logEndOffset;
    }

    const { records } = data;
    if (records === null || records.length === 0) return true;

    if (isLogStartInsideFirstBatch(log, records, Number(data.logStartOffset))) {
      await partition.truncate(readBaseOffset(records));
    }
    // The leader may have changed during that truncation, and the new one may lack these records.
    if (!isSameLeadership(fetchState)) return false;

    appendAsFollower(partition.log, records, fetchState.leaderEpoch);
    this.#options.onBytesFetched?.(partition, records.length);
    return true;
  }

  /**
   * Drops the records after a gap, so that all are fetched again. Apache Kafka keeps the gap, and
   * loses the missing records if this replica is elected later.
   */
  async #truncateAtGap(partition: Partition, offset: number): Promise<void> {
    const truncationMessage = `${partition.name} is truncated from offset ${partition.log.logEndOffset} to ${offset}`;
    this.#options.log(
      `${truncationMessage}, where a power failure may have left a gap: the records are fetched again`,
      'warn',
    );

    await partition.truncate(offset);
    partition.log.clearGapOffset();
  }

  #backOffPartition(fetchState: PartitionFetchState): void {
    const nowMs = this.#options.clock.monotonic();
    const delayMs = Math.min(this.#options.backoffMs, computeRetryDelayMs(fetchState, nowMs));
    fetchState.backoffUntilMs = nowMs + delayMs;
  }

  /**
   * Adopts the leader's high watermark and log start offset. No response may skip this, because a
   * fetch session returns each change only once.
   */
  async #applyLeaderOffsets(
    fetchState: PartitionFetchState,
    data: FetchResponsePartitionData,
  ): Promise<void> {
    const { partition } = fetchState;
    await waitUntilWritten(partition);
    if (!isSameLeadership(fetchState)) return;

    const { log } = partition;
    partition.adoptLeaderHighWatermark(Number(data.highWatermark));

    const startOffset = Number(data.logStartOffset);
    if (startOffset > log.logStartOffset && startOffset <= log.highWatermark) {
      log.advanceLogStartOffset(startOffset);
    }
  }

  /**
   * Truncates the replica to the end offset of `epoch`, either on the leader or on this replica,
   * whichever is lower.
   */
  async #truncate(partition: Partition, epoch: number, endOffset: number): Promise<void> {
    const { log } = partition;
    const localEpochEnd = log.endOffsetForEpoch(epoch);
    const localEndOffset =
      localEpochEnd.leaderEpoch < 0 ? log.logEndOffset : localEpochEnd.endOffset;

    // Truncate even at the log end offset. That removes no records, but it removes the epoch of a
    // leader that has appended nothing.
    await this.#truncateTo(partition, Math.min(endOffset, localEndOffset));
  }

  /**
   * Truncates the replica, with a warning if records are removed. It also warns for records above
   * the high watermark, since they may be committed: a follower learns the high watermark late, and
   * after a crash it has only that of its checkpoint.
   */
  #truncateTo(partition: Partition, offset: number): Promise<void> {
    const { logEndOffset, highWatermark } = partition.log;
    if (offset < logEndOffset) {
      const lossDescription =
        offset < highWatermark
          ? `the records below offset ${highWatermark} were committed, and are lost`
          : `they are above its high watermark ${highWatermark}, and were not committed, unless the leader's election was unclean`;
      const reason = `its leader, broker ${partition.leaderId}, lacks these records`;
      this.#options.log(
        `${partition.name} is truncated from offset ${logEndOffset} to ${offset}, because ${reason}: ${lossDescription}`,
        'warn',
      );
    }

    return partition.truncate(offset);
  }

  /**
   * Handles OFFSET_OUT_OF_RANGE. Truncates a replica that ends above the leader's log end offset,
   * and restarts one that ends below the leader's log start offset.
   */
  async #handleOutOfRange(fetchState: PartitionFetchState): Promise<void> {
    const { partition } = fetchState;
    const leaderOffsets = await this.#options.leader.fetchOffsetRange(partition);
    if (leaderOffsets === undefined || !isResponseApplicable(fetchState)) return;

    const { log } = partition;
    if (leaderOffsets.endOffset < log.logEndOffset) {
      await this.#truncateTo(partition, leaderOffsets.endOffset);
    } else if (log.logEndOffset < leaderOffsets.startOffset) {
      // The leader has deleted the records that come next, so this replica could never catch up.
      this.#options.log(
        `${partition.name} ends at ${log.logEndOffset}, before the leader's log start offset: restarting it at ${leaderOffsets.startOffset}`,
        'info',
      );
      await partition.truncate(leaderOffsets.startOffset);
    }
  }

  /** Waits before the next attempt, because no partition may be fetched now. */
  #backOff(nextFetchDelayMs: number): Promise<void> {
    return new Promise((resolve) => {
      const finish = (): void => {
        timer.cancel();
        this.#endBackoff = undefined;
        resolve();
      };

      const delayMs = Math.min(this.#options.backoffMs, nextFetchDelayMs, MAX_IDLE_WAIT_MS);
      const timer = this.#options.clock.after(delayMs, finish);
      this.#endBackoff = finish;
    });
  }
}

const toPartitionKey = (topicId: string, index: number): string => `${topicId}/${index}`;

/**
 * The delay before a partition is fetched again is the time since it was added, so it starts short
 * and doubles with each attempt. A new leader often gets the metadata a moment after its follower,
 * and until then refuses the fetch, or considers the follower fenced.
 */
const computeRetryDelayMs = ({ addedAtMs }: PartitionFetchState, nowMs: number): number =>
  Math.max(SHORT_WAIT_MS, nowMs - addedAtMs);

/**
 * Whether the response still applies. It does not if the leader epoch or the log end offset has
 * changed since the request.
 */
function isResponseApplicable(fetchState: PartitionFetchState): boolean {
  if (!isSameLeadership(fetchState)) return false;

  const { gapOffset, logEndOffset } = fetchState.partition.log;
  return (gapOffset ?? logEndOffset) === fetchState.fetchOffset;
}

const isSameLeadership = ({ partition, leaderEpoch }: PartitionFetchState): boolean =>
  partition.unavailabilityError === ErrorCode.NONE && partition.leaderEpoch === leaderEpoch;

/**
 * Whether the replica is in effect empty, and the first fetched batch begins below its end. That
 * happens if DeleteRecords has set the log start offset within a batch. The replica then has to
 * restart where that batch begins.
 */
function isLogStartInsideFirstBatch(
  { logStartOffset, logEndOffset }: Log,
  records: Buffer,
  leaderStartOffset: number,
): boolean {
  const isEffectivelyEmpty = logEndOffset <= Math.max(logStartOffset, leaderStartOffset);
  return (
    isEffectivelyEmpty &&
    records.length >= BATCH_HEADER_BYTES &&
    readBaseOffset(records) < logEndOffset
  );
}

const readBaseOffset = (records: Buffer): number => new RecordBatch(records, 0).baseOffset;

/** Resolves once the appended batches are written or have failed to be written. */
function waitUntilWritten(partition: Partition): Promise<void> {
  if (partition.unavailabilityError !== ErrorCode.NONE) return Promise.resolve();

  const { log } = partition;
  if (log.writtenOffset >= log.logEndOffset) return Promise.resolve();
  return new Promise((resolve) => partition.onWritten(log.logEndOffset, () => resolve()));
}
