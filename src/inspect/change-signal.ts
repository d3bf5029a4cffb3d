/**
 * Signals changes to one waiting function. A change between `reset` and `waitForChange` is not
 * missed.
 */
export class ChangeSignal {
  #hasChanged = false;
  #resolve: (() => void) | undefined;

  constructor(signal?: AbortSignal) {
    signal?.addEventListener('abort', () => this.wake(), { once: true });
  }

  readonly wake = (): void => {
    this.#hasChanged = true;
    this.#resolve?.();
  };

  /** Forgets earlier changes. Call this function before reading the state. */
  reset(): void {
    this.#hasChanged = false;
  }

  async waitForChange(): Promise<void> {
    if (this.#hasChanged) return;
    await new Promise<void>((resolve) => {
      this.#resolve = resolve;
    });
  }
}
