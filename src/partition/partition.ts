/**
 * One replica of a partition on this broker: its log, its leader and ISR, and the requests that wait for its offsets.
 *
 * Invariants:
 * - the high watermark never decreases while this broker leads, and never exceeds the written offset;
 * - the callbacks of `onWritten` and `onCommitted` run in the order of their offsets. Each runs exactly once: when the offset is
 *   reached, or with an error if it will not be reached;
 * - a waiting fetch is woken only by partitions that it reads.
 *
 * If the partition has one replica, records are committed as soon as they are written. If it has several, in-sync-set.ts
 * determines the high watermark.
 */
import type { Log } from '../log/log.ts';
import type { AppendResult, ReadBound } from '../log/log-contract.ts';
import type { LoopWork } from '../log/loop-work.ts';
import type { AppendOrigin, Prevalidated } from '../log/validator-contract.ts';
import type { FirstBatch, VerificationGuard } from '../log/verification.ts';
import type { RecordCheck } from '../wire/record-cursor.ts';
import { INTERNAL_TOPICS, partitionName } from '../wire/topic-name.ts';
import { ErrorCode } from '../wire/generated/errors.ts';
import type { Clock } from '../world/clock.ts';
import { type Follower, type FollowerFetch, InSyncSet, type IsrProposal, type Leadership } from './in-sync-set.ts';
import type { LateSteps } from './late-steps.ts';
import { type LookedUp, lookUpOffset } from './offset-lookup.ts';
import { OffsetWaiters, type WhenReached } from './offset-waiters.ts';
import type { TrafficWatch } from './traffic.ts';
import { ALL_REPLICAS, NO_EPOCH } from '../wire/special-values.ts';

export interface ReplicaControl {
  readonly clock: Clock;
  /** replica.lag.time.max.ms */
  readonly maxLagMs: number;
  /** Whether the broker is unfenced, not shutting down, and registered with this epoch (-1 accepts any epoch). */
  isEligible(brokerId: number, brokerEpoch: number): boolean;
  /** Proposes an ISR to the controller. Afterwards, either `lead` or `isrRefused` is called. */
  alterIsr(partition: Partition, proposal: IsrProposal): void;
}

export interface PartitionAppend {
  /** With -1, the append fails if there are fewer in-sync replicas than min.insync.replicas. */
  readonly requiredAcks: number;
  readonly origin: AppendOrigin;
  /** The guard that `startVerification` returned. Needed for the first batch of a transaction. */
  readonly verificationGuard?: VerificationGuard | undefined;
  /** The transaction.version whose rules apply to an end marker. */
  readonly transactionVersion?: number;
  readonly recordCheck?: RecordCheck | undefined;
  readonly loopWork?: LoopWork | undefined;
  readonly prevalidated?: Prevalidated | undefined;
}

export interface Parked {
  readonly isOfFollower?: boolean;
  /** Called, possibly repeatedly, when the readable end, log start offset or leader of `partition` has changed. */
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
  readonly control?: ReplicaControl | undefined;
  readonly traffic?: TrafficWatch | undefined;
  readonly lateSteps?: LateSteps | undefined;
}

/** In DeleteRecords, this offset stands for the high watermark. */
const HIGH_WATERMARK = -1;

export class Partition {
  readonly topic: string;
  readonly topicId: string;
  readonly index: number;
  /** True for internal topics, to which clients cannot write. */
  readonly isInternal: boolean;
  /** Set only with `--worst-case`. */
  readonly lateSteps: LateSteps | undefined;
  /** Called when a truncation begins. Set during a move, whose future log has to lose the same records. */
  onTruncation: ((offset: number) => void) | undefined;
  readonly #nodeId: number;
  #log: Log | undefined;
  readonly #written = new OffsetWaiters();
  readonly #committed = new OffsetWaiters();
  readonly #parked = new Set<Parked>();
  /** Callbacks that wait until the log start offset of all live replicas has reached their offset. */
  readonly #trimmed = new OffsetWaiters();
  readonly #control: ReplicaControl | undefined;
  readonly #traffic: TrafficWatch | undefined;
  /** Defined only while this broker leads the partition and has followers. */
  #inSync: InSyncSet | undefined;
  #leadership: Leadership = { leader: -1, leaderEpoch: -1, partitionEpoch: -1, replicas: [], isr: [] };
  #failure: ErrorCode = ErrorCode.NONE;
  #epochStartOffset = -1;
  #truncating: Promise<void> | undefined;

