/**
 * Brings the records of the metadata log into the two images, and tells the listeners. Every node
 * does this in the same way. A record enters `latestImage` when this node's controller appends it,
 * or else when it is committed. It enters `committedImage` afterwards.
 *
 * Invariants:
 * - No record above the high watermark reaches `committedImage`, which stays the same object.
 * - `committedImage` changes only after `beforeChangeHooks` have prepared the new partitions. The
 *   first listener is called in the same turn. Listeners receive changes in log order, and the next
 *   ones only after they have processed the previous ones.
 * - A snapshot is taken only between two changes and outside of a transaction, so that it matches
 *   one offset of the log.
 */
import { assertNeverRejects } from '../../basics/never-rejects.ts';
import { runToCompletion, type StepwiseTask } from '../../basics/stepwise.ts';
import { internalSizes } from '../../config/internal-sizes.ts';
import { type MetadataChange, MetadataChanges } from '../../machine/metadata/metadata-change.ts';
import type { StepDelay, WorstCaseDelays } from '../../partition/worst-case-delays.ts';
import { parseBatches, type RecordBatch } from '../../wire/record-batch.ts';
import type { Clock } from '../../world/clock.ts';
import { runInTimeSlices, ClockTimeSlicer } from '../../world/slices.ts';
import type { QuorumDriver } from '../quorum/quorum-driver.ts';
import type { MetadataListener, BeforeChangeHook } from './controller.ts';
import { readSnapshot } from './metadata-snapshot.ts';
import { MetadataSnapshots, type SnapshotRules } from './metadata-snapshots.ts';
import {
  decodeAndMergeLeaderChanges,
  type DecodedLogChunk,
  type MetadataState,
  decodeLogChunk,
} from './metadata-state.ts';

/** Tells an operation of this node's controller whether its records are committed. */
export type CommitResultCallback = (failure?: Error) => void;

interface PendingEntry {
  /**
   * The entry's records. Undefined if an operation appended nothing and only waits for the earlier
   * ones.
   */
  readonly chunk: DecodedLogChunk | undefined;
  readonly endOffset: number;
  /**
   * The changes that the records make to `latestImage`. Undefined until all records have reached
   * it.
   */
  upcomingChanges: readonly MetadataChange[] | undefined;
  readonly settle: CommitResultCallback | undefined;
}

export interface MetadataPublisherOptions {
  readonly clock: Clock;
  readonly quorum: QuorumDriver;
  readonly state: MetadataState;
  readonly snapshotRules: SnapshotRules;
  readonly worstCaseDelays: WorstCaseDelays | undefined;
  /** Bytes in the log between the newest snapshot and the end of `state`. */
  readonly bytesSinceSnapshot: number;
  /** Called when `latestImage` has received committed records. */
  onCommittedRecordsRead(): void;
}

export class MetadataPublisher {
  readonly listeners: MetadataListener[] = [];
  readonly beforeChangeHooks: BeforeChangeHook[] = [];
  readonly #options: MetadataPublisherOptions;
  readonly #snapshots: MetadataSnapshots;
  /** What `latestImage` has and `committedImage` lacks, in log order. */
  #pendingEntries: PendingEntry[] = [];
  #nextOffset: number;
  #appliedOffset: number;
  #freezeCount = 0;
  #isPublishing = false;
  /**
   * Set while `--worst-case` keeps the records below `endOffset` out of `committedImage`, although
   * their operations have already been answered.
   */
  #delayedPublication: { readonly delay: StepDelay; readonly endOffset: number } | undefined;
  #areSnapshotsEnabled = false;
  #isSnapshotDue = false;

  constructor(options: MetadataPublisherOptions) {
    const { clock, quorum, state, snapshotRules } = options;
    const { files, log } = quorum.log;
    this.#options = options;
    this.#nextOffset = state.committedImage.offset + 1;
    this.#appliedOffset = this.#nextOffset;

    const onDue = (): void => this.#checkSnapshotDue();
    const onFailure = (error: unknown): void => quorum.fail(error);
    this.#snapshots = new MetadataSnapshots(
      { files, clock, log, state, rules: snapshotRules, onDue, onFailure },
      options.bytesSinceSnapshot,
    );

