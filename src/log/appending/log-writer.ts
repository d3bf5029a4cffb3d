/**
 * Writes and syncs appended batches.
 *
 * All batches that are queued in one turn of the event loop are written at its end, with one
 * vectored write. Syncs are shared: all requests that arrive during a sync wait for the next sync.
 *
 * Invariants: recoveryPoint <= fileEndOffset and writtenOffset <= fileEndOffset <= queuedEndOffset;
 * `writtenOffset` decreases only when the log is truncated. While flush.messages requires a sync,
 * `writtenOffset` advances only with the recovery point. After a failed write or sync, no offset
 * advances.
 *
 * If the file is not open, the append itself opens it and writes, so that this time counts towards
 * the time slice of the request.
 */
import { releaseBuffer } from '../../wire/recycled-memory.ts';
import type { Clock } from '../../world/clock.ts';
import { type Files, StorageFailure } from '../../world/files.ts';
import type { LeaderEpochs } from '../leader-epochs.ts';
import { ActiveFileCheck, type DirectoryFileChecks } from './file-check.ts';
import { preallocateSpace } from './reserved-space.ts';
import type { Segment } from '../segments/segment.ts';

const RECENT_WRITE_WINDOW_MS = 30_000;

const WITH_INDEXES = { withIndexes: true } as const;
const WITHOUT_INDEXES = { withIndexes: false } as const;

export interface LogWriterOptions {
  readonly clock: Clock;
  readonly files: Files;
  getDirectory(): string;
  readonly leaderEpochs: LeaderEpochs;
  readonly segments: { readonly active: Segment };
  readonly fileChecks?: DirectoryFileChecks | undefined;
  /** Called after `writtenOffset` has changed. */
  readonly onWritten: () => void;
  readonly onFailure: (failure: StorageFailure) => void;
}

interface FlushWaiter {
  readonly offset: number;
  readonly resolve: () => void;
  readonly reject: (failure: StorageFailure) => void;
}

/** Joins buffers that are adjacent in memory. */
function mergeAdjacentBuffers(buffers: readonly Buffer[]): readonly Buffer[] {
  if (buffers.length === 1) return buffers;

  const mergedBuffers: Buffer[] = [];
  for (let i = 0; i < buffers.length;) {
    const firstBuffer = buffers[i] as Buffer;
    const { buffer, byteOffset } = firstBuffer;
    let size = firstBuffer.length;

    for (i++; i < buffers.length; i++) {
      const nextBuffer = buffers[i] as Buffer;
      if (nextBuffer.buffer !== buffer || nextBuffer.byteOffset !== byteOffset + size) break;
      size += nextBuffer.length;
    }

    mergedBuffers.push(
      size === firstBuffer.length ? firstBuffer : Buffer.from(buffer, byteOffset, size),
    );
  }

  return mergedBuffers;
}

export class LogWriter {
  readonly #options: LogWriterOptions;
  readonly #fileCheck: ActiveFileCheck | undefined;
  #queue: Buffer[] = [];
  #queuedBytes = 0;
  #isWriteScheduled = false;
  /** One past the last offset that is queued or written. */
  queuedEndOffset = 0;
  /** One past the last offset in the file. */
  fileEndOffset = 0;
  writtenOffset = 0;
  recoveryPoint = 0;
  flushMessages = Number.MAX_SAFE_INTEGER;
  lastSyncMs: number;
  /** Time of the last write, by the monotonic clock. */
  #lastWriteMs = Number.NEGATIVE_INFINITY;
  /** Rolled segments that may be unsynced, oldest first. */
  #unsyncedRolledSegments: Segment[] = [];
  /** True if the directory has new files whose names may be unsynced. */
  #isDirectoryDirty = false;
  /** True while a power failure could undo the truncation of the active segment. */
  #hasUnsyncedTruncation = false;
  #syncTargetOffset = 0;
  #isSyncing = false;
  #runningSync: Promise<void> | undefined;
  #flushWaiters: FlushWaiter[] = [];
  #failure: StorageFailure | undefined;
  /**
   * Incremented by `reset`, when the log is opened or truncated. A sync advances the offsets only
   * if this number has not changed while it ran.
   */
  #generation = 0;
  #holdCount = 0;

