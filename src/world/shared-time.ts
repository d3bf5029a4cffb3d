/** A virtual clock for several connected nodes: it advances only when all of them are idle. */
import { VirtualClock } from './virtual-clock.ts';

/** All work is considered done after this many idle turns of the event loop. */
const REQUIRED_IDLE_TURNS = 3;

/**
 * These functions are saved when the module loads, since test runners may replace timers by fake
 * ones.
 */
const { setImmediate, setTimeout } = globalThis;

export class SharedVirtualClock extends VirtualClock {
  readonly #isBusy: () => boolean;

  constructor(epochMs: number, isBusy: () => boolean) {
    super(epochMs);
    this.#isBusy = isBusy;
  }

  /** Advances the time from one timer to the next. Resolves when all nodes are idle. */
  protected override async move(ms: number): Promise<void> {
    const targetMs = this.monotonic() + ms;
    for (;;) {
      await this.#waitUntilIdle();
      const nextDeadlineMs = this.nextAt();
      if (nextDeadlineMs === undefined || nextDeadlineMs > targetMs) break;
      // Advances synchronously, without turns of the event loop in between.
      this.advanceNow(nextDeadlineMs - this.monotonic());
    }

    this.advanceNow(targetMs - this.monotonic());
    await this.#waitUntilIdle();
  }

  /** Advances the time until `work` is done. */
  async advanceUntilSettled<T>(work: Promise<T>): Promise<T> {
    let isSettled = false;
    const markSettled = (): void => {
      isSettled = true;
    };
    work.then(markSettled, markSettled);

    for (;;) {
      await this.#waitUntilIdle();
      if (isSettled) return work;

      // Pauses for a real millisecond before each advance. Some work, such as loading code, takes
      // real time without showing in `isBusy`, and nodes would otherwise run into timeouts
      // meanwhile.
      await new Promise<void>((resolve) => {
        setTimeout(resolve, 1);
      });
      const nextDeadlineMs = this.nextAt();
      if (nextDeadlineMs !== undefined) this.advanceNow(nextDeadlineMs - this.monotonic());
    }
  }

  async #waitUntilIdle(): Promise<void> {
    let idleTurns = 0;
    while (idleTurns < REQUIRED_IDLE_TURNS) {
      await new Promise<void>((resolve) => {
        setImmediate(resolve);
      });
      idleTurns = this.#isBusy() ? 0 : idleTurns + 1;
    }
  }
}