    quorum.trackBackgroundWork(this.#runReadLoop());
    quorum.trackBackgroundWork(this.#runPublishLoop());
  }

  /** The listeners have processed all changes below this offset. */
  get appliedOffset(): number {
    return this.#appliedOffset;
  }

  /** Whether `latestImage` has every record of the log. */
  get isAtLogEnd(): boolean {
    return (
      this.#nextOffset === this.#options.quorum.log.endOffset &&
      this.#pendingEntries.every(({ upcomingChanges }) => upcomingChanges !== undefined)
    );
  }

  get isFrozen(): boolean {
    return this.#freezeCount > 0;
  }

  startSnapshots(): void {
    this.#areSnapshotsEnabled = true;
    this.#snapshots.start();
  }

  /**
   * Applies the next records of the log to `latestImage`. `settle` is called when they are
   * committed, usually after the listeners have processed them, or when they are dropped.
   */
  *add(chunk: DecodedLogChunk, settle?: CommitResultCallback): StepwiseTask {
    const entry: PendingEntry = {
      chunk,
      endOffset: chunk.lastOffset + 1,
      upcomingChanges: undefined,
      settle,
    };
    this.#pendingEntries.push(entry);
    this.#nextOffset = entry.endOffset;

    const upcomingChanges = yield* this.#options.state.append(chunk);
    entry.upcomingChanges ??= upcomingChanges;
    this.#options.quorum.conditionWaiters.recheckAll();
  }

  /**
   * Adds a control batch that this node has appended as leader, unless earlier records are missing
   * in `latestImage`.
   */
  addControlBatch(batch: RecordBatch): void {
    if (batch.baseOffset !== this.#nextOffset) return;

    const chunk = runToCompletion(decodeLogChunk(batch, 0));
    runToCompletion(this.add(chunk));
  }

  /** Calls `settle` after all operations so far. */
  settleAfterEarlierOperations(settle: CommitResultCallback): void {
    const areAllSettled =
      this.#delayedPublication?.endOffset === this.#nextOffset &&
      !this.#delayedPublication.delay.hasElapsed();
    if (this.#isIdle || areAllSettled) return settle();

    this.#pendingEntries.push({
      chunk: undefined,
      endOffset: this.#nextOffset,
      upcomingChanges: [],
      settle,
    });

    this.replyToCommittedBeforeApply();
    this.#options.quorum.conditionWaiters.recheckAll();
  }

  /**
   * Answers committed operations that wait only for `committedImage`: those without records, and
   * all while the image is frozen. With other voters, the controller serves the whole cluster, so
   * its replies must not wait while this node's broker starts.
   */
  replyToCommittedBeforeApply(): void {
    if (this.#options.quorum.isOnlyVoter) return;
    for (const entry of this.#pendingEntries) {
      if (!this.#isCommitted(entry)) return;
      if (entry.chunk === undefined || this.#freezeCount > 0) entry.settle?.();
    }
  }

  /**
   * Removes the uncommitted records from `latestImage`, and fails their operations. Call it when
   * this node is no longer the leader. If the next leader commits these records, they are read from
   * the log again.
   */
  dropUncommitted(failure: Error): void {
    const { state } = this.#options;
    const index = this.#pendingEntries.findIndex((entry) => !this.#isCommitted(entry));
    if (index < 0) return;

    for (const { settle } of this.#pendingEntries.splice(index)) settle?.(failure);

    // An image cannot undo records, so it is rebuilt from `committedImage` and the remaining
    // entries.
    state.rewindToCommittedImage();
    for (const entry of this.#pendingEntries) {
      if (entry.chunk !== undefined) {
        entry.upcomingChanges = runToCompletion(state.append(entry.chunk));
      }
    }
    this.#nextOffset = state.latestImage.offset + 1;
  }

  /** Delays changes of `committedImage` until the promise of `run` has settled. */
  async withMetadataFrozen<T>(run: () => Promise<T>): Promise<T> {
    this.#freezeCount++;
    this.replyToCommittedBeforeApply();

    try {
      return await run();
    } finally {
      this.#freezeCount--;
      this.#options.quorum.conditionWaiters.recheckAll();
    }
  }

  /**
   * Stops taking snapshots, and fails all pending operations with `failure`. Call it when the
   * quorum's driver has stopped.
   */
  stop(failure: Error): void {
    this.#snapshots.stop();
    for (const { settle } of this.#pendingEntries.splice(0)) settle?.(failure);
  }

  get #isIdle(): boolean {
    return this.#pendingEntries.length === 0 && !this.#isPublishing;
  }

  #isCommitted({ endOffset }: PendingEntry): boolean {
    return endOffset <= this.#options.quorum.state.highWatermark;
  }

  /** Resolves with false if the node has stopped. */
  async #waitUntil(isMet: () => boolean): Promise<boolean> {
    const { quorum } = this.#options;
    while (!quorum.isStopped && !isMet()) {
      await quorum.conditionWaiters.waitUntil(() => quorum.isStopped || isMet());
    }
    return !quorum.isStopped;
  }

  /** Reads the committed records that this node's controller has not appended. */
  async #runReadLoop(): Promise<void> {
    const { quorum, clock, onCommittedRecordsRead } = this.#options;
    while (await this.#waitUntil(() => this.#nextOffset < quorum.state.highWatermark)) {
      const slicer = new ClockTimeSlicer(clock);
      const decoders = await this.#read();
      const chunks = await runInTimeSlices(decodeAndMergeLeaderChanges(decoders), slicer);

      for (const chunk of chunks) {
        // Wait until the previous chunk is published, so that `beforeChangeHooks` get an image
        // without later changes. A new leader does not wait, because its controller becomes active
        // only when `latestImage` has the whole log.
        const isRunning = await this.#waitUntil(() => this.#isIdle || quorum.isLeader);
        if (!isRunning) return;

        await runInTimeSlices(this.add(chunk), slicer);
        if (slicer.shouldYield()) await slicer.yieldToEventLoop();
      }
      onCommittedRecordsRead();
    }
  }

  /**
   * Reads the next committed batches, and returns a task for each that decodes it. If a snapshot
   * has replaced them, returns one task that computes the differences to that snapshot.
   */
  async #read(): Promise<readonly StepwiseTask<DecodedLogChunk>[]> {
    const { quorum, state } = this.#options;
    const { log } = quorum;
    const fromOffset = this.#nextOffset;
    const batches = parseBatches(
      await log.read(fromOffset, internalSizes.metadataReadBytes, 'highWatermark'),
    );
    if (batches.length > 0) return batches.map((batch) => decodeLogChunk(batch, fromOffset));

    const { snapshot: id } = log;
    if (id === undefined || id.endOffset <= fromOffset) {
      throw new Error(
        `${log.log.directory} has no intact batch at the committed offset ${fromOffset}: restore it from a copy`,
      );
    }
    return [state.diffToSnapshot(readSnapshot(log.files, log.log.directory, id), id)];
  }

  async #runPublishLoop(): Promise<void> {
    const { quorum, state } = this.#options;
    const isReady = (): boolean =>
      this.#freezeCount === 0 && this.#isPublishable(this.#pendingEntries[0]);

    while (await this.#waitUntil(() => isReady() || this.#isSnapshotDue)) {
      if (isReady()) await this.#publishGroup(this.#collectNextGroup());

      if (!this.#isSnapshotDue || quorum.isStopped) continue;
      this.#isSnapshotDue = false;
      // Take no snapshot during a metadata transaction: the image lacks its records, so the
      // snapshot would lose them.
      if (state.isCommittedImageMidTransaction) continue;

      if (quorum.isOnlyVoter) {
        await this.#takeSnapshot();
      } else {
        // Wait until the snapshot is written, but not for its sync. A sync that hangs must not stop
        // metadata changes for a whole cluster.
        await new Promise<void>((resolve) =>
          quorum.trackBackgroundWork(this.#takeSnapshot(resolve).finally(resolve)),
        );
      }
    }
  }

  async #takeSnapshot(onWritten?: () => void): Promise<void> {
    const id = await this.#snapshots.takeSnapshot(onWritten);
    if (id !== undefined) this.#options.quorum.log.onSnapshotTaken(id);
  }

  #checkSnapshotDue(): void {
    this.#isSnapshotDue = this.#areSnapshotsEnabled && this.#snapshots.isDue;
    this.#options.quorum.conditionWaiters.recheckAll();
  }

