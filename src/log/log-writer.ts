/**
 * Writes and syncs appended batches.
 *
 * All batches that are queued in one turn of the event loop are written at its end, with one vectored write. Syncs are shared:
 * all requests that arrive during a sync wait for the next sync.
 *
 * Invariants: recoveryPoint <= fileOffset and writtenOffset <= fileOffset <= queuedOffset; `writtenOffset` decreases only when
 * the log is truncated. While flush.messages requires a sync, `writtenOffset` advances only with the recovery point. After a
 * failed write or sync, no offset advances.
 *
 * If the file is not open, the append itself opens it and writes, so that this time counts towards the slice of the request.
 */
import { release } from '../wire/recycled-memory.ts';
import type { Clock } from '../world/clock.ts';
import { type Files, StorageFailure } from '../world/files.ts';
import type { LeaderEpochs } from './leader-epochs.ts';
import { reserveAhead } from './reserved-space.ts';
import type { Segment } from './segment.ts';

const RECENT_MS = 30_000;

export interface LogWriterOptions {
  readonly clock: Clock;
  readonly files: Files;
  directory(): string;
  readonly leaderEpochs: LeaderEpochs;
  readonly segments: { readonly active: Segment };
  /** Called after `writtenOffset` has changed. */
  readonly onWritten: () => void;
  readonly onFailure: (failure: StorageFailure) => void;
}

interface Waiter {
  readonly offset: number;
  readonly resolve: () => void;
  readonly reject: (failure: StorageFailure) => void;
}

/** Joins buffers that are adjacent in memory. */
function joined(buffers: readonly Buffer[]): readonly Buffer[] {
  if (buffers.length === 1) return buffers;
  const runs: Buffer[] = [];
  for (let i = 0; i < buffers.length; ) {
    const first = buffers[i] as Buffer;
    const { buffer, byteOffset } = first;
    let size = first.length;
    for (i++; i < buffers.length; i++) {
      const next = buffers[i] as Buffer;
      if (next.buffer !== buffer || next.byteOffset !== byteOffset + size) break;
      size += next.length;
    }
    runs.push(size === first.length ? first : Buffer.from(buffer, byteOffset, size));
  }
  return runs;
}

export class LogWriter {
  private readonly o: LogWriterOptions;
  private queue: Buffer[] = [];
  private queuedBytes = 0;
  private scheduled = false;
  /** One past the last offset that is queued or written. */
  queuedOffset = 0;
  /** One past the last offset in the file. */
  fileOffset = 0;
  writtenOffset = 0;
  recoveryPoint = 0;
  flushMessages = Number.MAX_SAFE_INTEGER;
  lastSyncMs: number;
  /** Time of the last write, by the monotonic clock. */
  private lastWriteMs = Number.NEGATIVE_INFINITY;
  /** Rolled segments that may be unsynced, oldest first. */
  private rolled: Segment[] = [];
  /** True if the directory has new files whose names may be unsynced. */
  private directoryChanged = false;
  private wantedOffset = 0;
  private syncing = false;
  private running: Promise<void> | undefined;
  private waiters: Waiter[] = [];
  private failure: StorageFailure | undefined;
  /** Incremented at the opening and by each truncation. A sync that was running at that moment must not advance the offsets. */
  private generation = 0;

  constructor(o: LogWriterOptions) {
    this.o = o;
    this.lastSyncMs = o.clock.now();
  }

  reset(endOffset: number, recoveryPoint: number): void {
    this.generation++;
    this.queuedOffset = endOffset;
    this.fileOffset = endOffset;
    this.writtenOffset = endOffset;
    this.recoveryPoint = Math.min(recoveryPoint, endOffset);
    this.wantedOffset = Math.min(this.wantedOffset, endOffset);
  }

  get writtenSize(): number {
    return this.o.segments.active.size - this.queuedBytes;
  }

  /** Whether the last write is certainly still in the page cache. */
  get wroteRecently(): boolean {
    return this.o.clock.monotonic() - this.lastWriteMs < RECENT_MS;
  }

  get isIdle(): boolean {
    return this.queue.length === 0 && !this.syncing;
  }

  /** Whether the log was opened at offset 0, has had no append and no truncation since then, and is not being synced. */
  get isUnused(): boolean {
    return this.queuedOffset === 0 && this.generation === 1 && !this.syncing;
  }

  /** Queues `records` for writing, and releases them when they are written. Throws StorageFailure. */
  enqueue(records: Buffer, endOffset: number): void {
    // An array that `push` creates takes several times as much memory as a literal.
    if (this.queue.length === 0) this.queue = [records];
    else this.queue.push(records);
    this.queuedBytes += records.length;
    this.queuedOffset = endOffset;
    if (this.scheduled) return;
    // Opening a file, and perhaps creating its folder, takes long. It happens now, where the caller's slices count that time.
    const { handles, path } = this.o.segments.active;
    if (!handles.isOpen(path)) this.write();
    this.scheduled = true;
    this.o.clock.endOfTurn(() => {
      this.scheduled = false;
      if (this.failure !== undefined) return;
      try {
        this.write();
        this.advance();
      } catch (error) {
        this.fail(error);
      }
    });
  }

