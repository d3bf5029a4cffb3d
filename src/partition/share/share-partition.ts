/**
 * One partition for one share group, while members of the group are connected to this broker.
 * SPEC.md has the rules.
 *
 * A new share partition reads its state from the share coordinator, which may be on another broker
 * (`host/share/share-state-client.ts`). A ShareFetch first applies its acknowledgements
 * (`acknowledge.ts`), which `state-writer.ts` persists before the response. Then it locks records
 * for the member (`acquire.ts`), and reads them (`read-records.ts`). A record becomes available
 * again when it is released or its lock expires, and goes to the dead-letter queue at the delivery
 * limit (`host/share/dead-letters.ts`).
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Clock } from '../../world/clock.ts';
import {
  hasEnoughItemsToYield,
  waitForEndOfTurn,
  yieldToEventLoopFairly,
} from '../../world/slices.ts';
import type { Deadline, DeadlineQueue } from '../deadlines.ts';
import type { WaitingFetch, Partition } from '../partition.ts';
import {
  applyAcknowledgements,
  type Acknowledgement,
  type SharePartitionFailure,
} from './acknowledge.ts';
import { acquireRecords, type AcquiredRecords, type AcquireOptions } from './acquire.ts';
import {
  completeArchiving,
  expireAcquisitionLocks,
  releaseMemberRecords,
  commitOrRollBackChanges,
  type ShareLimits,
  listInterruptedDeadLetterWrites,
} from './changes.ts';
import { type RecordStateChange, RecordState } from './record-state.ts';
import { InFlightRecords } from './in-flight.ts';
import { restoreInFlightRecords, toStateBatches } from './state-batches.ts';
import { toSharePartitionFailure, type ShareStatePersister } from './state-store.ts';
import { StateWriter } from './state-writer.ts';
import { NO_START_OFFSET } from '../../wire/special-values.ts';

/** The offset from which a new group reads (`share.auto.offset.reset`). */
export type OffsetReset = 'earliest' | 'latest' | { readonly timestamp: number };

export interface ShareConfigs {
  getGroupLimits(groupId: string): ShareLimits;
  /**
   * Returns the group's `share.auto.offset.reset`, including every change that was made before the
   * call, on any broker. Resolves with undefined if no controller responds.
   */
  loadOffsetReset(groupId: string): Promise<OffsetReset | undefined>;
  /**
   * Returns the offset at which a group with the reset strategy `latest` starts. If it gives none,
   * the high watermark is used.
   */
  latestOffsetOf?(groupId: string, partition: Partition): number | undefined;
  isReadCommitted(groupId: string): boolean;
}

/** The share partition whose records go to a dead-letter queue. */
export type DeadLetterSource = Pick<SharePartition, 'groupId' | 'partition' | 'leaderEpoch'>;

/**
 * How a write to the dead-letter queue has ended. `interrupted`: it has not succeeded, and this
 * broker stops or no longer leads the partition. `finished`: it has succeeded, or has failed
 * otherwise.
 */
export type DeadLetterOutcome = 'finished' | 'interrupted';

export interface SharePartitionOptions {
  readonly groupId: string;
  readonly partition: Partition;
  readonly store: ShareStatePersister;
  readonly clock: Clock;
  readonly deadlines: DeadlineQueue;
  readonly configs: ShareConfigs;
  /** Writes records to the dead-letter queue. Resolves even if the write fails. */
  sendToDeadLetterQueue(
    source: DeadLetterSource,
    changes: readonly RecordStateChange[],
  ): Promise<DeadLetterOutcome>;
  /** Holds each write to a dead-letter queue until its records are archived. */
  readonly pendingDeadLetterWrites?: Set<Promise<unknown>>;
}

/** The failure if the group's reset strategy cannot be loaded. Members retry after this error. */
const START_OFFSET_UNAVAILABLE = {
  error: ErrorCode.OFFSET_NOT_AVAILABLE,
  message: 'No controller is available to determine the start offset of the group.',
};

/**
 * When deciding whether to yield to the event loop, one state change counts as this many items for
 * `hasEnoughItemsToYield`.
 */
const SLICE_ITEMS_PER_CHANGE = 4;

