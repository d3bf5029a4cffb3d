/**
 * Waits until a condition on some state is met. The owner of the state calls `recheckAll` after
 * each change.
 */
interface Timers {
  after(delayMs: number, callback: () => void): { cancel(): void };
}

interface Waiter {
  isMet(): boolean;
  settle(isMet: boolean): void;
}

export class ConditionWaiters {
  readonly #timers: Timers;
  readonly #waiters = new Set<Waiter>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Resolves with true once the condition is met, or with false after `timeoutMs`. */
  waitUntil(isMet: () => boolean, timeoutMs?: number): Promise<boolean> {
    if (isMet()) return Promise.resolve(true);

    return new Promise((resolve) => {
      const settle = (result: boolean): void => {
        timer?.cancel();
        this.#waiters.delete(waiter);
        resolve(result);
      };

      const waiter = { isMet, settle };
      const timer =
        timeoutMs === undefined ? undefined : this.#timers.after(timeoutMs, () => settle(false));
      this.#waiters.add(waiter);
    });
  }

  recheckAll(): void {
    for (const waiter of this.#waiters) {
      if (waiter.isMet()) waiter.settle(true);
    }
  }
}
