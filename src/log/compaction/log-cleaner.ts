/**
 * Compacts the logs of a broker: selects the next log, runs the compaction, and applies retention to compacted logs.
 *
 * The cleaner repeatedly cleans the dirtiest log that is due. If no log is due, it sleeps for log.cleaner.backoff.ms. Threads do
 * the work. They are started when a log is due, and ended after a minute without work. This class selects logs and replaces
 * segments. Invariants: a log is cleaned by at most one thread, never beyond its last stable offset and never in its active
 * segment; the cleaner offset advances only when all segments below it are replaced. Source: Apache Kafka's LogCleaner and
 * LogCleanerManager.
 */
import type { Clock, Timer } from '../../world/clock.ts';
import { StorageFailure } from '../../world/files.ts';
import type { Threads } from '../../world/threads.ts';
import { type CleanableRange, cleanableRange } from './cleanable-range.ts';
import { CompactionAborted, CompactionThread } from './compaction-thread.ts';
import { type CompactedLog, compactLog } from './log-compaction.ts';
import type { LogDirectory } from '../log-directory.ts';
import type { Log } from '../log.ts';
import { SLOT_BYTES } from './offset-map.ts';
import { Throttle } from './throttle.ts';
import { asError } from '../../basics/thrown.ts';

export interface CleanerSettings {
  /** log.cleaner.threads; 0 disables the cleaner. */
  readonly threads: number;
  /** log.cleaner.dedupe.buffer.size, for all threads together. */
  readonly dedupeBufferBytes: number;
  /** log.cleaner.io.buffer.load.factor: the usable part of the dedupe buffer. */
  readonly loadFactor: number;
  /** log.cleaner.io.buffer.size, for all threads together. */
  readonly ioBufferBytes: number;
  /** log.cleaner.io.max.bytes.per.second, for reads and writes of all threads together. */
  readonly maxBytesPerSecond: number;
  /** log.cleaner.backoff.ms */
  readonly backoffMs: number;
}

export interface LogCleanerOptions {
  readonly clock: Clock;
  readonly threads: Threads;
  readonly directories: readonly LogDirectory[];
  readonly settings: CleanerSettings;
  onCompacted?(cleaned: CompactedLog): void;
  /** Called if a log cannot be compacted, for instance because it is corrupt. The cleaner skips it until the broker restarts. */
  onUncleanable?(log: Log, reason: Error): void;
}

interface Candidate {
  readonly log: Log;
  readonly directory: LogDirectory;
  readonly range: CleanableRange;
}

/** Idle threads are ended after this time. */
const IDLE_MS = 60_000;
/** Largest array in Java. */
const LARGEST_MAP_BYTES = 0x7fff_ffff;

export class LogCleaner {
  private readonly o: LogCleanerOptions;
  private settings: CleanerSettings;
  private readonly uncleanable = new WeakSet<Log>();
  private readonly aborts = new Set<() => Promise<void>>();
  private readonly rests = new Map<Timer, () => void>();
  private workers: Promise<void>[] = [];
  private stopped = false;
  /** True after `stop` was called: later changes of the settings are ignored. */
  private ended = false;
  private reconfigured: Promise<void> = Promise.resolve();

  constructor(o: LogCleanerOptions) {
    this.o = o;
    this.settings = o.settings;
  }

  start(): void {
    const { threads, clock } = this.o;
    this.stopped = false;
    const throttle = new Throttle(clock, this.settings.maxBytesPerSecond);
    for (let i = 0; i < this.settings.threads; i++) {
      this.workers.push(this.work(new CompactionThread({ threads, clock, throttle })));
    }
  }

  /** As in Apache Kafka, running compactions are aborted and start again. Resolves when the new settings apply. */
  reconfigure(settings: CleanerSettings): Promise<void> {
    this.reconfigured = this.reconfigured.then(async () => {
      if (this.ended) return;
      await this.halt();
      this.settings = settings;
      if (!this.ended) this.start();
    });
    return this.reconfigured;
  }

  /** Aborts running compactions. Resolves when the cleaner no longer accesses the disk. */
  async stop(): Promise<void> {
    this.ended = true;
    await this.reconfigured;
    await this.halt();
  }

  private async halt(): Promise<void> {
    this.stopped = true;
    for (const [timer, wake] of this.rests) {
      timer.cancel();
      wake();
    }
    this.rests.clear();
    await Promise.all([...this.aborts].map((abort) => abort()));
    await Promise.all(this.workers);
    this.workers = [];
  }