export class SharePartition {
  readonly groupId: string;
  readonly partition: Partition;
  readonly leaderEpoch: number;
  /** True while records are read from a file for one member. Other members then have to wait. */
  isReading = false;
  readonly #options: SharePartitionOptions;
  readonly #writer: StateWriter;
  readonly #waitingFetches = new Set<WaitingFetch>();
  readonly #queuedDeadLetters: RecordStateChange[] = [];
  #lastDeadLetterWrite = Promise.resolve();
  #inFlight = new InFlightRecords(0);
  #stateEpoch = 0;
  #isLoaded = false;
  #isFenced = false;
  #loadFailure: SharePartitionFailure | undefined;
  #lockExpiryTimer: Deadline | undefined;
  #nextLockExpiryMs = Number.POSITIVE_INFINITY;

  constructor(options: SharePartitionOptions) {
    this.#options = options;
    this.groupId = options.groupId;
    this.partition = options.partition;
    this.leaderEpoch = options.partition.leaderEpoch;
    this.#writer = new StateWriter((changes) => this.#sendStateWrite(changes));
  }

  /**
   * Whether this broker has led the partition without interruption since this object was created.
   */
  get isLeadershipUnchanged(): boolean {
    return (
      !this.#isFenced && this.partition.isLeader && this.partition.leaderEpoch === this.leaderEpoch
    );
  }

  get isLoaded(): boolean {
    return this.#isLoaded;
  }

  /** Why the state could not be loaded; undefined if it was loaded or is still loading. */
  get loadFailure(): SharePartitionFailure | undefined {
    return this.#loadFailure;
  }

  get limits(): ShareLimits {
    return this.#options.configs.getGroupLimits(this.groupId);
  }

  /**
   * The next offset to read for a member. Undefined if no records can be acquired now, whatever the
   * log contains.
   */
  get nextFetchOffset(): number | undefined {
    if (!this.#isLoaded || this.isReading || !this.isLeadershipUnchanged) return undefined;

    this.#inFlight.applyLogStartOffset(this.partition.log.logStartOffset);
    const { nextFetchOffset, endOffset, size } = this.#inFlight;
    const canAcquire = nextFetchOffset < endOffset || size < this.limits.maxRecordLocks;
    return canAcquire ? nextFetchOffset : undefined;
  }

  /**
   * Loads the state from the share coordinator. First waits for `predecessorWrites`, the pending
   * writes of the previous object for this group and partition.
   */
  async load(
    predecessorWrites: Promise<void> | undefined,
  ): Promise<SharePartitionFailure | undefined> {
    await predecessorWrites;
    this.#loadFailure = await this.#load();
    return this.#loadFailure;
  }

  async #load(): Promise<SharePartitionFailure | undefined> {
    const { partition, groupId, leaderEpoch } = this;
    const topicRequest = {
      topicId: partition.topicId,
      partitions: [{ partition: partition.index, leaderEpoch }],
    };
    const response = await this.#options.store.read({ groupId, topics: [topicRequest] });
    const state = response.results[0]?.partitions[0];
    const failure = toSharePartitionFailure(state);
    if (failure !== undefined || state === undefined) return failure;

    const storedStartOffset = Number(state.startOffset);
    const startOffsetOrFailure =
      storedStartOffset === NO_START_OFFSET
        ? await this.#resolveInitialOffset()
        : storedStartOffset;
    if (typeof startOffsetOrFailure !== 'number') return startOffsetOrFailure;

    // Stop if leadership has changed meanwhile. The next share partition loads the same state, so
    // both would repeat the interrupted writes to the dead-letter queue.
    if (!this.isLeadershipUnchanged) return undefined;

    const batches = state.stateBatches.map((batch) => ({
      ...batch,
      firstOffset: Number(batch.firstOffset),
      lastOffset: Number(batch.lastOffset),
    }));
    const inFlight = restoreInFlightRecords(startOffsetOrFailure, batches);
    const name = `${groupId}-${partition.topicId}:${partition.name}`;
    if (inFlight === undefined) {
      return {
        error: ErrorCode.UNKNOWN_SERVER_ERROR,
        message: `Failed to initialize the share partition ${name}`,
      };
    }

    this.#inFlight = inFlight;
    this.#stateEpoch = state.stateEpoch;
    this.#isLoaded = true;
    this.#wakeWaitingFetches();

    for (const change of listInterruptedDeadLetterWrites(inFlight, this.limits)) {
      this.#sendToDeadLetterQueue(change);
    }
    return undefined;
  }

  async #resolveInitialOffset(): Promise<number | SharePartitionFailure> {
    const resetStrategy = await this.#options.configs.loadOffsetReset(this.groupId);
    if (resetStrategy === undefined) return START_OFFSET_UNAVAILABLE;

