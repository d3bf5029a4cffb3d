/** Runs a service once: feeds it, lets the event strike in the first two thirds of its input, and waits until it is done. */
import type { Fault } from '../lab/faults.ts';
import { arm, type Event } from './events.ts';
import { totalOf } from './lag.ts';
import { NOT_CONNECTED, type Quiet, type Run, runOf } from './run.ts';
import type { Setup } from './setup.ts';
import { explanationIn } from './test-output.ts';
import { Trial } from './trial.ts';

const TICK_MS = 50;
/** A service that has not committed everything may do so later: clients commit every 5 seconds by default. */
const PATIENCE_MS = 8000;
/** The same for a service that has committed nothing, if it never paused for longer. */
const SHORT_PATIENCE_MS = 3000;
/** A run that takes longer is stuck, even if the service still tries. */
const MOST_MS = 45_000;
/** The same between two parts of the input, where a mistake costs nothing but a second try. */
const CAUGHT_UP_MS = 300;
const STARTUP_MS = 90_000;
/** The same for an application that already reads other partitions. */
const READS_OTHERS_MS = 30_000;
const BEFORE_EVENT = 2 / 3;

export async function runService(setup: Setup, name: string, quiet?: Quiet, event?: Event): Promise<Run> {
  const { clock, input } = setup;
  const trial = await Trial.open(setup, name);
  try {
    if (quiet !== undefined) await trial.commitStart(quiet.readers);
    trial.start();
    await reads(trial, setup);
    await trial.noteStart();
    const startedMs = clock.monotonic();
    const cut = Math.ceil(input.length * BEFORE_EVENT);
    let faults: readonly Fault[] = [];
    if (event !== undefined && quiet !== undefined) {
      faults = arm(trial, event, quiet, BEFORE_EVENT * setup.at);
      await trial.feed(input.slice(0, cut));
      await strikes(trial, setup, quiet, faults);
      let fed = cut;
      if (!faults.some(isHit)) {
        // The application sent fewer, larger requests than before. So its next ones mark the moment.
        for (const fault of faults) fault.remove();
        faults = arm(trial, event, quiet, 0);
        fed = Math.ceil((cut + input.length) / 2);
        await trial.feed(input.slice(cut, fed));
        await strikes(trial, setup, quiet, faults);
      }
      const release = (): void => {
        for (const fault of faults) fault.release();
      };
      const moment = { trial, before: input.slice(0, fed), after: input.slice(fed), release };
      trial.isAfterEvent = true;
      if (faults.some(isHit)) await event.happen?.(moment);
      release();
      if (event.pass !== undefined) await catchesUp(trial, setup, quiet);
      await trial.feed((await event.pass?.(moment)) ?? moment.after);
    } else await trial.feed(input);
    const stuckAt = await finish(trial, setup, quiet);
    return await runOf(trial, clock.monotonic() - startedMs, faults, stuckAt);
  } finally {
    await trial.close();
  }
}

/** Waits until the application reads all partitions, because it may start at their end. */
async function reads(trial: Trial, { clock, input, signal }: Setup): Promise<void> {
  const deadlineMs = clock.monotonic() + STARTUP_MS;
  for (;;) {
    signal.throwIfAborted();
    const idleMs = trial.traffic.idleMs();
    const missing = await trial.unread([...new Set(input.map(({ topic }) => topic))]);
    if (missing.length === 0) return;
    const isLate = clock.monotonic() > deadlineMs || (trial.traffic.fetched.size > 0 && idleMs > READS_OTHERS_MS);
    if (isLate || trial.hasGivenUp) throw new Error([notRead(trial, missing[0]), ...explanationIn(trial.output)].join('\n'));
    await trial.pause(TICK_MS);
  }
}

function notRead({ hasGivenUp, exits, traffic: { requests, fetched } }: Trial, place = ''): string {
  const what = hasGivenUp ? `ended with exit code ${exits.at(-1)?.status} before it read` : 'does not read';
  const read = fetched.size === 0 ? 'It has read no topic' : `It reads only ${[...fetched].join(', ')}`;
  return `the application ${what} ${place} of --input. ${requests.length === 0 ? NOT_CONNECTED : read}`;
}

const isHit = ({ hits }: Fault): boolean => hits.length > 0;

/** Waits until each fault has hit a request, or until the application has nothing left to do. */
const strikes = (trial: Trial, setup: Setup, quiet: Quiet, faults: readonly Fault[]): Promise<void> =>
  catchesUp(trial, setup, quiet, () => faults.every(isHit));

/** Waits until the application has committed all its input or stays idle, or until `isOver`. */
async function catchesUp(trial: Trial, { signal }: Setup, quiet: Quiet, isOver = (): boolean => false): Promise<void> {
  // An application without committed offsets may still be starting to work on its first record.
  const patienceMs = Math.max(SHORT_PATIENCE_MS, 2 * quiet.longestPauseMs);
  while (!isOver() && !trial.hasGivenUp) {
    signal.throwIfAborted();
    const idleMs = trial.traffic.idleMs();
    if (idleMs > CAUGHT_UP_MS) {
      const lag = await trial.lag();
      const isCaughtUp = lag.behind.size > 0 && totalOf(lag) === 0;
      if (isCaughtUp || idleMs > (lag.behind.size > 0 ? PATIENCE_MS : patienceMs)) return;
    }
    await trial.pause(TICK_MS / 5);
  }
}

/** Waits until the application has finished. Returns the records that it never reads if it does not. */
async function finish(trial: Trial, { clock, signal, ...setup }: Setup, quiet: Quiet | undefined): Promise<Run['stuckAt']> {
  const settledMs = Math.max(setup.settledMs, 2 * (quiet?.longestPauseMs ?? 0));
  const patienceMs = Math.max(PATIENCE_MS, 2 * settledMs);
  const startedMs = clock.monotonic();
  let deadlineMs = startedMs + Math.max(MOST_MS, 4 * (quiet?.durationMs ?? 0));
  for (;;) {
    signal.throwIfAborted();
    await trial.pause(TICK_MS);
    const idleMs = trial.traffic.idleMs();
    const now = clock.monotonic();
    // A process that was started again needs as long as the first one before it reads anything.
    if (trial.traffic.fetched.size === 0 && !trial.hasGivenUp && now < startedMs + STARTUP_MS) {
      trial.traffic.worked();
      deadlineMs = Math.max(deadlineMs, now + MOST_MS);
      continue;
    }
    const isLate = now > deadlineMs;
    if (idleMs < settledMs && !isLate && !trial.hasGivenUp) continue;
    const lag = await trial.lag();
    if (trial.hasGivenUp) return lag.behind;
    const left = totalOf(lag);
    if (lag.behind.size > 0 && left === 0 && !lag.isRebalancing) return undefined;
    if (quiet?.isComplete(await trial.outputs()) === true) return undefined;
    if (isLate || (idleMs > patienceMs && !lag.isRebalancing)) return left > 0 ? lag.behind : undefined;
  }
}
