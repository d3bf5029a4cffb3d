/**
 * Compacts the logs of a broker: selects the next log, runs the compaction, and applies retention
 * to compacted logs.
 *
 * The cleaner repeatedly cleans the dirtiest log that is due. If no log is due, it sleeps for
 * log.cleaner.backoff.ms. Threads do the work. They are started when a log is due, and ended after
 * a minute without work. This class selects logs and replaces segments. Invariants: a log is
 * cleaned by at most one thread, never beyond its last stable offset and never in its active
 * segment; the cleaner offset advances only when all segments below it are replaced. Source: Apache
 * Kafka's LogCleaner and LogCleanerManager.
 */
import type { Clock, Timer } from '../../world/clock.ts';
import { StorageFailure } from '../../world/files.ts';
import type { Threads } from '../../world/threads.ts';
import { type CleanableRange, computeCleanableRange } from './cleanable-range.ts';
import { CompactionAborted, CompactionThread } from './compaction-thread.ts';
import { type LogCompactionResult, compactLog } from './log-compaction.ts';
import type { LogDirectory } from '../directories/log-directory.ts';
import type { Log } from '../log.ts';
import { OFFSET_MAP_SLOT_BYTES } from './offset-map.ts';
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
  onCompacted?(result: LogCompactionResult): void;
  /**
   * Called if a log cannot be compacted, for instance because it is corrupt. The cleaner skips it
   * until the broker restarts.
   */
  onUncleanable?(log: Log, reason: Error): void;
}

interface LogToClean {
  readonly log: Log;
  readonly directory: LogDirectory;
  readonly range: CleanableRange;
}

/** Idle threads are ended after this time. */
const THREAD_IDLE_TIMEOUT_MS = 60_000;
/** The size of the largest array in Java, which limits Apache Kafka's offset map, too. */
const MAX_OFFSET_MAP_BYTES = 0x7fff_ffff;

export class LogCleaner {
  readonly #options: LogCleanerOptions;
  #settings: CleanerSettings;
  readonly #uncleanableLogs = new WeakSet<Log>();
  readonly #abortCallbacks = new Set<() => Promise<void>>();
  readonly #wakeCallbackByTimer = new Map<Timer, () => void>();
  #workers: Promise<void>[] = [];
  #areWorkersStopped = false;
  /** True after `stop` was called: later changes of the settings are ignored. */
  #isShutDown = false;
  #reconfigureQueue: Promise<void> = Promise.resolve();

  constructor(options: LogCleanerOptions) {
    this.#options = options;
    this.#settings = options.settings;
  }

  start(): void {
    const { threads, clock } = this.#options;
    this.#areWorkersStopped = false;

    const throttle = new Throttle(clock, this.#settings.maxBytesPerSecond);
    for (let i = 0; i < this.#settings.threads; i++) {
      this.#workers.push(this.#runWorker(new CompactionThread({ threads, clock, throttle })));
    }
  }

  /**
   * Restarts the cleaner with new settings. As in Apache Kafka, running compactions are aborted and
   * start again. Resolves when the new settings apply.
   */
  reconfigure(settings: CleanerSettings): Promise<void> {
    this.#reconfigureQueue = this.#reconfigureQueue.then(async () => {
      if (this.#isShutDown) return;

      await this.#stopWorkers();
      this.#settings = settings;
      if (!this.#isShutDown) this.start();
    });
    return this.#reconfigureQueue;
  }

  /** Aborts running compactions. Resolves when the cleaner no longer accesses the disk. */
  async stop(): Promise<void> {
    this.#isShutDown = true;
    await this.#reconfigureQueue;
    await this.#stopWorkers();
  }

  async #stopWorkers(): Promise<void> {
    this.#areWorkersStopped = true;
    for (const [timer, wake] of this.#wakeCallbackByTimer) {
      timer.cancel();
      wake();
    }
    this.#wakeCallbackByTimer.clear();

    await Promise.all([...this.#abortCallbacks].map((abort) => abort()));
    await Promise.all(this.#workers);
    this.#workers = [];
  }

  async #runWorker(thread: CompactionThread): Promise<void> {
    let idleMs = 0;
    await this.#sleep(0);

    while (!this.#areWorkersStopped) {
      const hasCleaned = await this.#cleanDirtiestLog(thread);
      this.#deleteOldSegments();

      idleMs = hasCleaned ? 0 : idleMs + this.#settings.backoffMs;
      if (idleMs >= THREAD_IDLE_TIMEOUT_MS) await thread.end();
      if (!hasCleaned) await this.#sleep(this.#settings.backoffMs);
    }

    await thread.end();
  }

  #sleep(delayMs: number): Promise<void> | undefined {
    if (this.#areWorkersStopped) return undefined;

    return new Promise((resolve) => {
      const timer = this.#options.clock.after(delayMs, () => {
        this.#wakeCallbackByTimer.delete(timer);
        resolve();
      });
      this.#wakeCallbackByTimer.set(timer, resolve);
    });
  }

