/**
 * Prevents compaction of a log while other code changes its segments. At most one compaction of the
 * log runs at a time.
 */

export interface RunningCompaction {
  /** Resolves when the compaction no longer accesses the log. */
  abort(): Promise<void>;
}

export class CompactionGate {
  #runningCompaction: RunningCompaction | undefined;
  #pauseCount = 0;

  get isOpen(): boolean {
    return this.#runningCompaction === undefined && this.#pauseCount === 0;
  }

  get isCompacting(): boolean {
    return this.#runningCompaction !== undefined;
  }

  /**
   * Registers the running compaction. Until `end`, only `Log.replaceSegments` may change segments.
   * Other code that has to change them must call `abort` first.
   */
  begin(compaction: RunningCompaction): void {
    this.#runningCompaction = compaction;
  }

  end(): void {
    this.#runningCompaction = undefined;
  }

  /** Aborts the running compaction. Afterwards another compaction may start. */
  async abort(): Promise<void> {
    await this.#runningCompaction?.abort();
  }

  /**
   * Prevents compactions until `resume` has been called once for each `pause`. Resolves when no
   * compaction is running.
   */
  async pause(): Promise<void> {
    this.#pauseCount++;
    await this.abort();
  }

  resume(): void {
    this.#pauseCount--;
  }
}