  private async work(thread: CompactionThread): Promise<void> {
    let idleMs = 0;
    await this.rest(0);
    while (!this.stopped) {
      const cleaned = await this.cleanDirtiest(thread);
      this.deleteOldSegments();
      idleMs = cleaned ? 0 : idleMs + this.settings.backoffMs;
      if (idleMs >= IDLE_MS) await thread.end();
      if (!cleaned) await this.rest(this.settings.backoffMs);
    }
    await thread.end();
  }

  private rest(delayMs: number): Promise<void> | undefined {
    if (this.stopped) return undefined;
    return new Promise((resolve) => {
      const timer = this.o.clock.after(delayMs, () => {
        this.rests.delete(timer);
        resolve();
      });
      this.rests.set(timer, resolve);
    });
  }

  private *compactedLogs(): Iterable<{ log: Log; directory: LogDirectory }> {
    for (const directory of this.o.directories) {
      if (directory.failure !== undefined) continue;
      for (const log of directory.compactedLogs()) if (log.isCleanable && !this.uncleanable.has(log)) yield { log, directory };
    }
  }

  /** The log with the highest dirty ratio among those that exceed min.cleanable.dirty.ratio or max.compaction.lag.ms. */
  private dirtiest(): Candidate | undefined {
    const nowMs = this.o.clock.now();
    let dirtiest: Candidate | undefined;
    for (const { log, directory } of this.compactedLogs()) {
      this.attempt(log, () => {
        const range = cleanableRange(log, directory.cleanedOffset(log), nowMs);
        // The caller need not wait for this write, since a disk failure takes the directory offline anyway.
        if (range.isReset)
          directory.setCleanedOffset(log, range.firstDirtyOffset).catch((error: unknown) => this.failed(log, error));
        const isDue = (range.isOverdue && range.cleanableBytes > 0) || range.dirtyRatio > log.config.minCleanableDirtyRatio;
        if (isDue && range.dirtyRatio >= (dirtiest?.range.dirtyRatio ?? 0)) dirtiest = { log, directory, range };
      });
    }
    return dirtiest;
  }

  /** A disk failure takes the directory offline; any other error makes the log uncleanable. */
  private attempt(log: Log, run: () => void): void {
    try {
      run();
    } catch (error) {
      this.failed(log, error);
    }
  }

  private failed(log: Log, error: unknown): void {
    if (error instanceof CompactionAborted) return;
    if (error instanceof StorageFailure) {
      if (log.failure === undefined) log.fail(error);
      return;
    }
    this.uncleanable.add(log);
    this.o.onUncleanable?.(log, asError(error));
  }

  /** Returns false if there was nothing to clean, or if the compaction made no progress, so that a retry would be useless. */
  private async cleanDirtiest(thread: CompactionThread): Promise<boolean> {
    const chosen = this.dirtiest();
    if (chosen === undefined || this.stopped) return false;
    const { log, directory } = chosen;
    let isFurther = true;
    let aborted = false;
    let end = (): void => undefined;
    const ended = new Promise<void>((resolve) => (end = resolve));
    const abort = (): Promise<void> => {
      aborted = true;
      thread.abort();
      return ended;
    };
    log.compaction.begin({ abort });
    this.aborts.add(abort);
    try {
      const cleaned = await compactLog(log, chosen.range, {
        thread,
        ...this.memory(),
        nowMs: this.o.clock.now(),
        isAborted: () => aborted,
      });
      isFurther = cleaned.endOffset > cleaned.firstDirtyOffset;
      if (!aborted && isFurther) await directory.setCleanedOffset(log, cleaned.endOffset);
      this.o.onCompacted?.(cleaned);
    } catch (error) {
      this.failed(log, error);
    } finally {
      this.aborts.delete(abort);
      log.compaction.end();
      end();
    }
    return isFurther;
  }

  private memory(): { readonly maxKeys: number; readonly loadFactor: number; readonly readBytes: number } {
    const { threads, dedupeBufferBytes, loadFactor, ioBufferBytes } = this.settings;
    const slots = Math.floor(Math.min(LARGEST_MAP_BYTES, Math.floor(dedupeBufferBytes / threads)) / SLOT_BYTES);
    return {
      // As in Apache Kafka, any number is a valid load factor, even if no key fits into the map with it.
      maxKeys: Math.max(0, Math.floor(slots * loadFactor) || 0),
      loadFactor,
      readBytes: Math.max(1, Math.floor(ioBufferBytes / threads / 2)),
    };
  }

  /** Applies retention: by log start offset, and also by size and time if cleanup.policy includes delete. */
  private deleteOldSegments(): void {
    for (const { log } of [...this.compactedLogs()]) {
      if (this.stopped) return;
      if (log.isCleanable) this.attempt(log, () => void log.deleteOldSegments());
    }
  }
}
