/**
 * One replica of a partition on this broker: its log, its leader and ISR, and the requests that
 * wait for its offsets.
 *
 * Invariants:
 * - the high watermark never decreases while this broker leads, and never exceeds the written
 *   offset;
 * - the callbacks of `onWritten` and `onCommitted` run in the order of their offsets. Each runs
 *   exactly once: when the offset is reached, or with an error if it will not be reached;
 * - a waiting fetch is woken only by partitions that it reads.
 *
 * If the partition has one replica, records are committed as soon as they are written. If it has
 * several, in-sync-set.ts determines the high watermark.
 */
import type { Log } from '../log/log.ts';
import type { AppendResult, ReadBound } from '../log/log-contract.ts';
import type { EventLoopBudget } from '../log/appending/event-loop-budget.ts';
import type { AppendOrigin, PrevalidationResult } from '../log/appending/validator-contract.ts';
import type { TransactionFirstBatch, VerificationGuard } from '../log/producers/verification.ts';
import type { RecordCheck } from '../wire/record-cursor.ts';
import { INTERNAL_TOPICS, formatPartitionName } from '../wire/topic-name.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Clock } from '../world/clock.ts';
import {
  type FollowerState,
  type FollowerFetch,
  IsrTracker,
  type IsrProposal,
  type LeaderAndIsr,
} from './in-sync-set.ts';
import type { WorstCaseDelays } from './worst-case-delays.ts';
import { type OffsetLookupResult, lookUpOffset } from './offset-lookup.ts';
import { OffsetWaiters, type OffsetReachedCallback } from './offset-waiters.ts';
import type { TrafficMetricsHooks } from './traffic.ts';
import { ACKS_ALL, NO_EPOCH } from '../wire/special-values.ts';

export interface ReplicaControl {
  readonly clock: Clock;
  /** replica.lag.time.max.ms */
  readonly maxLagMs: number;
  /**
   * Whether the broker is unfenced, not shutting down, and registered with this epoch (-1 accepts
   * any epoch).
   */
  isEligibleForIsr(brokerId: number, brokerEpoch: number): boolean;
  /**
   * Proposes an ISR to the controller. Afterwards, either `applyLeaderAndIsr` or
   * `handleIsrProposalRejected` is called.
   */
  alterIsr(partition: Partition, proposal: IsrProposal): void;
}

export interface PartitionAppendOptions {
  /** With -1, the append fails if there are fewer in-sync replicas than min.insync.replicas. */
  readonly requiredAcks: number;
  readonly origin: AppendOrigin;
  /** The guard that `startVerification` returned. Needed for the first batch of a transaction. */
  readonly verificationGuard?: VerificationGuard | undefined;
  /** The transaction.version whose rules apply to an end marker. */
  readonly transactionVersion?: number;
  /** A check beyond the protocol's rules, such as that of schema ids. */
  readonly recordCheck?: RecordCheck | undefined;
  /** Limits validation on the event loop. Work beyond it moves to a worker thread. */
  readonly eventLoopBudget?: EventLoopBudget | undefined;
  /** The result of the worker thread, if it has validated the records already. */
  readonly prevalidation?: PrevalidationResult | undefined;
}

export interface WaitingFetch {
  readonly isFromFollower?: boolean;
  /**
   * Called, possibly repeatedly, when the readable end, log start offset or leader of `partition`
   * has changed.
   */
  wake(partition: Partition): void;
}

export interface PartitionOptions {
  readonly nodeId: number;
  readonly topic: string;
  readonly topicId: string;
  readonly index: number;
  /** The log, or the error to return because the log directory is offline. */
  readonly log: Log | ErrorCode;
  /** Undefined on a single node, where every partition has one replica. */
  readonly replicaControl?: ReplicaControl | undefined;
  readonly trafficHooks?: TrafficMetricsHooks | undefined;
  readonly worstCaseDelays?: WorstCaseDelays | undefined;
}

/** In DeleteRecords, this offset stands for the high watermark. */
const HIGH_WATERMARK_SENTINEL = -1;

const NO_LEADER_AND_ISR: LeaderAndIsr = {
  leader: -1,
  leaderEpoch: -1,
  partitionEpoch: -1,
  replicas: [],
  isr: [],
};

