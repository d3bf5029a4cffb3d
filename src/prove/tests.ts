/** Runs a command that ends by itself, such as tests, while an event strikes. */
import { arm, type Event } from './events.ts';
import { type Quiet, type Run, runOf } from './run.ts';
import type { Setup } from './setup.ts';
import { isReported } from './test-output.ts';
import { Trial } from './trial.ts';

const TICK_MS = 50;
/** A command that runs longer than this, and several times longer than without an event, is stuck. */
const MOST_MS = 60_000;
const MOST_TIMES = 4;
/** A command that takes much longer than without an event is stuck earlier if it sends nothing for this time. */
const LATE_TIMES = 2;
const IDLE_MS = 20_000;
/** The same after the results of the tests were printed, when only a client that is still open keeps the process alive. */
const REPORTED_IDLE_MS = 3000;
/** A command that only reads from its broker for this time is a service. Others may compile something first. */
const MOST_READING_MS = 2 * 60_000;
const MOST_SILENT_MS = 10 * 60_000;

export async function runTests(setup: Setup, name: string, quiet?: Quiet, event?: Event): Promise<Run> {
  const { clock, signal, at } = setup;
  const trial = await Trial.open(setup, name);
  try {
    const faults = event === undefined || quiet === undefined ? [] : arm(trial, event, quiet, at);
    await trial.noteStart();
    const startedMs = clock.monotonic();
    trial.start();
    let happen = event?.happen;
    while (trial.exits.length === 0 && !isStuck(trial, clock.monotonic() - startedMs, quiet)) {
      signal.throwIfAborted();
      if (happen !== undefined && faults.some(({ hits }) => hits.length > 0)) {
        await happen({ trial, before: [], after: [], release: () => undefined });
        happen = undefined;
      }
      await trial.pause(TICK_MS);
    }
    signal.throwIfAborted();
    return await runOf(trial, clock.monotonic() - startedMs, faults, trial.exits.length === 0 ? new Map() : undefined);
  } finally {
    await trial.close();
  }
}

/** Without an earlier run, nobody knows how long the command takes. So it has time as long as it does or prints something. */
function isStuck(trial: Trial, elapsedMs: number, quiet: Quiet | undefined): boolean {
  const idleMs = trial.traffic.idleMs();
  if (quiet === undefined) {
    if (trial.silentMs() > (trial.traffic.fetched.size > 0 ? MOST_READING_MS : MOST_SILENT_MS)) return true;
    return idleMs > MOST_MS && isReported(trial.output);
  }
  if (elapsedMs > Math.max(MOST_MS, MOST_TIMES * quiet.durationMs)) return true;
  if (elapsedMs < LATE_TIMES * quiet.durationMs || idleMs < REPORTED_IDLE_MS) return false;
  return idleMs > IDLE_MS || isReported(trial.output);
}
