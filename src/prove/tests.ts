/** Runs a command without input while an event strikes: tests, or a producer, which may run for ever. */
import { arm, type Plan } from './plan.ts';
import { OF_MEMBERS } from './requests.ts';
import { Results } from './results.ts';
import { type Quiet, type Run, runOf } from './run.ts';
import type { Setup } from './setup.ts';
import { hasPassed, isReported } from './test-output.ts';
import { Trial } from './trial.ts';
import { secondsOf, stuckMsOf } from './waiting.ts';

const TICK_MS = 50;
/** A command that takes this many times longer than without an event is late. */
const LATE_TIMES = 2;
/** A test that has failed decides the run. After tests that have passed, others may still be waiting. */
const FAILED_IDLE_MS = 3000;
/**
 * In multiples of `stuckMs`: the time without writes after which a producer is done, the time after which a run ends, and
 * the time for a command that has not read anything, because it may compile something first.
 */
const QUIET = 1 / 4;
const MOST = 2;
const MOST_SILENT = 10;

/** `done`: a producer has written everything, but stays. */
type End = 'exited' | 'done' | 'stuck';

export async function runTests(setup: Setup, name: string, quiet?: Quiet, plan?: Plan): Promise<Run> {
  const { clock } = setup;
  const trial = await Trial.open(setup, name);
  try {
    trial.endsByItself = quiet?.kind !== 'relay';
    await trial.noteStart(quiet?.hasRowsBefore);
    const strikeIfHit = plan === undefined || quiet === undefined ? undefined : striking(trial, setup, quiet, plan);
    const results = new Results(trial, setup, quiet);
    let startedMs = clock.monotonic();
    const endOf = async (): Promise<End | undefined> => {
      const elapsedMs = clock.monotonic() - startedMs;
      if (quiet?.kind === 'relay') return endOfRelay(trial, setup, quiet, results, elapsedMs);
      if (!trial.isRunning) return 'exited';
      return quiet === undefined ? endOfFirst(trial, setup, elapsedMs) : endOfTests(trial, setup, quiet, elapsedMs);
    };
    trial.start();
    let end: End | undefined;
    while (end === undefined) {
      await trial.pause(TICK_MS);
      setup.progress(trial.endsByItself ? 'waiting until the command ends' : 'waiting until the application stops writing');
      if ((await strikeIfHit?.()) === true) startedMs = clock.monotonic();
      // Whatever runs a job starts it again after an error. Only then does it show whether records are lost.
      if (quiet?.kind === 'job' && !trial.isRunning && trial.exits.at(-1)?.status !== 0 && !trial.hasGivenUp) {
        await trial.startAgain();
        startedMs = clock.monotonic();
      }
      end = await endOf();
    }
    if (end === 'done') trial.endsByItself = false;
    const isProducer =
      quiet?.kind === 'relay' || end === 'done' || ((end === 'exited' || quiet?.kind === 'job') && isJob(trial, setup));
    const run = await runOf(trial, clock.monotonic() - startedMs, end === 'stuck' ? new Map() : undefined);
    return { ...run, isProducer };
  } finally {
    await trial.close();
  }
}

/**
 * Sets the faults of a plan. Returns a function that carries out the strikes that have hit, and says whether there were any.
 * The command chooses its own pace, so all faults are set at once.
 */
function striking(trial: Trial, { clock }: Setup, quiet: Quiet, { event, strikes }: Plan): () => Promise<boolean> {
  const waiting = new Map(strikes.map((strike) => [strike, arm(trial, event, strike, quiet, strike.from)]));
  trial.tried = strikes.length;
  return async () => {
    const count = waiting.size;
    for (const [strike, fault] of waiting) {
      const hit = fault?.hits[0];
      if (fault === undefined || hit === undefined) continue;
      waiting.delete(strike);
      trial.struck.push({ strike, timeMs: clock.now(), hit });
      await event.happen?.({ trial, quiet, place: strike.place, before: [], after: [], release: () => fault.release() });
      fault.remove();
    }
    return waiting.size < count;
  };
}

/** Whether the command writes records, and nothing shows that it is a test or a consumer. */
function mayBeProducer({ traffic, output }: Trial, { isNamedAsTests }: Setup): boolean {
  if (isNamedAsTests || traffic.writes === 0) return false;
  return !traffic.requests.some(({ api }) => OF_MEMBERS.includes(api)) && !isReported(output);
}

/** A command that reads what it wrote, and then ends, checks something. */
function isJob(trial: Trial, setup: Setup): boolean {
  trial.traffic.follow();
  return trial.traffic.fetched.size === 0 && mayBeProducer(trial, setup);
}

/** Without an earlier run, nobody knows how long the command takes. So it has time as long as it does or prints something. */
function endOfFirst(trial: Trial, setup: Setup, elapsedMs: number): End | undefined {
  const { stuckMs } = setup;
  const { traffic } = trial;
  const idleMs = traffic.idleMs();
  if (idleMs > QUIET * stuckMs && mayBeProducer(trial, setup)) return 'done';
  if (traffic.writingMs > MOST * stuckMs && mayBeProducer(trial, setup)) throw stillWrites(elapsedMs);
  if (trial.silentMs() > (traffic.fetched.size > 0 ? MOST : MOST_SILENT) * stuckMs) return 'stuck';
  return idleMs > stuckMs && isReported(trial.output) ? 'stuck' : undefined;
}

function endOfTests(trial: Trial, setup: Setup, quiet: Quiet, elapsedMs: number): End | undefined {
  const idleMs = trial.traffic.idleMs();
  if (elapsedMs < LATE_TIMES * quiet.durationMs) return undefined;
  if (idleMs > setup.stuckMs) return 'stuck';
  if (idleMs > FAILED_IDLE_MS && isReported(trial.output) && !hasPassed(trial.output)) return 'stuck';
  if (elapsedMs < (MOST + 1) * stuckMsOf(setup, quiet)) return undefined;
  throw new Error(
    `the command still works after ${secondsOf(elapsedMs)}; without an event it takes ${secondsOf(quiet.durationMs)}`,
  );
}

async function endOfRelay(
  trial: Trial,
  setup: Setup,
  quiet: Quiet,
  results: Results,
  elapsedMs: number,
): Promise<End | undefined> {
  if (trial.hasGivenUp) return 'stuck';
  const { traffic } = trial;
  const idleMs = traffic.idleMs();
  const stuckMs = stuckMsOf(setup, quiet);
  // Missing records may still come: a relay may wait until the locks of the process before it have expired.
  if (idleMs > stuckMs) {
    if (traffic.requests.length === 0) throw new Error(`the application has not connected within ${secondsOf(elapsedMs)}`);
    return 'done';
  }
  if (elapsedMs > (MOST + 1) * stuckMs) throw stillWrites(elapsedMs);
  if (!traffic.isConnected || idleMs < Math.max(setup.settledMs, 2 * quiet.longestPauseMs)) return undefined;
  return (await results.look()) && results.isComplete ? 'done' : undefined;
}

const stillWrites = (elapsedMs: number): Error =>
  new Error(
    `the application still writes after ${secondsOf(elapsedMs)}, so that its runs cannot be compared. ` +
      'Give it a fixed amount of work, for example with --between',
  );
