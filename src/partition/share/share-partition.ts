/**
 * One partition for one share group, while members of the group are connected to this broker. SPEC.md has the rules.
 *
 * A new share partition reads its state from the share coordinator, which may be on another broker
 * (`host/share/share-states.ts`). A ShareFetch first applies its acknowledgements (`acknowledge.ts`), which `state-writer.ts`
 * persists before the response. Then it locks records for the member (`acquire.ts`), and reads them (`read-records.ts`). A record
 * becomes available again when it is released or its lock expires, and goes to the dead-letter queue at the delivery limit
 * (`host/share/dead-letters.ts`).
 */
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../wire/list-offsets-timestamp.ts';
import { ErrorCode } from '../../wire/generated/errors.ts';
import type { Clock } from '../../world/clock.ts';
import type { Deadline, Deadlines } from '../deadlines.ts';
import type { Parked, Partition } from '../partition.ts';
import { acknowledge, type Acknowledgement, type Refusal } from './acknowledge.ts';
import { acquire, type AcquiredRecords, type AcquireOptions } from './acquire.ts';
import { archived, endLocks, release, settleChanges, type ShareLimits, toArchive } from './changes.ts';
import { type Change, RecordState } from './record-state.ts';
import { InFlight } from './in-flight.ts';
import { restore, stateBatchesOf } from './state-batches.ts';
import { refusalOf, type StateStore } from './state-store.ts';
import { StateWriter } from './state-writer.ts';
import { NO_START_OFFSET } from '../../wire/special-values.ts';

/** The offset from which a new group reads (`share.auto.offset.reset`). */
export type OffsetReset = 'earliest' | 'latest' | { readonly timestamp: number };

export interface ShareConfigs {
  limitsOf(groupId: string): ShareLimits;
  /** Includes every change that was made before the call, on any broker. Resolves with undefined if no controller responds. */
  offsetResetOf(groupId: string): Promise<OffsetReset | undefined>;
  /** The offset that stands for `latest`. Default: the high watermark. */
  latestOffsetOf?(groupId: string, partition: Partition): number | undefined;
  isReadCommitted(groupId: string): boolean;
}

export interface SharePartitionOptions {
  readonly groupId: string;
  readonly partition: Partition;
  readonly store: StateStore;
  readonly clock: Clock;
  readonly deadlines: Deadlines;
  readonly configs: ShareConfigs;
  /** Writes records to the dead-letter queue. Resolves even if the write fails. */
  sendToDeadLetterQueue(groupId: string, partition: Partition, change: Change): Promise<void>;
  /** Holds each write to a dead-letter queue until its records are archived. */
  readonly archiving?: Set<Promise<unknown>>;
}

/** Members retry after this error. */
const NOT_KNOWN_YET = {
  error: ErrorCode.OFFSET_NOT_AVAILABLE,
  message: 'No controller is available to determine the start offset of the group.',
};

export class SharePartition {
  readonly groupId: string;
  readonly partition: Partition;
  readonly leaderEpoch: number;
  /** True while records are read from a file for one member. Other members then have to wait. */
  isReading = false;
  readonly #o: SharePartitionOptions;
  readonly #writer: StateWriter;
  readonly #waiting = new Set<Parked>();
  #inFlight = new InFlight(0);
  #stateEpoch = 0;
  #isLoaded = false;
  #isFenced = false;
  #refusal: Refusal | undefined;
  #locks: Deadline | undefined;
  #locksEndMs = Number.POSITIVE_INFINITY;

  constructor(options: SharePartitionOptions) {
    this.#o = options;
    this.groupId = options.groupId;
    this.partition = options.partition;
    this.leaderEpoch = options.partition.leaderEpoch;
    this.#writer = new StateWriter((changes) => this.#send(changes));
  }

  /** Whether this broker has led the partition without interruption since this object was created. */
  get isCurrent(): boolean {
    return !this.#isFenced && this.partition.isLeader && this.partition.leaderEpoch === this.leaderEpoch;
  }

  /** Why the state could not be loaded; undefined if it was loaded or is still loading. */
  get refusal(): Refusal | undefined {
    return this.#refusal;
  }

