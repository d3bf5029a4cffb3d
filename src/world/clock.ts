/** Clocks and timers. All waiting uses a Clock, so that tests and simulations control the time. */
export interface GivenClock {
  /** Milliseconds since the Unix epoch. May jump if the system clock is set. */
  now(): number;
  /**
   * Milliseconds since an arbitrary start. The value never decreases, so use it for durations and
   * deadlines.
   */
  monotonic(): number;
  /**
   * Calls `run` once after at least `delayMs`. If `run` returns a promise, a clock that is moved by
   * a test waits for the promise.
   */
  after(delayMs: number, run: () => void | Promise<void>): Timer;
  /** Calls `run` once at the end of the current turn of the event loop. */
  endOfTurn(run: () => void): void;
  /**
   * A clock that keeps running while a test holds or advances this one, for example for timeouts
   * between nodes. If absent, this clock is used for them, too.
   */
  readonly steady?: GivenClock;
  /**
   * @internal The most items that a long loop processes before it yields to the event loop.
   * Simulations set a small number, so that short loops yield, too.
   */
  readonly maxItemsPerSlice?: number | undefined;
}

/** The clock that the broker uses: a caller's `GivenClock`, with `steady` filled in. */
export interface Clock extends GivenClock {
  readonly steady: Clock;
}

export interface Timer {
  cancel(): void;
}
