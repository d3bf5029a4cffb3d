/**
 * Decides when a service is done, and when it is stuck. The broker's view decides: commits,
 * fetches, rebalances and open transactions. Time only counts while the service could work.
 */
import { type Backlog, includesSubscription } from './backlog.ts';
import { sumLag } from './lag.ts';
import { ResultsMonitor } from './results.ts';
import type { BaselineStats, RunResult } from './run.ts';
import type { ProofSetup } from '../setup.ts';
import type { ApplicationTrialRun } from './trial.ts';

const POLL_INTERVAL_MS = 50;
/**
 * A tick that takes longer shows a busy machine, on which the service is slow as well. The rest of
 * it does not count.
 */
const MAX_COUNTED_POLL_MS = 200;
/** A service that has committed a part of its input gets the next one after this time. */
const CAUGHT_UP_IDLE_MS = 300;
/** In multiples of `settleTimeMs`: the time for results that are written after their commit. */
const LATE_RESULTS_WAIT_FACTOR = 5;
/**
 * In multiples of `stuckTimeoutMs`: the time for a service that shows nothing but its writes, and
 * the time after which a run ends.
 */
const IDLE_TIMEOUT_FACTOR = 1 / 4;
const RUN_TIMEOUT_FACTOR = 3;
const MS_PER_SECOND = 1000;

export const formatWholeSeconds = (ms: number): string => `${Math.round(ms / MS_PER_SECOND)} s`;

/** Grows with the time that the application takes without an event. */
export const computeNoProgressTimeoutMs = (
  { stuckTimeoutMs }: ProofSetup,
  baselineStats: BaselineStats | undefined,
): number => Math.max(stuckTimeoutMs, 2 * (baselineStats?.durationMs ?? 0));

interface ServiceStatus {
  readonly backlog: Backlog;
  /** The time since the service last did anything. */
  readonly idleMs: number;
  /** The time since it last committed a higher offset. */
  readonly stalledMs: number;
  /** Whether it has committed everything that it reads. */
  readonly isDrained: boolean;
  /** Whether nothing but a commit of the input seems to be missing. */
  readonly isOnlyCommitPending: boolean;
}

/**
 * Looks at the service again and again, except while it starts or rebalances. Ends when
 * `shouldStop`, or when the service has given up. Throws an Error if a start or a rebalance does
 * not end.
 */
async function* pollServiceStatus(
  trial: ApplicationTrialRun,
  setup: ProofSetup,
  baselineStats: BaselineStats | undefined,
  shouldStop = (): boolean => false,
): AsyncGenerator<ServiceStatus> {
  const { clock } = setup;
  const { traffic } = trial;

  let commitCount = traffic.commits.length;
  let stalledMs = 0;
  let blockedMs = 0;
  let lastPollMs = clock.monotonic();
  let backlogMeasuredAtMs = 0;
  let backlog: Backlog | undefined;

  for (;;) {
    await trial.sleep(POLL_INTERVAL_MS);
    if (shouldStop() || trial.hasExhaustedRestarts) return;

    // The backlog takes many requests, and seldom changes while the service does nothing.
    const ageMs = clock.monotonic() - backlogMeasuredAtMs;
    if (
      backlog === undefined ||
      ageMs > CAUGHT_UP_IDLE_MS ||
      traffic.getIdleMs() < ageMs + POLL_INTERVAL_MS
    ) {
      backlogMeasuredAtMs = clock.monotonic();
      backlog = await trial.measureBacklog();
    }

    const elapsedMs = clock.monotonic() - lastPollMs;
    lastPollMs += elapsedMs;
    const idleMs = traffic.getIdleMs();
    if (traffic.commits.length > commitCount) stalledMs = 0;
    commitCount = traffic.commits.length;

    const blockedReason = findBlockedReason(trial, backlog);
    if (blockedReason !== undefined) {
      setup.reportProgress(blockedReason);
      traffic.markActivity();
      blockedMs += elapsedMs;
      if (blockedMs > RUN_TIMEOUT_FACTOR * computeNoProgressTimeoutMs(setup, baselineStats)) {
        throw new Error(`after ${formatWholeSeconds(blockedMs)}, ${blockedReason}`);
      }
      continue;
    }

    stalledMs += Math.min(elapsedMs, MAX_COUNTED_POLL_MS);
    const totalLag = sumLag(backlog);
    setup.reportProgress(
      totalLag > 0 ? `records that are not committed: ${totalLag}` : 'waiting for the last results',
    );

    yield { backlog, idleMs, stalledMs, ...assessBacklog(backlog, trial, baselineStats) };
  }
}