  get limits(): ShareLimits {
    return this.#o.configs.limitsOf(this.groupId);
  }

  /** The next offset to read for a member. Undefined if no records can be acquired now, whatever the log contains. */
  get nextFetchOffset(): number | undefined {
    if (!this.#isLoaded || this.isReading || !this.isCurrent) return undefined;
    this.#inFlight.startAt(this.partition.log.logStartOffset);
    const { nextFetchOffset, endOffset, size } = this.#inFlight;
    return nextFetchOffset < endOffset || size < this.limits.maxRecordLocks ? nextFetchOffset : undefined;
  }

  /** First waits for the pending writes of the previous share partition (`before`). */
  async load(before: Promise<void> | undefined): Promise<Refusal | undefined> {
    await before;
    this.#refusal = await this.#load();
    return this.#refusal;
  }

  async #load(): Promise<Refusal | undefined> {
    const { partition, groupId, leaderEpoch } = this;
    const asked = { topicId: partition.topicId, partitions: [{ partition: partition.index, leaderEpoch }] };
    const response = await this.#o.store.read({ groupId, topics: [asked] });
    const state = response.results[0]?.partitions[0];
    const refusal = refusalOf(state);
    if (refusal !== undefined || state === undefined) return refusal;
    const stored = Number(state.startOffset);
    const start = stored === NO_START_OFFSET ? await this.#firstOffset() : stored;
    if (typeof start !== 'number') return start;
    const batches = state.stateBatches.map((batch) => ({
      ...batch,
      firstOffset: Number(batch.firstOffset),
      lastOffset: Number(batch.lastOffset),
    }));
    const inFlight = restore(start, batches);
    const name = `${groupId}-${partition.topicId}:${partition.name}`;
    if (inFlight === undefined) {
      return { error: ErrorCode.UNKNOWN_SERVER_ERROR, message: `Failed to initialize the share partition ${name}` };
    }
    this.#inFlight = inFlight;
    this.#stateEpoch = state.stateEpoch;
    this.#isLoaded = true;
    this.#wake();
    for (const change of toArchive(inFlight, this.limits)) this.#sendToDeadLetterQueue(change);
    return undefined;
  }