    const timestamp = toListOffsetsTimestamp(resetStrategy);
    const error = this.partition.checkLeader(this.leaderEpoch);
    if (error !== ErrorCode.NONE) return { error, message: null };

    if (resetStrategy === 'latest') {
      const latestOffset = this.#options.configs.latestOffsetOf?.(this.groupId, this.partition);
      if (latestOffset !== undefined) return latestOffset;
    }

    // Take the high watermark before the search. The search does not see the records that arrive
    // during it, and the group must not skip them.
    const { highWatermark } = this.partition;
    const lookupResult = await this.partition.lookUpOffset(timestamp, 'highWatermark');
    if ('error' in lookupResult) return { error: lookupResult.error, message: null };
    // All records are older than the timestamp, so the group starts at the end of the log.
    return lookupResult.offset < 0 ? highWatermark : lookupResult.offset;
  }

  /**
   * How many more records the member could acquire, beyond those that are available between
   * `fetchOffset` and `nextOffset`. `maxRecords` and the free locks limit the total.
   */
  countMissingRecords(
    nextOffset: number,
    options: { readonly fetchOffset: number; readonly maxRecords: number },
  ): number {
    const { endOffset, size } = this.#inFlight;
    const freeLockCount = this.limits.maxRecordLocks - size;
    if (freeLockCount <= 0 && nextOffset >= endOffset) return 0;

    const targetRecordCount =
      freeLockCount > 0 ? Math.min(options.maxRecords, freeLockCount) : options.maxRecords;
    return targetRecordCount - this.#inFlight.countAvailable(options.fetchOffset, nextOffset - 1);
  }

  acquire(options: Omit<AcquireOptions, 'limits' | 'nowMs'>): readonly AcquiredRecords[] {
    const { limits } = this;
    const nowMs = this.#options.clock.monotonic();
    const acquiredRecords = acquireRecords(this.#inFlight, { ...options, limits, nowMs });
    if (acquiredRecords.length > 0) this.#scheduleLockExpiry(nowMs + limits.lockDurationMs);
    return acquiredRecords;
  }

  /**
   * Resolves with undefined once the acknowledgements are persisted, or with the error if they are
   * rejected.
   */
  acknowledge(
    memberId: string,
    acknowledgements: readonly Acknowledgement[],
  ): Promise<SharePartitionFailure | undefined> {
    const { limits } = this;
    const nowMs = this.#options.clock.monotonic();
    const { changes, failure } = applyAcknowledgements(this.#inFlight, acknowledgements, {
      memberId,
      limits,
      nowMs,
    });
    if (failure === undefined) return this.#persistChanges(changes, false);

    // The member gets one error for the whole partition, so the acknowledgements before the invalid
    // one must not take effect either.
    this.#commitOrRollBack(changes, false);
    return Promise.resolve(failure);
  }

  release(memberId: string): Promise<SharePartitionFailure | undefined> {
    return this.#persistChanges(releaseMemberRecords(this.#inFlight, memberId, this.limits), false);
  }

  addWaitingFetch(waitingFetch: WaitingFetch): void {
    this.#waitingFetches.add(waitingFetch);
  }

  removeWaitingFetch(waitingFetch: WaitingFetch): void {
    this.#waitingFetches.delete(waitingFetch);
  }

  /** Must be called when a read for one member has ended. */
  finishRead(): void {
    this.isReading = false;
    this.#wakeWaitingFetches();
  }

  /** Stops the delivery of records. Resolves when all pending writes have completed. */
  fence(): Promise<void> {
    this.#isFenced = true;
    this.#lockExpiryTimer?.cancel();
    this.#wakeWaitingFetches();
    return this.#writer.waitUntilIdle();
  }

  #wakeWaitingFetches(): void {
    for (const waitingFetch of this.#waitingFetches) waitingFetch.wake(this.partition);
  }

  /** Makes sure that the partition's only timer fires when the next acquisition lock expires. */
  #scheduleLockExpiry(expiryMs: number): void {
    if (expiryMs >= this.#nextLockExpiryMs) return;

    this.#lockExpiryTimer?.cancel();
    this.#nextLockExpiryMs = expiryMs;
    const delayMs = expiryMs - this.#options.clock.monotonic();
    this.#lockExpiryTimer = this.#options.deadlines.after(delayMs, () => this.#handleLockExpiry());
  }

  #handleLockExpiry(): void {
    this.#nextLockExpiryMs = Number.POSITIVE_INFINITY;
    if (!this.isLeadershipUnchanged) return;

    const nowMs = this.#options.clock.monotonic();
    const changes = expireAcquisitionLocks(this.#inFlight, nowMs, this.limits);
    // The records are already available again. If this write fails, only their delivery counts are
    // lost.
    assertNeverRejects(this.#persistChanges(changes, true));

    this.#scheduleLockExpiry(this.#inFlight.findNextLockExpiryMs(nowMs));
    if (changes.length > 0) this.#wakeWaitingFetches();
  }

  #persistChanges(
    changes: readonly RecordStateChange[],
    needsSeparateRequest: boolean,
  ): Promise<SharePartitionFailure | undefined> {
    if (changes.length === 0) return Promise.resolve(undefined);

    return new Promise((resolve) => {
      const onComplete = (failure: SharePartitionFailure | undefined): void => {
        this.#commitOrRollBack(changes, failure === undefined);

        // Expired locks (`needsSeparateRequest`) are not rolled back after a failure, so their dead
        // letters are written anyway. Otherwise their records would stay in the state ARCHIVING.
        const areChangesFinal = failure === undefined || needsSeparateRequest;
        if (areChangesFinal) {
          for (const change of changes) {
            if (change.state === RecordState.ARCHIVING) this.#sendToDeadLetterQueue(change);
          }
        }
        resolve(failure);
      };

      this.#writer.add({ changes, needsSeparateRequest, onComplete });
    });
  }

  #commitOrRollBack(changes: readonly RecordStateChange[], arePersisted: boolean): void {
    commitOrRollBackChanges(this.#inFlight, changes, arePersisted, this.#options.clock.monotonic());
    this.#inFlight.advanceStartOffset();
    if (this.#waitingFetches.size > 0) this.#wakeWaitingFetches();
  }

  /**
   * Queues records for the dead-letter queue. One write runs at a time, and takes all records that
   * were queued during the previous one.
   */
  #sendToDeadLetterQueue(change: RecordStateChange): void {
    this.#queuedDeadLetters.push(change);
    if (this.#queuedDeadLetters.length > 1) return;

    const write = this.#lastDeadLetterWrite.then(() => this.#writeQueuedDeadLetters());
    this.#lastDeadLetterWrite = write;

    const { pendingDeadLetterWrites } = this.#options;
    pendingDeadLetterWrites?.add(write);
    assertNeverRejects(write.then(() => pendingDeadLetterWrites?.delete(write)));
  }

  async #writeQueuedDeadLetters(): Promise<void> {
    const changes = this.#queuedDeadLetters.splice(0);
    const outcome = await this.#options.sendToDeadLetterQueue(this, changes);
    // The stored state stays ARCHIVING, so the next leader repeats the write. Archiving the records
    // would lose them.
    if (outcome === 'interrupted') return;

    for (const change of changes) completeArchiving(this.#inFlight, change);
    const archivedChanges = changes.map((change) => ({ ...change, state: RecordState.ARCHIVED }));
    await this.#persistChanges(archivedChanges, false);
  }

  async #sendStateWrite(
    changes: readonly RecordStateChange[],
  ): Promise<SharePartitionFailure | undefined> {
    // Yield around the write of many changes. With a local coordinator, they would otherwise be
    // made, stored and committed in one turn of the event loop, which would block other clients.
    const { clock } = this.#options;
    const shouldYield = hasEnoughItemsToYield(clock, changes.length * SLICE_ITEMS_PER_CHANGE);
    if (shouldYield) {
      // Wait for the end of the turn first: a yield during a request would resume in that same
      // turn.
      await waitForEndOfTurn(clock);
      await yieldToEventLoopFairly(clock);
    }

    const { partition, groupId, leaderEpoch } = this;
    const partitionState = {
      partition: partition.index,
      stateEpoch: this.#stateEpoch,
      leaderEpoch,
      startOffset: this.#inFlight.startOffset,
      deliveryCompleteCount: this.#inFlight.deliveryCompleteCount,
      stateBatches: toStateBatches(changes),
    };

    const response = await this.#options.store.write({
      groupId,
      topics: [{ topicId: partition.topicId, partitions: [partitionState] }],
    });
    if (shouldYield) await yieldToEventLoopFairly(clock);
    return toSharePartitionFailure(response.results[0]?.partitions[0]);
  }
}

function toListOffsetsTimestamp(resetStrategy: OffsetReset): number {
  if (resetStrategy === 'earliest') return EARLIEST_TIMESTAMP;
  if (resetStrategy === 'latest') return LATEST_TIMESTAMP;
  return resetStrategy.timestamp;
}
