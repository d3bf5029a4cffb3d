/**
 * Decides when a service is done, and when it is stuck. The broker's view decides: commits, fetches, rebalances and open
 * transactions. Time only counts while the service could work.
 */
import { type Backlog, includesReader } from './backlog.ts';
import { totalOf } from './lag.ts';
import { Results } from './results.ts';
import type { Quiet, Run } from './run.ts';
import type { Setup } from './setup.ts';
import type { Trial } from './trial.ts';

const TICK_MS = 50;
/** A tick that takes longer shows a busy machine, on which the service is slow as well. The rest of it does not count. */
const LONGEST_TICK_MS = 200;
/** A service that has committed a part of its input gets the next one after this time. */
const CAUGHT_UP_MS = 300;
/** In multiples of `settledMs`: the time for results that are written after their commit. */
const LATE_RESULTS = 5;
/** In multiples of `stuckMs`: the time for a service that shows nothing but its writes, and the time after which a run ends. */
const SHORT = 1 / 4;
const MOST = 3;
const MS_PER_SECOND = 1000;

export const secondsOf = (ms: number): string => `${Math.round(ms / MS_PER_SECOND)} s`;

/** Grows with the time that the application takes without an event. */
export const stuckMsOf = ({ stuckMs }: Setup, quiet: Quiet | undefined): number =>
  Math.max(stuckMs, 2 * (quiet?.durationMs ?? 0));

interface Look {
  readonly backlog: Backlog;
  /** The time since the service last did anything. */
  readonly idleMs: number;
  /** The time since it last committed a higher offset. */
  readonly stalledMs: number;
  /** Whether it has committed everything that it reads. */
  readonly isDrained: boolean;
  /** Whether nothing but a commit of the input seems to be missing. */
  readonly isAtRest: boolean;
}

/**
 * Looks at the service again and again, except while it starts or rebalances. Ends when `isOver`, or when the service has
 * given up. Throws an Error if a start or a rebalance does not end.
 */
async function* looksAt(
  trial: Trial,
  setup: Setup,
  quiet: Quiet | undefined,
  isOver = (): boolean => false,
): AsyncGenerator<Look> {
  const { clock } = setup;
  const { traffic } = trial;
  let commits = traffic.commits.length;
  let stalledMs = 0;
  let blockedMs = 0;
  let lookedMs = clock.monotonic();
  let askedMs = 0;
  let backlog: Backlog | undefined;
  for (;;) {
    await trial.pause(TICK_MS);
    if (isOver() || trial.hasGivenUp) return;
    // The backlog takes many requests, and seldom changes while the service does nothing.
    const ageMs = clock.monotonic() - askedMs;
    if (backlog === undefined || ageMs > CAUGHT_UP_MS || traffic.idleMs() < ageMs + TICK_MS) {
      askedMs = clock.monotonic();
      backlog = await trial.backlog();
    }
    const elapsedMs = clock.monotonic() - lookedMs;
    lookedMs += elapsedMs;
    const idleMs = traffic.idleMs();
    if (traffic.commits.length > commits) stalledMs = 0;
    commits = traffic.commits.length;
    const obstacle = obstacleOf(trial, backlog);
    if (obstacle !== undefined) {
      setup.progress(obstacle);
      traffic.worked();
      blockedMs += elapsedMs;
      if (blockedMs > MOST * stuckMsOf(setup, quiet)) throw new Error(`after ${secondsOf(blockedMs)}, ${obstacle}`);
      continue;
    }
    stalledMs += Math.min(elapsedMs, LONGEST_TICK_MS);
    const left = totalOf(backlog);
    setup.progress(left > 0 ? `records that are not committed: ${left}` : 'waiting for the last results');
    const awaited = backlog.newReaders.filter((one) => quiet === undefined || includesReader(quiet.readers, one));
    const isBusy = backlog.hasOwnRecords || backlog.hasOpenTransaction || awaited.some(({ topic }) => !trial.isInput(topic));
    const isDrained = backlog.isCommitting && left === 0 && awaited.length === 0 && !isBusy;
    const isAtRest = !isBusy && (backlog.memberCount > 0 || quiet?.hasMembers !== true);
    yield { backlog, idleMs, stalledMs, isDrained, isAtRest };
  }
}

