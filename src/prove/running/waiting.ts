/**
 * Decides when a service is done, and when it is stuck, from what the broker sees: commits,
 * fetches, rebalances and open transactions. Time does not count while the service starts or its
 * group rebalances. `baselineStats` describe the runs without injected faults, and are undefined in
 * the first of them.
 */
import { type Backlog, includesSubscription } from './backlog.ts';
import { sumLag } from './lag.ts';
import { ResultsMonitor } from './results.ts';
import type { BaselineStats, RunResult } from './run.ts';
import type { ProofSetup } from '../setup.ts';
import type { ApplicationTrialRun } from './trial.ts';

const POLL_INTERVAL_MS = 50;
/**
 * At most this much of one poll counts as stalled time. A longer poll shows a busy machine, on
 * which the service is slow as well.
 */
const MAX_COUNTED_POLL_MS = 200;
/** A service that has committed its input so far counts as caught up after this idle time. */
const CAUGHT_UP_IDLE_MS = 300;
/**
 * How long to wait for results that are written after their commit, as a multiple of
 * `settleTimeMs`.
 */
const LATE_RESULTS_WAIT_FACTOR = 5;
/**
 * Timeouts as multiples of `stuckTimeoutMs`: the idle time after which a service that does not
 * commit counts as done, and the limit for a service that keeps starting, rebalancing or writing
 * without a commit.
 */
const IDLE_TIMEOUT_FACTOR = 1 / 4;
const RUN_TIMEOUT_FACTOR = 3;
const MS_PER_SECOND = 1000;

export const formatWholeSeconds = (ms: number): string => `${Math.round(ms / MS_PER_SECOND)} s`;

/**
 * The time without progress after which the application counts as stuck. It grows with the duration
 * of a run without injected faults.
 */
export const computeNoProgressTimeoutMs = (
  { stuckTimeoutMs }: ProofSetup,
  baselineStats: BaselineStats | undefined,
): number => Math.max(stuckTimeoutMs, 2 * (baselineStats?.durationMs ?? 0));

interface ServiceStatus {
  readonly backlog: Backlog;
  /** The time since the service last did anything. */
  readonly idleMs: number;
  /** The time since the service last committed a higher offset. */
  readonly stalledMs: number;
  /** Whether the service has committed everything that it reads. */
  readonly isDrained: boolean;
  /** Whether nothing but a commit of the input seems to be missing. */
  readonly isOnlyCommitPending: boolean;
}

/**
 * Yields the service's status after each poll, except while it starts or rebalances. Ends when
 * `shouldStop` returns true, or when the service has used up its restarts. Throws an Error if a
 * start or a rebalance does not end.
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

    // Reuses a recent backlog while the service is idle, because measuring it takes many requests.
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
  // Does not wait for a group's first commit in a topic if the runs without faults had none there.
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
 * Pass this as `shouldStop` to make `waitUntilCaughtUp` wait for a commit. It never stops the wait
 * itself, but if any `shouldStop` is given, writes alone do not count as having caught up.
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
  const { settleTimeMs, stuckTimeoutMs } = setup;
  const maxStallMs =
    baselineStats === undefined
      ? stuckTimeoutMs
      : Math.max(IDLE_TIMEOUT_FACTOR * stuckTimeoutMs, baselineStats.durationMs);

  const minIdleMs = Math.max(settleTimeMs, 2 * (baselineStats?.longestPauseMs ?? 0));
  // Writes alone do not show that the service has caught up if the broker cannot see its results
  // (`--check`), if a fault may be waiting for a commit, or if a state store keeps results until a
  // commit.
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

/**
 * Whether a commit can still be expected. In the first run, any member may commit rarely. Later
 * runs expect commits only once the input has one.
 */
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

    // Complete results end the wait without a commit, which may be rare. But the rows of `--check`
    // have to be stable first, because the broker would not see them being written twice.
    const areRowsStable = setup.runCheckCommand === undefined || unchangedForMs > 0;
    const isInactive = isOnlyCommitPending && idleMs >= minIdleMs && areRowsStable;
    if (isComplete && (isDrained || isInactive || isStalled)) return undefined;

    // Keeps waiting while the service recovers from an outage, or results that are only late would
    // count as lost.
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
  // The service has used up its restarts. It is still done if it has committed everything and
  // always exited with 0, because a service may exit whenever it has nothing to do.
  const isDone =
    backlog.hasCommittedInput &&
    sumLag(backlog) === 0 &&
    trial.exits.every(({ exitCode }) => exitCode === 0);
  return isDone ? undefined : backlog.lagByPartition;
}
