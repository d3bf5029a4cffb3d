/**
 * The log of one partition, in Apache Kafka's file format.
 *
 * Invariants (`checkLogInvariants` verifies them):
 * 1. Offsets rise from batch to batch, across segments. Gaps come only from compaction, from
 *    replication, and from a power failure that removed the unsynced end of a segment but not the
 *    next segment.
 * 2. logStartOffset <= lastStableOffset <= highWatermark <= logEndOffset; recoveryPoint <=
 *    logEndOffset; writtenOffset <= logEndOffset.
 * 3. Every index entry points to a batch boundary at or below its offset; both columns rise.
 * 4. The file has all acknowledged batches plus at most one torn tail, which recovery truncates.
 * 5. Producer state and leader epochs equal those of a replay of the log.
 * 6. A reader sees nothing beyond what its isolation level, the high watermark and `writtenOffset`
 *    allow.
 *
 * `append` validates, checks sequences and assigns offsets synchronously. The bytes are written at
 * the end of the turn of the event loop; then the listeners of `onWritten` are called. The
 * partition sets the high watermark; the log only stores it.
 */
import { assertNeverRejects } from '../basics/never-rejects.ts';
import type { RecordBatch } from '../wire/record-batch.ts';
import { iterateBatchRecords, type KafkaRecord } from '../wire/record.ts';
import type { StorageFailure } from '../world/files.ts';
import { readLog, readQueuedBatches } from './reading/bounded-read.ts';
import type { CompactionGate } from './compaction/compaction-gate.ts';
import {
  buildActiveLogState,
  type CommonLogState,
  type DormantLogOwner,
  type DormantLogState,
  buildDormantLogState,
  type LogIdentity,
} from './lifecycle/dormant-log.ts';
import { reportDamageAtOffset } from './damage-report.ts';
import { repeatWhileStale } from './reading/stale-read.ts';
import { loadEarlierProducerBatches } from './producers/earlier-batches.ts';
import { appendToLog, validateRecordsOnWorkerThread } from './appending/log-append.ts';
import type { LeaderEpochEndOffset, LeaderEpochs } from './leader-epochs.ts';
import { closeLog, type LogCloseOptions } from './lifecycle/log-close.ts';
import type { LogConfig } from './log-config.ts';
import { openLogState } from './lifecycle/log-open.ts';
import type { TimestampedOffset } from './reading/log-reader.ts';
import type {
  AppendOptions,
  AppendResult,
  LogOptions,
  LogReadResult,
  LogReadOptions,
} from './log-contract.ts';
import { copyLog, type LogCopy } from './lifecycle/log-copy.ts';
import {
  runDiskOperation,
  runDiskOperationAsync,
  computeLastStableOffset,
  type LogState,
  setHighWatermark,
} from './log-state.ts';
import { advanceLogStartOffset, deleteOldSegments } from './segments/retention.ts';
import { truncateFullyAndStartAt, truncateLogTo } from './lifecycle/log-truncation.ts';
import type { ProducerEntry } from './producers/producer-entry.ts';
import type { ProducerState } from './producers/producer-state.ts';
import type { Segment } from './segments/segment.ts';
import { scheduleFileRemoval, replaceSegments, rollSegment } from './segments/segment-lifecycle.ts';
import type { TailCacheMemory, BatchReadResult } from './reading/tail-cache.ts';
import type { PrevalidationResult } from './appending/validator-contract.ts';
import type { TransactionFirstBatch } from './producers/verification.ts';
import type { AbortedTransaction } from './indexes/transaction-index.ts';

export class Log {
  readonly topic: string;
  readonly partition: number;
  readonly topicId: string | null;
  readonly leaderEpochs: LeaderEpochs;
  readonly compactionGate: CompactionGate;
  /**
   * Exactly one of `#activeState` and `#dormantState` is set. A log is dormant while it is empty
   * and unused, which saves memory.
   */
  #activeState: LogState | undefined;
  #dormantState: DormantLogState | undefined;
  /**
   * Resolves when the last queued truncation has ended; undefined if none is queued or running.
   * Never rejects.
   */
  #lastTruncation: Promise<unknown> | undefined;
  #isClosing = false;

