/** Decides which suites of a release run at the same time. */
import { availableParallelism } from 'node:os';
import type { Suite, SuiteCost } from './plan.ts';

export interface Capacity {
  readonly cores: number;
  readonly maxJobs: number;
}

/** The suite that builds the files in build/release. */
export const PACKAGING_SUITE_ID = 'make/release';

const UNKNOWN_COST: SuiteCost = { seconds: 180, cpuSeconds: 120 };
/** Above this share of the cores, a further suite would mostly slow the others, until their timeouts expire. */
const BUSY_SHARE = 0.85;

export function readCapacity(): Capacity {
  const cores = availableParallelism();
  const jobs = process.env['JOBS'];
  if (jobs === undefined) return { cores, maxJobs: 2 * cores + 1 };
  if (Number(jobs) >= 1) return { cores, maxJobs: Number(jobs) };
  throw new Error(`JOBS is "${jobs}"; use a number above 0`);
}

function costOf({ releaseCost, seconds, cpuSeconds }: Suite): SuiteCost {
  return releaseCost ?? (seconds === undefined || cpuSeconds === undefined ? UNKNOWN_COST : { seconds, cpuSeconds });
}

function countBusyCores(suites: readonly Suite[]): number {
  return suites.map(costOf).reduce((sum, { seconds, cpuSeconds }) => sum + cpuSeconds / Math.max(1, seconds), 0);
}

/**
 * `make release` comes first, because other suites need its packages. Long suites follow, so that short ones
 * fill the end. Those that run alone come last, so that the machine has to become idle only once.
 */
export function orderSuites(suites: readonly Suite[]): Suite[] {
  const otherSuites = suites.filter(({ id }) => id !== PACKAGING_SUITE_ID);
  return [
    ...suites.filter(({ id }) => id === PACKAGING_SUITE_ID),
    ...otherSuites.filter(({ isAlone }) => !isAlone).sort((a, b) => costOf(b).seconds - costOf(a).seconds),
    ...otherSuites.filter(({ isAlone }) => isAlone),
  ];
}

/** Removes the first suite from the queue that can start now. */
export function takeNextSuite(queue: Suite[], runningSuites: readonly Suite[], capacity: Capacity): Suite | undefined {
  if (runningSuites.length >= capacity.maxJobs || runningSuites.some(({ isAlone }) => isAlone)) return undefined;
  if (countBusyCores(runningSuites) >= capacity.cores * BUSY_SHARE) return undefined;

  const heldLocks = new Set(runningSuites.flatMap(({ locks }) => locks));
  const isPackaging = [...queue, ...runningSuites].some(({ id }) => id === PACKAGING_SUITE_ID);
  const mustWait = ({ isAlone, needsPackages, locks }: Suite): boolean =>
    (isAlone && runningSuites.length > 0) || (needsPackages && isPackaging) || locks.some((lock) => heldLocks.has(lock));

  const index = queue.findIndex((suite) => !mustWait(suite));
  return index === -1 ? undefined : queue.splice(index, 1)[0];
}

/** Plays the schedule with the durations of the plan. */
export function estimateSeconds(suites: readonly Suite[], capacity: Capacity): number {
  const queue = orderSuites(suites);
  const remainingSecondsBySuite = new Map<Suite, number>();
  let totalSeconds = 0;

  for (;;) {
    const runningSuites = [...remainingSecondsBySuite.keys()];
    const nextSuite = takeNextSuite(queue, runningSuites, capacity);
    if (nextSuite !== undefined) {
      remainingSecondsBySuite.set(nextSuite, costOf(nextSuite).seconds);
      continue;
    }
    if (runningSuites.length === 0) return totalSeconds;

    const stepSeconds = Math.min(...remainingSecondsBySuite.values());
    totalSeconds += stepSeconds * Math.max(1, countBusyCores(runningSuites) / capacity.cores);
    for (const [suite, seconds] of remainingSecondsBySuite) {
      if (seconds === stepSeconds) remainingSecondsBySuite.delete(suite);
      else remainingSecondsBySuite.set(suite, seconds - stepSeconds);
    }
  }
}

export function formatEstimate(suites: readonly Suite[], capacity = readCapacity()): string {
  const minutes = Math.ceil(estimateSeconds(suites, capacity) / 60);
  return `By the plan, these ${suites.length} suites take ${minutes} minutes on ${capacity.cores} cores.`;
}
