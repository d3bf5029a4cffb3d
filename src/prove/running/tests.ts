/**
 * Runs a command that gets no input, and injects the faults of a plan (strikes). The command is a
 * test suite or a producer. A producer that ends by itself is a `job`, and one that runs for ever
 * is a `relay`.
 */
import { carryOutStrike } from '../events/events.ts';
import { installStrikeFault, type StrikePlan } from '../events/plan.ts';
import { GROUP_MEMBERSHIP_APIS } from './requests.ts';
import { ResultsMonitor } from './results.ts';
import { type BaselineStats, type RunResult, collectRunResult } from './run.ts';
import type { ProofSetup } from '../setup.ts';
import { haveTestsPassed, hasTestResults } from '../reporting/test-output.ts';
import { ApplicationTrialRun } from './trial.ts';
import { UnfinishedRunError } from './unfinished-run.ts';
import { formatWholeSeconds, computeNoProgressTimeoutMs } from './waiting.ts';

const POLL_INTERVAL_MS = 50;
/**
 * A command is not checked for being stuck until it has run this many times as long as without
 * faults.
 */
const OVERDUE_DURATION_FACTOR = 2;
/**
 * The short idle timeout after a test has failed, which already decides the run. It does not apply
 * after passed tests, because others may still be waiting.
 */
const IDLE_TIMEOUT_AFTER_FAILURE_MS = 3000;
/**
 * Timeouts as multiples of `stuckTimeoutMs`: the time without writes after which a producer is
 * done, the base for the time limits of a run, and the time for which a command that has not read
 * anything may be silent, because it may compile something first.
 */
const PRODUCER_IDLE_FACTOR = 1 / 4;
const RUN_TIMEOUT_FACTOR = 2;
const SILENT_STARTUP_TIMEOUT_FACTOR = 10;

/** Why a run has ended. `done`: a producer has stopped writing, but its process stays. */
type EndReason = 'exited' | 'done' | 'stuck';

export async function runTests(
  setup: ProofSetup,
  runName: string,
  baselineStats?: BaselineStats,
  plan?: StrikePlan,
): Promise<RunResult> {
  const { clock } = setup;
  const trial = await ApplicationTrialRun.open(setup, runName);

  try {
    trial.isExpectedToExit = baselineStats?.kind !== 'relay';
    await trial.captureInitialState(baselineStats?.checkPrintsRowsBeforeInput);
    const strikeIfHit =
      plan === undefined || baselineStats === undefined
        ? undefined
        : installStrikes(trial, setup, baselineStats, plan);

    const results = new ResultsMonitor(trial, setup, baselineStats);
    let startedMs = clock.monotonic();

    const detectEnd = async (): Promise<EndReason | undefined> => {
      const elapsedMs = clock.monotonic() - startedMs;
      if (baselineStats?.kind === 'relay') {
        return detectRelayEnd(trial, setup, baselineStats, results, elapsedMs);
      }
      if (!trial.isRunning) return 'exited';
      return baselineStats === undefined
        ? detectFirstRunEnd(trial, setup, elapsedMs)
        : detectTestRunEnd(trial, setup, baselineStats, elapsedMs);
    };

    trial.start();
    let endReason: EndReason | undefined;
    while (endReason === undefined) {
      await trial.sleep(POLL_INTERVAL_MS);
      setup.reportProgress(
        trial.isExpectedToExit
          ? 'waiting until the command ends'
          : 'waiting until the application stops writing',
      );

      const hasStruck = await strikeIfHit?.();
      if (hasStruck === true) startedMs = clock.monotonic();

      // Restarts a failed job, as its scheduler would. Only the second start shows whether records
      // are lost.
      const hasJobFailed =
        baselineStats?.kind === 'job' && !trial.isRunning && trial.exits.at(-1)?.exitCode !== 0;
      if (hasJobFailed && !trial.hasExhaustedRestarts) {
        await trial.restartApplication();
        startedMs = clock.monotonic();
      }

      endReason = await detectEnd();
    }

    if (endReason === 'done') trial.isExpectedToExit = false;
    const isRelay = baselineStats?.kind === 'relay' || endReason === 'done';
    const mayBeJob = endReason === 'exited' || baselineStats?.kind === 'job';
    const isProducer = isRelay || (mayBeJob && isJob(trial, setup));

    // A command without input has no lag, so an empty map marks it as stuck.
    const stuckLag = new Map<string, number>();
    const remainingLag = endReason === 'stuck' ? stuckLag : undefined;
    const run = await collectRunResult(trial, clock.monotonic() - startedMs, remainingLag);

    const hasEndedEarly =
      endReason === 'done' && baselineStats?.lacksLastRecord?.(run.outputs) === true;
    if (!hasEndedEarly) return { ...run, isProducer };

    // Copies the observations, so that the signal of the following restart does not count as part
    // of the event.
    const observations = { ...run.observations, signals: [...run.observations.signals] };
    const isStuck = await writesAfterRestart(trial);
    return { ...run, isProducer, observations, remainingLag: isStuck ? stuckLag : undefined };
  } catch (error) {
    throw new UnfinishedRunError(error, trial.exits);
  } finally {
    await trial.close();
  }
}

