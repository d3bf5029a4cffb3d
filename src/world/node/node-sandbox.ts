/** Looks at the thread and the globals that a test runner has given to this code. */

/** The same functions that `NodeClock` has saved. */
const { clearInterval, setImmediate, setInterval } = globalThis;

const FAKE_TIMER_TIMEOUT_MS = 1000;
const BLOCK_POLL_INTERVAL_MS = 250;
const MS_PER_SECOND = 1000;

/** Jest gives each test file a copy of `process`, which emits no events. */
export const getRealProcess = (): NodeJS.Process =>
  process.getBuiltinModule('node:vm').runInThisContext('process') as NodeJS.Process;

/** Fake timers that advance by themselves count as working. */
export async function probeTimers(): Promise<'working' | 'missing' | 'fake'> {
  if (typeof setImmediate !== 'function') return 'missing';
  if (!('clock' in setImmediate || 'mock' in setImmediate)) return 'working';

  return new Promise((resolve) => {
    setImmediate(() => resolve('working'));
    // Libraries for fake timers leave this timer alone.
    AbortSignal.timeout(FAKE_TIMER_TIMEOUT_MS).addEventListener('abort', () => resolve('fake'));
  });
}

/** Measures the longest time in which the event loop has not run. */
export class EventLoopBlockMeter {
  readonly #timer = setInterval(() => this.measureLongestBlockMs(), BLOCK_POLL_INTERVAL_MS);
  #lastUptimeSeconds = process.uptime();
  #longestBlockMs = 0;

  constructor() {
    // The timers of a simulated browser are numbers.
    if (typeof this.#timer === 'object') this.#timer.unref();
  }

  measureLongestBlockMs(): number {
    const uptimeSeconds = process.uptime();
    const blockMs = (uptimeSeconds - this.#lastUptimeSeconds) * MS_PER_SECOND;
    this.#lastUptimeSeconds = uptimeSeconds;
    this.#longestBlockMs = Math.max(this.#longestBlockMs, blockMs);

    // A fake timer does not run, although the event loop does.
    return 'clock' in setInterval ? 0 : this.#longestBlockMs;
  }

  stop(): void {
    clearInterval(this.#timer);
  }
}