  private constructor(
    { topic, partition, topicId }: LogIdentity,
    state: LogState | DormantLogState,
  ) {
    this.topic = topic;
    this.partition = partition;
    this.topicId = topicId;
    this.leaderEpochs = state.leaderEpochs;
    this.compactionGate = state.compactionGate;

    if ('owner' in state) this.#dormantState = state;
    else this.#activeState = state;
  }

  /** Opens the log in the directory, or creates an empty one. Rejects with StorageFailure. */
  static async open(options: LogOptions): Promise<Log> {
    const { topic, partition } = options;
    const state = await openLogState(options);
    return new Log({ topic, partition, topicId: state.topicId }, state);
  }

  static createDormant(identity: LogIdentity, state: DormantLogState): Log {
    return new Log(identity, state);
  }

  /**
   * Makes an empty log dormant, so that periodic jobs skip it until it is used. Call it only right
   * after `open`.
   */
  makeDormantIfEmpty(owner: DormantLogOwner): void {
    if (this.logEndOffset > 0 || this.segmentCount > 1 || this.gapOffset !== undefined) return;

    this.#dormantState = buildDormantLogState(this.#state, owner);
    this.#activeState = undefined;
  }

  /** The full state of the log. Reading it activates a dormant log. */
  get #state(): LogState {
    return this.#activeState ?? this.#activate();
  }

  get #commonState(): CommonLogState {
    return this.#dormantState ?? this.#state;
  }

  #activate(): LogState {
    const dormantState = this.#dormantState as DormantLogState;
    this.#activeState = buildActiveLogState(this, dormantState);
    this.#dormantState = undefined;

    if (!dormantState.isClosed) dormantState.owner.onActivated(this, dormantState.directory);
    return this.#activeState;
  }

  /**
   * Whether the log is empty and unused. Most methods activate such a log, which costs memory, so
   * work on all logs should skip it.
   */
  get isDormant(): boolean {
    return this.#activeState === undefined;
  }

  get producerState(): ProducerState {
    return this.#state.producerState;
  }

  listProducers(): Iterable<ProducerEntry> {
    return this.#activeState?.producerState.entries() ?? [];
  }

  /**
   * Lets producers continue with any sequence number, after this log has replaced one that had
   * their latest batches. Applies to the producers with batches in this log, and to those in
   * `epochByProducerId`.
   */
  allowSequenceGap(epochByProducerId: ReadonlyMap<number, number>): void {
    if (this.#dormantState === undefined) {
      this.producerState.allowSequenceGap(epochByProducerId);
    } else if (epochByProducerId.size > 0) {
      this.#dormantState.gapEpochByProducerId = epochByProducerId;
    }
  }

  get directory(): string {
    return this.#commonState.directory;
  }

  get config(): LogConfig {
    return this.#commonState.config;
  }

  get failure(): StorageFailure | undefined {
    return this.#activeState?.failure;
  }

  get isClosed(): boolean {
    return this.#commonState.isClosed;
  }

  get logStartOffset(): number {
    return this.#activeState?.startOffset ?? 0;
  }

  /** One past the last assigned offset, even if its record is not written yet. */
  get logEndOffset(): number {
    return this.#activeState?.writer.queuedEndOffset ?? 0;
  }

  /**
   * All records below it are written, and synced if flush.messages requires it. Only they are
   * acknowledged and read.
   */
  get writtenOffset(): number {
    return this.#activeState?.writer.writtenOffset ?? 0;
  }

  get highWatermark(): number {
    return this.#activeState?.highWatermark ?? 0;
  }

  /**
   * The first offset of the oldest transaction without a replicated marker; the high watermark if
   * there is none.
   */
  get lastStableOffset(): number {
    return this.#activeState === undefined ? 0 : computeLastStableOffset(this.#activeState);
  }

  /**
   * Where a power failure may have removed records before later ones. A follower has to fetch them
   * again.
   */
  get gapOffset(): number | undefined {
    return this.#activeState?.gapOffset;
  }

  clearGapOffset(): void {
    if (!this.isDormant) this.#state.gapOffset = undefined;
  }

  /** All records below this offset are synced. */
  get recoveryPoint(): number {
    return this.#activeState?.writer.recoveryPoint ?? 0;
  }

  /** Time of the last sync; if there was none, the time when the log was opened. */
  get lastFlushMs(): number {
    return this.#state.writer.lastSyncMs;
  }

  get sizeInBytes(): number {
    return this.#activeState?.segments.sizeInBytes ?? 0;
  }

  get segmentCount(): number {
    return this.#activeState?.segments.count ?? 1;
  }

  /** Returns the segments, oldest first. Only code in `src/log` may change them. */
  segmentList(): readonly Segment[] {
    return this.#state.segments.values();
  }

  /**
   * Validates the batches, checks sequences, assigns offsets and queues the batches, all
   * synchronously. The batches may be acknowledged once `writtenOffset` has passed them. Patches
   * the buffer in place; the caller must not change it until it is written.
   */
  append(records: Buffer, options: AppendOptions): AppendResult {
    return appendToLog(this.#state, records, options);
  }

  /**
   * Reads a producer's earlier batches from the files if they are needed to recognise `records` as
   * a duplicate. Call it before appending a client's records, and again after each promise that it
   * returns.
   */
  loadEarlierProducerBatches(records: Buffer): Promise<void> | undefined {
    return loadEarlierProducerBatches(this.#state, records);
  }

  /**
   * Validates a large batch in a worker thread, without changing the log. Resolves with undefined
   * if the thread has ended.
   */
  prevalidate(records: Buffer, options: AppendOptions): Promise<PrevalidationResult | undefined> {
    return validateRecordsOnWorkerThread(this.#state, records, options);
  }

  startVerification(batch: TransactionFirstBatch): ReturnType<ProducerState['startVerification']> {
    return this.producerState.startVerification(batch, this.#state.options.clock.now());
  }

  roll(): void {
    runDiskOperation(this.#state, () => rollSegment(this.#state, this.logEndOffset));
  }

  /**
   * The listener is called after each change of `writtenOffset`, and once with the failure if the
   * disk fails.
   */
  onWritten(listener: (failure?: StorageFailure) => void): void {
    // `concat` allocates the exact size, while a spread would reserve memory for many more
    // elements.
    this.#commonState.writeListeners = this.#commonState.writeListeners.concat([listener]);
  }

  /**
   * Takes the log offline after a disk failure: it no longer appends, acknowledges or reads
   * records.
   */
  fail(failure: StorageFailure): void {
    this.#state.writer.fail(failure);
  }

  /** Sets the high watermark within [logStartOffset, logEndOffset]. */
  setHighWatermark(offset: number): void {
    setHighWatermark(this.#state, offset);
  }

  /**
   * Reads batches, starting with the one that contains `offset`, or with the next one if compaction
   * has left a gap. Recent batches are returned synchronously, others as a promise. The returned
   * buffers are reused after the caller releases them (recycled-memory.ts). Returns no batches if
   * `offset` is at or above the bound. Throws or rejects with OffsetOutOfRange if `offset` is
   * outside [logStartOffset, logEndOffset].
   */
  read(offset: number, options: LogReadOptions): LogReadResult | Promise<LogReadResult> {
    return readLog(this.#state, offset, options);
  }

  /** No further record is acknowledged or read until the returned function is called. */
  holdWrittenOffset(): () => void {
    return this.#state.writer.holdWrittenOffset();
  }

  /** Writes the queue before the end of the turn. Throws StorageFailure. */
  writeQueuedBatches(): void {
    const { writer } = this.#state;
    runDiskOperation(this.#state, () => writer.writeQueuedBatches());
    writer.advanceWrittenOffset();
  }

  /** Writes the queue and syncs up to the current end. Rejects with StorageFailure. */
  flush(): Promise<void> {
    return this.#state.writer.flush();
  }

  /** Throws StorageFailure if another program has changed the file that this log has written. */
  checkActiveFile(): void {
    if (!this.isClosed) this.#activeState?.writer.checkActiveFile();
  }

  /** The first record whose timestamp is at least `timestamp`; undefined if there is none. */
  async offsetForTimestamp(timestamp: number): Promise<TimestampedOffset | undefined> {
    return repeatWhileStale(this.#state, () =>
      this.#state.reader.findOffsetForTimestamp(timestamp, this.#state.startOffset),
    );
  }

  /** The first record with the greatest timestamp. */
  async offsetOfMaxTimestamp(): Promise<TimestampedOffset | undefined> {
    return repeatWhileStale(this.#state, () => this.#state.reader.findOffsetOfMaxTimestamp());
  }

  /**
   * The largest epoch at or below `epoch` and its end offset; {-1, -1} if unknown (KIP-101,
   * KIP-279).
   */
  endOffsetForEpoch(epoch: number): LeaderEpochEndOffset {
    return this.leaderEpochs.findEpochEndOffset(epoch, this.logEndOffset);
  }

  /**
   * DeleteRecords: records before `offset` are no longer served. Throws OffsetOutOfRange above the
   * high watermark.
   */
  advanceLogStartOffset(offset: number): void {
    advanceLogStartOffset(this.#state, offset);
  }

  /**
   * Deletes old segments according to cleanup.policy, but none during a compaction or a truncation,
   * which read them. Returns their number.
   */
  deleteOldSegments(): number {
    if (this.compactionGate.isCompacting || this.#lastTruncation !== undefined) return 0;
    return runDiskOperation(this.#state, () => deleteOldSegments(this.#state));
  }

  /** Removes all records at or after `offset`. Nothing may be appended during the truncation. */
  truncateTo(offset: number): Promise<void> {
    return this.#enqueueTruncation(offset, truncateLogTo);
  }

  truncateFullyAndStartAt(offset: number): Promise<void> {
    return this.#enqueueTruncation(offset, truncateFullyAndStartAt);
  }

  /**
   * Runs truncations one at a time, with compaction paused. A truncation cannot be restarted
   * halfway, so nothing else may change the segments while it runs.
   */
  async #enqueueTruncation(
    offset: number,
    truncate: (log: LogState, offset: number) => Promise<void> | void,
  ): Promise<void> {
    const log = this.#state;
    const earlierWork = Promise.all([this.compactionGate.pause(), this.#lastTruncation]);
    const truncation = runDiskOperationAsync(log, async () => {
      await earlierWork;
      // The folder of a closed log may already belong to a new partition of the same name.
      if (this.#isClosing) return;

      const { topic, partition, recoveryPoint } = this;
      await truncate(log, offset);

      const hasLoweredRecoveryPoint = this.recoveryPoint < recoveryPoint;
      await log.options.onTruncated?.({ topic, partition, offset, hasLoweredRecoveryPoint });
    });

    const settledTruncation = Promise.allSettled([earlierWork, truncation]);
    this.#lastTruncation = settledTruncation;
    try {
      await truncation;
    } finally {
      if (this.#lastTruncation === settledTruncation) this.#lastTruncation = undefined;
      this.compactionGate.resume();
    }
  }

  /** Whether a compaction may start: no compaction is running, and compaction is not paused. */
  get isCleanable(): boolean {
    return !this.isClosed && this.failure === undefined && this.compactionGate.isOpen;
  }

  /**
   * Replaces the segments in `oldSegments` with the synced `.cleaned` files that their compaction
   * has written.
   */
  replaceSegments(
    cleanedSegment: { readonly size: number },
    oldSegments: readonly Segment[],
  ): Promise<void> {
    return runDiskOperationAsync(this.#state, () =>
      replaceSegments(this.#state, cleanedSegment, oldSegments),
    );
  }

  /**
   * Aborted transactions with records before `toOffset`. The search starts in the segment that
   * contains `fromOffset`.
   */
  abortedTransactions(fromOffset: number, toOffset: number): AbortedTransaction[] {
    return runDiskOperation(this.#state, () =>
      this.#state.reader.findAbortedTransactions(fromOffset, toOffset, this.#state.startOffset),
    );
  }

  /**
   * Reads batches synchronously, including those that are not written yet, for the copy to another
   * log directory. Undefined if this needs an asynchronous read, or if `offset` is below the log
   * start offset.
   */
  readIncludingQueued(offset: number, maxBytes: number): BatchReadResult | undefined {
    return readQueuedBatches(this.#state, offset, maxBytes);
  }

  /**
   * Copies the log into `folder`, as it would be after a crash at this moment. Throws
   * StorageFailure. If only the copy cannot be written, the log stays online.
   */
  copyTo(folder: string): LogCopy {
    return copyLog(this.#state, folder);
  }

  /**
   * Renames the directory while the log is in use. Open files stay open until their users are done.
   * Throws an Error while the leader epochs are being saved, because the rename would make that
   * save fail. The new name is durable once the log directory is synced.
   */
  rename(directory: string): void {
    if (this.leaderEpochs.isSaving) {
      throw new Error(
        `${this.directory} cannot be renamed while its leader epochs are being saved`,
      );
    }

    runDiskOperation(this.#state, () => {
      this.#state.options.files.rename(this.directory, directory);
      this.#state.directory = directory;
      for (const segment of this.segmentList()) segment.relocate(directory);
      this.leaderEpochs.relocate(directory);
      this.producerState.snapshots.relocate(directory);
    });
  }

  /** Uses another memory budget for the cache of the newest batches, and empties the cache. */
  setTailCacheMemory(memory: TailCacheMemory): void {
    this.#state.tailCache.switchMemory(memory);
  }

  updateConfig(config: LogConfig): void {
    const wasCompacted = this.#commonState.config.cleanupPolicy.includes('compact');
    // A running compaction would remove records that the new policy keeps.
    if (wasCompacted && !config.cleanupPolicy.includes('compact')) {
      assertNeverRejects(this.compactionGate.abort());
    }

    this.#commonState.config = config;
    if (!this.isDormant) this.#state.writer.flushMessages = config.flushMessages;
  }

  /**
   * All written batches in order, starting with the one that contains `fromOffset` (default: the
   * log start offset).
   */
  readBatches(fromOffset: number = this.#state.startOffset): AsyncIterable<RecordBatch> {
    return this.#state.reader.readBatches(fromOffset);
  }

  /**
   * The records of a batch of this log. A worker thread decompresses a large batch. Throws or
   * rejects with DecodeError.
   */
  decodeRecords(batch: RecordBatch): Iterable<KafkaRecord> | Promise<Iterable<KafkaRecord>> {
    return this.#state.options.batchThread?.decodeRecords(batch) ?? iterateBatchRecords(batch);
  }

  /** Reports a batch that cannot be used to `onDamage`, once for each segment and reason. */
  reportDamage(offset: number, reason: string): void {
    const { segments, options } = this.#state;
    const segment = segments.floorSegment(offset) ?? segments.first;
    reportDamageAtOffset(options.onDamage, segment, offset, reason);
  }

  /**
   * Rejects with CorruptBatch if damage hides batches between `offset` and the end of its segment.
   * Resolves with the offset of that end.
   */
  verifySegmentAt(offset: number): Promise<number> {
    return repeatWhileStale(this.#state, () => this.#state.reader.verifySegmentAt(offset));
  }

  removeExpiredProducers(): void {
    this.producerState.removeExpired(this.#state.options.clock.now());
  }

  /** Removes a deleted file of the log's directory after file.delete.delay.ms. */
  scheduleFileRemoval(name: string): void {
    scheduleFileRemoval(this.#state, [], [name]);
  }

  /**
   * A clean close leaves the same files as in Apache Kafka. An unclean close drops queued batches,
   * as a crash does.
   */
  async close(options: LogCloseOptions): Promise<void> {
    if (this.isClosed) return;
    this.#isClosing = true;

    if (
      this.#dormantState !== undefined &&
      this.#dormantState.loadedState === undefined &&
      !options.isClean
    ) {
      this.#dormantState.isClosed = true;
      this.#dormantState.owner.closeFiles(this, this.directory);
      return;
    }

    await this.compactionGate.pause();
    await this.#lastTruncation;
    await closeLog(this.#state, options);
  }
}