  #isPublishable(entry: PendingEntry | undefined): boolean {
    return entry?.upcomingChanges !== undefined && this.#isCommitted(entry);
  }

  /** Returns the longest run of pending entries that can be published as one change. */
  #collectNextGroup(): readonly PendingEntry[] {
    const group: PendingEntry[] = [];
    for (const entry of this.#pendingEntries) {
      if (!this.#isPublishable(entry)) break;
      if (mustPublishAlone(entry)) return group.length > 0 ? group : [entry];
      group.push(entry);
    }
    return group;
  }

  async #publishGroup(group: readonly PendingEntry[]): Promise<void> {
    const { state, quorum } = this.#options;
    this.#isPublishing = true;

    const upcomingChanges = group.flatMap((entry) => entry.upcomingChanges ?? []);
    if (upcomingChanges.length > 0 && this.beforeChangeHooks.length > 0) {
      await this.#prepare(group, upcomingChanges);
    }

    const delay = this.#options.worstCaseDelays?.delayMetadataPublication(upcomingChanges);
    if (delay !== undefined) await this.#settleThenDelay(delay, group);

    while (this.#freezeCount > 0 && !quorum.isStopped) {
      await this.#waitUntil(() => this.#freezeCount === 0);
    }
    if (quorum.isStopped) return;

    this.#pendingEntries.splice(0, group.length);
    try {
      const changes = new MetadataChanges();
      for (const { chunk } of group) {
        if (chunk !== undefined) this.#commit(chunk, changes);
      }
      if (changes.list.length > 0) {
        for (const listener of this.listeners) await listener(changes.list);
      }
    } catch (error) {
      quorum.fail(error);
    }

    this.#appliedOffset = state.committedImage.offset + 1;
    this.#isPublishing = false;
    for (const { settle } of group) {
      settle?.(quorum.isOnlyVoter && quorum.isStopped ? quorum.failure : undefined);
    }
    this.#checkSnapshotDue();
  }

  /**
   * For `--worst-case`: answers the operations of `group`, and then waits for `delay` before they
   * are published. The next committed record ends the delay, so that delays do not add up.
   */
  async #settleThenDelay(delay: StepDelay, group: readonly PendingEntry[]): Promise<void> {
    const { quorum } = this.#options;
    const endOffset = group.at(-1)?.endOffset ?? 0;
    this.#delayedPublication = { delay, endOffset };

    const shouldEndDelay = (): boolean =>
      delay.hasElapsed() || quorum.state.highWatermark > endOffset;
    assertNeverRejects(this.#waitUntil(shouldEndDelay).then(() => delay.end()));

    for (const { settle } of group) settle?.();
    await delay.whenElapsed;
    this.#delayedPublication = undefined;
  }

  async #prepare(
    group: readonly PendingEntry[],
    upcomingChanges: readonly MetadataChange[],
  ): Promise<void> {
    const { state, quorum, clock } = this.#options;
    let preview = { changes: upcomingChanges, image: state.latestImage };

    // Give the hooks an image with only this group's records. `latestImage` also has uncommitted
    // ones, which another leader may replace, and new logs must not get their partitions or
    // configs.
    if (quorum.isLeader && !quorum.isOnlyVoter && upcomingChanges.some(addsPartitions)) {
      const chunks = group.flatMap(({ chunk }) => chunk ?? []);
      preview = await runInTimeSlices(state.preview(chunks), new ClockTimeSlicer(clock));
    }

    for (const prepare of this.beforeChangeHooks) await prepare(preview.changes, preview.image);
  }

  #commit(chunk: DecodedLogChunk, changes: MetadataChanges): void {
    this.#options.state.commit(chunk, changes);
    this.#snapshots.addAppendedBytes(chunk.sizeInBytes);
  }
}

const addsPartitions = ({ kind }: MetadataChange): boolean =>
  kind === 'topicCreated' || kind === 'partitionsAdded';

/**
 * Whether the entry must not be published together with others. That applies to the deletion of a
 * topic: listeners have to see the topic before it, and a new topic of the same name can be
 * prepared only afterwards. It also applies to changes that were read from the log, which have no
 * `settle`. Their leader may have made them far apart in time.
 */
function mustPublishAlone({ upcomingChanges = [], settle }: PendingEntry): boolean {
  return settle === undefined
    ? upcomingChanges.length > 0
    : upcomingChanges.some(({ kind }) => kind === 'topicDeleted');
}