  async #firstOffset(): Promise<number | Refusal> {
    const reset = await this.#o.configs.offsetResetOf(this.groupId);
    if (reset === undefined) return NOT_KNOWN_YET;
    const timestamp = reset === 'earliest' ? EARLIEST_TIMESTAMP : reset === 'latest' ? LATEST_TIMESTAMP : reset.timestamp;
    const error = this.partition.checkLeader(this.leaderEpoch);
    if (error !== ErrorCode.NONE) return { error, message: null };
    const latest = reset === 'latest' ? this.#o.configs.latestOffsetOf?.(this.groupId, this.partition) : undefined;
    if (latest !== undefined) return latest;
    const found = await this.partition.lookUpOffset(timestamp, 'highWatermark');
    if ('error' in found) return { error: found.error, message: null };
    // All records are older than the timestamp, so the group starts at the end of the log.
    return found.offset < 0 ? this.partition.highWatermark : found.offset;
  }

  /** How many of `maxRecords` records the member has to acquire from the records after `nextOffset`. */
  missingAt(nextOffset: number, o: { readonly fetchOffset: number; readonly maxRecords: number }): number {
    const { endOffset, size } = this.#inFlight;
    const room = this.limits.maxRecordLocks - size;
    if (room <= 0 && nextOffset >= endOffset) return 0;
    const wanted = room > 0 ? Math.min(o.maxRecords, room) : o.maxRecords;
    return wanted - this.#inFlight.availableWithin(o.fetchOffset, nextOffset - 1);
  }

  acquire(options: Omit<AcquireOptions, 'limits' | 'nowMs'>): readonly AcquiredRecords[] {
    const { limits } = this;
    const nowMs = this.#o.clock.monotonic();
    const acquired = acquire(this.#inFlight, { ...options, limits, nowMs });
    if (acquired.length > 0) this.#watchLocks(nowMs + limits.lockDurationMs);
    return acquired;
  }

  /** Resolves with undefined once the acknowledgements are persisted, or with the error if they are rejected. */
  acknowledge(memberId: string, acknowledgements: readonly Acknowledgement[]): Promise<Refusal | undefined> {
    const { limits } = this;
    const nowMs = this.#o.clock.monotonic();
    const { changes, refusal } = acknowledge(this.#inFlight, acknowledgements, { memberId, limits, nowMs });
    if (refusal === undefined) return this.#write(changes, false);
    this.#settle(changes, false);
    return Promise.resolve(refusal);
  }

  release(memberId: string): Promise<Refusal | undefined> {
    return this.#write(release(this.#inFlight, memberId, this.limits), false);
  }

  park(waiting: Parked): void {
    this.#waiting.add(waiting);
  }

  unpark(waiting: Parked): void {
    this.#waiting.delete(waiting);
  }

  /** Must be called when a read for one member has ended. */
  readEnded(): void {
    this.isReading = false;
    this.#wake();
  }

  /** Stops the delivery of records. Resolves when all pending writes have completed. */
  fence(): Promise<void> {
    this.#isFenced = true;
    this.#locks?.cancel();
    this.#wake();
    return this.#writer.idle();
  }

  #wake(): void {
    for (const waiting of this.#waiting) waiting.wake(this.partition);
  }

  /** Makes sure that the partition's only timer fires when the next acquisition lock expires. */
  #watchLocks(untilMs: number): void {
    if (untilMs >= this.#locksEndMs) return;
    this.#locks?.cancel();
    this.#locksEndMs = untilMs;
    this.#locks = this.#o.deadlines.after(untilMs - this.#o.clock.monotonic(), () => this.#endLocks());
  }

  #endLocks(): void {
    this.#locksEndMs = Number.POSITIVE_INFINITY;
    if (!this.isCurrent) return;
    const nowMs = this.#o.clock.monotonic();
    const changes = endLocks(this.#inFlight, nowMs, this.limits);
    // The records are already available again. If this write fails, only their delivery counts are lost.
    void this.#write(changes, true);
    this.#watchLocks(this.#inFlight.nextLockEndMs(nowMs));
    if (changes.length > 0) this.#wake();
  }

  #write(changes: readonly Change[], isAlone: boolean): Promise<Refusal | undefined> {
    if (changes.length === 0) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      const done = (refusal: Refusal | undefined): void => {
        this.#settle(changes, refusal === undefined);
        if (refusal === undefined || isAlone) {
          for (const change of changes) if (change.state === RecordState.ARCHIVING) this.#sendToDeadLetterQueue(change);
        }
        resolve(refusal);
      };
      this.#writer.add({ changes, isAlone, done });
    });
  }

  #settle(changes: readonly Change[], arePersisted: boolean): void {
    settleChanges(this.#inFlight, changes, arePersisted, this.#o.clock.monotonic());
    this.#inFlight.advance();
    if (this.#waiting.size > 0) this.#wake();
  }

  #sendToDeadLetterQueue(change: Change): void {
    const { archiving } = this.#o;
    const sent = this.#o.sendToDeadLetterQueue(this.groupId, this.partition, change).then(() => {
      archived(this.#inFlight, change);
      return this.#write([{ ...change, state: RecordState.ARCHIVED }], false);
    });
    archiving?.add(sent);
    void sent.then(() => archiving?.delete(sent));
  }

  async #send(changes: readonly Change[]): Promise<Refusal | undefined> {
    const { partition, groupId, leaderEpoch } = this;
    const written = {
      partition: partition.index,
      stateEpoch: this.#stateEpoch,
      leaderEpoch,
      startOffset: this.#inFlight.startOffset,
      deliveryCompleteCount: this.#inFlight.deliveryCompleteCount,
      stateBatches: stateBatchesOf(changes),
    };
    const response = await this.#o.store.write({ groupId, topics: [{ topicId: partition.topicId, partitions: [written] }] });
    return refusalOf(response.results[0]?.partitions[0]);
  }
}
