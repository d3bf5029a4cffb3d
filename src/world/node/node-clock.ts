/**
 * The system clock. `endOfTurn` runs after all events of the poll phase, so that one write serves
 * many connections.
 */
import type { Clock, Timer } from '../clock.ts';

/**
 * Saved when the module loads: test runners may replace timers by fake ones, but clients still need
 * responses.
 */
const { clearTimeout, setImmediate, setTimeout } = globalThis;
const { hrtime } = process;

const MS_PER_SECOND = 1000;
const NS_PER_MS = 1e6;
/** The longest delay that setTimeout supports. Longer delays are split. */
const MAX_TIMEOUT_MS = 0x7fff_ffff;

class NodeTimer implements Timer {
  /** The deadline in the time of `monotonic`. */
  readonly deadlineMs: number;
  readonly #clock: NodeClock;
  readonly #callback: () => void;
  #handle: NodeJS.Timeout | undefined;

  constructor(clock: NodeClock, delayMs: number, run: () => void) {
    this.#clock = clock;
    this.#callback = run;
    this.deadlineMs = clock.monotonic() + delayMs;
    this.#arm(delayMs);
  }

  #arm(delayMs: number): void {
    const cappedDelayMs = Math.min(delayMs, MAX_TIMEOUT_MS);
    this.#handle = setTimeout(() => {
      if (delayMs > cappedDelayMs) this.#arm(delayMs - cappedDelayMs);
      else this.fire();
    }, cappedDelayMs);
  }

  fire(): void {
    this.cancel();
    this.#callback();
  }

  cancel(): void {
    clearTimeout(this.#handle);
    this.#clock.timers.delete(this);
  }

  /** Restarts the timer with the remaining delay, after the clock was moved. */
  rearm(): void {
    clearTimeout(this.#handle);
    this.#arm(Math.max(0, Math.ceil(this.deadlineMs - this.#clock.monotonic())));
  }
}

export class NodeClock implements Clock {
  /** All pending timers, which the code that moves the clock needs. */
  readonly timers = new Set<NodeTimer>();
  #endOfTurnCallbacks: (() => void)[] = [];
  /** How far `now` is ahead of the machine's time, in whole milliseconds. */
  wallClockOffsetMs = 0;
  /** How far `monotonic` is ahead of the machine's time because of skipped time. */
  #skippedMs = 0;
  #steadyClock: Clock | undefined;

  get steady(): Clock {
    this.#steadyClock ??= new NodeClock();
    return this.#steadyClock;
  }

  now(): number {
    return Date.now() + this.wallClockOffsetMs;
  }

  monotonic(): number {
    // Uses `hrtime`: it is as fast as performance.now(), which Node.js would have to load at the
    // first call.
    const [seconds, nanoseconds] = hrtime();
    return seconds * MS_PER_SECOND + nanoseconds / NS_PER_MS + this.#skippedMs;
  }

  /**
   * Moves the clock forward. The caller has to fire the timers that become due, and to rearm all
   * other timers.
   */
  skip(ms: number): void {
    this.wallClockOffsetMs += ms;
    this.#skippedMs += ms;
  }

  resetWallClockOffset(): void {
    this.wallClockOffsetMs = 0;
  }

  /** The deadline of the next timer; undefined if there is none. */
  getNextDeadlineMs(): number | undefined {
    let earliestDeadlineMs: number | undefined;
    for (const { deadlineMs } of this.timers) {
      if (earliestDeadlineMs === undefined || deadlineMs < earliestDeadlineMs) {
        earliestDeadlineMs = deadlineMs;
      }
    }
    return earliestDeadlineMs;
  }

  getProcessUptimeMs(): number {
    return process.uptime() * MS_PER_SECOND;
  }

  after(delayMs: number, run: () => void): NodeTimer {
    const timer = new NodeTimer(this, Math.max(0, Math.ceil(delayMs)), run);
    this.timers.add(timer);
    return timer;
  }

  endOfTurn(run: () => void): void {
    const callbackCount = this.#endOfTurnCallbacks.push(run);
    if (callbackCount === 1) setImmediate(() => this.#runEndOfTurnCallbacks());
  }

  /**
   * Callbacks that are added meanwhile run at the end of the next turn. If a callback throws, the
   * others still run.
   */
  #runEndOfTurnCallbacks(): void {
    const callbacks = this.#endOfTurnCallbacks;
    this.#endOfTurnCallbacks = [];

    for (let i = 0; i < callbacks.length; i++) {
      try {
        (callbacks[i] as () => void)();
      } catch (error) {
        for (const remainingCallback of callbacks.slice(i + 1)) this.endOfTurn(remainingCallback);
        throw error;
      }
    }
  }
}
