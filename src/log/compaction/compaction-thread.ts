/**
 * Controls a compaction thread from the event loop. The thread starts with the first job, and again
 * with the first job after `end`. The promise of a job is always settled, even if the thread fails.
 */
import type { Clock, Timer } from '../../world/clock.ts';
import { StorageFailure } from '../../world/files.ts';
import type { Thread, Threads } from '../../world/threads.ts';
import type {
  CompactionJobResult,
  CompactionReport,
  CompactionRequest,
  CompactionJob,
  OffsetMapResult,
  OffsetMapJob,
} from './thread-messages.ts';
import type { Throttle } from './throttle.ts';

export class CompactionAborted extends Error {
  override readonly name = 'CompactionAborted';
}

interface PendingJob {
  resolve(result: OffsetMapResult | CompactionJobResult): void;
  reject(reason: Error): void;
}

export interface CleanerThreadOptions {
  readonly threads: Threads;
  readonly clock: Clock;
  /** Limits the bytes per second that all compaction threads together read and write. */
  readonly throttle: Throttle;
}

export class CompactionThread {
  readonly #options: CleanerThreadOptions;
  #thread: Thread | undefined;
  #pendingJob: PendingJob | undefined;
  #isAborting = false;
  /** The time at which the throttle allows the thread to continue. */
  #waitUntilMs = 0;
  /** Timers of `acknowledgeProgress` messages that the throttle delays. */
  readonly #throttleTimers = new Set<Timer>();

  constructor(options: CleanerThreadOptions) {
    this.#options = options;
  }

  buildOffsetMap(job: OffsetMapJob): Promise<OffsetMapResult> {
    return this.#run({ kind: 'buildOffsetMap', job }) as Promise<OffsetMapResult>;
  }

  clean(job: CompactionJob): Promise<CompactionJobResult> {
    return this.#run({ kind: 'clean', job }) as Promise<CompactionJobResult>;
  }

  #run(request: CompactionRequest): Promise<OffsetMapResult | CompactionJobResult> {
    this.#thread ??= this.#start();
    const thread = this.#thread;
    this.#isAborting = false;

    return new Promise((resolve, reject) => {
      this.#pendingJob = { resolve, reject };
      thread.post(request);
    });
  }

  #start(): Thread {
    const thread = this.#options.threads.start();

    thread.onMessage((message) => {
      if (thread === this.#thread) this.#handleReport(thread, message as CompactionReport);
    });
    thread.onEnd((reason) => {
      if (thread !== this.#thread) return;
      this.#thread = undefined;
      this.#settlePendingJob((pendingJob) => pendingJob.reject(reason));
    });

    return thread;
  }

  #settlePendingJob(settle: (pendingJob: PendingJob) => void): void {
    const pendingJob = this.#pendingJob;
    this.#pendingJob = undefined;
    if (pendingJob !== undefined) settle(pendingJob);
  }

  #handleReport(thread: Thread, report: CompactionReport): void {
    switch (report.kind) {
      case 'progress':
        return this.#resumeAfterThrottle(thread, report.bytes);
      case 'offsetMapBuilt':
      case 'cleaned':
        return this.#settlePendingJob((pendingJob) => pendingJob.resolve(report.result));
      case 'aborted':
        return this.#settlePendingJob((pendingJob) =>
          pendingJob.reject(new CompactionAborted('the compaction was aborted')),
        );
      case 'failed': {
        const { message, storage } = report;
        const reason =
          storage === undefined
            ? new Error(message)
            : new StorageFailure('compaction', storage.path, storage.code);
        return this.#settlePendingJob((pendingJob) => pendingJob.reject(reason));
      }
    }
  }

  #resumeAfterThrottle(thread: Thread, processedBytes: number): void {
    const { clock, throttle } = this.#options;
    const now = clock.monotonic();
    this.#waitUntilMs =
      Math.max(this.#waitUntilMs, now) + throttle.recordAndGetDelayMs(processedBytes);

    const delayMs = this.#waitUntilMs - now;
    if (delayMs <= 0 || this.#isAborting) return thread.post({ kind: 'acknowledgeProgress' });

    const timer = clock.after(delayMs, () => {
      this.#throttleTimers.delete(timer);
      thread.post({ kind: 'acknowledgeProgress' });
    });
    this.#throttleTimers.add(timer);
  }

  #cancelThrottleTimers(onCancelled: () => void): void {
    for (const timer of this.#throttleTimers) {
      timer.cancel();
      onCancelled();
    }
    this.#throttleTimers.clear();
    this.#waitUntilMs = 0;
  }

  /**
   * Aborts the running job. Its promise rejects with CompactionAborted, unless the job finishes
   * first.
   */
  abort(): void {
    if (this.#pendingJob === undefined) return;

    this.#isAborting = true;
    const thread = this.#thread;
    thread?.post({ kind: 'abort' });
    // Send the delayed acknowledgements now. The thread keeps its count of unacknowledged progress
    // reports from job to job, and pauses if the count is too high.
    this.#cancelThrottleTimers(() => thread?.post({ kind: 'acknowledgeProgress' }));
  }

  /** Ends the thread, even during a job. */
  async end(): Promise<void> {
    const thread = this.#thread;
    this.#thread = undefined;

    this.#cancelThrottleTimers(() => undefined);
    this.#settlePendingJob((pendingJob) =>
      pendingJob.reject(new CompactionAborted('the cleaner has stopped')),
    );

    await thread?.end();
  }
}
