/**
 * Ends a step of the simulation that never ends, such as a loop of promises. No timer of this thread would run again, so another
 * thread watches. It measures CPU time, which a busy machine does not stretch.
 */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { pathOfModule } from '../support/locations.ts';
import { Violation } from './violation.ts';
import type { WatchdogData } from './watchdog-thread.ts';

/** The longest steps load code or compress megabytes, which takes less than a tenth of this. */
const MAX_STEP_CPU_MS = 10_000;

const createSharedNumber = (): Int32Array => new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));

const shared: WatchdogData = { step: createSharedNumber(), isEnded: createSharedNumber(), maxStepCpuMs: MAX_STEP_CPU_MS };
let thread: Worker | undefined;

const isEnded = (): boolean => Atomics.load(shared.isEnded, 0) === 1;

function failLivelock(): never {
  throw new Violation(`livelock: one step computes for ${MAX_STEP_CPU_MS} ms, as in a loop of promises that never yields`);
}

export function noteStep(): void {
  if (isEnded()) failLivelock();
  Atomics.add(shared.step, 0, 1);
}

/** Rejects if `run` computes for too long without a call of `noteStep`. */
export async function stopEndlessStep(run: () => Promise<void>): Promise<void> {
  thread ??= new Worker(pathOfModule('test/sim/watchdog-thread.ts'), { workerData: shared, execArgv: [] });
  const watching = new AbortController();
  const failing = once(thread, 'message', { signal: watching.signal }).then(failLivelock);

  // `run` may be ended with its step. Only the thread then keeps the process running.
  thread.ref();
  try {
    await Promise.race([failing, run()]);
    if (isEnded()) failLivelock();
  } finally {
    // If `run` has gone on, the message is still to come, and would fail the next seed.
    if (isEnded()) await failing.catch(() => undefined);
    Atomics.store(shared.step, 0, 0);
    Atomics.store(shared.isEnded, 0, 0);
    watching.abort();
    thread.unref();
  }
}