function assessBacklog(
  backlog: Backlog,
  trial: ApplicationTrialRun,
  baselineStats: BaselineStats | undefined,
): Pick<ServiceStatus, 'isDrained' | 'isOnlyCommitPending'> {
  // A commit that never came without an event is not waited for.
  const pendingSubscriptions = backlog.uncommittedSubscriptions.filter(
    (subscription) =>
      baselineStats === undefined ||
      includesSubscription(baselineStats.subscriptions, subscription),
  );

  const isBusy =
    backlog.hasLagInNonInputTopics ||
    backlog.hasOpenTransaction ||
    pendingSubscriptions.some(({ topic }) => !trial.isInputTopic(topic));
  if (isBusy) return { isDrained: false, isOnlyCommitPending: false };

  return {
    isDrained:
      backlog.hasCommittedInput && sumLag(backlog) === 0 && pendingSubscriptions.length === 0,
    isOnlyCommitPending: backlog.memberCount > 0 || baselineStats?.hasMembers !== true,
  };
}

function findBlockedReason(
  trial: ApplicationTrialRun,
  { isRebalancing }: Backlog,
): string | undefined {
  if (trial.isStarting) return 'the application has been started again, and does not read yet';
  return isRebalancing ? 'the group is still rebalancing' : undefined;
}

/** Waits until the service neither starts nor rebalances. */
export async function waitUntilRebalanced(
  trial: ApplicationTrialRun,
  baselineStats: BaselineStats,
): Promise<void> {
  await pollServiceStatus(trial, trial.setup, baselineStats).next();
}

/**
 * A `shouldStop` for `waitUntilCaughtUp` that never stops. With any `shouldStop`, writes alone do
 * not end the wait.
 */
export const UNTIL_COMMITTED = (): boolean => false;

/**
 * Waits until the service has processed the input that it has got so far, or until `shouldStop`.
 * Returns false if it has stalled.
 */
export async function waitUntilCaughtUp(
  trial: ApplicationTrialRun,
  setup: ProofSetup,
  baselineStats: BaselineStats | undefined,
  shouldStop?: () => boolean,
): Promise<boolean> {
  // A service that has read everything is done after `settleTimeMs` without writes and commits.
  const { settleTimeMs, stuckTimeoutMs } = setup;
  const maxStallMs =
    baselineStats === undefined
      ? stuckTimeoutMs
      : Math.max(IDLE_TIMEOUT_FACTOR * stuckTimeoutMs, baselineStats.durationMs);

  const minIdleMs = Math.max(settleTimeMs, 2 * (baselineStats?.longestPauseMs ?? 0));
  // The user's check command prints the results outside Kafka, such as database rows.
  // Rows do not show at the broker, a state store may keep results until a commit, and a fault may
  // wait for a commit.
  const needsCommit =
    setup.runCheckCommand !== undefined ||
    shouldStop !== undefined ||
    baselineStats?.hasStateTopics === true;

  for await (const status of pollServiceStatus(trial, setup, baselineStats, shouldStop)) {
    const { backlog, idleMs, stalledMs, isDrained, isOnlyCommitPending } = status;
    if (isDrained && idleMs > CAUGHT_UP_IDLE_MS) return true;
    if (stalledMs > maxStallMs && !trial.outage.isRecovering) return !backlog.hasCommittedInput;
    if (idleMs < minIdleMs || !isOnlyCommitPending) continue;

    if (trial.hasWrittenSinceInput && !needsCommit) return true;
    if (!mayCommit(backlog, baselineStats) && idleMs > IDLE_TIMEOUT_FACTOR * stuckTimeoutMs) {
      return true;
    }
  }

  return !trial.hasExhaustedRestarts;
}