  constructor(options: LogWriterOptions) {
    this.#options = options;
    this.#fileCheck = options.fileChecks && new ActiveFileCheck(options.fileChecks);
    this.lastSyncMs = options.clock.now();
  }

  reset(endOffset: number, recoveryPoint: number): void {
    this.#generation++;
    this.#fileCheck?.reset();
    this.queuedEndOffset = endOffset;
    this.fileEndOffset = endOffset;
    this.writtenOffset = endOffset;
    this.recoveryPoint = Math.min(recoveryPoint, endOffset);
    this.#syncTargetOffset = Math.min(this.#syncTargetOffset, endOffset);
  }

  /** Call it after `reset`. The truncated segment is the active one, even if it was rolled before. */
  onSegmentTruncated(segment: Segment): void {
    // The segment may still be listed as rolled. If it stayed listed, a sync that is running now
    // could count it as synced after its next roll.
    this.#forgetRolledSegment(segment);

    this.#hasUnsyncedTruncation = true;
    this.#requestSync(this.fileEndOffset);
  }

  get writtenSize(): number {
    return this.#options.segments.active.size - this.#queuedBytes;
  }

  /** Whether the last write is so recent that it is presumably still in the page cache. */
  get wroteRecently(): boolean {
    return this.#options.clock.monotonic() - this.#lastWriteMs < RECENT_WRITE_WINDOW_MS;
  }

  get isIdle(): boolean {
    return this.#queue.length === 0 && !this.#isSyncing;
  }

  /**
   * Whether the log was opened at offset 0, has had no append and no truncation since then, and is
   * not being synced.
   */
  get isUnused(): boolean {
    return this.queuedEndOffset === 0 && this.#generation === 1 && !this.#isSyncing;
  }