  write(): void {
    if (this.queue.length === 0) return;
    const segment = this.o.segments.active;
    const position = this.writtenSize;
    const file = segment.handles.file(segment.path);
    reserveAhead(file, position, this.queuedBytes);
    file.write(joined(this.queue), position);
    for (const records of this.queue) release(records);
    this.queue = [];
    this.queuedBytes = 0;
    this.fileOffset = this.queuedOffset;
    this.lastWriteMs = this.o.clock.monotonic();
  }

  /** Advances `writtenOffset` as far as allowed, and requests a sync if flush.messages requires one. */
  advance(): void {
    const due = this.fileOffset - this.recoveryPoint >= this.flushMessages;
    const offset = due ? Math.max(this.writtenOffset, this.recoveryPoint) : this.fileOffset;
    if (due) this.want(this.fileOffset);
    if (offset === this.writtenOffset) return;
    this.writtenOffset = offset;
    this.o.onWritten();
  }

  /** Notes the segments that exist when the log is opened. They may be unsynced if the process was killed. */
  noteUnsynced(segments: readonly Segment[]): void {
    this.rolled = [...segments];
    this.directoryChanged = true;
  }

  noteRolled(segment: Segment): void {
    this.rolled.push(segment);
    this.noteNewFile();
    this.want(this.fileOffset);
  }

  noteNewFile(): void {
    this.directoryChanged = true;
  }

  /** The segment is deleted and needs no sync. */
  forget(segment: Segment): void {
    this.rolled = this.rolled.filter((other) => other !== segment);
  }

  flush(): Promise<void> {
    if (this.failure !== undefined) return Promise.reject(this.failure);
    try {
      this.write();
      this.advance();
    } catch (error) {
      return Promise.reject(this.fail(error));
    }
    const offset = this.fileOffset;
    if (this.recoveryPoint >= offset && !this.directoryChanged && !this.syncing) return Promise.resolve();
    return new Promise((resolve, reject) => {
      this.waiters.push({ offset, resolve, reject });
      this.want(offset);
    });
  }

  private want(offset: number): void {
    this.wantedOffset = Math.max(this.wantedOffset, offset);
    if (this.syncing) return;
    this.syncing = true;
    this.running = this.syncAll().catch((error: unknown) => {
      this.syncing = false;
      this.fail(error);
    });
  }

  private async syncAll(): Promise<void> {
    for (;;) {
      const { generation } = this;
      const target = this.fileOffset;
      const active = this.o.segments.active;
      const ended = [...this.rolled];
      // A clean shutdown may leave the directory of an empty log unsynced. Saving the first leader epoch syncs it.
      const withDirectory = this.directoryChanged || (this.recoveryPoint === 0 && this.o.leaderEpochs.latest === undefined);
      this.directoryChanged = false;
      // Skip segments that were deleted meanwhile.
      for (const segment of ended) if (this.rolled.includes(segment)) await segment.sync(true);
      // When a segment is rolled, only this segment needs a sync, not the new active one.
      const withActive = this.wantedOffset > active.baseOffset || this.waiters.length > 0;
      if (withActive && active === this.o.segments.active) await active.sync(false);
      // A roll writes the transaction index without a sync, so the recovery point has to wait for the next round.
      const isActiveSynced = withActive && active === this.o.segments.active;
      if (withDirectory) await this.o.files.syncDirectory(this.o.directory());
      await this.o.leaderEpochs.saved();
      if (this.failure !== undefined) break;
      if (generation === this.generation) {
        this.rolled = this.rolled.filter((segment) => !ended.includes(segment));
        this.recoveryPoint = Math.max(this.recoveryPoint, isActiveSynced ? target : Math.min(target, active.baseOffset));
        this.lastSyncMs = this.o.clock.now();
        this.advance();
      }
      this.release();
      if (this.recoveryPoint >= this.wantedOffset && this.waiters.length === 0 && this.rolled.length === 0) break;
    }
    // This runs synchronously after the decision to stop, so that a later request starts a new sync.
    this.syncing = false;
  }

  private release(): void {
    const { waiters, recoveryPoint } = this;
    this.waiters = waiters.filter((waiter) => waiter.offset > recoveryPoint && waiter.offset <= this.fileOffset);
    for (const waiter of waiters) if (!this.waiters.includes(waiter)) waiter.resolve();
  }

  /** Stops all writes and rejects pending flushes. Any error other than a StorageFailure is a bug and is thrown again. */
  fail(error: unknown): StorageFailure {
    if (!(error instanceof StorageFailure)) throw error;
    if (this.failure !== undefined) return this.failure;
    this.failure = error;
    this.queue = [];
    for (const waiter of this.waiters) waiter.reject(error);
    this.waiters = [];
    this.o.onFailure(error);
    return error;
  }

  async settled(): Promise<void> {
    while (this.syncing) await this.running;
  }

  /** Writes nothing more, as if the process had been killed. */
  abandon(): void {
    this.queue = [];
    this.queuedBytes = 0;
    this.failure ??= new StorageFailure('use', this.o.directory(), 'closed');
    for (const waiter of this.waiters) waiter.reject(this.failure);
    this.waiters = [];
  }
}