/** Members may commit rarely. Whether they ever do is only known after the first run. */
const mayCommit = (
  { hasCommittedInput, memberCount }: Backlog,
  baselineStats: BaselineStats | undefined,
): boolean => hasCommittedInput || (baselineStats === undefined && memberCount > 0);

/**
 * Waits until the service has finished. Returns the records that it never commits if it is stuck.
 * Throws an Error if the time runs out while it still works.
 */
export async function waitUntilServiceFinished(
  trial: ApplicationTrialRun,
  setup: ProofSetup,
  baselineStats: BaselineStats | undefined,
): Promise<RunResult['remainingLag']> {
  const { settleTimeMs } = setup;
  const stuckTimeoutMs = computeNoProgressTimeoutMs(setup, baselineStats);
  const minIdleMs = 2 * (baselineStats?.longestPauseMs ?? 0);
  const idleTimeoutMs = IDLE_TIMEOUT_FACTOR * setup.stuckTimeoutMs;
  const lateResultsWaitMs = Math.max(LATE_RESULTS_WAIT_FACTOR * settleTimeMs, minIdleMs);
  const waitWithoutCommitsMs = Math.max(idleTimeoutMs, minIdleMs);
  const results = new ResultsMonitor(trial, setup, baselineStats);

  for await (const status of pollServiceStatus(trial, setup, baselineStats)) {
    const { backlog, idleMs, stalledMs, isDrained, isOnlyCommitPending } = status;
    const isStalled = stalledMs > stuckTimeoutMs;
    if (idleMs < settleTimeMs && !isStalled) continue;

    const hasPolled = await results.poll();
    if (!hasPolled) continue;
    const { isComplete, isFarAboveBaselineCount, unchangedForMs } = results;

    // A service that commits rarely need not be waited for. But its rows may still double, which
    // the broker does not see.
    const areRowsStable = setup.runCheckCommand === undefined || unchangedForMs > 0;
    const isInactive = isOnlyCommitPending && idleMs >= minIdleMs && areRowsStable;
    if (isComplete && (isDrained || isInactive || isStalled)) return undefined;

    // Results may still be missing. Without this wait, those that are only late would count as
    // lost.
    if (trial.outage.isRecovering) continue;
    const inactiveMs = Math.min(idleMs, unchangedForMs + settleTimeMs);
    if (isDrained && unchangedForMs > 0 && inactiveMs >= lateResultsWaitMs) return undefined;
    if (!mayCommit(backlog, baselineStats) && inactiveMs >= waitWithoutCommitsMs) return undefined;

    if (!isStalled) continue;
    if (unchangedForMs >= idleTimeoutMs || isFarAboveBaselineCount || isDrained) {
      return sumLag(backlog) > 0 ? backlog.lagByPartition : undefined;
    }
    if (stalledMs > RUN_TIMEOUT_FACTOR * stuckTimeoutMs) {
      throw new Error(
        `the application still writes, but has committed nothing for ${formatWholeSeconds(stalledMs)}`,
      );
    }
  }

  const backlog = await trial.measureBacklog();
  // A service may end by itself whenever it has nothing to do.
  const isDone =
    backlog.hasCommittedInput &&
    sumLag(backlog) === 0 &&
    trial.exits.every(({ exitCode }) => exitCode === 0);
  return isDone ? undefined : backlog.lagByPartition;
}