  constructor(options: PartitionOptions) {
    this.topic = options.topic;
    this.topicId = options.topicId;
    this.index = options.index;
    this.isInternal = INTERNAL_TOPICS.has(options.topic);
    this.#nodeId = options.nodeId;
    this.#control = options.control;
    this.#traffic = options.traffic;
    this.lateSteps = options.lateSteps;
    if (typeof options.log === 'number') this.#failure = options.log;
    else this.#use(options.log);
  }

  #use(log: Log): void {
    this.#log = log;
    log.onWritten((failure) => {
      if (this.#log !== log) return;
      if (failure === undefined) this.#onLogWritten();
      else this.fail(ErrorCode.KAFKA_STORAGE_ERROR);
    });
  }

  /** Callbacks that wait for an offset then wait for the future log, which must have the same end offset. */
  replaceLog(copy: Log): void {
    this.#use(copy);
    // The leader epoch is not copied if it has no records.
    if (this.#epochStartOffset >= 0) copy.leaderEpochs.assign(this.leaderEpoch, this.#epochStartOffset);
    this.#onLogWritten();
  }

  /** Deletes all records. Only for a partition without followers, and not during writes. Rejects with StorageFailure. */
  async clear(): Promise<void> {
    await this.#trackTruncation(0, this.log.truncateFullyAndStartAt(0));
    this.#beginEpoch(this.leaderEpoch);
    this.wakeParked();
  }

  /** Throws if the log directory is offline. Check `failure` first. */
  get log(): Log {
    if (this.#log === undefined) throw new Error(`the log of ${this.name} is offline`);
    return this.#log;
  }

  get name(): string {
    return partitionName(this.topic, this.index);
  }

  get leaderId(): number {
    return this.#leadership.leader;
  }

  get leaderEpoch(): number {
    return this.#leadership.leaderEpoch;
  }

  /** The offset at which the current leader epoch starts; -1 if this broker does not lead. */
  get epochStartOffset(): number {
    return this.#epochStartOffset;
  }

  get partitionEpoch(): number {
    return this.#leadership.partitionEpoch;
  }

  get replicas(): readonly number[] {
    return this.#leadership.replicas;
  }

  get isr(): readonly number[] {
    return this.#leadership.isr;
  }

  /** The state of the followers; undefined if there are no followers or this broker does not lead. */
  get followers(): ReadonlyMap<number, Follower> | undefined {
    return this.#inSync?.followers;
  }

  get highWatermark(): number {
    return this.log.highWatermark;
  }

  get isLeader(): boolean {
    return this.#leadership.leader === this.#nodeId && this.#failure === ErrorCode.NONE;
  }

  /** KAFKA_STORAGE_ERROR if the log directory is offline; UNKNOWN_TOPIC_OR_PARTITION if the partition was deleted. */
  get failure(): ErrorCode {
    return this.#failure;
  }

  get waiting(): number {
    return this.#written.size + this.#committed.size + this.#trimmed.size + this.#parked.size;
  }

  get hasWaitingConsumer(): boolean {
    return [...this.#parked].some(({ isOfFollower }) => isOfFollower !== true);
  }

  /** The number of in-sync replicas that acks=all requires: min.insync.replicas, but no more than there are replicas. */
  get effectiveMinIsr(): number {
    return Math.min(this.log.config.minInsyncReplicas, Math.max(1, this.replicas.length));
  }

  /** Nothing is written yet when this returns: wait for `lastOffset + 1` with `onWritten` or `onCommitted`. */
  append(records: Buffer, options: PartitionAppend): AppendResult {
    const result = this.#append(records, options);
    this.#traffic?.appended?.(this.topic, records.length, result);
    return result;
  }

  #append(records: Buffer, options: PartitionAppend): AppendResult {
    if (this.#failure !== ErrorCode.NONE) return refused(this.#failure, null);
    if (!this.isLeader) return refused(ErrorCode.NOT_LEADER_OR_FOLLOWER, null);
    if (options.requiredAcks === ALL_REPLICAS && this.isr.length < this.effectiveMinIsr) {
      return refused(ErrorCode.NOT_ENOUGH_REPLICAS, null);
    }
    return this.log.append(records, {
      leaderEpoch: this.leaderEpoch,
      origin: options.origin,
      verificationGuard: options.verificationGuard,
      transactionVersion: options.transactionVersion,
      recordCheck: options.recordCheck,
      loopWork: options.loopWork,
      prevalidated: options.prevalidated,
    });
  }

  /** Starts to verify the first batch of a transaction; see `startVerification` of ProducerState. */
  startVerification(batch: FirstBatch): { readonly guard: VerificationGuard | undefined } | { readonly error: ErrorCode } {
    if (this.#failure !== ErrorCode.NONE) return { error: this.#failure };
    if (!this.isLeader) return { error: ErrorCode.NOT_LEADER_OR_FOLLOWER };
    return this.log.startVerification(batch);
  }

  /** Calls `run` once all records below `offset` are written; immediately if they already are. */
  onWritten(offset: number, run: WhenReached): void {
    if (this.#failure !== ErrorCode.NONE) run(this.#failure);
    else if (this.log.writtenOffset >= offset) run(ErrorCode.NONE);
    else this.#written.add(offset, run);
  }

  /** Calls `run` once the high watermark has reached `offset`; immediately if it already has. */
  onCommitted(offset: number, run: WhenReached): void {
    if (this.#failure !== ErrorCode.NONE) run(this.#failure);
    else if (!this.isLeader) run(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    else if (this.log.highWatermark >= offset) run(ErrorCode.NONE);
    else this.#committed.add(offset, run);
  }

  /** Compares leader epochs (KIP-320). `currentLeaderEpoch` is -1 if the request does not contain it. */
  checkLeaderEpoch(currentLeaderEpoch: number): ErrorCode {
    if (currentLeaderEpoch === NO_EPOCH || currentLeaderEpoch === this.leaderEpoch) return ErrorCode.NONE;
    return currentLeaderEpoch < this.leaderEpoch ? ErrorCode.FENCED_LEADER_EPOCH : ErrorCode.UNKNOWN_LEADER_EPOCH;
  }

  /** Returns the error for a request that must go to the leader at this epoch, or NONE. */
  checkLeader(currentLeaderEpoch: number): ErrorCode {
    if (this.#failure !== ErrorCode.NONE) return this.#failure;
    const error = this.checkLeaderEpoch(currentLeaderEpoch);
    if (error !== ErrorCode.NONE) return error;
    return this.isLeader ? ErrorCode.NONE : ErrorCode.NOT_LEADER_OR_FOLLOWER;
  }

  /** For DeleteRecords: advances the log start offset to `offset`. -1 stands for the high watermark. */
  deleteRecordsBefore(offset: number): ErrorCode {
    const error = this.checkLeader(NO_EPOCH);
    if (error !== ErrorCode.NONE) return error;
    const { cleanupPolicy } = this.log.config;
    if (cleanupPolicy.includes('compact') && !cleanupPolicy.includes('delete')) return ErrorCode.POLICY_VIOLATION;
    const newStartOffset = offset === HIGH_WATERMARK ? this.log.highWatermark : offset;
    if (newStartOffset < 0 || newStartOffset > this.log.highWatermark) return ErrorCode.OFFSET_OUT_OF_RANGE;
    if (newStartOffset <= this.log.logStartOffset) return ErrorCode.NONE;
    this.log.advanceLogStartOffset(newStartOffset);
    // Waiting fetches must return now, because they tell followers the new log start offset. `onTrimmed` waits for the followers.
    if (this.#inSync !== undefined) this.wakeParked();
    return ErrorCode.NONE;
  }

  /** Calls `run` once the log start offset of all live replicas has reached `offset`; immediately if it already has. */
  onTrimmed(offset: number, run: WhenReached): void {
    if (this.#failure !== ErrorCode.NONE) run(this.#failure);
    else if (!this.isLeader) run(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    else if (this.lowWatermark >= offset) run(ErrorCode.NONE);
    else this.#trimmed.add(offset, run);
  }

  get lowWatermark(): number {
    const { logStartOffset } = this.log;
    const control = this.#control;
    if (this.#inSync === undefined || control === undefined) return logStartOffset;
    return this.#inSync.lowWatermark(logStartOffset, (id) => control.isEligible(id, NO_EPOCH));
  }

  /** Finds the offset for a timestamp of ListOffsets, within the bound `seen`. Call `checkLeader` first. */
  lookUpOffset(timestamp: number, seen: ReadBound): LookedUp | Promise<LookedUp> {
    return lookUpOffset(this, timestamp, seen);
  }

  park(parked: Parked): void {
    this.#parked.add(parked);
  }

  unpark(parked: Parked): void {
    this.#parked.delete(parked);
  }

  wakeParked(): void {
    for (const parked of this.#parked) parked.wake(this);
  }

  /** Applies a leader change from the metadata log. Waiting produce requests fail if this broker no longer leads. */
  lead(leadership: Leadership): void {
    const before = this.#leadership;
    if (leadership.partitionEpoch < before.partitionEpoch) return;
    this.#leadership = leadership;
    if (this.#failure !== ErrorCode.NONE) return;
    if (leadership.leader === this.#nodeId) {
      const isNewEpoch = leadership.leaderEpoch !== before.leaderEpoch || before.leader !== this.#nodeId;
      if (isNewEpoch) this.#beginEpoch(leadership.leaderEpoch);
      this.#leadFollowers(leadership, isNewEpoch);
      this.advanceHighWatermark();
    } else if (before.leader === this.#nodeId) {
      // Callbacks fail only if this broker was the leader. The callbacks of a follower keep waiting when the leader changes.
      this.#epochStartOffset = -1;
      this.#failWaiting(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }
    if (leadership.leader !== before.leader || leadership.leaderEpoch !== before.leaderEpoch) this.wakeParked();
  }

  /** Takes the replica offline: its disk failed (KAFKA_STORAGE_ERROR), or it was deleted (UNKNOWN_TOPIC_OR_PARTITION). */
  fail(failure: ErrorCode): void {
    if (this.#failure !== ErrorCode.NONE) return;
    this.#failure = failure;
    this.#failWaiting(failure);
    this.wakeParked();
  }

  #failWaiting(failure: ErrorCode): void {
    this.#inSync = undefined;
    for (const waiters of [this.#trimmed, this.#written, this.#committed]) waiters.fail(failure);
  }

  #leadFollowers(leadership: Leadership, isNewEpoch: boolean): void {
    if (leadership.replicas.length < 2 || this.#control === undefined) {
      this.#inSync = undefined;
      return;
    }
    this.#inSync ??= new InSyncSet(this.#nodeId);
    this.#inSync.lead(leadership, isNewEpoch, this.#control.clock.monotonic());
  }

  /** Acknowledges all records below the fetch offset. Returns false if the broker is not a replica. */
  followerFetched(fetch: FollowerFetch): boolean {
    const control = this.#control;
    if (this.#inSync === undefined || control === undefined) return false;
    const { log } = this;
    const endOffset = log.writtenOffset;
    if (!this.#inSync.noteFetch(fetch, endOffset, control.clock.monotonic())) return false;
    const own = {
      startOffset: log.logStartOffset,
      endOffset,
      highWatermark: log.highWatermark,
      epochStartOffset: this.#epochStartOffset,
    };
    const proposal = this.#inSync.expandBy(fetch.brokerId, own, control.isEligible);
    if (proposal !== undefined) control.alterIsr(this, proposal);
    this.advanceHighWatermark();
    if (this.#trimmed.size > 0) this.#trimmed.reached(this.lowWatermark);
    return true;
  }

  checkFollowers(): void {
    const control = this.#control;
    if (this.#inSync === undefined || control === undefined || this.#failure !== ErrorCode.NONE) return;
    const proposal = this.#inSync.shrink(this.log.writtenOffset, control.maxLagMs, control.clock.monotonic());
    if (proposal !== undefined) control.alterIsr(this, proposal);
    // A replica that was about to join the ISR may have stopped. The high watermark then no longer waits for it.
    this.advanceHighWatermark();
  }

  isrRefused(proposal: IsrProposal): void {
    this.#inSync?.settle(proposal);
    this.advanceHighWatermark();
  }

  /**
   * If `offset` is outside the log, deletes all records and restarts the log at `offset`. For a follower. A leader needs a new
   * leader epoch afterwards.
   */
  async truncate(offset: number): Promise<void> {
    const { log } = this;
    const isOutside = offset < log.logStartOffset || offset > log.logEndOffset;
    await this.#trackTruncation(offset, isOutside ? log.truncateFullyAndStartAt(offset) : log.truncateTo(offset));
    if (this.isLeader) for (const waiters of [this.#written, this.#committed]) waiters.fail(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }

  async #trackTruncation(offset: number, truncating: Promise<void>): Promise<void> {
    this.#truncating = truncating;
    this.onTruncation?.(offset);
    try {
      await truncating;
    } finally {
      this.#truncating = undefined;
    }
  }

  /** Set while the log is being truncated. The broker must not become leader until the promise has settled. */
  get truncating(): Promise<void> | undefined {
    return this.#truncating;
  }

  /** For a follower: adopts the leader's high watermark, but not beyond the follower's own log end offset. */
  followHighWatermark(offset: number): void {
    const { log } = this;
    const reached = Math.min(offset, log.writtenOffset);
    if (reached <= log.highWatermark) return;
    log.setHighWatermark(reached);
    this.wakeParked();
  }

  #beginEpoch(leaderEpoch: number): void {
    // The leader's log defines which records exist.
    this.log.forgetGap();
    this.#epochStartOffset = this.log.logEndOffset;
    this.log.leaderEpochs.assign(leaderEpoch, this.#epochStartOffset);
  }

  #onLogWritten(): void {
    if (this.#failure !== ErrorCode.NONE) return;
    this.#written.reached(this.log.writtenOffset);
    this.advanceHighWatermark();
    // The high watermark advances only when followers have fetched the new records.
    if (this.#inSync !== undefined) this.wakeParked();
  }

  advanceHighWatermark(): void {
    if (!this.isLeader) return;
    const { log } = this;
    const offset = this.#inSync === undefined ? this.#committedAlone() : this.#committedWith(this.#inSync);
    if (offset === undefined || offset <= log.highWatermark) return;
    const allowed = this.lateSteps?.highWatermark(this, offset, this.#committed.size > 0) ?? offset;
    if (allowed <= log.highWatermark) return;
    log.setHighWatermark(allowed);
    this.#committed.reached(log.highWatermark);
    this.wakeParked();
  }

  #committedAlone(): number | undefined {
    return this.isr.length === 1 && this.isr[0] === this.#nodeId ? this.log.writtenOffset : undefined;
  }

  #committedWith(inSync: InSyncSet): number | undefined {
    const control = this.#control;
    if (control === undefined) return undefined;
    const { clock, maxLagMs, isEligible } = control;
    const minInsyncReplicas = this.effectiveMinIsr;
    const nowMs = clock.monotonic();
    return inSync.committedOffset({ endOffset: this.log.writtenOffset, minInsyncReplicas, maxLagMs, nowMs, isEligible });
  }
}

function refused(error: ErrorCode, message: string | null): AppendResult {
  return { ok: false, error, message, recordErrors: [] };
}
