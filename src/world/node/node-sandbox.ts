/**
 * Inspects the environment in which a test runner runs this code: its `process` object, its timers,
 * and how long it blocks the event loop.
 */

/**
 * Saved when the module loads, as in `NodeClock`, so the checks below see the timers that the
 * broker uses.
 */
const { clearInterval, setImmediate, setInterval } = globalThis;

const FAKE_TIMER_TIMEOUT_MS = 1000;
const BLOCK_POLL_INTERVAL_MS = 250;
const MS_PER_SECOND = 1000;

/** Returns the real `process`. Jest gives each test file a copy of it, which emits no events. */
export const getRealProcess = (): NodeJS.Process =>
  process.getBuiltinModule('node:vm').runInThisContext('process') as NodeJS.Process;

/**
 * Checks whether a test runner has removed `setImmediate`, or replaced it by a fake. Fake timers
 * that advance by themselves count as working.
 */
export async function probeTimers(): Promise<'working' | 'missing' | 'fake'> {
  if (typeof setImmediate !== 'function') return 'missing';
  if (!('clock' in setImmediate || 'mock' in setImmediate)) return 'working';

  return new Promise((resolve) => {
    setImmediate(() => resolve('working'));
    // Uses `AbortSignal.timeout`, because libraries for fake timers do not replace it.
    AbortSignal.timeout(FAKE_TIMER_TIMEOUT_MS).addEventListener('abort', () => resolve('fake'));
  });
}

/** Measures the longest time in which the event loop has not run. */
export class EventLoopBlockMeter {
  readonly #timer = setInterval(() => this.measureLongestBlockMs(), BLOCK_POLL_INTERVAL_MS);
  #lastUptimeSeconds = process.uptime();
  #longestBlockMs = 0;

  constructor() {
    // In a simulated browser, `setInterval` returns a number, which has no `unref`.
    if (typeof this.#timer === 'object') this.#timer.unref();
  }

  measureLongestBlockMs(): number {
    const uptimeSeconds = process.uptime();
    const blockMs = (uptimeSeconds - this.#lastUptimeSeconds) * MS_PER_SECOND;
    this.#lastUptimeSeconds = uptimeSeconds;
    this.#longestBlockMs = Math.max(this.#longestBlockMs, blockMs);

    // Returns 0 under fake timers. The interval does not fire then, which would look like a blocked
    // event loop.
    return 'clock' in setInterval ? 0 : this.#longestBlockMs;
  }

  stop(): void {
    clearInterval(this.#timer);
  }
}