  /**
   * Queues `records` for writing, and frees their memory for reuse when they are written. Throws
   * StorageFailure.
   */
  enqueue(records: Buffer, endOffset: number): void {
    // An array that `push` creates takes several times as much memory as a literal.
    if (this.#queue.length === 0) this.#queue = [records];
    else this.#queue.push(records);
    this.#queuedBytes += records.length;
    this.queuedEndOffset = endOffset;
    if (this.#isWriteScheduled) return;

    // A closed file is opened and written at once, not at the end of the turn. Opening a file, and
    // perhaps creating its folder, takes long. The caller has to see that time, because it yields
    // to other clients when it has run for too long.
    const { handles, path } = this.#options.segments.active;
    if (!handles.isOpen(path)) this.writeQueuedBatches();

    this.#isWriteScheduled = true;
    this.#options.clock.endOfTurn(() => {
      this.#isWriteScheduled = false;
      if (this.#failure !== undefined) return;

      try {
        this.writeQueuedBatches();
        this.advanceWrittenOffset();
      } catch (error) {
        this.fail(error);
      }
    });
  }

  writeQueuedBatches(): void {
    if (this.#queue.length === 0) return;

    const segment = this.#options.segments.active;
    const position = this.writtenSize;
    const nowMs = this.#options.clock.monotonic();
    this.#fileCheck?.checkBeforeWrite(segment, position, nowMs);

    const file = segment.handles.getFile(segment.path);
    preallocateSpace(file, position, this.#queuedBytes);
    file.write(mergeAdjacentBuffers(this.#queue), position);

    for (const records of this.#queue) releaseBuffer(records);
    this.#queue = [];
    this.#queuedBytes = 0;
    this.fileEndOffset = this.queuedEndOffset;
    this.#lastWriteMs = nowMs;
  }

  /** Throws StorageFailure if another program has changed the file that this log has written. */
  checkActiveFile(): void {
    if (this.#failure !== undefined) return;
    this.#fileCheck?.check(this.#options.segments.active, this.writtenSize);
  }

  /** Writes the queued batches before a roll. Throws StorageFailure. */
  finishActiveSegment(): void {
    this.writeQueuedBatches();
    this.checkActiveFile();
    if (!this.#isSyncDue() && !this.#hasUnsyncedTruncation) return;

    // Sync before the roll, or a power failure could lose these batches and keep later ones in the
    // next segment. Apache Kafka leaves no such gap, because it syncs within the append. A power
    // failure could also bring back truncated batches, whose offsets the next segment uses again.
    const { handles, path } = this.#options.segments.active;
    handles.getFile(path).syncNow?.();
    this.#hasUnsyncedTruncation = false;
  }

  #isSyncDue(): boolean {
    return this.fileEndOffset - this.recoveryPoint >= this.flushMessages;
  }

  /**
   * Advances `writtenOffset` as far as allowed, and requests a sync if flush.messages requires one.
   */
  advanceWrittenOffset(): void {
    // Records are acknowledged up to `writtenOffset`. If it passed a sync that is due, a power
    // failure could lose more acknowledged records than flush.messages allows.
    const isSyncDue = this.#isSyncDue();
    const offset = isSyncDue
      ? Math.max(this.writtenOffset, this.recoveryPoint)
      : this.fileEndOffset;
    if (isSyncDue) this.#requestSync(this.fileEndOffset);

    if (offset === this.writtenOffset || this.#holdCount > 0) return;
    this.writtenOffset = offset;
    this.#options.onWritten();
  }

  holdWrittenOffset(): () => void {
    this.#holdCount++;
    return () => {
      this.#holdCount--;
      if (this.#failure === undefined) this.advanceWrittenOffset();
    };
  }

  /**
   * Notes the segments that exist when the log is opened. They may be unsynced if the process was
   * killed.
   */
  markSegmentsUnsynced(segments: readonly Segment[]): void {
    this.#unsyncedRolledSegments = [...segments];
    this.#isDirectoryDirty = true;
  }

  onSegmentRolled(segment: Segment): void {
    this.#unsyncedRolledSegments.push(segment);
    this.markDirectoryDirty();
    this.#requestSync(this.fileEndOffset);
  }

  markDirectoryDirty(): void {
    this.#isDirectoryDirty = true;
  }

  /** The segment is deleted and needs no sync. */
  onSegmentDeleted(segment: Segment): void {
    this.#forgetRolledSegment(segment);
  }

  #forgetRolledSegment(segment: Segment): void {
    this.#unsyncedRolledSegments = this.#unsyncedRolledSegments.filter(
      (rolledSegment) => rolledSegment !== segment,
    );
  }

  flush(): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);

    try {
      this.writeQueuedBatches();
      this.advanceWrittenOffset();
    } catch (error) {
      return Promise.reject(this.fail(error));
    }

    const offset = this.fileEndOffset;
    if (this.recoveryPoint >= offset && !this.#isDirectoryDirty && !this.#isSyncing) {
      return Promise.resolve();
    }

    return new Promise((resolve, reject) => {
      this.#flushWaiters.push({ offset, resolve, reject });
      this.#requestSync(offset);
    });
  }

  #requestSync(offset: number): void {
    this.#syncTargetOffset = Math.max(this.#syncTargetOffset, offset);
    if (this.#isSyncing) return;

    this.#isSyncing = true;
    this.#runningSync = this.#runSyncLoop().catch((error: unknown) => {
      this.#isSyncing = false;
      this.fail(error);
    });
  }

  async #runSyncLoop(): Promise<void> {
    for (;;) {
      const generation = this.#generation;
      const targetOffset = this.fileEndOffset;
      const activeSegment = this.#options.segments.active;
      const rolledSegments = [...this.#unsyncedRolledSegments];

      // The first sync of a log without a leader epoch includes its directory, because a clean
      // shutdown may leave the directory of an empty log unsynced. In other logs, saving the first
      // leader epoch has synced the directory.
      const shouldSyncDirectory =
        this.#isDirectoryDirty ||
        (this.recoveryPoint === 0 && this.#options.leaderEpochs.latestEntry === undefined);
      this.#isDirectoryDirty = false;

      // Skip segments that were deleted meanwhile.
      for (const segment of rolledSegments) {
        if (this.#unsyncedRolledSegments.includes(segment)) await segment.sync(WITH_INDEXES);
      }

      // If only a roll has requested the sync, the rolled segment needs it, but not the new active
      // one.
      const shouldSyncActiveSegment =
        this.#syncTargetOffset > activeSegment.baseOffset ||
        this.#flushWaiters.length > 0 ||
        this.#hasUnsyncedTruncation;
      if (shouldSyncActiveSegment && activeSegment === this.#options.segments.active) {
        await activeSegment.sync(WITHOUT_INDEXES);
      }
      // If the segment was rolled during its sync, it does not count as synced: a roll writes the
      // transaction index without a sync, so the recovery point has to wait for the next round.
      const isActiveSynced =
        shouldSyncActiveSegment && activeSegment === this.#options.segments.active;

      if (shouldSyncDirectory) {
        await this.#options.files.syncDirectory(this.#options.getDirectory());
      }
      await this.#options.leaderEpochs.waitUntilSaved();
      if (this.#failure !== undefined) break;

      // After a truncation, `targetOffset` may cover new records that this round has not synced.
      if (generation === this.#generation) {
        this.#unsyncedRolledSegments = this.#unsyncedRolledSegments.filter(
          (segment) => !rolledSegments.includes(segment),
        );
        const syncedOffset = isActiveSynced
          ? targetOffset
          : Math.min(targetOffset, activeSegment.baseOffset);
        this.recoveryPoint = Math.max(this.recoveryPoint, syncedOffset);
        this.#hasUnsyncedTruncation = false;
        this.lastSyncMs = this.#options.clock.now();
        this.advanceWrittenOffset();
      }

      if (this.#hasUnsyncedTruncation) continue;

      this.#resolveFlushWaiters();
      const isAllSynced =
        this.recoveryPoint >= this.#syncTargetOffset &&
        this.#flushWaiters.length === 0 &&
        this.#unsyncedRolledSegments.length === 0;
      if (isAllSynced) break;
    }

    // This runs synchronously after the decision to stop, so that a later request starts a new
    // sync.
    this.#isSyncing = false;
  }

  #resolveFlushWaiters(): void {
    const { recoveryPoint } = this;
    const flushWaiters = this.#flushWaiters;
    // A waiter beyond the end of the file waits for truncated records, which no sync will reach.
    this.#flushWaiters = flushWaiters.filter(
      (waiter) => waiter.offset > recoveryPoint && waiter.offset <= this.fileEndOffset,
    );

    for (const waiter of flushWaiters) {
      if (!this.#flushWaiters.includes(waiter)) waiter.resolve();
    }
  }

  /**
   * Stops all writes and rejects pending flushes. Any error other than a StorageFailure is a bug
   * and is thrown again.
   */
  fail(error: unknown): StorageFailure {
    if (!(error instanceof StorageFailure)) throw error;
    if (this.#failure !== undefined) return this.#failure;

    this.#failure = error;
    this.#queue = [];

    for (const waiter of this.#flushWaiters) waiter.reject(error);
    this.#flushWaiters = [];
    this.#options.onFailure(error);
    return error;
  }

  async waitForRunningSync(): Promise<void> {
    while (this.#isSyncing) await this.#runningSync;
  }

  /** Writes nothing more, as if the process had been killed. */
  abort(): void {
    this.#queue = [];
    this.#queuedBytes = 0;
    // 'use' names the operation in the message: "use of PATH failed: closed".
    this.#failure ??= new StorageFailure('use', this.#options.getDirectory(), 'closed');
    for (const waiter of this.#flushWaiters) waiter.reject(this.#failure);
    this.#flushWaiters = [];
  }
}
