/** Waits for conditions on a state whose owner calls `check` after each change. */
interface Timers {
  after(ms: number, run: () => void): { cancel(): void };
}

interface Waiting {
  isMet(): boolean;
  end(isMet: boolean): void;
}

export class Conditions {
  readonly #timers: Timers;
  readonly #waiting = new Set<Waiting>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Resolves with true once the condition is met, or with false after `timeoutMs`. */
  until(isMet: () => boolean, timeoutMs?: number): Promise<boolean> {
    if (isMet()) return Promise.resolve(true);
    return new Promise((resolve) => {
      const end = (result: boolean): void => {
        timer?.cancel();
        this.#waiting.delete(waiting);
        resolve(result);
      };
      const waiting = { isMet, end };
      const timer = timeoutMs === undefined ? undefined : this.#timers.after(timeoutMs, () => end(false));
      this.#waiting.add(waiting);
    });
  }

  check(): void {
    for (const waiting of this.#waiting) if (waiting.isMet()) waiting.end(true);
  }
}