export class Partition {
  readonly topic: string;
  readonly topicId: string;
  readonly index: number;
  /** True for internal topics, to which clients cannot write. */
  readonly isInternal: boolean;
  /** Delays that provoke race conditions in clients. Set only with `--worst-case`. */
  readonly worstCaseDelays: WorstCaseDelays | undefined;
  /**
   * Called when a truncation begins. Set during a move to another log directory, whose future log
   * has to be truncated at the same offset.
   */
  onTruncation: ((offset: number) => void) | undefined;
  /**
   * Incremented when the partition gets another leader, leader epoch or log, and when it goes
   * offline. A request that was waiting for the disk then starts again.
   */
  generation = 0;
  readonly #nodeId: number;
  #log: Log | undefined;
  readonly #writeWaiters = new OffsetWaiters();
  readonly #commitWaiters = new OffsetWaiters();
  /**
   * The fetches that wait for records of this partition. Created on first use, since even an empty
   * set takes much memory.
   */
  #waitingFetches: Set<WaitingFetch> | undefined;
  /**
   * Callbacks that wait until the log start offset of all live replicas has reached their offset.
   */
  readonly #lowWatermarkWaiters = new OffsetWaiters();
  readonly #replicaControl: ReplicaControl | undefined;
  readonly #trafficHooks: TrafficMetricsHooks | undefined;
  /** Defined only while this broker leads the partition and has followers. */
  #isrTracker: IsrTracker | undefined;
  #leaderAndIsr = NO_LEADER_AND_ISR;
  #failure: ErrorCode = ErrorCode.NONE;
  #epochStartOffset = -1;
  #pendingTruncation: Promise<void> | undefined;

  constructor(options: PartitionOptions) {
    this.topic = options.topic;
    this.topicId = options.topicId;
    this.index = options.index;
    this.isInternal = INTERNAL_TOPICS.has(options.topic);
    this.#nodeId = options.nodeId;
    this.#replicaControl = options.replicaControl;
    this.#trafficHooks = options.trafficHooks;
    this.worstCaseDelays = options.worstCaseDelays;

    if (typeof options.log === 'number') this.#failure = options.log;
    else this.#attachLog(options.log);
  }

  #attachLog(log: Log): void {
    this.#log = log;
    log.onWritten((failure) => {
      // After a move to another directory, the old log no longer concerns this partition.
      if (this.#log !== log) return;
      if (failure === undefined) this.#onLogWritten();
      else this.fail(ErrorCode.KAFKA_STORAGE_ERROR);
    });
  }