function obstacleOf(trial: Trial, { isRebalancing }: Backlog): string | undefined {
  if (!trial.readsInput) return 'the application has been started again, and does not read yet';
  return isRebalancing ? 'the group is still rebalancing' : undefined;
}

export const UNTIL_COMMITTED = (): boolean => false;

/** Waits until the service has processed the input that it has got so far, or until `isOver`. Returns false if it has stalled. */
export async function catchUp(trial: Trial, setup: Setup, quiet: Quiet | undefined, isOver?: () => boolean): Promise<boolean> {
  const { settledMs, stuckMs } = setup;
  const mostMs = quiet === undefined ? stuckMs : Math.max(SHORT * stuckMs, quiet.durationMs);
  // Rows do not show at the broker, a state store may keep results until a commit, and a fault may wait for a commit.
  const needsCommit = setup.check !== undefined || isOver !== undefined || quiet?.hasState === true;
  for await (const { backlog, idleMs, stalledMs, isDrained, isAtRest } of looksAt(trial, setup, quiet, isOver)) {
    if (isDrained && idleMs > CAUGHT_UP_MS) return true;
    if (stalledMs > mostMs) return !backlog.isCommitting;
    if (idleMs < Math.max(settledMs, 2 * (quiet?.longestPauseMs ?? 0)) || !isAtRest) continue;
    if (trial.hasWrittenSinceInput && !needsCommit) return true;
    if (!mayCommit(backlog, quiet) && idleMs > SHORT * stuckMs) return true;
  }
  return !trial.hasGivenUp;
}

/** Members may commit rarely. Whether they ever do is only known after the first run. */
const mayCommit = ({ isCommitting, memberCount }: Backlog, quiet: Quiet | undefined): boolean =>
  isCommitting || (quiet === undefined && memberCount > 0);

/**
 * Waits until the service has finished. Returns the records that it never commits if it is stuck. Throws an Error if the time
 * runs out while it still works.
 */
export async function finish(trial: Trial, setup: Setup, quiet: Quiet | undefined): Promise<Run['stuckAt']> {
  const { settledMs } = setup;
  const stuckMs = stuckMsOf(setup, quiet);
  const pauseMs = 2 * (quiet?.longestPauseMs ?? 0);
  const results = new Results(trial, setup, quiet);
  for await (const { backlog, idleMs, stalledMs, isDrained, isAtRest } of looksAt(trial, setup, quiet)) {
    const isLate = stalledMs > stuckMs;
    if ((idleMs < settledMs && !isLate) || !(await results.look())) continue;
    const { isComplete, isExcessive, steadyMs } = results;
    // A service that commits rarely need not be waited for. But its rows may still double, which the broker does not see.
    const isCalm = isAtRest && idleMs >= pauseMs && (setup.check === undefined || steadyMs > 0);
    if (isComplete && (isDrained || isCalm || isLate)) return undefined;
    const calmMs = Math.min(idleMs, steadyMs + settledMs);
    if (isDrained && steadyMs > 0 && calmMs >= Math.max(LATE_RESULTS * settledMs, pauseMs)) return undefined;
    if (!mayCommit(backlog, quiet) && calmMs >= Math.max(SHORT * setup.stuckMs, pauseMs)) return undefined;
    if (!isLate) continue;
    if (steadyMs >= SHORT * setup.stuckMs || isExcessive || isDrained) return totalOf(backlog) > 0 ? backlog.behind : undefined;
    if (stalledMs > MOST * stuckMs)
      throw new Error(`the application still writes, but has committed nothing for ${secondsOf(stalledMs)}`);
  }
  const backlog = await trial.backlog();
  // A service may end by itself whenever it has nothing to do.
  const isDone = backlog.isCommitting && totalOf(backlog) === 0 && trial.exits.every(({ status }) => status === 0);
  return isDone ? undefined : backlog.behind;
}