/**
 * Restarts a silent relay, and returns whether it writes again. A relay that hangs still has its
 * records and then writes them, unlike one that has dropped them.
 */
async function writesAfterRestart(trial: ApplicationTrialRun): Promise<boolean> {
  const { traffic, setup } = trial;
  setup.reportProgress('waiting whether a new process writes the missing records');
  await trial.kill();
  await trial.restartApplication();

  const previousWriteCount = traffic.writeCount;
  while (traffic.getIdleMs() < setup.stuckTimeoutMs && traffic.writeCount === previousWriteCount) {
    await trial.sleep(POLL_INTERVAL_MS);
  }
  return traffic.writeCount > previousWriteCount;
}

/**
 * Sets the faults of a plan. Returns a function that carries out the strikes that have hit, and
 * says whether there were any. The command chooses its own pace, so all faults are set at once.
 */
function installStrikes(
  trial: ApplicationTrialRun,
  { clock }: ProofSetup,
  baselineStats: BaselineStats,
  { event, strikes }: StrikePlan,
): () => Promise<boolean> {
  const pendingFaultByStrike = new Map(
    strikes.map((strike) => [
      strike,
      installStrikeFault(trial, event, strike, baselineStats, strike.startWorkFraction),
    ]),
  );
  trial.attemptedStrikeCount = strikes.length;

  return async () => {
    const previousPendingCount = pendingFaultByStrike.size;
    for (const [strike, fault] of pendingFaultByStrike) {
      if (fault?.isHit() !== true) continue;

      pendingFaultByStrike.delete(strike);
      trial.strikeHits.push({ strike, timeMs: clock.now(), hit: fault.brokerFault?.hits[0] });
      await carryOutStrike(event, strike, {
        trial,
        baselineStats,
        strikePoint: strike.strikePoint,
        recordsBefore: [],
        recordsAfter: [],
        release: () => fault.release(),
      });
      fault.remove();
    }

    return pendingFaultByStrike.size < previousPendingCount;
  };
}

/** Whether the command writes records, and nothing shows that it is a test or a consumer. */
function mayBeProducer(
  { traffic, outputTail }: ApplicationTrialRun,
  { isTestCommand }: ProofSetup,
): boolean {
  if (isTestCommand || traffic.writeCount === 0) return false;

  const isGroupMember = traffic.requests.some(({ api }) => GROUP_MEMBERSHIP_APIS.includes(api));
  return !isGroupMember && !hasTestResults(outputTail);
}

/**
 * Whether the command is a producer that ends by itself. A command that fetches does not count: if
 * it reads what it wrote and then ends, it is checking something, like a test.
 */
function isJob(trial: ApplicationTrialRun, setup: ProofSetup): boolean {
  trial.traffic.processNewRequests();
  return trial.traffic.fetchedPartitions.size === 0 && mayBeProducer(trial, setup);
}