  /**
   * Makes the future log this partition's log. It must have the same end offset as the old log,
   * because pending callbacks keep waiting for their offsets, now in the future log.
   */
  replaceLog(futureLog: Log): void {
    this.generation++;
    futureLog.producerState.takeOverVerifications(this.log.producerState);
    this.#attachLog(futureLog);

    // Assign the current leader epoch again: the future log knows only the epochs that have
    // records.
    if (this.#epochStartOffset >= 0) {
      futureLog.leaderEpochs.assign(this.leaderEpoch, this.#epochStartOffset);
    }

    this.#onLogWritten();
  }

  /**
   * Deletes all records. Only for a partition without followers, and not during writes. Rejects
   * with StorageFailure.
   */
  async clear(): Promise<void> {
    await this.#trackTruncation(0, this.log.truncateFullyAndStartAt(0));
    this.#beginEpoch(this.leaderEpoch);
    this.wakeWaitingFetches();
  }

  /** Throws if the log directory is offline. Check `unavailabilityError` first. */
  get log(): Log {
    if (this.#log === undefined) throw new Error(`the log of ${this.name} is offline`);
    return this.#log;
  }

  get name(): string {
    return formatPartitionName(this.topic, this.index);
  }

  get leaderId(): number {
    return this.#leaderAndIsr.leader;
  }

  get leaderEpoch(): number {
    return this.#leaderAndIsr.leaderEpoch;
  }

  /** The offset at which the current leader epoch starts; -1 if this broker does not lead. */
  get epochStartOffset(): number {
    return this.#epochStartOffset;
  }

  get partitionEpoch(): number {
    return this.#leaderAndIsr.partitionEpoch;
  }

  get replicas(): readonly number[] {
    return this.#leaderAndIsr.replicas;
  }

  get isr(): readonly number[] {
    return this.#leaderAndIsr.isr;
  }

  /**
   * The state of the followers; undefined if there are no followers or this broker does not lead.
   */
  get followers(): ReadonlyMap<number, FollowerState> | undefined {
    return this.#isrTracker?.followers;
  }

  get highWatermark(): number {
    return this.log.highWatermark;
  }

  get isLeader(): boolean {
    return this.#leaderAndIsr.leader === this.#nodeId && this.#failure === ErrorCode.NONE;
  }

  /**
   * KAFKA_STORAGE_ERROR if the log directory is offline; UNKNOWN_TOPIC_OR_PARTITION if the
   * partition was deleted.
   */
  get unavailabilityError(): ErrorCode {
    return this.#failure;
  }

  get waiterCount(): number {
    return (
      this.#writeWaiters.size +
      this.#commitWaiters.size +
      this.#lowWatermarkWaiters.size +
      (this.#waitingFetches?.size ?? 0)
    );
  }

  get hasWaitingConsumer(): boolean {
    if (this.#waitingFetches === undefined) return false;
    return [...this.#waitingFetches].some(({ isFromFollower }) => isFromFollower !== true);
  }

  /**
   * The number of in-sync replicas that acks=all requires: min.insync.replicas, but no more than
   * there are replicas.
   */
  get effectiveMinIsr(): number {
    return Math.min(this.log.config.minInsyncReplicas, Math.max(1, this.replicas.length));
  }

  /**
   * Appends records as the leader. They may still be unwritten when this returns: wait for
   * `lastOffset + 1` with `onWritten` or `onCommitted`.
   */
  append(records: Buffer, options: PartitionAppendOptions): AppendResult {
    const result = this.#append(records, options);
    this.#trafficHooks?.onAppend?.(this.topic, records.length, result);
    return result;
  }

  #append(records: Buffer, options: PartitionAppendOptions): AppendResult {
    if (this.#failure !== ErrorCode.NONE) return buildAppendFailure(this.#failure, null);
    if (!this.isLeader) return buildAppendFailure(ErrorCode.NOT_LEADER_OR_FOLLOWER, null);

    // With too few in-sync replicas, the records cannot be committed. If they were appended all the
    // same, the producer's retries could duplicate them.
    if (options.requiredAcks === ACKS_ALL && this.isr.length < this.effectiveMinIsr) {
      return buildAppendFailure(ErrorCode.NOT_ENOUGH_REPLICAS, null);
    }

    return this.log.append(records, {
      leaderEpoch: this.leaderEpoch,
      origin: options.origin,
      verificationGuard: options.verificationGuard,
      transactionVersion: options.transactionVersion,
      recordCheck: options.recordCheck,
      eventLoopBudget: options.eventLoopBudget,
      prevalidation: options.prevalidation,
    });
  }

  /**
   * Call it before appending the first batch of a transaction. Returns a guard that the append must
   * present, after the coordinator has confirmed that this partition belongs to the transaction.
   * The guard is undefined if the transaction is already open in this log, so that no confirmation
   * is needed.
   */
  startVerification(
    batch: TransactionFirstBatch,
  ): { readonly guard: VerificationGuard | undefined } | { readonly error: ErrorCode } {
    if (this.#failure !== ErrorCode.NONE) return { error: this.#failure };
    if (!this.isLeader) return { error: ErrorCode.NOT_LEADER_OR_FOLLOWER };
    return this.log.startVerification(batch);
  }

  /**
   * Calls `callback` once all records below `offset` are written; immediately if they already are.
   */
  onWritten(offset: number, callback: OffsetReachedCallback): void {
    if (this.#failure !== ErrorCode.NONE) callback(this.#failure);
    else if (this.log.writtenOffset >= offset) callback(ErrorCode.NONE);
    else this.#writeWaiters.add(offset, callback);
  }

  /**
   * Calls `callback` once the high watermark has reached `offset`; immediately if it already has.
   */
  onCommitted(offset: number, callback: OffsetReachedCallback): void {
    if (this.#failure !== ErrorCode.NONE) callback(this.#failure);
    else if (!this.isLeader) callback(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    else if (this.log.highWatermark >= offset) callback(ErrorCode.NONE);
    else this.#commitWaiters.add(offset, callback);
  }

  /**
   * Compares leader epochs (KIP-320). `currentLeaderEpoch` is -1 if the request does not contain
   * it.
   */
  checkLeaderEpoch(currentLeaderEpoch: number): ErrorCode {
    if (currentLeaderEpoch === NO_EPOCH || currentLeaderEpoch === this.leaderEpoch) {
      return ErrorCode.NONE;
    }

    // With an older epoch, the sender has missed an election, and the records that it knows may
    // have been truncated since. With a newer epoch, it is this broker that is behind.
    return currentLeaderEpoch < this.leaderEpoch
      ? ErrorCode.FENCED_LEADER_EPOCH
      : ErrorCode.UNKNOWN_LEADER_EPOCH;
  }

  /** Returns the error for a request that must go to the leader at this epoch, or NONE. */
  checkLeader(currentLeaderEpoch: number): ErrorCode {
    if (this.#failure !== ErrorCode.NONE) return this.#failure;

    const error = this.checkLeaderEpoch(currentLeaderEpoch);
    if (error !== ErrorCode.NONE) return error;
    return this.isLeader ? ErrorCode.NONE : ErrorCode.NOT_LEADER_OR_FOLLOWER;
  }

  /**
   * For DeleteRecords: advances the log start offset to `offset`. -1 stands for the high watermark.
   */
  deleteRecordsBefore(offset: number): ErrorCode {
    const error = this.checkLeader(NO_EPOCH);
    if (error !== ErrorCode.NONE) return error;

    const { cleanupPolicy } = this.log.config;
    if (cleanupPolicy.includes('compact') && !cleanupPolicy.includes('delete')) {
      return ErrorCode.POLICY_VIOLATION;
    }

    // Uncommitted records must stay: followers may still need them, and the next leader's log may
    // end below them.
    const newStartOffset = offset === HIGH_WATERMARK_SENTINEL ? this.log.highWatermark : offset;
    if (newStartOffset < 0 || newStartOffset > this.log.highWatermark) {
      return ErrorCode.OFFSET_OUT_OF_RANGE;
    }
    if (newStartOffset <= this.log.logStartOffset) return ErrorCode.NONE;

    this.log.advanceLogStartOffset(newStartOffset);
    // Waiting fetches must return now, because they tell followers the new log start offset.
    // `onTrimmed` waits for the followers.
    if (this.#isrTracker !== undefined) this.wakeWaitingFetches();
    return ErrorCode.NONE;
  }

  /**
   * Calls `callback` once the log start offset of all live replicas has reached `offset`;
   * immediately if it already has.
   */
  onTrimmed(offset: number, callback: OffsetReachedCallback): void {
    if (this.#failure !== ErrorCode.NONE) callback(this.#failure);
    else if (!this.isLeader) callback(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    else if (this.lowWatermark >= offset) callback(ErrorCode.NONE);
    else this.#lowWatermarkWaiters.add(offset, callback);
  }

  get lowWatermark(): number {
    const { logStartOffset } = this.log;
    const replicaControl = this.#replicaControl;
    if (this.#isrTracker === undefined || replicaControl === undefined) return logStartOffset;

    return this.#isrTracker.computeLowWatermark(logStartOffset, (id) =>
      replicaControl.isEligibleForIsr(id, NO_EPOCH),
    );
  }

  /**
   * Finds the offset for a timestamp of ListOffsets, within the bound `readBound`. Call
   * `checkLeader` first.
   */
  lookUpOffset(
    timestamp: number,
    readBound: ReadBound,
  ): OffsetLookupResult | Promise<OffsetLookupResult> {
    return lookUpOffset(this, timestamp, readBound);
  }

  addWaitingFetch(waitingFetch: WaitingFetch): void {
    this.#waitingFetches ??= new Set();
    this.#waitingFetches.add(waitingFetch);
    if (waitingFetch.isFromFollower !== true) this.worstCaseDelays?.onConsumerWaiting(this);
  }

  removeWaitingFetch(waitingFetch: WaitingFetch): void {
    this.#waitingFetches?.delete(waitingFetch);
  }

  wakeWaitingFetches(): void {
    if (this.#waitingFetches === undefined) return;
    for (const waitingFetch of this.#waitingFetches) waitingFetch.wake(this);
  }

  /**
   * Applies a leader change from the metadata log. Waiting produce requests fail if this broker no
   * longer leads.
   */
  applyLeaderAndIsr(leaderAndIsr: LeaderAndIsr): void {
    const previousState = this.#leaderAndIsr;
    // An outdated state could make this broker lead again after it has been replaced.
    if (leaderAndIsr.partitionEpoch < previousState.partitionEpoch) return;
    this.#leaderAndIsr = leaderAndIsr;
    if (this.#failure !== ErrorCode.NONE) return;

    if (leaderAndIsr.leader === this.#nodeId) {
      const isNewEpoch =
        leaderAndIsr.leaderEpoch !== previousState.leaderEpoch ||
        previousState.leader !== this.#nodeId;
      if (isNewEpoch) this.#beginEpoch(leaderAndIsr.leaderEpoch);
      this.#updateIsrTracker(leaderAndIsr, isNewEpoch);
      this.advanceHighWatermark();
    } else if (previousState.leader === this.#nodeId) {
      // This broker is no longer the leader. Fail the waiting producers, because the next leader
      // may lack their records.
      this.#epochStartOffset = -1;
      this.#failWaiters(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }

    const hasLeaderChanged =
      leaderAndIsr.leader !== previousState.leader ||
      leaderAndIsr.leaderEpoch !== previousState.leaderEpoch;
    if (!hasLeaderChanged) return;

    this.generation++;
    this.wakeWaitingFetches();
  }

  /**
   * Takes the replica offline: its disk failed (KAFKA_STORAGE_ERROR), or it was deleted
   * (UNKNOWN_TOPIC_OR_PARTITION).
   */
  fail(failure: ErrorCode): void {
    if (this.#failure !== ErrorCode.NONE) return;

    this.generation++;
    this.#failure = failure;
    this.#failWaiters(failure);
    this.wakeWaitingFetches();
  }

  #failWaiters(failure: ErrorCode): void {
    this.#isrTracker = undefined;
    for (const waiters of [this.#lowWatermarkWaiters, this.#writeWaiters, this.#commitWaiters]) {
      waiters.fail(failure);
    }
  }

  #updateIsrTracker(leaderAndIsr: LeaderAndIsr, isNewEpoch: boolean): void {
    if (leaderAndIsr.replicas.length < 2 || this.#replicaControl === undefined) {
      this.#isrTracker = undefined;
      return;
    }

    this.#isrTracker ??= new IsrTracker(this.#nodeId);
    const nowMs = this.#replicaControl.clock.monotonic();
    this.#isrTracker.applyLeaderAndIsr(leaderAndIsr, isNewEpoch, nowMs);
  }

  /**
   * Records that a follower has all records below its fetch offset, which may add it to the ISR and
   * advance the high watermark. Returns false if the broker is not a known follower.
   */
  recordFollowerFetch(fetch: FollowerFetch): boolean {
    const replicaControl = this.#replicaControl;
    if (this.#isrTracker === undefined || replicaControl === undefined) return false;

    const { log } = this;
    const endOffset = log.writtenOffset;
    const nowMs = replicaControl.clock.monotonic();
    const isReplica = this.#isrTracker.recordFollowerFetch(fetch, endOffset, nowMs);
    if (!isReplica) return false;

    const leaderOffsets = {
      startOffset: log.logStartOffset,
      endOffset,
      highWatermark: log.highWatermark,
      epochStartOffset: this.#epochStartOffset,
    };
    const proposal = this.#isrTracker.proposeExpansion(
      fetch.brokerId,
      leaderOffsets,
      replicaControl.isEligibleForIsr,
    );
    if (proposal !== undefined) replicaControl.alterIsr(this, proposal);

    this.advanceHighWatermark();
    if (this.#lowWatermarkWaiters.size > 0) {
      this.#lowWatermarkWaiters.notifyReached(this.lowWatermark);
    }
    return true;
  }

  maybeShrinkIsr(): void {
    const replicaControl = this.#replicaControl;
    if (this.#isrTracker === undefined || replicaControl === undefined) return;
    if (this.#failure !== ErrorCode.NONE) return;

    const proposal = this.#isrTracker.proposeShrink(
      this.log.writtenOffset,
      replicaControl.maxLagMs,
      replicaControl.clock.monotonic(),
    );
    if (proposal !== undefined) replicaControl.alterIsr(this, proposal);

    // A replica that was about to join the ISR may have stopped. The high watermark then no longer
    // waits for it.
    this.advanceHighWatermark();
  }

  handleIsrProposalRejected(proposal: IsrProposal): void {
    this.#isrTracker?.discardProposal(proposal);
    this.advanceHighWatermark();
  }

  /**
   * Removes the records at and after `offset`. If `offset` is outside the log, deletes all records
   * and restarts the log there. Meant for followers; a leader needs a new leader epoch afterwards.
   */
  async truncate(offset: number): Promise<void> {
    const { log } = this;
    const isOutsideLog = offset < log.logStartOffset || offset > log.logEndOffset;

    const truncation = isOutsideLog ? log.truncateFullyAndStartAt(offset) : log.truncateTo(offset);
    await this.#trackTruncation(offset, truncation);

    // Fail the waiting producers. New records will reach the awaited offsets, which would otherwise
    // acknowledge the truncated records.
    if (this.isLeader) {
      for (const waiters of [this.#writeWaiters, this.#commitWaiters]) {
        waiters.fail(ErrorCode.NOT_LEADER_OR_FOLLOWER);
      }
    }
  }

  async #trackTruncation(offset: number, truncation: Promise<void>): Promise<void> {
    this.#pendingTruncation = truncation;
    this.onTruncation?.(offset);

    try {
      await truncation;
    } finally {
      if (this.#pendingTruncation === truncation) this.#pendingTruncation = undefined;
    }
  }

  /**
   * Set while the log is being truncated. The broker must not become leader until the promise has
   * settled.
   */
  get truncating(): Promise<void> | undefined {
    return this.#pendingTruncation;
  }

  /**
   * For a follower: adopts the leader's high watermark, but not beyond the follower's own log end
   * offset.
   */
  adoptLeaderHighWatermark(offset: number): void {
    const { log } = this;
    const newHighWatermark = Math.min(offset, log.writtenOffset);
    if (newHighWatermark <= log.highWatermark) return;

    log.setHighWatermark(newHighWatermark);
    this.wakeWaitingFetches();
  }

  #beginEpoch(leaderEpoch: number): void {
    // Forget the gap that a power failure may have left in the log. A leader cannot fetch the
    // missing records from anyone.
    this.log.clearGapOffset();
    this.#epochStartOffset = this.log.logEndOffset;
    this.log.leaderEpochs.assign(leaderEpoch, this.#epochStartOffset);
  }

  #onLogWritten(): void {
    if (this.#failure !== ErrorCode.NONE) return;

    this.#writeWaiters.notifyReached(this.log.writtenOffset);
    this.advanceHighWatermark();
    // Wake the followers' fetches now, since the high watermark advances only when they have
    // fetched the new records.
    if (this.#isrTracker !== undefined) this.wakeWaitingFetches();
  }

  advanceHighWatermark(): void {
    if (!this.isLeader) return;

    const { log } = this;
    const offset =
      this.#isrTracker === undefined
        ? this.#computeSoleReplicaHighWatermark()
        : this.#computeReplicatedHighWatermark(this.#isrTracker);
    // The high watermark never decreases, since producers and consumers rely on the records below
    // it.
    if (offset === undefined || offset <= log.highWatermark) return;

    const allowedOffset =
      this.worstCaseDelays?.limitHighWatermark(this, offset, this.#commitWaiters.size > 0) ??
      offset;
    if (allowedOffset <= log.highWatermark) return;

    log.setHighWatermark(allowedOffset);
    this.#commitWaiters.notifyReached(log.highWatermark);
    this.wakeWaitingFetches();
  }

  #computeSoleReplicaHighWatermark(): number | undefined {
    const isOnlyInSyncReplica = this.isr.length === 1 && this.isr[0] === this.#nodeId;
    return isOnlyInSyncReplica ? this.log.writtenOffset : undefined;
  }

  #computeReplicatedHighWatermark(isrTracker: IsrTracker): number | undefined {
    const replicaControl = this.#replicaControl;
    if (replicaControl === undefined) return undefined;

    const { clock, maxLagMs, isEligibleForIsr } = replicaControl;
    const minInsyncReplicas = this.effectiveMinIsr;
    const nowMs = clock.monotonic();
    return isrTracker.computeHighWatermark({
      endOffset: this.log.writtenOffset,
      minInsyncReplicas,
      maxLagMs,
      nowMs,
      isEligibleForIsr,
    });
  }
}

function buildAppendFailure(error: ErrorCode, message: string | null): AppendResult {
  return { ok: false, error, message, recordErrors: [] };
}
