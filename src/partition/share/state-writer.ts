/** Writes changes to the share coordinator in order: one request at a time, with all changes made during the previous one. */
import type { Refusal } from './acknowledge.ts';
import type { Change } from './record-state.ts';

export interface PendingWrite {
  readonly changes: readonly Change[];
  /** Must be sent in a separate request, because the records may have been acquired again in the meantime. */
  readonly isAlone: boolean;
  done(refusal: Refusal | undefined): void;
}

export class StateWriter {
  readonly #send: (changes: readonly Change[]) => Promise<Refusal | undefined>;
  #waiting: PendingWrite[] = [];
  #sending: Promise<void> | undefined;

  constructor(send: (changes: readonly Change[]) => Promise<Refusal | undefined>) {
    this.#send = send;
  }

  add(write: PendingWrite): void {
    this.#waiting.push(write);
    this.#sending ??= this.#sendAll();
  }

  /** Resolves when all writes so far have completed. */
  idle(): Promise<void> {
    return this.#sending ?? Promise.resolve();
  }

  async #sendAll(): Promise<void> {
    try {
      while (this.#waiting.length > 0) {
        const together = this.#take();
        const [first] = together;
        const changes = together.length === 1 && first !== undefined ? first.changes : together.flatMap((write) => write.changes);
        const refusal = await this.#send(changes);
        for (const write of together) write.done(refusal);
      }
    } finally {
      // In the same step as the last check, so that the next write starts a new loop.
      this.#sending = undefined;
    }
  }

  #take(): readonly PendingWrite[] {
    const next = this.#waiting.findIndex((write) => write.isAlone);
    const count = next < 0 ? this.#waiting.length : Math.max(1, next);
    return this.#waiting.splice(0, count);
  }
}
