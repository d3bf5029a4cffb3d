/**
 * Writes changes to the share coordinator in order: one request at a time, with all changes made
 * during the previous one.
 */
import type { SharePartitionFailure } from './acknowledge.ts';
import type { RecordStateChange } from './record-state.ts';

export interface PendingWrite {
  readonly changes: readonly RecordStateChange[];
  /**
   * True for the changes of expired locks. They get a request of their own, because the records may
   * have been acquired again, and a later change may concern the same offsets.
   */
  readonly needsSeparateRequest: boolean;
  onComplete(failure: SharePartitionFailure | undefined): void;
}

export class StateWriter {
  readonly #send: (
    changes: readonly RecordStateChange[],
  ) => Promise<SharePartitionFailure | undefined>;
  #queuedWrites: PendingWrite[] = [];
  #sendLoop: Promise<void> | undefined;

  constructor(
    send: (changes: readonly RecordStateChange[]) => Promise<SharePartitionFailure | undefined>,
  ) {
    this.#send = send;
  }

  add(write: PendingWrite): void {
    this.#queuedWrites.push(write);
    this.#sendLoop ??= this.#sendAll();
  }

  /** Resolves when all writes so far have completed. */
  waitUntilIdle(): Promise<void> {
    return this.#sendLoop ?? Promise.resolve();
  }

  async #sendAll(): Promise<void> {
    try {
      while (this.#queuedWrites.length > 0) {
        const batchedWrites = this.#takeNextBatch();
        const [firstWrite] = batchedWrites;
        const changes =
          batchedWrites.length === 1 && firstWrite !== undefined
            ? firstWrite.changes
            : batchedWrites.flatMap((write) => write.changes);

        const failure = await this.#send(changes);
        for (const write of batchedWrites) write.onComplete(failure);
      }
    } finally {
      // Cleared synchronously after the loop's last check, so that the next write starts a new
      // loop.
      this.#sendLoop = undefined;
    }
  }

  #takeNextBatch(): readonly PendingWrite[] {
    const separateWriteIndex = this.#queuedWrites.findIndex((write) => write.needsSeparateRequest);
    const count =
      separateWriteIndex < 0 ? this.#queuedWrites.length : Math.max(1, separateWriteIndex);
    return this.#queuedWrites.splice(0, count);
  }
}