/**
 * Detects the end of the first run, for which no earlier run gives a duration. A command that only
 * produces is done after a long idle time, and causes an Error if it keeps writing for too long. A
 * command is stuck if it neither works nor prints for a long time, or if it stays idle after
 * printing test results.
 */
function detectFirstRunEnd(
  trial: ApplicationTrialRun,
  setup: ProofSetup,
  elapsedMs: number,
): EndReason | undefined {
  const { stuckTimeoutMs } = setup;
  const { traffic } = trial;
  const idleMs = traffic.getIdleMs();

  if (idleMs > PRODUCER_IDLE_FACTOR * stuckTimeoutMs && mayBeProducer(trial, setup)) return 'done';
  if (
    traffic.firstToLastWriteMs > RUN_TIMEOUT_FACTOR * stuckTimeoutMs &&
    mayBeProducer(trial, setup)
  ) {
    throw createStillWritingError(elapsedMs);
  }

  const silentMs = trial.getMsSinceWorkOrOutput();
  const hasFetched = traffic.fetchedPartitions.size > 0;
  const timeoutFactor = hasFetched ? RUN_TIMEOUT_FACTOR : SILENT_STARTUP_TIMEOUT_FACTOR;
  if (silentMs > timeoutFactor * stuckTimeoutMs) return 'stuck';

  return idleMs > stuckTimeoutMs && hasTestResults(trial.outputTail) ? 'stuck' : undefined;
}

function detectTestRunEnd(
  trial: ApplicationTrialRun,
  setup: ProofSetup,
  baselineStats: BaselineStats,
  elapsedMs: number,
): EndReason | undefined {
  const idleMs = trial.traffic.getIdleMs();
  if (elapsedMs < OVERDUE_DURATION_FACTOR * baselineStats.durationMs) return undefined;
  if (trial.outage.isRecovering) return undefined;
  if (idleMs > setup.stuckTimeoutMs) return 'stuck';

  const hangsAfterFailure =
    idleMs > IDLE_TIMEOUT_AFTER_FAILURE_MS &&
    hasTestResults(trial.outputTail) &&
    !haveTestsPassed(trial.outputTail);
  if (hangsAfterFailure) return 'stuck';

  const runTimeoutMs = (RUN_TIMEOUT_FACTOR + 1) * computeNoProgressTimeoutMs(setup, baselineStats);
  if (elapsedMs < runTimeoutMs) return undefined;
  throw new Error(
    `the command still works after ${formatWholeSeconds(elapsedMs)}; without an event it takes ${formatWholeSeconds(baselineStats.durationMs)}`,
  );
}

async function detectRelayEnd(
  trial: ApplicationTrialRun,
  setup: ProofSetup,
  baselineStats: BaselineStats,
  results: ResultsMonitor,
  elapsedMs: number,
): Promise<EndReason | undefined> {
  if (trial.hasExhaustedRestarts) return 'stuck';

  const { traffic } = trial;
  const idleMs = traffic.getIdleMs();
  const stuckTimeoutMs = computeNoProgressTimeoutMs(setup, baselineStats);

  // Waits for the whole stuck timeout before it gives up on missing records, because a relay may
  // wait until the locks of the previous process have expired.
  if (idleMs > stuckTimeoutMs && !trial.outage.isRecovering) {
    if (traffic.requests.length === 0) {
      throw new Error(`the application has not connected within ${formatWholeSeconds(elapsedMs)}`);
    }
    return 'done';
  }

  if (elapsedMs > (RUN_TIMEOUT_FACTOR + 1) * Math.max(stuckTimeoutMs, setup.outageMs)) {
    throw createStillWritingError(elapsedMs);
  }

  const minIdleMs = Math.max(setup.settleTimeMs, 2 * baselineStats.longestPauseMs);
  if (!traffic.isConnected || idleMs < minIdleMs) return undefined;

  const hasPolled = await results.poll();
  return hasPolled && results.isComplete ? 'done' : undefined;
}

const createStillWritingError = (elapsedMs: number): Error =>
  new Error(
    `the application still writes after ${formatWholeSeconds(elapsedMs)}, so that its runs cannot be compared. ` +
      'Give it a fixed amount of work, for example with --between',
  );