  *#listCleanableLogs(): Iterable<{ log: Log; directory: LogDirectory }> {
    for (const directory of this.#options.directories) {
      if (directory.failure !== undefined) continue;
      for (const log of directory.listCompactedLogs()) {
        if (log.isCleanable && !this.#uncleanableLogs.has(log)) yield { log, directory };
      }
    }
  }

  /**
   * The log with the highest dirty ratio among those that exceed min.cleanable.dirty.ratio or
   * max.compaction.lag.ms.
   */
  #findDirtiestLog(): LogToClean | undefined {
    const nowMs = this.#options.clock.now();
    let dirtiestLog: LogToClean | undefined;

    for (const { log, directory } of this.#listCleanableLogs()) {
      this.#runCatchingErrors(log, () => {
        const range = computeCleanableRange(log, directory.getCleanedOffset(log), nowMs);

        // The reset of the cleaner offset is not awaited, since a failure of its write takes the
        // directory offline anyway.
        if (range.needsOffsetReset) {
          directory
            .setCleanedOffset(log, range.firstDirtyOffset)
            .catch((error: unknown) => this.#handleError(log, error));
        }

        const isDue =
          (range.isOverdue && range.cleanableBytes > 0) ||
          range.dirtyRatio > log.config.minCleanableDirtyRatio;
        if (isDue && range.dirtyRatio >= (dirtiestLog?.range.dirtyRatio ?? 0)) {
          dirtiestLog = { log, directory, range };
        }
      });
    }

    return dirtiestLog;
  }

  /** A disk failure takes the directory offline; any other error makes the log uncleanable. */
  #runCatchingErrors(log: Log, run: () => void): void {
    try {
      run();
    } catch (error) {
      this.#handleError(log, error);
    }
  }

  #handleError(log: Log, error: unknown): void {
    if (error instanceof CompactionAborted) return;
    if (error instanceof StorageFailure) {
      if (log.failure === undefined) log.fail(error);
      return;
    }

    this.#uncleanableLogs.add(log);
    this.#options.onUncleanable?.(log, asError(error));
  }

  /**
   * Returns false if there was nothing to clean, or if the compaction made no progress, so that a
   * retry would be useless.
   */
  async #cleanDirtiestLog(thread: CompactionThread): Promise<boolean> {
    const logToClean = this.#findDirtiestLog();
    if (logToClean === undefined || this.#areWorkersStopped) return false;

    const { log, directory } = logToClean;
    let hasProgressed = true;
    let isAborted = false;
    const { promise: completion, resolve: resolveCompletion } = Promise.withResolvers<void>();

    const abort = (): Promise<void> => {
      isAborted = true;
      thread.abort();
      return completion;
    };

    // Through the gate, other work on the log can abort this compaction, and pause later ones.
    log.compactionGate.begin({ abort });
    this.#abortCallbacks.add(abort);

    try {
      const result = await compactLog(log, logToClean.range, {
        thread,
        ...this.#computeMemoryLimits(),
        nowMs: this.#options.clock.now(),
        isAborted: () => isAborted,
      });

      hasProgressed = result.endOffset > result.firstDirtyOffset;
      // After an abort, the log may be about to be truncated. A cleaner offset beyond the new end
      // would make later records count as compacted.
      if (!isAborted && hasProgressed) await directory.setCleanedOffset(log, result.endOffset);
      this.#options.onCompacted?.(result);
    } catch (error) {
      this.#handleError(log, error);
    } finally {
      this.#abortCallbacks.delete(abort);
      log.compactionGate.end();
      resolveCompletion();
    }

    return hasProgressed;
  }

  #computeMemoryLimits(): {
    readonly maxKeys: number;
    readonly loadFactor: number;
    readonly readBufferBytes: number;
  } {
    const { threads, dedupeBufferBytes, loadFactor, ioBufferBytes } = this.#settings;
    const offsetMapBytes = Math.min(MAX_OFFSET_MAP_BYTES, Math.floor(dedupeBufferBytes / threads));
    const slotCount = Math.floor(offsetMapBytes / OFFSET_MAP_SLOT_BYTES);

    return {
      // `loadFactor` may be any number, as in Apache Kafka. If it is negative or NaN, the map takes
      // no keys.
      maxKeys: Math.max(0, Math.floor(slotCount * loadFactor) || 0),
      loadFactor,
      readBufferBytes: Math.max(1, Math.floor(ioBufferBytes / threads / 2)),
    };
  }

  /**
   * Applies retention: by log start offset, and also by size and time if cleanup.policy includes
   * delete.
   */
  #deleteOldSegments(): void {
    for (const { log } of [...this.#listCleanableLogs()]) {
      if (this.#areWorkersStopped) return;
      if (log.isCleanable) {
        this.#runCatchingErrors(log, () => {
          log.deleteOldSegments();
        });
      }
    }
  }
}
